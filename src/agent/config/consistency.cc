#include "agent/config/consistency.h"

#include <sys/stat.h>

#include "agent/config/elections.h"
#include "agent/config/published.h"
#include "agent/config/servers.h"
#include "agent/config/services.h"
#include "agent/log/syslog.h"
#include "agent/serf/config/tags_file.h"
#include "api/text.h"
#include "dns/multicast.h"
#include "runtime/disk/file.h"
#include "runtime/disk/keyring_file.h"

namespace hearsay::agent {
namespace {

bool is_pipe(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 && S_ISFIFO(status.st_mode);
}

// Reads a JSON list of base64 keys, as in Serf; the first one encrypts.
void read_keyring(Loaded& loaded) {
  AgentConfig& config = loaded.config;
  if (config.keyring_file.empty()) return;
  if (config.places.count("encrypt") != 0) {
    return loaded.refuse("keyring_file", "encrypt is given as well", "give one of the two");
  }
  const auto text = disk::read_text_file(config.keyring_file);
  if (!text) return loaded.refuse("keyring_file", text.error().cause, text.error().cure);
  if (text->empty() && is_pipe(config.keyring_file)) {
    return loaded.refuse("keyring_file", config.keyring_file + " is a pipe, and can be read only once",
                         "keep the keys in a file");
  }
  auto keyring = disk::decode_keyring(*text);
  for (const auto& error : keyring.errors) {
    loaded.refuse("keyring_file", config.keyring_file + ": " + error,
                  "copy the keyring file of a member that is up; it is a list of keys from `hearsay keygen`: "
                  "[\"...\", \"...\"]");
  }
  config.node.crypto.keys = std::move(keyring.keys);
  struct stat status{};
  if (::stat(config.keyring_file.c_str(), &status) == 0 && (status.st_mode & (S_IRGRP | S_IROTH)) != 0) {
    loaded.warnings.push_back(config.keyring_file + " holds keys and can be read by others: chmod 600 it");
  }
}

void check_settings_from_serf(Loaded& loaded) {
  AgentConfig& config = loaded.config;
  if (config.syslog && !syslog_facility_of(config.syslog_facility)) {
    loaded.refuse("syslog_facility", "\"" + config.syslog_facility + "\" is not a syslog facility",
                  "write for example daemon, user, or local0 to local7");
  }
  if (config.syslog && !is_syslog_tag(config.syslog_tag)) {
    loaded.refuse("syslog_tag", "\"" + config.syslog_tag + "\" is not a valid syslog tag",
                  "use 1 to 32 letters, digits, '-', '_' and '.'");
  }
  if (const DiscoverConfig& discover = config.discover; !discover.name.empty()) {
    if (dns::serf_service_name(discover.name).empty())
      loaded.refuse("discover", "\"" + discover.name + "\" does not fit into a name of DNS",
                    "use at most 57 letters and digits");
    if (!discover.ipv4 && !discover.ipv6)
      loaded.refuse("discover", "both IPv4 and IPv6 are switched off for it", "allow one of them");
  }
  if (!config.serf_snapshot.empty() && config.data_dir.empty()) {
    loaded.refuse("serf_snapshot",
                  "without a data directory, every start would read it and run the same events again",
                  "set data_dir, or set serf_snapshot to \"\"");
  }
  if (config.tags_file.empty()) return;
  const auto tags = read_tags_file(config.tags_file, loaded.warnings);
  if (!tags) return loaded.refuse("tags_file", tags.error().cause, tags.error().cure);
  for (const auto& [key, value] : *tags) {
    if (config.node.tags.emplace(key, value).second) config.tags_of_file.push_back(key);
  }
}

void check_node(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  for (const ConfigFault& idle : host::idle_settings(config))
    loaded.warnings.push_back(config.places.at(idle.key) + ": " + idle.key + " " + idle.cause + "; " + idle.cure);
  if (const auto& rules = config.node.admission.rules;
      !rules.empty() && std::ranges::all_of(rules, &AdmissionRule::admit))
    loaded.warnings.emplace_back(
        "[[admit]] refuses nobody, because members that match no rule are admitted; end with action = \"refuse\"");
  std::size_t state_bytes = 0;
  for (const auto& [key, value] : config.state_keys) state_bytes += kStateEntryBytes + key.size() + value.size();
  if (state_bytes > config.node.state.node_bytes_max) {
    loaded.refuse("state.keys",
                  "they take " + std::to_string(state_bytes) + " bytes, of which " +
                      std::to_string(config.node.state.node_bytes_max) + " are allowed",
                  "shorten them, or raise state.node_bytes_max");
  }
  // The host finds missing addresses after it is bound.
  Config whole = config.node;
  if (!whole.advertise.valid()) whole.advertise = parse_address("127.0.0.1", kGossipPort).value();
  if (whole.advertise.port == 0) whole.advertise.port = kGossipPort;
  const std::vector<ConfigError> earlier = loaded.errors;
  for (const ConfigFault& error : validate(whole)) {
    if (settings::find_key(earlier, error.key) == nullptr) loaded.refuse(error.key, error.cause, error.cure);
  }
}

}  // namespace

void check_consistency(Loaded& loaded) {
  read_keyring(loaded);
  check_api_settings(loaded, api::wall_now());
  check_settings_from_serf(loaded);
  check_services(loaded);  // reads the files of services, which the next step looks into
  refuse_published_keys(loaded);
  check_elections(loaded);
  check_node(loaded);
}

}  // namespace hearsay::agent
