// `hearsay file list`, `status`, `history` and `delete`.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/file/client.h"
#include "cli/file/receivers.h"
#include "cli/rollout/follow.h"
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
std::string put_time(const api::FileInfo& file) {
  std::string text = printable(file.put_at.substr(0, 19));
  std::ranges::replace(text, 'T', ' ');
  return text;
}

Cell state_here(const api::FileInfo& file) {
  const std::string& state = file.state;
  if (state != "coming") return {printable(state), state == "stuck" ? Style::bad : Style::plain};
  const std::uint64_t percent = file.bytes_here * 100 / std::max<std::uint64_t>(file.size, 1);
  return {std::to_string(percent) + " %", Style::warn};
}

void declare_file_list(CLI::App& app, FileOptions& options) {
  add_client_options(app, options);
  app.add_option("PREFIX", options.name, "only names that begin with this: web/")->type_name("");
}

int run_file_list(const ApiClient& client, const FileOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListFiles, {options.name});
  if (!answer || options.json) return error_or_json(terminal, "file list", answer);
  if (answer->files.empty()) {
    terminal.err(options.name.empty() ? "no files; `hearsay file put FILE` puts one\n"
                                      : "no file's name begins like that\n");
    return kDone;
  }
  Table table({"Name", "Size", "Members", "Here", "Put (UTC)", "On"});
  for (const auto& file : answer->files) {
    const auto held = file.held.value_or(0), members = file.members.value_or(0);
    table.add(
        {{printable(file.name)},
         {base::size_text(file.size)},
         {std::to_string(held) + " of " + std::to_string(members), held < members ? Style::warn : Style::plain},
         state_here(file),
         {put_time(file)},
         {printable(file.origin)}});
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

void print_file_status(const api::FileStatus& status, Terminal& terminal) {
  const api::FileInfo& file = status.file;
  const std::string where = tags_text(file.where);
  terminal.out(printable(file.name) + "  " + base::size_text(file.size) + "  mode " + printable(file.mode) +
               "  put on " + printable(file.origin) + " at " + put_time(file) + " UTC" +
               (where.empty() ? "" : "  for " + where) + "\nsha256 " + printable(file.sha256) + "\n" +
               printable(status.line) + "\n" + lacking_table(status, terminal));
}

int run_file_status(const ApiClient& client, const FileOptions& options, Terminal& terminal) {
  const auto timeout = file_timeout(options.timeout);
  if (const auto error = timeout ? fault_of_file_name(options.name) : timeout.error())
    return wrong_usage(terminal, "file status", error->cause, error->cure);
  const console::Interrupts interrupts;
  const auto awaited = wait_for_members(client, options.name, options.wait.value_or("all"),
                                        options.wait ? *timeout : Duration{}, interrupts, terminal);
  if (!awaited) return report(terminal, "file status", awaited.error());
  if (options.json) {
    print_json(terminal, awaited->status.json);
  } else {
    print_file_status(awaited->status, terminal);
  }
  return awaited->failure ? kUnmet : kDone;
}

void declare_file_history(CLI::App& app, FileOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the file's name in the cluster")->required()->type_name("");
}

int run_file_history(const ApiClient& client, const FileOptions& options, Terminal& terminal) {
  if (const auto error = fault_of_file_name(options.name)) return wrong_usage(terminal, "file history", *error);
  const auto answer = client.call(api::kGetFileHistory, {options.name});
  if (!answer || options.json) return error_or_json(terminal, "file history", answer);
  Table table({"Put (UTC)", "On", "Size", "Mode", "SHA-256", "Copies"});
  for (const auto& file : answer->versions) {
    table.add({{put_time(file)},
               {printable(file.origin)},
               {base::size_text(file.size)},
               {printable(file.mode)},
               {printable(file.sha256.substr(0, 12))},
               {std::to_string(file.held.value_or(0))}});
  }
  terminal.out(table.render(terminal));
  return kDone;
}

void declare_file_delete(CLI::App& app, FileOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the file's name in the cluster")->required()->type_name("");
  app.add_option("--key", options.key_file, "sign the deletion with this private key, for kv.signers")
      ->type_name("FILE");
  auto* wait =
      app.add_option("--wait", options.wait, "follow the rollout of the deletion to its end")->type_name("applied");
  app.add_option("--timeout", options.timeout, "how long to wait (default: no limit)")
      ->type_name("TIME")
      ->needs(wait);
}

Result<void> delete_file(const ApiClient& client, const FileOptions& options) {
  if (options.key_file.empty()) return client.call(api::kDeleteFile, {options.name}).without_answer();
  if (const auto file = client.call(api::kGetFile, {options.name}); !file) return Failure(file.error());
  return write_signed_key(client, options.key_file, std::string(kFileKeyPrefix) + options.name, std::nullopt);
}

int delete_file_in_stages(const ApiClient& client, const FileOptions& options, Terminal& terminal) {
  if (const auto timeout = file_timeout(options.timeout); !timeout)
    return wrong_usage(terminal, "file delete", timeout.error());
  auto wait = RolloutWait::of_keys(client, {std::string(kFileKeyPrefix) + options.name}, options.timeout);
  if (!wait) return report(terminal, "file delete", wait.error());
  if (const auto deleted = delete_file(client, options); !deleted)
    return report(terminal, "file delete", deleted.error());
  wait->is_still_written = [&](const std::string& /*prefix*/) -> Result<bool> {
    const auto file = client.call(api::kGetFile, {options.name});
    if (!file && file.error().code != Errc::not_found) return Failure(file.error());
    return !file;
  };
  wait->check_delivery = [&](const Receivers& receivers) { return delivery_of_deletion(options.name, receivers); };
  return wait->follow(client, "file delete", options.json, terminal);
}

int run_file_delete(const ApiClient& client, const FileOptions& options, Terminal& terminal) {
  if (const auto error = fault_of_file_name(options.name))
    return wrong_usage(terminal, "file delete", error->cause, error->cure);
  if (options.wait && !is_wait_for_applied(options.wait))
    return wrong_usage(terminal, "file delete", "--wait takes only \"applied\" here, which follows a rollout",
                       "delete without --wait; `hearsay kv status` then shows whether all members know of it");
  if (options.wait) return delete_file_in_stages(client, options, terminal);
  if (const auto deleted = delete_file(client, options); !deleted)
    return report(terminal, "file delete", deleted.error());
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
Command file_history_command() {
  return {"file history", "List the versions of a file", &declare_file_history, &run_file_history};
}
Command file_delete_command() {
  return {"file delete", "Delete a file on all members", &declare_file_delete, &run_file_delete};
}

}  // namespace hearsay::cli
