// `hearsay rollout`: shows and controls the versions that members apply in stages.
#include <CLI/CLI.hpp>

#include "cli/command.h"
#include "cli/file/tagged_changes.h"
#include "cli/kv/copy.h"
#include "cli/rollout/follow.h"
#include "cli/rollout/holders.h"
#include "cli/rollout/summary.h"
#include "cli/snapshot/rollouts.h"
#include "cli/sync/staged.h"
#include "hearsay/files.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

struct RolloutOptions : ClientOptions {
  std::string prefix;
  std::string member;
  bool all = false;
  bool wait = false;
  std::optional<std::string> timeout;
};

void declare_rollout(CLI::App& app, RolloutOptions& options) {
  add_client_options(app, options);
  app.add_option("PREFIX", options.prefix, "such as web/; for files, if keys have the same: _files/web/")
      ->required()
      ->type_name("");
}
void declare_waiting_rollout(CLI::App& app, RolloutOptions& options) {
  declare_rollout(app, options);
  auto* wait = app.add_flag("--wait", options.wait, "follow it to its end; the exit status is 1 unless it is done")
                   ->needs("PREFIX");
  app.add_option("--timeout", options.timeout, "how long to wait (default: no limit)")
      ->type_name("TIME")
      ->needs(wait);
}
void declare_rollout_status(CLI::App& app, RolloutOptions& options) {
  declare_waiting_rollout(app, options);
  app.get_option("PREFIX")->required(false);
}
void declare_rollout_resume(CLI::App& app, RolloutOptions& options) {
  declare_waiting_rollout(app, options);
  app.add_flag("--all", options.all, "all members at once, also if it is not halted: for an urgent fix");
}
void declare_rollout_skip(CLI::App& app, RolloutOptions& options) {
  declare_waiting_rollout(app, options);
  app.add_option("MEMBER", options.member, "it has its turn when all others have passed")
      ->required()
      ->type_name("");
}

Result<api::Rollout> find_rollout(const ApiClient& client, std::string prefix) {
  if (!prefix.ends_with('/')) prefix += '/';
  Error error{Errc::not_found, "no member applies " + prefix + " in stages",
              "`hearsay rollout status` lists the prefixes; if their members have been down since this agent "
              "joined, ask an older agent"};
  for (const std::string& name : {prefix, std::string(kFileKeyPrefix) + prefix}) {
    const auto all = client.call(api::kListRollouts, {name});
    if (!all && name == prefix) error = all.error();
    if (all && !all->rollouts.empty() && all->rollouts[0].now.prefix == name) return all->rollouts[0];
  }
  return Failure(error);
}

Cell rollout_state(const std::string& state) {
  return state == "halted" || state == "failed" || state == "blocked" ? Cell{state, Style::bad}
                                                                      : Cell{printable(state)};
}

// Only for a role that may read the last good values, because the names of groups are hashes.
std::string untried_files_text(const ApiClient& client, const api::Rollout& rollout) {
  const std::string& prefix = rollout.now.prefix;
  if (rollout.untried_groups.empty() || !prefix.starts_with(kFileKeyPrefix)) return "";
  const auto good = client.call(api::kGetRolloutValues, {prefix, rollout.good});
  if (!good) return "";
  std::string text;
  for (const auto& [name, tags] : untried_files(files_of(*good), rollout.untried_groups))
    text +=
        printable("untried: " + prefix.substr(kFileKeyPrefix.size()) + name + ", for " + tags_text(tags)) + "\n";
  return text;
}

void print_rollout(const ApiClient& client, const api::Rollout& rollout, Terminal& terminal) {
  Table members({"Stage", "Member", "State", "Has", "Note"});
  for (const api::RolloutMember& member : rollout.members) {
    const std::string has = member.version.empty()                               ? "-"
                            : member.version == services::rollout::kLocalVersion ? "its earlier files"
                            : member.version == services::rollout::kEmptyVersion ? "no files"
                            : member.version == rollout.now.version              ? "this version"
                            : member.version == rollout.good                     ? "the one before"
                                                                                 : printable(member.version);
    members.add({{member.stage == 0 ? "-" : std::to_string(member.stage)},
                 {printable(member.name)},
                 rollout_state(member.state),
                 {has},
                 {printable(member.note)}});
  }
  Table history({"Began (UTC)", "Version", "State", "Reason"});
  for (const api::PastRollout& past : rollout.history)
    history.add(
        {{second_of(past.began)}, {printable(past.version)}, rollout_state(past.state), {printable(past.reason)}});
  terminal.out(printable(rollout.now.prefix + "  version " + or_dash(rollout.now.version)) + "\n" +
               printable(rollout.line) + "\n" + rollout_remarks(rollout) + untried_files_text(client, rollout) +
               "\n" + members.render(terminal));
  if (!rollout.history.empty()) terminal.out("\n" + history.render(terminal));
}

bool is_up(const api::RolloutMember& member) { return !is_in_state(member, Rollout::MemberState::down); }

// Returns the exit status. `skip` and `resume` are meant for clusters that miss members, so they only warn. But an
// abort that arrives after the last stage takes nothing back.
int confirm_order(const std::string& verb, const ApiClient& client, const api::Rollout& rollout,
                  Terminal& terminal) {
  constexpr int kTries = 3;  // for lost packets, and for slow disks
  RolloutHolders holders;
  for (int tries = 0; tries < kTries && !holders.can_stop_rollout(); ++tries)
    holders = ask_rollout_holders(client, rollout);
  if (holders.is_agent_too_old) terminal.err(kNotAskedWarning);
  if (holders.can_stop_rollout()) return kDone;
  const std::string cause = "too few members have confirmed this order; " + holders.who_is_missing();
  if (verb != "abort") {
    terminal.err("warning: " + printable(cause) + ", which get it only when they are back\n");
    return kDone;
  }
  return report(terminal, "rollout abort",
                {Errc::unreachable, cause,
                 "if this agent is cut off, they may finish the rollout, so repeat the command on one of them; "
                 "if they are gone for good, use `hearsay rollout skip`"});
}

// Gives the order, unless the verb is "status", and shows what follows.
int run_rollout(const std::string& verb, const ApiClient& client, const RolloutOptions& options,
                Terminal& terminal) {
  const std::string command = "rollout " + verb;
  auto rollout = find_rollout(client, options.prefix);
  if (!rollout) return report(terminal, command, rollout.error());
  const std::string prefix = rollout->now.prefix;
  auto wait = RolloutWait::of_keys(client, {prefix}, options.timeout);
  if (!wait) return report_unfollowed(terminal, command, wait.error());
  wait->prefixes = {prefix};
  if (verb != "status" && rollout->restored_in_part)
    return report(terminal, command,
                  {Errc::wrong_state, rollout->now.reason,
                   "or deploy a whole version, and then delete the key " + restoring_mark(prefix).key});
  int status = kDone;
  if (verb != "status") {
    const auto given =
        client.call(api::kControlRollout, {prefix, options.all ? "resume_all" : verb, options.member});
    if (!given) return report(terminal, command, given.error());
    if (auto after = find_rollout(client, prefix)) rollout = std::move(after);
    status = confirm_order(verb, client, *rollout, terminal);
  }
  if (options.wait) return wait->follow(client, command, options.json, terminal);
  if (options.json) {
    print_json(terminal, api::to_json(api::RolloutList{{*rollout}}));
  } else if (verb == "status") {
    print_rollout(client, *rollout, terminal);
  } else if (status == kDone) {
    terminal.out(printable(rollout->line) + "\n" + rollout_remarks(*rollout));
  }
  return status;
}

// "5", or "3 of 5 up".
std::string members_text(const api::Rollout& rollout) {
  const std::string all = std::to_string(rollout.members.size());
  const auto up = std::ranges::count_if(rollout.members, is_up);
  return std::cmp_equal(up, rollout.members.size()) ? all : std::to_string(up) + " of " + all + " up";
}

// An empty prefix is usually a variable that is not set. The exit status must not hide a halt then.
int follow_all(const ApiClient& client, const api::RolloutList& all, const RolloutOptions& options,
               Terminal& terminal) {
  terminal.err("note: the prefix is empty, so all rollouts are followed; is a variable not set?\n");
  std::vector<std::string> prefixes;
  for (const api::Rollout& rollout : all.rollouts) prefixes.push_back(rollout.now.prefix);
  if (prefixes.empty())
    return report(terminal, "rollout status", {Errc::not_found, "no member runs a sync with --stages", ""});
  const auto wait = RolloutWait::of_keys(client, prefixes, options.timeout);
  if (!wait) return report_unfollowed(terminal, "rollout status", wait.error());
  return wait->follow(client, "rollout status", options.json, terminal);
}

int run_rollout_status(const ApiClient& client, const RolloutOptions& options, Terminal& terminal) {
  if (!options.prefix.empty()) return run_rollout("status", client, options, terminal);
  const auto all = client.call(api::kListRollouts);
  if (all && options.wait) return follow_all(client, *all, options, terminal);
  if (!all || options.json) return error_or_json(terminal, "rollout status", all);
  Table table({"Prefix", "Members", "Version", "State"});
  for (const api::Rollout& rollout : all->rollouts)
    table.add({{printable(rollout.now.prefix)},
               {members_text(rollout)},
               {or_dash(printable(rollout.now.version))},
               {printable(rollout.line)}});
  terminal.out(all->rollouts.empty() ? "No member runs `kv sync` or `file sync` with --stages.\n"
                                     : table.render(terminal));
  return kDone;
}
int run_rollout_resume(const ApiClient& client, const RolloutOptions& options, Terminal& terminal) {
  return run_rollout("resume", client, options, terminal);
}
int run_rollout_abort(const ApiClient& client, const RolloutOptions& options, Terminal& terminal) {
  return run_rollout("abort", client, options, terminal);
}
int run_rollout_skip(const ApiClient& client, const RolloutOptions& options, Terminal& terminal) {
  return run_rollout("skip", client, options, terminal);
}

}  // namespace

Command rollout_status_command() {
  return {"rollout status", "Show how far rollouts are, and their history", &declare_rollout_status,
          &run_rollout_status};
}
Command rollout_resume_command() {
  return {"rollout resume", "Try a halted version again, or send one to all", &declare_rollout_resume,
          &run_rollout_resume};
}
Command rollout_abort_command() {
  return {"rollout abort", "Stop a rollout, and roll its version back", &declare_rollout, &run_rollout_abort};
}
Command rollout_skip_command() {
  return {"rollout skip", "Continue without a member", &declare_rollout_skip, &run_rollout_skip};
}

}  // namespace hearsay::cli
