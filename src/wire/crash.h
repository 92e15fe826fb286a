// The messages of the crash detector (docs/protocol/crash.md): user messages between hearsay nodes.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/ids.h"
#include "wire/extension.h"

namespace hearsay::wire {

// 11, on a stream: "are you there?" With `stays`: "and let us keep this stream open, so that its end tells me that
// you are gone". flags u8 (1: stays), sender and node (length u8 each, name).
struct Hail {
  std::string_view sender;
  std::string_view node;  // the node that is meant
  bool stays = false;
};

// 12, its answer. flags u8 (1: stays), sender (length u8, name), then two addresses (length u8: 0, 4 or 16; port
// u16): the caller's as this node sees it, and the one at which it was reached. If the caller knows others, there
// is a proxy or NAT in between. Then u64: when the sender was started, in ms since 1970 by its own clock.
struct HailAnswer {
  std::string_view sender;
  bool stays = false;
  Address caller;
  Address reached;
  std::uint64_t began = 0;
};

// 13, on a stream that stays open: "I end now, on purpose." flags u8 (1: returns), and then the sender's
// incarnation u32, which release 0.4 leaves out.
struct Farewell {
  bool returns = false;
  std::optional<Incarnation> incarnation{};
};

// What a node found at the address of a member.
enum class Finding : std::uint8_t {
  refused = 0,  // its kernel refuses connections: the process is gone
  silent = 1,   // nothing came back
  accepts = 2,  // its kernel accepts, the process does not answer
  answers = 3,
};
const char* name_of(Finding finding);

// 14: "what do you find there?" number u32 (not 0), sender and subject (length u8 each, name), patience in ms u32.
struct TcpProbeRequest {
  std::uint32_t number = 0;
  std::string_view sender;
  std::string_view subject;
  std::uint32_t patience_ms = 0;
};

// 15: number u32, sender (length u8, name), finding u8.
struct TcpProbeAnswer {
  std::uint32_t number = 0;
  std::string_view sender;
  Finding finding = Finding::silent;
};

// 26, a rumor: "be patient with this member." prober and subject (length u8 each, name), incarnation u32, reason
// u8: 0 it is paused, 1 it restarts. If ports of its instances have refused connections, then their count u8 and
// each port u16. Releases up to 0.3 ignore these.
struct Excuse {
  std::string_view prober;
  std::string_view subject;
  Incarnation incarnation;
  bool restarts = false;
  std::vector<std::uint16_t> refused_ports{};  // at most 255
};

// 27, a rumor: "this member has restarted." prober and subject (length u8 each, name), u64: when the subject was
// started, by its own clock.
struct NewLife {
  std::string_view prober;
  std::string_view subject;
  std::uint64_t began = 0;
};

// 43, a rumor: "the machine of this member refused a connection: leave its services out for a moment." prober and
// subject (length u8 each, name), incarnation u32. Then optionally flags u8, which releases up to 0.3 ignore (1: it
// has not returned from a restart, so leave them out until it does).
struct Doubt {
  std::string_view prober;
  std::string_view subject;
  Incarnation incarnation;
  bool restarts = false;
};

// A request of a service that only connects, and sends no bytes (Service::on_connect_end).
struct NoMessage {};
inline void encode(ByteWriter& /*out*/, const NoMessage& /*message*/) {}

// Is this payload of a user message on a stream one of the first three?
inline bool is_of_lifeline(ByteView payload) {
  return payload.size() >= 2 && payload[0] == kHearsayUserType &&
         payload[1] >= static_cast<std::uint8_t>(HearsayType::hail) &&
         payload[1] <= static_cast<std::uint8_t>(HearsayType::farewell);
}

// Writes the whole user message, including memberlist's type byte; the first three for streams.
void encode(ByteWriter& out, const Hail& message);
void encode(ByteWriter& out, const HailAnswer& message);
void encode(ByteWriter& out, const Farewell& message);
void encode(ByteWriter& out, const TcpProbeRequest& message);
void encode(ByteWriter& out, const TcpProbeAnswer& message);
void encode(ByteWriter& out, const Excuse& message);
void encode(ByteWriter& out, const NewLife& message);
void encode(ByteWriter& out, const Doubt& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated, malformed.
Decoded<Hail> decode_hail(ByteView body);
Decoded<HailAnswer> decode_hail_answer(ByteView body);
Decoded<Farewell> decode_farewell(ByteView body);
Decoded<TcpProbeRequest> decode_tcp_probe_request(ByteView body);
Decoded<TcpProbeAnswer> decode_tcp_probe_answer(ByteView body);
Decoded<Excuse> decode_excuse(ByteView body);
Decoded<NewLife> decode_new_life(ByteView body);
Decoded<Doubt> decode_doubt(ByteView body);

}  // namespace hearsay::wire
