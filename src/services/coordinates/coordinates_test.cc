#include "services/coordinates/coordinates.h"

#include "support/component_fixture.h"
#include "wire/coordinate.h"

namespace hearsay::services {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class CoordinatesTest : public tests::ComponentFixture {
 protected:
  // The member n<last> answered our probe.
  void answer(std::uint8_t last, Duration taken, const Coordinate& at = {}, int helpers = 0) {
    Bytes payload;
    base::ByteWriter writer(payload);
    wire::encode(writer, at);
    answer(last, taken, payload, helpers);
  }
  void answer(std::uint8_t last, Duration taken, const Bytes& payload, int helpers = 0) {
    component::ProbeReport report;
    report.member = id("n" + std::to_string(last));
    report.began = steady;
    report.ended = steady + taken;
    report.answer = OwnProbe::Answer::direct;
    report.helpers = static_cast<std::uint8_t>(helpers);
    report.payload = payload;
    auto now_context = context();
    coordinates.on_probe(now_context, report);
  }
  template <class Question>
  typename Question::Answer read(const Question& question) const {
    return coordinates.read(question, steady);
  }
  std::string nearest(std::string from = {}) const {
    std::string names;
    for (const Distance& distance : read(ReadNearest{std::move(from)})) names += distance.member + " ";
    return names;
  }
  static Coordinate at(double seconds_away) {
    Coordinate coordinate;
    coordinate.position[0] = seconds_away;
    coordinate.error = 0.1;
    return coordinate;
  }
  Coordinates coordinates{config, base::Rng(1)};
};

TEST_F(CoordinatesTest, an_answer_tells_where_its_sender_is_and_moves_us) {
  add(2);
  EXPECT_EQ(read(ReadCoordinate{}), Coordinate{});
  EXPECT_FALSE(read(ReadCoordinate{"n2"}));
  EXPECT_FALSE(read(ReadRoundTrip{{}, "n2"}));
  for (int i = 0; i < 50; ++i) answer(2, milliseconds(80), at(0.02));
  const Coordinate kept = read(ReadCoordinate{"n2"}).value();
  EXPECT_NEAR(kept.position[0], 0.02, 1e-9);
  EXPECT_NEAR(kept.height, Coordinate::kHeightMin, 1e-9);
  EXPECT_NEAR(kept.error, 0.1, 1e-8);
  const auto estimate = read(ReadRoundTrip{"self", "n2"});
  ASSERT_TRUE(estimate);
  EXPECT_NEAR(static_cast<double>(estimate->count()), 80e6, 2e6);
  EXPECT_EQ(read(ReadRoundTrip{"n2", {}}), estimate);
  EXPECT_EQ(wire::decode_coordinate(coordinates.ack_payload().plain).value(), read(ReadCoordinate{}));
}

TEST_F(CoordinatesTest, what_is_told_stays_in_its_place) {
  add(2);
  const ByteView before = coordinates.ack_payload().plain;
  EXPECT_EQ(before.size(), wire::kCoordinateBytes);
  answer(2, milliseconds(80));
  EXPECT_EQ(coordinates.ack_payload().plain.data(), before.data());
  EXPECT_EQ(coordinates.ack_payload().plain.size(), before.size());
}

TEST_F(CoordinatesTest, members_are_listed_by_distance_while_they_are_up) {
  for (std::uint8_t last = 2; last <= 5; ++last) add(last);
  answer(4, milliseconds(10), at(0.01));
  answer(2, milliseconds(30), at(0.03));
  answer(3, milliseconds(20), at(0.02));
  EXPECT_EQ(nearest(), "n4 n3 n2 ");
  EXPECT_EQ(nearest("n2"), "n3 n4 self ");
  EXPECT_EQ(nearest("n5"), "") << "it has not answered yet";
  const auto offer = [&](const component::Outcome& outcome) {
    auto now_context = context();
    coordinates.on_outcome(now_context, outcome);
  };
  offer(submit(table::DeadClaim{"n4", {1}, "n3"}));
  EXPECT_EQ(nearest(), "n3 n2 ");
  EXPECT_TRUE(read(ReadCoordinate{"n4"})) << "it may come back";
  offer(submit(alive("n4", 2, 4)));
  EXPECT_EQ(nearest(), "n4 n3 n2 ");
  offer(submit(table::DeadClaim{"n4", {2}, "n3"}));
  offer(submit(table::ForgetClaim{"n4"}));
  EXPECT_FALSE(read(ReadCoordinate{"n4"}));
  NodeInfo info;
  coordinates.fill(info);
  EXPECT_EQ(info.of<CoordinateFigures>().known, 2u);
  add(6);
  EXPECT_FALSE(read(ReadCoordinate{"n6"})) << "it has the row of n4";
}

TEST_F(CoordinatesTest, what_cannot_be_or_came_by_a_detour_changes_nothing) {
  add(2);
  answer(2, milliseconds(1), at(1e6));
  answer(2, seconds(11), at(0.1));
  EXPECT_EQ(counters[Count::dropped_coordinates], 2u);
  answer(2, milliseconds(1), Bytes{2, 0x80});
  EXPECT_EQ(counters[Count::dropped_unexpected], 1u);
  answer(2, milliseconds(1), Bytes{1, 0x80});
  EXPECT_EQ(counters[Count::dropped_malformed], 1u);
  answer(2, milliseconds(900), at(0.1), 3);
  answer(2, milliseconds(1), Bytes{});
  EXPECT_EQ(read(ReadCoordinate{}), Coordinate{});
  EXPECT_EQ(nearest(), "");
}

}  // namespace
}  // namespace hearsay::services
