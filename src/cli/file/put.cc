// `hearsay file put`: gives a file to the agent, which announces it, and waits for the other members.
// `hearsay file rollback` does the same with a version that the members still have.
#include <malloc.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/incomplete.h"
#include "cli/client/waiting.h"
#include "cli/file/client.h"
#include "cli/file/receivers.h"
#include "cli/kv/copy.h"
#include "cli/rollout/follow.h"
#include "experiments/report/numbers.h"
#include "hearsay/files.h"
#include "hearsay/rollouts.h"
#include "runtime/net/signature.h"
#include "runtime/transfer/local_file.h"
#include "services/files/record.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kCopiesToldFrom = 100'000;  // bytes; below, the hashes distort the count
constexpr const char* kForNobodyWarning =
    "warning: no member that is up matches --tag, so none can try this file\n";

struct FilePutOptions : ClientOptions {
  std::string path;
  std::optional<std::string> name;
  std::optional<std::string> mode;
  std::vector<std::string> tags;
  std::string key_file;
  std::optional<std::string> to;
  std::optional<std::string> wait;
  std::optional<std::string> timeout;
};

void add_announce_options(CLI::App& app, FilePutOptions& options) {
  app.add_option("--key", options.key_file, "sign it with this private key, for kv.signers")->type_name("FILE");
  auto* wait = app.add_option("--wait", options.wait,
                              "return when this many members have it: all, 95%, 2; applied: when its rollout ends")
                   ->type_name("SHARE");
  app.add_option("--timeout", options.timeout, "how long to wait (default: while there is progress)")
      ->type_name("TIME")
      ->needs(wait);
}

void declare_file_put(CLI::App& app, FilePutOptions& options) {
  add_client_options(app, options);
  app.add_option("FILE", options.path, "what to put; - reads standard input")->required()->type_name("");
  app.add_option("--as", options.name,
                 "its name in the cluster, such as web/app; without it, the last part of FILE")
      ->type_name("NAME");
  app.add_option("--mode", options.mode, "its permissions, such as 755; without it, those of FILE")
      ->type_name("MODE");
  repeatable(app.add_option("--tag,--where", options.tags, "only for members with this tag: role=web; repeatable"),
             "KEY=VALUE");
  add_announce_options(app, options);
}

// Errors: invalid_argument.
Result<api::UploadRequest> plan_of(const FilePutOptions& options, const std::string& name) {
  if (options.path == "-" && !options.name)
    return fail(Errc::invalid_argument, "standard input has no name", "give one with --as NAME");
  if (auto error = fault_of_file_name(name)) return Failure(*std::move(error));
  if (options.path == "-" && ::isatty(STDIN_FILENO) != 0)
    return fail(Errc::invalid_argument, "standard input is a terminal", "name a file, or send one through a pipe");
  std::string mode = options.mode.value_or("644");
  if (mode.size() == 4 && mode.front() == '0') mode.erase(0, 1);
  if (mode.size() != 3 || mode.find_first_not_of("01234567") != std::string::npos)
    return fail(Errc::invalid_argument, "\"" + mode + "\" is not a three-digit mode",
                "write for example --mode 755; special bits do not travel");
  if (auto error = validate_wait(options.wait)) return Failure(*std::move(error));
  return pairs_of(options.tags, "--tag role=web").map([&](const Tags& where) {
    return api::UploadRequest{.name = name, .where = where, .signed_ = !options.key_file.empty()};
  });
}

// glibc would return the buffers of each part to the kernel, which would clear them again for the next one.
void keep_freed_buffers() {
#ifdef __GLIBC__
  ::mallopt(M_MMAP_THRESHOLD, 4 * api::kFilePartBytes);
  ::mallopt(M_TRIM_THRESHOLD, 16 * api::kFilePartBytes);
#endif
}

Result<void> send_parts(const ApiClient& client, const std::string& id, transfer::Source& source,
                        Terminal& terminal) {
  console::Progress progress(terminal);
  const console::Interrupts interrupts;
  keep_freed_buffers();
  for (std::uint64_t offset = 0;;) {
    auto bytes = source.read(api::kFilePartBytes, interrupts.fd());
    if (interrupts.wait(0)) return Failure(interrupted("nothing was put"));
    if (bytes && bytes->empty() && offset == 0 && source.is_pipe())
      return fail(Errc::invalid_argument, "nothing came through the pipe, so nothing was put",
                  "has the command before it failed?");
    if (!bytes || bytes->empty()) return bytes.map([](const std::string& /*none*/) {});
    const std::size_t count = bytes->size();
    const auto sent = client.call(api::kAppendUpload, {id, offset, *std::move(bytes)}, kLong);
    if (!sent) return Failure(sent.error());
    offset += count;
    if (source.size())
      progress.show("copied to the agent", static_cast<double>(offset) / static_cast<double>(*source.size()));
  }
}

// Signs the announcement if the options say so.
Result<api::FileInfo> announce_stored(const ApiClient& client, const FilePutOptions& options,
                                      const api::FileStored& stored) {
  if (options.key_file.empty()) return stored.file.value_or(api::FileInfo{});
  if (auto written = write_signed_key(client, options.key_file, stored.key, stored.value); !written)
    return Failure(written.error());
  const auto record = services::files::decode_record(stored.value).value_or(services::files::Record{});
  api::FileInfo file = announced_file(stored.key.substr(kFileKeyPrefix.size()), record);
  file.where = record.where;
  return file;
}

Result<api::FileInfo> upload(const ApiClient& client, const FilePutOptions& options, api::UploadRequest plan,
                             transfer::Source source, Terminal& terminal) {
  const std::uint32_t mode = source.mode();
  plan.mode = options.mode.value_or(std::to_string((mode >> 6) * 100 + (mode >> 3 & 7) * 10 + (mode & 7)));
  plan.size = source.size();
  const auto begun = client.call(api::kBeginUpload, plan, kLong);
  if (!begun) return Failure(begun.error());
  if (auto sent = send_parts(client, begun->upload, source, terminal); !sent) {
    static_cast<void>(
        client.call(api::kCancelUpload, {begun->upload}));  // otherwise the agent drops it after a while
    return Failure(sent.error());
  }
  const auto kept = client.call(api::kFinishUpload, {begun->upload}, std::chrono::hours(1));
  if (!kept) return Failure(kept.error());
  return announce_stored(client, options, *kept);
}

std::string put_line(const Awaited& awaited, bool waited) {
  const api::FileInfo& file = awaited.status.file;
  const std::string head = printable(file.name) + "  " + base::size_text(file.size) + "  ";
  const auto members = awaited.status.members;
  std::string text = head + "sha256 " + printable(file.sha256.substr(0, 12)) + "  announced to " +
                     counted(members, "member", "members");
  if (waited) {
    const double copies = static_cast<double>(file.bytes_sent) / std::max(static_cast<double>(file.size), 1.0);
    text = head + std::to_string(awaited.status.held) + " of " + counted(members, "member", "members") + " after " +
           experiments::fixed_text(std::chrono::duration<double>(awaited.took).count(), 1) + " s";
    if (file.size >= kCopiesToldFrom) text += "; this one sent " + experiments::fixed_text(copies, 1) + " copies";
  }
  if (const auto failed = awaited.status.failed; failed > 0)
    text += "\nnot counted: " + std::to_string(failed) + " failed; they fetch it when they are back";
  if (const auto others = awaited.status.others; others > 0)
    text +=
        "\nnot counted: " + std::to_string(others) + " that cannot hold files (`hearsay file put` there says why)";
  return text + "\n";
}

// An agent that has just started takes the file, but may refuse to show it until it has its first copy of the keys.
// Errors are left to the read that follows.
void wait_until_shown(const ApiClient& client, const std::string& name, std::optional<Duration> timeout,
                      const console::Interrupts& interrupts) {
  TransferPatience patience(timeout);
  while (!check_agent_complete(client)) {
    const auto status = client.call(api::kGetFile, {name});
    if (status || !is_restarting(status.error(), patience, interrupts)) return;
  }
}

// Waits if the options say so, and prints the result.
int await_announced(const ApiClient& client, const char* command, const std::string& name,
                    const FilePutOptions& options, std::optional<Duration> timeout, Terminal& terminal) {
  const auto failed = [&](const Error& error) { return report(terminal, command, error); };
  const console::Interrupts interrupts;
  wait_until_shown(client, name, timeout, interrupts);
  const auto at_once = [&]() -> Result<Awaited> {
    const auto status = client.call(api::kGetFile, {name});
    if (!status) return Failure(status.error());
    return Awaited{*status, std::nullopt};
  };
  const auto awaited =
      options.wait ? wait_for_members(client, name, *options.wait, timeout, interrupts, terminal) : at_once();
  if (!awaited) return failed(awaited.error());
  if (options.json) {
    json::object out = awaited->status.json.as_object();
    out["took_ms"] = awaited->took / std::chrono::milliseconds(1);
    print_json(terminal, out);
  } else {
    terminal.out(put_line(*awaited, options.wait.has_value()));
    if (awaited->failure) terminal.out(lacking_table(awaited->status, terminal));
  }
  if (awaited->failure) {
    warn_if_alone(client, terminal);
    return failed(*awaited->failure);
  }
  warn_of_uncounted(terminal, options.wait, options);
  return kDone;
}

// None without `--wait applied`.
Result<std::optional<RolloutWait>> rollout_wait_for(const ApiClient& client, const std::string& name,
                                                    const FilePutOptions& options) {
  if (!is_wait_for_applied(options.wait)) return std::optional<RolloutWait>();
  return RolloutWait::of_keys(client, {std::string(kFileKeyPrefix) + name}, options.timeout)
      .map([](const RolloutWait& wait) { return std::optional(wait); });
}

bool is_in_last_good_version(const ApiClient& client, const RolloutWait& wait, const api::FileInfo& file) {
  const std::string key = std::string(kFileKeyPrefix) + file.name;
  return std::ranges::all_of(wait.prefixes, [&](const std::string& prefix) {
    const auto good = client.call(api::kGetRolloutValues, {prefix, std::string(kLastGoodVersion)});
    const std::string name = key.substr(prefix.size());
    if (!good || !good->values.contains(name)) return false;
    const auto record = services::files::decode_record(value_of(good->values.at(name)));
    return record && services::files::to_hex(record->sha256) == file.sha256 && record->where == file.where;
  });
}

// `is_last_good`: it goes back to the last good file, even if other changes still make this a new version.
RolloutWait for_file(RolloutWait wait, const ApiClient& client, const api::FileInfo& file,
                     bool is_last_good = false) {
  wait.is_still_written = [&client, file](const std::string& /*prefix*/) -> Result<bool> {
    const auto status = client.call(api::kGetFile, {file.name});
    if (!status && status.error().code != Errc::not_found) return Failure(status.error());
    return status && status->file.sha256 == file.sha256 && status->file.where == file.where;
  };
  if (file.where.empty()) return wait;
  wait.check_delivery = [&client, file, is_last_good](const Receivers& receivers) {
    return delivery_of_put(file, {receivers.members, receivers.is_return || is_last_good}, ask_for_tags(client));
  };
  return wait;
}

// The file's status serves a role that may not read the members.
bool is_for_nobody(const ApiClient& client, const api::FileInfo& file) {
  if (file.where.empty()) return false;
  const auto gets_it = [&](const auto& member) { return std::ranges::includes(member.second, file.where); };
  if (const TagsByMember members = ask_for_tags(client)) return std::ranges::none_of(*members, gets_it);
  const auto status = client.call(api::kGetFile, {file.name});
  return status && status->members == 0;
}

int run_file_put(const ApiClient& client, const FilePutOptions& options, Terminal& terminal) {
  const auto failed = [&](const Error& error) { return report(terminal, "file put", error); };
  auto source = options.path == "-" ? transfer::Source::standard_input() : transfer::Source::open(options.path);
  if (!source) return failed(source.error());
  const std::string name = options.name.value_or(options.path.substr(options.path.rfind('/') + 1));
  const auto plan = plan_of(options, name);
  if (!plan) return wrong_usage(terminal, "file put", plan.error());
  const auto timeout = file_timeout(options.timeout);
  if (!timeout) return wrong_usage(terminal, "file put", timeout.error());
  if (!options.key_file.empty()) {
    if (const auto signer = net::Signer::load(options.key_file); !signer) return failed(signer.error());
  }
  const auto rollout = rollout_wait_for(client, name, options);
  if (!rollout) return failed(rollout.error());
  const auto file = upload(client, options, *plan, *std::move(source), terminal);
  if (!file) return failed(file.error());
  if (is_for_nobody(client, *file)) terminal.err(kForNobodyWarning);
  if (!*rollout) return await_announced(client, "file put", name, options, *timeout, terminal);
  return for_file(**rollout, client, *file).follow(client, "file put", options.json, terminal);
}

void declare_file_rollback(CLI::App& app, FilePutOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the file's name in the cluster")->required()->type_name("");
  app.add_option("--to", options.to,
                 "this version of `hearsay file history`; without it, the last good one of its rollout, or the "
                 "previous one")
      ->type_name("SHA-256");
  add_announce_options(app, options);
}

// Somebody who undoes a halted release file by file may not know that this one was no part of it.
bool has_last_good_version_already(const ApiClient& client, const std::string& name) {
  const auto rollouts = RolloutWait::of_keys(client, {std::string(kFileKeyPrefix) + name}, std::nullopt);
  if (!rollouts) return false;
  const auto status = client.call(api::kGetFile, {name});
  return status && is_in_last_good_version(client, *rollouts, status->file);
}

int run_file_rollback(const ApiClient& client, const FilePutOptions& options, Terminal& terminal) {
  const char* command = "file rollback";
  const std::string name = options.name.value_or("");
  const auto timeout = file_timeout(options.timeout);
  if (const auto error = timeout ? fault_of_file_name(name) : timeout.error())
    return wrong_usage(terminal, command, *error);
  if (const auto error = validate_wait(options.wait)) return wrong_usage(terminal, command, *error);
  const auto rollout = rollout_wait_for(client, name, options);
  if (!rollout) return report(terminal, command, rollout.error());
  const bool was_last_good = !options.to && has_last_good_version_already(client, name);
  const bool signs = !options.key_file.empty();
  const auto stored = client.call(api::kRollBackFile, {name, signs, options.to});
  if (!stored) return report(terminal, command, stored.error());
  const auto file = announce_stored(client, options, *stored);
  if (!file) return report(terminal, command, file.error());
  if (was_last_good && !has_last_good_version_already(client, name))
    terminal.err(
        "note: " + printable(name) +
        " already had its last good version, so it goes back to the one before; repeat the command to undo that\n");
  if (*rollout && !options.json)
    terminal.out(printable(name + " goes back to " + file->sha256.substr(0, 12)) + "\n");
  if (*rollout)
    return for_file(**rollout, client, *file, is_in_last_good_version(client, **rollout, *file))
        .follow(client, command, options.json, terminal);
  return await_announced(client, command, name, options, *timeout, terminal);
}

}  // namespace

Command file_put_command() { return {"file put", "Copy a file to all members", &declare_file_put, &run_file_put}; }
Command file_rollback_command() {
  return {"file rollback", "Go back to the previous version of a file", &declare_file_rollback, &run_file_rollback};
}

}  // namespace hearsay::cli
