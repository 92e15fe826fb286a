// Publishes our own facts. Only we raise our incarnation: to refute an accusation (SWIM section 4.2), to publish
// other tags, and to return after a leave.
#pragma once

#include <optional>
#include <string>

#include "base/pace.h"
#include "hearsay/result.h"
#include "membership/component/context.h"
#include "membership/swim/local_health.h"

namespace hearsay::swim {

// The incarnation that refutes an accusation at `accused`: one above the higher of the two. None if others would
// not believe it any more; the 32 bits never wrap.
std::optional<Incarnation> refuting(Incarnation own, Incarnation accused);

// Accusations that we did not ask for may raise our incarnation by this much in a second, so that all members in
// contact with us can follow. Members that believe a higher one tell us when we ask (swim/correct).
inline constexpr std::uint32_t kRefutedPerSecond = table::kIncarnationStep / 4;

class Refute {
 public:
  explicit Refute(LocalHealth& health) : health_(&health) {}

  void start(component::Context& context, Bytes meta);
  // Publishes other tags, encoded as `meta`. Errors: wrong_state if no higher incarnation is left.
  Result<void> set_meta(component::Context& context, Bytes meta);
  // Returns after a leave; does nothing if we never left. Errors: wrong_state, as above.
  Result<void> come_back(component::Context& context);
  void on_outcome(component::Context& context, const component::Outcome& outcome);

  template <class Archive>
  void fields(Archive& archive) {
    archive(meta_, warned_, pace_);
  }

 private:
  void announce(component::Context& context, Incarnation incarnation);
  // Warns of an accusation that we do not refute, because it is too high or comes too soon after others.
  void refuse(component::Context& context, const component::Outcome& outcome, Incarnation accused);

  LocalHealth* health_;
  Bytes meta_;
  Time warned_{};
  base::Pace pace_;
};

}  // namespace hearsay::swim
