// Round trips over HTTP.
#include "hearsay/coordinates.h"

#include <gtest/gtest.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

TEST_F(ApiTest, round_trips_are_told_between_two_and_to_all) {
  cluster_.reads = [](const std::any& question) -> std::any {
    if (const auto* read = std::any_cast<ReadCoordinate>(&question))
      return read->member == "n9" || read->member == "far" ? std::optional<Coordinate>()
                                                           : std::optional(Coordinate{});
    if (const auto* two = std::any_cast<ReadRoundTrip>(&question))
      return two->to == "n9" ? std::nullopt
                             : std::optional<Duration>(std::chrono::microseconds(two->from == "n2" ? 1500 : 310));
    return std::vector<Distance>{{"n2", std::chrono::microseconds(310)}, {"n3", std::chrono::seconds(1)}};
  };
  EXPECT_EQ(json::serialize(ask("GET", "/v1/rtt").body),
            R"({"members":[{"name":"n2","rtt_us":310},{"name":"n3","rtt_us":1000000}]})");
  EXPECT_EQ(ask("GET", "/v1/rtt?to=n2").body.at("rtt_us").as_int64(), 310);
  EXPECT_EQ(ask("GET", "/v1/rtt?from=n2&to=n3").body.at("rtt_us").as_int64(), 1500);
  EXPECT_EQ(ask("GET", "/v1/rtt?to=far").body.at("rtt_us").as_int64(), 310) << "in another zone";
  const auto unknown = ask("GET", "/v1/rtt?to=n9");
  EXPECT_EQ(unknown.status, 404);
  EXPECT_EQ(unknown.error("cause"), "this agent does not know how far \"n9\" is");
  EXPECT_EQ(ask("GET", "/v1/rtt?who=n2").status, 400);
}

TEST_F(ApiTest, without_coordinates_the_api_says_how_to_have_them) {
  cluster_.reads = [](const std::any&) { return std::any(); };
  const auto answer = ask("GET", "/v1/rtt");
  EXPECT_EQ(answer.status, 409);
  EXPECT_NE(answer.error("cure").find("coordinates = true"), std::string::npos);
}

}  // namespace
}  // namespace hearsay::agent
