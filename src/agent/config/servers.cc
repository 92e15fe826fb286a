#include "agent/config/servers.h"

#include <algorithm>
#include <utility>

#include "api/text.h"

namespace hearsay::agent {
namespace {

void demand_token(Loaded& loaded, const std::string& key, const std::optional<Address>& address) {
  if (!address || address->is_loopback() || !loaded.config.http_read_token_file.empty()) return;
  loaded.refuse(key, "every client that reaches " + to_string(*address) + " could read all services and keys",
                "set http_read_token_file (`hearsay keygen` makes a token), or listen on 127.0.0.1");
}

void refuse_shared_ports(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  const std::pair<std::string, std::optional<Address>> servers[] = {{"http", config.http},
                                                                    {"https", config.https},
                                                                    {"dns", config.dns},
                                                                    {"consul", config.consul},
                                                                    {"consul_https", config.consul_https},
                                                                    {"serf_rpc", config.serf_rpc}};
  for (const auto& [key, own] : servers) {
    for (const auto& [earlier, other] : servers) {
      if (earlier == key) break;
      if (!own || !other || own->port == 0 || own->port != other->port || own->is_v4() != other->is_v4()) continue;
      if (own == other || own->is_unspecified() || other->is_unspecified())
        loaded.refuse(key, earlier + " has port " + std::to_string(own->port) + " already", "choose another one");
    }
  }
}

void read_certificate(Loaded& loaded, WallTime now) {
  AgentConfig& config = loaded.config;
  if (config.tls_cert_file.empty() || config.tls_key_file.empty()) {
    return loaded.refuse(config.https ? "https" : "consul_https", "TLS needs a certificate and its key",
                         "set tls_cert_file and tls_key_file");
  }
  auto read = http::Certificate::read(config.tls_cert_file, config.tls_key_file);
  if (!read) {
    const auto& [error, is_about_key] = read.error();
    return loaded.refuse(is_about_key ? "tls_key_file" : "tls_cert_file", error.cause, error.cure);
  }
  config.certificate = *std::move(read);
  // No error: the agent must become a member, also when its clock is wrong.
  if (const auto flaw = flaw_of_certificate(config, now))
    loaded.warnings.push_back(flaw->cause + "; " + flaw->cure);
}

}  // namespace

std::optional<ConfigError> flaw_of_certificate(const AgentConfig& config, WallTime now) {
  const std::string flaw = config.certificate ? config.certificate->flaw(now) : "";
  if (flaw.empty()) return std::nullopt;
  return ConfigError{"", "tls_cert_file",
                     "the certificate in " + config.tls_cert_file + " " + flaw + ", so clients refuse it",
                     "replace it, then `hearsay reload`"};
}

void TlsFigures::fields(Fields& to) const {
  const auto seconds = static_cast<std::uint64_t>(expires.time_since_epoch() / std::chrono::seconds(1));
  to.number("expiry_timestamp_seconds", seconds, "when the certificate expires, in seconds since 1970");
}

std::string TlsFigures::line() const { return "the certificate expires at " + api::time_text(expires); }

void check_api_settings(Loaded& loaded, WallTime now) {
  const AgentConfig& config = loaded.config;
  refuse_shared_ports(loaded);
  for (const std::string& name : config.http_names) {
    if (name == "-" || name.find_first_of(":/*[]{}|") != std::string::npos)
      loaded.warnings.push_back("http_names has " + toml_text(name) +
                                ", which matches no request; write host names without a port, a scheme or *");
  }
  // `http` only gets a warning at the start, because releases allow it without a token.
  demand_token(loaded, "https", config.https);
  demand_token(loaded, "consul", config.consul);
  demand_token(loaded, "consul_https", config.consul_https);
  if (config.serf_rpc && !config.serf_rpc->is_loopback() && config.serf_rpc_auth.empty()) {
    loaded.refuse("serf_rpc",
                  "every client that reaches " + to_string(*config.serf_rpc) +
                      " could read the cluster's keys, send events and end this agent",
                  "set serf_rpc_auth (`hearsay keygen` makes a key), or listen on 127.0.0.1");
  }
  if (config.serf_rpc && config.serf_rpc_auth.empty() &&
      !(config.http_read_token_file.empty() && config.http_write_token_file.empty() && config.roles.empty())) {
    loaded.warnings.emplace_back(
        "the tokens of HTTP do not guard serf_rpc, where every user of this machine can do everything: set "
        "serf_rpc_auth");
  }
  for (const Role& role : config.roles) {
    for (const std::string& file : {config.http_read_token_file, config.http_write_token_file}) {
      if (std::ranges::count(role.token_files, file) > 0)
        loaded.refuse("access_role", file + " is the read or write token, and cannot have the role " + role.name,
                      "give the role a token of its own");
    }
  }
  const auto limits_reading = [](const Role& role) { return !role.read.empty() && role.read.front() != Scope{}; };
  if (config.http_read_token_file.empty() && std::ranges::any_of(config.roles, limits_reading)) {
    loaded.warnings.emplace_back(
        "`read` of an [[access_role]] limits nothing over HTTP, because everybody may read there: set "
        "http_read_token_file");
  }
  if (config.dns && !config.http_read_token_file.empty()) {
    loaded.warnings.push_back("http_read_token_file does not guard dns: every client that reaches " +
                              to_string(*config.dns) +
                              " can read members, their tags and services; restrict that port with a firewall, or "
                              "set dns = \"\"");
  }
  if (config.https || config.consul_https) return read_certificate(loaded, now);
  if (!config.tls_cert_file.empty() || !config.tls_key_file.empty())
    loaded.warnings.emplace_back("tls_cert_file and tls_key_file have no effect: set https or consul_https, too");
}

}  // namespace hearsay::agent
