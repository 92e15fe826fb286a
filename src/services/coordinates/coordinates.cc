#include "services/coordinates/coordinates.h"

#include <algorithm>

#include "wire/coordinate.h"

namespace hearsay::services {

Coordinates::Coordinates(const Config& config, base::Rng rng) : self_(config.name), vivaldi_(rng) {
  told_.reserve(wire::kCoordinateBytes);
  write_own();
}

void Coordinates::write_own() {
  told_.clear();
  base::ByteWriter writer(told_);
  wire::encode(writer, vivaldi_.own());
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
  const std::string_view name = context.members.name(report.member);
  auto peer = peers_.find(name);
  if (peer == peers_.end()) peer = peers_.emplace(name, Peer{}).first;
  peer->second.at = *theirs;
  vivaldi_.update(*theirs, peer->second.latency.add(taken));
  write_own();
}

void Coordinates::on_outcome(Context& context, const component::Outcome& outcome) {
  if (!outcome.accepted() || peers_.empty()) return;
  if (const auto* forgotten = std::get_if<table::ForgetClaim>(&outcome.claim->body)) {
    peers_.erase(forgotten->name);
  } else if (outcome.before != outcome.after && context.members.contains(outcome.member)) {
    const auto peer = peers_.find(context.members.name(outcome.member));
    if (peer != peers_.end()) peer->second.up = table::is_up(outcome.verdict);
  }
}

// ---- answering ----

const Coordinate* Coordinates::find(const std::string& member) const {
  if (member.empty() || member == self_) return &vivaldi_.own();
  const auto peer = peers_.find(member);
  return peer == peers_.end() ? nullptr : &peer->second.at;
}

std::optional<Coordinate> Coordinates::read(const ReadCoordinate& question, Time /*now*/) const {
  const Coordinate* known = find(question.member);
  return known == nullptr ? std::nullopt : std::optional(*known);
}

std::optional<Duration> Coordinates::read(const ReadRoundTrip& question, Time /*now*/) const {
  const Coordinate* from = find(question.from);
  const Coordinate* to = find(question.to);
  return from == nullptr || to == nullptr ? std::nullopt : std::optional(round_trip(*from, *to));
}

std::vector<Distance> Coordinates::read(const ReadNearest& question, Time /*now*/) const {
  std::vector<Distance> all;
  const Coordinate* from = find(question.from);
  if (from == nullptr) return all;
  if (from != &vivaldi_.own()) all.push_back({self_, round_trip(*from, vivaldi_.own())});
  for (const auto& [name, peer] : peers_) {
    if (peer.up && from != &peer.at) all.push_back({name, round_trip(*from, peer.at)});
  }
  std::ranges::stable_sort(all, {}, &Distance::round_trip);
  return all;
}

void Coordinates::fill(NodeInfo& info) const {
  info.services.emplace_back(CoordinateFigures{static_cast<std::uint32_t>(peers_.size()), vivaldi_.resets()});
}

void Coordinates::hash(component::HashArchive& archive) { archive(vivaldi_, peers_); }

}  // namespace hearsay::services
