#include "services/ring/layout.h"

#include <algorithm>
#include <limits>
#include <map>

#include "base/glob.h"
#include "hearsay/state_values.h"

namespace hearsay::ring {
namespace {

constexpr double kWeightMin = 0.01;
constexpr double kWeightMax = 100;
// How many places to check for the next copy. After that, each rack without a copy is asked for its next token.
constexpr int kWalkedMax = 64;

std::string_view tag_of(const Member& member, std::string_view key) {
  const auto tag = member.tags.find(key);
  return tag == member.tags.end() ? std::string_view() : std::string_view(tag->second);
}

bool takes_part(const Member& member, const Tags& wanted) {
  // In its own ring, a leaving member stays an owner until the others know of its leave. Then they accept the data
  // that it hands over.
  if (member.status == Status::left || (member.status == Status::leaving && !member.is_self)) return false;
  return std::ranges::all_of(wanted, [&](const auto& tag) {
    return member.tags.contains(tag.first) && base::matches(tag.second, tag_of(member, tag.first));
  });
}

double read_weight(const Member& member, std::string& note) {
  if (!member.tags.contains(ring_tags::kWeight)) return 1;
  const auto weight = read_number(tag_of(member, ring_tags::kWeight));
  if (weight && (*weight == 0 || (*weight >= kWeightMin && *weight <= kWeightMax))) return *weight;
  note = std::string(ring_tags::kWeight) + " is neither 0 nor 0.01 to 100: 1 is taken";
  return 1;
}

std::vector<std::uint32_t> read_own_tokens(const Member& member, std::string& note) {
  if (!member.tags.contains(ring_tags::kTokens)) return {};
  const auto tokens = read_tokens(tag_of(member, ring_tags::kTokens));
  if (tokens && std::ranges::max(*tokens) <= std::numeric_limits<std::uint32_t>::max())
    return {tokens->begin(), tokens->end()};
  note = std::string(ring_tags::kTokens) + " is no list of numbers below 2^32: computed places are taken";
  return {};
}

}  // namespace

Layout::Layout(MemberList list, const RingOptions& given, const Layout* before)
    : members(std::move(list)), options(given) {
  std::vector<std::uint32_t> order;
  for (std::uint32_t i = 0; i < members.size(); ++i) {
    if (takes_part(members[i], options.tags)) order.push_back(i);
  }
  std::ranges::sort(order, {}, [&](std::uint32_t i) -> const std::string& { return members[i].name; });

  std::vector<Claim> claims;
  std::vector<std::pair<std::string, std::string>> places;
  for (const std::uint32_t i : order) {
    const Member& member = members[i];
    Weighting weighting;
    weighting.weight = read_weight(member, weighting.note);
    const bool owns = weighting.weight > 0;
    Claim claim{member.name, 0, {}};
    if (owns) {
      claim.count = std::max(1u, static_cast<std::uint32_t>(options.tokens * weighting.weight + 0.5));
      claim.own = read_own_tokens(member, weighting.note);
    }
    participants.push_back({i, 0, {owns, owns && member.status != Status::failed}});
    weightings.push_back(std::move(weighting));
    places.emplace_back(tag_of(member, options.zone_tag), tag_of(member, options.rack_tag));
    claims.push_back(std::move(claim));
  }
  find_racks(places);
  if (before != nullptr && before->tokens->made_of(claims, options.slots)) {
    tokens = before->tokens;
  } else {
    tokens = std::make_shared<const Tokens>(std::move(claims), options.slots);
  }
  if (options.replicas > 1 && racks.size() > 1) find_tokens_of_racks();
}

void Layout::find_tokens_of_racks() {
  for (auto& of_racks : tokens_of_) of_racks.resize(racks.size());
  for (std::uint32_t token = 0; token < tokens->size(); ++token) {
    const Participant& participant = participants[tokens->owner(token)];
    for (std::size_t who = 0; who < tokens_of_.size(); ++who) {
      if (participant.counts[who]) tokens_of_[who][participant.rack].push_back(token);
    }
  }
}

void Layout::find_racks(const std::vector<std::pair<std::string, std::string>>& places) {
  std::map<std::pair<std::string, std::string>, std::uint32_t> numbers;  // by (zone, rack)
  for (const auto& place : places) numbers.emplace(place, 0);
  std::uint32_t zone = 0;
  const std::string* last_zone = nullptr;
  for (auto& [place, number] : numbers) {
    if (last_zone != nullptr && *last_zone != place.first) ++zone;
    last_zone = &place.first;
    number = static_cast<std::uint32_t>(racks.size());
    racks.push_back({zone, {}});
  }
  for (std::size_t i = 0; i < participants.size(); ++i) {
    participants[i].rack = numbers.at(places[i]);
    for (const std::size_t who : {index(Who::owners), index(Who::up)}) {
      racks[participants[i].rack].participants[who] += participants[i].counts[who] ? 1u : 0u;
      size[who] += participants[i].counts[who] ? 1u : 0u;
    }
  }
  for (const std::size_t who : {index(Who::owners), index(Who::up)}) {
    std::uint32_t last = std::numeric_limits<std::uint32_t>::max();
    for (const Rack& rack : racks) {
      if (rack.participants[who] == 0 || rack.zone == last) continue;
      last = rack.zone;
      ++zones[who];
    }
  }
}

Layout::Load Layout::load_of(std::uint32_t rack, const Picked& picked) const {
  Load load{};
  for (const std::uint32_t participant : picked) {
    load.first += racks[participants[participant].rack].zone == racks[rack].zone ? 1u : 0u;
    load.second += participants[participant].rack == rack ? 1u : 0u;
  }
  return load;
}

// The smallest load that a free participant can have.
Layout::Load Layout::fewest(const Picked& picked, Who who) const {
  const Load least{picked.size() / zones[index(who)], 0};  // they were evenly distributed so far
  Load best{std::numeric_limits<std::uint32_t>::max(), 0};
  for (std::uint32_t rack = 0; rack < racks.size() && best != least; ++rack) {
    const Load load = load_of(rack, picked);
    if (load.second < racks[rack].participants[index(who)]) best = std::min(best, load);
  }
  return best;
}

Picked Layout::pick(std::size_t token, std::uint32_t wanted, Who who) const {
  Picked picked;
  const std::uint32_t count = std::min(wanted, size[index(who)]);
  while (picked.size() < count) picked.add(next(token, picked, who));
  return picked;
}

std::uint32_t Layout::next(std::size_t token, const Picked& picked, Who who) const {
  if (picked.size() == 0) return first(token, who);
  const Load load = fewest(picked, who);
  const auto is_picked = [&](std::uint32_t participant) { return std::ranges::contains(picked, participant); };
  for (int walked = 0; walked < kWalkedMax || racks.size() == 1; ++walked, token = tokens->next(token)) {
    const std::uint32_t participant = tokens->owner(token);
    if (participants[participant].counts[index(who)] && load_of(participants[participant].rack, picked) == load &&
        !is_picked(participant))
      return participant;
  }
  // Places of small zones and racks are far apart on the ring.
  std::size_t nearest = tokens->size();
  std::uint32_t found = 0;
  for (std::uint32_t rack = 0; rack < racks.size(); ++rack) {
    if (load.second >= racks[rack].participants[index(who)] || load_of(rack, picked) != load) continue;
    const auto& own = tokens_of_[index(who)][rack];
    auto at = std::ranges::lower_bound(own, token);
    while (at == own.end() || is_picked(tokens->owner(*at))) at = at == own.end() ? own.begin() : at + 1;
    const std::size_t distance = (*at + tokens->size() - token) % tokens->size();
    if (distance >= nearest) continue;
    nearest = distance;
    found = tokens->owner(*at);
  }
  return found;
}

}  // namespace hearsay::ring
