// Another version of a file that a member has already, and from which it takes the chunks that have not changed.
//
// An index tells where in the basis a fingerprint occurs. Its size is bounded, so for a large file it holds only a
// sample. That is enough, because unchanged chunks come in runs: from a chunk that was found, the search continues
// with the bytes before and after it. This also finds the chunks that the ends of a piece have cut in two.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "wire/files.h"

namespace hearsay::services::files {

class Basis {
 public:
  static constexpr std::size_t kSlotsMax = std::size_t{1} << 19;  // 4 MiB
  // Fills `bytes` from this offset of the basis. False: it cannot.
  using Read = std::function<bool(std::uint64_t offset, std::span<std::uint8_t> bytes)>;

  // Reads the whole basis, or up to the first read that fails.
  Basis(std::uint64_t size, Read read, std::size_t slots_max = kSlotsMax);

  // Copies the chunks that the basis has into `piece`, and returns the ranges that are still missing. None: the
  // chunks do not add up to the size of `piece`.
  std::optional<std::vector<wire::FileRange>> fill(const wire::FileChunks& list,
                                                   std::span<std::uint8_t> piece) const;

 private:
  std::optional<std::uint64_t> look_up(std::uint64_t fingerprint) const;

  std::uint64_t size_;
  Read read_;
  std::vector<std::uint64_t> slots_;  // the high bits of a fingerprint, and its offset in the low bits
};

}  // namespace hearsay::services::files
