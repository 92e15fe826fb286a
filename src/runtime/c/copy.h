// Makes the results of hearsay/c.h: plain structs with all that they point to, released by one hearsay_free.
//
// A result lies at the start of a block, which also lists the memory that the result points to.
#pragma once

#include <cstddef>
#include <memory>
#include <new>
#include <string_view>
#include <vector>

#include "hearsay/c.h"
#include "hearsay/member.h"

namespace hearsay::c {

class Copy {
 public:
  Copy();

  // With a zero byte behind it.
  const char* text(std::string_view bytes);
  hearsay_entry entry(std::string_view key, std::string_view value);
  hearsay_member member(const Member& member);
  hearsay_entries entries(const Tags& tags);
  hearsay_strings strings(const std::vector<std::string>& texts);
  // Zeroed structs.
  template <class T>
  T* array(std::size_t count) {
    T* items = static_cast<T*>(allocate(count * sizeof(T)));
    std::uninitialized_value_construct_n(items, count);
    return items;
  }
  // Of anything with a key and a value.
  template <class Item>
  hearsay_entries entries(const std::vector<Item>& from) {
    auto* items = array<hearsay_entry>(from.size());
    for (std::size_t i = 0; i < from.size(); ++i) items[i] = entry(from[i].key, from[i].value);
    return {items, from.size()};
  }

  std::size_t bytes() const { return bytes_; }

  // Passes everything to the caller of the C function. Nothing may be copied afterwards.
  template <class T>
  const T* release(const T& result) {
    static_assert(sizeof(T) <= sizeof(Block::result));
    return new (block_.release()->result) T(result);
  }
  // REQUIRES: `result` came from release().
  static void destroy(const void* result);

 private:
  using Memory = std::vector<std::unique_ptr<std::byte[]>>;
  struct Block {
    alignas(std::max_align_t) std::byte result[64];  // first, so that its address is that of the block
    Memory memory;
  };
  void* allocate(std::size_t bytes);

  std::unique_ptr<Block> block_;
  std::size_t bytes_ = 0;
};

}  // namespace hearsay::c
