#include "sim/swarm/replaced_fleet.h"

#include <numeric>
#include <vector>

namespace hearsay::sim {
namespace {

// Which machine an autoscaler ends.
enum class Victim : std::uint8_t { oldest, newest, any };

class Autoscaler {
 public:
  // It leaves the first `permanent` nodes alone.
  Autoscaler(base::Rng& rng, ClusterPlan& plan, std::size_t permanent)
      : rng_(rng), plan_(plan), machines_(plan.nodes - permanent) {
    std::ranges::iota(machines_, permanent);
  }

  // The time between two replacements. A machine needs a soak and a few seconds for its turn. It lives at least
  // two and a half times as long, and longer on average if chance decides who ends.
  Duration pick_pause() {
    const Duration turn = plan_.rollout_soak + std::chrono::seconds(3);
    const Duration shortest = victim_ == Victim::any ? 6 * turn : 5 * turn / 2;
    const Duration life = any_of(rng_, shortest, 2 * shortest);
    // The newest machine lives for only one pause. That is enough unless it may be the only member of a group.
    if (victim_ == Victim::newest && plan_.grouped_versions) return life;
    return std::chrono::ceil<std::chrono::milliseconds>(life / static_cast<Duration::rep>(machines_.size()));
  }

  // The new machine comes before or after the end, by less than half of the pause.
  void replace_one(Duration at, Duration pause) {
    const std::size_t index = victim_ == Victim::oldest   ? 0
                              : victim_ == Victim::newest ? machines_.size() - 1
                                                          : rng_.bounded(machines_.size());
    plan_.faults.push_back({.what = end_, .at = at, .place = machines_[index]});
    machines_.erase(machines_.begin() + static_cast<std::ptrdiff_t>(index));
    machines_.push_back(nodes_in_all(plan_));
    const Duration margin = std::chrono::floor<std::chrono::milliseconds>(pause / 3);
    plan_.faults.push_back({.what = Fault::What::join_storm, .at = at + any_of(rng_, -margin, margin), .count = 1});
  }

  // The one that was started last may not have come yet.
  Place writer() const { return machines_[machines_.size() - 2]; }

 private:
  static constexpr Victim kVictims[] = {Victim::oldest, Victim::oldest, Victim::newest, Victim::any};

  base::Rng& rng_;
  ClusterPlan& plan_;
  std::vector<Place> machines_;  // the oldest first
  const Victim victim_ = kVictims[rng_.bounded(std::size(kVictims))];
  const Fault::What end_ = rng_.chance(0.5) ? Fault::What::stop : Fault::What::leave;
};

}  // namespace

ClusterPlan with_steady_replacement(base::Rng rng, ClusterPlan plan) {
  using std::chrono::seconds;
  constexpr std::size_t kReplacedMin = 3;
  plan.voters = plan.services = 0;
  plan.taped.reset();
  plan.network.loss = plan.network.corrupt = plan.network.refuse = plan.network.reset = plan.network.stall = 0;
  plan.rollout_soak = seconds(3 + rng.bounded(10));
  // For three stages, and for the turns that shutdowns interrupt, each with the wait for its member's return.
  plan.rollout_max = seconds(120) + 10 * plan.rollout_soak;
  const std::size_t permanent = rng.bounded(std::min<std::size_t>(plan.nodes - kReplacedMin, 2) + 1);
  if (permanent == 2 && rng.chance(0.5)) plan.without_sync = 1;

  Autoscaler autoscaler(rng, plan, permanent);
  const Duration pause = autoscaler.pick_pause();
  Duration at = seconds(10) + pause;
  for (auto before_write = 1 + rng.bounded(plan.nodes + 1); before_write > 0; --before_write, at += pause)
    autoscaler.replace_one(at, pause);
  const Duration written_at = at - any_of(rng, seconds(1), pause);
  plan.faults.push_back({.what = Fault::What::rollout, .at = written_at, .place = autoscaler.writer()});
  for (; at <= written_at + plan.rollout_max; at += pause) autoscaler.replace_one(at, pause);
  set_times(plan, end_of_faults(plan));
  return plan;
}

}  // namespace hearsay::sim
