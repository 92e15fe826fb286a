#include "agent/config/foreign_names.h"

#include <algorithm>
#include <iterator>

namespace hearsay::agent {
namespace {

constexpr std::string_view kInverse = "the other way round: true here is false there";
constexpr std::string_view kEqual = "all agents are equal here: leave it out";
constexpr std::string_view kLog = "the log goes to standard error: systemd or the container keeps it";
constexpr std::string_view kSnapshot = "serf_snapshot reads Serf's file once";
constexpr std::string_view kNoClientCertificates =
    "clients show a token (http_read_token_file), not a certificate; keyring_file encrypts the gossip";
constexpr std::string_view kPortBehindAddress = "the port follows the address: \"10.0.0.1:7946\"";
constexpr std::string_view kForEver = "peers are looked for until they are there: leave it out";
constexpr std::string_view kNoRecursion =
    "only names of the cluster are answered: let dnsmasq or unbound ask for others";

// Flags and keys of Serf's and Consul's agents. Sources: Serf cmd/serf/command/agent/{command,config}.go; Consul
// agent/config/{flags,config}.go.
constexpr ForeignName kForeignNames[] = {
    {"node_name", "name"},
    {"node", "name"},
    {"bind_addr", "bind"},
    {"interface", "bind", "it takes the name of an interface"},
    {"iface", "bind", "it takes the name of an interface"},
    {"serf_lan", "bind"},
    {"serf_lan_bind", "bind"},
    {"serf_lan_port", "bind", kPortBehindAddress},
    {"server_port", "bind", kPortBehindAddress},
    {"ports", "", kPortBehindAddress},
    {"addresses", "", "write bind and http"},
    {"advertise_addr", "advertise"},
    {"rpc_addr", "serf_rpc"},
    {"client_addr", "http"},
    {"client", "http"},
    {"http_port", "http", kPortBehindAddress},
    {"unix_sockets", "http_socket"},
    {"rpc_auth", "serf_rpc_auth"},
    {"acl", "", "http_read_token_file and http_write_token_file say who may do what"},
    {"allow_write_http_from", "http_write_token_file"},
    {"encrypt_key", "encrypt"},
    {"encrypt_verify_incoming", "crypto.verify_incoming"},
    {"encrypt_verify_outgoing", "crypto.verify_outgoing"},
    {"start_join", "join"},
    {"retry_join", "join"},
    {"retry_interval", "contact.reconnect_interval"},
    {"retry_max", "", kForEver},
    {"retry_max_attempts", "", kForEver},
    {"snapshot", "data_dir", kSnapshot},
    {"snapshot_path", "data_dir", kSnapshot},
    {"role", "tags.role"},
    {"roles", "access_role"},
    {"node_meta", "tags"},
    {"datacenter", "zone", "or write cluster, to keep the nodes of others out"},
    {"event_handlers", "[[on]]"},
    {"event_handler", "[[on]]"},
    {"watches", "[[on]]"},
    {"replay", "events.replay"},
    {"replay_on_join", "events.replay"},
    {"enable_compression", "compression"},
    {"disable_compression", "compression", kInverse},
    {"disable_coordinates", "coordinates", kInverse},
    {"disable_name_resolution", "name_conflict"},
    {"skip_leave_on_interrupt", "leave_on_interrupt", kInverse},
    {"broadcast_timeout", "serf.broadcast_timeout"},
    {"reconnect_timeout", "serf.forget_after"},
    {"tombstone_timeout", "serf.tombstone_timeout"},
    {"serf_lan_allowed_cidrs", "allow"},
    {"gossip_lan", "[swim]"},
    {"gossip_nodes", "swim.gossip_fanout"},
    {"indirect_checks", "swim.indirect_probes"},
    {"awareness_max_mult", "swim.health_max"},
    {"suspicion_max_timeout_mult", "swim.suspicion_max_mult"},
    {"gossip_to_the_dead_time", "swim.gossip_to_the_dead"},
    {"log_json", "log_format", "write json"},
    {"log_file", "", kLog},
    {"enable_syslog", "syslog"},
    {"pid_file", "", "systemd or the container knows the process: leave it out"},
    {"protocol", "", "nodes agree on a version by themselves: leave it out"},
    {"server", "", kEqual},
    {"bootstrap", "", kEqual},
    {"bootstrap_expect", "", kEqual},
    {"dev", "", "an agent needs no flag to be tried out"},
    {"services", "[[service]]"},
    {"check", "[[service.check]]", "each check belongs to a service"},
    {"checks", "[[service.check]]", "each check belongs to a service"},
    {"ca_file", "", kNoClientCertificates},
    {"verify_incoming_https", "", kNoClientCertificates},
    {"https_port", "consul_https", kPortBehindAddress},
    {"cert_file", "tls_cert_file"},
    {"key_file", "tls_key_file"},
    {"domain", "dns_domain"},
    {"dns_port", "dns", kPortBehindAddress},
    {"dns_config", "dns_ttl"},
    {"recursor", "", kNoRecursion},
    {"recursors", "", kNoRecursion},
};

}  // namespace

const ForeignName* find_foreign_name(std::string_view name) {
  const auto found = std::ranges::find(kForeignNames, name, &ForeignName::theirs);
  return found == std::end(kForeignNames) ? nullptr : found;
}

}  // namespace hearsay::agent
