// A network coordinate as it travels in acks (Serf ping_delegate.go): the version, then a map.
#pragma once

#include "base/byte_io.h"
#include "hearsay/coordinates.h"
#include "wire/fault.h"

namespace hearsay::wire {

// The size is always the same.
inline constexpr std::size_t kCoordinateBytes = 130;
void encode(base::ByteWriter& out, const Coordinate& coordinate);
// Accepts any numbers. Errors: unexpected (another version), truncated, malformed (other dimensions than ours).
Decoded<Coordinate> decode_coordinate(ByteView payload);

}  // namespace hearsay::wire
