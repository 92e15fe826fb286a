// `hearsay token`: the tokens of one agent.
#include <CLI/CLI.hpp>

#include "agent/access/token.h"
#include "cli/client/api_client.h"
#include "cli/command.h"

namespace hearsay::cli {
namespace {

struct TokenOptions : ClientOptions {
  api::TokenRequest request;
  std::string id;
};

void print_warnings(Terminal& terminal, const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) terminal.err("warning: " + printable(warning) + "\n");
}

void declare_token_create(CLI::App& app, TokenOptions& options) {
  add_client_options(app, options);
  app.add_option("--role", options.request.role, "an [[access_role]] of the agent's configuration")
      ->required()
      ->type_name("NAME");
  app.add_option("--description", options.request.description, "what it is for, to find it in `hearsay token list`")
      ->type_name("TEXT");
  app.footer("Only the token goes to standard output: (umask 077; hearsay token create --role web > web.token)");
}

int run_token_create(const ApiClient& client, const TokenOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kCreateToken, options.request);
  if (!answer || options.json) return error_or_json(terminal, "token create", answer);
  terminal.out(printable(answer->token) + "\n");
  terminal.err("The token is valid on this agent until `hearsay token revoke " + printable(answer->about.id) +
               "`. It is not shown again.\n");
  print_warnings(terminal, answer->warnings);
  return kDone;
}

int run_token_list(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListTokens);
  if (!answer || options.json) return error_or_json(terminal, "token list", answer);
  Table roles({"Role", "Write", "Read", "Users", "Groups", "Token files"});
  for (const api::Role& role : answer->roles) {
    std::vector<Cell> row{{printable(role.name)}};
    for (const auto& list : {role.write, role.read, role.users, role.groups, role.token_files})
      row.push_back({or_dash(listed(list))});
    roles.add(std::move(row));
  }
  Table tokens({"ID", "Role", "Created", "Description"});
  for (const api::Token& token : answer->tokens)
    tokens.add({{printable(token.id)},
                {printable(token.role)},
                {printable(token.created)},
                {printable(token.description)}});
  terminal.out(answer->roles.empty() ? "This agent's configuration has no [[access_role]].\n"
                                     : roles.render(terminal) + "\n");
  terminal.out(answer->tokens.empty() ? "It has no created tokens.\n" : tokens.render(terminal));
  print_warnings(terminal, answer->warnings);
  return kDone;
}

void declare_token_revoke(CLI::App& app, TokenOptions& options) {
  add_client_options(app, options);
  app.add_option("ID", options.id, "as `hearsay token list` shows it, or the whole token")
      ->required()
      ->type_name("");
}

int run_token_revoke(const ApiClient& client, const TokenOptions& options, Terminal& terminal) {
  const std::string id = agent::is_created_token(options.id) ? agent::id_of_token(options.id) : options.id;
  const auto answer = client.call(api::kRevokeToken, {id});
  if (!answer || options.json) return error_or_json(terminal, "token revoke", answer);
  terminal.out("the token " + printable(id) + " is revoked, and its streams have ended\n");
  return kDone;
}

int run_token_show(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetAccess);
  if (!answer || options.json) return error_or_json(terminal, "token show", answer);
  Table table({});
  if (!answer->token_id.empty()) table.add({{"token"}, {printable(answer->token_id)}});
  table.add({{"roles"}, {or_dash(listed(answer->roles))}});
  table.add({{"write and read"}, {answer->change ? "*" : or_dash(listed(answer->write))}});
  table.add({{"only read"}, {or_dash(listed(answer->read))}});
  terminal.out(table.render(terminal));
  return kDone;
}

}  // namespace

Command token_create_command() {
  return {"token create", "Create a token that has a role", &declare_token_create, &run_token_create};
}
Command token_list_command() {
  return {"token list", "List an agent's roles and tokens", &add_client_options, &run_token_list};
}
Command token_revoke_command() {
  return {"token revoke", "Revoke a token, and end its streams", &declare_token_revoke, &run_token_revoke};
}
Command token_show_command() {
  return {"token show", "Show what you, or the token of --token-file, may do", &add_client_options,
          &run_token_show};
}

}  // namespace hearsay::cli
