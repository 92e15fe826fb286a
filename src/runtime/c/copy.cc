#include "runtime/c/copy.h"

#include <type_traits>

namespace hearsay::c {

Copy::Copy() : block_(std::make_unique<Block>()) {}

void* Copy::allocate(std::size_t bytes) {
  bytes_ += bytes;
  return block_->memory.emplace_back(std::make_unique<std::byte[]>(bytes)).get();
}

const char* Copy::text(std::string_view bytes) {
  char* copy = static_cast<char*>(allocate(bytes.size() + 1));
  bytes.copy(copy, bytes.size());
  return copy;
}

hearsay_entry Copy::entry(std::string_view key, std::string_view value) {
  return {text(key), text(value), value.size()};
}

hearsay_entries Copy::entries(const Tags& tags) {
  auto* items = array<hearsay_entry>(tags.size());
  std::size_t count = 0;
  for (const auto& [key, value] : tags) items[count++] = entry(key, value);
  return {items, count};
}

hearsay_strings Copy::strings(const std::vector<std::string>& texts) {
  auto* items = array<const char*>(texts.size());
  for (std::size_t i = 0; i < texts.size(); ++i) items[i] = text(texts[i]);
  return {items, texts.size()};
}

hearsay_member Copy::member(const Member& member) {
  return {.name = text(member.name),
          .address = text(to_string(member.address)),
          .status = name_of(member.status),
          .zone = text(member.zone),
          .tags = entries(member.tags),
          .is_self = member.is_self ? 1 : 0};
}

void Copy::destroy(const void* result) {
  static_assert(std::is_standard_layout_v<Block>);
  delete static_cast<const Block*>(result);
}

}  // namespace hearsay::c

void hearsay_free(const void* result) { hearsay::c::Copy::destroy(result); }
