// How long a suspect has to refute (SWIM section 4.2, Lifeguard section IV.B, memberlist suspicion.go).
//
// A suspicion starts with a long timeout. Each independent accuser shortens it: if nobody else confirms, the error
// is probably on the accuser's side. When the time is up, the member is declared dead.
#pragma once

#include <cstdint>

#include "base/timers.h"
#include "hearsay/config.h"
#include "membership/component/context.h"
#include "membership/component/suspicion_bounds.h"
#include "membership/swim/local_health.h"

namespace hearsay::swim {

// max(least, most - (most - least) * ln(confirmed + 1) / ln(confirmations + 1)), in whole milliseconds.
Duration suspicion_timeout(const component::SuspicionBounds& bounds, unsigned confirmed);

class Suspicion {
 public:
  explicit Suspicion(const LocalHealth& health) : health_(&health) {}

  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // This process was paused for `length`. Suspects get that much more time, as refutations may be on their way.
  void on_pause(Time now, Duration length);
  void on_time(component::Context& context);
  Time next_deadline() const { return expiry_.next_deadline(); }
  std::size_t running() const { return expiry_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(expiry_, started_);
  }

 private:
  bool maybe_prolong(component::Context& context, MemberId member);

  struct Started {
    Time at{};
    component::SuspicionBounds bounds;
    bool prolonged = false;
    template <class Archive>
    void fields(Archive& archive) {
      archive(at, bounds.least, bounds.most, bounds.confirmations, prolonged);
    }
  };
  const LocalHealth* health_;
  base::Timers<MemberId> expiry_;  // when to declare it dead
  std::map<MemberId, Started> started_;
};

}  // namespace hearsay::swim
