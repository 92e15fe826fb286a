#include "services/files/chunks.h"

#include <algorithm>
#include <array>

#include "base/hash.h"
#include "services/files/record.h"

namespace hearsay::services::files {
namespace {

static_assert(kPieceBytes / kChunkBytesMin <= wire::kFileChunksMax);

constexpr std::size_t kChunkBytesNormal = 8192;
constexpr std::uint64_t kStrictCutBelow = std::uint64_t{1} << (64 - 13);
constexpr std::uint64_t kLooseCutBelow = std::uint64_t{1} << (64 - 11);
constexpr std::uint64_t kGoldenRatio = 0x9e3779b97f4a7c15u;

// The first numbers of SplitMix64 with the seed 0.
constexpr auto kGear = [] {
  std::array<std::uint64_t, 256> gear{};
  for (std::size_t i = 0; i < gear.size(); ++i) {
    std::uint64_t z = (i + 1) * kGoldenRatio;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    gear[i] = z ^ (z >> 31);
  }
  return gear;
}();

std::size_t first_chunk_size(ByteView bytes) {
  std::uint64_t hash = 0;
  std::size_t at = std::min(kChunkBytesMin, bytes.size());
  const auto finds_cut = [&](std::size_t until, std::uint64_t below) {
    for (const std::size_t end = std::min(until, bytes.size()); at < end;) {
      hash = 2 * hash + kGear[bytes[at++]];
      if (hash < below) return true;
    }
    return false;
  };
  if (!finds_cut(kChunkBytesNormal, kStrictCutBelow)) finds_cut(kChunkBytesMax, kLooseCutBelow);
  return at;
}

}  // namespace

std::vector<wire::FileChunk> cut_chunks(ByteView piece) {
  std::vector<wire::FileChunk> chunks;
  while (!piece.empty()) {
    const std::size_t size = first_chunk_size(piece);
    chunks.push_back({static_cast<std::uint16_t>(size), chunk_fingerprint(piece.first(size))});
    piece = piece.subspan(size);
  }
  return chunks;
}

// Four independent lanes, because a single one would wait for each multiplication.
std::uint64_t chunk_fingerprint(ByteView chunk) {
  std::uint64_t a = chunk.size(), b = 1, c = 2, d = 3;
  const auto feed = [&chunk](std::uint64_t& lane, std::size_t at) {
    lane = (lane ^ base::load_big<std::uint64_t>(chunk.data() + at)) * kGoldenRatio;
    lane ^= lane >> 32;
  };
  for (; chunk.size() >= 32; chunk = chunk.subspan(32)) {
    feed(a, 0);
    feed(b, 8);
    feed(c, 16);
    feed(d, 24);
  }
  base::Hasher hasher;
  for (const std::uint64_t lane : {a, b, c, d}) hasher.add(lane);
  hasher.add(chunk);
  return hasher.value();
}

}  // namespace hearsay::services::files
