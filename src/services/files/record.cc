#include "services/files/record.h"

#include <algorithm>
#include <charconv>

#include "base/hash.h"
#include "base/hex.h"
#include "hearsay/files.h"
#include "hearsay/kv.h"
#include "wire/identity.h"

namespace hearsay::services::files {
namespace {

constexpr std::string_view kRecordHead = "hearsay-file 1\n";
constexpr std::size_t kWhereMax = 16;

std::optional<std::uint64_t> record_number(std::string_view text, int radix, std::uint64_t most) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, radix);
  if (error != std::errc() || end != text.data() + text.size() || number > most) return std::nullopt;
  return number;
}

}  // namespace

std::uint32_t Contents::bytes_of(std::uint32_t piece) const {
  if (piece == wire::kHashListPiece) return pieces() * std::uint32_t{sizeof(wire::FileHash)};
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>(kPieceBytes, size - std::uint64_t{piece} * kPieceBytes));
}

std::string id_of_change(const std::string& file, Record record) {
  record.origin = record.zone = "";
  base::Hasher hasher;
  hasher.add(std::string_view(file));
  hasher.add(std::string_view(encode(record)));
  return wire::id_text(hasher.value());
}

std::string to_hex(const wire::FileHash& hash) { return base::to_hex(hash); }

std::optional<wire::FileHash> hash_of_hex(std::string_view text) {
  wire::FileHash hash{};
  if (text.size() != 2 * hash.size()) return std::nullopt;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::size_t digit = base::kHexDigits.find(text[i]);
    if (digit == std::string_view::npos) return std::nullopt;
    hash[i / 2] = static_cast<std::uint8_t>(hash[i / 2] * 16u + digit);
  }
  return hash;
}

std::string encode(const Record& record) {
  std::string text(kRecordHead);
  text += "size " + std::to_string(record.contents.size) + "\nmode ";
  for (const unsigned shift : {6u, 3u, 0u}) text += base::kHexDigits[record.mode >> shift & 7];
  text += "\nsha256 " + to_hex(record.sha256) + "\nid " + to_hex(record.contents.id) + "\norigin " + record.origin +
          "\n";
  if (!record.zone.empty()) text += "zone " + record.zone + "\n";
  for (const auto& [tag, value] : record.where) text += "where " + tag + "=" + value + "\n";
  return text;
}

std::optional<Record> decode_record(std::string_view text) {
  if (!text.starts_with(kRecordHead)) return std::nullopt;
  Record record;
  std::optional<std::uint64_t> size, mode;
  std::optional<wire::FileHash> sha256, id;
  for (text.remove_prefix(kRecordHead.size()); !text.empty();) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::string_view word = line.substr(0, line.find(' '));
    const std::string_view value = line.substr(std::min(word.size() + 1, line.size()));
    if (word == "size") size = record_number(value, 10, kFileSizeMax);
    if (word == "mode") mode = record_number(value, 8, 0777);
    if (word == "sha256") sha256 = hash_of_hex(value);
    if (word == "id") id = hash_of_hex(value);
    if (word == "origin") record.origin = value;
    if (word == "zone") record.zone = value;
    if (word != "where") continue;
    const std::size_t equals = value.find('=');
    if (equals == std::string_view::npos || record.where.size() == kWhereMax) return std::nullopt;
    record.where.emplace(value.substr(0, equals), value.substr(equals + 1));
  }
  if (!size || !mode || !sha256 || !id) return std::nullopt;
  record.contents = {*size, *id};
  record.sha256 = *sha256;
  record.mode = static_cast<std::uint32_t>(*mode);
  return record;
}

std::optional<Error> validate_where(const Tags& where) {
  const auto is_bad = [](const auto& tag) {
    return tag.first.empty() || tag.first.find_first_of("=\n") != std::string::npos || tag.second.contains('\n');
  };
  if (where.size() <= kWhereMax && std::ranges::none_of(where, is_bad)) return std::nullopt;
  return Error{Errc::invalid_argument, "these are no tags that choose members",
               "name up to 16, each on one line, such as role=web"};
}

bool is_wanted(const Record& record, const Tags& tags) { return std::ranges::includes(tags, record.where); }

}  // namespace hearsay::services::files

namespace hearsay {

std::optional<Error> fault_of_file_name(std::string_view name) {
  constexpr std::size_t kPartBytesMax = 255;
  const auto wrong = [](const char* why) {
    return Error{Errc::invalid_argument, std::string("that is no name for a file: ") + why,
                 "choose a relative path such as web/app.tar"};
  };
  if (name.empty()) return wrong("it is empty");
  if (name.size() > kFileNameBytesMax) return wrong("it is longer than 500 bytes");
  if (fault_of_kv_key(name)) return wrong("it has control characters, or is not UTF-8");
  if (name.starts_with('/')) return wrong("it begins with a slash");
  if (name.starts_with("..")) return wrong("it begins with \"..\"");
  for (std::size_t begin = 0; begin <= name.size();) {
    const std::string_view part = name.substr(begin, name.find('/', begin) - begin);
    if (part.empty()) return wrong("a part between slashes, or the last one, is empty");
    if (part == "." || part == "..") return wrong("\".\" and \"..\" lead elsewhere");
    if (part.size() > kPartBytesMax) return wrong("a part is longer than 255 bytes");
    begin += part.size() + 1;
  }
  return std::nullopt;
}

}  // namespace hearsay
