// Shared by the fuzz targets of messages between hearsay nodes.
#pragma once

#include "base/byte_io.h"
#include "fuzz/fuzz.h"
#include "wire/decode_error.h"
#include "wire/encoded.h"

namespace hearsay::fuzz {

// Encodes a decoded message again, and requires the same bytes.
template <class Message>
void again(const Bytes& bytes, const wire::Decoded<Message>& message) {
  if (!message) return;
  const Bytes once = wire::encoded(*message);
  const ByteView body = ByteView(once).subspan(3);  // without the type bytes
  REQUIRE(body.size() <= bytes.size());
  REQUIRE(same(body, ByteView(bytes).first(body.size())));
}

}  // namespace hearsay::fuzz
