#include "hearsay/kv.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/utf8.h"
#include "hearsay/config.h"

namespace hearsay {

namespace {

// Keeps only the last change of each key, which tells how many were skipped.
void keep_latest(std::vector<KvUpdate>& updates) {
  std::map<std::string_view, std::size_t> last;  // position of each key
  for (std::size_t i = 0; i < updates.size(); ++i) {
    const auto [found, is_first] = last.try_emplace(updates[i].key, i);
    if (is_first) continue;
    updates[i].skipped += updates[found->second].skipped + 1;
    found->second = i;
  }
  std::vector<std::size_t> stay;
  for (const auto& [key, place] : last) stay.push_back(place);
  std::ranges::sort(stay);
  std::size_t kept = 0;
  for (const std::size_t place : stay) {
    if (place != kept) updates[kept] = std::move(updates[place]);
    ++kept;
  }
  updates.resize(kept);
}

}  // namespace

const char* name_of(RepairBy by) {
  constexpr std::array kNames{"choice", "sketch", "tree"};
  return kNames[static_cast<std::size_t>(by)];
}

std::string to_string(const KvVersion& version) {
  return std::to_string(version.time >> 16) + "." + std::to_string(version.time & 0xffff) + "@" + version.writer;
}

void KvChanged::fields(Fields& to) const {
  to.list("keys", keys);
  to.number("count", count);
}

std::string KvChanged::line() const {
  constexpr std::size_t kShown = 5;
  std::string line = "configuration changed: ";
  for (std::size_t i = 0; i < keys.size() && i < kShown; ++i) line += (i == 0 ? "" : ", ") + keys[i];
  return count > kShown ? line + " and " + std::to_string(count - kShown) + " more" : line;
}

bool KvUpdates::merge(const KvUpdates& next) {
  if (present || next.present) return false;
  for (const KvUpdate& update : next.updates) {
    if (updates.size() == updates.capacity()) {  // as rarely as a vector grows
      keep_latest(updates);
      if (2 * updates.size() >= updates.capacity()) updates.reserve(2 * updates.capacity() + 16);
    }
    updates.push_back(update);
  }
  return true;
}

bool merge_parts(std::any& waiting, const std::any& next) {
  auto* queued = std::any_cast<KvUpdates>(&waiting);
  const auto* other = std::any_cast<KvUpdates>(&next);
  return queued != nullptr && other != nullptr && queued->merge(*other);
}

void KvFigures::fields(Fields& to) const {
  to.number("entries", entries, "entries of the cluster's configuration that this node holds");
  to.number("bytes", bytes, "bytes of these entries");
  to.number("deleted", deleted, "deleted keys that are remembered");
  to.text("hash", std::to_string(hash));
  to.number("writes_total", writes, "writes taken, from here and from others");
  to.number("repairs_total", repairs, "comparisons with another member that found a difference");
  to.number("watches", watches, "watches that run");
  to.number("unsaved", unsaved, "entries that are not on the disk yet");
  to.number("progress", progress, "how much of another member's entries has come, in percent");
  to.text("clock_ms", std::to_string(clock_ms));
  to.text("fault", fault);
  to.flag("behind", behind);
  to.number("writers", writers, "runs of members whose values this node holds");
  to.number("past_writers", past_writers, "remembered runs of members whose values are all gone");
}

std::string KvFigures::line() const {
  return std::to_string(entries) + " entries, " + std::to_string(bytes) + " bytes" +
         (fault.empty() ? "" : "; not kept: " + fault);
}

void KeepKv::fields(Fields& to) const { to.number("entries", what->entries.size()); }
std::string KeepKv::line() const { return std::to_string(what->entries.size()) + " entries to keep"; }

std::optional<Error> fault_of_kv_key(std::string_view key) {
  if (key.size() > kKvKeyBytesMax) {
    return Error{Errc::too_large, "the key is " + std::to_string(key.size()) + " bytes long",
                 "use at most " + std::to_string(kKvKeyBytesMax) + " bytes"};
  }
  if (key.empty()) return Error{Errc::invalid_argument, "the key is empty", "name one, such as app/limit"};
  if (!base::is_printable(key)) {
    return Error{Errc::invalid_argument, "the key holds control characters, or bytes that are not UTF-8",
                 "use letters, digits, '-', '_', '.' and '/'"};
  }
  return std::nullopt;
}

}  // namespace hearsay
