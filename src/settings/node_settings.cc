#include "settings/node_settings.h"

#include "settings/node_types.h"
#include "settings/types.h"

namespace hearsay::settings {

Settings node_settings(Config& c) {
  using namespace std::chrono_literals;
  return {
      {"name", text(c.name, kNameBytesMax),
       "The member's name, which is unique in the cluster and has no spaces. Default: the host's name."},
      {"name_conflict", choice<ConflictPolicy::warn>(c.name_conflict),
       "What to do when another address claims the name of a member that is up. `refuse`: a newcomer that joins "
       "through this agent is refused and told why. `stop`: the same, and when it is this agent's own name, all "
       "members are asked where they know it to be, as Serf agents do; if more know it elsewhere, this agent "
       "exits. `warn`: only log it. In no case does the newcomer get the name of a living member."},
      {"cluster", text(c.cluster, kNameBytesMax),
       "The cluster's name. A hearsay node with another name is refused when it joins, and both names are in the "
       "log, so a wrong seed or a reused address does not merge two clusters. Serf agents, and nodes without a "
       "name, fit all clusters: one that is a member of two does not merge them, but each logs that it knows "
       "members of the other. This prevents mistakes, not attacks; keys do that."},
      {"zone", text(c.zone),
       "The data centre or network of this machine: up to 32 letters, digits, `-`, `_` and `.`. A zone detects "
       "failures of its own members, and only its gateways speak with other zones. Also published as the tag "
       "`zone`. Default: none. Only with the swim family. See docs/zones.md."},
      {"label", text(c.label, kLabelBytesMax),
       "Separates clusters that share a network: packets with another label are dropped. Serf agents have none, so "
       "leave it empty with them."},
      {"tags", map(c.tags),
       "Strings that are published with this member, such as `role = \"web\"`; together at most 512 bytes.",
       kReloads},
      {"allow", networks(c.admission.allow),
       "Networks in which members' addresses must be, such as `[\"10.0.0.0/8\", \"::1/128\"]`. Default: any "
       "address. See docs/configuration.md#admission.",
       kReloads},
      {"admit", admission_rules(c.admission.rules),
       "Rules that admit or refuse members, each a table `[[admit]]`: docs/configuration.md#admission.", kReloads},
      {"family", choice<Family::heartbeat>(c.family),
       "How nodes learn of each other: `swim`, which is compatible with Serf, or `heartbeat` "
       "(docs/protocol/heartbeat.md). The same in the whole cluster: a node of the other family is refused when it "
       "joins."},
      {"packet_bytes", bytes(c.packet_bytes, {1024, 65000}),
       "The largest datagram, without IP and UDP headers. Too large for the network: datagrams are fragmented and "
       "lost."},
      {"compression", boolean(c.compression), "Compress streams, and gossip packets when that makes them smaller."},
      {"coordinates", boolean(c.coordinates),
       "Learn how far members are from each other, and tell others, for `hearsay rtt` and `serf rtt`: 23 bytes in "
       "each answer to a probe, 130 for Serf. Without effect in the heartbeat family, which has no probes."},
      {"ephemeral", boolean(c.ephemeral),
       "This machine will never return under its name, like a spot machine or a pod. SIGTERM makes it leave, and "
       "all "
       "members forget it a second after it has left or failed. See docs/autoscaling.md."},
      {"swim.probe_interval", duration(c.swim.probe_interval, 10ms, 1h),
       "Time between two probes by this node. Shorter: more traffic. Longer: a crash is noticed later.", kReloads},
      {"swim.probe_timeout", duration(c.swim.probe_timeout, 1ms, 1h),
       "How long to wait for an answer before other members are asked to probe; less than `swim.probe_interval`. "
       "Choose the 99th percentile of the round trip. Too short: needless indirect probes.",
       kReloads},
      {"swim.indirect_probes", number(c.swim.indirect_probes, {0, 16}),
       "How many other members are asked to probe a member that did not answer.", kReloads},
      {"swim.stream_probe", boolean(c.swim.stream_probe),
       "Also ping a member that did not answer over TCP. Off: a firewall that blocks only UDP makes members fail.",
       kReloads},
      {"swim.suspicion_mult", number(c.swim.suspicion_mult, {1, 100}),
       "A suspect has at least `suspicion_mult` * max(1, log10 N) * `probe_interval` to answer, in a cluster of N "
       "members. Too small: slow nodes are declared failed.",
       kReloads},
      {"swim.suspicion_max_mult", number(c.swim.suspicion_max_mult, {1, 100}),
       "A suspect has at most this multiple of that time, as long as nobody else confirms the suspicion.",
       kReloads},
      {"swim.health_max", number(c.swim.health_max, {1, 100}),
       "A node that is slow itself probes less often and waits longer for answers: at most this many times. 1: it "
       "never does.",
       kReloads},
      {"swim.gossip_interval", duration(c.swim.gossip_interval, 10ms, 1h), "Time between two rounds of gossip.",
       kReloads},
      {"swim.gossip_fanout", number(c.swim.gossip_fanout, {0, 64}),
       "How many members are sent updates in each round. With 0, updates travel on probes and table exchanges "
       "only.",
       kReloads},
      {"swim.retransmit_mult", number(c.swim.retransmit_mult, {1, 100}),
       "Each node sends a rumor `retransmit_mult` * ceil(log10(N + 1)) times, in a cluster of N members. Too "
       "small: some members miss it until the next table exchange.",
       kReloads},
      {"swim.gossip_to_the_dead", duration(c.swim.gossip_to_the_dead, 0s, 24h),
       "Failed members are still sent updates for this long, so that one that is alive can object.", kReloads},
      {"swim.push_pull_interval", duration(c.swim.push_pull_interval, 100ms, 24h, kOrZero),
       "Time between two comparisons of the member table with a random member; tables that differ are exchanged. 0 "
       "switches them off. Above 32 members it is longer: 3 times at 100, 6 times at 1,000.",
       kReloads},
      {"swim.stream_timeout", duration(c.swim.stream_timeout, 10ms, 1h),
       "How long one exchange over TCP may take, with dialling.", kReloads},
      {"heartbeat.interval", duration(c.heartbeat.interval, 10ms, 1h),
       "Time between two rounds, in which a node raises its own counter and contacts peers. The same in the whole "
       "cluster: a node whose interval differs by a factor of 4 is refused.",
       kReloads},
      {"heartbeat.interval_max", duration(c.heartbeat.interval_max, 10ms, 1h, kOrZero),
       "While nothing but counters changes, the time between two rounds doubles up to this; a new member, a "
       "verdict or a changed state brings `heartbeat.interval` back at once. 0: it stays the same. Timeouts that "
       "are too short for it are refused, and the error names a value that works.",
       kReloads},
      {"heartbeat.fanout", number(c.heartbeat.fanout, {1, 16}),
       "Peers contacted in a round. Traffic grows with it; the age of updates falls with its logarithm.", kReloads},
      {"heartbeat.mode", choice<ExchangeMode::digest>(c.heartbeat.mode),
       "What two nodes tell each other: `push` sends the table, `pull` asks for the peer's, `push-pull` does both, "
       "`digest` sends one datagram for each message however large the cluster is, and the age of updates grows "
       "with the cluster. All nodes answer all modes.",
       kReloads},
      {"heartbeat.exchange_bytes_max", bytes(c.heartbeat.exchange_bytes_max, {1024, 1u << 20}),
       "Bytes of one direction of an exchange of tables. A larger table is sent in parts.", kReloads},
      {"heartbeat.expected_members", number(c.heartbeat.expected_members, {2, 1'000'000}),
       "The largest cluster that the timeouts are meant for. The agent warns when there are more members.",
       kReloads},
      {"heartbeat.detector", choice<DetectorKind::phi>(c.heartbeat.detector),
       "When a member is suspected: with `timeout`, when its counter has not increased for a fixed time; with "
       "`phi`, when it has not increased for improbably long, given its history.",
       kReloads},
      {"heartbeat.suspect_after", duration(c.heartbeat.suspect_after, 20ms, 24h),
       "With `timeout`: a member is suspected after this much silence; a time that is too short for mode, fanout "
       "and `heartbeat.expected_members` is refused, and the error names a value that works. With `phi`: it is "
       "suspected after four times this at the latest, or after twice the age of updates.",
       kReloads},
      {"heartbeat.failed_after", duration(c.heartbeat.failed_after, 20ms, 24h),
       "The same, for declaring a member failed.", kReloads},
      {"heartbeat.phi_distribution", choice<PhiDistribution::exponential>(c.heartbeat.phi_distribution),
       "How the times between two increases are distributed. Phi 8 is a silence of pause + mean + 5.6 deviations "
       "with `normal`, of pause + 18.4 means with `exponential`.",
       kReloads},
      {"heartbeat.phi_suspect", fraction(c.heartbeat.phi_suspect, {1, 100}),
       "A member is suspected when phi reaches this value. `hearsay why MEMBER` shows what it is in seconds.",
       kReloads},
      {"heartbeat.phi_failed", fraction(c.heartbeat.phi_failed, {1, 100}),
       "A member is failed when phi reaches this value; at least `heartbeat.phi_suspect`.", kReloads},
      {"heartbeat.phi_window", number(c.heartbeat.phi_window, {4, 10'000}),
       "Phi is computed from about this many recent increases.", kReloads},
      {"heartbeat.phi_min_deviation", duration(c.heartbeat.phi_min_deviation, 1ms, 1h),
       "A smaller deviation counts as this. Too small: the first lost packet makes a suspect.", kReloads},
      {"heartbeat.phi_pause", duration(c.heartbeat.phi_pause, 0s, 1h),
       "Silence that is normal here; it is added to the mean.", kReloads},
      {"heartbeat.verdict", choice<VerdictRule::majority>(c.heartbeat.verdict),
       "Who makes a suspect failed: each node for itself (`own`), or more than half of the members that are up "
       "(`majority`).",
       kReloads},
      {"serf.broadcast_timeout", duration(c.serf.broadcast_timeout, 10ms, 1h),
       "How long a leaving node waits until each of its two rumors was sent often enough.", kReloads},
      {"serf.leave_propagate_delay", duration(c.serf.leave_propagate_delay, 0s, 1h),
       "How long a leaving node stays after that.", kReloads},
      {"serf.recent_intent_timeout", duration(c.serf.recent_intent_timeout, 1s, 24h),
       "An update that an unknown member is joining or leaving is remembered for this long.", kReloads},
      {"serf.forget_after", duration(c.serf.forget_after, 1s, 365 * 24h),
       "Failed members are forgotten after this.", kReloads},
      {"serf.tombstone_timeout", duration(c.serf.tombstone_timeout, 1s, 365 * 24h),
       "Members that left are forgotten after this. Below a minute, late gossip may bring one back, and it fails.",
       kReloads},
      {"contact.reconnect_interval", duration(c.contact.reconnect_interval, 100ms, 1h),
       "Time between two attempts to reach a failed member or a seed. Shorter: traffic to machines that are gone. "
       "Longer: a cluster that was cut in two is whole again later.",
       kReloads},
      {"contact.pause_min", duration(c.contact.pause_min, 50ms, 1h),
       "An agent that did not run for longer than this (a paused machine, a debugger) accuses nobody for what it "
       "missed.",
       kReloads},
      {"crash.watch", boolean(c.crash.watch),
       "Each member keeps idle connections to three others, which close when its process exits. Off: a crash is "
       "found by silence alone, after seconds.",
       kReloads},
      {"crash.pause_max", duration(c.crash.pause_max, 0s, 1h),
       "How long a process may be paused (garbage collection, swap, a debugger), or take to restart after SIGTERM, "
       "before it is failed. Shorter: pauses become failures. Longer: a process that hangs stays a member for that "
       "long. 0: no pause is tolerated.",
       kReloads},
      {"crash.silence_max", duration(c.crash.silence_max, 100ms, 1h),
       "How long a machine may be silent (a live migration, a switch that restarts). Shorter timeouts of `[swim]` "
       "and `[heartbeat]` end the same wait earlier. Too short: brief interruptions become failures.",
       kReloads},
      {"zones.gateway", boolean(c.zones.gateway),
       "This agent may become one of the three gateways of its zone. Turn it off where other zones cannot be "
       "reached. If all members that are up have it off, they are chosen anyway."},
      {"zones.interval", duration(c.zones.interval, 50ms, 60s),
       "How often a gateway pings each other zone. Give all nodes the same.", kReloads},
      {"zones.timeout", duration(c.zones.timeout, 300ms, 1h),
       "A zone is cut off when it has not been heard from for this long, neither directly nor through others. At "
       "least six intervals. Shorter: brief interruptions are reported. Longer: its services stay in answers for "
       "that long.",
       kReloads},
      {"state.sync_interval", duration(c.state.sync_interval, 10ms, 1h),
       "Time between two comparisons with a random member; small changes do not wait for them. While nothing "
       "changes, up to 16 times as long. Shorter: more traffic. Longer: large values, and what was missed, come "
       "later.",
       kReloads},
      {"state.tombstone_age", duration(c.state.tombstone_age, 1s, 30 * 24h),
       "How long a deleted key is remembered. A member that was away for longer fetches the whole state again.",
       kReloads},
      {"state.node_bytes_max", bytes(c.state.node_bytes_max, {1u << 10, 4u << 20}),
       "Bytes of this node's own state: keys, values, and 16 for each. If there is more already, it can only "
       "shrink.",
       kReloads},
      {"state.total_bytes_max", bytes(c.state.total_bytes_max, {64u << 10, UINT32_MAX}),
       "Bytes of all members' states that this node knows; it accepts no more.", kReloads},
      {"events.bytes_max", bytes(c.events.bytes_max, {1u << 10, 1u << 20}),
       "Name and payload of one event; the same on all members. Serf agents hear at once of events that fit a "
       "packet (some 1300 bytes), late of others up to 9 KiB, and never of larger ones.",
       kReloads},
      {"events.order_window", duration(c.events.order_window, 0s, 1min),
       "Events wait for this long, and are then delivered in the order of their times: those of one member as it "
       "sent them. 0: they are delivered as they arrive.",
       kReloads},
      {"events.replay", boolean(c.events.replay),
       "After a join, also deliver recent events from before the join. After a restart with `data_dir` those that "
       "were missed are always delivered.",
       kReloads},
      {"kv.tombstone_age", duration(c.kv.tombstone_age, 1min, 365 * 24h),
       "How long a deleted key is remembered, so that a delayed older write cannot bring it back. A member that "
       "was away for longer is told what is gone.",
       kReloads},
      {"kv.bytes_max", bytes(c.kv.bytes_max, {64u << 10, UINT32_MAX}),
       "Bytes of all entries: keys, values, and 64 for each; the same on all members. Writes beyond it are "
       "refused.",
       kReloads},
      {"kv.repair_by", choice<RepairBy::tree>(c.kv.repair_by),
       "How two members find the entries in which they differ: `sketch`, by coded symbols; `tree`, by hashes of "
       "ranges; `choice`, by what seems cheaper.",
       kReloads},
      {"kv.signers", signers(c.kv.signers),
       "Whose signatures count under which prefixes: `\"app/\" = \"PUBLICKEY PUBLICKEY\"`; the same on all "
       "members. See docs/kv.md.",
       kReloads},
      {"kv.siblings", prefixes(c.kv.siblings),
       "Prefixes of keys that keep all values that were written at the same time, instead of the last one; the "
       "same on all members. See docs/kv.md.",
       kReloads},
      {"kv.history_bytes_max", bytes(c.kv.history_bytes_max, {0, 1u << 30}),
       "Bytes of earlier values that are remembered for `hearsay kv history`.", kReloads},
      {"kv.past_writers_max", number(c.kv.past_writers_max, {8, 65536}),
       "Runs of members that are remembered after their last value is gone, so that a member that was away for "
       "long "
       "learns what was deleted. The lowest value in the cluster counts. See docs/autoscaling.md.",
       kReloads},
      {"limits.members_max", number(c.limits.members_max, {2, 10'000'000}),
       "Members, whatever their status. Near the limit, those that have left or failed are forgotten early.",
       kReloads},
      {"limits.rumors_max", number(c.limits.rumors_max, {16, 1'000'000}), "Rumors that wait to be sent."},
      {"limits.rumor_bytes_max", bytes(c.limits.rumor_bytes_max, {64u << 10, 1u << 30}),
       "Bytes of the rumors that wait to be sent."},
      {"limits.history_bytes_max", bytes(c.limits.history_bytes_max, {4u << 10, 1u << 30}),
       "Bytes of past changes that are kept with their evidence, for `hearsay why`."},
      {"limits.streams_max", number(c.limits.streams_max, {1, 10'000}),
       "Inbound TCP connections at once; each costs a file descriptor. When all are taken, a newcomer gets the "
       "place of the address that holds the most, non-members before members, the longest silence first. Together "
       "they hold at most four times `limits.stream_bytes_max`."},
      {"limits.stream_bytes_max", bytes(c.limits.stream_bytes_max, {64u << 10, 1u << 30}),
       "Bytes of one request or reply over TCP."},
      {"limits.inflated_bytes_max", bytes(c.limits.inflated_bytes_max, {64u << 10, 1u << 30}),
       "The same after decompression. What grows to more than 16 times its size may be as much in 10 s, from all "
       "senders together."},
      {"limits.pushed_nodes_max", number(c.limits.pushed_nodes_max, {16, 10'000'000}),
       "Entries of one exchange of member tables."},
      {"limits.past_identities_max", number(c.limits.past_identities_max, {2, 20'000}),
       "Identities that are revoked, or ephemeral and gone, and invitations that have ended. Above it, an admitter "
       "retires the oldest, so that they take no room.",
       kReloads},
      {"crypto.verify_incoming", boolean(c.crypto.verify_incoming), "Refuse plaintext when there are keys."},
      {"crypto.verify_outgoing", boolean(c.crypto.verify_outgoing), "Encrypt when there are keys."},
      {"crypto.require_forward_secrecy", boolean(c.crypto.require_forward_secrecy),
       "With identities, refuse the encryption of release 0.4, so that no attacker can make this node use it. "
       "Members "
       "of that release can then not talk to it."},
  };
}

}  // namespace hearsay::settings
