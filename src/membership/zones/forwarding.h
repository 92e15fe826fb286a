// Carries messages between zones, so that other components need not know of zones.
//
// Rumors: a gateway sends each new one once to each zone that it reaches. There it is gossiped, and sent on to
// further zones. Suspicions stay in their zone.
//
// Datagrams for one far member go from gateway to gateway in a relay. The receiver reads the message as if its
// sender had sent it. What is too large for a relay is sent directly, like streams.
//
// An accusation that does not count here is sent to the accused, which refutes it. If its zone has declared it
// dead, the gateway there answers with that verdict. So a zone learns of the deaths that it missed during a cut.
#pragma once

#include <vector>

#include "base/per_second.h"
#include "membership/component/context.h"
#include "membership/zones/topology.h"

namespace hearsay::zones {

inline constexpr unsigned kReferralsPerSecond = 1024;

class Forwarding {
 public:
  using Context = component::Context;

  explicit Forwarding(Topology& topology) : topology_(&topology) {}

  // Returns the sender if the relayed message is for this node; otherwise an invalid id.
  MemberId on_message(Context& context, const component::Origin& origin, const wire::ZoneRelay& relay);
  void on_outcome(Context& context, const component::Outcome& outcome);
  // Sends what the input has caused for other zones. `from`: the sender of the input, if it has one.
  void on_input_end(Context& context, const Address& from);

  template <class Archive>
  void fields(Archive& archive) {
    archive(referrals_, refuted_);
  }

 private:
  void pass_on(Context& context, MemberId to, const wire::ZoneRelay& relay);
  void refer_accusation(Context& context, const component::Outcome& outcome);
  void report_old_run(Context& context, const component::Outcome& outcome);
  void forward_rumors(Context& context, const Address& from);
  void drop_rumors_if_alone(Context& context) const;
  void relay_datagrams(Context& context);

  Topology* topology_;
  std::vector<Bytes> rumors_;  // of this input
  base::PerSecond referrals_{kReferralsPerSecond};
  Time refuted_{};  // when this node was last accused
};

}  // namespace hearsay::zones
