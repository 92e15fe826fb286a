#include "membership/zones/topology.h"

#include <algorithm>

#include "membership/component/join_target.h"

namespace hearsay::zones {

using component::Context;

namespace {

// While all is well, a node asks a gateway of its own zone after this many intervals.
constexpr int kAskEvery = 10;
constexpr std::size_t kFarHelpers = 2;
// Members often come in groups, and each review reads the whole table.
constexpr Duration kRosterPause = std::chrono::milliseconds(100);

std::uint32_t low_microseconds(Time time) {
  return static_cast<std::uint32_t>(time.time_since_epoch() / std::chrono::microseconds(1));
}

bool is_running(const table::MemberTable& members, MemberId id) {
  return members.contains(id) && table::is_up(members.row(id).verdict);
}

void send_ping(Context& context, MemberId to) {
  if (!context.members.contains(to) || context.members.is_self(to)) return;
  context.out.send_bare(component::direct_peer(context.members, to),
                        wire::ZonePing{context.config.name, low_microseconds(context.now.steady)});
}

}  // namespace

const Roster& Topology::roster(std::string_view zone) const {
  const auto found = rosters_.find(zone);
  return found == rosters_.end() ? none_ : found->second;
}

Topology::Other* Topology::other_of(const Context& context, MemberId member) {
  const auto* zone = context.members.zones().of(member);
  const auto found = zone == nullptr ? others_.end() : others_.find(zone->name);
  return found == others_.end() ? nullptr : &found->second;
}

// ---- zones and their gateways ----

void Topology::on_outcome(const Context& context, const component::Outcome& outcome) {
  if (!began_) began_ = context.now.steady;
  if (!outcome.accepted()) return;
  // A new node, and one that hears of a new zone, would otherwise know no way for its first messages.
  const auto* zone = context.members.zones().of(outcome.member);
  const bool is_new = zone != nullptr && !rosters_.contains(zone->name);
  const bool has_lost_cut = zone != nullptr && table_lacks_cut(*zone);
  // The successor of one of our gateways must pass on the news of its end.
  const bool has_ended = !table::is_up(outcome.verdict) || context.members.has_said_farewell(outcome.member);
  const bool loses_gateway =
      has_ended && std::ranges::count(roster(context.config.zone).gateways, outcome.member) > 0;
  review_ = std::min(review_, context.after(is_new || has_lost_cut || loses_gateway ? Duration{} : kRosterPause));
}

// The table drops a zone with its last member. If the next one comes before the review, the zone is new only there.
bool Topology::table_lacks_cut(const table::ZoneTable::Zone& zone) const {
  const auto other = others_.find(zone.name);
  return other != others_.end() && other->second.route.is_cut_off() && !zone.cut_off_since;
}

void Topology::restore_cuts(Context& context) {
  for (const auto& [name, other] : others_) {
    const auto* zone = context.members.zones().find(name);
    if (zone == nullptr || !table_lacks_cut(*zone)) continue;
    context.members.set_cut_off(name, other.route.since());
    repairer_->on_zone_changed(context);
  }
}

void Topology::maybe_review(Context& context) {
  if (context.now.steady < review_) return;
  review(context);
  publish(context);
}

void Topology::review(Context& context) {
  const Time now = context.now.steady;
  review_ = kNever;
  const Rosters before = std::exchange(rosters_, make_rosters(context.members));
  for (auto& [name, other] : others_) {
    if (roster(name).up > 0 && before.at(name).up > 0) continue;
    // A zone without members is not missed.
    const Route last = std::exchange(other.route, Route(now));
    if (last.is_cut_off()) tell_change(context, name, false, last.since());
  }
  std::erase_if(others_, [&](const auto& other) { return roster(other.first).members.empty(); });
  for (const auto& [name, zone] : rosters_) {
    if (name == context.config.zone || zone.members.empty() || others_.contains(name)) continue;
    Other& other = others_.emplace(name, Other{wire::zone_key(name), Route(now)}).first->second;
    if (zone.remembered.size() == zone.up) judge(context, name, other.route, true);
    tick_ = now;
  }
  restore_cuts(context);
  review_role(context);
}

void Topology::review_role(const Context& context) {
  const auto& gateways = roster(context.config.zone).gateways;
  const auto self = std::ranges::find(gateways, context.members.self());
  const bool was_gateway = is_gateway();
  position_.reset();
  if (self != gateways.end()) {
    position_ = static_cast<std::size_t>(self - gateways.begin());
  } else if (pinged_.length(context.now.steady, context.config.zones) >= context.config.zones.interval * 4 / 5) {
    position_ = kGateways;
  }
  for (auto& [name, other] : others_) {
    std::erase_if(other.rates, [&](const auto& rate) { return std::ranges::count(gateways, rate.first) == 0; });
    if (is_gateway() == was_gateway) continue;
    other.link = {};
    other.line = {};
    other.roll_call = {};
    other.route.forget_way();
    other.route.watch_from(context.now.steady);
    tick_ = context.now.steady;
  }
}

void Topology::on_pause(Time now, Duration length) {
  for (auto& [name, other] : others_) other.route.postpone(now, length);
}

// ---- asking ----

void Topology::on_time(Context& context) {
  const Time now = context.now.steady;
  if (now >= review_) review(context);
  if (now >= tick_) tick(context);
  for (auto& [name, other] : others_) {
    if (is_gateway() && now >= other.route.deadline(context.config.zones)) judge(context, name, other.route, true);
  }
  publish(context);
}

void Topology::tick(Context& context) {
  const Duration interval = context.config.zones.interval;
  if (stands_in()) review_role(context);
  for (const auto& [name, other] : others_) {
    const auto back = other.route.is_cut_off() ? std::nullopt : std::optional(other.route.since());
    memories_.on_tick(context, name, roster(name), back);
  }
  // Not in step with the other members, which may have started at the same time.
  tick_ = others_.empty() ? kNever : context.after(interval * 9 / 10 + rng_.within(interval / 5));
  const auto& gateways = roster(context.config.zone).gateways;
  if (gateways.empty() || !is_running(context.members, context.members.self())) return;
  const bool misses_one = std::ranges::any_of(others_, [&](const auto& other) {
    if (roster(other.first).up == 0) return false;
    const Way* way = other.second.route.way(context.now.steady);
    if (is_gateway()) return way == nullptr || way->by_sibling;
    return way == nullptr && !other.second.route.is_cut_off();
  });
  if (is_gateway()) ping_zones(context);
  if (ticks_ == 0) ticks_ = turn_ = rng_.bounded(kAskEvery * kGateways);
  const bool is_due = ++ticks_ % kAskEvery == 0;
  if (is_gateway() && misses_one) {
    for (const MemberId sibling : gateways) send_ping(context, sibling);
  } else if (misses_one || is_due) {
    send_ping(context, gateways[turn_++ % gateways.size()]);
  }
}

std::vector<MemberId> Topology::members_to_ping(Context& context, const Roster& zone, Other& other) {
  const Time now = context.now.steady;
  std::vector<MemberId> targets = other.link.begin_interval(zone, position_.value_or(0));
  const auto add = [&](MemberId member) {
    if (std::ranges::count(targets, member) == 0) targets.push_back(member);
  };
  // Where members live for seconds, most of the others have ended.
  if (other.link.misses_partner() && context.members.contains(zone.newest) &&
      now - context.members.row(zone.newest).status_since < kYoungFor * context.config.zones.interval)
    add(zone.newest);
  for (const MemberId member : other.roll_call.begin_interval(context, zone, other.link.peer(now))) add(member);
  return targets;
}

void Topology::ping_zones(Context& context) {
  const Time now = context.now.steady;
  for (auto& [name, other] : others_) {
    for (const MemberId to : members_to_ping(context, roster(name), other)) send_ping(context, to);
    if (other.route.way(now) != nullptr) continue;
    if (const MemberId id = other.link.maybe_join(now, context.config, roster(name)); context.members.contains(id))
      context.out.join({component::join_target(context.members, id)});
  }
}

// ---- answering ----

wire::ZoneAck Topology::make_ack(const Context& context, MemberId receiver) const {
  wire::ZoneAck ack{context.config.name, {}, context.members.view_hash()};
  ack.remembers = context.members.zones().remembers;
  for (const auto& [name, other] : others_) {
    if (name == context.members.zones().of(receiver)->name) continue;
    wire::ZoneReport& report = ack.reports.emplace_back(other.route.report(context.now.steady));
    report.zone = other.key;
    report.bytes_per_second = other.link.bytes_per_second(context.config.zones);
    report.error = static_cast<std::uint8_t>(other.line.error(context.now.steady, context.config.zones));
  }
  return ack;
}

void Topology::on_message(Context& context, MemberId sender, const wire::ZonePing& ping) {
  if (!is_running(context.members, context.members.self())) return;
  if (Other* other = other_of(context, sender)) {
    // An ack would tell that zone that its line to ours works, and that our members are as it knows them.
    const bool is_chosen = is_gateway() && !stands_in();
    if (context.members.zones().calls_roll || (!is_chosen && !context.config.zones.gateway)) return;
    if (!is_chosen) {
      pinged_.on_ping(context.now.steady, context.config.zones);
      review_role(context);
    }
    if (is_gateway()) other->line.on_ping(context.now.steady, context.config.zones);
  }
  context.members.heard_from(sender, context.now.steady);
  wire::ZoneAck ack = make_ack(context, sender);
  ack.sent_us = ping.sent_us;
  context.out.send_bare(component::direct_peer(context.members, sender), ack);
}

void Topology::on_stray_ping(const Context& context, MemberId named) {
  Other* other = is_gateway() ? other_of(context, named) : nullptr;
  if (other != nullptr) other->line.on_ping(context.now.steady, context.config.zones);
}

// ---- reading answers ----

void Topology::on_stream(const Context& context, const Address& peer, bool answered) {
  if (!is_gateway()) return;
  for (auto& [name, other] : others_) {
    for (const MemberId id : roster(name).gateways) {
      if (context.members.contains(id) && context.members.address(id) == peer)
        other.line.on_stream(context.now.steady, id, answered, context.config.zones);
    }
  }
}

void Topology::on_message(Context& context, MemberId sender, const wire::ZoneAck& ack) {
  const Time now = context.now.steady;
  const ZonesConfig& config = context.config.zones;
  const Duration took = std::chrono::microseconds(ack.sent_us ? low_microseconds(now) - *ack.sent_us : 0);
  const auto from = others_.find(context.members.zones().of(sender)->name);
  const bool is_expected =
      !context.members.is_far(sender) || (ack.sent_us && is_gateway() && from != others_.end());
  if (took > config.timeout || !is_expected) return context.counters.add(Count::dropped_unknown_ack);
  context.members.heard_from(sender, now);
  memories_.on_ack(context, rosters_, ack);
  if (from != others_.end()) {
    Other& other = from->second;
    const auto repairs =
        other.link.on_ack(now, context.config, sender, ack.view_hash == context.members.view_hash());
    other.line.on_ack(now, sender, config);
    other.route.heard(now - took);
    other.route.offer(now, {sender, other.key, 1, false, took, context.after(ack_lifetime(config))});
    judge(context, from->first, other.route, false);
    if (other.line.take_retry(now) || repairs.tables) repairer_->exchange_tables(context, sender);
    if (repairs.services) repairer_->compare_services(context, sender);
  }
  for (const wire::ZoneReport& report : ack.reports) take_report(context, sender, now - took, report);
  // The chosen gateways do not know that we stand in, so they do not ask.
  if (from != others_.end() && stands_in()) tell_unasked(context, roster(context.config.zone).gateways);
  publish(context);
}

void Topology::take_report(Context& context, MemberId sender, Time asked, const wire::ZoneReport& report) {
  const auto found =
      std::ranges::find_if(others_, [&](const auto& entry) { return entry.second.key == report.zone; });
  if (found == others_.end()) return;
  const Time now = context.now.steady;
  const ZonesConfig& config = context.config.zones;
  Route& route = found->second.route;
  const Duration silence = std::chrono::milliseconds(report.silent_ms);
  if (report.silent_ms != wire::ZoneReport::kNeverHeard) route.heard(asked - silence);

  Way way{sender,
          report.through,
          report.hops,
          true,
          std::chrono::microseconds(report.round_trip_us),
          context.after(is_gateway() ? ack_lifetime(config) : ack_lifetime(config) * kAskEvery)};
  bool leads_back = is_gateway() && report.by_sibling;
  const bool is_far = context.members.is_far(sender);
  if (is_far) {
    leads_back = report.through == wire::zone_key(context.config.zone);
    way.through = wire::zone_key(context.members.zones().of(sender)->name);
    ++way.hops;
    way.by_sibling = false;
    way.round_trip += now - asked;
  } else if (std::ranges::count(roster(context.config.zone).gateways, sender) > 0) {
    found->second.rates[sender] = report.bytes_per_second;
    found->second.reported = static_cast<ZoneInfo::Fault>(report.error);
  }
  if (!is_gateway()) route.forget_way();  // the latest report counts
  if (report.hops > 0 && report.hops < kHopsMax && !leads_back && silence < config.timeout) {
    route.offer(now, way);
  } else {
    route.withdraw(sender);
  }
  // Our gateways do not miss a zone in which they know nobody who is up. If we still do, we have missed the last
  // verdicts of that zone, and must not take its members for reachable.
  const bool is_given_up = report.hops == 0 && now >= later(route.deadline(config), config.timeout);
  judge(context, found->first, route, !is_far && (report.cut_off || is_given_up));
}

// ---- cuts ----

void Topology::judge(Context& context, const std::string& name, Route& route, bool silent) {
  const Time before = route.since();
  if (roster(name).up == 0 || !route.judge(context.now.steady, context.config.zones, silent)) return;
  tell_change(context, name, route.is_cut_off(), route.is_cut_off() ? route.since() : before);
  has_news_ = is_gateway();
}

void Topology::tell_change(Context& context, const std::string& name, bool cut_off, Time since) {
  context.members.set_cut_off(name, cut_off ? std::optional(since) : std::nullopt);
  const WallTime began = context.now.wall - (context.now.steady - since);
  context.out.notify({context.now, ZoneChanged{name, cut_off, began, roster(name).up}});
  repairer_->on_zone_changed(context);
}

void Topology::publish(Context& context) {
  table::ZoneTable& table = context.members.zones();
  cut_at_ = kNever;
  Duration nearest = Duration::max();
  for (const auto& [name, other] : others_) {
    const Roster& zone = roster(name);
    if (is_gateway() && zone.up > 0) cut_at_ = first_of(cut_at_, other.route.deadline(context.config.zones));
    const Way* way = other.route.way(context.now.steady);
    if (way == nullptr) continue;
    if (auto* shared = table.find(name)) shared->round_trip = way->round_trip;
    if (way->hops > 1 || way->round_trip >= nearest) continue;
    nearest = way->round_trip;
    helping_ = name;
  }
  table.helpers = roster(helping_).gateways;
  table.helpers.resize(std::min(table.helpers.size(), kFarHelpers));
  if (std::exchange(has_news_, false)) tell_unasked(context, roster(context.config.zone).members);
}

void Topology::tell_unasked(Context& context, std::span<const MemberId> receivers) const {
  const wire::ZoneAck ack = make_ack(context, context.members.self());
  for (const MemberId id : receivers) {
    if (is_running(context.members, id) && !context.members.is_self(id))
      context.out.send_bare(component::direct_peer(context.members, id), ack);
  }
}

// ---- for others ----

std::vector<MemberId> Topology::neighbours(const Context& context) const {
  std::vector<MemberId> all;
  for (const auto& [name, other] : others_) {
    MemberId peer = other.link.peer(context.now.steady);
    // A new link may work before its first ack.
    const bool may_work =
        peer.valid() || (other.route.way(context.now.steady) == nullptr && !other.route.is_cut_off());
    const auto& gateways = roster(name).gateways;
    if (may_work && !is_running(context.members, peer) && !gateways.empty())
      peer = gateways[position_.value_or(0) % gateways.size()];
    if (context.members.contains(peer)) all.push_back(peer);
  }
  return all;
}

bool Topology::needs_sibling(const Context& context, MemberId member) {
  const Other* other = is_gateway() ? other_of(context, member) : nullptr;
  const Way* way = other == nullptr ? nullptr : other->route.way(context.now.steady);
  return way != nullptr && way->by_sibling;
}

MemberId Topology::next_hop(const Context& context, std::string_view zone) {
  const auto other = others_.find(zone);
  if (other == others_.end() || other->second.route.is_cut_off()) return {};
  const Way* way = is_gateway() ? other->second.route.way(context.now.steady) : nullptr;
  if (way != nullptr && is_running(context.members, way->next)) return way->next;
  // At random, so that a message that is sent again gets around a gateway that hangs.
  const auto& gateways = roster(is_gateway() ? zone : context.config.zone).gateways;
  const MemberId next = gateways.empty() ? MemberId{} : gateways[rng_.bounded(gateways.size())];
  return context.members.contains(next) ? next : MemberId{};
}

void Topology::on_sent(const table::MemberTable& members, const Address& to, std::size_t bytes) {
  if (!is_gateway()) return;
  // Streams from a gateway come from any port.
  const auto is_there = [&](MemberId id) {
    return members.contains(id) && (to.port == 0 ? same_ip(members.address(id), to) : members.address(id) == to);
  };
  for (auto& [name, other] : others_) {
    if (std::ranges::any_of(roster(name).gateways, is_there)) return other.link.count(bytes);
  }
}

std::set<MemberId> Topology::speakers_of(std::string_view name, const Roster& zone, const Config& config,
                                         const table::MemberTable& members, Time now) const {
  std::set<MemberId> all(zone.gateways.begin(), zone.gateways.end());
  if (name == config.zone && stands_in()) all.insert(members.self());
  for (const auto& [other_name, other] : others_) {
    const Way* way = other.route.way(now);
    if (!is_gateway() || way == nullptr || !is_running(members, way->next)) continue;
    if (members.zones().of(way->next) != nullptr && members.zones().of(way->next)->name == name)
      all.insert(way->next);
  }
  return all;
}

std::vector<ZoneInfo> Topology::read(const Config& config, const table::MemberTable& members, Time now) const {
  using State = ZoneInfo::State;
  std::vector<ZoneInfo> all;
  for (const auto& [name, zone] : make_rosters(members)) {
    ZoneInfo& info = all.emplace_back(ZoneInfo{name});
    info.state = name == config.zone ? State::own : zone.up == 0 ? State::empty : State::silent;
    info.since = name == config.zone ? began_.value_or(now) : now;
    info.is_being_checked = name == config.zone && members.zones().calls_roll;
    info.members = zone.up;
    info.failed = static_cast<std::uint32_t>(zone.members.size()) - zone.up;
    for (const MemberId id : speakers_of(name, zone, config, members, now))
      info.gateways.emplace_back(members.name(id));
    std::ranges::sort(info.gateways);
    const auto found = others_.find(name);
    if (found == others_.end() || zone.up == 0) continue;
    const Other& other = found->second;
    info.since = other.route.since();
    info.fault = is_gateway() ? other.line.error(now, config.zones) : other.reported;
    info.bytes_per_second = other.link.bytes_per_second(config.zones);
    for (const auto& rate : other.rates) info.bytes_per_second += rate.second;
    if (other.route.is_cut_off()) {
      info.state = State::cut_off;
    } else if (const Way* way = other.route.way(now)) {
      info.state = way->hops == 1 ? State::direct : State::relayed;
      info.round_trip = way->round_trip;
      for (const auto& next : others_) {
        if (way->hops > 1 && next.second.key == way->through) info.through = next.first;
      }
    }
  }
  return all;
}

}  // namespace hearsay::zones
