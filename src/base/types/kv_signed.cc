#include "hearsay/kv_signed.h"

#include <charconv>

namespace hearsay {

namespace {

// The format: "hearsay-signed 1 TIME put|delete SIGNER SIGNATURE\n", then the value.
constexpr std::string_view kMark = "hearsay-signed 1 ";
// In base64.
constexpr std::size_t kSignerBytes = 44;
constexpr std::size_t kSignatureBytes = 88;

std::string head_of(const SignedValue& value) {
  return std::string(kMark) + std::to_string(value.time) + (value.deleted ? " delete" : " put");
}

}  // namespace

std::optional<SignedValue> read_signed(std::string_view value) {
  if (!value.starts_with(kMark)) return std::nullopt;
  const std::size_t end = value.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  std::string_view line = value.substr(kMark.size(), end - kMark.size());
  const auto word = [&line] {
    const std::string_view taken = line.substr(0, line.find(' '));
    line.remove_prefix(std::min(line.size(), taken.size() + 1));
    return taken;
  };
  SignedValue read;
  const std::string_view time = word();
  const auto [rest, error] = std::from_chars(time.data(), time.data() + time.size(), read.time);
  const std::string_view what = word();
  read.deleted = what == "delete";
  read.signer = word();
  read.signature = word();
  read.value = value.substr(end + 1);
  const bool good = error == std::errc() && rest == time.data() + time.size() && (read.deleted || what == "put") &&
                    read.signer.size() == kSignerBytes && read.signature.size() == kSignatureBytes &&
                    line.empty() && (!read.deleted || read.value.empty());
  return good ? std::optional(read) : std::nullopt;
}

std::string text_to_sign(std::string_view key, const SignedValue& value) {
  return head_of(value) + "\n" + std::string(key) + "\n" + std::string(value.value);
}

std::string write_signed(const SignedValue& value) {
  return head_of(value) + " " + std::string(value.signer) + " " + std::string(value.signature) + "\n" +
         std::string(value.value);
}

}  // namespace hearsay
