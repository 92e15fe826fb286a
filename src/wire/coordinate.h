// A network coordinate as it travels in acks (Serf ping_delegate.go): the version, then a map.
#pragma once

#include "base/byte_io.h"
#include "hearsay/coordinates.h"
#include "wire/decode_error.h"

namespace hearsay::wire {

// The size is always the same.
inline constexpr std::size_t kCoordinateBytes = 130;
void encode(base::ByteWriter& out, const Coordinate& coordinate);
// For short acks: e0, the exponent of the unit as i8, then position, height and adjustment in units as i16, and the
// error in 170ths as u8. The unit is a power of two, at most 1/16384 of the largest number: 4 us in 100 ms.
// REQUIRES: numbers that a node can have (services/coordinates/vivaldi.h).
inline constexpr std::size_t kShortCoordinateBytes = 23;
void encode_short(base::ByteWriter& out, const Coordinate& coordinate);
// Reads both forms, and accepts any numbers. Errors: unexpected (another version), truncated, malformed (other
// dimensions than ours).
Decoded<Coordinate> decode_coordinate(ByteView payload);

}  // namespace hearsay::wire
