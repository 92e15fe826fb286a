// `hearsay file list`, `status` and `delete`.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/file/client.h"
#include "hearsay/files.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct FileOptions : ClientOptions {
  std::string name;
  std::string key_file;
  std::optional<std::string> wait;
  std::optional<std::string> timeout;
};

// "2026-12-20 07:50:15"
std::string put_time(const json::value& file) {
  std::string text = printable(text_at(file, "put_at").substr(0, 19));
  std::ranges::replace(text, 'T', ' ');
  return text;
}

Cell state_here(const json::value& file) {
  const std::string state = text_at(file, "state");
  if (state != "coming") return {printable(state), state == "stuck" ? Style::bad : Style::plain};
  const std::int64_t percent =
      number_at(file, "bytes_here") * 100 / std::max<std::int64_t>(number_at(file, "size"), 1);
  return {std::to_string(percent) + " %", Style::warn};
}

void declare_file_list(CLI::App& app, FileOptions& options) {
  add_client_options(app, options);
  app.add_option("PREFIX", options.name, "only names that begin with this: web/")->type_name("");
}

int run_file_list(const FileOptions& options, Terminal& terminal) {
  const auto answer = ApiClient::create(options).and_then([&](const ApiClient& client) {
    return client.call("GET", "/v1/files?prefix=" + http::percent_encode(options.name));
  });
  if (!answer) return report(terminal, "file list", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  if (list_at(*answer, "files").empty()) {
    terminal.err(options.name.empty() ? "no files; `hearsay file put FILE` puts one\n"
                                      : "no file's name begins like that\n");
    return kDone;
  }
  Table table({"Name", "Size", "Members", "Here", "Put (UTC)", "On"});
  for (const auto& file : list_at(*answer, "files")) {
    const std::int64_t held = number_at(file, "held"), members = number_at(file, "members");
    table.add(
        {{printable(text_at(file, "name"))},
         {size_at(file, "size")},
         {std::to_string(held) + " of " + std::to_string(members), held < members ? Style::warn : Style::plain},
         state_here(file),
         {put_time(file)},
         {printable(text_at(file, "origin"))}});
  }
  terminal.out(table.render(terminal));
  return kDone;
}

void declare_file_status(CLI::App& app, FileOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the file's name in the cluster")->required()->type_name("");
  auto* wait = app.add_option("--wait", options.wait, "return when this many members have it: all, 95%, 2")
                   ->type_name("SHARE");
  app.add_option("--timeout", options.timeout, "how long to wait (default: while there is progress)")
      ->type_name("TIME")
      ->needs(wait);
  app.footer("Exit status: 0 all have it (with --wait: enough), 1 failed, 2 wrong usage, 3 some lack it.");
}

void print_file_status(const json::value& status, Terminal& terminal) {
  const json::value& file = at(status, "file");
  const std::string where = tags_text(at(file, "where"));
  terminal.out(printable(text_at(file, "name")) + "  " + size_at(file, "size") + "  mode " +
               printable(text_at(file, "mode")) + "  put on " + printable(text_at(file, "origin")) + " at " +
               put_time(file) + " UTC" + (where.empty() ? "" : "  for " + where) + "\nsha256 " +
               printable(text_at(file, "sha256")) + "\n" + printable(text_at(status, "line")) + "\n" +
               lacking_table(status, terminal));
}

int run_file_status(const FileOptions& options, Terminal& terminal) {
  const auto timeout = file_timeout(options.timeout);
  if (const auto fault = timeout ? fault_of_file_name(options.name) : timeout.error())
    return wrong_usage(terminal, "file status", fault->cause, fault->cure);
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "file status", client.error());
  const console::Interrupts interrupts;
  const auto awaited = wait_for_members(*client, options.name, options.wait.value_or("all"),
                                        options.wait ? *timeout : Duration{}, interrupts, terminal);
  if (!awaited) return report(terminal, "file status", awaited.error());
  if (options.json) {
    terminal.out(http::pretty(awaited->status) + "\n");
  } else {
    print_file_status(awaited->status, terminal);
  }
  return awaited->failure ? kUnmet : kDone;
}

void declare_file_delete(CLI::App& app, FileOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the file's name in the cluster")->required()->type_name("");
  app.add_option("--key", options.key_file, "sign the deletion with this private key, for kv.signers")
      ->type_name("FILE");
}

int run_file_delete(const FileOptions& options, Terminal& terminal) {
  if (const auto fault = fault_of_file_name(options.name))
    return wrong_usage(terminal, "file delete", fault->cause, fault->cure);
  const auto deleted = ApiClient::create(options).and_then([&](const ApiClient& client) -> Result<void> {
    const auto answer = client.call(options.key_file.empty() ? "DELETE" : "GET", file_target(options.name));
    if (!answer) return Failure(answer.error());
    if (options.key_file.empty()) return {};
    return write_signed_key(client, options.key_file, std::string(kFileKeyPrefix) + options.name, std::nullopt);
  });
  if (!deleted) return report(terminal, "file delete", deleted.error());
  terminal.out(options.json ? http::pretty(json::object{{"deleted", true}}) + "\n"
                            : "deleted " + printable(options.name) + "\n");
  return kDone;
}

}  // namespace

Command file_list_command() {
  return {"file list", "List the files of the cluster", &declare_file_list, &run_file_list};
}
Command file_status_command() {
  return {"file status", "Show who has a file, who lacks it, and why", &declare_file_status, &run_file_status};
}
Command file_delete_command() {
  return {"file delete", "Delete a file on all members", &declare_file_delete, &run_file_delete};
}

}  // namespace hearsay::cli
