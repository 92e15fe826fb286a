#include "agent/settings.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

#include "agent/admission_settings.h"
#include "agent/handlers/read.h"
#include "agent/leader/read.h"
#include "agent/serf_config/settings.h"
#include "agent/service_settings.h"
#include "agent/setting_kinds.h"
#include "agent/text.h"
#include "base/base64.h"
#include "hearsay/state.h"
#include "hearsay/state_values.h"
#include "runtime/net/interfaces.h"

namespace hearsay::agent {
namespace {

constexpr std::string_view kPlace =
    "an IP address, an interface or a host name, with or without port, such as \"10.0.0.1:7946\" or \"eth0\"";

Read read_place(const Given& given, std::uint16_t port, net::Place& out) {
  const auto* word = std::get_if<std::string>(&given.value);
  if (word == nullptr) return not_a(given, kPlace);
  auto place = net::find_place(*word, port);
  if (!place) {
    const net::NoPlace& error = place.error();
    return Complaint{error.cause, "write " + std::string(kPlace) + (error.cure.empty() ? "" : "; ") + error.cure,
                     error.may_come};
  }
  out = *std::move(place);
  return std::nullopt;
}

// An address that may be missing, such as that of a server that can be switched off.
template <class Get>
Setting optional_place(std::string_view key, std::uint16_t port, Get get) {
  return {key, "an address like that of bind, or \"\" for off",
          [=](AgentConfig& c, const Given& given) -> Read {
            const auto* word = std::get_if<std::string>(&given.value);
            if (word != nullptr && word->empty()) {
              get(c).reset();
              return std::nullopt;
            }
            net::Place place;
            auto complaint = read_place(given, port, place);
            if (!complaint) get(c) = place.address;
            return complaint;
          },
          [=](const AgentConfig& c) { return toml_text(get(c) ? to_string(*get(c)) : ""); }};
}

// Accepts a table, or one entry of it: --set state.keys=rack=7, repeatable.
std::optional<Tags> texts_of(const Given& given) {
  if (const auto* table = std::get_if<Tags>(&given.value)) return *table;
  const auto* line = std::get_if<std::string>(&given.value);
  if (line != nullptr && line->starts_with('{')) return read_written_table(*line);
  const std::size_t equals = line == nullptr ? std::string::npos : line->find('=');
  if (equals == std::string::npos || equals == 0) return std::nullopt;
  return Tags{{line->substr(0, equals), line->substr(equals + 1)}};
}

Read read_tags(AgentConfig& config, const Given& given) {
  Tags tags;
  if (const auto line = texts_of(given)) {
    tags = *line;
  } else if (const auto* pairs = std::get_if<std::vector<std::string>>(&given.value)) {
    for (const auto& pair : *pairs) {
      const std::size_t equals = pair.find('=');
      if (equals == std::string::npos || equals == 0) {
        return Complaint{"\"" + pair + "\" is not of the form key=value", "write for example role=web"};
      }
      tags[pair.substr(0, equals)] = pair.substr(equals + 1);
    }
  } else {
    return not_a(given, kTableOfTexts);
  }
  for (auto& [key, value] : tags) config.node.tags[key] = std::move(value);
  return std::nullopt;
}

// Checks the entries here, where the line is known, and not when they are published.
Read read_state_keys(AgentConfig& config, const Given& given) {
  const auto texts = texts_of(given);
  if (!texts) return not_a(given, kTableOfTexts);
  for (const auto& [key, value] : *texts) {
    auto fault = fault_of(StateWrite{key, value, {}, {}});
    if (!fault) fault = fault_of_value(key, value);
    if (fault) return Complaint{fault->cause, fault->cure};
    config.state_keys[key] = value;
  }
  return std::nullopt;
}

std::string show_texts(const Tags& texts) {
  std::string out = "{";
  for (const auto& [key, value] : texts)
    out += (out.size() > 1 ? ", " : " ") + toml_text(key) + " = " + toml_text(value);
  return out + (out.size() > 1 ? " }" : "}");
}

Read read_signers(AgentConfig& config, const Given& given) {
  const auto texts = texts_of(given);
  if (!texts) return not_a(given, kTableOfTexts);
  for (const auto& [prefix, keys] : *texts) {
    KvSigners signers{prefix, {}};
    std::istringstream words(keys);
    for (std::string key; words >> key;) signers.keys.push_back(key);
    config.node.kv.signers.push_back(std::move(signers));
  }
  return std::nullopt;
}

std::string show_signers(const AgentConfig& config) {
  Tags texts;
  for (const KvSigners& signers : config.node.kv.signers) {
    std::string& keys = texts[signers.prefix];
    for (const std::string& key : signers.keys) keys += (keys.empty() ? "" : " ") + key;
  }
  return show_texts(texts);
}

Read read_key(AgentConfig& config, const Given& given) {
  const auto* word = std::get_if<std::string>(&given.value);
  auto key = word == nullptr ? std::nullopt : base::from_base64(*word);
  // Does not repeat the text, because it is secret.
  if (!key) return Complaint{"the key is not base64", "use the output of `hearsay keygen` as it is"};
  if (key->size() != 16 && key->size() != 24 && key->size() != 32) {
    return Complaint{"the key is " + std::to_string(key->size()) + " bytes long, not 16, 24 or 32",
                     "use the output of `hearsay keygen`"};
  }
  config.node.crypto.keys = {std::move(*key)};
  return std::nullopt;
}

// Keys from a keyring file are not a setting.
std::string given_key(const AgentConfig& config) {
  const auto& keys = config.node.crypto.keys;
  return keys.empty() || !config.keyring_file.empty() ? "" : base::to_base64(keys.front());
}

// A reload applies these keys, and all keys of these tables, with one exception.
constexpr std::string_view kReloaded[] = {"join",
                                          "tags",
                                          "profile",
                                          "log_level",
                                          "leave_on_interrupt",
                                          "leave_on_terminate",
                                          "serf_rpc_auth",
                                          "allow",
                                          "admit",
                                          "on",
                                          "leader",
                                          "service",
                                          "critical_machine_checks",
                                          "tls_cert_file",
                                          "tls_key_file",
                                          "zones.interval",
                                          "zones.timeout",
                                          "files.rate",
                                          "files.bytes_max",
                                          "limits.members_max",
                                          "limits.handlers_max",
                                          "limits.handlers_waiting_max"};
constexpr std::string_view kReloadedTables[] = {"swim.",  "heartbeat.", "serf.",   "contact.",
                                                "crash.", "state.",     "events.", "kv."};
constexpr std::string_view kNotReloaded = "kv.on_disk";

bool is_reloaded(std::string_view key) {
  if (key == kNotReloaded) return false;
  return std::find(std::begin(kReloaded), std::end(kReloaded), key) != std::end(kReloaded) ||
         std::any_of(std::begin(kReloadedTables), std::end(kReloadedTables),
                     [&](std::string_view table) { return key.substr(0, table.size()) == table; });
}

// Where this agent is reached, and by whom.
void add_addresses(std::vector<Setting>& all) {
  all.push_back(text(
      "name", "a name unique in the cluster", [](auto& c) -> auto& { return c.node.name; }));
  all.push_back(
      {"bind", kPlace,
       [](AgentConfig& c, const Given& given) -> Read {
         net::Place place;
         auto complaint = read_place(given, kGossipPort, place);
         if (!complaint) c.bind = place.address;
         return complaint;
       },
       [](const AgentConfig& c) { return c.bind.valid() ? toml_text(to_string(c.bind)) : std::string(); }});
  // Port 0 stands for the bound port, which the host knows later.
  all.push_back({"advertise", kPlace,
                 [](AgentConfig& c, const Given& given) -> Read {
                   net::Place place;
                   auto complaint = read_place(given, 0, place);
                   if (complaint) return complaint;
                   c.node.advertise = place.address;
                   c.advertise_interface = std::move(place.interface);
                   c.advertise_host = std::move(place.host);
                   return std::nullopt;
                 },
                 [](const AgentConfig& c) {
                   const std::string& name =
                       c.advertise_interface.empty() ? c.advertise_host : c.advertise_interface;
                   if (!name.empty()) {
                     const std::string port =
                         c.node.advertise.port == 0 ? "" : ":" + std::to_string(c.node.advertise.port);
                     return toml_text(name + port);
                   }
                   return c.node.advertise.valid() ? toml_text(to_string(c.node.advertise)) : std::string();
                 }});
  all.push_back(optional_place(
      "http", kHttpPort, [](auto& c) -> auto& { return c.http; }));
  all.push_back(optional_place(
      "https", kHttpsPort, [](auto& c) -> auto& { return c.https; }));
  all.push_back(list(
      "http_names", "a list of host names", [](auto& c) -> auto& { return c.http_names; }));
  all.push_back(text(
      "http_socket", "the path of a Unix socket", [](auto& c) -> auto& { return c.http_socket; }));
  all.push_back(text(
      "http_read_token_file", "the path of a file", [](auto& c) -> auto& { return c.http_read_token_file; }));
  all.push_back(text(
      "http_write_token_file", "the path of a file", [](auto& c) -> auto& { return c.http_write_token_file; }));
  all.push_back(text(
      "tls_cert_file", "the path of a file", [](auto& c) -> auto& { return c.tls_cert_file; }));
  all.push_back(text(
      "tls_key_file", "the path of a file", [](auto& c) -> auto& { return c.tls_key_file; }));
  all.push_back(list(
      "join", "a list of peers, such as [\"10.0.0.1:7946\"]", [](auto& c) -> auto& { return c.join; }));
}

// What it keeps, and what the cluster knows of it.
void add_identity(std::vector<Setting>& all) {
  all.push_back(text(
      "data_dir", "the path of a directory", [](auto& c) -> auto& { return c.data_dir; }));
  all.push_back(flag(
      "rejoin", [](auto& c) -> auto& { return c.rejoin; }));
  all.push_back(as_secret({"encrypt", "a key in base64", read_key, {}}, given_key));
  all.push_back(text(
      "keyring_file", "the path of a file", [](auto& c) -> auto& { return c.keyring_file; }));
  all.push_back(choice(
      "name_conflict", "\"refuse\", \"stop\", \"warn\"",
      std::array{ConflictPolicy::refuse, ConflictPolicy::stop, ConflictPolicy::warn},
      [](auto& c) -> auto& { return c.node.name_conflict; }));
  all.push_back(text(
      "cluster", "a text", [](auto& c) -> auto& { return c.node.cluster; }));
  all.push_back(text(
      "zone", "a name such as \"eu-west\"", [](auto& c) -> auto& { return c.node.zone; }));
  all.push_back(text(
      "label", "a text", [](auto& c) -> auto& { return c.node.label; }));
  all.push_back({"tags", kTableOfTexts, read_tags, [](const AgentConfig& c) { return show_texts(c.node.tags); },
                 copies([](auto& c) -> auto& { return c.node.tags; })});
  all.push_back({"allow", "a list of networks, such as [\"10.0.0.0/8\"]", read_allow, show_allow,
                 copies([](auto& c) -> auto& { return c.node.admission.allow; })});
  all.push_back({"admit", "a list of rules", read_rules, show_rules,
                 copies([](auto& c) -> auto& { return c.node.admission.rules; })});
  all.push_back({"on", "a list of handlers", read_handlers, show_handlers,
                 copies([](auto& c) -> auto& { return c.handlers; })});
  all.push_back({"leader", "a list of elections", read_elections, show_elections,
                 copies([](auto& c) -> auto& { return c.elections; })});
}

// Services, and the servers that answer for them.
void add_services(std::vector<Setting>& all) {
  all.push_back({"service", "a list of services", read_services, show_services,
                 copies([](auto& c) -> auto& { return c.services; })});
  all.push_back(critical_machine_checks_setting());
  all.push_back(optional_place(
      "dns", kDnsPort, [](auto& c) -> auto& { return c.dns; }));
  all.push_back(text(
      "dns_domain", "a domain", [](auto& c) -> auto& { return c.dns_domain; }));
  all.push_back(duration(
      "dns_ttl", [](auto& c) -> auto& { return c.dns_ttl; }));
  all.push_back(duration(
      "dns_negative_ttl", [](auto& c) -> auto& { return c.dns_negative_ttl; }));
  all.push_back(flag(
      "dns_only_passing", [](auto& c) -> auto& { return c.dns_only_passing; }));
  all.push_back(optional_place(
      "consul", kConsulPort, [](auto& c) -> auto& { return c.consul; }));
  all.push_back(optional_place(
      "consul_https", kConsulHttpsPort, [](auto& c) -> auto& { return c.consul_https; }));
  all.push_back(optional_place(
      "serf_rpc", kSerfRpcPort, [](auto& c) -> auto& { return c.serf_rpc; }));
  const auto auth = [](auto& c) -> auto& { return c.serf_rpc_auth; };
  all.push_back(as_secret(text("serf_rpc_auth", "a text", auth), auth));
}

// Protocol, profile, log and end of the process.
void add_process(std::vector<Setting>& all) {
  all.push_back(choice(
      "family", "\"swim\", \"heartbeat\"", std::array{Family::swim, Family::heartbeat},
      [](auto& c) -> auto& { return c.node.family; }));
  all.push_back(choice(
      "profile", "\"local\", \"lan\", \"wan\"", std::array{Profile::local, Profile::lan, Profile::wan},
      [](auto& c) -> auto& { return c.profile; }));
  all.push_back(size(
      "packet_bytes", "", 0, [](auto& c) -> auto& { return c.node.packet_bytes; }));
  all.push_back(flag(
      "compression", [](auto& c) -> auto& { return c.node.compression; }));
  all.push_back(flag(
      "coordinates", [](auto& c) -> auto& { return c.node.coordinates; }));
  all.push_back(choice(
      "log_level", "\"debug\", \"info\", \"warning\", \"error\"",
      std::array{LogLevel::debug, LogLevel::info, LogLevel::warning, LogLevel::error},
      [](auto& c) -> auto& { return c.log_level; }));
  all.push_back(choice(
      "log_format", "\"text\", \"json\"", std::array{LogFormat::text, LogFormat::json},
      [](auto& c) -> auto& { return c.log_format; }));
  all.push_back(flag(
      "leave_on_interrupt", [](auto& c) -> auto& { return c.leave_on_interrupt; }));
  all.push_back(flag(
      "leave_on_terminate", [](auto& c) -> auto& { return c.leave_on_terminate; }));
}

void add_swim(std::vector<Setting>& all) {
  all.push_back(duration(
      "swim.probe_interval", [](auto& c) -> auto& { return c.node.swim.probe_interval; }));
  all.push_back(duration(
      "swim.probe_timeout", [](auto& c) -> auto& { return c.node.swim.probe_timeout; }));
  all.push_back(number(
      "swim.indirect_probes", [](auto& c) -> auto& { return c.node.swim.indirect_probes; }));
  all.push_back(flag(
      "swim.stream_probe", [](auto& c) -> auto& { return c.node.swim.stream_probe; }));
  all.push_back(number(
      "swim.suspicion_mult", [](auto& c) -> auto& { return c.node.swim.suspicion_mult; }));
  all.push_back(number(
      "swim.suspicion_max_mult", [](auto& c) -> auto& { return c.node.swim.suspicion_max_mult; }));
  all.push_back(number(
      "swim.health_max", [](auto& c) -> auto& { return c.node.swim.health_max; }));
  all.push_back(duration(
      "swim.gossip_interval", [](auto& c) -> auto& { return c.node.swim.gossip_interval; }));
  all.push_back(number(
      "swim.gossip_fanout", [](auto& c) -> auto& { return c.node.swim.gossip_fanout; }));
  all.push_back(number(
      "swim.retransmit_mult", [](auto& c) -> auto& { return c.node.swim.retransmit_mult; }));
  all.push_back(duration(
      "swim.gossip_to_the_dead", [](auto& c) -> auto& { return c.node.swim.gossip_to_the_dead; }));
  all.push_back(duration(
      "swim.push_pull_interval", [](auto& c) -> auto& { return c.node.swim.push_pull_interval; }));
  all.push_back(duration(
      "swim.stream_timeout", [](auto& c) -> auto& { return c.node.swim.stream_timeout; }));
}

void add_heartbeat(std::vector<Setting>& all) {
  all.push_back(duration(
      "heartbeat.interval", [](auto& c) -> auto& { return c.node.heartbeat.interval; }));
  all.push_back(duration(
      "heartbeat.interval_max", [](auto& c) -> auto& { return c.node.heartbeat.interval_max; }));
  all.push_back(number(
      "heartbeat.fanout", [](auto& c) -> auto& { return c.node.heartbeat.fanout; }));
  all.push_back(choice(
      "heartbeat.mode", "\"push\", \"pull\", \"push-pull\", \"digest\"",
      std::array{ExchangeMode::push, ExchangeMode::pull, ExchangeMode::push_pull, ExchangeMode::digest},
      [](auto& c) -> auto& { return c.node.heartbeat.mode; }));
  all.push_back(size(
      "heartbeat.exchange_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.heartbeat.exchange_bytes_max; }));
  all.push_back(number(
      "heartbeat.expected_members", [](auto& c) -> auto& { return c.node.heartbeat.expected_members; }));
  all.push_back(choice(
      "heartbeat.detector", "\"timeout\", \"phi\"", std::array{DetectorKind::timeout, DetectorKind::phi},
      [](auto& c) -> auto& { return c.node.heartbeat.detector; }));
  all.push_back(duration(
      "heartbeat.suspect_after", [](auto& c) -> auto& { return c.node.heartbeat.suspect_after; }));
  all.push_back(duration(
      "heartbeat.failed_after", [](auto& c) -> auto& { return c.node.heartbeat.failed_after; }));
  all.push_back(choice(
      "heartbeat.phi_distribution", "\"normal\", \"exponential\"",
      std::array{PhiDistribution::normal, PhiDistribution::exponential},
      [](auto& c) -> auto& { return c.node.heartbeat.phi_distribution; }));
  all.push_back(fraction(
      "heartbeat.phi_suspect", [](auto& c) -> auto& { return c.node.heartbeat.phi_suspect; }));
  all.push_back(fraction(
      "heartbeat.phi_failed", [](auto& c) -> auto& { return c.node.heartbeat.phi_failed; }));
  all.push_back(number(
      "heartbeat.phi_window", [](auto& c) -> auto& { return c.node.heartbeat.phi_window; }));
  all.push_back(duration(
      "heartbeat.phi_min_deviation", [](auto& c) -> auto& { return c.node.heartbeat.phi_min_deviation; }));
  all.push_back(duration(
      "heartbeat.phi_pause", [](auto& c) -> auto& { return c.node.heartbeat.phi_pause; }));
  all.push_back(choice(
      "heartbeat.verdict", "\"own\", \"majority\"", std::array{VerdictRule::own, VerdictRule::majority},
      [](auto& c) -> auto& { return c.node.heartbeat.verdict; }));
}

void add_serf(std::vector<Setting>& all) {
  all.push_back(duration(
      "serf.broadcast_timeout", [](auto& c) -> auto& { return c.node.serf.broadcast_timeout; }));
  all.push_back(duration(
      "serf.leave_propagate_delay", [](auto& c) -> auto& { return c.node.serf.leave_propagate_delay; }));
  all.push_back(duration(
      "serf.recent_intent_timeout", [](auto& c) -> auto& { return c.node.serf.recent_intent_timeout; }));
  all.push_back(duration(
      "serf.forget_after", [](auto& c) -> auto& { return c.node.serf.forget_after; }));
  all.push_back(duration(
      "serf.tombstone_timeout", [](auto& c) -> auto& { return c.node.serf.tombstone_timeout; }));
}

void add_contact(std::vector<Setting>& all) {
  all.push_back(duration(
      "contact.reconnect_interval", [](auto& c) -> auto& { return c.node.contact.reconnect_interval; }));
  all.push_back(duration(
      "contact.pause_min", [](auto& c) -> auto& { return c.node.contact.pause_min; }));
}

void add_zones(std::vector<Setting>& all) {
  all.push_back(flag(
      "zones.gateway", [](auto& c) -> auto& { return c.node.zones.gateway; }));
  all.push_back(optional_place(
      "zones.advertise", kGossipPort, [](auto& c) -> auto& { return c.node.zones.advertise; }));
  all.push_back(duration(
      "zones.interval", [](auto& c) -> auto& { return c.node.zones.interval; }));
  all.push_back(duration(
      "zones.timeout", [](auto& c) -> auto& { return c.node.zones.timeout; }));
}

void add_crash(std::vector<Setting>& all) {
  all.push_back(flag(
      "crash.watch", [](auto& c) -> auto& { return c.node.crash.watch; }));
  all.push_back(duration(
      "crash.pause_max", [](auto& c) -> auto& { return c.node.crash.pause_max; }));
  all.push_back(duration(
      "crash.silence_max", [](auto& c) -> auto& { return c.node.crash.silence_max; }));
}

void add_state(std::vector<Setting>& all) {
  all.push_back(duration(
      "state.sync_interval", [](auto& c) -> auto& { return c.node.state.sync_interval; }));
  all.push_back(duration(
      "state.tombstone_age", [](auto& c) -> auto& { return c.node.state.tombstone_age; }));
  all.push_back(size(
      "state.node_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.state.node_bytes_max; }));
  all.push_back(size(
      "state.total_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.state.total_bytes_max; }));
  all.push_back(flag(
      "state.automatic", [](auto& c) -> auto& { return c.state_automatic; }));
  all.push_back(flag(
      "state.load", [](auto& c) -> auto& { return c.state_load; }));
  all.push_back({"state.keys", kTableOfTexts, read_state_keys,
                 [](const AgentConfig& c) { return show_texts(c.state_keys); },
                 copies([](auto& c) -> auto& { return c.state_keys; })});
}

void add_events(std::vector<Setting>& all) {
  all.push_back(size(
      "events.bytes_max", "", 0, [](auto& c) -> auto& { return c.node.events.bytes_max; }));
  all.push_back(duration(
      "events.order_window", [](auto& c) -> auto& { return c.node.events.order_window; }));
  all.push_back(flag(
      "events.replay", [](auto& c) -> auto& { return c.node.events.replay; }));
}

void add_kv(std::vector<Setting>& all) {
  all.push_back(duration(
      "kv.tombstone_age", [](auto& c) -> auto& { return c.node.kv.tombstone_age; }));
  all.push_back(size(
      "kv.bytes_max", "", 0, [](auto& c) -> auto& { return c.node.kv.bytes_max; }));
  all.push_back(choice(
      "kv.repair_by", "\"choice\", \"sketch\", \"tree\"",
      std::array{RepairBy::choice, RepairBy::sketch, RepairBy::tree},
      [](auto& c) -> auto& { return c.node.kv.repair_by; }));
  all.push_back({"kv.signers", kTableOfTexts, read_signers, show_signers,
                 copies([](auto& c) -> auto& { return c.node.kv.signers; })});
  all.push_back(list(
      "kv.siblings", "a list of prefixes, such as [\"notes/\"]",
      [](auto& c) -> auto& { return c.node.kv.siblings; }));
  all.push_back(size(
      "kv.history_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.kv.history_bytes_max; }));
  all.push_back(flag(
      "kv.on_disk", [](auto& c) -> auto& { return c.kv_on_disk; }));
}

void add_files(std::vector<Setting>& all) {
  all.push_back(flag(
      "files.enabled", [](auto& c) -> auto& { return c.files_enabled; }));
  all.push_back(text(
      "files.dir", "a directory", [](auto& c) -> auto& { return c.files_dir; }));
  all.push_back(size(
      "files.rate", "/s", kFileRateMin, [](auto& c) -> auto& { return c.file_limits.rate; }));
  all.push_back(size(
      "files.bytes_max", "", 1'000'000, [](auto& c) -> auto& { return c.file_limits.bytes_max; }));
}

void add_limits(std::vector<Setting>& all) {
  all.push_back(number(
      "limits.members_max", [](auto& c) -> auto& { return c.node.limits.members_max; }));
  all.push_back(number(
      "limits.rumors_max", [](auto& c) -> auto& { return c.node.limits.rumors_max; }));
  all.push_back(size(
      "limits.rumor_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.limits.rumor_bytes_max; }));
  all.push_back(size(
      "limits.history_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.limits.history_bytes_max; }));
  all.push_back(number(
      "limits.streams_max", [](auto& c) -> auto& { return c.node.limits.streams_max; }));
  all.push_back(size(
      "limits.stream_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.limits.stream_bytes_max; }));
  all.push_back(size(
      "limits.inflated_bytes_max", "", 0, [](auto& c) -> auto& { return c.node.limits.inflated_bytes_max; }));
  all.push_back(number(
      "limits.pushed_nodes_max", [](auto& c) -> auto& { return c.node.limits.pushed_nodes_max; }));
  all.push_back(number(
      "limits.handlers_max", [](auto& c) -> auto& { return c.handlers_max; }));
  all.push_back(number(
      "limits.handlers_waiting_max", [](auto& c) -> auto& { return c.handlers_waiting_max; }));
}

void add_crypto(std::vector<Setting>& all) {
  all.push_back(flag(
      "crypto.verify_incoming", [](auto& c) -> auto& { return c.node.crypto.verify_incoming; }));
  all.push_back(flag(
      "crypto.verify_outgoing", [](auto& c) -> auto& { return c.node.crypto.verify_outgoing; }));
}

std::vector<Setting> make_settings() {
  std::vector<Setting> all;
  for (const auto add : {add_addresses, add_identity, add_services, add_process, add_settings_from_serf, add_swim,
                         add_heartbeat, add_serf, add_contact, add_crash, add_zones, add_state, add_events, add_kv,
                         add_files, add_limits, add_crypto})
    add(all);
  for (Setting& setting : all) setting.reload = is_reloaded(setting.key);
  return all;
}

}  // namespace

std::string secret_of(const Setting& setting, const AgentConfig& config) {
  return setting.secret ? setting.secret(config) : "";
}

std::span<const Setting> settings() {
  // Never destroyed, because a thread that reads a configuration may run until after the program's end
  // (net/aside.h).
  static const auto& all = *new std::vector<Setting>(make_settings());
  return all;
}

bool is_list(const Setting& setting) {
  return setting.kind.starts_with("a list of") &&
         std::ranges::find(kListsOfTables, setting.key) == std::end(kListsOfTables);
}

const Setting* find_setting(std::string_view key) {
  const auto all = settings();
  const auto found = std::find_if(all.begin(), all.end(), [&](const Setting& s) { return s.key == key; });
  return found == all.end() ? nullptr : &*found;
}

}  // namespace hearsay::agent
