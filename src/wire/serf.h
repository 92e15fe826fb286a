// Encodes and decodes Serf's messages: the payload of a memberlist user message, and the tags in a member's meta.
#pragma once

#include <variant>

#include "base/byte_io.h"
#include "hearsay/member.h"
#include "wire/decode_error.h"
#include "wire/extension.h"
#include "wire/messages.h"

namespace hearsay::wire {

using base::ByteWriter;

// Each writes Serf's type byte and the map. Wrap the result in User to send it.
void encode(ByteWriter& out, const LeaveIntent& message);
void encode(ByteWriter& out, const JoinIntent& message);
void encode(ByteWriter& out, const SerfPushPull& message);
void encode(ByteWriter& out, const UserEvent& message);
void encode(ByteWriter& out, const Query& message);
void encode(ByteWriter& out, const QueryResponse& message);
void encode(ByteWriter& out, const RelayedMessage& message);

// The payload of a hearsay user message that contains one of Serf's.
template <class Message>
Bytes inside(HearsayType type, const Message& message) {
  Bytes payload{kHearsayUserType, static_cast<std::uint8_t>(type)};
  ByteWriter writer(payload);
  encode(writer, message);
  return payload;
}

// Limits for what one message may make us keep: names and events of a push/pull together, and filters of a query.
// Serf itself keeps 512 event times, and refuses queries above 1024 bytes.
inline constexpr std::uint32_t kSerfEntriesMax = 1u << 20;
inline constexpr std::uint32_t kQueryFiltersMax = 256;

// Decodes one Serf message. DecodeError::too_large: it has more entries than we keep. DecodeError::unexpected:
// types 6 to 8 only occur in queries and their answers (wire/serf_query.h).
using SerfMessage =
    std::variant<LeaveIntent, JoinIntent, SerfPushPull, UserEvent, Query, QueryResponse, RelayedMessage>;
Decoded<SerfMessage> decode_serf(ByteView payload);

// Encodes tags as Serf does in a member's meta: 0xff and a map; {} is "ff 80".
Bytes encode_tags(const Tags& tags);
// Meta without the leading 0xff is the value of the tag "role" (Serf protocol < 3). Empty or invalid meta has no
// tags.
Tags decode_tags(ByteView meta);

}  // namespace hearsay::wire
