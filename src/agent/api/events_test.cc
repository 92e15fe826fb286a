// User events over HTTP.
#include "hearsay/events.h"

#include <gtest/gtest.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

TEST_F(ApiTest, events_are_fired_and_listed) {
  cluster_.events = {{{7}, "deploy", "v7", true}, {{8}, "raw", "\xff", false}};
  const auto all = ask("GET", "/v1/events").body.at("events");
  EXPECT_EQ(all.at(0).at("payload").as_string(), "v7");
  EXPECT_EQ(all.at(0).at("time").as_int64(), 7);
  EXPECT_EQ(all.at(1).at("payload_base64").as_string(), "/w==");
  const auto fired = ask("POST", "/v1/events", R"({"name":"deploy","base64":"/w==","coalesce":true})");
  EXPECT_EQ(fired.status, 200);
  EXPECT_EQ(fired.body.at("time").as_int64(), 9);
  ASSERT_TRUE(cluster_.fired);
  EXPECT_EQ(cluster_.fired->payload, "\xff");
  EXPECT_TRUE(cluster_.fired->coalesce);
  cluster_.fired.reset();
  for (const char* body : {"", "[]", R"({"name":7})", R"({"name":"a","payload":"1","base64":"MQ=="})",
                           R"({"name":"a","base64":"?"})", R"({"name":"a","payloud":"1"})"}) {
    EXPECT_EQ(ask("POST", "/v1/events", body).status, 400) << body;
  }
  EXPECT_FALSE(cluster_.fired);
}

}  // namespace
}  // namespace hearsay::agent
