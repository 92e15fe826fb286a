#include "services/rollout/turn_order.h"

#include <map>
#include <utility>

namespace hearsay::services::rollout {
namespace {

// The members of a zone keep their order.
std::vector<std::string> with_zones_interleaved(std::vector<std::string> names, const Facts& facts) {
  struct ZoneCount {
    std::size_t members = 0;
    std::size_t placed = 0;
  };
  std::map<std::string_view, ZoneCount> zones;
  for (const std::string& name : names) ++zones[facts.member(name).zone].members;
  constexpr std::size_t kMillionths = 1'000'000;
  std::multimap<std::size_t, std::string> by_share_before;
  for (std::string& name : names) {
    ZoneCount& zone = zones[facts.member(name).zone];
    by_share_before.emplace(zone.placed++ * kMillionths / zone.members, std::move(name));
  }
  names.clear();
  for (auto& [share_before, name] : by_share_before) names.push_back(std::move(name));
  return names;
}

// Computes the key of each name only once.
template <class MakeKey>
std::vector<std::string> sorted_by(const std::vector<std::string>& names, MakeKey make_key) {
  std::multimap<decltype(make_key(std::string())), std::string> by_key;
  for (const std::string& name : names) by_key.emplace(make_key(name), name);
  std::vector<std::string> sorted;
  for (auto& [key, name] : by_key) sorted.push_back(std::move(name));
  return sorted;
}

}  // namespace

std::vector<std::string> in_usual_order(const std::vector<std::string>& names, const Facts& facts) {
  const auto hash_of = [&](const std::string& name) { return id_of({facts.prefix, name}); };
  return with_zones_interleaved(sorted_by(names, hash_of), facts);
}

std::vector<std::string> in_order_of_life_left(const std::vector<std::string>& names, const Facts& facts,
                                               std::uint64_t last_ended_start) {
  enum class Outlook : std::uint8_t { has_outlived_younger_one, may_end_by_age, is_not_up };
  const auto rank_of = [&](const std::string& name) {
    const Participant& member = facts.member(name);
    const std::uint64_t start = member.report.first_start();
    if (!member.is_up()) return std::pair(Outlook::is_not_up, std::uint64_t{0});
    if (start < last_ended_start) return std::pair(Outlook::has_outlived_younger_one, start);
    return std::pair(Outlook::may_end_by_age, UINT64_MAX - start);
  };
  return with_zones_interleaved(sorted_by(names, rank_of), facts);
}

}  // namespace hearsay::services::rollout
