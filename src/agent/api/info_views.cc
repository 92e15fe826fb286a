#include "agent/api/info_views.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <string_view>
#include <vector>

#include "agent/api/cause.h"
#include "agent/api/views.h"
#include "api/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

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

json::object number_fields(const std::vector<Number>& numbers) {
  json::object out;
  for (const Number& number : numbers) out[number.field] = number.value;
  return out;
}

std::uint64_t streams_refused(const NodeInfo& info) {
  return info.counters.values[static_cast<std::size_t>(Count::dropped_stream_limit)];
}

api::HeartbeatFigures heartbeat_figures(const HeartbeatInfo& info) {
  api::HeartbeatFigures out{info.heartbeat, whole_ms(info.age_of_news), info.highest_phi, info.highest_phi_member};
  for (const WatchedMember& member : info.watched)
    out.watched.emplace_back(heartbeat_view(member.seen)).member = member.name;
  return out;
}

api::NodeFigures node_view(const NodeInfo& info, Now now) {
  auto out = api::from_json<api::NodeFigures>(number_fields(numbers_of(info)));
  out.family = name_of(info.heartbeat ? Family::heartbeat : Family::swim);
  out.links = list_view(info.links, &link_view, now);
  for (const NameConflict& conflict : info.conflicts)
    out.conflicts.push_back({conflict.name, claims_view(conflict)});
  for (const ServiceReport& service : info.services) out.other.fields[service.kind()] = fields_of(service);
  if (info.heartbeat) out.heartbeat = heartbeat_figures(*info.heartbeat);
  out.catch_ups = list_view(info.catch_ups, &catch_up_view);
  if (info.cut_off)
    out.cut_off = {time_view(info.cut_off->since, now), info.cut_off->lost, cut_off_text(*info.cut_off, now)};
  out.has_left = info.has_left;
  out.defunct = info.defunct;
  return out;
}

api::RefusedNode refusal_view(const Refusal& refusal, Now now) {
  api::RefusedNode out{refusal.name, to_string(refusal.address), refusal.reason, refusal.count};
  out.last = time_view(refusal.last, now);
  out.last_age_ms = age_view(refusal.last, now);
  if (refusal.heard_from.valid()) out.heard_from = to_string(refusal.heard_from);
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

api::Info info_view(const api::AgentFacts& facts, const Figures& figures) {
  const auto& [info, sockets, http, now] = figures;
  const auto count = [&](Status status) { return figures.node.members[static_cast<std::size_t>(status)]; };
  api::Info out{member_view(info.self, now), facts};
  out.agent.advertise_addr = to_string(info.self.address);
  out.agent.encrypted = info.encrypted;
  out.members = {count(Status::alive), count(Status::suspect), count(Status::leaving), count(Status::left),
                 count(Status::failed)};
  out.node = node_view(info, now);
  out.refused = list_view(info.refusals, &refusal_view, now);
  for (std::size_t i = 0; i < kCounts; ++i) out.counters[name_of(static_cast<Count>(i))] = info.counters.values[i];
#define HEARSAY_SOCKET_COUNTER(name, help) out.sockets[#name] = sockets.name;
  HEARSAY_SOCKET_COUNTERS(HEARSAY_SOCKET_COUNTER)
#undef HEARSAY_SOCKET_COUNTER
  out.sockets["streams_refused"] = streams_refused(info);
  out.http = api::from_json<api::HttpFigures>(number_fields(numbers_of(http)));
  return out;
}

std::string metrics_text(std::string_view version, WallTime started, const Figures& figures) {
  const auto& [info, sockets, http, now] = figures;
  Metrics out;
  out.head("build_info", "1, with the version as its label");
  out.sample("build_info{version=\"" + std::string(version) + "\"}", 1);
  out.head("members", "members by status, as this node sees them");
  for (const Status status : kStatuses) {
    out.sample(std::string("members{status=\"") + name_of(status) + "\"}",
               info.members[static_cast<std::size_t>(status)]);
  }
  out.head("limit_used", "how much of a limit is used, by its name");
  for (const LimitUse& limit : info.limits)
    out.sample("limit_used{name=\"" + std::string(limit.name) + "\"}", limit.used);
  out.head("limit_max", "the limit itself, by its name");
  for (const LimitUse& limit : info.limits)
    out.sample("limit_max{name=\"" + std::string(limit.name) + "\"}", limit.most);
  out.add(numbers_of(info));
  out.add("cut_off", "1: most members failed within a minute; perhaps it is this node that is cut off",
          info.cut_off ? 1u : 0u);
  for (const ServiceReport& service : info.services) {
    MetricFields fields(service.kind(), out);
    service.fields(fields);
  }
  out.add("incarnation", "this node's incarnation", info.self.incarnation.value);
  const auto up = std::max(Duration::zero(), now.wall - started);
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
