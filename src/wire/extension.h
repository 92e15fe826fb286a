// What hearsay nodes tell each other beyond memberlist's protocol, unnoticed by Serf and memberlist peers.
//
// Pings and acks carry one extra key, "Hs", which other decoders skip. It says that the sender is a hearsay node,
// and holds a hash of its view. Only nodes that have shown this key are sent hearsay's own messages. These are
// user messages of a type that Serf does not use.
#pragma once

#include <array>
#include <optional>
#include <string_view>
#include <vector>

#include "base/byte_io.h"
#include "hearsay/ids.h"
#include "wire/decode_error.h"

namespace hearsay::wire {

using base::ByteWriter;

inline constexpr std::uint8_t kExtensionVersion = 1;

// The value of "Hs": version u8, features u8, run id u32, view hash u64. Append only: more bytes are ignored.
struct Extension {
  std::uint8_t version = kExtensionVersion;
  std::uint8_t features = 0;    // what its sender understands beyond view pulls
  std::uint32_t run_id = 0;     // differs between two runs of a node
  std::uint64_t view_hash = 0;  // over all members that are up: name and incarnation
};
inline constexpr std::size_t kExtensionBytes = 14;
inline constexpr std::uint8_t kTellsEvidence = 1;        // feature: answers evidence requests
inline constexpr std::uint8_t kKeepsState = 2;           // feature: keeps the states of nodes and exchanges them
inline constexpr std::uint8_t kAnswersQueries = 4;       // feature: answers queries; hearsay 0.1 does not
inline constexpr std::uint8_t kReadsShortProbes = 8;     // feature: reads short pings, acks and coordinates
inline constexpr std::uint8_t kReadsAnnouncements = 16;  // feature: requests rumors that are announced by their ids
void encode(ByteWriter& out, const Extension& extension);
// Before a join, a ping on a stream also names the sender's cluster, after the extension: length u8, name.
Bytes greeting(ByteView extension, std::string_view cluster);
std::string_view cluster_in(ByteView greeting);  // empty if it names none
// Versions above ours are read as ours. Errors: truncated.
Decoded<Extension> decode_extension(ByteView bytes);

// Short pings and acks carry only features u8 and view hash u64.
using ShortExtension = std::array<std::uint8_t, 9>;
// REQUIRES: a whole extension.
ShortExtension shorten(ByteView extension);
// The extension of a ping or an ack, in either form.
Decoded<Extension> decode_extension(ByteView bytes, bool is_short);

// What two nodes compare before they exchange tables: hash u64, count u16, then a hash u32 of each name. It follows
// the cluster's name (length 0: none) in a ping on a stream, and is the payload of the ack. Append only.
struct TableSummary {
  std::uint64_t hash = 0;             // of all that a table tells, except the members that are down
  std::vector<std::uint32_t> failed;  // the members that have failed
};
inline constexpr std::size_t kSummaryFailedMax = 1024;
void encode(ByteWriter& out, const TableSummary& summary);
Decoded<TableSummary> decode_table_summary(ByteView bytes);
Bytes greeting(ByteView extension, std::string_view cluster, const TableSummary& summary);
ByteView summary_in(ByteView greeting);  // empty if it has none

// The first byte of the payload of a user message between hearsay nodes. Serf's types end at 9.
inline constexpr std::uint8_t kHearsayUserType = 0xe0;
enum class HearsayType : std::uint8_t {
  view_pull = 1,
  evidence_request = 2,
  evidence = 3,
  state_hash = 4,  // these six: state.h
  state_digests = 5,
  state_deltas = 6,
  state_question = 7,
  state_held = 8,
  state_refused = 9,
  cluster = 10,  // first in a datagram: its sender is in this cluster
  hail = 11,     // these five, 26, 27 and 43: crash.h
  hail_answer = 12,
  farewell = 13,
  tcp_probe_request = 14,
  tcp_probe_answer = 15,
  // The heartbeat protocol (heartbeat.h).
  beats = 16,         // counters, and suspicions
  pull = 17,          // send me yours
  syn = 18,           // a slice of what I know
  ack = 19,           // what I know better, and whose facts I lack; answered with beats
  want = 20,          // send me the facts of these members
  echo = 21,          // are you there?
  echo_reply = 22,    // yes, this is me
  join_request = 23,  // on a stream: this is me, may I join?
  join_reply = 24,    // on a stream: yes, this is everybody
  refused = 25,       // why the receiver is not believed
  excuse = 26,
  new_life = 27,
  event_view = 28,   // events.h
  event_list = 29,   // on a stream: a SerfPushPull with clock and events of its sender, and nothing else
  event_offer = 30,  // events.h
  event_wanted = 31,
  query_ask = 32,           // on a stream, with a Query of Serf; answered with
  query_answer = 33,        // ... a QueryResponse; a stream that begins with one ends with an ack
  rumor_announcement = 34,  // these two: announcements.h
  rumor_request = 35,
  tally = 40,        // aggregation.h
  leader_view = 41,  // leader.h
  leader_news = 42,
  doubt = 43,         // crash.h
  vote_request = 44,  // these two: voting.h
  vote_answer = 45,
  kv_view = 48,  // these four: kv.h
  kv_news = 49,
  kv_ask = 50,
  kv_answer = 51,
  zone_ping = 56,  // these three: zones.h
  zone_ack = 57,
  zone_relay = 58,
  identity_news = 64,  // these seven: identity_messages.h
  identity_pull = 65,
  identity_adopt = 66,
  identity_redeem = 67,
  identity_hello = 68,
  identity_offers = 69,
  identity_coming_role = 70,
  rollout_departures = 72,  // these four: rollouts.h
  rollout_census = 73,
  rollout_ends = 74,
  rollout_hand_over = 75,
  // Serf's messages that a service handles, as Serf's type + 0xf0. They are never sent in this form.
  serf_user_event = 0xf3,
  serf_query = 0xf4,
  serf_query_response = 0xf5,
  serf_relay = 0xf9,
};
inline constexpr std::uint8_t kOfSerf = 0xf0;
inline constexpr bool is_heartbeat(HearsayType type) {
  return type >= HearsayType::beats && type <= HearsayType::refused;
}

// 10: the sender's cluster, as a hash u32 of its name. Sent only if the cluster has a name.
inline constexpr std::size_t kClusterBytes = 7;
std::uint32_t hash_of_cluster(std::string_view cluster);
void encode_cluster(ByteWriter& out, std::string_view cluster);
// The hash in a whole message; none if it is another message.
std::optional<std::uint32_t> cluster_said(ByteView message);

// 1: "our views differ; these are my recent changes; send me yours that are newer". name length u8, name of the
// sender, count u16, then for each: name hash u32, incarnation u32, verdict u8.
struct ViewPull {
  struct Entry {
    std::uint32_t name_hash = 0;
    Incarnation incarnation;
    std::uint8_t verdict = 0;  // 0 alive, 1 suspect, 2 dead or left
  };
  std::string_view sender;
  std::vector<Entry> entries;
};
inline constexpr std::size_t kViewEntriesMax = 128;

// 2: "you accused this member, or told me of it: why?" number u32, then two names, length u8 first: the sender's,
// the member's. Only for peers with the feature kTellsEvidence.
struct EvidenceRequest {
  std::uint32_t number = 0;  // repeated in the answer
  std::string_view sender;
  std::string_view subject;
};

// 3: what the sender knows. number u32, sender (length u8, name), what u8; if that is none, nothing follows. Then
// source u8, incarnation u32, age in ms u32, direct probes u8, helpers asked u8, nacks u8, TCP ping failed u8 (0
// or 1), local health u8, silent for ms u32, accuser (length u8, name), count u8 and names of helpers. Then, if
// there is one, finding u8; the names are then those of members that found the same. Append only.
struct EvidenceAnswer {
  enum class What : std::uint8_t { none = 0, suspected = 1, confirmed = 2, failed = 3 };
  enum class Source : std::uint8_t { own_probe = 0, own_timer = 1, gossip = 2, push_pull = 3 };
  // What was found at the member's address. Older nodes use the source instead. Unknown values are read as none.
  enum class Finding : std::uint8_t { none = 0, refused = 1, unreachable = 2 };
  std::uint32_t number = 0;
  std::string_view sender;
  What what = What::none;
  Source source = Source::own_probe;
  Incarnation incarnation;
  std::uint32_t age_ms = 0;
  std::uint8_t direct_probes = 0;
  std::uint8_t indirect_probes = 0;
  std::uint8_t nacks = 0;
  bool stream_probe_failed = false;
  std::uint8_t local_health = 0;
  std::uint32_t silent_ms = 0;
  std::string_view accuser;
  Finding finding = Finding::none;
  std::vector<std::string_view> helpers;  // at most kHelpersToldMax, so that every answer fits into a datagram
};
inline constexpr std::size_t kHelpersToldMax = 3;

// Writes the beginning of a user message between hearsay nodes; and a text after its length in one byte.
void begin_hearsay(ByteWriter& out, HearsayType type);
void write_name(ByteWriter& out, std::string_view text);
// Errors: truncated, too_large (above kNameBytesMax).
Decoded<std::string_view> read_name(base::ByteReader& in);

// Writes the whole user message, including memberlist's type byte. REQUIRES: names of at most kNameBytesMax.
void encode(ByteWriter& out, const ViewPull& message);
void encode(ByteWriter& out, const EvidenceRequest& message);
void encode(ByteWriter& out, const EvidenceAnswer& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored.
Decoded<ViewPull> decode_view_pull(ByteView body);
Decoded<EvidenceRequest> decode_evidence_request(ByteView body);
Decoded<EvidenceAnswer> decode_evidence(ByteView body);

}  // namespace hearsay::wire
