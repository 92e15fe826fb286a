// Knows the versions of all entries under a prefix, and is updated by the agent's stream of changes
// (/v1/kv?watch=true).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "cli/client/api_client.h"
#include "cli/client/waiting.h"
#include "http/client.h"

namespace hearsay::cli {

// The value of an entry from the API, which has it as text or in base64.
std::string value_of(const api::KvValue& entry);
// Prints a value unchanged. On a terminal, escapes control characters.
void print_value(Terminal& terminal, std::string_view value);
// The beginning of the value. If it is no text, its length.
std::string short_value(const api::KvValue& entry);
// A time, down to the second: "2026-12-20 05:40:00".
std::string second_of(const std::string& exact);
// "web/" for "web", so that it does not select "web-dev/".
inline std::string folder_prefix(const std::string& prefix) {
  return prefix.empty() || prefix.ends_with('/') ? prefix : prefix + '/';
}
inline WaitingText kv_waiting_text() {
  return {"held by ", "not known to have it: ", " more cannot have it: they run no hearsay, or 0.1"};
}
// Reads all entries under a prefix, page by page.
Result<void> each_entry(const ApiClient& client, const std::string& prefix, bool values,
                        const std::function<void(const api::KvEntry&)>& take);
class KvCopy {
 public:
  // Call when a stream begins, which sends all entries again.
  void begin();
  // Applies an event, and calls `on_change` with each new change, deletions included.
  void take(const http::Client::Event& event, const std::function<void(const api::KvEntry&)>& on_change);

  std::uint64_t stream() const { return stream_; }
  // The copy is complete, as of one moment.
  bool is_current() const { return current_; }

 private:
  struct Entry {
    std::string version;
    std::uint64_t stream = 0;
  };
  bool current_ = false;
  std::uint64_t stream_ = 0;
  std::map<std::string, Entry> entries_;
};

}  // namespace hearsay::cli
