#include "wire/files.h"

#include <algorithm>
#include <optional>

namespace hearsay::wire {
namespace {

enum class FileType : std::uint8_t {
  hello = 1,
  bitmap,
  have,
  request,
  data,
  wrong,
  starving,
  can_chunk,
  chunks_request,
  chunks,
  ranges_request
};

struct FileMessageWriter {
  void begin(FileType type) const { out.u8(static_cast<std::uint8_t>(type)); }
  void begin(FileType type, std::uint32_t piece) const {
    begin(type);
    out.u32(piece);
  }
  void operator()(const FileHello& hello) const {
    begin(FileType::hello);
    out.raw(hello.file);
    for (const std::string* text : {&hello.sender, &hello.label}) {
      out.u8(static_cast<std::uint8_t>(text->size()));
      out.raw(*text);
    }
  }
  void operator()(const FileBitmap& bitmap) const {
    begin(FileType::bitmap);
    out.raw(bitmap.bits);
  }
  void operator()(const FileHave& have) const { begin(FileType::have, have.piece); }
  void operator()(const FileRequest& request) const {
    begin(request.ranges.empty() ? FileType::request : FileType::ranges_request, request.piece);
    for (const FileRange& range : request.ranges) {
      out.u32(range.offset);
      out.u32(range.size);
    }
  }
  void operator()(const FileData& data) const {
    begin(FileType::data, data.piece);
    out.u32(data.offset);
    out.raw(data.bytes);
  }
  void operator()(const FileWrong& wrong) const { begin(FileType::wrong, wrong.piece); }
  void operator()(const FileStarving& /*starving*/) const { begin(FileType::starving); }
  void operator()(const FileCanChunk& /*can*/) const { begin(FileType::can_chunk); }
  void operator()(const FileChunksRequest& request) const { begin(FileType::chunks_request, request.piece); }
  void operator()(const FileChunks& list) const {
    begin(FileType::chunks, list.piece);
    for (const FileChunk& chunk : list.chunks) {
      out.u16(chunk.size);
      out.u64(chunk.fingerprint);
    }
  }

  base::ByteWriter& out;
};

Decoded<FileMessage> read_file_hello(base::ByteReader& in) {
  FileHello hello;
  const auto file = in.raw(hello.file.size());
  if (!file) return Failure(DecodeError::truncated);
  std::ranges::copy(*file, hello.file.begin());
  for (std::string* text : {&hello.sender, &hello.label}) {
    const auto length = in.u8();
    const auto bytes = length ? in.raw(*length) : std::nullopt;
    if (!bytes) return Failure(DecodeError::truncated);
    *text = as_text(*bytes);
  }
  return FileMessage(std::move(hello));
}

Decoded<FileMessage> read_file_data(base::ByteReader& in) {
  const auto piece = in.u32();
  const auto offset = in.u32();
  if (!piece || !offset) return Failure(DecodeError::truncated);
  if (in.empty()) return Failure(DecodeError::malformed);
  return FileMessage(FileData{*piece, *offset, in.rest()});
}

Decoded<FileMessage> read_file_chunks(base::ByteReader& in) {
  const auto piece = in.u32();
  if (!piece || in.empty()) return Failure(DecodeError::truncated);
  FileChunks list{*piece};
  while (!in.empty()) {
    const auto size = in.u16();
    const auto fingerprint = in.u64();
    if (!size || !fingerprint) return Failure(DecodeError::truncated);
    if (*size == 0 || list.chunks.size() == kFileChunksMax) return Failure(DecodeError::malformed);
    list.chunks.push_back({*size, *fingerprint});
  }
  return FileMessage(std::move(list));
}

Decoded<FileMessage> read_file_ranges(base::ByteReader& in) {
  const auto piece = in.u32();
  if (!piece || in.empty()) return Failure(DecodeError::truncated);
  FileRequest request{*piece};
  for (std::uint32_t end = 0; !in.empty();) {
    const auto offset = in.u32();
    const auto size = in.u32();
    if (!offset || !size) return Failure(DecodeError::truncated);
    if (*offset < end || *size == 0 || *size > UINT32_MAX - *offset || request.ranges.size() == kFileChunksMax)
      return Failure(DecodeError::malformed);
    request.ranges.push_back({*offset, *size});
    end = *offset + *size;
  }
  return FileMessage(std::move(request));
}

template <class Message>
Decoded<FileMessage> read_about_piece(base::ByteReader& in) {
  const auto piece = in.u32();
  if (!piece) return Failure(DecodeError::truncated);
  return FileMessage(Message{*piece});
}

}  // namespace

void encode(base::ByteWriter& out, const FileMessage& message) { std::visit(FileMessageWriter{out}, message); }

Decoded<FileMessage> decode_file_message(ByteView bytes) {
  if (bytes.size() > kFileMessageBytesMax) return Failure(DecodeError::too_large);
  base::ByteReader in(bytes);
  const auto type = in.u8();
  if (!type) return Failure(DecodeError::truncated);
  switch (static_cast<FileType>(*type)) {
    case FileType::hello:
      return read_file_hello(in);
    case FileType::bitmap:
      return FileMessage(FileBitmap{to_bytes(in.rest())});
    case FileType::have:
      return read_about_piece<FileHave>(in);
    case FileType::request:
      return read_about_piece<FileRequest>(in);
    case FileType::data:
      return read_file_data(in);
    case FileType::wrong:
      return read_about_piece<FileWrong>(in);
    case FileType::starving:
      return FileMessage(FileStarving{});
    case FileType::can_chunk:
      return FileMessage(FileCanChunk{});
    case FileType::chunks_request:
      return read_about_piece<FileChunksRequest>(in);
    case FileType::chunks:
      return read_file_chunks(in);
    case FileType::ranges_request:
      return read_file_ranges(in);
  }
  return Failure(DecodeError::unexpected);
}

}  // namespace hearsay::wire
