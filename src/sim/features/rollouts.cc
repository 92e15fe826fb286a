// All members apply a key in stages, by the code of `kv sync --stages`. Operators write versions that work, that
// fail on all members or on some, or that kill their machine. rollout_promises.h checks the outcome.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "hearsay/readiness.h"
#include "hearsay/state.h"
#include "services/rollout/records.h"
#include "sim/features/rolled_machine.h"
#include "sim/features/rolled_sync.h"
#include "sim/features/rollout_promises.h"

namespace hearsay::sim {
namespace {

using Flaw = RolledVersion::Flaw;
using services::rollout::kEmptyVersion;
using services::rollout::kLocalVersion;

// The manual allows a soak and 15 s, and a machine's clock may run fast by a tenth.
constexpr Duration kBootMax = std::chrono::seconds(15);
constexpr unsigned kOperatorPauseSeconds = 10;

std::string id_of_value(const std::string& value) { return services::rollout::version_of({{"conf", value}}); }

RolledVersion pick_initial_version(base::Rng rng) {
  if (rng.chance(0.8)) return {.value = "good 0", .is_initial = true};
  const Flaw flaw = rng.chance(0.5) ? Flaw::does_not_start : Flaw::turns_unhealthy;
  return {.value = "bad on some 0", .flaw = flaw, .victims = rng.next(), .is_initial = true};
}

// Half of the flaws are in the file that only the group gets.
void add_group(RolledVersion& version, const ClusterPlan& plan, base::Rng& rng) {
  version.group = rng.next();
  if (plan.vacant_groups && plan.nodes < 64)
    version.group = (version.group | rng.next()) >> plan.nodes << plan.nodes;
  version.value += " with a group";
  if (rng.chance(0.5)) version.victims &= version.group;
}

// Somebody has put another file, and left the bad one as it is. `is_good`: a late member has halted it.
RolledVersion with_file_of_group(const RolledVersion& halted, bool is_good) {
  RolledVersion version = halted;
  version.value = "still " + halted.value + ",";
  version.halted_before = &halted;
  if (is_good) version.good_before = &halted;
  return version;
}

// The same, but nobody knows yet whether the file is bad.
RolledVersion with_file_of_good_version(const RolledVersion& good) {
  RolledVersion version = good;
  version.value = "again " + good.value + ",";
  version.halted_before = nullptr;
  version.good_before = &good;
  return version;
}

class StagedVersions final : public Feature {
 public:
  using Feature::Feature;

  void on_started(Place place) override {
    if (!is_used_) return;
    if (versions_.empty()) {
      write(place, pick_initial_version(rng_.fork("version")));
      versions_.emplace(kLocalVersion, RolledVersion{"its own files"});
      versions_.emplace(kEmptyVersion, RolledVersion{"no files"});
    }
    const auto [entry, is_new] = machines_.try_emplace(place, agents_, place, versions_, promises_);
    RolledMachine& machine = entry->second;
    machine.hangs_when_broken = do_services_hang_;
    if (!has_sync(place)) {
      // As every agent does.
      agents_.ask(place, WriteState{{{std::string(state_keys::kRelease), "simulated"}}});
      return watch(place);
    }
    promises_.on_started(place);
    ends_alone_.erase(place);
    without_agent_.erase(place) > 0 ? syncs_.at(place).on_agent_returned() : boot(place, is_new);
    if (agents_.plan().agents_end_alone && end_rng_.chance(0.7)) ends_alone_.insert(place);
  }

  void on_handing_over(Place place) override {
    if (!is_used_) return;
    if (is_ending_alone(place)) {
      has_cluster_stopped_ = true;
      note_unwitnessed_ends(place);
      if (is_told_to_leave(place)) has_leave_failed_ = true;
    } else if (is_member(place)) {
      // Not at its start, because it may have returned to another cluster than the one that waits for it.
      unwitnessed_.erase(name_of(place));
    }
    if (!has_sync(place)) return;
    does_machine_outlive_agent(place) ? syncs_.at(place).on_agent_ending() : syncs_.at(place).shut_down();
  }

  void on_ended(Place place, bool in_order) override {
    if (!is_used_) return;
    if (!does_machine_outlive_agent(place)) return end_machine(place);
    agents_.say(place, "keeps its sync and its service running");
    without_agent_[place] = in_order;
    syncs_.at(place).on_agent_ended();
  }

  void on_power_off(Place place) override {
    ends_alone_.erase(place);
    if (without_agent_.contains(place)) end_machine(place);
  }

  void on_directory_replaced(Place place, bool by_backup) override {
    if (!is_used_) return;
    if (without_agent_.contains(place)) end_machine(place);
    promises_.on_disk_replaced(place);
    machines_.at(place).status = {};
    if (!by_backup) machines_.at(place).directory = {};
  }

  bool act(const Fault& fault, base::Rng rng) override {
    const bool is_deadly = fault.what == Fault::What::deadly_rollout;
    if (fault.what != Fault::What::rollout && !is_deadly) return false;
    RolledVersion version{.value = "good"};
    if (is_deadly) {
      version = {.value = "deadly", .flaw = Flaw::kills_machine, .deadly_until = end_of(fault)};
    } else if (rng.chance(0.5)) {
      version = rng.chance(0.5) ? RolledVersion{"bad at once", Flaw::does_not_start}
                                : RolledVersion{"bad later", Flaw::turns_unhealthy};
    }
    if (version.flaw != Flaw::none && rng.chance(0.5)) {
      version.victims = rng.next();
      version.value += " on some";
    }
    if (agents_.plan().tagged_versions && rng.chance(0.5)) version.base = present_version(fault.place);
    if (version.base != nullptr) version.value += " for tagged";
    if (agents_.plan().grouped_versions && version.base == nullptr) add_group(version, agents_.plan(), rng);
    if (const RolledVersion* good = good_version_with_group(fault.place); good != nullptr && rng.chance(0.5))
      version = with_file_of_good_version(*good);
    if (const RolledVersion* halted = version_halted_by_its_group(fault.place); halted != nullptr)
      version = with_file_of_group(*halted, id_of_value(halted->value) == machines_.at(fault.place).status.good);
    version.value += " " + std::to_string(versions_.size() - 1);
    agents_.say(fault.place, "rolls out: " + version.value);
    promises_.on_written(id_of_value(version.value));
    write(fault.place, std::move(version));
    return true;
  }

  // A leave that nobody was up to hear is an accident, and its command says so. To a member that returns, it looks
  // like a partition.
  void on_notice(Place place, const Notice& notice) override {
    const auto* done = notice.as<CommandDone>();
    if (!is_used_ || done == nullptr || !done->error || done->error->code != Errc::unreachable) return;
    if (!agents_.node(place).info().has_left) return;
    has_leave_failed_ = true;
    note_unwitnessed_ends(place);
  }

  void each_second() override {
    for (const auto& [place, has_ended_in_order] : without_agent_) syncs_.at(place).step_without_agent();
    // Once the faults are over, an operator looks after what accidents have stopped.
    if (!is_used_ || agents_.clock() < agents_.plan().duration) return;
    join_agents_without_seed();
    if (!may_need_operator() || ++seconds_ % kOperatorPauseSeconds != 0) return;
    for (std::size_t tries = 0; tries < agents_.cluster().size(); ++tries) {
      operator_at_ = (operator_at_ + 1) % agents_.cluster().size();
      const bool may_order = operator_at_ == 0 || !agents_.plan().one_deployer;
      if (is_member(operator_at_) && may_order) return help(operator_at_, machines_.at(operator_at_).status);
    }
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!is_used_ || agents_.plan().patience == Duration{}) return {};
    std::vector<Place> taking_part = together;
    std::erase_if(taking_part, [this](Place place) { return !has_sync(place) || is_barred(place); });
    if (taking_part.empty()) return {};
    // Members without a sync must show the same result.
    for (const Place place : together) {
      const RolledMachine& machine = machines_.at(place);
      if (is_barred(place)) continue;
      // The members that had all keys are gone, and it says so.
      const Node& node = agents_.node(place);
      const bool lacks_keys = node.read(ReadCopyState{}) != CopyState::complete || node.read(ReadKvOverflow{});
      if (lacks_keys &&
          (machine.status.cause == Rollout::Cause::incomplete || machine.status.state == Rollout::State::halted))
        continue;
      if (auto wrong = promises_.disagreement(taking_part, machine.status); !wrong.empty())
        return name_of(place) + ": " + wrong;
      // The promises have just confirmed that it is rightly waiting for its group, and a block takes nothing back.
      const bool awaits_group = machine.status.state == Rollout::State::blocked && machine.has_files() &&
                                machine.directory.present == machine.status.version &&
                                promises_.has_halted_file(versions_.at(machine.status.version));
      if (machine.has_fallback() && machine.directory.present != machine.directory.fallback && !awaits_group)
        return name_of(place) + " has not gone back from \"" + versions_.at(machine.directory.present).value + "\"";
    }
    return {};
  }

 private:
  bool has_sync(Place place) const { return place % 2 == 0 || place / 2 >= agents_.plan().without_sync; }
  bool is_member(Place place) const { return agents_.runs(place) && !agents_.node(place).info().has_left; }

  // While no agent ran, those that had shut down may have started behind a partition. So if they stay away, the
  // others cannot tell that they have gone.
  bool may_need_operator() const {
    const ClusterPlan& plan = agents_.plan();
    return !has_only_orderly_churn(plan) || has_leave_failed_ ||
           (has_cluster_stopped_ && std::ranges::any_of(plan.faults, is_for_ever));
  }

  // Nobody hears of this machine's end, and it may have been the last witness of all earlier ones.
  void note_unwitnessed_ends(Place place) {
    for (const auto& [other, machine] : machines_) {
      if (other == place || !is_member(other)) unwitnessed_.insert(name_of(other));
    }
  }

  // Without accidents, the others must get along without every member whose end has had a witness all the time.
  bool may_give_up(const std::string& name) const {
    return !has_only_orderly_churn(agents_.plan()) || unwitnessed_.contains(name);
  }

  bool is_told_to_leave(Place place) const {
    return std::ranges::any_of(agents_.plan().faults, [&](const Fault& fault) {
      return fault.what == Fault::What::leave && fault.place == place && fault.at == agents_.clock();
    });
  }

  // Even if a member starts in time to hear of the end, nobody knows how this one's trial has ended.
  bool is_ending_alone(Place place) const {
    // A member that runs may have restarted, and not yet have found this one.
    const auto can_hear_it = [&](const auto& entry) {
      return is_member(entry.first) && agents_.node(entry.first).member(name_of(place));
    };
    return std::ranges::none_of(machines_, can_hear_it);
  }

  // Null: this node has none.
  const RolledVersion* present_version(Place place) const {
    const auto entry = agents_.node(place).read(ReadKv{std::string(kRolledPrefix) + "conf"});
    return entry ? &versions_.at(id_of_value(entry->value)) : nullptr;
  }

  // Null: the present version on this node is no such one, or the plan has no use for it.
  const RolledVersion* good_version_with_group(Place place) const {
    const auto found = machines_.find(place);
    if (!agents_.plan().vacant_groups || found == machines_.end()) return nullptr;
    const RolledVersion* present = present_version(place);
    const bool is_good = present != nullptr && id_of_value(present->value) == found->second.status.good;
    return is_good && present->group != 0 ? present : nullptr;
  }

  // Null: this node shows no such halt.
  const RolledVersion* version_halted_by_its_group(Place place) const {
    const auto found = machines_.find(place);
    if (found == machines_.end()) return nullptr;
    const Rollout& status = found->second.status;
    if (status.state != Rollout::State::halted) return nullptr;
    const auto halted = versions_.find(status.version);
    if (halted == versions_.end() || &halted->second != present_version(place)) return nullptr;
    const RolledVersion& version = halted->second;
    const bool is_file_of_good_version = status.version == status.good || version.good_before != nullptr;
    if (is_file_of_good_version && promises_.has_tried_file(version)) return nullptr;  // so it is no change
    const auto has_halted_it = [&](const auto& entry) {
      return version.is_in_group(entry.first) && status.reason.starts_with(name_of(entry.first) + ": ");
    };
    const bool is_flaw_of_group = version.flaw != Flaw::none && (version.victims & ~version.group) == 0;
    return is_flaw_of_group && std::ranges::any_of(machines_, has_halted_it) ? &version : nullptr;
  }

  void write(Place place, RolledVersion version) {
    agents_.ask(place, WriteKv{{std::string(kRolledPrefix) + "conf", version.value}});
    const std::string id = id_of_value(version.value);
    versions_.emplace(id, std::move(version));
  }

  bool is_set_up(Place place) const {
    if (!machines_.at(place).directory.memory.empty()) return true;
    // An empty agent without `join` is a cluster of its own, until its boot script has made it join.
    const Node& node = agents_.node(place);
    if (agents_.config(place).contact.seeds.empty() && node.members().size() == 1) return agents_.plan().nodes == 1;
    // Most teams write the first version before they start the syncs.
    return agents_.plan().seed % 4 == 0 || agents_.clock() >= kSetUpMax ||
           !node.read(ListKv{kRolledPrefix}).empty();
  }

  void ask_for_status(Place place) {
    RolledMachine& machine = machines_.at(place);
    agents_.ask(place, ListRollouts{}, [this, place, &machine](const CommandDone& done) {
      if (done.error) return;
      for (const Rollout& status : answer_in<ListRollouts>(done.answer)) {
        if (status.line() != machine.status.line()) agents_.say(place, "shows the rollout as " + status.line());
        machine.status = status;
        promises_.on_status(place, status);
      }
    });
  }

  // An operator may also look at an agent that takes no part.
  void watch(Place place) {
    ask_for_status(place);
    promises_.on_told_good(place, machines_.at(place).status.good);
    agents_.later(place, kSyncPause, [this, place] { watch(place); });
  }

  void boot(Place place, bool is_new) {
    const ClusterPlan& plan = agents_.plan();
    RolledMachine& machine = machines_.at(place);
    if (plan.slow_services) machine.booted_at = agents_.cluster().elapsed() + boot_rng_.within(kBootMax);
    if (is_new && may_have_own_files_ && rng_.chance(0.5)) machine.directory.present = kLocalVersion;
    if (plan.boot_scripts) machine.run_boot_script();
    const bool has_no_files = !machine.has_files() || machine.directory.present == kEmptyVersion;
    const bool fetches_first = plan.boot_scripts && plan.vacant_groups && place >= plan.nodes && has_no_files;
    RolledSync& sync = syncs_.try_emplace(place, agents_, place, machine, promises_, boot_rng_).first->second;
    sync.is_set_up = [this, place] { return is_set_up(place); };
    sync.before_step = [this, place] { ask_for_status(place); };
    sync.start(fetches_first ? RolledSync::Program::boot_script : RolledSync::Program::sync);
  }

  bool does_machine_outlive_agent(Place place) const {
    return ends_alone_.contains(place) && syncs_.at(place).can_outlive_agent();
  }

  void end_machine(Place place) {
    // The others go by the orderly end of its agent, whatever happens to the machine afterwards.
    if (const auto end = without_agent_.extract(place); end && end.mapped()) promises_.on_shutdown(place);
    if (has_sync(place)) syncs_.at(place).kill();
    machines_.at(place).is_running = false;
    machines_.at(place).end_command();
    promises_.on_runs(place, "", FilesBefore::none);
  }

  bool is_barred(Place place) const { return has_sync(place) && syncs_.at(place).is_barred(); }
  bool is_barred(const std::string& name) const {
    return std::ranges::any_of(
        syncs_, [&](const auto& entry) { return name_of(entry.first) == name && entry.second.is_barred(); });
  }

  // It does not run, or is in another cluster by now.
  bool is_gone(Place seen_from, const std::string& name) const {
    const auto machine = std::ranges::find(machines_, name, [](const auto& entry) { return name_of(entry.first); });
    return machine == machines_.end() || !is_member(machine->first) || !agents_.node(seen_from).member(name);
  }

  // Resumes a good version, and skips machines that are gone for good.
  void help(Place place, const Rollout& status) {
    using Action = ControlRollout::Action;
    if (!versions_.contains(status.version)) return;
    if (status.state == Rollout::State::halted && versions_.at(status.version).is_flawless())
      return order(place, status, {kRolledPrefix, Action::resume});
    if (status.state != Rollout::State::blocked) return;
    if (status.reason.contains("`hearsay rollout resume`"))
      return order(place, status, {kRolledPrefix, Action::resume});
    for (const Member& member : agents_.node(place).members()) {
      // Without a plan, the status has no row for the members that it misses.
      const bool is_missed = status.cause == Rollout::Cause::too_few_members ||
                             (status.cause == Rollout::Cause::member_silent && status.stages == 0);
      if (!is_missed || member.status == Status::left || !is_gone(place, member.name)) continue;
      if (!may_give_up(member.name)) continue;
      // A limited role may not remove members. The first one is the admitter.
      if (agents_.plan().limited_roles && place != 0 && skipped_.emplace(place, status.version, member.name).second)
        return order(place, status, {kRolledPrefix, Action::skip, member.name});
      agents_.say(place, "is told to force the leave of " + member.name);
      agents_.command(place, [&](CommandId id) { return ForceLeave{id, member.name}; });
    }
    for (const Rollout::Member& row : status.members) {
      if (row.status == Rollout::MemberState::down && may_give_up(row.name) &&
          (is_gone(place, row.name) || is_barred(row.name)))
        return order(place, status, {kRolledPrefix, Action::skip, row.name});
    }
  }

  // An agent forgets its cluster when it leaves. If it starts again after its seed has gone, only a join can help.
  void join_agents_without_seed() {
    constexpr Place kSeed = 0;
    if (is_member(kSeed)) return;
    for (const Fault& fault : agents_.plan().faults) {
      const bool is_back = fault.what == Fault::What::leave && is_member(fault.place);
      if (is_back && machines_.at(fault.place).status.reason.contains("`hearsay join`"))
        join_running_machine(fault.place);
    }
  }

  void join_running_machine(Place place) {
    for (const auto& [other, machine] : machines_) {
      if (!is_member(other) || agents_.node(place).member(name_of(other))) continue;
      agents_.say(place, "is told to join " + name_of(other));
      const std::string address = to_string(agents_.config(other).advertise);
      agents_.command(place, [&](CommandId id) { return Join{id, {address}}; });
      return;
    }
  }

  void order(Place place, const Rollout& status, const ControlRollout& control) {
    agents_.say(place, control.member.empty() ? "is told to resume the rollout"
                                              : "is told to roll out without " + control.member);
    promises_.on_order(status.version);
    agents_.ask(place, control);
  }

  const bool is_used_ =
      has_fault(agents_.plan(), Fault::What::rollout) || has_fault(agents_.plan(), Fault::What::deadly_rollout);
  base::Rng rng_ = base::Rng(agents_.plan().seed).fork("first syncs");
  base::Rng boot_rng_ = base::Rng(agents_.plan().seed).fork("boots");
  base::Rng end_rng_ = base::Rng(agents_.plan().seed).fork("ends of agents");
  const bool may_have_own_files_ = rng_.chance(0.25);
  const bool do_services_hang_ = base::Rng(agents_.plan().seed).fork("hanging services").chance(0.2);
  std::map<std::string, RolledVersion> versions_;
  RolloutPromises promises_{agents_, versions_};
  std::map<Place, RolledMachine> machines_;
  std::map<Place, RolledSync> syncs_;
  std::set<Place> ends_alone_;           // the next end of these agents is not that of their machines
  std::map<Place, bool> without_agent_;  // machines that run, and whether their agent has ended in order
  std::set<std::tuple<Place, std::string, std::string>> skipped_;  // where, in which version, and whom
  std::set<std::string> unwitnessed_;                              // see note_unwitnessed_ends()
  bool has_leave_failed_ = false;
  bool has_cluster_stopped_ = false;
  unsigned seconds_ = 0;
  Place operator_at_ = 0;
};

}  // namespace

std::unique_ptr<Feature> rollout_feature(Agents& agents) { return std::make_unique<StagedVersions>(agents); }

}  // namespace hearsay::sim
