#include "services/rollout/judge.h"

#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "base/duration_text.h"
#include "base/listed.h"
#include "services/rollout/first_version.h"
#include "services/rollout/plan.h"
#include "services/rollout/stages.h"
#include "services/rollout/trial.h"

namespace hearsay::services::rollout {
namespace {

using State = Rollout::State;
using Cause = Rollout::Cause;
using Course = Verdict::Course;
using Due = Verdict::Due;

// After this time, a member that holds up its stage without a reason blocks the rollout.
constexpr Duration kSilenceMax = std::chrono::seconds(20);
// In one report. The others follow once these have begun.
constexpr std::size_t kAnnouncementsMax = 32;
constexpr const char* kNoMemberIsUp = "no member that takes part is up";

// "n1", "n1 and n2", or "n1 and 7 others", with the verb that fits.
std::string some_of(const std::vector<std::string>& names, const char* singular, const char* plural) {
  if (names.size() == 1) return names[0] + singular;
  return names[0] + " and " + (names.size() == 2 ? names[1] : std::to_string(names.size() - 1) + " others") +
         plural;
}

class Judge {
 public:
  Judge(const Facts& facts, const Run& run) : facts_(facts), run_(run) {}

  Verdict decide() {
    if (is_late_) queue_ = late_queue(facts_);
    if (!is_late_ && run_.plan) queue_ = planned_queue(facts_);
    out_.needed = static_cast<std::uint32_t>(queue_.needed());
    if (!queue_.order.empty()) out_.stages = static_cast<std::uint32_t>(queue_.ends.size());
    find_state();
    if (may_be_outside_cluster())
      out_.reason += "; if this agent had left, and its cluster still runs, use `hearsay join`";
    if (!is_late_ && out_.state == State::blocked && !facts_.unconfirmed_failure.empty())
      out_.reason += "; " + facts_.unconfirmed_failure + ", so consider `hearsay rollout abort`";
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
  void block(Cause cause, std::string reason) {
    out_.cause = cause;
    say(State::blocked, std::move(reason));
  }

  // An agent that has left, and starts without `join`, takes the running members for down.
  bool may_be_outside_cluster() const {
    const bool misses_members = out_.cause == Cause::too_few_members || out_.cause == Cause::member_silent;
    const bool has_met_nobody = facts_.is_alone && facts_.may_predate_start && !facts_.has_saved_list;
    return misses_members && (facts_.may_have_outdated_plan || has_met_nobody);
  }

  // The first rule that fits decides.
  void find_state() {
    if (run_.halt || run_.orders.is_aborted) return show_halt();
    if (facts_.blocked_by != Cause::none) return block(facts_.blocked_by, facts_.blocked_reason);
    verdict_.course = Course::take_turns;
    if (run_.version.empty()) return say(State::done, "there is nothing under this prefix");
    if (!is_late_ && facts_.is_present_good()) return say(State::done, "");
    if (const auto failure = find_reported_failure()) return halt(*failure);
    if (const auto failure = find_lost_member()) return halt_unless_cut_off(*failure);
    if (is_late_) return follow_late_members();
    if (is_present_first(facts_)) return give_first_version();
    if (is_isolated()) return describe_isolation();
    if (!run_.plan) return ask_for_plan();
    if (const auto failure = find_repeated_shutdown()) return halt(*failure);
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

  bool is_any_member_up() const {
    return std::ranges::any_of(facts_.members, [](const auto& member) { return member.second.is_up(); });
  }

  void ask_for_plan() {
    const bool is_careful = !run_.orders.is_at_once;
    if (is_careful && !facts_.unheard.empty())
      return block(Cause::member_silent,
                   "these members are down, and may have tried or halted the version before this agent started: " +
                       base::listed(facts_.unheard) +
                       "; start them, and use `hearsay rollout skip` only for those that are gone");
    const bool awaits_reports = is_careful && facts_.awaits_reports;
    // A plan is due even if all that count are down. Only it tells a new machine that it is not the whole fleet.
    const auto counts = [this](const auto& member) {
      return member.second.is_known() && is_counted(member.second, facts_.version_age);
    };
    if (std::ranges::any_of(facts_.members, counts) && !awaits_reports) verdict_.due = Due::plan;
    if (!is_any_member_up()) return block(Cause::too_few_members, kNoMemberIsUp);
    say(State::running, awaits_reports ? "it waits for the members that this agent has not heard since its start"
                                       : "it begins in a moment");
  }

  // ---- failures ----

  bool is_skipped(const std::string& name) const {
    return (is_late_ ? run_.orders.left_out : run_.orders.skipped).contains(name);
  }

  // What happened to a member counts even if the version has got another run since.
  Phase phase_with_version(const Participant& member) const {
    return run_.other_trials.contains(member.report.trial) ? member.report.phase : member.phase_in(trial_);
  }

  // A member forgets that it has passed when it goes back.
  bool may_have_passed(const Participant& member) const {
    const Report& report = member.report;
    if (!member.is_known()) return !member.has_departed();
    const bool has_gone_back = report.phase == Phase::waiting && report.tried == run_.version;
    return phase_with_version(member) == Phase::passed || report.passed == run_.version ||
           (has_gone_back && report.interruptions == 0);
  }

  // By the plan, because the queue loses its order as soon as the first members have gone back. But the member may
  // have begun by another edition of the plan, or without one, so only those before it count that have had a turn.
  std::uint32_t stage_of(const std::string& name) const {
    if (!run_.plan) return queue_.stage();
    if (facts_.member(name).report.is_new) return 1;
    std::size_t place = 0;
    for (const std::string& planned : run_.plan->order) {
      if (planned == name) return queue_.stage_at(place);
      if (!is_skipped(planned) && may_have_passed(facts_.member(planned))) ++place;
    }
    return queue_.stage();
  }

  End failure_of(const std::string& name, std::string text) const {
    return {.attempt = run_.orders.attempt,
            .stage = is_late_ ? 0 : stage_of(name),
            .failure = std::move(text),
            .version = run_.version,
            .member = name};
  }

  bool passes_on_failure(const Report& witness) const {
    return witness.witnessed_trial() == trial_ && !witness.failure.empty() && !is_skipped(witness.lost);
  }

  std::optional<End> find_reported_failure() const {
    for (const auto& [name, member] : facts_.members) {
      if (phase_with_version(member) == Phase::failed && !is_skipped(name))
        return failure_of(name, name + ": " + member.report.note);
      const Report& report = member.report;
      if (passes_on_failure(report)) return failure_of(report.lost, report.failure);
      if (report.unknown_trial == trial_ && !is_skipped(name))
        return failure_of(name, name + ": " + report.unknown_failure);
      if (report.halted_trial == trial_ && !is_skipped(name))
        return failure_of(name, name + ": " + report.halted_failure);
      if (member.barred_word.failed_in == trial_ && !is_skipped(name) && (!is_late_ || report.is_late))
        return failure_of(name, name + ": " + member.barred_word.failure);
      if (member.wiped_in == trial_ && !is_skipped(name) && (!is_late_ || member.was_wiped_in_late_turn))
        return failure_of(
            name,
            name + " crashed after it had begun to apply the version, and came back without a record of that");
    }
    for (const auto& [name, doubts] : facts_.bystander_doubts) {
      if (passes_on_failure(doubts)) return failure_of(doubts.lost, doubts.failure);
    }
    return std::nullopt;
  }

  // Whether the version is to blame if this member falls silent.
  bool is_watched(const Participant& member) const {
    const Phase phase = phase_with_version(member);
    return has_begun(phase) && (!is_late_ || (member.report.is_late && phase != Phase::passed));
  }

  std::optional<End> find_lost_member() {
    std::set<std::string> named_by_others;
    for (const auto& [name, witness] : facts_.members) {
      // A witness that is down cannot take its word back. So it counts only for a member without a report, or for
      // one that has not been up since the witness ended.
      const Participant& lost = facts_.member(witness.report.lost);
      const bool is_still_true = witness.has_departed() && lost.absent_for > witness.absent_for;
      const bool is_believed = witness.is_up() || !lost.is_known() || is_still_true;
      if (!is_late_ && is_believed && witness.report.witnessed_trial() == trial_)
        named_by_others.insert(witness.report.lost);
    }
    for (const auto& [name, member] : facts_.members) {
      // This node may have missed a farewell that the plan's author has heard.
      const bool has_departed = !is_late_ && run_.plan && run_.plan->gone.contains(name);
      if (!member.is_silent() || is_skipped(name) || has_departed) continue;
      if (!is_watched(member) && !named_by_others.contains(name)) continue;
      // Only its own observation, or two members would tell each other for ever.
      if (is_watched(member)) verdict_.lost = name;
      End failure = failure_of(name, name + " went down after it had begun to apply the version");
      failure.is_by_silence = true;
      return failure;
    }
    return std::nullopt;
  }

  // A version that shuts its machine down in order would otherwise pass for a scale-in, on one member after
  // another.
  std::optional<End> find_repeated_shutdown() const {
    const std::size_t count = run_.plan.value().interrupted.size();
    if (count == 0 || count <= shutdowns_allowed(facts_, queue_)) return std::nullopt;
    return failure_of("", std::to_string(count) + " members have shut down while they tried the version");
  }

  // One more would halt the version. That is a sign of its fault only if machines stay up without it, so a scale-in
  // gets the time to end, or to show itself on other members.
  bool awaits_calm() const {
    return has_shutdown_in_trial_within(kCalmBeforeLastTry) &&
           run_.plan.value().interrupted.size() == shutdowns_allowed(facts_, queue_);
  }

  bool has_shutdown_in_trial_within(Duration time) const {
    if (is_late_ || run_.orders.is_at_once) return false;
    return std::ranges::any_of(run_.plan.value().interrupted, [&](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_known() && (member.is_up() ? member.reporting_for : member.absent_for) < time;
    });
  }

  // An autoscaler ends unhealthy machines in order, and may do so before their time to recover is over. A scale-in
  // can hit a few in that time, too. So they do not halt the version, but still count towards the share that must
  // pass. As after a failure, a skip alone does not change that.
  // REQUIRES: all members of the queue have passed.
  std::optional<End> find_unhealthy_majority(const Plan& plan) const {
    std::vector<std::string> names;
    std::ranges::copy_if(plan.ended_unhealthy, std::back_inserter(names), [this](const std::string& name) {
      return facts_.member(name).phase_in(trial_) != Phase::passed;
    });
    const std::size_t passed = queue_.passed + plan.ended_after_passing;
    if (names.size() <= passed) return std::nullopt;
    return failure_of(
        "", some_of(names, "", "") +
                " turned unhealthy with the version before a shutdown or a skip; it has passed on only " +
                std::to_string(passed) + ", and a `resume` would continue without those that are away or skipped");
  }

  void halt(const End& failure) {
    verdict_.course = Course::go_back;
    verdict_.due = Due::halt;
    verdict_.failure = failure;
    out_.stage = failure.stage;
    say(State::running, "stopping: " + failure.failure);
  }

  // To a node that is cut off, everybody seems dead. It must not halt a rollout that goes well without it.
  void halt_unless_cut_off(const End& failure) {
    if (!facts_.is_in_minority && !facts_.member(failure.member).is_in_unmet_zone) return halt(failure);
    out_.stage = failure.stage;
    const char* why = facts_.is_in_minority ? "it has lost most members"
                                            : "it has not reached that member's zone since it joined";
    block(Cause::member_silent, failure.failure + ", or this agent is cut off: " + why);
  }

  // ---- turns ----

  bool is_excluded(const std::string& name) const { return facts_.member(name).report.excluded == run_.version; }

  void follow_late_members() {
    if (queue_.passed == queue_.order.size()) {
      out_.stages = 0;
      return describe_end();
    }
    is_isolated() ? describe_isolation() : give_turns();
    const bool are_all_excluded =
        std::ranges::all_of(queue_.order, [this](const std::string& name) { return is_excluded(name); });
    out_.reason =
        (are_all_excluded ? "members that --tag excludes catch up; " : "late members catch up; ") + out_.reason;
  }

  void follow_plan() {
    const Plan revised = revise_plan(facts_, queue_);
    if (revised != run_.plan) verdict_.due = Due::plan;
    const auto is_up = [this](const std::string& name) { return facts_.member(name).is_up(); };
    const bool have_all_passed = queue_.passed == queue_.order.size() && std::ranges::all_of(queue_.order, is_up);
    if (!have_all_passed || queue_.passed < queue_.needed()) return give_turns();
    if (const auto failure = find_unhealthy_majority(revised)) return halt(*failure);
    out_.stage = out_.stages;
    verdict_.due = Due::good;
    say(State::running, "all have passed, and the result is being recorded");
  }

  void give_turns() {
    out_.stage = std::min(queue_.stage(), out_.stages);
    const auto open_end = queue_.order.begin() + static_cast<std::ptrdiff_t>(queue_.open());
    const bool has_share = queue_.has_share;
    // A member that has begun, and is suspect now, may be dying of the version. One without a report may have died
    // of it. One that has begun in another run must show first that it is still there.
    const bool is_in_doubt = std::ranges::any_of(queue_.order, [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      const bool is_in_other_run = member.is_up() && member.report.trial != trial_;
      return !member.is_known() || ((member.presence == Presence::unsure || is_in_other_run) && is_watched(member));
    });
    const bool may_be_halted = (is_late_ ? facts_.awaits_late_records : facts_.awaits_records) && queue_.begun == 0;
    if (run_.orders.is_at_once || (has_share && !is_in_doubt && !may_be_halted && !awaits_calm()))
      verdict_.may_begin = {queue_.order.begin(), open_end};
    // A member beyond the stage may already have its confirmations, and the others may not see it.
    const bool fits_into_stage = queue_.begun <= queue_.open();
    if (has_share && queue_.begun > 0 && fits_into_stage && !is_announced_by_outsider()) name_stage();
    const bool follows_the_plan = !is_late_ && queue_.stage() > 1;
    if (follows_the_plan && needs_witness()) ask_witness();
    verdict_.is_confirmed =
        run_.orders.is_at_once || (fits_into_stage && (follows_the_plan || is_stage_confirmed()));
    if (!verdict_.is_confirmed && !verdict_.stage_id.empty()) list_missing_confirmations();
    has_share ? describe_stage({queue_.order.begin(), open_end}) : describe_missing_share();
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

  void name_stage() {
    const std::size_t count = is_late_ ? queue_.open() : queue_.ends.front();
    const std::set<std::string> names(queue_.order.begin(),
                                      queue_.order.begin() + static_cast<std::ptrdiff_t>(count));
    verdict_.stage_id = trial_;
    // An announcement that was withdrawn and made again needs new confirmations.
    if (count == 1) verdict_.stage_id += " " + std::to_string(facts_.member(queue_.order.front()).report.turns);
    for (const std::string& name : names) verdict_.stage_id = id_of({verdict_.stage_id, name});
  }

  // New machines can add a stage behind the last one. So only a large last stage has no witness, which would slow
  // it down; of so many announcements, others hear some in any case. But a stage may be the last one only because
  // members are absent, and another edition of the plan may give them its places.
  bool needs_witness() const {
    const std::size_t stage_size = queue_.open() - queue_.ends[queue_.stage() - 2];
    if (queue_.stage() < queue_.ends.size() || stage_size <= kAnnouncementsMax) return true;
    const Plan& plan = run_.plan.value();
    return queue_.stage() < stage_ends(plan.stages, plan.order.size() + plan.absent.size()).size();
  }

  // The witness is watched itself. So whoever continues the rollout either learns what it has heard, or halts.
  void ask_witness() {
    for (std::size_t place = 0; place < queue_.passed && verdict_.witness.empty(); ++place) {
      if (facts_.member(queue_.order[place]).report.format >= kReportFormat) verdict_.witness = queue_.order[place];
    }
    if (verdict_.witness.empty()) return;
    const auto& confirmed = facts_.member(verdict_.witness).report.confirms;
    for (const std::string& name : queue_.order) {
      const Participant& member = facts_.member(name);
      if (member.phase_in(trial_) != Phase::announced) continue;
      const std::string announcement = id_of({trial_, name, std::to_string(member.report.turns)});
      if (verdict_.announcements.size() < kAnnouncementsMax) verdict_.announcements.push_back(announcement);
      if (std::ranges::count(confirmed, announcement) == 0) verdict_.unheard.insert(name);
    }
  }

  // Two different views of a stage cannot both have a majority. If exactly half of the members are up, all must
  // agree, and the writer must be on their side.
  bool is_stage_confirmed() const {
    return is_confirmed_by(queue_.counted) && is_confirmed_by(queue_.steady) && !awaits_returning_member();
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

  // ---- what it waits for ----

  bool is_isolated() const { return !facts_.knows_fleet && !run_.orders.is_at_once; }
  void describe_isolation() {
    if (facts_.may_have_outdated_plan) return describe_outdated_plan();
    if (!facts_.misses_members) {
      const auto misses = [](const auto& entry) { return entry.second.report.misses_members; };
      const auto found = std::ranges::find_if(facts_.members, misses);
      const std::string where = found == facts_.members.end() ? "there" : "on " + found->first;
      const std::vector<std::string> missed(facts_.missed_by_others.begin(), facts_.missed_by_others.end());
      const std::string names = missed.empty() ? "" : " (" + base::listed(missed) + ")";
      return block(Cause::too_few_members, "this agent has joined members that miss half of their cluster or more" +
                                               names + "; see the status " + where +
                                               ", and skip those that are gone");
    }
    if (facts_.missed.empty())
      return block(Cause::too_few_members,
                   "since its start, this agent is still looking for members of its cluster");
    block(Cause::too_few_members,
          "since its start, this agent misses half of its cluster or more (" + base::listed(facts_.missed) +
              "); it may be cut off, so use `hearsay rollout skip` only for members that are gone");
  }

  void describe_outdated_plan() {
    if (!is_any_member_up()) return block(Cause::too_few_members, kNoMemberIsUp);
    const Plan plan = facts_.present.plan.value_or(Plan{});
    std::vector<std::string> missing = plan.order;
    missing.insert(missing.end(), plan.absent.begin(), plan.absent.end());
    std::erase_if(missing, [this](const std::string& name) { return facts_.member(name).is_up(); });
    const std::string way_out =
        missing.empty() ? "if there are none, `hearsay rollout resume` begins it again"
                        : "use `hearsay rollout skip` only for those that are gone (" + base::listed(missing) + ")";
    block(Cause::too_few_members,
          "this agent was away during the rollout, and others may have continued it, but it has not found them; " +
              way_out);
  }

  // Otherwise writing the last good values would end the alert, and leave a broken machine behind.
  void describe_end() {
    for (const auto& [name, member] : facts_.members) {
      if (facts_.is_present_good() && member.is_up() && !is_skipped(name) && cannot_take_good(member, facts_))
        return block(Cause::member_stuck, name + " cannot take this version: " + member.report.note);
    }
    say(State::done, "");
  }

  void describe_missed_bystanders() {
    const std::vector<std::string>& missed = queue_.missed_bystanders;
    const auto is_down = [this](const std::string& name) {
      return facts_.bystanders.at(name).state == Bystander::State::down;
    };
    const std::string reason =
        "all members have restarted, and these agents may have given the version to new machines meanwhile: " +
        base::listed(missed);
    if (std::ranges::none_of(missed, is_down))
      return say(State::running, reason + "; it waits a few seconds for their records");
    block(Cause::too_few_members, reason +
                                      "; it may have failed there, so start them, and use `hearsay rollout skip` "
                                      "only for those that are gone");
  }

  void describe_empty_fleet() {
    verdict_.has_nobody_to_try = true;
    if (const auto stranded = stranded_members(facts_, queue_); !is_late_ && !stranded.empty())
      return block(Cause::too_few_members, "only members that were skipped are left (" + base::listed(stranded) +
                                               "); `hearsay rollout resume` lets them try the version");
    block(
        Cause::too_few_members,
        "no member is left that could try the version; they have gone or were skipped, or its --tag excludes them");
  }

  void describe_missing_share() {
    if (!queue_.missed_bystanders.empty() && have_share(queue_.counted, facts_))
      return describe_missed_bystanders();
    if (queue_.counted.empty()) return describe_empty_fleet();
    const bool lacks_steady = have_share(queue_.counted, facts_);
    const char* which = !lacks_steady ? " members"
                        : is_late_    ? " members that were there during the stages"
                                      : " members that have not restarted since it began";
    const std::vector<std::string>& names = lacks_steady ? queue_.steady : queue_.counted;
    const std::size_t needed = std::max((names.size() + 1) / 2, count_up(names, facts_) + 1);
    std::vector<std::string> missing = names;
    std::erase_if(missing, [this](const std::string& name) { return facts_.member(name).is_up(); });
    const char* advice =
        lacks_steady && !is_late_
            ? "; they may have continued while the others were away, so use `hearsay rollout skip` "
              "only for those that are gone"
            : "";
    block(Cause::too_few_members,
          "it needs " + std::to_string(needed) + " of " + std::to_string(names.size()) + which +
              ", but these are down, cut off or without a sync: " + base::listed(missing) + advice);
  }

  void describe_stage(const std::vector<std::string>& open) {
    std::map<Phase, std::vector<std::string>> by_phase;
    std::vector<std::string> away;
    std::vector<std::string> departed;
    Duration quiet_for = queue_.stage_age;
    for (const std::string& name : open) {
      const Participant& member = facts_.member(name);
      if (member.is_up() && member.report.is_stuck)
        return block(Cause::member_stuck, name + ": " + member.report.note);
      if (member.is_barred && member.lacks_result && member.absent_for >= kAbsentWait + kReportWait)
        return block(Cause::member_silent,
                     name +
                         " has lost its permission, and has not confirmed that it went back without a failure; see "
                         "its services, and the log of its sync, which may also have been killed or still be busy");
      const Phase phase = member.phase_in(trial_);
      const bool is_going_back = member.is_barred ? member.has_departed() || member.presence == Presence::unsure
                                                  : member.presence == Presence::departed && has_begun(phase);
      if (is_going_back)
        return say(State::running, name +
                                       (member.is_barred ? " may no longer take part" : " has left or shut down") +
                                       "; the rollout continues once that one has had time to go back");
      std::vector<std::string>& absent = member.has_departed() ? departed : away;
      (member.is_up() ? by_phase[phase == Phase::announced ? Phase::waiting : phase] : absent).push_back(name);
      quiet_for = std::min(quiet_for, member.is_up() ? member.phase_age : member.absent_for);
    }
    if (const auto& names = by_phase[Phase::applying]; !names.empty())
      return say(State::running, some_of(names, " is applying it", " are applying it"));
    if (const auto& names = by_phase[Phase::soaking]; !names.empty())
      return say(State::running, some_of(names, " has applied it, and is being watched",
                                         " have applied it, and are being watched"));
    if (awaits_calm())
      return say(State::running, "members have shut down while they tried the version, so it pauses for up to " +
                                     base::duration_text(kCalmBeforeLastTry) + " in case that is a scale-in");
    const auto& waiting = by_phase[Phase::waiting];
    for (const std::string& name : waiting) {
      const Report& report = facts_.member(name).report;
      if (!is_late_ && is_excluded(name))
        return say(State::running, "its --tag excludes " + name + ", so the next member takes that place");
      if (report.phase == Phase::waiting && !report.note.empty() &&
          (report.is_held_up || report.format < kReportFormat))
        return say(State::running, name + ": " + report.note);
      if (report.is_new && report.phase == Phase::applying && !report.note.empty())
        return say(State::running,
                   name + " may still be booting, so it tries its first files again: " + report.note);
    }
    for (std::size_t place = open.size(); place < queue_.order.size(); ++place) {
      const Participant& member = facts_.member(queue_.order[place]);
      if (!member.is_known()) (member.has_departed() ? departed : away).push_back(queue_.order[place]);
    }
    if (away.empty() && !departed.empty())
      return say(State::running,
                 some_of(departed, " has", " have") + " left or shut down; the others continue in a few seconds");
    if (away.empty() && waiting.empty()) return say(State::running, "further members are being added to the plan");
    const std::string reason = away.empty() ? some_of(waiting, " has not begun yet", " have not begun yet")
                                            : some_of(away, " does not report", " do not report");
    const bool is_overdue = std::min(quiet_for, facts_.records_age) >= kSilenceMax && verdict_.due == Due::nothing;
    const bool may_have_paused = away.empty() && has_shutdown_in_trial_within(kCalmBeforeLastTry + kSilenceMax);
    if (!is_overdue || may_have_paused) return say(State::running, reason);
    // Those that knew may all be gone, and a skip would then end a halt that the operator has never seen.
    std::erase_if(away, [this](const std::string& name) { return facts_.member(name).is_known(); });
    const std::string risk =
        "; the version may have failed on " + base::listed(away) + " before this agent started";
    block(Cause::member_silent, away.empty() ? reason : reason + risk);
  }

  const Facts& facts_;
  const Run& run_;
  const bool is_late_ = &run_ == &facts_.good;
  const std::string trial_ = run_.trial();
  Verdict verdict_{{facts_.prefix, run_.version, facts_.good.version}};
  Queue& queue_ = verdict_.queue;
  Rollout& out_ = verdict_.rollout;
};

}  // namespace

Verdicts judge(const Facts& facts) {
  return {Judge(facts, facts.present).decide(), Judge(facts, facts.good).decide()};
}

}  // namespace hearsay::services::rollout
