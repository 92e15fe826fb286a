// The admitter takes a key away from a running member that has written it. sim/features/kv checks that this write
// still reaches those that lose their disks afterwards. During a rollout, it also bars one member from that for a
// while.
#include <algorithm>

#include "hearsay/kv.h"
#include "sim/cluster/agents.h"

namespace hearsay::sim {
namespace {

class RoleChanges final : public Feature {
 public:
  explicit RoleChanges(Agents& agents) : Feature(agents) {
    const ClusterPlan& plan = agents.plan();
    const auto rollout = std::ranges::find(plan.faults, Fault::What::rollout, &Fault::what);
    base::Rng rng = base::Rng(plan.seed).fork("barring");
    if (rollout == plan.faults.end() || plan.nodes < 3 || rng.chance(0.5)) return;
    barred_ = 1 + rng.bounded(plan.nodes - 1);
    bar_at_ = rollout->at + std::chrono::seconds(rng.bounded(10));
    readmit_at_ = bar_at_ + std::chrono::seconds(1 + rng.bounded(30));
  }

  void each_second() override {
    if (barred_ && is_barred_) agents_.last_barred[*barred_] = agents_.clock();
    if (!agents_.plan().limited_roles || !agents_.runs(0)) return;
    maybe_bar_or_readmit();
    if (!member_) return pick_member();
    // A write that only its author has cannot be told from a backdated one. So the operator first lets the
    // application stop writing, and waits until all have saved the same entries.
    quiet_seconds_ = have_all_saved_the_same() ? quiet_seconds_ + 1 : 0;
    if (quiet_seconds_ < kQuietSeconds) return;
    const Place place = *std::exchange(member_, std::nullopt);
    quiet_seconds_ = 0;
    agents_.ask(0, Certify{name_of(place), limited_role_of(agents_.plan(), agents_.withdrawn_keys, place)},
                [this, place](const CommandDone& done) {
                  if (!done.error) agents_.say(0, "narrows the role of " + name_of(place));
                });
  }

 private:
  static constexpr int kQuietSeconds = 3;

  void maybe_bar_or_readmit() {
    const Duration now = agents_.clock();
    const bool bars = now > bar_at_ && now < std::min(readmit_at_, agents_.plan().duration);
    if (!barred_ || std::exchange(is_barred_, bars) == bars) return;
    MemberRole role = limited_role_of(agents_.plan(), {}, *barred_);
    if (bars) std::erase(role.write, "rollout:*");
    const std::string name = name_of(*barred_);
    agents_.say(0, bars ? "bars " + name + " from rollouts" : "lets " + name + " take part in rollouts again");
    agents_.last_barred[*barred_] = now;
    agents_.ask(0, Certify{name, role});
  }

  void pick_member() {
    for (Place place = 1; place < agents_.plan().nodes; ++place) {
      if (place == barred_) continue;
      for (std::size_t key = 0; key < kOperatorKeys.size() && !agents_.withdrawn_keys.contains(place); ++key) {
        const auto history = agents_.node(0).read(ReadKvHistory{kOperatorKeys[key]});
        if (history.empty() || history.front().version.writer != name_of(place)) continue;
        agents_.withdrawn_keys[place] = key;
        member_ = place;
        return;
      }
    }
  }

  bool have_all_saved_the_same() const {
    const std::uint64_t hash = agents_.node(0).info().of<KvFigures>().hash;
    for (Place place = 0; place < agents_.plan().nodes; ++place) {
      if (!agents_.runs(place)) return false;
      const auto figures = agents_.node(place).info().of<KvFigures>();
      if (figures.hash != hash || figures.unsaved > 0) return false;
    }
    return true;
  }

  std::optional<Place> member_;  // whose role is narrowed next
  int quiet_seconds_ = 0;
  std::optional<Place> barred_;
  Duration bar_at_{};
  Duration readmit_at_{};
  bool is_barred_ = false;
};

}  // namespace

std::unique_ptr<Feature> role_change_feature(Agents& agents) { return std::make_unique<RoleChanges>(agents); }

}  // namespace hearsay::sim
