// The published values of all owners that this node knows, including its own.
//
// Sorted by the hash of the owner's name, so that nodes can compare ranges of owners by their hashes. If two stores
// know the same about all counted owners, they have the same hash, whatever the order in which they learned it.
// Only owners that are up are counted, because nodes may rightly know different things about others.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/timers.h"
#include "hearsay/result.h"
#include "hearsay/state.h"
#include "services/state/owner_state.h"

namespace hearsay::state {

std::uint64_t owner_hash(std::string_view name);

struct Limits {
  std::size_t own_bytes_max = std::size_t{1} << 20;
  std::size_t total_bytes_max = std::size_t{256} << 20;
};
// Limit for one other owner, whatever its own limits are: twice the largest size that a node can be configured for.
inline constexpr std::size_t kOwnerBytesMax = std::size_t{8} << 20;

class Store {
 public:
  struct Owner {
    std::string name;
    bool counted = false;
    OwnerState state;
    template <class Archive>
    void fields(Archive& archive) {
      archive(name, counted, state);
    }
  };
  using Owners = std::map<std::uint64_t, Owner>;

  Store(std::string_view self, Epoch epoch, const Limits& limits);

  const Limits& limits() const { return limits_; }
  void set_limits(const Limits& limits) { limits_ = limits; }

  // ---- our own values ----
  std::uint64_t self() const { return self_; }
  const OwnerState& own() const { return owners_.at(self_).state; }
  // Makes all writes or none. A write that changes nothing gets no version. Errors: those of fault_of(); too_large
  // (all values together, unless they become smaller), not_found (deletion of a missing key), wrong_state (the
  // version is not the expected one).
  Result<void> write(Time now, std::span<const StateWrite> writes, bool urgent = false);
  void put_proof(Time now, ByteView proof);
  // Deletes values that have expired. True if there were any.
  bool expire(Time now);
  // Forgets tombstones that are older than `age`, some younger ones, and those above kTombstonesMax. True if the
  // floor rose.
  bool collect(Time now, Duration age);
  // When expire() or collect() has something to do.
  Time next_deadline(Duration age) const;
  // Call with what another node knows of our values. If it has an earlier epoch of ours that others would prefer to
  // the present one, we begin again with a higher generation. Ignores absurdly high generations.
  enum class Former : std::uint8_t { none, outbid, absurd };
  Former outbid(Time now, const wire::StateDigest& known);

  // ---- the values of others ----
  enum class Taken : std::uint8_t { news, stale, gap, absurd, too_large, no_room };
  // Applies a delta of another owner. `counted`: the owner is up.
  Taken apply(Time now, const wire::StateDelta& delta, bool counted, std::vector<std::string>& changed);
  void count(std::string_view owner, bool counted);
  void forget(std::string_view owner);

  // ---- reading ----
  const Owner* find(std::uint64_t owner) const;
  const Owner* find(std::string_view name) const;
  // The living values of an owner, by key. If `keys` is not empty, only these.
  NodeState read(const Owner& owner, Time now, std::span<const std::string> keys = {}) const;
  // All owners with values. Our own entry may be empty.
  const Owners& owners() const { return owners_; }
  bool empty() const { return owners_.size() == 1 && own().empty(); }
  std::size_t bytes() const { return bytes_; }
  // The hash of all counted owners, and those of each range.
  std::uint64_t hash() const { return hash_; }
  const std::array<std::uint64_t, wire::kStateBuckets>& buckets() const { return buckets_; }
  // How many counted owners have values.
  std::size_t counted() const { return counted_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(owners_, expiries_, hash_);
  }

 private:
  // Removes the owner from hashes and sums, calls `change`, and adds it again.
  template <class Change>
  void update(Owners::iterator owner, Change change);
  void add_shares(const Owners::value_type& owner, bool in);

  Limits limits_;
  std::uint64_t self_;
  Owners owners_;
  std::uint64_t hash_ = 0;
  std::array<std::uint64_t, wire::kStateBuckets> buckets_{};
  std::size_t counted_ = 0;
  std::size_t bytes_ = 0;
  base::Timers<std::string> expiries_;  // of our own keys
  struct Tombstone {
    std::uint64_t version;
    Time since;
  };
  std::deque<Tombstone> tombstones_;  // our own tombstones, and keys that were written again since
};
// Limit for tombstones. A node that writes and deletes all the time raises its floor early.
inline constexpr std::size_t kTombstonesMax = 1024;

}  // namespace hearsay::state
