// The components of membership/zones, and which of them gets an input. Only a node with a zone has them.
#pragma once

#include "membership/component/source_budget.h"
#include "membership/engine/protocol.h"
#include "membership/zones/forwarding.h"
#include "membership/zones/nat.h"
#include "membership/zones/topology.h"
#include "membership/zones/warnings.h"

namespace hearsay::engine {

class ZoneLayer final : zones::Repairer {
 public:
  using Context = component::Context;

  // All arguments outlive it.
  ZoneLayer(base::Rng rng, const table::MemberTable& members, MembershipProtocol& protocol,
            services::Services& services)
      : topology(rng, *this), nat(members), protocol_(&protocol), services_(&services) {}

  // `source`: the sender's address before it was translated. REQUIRES: wire::is_of_zones(message)
  void on_message(Context& context, const component::Origin& origin, const Address& source, ByteView message);
  void on_outcome(Context& context, const component::Outcome& outcome);
  void on_time(Context& context);
  // `from`: the sender of the input, if it has one.
  void on_input_end(Context& context, const Address& from);
  Time next_deadline() const { return first_of(topology.next_deadline(), warnings.next_deadline()); }
  ZoneFigures figures(const table::MemberTable& members) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(topology, forwarding, nat, warnings);
  }

  zones::Topology topology;
  zones::Forwarding forwarding{topology};
  zones::Nat nat;
  zones::Warnings warnings;

 private:
  void exchange_tables(Context& context, MemberId peer) override { protocol_->exchange_tables(context, peer); }
  void compare_services(Context& context, MemberId peer) override { services_->compare_with(context, peer); }
  void on_zone_changed(Context& context) override {
    protocol_->on_zone_changed(context);
    services_->on_zone_changed(context);
  }

  MembershipProtocol* protocol_;
  component::SourceBudget new_sessions_{16, 4};  // for senders of relayed messages that cannot be opened
  Bytes opened_;                                 // the last relayed message that was sealed
  services::Services* services_;
};

}  // namespace hearsay::engine
