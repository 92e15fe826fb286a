// Reads an agent's configuration from TOML files, the environment and the command line's flags. The result is an
// AgentConfig and a list of all errors.
//
// The profile gives the defaults. Serf's files (agent/serf/config), ours, the environment and flags override them,
// in this order. Tags are merged with earlier ones, and peers to join are added to them. All keys are in one table
// (agent/config/settings.h), which is used for reading, printing, suggestions and docs/reference/settings.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/access/access.h"
#include "agent/checks/definition.h"
#include "agent/handlers/handler.h"
#include "agent/leader/election.h"
#include "hearsay/config.h"
#include "hearsay/files.h"
#include "hearsay/host.h"
#include "http/certificate.h"
#include "runtime/host/member_settings.h"

namespace hearsay::agent {

inline constexpr std::uint16_t kHttpPort = 7980;
inline constexpr std::uint16_t kHttpsPort = 7981;
inline constexpr std::uint16_t kDnsPort = 8600;          // Consul's
inline constexpr std::uint16_t kConsulPort = 8500;       // Consul's
inline constexpr std::uint16_t kConsulHttpsPort = 8501;  // Consul's
inline constexpr std::uint16_t kSerfRpcPort = 7373;

enum class LogFormat : std::uint8_t { text, json };
const char* name_of(LogFormat format);

// Finding peers by multicast DNS (agent/member/mdns.h).
struct DiscoverConfig {
  std::string name;       // of the cluster; empty: off
  std::string interface;  // empty: it is chosen
  bool ipv4 = true;
  bool ipv6 = true;
};

// settings.cc has the meaning of each setting.
struct AgentConfig : host::MemberConfig {
  std::string file;  // the file or directory that was read; empty: none
  std::optional<Address> http;
  std::optional<Address> https;
  std::vector<std::string> http_names;
  std::string http_socket;
  std::string http_read_token_file;
  std::string http_write_token_file;
  Access access;  // the tokens in these two, once an agent has read them
  std::vector<Role> roles;
  bool rejoin_after_leave = false;
  DiscoverConfig discover;
  std::string serf_snapshot;              // empty: none
  std::string tags_file;                  // empty: none
  std::vector<std::string> tags_of_file;  // the keys of node.tags that only this file gave
  bool files_enabled = true;
  std::string files_dir;  // empty: in data_dir
  FileLimits file_limits;
  Tags state_keys;                // published at every start
  bool state_automatic = true;    // ... with what the agent knows about itself (agent/member/own_keys.h)
  bool state_load = false;        // ... and the machine's load
  std::vector<Handler> handlers;  // in the order of the file
  std::uint16_t handlers_max = 16;
  std::uint16_t handlers_waiting_max = 256;
  std::vector<Election> elections;
  std::vector<ServiceDefinition> services;
  std::string service_files;
  std::vector<ServiceDefinition> services_of_files;
  SeparateChecks checks_of_files;
  std::vector<std::string> critical_machine_checks;
  std::optional<Address> dns;  // none: off
  std::string dns_domain = "hearsay";
  Duration dns_ttl{};
  Duration dns_negative_ttl{};
  bool dns_only_passing = false;
  std::optional<Address> consul;        // none: off
  std::optional<Address> consul_https;  // the same with TLS; none: off
  std::optional<Address> serf_rpc;      // none: off
  std::string serf_rpc_auth;            // the key that its clients must show; empty: none
  std::string tls_cert_file;
  std::string tls_key_file;
  std::optional<http::Certificate> certificate;  // from these two, if a port has TLS
  LogLevel log_level = LogLevel::info;
  LogFormat log_format = LogFormat::text;
  bool syslog = false;
  std::string syslog_facility = "local0";
  std::string syslog_tag = "hearsay";
  bool leave_on_interrupt = true;
  bool leave_on_terminate = false;
  std::map<std::string, std::string> places{};  // key -> where it was given; others are defaults
};

// The peers that the node looks for again and again: the first ones of `join`, up to the node's limit.
std::vector<std::string> seeds_of(const AgentConfig& config);

using settings::Given;
using settings::toml_text;
using settings::ValueError;

enum class Origin : std::uint8_t { file, environment, flag };
Origin origin_of(std::string_view place);

struct ConfigError {
  std::string where;  // empty: a default
  std::string key;
  std::string cause;
  std::string cure;
  bool may_pass = false;  // it may go away while the machine boots: an address to listen on is still missing
};
// "agent.toml:12: swim.probe_interval: cause; cure"
std::string describe(const ConfigError& error);

// A configuration file was empty. At a start, that is a valid configuration. If the file had settings before, it is
// an error.
struct EmptyFile {
  enum class Why : std::uint8_t {
    read_before,  // a pipe, which can be read only once
    empty,        // somebody may be writing it, or the disk was full
  };
  Why why = Why::empty;
  ConfigError error;
};

struct Loaded {
  AgentConfig config;
  std::vector<ConfigError> errors;  // empty: the configuration can be used
  std::vector<std::string> warnings;
  std::vector<std::string> notes{};  // help to find a mistake: "b.toml:2: name counts, and not ..."
  std::vector<EmptyFile> empty_files{};
  std::vector<std::string> not_taken_over{};  // of Serf's files; they are among the warnings, too

  // Adds an error at the place where this key was given.
  void refuse(const std::string& key, std::string cause, std::string cure);
};

// Reads the file or directory, if a path is given. Then applies the flags, which override it; those of the
// environment come first (agent/config/environment). Also reads the keyring file. Both override Serf's files and
// directories in `serf_paths`.
Loaded load_config(const std::optional<std::string>& path, const std::vector<Given>& flags,
                   const std::vector<std::string>& serf_paths = {});
// The same for a text. In errors, `name` is the name of the file.
Loaded load_config_text(std::string_view toml, std::string_view name, const std::vector<Given>& flags);

// The effective configuration as TOML. Secrets are `encrypt` and `serf_rpc_auth`.
enum class ShowSecrets : std::uint8_t { no, yes };
std::string print_config(const AgentConfig& config, ShowSecrets secrets = ShowSecrets::no);

}  // namespace hearsay::agent
