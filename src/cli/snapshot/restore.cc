// `hearsay snapshot restore`: carries out what cli/snapshot/plan decides.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
#include <format>
#include <set>
#include <thread>

#include "api/text.h"
#include "base/listed.h"
#include "base/types/scope.h"
#include "cli/client/incomplete.h"
#include "cli/kv/copy.h"
#include "cli/snapshot/contents.h"
#include "cli/snapshot/plan.h"
#include "console/progress.h"
#include "hearsay/kv.h"
#include "hearsay/kv_signed.h"

namespace hearsay::cli {
namespace {

constexpr const char* kRestoreCommand = "snapshot restore";

struct RestoreOptions : ClientOptions {
  std::string file;
  bool replaces = false;
  bool dry_run = false;
};

void declare_snapshot_restore(CLI::App& app, RestoreOptions& options) {
  add_client_options(app, options);
  app.add_option("FILE", options.file, "from `hearsay snapshot save`")->required()->type_name("");
  app.add_flag("--replace", options.replaces,
               "also overwrite keys and files that differ, and delete those that the snapshot lacks");
  app.add_flag("--dry-run", options.dry_run, "only say what would change");
  app.footer("Exit status: 0 restored, 1 failed, 2 wrong usage, 3 restored, except for what it names.");
}

std::int64_t wall_now_ms() { return api::wall_now().time_since_epoch() / std::chrono::milliseconds(1); }

Result<void> check_nothing_is_lost(const RestorePlan& plan) {
  std::vector<std::string> differing = plan.replaced;
  differing.insert(differing.end(), plan.deleted.begin(), plan.deleted.end());
  if (differing.empty()) return {};
  return fail(Errc::wrong_state,
              "the cluster has other values than the snapshot, so nothing was written: " + base::listed(differing),
              "--replace makes it equal to the snapshot, and --replace --dry-run shows what that would change");
}

Result<void> check_role_covers(const RestorePlan& plan, const std::string& whose,
                               const std::vector<std::string>& permissions) {
  std::vector<base::Scope> granted;
  for (const std::string& permission : permissions) {
    if (const auto scope = base::scope_from_text(permission)) granted.push_back(*scope);
  }
  std::vector<std::string> forbidden;
  for (const api::KvWrite& write : plan.writes) {
    for (const api::KvChange& change : write.changes) {
      if (base::first_missing(granted, base::Mode::write, {base::Resource::kv, change.key, base::Scope::exact}))
        forbidden.push_back(change.key);
    }
  }
  if (forbidden.empty()) return {};
  return fail(Errc::refused, whose + " may not write " + base::listed(forbidden) + ", so nothing was written",
              "restore on a member, and as a user, that may write all keys and files");
}

// The agent judges each write by itself, so it would accept those before the first forbidden one.
Result<void> check_all_is_permitted(const ApiClient& client, const RestorePlan& plan, Terminal& terminal) {
  if (const auto access = client.call(api::kGetAccess); access && !access->change) {
    if (auto covered = check_role_covers(plan, "your role", access->write); !covered) return covered;
  }
  const auto identities = client.call(api::kListIdentities);
  if (!identities) {
    terminal.err("warning: this member's permissions were not checked: " + printable(identities.error().cause) +
                 "\n");
    return {};
  }
  const auto own = std::ranges::find(identities->members, identities->own_key, &api::Identity::key);
  if (!identities->required || own == identities->members.end() || own->admitter) return {};
  return check_role_covers(plan, own->name + " has the role " + own->role + ", which", own->write);
}

// The writes can reach a member in another order, and make a version there that none of them halts.
Result<void> check_no_sync_sees_parts(const ApiClient& client, const RestorePlan& plan) {
  for (const std::string& prefix : plan.split_prefixes) {
    const auto running = client.call(api::kListRollouts, {prefix});
    if (!running) return Failure(running.error());
    std::vector<std::string> members;
    for (const api::Rollout& rollout : running->rollouts) {
      for (const api::RolloutMember& member : rollout.members) {
        if (member.state != "down") members.push_back(member.name);
      }
    }
    if (members.empty()) continue;
    return fail(
        Errc::wrong_state,
        prefix + " takes several writes, and syncs could apply a part of it, so nothing was written",
        "stop them on " + base::listed(members) + ", restore, and start them when `hearsay kv status` succeeds");
  }
  return {};
}

class Restore {
 public:
  Restore(const ApiClient& client, const SnapshotReader& reader, Terminal& terminal)
      : client_(client), reader_(reader), terminal_(terminal) {}

  // Contents come before the keys that announce them, so that no member waits for a file that nobody has.
  Result<void> run(const RestorePlan& plan, std::int64_t planned_ms) {
    const auto began = std::chrono::steady_clock::now();
    if (auto uploaded = upload_lacking(); !uploaded) return uploaded;
    if (auto written = write_keys(plan, planned_ms); !written) return written;
    // An agent drops contents that nothing announces for minutes.
    if (std::chrono::steady_clock::now() - began < std::chrono::minutes(1)) return {};
    std::this_thread::sleep_for(std::chrono::seconds(1));  // until it has read the announcements
    return upload_lacking();
  }

  std::set<std::string> uploaded_ids;

 private:
  Result<void> upload_lacking() {
    const Snapshot& snapshot = reader_.snapshot();
    console::Progress progress(terminal_);
    const auto total = static_cast<double>(snapshot.all_content_bytes());
    double done = 0;
    const auto advance = [&](std::size_t bytes) {
      done += static_cast<double>(bytes);
      progress.show("restoring files", done / std::max(total, 1.0));
    };
    for (const auto& [id, file] : files_announced_in(snapshot.store)) {
      if (!snapshot.content_bytes.contains(id)) continue;
      const auto is_held = agent_holds(client_, file);
      if (!is_held) return Failure(is_held.error());
      if (*is_held) {
        advance(file.size);
        continue;
      }
      if (const auto sent = upload_contents(client_, reader_, file, advance); !sent)
        return fail(sent.error().code, file.name + ": " + sent.error().cause, sent.error().cure);
      uploaded_ids.insert(id);
    }
    return {};
  }

  Result<void> write_keys(const RestorePlan& plan, std::int64_t planned_ms) {
    console::Progress progress(terminal_);
    double done = 0;
    for (const api::KvWrite& write : plan.writes) {
      if (auto written = write_part(write, planned_ms); !written) return written;
      progress.show("restoring keys", ++done / static_cast<double>(plan.writes.size()));
    }
    return {};
  }

  Result<void> write_part(api::KvWrite write, std::int64_t planned_ms) const {
    const std::int64_t passed_ms = wall_now_ms() - planned_ms;
    for (api::KvChange& change : write.changes) {
      if (change.ttl_ms) change.ttl_ms = std::max<std::int64_t>(*change.ttl_ms - passed_ms, 1000);
    }
    const auto answer = client_.call(api::kWriteKv, write, kLong);
    if (answer || answer.error().code != Errc::invalid_argument || !write.changes.front().replaces)
      return answer.without_answer();
    return fail(Errc::invalid_config,
                write.changes.front().key + " has siblings, but this agent keeps only one value of it",
                "name its prefix in kv.siblings on all members");
  }

  const ApiClient& client_;
  const SnapshotReader& reader_;
  Terminal& terminal_;
};

// Without kv.signers, readers get the signature as a part of the value. One key of each folder is enough to tell.
std::vector<std::string> unguarded_signed_keys(const ApiClient& client, const StoreCopy& store) {
  std::vector<std::string> keys;
  std::set<std::string> folders;
  for (const auto& [key, stored] : store) {
    if (!read_signed(stored.values.back().bytes) || !folders.insert(key.substr(0, key.rfind('/'))).second) continue;
    const auto value = client.fetch(api::call_of(api::kGetKv, {key}));
    if (value && value->body == stored.values.back().bytes) keys.push_back(key);
  }
  return keys;
}

// Sentences about what is not as it was.
std::vector<std::string> shortfalls_of(const ApiClient& client, const Snapshot& snapshot, const RestorePlan& plan) {
  std::vector<std::string> all;
  const auto add = [&](const char* what, const std::vector<std::string>& names) {
    if (!names.empty()) all.push_back(what + base::listed(names));
  };
  add("these keys were signed after the snapshot, and only their signers can change them: ", plan.signed_later);
  add("these keys are signed, so add their prefixes to kv.signers on all members: ",
      unguarded_signed_keys(client, snapshot.store));
  std::vector<std::string> lost;
  for (const auto& [id, file] : files_announced_in(snapshot.store)) {
    if (snapshot.content_bytes.contains(id)) continue;
    if (const auto is_held = agent_holds(client, file); !is_held || !*is_held) lost.push_back(file.name);
  }
  add("neither the snapshot nor this agent has these files, so restore another snapshot or put them again: ", lost);
  return all;
}

void print_restore(const RestorePlan& plan, std::size_t files, const RestoreOptions& options, Terminal& terminal) {
  if (options.json) {
    print_json(terminal, boost::json::object{{"added", api::to_json(plan.added)},
                                             {"replaced", api::to_json(plan.replaced)},
                                             {"deleted", api::to_json(plan.deleted)},
                                             {"kept", api::to_json(plan.kept)},
                                             {"expired", api::to_json(plan.expired)},
                                             {"files", files},
                                             {"notes", api::to_json(plan.notes)}});
    return;
  }
  const auto show = [&](const char* verb, const std::vector<std::string>& keys) {
    const std::vector<std::string> lines = options.dry_run || keys.empty() ? keys : std::vector{base::listed(keys)};
    for (const std::string& line : lines) terminal.out(std::format("{:<10}{}\n", verb, printable(line)));
  };
  show("added", plan.added);
  show("replaced", plan.replaced);
  show("deleted", plan.deleted);
  show("kept", plan.kept);
  show("expired", plan.expired);
  if (files > 0) show("copied", {counted(files, "file", "files")});
  for (const std::string& note : plan.notes) terminal.out(printable(note) + "\n");
  terminal.out(options.dry_run
                   ? "nothing was written, because of --dry-run\n"
                   : "this agent has the snapshot; `hearsay kv status` shows when all members have it\n");
}

int run_snapshot_restore(const ApiClient& client, const RestoreOptions& options, Terminal& terminal) {
  const auto failed = [&](const Error& error) { return report(terminal, kRestoreCommand, error); };
  const auto reader = open_snapshot(options.file, terminal);
  if (!reader) return failed(reader.error());
  const auto present = read_store(client);
  if (!present) return failed(present.error());
  const std::int64_t now_ms = wall_now_ms();
  const RestorePlan plan = plan_restore(reader->snapshot().store, *present,
                                        options.replaces ? OtherKeys::remove : OtherKeys::keep, now_ms);
  warn_if_alone(client, terminal);
  if (const auto permitted = check_all_is_permitted(client, plan, terminal); !permitted)
    return failed(permitted.error());
  if (const auto safe = check_nothing_is_lost(plan); !safe && !options.replaces) return failed(safe.error());
  if (const auto safe = check_no_sync_sees_parts(client, plan); !safe) return failed(safe.error());
  Restore restore(client, *reader, terminal);
  if (const auto done = options.dry_run ? Result<void>() : restore.run(plan, now_ms); !done) {
    failed(done.error());
    terminal.err("  the restore is not complete; once the cause is gone, repeat the command\n");
    return kFailed;
  }
  print_restore(plan, restore.uploaded_ids.size(), options, terminal);
  const auto shortfalls = shortfalls_of(client, reader->snapshot(), plan);
  for (const std::string& shortfall : shortfalls) terminal.err("warning: " + printable(shortfall) + "\n");
  return shortfalls.empty() ? kDone : kUnmet;
}

}  // namespace

Command snapshot_restore_command() {
  return {kRestoreCommand, "Bring back the keys, files and rollouts of a snapshot", &declare_snapshot_restore,
          &run_snapshot_restore};
}

}  // namespace hearsay::cli
