// LZW like Go's compress/lzw with 8-bit literals, low bits first, which memberlist uses.
//
// Codes 0..255 are bytes, 256 clears the table, 257 ends. Further codes stand for strings that came before: a
// known string and one more byte. Codes grow from 9 to 12 bits as the table fills (docs/protocol/memberlist.md).
//
// Invariants: the encoder writes the same bytes as Go's. The decoder accepts every stream that Go's accepts, with
// or without early clears, and never writes more than it was told to. Tables are on the stack (at most 32 KiB), so
// that all nodes of a process share warm memory, and only the output is allocated.
#pragma once

#include <cstddef>

#include "hearsay/bytes.h"
#include "wire/decode_error.h"

namespace hearsay::wire {

void compress_lzw(ByteView plain, Bytes& out);

// A code of at least 9 bits stands for a string of less than 4096 bytes, so no byte can become more than this.
inline constexpr std::size_t kPlainPerPackedMax = 4096;

// Appends the plain form of `packed` to `out`. After an error `out` is unchanged: malformed for an impossible
// code, truncated if the end code is missing, too_large if the plain form exceeds `plain_bytes_max`.
Decoded<void> inflate_lzw(ByteView packed, std::size_t plain_bytes_max, Bytes& out);

}  // namespace hearsay::wire
