#include "agent/setting_texts.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <sstream>
#include <utility>

#include "agent/text.h"

namespace hearsay::agent {
namespace {

using Meaning = std::pair<std::string_view, std::string_view>;

// One for each key, in the order of settings.cc, and for each table.
constexpr Meaning kMeanings[] = {
    {"name", "The member's name: unique in the cluster, 1 to 128 bytes without spaces. Default: the host's name."},
    {"bind",
     "Where to listen for gossip, UDP and TCP: an IP address, an interface (`eth0`: its first address that "
     "others reach, IPv4 before IPv6) or a host name, with or without a port. Port 0: the system chooses. "
     "Default: all addresses (`0.0.0.0`, or `[::]` on a machine that is reached over IPv6 only), port 7946."},
    {"advertise",
     "The address that other members dial, written like `bind`. Default: the bound address, or, when that is "
     "0.0.0.0 or ::, an address of this machine (private before public, but never a container bridge). When an "
     "address that was found, or that of an interface or a host name (looked up every 30 s), changes, the others "
     "are told. Behind NAT give the outer address, or a name that has it."},
    {"http",
     "Where the HTTP interface listens, written like `bind`; `\"\"` switches it off. Anyone who can reach it can "
     "read. For who can make changes, see docs/reference/http.md."},
    {"https",
     "Where the same interface listens with TLS, written like `bind`; the port is 7981 unless you name one. An "
     "address other than loopback needs `http_read_token_file`. Default: off."},
    {"http_names",
     "Host names that HTTP clients may use besides IP addresses and localhost. Requests for other names are "
     "refused, because a web page can make a browser send requests here under its own name."},
    {"http_socket",
     "The path of a Unix socket with the same HTTP interface, for the agent's user only. When the file is removed, "
     "it is recreated within seconds."},
    {"http_read_token_file",
     "A file with a token that HTTP clients must show to read: one word of 16 to 512 characters, such as "
     "`hearsay keygen` prints. Default: everybody can read."},
    {"http_write_token_file",
     "A file with a token, as for `http_read_token_file`. Clients that show it can make changes; the "
     "agent's own user and root can without it."},
    {"tls_cert_file",
     "The certificate for `https` and `consul_https` in PEM, followed by intermediate ones. A reload reads it "
     "again; open connections continue."},
    {"tls_key_file", "The private key of `tls_cert_file` in PEM, without a passphrase. It may be the same file."},
    {"join",
     "Peers to contact, `HOST[:PORT]`, at most 256. Each is tried at the start, and then at increasing intervals "
     "up to `contact.reconnect_interval`, until a member is at its address; names are resolved each time, and mean "
     "all their addresses. All nodes can have the same list: a node skips its own address."},
    {"data_dir",
     "A directory for data that survives a restart: incarnation, Lamport clocks, known peers, tags and keys that "
     "were changed at run time, and the configuration of the cluster. One for each agent, writable for its user "
     "only. Default: nothing is kept."},
    {"rejoin", "Contact the peers that `data_dir` remembers as well, unless this agent left on purpose."},
    {"encrypt",
     "The key of the cluster, from `hearsay keygen`: 16, 24 or 32 bytes in base64. A flag shows in `ps`: prefer "
     "`keyring_file`."},
    {"keyring_file",
     "A JSON list of keys, as Serf keeps it: the first one encrypts, all decrypt. `hearsay keys` and `serf keys` "
     "change it: the agent replaces the file, so it needs permission to write to its directory. Not together with "
     "`encrypt`."},
    {"name_conflict",
     "What to do when another address claims the name of a member that is up. `refuse`: a newcomer that joins "
     "through this agent is refused and told why. `stop`: the same, and when it is this agent's own name, all "
     "members are asked where they know it to be, as Serf agents do; if more know it elsewhere, this agent exits. "
     "`warn`: only log it. In no case does the newcomer get the name of a living member."},
    {"cluster",
     "The cluster's name, at most 128 bytes. A hearsay node with another name is refused when it joins, and both "
     "names are in the log, so a wrong seed or a reused address does not merge two clusters. Serf agents, and "
     "nodes without a name, fit all clusters: one that is a member of two does not merge them, but each logs "
     "that it knows members of the other. This prevents mistakes, not attacks; keys do that."},
    {"zone",
     "The data centre or network of this machine: up to 32 letters, digits, `-`, `_` and `.`. A zone detects "
     "failures of its own members, and only its gateways speak with other zones. Also published as the tag `zone`. "
     "Default: none. Only with the swim family. See docs/zones.md."},
    {"label",
     "Separates clusters that share a network: packets with another label are dropped. At most 255 bytes. Serf "
     "agents have none, so leave it empty with them."},
    {"tags", "Strings that are published with this member, such as `role = \"web\"`; together at most 512 bytes."},
    {"allow",
     "Networks in which members' addresses must be, such as `[\"10.0.0.0/8\", \"::1/128\"]`. Default: any "
     "address. See docs/configuration.md#admission."},
    {"admit", "Rules that admit or refuse members, each a table `[[admit]]`: docs/configuration.md#admission."},
    {"on",
     "Programs that run on events, queries, changes of members, of zones, of the cluster's configuration and of "
     "leaders, "
     "each a table `[[on]]`. See docs/configuration.md#handlers."},
    {"leader",
     "Elections by voters or in etcd in which this agent takes part, or whose winner it tells the others, each a "
     "table "
     "`[[leader]]`. See docs/configuration.md#elections."},
    {"service", "Services of this machine, each a table `[[service]]` with its checks: docs/services.md."},
    {"critical_machine_checks",
     "The checks of this machine that count for the health of the member and of all its services: any of `disk`, "
     "`memory`, `load`, `clock` and `agent`. The others are only shown and logged. See docs/services.md."},
    {"dns",
     "Where DNS is answered for services and members, UDP and TCP, written like `bind`; `\"127.0.0.1:8600\"` is "
     "Consul's default. Default: off. See docs/services.md."},
    {"dns_domain", "The domain of these answers; those under `consul` are always there, too."},
    {"dns_ttl", "How long clients may cache an answer. 0: they ask each time."},
    {"dns_negative_ttl",
     "How long clients may cache a negative answer. With 0, clients that look up missing IPv6 addresses ask every "
     "time."},
    {"dns_only_passing", "Leave out instances with the health `warning` as well."},
    {"consul",
     "Where Consul's HTTP API for discovery is served, written like `bind`; `\"127.0.0.1:8500\"` is Consul's "
     "default. An address other than loopback needs `http_read_token_file`. Default: off. See docs/services.md."},
    {"consul_https",
     "Where Consul's API is served with TLS, like `consul`; the port is 8501 unless you name one. Default: off."},
    {"serf_rpc",
     "Where Serf's RPC is served, for the `serf` command and other Serf clients; `\"127.0.0.1:7373\"` is Serf's "
     "default. An address other than loopback needs `serf_rpc_auth`. Default: off. See docs/serf.md."},
    {"serf_rpc_auth",
     "The key that clients of Serf's RPC must show (`serf -rpc-auth`). Without it, every user of this machine can "
     "do everything there, as with Serf."},
    {"family",
     "How nodes learn of each other: `swim`, which is compatible with Serf, or `heartbeat` "
     "(docs/protocol/heartbeat.md). The same in the whole cluster: a node of the other family is refused when it "
     "joins."},
    {"profile", "The distance between the nodes: it sets the defaults of the timings below."},
    {"packet_bytes",
     "The largest datagram, without IP and UDP headers. Too large for the network: datagrams are fragmented and "
     "lost."},
    {"compression", "Compress streams, and gossip packets when that makes them smaller."},
    {"coordinates",
     "Learn how far members are from each other, and tell others, for `hearsay rtt` and `serf rtt`: 23 bytes in "
     "each answer to a probe, 130 for Serf. Without effect in the heartbeat family, which has no probes."},
    {"log_level", "The lowest level that is logged."},
    {"log_format",
     "One line for each record on standard error, as text or JSON. While nobody reads them, up to 1 MiB waits; "
     "the rest is dropped and counted, in the log and in `hearsay_log_dropped_total`."},
    {"leave_on_interrupt", "On SIGINT (Ctrl-C) leave the cluster before the agent exits."},
    {"leave_on_terminate",
     "The same on SIGTERM. Without it a stopped agent may restart: the others find it failed only if it is not "
     "back within `crash.pause_max`."},
    {"syslog",
     "Send the log to this machine's syslog (`/dev/log`) as well. Records that it does not take are dropped and "
     "counted, as for `log_format`."},
    {"syslog_facility",
     "The facility of these records: `daemon`, `user`, `local0` to `local7`, or another of syslog."},
    {"syslog_tag", "The program's name in these records."},
    {"discover",
     "Find and join the agents on the local network that have the same word here, by multicast DNS, as `serf agent "
     "-discover` does. Every machine there can answer, so use a key. Default: off."},
    {"discover_interface",
     "Where `discover` asks and answers. Default: the interface of the advertised address, and the one that the "
     "system chooses for multicast."},
    {"discover_ipv4", "Use IPv4 for `discover`."},
    {"discover_ipv6", "Use IPv6 for `discover`."},
    {"tags_file",
     "A JSON object of tags, as Serf keeps it; `tags` overrides it. When tags are changed at run time, the agent "
     "replaces the file, so it needs permission to write to its directory."},
    {"serf_snapshot",
     "The snapshot of a Serf agent that ran here. If it is newer than the state in `data_dir`, the agent continues "
     "with its peers and clocks. It is never written."},
    {"rejoin_after_leave", "Contact the peers that `data_dir` remembers also after this agent left on purpose."},

    {"swim", "Membership and failure detection."},
    {"swim.probe_interval",
     "Time between two probes by this node. Shorter: more traffic. Longer: a crash is noticed later."},
    {"swim.probe_timeout",
     "How long to wait for an answer before other members are asked to probe; less than `swim.probe_interval`. "
     "Choose the 99th percentile of the round trip. Too short: needless indirect probes."},
    {"swim.indirect_probes", "How many other members are asked to probe a member that did not answer."},
    {"swim.stream_probe",
     "Also ping a member that did not answer over TCP. Off: a firewall that blocks only UDP makes members fail."},
    {"swim.suspicion_mult",
     "A suspect has at least `suspicion_mult` * max(1, log10 N) * `probe_interval` to answer, in a cluster of N "
     "members. Too small: slow nodes are declared failed."},
    {"swim.suspicion_max_mult",
     "A suspect has at most this multiple of that time, as long as nobody else confirms the suspicion."},
    {"swim.health_max",
     "A node that is slow itself probes less often and waits longer for answers: at most this many times. 1: it "
     "never does."},
    {"swim.gossip_interval", "Time between two rounds of gossip."},
    {"swim.gossip_fanout",
     "How many members are sent updates in each round. With 0, updates travel on probes and table exchanges only."},
    {"swim.retransmit_mult",
     "Each node sends a rumor `retransmit_mult` * ceil(log10(N + 1)) times, in a cluster of N members. Too "
     "small: some members miss it until the next table exchange."},
    {"swim.gossip_to_the_dead",
     "Failed members are still sent updates for this long, so that one that is alive can object."},
    {"swim.push_pull_interval",
     "Time between two comparisons of the member table with a random member; tables that differ are exchanged. 0 "
     "switches them off. Above 32 members it is longer: 3 times at 100, 6 times at 1,000."},
    {"swim.stream_timeout", "How long one exchange over TCP may take, with dialling."},

    {"heartbeat",
     "For `family = \"heartbeat\"`; docs/tuning.md shows what the figures do. This family also uses "
     "`swim.stream_timeout` (joining), `swim.gossip_to_the_dead` (how long a leave is announced), "
     "`serf.forget_after`, `serf.tombstone_timeout`, `[contact]`, `[crash]` and `[limits]`."},
    {"heartbeat.interval",
     "Time between two rounds, in which a node raises its own counter and contacts peers. The same in the whole "
     "cluster: a node whose interval differs by a factor of 4 is refused."},
    {"heartbeat.interval_max",
     "While nothing but counters changes, the time between two rounds doubles up to this; a new member, a verdict "
     "or a changed state brings `heartbeat.interval` back at once. 0: it stays the same. Timeouts that are too "
     "short for it are refused, and the error names a value that works."},
    {"heartbeat.fanout",
     "Peers contacted in a round. Traffic grows with it; the age of updates falls with its logarithm."},
    {"heartbeat.mode",
     "What two nodes tell each other: `push` sends the table, `pull` asks for the peer's, `push-pull` does both, "
     "`digest` sends one datagram for each message however large the cluster is, and the age of updates grows with "
     "the cluster. All nodes answer all modes."},
    {"heartbeat.exchange_bytes_max",
     "Bytes of one direction of an exchange of tables. A larger table is sent in parts."},
    {"heartbeat.expected_members",
     "The largest cluster that the timeouts are meant for. The agent warns when there are more members."},
    {"heartbeat.detector",
     "When a member is suspected: with `timeout`, when its counter has not increased for a fixed time; with `phi`, "
     "when it has not increased for improbably long, given its history."},
    {"heartbeat.suspect_after",
     "With `timeout`: a member is suspected after this much silence; a time that is too short for mode, fanout and "
     "`heartbeat.expected_members` is refused, and the error names a value that works. With `phi`: it is suspected "
     "after four times this at the latest, or after twice the age of updates."},
    {"heartbeat.failed_after", "The same, for declaring a member failed."},
    {"heartbeat.phi_distribution",
     "How the times between two increases are distributed. Phi 8 is a silence of pause + mean + 5.6 deviations "
     "with `normal`, of pause + 18.4 means with `exponential`."},
    {"heartbeat.phi_suspect",
     "A member is suspected when phi reaches this value. `hearsay why MEMBER` shows what it is in seconds."},
    {"heartbeat.phi_failed", "A member is failed when phi reaches this value; at least `heartbeat.phi_suspect`."},
    {"heartbeat.phi_window", "Phi is computed from about this many recent increases."},
    {"heartbeat.phi_min_deviation",
     "A smaller deviation counts as this. Too small: the first lost packet makes a suspect."},
    {"heartbeat.phi_pause", "Silence that is normal here; it is added to the mean."},
    {"heartbeat.verdict",
     "Who makes a suspect failed: each node for itself (`own`), or more than half of the members that are up "
     "(`majority`)."},

    {"serf", "Leaving and forgetting."},
    {"serf.broadcast_timeout", "How long a leaving node waits until each of its two rumors was sent often enough."},
    {"serf.leave_propagate_delay", "How long a leaving node stays after that."},
    {"serf.recent_intent_timeout",
     "An update that an unknown member is joining or leaving is remembered for this long."},
    {"serf.forget_after", "Failed members are forgotten after this."},
    {"serf.tombstone_timeout",
     "Members that left are forgotten after this. Below a minute, late gossip may bring one back, and it fails."},

    {"contact",
     "Staying in contact. The peers of `join`, and those that answered a `hearsay join`, are the seeds: while "
     "none of them is a member that is up, they are tried again and again. Name several, on machines that do not "
     "fail together. If a cluster is cut in two, both halves are restarted and their only seed is gone, they "
     "know nothing of each other any more."},
    {"contact.reconnect_interval",
     "Time between two attempts to reach a failed member or a seed. Shorter: traffic to machines that are gone. "
     "Longer: a cluster that was cut in two is whole again later."},
    {"contact.pause_min",
     "An agent that did not run for longer than this (a paused machine, a debugger) accuses nobody for what it "
     "missed."},

    {"crash",
     "How a crashed process is distinguished from a paused process and from a silent machine, in both "
     "families (docs/protocol/crash.md). Give all nodes the same settings."},
    {"crash.watch",
     "Each member keeps idle connections to three others, which close when its process exits. Off: a crash is "
     "found by silence alone, after seconds."},
    {"crash.pause_max",
     "How long a process may be paused (garbage collection, swap, a debugger), or take to restart after SIGTERM, "
     "before it is failed. Shorter: pauses become failures. Longer: a process that hangs stays a member for that "
     "long. 0: no pause is tolerated."},
    {"crash.silence_max",
     "How long a machine may be silent (a live migration, a switch that restarts). Shorter timeouts of `[swim]` "
     "and `[heartbeat]` end the same wait earlier. Too short: brief interruptions become failures."},

    {"zones", "How an agent with a `zone` speaks with other zones (docs/zones.md)."},
    {"zones.gateway",
     "This agent may become one of the three gateways of its zone. Turn it off where other zones cannot be "
     "reached. "
     "If all members that are up have it off, they are chosen anyway."},
    {"zones.advertise",
     "The address at which other zones reach this agent, if they cannot reach `advertise` (NAT). Forward UDP and "
     "TCP "
     "from there to the gossip port. If some members of a zone have one, only they become gateways."},
    {"zones.interval", "How often a gateway pings each other zone. Give all nodes the same."},
    {"zones.timeout",
     "A zone is cut off when it has not been heard from for this long, neither directly nor through others. At "
     "least six intervals. Shorter: brief interruptions are reported. Longer: its services stay in answers for "
     "that long."},

    {"state", "What members say about themselves: `hearsay state`, `hearsay members --state`."},
    {"state.sync_interval",
     "Time between two comparisons with a random member; small changes do not wait for them. While nothing "
     "changes, up to 16 times as long. Shorter: more traffic. Longer: large values, and what was missed, come "
     "later."},
    {"state.tombstone_age",
     "How long a deleted key is remembered. A member that was away for longer fetches the whole state again."},
    {"state.node_bytes_max",
     "Bytes of this node's own state: keys, values, and 16 for each. If there is more already, it can only "
     "shrink."},
    {"state.total_bytes_max", "Bytes of all members' states that this node knows; it accepts no more."},
    {"state.automatic",
     "Publish `release`, this agent's version, and `addresses`, `http=IP:PORT,https=IP:PORT`, as far as others "
     "can reach these. Keys of the same name in `[state.keys]` win."},
    {"state.load",
     "Publish `load`: the machine's load average of a minute, for each processor. It is measured every 15 s and "
     "published when it has changed by a fifth."},
    {"state.keys",
     "Keys and values that this agent publishes at each start, such as `dc = \"eu\"`; `hearsay state` changes "
     "them while it runs. A reload publishes those that changed in the file and deletes those that were removed "
     "from it."},

    {"events", "User events: `hearsay event`."},
    {"events.bytes_max",
     "Name and payload of one event; the same on all members. Serf agents hear at once of events that fit a "
     "packet (some 1300 bytes), late of others up to 9 KiB, and never of larger ones."},
    {"events.order_window",
     "Events wait for this long, and are then delivered in the order of their times: those of one member as it "
     "sent them. 0: they are delivered as they arrive."},
    {"events.replay",
     "After a join, also deliver recent events from before the join. After a restart with `data_dir` those that "
     "were missed are always delivered."},

    {"kv", "The configuration that the cluster shares (docs/kv.md)."},
    {"kv.tombstone_age",
     "How long a deleted key is remembered, so that a delayed older write cannot bring it back. A member that was "
     "away for longer is told what is gone."},
    {"kv.bytes_max",
     "Bytes of all entries: keys, values, and 64 for each; the same on all members. Writes beyond it are refused."},
    {"kv.repair_by",
     "How two members find the entries in which they differ: `sketch`, by coded symbols; `tree`, by hashes of "
     "ranges; `choice`, by what seems cheaper."},
    {"kv.signers",
     "Whose signatures count under which prefixes: `\"app/\" = \"PUBLICKEY PUBLICKEY\"`; the same on all "
     "members. See docs/kv.md."},
    {"kv.siblings",
     "Prefixes of keys that keep all values that were written at the same time, instead of the last one; the "
     "same on all members. See docs/kv.md."},
    {"kv.history_bytes_max", "Bytes of earlier values that are remembered for `hearsay kv history`."},
    {"kv.on_disk",
     "Keep the entries in `data_dir` as well (`kv.db`); a write completes when it is safe there. Off, or without "
     "`data_dir`: they are in memory only, and after a restart other members bring them."},

    {"files", "Files that spread from member to member (docs/files.md)."},
    {"files.enabled", "Fetch, keep and serve the cluster's files, if there is a directory for them."},
    {"files.dir", "Where the files are kept. Empty: `files` in `data_dir`."},
    {"files.rate",
     "Bytes (not bits) per second that pieces of files may use, in each direction. A reload applies it to running "
     "transfers. 0: no limit."},
    {"files.bytes_max",
     "Bytes of all files together. 0: a tenth of the disk. A twentieth of it always stays free."},
    {"limits",
     "Limits on what peers can make this node store. What exceeds a limit is dropped and counted; `hearsay info` "
     "shows it."},
    {"limits.members_max", "Members, whatever their status."},
    {"limits.rumors_max", "Rumors that wait to be sent."},
    {"limits.rumor_bytes_max", "Their bytes."},
    {"limits.history_bytes_max", "Bytes of past changes that are kept with their evidence, for `hearsay why`."},
    {"limits.streams_max",
     "Inbound TCP connections at once; each costs a file descriptor. When all are taken, a newcomer gets the place "
     "of the address that holds the most, non-members before members, the longest silence first. Together they "
     "hold at most four times `limits.stream_bytes_max`."},
    {"limits.stream_bytes_max", "Bytes of one request or reply over TCP."},
    {"limits.inflated_bytes_max",
     "The same after decompression. What grows to more than 16 times its size may be as much in 10 s, from all "
     "senders together."},
    {"limits.pushed_nodes_max", "Entries of one exchange of member tables."},
    {"limits.handlers_max",
     "Programs of `[[on]]` that run at the same time. No handler has more than a quarter of them."},
    {"limits.handlers_waiting_max",
     "Events or queries that wait for one handler, at most 16 MiB; then the oldest is dropped, with a warning."},

    {"crypto",
     "Switching encryption on in a running cluster: first give every node the keys with both settings off, then "
     "switch `verify_outgoing` on everywhere, then `verify_incoming` (docs/operating.md)."},
    {"crypto.verify_incoming", "Refuse plaintext when there are keys."},
    {"crypto.verify_outgoing", "Encrypt when there are keys."},
};

// What the loader says of this value: "choose 10ms to 3600s, or ..." gives "10ms to 3600s".
std::string choice_for(const Setting& setting, std::string value) {
  static constexpr std::string_view kChoose = "choose ";
  const std::string key(setting.key);
  for (const Fault& fault : load_config_text("", "", {{key, "", std::move(value)}}).faults) {
    if (fault.key == key && fault.cure.starts_with(kChoose))
      return fault.cure.substr(kChoose.size(), fault.cure.find_first_of(",;") - kChoose.size());
  }
  return {};
}

// "3600s" as people write it.
std::string shortened(const std::string& range) {
  std::istringstream words(range);
  std::string out;
  for (std::string word; words >> word;) {
    const auto duration = to_number<double>(word) ? std::nullopt : parse_duration(word);
    out += (out.empty() ? "" : " ") + (duration ? duration_text(*duration) : word);
  }
  return out;
}

// Without the quotes that it has in a file; a list or table without entries is nothing.
std::string plain(std::string value) {
  if (value == "[]" || value == "{}") return {};
  if (value.starts_with('"')) return value.substr(1, value.size() - 2);
  return value;
}

}  // namespace

std::string_view meaning_of(std::string_view key) {
  const auto found = std::ranges::find(kMeanings, key, &Meaning::first);
  return found == std::end(kMeanings) ? std::string_view() : found->second;
}

std::string default_of(const Setting& setting) {
  const auto of = [&](std::string_view profile) {
    const Given chosen{"profile", "", std::string(profile)};
    return plain(setting.show(load_config_text("name = \"\"", "", {chosen}).config));
  };
  const std::string lan = of("lan");
  if (setting.key == "profile") return lan;
  std::string others;
  for (const char* profile : {"local", "wan"}) {
    if (const std::string value = of(profile); value != lan)
      others += (others.empty() ? "" : ", ") + std::string(profile) + " " + value;
  }
  return lan + (others.empty() ? "" : " (" + others + ")");
}

std::string range_of(const Setting& setting) {
  if (setting.kind.starts_with('"')) {  // the values themselves
    std::string values(setting.kind);
    std::erase(values, '"');
    return values;
  }
  if (setting.kind.starts_with("a duration")) return shortened(choice_for(setting, "100000h"));
  if (setting.kind.find("number") == std::string_view::npos) return {};
  // Which of them is a fault differs. More than the field holds comes last: its range is the wider one.
  for (const char* value : {"255", "65535", "0", "4294967295"}) {
    if (std::string range = choice_for(setting, value); !range.empty()) return range;
  }
  return {};
}

}  // namespace hearsay::agent
