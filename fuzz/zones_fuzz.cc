// Messages between zones: a decoded message is the same after encoding and decoding.
#include "fuzz/again.h"
#include "wire/zones.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  fuzz::again(bytes, wire::decode_zone_ping(bytes));
  fuzz::again(bytes, wire::decode_zone_relay(bytes));
  if (const auto ack = wire::decode_zone_ack(bytes)) {
    Bytes once;  // without unknown flags
    base::ByteWriter out(once);
    encode(out, *ack);
    const Bytes body(once.begin() + 3, once.end());
    REQUIRE(body.size() <= size && wire::decode_zone_ack(body));
    fuzz::again(body, wire::decode_zone_ack(body));
  }
  return 0;
}
