#include "runtime/c/call.h"

#include <algorithm>
#include <cstdio>
#include <string_view>

namespace hearsay::c {

namespace {
// Not a std::string, so that reporting an error cannot fail.
thread_local char last_error[1024] = "";
}  // namespace

hearsay_code failed(hearsay_code code, const char* text) noexcept {
  std::snprintf(last_error, sizeof last_error, "%s", text);
  return code;
}

hearsay_code code_of(Errc code) {
  switch (code) {
    case Errc::invalid_argument:
      return HEARSAY_INVALID_ARGUMENT;
    case Errc::invalid_config:
      return HEARSAY_INVALID_CONFIG;
    case Errc::too_large:
      return HEARSAY_TOO_LARGE;
    case Errc::not_found:
      return HEARSAY_NOT_FOUND;
    case Errc::wrong_state:
      return HEARSAY_WRONG_STATE;
    case Errc::outdated:
      return HEARSAY_OUTDATED;
    case Errc::unreachable:
      return HEARSAY_UNREACHABLE;
    case Errc::refused:
      return HEARSAY_REFUSED;
    case Errc::timed_out:
      return HEARSAY_TIMED_OUT;
    case Errc::io:
      return HEARSAY_IO;
    case Errc::defunct:
      break;
  }
  return HEARSAY_DEFUNCT;
}

std::string bytes_of(const void* data, std::size_t bytes, const char* name) {
  return bytes == 0 ? std::string() : std::string(static_cast<const char*>(required(data, name)), bytes);
}

Duration from_ms(std::uint64_t ms) {
  constexpr std::uint64_t kCenturyMs = std::uint64_t{100} * 365 * 24 * 3600 * 1000;
  return std::chrono::milliseconds(static_cast<std::int64_t>(std::min(ms, kCenturyMs)));
}

std::vector<std::string> texts_of(const char* const* list) {
  std::vector<std::string> texts;
  for (; list != nullptr && *list != nullptr; ++list) texts.emplace_back(*list);
  return texts;
}

Tags tags_of(const char* const* list) {
  Tags tags;
  for (const std::string& tag : texts_of(list)) {
    const std::size_t sign = tag.find('=');
    if (sign == std::string::npos)
      throw_no_value({Errc::invalid_argument, "the tag \"" + tag + "\" has no value", "write it as key=value"});
    tags[tag.substr(0, sign)] = tag.substr(sign + 1);
  }
  return tags;
}

}  // namespace hearsay::c

const char* hearsay_last_error() { return hearsay::c::last_error; }
