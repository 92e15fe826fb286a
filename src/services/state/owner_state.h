// One node's published values as known to another node: the latest write of each key, in the order of versions.
//
// Only the owner writes. A node that knows everything up to version v can take the list of entries after v as a
// delta, and every prefix of that list is a valid delta, too (scuttlebutt; chitchat). A deleted key stays as a
// tombstone. Otherwise a node that missed the deletion would bring the key back. Only the owner forgets tombstones.
// It then raises the floor: the version up to which they are gone. A node whose version is below the floor cannot
// use a delta, and takes the whole state again. So deleted values never return, however long a node was away.
//
// Invariant: floor <= version. The known entries are complete up to the version, except for tombstones up to the
// floor.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/state.h"
#include "hearsay/time.h"
#include "wire/state.h"

namespace hearsay::state {

using wire::Epoch;

struct Entry {
  std::string key;
  std::string value;
  std::uint64_t version = 0;
  bool deleted = false;
  Time expires = kNever;
  Time since{};  // since when the value is known

  bool is_alive(Time now) const { return !deleted && now < expires; }
  template <class Archive>
  void fields(Archive& archive) {
    archive(key, value, version, deleted, expires);
  }
};
std::size_t bytes_of(const Entry& entry);
std::size_t bytes_of(const wire::StateEntry& entry);

// Whether `mine` has more than `theirs`, so that it should be sent or requested.
bool is_newer(const wire::StateDigest& mine, const wire::StateDigest& theirs);

// A generation that is higher than the known one by this much is a lie or a bug.
inline constexpr std::uint32_t kGenerationJumpMax = 1u << 20;

enum class Applied : std::uint8_t {
  news,   // has new entries
  stale,  // has nothing new
  gap,    // earlier entries are missing, and it does not begin at 0
  absurd  // its generation is absurdly high
};

// The entry with the owner's signature (proof.h). Applications do not see it.
inline constexpr std::string_view kProofKey = "_hearsay.proof";

class OwnerState {
 public:
  OwnerState() = default;
  OwnerState(const OwnerState& other);
  OwnerState(OwnerState&&) = default;
  OwnerState& operator=(const OwnerState&) = delete;
  OwnerState& operator=(OwnerState&&) = default;

  Epoch epoch() const { return epoch_; }
  std::uint64_t version() const { return version_; }
  std::uint64_t floor() const { return floor_; }
  std::size_t bytes() const { return bytes_; }
  bool empty() const { return version_ == 0; }
  wire::StateDigest digest(std::uint64_t owner) const { return {owner, epoch_, version_, floor_}; }

  // The latest write of a key, deletions included; null: none is known.
  const Entry* find(std::string_view key) const;
  const std::map<std::uint64_t, Entry>& entries() const { return entries_; }

  // Empty: this version is not signed.
  ByteView proof() const {
    const Entry* entry = find(kProofKey);
    return entry != nullptr && entry->version == version_ ? as_bytes(entry->value) : ByteView();
  }

  // ---- for the owner ----
  void start(Epoch epoch) { epoch_ = epoch; }
  // Writes the next version of the key.
  void put(std::string_view key, std::string_view value, Time since, Time expires);
  void erase(std::string_view key);
  // Forgets the tombstones up to this version. REQUIRES: floor <= version()
  void raise_floor(std::uint64_t floor);
  // Begins a new epoch with the same living values in the same order, and without deletions.
  void begin_again(Epoch epoch, Time now);
  // Makes the state exist, even if it is empty.
  void say_something() { version_ = version_ == 0 ? 1 : version_; }

  // ---- for all nodes ----
  // What apply() would return; changes nothing.
  Applied judge(const wire::StateDelta& delta) const;
  // Applies a delta. Appends the keys whose values changed to `changed`.
  Applied apply(Time now, const wire::StateDelta& delta, std::vector<std::string>& changed);

  // Makes the delta for a node that knows `theirs`, up to `bytes_max` encoded bytes. False if not even the smallest
  // valid delta fits; then `out` is useless. REQUIRES: is_newer(digest, theirs). The result has views into this
  // object.
  bool make_delta(std::string_view owner, const wire::StateDigest& theirs, Time now, std::size_t bytes_max,
                  wire::StateDelta& out) const;

  // The size of the complete delta.
  std::uint64_t delta_bytes(const wire::StateDigest& theirs) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(epoch_.generation, epoch_.life, version_, floor_, entries_);
  }

 private:
  struct ByKey {
    using is_transparent = void;
    static std::string_view key_of(const Entry& entry) { return entry.key; }
    static std::string_view key_of(std::string_view key) { return key; }
    bool operator()(const auto& left, const auto& right) const { return key_of(left) < key_of(right); }
  };

  // The version after which a node that knows `theirs` needs entries.
  std::uint64_t delta_from(const wire::StateDigest& theirs) const {
    const bool continues = theirs.epoch == epoch_ && theirs.version >= floor_;
    return continues ? std::min(theirs.version, version_) : 0;
  }
  void set(Entry entry);
  void drop_tombstones();
  void wipe(std::vector<std::string>& changed);

  Epoch epoch_;
  std::uint64_t version_ = 0;
  std::uint64_t floor_ = 0;
  std::size_t bytes_ = 0;
  std::map<std::uint64_t, Entry> entries_;                       // by version
  std::set<std::reference_wrapper<const Entry>, ByKey> by_key_;  // those of entries_
};

}  // namespace hearsay::state
