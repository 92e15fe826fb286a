// Verdicts: once per round, the silence of each member is compared with what its detector allows. This node alone
// decides whom it suspects. A suspect fails when this node alone finds so, or when a majority of the members that
// are up suspects it (HeartbeatConfig::verdict). A higher counter clears it (heartbeat/heartbeat_table).
#pragma once

#include <vector>

#include "base/rng.h"
#include "hearsay/node.h"
#include "membership/heartbeat/heartbeat_table.h"
#include "membership/heartbeat/opinions.h"

namespace hearsay::heartbeat {

class Verdicts {
 public:
  Verdicts(base::Rng rng, HeartbeatTable& heartbeats, Opinions& opinions)
      : rng_(rng), heartbeats_(&heartbeats), opinions_(&opinions) {}

  void start(component::Context& context) { look_ = context.after(rng_.within(context.config.heartbeat.interval)); }
  void on_time(component::Context& context);
  Time next_deadline() const { return look_; }

  // Members whose silence was more than half way to a suspicion at the last check. Returned once per check.
  std::vector<MemberId> take_doubted();
  HeartbeatView view(const component::Context& context, MemberId id) const;
  // The members that were closest to a suspicion at the last check, closest first; without the opinions of others.
  std::vector<WatchedMember> watched(const Config& config, const table::MemberTable& members) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, look_, warned_);
  }

 private:
  struct Doubt {
    MemberId id;
    Duration silent{};
    double share = 0;  // of the silence that makes it suspect
  };
  void look(component::Context& context);
  // Keeps the greatest ones.
  void note(const Doubt& doubt);
  HeartbeatView seen(const HeartbeatConfig& config, MemberId id, Duration silent) const;
  void judge_one(component::Context& context, MemberId id, Duration silent, Level level);
  void warn_of_size(component::Context& context);

  base::Rng rng_;
  HeartbeatTable* heartbeats_;
  Opinions* opinions_;
  Time look_ = kNever;  // next check of all members, once per interval
  Time warned_{};
  std::vector<Doubt> doubts_;
  bool told_ = true;  // take_doubted() has returned them
};

}  // namespace hearsay::heartbeat
