// A decoded coordinate is the same after encoding and decoding. Updating our own coordinate with it always gives a
// possible one.
#include "fuzz/fuzz.h"
#include "services/coordinates/vivaldi.h"
#include "wire/coordinate.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  const auto read = wire::decode_coordinate(bytes);
  if (!read) return 0;
  Bytes once;
  base::ByteWriter writer(once);
  wire::encode(writer, *read);
  REQUIRE(once.size() == wire::kCoordinateBytes);
  Bytes twice;
  base::ByteWriter again(twice);
  wire::encode(again, wire::decode_coordinate(once).value());
  REQUIRE(fuzz::same(once, twice));  // compares bytes, because NaN never equals itself
  if (!services::is_possible(*read)) return 0;
  services::Vivaldi us{base::Rng(1)};
  for (const Duration taken : {Duration{}, Duration(std::chrono::milliseconds(1)), services::kRoundTripMax}) {
    us.update(*read, taken);
    REQUIRE(services::is_possible(us.own()));
  }
  return 0;
}
