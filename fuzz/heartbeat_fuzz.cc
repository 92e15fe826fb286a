// Messages of the heartbeat protocol: a decoded message gives the same bytes when encoded again.
#include "fuzz/fuzz.h"
#include "wire/encoded.h"
#include "wire/heartbeat.h"

using namespace hearsay;

namespace {
Bytes body_of(const wire::Heartbeat& message) {
  const Bytes bytes = wire::encoded(message);
  return Bytes(bytes.begin() + 3, bytes.end());  // without the type bytes
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  wire::Heartbeat message;
  if (!wire::decode_heartbeat(bytes, message)) return 0;
  const Bytes once = body_of(message);
  wire::Heartbeat again;
  REQUIRE(wire::decode_heartbeat(once, again));
  REQUIRE(again.entries.size() == message.entries.size() && again.wants.size() == message.wants.size());
  REQUIRE(fuzz::same(once, body_of(again)));
  return 0;
}
