#include "hearsay/state.h"

#include <algorithm>

#include "base/utf8.h"

namespace hearsay {

void StateChanged::fields(Fields& to) const {
  to.text("member", member);
  to.number("generation", generation);
  to.number("version", version);
  to.list("keys", keys);
  to.flag("more", more);
}

std::string StateChanged::line() const {
  std::string line = "state of " + member + " generation=" + std::to_string(generation) +
                     " version=" + std::to_string(version) + " changed: ";
  for (const auto& key : keys) line += (&key == keys.data() ? "" : ",") + key;
  return line + (more ? ",..." : "");
}

void StateFigures::fields(Fields& to) const {
  to.number("generation", generation, "the generation of this node's own state");
  to.number("version", version, "the version of this node's own state");
  to.number("members", members, "members whose state is known");
  to.number("bytes", bytes, "bytes of all states that are known");
  to.number("watches", watches, "commands that wait until others hold this node's own state");
}

std::string StateFigures::line() const {
  return "states of " + std::to_string(members) + " members known, " + std::to_string(bytes) + " bytes";
}

std::optional<std::string> MemberView::state(std::string_view key) const {
  const auto found = std::ranges::find(keys.items, key, &StateItem::key);
  return found == keys.items.end() ? std::nullopt : std::optional(found->value);
}

bool is_state_key(std::string_view key) {
  return !key.empty() && key.size() <= kStateKeyBytesMax && base::is_printable(key) &&
         key.find_first_of(" =") == std::string_view::npos;
}

std::optional<Error> fault_of(const StateWrite& write) {
  constexpr Duration kTtlMin = std::chrono::milliseconds(1);
  constexpr Duration kTtlMax = std::chrono::hours(24 * 49);  // 32 bits of milliseconds
  if (!is_state_key(write.key)) {
    if (write.key.size() > kStateKeyBytesMax) {
      return Error{Errc::too_large, "the key is " + std::to_string(write.key.size()) + " bytes long",
                   "use at most " + std::to_string(kStateKeyBytesMax) + " bytes"};
    }
    return Error{Errc::invalid_argument,
                 write.key.empty() ? "the key is empty"
                                   : "a key holds spaces, control characters, '=' or bytes that are not UTF-8",
                 "use letters, digits, '-', '_', '.' and '/'"};
  }
  if (write.value && write.value->size() > kStateValueBytesMax) {
    return Error{Errc::too_large,
                 "the value of \"" + write.key + "\" is " + std::to_string(write.value->size()) + " bytes long",
                 "use at most " + std::to_string(kStateValueBytesMax) + " bytes"};
  }
  if (write.ttl != Duration::zero() && (!write.value || write.ttl < kTtlMin || write.ttl > kTtlMax)) {
    return Error{Errc::invalid_argument,
                 write.value ? "the time to live of \"" + write.key + "\" is out of range"
                             : "a deletion of \"" + write.key + "\" cannot have a time to live",
                 write.value ? "use 1 ms to 49 days, or 0: until it is deleted" : "leave it out"};
  }
  return std::nullopt;
}

}  // namespace hearsay
