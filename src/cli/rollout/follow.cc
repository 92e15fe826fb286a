#include "cli/rollout/follow.h"

#include <algorithm>
#include <utility>

#include "agent/text.h"
#include "base/ascii.h"
#include "cli/console/interrupts.h"

namespace hearsay::cli {
namespace {

// After a halt, for those that go back.
constexpr std::chrono::seconds kGoingBackMax{30};
constexpr std::chrono::seconds kAgentAwayMax{60};

template <class Test>
std::vector<std::string> members_with(const api::Rollout& rollout, Test test) {
  std::vector<std::string> names;
  for (const api::RolloutMember& one : rollout.members) {
    if (test(one)) names.push_back(one.name);
  }
  return names;
}

std::string remark(const std::string& what, std::vector<std::string> names) {
  constexpr std::size_t kNamedMax = 10;
  if (const std::size_t all = names.size(); all > kNamedMax) {
    names.resize(kNamedMax);
    names.push_back("and " + std::to_string(all - kNamedMax) + " more");
  }
  return names.empty() ? "" : what + ": " + printable(listed(names)) + "\n";
}

bool is_taken_back(const api::Rollout& rollout) {
  return rollout.now.state == "halted" || rollout.now.state == "aborted";
}

// Those that are up, and do not have the last good version yet.
std::vector<std::string> not_back(const api::Rollout& rollout) {
  return members_with(rollout, [&](const auto& one) {
    return one.state != "down" && (one.version != rollout.good || one.state == "applying");
  });
}

std::string result_line(const api::Rollout& rollout) {
  if (rollout.good.empty())
    return "the cluster has no good version; members go back only if their sync has applied one\n";
  const auto good =
      members_with(rollout, [&](const auto& one) { return one.state != "down" && one.version == rollout.good; });
  const std::string have = counted(good.size(), "member has", "members have");
  if (!is_taken_back(rollout)) return "done: " + have + " applied it\n";
  const auto spared = members_with(rollout, [&](const auto& one) { return one.stage > rollout.now.stage; });
  return have + " the version before" +
         (rollout.now.stage == 0 ? ""
                                 : "; " + std::to_string(spared.size()) + " of later stages did not get this one") +
         "\n" + remark("not back yet", not_back(rollout));
}

// Follows one rollout. `last` gets its latest state.
std::optional<Error> follow_rollout(const ApiClient& client, const std::string& prefix,
                                    std::chrono::steady_clock::time_point end,
                                    const std::function<void(const std::string&)>& print, api::Rollout& last) {
  const console::Interrupts interrupts;
  auto seen_at = std::chrono::steady_clock::now();
  auto running_at = seen_at;
  // Until then, a failure without stages may be that of the version before.
  const auto fresh_from = seen_at + std::chrono::seconds(3);
  do {
    const auto now = std::chrono::steady_clock::now();
    if (now >= end)
      return Error{Errc::timed_out, "the time is over, and the rollout continues",
                   "`hearsay rollout abort " + prefix + "` takes it back"};
    const auto all = client.call(api::kListRollouts, {prefix});
    if (!all || all->rollouts.empty() || all->rollouts[0].now.prefix != prefix) {
      if (now - seen_at < kAgentAwayMax) continue;
      return all ? Error{Errc::not_found, "no member takes part any more", ""} : all.error();
    }
    seen_at = now;
    const api::Rollout before = std::exchange(last, all->rollouts[0]);
    if (!before.line.empty() && before.now.version != last.now.version)
      return Error{Errc::outdated, "a newer version has replaced this one",
                   "`hearsay rollout status " + prefix + "` shows it"};
    if (last.now.version.empty())
      return Error{Errc::not_found,
                   "the prefix is empty now, and that is never applied, so the directories stay as they are", ""};
    if (before.line != last.line && last.now.state != "done")
      print(printable(last.line) + "\n" + (last.now.state == "blocked" ? rollout_remarks(last) : ""));
    if (is_taken_back(last)) {
      if (!last.good.empty() && !not_back(last).empty() && now - running_at < kGoingBackMax) continue;
      print(result_line(last) + rollout_remarks(last));
      return Error{Errc::wrong_state, "the rollout of " + prefix + " is " + last.now.state, ""};
    }
    running_at = now;
    for (const api::RolloutMember& one : last.members) {
      if (one.state == "failed" && last.now.stages == 0 && now > fresh_from)
        return Error{Errc::wrong_state, one.name + ": " + one.note, "it tries again"};
    }
    if (last.now.state != "done" || !not_back(last).empty()) continue;
    print(result_line(last) + rollout_remarks(last));
    return std::nullopt;
  } while (!interrupts.wait(250));
  if (is_taken_back(last))
    return Error{Errc::wrong_state, "interrupted; not back yet: " + listed(not_back(last)), ""};
  return Error{Errc::wrong_state, "interrupted; the rollout continues",
               "`hearsay rollout abort " + prefix + "` takes it back"};
}

}  // namespace

bool is_wait_for_applied(const std::optional<std::string>& wait) {
  return base::lower_case(wait.value_or("")) == "applied";
}

Result<RolloutWait> RolloutWait::of_keys(const ApiClient& client, const std::vector<std::string>& keys,
                                         const std::optional<std::string>& timeout) {
  RolloutWait wait{{}, timeout ? agent::parse_duration(*timeout) : std::nullopt};
  if (timeout && wait.timeout.value_or(Duration{}) <= Duration{})
    return fail(Errc::invalid_argument, "\"" + *timeout + "\" is not a valid timeout",
                "write for example --timeout 30m");
  // A role may allow only some prefixes.
  auto all = client.call(api::kListRollouts);
  for (std::size_t end = 0; !all && all.error().code == Errc::refused && (end = keys[0].find('/', end) + 1) != 0;)
    all = client.call(api::kListRollouts, {keys[0].substr(0, end)});
  if (!all) return Failure(all.error());
  for (const api::Rollout& one : all->rollouts) {
    if (std::ranges::any_of(keys, [&](const std::string& key) { return key.starts_with(one.now.prefix); }))
      wait.prefixes.push_back(one.now.prefix);
  }
  if (!wait.prefixes.empty()) return wait;
  return fail(Errc::not_found, "no member applies " + keys[0] + " in stages, so nothing was written",
              "`hearsay rollout status` lists the prefixes that have syncs with --stages");
}

int RolloutWait::follow(const ApiClient& client, std::string_view command, bool json, Terminal& terminal) const {
  const Duration year = std::chrono::hours(24 * 365);
  const auto end = std::chrono::steady_clock::now() + std::min(timeout.value_or(year), year);
  const auto print = [&](const std::string& text) { json ? terminal.err(text) : terminal.out(text); };
  api::RolloutList all;
  std::optional<Error> fault;
  for (const std::string& prefix : prefixes) {
    if (!fault) fault = follow_rollout(client, prefix, end, print, all.rollouts.emplace_back());
  }
  if (json) print_json(terminal, api::to_json(all));
  return fault ? report(terminal, command, *fault) : kDone;
}

std::string rollout_remarks(const api::Rollout& rollout) {
  const std::string prefix = printable(rollout.now.prefix);
  const auto awaited = members_with(rollout, [&](const auto& one) {
    return one.state == "down" && one.stage != 0 && one.stage <= rollout.now.stage;
  });
  std::string text =
      remark("skipped or down",
             members_with(rollout, [](const auto& one) { return one.state == "down" || one.state == "skipped"; })) +
      remark("their --stages differ, and are not used", rollout.other_stages) +
      remark("not taking part (no sync with --stages, or an older hearsay)", rollout.not_taking_part);
  if (!awaited.empty())
    text += "to continue without it: hearsay rollout skip " + prefix + " " + printable(awaited[0]) + "\n";
  if (is_taken_back(rollout))
    text += "write a better version, or try this one again: hearsay rollout resume " + prefix + "\n";
  return text;
}

}  // namespace hearsay::cli
