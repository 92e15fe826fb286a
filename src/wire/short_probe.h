// Pings and acks between hearsay nodes, without keys. They are nearly all that a cluster sends at rest. The layout
// is in messages.h.
#pragma once

#include "base/byte_io.h"
#include "wire/decode_error.h"
#include "wire/messages.h"

namespace hearsay::wire {

// REQUIRES: a ShortExtension, and names of at most kNameBytesMax.
void encode_short(base::ByteWriter& out, const Ping& ping);
void encode_short(base::ByteWriter& out, const Ack& ack);
// The bytes after the type. Errors: truncated, too_large (a name).
Decoded<Ping> decode_short_ping(ByteView body);
Decoded<Ack> decode_short_ack(ByteView body);

}  // namespace hearsay::wire
