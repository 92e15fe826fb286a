// Memory to receive bytes in, borrowed for one call. All sockets of a thread use the same, so an idle socket holds
// none. It is not initialised: only pages that bytes are written to use real memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace hearsay::net {

class ReadBuffer {
 public:
  static constexpr std::size_t kBytes = std::size_t{1} << 20;

  // A second one on the same thread gets its own memory.
  ReadBuffer() : bytes_(spare() ? std::move(spare()) : std::make_unique_for_overwrite<std::uint8_t[]>(kBytes)) {}
  ~ReadBuffer() { spare() = std::move(bytes_); }
  ReadBuffer(const ReadBuffer&) = delete;
  ReadBuffer& operator=(const ReadBuffer&) = delete;

  std::uint8_t* data() const { return bytes_.get(); }

 private:
  static std::unique_ptr<std::uint8_t[]>& spare() {
    thread_local std::unique_ptr<std::uint8_t[]> bytes;
    return bytes;
  }

  std::unique_ptr<std::uint8_t[]> bytes_;
};

}  // namespace hearsay::net
