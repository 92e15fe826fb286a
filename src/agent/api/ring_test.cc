// The ring over HTTP.
#include <gtest/gtest.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

TEST_F(ApiTest, the_owners_of_a_key_and_who_answers_in_place_of_a_failed_one) {
  cluster_.rows = {make_member("n1", Status::alive), make_member("n2", Status::failed),
                   make_member("n3", Status::alive)};
  const auto owned = ask("GET", "/v1/ring/owners?key=user%3A42&slots=16384").body;  // its owner is n2, see RingMap
  EXPECT_EQ(owned.at("hash").as_int64(), 322826553);
  EXPECT_EQ(owned.at("slot").as_int64(), 322826553 >> 18);
  EXPECT_EQ(json::serialize(owned.at("home")), R"(["n2"])");
  ASSERT_EQ(owned.at("owners").as_array().size(), 1u);
  EXPECT_EQ(owned.at("owners").at(0).at("in_place_of").as_string(), "n2");
  EXPECT_EQ(owned.at("owners").at(0).at("status").as_string(), "alive");

  const auto all = ask("GET", "/v1/ring/owners?key=user%3A42&replicas=3").body;
  EXPECT_EQ(all.at("owners").as_array().size(), 2u);
  EXPECT_EQ(all.at("home").as_array().size(), 3u);
  for (const auto& owner : all.at("owners").as_array()) EXPECT_FALSE(owner.as_object().contains("in_place_of"));
}

TEST_F(ApiTest, the_shares_of_a_ring_are_those_of_owners_and_of_who_answers) {
  cluster_.rows = {make_member("n1", Status::alive, {{"ring.weight", "x"}}), make_member("n2", Status::failed)};
  const auto members = ask("GET", "/v1/ring/status").body.at("members");
  EXPECT_EQ(members.at(0).at("due").as_double(), 0.5);
  EXPECT_NEAR(members.at(0).at("owns").as_double(), 0.5, 0.2);
  EXPECT_EQ(members.at(0).at("answers").as_double(), 1);
  EXPECT_TRUE(members.at(0).as_object().contains("note"));
  EXPECT_EQ(members.at(1).at("answers").as_double(), 0);
}

TEST_F(ApiTest, questions_about_a_ring_that_make_no_sense_are_answered_with_the_cure) {
  EXPECT_EQ(ask("GET", "/v1/ring/owners").error("cause"), "which key?");
  EXPECT_EQ(ask("GET", "/v1/ring/owners?key=k&replica=2").error("cure"), "did you mean replicas?");
  EXPECT_EQ(ask("GET", "/v1/ring/owners?key=k&replicas=x").error("cause"), "replicas is not a whole number");
  EXPECT_EQ(ask("GET", "/v1/ring/status?slots=3").status, 400);
  EXPECT_EQ(ask("GET", "/v1/ring/status?tag=role").status, 400);
  EXPECT_EQ(ask("GET", "/v1/ring/owners?key=k&tag=role=nobody").status, 404);
}

}  // namespace
}  // namespace hearsay::agent
