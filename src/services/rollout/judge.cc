#include "services/rollout/judge.h"

#include <algorithm>
#include <ranges>
#include <span>

#include "base/check.h"
#include "services/rollout/failures.h"
#include "services/rollout/first_version.h"
#include "services/rollout/late_ends.h"
#include "services/rollout/plan.h"
#include "services/rollout/stages.h"
#include "services/rollout/suspect_groups.h"
#include "services/rollout/untried_groups.h"
#include "services/rollout/waits.h"

namespace hearsay::services::rollout {
namespace {

using State = Rollout::State;
using Cause = Rollout::Cause;
using Course = Verdict::Course;
using Due = Verdict::Due;

// In one report. The others follow once these have begun.
constexpr std::size_t kAnnouncementsMax = 32;

class Judge {
 public:
  Judge(const Facts& facts, const Run& run) : facts_(facts), run_(run) {}

  Verdict decide() {
    if (is_late_) queue_ = late_queue(facts_);
    if (!is_late_ && run_.plan) queue_ = planned_queue(facts_);
    out_.needed = static_cast<std::uint32_t>(queue_.needed());
    if (!queue_.order.empty()) out_.stages = static_cast<std::uint32_t>(queue_.ends.size());
    find_state();
    if (out_.state == State::blocked) out_.reason += further_advice(judged_, out_.cause);
    out_.stages = std::max(out_.stages, out_.stage);  // the members of a failed stage may all be gone
    CHECK(verdict_.may_begin.empty() || verdict_.course == Course::take_turns);
    CHECK((out_.state == State::blocked) == (out_.cause != Cause::none));
    return std::move(verdict_);
  }

 private:
  void say(State state, std::string reason) {
    out_.state = state;
    out_.reason = std::move(reason);
  }
  void show(Wait wait) {
    out_.cause = wait.cause;
    say(wait.cause == Cause::none ? State::running : State::blocked, std::move(wait.reason));
  }

  // The first rule that fits decides.
  void find_state() {
    if (run_.halt || run_.orders.is_aborted) return show_halt();
    if (facts_.blocked_by != Cause::none) return show({facts_.blocked_reason, facts_.blocked_by});
    verdict_.course = Course::take_turns;
    if (run_.version.empty()) return say(State::done, "there is nothing under this prefix");
    if (!is_late_ && facts_.is_present_good()) return say(State::done, "");
    if (const auto failure = find_reported_failure(judged_)) return halt(*failure);
    if (const auto failure = find_lost_member(judged_)) return halt_unless_cut_off(*failure);
    if (const auto failure = is_late_ ? find_repeated_late_shutdown(judged_) : std::nullopt) return halt(*failure);
    if (is_late_) return follow_late_members();
    if (is_present_first(facts_)) return give_first_version();
    if (is_isolated()) return show(wait_for_fleet(facts_));
    if (!run_.plan) return ask_for_plan();
    if (const auto failure = find_repeated_shutdown(judged_)) return halt(*failure);
    if (const auto failure = find_repeated_setback(judged_)) return halt(*failure);
    follow_plan();
  }

  void show_halt() {
    verdict_.course = Course::go_back;
    if (!run_.halt || run_.orders.is_aborted) return say(State::aborted, "an operator has stopped it");
    if (!is_late_) out_.stage = run_.halt->stage;
    out_.is_restored_in_part = run_.halt->is_partial;
    say(State::halted, run_.halt->failure);
  }

  void give_first_version() {
    verdict_.course = Course::take_now;
    // Having the files is not enough, because a boot script may have fetched them.
    const auto has_it = [this](const auto& member) {
      const Report& report = member.second.report;
      const bool has_applied = report.phase == Phase::soaking || report.phase == Phase::passed;
      return member.second.is_up() && report.has == run_.version && (has_applied || report.format < kReportFormat);
    };
    if (std::ranges::any_of(facts_.members, has_it)) verdict_.due = Due::good;
    if (const std::string name = member_retrying(facts_); !name.empty())
      return say(State::running, name + " tries the first version again, and halts it if this stays: " +
                                     facts_.member(name).report.note);
    say(State::running, "all members take the first version at once");
  }

  bool is_isolated() const { return !facts_.knows_fleet && !run_.orders.is_at_once; }

  void ask_for_plan() {
    const bool may_miss_one = !run_.orders.is_at_once && (!facts_.unheard.empty() || facts_.awaits_reports);
    // A plan is due even if all that count are down. Only it tells a new machine that it is not the whole fleet.
    // Without a good version, it also tells them that this is not the first one, so members that have gone matter.
    const auto counts = [this](const auto& member) {
      return member.second.is_known() &&
             (is_counted(member.second, facts_.version_age) || facts_.good.version.empty());
    };
    if (!may_miss_one && std::ranges::any_of(facts_.members, counts)) verdict_.due = Due::plan;
    show(wait_for_plan(judged_));
  }

  void halt(const End& failure) {
    verdict_.course = Course::go_back;
    verdict_.due = Due::halt;
    verdict_.failure = failure;
    verdict_.failure.suspect_groups =
        is_late_ ? suspects_of_late_halt(facts_, queue_) : suspects_of_halt(facts_, queue_, failure.member);
    out_.stage = failure.stage;
    say(State::running, "stopping: " + failure.failure);
  }

  // To a node that is cut off, everybody seems dead. It must not halt a rollout that goes well without it.
  void halt_unless_cut_off(const End& failure) {
    const Participant& member = facts_.member(failure.member);
    // Only its own observation, or two members would tell each other for ever.
    if (judged_.is_watched(member)) verdict_.lost = failure.member;
    if (!facts_.is_in_minority && !member.is_in_unmet_zone) return halt(failure);
    out_.stage = failure.stage;
    const char* why = facts_.is_in_minority ? "it has lost most members"
                                            : "it has not reached that member's zone since it joined";
    show({failure.failure + ", or this agent is cut off: " + why, Cause::member_silent});
  }

  // ---- turns ----

  void follow_late_members() {
    if (!newly_tried_groups(facts_, queue_).empty() || !unrecorded_late_ends(facts_).empty())
      verdict_.due = Due::late_turns;
    if (queue_.passed == queue_.order.size()) {
      out_.stages = 0;
      const std::optional<Wait> wait = wait_at_end(judged_);
      return wait ? show(*wait) : say(State::done, remark_on_result(run_));
    }
    is_isolated() ? show(wait_for_fleet(facts_)) : give_turns();
    const bool are_all_excluded =
        std::ranges::all_of(queue_.order, [this](const std::string& name) { return judged_.is_excluded(name); });
    out_.reason =
        (are_all_excluded ? "members that --tag excludes catch up; " : "late members catch up; ") + out_.reason;
  }

  void follow_plan() {
    const Plan revised = revise_plan(facts_, queue_);
    if (revised != run_.plan) verdict_.due = Due::plan;
    const bool is_untried = may_pass_untried();
    if (!(is_untried || have_enough_passed(revised)) || awaits_new_group_member(revised, facts_))
      return give_turns();
    if (const auto failure = find_unhealthy_majority(judged_, revised)) return halt(*failure);
    if (awaits_suspect_group(facts_, queue_)) return give_turns();
    out_.stage = out_.stages;
    verdict_.due = Due::good;
    say(State::running, is_untried ? "no member gets its changes, and the result is being recorded"
                                   : "all have passed, and the result is being recorded");
  }

  // A version that changes no member waits for one, because that one could then still go back to the version
  // before. That would not help against a deletion, since the contents of a file go with the last member that it is
  // for.
  bool may_pass_untried() const {
    const bool is_harmless = facts_.only_deletes && run_.orders.skipped.empty();
    return (is_harmless || run_.orders.is_at_once) && is_only_for_others(facts_, queue_);
  }

  // It does not wait for the revision that drops members after an orderly end, because in a large fleet one is
  // always due. That is written together with the result.
  bool have_enough_passed(const Plan& revised) const {
    const auto has_ended = [&](const std::string& name) {
      return facts_.member(name).presence == Presence::stopped ? revised.absent.contains(name)
                                                               : revised.gone.contains(name);
    };
    std::size_t running = 0;
    for (const std::string& name : queue_.order) {
      const Participant& member = facts_.member(name);
      if (member.is_up() && member.phase_in(trial_) == Phase::passed) {
        ++running;
      } else if (!has_ended(name)) {
        return false;
      }
    }
    return queue_.is_half(running, queue_.has_share ? queue_.ever_passed() - running : 0);
  }

  void give_turns() {
    out_.stage = std::min(stage_under_way(), out_.stages);
    const OtherRunsTurns other_run(facts_, run_);
    std::set<std::string> with_turn = queue_.members_with_turn(facts_);
    const bool awaits_other_run =
        std::erase_if(with_turn, [&](const std::string& name) { return other_run.holds_back(name); }) > 0;
    const bool has_share = queue_.has_share;
    // A member that has begun, and is suspect now, may be dying of the version. One without a report may have died
    // of it. One that has begun in another run must show first that it is still there.
    const bool is_in_doubt = std::ranges::any_of(queue_.order, [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      const bool is_in_other_run = member.is_up() && member.report.trial != trial_;
      return !member.is_known() ||
             ((member.presence == Presence::unsure || is_in_other_run) && judged_.is_watched(member));
    });
    const bool may_be_halted = (is_late_ ? facts_.awaits_late_records : facts_.awaits_records) && queue_.begun == 0;
    const std::string outsider = outsider_going_back();
    const bool must_wait = is_in_doubt || may_be_halted || awaits_calm(judged_) || !outsider.empty();
    if (run_.orders.is_at_once || (has_share && !must_wait)) verdict_.may_begin = with_turn;
    // A member beyond the stage may already have its confirmations, and the others may not see it.
    const bool fits_into_stage = queue_.begun <= queue_.open();
    // A new machine may get its turn before the record of the last end, so the others withhold their confirmation.
    const bool is_paused = is_late_ && awaits_calm(judged_);
    if (has_share && queue_.begun > 0 && fits_into_stage && !is_paused && !is_announced_by_outsider())
      name_stage(with_turn);
    const bool follows_the_plan = !is_late_ && queue_.stage() > 1;
    if (follows_the_plan && (needs_witness() || !queue_.groups.are_all_proven())) ask_witness();
    verdict_.delayed.insert_range(
        with_turn | std::views::filter([&](const std::string& name) { return other_run.delays(name); }));
    verdict_.is_confirmed =
        run_.orders.is_at_once || (fits_into_stage && (follows_the_plan || is_stage_confirmed()));
    if (!verdict_.is_confirmed && !verdict_.stage_id.empty()) list_missing_confirmations();
    verdict_.lacks_share = !has_share && queue_.missed_bystanders.empty();
    verdict_.has_nobody_to_try = queue_.counted.empty();
    if (!has_share) return show(wait_for_share(judged_));
    if (!outsider.empty() && verdict_.may_begin.empty()) return show(wait_for_going_back(outsider));
    if (awaits_other_run && queue_.begun == queue_.passed) return show(wait_for_other_run(judged_));
    if (auto wait = wait_for_busy_members(judged_, verdict_.unconfirmed_by)) return show(*std::move(wait));
    show(wait_in_stage(judged_, verdict_.due != Due::nothing));
  }

  // It may have ended in a turn that another edition of the plan gave it, so no place in the queue keeps that turn.
  // Empty: there is none, or no later stage needs protection.
  std::string outsider_going_back() const {
    if (is_late_ || (queue_.passed > 0 && queue_.is_in_last_stage())) return "";
    for (const auto& [name, member] : facts_.members) {
      // Without a report, the end of one that the plan has as absent shows that it has been running elsewhere.
      const bool may_have_begun = member.may_be_going_back_unseen() && run_.plan.value().absent.contains(name);
      if (!may_have_begun && !member.is_going_back_from(trial_)) continue;
      if (!judged_.is_skipped(name) && !std::ranges::contains(queue_.order, name)) return name;
    }
    return "";
  }

  // The queue returns to the first stage when all that have passed are gone, even while a later one is being tried.
  std::uint32_t stage_under_way() const {
    std::uint32_t stage = queue_.stage();
    for (const std::string& name : queue_.order) {
      const Participant& member = facts_.member(name);
      if (is_trying(member.phase_in(trial_))) stage = std::max(stage, member.stage_in(trial_));
    }
    return stage;
  }

  // That member follows another edition of the plan. It either withdraws soon, or has died of the version.
  bool is_announced_by_outsider() const {
    const auto has_announced = [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_up() && member.phase_in(trial_) == Phase::announced;
    };
    return !is_late_ && std::ranges::count_if(queue_.counted, has_announced) >
                            std::ranges::count_if(queue_.order, has_announced);
  }

  void name_stage(const std::set<std::string>& with_turn) {
    const auto first_stage = std::span(queue_.order).first(queue_.ends.front());
    const std::set<std::string> names = is_late_ ? with_turn : std::set<std::string>(std::from_range, first_stage);
    verdict_.stage_id = trial_;
    // An announcement that was withdrawn and made again needs new confirmations.
    if (names.size() == 1)
      verdict_.stage_id += " " + std::to_string(facts_.member(queue_.order.front()).report.turns);
    for (const std::string& name : names) verdict_.stage_id = id_of({verdict_.stage_id, name});
  }

  // New machines can add a stage behind the last one. So only a large last stage has no witness, which would slow
  // it down; of so many announcements, others hear some in any case. But a stage may be the last one only because
  // members are absent, and another edition of the plan may give them its places.
  bool needs_witness() const {
    const std::size_t stage_size = queue_.ends[queue_.stage() - 1] - queue_.ends[queue_.stage() - 2];
    if (!queue_.is_in_last_stage() || stage_size <= kAnnouncementsMax) return true;
    const Plan& plan = run_.plan.value();
    return queue_.stage() < stage_ends(plan.stages, plan.order.size() + plan.absent.size()).size();
  }

  // The witness is watched itself. So whoever continues the rollout either learns what it has heard, or halts.
  void ask_witness() {
    for (std::size_t place = 0; place < queue_.passed && verdict_.witness.empty(); ++place) {
      if (facts_.member(queue_.order[place]).report.format >= kReportFormat) verdict_.witness = queue_.order[place];
    }
    if (verdict_.witness.empty()) return;
    const std::vector<std::string>& confirmed = facts_.member(verdict_.witness).report.confirms;
    const auto holds_turn = [&](const std::string& name) {
      const Phase phase = facts_.member(name).phase_in(trial_);
      return is_trying(phase) ||
             (phase == Phase::announced && std::ranges::contains(confirmed, announcement_of(name)));
    };
    // Two members may announce the same turn, by different editions of the plan. The one that the witness has
    // confirmed keeps it, because it may have begun.
    std::vector<std::string> order = queue_.order;
    std::ranges::stable_partition(order, holds_turn);
    const std::set<std::string> with_turn = queue_.groups.admitted(facts_, std::span(order).first(queue_.open()));
    const bool is_needed_by_all = needs_witness();
    if (is_needed_by_all)
      verdict_.witnessed.assign_range(std::span(queue_.order).subspan(queue_.passed, queue_.begun - queue_.passed));
    std::ranges::sort(verdict_.witnessed);  // so that a change of phase is no news
    for (const std::string& name : order) {
      const Participant& member = facts_.member(name);
      if (member.phase_in(trial_) != Phase::announced) continue;
      if (!is_needed_by_all && queue_.groups.are_proven(member)) continue;
      const bool is_confirmed = holds_turn(name);
      if ((is_confirmed || with_turn.contains(name)) && verdict_.announcements.size() < kAnnouncementsMax)
        verdict_.announcements.push_back(announcement_of(name));
      if (!is_confirmed) verdict_.unheard.insert(name);
    }
  }

  std::string announcement_of(const std::string& name) const {
    return id_of({trial_, name, std::to_string(facts_.member(name).report.turns)});
  }

  // Two different views of a stage cannot both have a majority. If exactly half of the members are up, all must
  // agree, and the writer must be on their side.
  bool is_stage_confirmed() const {
    return is_confirmed_by(queue_.counted) && is_confirmed_by(queue_.steady) && is_confirmed_by(queue_.original) &&
           !awaits_returning_member();
  }

  // If nobody was there all along, a member that has just returned may be the only one that knows of others.
  bool awaits_returning_member() const {
    if (!queue_.steady.empty()) return false;
    const auto is_awaited = [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_up() && member.report.is_resumed() && member.reporting_for < kReportWait &&
             !confirms_stage(member);
    };
    const auto is_awaited_entry = [&](const auto& entry) { return is_awaited(entry.first); };
    return std::ranges::any_of(queue_.counted, is_awaited) ||
           (!is_late_ && std::ranges::any_of(run_.plan.value().excluded, is_awaited_entry));
  }

  bool confirms_stage(const Participant& member) const {
    return member.report.format < kReportFormat ||
           std::ranges::count(member.report.confirms, verdict_.stage_id) > 0;
  }

  void list_missing_confirmations() {
    for (const std::string& name : queue_.counted) {
      if (const Participant& member = facts_.member(name); member.is_up() && !confirms_stage(member))
        verdict_.unconfirmed_by.insert(name);
    }
  }

  bool is_confirmed_by(const std::vector<std::string>& names) const {
    const auto confirms = [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_up() && confirms_stage(member);
    };
    const auto count = static_cast<std::size_t>(std::ranges::count_if(names, confirms));
    const bool wins_tie = count == count_up(names, facts_) && !facts_.may_have_lost_writer;
    return names.empty() || 2 * count > names.size() || wins_tie;
  }

  const Facts& facts_;
  const Run& run_;
  Verdict verdict_{{facts_.prefix, run_.version, facts_.good.version}};
  Queue& queue_ = verdict_.queue;
  Rollout& out_ = verdict_.rollout;
  const JudgedRun judged_{{facts_, run_}, queue_};
  const bool is_late_ = judged_.is_late;
  const std::string& trial_ = judged_.trial;
};

}  // namespace

Verdicts judge(const Facts& facts) {
  return {Judge(facts, facts.present).decide(), Judge(facts, facts.good).decide()};
}

}  // namespace hearsay::services::rollout
