#include "agent/config/go_strings.h"

#include <charconv>
#include <cstdint>
#include <format>
#include <optional>

#include "base/utf8.h"

namespace hearsay::agent {
namespace {

// For the closing brace. Without a limit, a line of many open ones would take quadratic time.
constexpr std::size_t kLookAheadBytes = 1024;

// The number in an escape such as \x41, if the text begins with one of this form.
std::optional<std::uint32_t> escaped_number(std::string_view text, std::string_view head, std::size_t digits,
                                            int radix = 16) {
  if (!text.starts_with(head) || text.size() < head.size() + digits) return std::nullopt;
  const char* const end = text.data() + head.size() + digits;
  std::uint32_t number = 0;
  if (std::from_chars(end - digits, end, number, radix).ptr != end) return std::nullopt;
  return number;
}

std::string json_of_byte(std::uint32_t byte) {
  const bool needs_escape = byte < ' ' || byte == '"' || byte == '\\';
  return needs_escape ? std::format("\\u{:04x}", byte) : std::string(1, static_cast<char>(byte));
}

std::string json_of_code_point(std::uint32_t code) {
  if (code < 0x10000) return std::format("\\u{:04x}", code);
  return std::format("\\u{:04x}\\u{:04x}", 0xd800 + ((code - 0x10000) >> 10), 0xdc00 + (code & 0x3ff));
}

HclString read_hcl_escape(std::string_view text) {
  if (const auto byte = escaped_number(text, "\\x", 2)) return {json_of_byte(*byte), 4};
  if (const auto byte = escaped_number(text, "\\", 3, 8); byte && *byte <= 0xff) return {json_of_byte(*byte), 4};
  if (const auto code = escaped_number(text, "\\U", 8); code && *code <= base::kRuneMax)
    return {json_of_code_point(*code), 10};
  if (text.starts_with("\\a")) return {json_of_byte('\a'), 2};
  if (text.starts_with("\\v")) return {json_of_byte('\v'), 2};
  return {std::string(text.substr(0, 2)), 2};
}

}  // namespace

std::string without_lone_surrogates(std::string json) {
  constexpr std::size_t kEscapeBytes = 6;
  constexpr std::uint32_t kHigh = 0xd800, kLow = 0xdc00;
  const auto half_at = [&](std::size_t at) {
    return escaped_number(std::string_view(json).substr(at), "\\u", 4).value_or(0) & 0xfc00;
  };
  for (std::size_t at = json.find('\\'); at != std::string::npos; at = json.find('\\', at + 2)) {
    if (half_at(at) == kHigh && half_at(at + kEscapeBytes) == kLow) {
      at += kEscapeBytes;
    } else if (half_at(at) == kHigh || half_at(at) == kLow) {
      json.replace(at, kEscapeBytes, "\\ufffd");
    }
  }
  return json;
}

HclString read_hcl_string(std::string_view hcl, HclDialect dialect) {
  std::string json = "\"";
  std::size_t braces = 0;  // within ${...}, a quote does not end the string
  HclString found;         // if the braces are never closed, the first quote ends it
  for (std::size_t at = 1; at < hcl.size() && hcl[at] != '\n';) {
    const char c = hcl[at];
    if (c == '"' && (braces == 0 || found.bytes == 0)) {
      found = {without_lone_surrogates(base::clean_text(json + '"')), at + 1};
      if (braces == 0 || dialect == HclDialect::release_0_4) break;
    }
    if (found.bytes > 0 && at > found.bytes + kLookAheadBytes) break;
    if (c == '{' && (braces > 0 || hcl[at - 1] == '$')) ++braces;
    if (c == '}' && braces > 0) --braces;
    const HclString part =
        c == '\\' ? read_hcl_escape(hcl.substr(at)) : HclString{json_of_byte(static_cast<unsigned char>(c)), 1};
    json += part.json;
    at += part.bytes;
  }
  return found;
}

}  // namespace hearsay::agent
