#include "agent/consul/indexes.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "api/text.h"
#include "base/hash.h"

namespace hearsay::agent::consul {
namespace {

constexpr std::uint64_t kAgents = 1024;

std::uint64_t milliseconds_now() {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(api::wall_now().time_since_epoch() / std::chrono::milliseconds(1), 1));
}

std::uint64_t hash_of_text(std::string_view text) {
  base::Hasher hasher;
  hasher.add(text);
  return hasher.value();
}

// Half a unit of the 14th digit is at most this much.
std::uint64_t rounding_error_max(std::uint64_t index) { return index / 20'000'000'000'000; }

std::uint64_t gap_between(std::uint64_t a, std::uint64_t b) { return std::max(a, b) - std::min(a, b); }

}  // namespace

bool may_round_to(std::uint64_t index, std::uint64_t rounded) {
  return gap_between(index, rounded) <= rounding_error_max(index);
}

Indexes::Indexes(std::string_view agent)
    : agent_(base::quick_hash(as_bytes(agent)) % kAgents), started_(milliseconds_now()) {}

std::uint64_t Indexes::of_version(std::uint64_t version) const {
  return (version == 0 ? started_ : version) * kAgents + agent_;
}

std::uint64_t Indexes::of_now() const { return of_version(milliseconds_now()); }

Indexes::Seen& Indexes::see(Memory& memory, std::string_view name, const Seen& now, std::uint64_t step) {
  const std::uint64_t key = hash_of_text(name);
  if (memory.size() >= kRememberedMax && !memory.contains(key)) memory.clear();
  Seen& seen = memory.try_emplace(key, now).first->second;
  if (seen.hash != now.hash) seen = {now.hash, seen.created, std::max(seen.changed + step, now.changed)};
  return seen;
}

void Indexes::stamp(boost::json::object& object, std::string_view name, std::uint64_t created,
                    std::uint64_t changed) {
  const Seen seen = see(objects_, name, {hash_of_text(boost::json::serialize(object)), created, changed}, kAgents);
  object["CreateIndex"] = seen.created;
  object["ModifyIndex"] = seen.changed;
}

std::uint64_t Indexes::of_answer(std::string_view request, std::uint64_t hash, std::uint64_t least) {
  const std::uint64_t index = see(answers_, request, {hash, 0, least}, kAgents).changed;
  highest_ = std::max(highest_, index);
  return index;
}

std::uint64_t Indexes::of_keys(std::string_view request, std::uint64_t hash, std::uint64_t least) {
  const Seen now{hash, 0, kNone};
  Seen& seen = see(answers_, request, now, 1);
  return seen.changed = std::max(seen.changed, least);
}

bool Indexes::note_given(std::string_view request, std::uint64_t index) {
  const std::uint64_t key = hash_of_text(request);
  if (given_.size() >= kRememberedMax && !given_.contains(key)) given_.clear();
  const auto [place, is_first] = given_.try_emplace(key, Given{index});
  if (is_first) return false;  // the client has its index from before a restart, or from another agent
  Given& given = place->second;
  if (given.index != index) given = {index, gap_between(given.index, index) > 2 * rounding_error_max(index)};
  return given.is_distinct;
}

bool Indexes::covers(std::uint64_t known, std::uint64_t present) const {
  return known % kAgents == agent_ && present <= known && known <= highest_;
}

}  // namespace hearsay::agent::consul
