#include "services/files/basis.h"

#include <algorithm>

#include "hearsay/files.h"
#include "services/files/chunks.h"
#include "services/files/record.h"

namespace hearsay::services::files {
namespace {

constexpr std::uint64_t kSlotOffsetMask = (std::uint64_t{1} << 36) - 1;
constexpr std::uint64_t kBasisBytesPerSlot = 1024;
static_assert(kFileSizeMax - 1 <= kSlotOffsetMask);

// A chunk of the piece that is being filled.
struct PlacedChunk {
  wire::FileRange range;
  std::uint64_t fingerprint = 0;
  std::optional<std::uint64_t> source{};  // its offset in the basis
};

std::vector<wire::FileRange> missing_ranges(const std::vector<PlacedChunk>& chunks) {
  std::vector<wire::FileRange> missing;
  for (const PlacedChunk& chunk : chunks) {
    if (chunk.source) continue;
    if (!missing.empty() && missing.back().offset + missing.back().size == chunk.range.offset) {
      missing.back().size += chunk.range.size;
    } else {
      missing.push_back(chunk.range);
    }
  }
  return missing;
}

}  // namespace

Basis::Basis(std::uint64_t size, Read read, std::size_t slots_max)
    : size_(size),
      read_(std::move(read)),
      slots_(std::min<std::uint64_t>(size / kBasisBytesPerSlot + 1, slots_max), UINT64_MAX) {
  Bytes piece;
  for (std::uint64_t offset = 0; offset < size;) {
    piece.resize(std::min<std::uint64_t>(kPieceBytes, size - offset));
    if (!read_(offset, piece)) return;
    for (const wire::FileChunk& chunk : cut_chunks(piece)) {
      // The smallest fingerprint wins a slot, so the sample is spread evenly over the file.
      std::uint64_t& slot = slots_[chunk.fingerprint % slots_.size()];
      slot = std::min(slot, (chunk.fingerprint & ~kSlotOffsetMask) | offset);
      offset += chunk.size;
    }
  }
}

std::optional<std::uint64_t> Basis::look_up(std::uint64_t fingerprint) const {
  const std::uint64_t slot = slots_[fingerprint % slots_.size()];
  if ((slot ^ fingerprint) > kSlotOffsetMask) return std::nullopt;
  return slot & kSlotOffsetMask;
}

std::optional<std::vector<wire::FileRange>> Basis::fill(const wire::FileChunks& list,
                                                        std::span<std::uint8_t> piece) const {
  std::vector<PlacedChunk> chunks;
  std::uint32_t total = 0;
  for (const wire::FileChunk& chunk : list.chunks) {
    chunks.push_back({{total, chunk.size}, chunk.fingerprint});
    total += chunk.size;
  }
  if (total != piece.size()) return std::nullopt;
  const auto try_at = [&](PlacedChunk& chunk, std::optional<std::uint64_t> source) {
    if (chunk.source || !source || *source + chunk.range.size > size_) return;
    const auto bytes = piece.subspan(chunk.range.offset, chunk.range.size);
    if (read_(*source, bytes) && chunk_fingerprint(bytes) == chunk.fingerprint) chunk.source = source;
  };
  std::optional<std::uint64_t> next = std::uint64_t{list.piece} * kPieceBytes;  // if nothing has moved
  for (PlacedChunk& chunk : chunks) {
    try_at(chunk, next);
    if (!chunk.source) try_at(chunk, look_up(chunk.fingerprint));
    next = chunk.source;
    if (next) *next += chunk.range.size;
  }
  for (std::size_t i = chunks.size(); i-- > 1;) {
    PlacedChunk& before = chunks[i - 1];
    if (chunks[i].source >= before.range.size) try_at(before, *chunks[i].source - before.range.size);
  }
  return missing_ranges(chunks);
}

}  // namespace hearsay::services::files
