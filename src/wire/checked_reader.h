// Reads fields one after the other. The caller checks once, at the end, whether all were there and valid.
#pragma once

#include <optional>
#include <string_view>

#include "base/byte_io.h"
#include "hearsay/config.h"
#include "wire/decode_error.h"

namespace hearsay::wire {

// After the first missing or invalid field, every read returns zeros, and `error` keeps the reason.
class CheckedReader {
 public:
  explicit CheckedReader(ByteView bytes) : in_(bytes) {}
  std::uint8_t u8() { return value(in_.u8()); }
  std::uint16_t u16() { return value(in_.u16()); }
  std::uint32_t u32() { return value(in_.u32()); }
  std::uint64_t u64() { return value(in_.u64()); }
  ByteView raw(std::size_t bytes) {
    const auto taken = good() ? in_.raw(bytes) : std::nullopt;
    require(taken.has_value(), DecodeError::truncated);
    return taken.value_or(ByteView{});
  }
  std::string_view name() {
    const auto name = as_text(raw(u8()));
    require(!name.empty() && name.size() <= kNameBytesMax, DecodeError::malformed);
    return name;
  }
  // Checks a count of items that take at least this many bytes each.
  std::size_t count(std::size_t count, std::size_t bytes_each) {
    require(count <= in_.left() / bytes_each, DecodeError::truncated);
    return good() ? count : 0;
  }
  std::size_t left() const { return in_.left(); }
  void require(bool holds, DecodeError error) {
    if (!holds && !error_) error_ = error;
  }
  bool good() const { return !error_; }
  template <class Message>
  Decoded<Message> result(Message message) const {
    if (error_) return Failure(*error_);
    return message;
  }

 private:
  template <class T>
  T value(std::optional<T> read) {
    require(read.has_value(), DecodeError::truncated);
    return good() ? *read : T{};
  }
  base::ByteReader in_;
  std::optional<DecodeError> error_;
};

}  // namespace hearsay::wire
