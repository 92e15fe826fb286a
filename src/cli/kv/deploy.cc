// `hearsay kv deploy`: makes a prefix equal to a directory, with one write.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "base/base64.h"
#include "base/types/scope.h"
#include "cli/client/api_client.h"
#include "cli/client/incomplete.h"
#include "cli/client/waiting.h"
#include "cli/kv/checkout.h"
#include "cli/kv/copy.h"
#include "cli/kv/difference.h"
#include "cli/rollout/follow.h"
#include "hearsay/files.h"
#include "hearsay/kv.h"
#include "hearsay/rollouts.h"
#include "runtime/net/signature.h"

namespace hearsay::cli {
namespace {

constexpr const char* kDeployCommand = "kv deploy";

struct DeployOptions : ClientOptions {
  std::string dir;
  std::string prefix;
  std::vector<std::string> excluded;
  std::string key_file;
  bool dry_run = false;
  WaitingOptions waiting;
};

void declare_kv_deploy(CLI::App& app, DeployOptions& options) {
  add_client_options(app, options);
  app.add_option("DIR", options.dir, "such as a git checkout; .git is left out")->required()->type_name("");
  app.add_option_function<std::string>(
         "--prefix", [&options](const std::string& prefix) { options.prefix = folder_prefix(prefix); },
         "its files become the keys below this, and all other keys there are deleted: web/")
      ->required()
      ->type_name("PREFIX");
  add_each(app, "--exclude", "PATTERN",
           "leave out files and directories with such a name or path: '*.md'; repeatable",
           [&options](const std::string& pattern) { options.excluded.push_back(pattern); });
  app.add_option("--key", options.key_file, "sign the changes with this private key, for kv.signers")
      ->type_name("FILE");
  app.add_flag("--dry-run", options.dry_run, "only show the difference");
  add_waiting_options(app, options.waiting,
                      "applied: until its rollout ends, without a time limit; or until this many members have it: "
                      "95%, all, or 7");
}

std::optional<Error> validate_deploy_prefix(const std::string& prefix) {
  // An empty part usually comes from a shell variable that is not set.
  if (prefix.empty() || prefix.starts_with('/') || prefix.contains("//"))
    return Error{Errc::invalid_argument, "the prefix \"" + prefix + "\" has an empty part",
                 "give one such as web/"};
  if (is_rollout_key(prefix) || prefix.starts_with(kFileKeyPrefix) || prefix.starts_with(base::kConsulFlagsPrefix))
    return Error{Errc::invalid_argument, "hearsay keeps its own records below " + prefix,
                 "give a prefix such as web/"};
  return fault_of_kv_key(prefix);
}

struct DeployedKeys {
  Files files;
  FilePaths unsettled;  // they expire or have siblings, so they are written even if they are equal
};

Result<DeployedKeys> read_deployed(const ApiClient& client, const std::string& prefix) {
  DeployedKeys keys;
  const auto listed = each_entry(client, prefix, true, [&](const api::KvEntry& entry) {
    const std::string path = entry.key.substr(prefix.size());
    keys.files[path] = value_of(entry.content);
    if (entry.ends_ms || entry.siblings > 0) keys.unsettled.insert(path);
  });
  if (!listed) return Failure(listed.error());
  if (!was_incomplete()) return keys;
  return fail(Errc::wrong_state, "this agent may lack some keys, so it cannot tell what differs",
              "deploy on another member, or see `hearsay info` for the cause");
}

Result<FileChanges> changes_to_deploy(const DeployedKeys& before, const Files& wanted, const std::string& prefix) {
  FileChanges changes;
  for (const auto& [path, contents] : before.files) {
    if (!wanted.contains(path)) changes[path];
  }
  for (const auto& [path, contents] : wanted) {
    if (!before.files.contains(path) || before.files.at(path) != contents || before.unsettled.contains(path))
      changes[path] = contents;
  }
  std::size_t bytes = 0;
  for (const auto& [path, contents] : changes) bytes += prefix.size() + path.size() + contents.value_or("").size();
  if (changes.size() <= kKvChangesMax && bytes <= kKvWriteBytesMax) return changes;
  return fail(Errc::too_large,
              std::to_string(changes.size()) + " files with " + std::to_string(bytes) +
                  " bytes of names and contents differ, and one version can change " +
                  std::to_string(kKvChangesMax) + " with " + std::to_string(kKvWriteBytesMax >> 20) + " MiB",
              "deploy it in steps, such as DIR/sites to the prefix " + prefix + "sites/ first");
}

Result<api::KvWrite> make_deploy_write(FileChanges changes, const DeployOptions& options) {
  if (!options.key_file.empty()) {
    const auto signer = net::Signer::load(options.key_file);
    if (!signer) return Failure(signer.error());
    for (auto& [path, contents] : changes) {
      auto text = signer->sign_value(options.prefix + path, contents);
      if (!text) return Failure(text.error());
      contents = *std::move(text);
    }
  }
  api::KvWrite write;
  for (const auto& [path, contents] : changes) {
    write.changes.push_back({.key = options.prefix + path, .delete_ = !contents});
    // Unlike escaped text, base64 keeps the largest write within the limit of a request.
    if (contents) write.changes.back().content.base64 = base::to_base64(as_bytes(*contents));
  }
  return write;
}

class Deployment {
 public:
  Deployment(const ApiClient& client, const DeployOptions& options, const Files& before, const Files& wanted,
             Terminal& terminal)
      : client_(client), options_(options), before_(before), wanted_(wanted), terminal_(terminal) {}

  int show_dry_run() const {
    if (options_.json) return print_json(terminal_, difference_json(before_, wanted_));
    terminal_.out(difference_text(before_, wanted_, DifferenceDetail::lines, terminal_) +
                  (before_ == wanted_ ? unchanged_line() : "nothing was written, because of --dry-run\n"));
    return kDone;
  }

  // Without changes it follows the present version, so that a repeated command ends as the first one has.
  int write_and_follow_rollout(const api::KvWrite& write) const {
    std::vector<std::string> keys;
    for (const Files* files : {&wanted_, &before_}) {
      for (const auto& file : *files) keys.push_back(options_.prefix + file.first);
    }
    auto wait = RolloutWait::of_keys(client_, keys, options_.waiting.timeout);
    if (!wait && wait.error().code == Errc::not_found) {
      return failed({Errc::not_found, "no member applies " + options_.prefix + " in stages, so nothing was written",
                     "for a first version, or for syncs without stages, use --wait all"});
    }
    if (!wait) return report_unfollowed(terminal_, kDeployCommand, wait.error());
    const auto written = send(write, kLong);
    if (!written) return failed(written.error());
    if (!options_.json) print_result(*written);
    wait->is_still_written = [this](const std::string& /*prefix*/) { return is_deployed(); };
    return wait->follow(client_, kDeployCommand, options_.json, terminal_);
  }

  int write_and_wait(api::KvWrite write) const {
    if (const auto error = validate_wait(options_.waiting.wait))
      return wrong_usage(terminal_, kDeployCommand, *error);
    const auto patience = put_waiting(write.waiting, options_.waiting);
    if (!patience) return wrong_usage(terminal_, kDeployCommand, patience.error());
    const auto written = send(write, *patience);
    if (!written) return failed(written.error());
    print_result(*written);
    return report_waiting(terminal_, kDeployCommand, written->wait, options_.waiting, options_);
  }

 private:
  int failed(const Error& error) const { return report(terminal_, kDeployCommand, error); }
  std::string unchanged_line() const { return printable(options_.prefix) + " is already equal to the directory\n"; }

  Result<bool> is_deployed() const {
    return read_deployed(client_, options_.prefix).map([this](const DeployedKeys& now) {
      return now.files == wanted_;
    });
  }

  Result<api::KvWritten> send(const api::KvWrite& write, Duration patience) const {
    if (write.changes.empty()) return api::KvWritten{};
    const auto answer = client_.call(api::kWriteKv, write, patience);
    if (!answer) return Failure(answer.error());
    const auto is_equal = is_deployed();
    if (!is_equal) return Failure(is_equal.error());
    if (*is_equal) return api::KvWritten{answer->stamp, answer->wait};
    return fail(Errc::outdated, "the changes were written, but " + options_.prefix + " differs from the directory",
                options_.key_file.empty()
                    ? "somebody else has written there at the same time; deploy again"
                    : "is this prefix in the agent's kv.signers? If not, deploy without --key");
  }

  void print_result(const api::KvWritten& written) const {
    if (options_.json) {
      boost::json::object out = difference_json(before_, wanted_);
      if (!written.stamp.version.empty()) out["version"] = written.stamp.version;
      if (written.wait) out["wait"] = api::to_json(*written.wait);
      print_json(terminal_, out);
      return;
    }
    terminal_.out(difference_text(before_, wanted_, DifferenceDetail::names, terminal_) +
                  (before_ == wanted_
                       ? unchanged_line()
                       : printable(options_.prefix + " is written, version " + written.stamp.version) + "\n"));
    print_waiting(terminal_, written.wait, kv_waiting_text());
  }

  const ApiClient& client_;
  const DeployOptions& options_;
  const Files& before_;
  const Files& wanted_;
  Terminal& terminal_;
};

// Members confirm a write, not a prefix. So waiting for them needs one even if nothing differs.
FileChanges repeated_write(const Files& wanted, const std::string& prefix) {
  auto all = changes_to_deploy({}, wanted, prefix);
  return all ? *std::move(all) : FileChanges{*wanted.begin()};
}

int run_kv_deploy(const ApiClient& client, const DeployOptions& options, Terminal& terminal) {
  const auto failed = [&](const Error& error) { return report(terminal, kDeployCommand, error); };
  if (const auto error = validate_deploy_prefix(options.prefix))
    return wrong_usage(terminal, kDeployCommand, *error);
  const auto checkout = read_checkout(options.dir, options.excluded);
  if (!checkout) return failed(checkout.error());
  for (const std::string& warning : checkout->warnings) terminal.err("warning: " + printable(warning) + "\n");
  const Files& wanted = checkout->files;
  const auto before = read_deployed(client, options.prefix);
  if (!before) return failed(before.error());
  auto changes = changes_to_deploy(*before, wanted, options.prefix);
  if (!changes) return failed(changes.error());
  const bool follows_rollout = is_wait_for_applied(options.waiting.wait);
  if (changes->empty() && options.waiting.wait && !follows_rollout)
    changes = repeated_write(wanted, options.prefix);
  const auto write = make_deploy_write(*std::move(changes), options);
  if (!write) return failed(write.error());
  const Deployment deployment(client, options, before->files, wanted, terminal);
  if (options.dry_run) return deployment.show_dry_run();
  return follows_rollout ? deployment.write_and_follow_rollout(*write) : deployment.write_and_wait(*write);
}

}  // namespace

Command kv_deploy_command() {
  return {kDeployCommand, "Make a prefix equal to a directory, as one version", &declare_kv_deploy, &run_kv_deploy};
}

}  // namespace hearsay::cli
