// Published values and leaving, over HTTP.

#include <gtest/gtest.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

TEST_F(ApiTest, states_are_shown_and_written) {
  cluster_.rows = {make_member("n1", Status::alive), make_member("n2", Status::alive)};
  cluster_.said = {{"n1", 2, 7, {{"dc", "eu", 3, {}}, {"load", "\xff", 7, std::chrono::milliseconds(1500)}}}};
  const auto all = ask("GET", "/v1/state?key=dc");
  EXPECT_EQ(all.body.at("states").as_array().size(), 1u);
  EXPECT_EQ(all.body.at("states").at(0).at("keys").as_object().size(), 1u);
  const auto single = ask("GET", "/v1/state/n1").body;
  EXPECT_EQ(single.at("generation").as_int64(), 2);
  EXPECT_EQ(single.at("keys").at("dc").at("value").as_string(), "eu");
  EXPECT_EQ(single.at("keys").at("load").at("base64").as_string(), "/w==");
  EXPECT_EQ(single.at("keys").at("load").at("ttl_ms").as_int64(), 1500);
  EXPECT_EQ(ask("GET", "/v1/state/n2").body.at("keys").as_object().size(), 0u);
  EXPECT_EQ(ask("GET", "/v1/state/n9").status, 404);
  cluster_.answer = 0u;
  EXPECT_EQ(
      ask("PATCH", "/v1/state", R"({"set":{"load":"0.7"},"delete":["old"],"ttl_ms":60000,"if_version":{"load":7}})")
          .status,
      200);
  ASSERT_EQ(cluster_.written.size(), 2u);
  EXPECT_EQ(cluster_.written[0].value, "0.7");
  EXPECT_EQ(cluster_.written[0].ttl, std::chrono::seconds(60));
  EXPECT_EQ(cluster_.written[0].if_version, 7u);
  EXPECT_FALSE(cluster_.written[1].value || cluster_.written[1].if_version);
  cluster_.written.clear();
  for (const char* body :
       {R"({"set":{"a":"1"},"wait":"95"x})", R"({"set":{"a":"1"},"wait":"0%"})", R"({"set":{"a":"1"},"wait":95})",
        R"({"set":{"a":"1"},"timeout_ms":0,"wait":"all"})", R"({"set":{"a":"1"},"timeout_ms":700000,"wait":"all"})",
        R"({"set":{"a":"1"},"timeout_ms":1000})", R"({"wait":"all"})", "", "[]", "{}", R"({"set":{"a":1}})",
        R"({"set":[]})", R"({"delete":[1]})", R"({"set":{"a":"1"},"ttl_ms":0})",
        R"({"set":{"a":"1"},"if_version":{"b":1}})", R"({"set":{"a":"1"},"if_version":{"a":-1}})",
        R"({"sett":{"a":"1"}})"}) {
    EXPECT_EQ(ask("PATCH", "/v1/state", body).status, 400) << body;
  }
  EXPECT_TRUE(cluster_.written.empty());
  EXPECT_FALSE(cluster_.watched);
}

TEST_F(ApiTest, a_write_is_answered_with_its_own_version) {
  cluster_.after = {"n1", 1, 9, {{"dc", "eu", 9}, {"load", "0.7", 7}}};
  EXPECT_EQ(ask("PATCH", "/v1/state", R"({"set":{"load":"0.7"}})").body.at("version").as_int64(), 7);
  EXPECT_EQ(ask("PATCH", "/v1/state", R"({"set":{"load":"0.7","dc":"eu"}})").body.at("version").as_int64(), 9);
  EXPECT_EQ(ask("PATCH", "/v1/state", R"({"delete":["old"]})").body.at("version").as_int64(), 9);
}

TEST_F(ApiTest, a_leave_that_nobody_heard_is_an_error_and_ends_the_agent) {
  cluster_.answer = fail(Errc::unreachable, "nobody heard it", "look");
  EXPECT_EQ(ask("POST", "/v1/leave").error("cause"), "nobody heard it");
  left_.get_future().wait();
}

TEST_F(ApiTest, a_client_that_writes_may_wait_until_others_hold_it) {
  cluster_.answer = 0u;
  cluster_.after = {"n1", 1, 9, {{"load", "0.7", 7}}};
  cluster_.holders = StateHolders{7, 3, 3, 4, 1, {"n9"}, false, std::chrono::milliseconds(1250), 1, 40, 2, 70};
  const auto done = ask("PATCH", "/v1/state", R"({"set":{"load":"0.7"},"wait":"75%","timeout_ms":2000})");
  EXPECT_EQ(done.status, 200);
  ASSERT_TRUE(cluster_.watched);
  EXPECT_EQ(cluster_.watched->version, 7u);
  EXPECT_EQ(cluster_.watched->wanted, (Holders{true, 75}));
  EXPECT_EQ(cluster_.watched->timeout, std::chrono::seconds(2));
  const auto& wait = done.body.at("wait");
  EXPECT_EQ(wait.at("held").as_int64(), 3);
  EXPECT_EQ(wait.at("others").as_int64(), 1);
  EXPECT_EQ(wait.at("missing").at(0).as_string(), "n9");
  EXPECT_EQ(wait.at("took_ms").as_int64(), 1250);
  EXPECT_EQ(wait.at("answer_bytes").as_int64(), 70);
  EXPECT_TRUE(wait.at("error").is_null());
  cluster_.holders_error = Error{Errc::timed_out, "3 of 4", "look"};
  const auto late = ask("PATCH", "/v1/state", R"({"set":{"load":"0.7"},"wait":"all"})");
  EXPECT_EQ(late.status, 200) << "what was asked for is written";
  EXPECT_EQ(late.body.at("wait").at("error").at("code").as_string(), "timed_out");
  EXPECT_EQ(cluster_.watched->timeout, std::chrono::seconds(10));
  cluster_.written.clear();
  cluster_.node.has_left = true;
  EXPECT_EQ(ask("PATCH", "/v1/state", R"({"set":{"load":"0.7"},"wait":"all"})").status, 409);
  EXPECT_TRUE(cluster_.written.empty()) << "nobody would ever hold it";
}

TEST_F(ApiTest, a_ninth_wait_is_refused_before_it_writes_and_who_goes_away_makes_room) {
  const std::string body = R"({"set":{"load":"0.7"},"wait":"all"})";
  asio::io_context own;
  std::vector<asio::ip::tcp::socket> clients;
  for (std::size_t i = 0; i < kStateWatchesMax; ++i) {
    auto& client = clients.emplace_back(own);
    client.connect({asio::ip::make_address("127.0.0.1"), port_});
    asio::write(client,
                asio::buffer("PATCH /v1/state HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                             "Content-Length: " +
                             std::to_string(body.size()) + "\r\n\r\n" + body));
  }
  ASSERT_TRUE(eventually([&] { return cluster_.waiting.size() == kStateWatchesMax; }));
  on_loop([&] { return cluster_.written.clear(), true; });
  const auto ninth = ask("PATCH", "/v1/state", body);
  EXPECT_EQ(ninth.status, 409);
  EXPECT_EQ(ninth.error("cause"), "8 requests wait already; nothing was written");
  EXPECT_TRUE(on_loop([&] { return cluster_.written.empty(); }));
  clients.pop_back();
  ASSERT_TRUE(eventually([&] { return cluster_.withdrawn == 1; })) << "its watch ends with the client";
  on_loop([&] {
    cluster_.holders = StateHolders{7, 1, 1, 1, 0, {}, false, {}, 0, 0, 0, 0};
    return true;
  });
  EXPECT_EQ(ask("PATCH", "/v1/state", body).status, 200);
  on_loop([&] { return cluster_.waiting.clear(), true; });
}

}  // namespace
}  // namespace hearsay::agent
