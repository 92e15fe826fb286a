#include "services/files/neighbours.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/hash.h"

namespace hearsay::services::files {
namespace {

constexpr std::size_t kDistancesMax = 4;  // so there are eight neighbours
constexpr std::size_t kExporters = 8;     // each gives only a share of its line
constexpr std::size_t kFurtherMax = 4;
constexpr Duration kFurtherAfter = std::chrono::seconds(1);
constexpr Duration kFurtherPauseMin = std::chrono::milliseconds(300);
constexpr Duration kFurtherPauseMax = std::chrono::seconds(10);
constexpr Duration kCrossAfter = std::chrono::seconds(3);  // for each place in the ring
// A neighbour refuses until it has heard of the file. Then it connects by itself, so there is no hurry.
constexpr Duration kDialPauseFirst = std::chrono::milliseconds(250);
constexpr Duration kDialPauseMax = std::chrono::seconds(8);

std::uint64_t ring_position(std::uint64_t file, const std::string& name) {
  base::Hasher hasher;
  hasher.add(file);
  hasher.add(name);
  return hasher.value();
}

}  // namespace

std::vector<std::size_t> neighbour_distances(std::size_t members) {
  std::size_t factor = 2;
  while (factor * factor * factor * factor < members && 2 * (factor + 1) * (factor + 1) * (factor + 1) < members)
    ++factor;
  std::vector<std::size_t> distances;
  for (std::size_t distance = 1; 2 * distance <= members && distances.size() < kDistancesMax; distance *= factor)
    distances.push_back(distance);
  return distances;
}

void Neighbours::set_peers(std::vector<Peer> peers) {
  std::ranges::sort(peers, {}, &Peer::name);
  if (peers == peers_) return;
  peers_ = std::move(peers);
  std::erase_if(retries_, [&](const auto& retry) { return find(retry.first) == nullptr; });
  std::erase_if(banned_, [&](const auto& ban) { return find(ban.first) == nullptr; });
  next_further_ = {};
  plan();
  plan_far();
}

const Peer* Neighbours::find(const std::string& name) const {
  const auto found = std::ranges::lower_bound(peers_, name, {}, &Peer::name);
  return found != peers_.end() && found->name == name ? &*found : nullptr;
}

bool Neighbours::is_far(const std::string& name) const {
  const Peer* peer = find(name);
  return peer != nullptr && peer->zone != place_.zone;
}

std::vector<std::string> Neighbours::ring_of(const std::string& zone) const {
  std::vector<std::pair<std::uint64_t, std::string>> order;
  if (zone == place_.zone) order.emplace_back(ring_position(place_.file, place_.self), place_.self);
  for (const Peer& peer : peers_) {
    if (peer.zone == zone) order.emplace_back(ring_position(place_.file, peer.name), peer.name);
  }
  std::ranges::sort(order);
  std::vector<std::string> ring;
  ring.reserve(order.size());
  for (auto& ranked : order) ring.push_back(std::move(ranked.second));
  return ring;
}

void Neighbours::plan() {
  const auto ring = ring_of(place_.zone);
  rank_ = static_cast<std::size_t>(std::ranges::find(ring, place_.self) - ring.begin());
  near_.clear();
  for (const std::size_t distance : neighbour_distances(ring.size())) {
    near_.push_back(ring[(rank_ + distance) % ring.size()]);
    if (2 * distance != ring.size()) near_.push_back(ring[(rank_ + ring.size() - distance) % ring.size()]);
  }
}

// Both ends of a line know of it, so that it is made even if only one of them can connect.
void Neighbours::plan_far() {
  std::map<std::string, bool> zones{{place_.zone, false}};  // and whether a peer there holds the file
  for (const Peer& peer : peers_) zones[peer.zone] |= peer.holds;
  imports_ = place_.zone != place_.origin_zone && rank_ == 0 && !zones[place_.zone];
  far_.clear();
  if (plan_without_origin()) return;
  if (!imports_ && (place_.zone != place_.origin_zone || zones.size() == 1)) return;
  auto exporters = ring_of(place_.origin_zone);
  if (exporters.size() > 1) std::erase(exporters, place_.origin);  // it is busy with its one copy
  for (const auto& [zone, holds] : zones) {
    if (zone == place_.origin_zone || holds || (imports_ && zone != place_.zone)) continue;
    for (std::size_t i = 0; i < std::min(kExporters, exporters.size()); ++i) {
      const std::string& exporter = exporters[(ring_position(0, zone) / 2 + i) % exporters.size()];
      if (imports_) far_.push_back(exporter);
      if (exporter == place_.self) far_.push_back(ring_of(zone).front());
    }
  }
}

// Where members come and go, the zone in which a file was put may no longer have it.
bool Neighbours::plan_without_origin() {
  const auto is_usual_source = [this](const Peer& peer) {
    return peer.name == place_.origin ||
           (peer.holds && (peer.zone == place_.zone || peer.zone == place_.origin_zone));
  };
  if (rank_ != 0 || place_.self == place_.origin || std::ranges::any_of(peers_, is_usual_source)) return false;
  for (const Peer& peer : peers_) {
    if (peer.holds) far_.push_back(peer.name);
  }
  if (far_.empty()) return false;
  std::ranges::sort(far_, {}, [this](const std::string& name) { return ring_position(place_.file, name); });
  far_.resize(std::min(far_.size(), kExporters));
  imports_ = true;
  return true;
}

bool Neighbours::exports() const { return !imports_ && !far_.empty(); }

bool Neighbours::is_banned(Time now, const std::string& name) const {
  const auto ban = banned_.find(name);
  return ban != banned_.end() && now < ban->second;
}

bool Neighbours::may_dial(Time now, const std::set<std::string>& linked, const std::string& name) const {
  const auto retry = retries_.find(name);
  return !linked.contains(name) && !dialling_.contains(name) && !is_banned(now, name) &&
         (retry == retries_.end() || now >= retry->second.at);
}

Neighbours::Changes Neighbours::next(Time now, const std::set<std::string>& linked, std::optional<Duration> quiet,
                                     bool lags) {
  Changes changes;
  const auto dial = [&](const std::string& name) {
    dialling_.insert(name);
    changes.dial.push_back(name);
  };
  for (const std::string& name : far_) {
    if ((quiet || !imports_) && may_dial(now, linked, name)) dial(name);
  }
  if (!quiet) return changes;
  // When members come or go, the ring shifts. Connections that exist stay, and only missing ones are made.
  for (const std::string& name : near_) {
    const bool has_enough = linked.size() + dialling_.size() >= near_.size() + far_.size() + further_.size();
    if (!has_enough && may_dial(now, linked, name)) dial(name);
  }
  if (*quiet >= kCrossAfter * static_cast<Duration::rep>(rank_ + 1)) crosses_ = true;
  const bool starves = *quiet >= kFurtherAfter;
  if (now < next_further_ || !(starves || (lags && further_.size() < kFurtherMax))) return changes;
  next_further_ = now + std::clamp<Duration>(*quiet / 4, kFurtherPauseMin, kFurtherPauseMax);
  const auto further = pick_further(now, linked, starves);
  if (!further) return changes;
  dial(*further);
  further_.push_back(*further);
  if (further_.size() > kFurtherMax) {
    changes.drop = further_.front();
    further_.pop_front();
  }
  return changes;
}

// A member that starves prefers peers that have the whole file, and of those the near ones.
std::optional<std::string> Neighbours::pick_further(Time now, const std::set<std::string>& linked, bool starves) {
  std::vector<const Peer*> best;
  int best_score = 0;
  for (const Peer& peer : peers_) {
    const bool near = peer.zone == place_.zone;
    if ((!near && !(starves && may_cross())) || !may_dial(now, linked, peer.name)) continue;
    const int score = !starves || !peer.holds ? 0 : near ? 2 : 1;
    if (score > best_score) best.clear();
    best_score = std::max(best_score, score);
    if (score == best_score) best.push_back(&peer);
  }
  if (best.empty()) return std::nullopt;
  return best[rng_.bounded(best.size())]->name;
}

void Neighbours::on_lost(Time now, const std::string& name) {
  dialling_.erase(name);
  std::erase(further_, name);
  if (find(name) == nullptr) return;
  Retry& retry = retries_[name];
  retry.pause = std::clamp<Duration>(2 * retry.pause, kDialPauseFirst, kDialPauseMax);
  retry.at = now + retry.pause;
}

void Neighbours::on_piece_from(const std::string& name) {
  retries_.erase(name);
  if (!is_far(name)) crosses_ = false;
}

}  // namespace hearsay::services::files
