// Every setting: its meaning, formula, range and default, and what happens if it is too small or too large. If a
// default comes from a peer, the peer is named. The three profiles are memberlist's (DefaultLocal, DefaultLAN,
// DefaultWAN). docs/decisions/ has the reasons for values that differ.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/admission.h"
#include "hearsay/bytes.h"
#include "hearsay/heartbeat.h"
#include "hearsay/ids.h"
#include "hearsay/kv_signed.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "hearsay/time.h"

namespace hearsay {

// Presets for the distance between nodes.
enum class Profile : std::uint8_t { local, lan, wan };
const char* name_of(Profile profile);

// What to do when another address claims the name of a member that is up. It never gets it while the holder lives.
enum class ConflictPolicy : std::uint8_t {
  refuse,  // a newcomer that joins through this node is refused and told why
  stop,    // the same; if it is our own name, the members vote on its owner as in Serf, and the loser stops
  warn,    // only report it
};
const char* name_of(ConflictPolicy policy);

inline constexpr std::size_t kNameBytesMax = 128;  // Serf's ValidateNodeNames limit
// The highest incarnation to start with. It leaves enough of the 32 bits to refute for a lifetime.
inline constexpr std::uint32_t kFirstIncarnationMax = 0xf000'0000u;
inline constexpr std::size_t kMetaBytesMax = 512;  // memberlist MetaMaxSize
inline constexpr std::size_t kSeedsMax = 64;
inline constexpr std::size_t kLabelBytesMax = 255;  // memberlist label length is one byte

// The swim protocol. Defaults are those of the lan profile; the comments give local / lan / wan.
struct SwimConfig {
  // Time between two probes of this node, each for one member. Some node probes each member about once per
  // interval. local 1 s / lan 1 s / wan 5 s; 10 ms .. 1 h. Too small: traffic. Too large: slow detection (first
  // suspicion comes about one interval after the death).
  Duration probe_interval = std::chrono::seconds(1);
  // How long to wait for the direct ack before helpers are asked. 200 ms / 500 ms / 3 s; < probe_interval.
  // Choose the 99th percentile of the round trip. Too small: needless indirect probes.
  Duration probe_timeout = std::chrono::milliseconds(500);
  // Helpers asked if the direct probe got no answer (SWIM's k). 1 / 3 / 3; 0 .. 16.
  std::uint8_t indirect_probes = 3;
  // Also ping over TCP if the direct probe got no answer (memberlist TCP fallback). On. Off: members fail if a
  // firewall blocks only UDP.
  bool stream_probe = true;
  // suspicion min = suspicion_mult * max(1, log10 N) * probe_interval. 3 / 4 / 6; 1 .. 100.
  // Too small: slow nodes are declared dead before they can refute.
  std::uint8_t suspicion_mult = 4;
  // suspicion max = suspicion_max_mult * min; it shrinks to min as suspicion_mult - 2 others confirm
  // (Lifeguard). 6 / 6 / 6; 1 .. 100.
  std::uint8_t suspicion_max_mult = 6;
  // The local health score stays below this; probe interval and deadline are multiplied by score + 1
  // (Lifeguard; memberlist AwarenessMaxMultiplier). 8; 1 .. 100; 1 switches it off.
  std::uint8_t health_max = 8;
  // Time between two gossip ticks. 100 ms / 200 ms / 500 ms; 10 ms .. 1 h.
  Duration gossip_interval = std::chrono::milliseconds(200);
  // Peers told in each tick (fanout). 3 / 3 / 4; 0 .. 64. 0: news travels on probes and push/pull only.
  std::uint8_t gossip_fanout = 3;
  // A rumor is sent retransmit_mult * ceil(log10(N + 1)) times by each node that holds it. 2 / 4 / 4; 1 .. 100.
  // Too small: some nodes miss it until the next push/pull.
  std::uint8_t retransmit_mult = 4;
  // Dead members are gossiped to for this long, so that a live one hears of it and refutes; afterwards peers
  // that run memberlist forget them, within a probe interval for each member. 15 s / 30 s / 60 s.
  Duration gossip_to_the_dead = std::chrono::seconds(30);
  // Time between two comparisons of the table with a random member; tables that differ are exchanged. Multiplied by
  // ceil(log2 N - 5) + 1 above 32 nodes. 15 s / 30 s / 60 s; 0 switches it off.
  Duration push_pull_interval = std::chrono::seconds(30);
  // Deadline of one stream exchange, including the connection. 1 s / 10 s / 30 s.
  Duration stream_timeout = std::chrono::seconds(10);
};

// The Serf layer of the swim protocol, with Serf's own defaults.
struct SerfConfig {
  // How long a leave waits until its rumors were sent often enough, for each of the two. 5 s.
  Duration broadcast_timeout = std::chrono::seconds(5);
  // How long a leaving node stays after its rumors were sent. 1 s.
  Duration leave_propagate_delay = std::chrono::seconds(1);
  // How long an intent about an unknown member is kept. 5 min.
  Duration recent_intent_timeout = std::chrono::minutes(5);
  // Failed members are forgotten after this time (72 h; Serf's ReconnectTimeout is 24 h, Consul uses 72 h),
  // members that left after `tombstone_timeout` (24 h).
  Duration forget_after = std::chrono::hours(72);
  Duration tombstone_timeout = std::chrono::hours(24);
};

// Staying in contact, with both protocols.
struct ContactConfig {
  // Addresses ("host", "host:port") that are contacted again and again until an up member is at each of them.
  // Seeds have no other role. Names are resolved at each attempt, and stand for all their addresses. "NODE/host"
  // means only that node. At most 64.
  std::vector<std::string> seeds;
  // Time between two attempts to reach a seed or a failed member. 5 s / 10 s / 30 s; 100 ms .. 1 h.
  // Too small: traffic to dead machines. Too large: partitions heal late.
  Duration reconnect_interval = std::chrono::seconds(10);
  // If this process was paused for longer than this, the node blames itself: it accuses nobody for what it missed,
  // and gives running suspicions that much more time. 500 ms; 50 ms .. 1 h.
  Duration pause_min = std::chrono::milliseconds(500);
};

// Tells a process that has ended from a paused one, and from a silent machine, with both protocols
// (docs/protocol/crash.md). Use the same values in the whole cluster.
struct CrashConfig {
  // Each member keeps an idle stream to three others. When a process ends, its kernel closes them. On. Off:
  // crashes are noticed only by silence, after seconds.
  bool watch = true;
  // How long may a healthy process be paused, by garbage collection, swap or a debugger? An announced restart may
  // take as long. 30 s; 0 .. 1 h. Too small: pauses count as failures. Too large: hanging processes are kept for
  // that long. 0: members that are paused or restart fail as soon as the time to refute is over.
  Duration pause_max = std::chrono::seconds(30);
  // How long may a healthy machine be silent, during a live migration or while a switch restarts? 3 s; 100 ms .. 1
  // h. Shorter timeouts (swim, heartbeat) end the same wait earlier. Too small: interruptions count as failures.
  Duration silence_max = std::chrono::seconds(3);
};

inline constexpr std::size_t kZoneBytesMax = 32;
// Members of further zones are refused.
inline constexpr std::size_t kZonesMax = 32;

// How a node with Config::zone speaks with other zones (zones.h).
struct ZonesConfig {
  // This node may be one of the three gateways of its zone. On. Turn it off where other zones cannot be reached.
  // If all members that are up have it off, they are chosen anyway.
  bool gateway = true;
  // The address at which other zones reach this node, if they cannot reach Config::advertise (NAT). If some members
  // of a zone have one, only they become gateways. None.
  std::optional<Address> advertise{};
  // How often a gateway pings each other zone. 1 s; 50 ms .. 1 min.
  Duration interval = std::chrono::seconds(1);
  // A zone is cut off when it was not heard for this long, neither directly nor through others. 8 s; 6 intervals
  // .. 1 h. Too small: short interruptions are reported. Too large: its services stay in answers for that long.
  Duration timeout = std::chrono::seconds(8);
};

// What nodes publish about themselves (state.h), with both protocols.
struct StateConfig {
  // Time between two comparisons with a random peer. Most changes travel as rumors and do not wait for it. While
  // nothing changes, up to 16 times as long. 1 s / 1 s / 5 s; 10 ms .. 1 h. Too small: traffic. Too large: large
  // values, and changes that a rumor missed, arrive late.
  Duration sync_interval = std::chrono::seconds(1);
  // How long a deleted key is remembered. A node that was away for longer gets the whole state. 1 h; 1 s .. 30
  // days.
  Duration tombstone_age = std::chrono::hours(1);
  // Bytes of this node's own state: keys, values, and 16 for each. 1 MiB; 1 KiB .. 4 MiB. More is refused.
  std::uint32_t node_bytes_max = 1u << 20;
  // Bytes of all states that this node knows; more is not accepted. 256 MiB; 64 KiB .. 4 GiB - 1.
  std::uint32_t total_bytes_max = 256u << 20;
};

// User events, with both protocols.
struct EventsConfig {
  // Bytes of an event's name and payload. Serf agents get only events that fit into a packet (about 1300 bytes);
  // hearsay nodes fetch larger ones over streams. 64 KiB; 1 KiB .. 1 MiB; the same in the whole cluster.
  std::uint32_t bytes_max = 64u << 10;
  // Events are held back for this time and then delivered in the order of their times, so those of one member
  // arrive in the order of sending. Even later ones are marked `late`. 0: delivered at once; .. 1 min. 0.
  Duration order_window{};
  // A joining member also gets recent events, as far as the others still know them. Off.
  bool replay = false;
};

// How members find out in which entries they differ.
enum class RepairBy : std::uint8_t {
  choice,  // chosen by the estimated number of differences
  sketch,  // coded symbols first: few bytes and round trips for up to about 2,900 differences; then the tree
  tree,    // hashes of smaller and smaller ranges
};
const char* name_of(RepairBy by);

// Who must sign some keys of the configuration that the whole cluster shares.
struct KvSigners {
  std::string prefix;             // "app/": all keys that begin with this
  std::vector<std::string> keys;  // public keys (Ed25519) in base64
  bool operator==(const KvSigners&) const = default;
};
// The configuration that the whole cluster shares (kv.h). Members compare what they hold at state.sync_interval.
struct KvConfig {
  // How long a deletion is remembered, so that an older write that arrives late cannot bring the key back. A
  // member that was away for longer is told what is gone. 168 h; 1 min .. 1 year.
  Duration tombstone_age = std::chrono::hours(168);
  // Bytes of all entries: keys, values, and 64 for each. Further writes are refused, and those of others not
  // accepted, so use the same value in the whole cluster. 512 MiB; 64 KiB .. 4 GiB - 1.
  std::uint32_t bytes_max = 512u << 20;
  RepairBy repair_by = RepairBy::choice;
  // Who must sign the values of which keys (kv_signed.h); the same on all members. Older unsigned values stay.
  // None.
  std::vector<KvSigners> signers{};
  // Keys with one of these prefixes keep all values that were written without knowledge of each other, until a
  // write replaces them (ReadKvSiblings). For other keys the latest write counts. The same on all members. None.
  std::vector<std::string> siblings{};
  // Bytes of former values that are remembered (ReadKvHistory), for all keys together: the value, the key
  // twice, and 320 for each. 32 MiB; 0 .. 1 GiB.
  std::uint32_t history_bytes_max = 32u << 20;
  // Set by a Host. Without it, no signature is accepted.
  VerifySignature verify = nullptr;
  // The driver keeps them on a disk (SaveKv), and writes end when they are there. A Host sets it by itself. Off.
  bool keep = false;
  // The driver has a case for SaveKv, so the node need not find that out (action.h). Off.
  bool handles_save_kv = false;
  // How many runs of members are remembered that have written keys, and whose values are all gone. By them a member
  // that returns after tombstone_age is told what was deleted. Those whose values went first are forgotten first.
  // The lowest value in the cluster counts. 16384; 8 .. 65536. Each takes about 250 bytes.
  std::uint32_t past_writers_max = 16384;
};

// Limits of what peers can make a node hold. Everything beyond them is dropped and counted.
struct Limits {
  std::uint32_t members_max = 100000;            // rows; those that are down give way to new members
  std::uint32_t rumors_max = 8192;               // entries of the rumor queue
  std::uint32_t rumor_bytes_max = 4u << 20;      // bytes of the rumor queue
  std::uint32_t history_bytes_max = 256u << 10;  // changes kept with their evidence
  std::uint32_t streams_max = 512;               // inbound streams at once; each costs a descriptor
  std::uint32_t stream_bytes_max = 20u << 20;    // bytes of one stream's request or reply (memberlist: 20 MiB)
  std::uint32_t inflated_bytes_max = 40u << 20;  // after decompression (memberlist: 40 MiB)
  std::uint32_t pushed_nodes_max = 1u << 20;     // entries of one push/pull (memberlist: 1048576)
  std::uint32_t past_identities_max = 1024;  // revoked ones, ephemeral ones that are gone, and ended invitations
};

// Encryption. Without keys everything is sent in plain text.
struct CryptoConfig {
  std::vector<Bytes> keys;      // 16, 24 or 32 bytes each; the first one encrypts, all decrypt
  bool verify_incoming = true;  // refuse plaintext if there are keys (memberlist GossipVerifyIncoming)
  bool verify_outgoing = true;  // encrypt if there are keys (memberlist GossipVerifyOutgoing)
  // The driver saves keys. A change of the keyring takes effect, and is answered, only when it has been saved.
  // Off: changes are lost with the node.
  bool save_keys = false;
  // With identities: never use the permanent keys of pairs, which members of release 0.4 need.
  bool require_forward_secrecy = false;
};

struct Config {
  // The member's name, unique in the cluster. 1 .. 128 bytes of printable UTF-8 without spaces. Required.
  std::string name;
  // The address at which others contact this node; must not be unspecified. Required.
  Address advertise;
  // Other addresses of this node, as found by the driver. A node that is told to join one of them is told to join
  // itself. An unspecified address stands for all loopback addresses.
  std::vector<Address> also_at;
  // Published with the member; at most 512 bytes when encoded.
  Tags tags;
  // The first incarnation; from disk if there is one, otherwise 1. 1 .. kFirstIncarnationMax.
  Incarnation first_incarnation{1};
  // The generation of this run's own state; from disk if there is one: one more than in the previous run. A node
  // that starts with a used one learns that from its peers, and takes a higher one. 1 .. kFirstGenerationMax. 1.
  std::uint32_t first_generation = 1;
  // The Lamport clocks at the start, of news about members, of user events and of queries; from disk if there are
  // any, otherwise 1. >= 1. A node that starts with a later event clock gets only the events since that time.
  LamportTime first_lamport{1};
  LamportTime first_event_time{1};
  LamportTime first_query_time{1};
  // What to do if two nodes have one name: refuse (default), stop or warn.
  ConflictPolicy name_conflict = ConflictPolicy::refuse;
  // The cluster's name. Nodes with another name are neither accepted nor joined, and the log shows both names. So
  // a wrong seed, or an address that another node has now, does not merge two clusters. The name is compared at
  // joins. It prevents mistakes, not attacks: use keys for that. Serf agents, and nodes without it, fit into all
  // clusters. "" .. 128 bytes.
  std::string cluster;
  // Separates clusters that share a network: packets with another label are dropped. "" .. 255 bytes.
  // Serf agents have no label, so leave it empty in a cluster with them.
  std::string label;
  // Datagram budget in bytes before IP and UDP headers. 1400 (memberlist UDPBufferSize); 1024 .. 65000:
  // the largest news of one member must fit.
  std::uint16_t packet_bytes = 1400;
  // Compress (LZW) streams, and gossip that becomes smaller by it (memberlist EnableCompression).
  bool compression = true;

  // Measure how far members are from each other (hearsay/coordinates.h), as Serf does. This takes 45 bytes in each
  // answer to a probe (130 for Serf), and about 200 bytes of memory a member. Not with the heartbeat protocol. On.
  bool coordinates = true;

  // The membership protocol; the same in the whole cluster. swim.
  Family family = Family::swim;
  SwimConfig swim;
  HeartbeatConfig heartbeat;
  SerfConfig serf;
  ContactConfig contact;
  CrashConfig crash;
  StateConfig state;
  EventsConfig events;
  KvConfig kv;
  CryptoConfig crypto;
  Limits limits;
  // Who may be a member. Everybody.
  AdmissionConfig admission;
  // The data centre or network of this node (zones.h), also published as the tag "zone". "": none, and this node
  // speaks with all members. Up to 32 letters, digits, '-', '_' and '.'. Only with the swim protocol.
  std::string zone{};
  ZonesConfig zones{};
  // A node without an identity gets one with this invitation (identity.h), and hears nobody until then. "": none.
  std::string invitation{};
  // This node will never return under its name once it has ended. All members forget it a second after it has left
  // or failed, so that nothing waits for it. Published as the tag "_ephemeral". Off.
  bool ephemeral = false;

  // The defaults of a profile. Name and advertise must still be set.
  static Config of(Profile profile);
};

// One error of a configuration. `key` is the name in the configuration file ("swim.probe_timeout").
struct ConfigFault {
  std::string key;
  std::string cause;
  std::string cure;
};

// The tags without those to `remove`, and with the values of `set`.
Tags with_changes(Tags tags, const Tags& set, const std::vector<std::string>& remove);
// The bytes that these tags take in a member's messages (Serf's encoding: 0xff and a map).
std::size_t encoded_bytes(const Tags& tags);
// Why tags that are too large are refused, with their sizes; empty if they fit.
std::string tags_complaint(const Tags& tags);

// All errors; empty if Node::create accepts the configuration.
std::vector<ConfigFault> validate(const Config& config);

}  // namespace hearsay
