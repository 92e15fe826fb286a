// Keeps contacting failed members and missing seeds, at a bounded rate. Without this a partition would never heal,
// because nobody talks to dead members.
//
// In every reconnect interval this node contacts, each with a probability that falls as the cluster grows:
// - a failed member (Serf's reconnect). All nodes together contact each of them about once per interval.
// - a seed that is not an up member, in turn. All nodes together do so about sixteen times per interval, because a
//   seed may be on few nodes' lists. Peers that answered a join of the application are seeds, too. The host name of
//   a seed is resolved, and a missing address is asked (join/join): a name with a hundred addresses works like a
//   hundred seeds.
// - a member that is down and has no row (join/absentees), like a failed one, but only while a seed is missing.
//   Otherwise it finds the cluster by itself.
//
// Members that left are not contacted. Suspects are, in the heartbeat protocol with a majority's verdict.
//
// So two clusters that were started apart become one, even if each has seeds that are up.
//
// A node that has just started and has reached no seed does not wait for the interval. Its first join may have been
// refused, because the seed starts at the same moment, or because hundreds joined it at once.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/join/absentees.h"
#include "membership/join/join.h"

namespace hearsay::join {

// The probability that a node contacts a failed member in one interval.
double reconnect_chance(std::uint32_t failed, std::uint32_t up);
// The same for missing seeds, once somebody has answered a join of ours.
double seek_chance(std::uint32_t missing, std::uint32_t up);

// The first pause after the start, up to twice as long. Each further pause doubles, up to the interval.
inline constexpr Duration kAlonePause = std::chrono::milliseconds(50);

class Reconnect {
 public:
  Reconnect(base::Rng rng, Join& join, Absentees& absentees)
      : rng_(rng), alone_rng_(rng.fork("alone")), join_(&join), absentees_(&absentees) {}

  void start(component::Context& context);
  void on_pause(component::Context& context, Duration length);
  void on_time(component::Context& context);
  Time next_deadline() const { return first_of(attempt_, alone_, join_->next_deadline()); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, attempt_, next_seed_, alone_rng_, alone_, alone_pause_);
  }

 private:
  void try_failed(component::Context& context);
  bool misses_seed(const component::Context& context) const;
  void try_absentee(component::Context& context);
  void try_all(component::Context& context);
  void try_seed(component::Context& context);
  bool is_outside(const component::Context& context) const;
  void plan_while_alone(component::Context& context);

  base::Rng rng_;
  Time attempt_ = kNever;  // next contact with a failed member or a seed
  std::size_t next_seed_ = 0;
  base::Rng alone_rng_;
  Time alone_ = kNever;  // next contact with a seed while nobody is known
  Duration alone_pause_ = kAlonePause;
  Join* join_;
  Absentees* absentees_;
};

}  // namespace hearsay::join
