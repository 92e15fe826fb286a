#include "wire/coordinate.h"

#include <gtest/gtest.h>

#include "support/vectors.h"

namespace hearsay::wire {
namespace {

Bytes payload_of(const Coordinate& coordinate) {
  Bytes out;
  base::ByteWriter writer(out);
  encode(writer, coordinate);
  return out;
}

TEST(CoordinateWire, a_fresh_one_is_written_as_serf_writes_it) {
  const Bytes recorded = tests::read_vectors("go-msgpack.txt").at("coordinate");
  EXPECT_EQ(payload_of(Coordinate{}), recorded);
  EXPECT_EQ(recorded.size(), kCoordinateBytes);
  const auto read = decode_coordinate(recorded);
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, Coordinate{});
}

TEST(CoordinateWire, what_is_written_is_read) {
  const Coordinate coordinate{{1e-3, -2e-3, 0, 4, 5, 6, 7, -8e-9}, 3e-4, -1e-5, 0.25};
  const Bytes bytes = payload_of(coordinate);
  EXPECT_EQ(bytes.size(), kCoordinateBytes);
  EXPECT_EQ(decode_coordinate(bytes).value(), coordinate);
}

TEST(CoordinateWire, the_short_form_is_exact_to_microseconds) {
  const Coordinate coordinate{{1e-3, -2e-3, 0, 0.1, -0.05, 6e-4, 7e-5, -8e-9}, 3e-4, -1e-5, 0.25};
  Bytes bytes;
  base::ByteWriter writer(bytes);
  encode_short(writer, coordinate);
  ASSERT_EQ(bytes.size(), kShortCoordinateBytes);
  const Coordinate read = decode_coordinate(bytes).value();
  for (std::size_t i = 0; i < coordinate.position.size(); ++i)
    EXPECT_NEAR(read.position[i], coordinate.position[i], 2e-6);
  EXPECT_NEAR(read.height, coordinate.height, 2e-6);
  EXPECT_NEAR(read.adjustment, coordinate.adjustment, 2e-6);
  EXPECT_NEAR(read.error, coordinate.error, 0.003);
  EXPECT_EQ(decode_coordinate(ByteView(bytes).first(bytes.size() - 1)).error(), DecodeError::truncated);
}

TEST(CoordinateWire, the_short_form_holds_the_smallest_and_the_largest_numbers) {
  for (const double seconds : {0.0, 1e-5, -1e-3, 60.0, -60.0}) {
    Coordinate coordinate;
    coordinate.position[7] = seconds;
    Bytes bytes;
    base::ByteWriter writer(bytes);
    encode_short(writer, coordinate);
    const Coordinate read = decode_coordinate(bytes).value();
    EXPECT_NEAR(read.position[7], seconds, std::abs(seconds) / 16384);
    EXPECT_EQ(read.error, Coordinate::kErrorMax);
  }
}

TEST(CoordinateWire, other_versions_dimensions_and_parts_are_refused) {
  const auto error = [](ByteView bytes) { return decode_coordinate(bytes).error(); };
  Bytes bytes = payload_of({});
  EXPECT_EQ(error({}), DecodeError::truncated);
  EXPECT_EQ(error(ByteView(bytes).first(kCoordinateBytes - 1)), DecodeError::truncated);
  EXPECT_EQ(error(as_bytes("\x01\x80")), DecodeError::malformed) << "it is nowhere";
  Bytes other = bytes;
  other[0] = 2;
  EXPECT_EQ(error(other), DecodeError::unexpected);
  const std::size_t count = kCoordinateBytes - 1 - 8 * 9;
  ASSERT_EQ(bytes[count], 0x98);
  bytes[count] = 0x97;
  EXPECT_EQ(error(bytes), DecodeError::malformed);
}

}  // namespace
}  // namespace hearsay::wire
