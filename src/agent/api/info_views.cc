#include "agent/api/info_views.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <string_view>
#include <vector>

#include "agent/api/cause.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;
using http::clean_text;

constexpr std::array kStatuses{Status::alive, Status::suspect, Status::leaving, Status::left, Status::failed};

// A number for both the API and the metrics.
struct Number {
  const char* field;   // name in the JSON object
  const char* metric;  // without "hearsay_"; null: not a metric
  const char* help;
  std::uint64_t value;
};
const char* type_of(std::string_view metric) { return metric.ends_with("_total") ? "counter" : "gauge"; }

// The fields of "node" in the API.
std::vector<Number> numbers_of(const NodeInfo& info) {
  return {
      {"local_health", "local_health", "0 is healthy; higher means that this node is slow itself",
       info.local_health},
      {"lamport", "lamport_time", "the Lamport clock", info.lamport.value},
      {"rumors_queued", "rumors_queued", "rumors waiting to be sent", info.rumors_queued},
      {"rumor_bytes_queued", "rumor_bytes_queued", "bytes of rumors waiting to be sent", info.rumor_bytes_queued},
      {"suspicions_running", "suspicions_running", "suspects whose timer runs", info.suspicions_running},
      {"streams_open", "streams_open", "open gossip streams", info.streams_open},
      {"relays_pending", "relays_pending", "pings for others that wait for their answer", info.relays_pending},
      {"intents_kept", "intents_kept", "intents about members that are not known yet", info.intents_kept},
      {"lifelines", "lifelines", "members that this one watches, to hear at once when they end", info.lifelines},
      {"watchers", "watchers", "members that watch this one", info.watchers},
  };
}

// The fields of "http" in the API.
std::vector<Number> numbers_of(const http::ServerCounters& http) {
  return {
      {"connections", nullptr, "", http.connections},
      {"connections_open", "http_connections_open", "open HTTP connections", http.connections_open},
      {"connections_refused", "http_connections_refused_total", "HTTP connections over the cap",
       http.connections_refused},
      {"accept_errors", "http_accept_errors_total", "times that no HTTP connection could be accepted",
       http.accept_errors},
      {"handshakes_failed", "http_handshakes_failed_total",
       "TLS handshakes that failed, mostly because the client refused the certificate", http.handshakes_failed},
      {"requests", "http_requests_total", "HTTP requests", http.requests},
      {"requests_refused", "http_requests_refused_total",
       "HTTP requests refused as malformed, too large or foreign", http.requests_refused},
      {"timeouts", "http_timeouts_total", "HTTP clients that were too slow", http.timeouts},
      {"streams_open", "http_streams_open", "open event streams", http.streams_open},
      {"events_dropped", "http_events_dropped_total", "events not sent because their reader was too slow",
       http.events_dropped},
  };
}

void put(json::object& out, const std::vector<Number>& numbers) {
  for (const Number& number : numbers) out[number.field] = number.value;
}

std::uint64_t streams_refused(const NodeInfo& info) {
  return info.counters.values[static_cast<std::size_t>(Count::dropped_stream_limit)];
}

json::object agent_view(const AgentFacts& facts, const NodeInfo& info) {
  return {{"version", facts.version},
          {"gossip_addr", facts.bound},
          {"advertise_addr", to_string(info.self.address)},
          {"http_addr", facts.http},
          {"https_addr", facts.https},
          {"http_socket", facts.http_socket},
          {"data_dir", facts.data_dir},
          {"label", clean_text(facts.label)},
          {"profile", facts.profile},
          {"encrypted", info.encrypted},
          {"started", time_text(facts.started)}};
}

json::object heartbeat_info_view(const HeartbeatInfo& heartbeat) {
  json::array watched;
  for (const WatchedMember& member : heartbeat.watched) {
    json::object one = heartbeat_view(member.seen);
    one["member"] = clean_text(member.name);
    watched.push_back(std::move(one));
  }
  return {{"heartbeat", heartbeat.heartbeat},
          {"age_of_news_ms", heartbeat.age_of_news / std::chrono::milliseconds(1)},
          {"highest_phi", heartbeat.highest_phi},
          {"highest_phi_member", clean_text(heartbeat.highest_phi_member)},
          {"watched", std::move(watched)}};
}

json::object node_view(const NodeInfo& info, Now now) {
  json::object out;
  out["family"] = name_of(info.heartbeat ? Family::heartbeat : Family::swim);
  put(out, numbers_of(info));
  json::array links;
  for (const Link& link : info.links) links.push_back(link_view(link, now));
  out["links"] = std::move(links);
  json::array conflicts;
  for (const NameConflict& conflict : info.conflicts) conflicts.push_back(conflict_view(conflict));
  out["conflicts"] = std::move(conflicts);
  for (const ServiceReport& service : info.services) {
    json::object own;
    add_fields(service, own);
    out[text_view(service.kind())] = std::move(own);
  }
  if (info.heartbeat) out["heartbeat"] = heartbeat_info_view(*info.heartbeat);
  json::array catch_ups;
  for (const CatchUp& catch_up : info.catch_ups) catch_ups.push_back(catch_up_view(catch_up));
  out["catch_ups"] = std::move(catch_ups);
  out["cut_off"] = info.cut_off ? json::object{{"since", time_view(info.cut_off->since, now)},
                                               {"lost", info.cut_off->lost},
                                               {"line", cut_off_text(*info.cut_off, now)}}
                                : json::value();
  out["has_left"] = info.has_left;
  out["defunct"] = info.defunct;
  return out;
}

json::array refusals_view(const std::vector<Refusal>& refusals, Now now) {
  json::array out;
  for (const Refusal& refusal : refusals) {
    json::object one{{"name", clean_text(refusal.name)},     {"addr", to_string(refusal.address)},
                     {"reason", clean_text(refusal.reason)}, {"count", refusal.count},
                     {"last", time_view(refusal.last, now)}, {"last_age_ms", age_view(refusal.last, now)}};
    if (refusal.heard_from.valid()) one["heard_from"] = to_string(refusal.heard_from);
    out.push_back(std::move(one));
  }
  return out;
}

json::object sockets_view(const SocketCounters& sockets, const NodeInfo& info) {
  json::object out;
#define HEARSAY_SOCKET_COUNTER(name, help) out[#name] = sockets.name;
  HEARSAY_SOCKET_COUNTERS(HEARSAY_SOCKET_COUNTER)
#undef HEARSAY_SOCKET_COUNTER
  out["streams_refused"] = streams_refused(info);
  return out;
}

// Writes metrics, one per line.
class Metrics {
 public:
  void head(const std::string& name, std::string_view help) {
    text_ += "# HELP hearsay_" + name + " " + std::string(help) + "\n# TYPE hearsay_" + name + " " + type_of(name) +
             "\n";
  }
  void sample(const std::string& name, std::uint64_t value) {
    text_ += "hearsay_" + name + " " + std::to_string(value) + "\n";
  }
  void add(const std::string& name, std::string_view help, std::uint64_t value) {
    head(name, help);
    sample(name, value);
  }
  void add(const std::vector<Number>& numbers) {
    for (const Number& number : numbers) {
      if (number.metric != nullptr) add(number.metric, number.help, number.value);
    }
  }
  std::string take() { return std::move(text_); }

 private:
  std::string text_;
};

// Writes the figures of a service as metrics, such as hearsay_state_version.
class MetricFields final : public Fields {
 public:
  MetricFields(std::string_view service, Metrics& metrics) : service_(service), metrics_(metrics) {}
  void number(std::string_view name, std::uint64_t value, std::string_view help) override {
    if (!help.empty()) metrics_.add(service_ + "_" + std::string(name), help, value);
  }
  void flag(std::string_view /*name*/, bool /*value*/) override {}
  void text(std::string_view /*name*/, std::string_view /*value*/) override {}
  void list(std::string_view /*name*/, const std::vector<std::string>& /*values*/) override {}

 private:
  std::string service_;
  Metrics& metrics_;
};

}  // namespace

json::object counters_view(const Counters& counters) {
  json::object out;
  for (std::size_t i = 0; i < kCounts; ++i) out[name_of(static_cast<Count>(i))] = counters.values[i];
  return out;
}

json::object health_view(const NodeInfo& info, Now now) {
  json::object out{{"status", info.defunct    ? "defunct"
                              : info.has_left ? "left"
                                              : name_of(info.self.status)},
                   {"local_health", info.local_health}};
  if (info.cut_off) out["why"] = cut_off_text(*info.cut_off, now);
  return out;
}

json::object info_view(const AgentFacts& facts, const Figures& figures) {
  const auto& [info, sockets, http, now] = figures;
  json::object members;
  for (const Status status : kStatuses) members[name_of(status)] = info.members[static_cast<std::size_t>(status)];
  json::object server;
  put(server, numbers_of(http));
  return {{"self", member_view(info.self, now)},
          {"agent", agent_view(facts, info)},
          {"members", std::move(members)},
          {"node", node_view(info, now)},
          {"refused", refusals_view(info.refusals, now)},
          {"counters", counters_view(info.counters)},
          {"sockets", sockets_view(sockets, info)},
          {"http", std::move(server)}};
}

std::string metrics_text(const AgentFacts& facts, const Figures& figures) {
  const auto& [info, sockets, http, now] = figures;
  Metrics out;
  out.head("build_info", "1, with the version as its label");
  out.sample("build_info{version=\"" + facts.version + "\"}", 1);
  out.head("members", "members by status, as this node sees them");
  for (const Status status : kStatuses) {
    out.sample(std::string("members{status=\"") + name_of(status) + "\"}",
               info.members[static_cast<std::size_t>(status)]);
  }
  out.add(numbers_of(info));
  out.add("cut_off", "1: most members failed within a minute; perhaps it is this node that is cut off",
          info.cut_off ? 1u : 0u);
  for (const ServiceReport& service : info.services) {
    MetricFields fields(service.kind(), out);
    service.fields(fields);
  }
  out.add("incarnation", "this node's incarnation", info.self.incarnation.value);
  const auto up = std::max(Duration::zero(), now.wall - facts.started);
  out.add("uptime_seconds", "since the agent started",
          static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(up).count()));
  for (std::size_t i = 0; i < kCounts; ++i) {
    const auto count = static_cast<Count>(i);
    out.add(std::string(name_of(count)) + "_total", help_of(count), info.counters.values[i]);
  }
#define HEARSAY_SOCKET_COUNTER(name, help) out.add("socket_" #name "_total", help, sockets.name);
  HEARSAY_SOCKET_COUNTERS(HEARSAY_SOCKET_COUNTER)
#undef HEARSAY_SOCKET_COUNTER
  out.add(numbers_of(http));
  // Names that hearsay 0.1 used.
  out.add("states_known", "the same as hearsay_state_members", info.states_known);
  out.add("socket_streams_refused_total", "the same as hearsay_dropped_stream_limit_total", streams_refused(info));
  return out.take();
}

}  // namespace hearsay::agent
