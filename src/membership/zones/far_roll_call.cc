#include "membership/zones/far_roll_call.h"

#include <algorithm>

#include "membership/component/far_leave.h"

namespace hearsay::zones {
namespace {

using component::Context;

// In intervals. If a zone starts with members that stay, one of them is no longer young when any is called.
constexpr int kCalledFrom = 20;
constexpr int kHeardWithin = 30;
constexpr unsigned kPingsForVerdict = 20;
constexpr std::size_t kCalledMax = 64;

bool can_judge(const Context& context, MemberId member) {
  if (!context.members.contains(member)) return false;
  const table::Row& row = context.members.row(member);
  const Duration interval = context.config.zones.interval;
  return row.last_contact - row.status_since >= kYoungFor * interval &&
         context.now.steady - row.last_contact < kHeardWithin * interval;
}

bool is_called(const Context& context, MemberId member, table::GatewayRank answering) {
  const table::MemberTable& members = context.members;
  // One that has said farewell is expected back for longer (join/reap). One that could not be a gateway may be
  // behind a firewall.
  return members.contains(member) && table::is_up(members.row(member).verdict) &&
         !members.has_said_farewell(member) && members.zones().rank(member) >= answering &&
         context.now.steady - members.row(member).status_since >= kCalledFrom * context.config.zones.interval;
}

}  // namespace

std::vector<MemberId> FarRollCall::begin_interval(Context& context, const Roster& zone, MemberId peer) {
  const auto judges = [&](MemberId member) { return can_judge(context, member); };
  if (judges(peer) || std::ranges::any_of(zone.members, judges)) {
    pings_.clear();
    return {};
  }
  // The count continues after a gap between two short lives.
  if (!peer.valid()) return {};
  // An ephemeral member is forgotten while its last answer still counts.
  if (context.members.contains(peer)) answering_ = context.members.zones().rank(peer);
  const auto earlier = std::exchange(pings_, {});
  std::vector<MemberId> called;
  for (const MemberId member : zone.members) {
    if (called.size() == kCalledMax || !is_called(context, member, answering_)) continue;
    const auto before = earlier.find(member);
    const unsigned pings = before == earlier.end() ? 0 : before->second;
    if (pings < kPingsForVerdict) {
      pings_[member] = pings + 1;
      called.push_back(member);
      continue;
    }
    component::give_up_on(context, member);
  }
  return called;
}

}  // namespace hearsay::zones
