#include "wire/coordinate.h"

#include <algorithm>
#include <bit>

#include "wire/msgpack.h"

namespace hearsay::wire {

namespace {
constexpr std::uint8_t kPingVersion = 1;  // Serf's PingVersion
constexpr std::uint8_t kShortForm = 0xe0;
constexpr double kErrorSteps = 255 / Coordinate::kErrorMax;
constexpr double kUnitsMax = 32767;
constexpr int kExponentMin = -30;  // about a nanosecond

double power_of_two(int exponent) {
  return std::bit_cast<double>(static_cast<std::uint64_t>(1023 + exponent) << 52);
}
std::int32_t nearest_whole(double number) { return static_cast<std::int32_t>(number + (number < 0 ? -0.5 : 0.5)); }

// The parts that are seconds, in the order of the short form.
template <class Point, class Visit>
void each_length(Point& coordinate, Visit visit) {
  for (auto& part : coordinate.position) visit(part);
  visit(coordinate.height);
  visit(coordinate.adjustment);
}

Decoded<Coordinate> decode_short(ByteView payload) {
  if (payload.size() < kShortCoordinateBytes) return Failure(DecodeError::truncated);
  const double unit = power_of_two(static_cast<std::int8_t>(payload[1]));
  base::ByteReader in(payload.subspan(2));
  Coordinate coordinate;
  each_length(coordinate, [&](double& part) { part = unit * static_cast<std::int16_t>(in.u16().value_or(0)); });
  coordinate.error = in.u8().value_or(0) / kErrorSteps;
  return coordinate;
}
}  // namespace

void encode_short(base::ByteWriter& out, const Coordinate& coordinate) {
  double largest = 0;
  each_length(coordinate, [&](double part) { largest = std::max({largest, part, -part}); });
  int exponent = kExponentMin;
  while (exponent < 0 && largest > kUnitsMax * power_of_two(exponent)) ++exponent;
  out.u8(kShortForm);
  out.u8(static_cast<std::uint8_t>(exponent));
  each_length(coordinate, [&](double part) {
    out.u16(static_cast<std::uint16_t>(nearest_whole(part * power_of_two(-exponent))));
  });
  out.u8(static_cast<std::uint8_t>(nearest_whole(coordinate.error * kErrorSteps)));
}

void encode(base::ByteWriter& out, const Coordinate& coordinate) {
  auto map = begin_message(out, kPingVersion);
  map.map(4);
  map.text("Adjustment");
  map.real(coordinate.adjustment);
  map.text("Error");
  map.real(coordinate.error);
  map.text("Height");
  map.real(coordinate.height);
  map.text("Vec");
  map.array(coordinate.position.size());
  for (const double part : coordinate.position) map.real(part);
}

Decoded<Coordinate> decode_coordinate(ByteView payload) {
  if (payload.empty()) return Failure(DecodeError::truncated);
  if (payload[0] == kShortForm) return decode_short(payload);
  if (payload[0] != kPingVersion) return Failure(DecodeError::unexpected);
  MsgpackReader in(payload.subspan(1));
  Coordinate coordinate;
  std::uint64_t dimensions = 0;
  const auto read_position = [&](MsgpackReader& at) {
    dimensions = at.array();
    if (dimensions != coordinate.position.size()) return at.fail(DecodeError::malformed);
    for (double& part : coordinate.position) at.read(part);
  };
  in.record(field("Vec", read_position), field("Error", coordinate.error),
            field("Adjustment", coordinate.adjustment), field("Height", coordinate.height));
  if (dimensions == 0) in.fail(DecodeError::malformed);
  if (!in.ok()) return Failure(in.error());
  return coordinate;
}

}  // namespace hearsay::wire
