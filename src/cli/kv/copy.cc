#include "cli/kv/copy.h"

#include <unistd.h>

#include "api/bytes.h"
#include "cli/client/api_client.h"
#include "hearsay/bytes.h"
#include "http/message.h"

namespace hearsay::cli {

std::string value_of(const api::KvValue& entry) {
  auto bytes = api::bytes_of(entry);
  return bytes ? *std::move(bytes) : std::string();
}

void print_value(Terminal& terminal, std::string_view value) {
  if (::isatty(STDOUT_FILENO) == 0) return terminal.out(std::string(value));
  while (!value.empty()) {
    const std::size_t end = std::min(value.find('\n'), value.size());
    terminal.out(printable(value.substr(0, end)) + "\n");
    value.remove_prefix(std::min(end + 1, value.size()));
  }
}

std::string short_value(const api::KvValue& entry) {
  constexpr std::size_t kShownColumns = 40;
  if (entry.base64) return "(" + std::to_string(value_of(entry).size()) + " bytes, no text)";
  const std::string value = value_of(entry);
  std::string line = printable(value.substr(0, std::min(value.find('\n'), std::size_t{4} * kShownColumns)));
  bool cut = line.size() < value.size() && value.find('\n') != value.size() - 1;
  while (console::columns_of(line) > kShownColumns) {
    line.pop_back();
    while (!line.empty() && (static_cast<unsigned char>(line.back()) & 0xc0) == 0x80) line.pop_back();
    cut = true;
  }
  return line + (cut ? "..." : "");
}

std::string second_of(const std::string& exact) {
  std::string time = exact.substr(0, 19);
  if (time.size() > 10) time[10] = ' ';
  return printable(time);
}

Result<void> each_entry(const ApiClient& client, const std::string& prefix, bool values,
                        const std::function<void(const api::KvEntry&)>& take) {
  std::string after;
  for (bool more = true; more;) {
    const auto answer =
        client.call(api::kListKv, {.prefix = prefix, .after = after, .most = 1000, .values = values});
    if (!answer) return Failure(answer.error());
    for (const auto& entry : answer->entries) {
      take(entry);
      after = entry.key;
    }
    more = answer->more;
  }
  return {};
}

void KvCopy::begin() {
  ++stream_;
  current_ = false;
}

void KvCopy::take(const http::Client::Event& event, const std::function<void(const api::KvEntry&)>& on_change) {
  if (event.name == "current") {
    // An entry that this stream has not sent was deleted while there was no connection.
    for (auto entry = entries_.begin(); entry != entries_.end();) {
      if (entry->second.stream == stream_) {
        ++entry;
        continue;
      }
      const api::KvEntry gone{.key = entry->first, .deleted = true};
      entry = entries_.erase(entry);
      on_change(gone);
    }
    current_ = true;
    return;
  }
  if (event.name != "change") return;
  const auto change = api::parse<api::KvEntry>(event.data);
  current_ = false;
  const std::string& key = change.key;
  if (change.deleted) {
    if (entries_.erase(key) > 0) on_change(change);
    return;
  }
  Entry& entry = entries_[key];
  entry.stream = stream_;
  const std::string& version = change.stamp.version;
  if (entry.version == version) return;
  entry.version = version;
  on_change(change);
}

}  // namespace hearsay::cli
