#include "cli/kv/copy.h"

#include <unistd.h>

#include <boost/json/value.hpp>

#include "base/base64.h"
#include "cli/client/api_client.h"
#include "hearsay/bytes.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {

std::string value_of(const boost::json::value& entry) {
  if (!at(entry, "base64").is_string()) return text_at(entry, "value");
  const auto bytes = base::from_base64(text_at(entry, "base64"));
  return bytes ? std::string(as_text(*bytes)) : std::string();
}

void print_value(Terminal& terminal, std::string_view value) {
  if (::isatty(STDOUT_FILENO) == 0) return terminal.out(std::string(value));
  while (!value.empty()) {
    const std::size_t end = std::min(value.find('\n'), value.size());
    terminal.out(printable(value.substr(0, end)) + "\n");
    value.remove_prefix(std::min(end + 1, value.size()));
  }
}

std::string short_value(const boost::json::value& entry) {
  constexpr std::size_t kShownColumns = 40;
  if (at(entry, "base64").is_string()) return "(" + std::to_string(value_of(entry).size()) + " bytes, no text)";
  const std::string value = text_at(entry, "value");
  std::string line = printable(value.substr(0, std::min(value.find('\n'), std::size_t{4} * kShownColumns)));
  bool cut = line.size() < value.size() && value.find('\n') != value.size() - 1;
  while (console::columns_of(line) > kShownColumns) {
    line.pop_back();
    while (!line.empty() && (static_cast<unsigned char>(line.back()) & 0xc0) == 0x80) line.pop_back();
    cut = true;
  }
  return line + (cut ? "..." : "");
}

std::string second_of(const boost::json::value& entry, std::string_view field) {
  std::string time = text_at(entry, field).substr(0, 19);
  if (time.size() > 10) time[10] = ' ';
  return printable(time);
}

Result<void> each_entry(const ApiClient& client, const std::string& prefix, bool values,
                        const std::function<void(const boost::json::value&)>& take) {
  const std::string target = "/v1/kv?prefix=" + http::percent_encode(prefix) +
                             "&most=1000&values=" + (values ? "true" : "false") + "&after=";
  std::string after;
  for (bool more = true; more;) {
    const auto answer = client.call("GET", target + http::percent_encode(after));
    if (!answer) return Failure(answer.error());
    for (const auto& entry : list_at(*answer, "entries")) {
      take(entry);
      after = text_at(entry, "key");
    }
    more = at(*answer, "more").is_bool() && at(*answer, "more").get_bool();
  }
  return {};
}

std::string watch_target(const std::string& prefix) {
  return "/v1/kv?watch=true&prefix=" + http::percent_encode(prefix);
}

void KvCopy::begin() {
  ++stream_;
  current_ = false;
}

void KvCopy::take(const http::Client::Event& event, const std::function<void(const boost::json::value&)>& tell) {
  if (event.name == "current") {
    // An entry that this stream has not sent was deleted while there was no connection.
    for (auto entry = entries_.begin(); entry != entries_.end();) {
      if (entry->second.stream == stream_) {
        ++entry;
        continue;
      }
      const boost::json::object gone{{"key", entry->first}, {"deleted", true}};
      entry = entries_.erase(entry);
      tell(gone);
    }
    current_ = true;
    return;
  }
  const auto change = event.name == "change" ? http::parse_json(event.data) : fail(Errc::refused, "");
  if (!change) return;
  current_ = false;
  const std::string key = text_at(*change, "key");
  if (at(*change, "deleted").is_bool()) {
    if (entries_.erase(key) > 0) tell(*change);
    return;
  }
  Entry& entry = entries_[key];
  entry.stream = stream_;
  const std::string version = text_at(*change, "version");
  if (entry.version == version) return;
  entry.version = version;
  tell(*change);
}

}  // namespace hearsay::cli
