// Which zones there are, how each is reached, and which are cut off.
//
// Gateways ping every other zone in each interval, and their siblings (the other gateways of their own zone) when
// they miss one. They tell their zone when another one is cut off or back. The other members ask a gateway now and
// then, and never decide by themselves.
//
// If a gateway loses only its line, its zone does not see it fail. But the other zone then pings further members.
// One that is pinged repeatedly stands in: it acts as a further gateway for as long as the pings come.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/zones.h"
#include "membership/component/context.h"
#include "membership/zones/far_roll_call.h"
#include "membership/zones/gateway_link.h"
#include "membership/zones/gateways.h"
#include "membership/zones/line_check.h"
#include "membership/zones/memories.h"
#include "membership/zones/ping_series.h"
#include "membership/zones/route.h"

namespace hearsay::zones {

// The work of other components that zones need.
class Repairer {
 public:
  virtual ~Repairer() = default;
  virtual void exchange_tables(component::Context& context, MemberId peer) = 0;
  virtual void compare_services(component::Context& context, MemberId peer) = 0;
  // A zone is cut off, or back.
  virtual void on_zone_changed(component::Context& context) = 0;
};

class Topology {
 public:
  using Context = component::Context;

  Topology(base::Rng rng, Repairer& repairer) : rng_(rng), repairer_(&repairer) {}

  void on_message(Context& context, MemberId sender, const wire::ZonePing& ping);
  void on_message(Context& context, MemberId sender, const wire::ZoneAck& ack);
  void on_outcome(const Context& context, const component::Outcome& outcome);
  // A ping names this member as its sender, but does not come from its address.
  void on_stray_ping(const Context& context, MemberId named);
  // A stream that we opened to that address was answered, or has ended without an answer.
  void on_stream(const Context& context, const Address& peer, bool answered);
  // Chooses the gateways anew if that is due now.
  void maybe_review(Context& context);
  // This process was paused, and has heard no zone meanwhile.
  void on_pause(Time now, Duration length);
  void on_time(Context& context);
  Time next_deadline() const { return first_of(review_, tick_, cut_at_); }
  // This node has sent so many bytes to that address.
  void on_sent(const table::MemberTable& members, const Address& to, std::size_t bytes);

  bool is_gateway() const { return position_.has_value(); }
  bool stands_in() const { return position_ == kGateways; }
  const Rosters& rosters() const { return rosters_; }
  // A member in each zone that this gateway reaches directly.
  std::vector<MemberId> neighbours(const Context& context) const;
  // This gateway reaches the member's zone only through another gateway of ours.
  bool needs_sibling(const Context& context, MemberId member);
  // The member that gets our messages for that zone; invalid: there is no way.
  MemberId next_hop(const Context& context, std::string_view zone);
  std::vector<ZoneInfo> read(const Config& config, const table::MemberTable& members, Time now) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, memories_, others_, position_, pinged_, helping_, review_, tick_, cut_at_, ticks_, turn_);
  }

 private:
  struct Other {
    std::uint32_t key = 0;
    Route route;
    GatewayLink link{};
    LineCheck line{};
    FarRollCall roll_call{};
    ZoneInfo::Fault reported = ZoneInfo::Fault::none;  // by the last of our gateways that we have asked
    std::map<MemberId, std::uint32_t> rates{};         // bytes per second to it, as our gateways report them
    template <class Archive>
    void fields(Archive& archive) {
      archive(route, link, line, roll_call, reported, rates);
    }
  };

  void review(Context& context);
  bool table_lacks_cut(const table::ZoneTable::Zone& zone) const;
  void restore_cuts(Context& context);
  void review_role(const Context& context);
  void tick(Context& context);
  void ping_zones(Context& context);
  std::vector<MemberId> members_to_ping(Context& context, const Roster& zone, Other& other);
  // Null: the member is not in another zone that has members.
  Other* other_of(const Context& context, MemberId member);
  void take_report(Context& context, MemberId sender, Time asked, const wire::ZoneReport& report);
  void judge(Context& context, const std::string& name, Route& route, bool silent);
  void tell_change(Context& context, const std::string& name, bool cut_off, Time since);
  // Plans the next cut, writes what other components need into the table, and tells our zone of changes.
  void publish(Context& context);
  // The chosen gateways of a zone, and the members that we know to stand in for them.
  std::set<MemberId> speakers_of(std::string_view name, const Roster& zone, const Config& config,
                                 const table::MemberTable& members, Time now) const;
  void tell_unasked(Context& context, std::span<const MemberId> receivers) const;
  wire::ZoneAck make_ack(const Context& context, MemberId receiver) const;
  const Roster& roster(std::string_view zone) const;

  base::Rng rng_;
  Repairer* repairer_;
  Memories memories_;
  Rosters rosters_;  // as of the last review; members may have been forgotten since
  Roster none_;
  std::map<std::string, Other, std::less<>> others_;
  std::optional<std::size_t> position_;  // of this node among the gateways of its zone; kGateways: it stands in
  PingSeries pinged_;                    // by other zones, although this node is not chosen
  // The nearest other zone, as last known: after a split of our own, we may not reach its gateways to ask.
  std::string helping_;
  std::optional<Time> began_;
  Time review_ = kNever;
  Time tick_ = kNever;
  Time cut_at_ = kNever;
  bool has_news_ = false;  // for our zone: another one is cut off, or back
  std::size_t ticks_ = 0;
  std::size_t turn_ = 0;  // among our gateways
};

}  // namespace hearsay::zones
