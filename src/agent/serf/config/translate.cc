#include "agent/serf/config/translate.h"

#include <algorithm>
#include <chrono>
#include <span>

#include "agent/serf/config/event_handlers.h"
#include "agent/serf/config/files.h"
#include "base/ascii.h"
#include "base/duration_text.h"
#include "hearsay/address.h"

namespace hearsay::agent {
namespace {

constexpr const char* kSerfDefault = "Serf's default";

// Serf's key, and ours.
using KeyPair = std::pair<std::string_view, std::string_view>;

constexpr KeyPair kSameValues[] = {
    {"node_name", "name"},
    {"profile", "profile"},
    {"tags", "tags"},
    {"tags_file", "tags_file"},
    {"encrypt_key", "encrypt"},
    {"keyring_file", "keyring_file"},
    {"rpc_auth", "serf_rpc_auth"},
    {"start_join", "join"},
    {"retry_join", "join"},
    {"replay_on_join", "events.replay"},
    {"snapshot_path", "serf_snapshot"},
    {"rejoin_after_leave", "rejoin_after_leave"},
    {"leave_on_terminate", "leave_on_terminate"},
    {"enable_compression", "compression"},
    {"discover", "discover"},
    {"interface", "discover_interface"},
    {"mdns.interface", "discover_interface"},
    {"enable_syslog", "syslog"},
    {"syslog_facility", "syslog_facility"},
};

constexpr KeyPair kOppositeValues[] = {
    {"disable_coordinates", "coordinates"},
    {"skip_leave_on_interrupt", "leave_on_interrupt"},
    {"mdns.disable_ipv4", "discover_ipv4"},
    {"mdns.disable_ipv6", "discover_ipv6"},
};

struct NotTakenOver {
  std::string_view key;
  std::string_view instead;
  std::int64_t serf_default = 0;  // this value needs no word
};

constexpr std::string_view kScrapeInstead =
    "no metrics are sent: let a collector read /metrics of the HTTP interface";
constexpr NotTakenOver kNotTakenOver[] = {
    {"statsd_addr", kScrapeInstead},
    {"statsite_addr", kScrapeInstead},
    {"retry_max_attempts",
     "the agent looks for its peers until they answer, and does not end: /v1/ready of the HTTP interface says "
     "whether "
     "it has joined"},
    {"protocol", "the agent speaks Serf's present protocol: remove the key", 5},
    {"query_size_limit",
     "queries to Serf agents have at most 1024 bytes, those among hearsay agents 256 KiB: replace the agents that "
     "need more",
     1024},
    {"query_response_size_limit",
     "answers to Serf agents have at most 1024 bytes, those among hearsay agents 256 KiB: replace the agents that "
     "need more",
     1024},
    {"user_event_size_limit", "events may have 64 KiB: events.bytes_max changes that, on all hearsay agents alike",
     512},
    {"validate_node_names", "any name of up to 128 bytes is accepted: an [[admit]] rule can refuse names"},
};

// In Go, ":7373" means all addresses.
std::string with_serf_host(const std::string& address) {
  return address.starts_with(':') && address.rfind(':') == 0 ? "0.0.0.0" + address : address;
}

std::string serf_address(const std::string& host, std::uint16_t port) {
  return (host.contains(':') ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

class SerfTranslator {
 public:
  explicit SerfTranslator(SerfFiles files) : values_(std::move(files.values)) {
    out_.written = std::move(files.written);
  }

  FromSerf translate() {
    give_defaults();
    for (const auto& [theirs, ours] : kSameValues) {
      for (const Given& from : all(theirs)) give(from, ours, from.value);
    }
    for (const auto& [theirs, ours] : kOppositeValues) {
      if (const Given* from = find(theirs)) give(*from, ours, false);
    }
    if (const Given* from = find("role")) give(*from, "tags", Tags{{"role", text(*from)}});
    if (const Given* from = find("disable_name_resolution")) give(*from, "name_conflict", std::string("warn"));
    // We never write the snapshot, so what Serf would keep there needs a place of its own.
    if (const Given* from = find("snapshot_path")) give(*from, "data_dir", text(*from) + ".hearsay");
    give_addresses();
    give_log_level();
    give_durations();
    for (const Given& from : all("event_handlers")) give_handlers(from);
    list_the_rest();
    return std::move(out_);
  }

 private:
  std::span<const Given> all(std::string_view key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? std::span<const Given>() : std::span<const Given>(found->second);
  }
  const Given* find(std::string_view key) const { return all(key).empty() ? nullptr : &all(key).back(); }
  static const std::string& text(const Given& given) { return std::get<std::string>(given.value); }
  static Duration length(const Given& given) {
    return base::parse_duration(text(given)).value_or(Duration::zero());
  }

  void give(const Given& from, std::string_view key, decltype(Given::value) value) {
    out_.serf_keys[{from.where, std::string(key)}] = from.key;
    out_.written.given.push_back({std::string(key), from.where, std::move(value)});
  }

  void note_not_applied(const Given& from, std::string_view what) {
    out_.not_taken_over.push_back(from.where + ": " + from.key + " is not applied: " + std::string(what));
  }

  void give_defaults() {
    for (const auto& [key, value] : {KeyPair{"serf_rpc", "127.0.0.1:7373"}, KeyPair{"name_conflict", "stop"},
                                     KeyPair{"serf.forget_after", "24h"}, KeyPair{"syslog_tag", "serf"}})
      out_.written.given.push_back({std::string(key), kSerfDefault, std::string(value)});
  }

  void give_addresses() {
    if (const Given* from = find("rpc_addr")) give(*from, "serf_rpc", with_serf_host(text(*from)));
    if (const Given* from = find("advertise")) {
      // Without a port, Serf advertises its default one, and we the bound one.
      const auto parts = split_host_port(text(*from), kGossipPort);
      give(*from, "advertise", parts ? serf_address(parts->host, parts->port) : text(*from));
    }
    const Given* bind = find("bind");
    const Given* interface = find("interface");
    const std::string address = bind == nullptr ? "0.0.0.0" : with_serf_host(text(*bind));
    const auto parts = split_host_port(address, kGossipPort);
    if (interface != nullptr && parts && parts->host == "0.0.0.0") {
      give(*interface, "bind", serf_address(text(*interface), parts->port));
    } else if (bind != nullptr) {
      give(*bind, "bind", address);
    }
  }

  void give_log_level() {
    const Given* from = find("log_level");
    if (from == nullptr) return;
    std::string level = base::lower_case(text(*from));
    for (const auto& [theirs, ours] :
         {KeyPair{"trace", "debug"}, KeyPair{"warn", "warning"}, KeyPair{"err", "error"}}) {
      if (level == theirs) level = ours;
    }
    give(*from, "log_level", level);
  }

  // Serf accepts any duration, so one outside our range must not keep the agent from starting.
  void give_duration(const Given* from, std::string_view key, Duration most) {
    if (from == nullptr) return;
    const Duration taken = std::clamp<Duration>(length(*from), std::chrono::seconds(1), most);
    if (taken != length(*from))
      note_not_applied(*from, std::string(key) + " is " + base::duration_text(taken) + " instead");
    give(*from, key, base::duration_text(taken));
  }

  void give_durations() {
    constexpr std::chrono::hours kHour{1};
    constexpr std::chrono::hours kYear{24 * 365};
    give_duration(find("broadcast_timeout"), "serf.broadcast_timeout", kHour);
    give_duration(find("reconnect_timeout"), "serf.forget_after", kYear);
    give_duration(find("tombstone_timeout"), "serf.tombstone_timeout", kYear);
    const Given* shorter = find("reconnect_interval");
    const Given* other = find("retry_interval");
    if (shorter == nullptr || (other != nullptr && length(*other) < length(*shorter))) std::swap(shorter, other);
    give_duration(shorter, "contact.reconnect_interval", kHour);
    if (other != nullptr && length(*other) != length(*shorter)) {
      note_not_applied(
          *other, "contact.reconnect_interval is for peers to join and for failed members, and has the shorter " +
                      shorter->key);
    }
  }

  void give_handlers(const Given& from) {
    for (const std::string& line : std::get<std::vector<std::string>>(from.value)) {
      auto handler = read_serf_handler(line);
      if (!handler) {
        out_.written.errors.push_back({from.where, from.key, handler.error().cause, handler.error().cure});
        continue;
      }
      for (const std::string& filter : handler->patterns) {
        out_.not_taken_over.push_back(from.where + ": the filter " + filter +
                                      " is a pattern here, and was a plain name for Serf: let the script check the "
                                      "name if it must not run for others");
      }
      give(from, "on", std::move(handler->tables));
    }
  }

  void list_the_rest() {
    for (const NotTakenOver& ignored : kNotTakenOver) {
      const Given* from = find(ignored.key);
      if (from == nullptr) continue;
      const auto* number = std::get_if<std::int64_t>(&from->value);
      if (number == nullptr || *number != ignored.serf_default) note_not_applied(*from, ignored.instead);
    }
  }

  const decltype(SerfFiles::values) values_;
  FromSerf out_;
};

// Whether a later setting takes the place of an earlier one, and is not added to it.
bool replaces_serf_setting(const Given& later, std::string_view earlier) {
  if (earlier == "join" || earlier == "tags" || earlier == "on") return false;
  if (later.key == earlier) return true;
  // An empty value must not switch the encryption off by the way.
  const auto* text = std::get_if<std::string>(&later.value);
  const auto has_keys = [](std::string_view key) { return key == "encrypt" || key == "keyring_file"; };
  return has_keys(earlier) && has_keys(later.key) && text != nullptr && !text->empty();
}

}  // namespace

FromSerf translate_serf_config(const std::vector<std::string>& paths, const std::vector<Given>& later) {
  FromSerf out = SerfTranslator(read_serf_files(paths)).translate();
  std::erase_if(out.written.given, [&](const Given& given) {
    return std::ranges::any_of(later, [&](const Given& newer) { return replaces_serf_setting(newer, given.key); });
  });
  return out;
}

}  // namespace hearsay::agent
