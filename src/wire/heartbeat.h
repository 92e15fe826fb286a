// The messages of the heartbeat protocol. They are user messages between hearsay nodes: packed, compressed and
// encrypted like all others, with the label as associated data.
//
// All have one layout: version u8, sender (length u8, name), generation u32, sequence u64, then sections: kind u8,
// length u32, and that many bytes. Unknown sections are skipped: a later minor version adds sections and changes
// none. The type tells what is asked. The sections that it may hold are listed below.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "hearsay/ids.h"
#include "wire/extension.h"

namespace hearsay::wire {

inline constexpr std::uint8_t kHeartbeatVersion = 2;  // 1: hearsay 0.1, which answers no queries
const char* name_of(HearsayType type);                // of this protocol; "extension" for others

// What is known of one member. Layout: flags u8 (1: facts follow, 2: it left), name (length u8), generation u32,
// heartbeat u64, facts version u32; with facts: address (length u8: 4 or 16), port u16, versions 6 bytes, meta
// (length u16).
struct HeartbeatEntry {
  std::string_view name;
  Incarnation generation;
  std::uint64_t heartbeat = 0;
  std::uint32_t facts = 0;  // raised by its owner with every change of tags
  bool left = false;
  bool has_facts = false;  // the fields below are set
  ByteView addr{};
  std::uint16_t port = 0;
  ByteView vsn{};
  ByteView meta{};
};
std::size_t encoded_bytes(const HeartbeatEntry& entry);

// `observer` suspected `subject` at this heartbeat of its own. settled: it had the subject as failed or left.
// Layout: two names (length u8 each), generation of the subject u32, heartbeat of the observer u64.
struct Opinion {
  std::string_view observer;
  std::string_view subject;
  Incarnation generation;
  std::uint64_t heartbeat = 0;
  bool settled = false;
};
inline std::size_t encoded_bytes(const Opinion& opinion) {
  return 1 + opinion.observer.size() + 1 + opinion.subject.size() + 4 + 8;
}

// An ended generation of a member that the whole cluster is to forget. Layout: name (length u8), generation u32.
struct ForgottenMember {
  std::string_view name;
  Incarnation generation;
  bool has_left = false;  // and not failed. Section 12 has this as a byte for each member, unless all are 0.
};
inline std::size_t encoded_bytes(const ForgottenMember& member) { return 1 + member.name.size() + 4 + 1; }

// A member that has said farewell in this generation, and still counts as up. Layout: name (length u8), generation
// u32, milliseconds since its counter last grew u32.
struct StoppedMember {
  std::string_view name;
  Incarnation generation;
  std::uint32_t silent_ms = 0;
};

struct Heartbeat {
  HearsayType type = HearsayType::beats;
  std::uint8_t version = kHeartbeatVersion;
  std::string_view sender;
  Incarnation generation;      // of the sender
  std::uint64_t sequence = 0;  // grows with every message of the sender; used to drop replayed ones
  // Section 1: what the sender knows. beats, syn, ack: counters; echo_reply, join_request: itself, with facts;
  // join_reply: all, likewise.
  std::vector<HeartbeatEntry> entries{};
  // Section 2: names whose facts are asked for (ack, want).
  std::vector<std::string_view> wants{};
  // Section 3: suspicions; section 7: settled ones (beats, syn, ack).
  std::vector<Opinion> opinions{};
  // Section 4: why the receiver is not believed (refused).
  std::string_view reason{};
  // Section 5: the sender's slowest interval in milliseconds u32, 0: not given (join_request).
  std::uint32_t interval_ms = 0;
  // Section 6: the number of the echo that this answers, 0: none (echo, echo_reply).
  std::uint64_t number = 0;
  // Section 8: members to be forgotten (beats, syn, ack).
  std::vector<ForgottenMember> forgotten{};
  // Section 9: the only node that may answer, empty: any; section 10: the sender's cluster (join_request).
  std::string_view addressee{};
  std::string_view cluster{};
  // Section 11: the members that the sender lists as failed (join_reply).
  std::vector<std::string_view> failed{};
  // Section 13: the members that the sender seeks (join_reply, absent_members.h).
  ByteView absent{};
  // Section 14: the members among `entries` that have shut down (join_reply).
  std::vector<StoppedMember> stopped{};

  // Empties all sections; vectors keep their capacity.
  void clear() {
    entries.clear();
    wants.clear();
    opinions.clear();
    forgotten.clear();
    failed.clear();
    stopped.clear();
    absent = {};
    reason = addressee = cluster = {};
    interval_ms = 0;
    number = 0;
  }
};
inline constexpr std::size_t kHeartbeatFrameBytes = 3 + 1 + 1 + 4 + 8;  // types and header, without the name
inline constexpr std::size_t kHeartbeatSectionBytes = 5;
inline constexpr std::size_t kHeartbeatReasonMax = 512;

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const Heartbeat& message);
// The same for streams.
struct HeartbeatOnStream {
  const Heartbeat& message;
};
void encode(ByteWriter& out, const HeartbeatOnStream& message);

// The payload of a user message without kHearsayUserType and HearsayType. Replaces all of `into` except its type;
// its vectors keep their capacity. Errors: truncated, malformed, too_large.
Decoded<void> decode_heartbeat(ByteView body, Heartbeat& into);

}  // namespace hearsay::wire
