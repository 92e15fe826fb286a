#include "services/coordinates/coordinates.h"

#include <algorithm>

#include "wire/coordinate.h"

namespace hearsay::services {

Coordinate Coordinates::Peer::coordinate() const {
  Coordinate at{{}, height, adjustment, error};
  std::ranges::copy(position, at.position.begin());
  return at;
}

void Coordinates::Peer::set(const Coordinate& at) {
  const auto narrow = [](double number) { return static_cast<float>(number); };
  std::ranges::transform(at.position, position.begin(), narrow);
  height = narrow(at.height);
  adjustment = narrow(at.adjustment);
  error = narrow(at.error);
}

Coordinates::Coordinates(const Config& config, base::Rng rng) : self_(config.name), vivaldi_(rng) {
  told_.reserve(wire::kCoordinateBytes + wire::kShortCoordinateBytes);
  write_own();
}

void Coordinates::write_own() {
  told_.clear();
  base::ByteWriter writer(told_);
  wire::encode(writer, vivaldi_.own());
  wire::encode_short(writer, vivaldi_.own());
}

component::AckPayload Coordinates::ack_payload() const {
  const ByteView both = told_;
  return {both.first(wire::kCoordinateBytes), both.last(wire::kShortCoordinateBytes)};
}

// ---- round trips of our probes ----

void Coordinates::on_probe(Context& context, const component::ProbeReport& report) {
  // If helpers were asked, the answer may have taken a detour. Serf does not count it, either.
  if (!report.direct() || report.helpers > 0 || report.payload.empty() || !context.members.contains(report.member))
    return;
  const auto theirs = wire::decode_coordinate(report.payload);
  if (readable(context, theirs) == nullptr) return;
  const Duration taken = report.ended - report.began;
  if (!is_possible(*theirs) || taken > kRoundTripMax) return context.counters.add(Count::dropped_coordinates);
  members_ = &context.members;
  auto peer = std::ranges::lower_bound(peers_, report.member, {}, &Peer::member);
  if (peer == peers_.end() || peer->member != report.member) peer = peers_.insert(peer, Peer{report.member});
  peer->set(*theirs);
  vivaldi_.update(*theirs, peer->latency.add(taken));
  write_own();
}

void Coordinates::on_outcome(Context& context, const component::Outcome& outcome) {
  members_ = &context.members;
  if (!outcome.accepted() || (members_->contains(outcome.member) && !members_->is_far(outcome.member))) return;
  // It is forgotten, or it may have been near before.
  const auto peer = std::ranges::lower_bound(peers_, outcome.member, {}, &Peer::member);
  if (peer != peers_.end() && peer->member == outcome.member) peers_.erase(peer);
}

// ---- answering ----

std::optional<Coordinate> Coordinates::find(const std::string& member) const {
  if (member.empty() || member == self_) return vivaldi_.own();
  if (peers_.empty()) return std::nullopt;
  const MemberId id = members_->find(member);
  const auto peer = std::ranges::lower_bound(peers_, id, {}, &Peer::member);
  return peer != peers_.end() && peer->member == id ? std::optional(peer->coordinate()) : std::nullopt;
}

std::optional<Coordinate> Coordinates::read(const ReadCoordinate& question, Time /*now*/) const {
  return find(question.member);
}

std::optional<Duration> Coordinates::read(const ReadRoundTrip& question, Time /*now*/) const {
  const auto from = find(question.from);
  const auto to = find(question.to);
  if (from && to) return round_trip(*from, *to);
  if (!has_zones() || (!from && !to)) return std::nullopt;
  const auto* zone = members_->zones().of(members_->find(from ? question.to : question.from));
  return zone == nullptr ? std::nullopt : zone->round_trip;
}

// Far members are never probed, and are as far as their zone. Members of our zone that were not probed yet must
// come before them: they count as far as the farthest one that was.
void Coordinates::add_by_zones(std::vector<Distance>& all) const {
  Duration at_home{};
  for (const Distance& distance : all) {
    if (members_->zones().is_own(members_->find(distance.member))) at_home = std::max(at_home, distance.round_trip);
  }
  for (const MemberId id : members_->order()) {
    const auto* zone = members_->zones().of(id);
    const std::string name(members_->name(id));
    if (zone == nullptr || zone->cut_off_since || !table::is_up(members_->row(id).verdict) || find(name)) continue;
    if (const auto distance = members_->is_far(id) ? zone->round_trip : at_home) all.push_back({name, *distance});
  }
}

std::vector<Distance> Coordinates::read(const ReadNearest& question, Time /*now*/) const {
  std::vector<Distance> all;
  const auto from = find(question.from);
  if (!from) return all;
  for (const Peer& peer : peers_) {
    if (!members_->contains(peer.member) || !table::is_up(members_->row(peer.member).verdict)) continue;
    const std::string_view name = members_->name(peer.member);
    if (name != question.from) all.push_back({std::string(name), round_trip(*from, peer.coordinate())});
  }
  std::ranges::sort(all, {}, &Distance::member);
  if (!question.from.empty() && question.from != self_)
    all.insert(all.begin(), {self_, round_trip(*from, vivaldi_.own())});
  if (has_zones()) add_by_zones(all);
  std::ranges::stable_sort(all, {}, &Distance::round_trip);
  // Young coordinates can be wrong by more than the distance between two zones.
  if (has_zones())
    std::stable_partition(all.begin(), all.end(), [&](const Distance& distance) {
      return members_->zones().is_own(members_->find(distance.member));
    });
  return all;
}

void Coordinates::fill(NodeInfo& info) const {
  info.services.emplace_back(CoordinateFigures{static_cast<std::uint32_t>(peers_.size()), vivaldi_.resets()});
}

void Coordinates::hash(component::HashArchive& archive) { archive(vivaldi_, peers_); }

}  // namespace hearsay::services
