// A graceful leave (Serf serf.go Leave). First gossips the intent, often enough that it arrives before the next
// message. Then gossips memberlist's dead message about ourselves. Then waits a moment while it spreads.
#pragma once

#include <optional>
#include <vector>

#include "hearsay/command.h"
#include "membership/component/context.h"
#include "membership/component/leavers.h"
#include "membership/serf/intents.h"

namespace hearsay::serf {

class Leave {
 public:
  explicit Leave(Intents& intents) : intents_(&intents) {}

  void on_command(component::Context& context, CommandId command);
  void on_time(component::Context& context);
  Time next_deadline() const { return next_; }
  bool running() const { return phase_ != Phase::none; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(phase_, next_, deadline_, leavers_);
  }

 private:
  enum class Phase : std::uint8_t { none, intent, dead, settle };
  void enter(component::Context& context, Phase phase);
  bool told(const component::Context& context) const;
  void finish(component::Context& context);

  Intents* intents_;
  Phase phase_ = Phase::none;
  Time next_ = kNever;      // next check whether the rumors were sent often enough
  Time deadline_ = kNever;  // continue without that
  component::Leavers leavers_;
};

}  // namespace hearsay::serf
