// Immutable byte strings with reference counts, each stored once: names, addresses and metas of members.
//
// A thousand nodes in one process hold a million rows about a thousand members. With one interner per event loop
// they share the thousand records. A handle has 4 bytes, so rows stay small. Not thread-safe; not for ordering.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "hearsay/bytes.h"

namespace hearsay::base {

class Interner {
 public:
  // 0 stands for the empty string and needs no release.
  using Handle = std::uint32_t;

  Interner();
  Interner(const Interner&) = delete;
  Interner& operator=(const Interner&) = delete;

  // Returns the handle of these bytes, and adds a user.
  Handle acquire(ByteView bytes);
  Handle acquire(std::string_view text) { return acquire(as_bytes(text)); }
  // Returns the handle of these bytes without adding a user; 0 if they are not stored.
  Handle find(ByteView bytes) const;
  Handle find(std::string_view text) const { return find(as_bytes(text)); }
  Handle retain(Handle handle);
  // Removes a user. The last one frees the record, and its handle may be used again.
  void release(Handle handle);

  // Valid until the last user releases it.
  ByteView view(Handle handle) const {
    CHECK(handle < records_.size());
    const Record& record = records_[handle];
    return {record.bytes.get(), record.length};
  }
  std::string_view text(Handle handle) const { return as_text(view(handle)); }

  std::size_t records() const { return by_bytes_.size(); }

 private:
  struct Record {
    std::unique_ptr<std::uint8_t[]> bytes;
    std::uint32_t length = 0;
    std::uint32_t users = 0;
  };
  std::vector<Record> records_;
  std::vector<Handle> free_;
  boost::unordered_flat_map<std::string_view, Handle> by_bytes_;  // keys point into the records
};

}  // namespace hearsay::base
