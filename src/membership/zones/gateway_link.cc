#include "membership/zones/gateway_link.h"

#include <algorithm>
#include <utility>

#include "membership/zones/route.h"

namespace hearsay::zones {

namespace {

// In intervals.
constexpr int kServicesEvery = 4;
constexpr unsigned kBytesOver = 8;
// The pause after an exchange of tables doubles this often, while the views stay different.
constexpr unsigned kExchangeDoublings = 4;
// Views do not show whether a member has failed or left. So tables are also exchanged after this many intervals of
// push/pull.
constexpr int kTablesEvery = 8;

// By turns: a gateway, a member that could stand in for one, a gateway, any member.
MemberId in_turn(const Roster& zone, std::size_t turn) {
  const auto& wanted = turn % 2 == 0 ? zone.gateways : turn % 4 == 1 ? zone.reserves : zone.members;
  const auto& among = wanted.empty() ? zone.members : wanted;
  return among[turn / (turn % 2 == 0 ? 2 : 4) % among.size()];
}

}  // namespace

std::vector<MemberId> GatewayLink::begin_interval(const Roster& zone, std::size_t position) {
  recent_bytes_ = recent_bytes_ * (kBytesOver - 1) / kBytesOver + std::exchange(bytes_, 0);
  partner_ = in_turn(zone, 2 * position);
  std::vector<MemberId> targets{partner_};
  if (partner_missed_ > 0) {
    const MemberId other = missed_ == 0 ? peer_ : in_turn(zone, 4 * (position + 1) + turn_++);
    if (other != partner_) targets.push_back(other);
  }
  ++partner_missed_;
  ++missed_;
  return targets;
}

GatewayLink::Repairs GatewayLink::on_ack(Time now, const Config& config, MemberId sender, bool same_view) {
  if (sender == partner_) {
    partner_missed_ = 0;
    turn_ = 0;
  } else if (partner_missed_ == 0) {
    return {};
  }
  const bool was_down = !peer(now).valid();
  peer_ = sender;
  missed_ = 0;
  works_until_ = later(now, ack_lifetime(config.zones));
  // Leaves and prunes of failed members may have been missed, and views do not show them.
  const bool is_back = was_down && exchanged_ != Time{};
  if (exchanged_ == Time{}) exchanged_ = now;
  if (same_view || was_down) {
    exchanges_ = 0;
    exchange_at_ = now;
  }
  Repairs repairs;
  // At a single ack, a rumor may just be on its way.
  const bool differs = !same_view && (differed_ || was_down);
  differed_ = !same_view;
  const Duration routine = kTablesEvery * config.swim.push_pull_interval;
  repairs.tables =
      is_back || (differs && now >= exchange_at_) || (routine > Duration{} && now - exchanged_ >= routine);
  if (repairs.tables) {
    exchanged_ = now;
    exchange_at_ = later(now, config.zones.interval * (2 << std::min(exchanges_++, kExchangeDoublings)));
  }
  repairs.services = was_down || now >= compare_at_;
  if (repairs.services) compare_at_ = later(now, kServicesEvery * config.zones.interval);
  return repairs;
}

MemberId GatewayLink::maybe_join(Time now, const Config& config, const Roster& zone) {
  if (missed_ <= 2 || now < join_at_) return {};
  join_at_ = later(now, config.contact.reconnect_interval);
  const std::size_t turn = joins_++;
  return turn % 3 == 0 ? partner_ : in_turn(zone, turn - turn / 3);
}

std::uint32_t GatewayLink::bytes_per_second(const ZonesConfig& config) const {
  const auto ms = static_cast<std::uint64_t>(config.interval / std::chrono::milliseconds(1));
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(recent_bytes_ * 1000 / (kBytesOver * ms), UINT32_MAX));
}

}  // namespace hearsay::zones
