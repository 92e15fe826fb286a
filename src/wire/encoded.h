// The bytes of any message that has an encode().
#pragma once

#include "base/byte_io.h"

namespace hearsay::wire {

template <class Message>
Bytes encoded(const Message& message) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  encode(out, message);
  return bytes;
}

}  // namespace hearsay::wire
