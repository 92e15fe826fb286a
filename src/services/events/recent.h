// Recent user events (Serf's event buffer), for nodes that missed them. Limited in number and in bytes.
//
// Sorted independently of their arrival, so that two nodes with the same events have equal tables. Events that
// no longer fit into this list stay in an overflow for a while, where peers can still fetch them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "wire/events.h"
#include "wire/serf.h"

namespace hearsay::services {

inline constexpr std::uint64_t kEventTimesMax = 512;         // Serf's EventBuffer
inline constexpr std::size_t kSerfEventBytesMax = 9 * 1024;  // the largest event in Serf's tables
inline constexpr std::size_t kEventsBytesMax = 256 * 1024;   // for all events, each with kEventExtraBytes; or
inline constexpr std::size_t kLargestKept = 4;               // this many of the largest size, if that is more
inline constexpr std::size_t kEventExtraBytes = 64;
// For events up to this size, the list runs out of times before it runs out of bytes.
inline constexpr std::size_t kSmallEventBytes = kEventsBytesMax / kEventTimesMax;
inline constexpr std::size_t kEventOverflowBytesMax = 8 << 20;

// `bytes_max`: of one event.
std::size_t list_bytes_max(std::size_t bytes_max);

// A hash of name and payload, which distinguishes events of the same time.
std::uint64_t hash_of(std::string_view name, ByteView payload);

class RecentEvents {
 public:
  // REQUIRES: not added before. Drops the event if it is larger than `bytes_max`.
  void add(const wire::UserEvent& event, std::size_t bytes_max);
  // All events by time, except larger ones. The result has views into this object.
  std::vector<wire::SerfEvents> all(std::size_t bytes_max = SIZE_MAX) const;
  // Only this event, in the same form; empty if it is not here.
  std::vector<wire::SerfEvents> find(LamportTime time, std::uint64_t hash) const;
  // What the peer lacks, the oldest first, without events above `bytes_max`, and up to `total_max` bytes.
  std::vector<wire::SerfEvents> answer(wire::EventPull pull, std::size_t bytes_max, std::size_t total_max) const;
  void drop_overflow();
  // Drops the events for which this is false.
  void retain(const std::function<bool(std::string_view name, ByteView proof)>& stays);
  void drop_before(LamportTime time);
  // Grows with each event.
  std::uint64_t version() const { return version_; }
  // Equal for the same events, whatever their order of arrival.
  std::uint64_t hash() const { return hash_; }
  std::size_t size() const { return size_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(version_, events_, overflow_bytes_);
  }

 private:
  struct Event {
    std::string name;
    Bytes payload;
    Bytes proof;
    std::uint64_t hash = 0;
    auto operator<=>(const Event&) const = default;
    std::size_t bytes() const { return name.size() + payload.size() + kEventExtraBytes; }
    template <class Archive>
    void fields(Archive& archive) {
      archive(name, payload);
    }
  };
  // What an event adds to hash().
  static std::uint64_t share_of(LamportTime time, const Event& event);
  void move_first_to_overflow();
  void drop_first_of_overflow();

  std::map<LamportTime, std::vector<Event>> events_;
  std::map<LamportTime, std::vector<Event>> overflow_;
  std::size_t bytes_ = 0;
  std::size_t overflow_bytes_ = 0;
  std::uint64_t version_ = 0;
  std::uint64_t hash_ = 0;
  std::size_t size_ = 0;
};

}  // namespace hearsay::services
