// The rumors that this node has had lately, by their ids. It requests none of them again, and can give them to a
// peer that requests them.
//
// There are two generations, so that no entry needs a time: age() drops the older one.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <utility>

#include "base/hash.h"
#include "base/interner.h"
#include "wire/announcements.h"

namespace hearsay::broadcast {

// If two recent rumors have the same id, one of them spreads only by the comparisons of its service.
inline wire::MessageId id_of_message(ByteView message) {
  return static_cast<wire::MessageId>(base::quick_hash(message));
}

class RecentRumors {
 public:
  using Handle = base::Interner::Handle;

  // The limits are those of one generation.
  RecentRumors(base::Interner& interner, std::size_t rumors_max, std::size_t bytes_max)
      : interner_(&interner), rumors_max_(rumors_max), bytes_max_(bytes_max) {}
  ~RecentRumors() { clear(); }
  RecentRumors(const RecentRumors&) = delete;
  RecentRumors& operator=(const RecentRumors&) = delete;

  // Adds a rumor, or makes it young again. Without a message, only the id is known: this node does not pass it on.
  void add(wire::MessageId id, Handle message = 0) {
    if (young_.size() >= rumors_max_ || young_bytes_ >= bytes_max_) age();
    Handle& held = young_[id];
    if (held != 0 || message == 0) return;
    held = interner_->retain(message);
    young_bytes_ += interner_->view(message).size();
  }
  bool has(wire::MessageId id) const { return young_.contains(id) || old_.contains(id); }
  // Empty: it is not here. The view is valid until the next change.
  ByteView message(wire::MessageId id) const {
    for (const Generation* generation : {&young_, &old_}) {
      const auto found = generation->find(id);
      if (found != generation->end() && found->second != 0) return interner_->view(found->second);
    }
    return {};
  }
  std::size_t size() const { return young_.size() + old_.size(); }

  void age() {
    for (const auto& [id, message] : old_) interner_->release(message);
    old_ = std::exchange(young_, {});
    young_bytes_ = 0;
  }
  void clear() {
    age();
    age();
  }

 private:
  using Generation = boost::unordered_flat_map<wire::MessageId, Handle>;

  base::Interner* interner_;
  std::size_t rumors_max_;
  std::size_t bytes_max_;
  Generation young_;
  Generation old_;
  std::size_t young_bytes_ = 0;
};

}  // namespace hearsay::broadcast
