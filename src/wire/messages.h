// Every message as a struct. Wire structs are append only.
//
// Views point into the decoded packet or into the sender's memory, and are valid for the call that gets them.
// Fields have the names on the wire (memberlist net.go, Serf messages.go) in our spelling; each comment lists the
// keys of the msgpack map. Maps are written with keys in ascending byte order and read in any order
// (docs/protocol/memberlist.md).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"

namespace hearsay::wire {

// First byte of a memberlist message, after all wrappers.
enum class Type : std::uint8_t {
  ping = 0,
  indirect_ping = 1,
  ack = 2,
  suspect = 3,
  alive = 4,
  dead = 5,
  push_pull = 6,
  compound = 7,
  user = 8,
  compressed = 9,
  encrypted = 10,
  nack = 11,
  crc = 12,
  error = 13,
  // Our own, only in datagrams for nodes with the feature kReadsShortProbes.
  short_ping = 0xe1,
  short_ack = 0xe2,
  pair_sealed = 0xe3,      // in place of an encryption version: sealed with the permanent key of two members
  clear = 0xe4,            // likewise, on streams: not sealed, because the two have no key yet
  session_start = 0xe5,    // likewise: sealed in a session that the receiver may not know yet
  session_frame = 0xe6,    // ... or in one that both know
  session_refusal = 0xe7,  // not sealed: the answer to a datagram of a session that cannot be used
  label = 244,
};

// State of an entry in a push/pull (memberlist `NodeStateType`). Skip entries with another value.
enum class NodeState : std::uint8_t {
  alive = 0,
  suspect = 1,
  dead = 2,
  left = 3,
  // Our own: alive as last known, in a zone that is cut off. Only nodes with a zone read it. Others would take the
  // member for a new one each time that they have forgotten it.
  unreachable = 16,
};

// 0: are you there? Ignored by a receiver whose name differs from a non-empty `node`.
// SeqNo, Node; SourceAddr, SourcePort, SourceNode are left out when empty.
// Short form: seq u32, short extension, node and source_node (length u8 first). No address.
struct Ping {
  SeqNo seq;
  std::string_view node;
  ByteView source_addr;
  std::uint16_t source_port = 0;
  std::string_view source_node;
  ByteView extension{};  // Hs: data for other hearsay nodes (extension.h); left out when empty
  bool is_short = false;
};

// 1: please ping the target for me, and answer with my sequence number.
// SeqNo, Target, Port, Node, Nack; SourceAddr, SourcePort, SourceNode are left out when empty.
struct IndirectPing {
  SeqNo seq;
  ByteView target;
  std::uint16_t port = 0;
  std::string_view node;
  bool nack = false;  // the sender understands a nack
  ByteView source_addr;
  std::uint16_t source_port = 0;
  std::string_view source_node;
};

// 2: yes. SeqNo, Payload (nil when empty; Serf and we put network coordinates there: coordinate.h).
// Short form: seq u32, short extension, and the payload up to the end.
struct Ack {
  SeqNo seq;
  ByteView payload{};
  ByteView extension{};  // Hs, as in a ping
  bool is_short = false;
};

// 11: the target that you asked me to ping did not answer in time. SeqNo.
struct Nack {
  SeqNo seq;
};

// 13, streams only: why your request was not served. Error.
struct ErrorReply {
  std::string_view error;  // at most kErrorBytesMax when read, because people see it
};
inline constexpr std::size_t kErrorBytesMax = 512;

// 3: `from` suspects `node` at this incarnation. Incarnation, Node, From.
struct Suspect {
  Incarnation incarnation;
  std::string_view node;
  std::string_view from;
};

// 4: the owner's facts. Incarnation, Node, Addr, Port, Meta (nil when empty), Vsn.
struct Alive {
  Incarnation incarnation;
  std::string_view node;
  ByteView addr;  // 4 or 16 bytes, verbatim as its owner sent them
  std::uint16_t port = 0;
  ByteView meta;
  ByteView vsn;  // 6 bytes
};

// 5: `from` declares `node` dead; when from == node, it left on purpose. Incarnation, Node, From.
struct Dead {
  Incarnation incarnation;
  std::string_view node;
  std::string_view from;
  ByteView extension{};  // Hs, with identities: the member's leave intent, with its proof
};

// 6, streams only: header, `nodes` entries, `user_state_bytes` raw bytes. Nodes, UserStateLen, Join.
struct PushPullHeader {
  std::uint32_t nodes = 0;
  std::uint32_t user_state_bytes = 0;
  bool join = false;
  std::string_view cluster{};  // the sender's; told by hearsay nodes that have a name for it
  ByteView absent{};           // in a hearsay node's answer to a join (absent_members.h)
};

// One row of a push/pull. Name, Addr, Port, Meta, Incarnation, State, Vsn.
struct PushNode {
  std::string_view name;
  ByteView addr;
  std::uint16_t port = 0;
  ByteView meta;
  Incarnation incarnation;
  NodeState state = NodeState::alive;
  ByteView vsn;
};

// 6 decoded as a whole.
struct PushPull {
  bool join = false;
  std::vector<PushNode> nodes;
  ByteView user_state;
  std::string_view cluster{};  // as in the header
  ByteView absent{};           // likewise
};

// 8: bytes for the application; with the swim protocol, a Serf message. On a stream, {UserMsgLen} comes first.
struct User {
  ByteView payload;
};

// ---- Serf messages: the payload of User, one type byte and a map ----

enum class SerfType : std::uint8_t {
  leave_intent = 0,
  join_intent = 1,
  push_pull = 2,
  user_event = 3,
  query = 4,
  query_response = 5,
  conflict_response = 6,
  key_request = 7,
  key_response = 8,
  relay = 9,
};

// 0: `node` will leave (or is forced out by an operator). LTime, Node, Prune.
struct LeaveIntent {
  LamportTime time;
  std::string_view node;
  bool prune = false;
  ByteView proof{};  // as in UserEvent
};

// 1: `node` has joined. LTime, Node.
struct JoinIntent {
  LamportTime time;
  std::string_view node;
};

// One past user event inside a Serf push/pull. Name, Payload.
struct SerfUserEvent {
  std::string_view name;
  ByteView payload;
  ByteView proof{};  // as in UserEvent
};
struct SerfEvents {  // LTime, Events; `present` is false for the nil slots that Serf sends
  LamportTime time;
  std::vector<SerfUserEvent> events;
};
struct StatusTime {
  std::string_view name;
  LamportTime time;
};

// 2: the user state of a push/pull. LTime, StatusLTimes, LeftMembers, EventLTime, Events, QueryLTime.
struct SerfPushPull {
  LamportTime time;
  std::vector<StatusTime> status_times;
  std::vector<std::string_view> left_members;
  LamportTime event_time;
  std::vector<SerfEvents> events;  // without the nil slots
  LamportTime query_time;
};

// 3: a user event. LTime, Name, Payload, CC.
struct UserEvent {
  LamportTime time;
  std::string_view name;
  ByteView payload;
  bool coalesce = false;
  ByteView proof{};  // Proof: only in clusters with identities (identity.h)
};

// 4: a query. LTime, ID, Addr, Port, SourceNode, Filters, Flags, RelayFactor, Timeout, Name, Payload. Serf 0.8 has
// no SourceNode.
struct Query {
  LamportTime time;
  std::uint32_t id = 0;
  ByteView addr;
  std::uint16_t port = 0;
  std::string_view source_node;
  std::vector<ByteView> filters;
  std::uint32_t flags = 0;  // bit 0: acks wanted; bit 1: kDoNotTellOn
  std::uint8_t relay_factor = 0;
  std::int64_t timeout_ns = 0;
  std::string_view name;
  ByteView payload;
  ByteView proof{};  // as in UserEvent
};
inline constexpr std::uint32_t kDoNotTellOn = 2;  // the receiver does not gossip the query

// 5: an answer or ack to a query. LTime, ID, From, Flags, Payload.
struct QueryResponse {
  LamportTime time;
  std::uint32_t id = 0;
  std::string_view from;
  std::uint32_t flags = 0;  // bit 0: this is an ack
  ByteView payload;
};

// 9: a whole Serf message that the receiver is asked to pass on to `name` at this address. DestAddr {IP, Port,
// Zone}, DestName (Serf 0.8 has none); then the message, type byte first.
struct RelayedMessage {
  ByteView ip;
  std::uint16_t port = 0;
  std::string_view name;
  ByteView message;
};

}  // namespace hearsay::wire
