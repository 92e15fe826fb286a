#include "services/rollout/known_ends.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {
namespace {

constexpr std::size_t kLeavesSaved = 256;       // for each prefix
constexpr std::size_t kKnownEndsMax = 100'000;  // for all together
constexpr Duration kExpiryPause = std::chrono::minutes(1);

}  // namespace

OrderlyEnd KnownEnds::Entry::as_of(Now now) const {
  OrderlyEnd aged = end;
  aged.ago = steady_at ? now.steady - *steady_at : now.wall - at;
  return aged;
}

bool KnownEnds::has_room_for(const std::string& prefix) const {
  std::size_t count = 0;
  for (const auto& [other, entries] : by_prefix_) count += entries.size();
  // Prefixes that are no longer used keep their leaves, and must not take the room of the others.
  return count < kKnownEndsMax && (by_prefix_.size() < 4 * kRolloutsMax || by_prefix_.contains(prefix));
}

void KnownEnds::remember(const std::string& prefix, const std::string& name, const OrderlyEnd& end, Now now) {
  const std::optional<OrderlyEnd> known = find(prefix, name, now);
  if (known ? end.run < known->run : !has_room_for(prefix)) return;
  Entry& entry = by_prefix_[prefix][name];
  const Duration ago = std::min(end.ago, kLeaveRemembered);
  if (!known || end.run > known->run) entry = {{.run = end.run}, now.wall - ago, now.steady - ago};
  entry.end.has_left = entry.end.has_left || end.has_left;
  entry.end.is_announced = entry.end.is_announced || end.is_announced;
  entry.end.run_before = std::max(entry.end.run_before, end.run_before);
  entry.end.was_trying = entry.end.was_trying || end.was_trying;
  entry.needed_at = now.wall;
}

std::optional<OrderlyEnd> KnownEnds::find(const std::string& prefix, const std::string& name, Now now) const {
  const auto entries = by_prefix_.find(prefix);
  if (entries == by_prefix_.end() || !entries->second.contains(name)) return std::nullopt;
  return entries->second.at(name).as_of(now);
}

EndsByPrefix KnownEnds::recent(Now now) const {
  EndsByPrefix ends;
  for (const auto& [prefix, entries] : by_prefix_) {
    for (const auto& [name, entry] : entries) {
      if (const OrderlyEnd end = entry.as_of(now); end.ago < kAbsenceCounted) ends[prefix][name] = end;
    }
  }
  return ends;
}

void KnownEnds::forget(const std::string& name) {
  for (auto& [prefix, entries] : by_prefix_) entries.erase(name);
}

void KnownEnds::forget_before_run(const std::string& prefix, const std::string& name, std::uint64_t run) {
  if (const auto end = find(prefix, name, {}); end && end->run < run) by_prefix_.at(prefix).erase(name);
}

std::vector<std::string> KnownEnds::names_to_save(const Entries& entries, WallTime now) {
  std::vector<std::pair<WallTime, std::string>> leaves;
  for (const auto& [name, entry] : entries) {
    if (entry.end.has_left && entry.end.run != 0 && entry.at > now - kLeaveRemembered)
      leaves.emplace_back(entry.at, name);
  }
  std::ranges::sort(leaves, std::greater());
  leaves.resize(std::min(leaves.size(), kLeavesSaved));
  std::vector<std::string> names;
  for (auto& [at, name] : leaves) names.push_back(std::move(name));
  std::ranges::sort(names);
  return names;
}

void KnownEnds::expire(WallTime now) {
  if (std::chrono::abs(now - expired_at_) < kExpiryPause) return;
  expired_at_ = now;
  for (auto& [prefix, entries] : by_prefix_) {
    const std::vector<std::string> saved = names_to_save(entries, now);
    std::erase_if(entries, [&](const auto& entry) {
      return entry.second.needed_at <= now - kAbsenceCounted && !std::ranges::binary_search(saved, entry.first);
    });
  }
  std::erase_if(by_prefix_, [](const auto& entry) { return entry.second.empty(); });
}

void KnownEnds::date_leaves_after_own_write(const std::string& prefix, WallTime written) {
  constexpr Duration kRounding = std::chrono::seconds(1);  // of saved times
  const auto entries = by_prefix_.find(prefix);
  if (entries == by_prefix_.end()) return;
  for (auto& [name, entry] : entries->second) {
    if (entry.end.has_left && entry.steady_at) entry.at = std::max<WallTime>(entry.at, written + kRounding);
  }
}

std::vector<RolloutParticipant> KnownEnds::saved_leaves(WallTime now) const {
  std::vector<RolloutParticipant> leaves;
  for (const auto& [prefix, entries] : by_prefix_) {
    for (const std::string& name : names_to_save(entries, now))
      leaves.push_back(
          {prefix, name, entries.at(name).at, RolloutParticipant::Kind::left, false, entries.at(name).end.run});
  }
  return leaves;
}

void KnownEnds::resume(const RolloutParticipant& saved, WallTime now) {
  by_prefix_[saved.prefix][saved.name] = {{.run = saved.left_run, .has_left = true}, std::min(saved.last_up, now)};
}

}  // namespace hearsay::services::rollout
