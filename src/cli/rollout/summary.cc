#include "cli/rollout/summary.h"

#include "base/listed.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "hearsay/files.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

using MemberState = Rollout::MemberState;

template <class Test>
std::vector<std::string> members_with(const api::Rollout& rollout, Test test) {
  std::vector<std::string> names;
  for (const api::RolloutMember& member : rollout.members) {
    if (test(member)) names.push_back(member.name);
  }
  return names;
}

bool is_left_out(const api::RolloutMember& member) {
  return is_in_state(member, MemberState::down) || is_in_state(member, MemberState::skipped);
}

// Those that may have a version that the history shows in one of these states.
std::vector<std::string> members_down_with(const api::Rollout& rollout,
                                           std::initializer_list<Rollout::State> states) {
  return members_with(rollout, [&](const api::RolloutMember& member) {
    const std::string& version = member.version.empty() ? member.last_tried : member.version;
    const auto past = std::ranges::find(rollout.history, version, &api::PastRollout::version);
    return is_in_state(member, MemberState::down) && version != rollout.good && past != rollout.history.end() &&
           std::ranges::any_of(states, [&](Rollout::State state) { return past->state == name_of(state); });
  });
}

// The version has passed its stages, and only late members are concerned.
bool is_after_stages(const api::Rollout& rollout) { return rollout.now.version == rollout.good; }

// The history has a line for each plan, and a first version has none.
bool had_stages(const api::Rollout& rollout) {
  return std::ranges::count(rollout.history, rollout.now.version, &api::PastRollout::version) > 0;
}

std::string remark(const std::string& what, const std::vector<std::string>& names) {
  constexpr std::size_t kNamedMax = 10;
  return names.empty() ? "" : what + ": " + printable(base::listed(names, kNamedMax)) + "\n";
}

// What the first few members say is wrong with them, unless the rollout's own line has it.
std::string notes_of_members(const api::Rollout& rollout) {
  constexpr std::size_t kNotesMax = 5;
  std::string text;
  std::size_t count = 0;
  for (const api::RolloutMember& member : rollout.members) {
    // One that has ended in its trial may have been unhealthy by then.
    const bool matters = !is_left_out(member) || std::ranges::count(rollout.ended_in_trial, member.name) > 0;
    const bool may_have_died = member.note.starts_with(services::rollout::kWentDownInOtherTrial);
    if (member.note.empty() || !(matters || may_have_died) || rollout.line.ends_with(member.note)) continue;
    if (++count <= kNotesMax) text += printable(member.name + ": " + member.note) + "\n";
  }
  return text;
}

// A member that `--tag` excludes has the version, too, but says nothing about whether its changes work.
std::string success_text(const api::Rollout& rollout) {
  const std::vector<std::string> excluded = members_with(rollout, [&](const api::RolloutMember& member) {
    return member.excluded && !is_left_out(member) && member.version == rollout.good;
  });
  const auto is_soaking = [](const api::RolloutMember& member) {
    return is_in_state(member, MemberState::soaking);
  };
  const bool has_remark = is_in_state(rollout, Rollout::State::done) && !rollout.now.reason.empty();
  const std::string warning = has_remark ? "warning: " + printable(rollout.now.reason) + "\n" : "";
  const std::size_t applied = members_with_good(rollout).size() - excluded.size();
  return "done: " + counted(applied, "member has", "members have") + " applied it\n" + warning +
         remark("its changes are not for these (--tag)", excluded) +
         remark("these took it without a turn, and halt it if they fail during their soak",
                members_with(rollout, is_soaking));
}

// Those that `rollout skip` would help against.
std::vector<std::string> members_awaited(const api::Rollout& rollout) {
  const auto has_failed = [](const api::RolloutMember& member) { return is_in_state(member, MemberState::failed); };
  const bool is_failure_reported = std::ranges::any_of(rollout.members, [&](const api::RolloutMember& member) {
    // It may have gone down since. The reason then still quotes its report.
    return has_failed(member) || rollout.now.reason.starts_with(member.name + ": ");
  });
  const auto is_down_in_plan = [](const api::RolloutMember& member) {
    return is_in_state(member, MemberState::down) && member.stage != 0;
  };
  const bool is_any_down_in_plan = std::ranges::any_of(rollout.members, is_down_in_plan);
  return members_with(rollout, [&](const api::RolloutMember& member) {
    const bool is_down = is_in_state(member, MemberState::down);
    const bool has_turn = member.stage != 0 && member.stage <= rollout.now.stage;
    if (rollout.cause == name_of(Rollout::Cause::too_few_members)) return is_down && !member.departed;
    if (rollout.cause == name_of(Rollout::Cause::member_stuck))
      return (has_turn && !member.note.empty()) || has_failed(member);
    if (rollout.cause == name_of(Rollout::Cause::member_silent))
      return is_any_down_in_plan ? is_down_in_plan(member) : has_turn && is_in_state(member, MemberState::waiting);
    const bool has_halted_it =
        is_down && is_taken_back(rollout) &&
        (rollout.now.reason.starts_with(member.name + " ") || rollout.now.reason.starts_with(member.name + ": "));
    if (is_after_stages(rollout)) return has_failed(member) || has_halted_it;
    return is_down && !member.departed && has_turn && !is_failure_reported && is_taken_back(rollout);
  });
}

// Neither another version nor a `resume` alone would get past such a member.
std::string advice_on_broken_member(const api::Rollout& rollout) {
  const std::string& reason = rollout.now.reason;
  if (!is_taken_back(rollout) || is_after_stages(rollout) ||
      !reason.contains(services::rollout::kUnhealthyAsBefore))
    return "";
  const auto failed = members_with(rollout, [&](const api::RolloutMember& member) {
    return reason.starts_with(member.name + ": ") && !is_in_state(member, MemberState::skipped);
  });
  if (failed.empty()) return "";
  return printable(failed[0] + " was unhealthy before its turn; repair it, or leave it out before you resume: " +
                   "hearsay rollout skip " + rollout.now.prefix + " " + failed[0]) +
         "\n";
}

}  // namespace

bool is_taken_back(const api::Rollout& rollout) {
  return is_in_state(rollout, Rollout::State::halted) || is_in_state(rollout, Rollout::State::aborted);
}

bool advises_join(const api::Rollout& rollout) {
  return is_in_state(rollout, Rollout::State::blocked) && rollout.now.reason.contains("`hearsay join`");
}

std::vector<std::string> members_with_good(const api::Rollout& rollout) {
  return members_with(rollout,
                      [&](const auto& member) { return !is_left_out(member) && member.version == rollout.good; });
}

std::vector<std::string> members_lacking_good(const api::Rollout& rollout) {
  return members_with(rollout,
                      [&](const auto& member) { return !is_left_out(member) && member.version != rollout.good; });
}

std::vector<std::string> members_not_back(const api::Rollout& rollout) {
  return members_with(rollout, [&](const auto& member) {
    const bool has_it = is_after_stages(rollout) ? member.on_trial : member.version == rollout.now.version;
    return !is_left_out(member) && (has_it || member.version.empty() || is_in_state(member, MemberState::applying));
  });
}

std::string rollout_result(const api::Rollout& rollout) {
  if (rollout.good.empty())
    return "the cluster has no good version; members go back only if they had files before\n";
  if (!is_taken_back(rollout)) return success_text(rollout);
  const auto have = [](const std::vector<std::string>& names) {
    return counted(names.size(), "member has", "members have");
  };
  if (is_after_stages(rollout))
    return have(members_with_good(rollout)) + " this version\n" +
           remark("without it", members_lacking_good(rollout));
  // One that has got a tag meanwhile is back with all the files that it had.
  const auto back = members_with(rollout, [&](const auto& member) {
    return !is_left_out(member) &&
           (member.version == rollout.good || member.version == services::rollout::kPartialVersion);
  });
  const auto spared = members_with(rollout, [&](const auto& member) {
    const bool comes_later = member.stage == 0 || member.stage > rollout.now.stage;
    return comes_later && !member.tried && !is_left_out(member);
  });
  const auto ahead =
      members_with(rollout, [&](const auto& member) { return member.stage > rollout.now.stage && member.tried; });
  const bool has_later_stages = rollout.now.stage != 0 && rollout.now.stage != rollout.now.stages;
  const std::string later = has_later_stages && !spared.empty()
                                ? "; " + std::to_string(spared.size()) + " of later stages did not get this one"
                                : "";
  return have(back) + " the version before" + later + "\n" +
         (has_later_stages ? remark("these have had it, too, in a later stage or an earlier attempt", ahead) : "") +
         remark("not back yet", members_not_back(rollout));
}

std::string rollout_remarks(const api::Rollout& rollout) {
  const std::string prefix = printable(rollout.now.prefix);
  // The table of `rollout status` has a note for those that `--tag` excludes.
  const auto is_missing = [](const api::RolloutMember& member) {
    return is_left_out(member) && (!member.excluded || is_in_state(member, MemberState::down));
  };
  std::string text = notes_of_members(rollout) + remark("skipped or down", members_with(rollout, is_missing)) +
                     remark("their --stages differ, and are not used", rollout.other_stages) +
                     remark("not taking part (no sync with --stages, no permission, or an older hearsay)",
                            rollout.not_taking_part);
  // That looks like a scale-in, so it need not have halted the version.
  text += remark("shut down or left while trying this version, so check that it was not the cause",
                 rollout.ended_in_trial);
  text += remark("these may keep a halted version until their sync has gone back",
                 members_down_with(rollout, {Rollout::State::halted, Rollout::State::aborted}));
  text += remark("these may keep a version that was replaced before it had passed, until their sync has gone back",
                 members_down_with(rollout, {Rollout::State::replaced}));
  const bool has_untried = !rollout.untried_groups.empty();
  if (has_untried)
    text += "the last good version has " + counted(rollout.untried_groups.size(), "change", "changes") +
            " for some members (--tag) that none of those has passed with, so their new machines take turns\n";
  if (is_taken_back(rollout) && is_after_stages(rollout))
    text +=
        has_untried ? "members that have this version keep it, and late members wait\n"
        : had_stages(rollout)
            ? "the version had passed its stages, so those that have it keep it, and late members wait\n"
            : "it is the first version, so members keep it if they have passed with it, or had no other files\n";
  if (is_in_state(rollout, Rollout::State::aborted) && is_after_stages(rollout))
    text += "the abort has reached them too late; to go back, write the earlier values\n";
  if (advises_join(rollout))
    text += "before any other order, join the cluster if it still runs: hearsay join ADDRESS\n";
  if (rollout.cause == name_of(Rollout::Cause::too_few_members) && !members_awaited(rollout).empty())
    text +=
        "skip only members that are gone: if this agent is the one that is cut off, the others continue by "
        "themselves\n";
  const bool may_be_cause = is_taken_back(rollout) || rollout.cause == name_of(Rollout::Cause::member_silent);
  if (const auto awaited = members_awaited(rollout); !awaited.empty())
    text += std::string(may_be_cause ? "if the version is not the cause, " : "") +
            (awaited.size() == 1 ? "to continue without it" : "to continue without them, for each") +
            ": hearsay rollout skip " + prefix + " " + printable(awaited[0]) + "\n";
  text += advice_on_broken_member(rollout);
  if (is_taken_back(rollout) && !rollout.restored_in_part)
    text += "write a better version, or try this one again: hearsay rollout resume " + prefix + "\n";
  if (is_taken_back(rollout) && !rollout.good.empty() && !is_after_stages(rollout) &&
      prefix.starts_with(kFileKeyPrefix))
    text +=
        "to go back, for each file that this version has changed: hearsay file rollback NAME, or file delete if it "
        "is new\n";
  if (is_taken_back(rollout) && has_untried && prefix.starts_with(kFileKeyPrefix))
    text +=
        "if an untried file is the cause (`hearsay rollout status` names them), put one that works, or use `file "
        "rollback` or `file delete` on it\n";
  return text;
}

}  // namespace hearsay::cli
