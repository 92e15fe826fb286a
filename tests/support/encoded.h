// The bytes of a message, for tests of the codecs.
#pragma once

#include "wire/messages.h"

namespace hearsay::tests {

template <class Message>
Bytes encoded(const Message& message) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  encode(out, message);
  return bytes;
}

inline const Bytes kLocalhost = {127, 0, 0, 1};

}  // namespace hearsay::tests
