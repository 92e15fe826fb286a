// Finds the owner of a key. Every member computes the same answer from its list of members, without asking others.
//
//   hearsay::Ring ring(*host, {.replicas = 2});  // follows the members by itself
//   const auto owner = ring.owner("user:42");    // from any thread; null: there are no owners
//   if (owner && !owner->is_self) forward_to(owner->address);
//
// Each member has places on a ring of hashes, in proportion to its weight. A key belongs to the member at the next
// place. Further copies go to the next members, spread over zones and racks. A new member takes its share evenly
// from all others, and a member that leaves gives it back evenly. No other keys move.
//
// There are two kinds of owners. The present owners answer for a key now: if a member has failed, the next one
// takes its place. All functions except home() return these. In home(), failed members keep their keys until they
// return, are declared to have left, or are forgotten. A member that joined after a failure does not know the
// failed member, so only older members agree on home().
//
// docs/ring.md has more, and explains how programs in other languages compute the same.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/member.h"
#include "hearsay/membership.h"
#include "hearsay/result.h"

namespace hearsay {

inline constexpr std::uint32_t kRingReplicasMax = 16;
inline constexpr std::uint32_t kRingTokensMax = 4096;
inline constexpr std::uint32_t kRingSlotsMax = 65536;

// Tags with which a member influences its part. Serf agents can set them, too.
namespace ring_tags {
// The member's weight: 0 (owns nothing), or 0.01 to 100. Missing or invalid: 1.
inline constexpr std::string_view kWeight = "ring.weight";
// The member's places, instead of computed ones: numbers below 2^32 as "1,42,7000".
inline constexpr std::string_view kTokens = "ring.tokens";
}  // namespace ring_tags

// Use the same options on all members, or they will not agree.
struct RingOptions {
  // How many members have each key, up to kRingReplicasMax. If there are fewer members, all of them.
  std::uint32_t replicas = 1;
  // Places of a member with weight 1, up to kRingTokensMax. Shares deviate by about 1/sqrt(tokens), which is 6 %
  // with 256. Each place costs 8 bytes.
  std::uint32_t tokens = 256;
  // Divides all keys into this many equal, numbered parts (slot_of), which move as a whole: a power of two up to
  // kRingSlotsMax, for example 16384. 0: each key moves separately.
  std::uint32_t slots = 0;
  Tags tags{};  // only members with these tags; '*' and '?' in the values stand for any text
  // The tags with a member's location. Members without the tag share one zone, or one rack.
  std::string zone_tag = "zone";
  std::string rack_tag = "rack";
};
// What is wrong with the options; none: they are valid.
std::optional<Error> fault_of(const RingOptions& options);

// The place of a key. Equal on every machine and in every release.
std::uint32_t ring_hash(std::string_view key);
// The slot that contains a place. REQUIRES: slots > 0, and valid for RingOptions.
std::uint32_t slot_of(std::uint32_t hash, std::uint32_t slots);

// The share of one member.
struct RingShare {
  std::shared_ptr<const Member> member;
  double weight = 1;
  double due = 0;    // the share that its weight asks for
  double owns = 0;   // the share that it has; all shares add up to 1, unless there are no owners
  std::string note;  // an invalid tag, and the value used instead
};

namespace ring {
struct Layout;
}
struct MovedRange;

// The ring at one moment: immutable, cheap to copy, and usable on any thread. A lookup takes less than 100 ns.
class RingMap {
 public:
  RingMap() = default;  // no owners
  // Throws NoValue if the options are invalid.
  explicit RingMap(MemberList members, const RingOptions& options = {});
  explicit RingMap(std::vector<Member> members, const RingOptions& options = {});
  // The same, but faster: reuses the parts of `before` that have not changed.
  RingMap(MemberList members, const RingOptions& options, const RingMap& before);

  // The present owners of this key, the first one first. The returned members do not change.
  std::shared_ptr<const Member> owner(std::string_view key) const;  // null: nobody owns anything
  std::vector<std::shared_ptr<const Member>> owners(std::string_view key) const;

  // The same ring as if no member had failed.
  RingMap home() const;
  // The shares of all members that could own something, by name.
  std::vector<RingShare> shares() const;
  // The number of places, which determines how long shares() and moved() take.
  std::size_t places() const;
  // A quick check: true only if every key has the same owners in both rings. moved() gives the exact differences.
  bool same_owners(const RingMap& other) const;

 private:
  friend std::vector<MovedRange> moved(const RingMap& before, const RingMap& after);
  std::shared_ptr<const ring::Layout> layout_;
  bool home_ = false;
};

// Keys with a hash from `first` to `last`, both included, have new owners.
struct MovedRange {
  std::uint32_t first = 0;
  std::uint32_t last = 0;
  std::vector<std::string> from;  // the first owner first; empty: none
  std::vector<std::string> to;
  bool operator==(const MovedRange&) const = default;
};
// Exactly the differences between two rings, in order. Use moved(before.home(), after.home()) to find out where
// data belongs.
std::vector<MovedRange> moved(const RingMap& before, const RingMap& after);

// The ring of a cluster, as it is now. The membership must outlive it.
//
// Members learn of a change one after the other. So a member may be given keys before its own ring says that they
// are its own: accept them, and answer requests for them (examples/sharded_cache.cc).
//
// In the ring of a member that leaves, it keeps its keys until the others have been told. So when its OnChange is
// called, the new owners usually know already, and it can hand over until its leave() ends, at least
// SerfConfig::leave_propagate_delay (1 s) later. In the heartbeat family its OnChange is called at once.
class Ring {
 public:
  // Called for every change that may give keys to other members, without gaps: the first `before` is empty, and
  // each later one has the owners of the previous `after`. Runs where other notices do (HostOptions::deliver).
  using OnChange = std::function<void(const RingMap& before, const RingMap& after)>;

  // Throws NoValue if the options are invalid.
  explicit Ring(Membership& membership, RingOptions options = {}, OnChange on_change = {});
  // Stops calling `on_change`.
  ~Ring();
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;

  // From any thread. For several consistent answers, ask the same map.
  RingMap map() const;
  std::shared_ptr<const Member> owner(std::string_view key) const { return map().owner(key); }
  std::vector<std::shared_ptr<const Member>> owners(std::string_view key) const { return map().owners(key); }

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hearsay
