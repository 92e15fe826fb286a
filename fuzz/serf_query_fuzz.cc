// Contents of Serf's internal queries: what was decoded gives the same bytes when encoded again.
#include "fuzz/fuzz.h"
#include "wire/encoded.h"
#include "wire/serf_query.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  if (const auto request = wire::decode_key_request(bytes)) {
    const Bytes once = wire::encoded(*request);
    REQUIRE(fuzz::same(wire::encoded(*wire::decode_key_request(once)), once));
  }
  if (const auto response = wire::decode_key_response(bytes)) {
    const Bytes once = wire::encoded(*response);
    REQUIRE(fuzz::same(wire::encoded(*wire::decode_key_response(once)), once));
  }
  if (const auto known = wire::decode_conflict_response(bytes)) {
    const Bytes once = wire::encoded(*known);
    REQUIRE(fuzz::same(wire::encoded(*wire::decode_conflict_response(once)), once));
  }
  wire::filters_pass({bytes}, "n1", bytes);
  return 0;
}
