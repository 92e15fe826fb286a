// The keys of a cluster over HTTP.
#include "hearsay/keys.h"

#include <gmock/gmock.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

const std::string kOld = "AAECAwQFBgcICQoLDA0ODw==";  // be45cb26
const std::string kNew = "EBESExQVFhcYGRobHB0eHw==";  // fc2e2c73

TEST_F(ApiTest, keys_are_listed_with_who_holds_lacks_and_uses_them) {
  cluster_.rows = {make_member("a", Status::alive), make_member("c", Status::suspect),
                   make_member("d", Status::failed)};
  cluster_.rows[1].excuse = Excuse{true, {}};
  cluster_.key_answers = {{{}, "a", KeyAnswer::Result::done, "", {kNew, kOld}},
                          {{}, "b", KeyAnswer::Result::done, "", {kOld}},
                          {{}, "c", KeyAnswer::Result::silent, "it restarts", {}}};
  cluster_.answer = fail(Errc::timed_out, "1 of 3 members did not answer: c");
  const auto answer = ask("GET", "/v1/keys");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(cluster_.key_change, "list 0");
  EXPECT_EQ(json::serialize(answer.body.at("keys")),
            R"([{"key":"AAECAwQFBgcICQoLDA0ODw==","fingerprint":"be45cb26","held_by":2,"encrypts_for":1,)"
            R"("holders":["a","b"],"lacking":[]},)"
            R"({"key":"EBESExQVFhcYGRobHB0eHw==","fingerprint":"fc2e2c73","held_by":1,"encrypts_for":1,)"
            R"("holders":["a"],"lacking":["b"]}])");
  EXPECT_EQ(answer.body.at("members").as_array().size(), 3u);
  EXPECT_EQ(answer.body.at("silent").as_int64(), 1);
  EXPECT_TRUE(answer.body.at("members").at(2).at("restarts").as_bool());
  EXPECT_EQ(json::serialize(answer.body.at("absent")),
            R"([{"name":"d","addr":"10.0.0.1:7946","status":"failed"}])");
  EXPECT_EQ(answer.error("code"), "timed_out");
}

TEST_F(ApiTest, a_key_is_changed_and_each_member_s_word_is_told) {
  cluster_.key_answers = {{{}, "a", KeyAnswer::Result::done, "", {}},
                          {{}, "b", KeyAnswer::Result::failed, "disk full", {}}};
  const auto answer = ask("POST", "/v1/keys", R"({"use":"AAECAwQFBgcICQoLDA0ODw==","force":true})");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(cluster_.key_change, "use 16 force");
  EXPECT_TRUE(answer.body.at("error").is_null());
  EXPECT_EQ(answer.body.at("failed").as_int64(), 1);
  EXPECT_EQ(answer.body.at("members").at(1).at("message").as_string(), "disk full");
}

TEST_F(ApiTest, a_key_that_a_member_holds_is_named_by_its_fingerprint) {
  cluster_.key_answers = {{{}, "a", KeyAnswer::Result::done, "", {kNew, kOld}}};
  EXPECT_EQ(ask("POST", "/v1/keys", R"({"remove":"be45cb26"})").status, 200u);
  EXPECT_EQ(cluster_.key_change, "remove 16");
  const auto unknown = ask("POST", "/v1/keys", R"({"remove":"00000000"})");
  EXPECT_EQ(unknown.status, 404u);
  EXPECT_EQ(unknown.error("cause"), "no member holds a key 00000000");
  EXPECT_EQ(cluster_.key_change, "list 0");
}

TEST_F(ApiTest, a_refused_key_change_is_an_error) {
  cluster_.answer = fail(Errc::wrong_state, "encryption is not enabled", "start the agents with keys");
  for (const char* key : {"AAECAwQFBgcICQoLDA0ODw==", "be45cb26"}) {
    const auto answer = ask("POST", "/v1/keys", std::string(R"({"install":")") + key + "\"}");
    EXPECT_EQ(answer.status, 409u);
    EXPECT_EQ(answer.error("cause"), "encryption is not enabled");
  }
  for (const char* body : {"", "[]", "{}", R"({"install":5})", R"({"install":"?"})", R"({"force":true})",
                           R"({"install":"AAAA","use":"AAAA"})", R"({"forget":"AAAA"})"}) {
    EXPECT_EQ(ask("POST", "/v1/keys", body).status, 400u) << body;
  }
}

}  // namespace
}  // namespace hearsay::agent
