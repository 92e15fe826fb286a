// Immutable byte strings with reference counts, each stored once: names, addresses and metas of members.
//
// A handle has 4 bytes, so rows stay small. A string of up to 16 bytes costs about 32. The nodes of a simulation
// share one interner, so a million rows need a thousand records. Not thread-safe; not for ordering.
#pragma once

#include <array>
#include <boost/container_hash/hash.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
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
  ~Interner();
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
    CHECK(handle < handles_);
    const Record& record = at(handle);
    return {record.is_inside() ? record.inside.data() : record.outside, record.length};
  }
  std::string_view text(Handle handle) const { return as_text(view(handle)); }

  std::size_t records() const { return by_bytes_.size(); }

 private:
  static constexpr std::size_t kInsideMax = 16;
  struct Record {
    union {
      std::array<std::uint8_t, kInsideMax> inside{};
      std::uint8_t* outside;  // owned
    };
    std::uint32_t length = 0;
    std::uint32_t users = 0;
    bool is_inside() const { return length <= kInsideMax; }
  };
  // Records never move, because views point into them.
  static constexpr std::size_t kChunk = 64;
  using Chunk = std::array<Record, kChunk>;

  // Hashes and compares handles by their bytes.
  struct ByBytes {
    using is_transparent = void;
    const Interner* owner;
    ByteView bytes(Handle handle) const { return owner->view(handle); }
    static ByteView bytes(ByteView given) { return given; }
    template <class Key>
    std::size_t operator()(Key key) const {
      return boost::hash<std::string_view>()(as_text(bytes(key)));
    }
    template <class Left, class Right>
    bool operator()(Left left, Right right) const {
      return same_bytes(bytes(left), bytes(right));
    }
  };

  Record& at(Handle handle) const { return (*chunks_[handle / kChunk])[handle % kChunk]; }
  Handle new_handle();

  std::vector<std::unique_ptr<Chunk>> chunks_;
  Handle handles_ = 0;
  std::vector<Handle> free_;
  boost::unordered_flat_set<Handle, ByBytes, ByBytes> by_bytes_;
};

}  // namespace hearsay::base
