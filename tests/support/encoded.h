// The bytes of a message, for tests of the codecs.
#pragma once

#include "wire/messages.h"

#include "wire/encoded.h"

namespace hearsay::tests {

using wire::encoded;

inline const Bytes kLocalhost = {127, 0, 0, 1};

}  // namespace hearsay::tests
