#include "agent/api/tokens.h"

#include <algorithm>

#include "agent/access/token.h"
#include "agent/api/views.h"
#include "api/text.h"
#include "base/listed.h"

namespace hearsay::agent {
namespace {

class TokenRoutes {
 public:
  TokenRoutes(TokenStore& store, const AgentConfig& config, Log& log) : store_(store), config_(config), log_(log) {}

  void list(api::Nothing, const ReplyWith<api::TokenList>& reply) const {
    api::TokenList out;
    for (const Role& role : config_.roles)
      out.roles.push_back(
          {role.name, scope_texts(role.read), scope_texts(role.write), role.users, role.groups, role.token_files});
    for (const TokenStore::Entry& entry : store_.entries()) out.tokens.push_back(entry.about);
    out.warnings = store_.warnings(config_.roles);
    reply.send(out);
  }

  void create(const api::TokenRequest& request, const ReplyWith<api::TokenCreated>& reply) {
    if (!has_role(request.role)) {
      const auto names = list_view(config_.roles, [](const Role& role) { return role.name; });
      return reply.fail(
          {Errc::not_found,
           "this agent has no role " + in_quotes(request.role) +
               (names.empty() ? "" : "; it has " + base::listed(names)),
           R"(add an [[access_role]] to its configuration, for example with name = "web" and write = ["service:web*"], and run `hearsay reload`)"});
    }
    if (request.description.size() > 200)
      return reply.reject("the description is longer than 200 bytes", "shorten it");
    const auto token = make_token();
    if (!token) return reply.fail(token.error());
    api::TokenCreated out{
        *token, {id_of_token(*token), request.role, request.description, api::time_text(api::wall_now())}};
    if (config_.data_dir.empty())
      out.warnings.emplace_back("the token ends when the agent exits, because the agent has no data directory");
    if (config_.http_read_token_file.empty())
      out.warnings.emplace_back(
          "everybody may read everything on this agent, also with this token; http_read_token_file ends that");
    store_.add({out.about, hash_of_token(*token)}, [this, reply, out](const Result<void>& saved) {
      if (saved) log_.info("created the token " + out.about.id + " with the role " + out.about.role);
      saved ? reply.send(out) : reply.fail(saved.error());
    });
  }

  void revoke(const api::TokenId& request, const ReplyWith<api::Deleted>& reply) {
    reply->set_guard(nullptr);  // the caller gets the answer, also if it revokes its own token
    store_.revoke(request.id, [this, reply, request](const Result<void>& saved) {
      if (saved) log_.info("revoked the token " + request.id);
      if (const auto error = store_.error()) log_.error(describe(*error));
      saved ? reply.send({true}) : reply.fail(saved.error());
    });
  }

 private:
  bool has_role(const std::string& name) const { return std::ranges::count(config_.roles, name, &Role::name) > 0; }

  TokenStore& store_;
  const AgentConfig& config_;
  Log& log_;
};

}  // namespace

void add_token_routes(Router& router, TokenStore& store, const AgentConfig& config, Log& log) {
  auto& routes = router.own<TokenRoutes>(store, config, log);
  router.serve(api::kListTokens, &TokenRoutes::list, routes);
  router.serve(api::kCreateToken, &TokenRoutes::create, routes);
  router.serve(api::kRevokeToken, &TokenRoutes::revoke, routes);
  router.serve_unread(
      api::kGetAccess, [&router](const http::Request& request, const Reply& reply, const auto& admit) {
        api::Nothing nothing;
        if (!Router::read_and_admit(api::kGetAccess, request, &nothing, nullptr, admit, AnyReply(reply))) return;
        const auto user = [&] { return reply->user(); };
        const Grants grants = router.access.grants_of(request, user).value();
        const bool may_do_all = !router.access.refuses({Need{Mode::write}}, request, user);
        reply->respond(response_of(api::Access{may_do_all, grants.roles, scope_texts(grants.read),
                                               scope_texts(grants.write), Access::token_id(request)}));
      });
}

}  // namespace hearsay::agent
