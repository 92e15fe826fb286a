// The messages on a connection that carries the pieces of one file. docs/protocol/files.md has the layouts.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/byte_io.h"
#include "wire/decode_error.h"

namespace hearsay::wire {

// The first byte of such a connection to the gossip port. No stream of memberlist begins with it.
inline constexpr std::uint8_t kFileLinkByte = 0xe1;
// The number under which the list of a file's hashes is fetched like a piece.
inline constexpr std::uint32_t kHashListPiece = 0xffff'ffffu;
inline constexpr std::size_t kFileDataBytesMax = std::size_t{64} << 10;
inline constexpr std::size_t kFileMessageBytesMax = kFileDataBytesMax + 16;
inline constexpr std::size_t kFileChunksMax = 256;  // of one piece; also of its ranges

using FileHash = std::array<std::uint8_t, 32>;

// The first message of both sides.
struct FileHello {
  FileHash file{};
  std::string sender;  // at most 255 bytes
  std::string label;   // Config::label; at most 255 bytes
};
// All pieces that the sender has: one bit each, the first piece in the lowest bit of the first byte.
struct FileBitmap {
  Bytes bits;
};
struct FileHave {
  std::uint32_t piece = 0;
};
struct FileRange {
  std::uint32_t offset = 0;  // in the piece
  std::uint32_t size = 0;
  bool operator==(const FileRange&) const = default;
};
// Requests of both kinds are answered in their order.
struct FileRequest {
  std::uint32_t piece = 0;
  std::vector<FileRange> ranges{};  // ascending, and none is empty; no ranges: the whole piece
};
// The next bytes of the piece that was requested first.
struct FileData {
  std::uint32_t piece = 0;
  std::uint32_t offset = 0;
  ByteView bytes;
};
// The piece that the receiver of this message has sent does not match its hash.
struct FileWrong {
  std::uint32_t piece = 0;
};
// No neighbour of the sender has a piece that it lacks.
struct FileStarving {};
// The sender answers FileChunksRequest and requests with ranges. Version 0.3 does not.
struct FileCanChunk {};
struct FileChunksRequest {
  std::uint32_t piece = 0;
};
struct FileChunk {
  std::uint16_t size = 0;
  std::uint64_t fingerprint = 0;
  bool operator==(const FileChunk&) const = default;
};
// What a piece consists of, in order. No chunk is empty.
struct FileChunks {
  std::uint32_t piece = 0;
  std::vector<FileChunk> chunks{};
};

using FileMessage = std::variant<FileHello, FileBitmap, FileHave, FileRequest, FileData, FileWrong, FileStarving,
                                 FileCanChunk, FileChunksRequest, FileChunks>;

void encode(base::ByteWriter& out, const FileMessage& message);
// Errors: truncated; malformed; too_large; unexpected: the type is of a later version.
Decoded<FileMessage> decode_file_message(ByteView bytes);

}  // namespace hearsay::wire
