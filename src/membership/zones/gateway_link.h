// The link from this gateway to one other zone: which member it speaks with, and when both compare what they know.
//
// Each gateway has a partner there, the gateway at the same position. While the partner is silent, it also tries
// the other gateways and all members in turn, because the zone may have changed while it was cut off.
#pragma once

#include <vector>

#include "hearsay/config.h"
#include "membership/zones/gateways.h"

namespace hearsay::zones {

class GatewayLink {
 public:
  // The members to ping in this interval. `position`: ours among the gateways of our zone. REQUIRES: the zone has
  // members.
  std::vector<MemberId> begin_interval(const Roster& zone, std::size_t position);
  // Whether it has not answered the ping before this interval's.
  bool misses_partner() const { return partner_missed_ > 1; }

  struct Repairs {
    bool tables = false;    // exchange the tables of members
    bool services = false;  // let the services compare their data
  };
  // A member of the zone has answered a ping. Returns what to do with it.
  Repairs on_ack(Time now, const Config& config, MemberId sender, bool same_view);
  // The member that has answered lately; invalid: none has.
  MemberId peer(Time now) const { return now < works_until_ ? peer_ : MemberId{}; }
  // Members that have restarted may not know us, and ignore our pings. Returns one to join, now and then.
  MemberId maybe_join(Time now, const Config& config, const Roster& zone);

  void count(std::size_t bytes) { bytes_ += bytes; }
  std::uint32_t bytes_per_second(const ZonesConfig& config) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(partner_, peer_, partner_missed_, missed_, turn_, joins_, works_until_, join_at_, compare_at_,
            exchange_at_, exchanged_, exchanges_, differed_, bytes_, recent_bytes_);
  }

 private:
  MemberId partner_;
  MemberId peer_;
  unsigned partner_missed_ = 0;  // intervals since the partner's last ack
  unsigned missed_ = 0;          // ... since any ack
  std::size_t turn_ = 0;
  std::size_t joins_ = 0;
  Time works_until_{};
  Time join_at_{};
  Time compare_at_{};
  Time exchange_at_{};              // at the earliest
  Time exchanged_{};                // Time{}: there was no ack yet
  unsigned exchanges_ = 0;          // since the views were last the same
  bool differed_ = false;           // at the last ack
  std::uint64_t bytes_ = 0;         // in this interval
  std::uint64_t recent_bytes_ = 0;  // a moving sum over intervals
};

}  // namespace hearsay::zones
