// Aggregates over HTTP.
#include "hearsay/aggregates.h"

#include <gtest/gtest.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

TEST_F(ApiTest, members_are_summed_up) {
  cluster_.rows = {make_member("n1", Status::alive), make_member("n2", Status::alive),
                   make_member("n3", Status::alive)};
  cluster_.said = {{"n1", 1, 2, {{"dc", "eu", 1}, {"load", "0.7", 2}}},
                   {"n2", 1, 2, {{"dc", "us", 1}, {"load", "3", 2}}}};
  const auto all = ask("GET", "/v1/aggregates/load?quantile=0.9").body;
  EXPECT_EQ(all.at("sum").to_number<double>(), 3.7);
  EXPECT_EQ(all.at("quantile").to_number<double>(), 3);
  EXPECT_EQ(all.at("median").to_number<double>(), 0.7);
  EXPECT_EQ(all.at("error").at("sum").to_number<double>(), 0);
  EXPECT_EQ(all.at("max").at("member").as_string(), "n2");
  EXPECT_EQ(all.at("left_out").at(0).at("why").as_string(), "nothing");
  EXPECT_EQ(ask("GET", "/v1/aggregates/load?where=dc=e*").body.at("count").to_number<double>(), 1);
}

TEST_F(ApiTest, what_is_no_aggregate_is_refused_with_its_cause) {
  cluster_.rows = {make_member("n1", Status::alive)};
  cluster_.said = {{"n1", 1, 2, {{"dc", "eu", 1}}}};
  EXPECT_EQ(ask("GET", "/v1/aggregates/dc").status, 400);
  EXPECT_EQ(ask("GET", "/v1/aggregates/load").status, 404);
  for (const char* words :
       {"quantile=1.1", "quantile=-1", "quantile=nan", "quantile=", "where=dc", "where==eu", "gossip=1", "what=1"})
    EXPECT_EQ(ask("GET", std::string("/v1/aggregates/load?") + words).status, 400) << words;
}

}  // namespace
}  // namespace hearsay::agent
