// All members apply a key in stages, as `kv sync --stages` does. Checks the promises of docs/rollouts.md.
#include <algorithm>
#include <map>
#include <set>

#include "hearsay/rollouts.h"
#include "sim/agents.h"

namespace hearsay::sim {
namespace {

constexpr const char* kRolledPrefix = "web/";
constexpr const char* kRolledKey = "web/conf";
constexpr Duration kStepPause = std::chrono::milliseconds(500);

class StagedVersions final : public Feature {
 public:
  using Feature::Feature;

  void on_started(Place place) override {
    if (!is_used_) return;
    machines_[place].done.clear();
    step(place);
  }

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::rollout) return false;
    const std::string value = (rng.chance(0.5)   ? "good "
                               : rng.chance(0.5) ? "bad at once "
                                                 : "bad later ") +
                              std::to_string(++written_);
    agents_.say(fault.place, "rolls out: " + value);
    agents_.ask(fault.place, WriteKv{{kRolledKey, value}});
    return true;
  }

  // Once the faults are over, an operator looks after what they have stopped.
  void each_second() override {
    if (!is_used_ || agents_.clock() < agents_.plan().duration || ++seconds_ % 10 != 0) return;
    const Place place = seconds_ / 10 % agents_.cluster().size();
    if (!is_member(place)) return;
    agents_.ask(place, ListRollouts{}, [this, place](const CommandDone& done) {
      for (const Rollout& one : answer_in<ListRollouts>(done.answer)) help(place, one);
    });
  }

  std::string disagreement(const std::vector<Place>& together) override {
    if (!is_used_ || together.empty() || agents_.plan().patience == Duration{}) return {};
    const std::string wanted = value_at(together.front(), kRolledKey);
    const std::string due = is_bad(wanted) ? value_at(together.front(), "_rollouts/web///good/conf") : wanted;
    for (const Place place : together) {
      const std::string& has = machines_[place].value;
      // It may keep a version that it has passed with.
      if (!due.empty() && (is_bad(wanted) ? has.empty() || is_bad(has) : has != due))
        return name_of(place) + " runs \"" + has + "\" in place of \"" + due + "\"";
    }
    return {};
  }

 private:
  struct Machine {
    std::string value;
    std::string memory;
    std::string done;
    unsigned steps = 0;  // with this value
  };
  static bool is_bad(const std::string& value) { return value.starts_with("bad"); }
  bool is_member(Place place) const { return agents_.runs(place) && !agents_.node(place).info().has_left; }
  std::string value_at(Place place, const char* key) const {
    return agents_.node(place).read(ReadKv{key}).value_or(KvEntry{}).value;
  }

  void step(Place place) {
    Machine& machine = machines_[place];
    StepRollout next{.prefix = kRolledPrefix,
                     .stages = "1,50%",
                     .soak = std::chrono::seconds(2),
                     .memory = machine.memory,
                     .done = machine.done};
    if (machine.value.starts_with("bad at once")) next.fault = "it does not start";
    if (is_bad(machine.value) && ++machine.steps > 1) next.unhealthy = "it is broken";
    agents_.ask(place, next, [this, place](const CommandDone& done) {
      if (!done.error) perform(place, answer_in<StepRollout>(done.answer));
      agents_.later(place, kStepPause, [this, place] { step(place); });
    });
  }

  void perform(Place place, const RolloutTask& task) {
    Machine& machine = machines_[place];
    machine.memory = task.memory;
    if (task.id.empty() || task.id == machine.done) return;
    const auto values = agents_.node(place).read(ReadRolloutVersion{kRolledPrefix, task.version});
    if (!values) return;
    machine = {values->at("conf"), task.memory, task.id};
    agents_.say(place, "applies: " + machine.value);
    if (!is_bad(machine.value)) return;
    // Members that are cut off from each other before they have a plan each make one.
    const auto plan =
        agents_.node(place).read(ReadKv{"_rollouts/web///plan/" + task.id.substr(0, task.id.find('.'))});
    if (!plan) return agents_.found(place, "a bad version is only applied on trial", machine.value);
    const Place first = victims_.try_emplace(plan->key + plan->value, place).first->second;
    // The next one takes the place of a member that has left, or that an operator has removed.
    const auto other = agents_.node(place).member(name_of(first));
    if (first != place && !(other && other->status == Status::left) &&
        !has_fault(agents_.plan(), Fault::What::force_leave))
      agents_.found(place, "a bad version stays in the first stage", name_of(first) + " has had " + machine.value);
  }

  void help(Place place, const Rollout& rollout) {
    using Action = ControlRollout::Action;
    if (is_bad(value_at(place, kRolledKey))) return;
    for (Place other = 0; other < agents_.cluster().size(); ++other) {
      const auto row = std::ranges::find(rollout.members, name_of(other), &Rollout::Member::name);
      if (row != rollout.members.end() && row->stage > 0 && !is_member(other))
        return void(agents_.ask(place, ControlRollout{kRolledPrefix, Action::skip, row->name}));
    }
    if (rollout.state == Rollout::State::halted) agents_.ask(place, ControlRollout{kRolledPrefix, Action::resume});
    if (rollout.reason.starts_with("no member of the plan"))
      agents_.ask(place, ControlRollout{kRolledPrefix, Action::resume_all});
  }

  const bool is_used_ = has_fault(agents_.plan(), Fault::What::rollout);
  std::map<Place, Machine> machines_;
  std::map<std::string, Place> victims_;  // by plan
  unsigned written_ = 0;
  unsigned seconds_ = 0;
};

}  // namespace

std::unique_ptr<Feature> rollout_feature(Agents& agents) { return std::make_unique<StagedVersions>(agents); }

}  // namespace hearsay::sim
