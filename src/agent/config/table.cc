// The rows of agent/config/settings.h.
#include <algorithm>

#include "agent/checks/machine.h"
#include "agent/config/elections.h"
#include "agent/config/handlers.h"
#include "agent/config/roles.h"
#include "agent/config/services.h"
#include "agent/config/settings.h"
#include "hearsay/state_values.h"
#include "runtime/host/address_types.h"
#include "settings/types.h"

namespace hearsay::agent {
namespace {

settings::Words machine_checks() { return {std::begin(kMachineCheckNames), std::end(kMachineCheckNames)}; }

// Checks the entries here, where the line is known, and not when they are published.
settings::Read read_state_keys(const settings::Input& in, Tags& to) {
  Tags given;
  if (auto wrong = read_map(in, given)) return wrong;
  for (const auto& [key, value] : given) {
    auto error = fault_of(StateWrite{key, value, {}, {}});
    if (!error) error = fault_of_value(key, value);
    if (error) return settings::to_value_error(error);
    to[key] = value;
  }
  return std::nullopt;
}

settings::Settings own_settings(AgentConfig& c) {
  using settings::kReloads;
  return {
      {"http", host::address_or_off<kHttpPort>(c.http),
       "Where the HTTP interface listens, written like `bind`; `\"\"` switches it off. Anyone who can reach it can "
       "read. For who can make changes, see docs/reference/http.md."},
      {"https", host::address_or_off<kHttpsPort>(c.https),
       "Where the same interface listens with TLS, written like `bind`; the port is 7981 unless you name one. An "
       "address other than loopback needs `http_read_token_file`. Default: off."},
      {"http_names", settings::names(c.http_names, "a list of host names"),
       "Host names that HTTP clients may use besides IP addresses and localhost. Requests for other names are "
       "refused, because a web page can make a browser send requests here under its own name."},
      {"http_socket", settings::path(c.http_socket),
       "The path of a Unix socket with the same HTTP interface, for the agent's user only. When the file is "
       "removed, it is recreated within seconds."},
      {"http_read_token_file", settings::path(c.http_read_token_file),
       "A file with a token that HTTP clients must show to read: one word of 16 to 512 characters, such as "
       "`hearsay keygen` prints. Default: everybody can read."},
      {"http_write_token_file", settings::path(c.http_write_token_file),
       "A file with a token, as for `http_read_token_file`. Clients that show it can make changes; the agent's own "
       "user and root can without it."},
      {"access_role", role_tables(c.roles),
       "What a token or a user of this machine may do, each a table `[[access_role]]`. See docs/roles.md.",
       kReloads},
      {"tls_cert_file", settings::path(c.tls_cert_file),
       "The certificate for `https` and `consul_https` in PEM, followed by intermediate ones. A reload reads it "
       "again; open connections continue.",
       kReloads},
      {"tls_key_file", settings::path(c.tls_key_file),
       "The private key of `tls_cert_file` in PEM, without a passphrase. It may be the same file.", kReloads},
      {"on", handler_tables(c.handlers),
       "Programs that run on events, queries, changes of members, of zones, of the cluster's configuration and of "
       "leaders, each a table `[[on]]`. See docs/configuration.md#handlers.",
       kReloads},
      {"leader", election_tables(c.elections),
       "Elections by voters or in etcd in which this agent takes part, or whose winner it tells the others, each a "
       "table `[[leader]]`. See docs/configuration.md#elections.",
       kReloads},
      {"service", service_tables(c.services),
       "Services of this machine, each a table `[[service]]` with its checks: docs/services.md.", kReloads},
      {"service_files", settings::path(c.service_files),
       "A file or directory with services as they are written for Consul, such as `/etc/consul.d`. Their checks "
       "may run programs. See docs/services.md.",
       kReloads},
      {"critical_machine_checks",
       settings::names(c.critical_machine_checks, "a list of machine checks", machine_checks),
       "The checks of this machine that count for the health of the member and of all its services. The others are "
       "only shown and logged. See docs/services.md.",
       kReloads},
      {"dns", host::address_or_off<kDnsPort>(c.dns),
       "Where DNS is answered for services and members, UDP and TCP, written like `bind`; `\"127.0.0.1:8600\"` is "
       "Consul's default. Default: off. See docs/services.md."},
      {"dns_domain", settings::text(c.dns_domain),
       "The domain of these answers; those under `consul` are always there, too."},
      {"dns_ttl", settings::duration(c.dns_ttl), "How long clients may cache an answer. 0: they ask each time."},
      {"dns_negative_ttl", settings::duration(c.dns_negative_ttl),
       "How long clients may cache a negative answer. With 0, clients that look up missing IPv6 addresses ask "
       "every time."},
      {"dns_only_passing", settings::boolean(c.dns_only_passing),
       "Leave out instances with the health `warning` as well."},
      {"consul", host::address_or_off<kConsulPort>(c.consul),
       "Where Consul's HTTP API for discovery is served, written like `bind`; `\"127.0.0.1:8500\"` is Consul's "
       "default. An address other than loopback needs `http_read_token_file`. Default: off. See docs/services.md."},
      {"consul_https", host::address_or_off<kConsulHttpsPort>(c.consul_https),
       "Where Consul's API is served with TLS, like `consul`; the port is 8501 unless you name one. Default: off."},
      {"serf_rpc", host::address_or_off<kSerfRpcPort>(c.serf_rpc),
       "Where Serf's RPC is served, for the `serf` command and other Serf clients; `\"127.0.0.1:7373\"` is Serf's "
       "default. An address other than loopback needs `serf_rpc_auth`. Default: off. See docs/serf.md."},
      {"serf_rpc_auth", settings::secret(c.serf_rpc_auth),
       "The key that clients of Serf's RPC must show (`serf -rpc-auth`). Without it, every user of this machine "
       "can do everything there, as with Serf.",
       kReloads},
      {"log_level", settings::choice<LogLevel::error>(c.log_level), "The lowest level that is logged.", kReloads},
      {"log_format", settings::choice<LogFormat::json>(c.log_format),
       "One line for each record on standard error, as text or JSON. While nobody reads them, up to 1 MiB waits; "
       "the rest is dropped and counted, in the log and in `hearsay_log_dropped_total`."},
      {"leave_on_interrupt", settings::boolean(c.leave_on_interrupt),
       "On SIGINT (Ctrl-C) leave the cluster before the agent exits.", kReloads},
      {"leave_on_terminate", settings::boolean(c.leave_on_terminate),
       "The same on SIGTERM. Without it a stopped agent may restart: the others find it failed only if it is not "
       "back within `crash.pause_max`.",
       kReloads},
      {"syslog", settings::boolean(c.syslog),
       "Send the log to this machine's syslog (`/dev/log`) as well. Records that it does not take are dropped and "
       "counted, as for `log_format`."},
      {"syslog_facility", settings::text(c.syslog_facility),
       "The facility of these records: `daemon`, `user`, `local0` to `local7`, or another of syslog."},
      {"syslog_tag", settings::text(c.syslog_tag), "The program's name in these records."},
      {"discover", settings::text(c.discover.name),
       "Find and join the agents on the local network that have the same word here, by multicast DNS, as `serf "
       "agent -discover` does. Every machine there can answer, so use a key. Default: off."},
      {"discover_interface", settings::text(c.discover.interface),
       "Where `discover` asks and answers. Default: the interface of the advertised address, and the one that the "
       "system chooses for multicast."},
      {"discover_ipv4", settings::boolean(c.discover.ipv4), "Use IPv4 for `discover`."},
      {"discover_ipv6", settings::boolean(c.discover.ipv6), "Use IPv6 for `discover`."},
      {"tags_file", settings::path(c.tags_file),
       "A JSON object of tags, as Serf keeps it; `tags` overrides it. When tags are changed at run time, the agent "
       "replaces the file, so it needs permission to write to its directory."},
      {"serf_snapshot", settings::path(c.serf_snapshot),
       "The snapshot of a Serf agent that ran here. If it is newer than the state in `data_dir`, the agent "
       "continues with its peers and clocks. It is never written."},
      {"rejoin_after_leave", settings::boolean(c.rejoin_after_leave),
       "Contact the peers that `data_dir` remembers also after this agent left on purpose."},
      {"state.automatic", settings::boolean(c.state_automatic),
       "Publish `release`, this agent's version, and `addresses`, `http=IP:PORT,https=IP:PORT`, as far as others "
       "can reach these. Keys of the same name in `[state.keys]` win.",
       kReloads},
      {"state.load", settings::boolean(c.state_load),
       "Publish `load`: the machine's load average of a minute, for each processor. It is measured every 15 s and "
       "published when it has changed by a fifth.",
       kReloads},
      {"state.keys", settings::field<read_state_keys, settings::toml_map>(c.state_keys, settings::kMap),
       "Keys and values that this agent publishes at each start, such as `dc = \"eu\"`; `hearsay state` changes "
       "them while it runs. A reload publishes those that changed in the file and deletes those that were removed "
       "from it.",
       kReloads},
      {"files.enabled", settings::boolean(c.files_enabled),
       "Fetch, keep and serve the cluster's files, if there is a directory for them."},
      {"files.dir", settings::path(c.files_dir), "Where the files are kept. Empty: `files` in `data_dir`."},
      {"files.rate", settings::rate(c.file_limits.rate, {kFileRateMin, UINT64_MAX, settings::kOrZero}),
       "Bytes (not bits) per second that pieces of files may use, in each direction. A reload applies it to "
       "running transfers. 0: no limit.",
       kReloads},
      {"files.bytes_max", settings::bytes(c.file_limits.bytes_max, {1'000'000, UINT64_MAX, settings::kOrZero}),
       "Bytes of all files together. 0: a tenth of the disk. A twentieth of it always stays free.", kReloads},
      {"limits.handlers_max", settings::number(c.handlers_max, {1}),
       "Programs of `[[on]]` that run at the same time. No handler has more than a quarter of them.", kReloads},
      {"limits.handlers_waiting_max", settings::number(c.handlers_waiting_max),
       "Events or queries that wait for one handler, at most 16 MiB; then the oldest is dropped, with a warning.",
       kReloads},
  };
}

}  // namespace

std::vector<ConfigSection> config_sections() {
  return {
      {"swim", "Membership and failure detection."},
      {"heartbeat",
       "For `family = \"heartbeat\"`; docs/tuning.md shows what the figures do. This family also uses "
       "`swim.stream_timeout` (joining), `swim.gossip_to_the_dead` (how long a leave is announced), "
       "`serf.forget_after`, `serf.tombstone_timeout`, `[contact]`, `[crash]` and `[limits]`."},
      {"serf", "Leaving and forgetting."},
      {"contact",
       "Staying in contact. The peers of `join`, and those that answered a `hearsay join`, are the seeds: while "
       "none of them is a member that is up, they are tried again and again. Name several, on machines that do not "
       "fail together. If a cluster is cut in two, both halves are restarted and their only seed is gone, they "
       "know nothing of each other any more."},
      {"crash",
       "How a crashed process is distinguished from a paused process and from a silent machine, in both families "
       "(docs/protocol/crash.md). Give all nodes the same settings."},
      {"zones", "How an agent with a `zone` speaks with other zones (docs/zones.md)."},
      {"state", "What members say about themselves: `hearsay state`, `hearsay members --state`."},
      {"events", "User events: `hearsay event`."},
      {"kv", "The configuration that the cluster shares (docs/kv.md)."},
      {"files", "Files that spread from member to member (docs/files.md)."},
      {"limits",
       "Limits on what peers can make this node store. What exceeds a limit is dropped and counted; `hearsay info` "
       "shows it."},
      {"crypto",
       "Switching encryption on in a running cluster: first give every node the keys with both settings off, then "
       "switch `verify_outgoing` on everywhere, then `verify_incoming` (docs/operating.md)."},
  };
}

settings::Settings agent_settings(AgentConfig& c) {
  settings::Settings all = host::member_settings(c);
  std::ranges::copy(own_settings(c), std::back_inserter(all));
  const auto sections = config_sections();
  std::ranges::stable_sort(all, {}, [&sections](const settings::Setting& row) {
    const ConfigSection* section = settings::find_key(sections, split_key(row.key).first);
    return section == nullptr ? -1 : section - sections.data();
  });
  return all;
}

}  // namespace hearsay::agent
