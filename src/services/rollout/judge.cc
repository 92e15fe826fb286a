#include "services/rollout/judge.h"

#include <algorithm>
#include <set>

#include "services/rollout/stages.h"

namespace hearsay::services::rollout {
namespace {

using State = Rollout::State;

// "n1", "n1 and n2", or "n1 and 7 others", with the verb that fits.
std::string some_of(const std::vector<std::string>& names, const char* one, const char* many) {
  if (names.size() == 1) return names[0] + one;
  return names[0] + " and " + (names.size() == 2 ? names[1] : std::to_string(names.size() - 1) + " others") + many;
}

// Those that most members ask for; of two, those with the smaller first stage.
std::string common_stages(const Facts& facts) {
  std::map<std::string, std::ptrdiff_t> votes;
  for (const auto& [name, one] : facts.members) votes[one.report.stages] += one.is_up() ? 1 : 0;
  const auto best = std::ranges::min_element(votes, {}, [&](const auto& vote) {
    return std::pair(-vote.second, stage_ends(vote.first, facts.members.size()));
  });
  return best == votes.end() ? "" : best->first;
}

class Judge {
 public:
  explicit Judge(const Facts& facts) : facts_(facts) {}

  Verdict decide() {
    const bool is_good = facts_.version == facts_.good.version;
    if (facts_.plan && !is_good) assign_stages();
    list_members();
    if (!facts_.obstacle.empty()) return say(State::blocked, facts_.obstacle);
    if (facts_.version.empty()) return say(State::done, "there is nothing under this prefix");
    if (is_good || is_first_version()) return give_to_all();
    if (facts_.orders.is_aborted) return say(State::aborted, "an operator has stopped it");
    if (!facts_.plan) {
      if (std::ranges::none_of(facts_.members, [](const auto& one) { return one.second.is_up(); }))
        return say(State::blocked, "no member that takes part is up");
      verdict_.due = Verdict::Due::plan;
      return say(State::running, "it begins in a moment");
    }
    if (std::string failure = find_failure(); !failure.empty()) return say(State::halted, std::move(failure));
    return find_stage();
  }

 private:
  const Participant& member(const std::string& name) const {
    const auto found = facts_.members.find(name);
    return found == facts_.members.end() ? unknown_ : found->second;
  }
  Phase phase_of(const Participant& one) const {
    return one.report.trial == trial_ ? one.report.phase : Phase::waiting;
  }
  Verdict say(State state, std::string reason) {
    out_.state = state;
    out_.reason = std::move(reason);
    return verdict_;
  }

  // No member has seen another one, so there is nothing to protect.
  bool is_first_version() const {
    return facts_.good.version.empty() && !facts_.plan &&
           std::ranges::all_of(facts_.members, [this](const auto& one) {
             const Report& report = one.second.report;
             return report.trial.empty() && (report.has.empty() || report.has == facts_.version);
           });
  }

  Verdict give_to_all() {
    verdict_.is_for_all = true;
    for (Rollout::Member& one : out_.members) {
      if (one.state == "down") continue;
      one.state = one.version == facts_.version ? "passed" : one.note.empty() ? "applying" : "failed";
      if (one.state == "passed" && facts_.good.version.empty()) verdict_.due = Verdict::Due::good;
    }
    return facts_.good.version.empty() ? say(State::running, "all members take the first version at once")
                                       : say(State::done, "");
  }

  void assign_stages() {
    std::set<std::string> placed = skipped_;
    for (const std::string& name : facts_.plan->order) {
      const Participant& one = member(name);
      // If it had left before the version came, the plan's author may know that it is back. Two members would then
      // take the same turn.
      const bool may_be_back = one.down_for > facts_.version_age && facts_.version_age < kAbsentWait;
      const bool has_left = one.presence == Presence::left && phase_of(one) == Phase::waiting && !may_be_back;
      if (placed.insert(name).second && !has_left) out_.members.push_back({name});
    }
    const auto ends = stage_ends(facts_.orders.is_at_once ? "100%" : facts_.plan->stages, out_.members.size());
    for (std::size_t place = 0; place < out_.members.size(); ++place)
      out_.members[place].stage =
          static_cast<std::uint32_t>(std::ranges::upper_bound(ends, place) - ends.begin() + 1);
    out_.stages = static_cast<std::uint32_t>(ends.size());
    // Those that have come since the plan are in the last stage, but not in the first.
    for (const auto& [name, one] : facts_.members) {
      if (placed.contains(name) || (!one.is_up() && phase_of(one) == Phase::waiting)) continue;
      if (!facts_.orders.is_at_once) out_.stages = std::max(out_.stages, 2u);
      out_.members.push_back({name, out_.stages});
    }
  }

  void list_members() {
    std::set<std::string> listed;
    for (const Rollout::Member& one : out_.members) listed.insert(one.name);
    const std::string stages = out_.stages > 0 ? facts_.plan->stages : common_stages(facts_);
    for (const auto& [name, one] : facts_.members) {
      if (!listed.contains(name) && one.presence != Presence::left) out_.members.push_back({name});
      if (one.is_up() && one.report.stages != stages) out_.other_stages.push_back(name);
    }
    for (Rollout::Member& row : out_.members) {
      const Participant& one = member(row.name);
      const bool is_outdated = one.report.trial != trial_ && one.report.phase == Phase::failed;
      row.state = skipped_.contains(row.name) ? "skipped" : one.is_up() ? name_of(phase_of(one)) : "down";
      row.version = one.report.has;
      row.note = one.report.is_stopped ? "its sync does not run" : is_outdated ? "" : one.report.note;
    }
  }

  // A node that has started since a member went down never gets that member's report.
  bool is_said_to_be_lost(const Rollout::Member& row) const {
    if (row.stage == 0 || facts_.members.contains(row.name)) return false;
    return std::ranges::any_of(facts_.members, [&](const auto& witness) {
      const Report& report = witness.second.report;
      return witness.second.is_up() && report.trial == trial_ && report.lost == row.name;
    });
  }

  std::string find_failure() {
    if (facts_.end && facts_.end->attempt == facts_.orders.attempt && !facts_.end->failure.empty()) {
      out_.stage = facts_.end->stage;
      return facts_.end->failure;
    }
    // A member that seems dead may only be cut off. So that is not recorded, and counts only as long as it lasts.
    // A leave is certain, and is recorded: the member may return without its disk, and without its report.
    std::string death;
    for (const Rollout::Member& row : out_.members) {
      const Participant& one = member(row.name);
      const Phase phase = row.stage == 0 ? Phase::waiting : phase_of(one);
      if (phase == Phase::failed) {
        out_.stage = row.stage;
        verdict_.due = Verdict::Due::halt;
        return row.name + ": " + one.report.note;
      }
      const bool is_gone =
          one.presence == Presence::down || (one.presence == Presence::left && phase != Phase::passed);
      const bool is_lost = is_trying(phase) && is_gone;
      if (!death.empty() || !(is_lost || is_said_to_be_lost(row))) continue;
      if (is_lost) verdict_.lost = row.name;
      if (is_lost && one.presence == Presence::left) verdict_.due = Verdict::Due::halt;
      out_.stage = row.stage;
      death = row.name + " went down after it had applied the version";
    }
    return death;
  }

  // Whether this member cannot have applied the version, because it was down before its stage began.
  bool has_missed_its_turn(const Rollout::Member& row, Duration stage_age) const {
    const Participant& one = member(row.name);
    if (one.presence != Presence::down) return false;
    if (facts_.orders.is_at_once || row.stage < latest_stage_) return row.stage > 1 || facts_.orders.is_at_once;
    return row.stage > 1 && one.down_for > stage_age && stage_age >= kAbsentWait;
  }

  Verdict find_stage() {
    for (const Rollout::Member& row : out_.members) {
      if (is_trying(phase_of(member(row.name)))) latest_stage_ = std::max(latest_stage_, row.stage);
    }
    Duration last_pass = Duration::max();
    for (out_.stage = 1; out_.stage <= out_.stages; ++out_.stage) {
      const Duration stage_age = last_pass;
      std::vector<std::string> absent, applying, soaking;
      for (const Rollout::Member& row : out_.members) {
        if (row.stage != out_.stage || has_missed_its_turn(row, stage_age)) continue;
        const Participant& one = member(row.name);
        if (phase_of(one) == Phase::passed && one.presence != Presence::suspect) {
          last_pass = std::min(last_pass, one.report_age);
        } else {
          (!one.is_up() ? absent : phase_of(one) == Phase::soaking ? soaking : applying).push_back(row.name);
        }
      }
      if (!applying.empty()) {
        const Report& first = member(applying[0]).report;
        if (first.phase == Phase::waiting && !first.note.empty())
          return say(State::running, applying[0] + ": " + first.note);
        return say(State::running, some_of(applying, " is applying it", " are applying it"));
      }
      if (!soaking.empty())
        return say(State::running, some_of(soaking, " has applied it, and is being watched",
                                           " have applied it, and are being watched"));
      if (!absent.empty()) return say(State::blocked, some_of(absent, " does not report", " do not report"));
      if (last_pass == Duration::max()) return say(State::blocked, "no member of the plan is left to try it");
    }
    out_.stage = out_.stages;
    verdict_.due = Verdict::Due::good;
    return say(State::running, "all have passed, and the result is being recorded");
  }

  const Facts& facts_;
  const std::string trial_ = facts_.trial();
  const std::set<std::string> skipped_{facts_.orders.skipped.begin(), facts_.orders.skipped.end()};
  const Participant unknown_{.report = {.note = "it has no sync, is down, or was removed or revoked"}};
  Verdict verdict_{{facts_.prefix, facts_.version, facts_.good.version}};
  Rollout& out_ = verdict_.rollout;
  std::uint32_t latest_stage_ = 0;  // in which a member has begun
};

}  // namespace

Verdict judge(const Facts& facts) { return Judge(facts).decide(); }

std::uint32_t Verdict::stage_of(const std::string& member) const {
  const auto found = std::ranges::find(rollout.members, member, &Rollout::Member::name);
  return found == rollout.members.end() ? 0 : found->stage;
}

bool Verdict::may_apply(const std::string& member) const {
  const std::uint32_t stage = stage_of(member);
  return !is_taken_back() && stage != 0 && stage <= rollout.stage;
}

Plan make_plan(const Facts& facts) {
  std::map<std::string, std::set<std::pair<std::string, std::string>>> zones;
  for (const auto& [name, one] : facts.members) {
    const bool was_down = one.presence == Presence::down && one.down_for >= facts.version_age;
    if (!was_down && one.presence != Presence::left) zones[one.zone].emplace(id_of({facts.prefix, name}), name);
  }
  std::set<std::tuple<bool, std::size_t, std::string, std::string>> places;
  for (const auto& [zone, members] : zones) {
    std::size_t before = 0;
    for (const auto& [hash, name] : members)
      places.emplace(!facts.members.at(name).is_up(), (before++ << 20) / members.size(), hash, name);
  }
  Plan plan{facts.version, common_stages(facts)};
  for (const auto& place : places) plan.order.push_back(std::get<3>(place));
  return plan;
}

}  // namespace hearsay::services::rollout
