// Cuts a piece into chunks where its contents say so. Inserted bytes therefore change only the chunks around them.
//
// This is FastCDC (Xia et al. 2016): a gear hash, no search in the first bytes of a chunk, and a stricter condition
// before the normal size than after it. Members that cut or fingerprint differently would find nothing in common,
// so both are part of the protocol (docs/protocol/files.md).
#pragma once

#include <cstdint>
#include <vector>

#include "wire/files.h"

namespace hearsay::services::files {

inline constexpr std::size_t kChunkBytesMin = 4096;  // but the last one may be shorter
inline constexpr std::size_t kChunkBytesMax = 32768;

std::vector<wire::FileChunk> cut_chunks(ByteView piece);
// Fast, and only a hint: whoever assembles a piece from chunks verifies it with its SHA-256.
std::uint64_t chunk_fingerprint(ByteView chunk);

}  // namespace hearsay::services::files
