// SHA-256 (FIPS 180-4), for names that anybody can compute again: `sha256sum` prints the same. It is neither fast
// nor free of side channels; what is sealed or signed is the driver's affair (hearsay/aead.h).
#pragma once

#include <array>
#include <cstdint>

#include "hearsay/bytes.h"

namespace hearsay::base {

std::array<std::uint8_t, 32> sha256(ByteView bytes);

}  // namespace hearsay::base
