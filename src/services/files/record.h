// The announcement of a file: the value of its key in the shared configuration. docs/protocol/files.md has the
// format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/member.h"
#include "hearsay/result.h"
#include "wire/files.h"

namespace hearsay::services::files {

// The same for all files, so that a member's memory does not grow with them.
inline constexpr std::uint32_t kPieceBytes = 1u << 20;

// What identifies the contents of a file.
struct Contents {
  std::uint64_t size = 0;
  wire::FileHash id{};  // the SHA-256 of the size (u64) and of the SHA-256 of each piece
  std::uint32_t pieces() const { return static_cast<std::uint32_t>((size + kPieceBytes - 1) / kPieceBytes); }
  // Also of wire::kHashListPiece.
  std::uint32_t bytes_of(std::uint32_t piece) const;
  auto operator<=>(const Contents&) const = default;
};

struct Record {
  Contents contents;
  wire::FileHash sha256{};
  std::uint32_t mode = 0644;
  std::string origin{};
  std::string zone{};  // of the origin
  Tags where{};
  bool operator==(const Record&) const = default;
};

// REQUIRES: validate_where finds nothing.
std::string encode(const Record& record);
// None: it is no record, or one of a later format.
std::optional<Record> decode_record(std::string_view text);
std::optional<Error> validate_where(const Tags& where);
bool is_wanted(const Record& record, const Tags& tags);

// A rollout names the group of members that get a tagged file by this word, a space, id_of_change(), and the tags.
inline constexpr std::string_view kGroupThatGets = "gets";
// The same file gets the same id again, whichever member puts it.
std::string id_of_change(const std::string& file, Record record);

std::string to_hex(const wire::FileHash& hash);
std::optional<wire::FileHash> hash_of_hex(std::string_view text);

}  // namespace hearsay::services::files
