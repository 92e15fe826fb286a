#include "services/files/basis.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "base/rng.h"
#include "services/files/chunks.h"
#include "services/files/record.h"

namespace hearsay::services::files {
namespace {

Bytes file_of_noise(std::size_t size, std::uint64_t seed) {
  base::Rng rng(seed);
  Bytes bytes(size);
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(rng.next());
  return bytes;
}

Basis basis_in(ByteView old, std::size_t slots_max = Basis::kSlotsMax) {
  const auto read = [old](std::uint64_t offset, std::span<std::uint8_t> bytes) {
    std::ranges::copy(old.subspan(offset, bytes.size()), bytes.begin());
    return true;
  };
  return {old.size(), read, slots_max};
}

// Assembles the file as a receiver does. SIZE_MAX: the result is wrong.
std::size_t bytes_to_fetch(const Basis& basis, ByteView file) {
  const Contents contents{file.size()};
  std::size_t fetched = 0;
  for (std::uint32_t piece = 0; piece < contents.pieces(); ++piece) {
    const ByteView wanted = file.subspan(std::size_t{piece} * kPieceBytes, contents.bytes_of(piece));
    Bytes made(wanted.size());
    const auto missing = basis.fill({piece, cut_chunks(wanted)}, made);
    for (const wire::FileRange& range : missing.value()) {
      std::ranges::copy(wanted.subspan(range.offset, range.size), made.data() + range.offset);
      fetched += range.size;
    }
    if (!same_bytes(made, wanted)) return SIZE_MAX;
  }
  return fetched;
}

TEST(FileChunking, cuts_and_fingerprints_never_change) {
  const auto chunks = cut_chunks(file_of_noise(kPieceBytes, 1));
  EXPECT_EQ(chunks.size(), 120u);
  EXPECT_EQ(chunks.at(50).fingerprint, 235185419868885219u);
}

TEST(FileChunking, chunks_keep_their_bounds_even_in_uniform_bytes) {
  for (const Bytes& piece : {file_of_noise(kPieceBytes, 2), Bytes(kPieceBytes)}) {
    const auto chunks = cut_chunks(piece);
    for (const wire::FileChunk& chunk : chunks) {
      EXPECT_LE(chunk.size, kChunkBytesMax);
      EXPECT_TRUE(chunk.size >= kChunkBytesMin || &chunk == &chunks.back());
    }
  }
}

RC_GTEST_PROP(FileBasis, an_edit_costs_its_own_bytes_and_a_few_chunks, ()) {
  const auto up_to = [](int most) { return *rc::gen::resize(100, rc::gen::inRange(0, most + 1)); };
  const int size = up_to(600'000), at = up_to(size), removed = up_to(std::min(size - at, 50'000));
  const Bytes old = file_of_noise(static_cast<std::size_t>(size), 3);
  const Bytes added = file_of_noise(static_cast<std::size_t>(up_to(50'000)), 4);
  Bytes file = old;
  file.insert(file.erase(file.begin() + at, file.begin() + at + removed), added.begin(), added.end());
  RC_ASSERT(bytes_to_fetch(basis_in(old), file) <= added.size() + 4 * kChunkBytesMax);
}

TEST(FileBasis, a_sample_of_the_chunks_finds_bytes_that_have_moved_across_pieces) {
  const Bytes old = file_of_noise(std::size_t{4} * kPieceBytes, 5);
  const std::size_t slots = Basis::kSlotsMax / 16384;  // as many for each piece as with the largest file
  EXPECT_EQ(bytes_to_fetch(basis_in(old, slots), ByteView(old).subspan(12345)), 0u);
}

TEST(FileBasis, parts_are_found_in_any_order) {
  const Bytes old = file_of_noise(std::size_t{2} * kPieceBytes, 6);
  Bytes file = old;
  std::rotate(file.begin(), file.begin() + 700'001, file.end());
  EXPECT_LE(bytes_to_fetch(basis_in(old), file), kChunkBytesMax);
}

TEST(FileBasis, one_that_cannot_be_read_gives_nothing) {
  const Basis basis(50'000, [](std::uint64_t, std::span<std::uint8_t>) { return false; });
  EXPECT_EQ(bytes_to_fetch(basis, Bytes(50'000)), 50'000u);
}

TEST(FileBasis, chunks_must_add_up_to_the_piece) {
  Bytes piece(10);
  EXPECT_FALSE(basis_in({}).fill({0, {{9, 1}}}, piece));
  EXPECT_FALSE(basis_in({}).fill({0, {{9, 1}, {2, 1}}}, piece));
}

}  // namespace
}  // namespace hearsay::services::files
