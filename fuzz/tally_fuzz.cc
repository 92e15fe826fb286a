// Shares of a gossip aggregation: a decoded share gives the same bytes when encoded again, and its PushSum is
// possible.
#include "fuzz/again.h"
#include "hearsay/state_values.h"
#include "wire/aggregation.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  const auto share = wire::decode_aggregation(bytes);
  fuzz::again(bytes, share);
  if (!share) return 0;
  base::PushSum sum = share->push_sum;
  sum.add(sum.cut(3));
  REQUIRE(sum.can_be(kStateNumberMax));
  for (const auto& entry : share->entries) REQUIRE(wire::is_number(entry.said) || entry.said >= wire::kIsElsewhere);
  return 0;
}
