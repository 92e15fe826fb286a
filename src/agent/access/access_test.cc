// Who may look, and who may change something.
#include "agent/access/access.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <fstream>

#include "agent/config/config.h"

namespace hearsay::agent {
namespace {

using testing::HasSubstr;

constexpr const char* kLookToken = "for-those-who-look";
constexpr const char* kChangeToken = "for-those-who-change";

class AccessTest : public testing::Test {
 protected:
  std::string file(const std::string& name, const std::string& text) {
    const std::string path = testing::TempDir() + "access." + std::to_string(::getpid()) + "." + name;
    std::ofstream(path) << text;
    return path;
  }
  static bool may(const Access& access, Mode needed, std::optional<unsigned> user, const std::string& token = {}) {
    http::Request request;
    if (!token.empty()) request.fields.emplace_back("authorization", "Bearer " + token);
    return !access.refuses({Need{needed}}, request, [user] { return user; });
  }
};

TEST_F(AccessTest, all_may_look_and_only_the_agents_user_and_root_may_change_something) {
  const Access access;
  const unsigned own = ::geteuid();
  for (const auto user : {std::optional<unsigned>(), std::optional(own), std::optional(own + 1), std::optional(0U)})
    EXPECT_TRUE(may(access, Mode::read, user));
  EXPECT_TRUE(may(access, Mode::write, own));
  EXPECT_TRUE(may(access, Mode::write, 0));
  EXPECT_FALSE(may(access, Mode::write, own + 1));
  EXPECT_FALSE(may(access, Mode::write, std::nullopt)) << "another machine";
  EXPECT_FALSE(may(access, Mode::write, std::nullopt, "any")) << "there is no token";
}

TEST_F(AccessTest, a_token_gives_its_right_to_others_and_that_of_changes_gives_both) {
  AgentConfig config;
  config.http_read_token_file = file("look", "\xef\xbb\xbf" + std::string(kLookToken) + "\r\n");
  config.http_write_token_file = file("change", kChangeToken);
  const auto access = Access::open(config);
  ASSERT_TRUE(access);
  EXPECT_FALSE(may(*access, Mode::read, std::nullopt));
  EXPECT_TRUE(may(*access, Mode::read, ::geteuid()));
  EXPECT_TRUE(may(*access, Mode::read, std::nullopt, kLookToken));
  EXPECT_TRUE(may(*access, Mode::read, std::nullopt, kChangeToken));
  EXPECT_FALSE(may(*access, Mode::write, std::nullopt, kLookToken));
  EXPECT_TRUE(may(*access, Mode::write, std::nullopt, kChangeToken));
}

TEST_F(AccessTest, the_word_before_a_token_may_be_written_in_any_case) {
  AgentConfig config;
  config.http_write_token_file = file("change", kChangeToken);
  const auto access = Access::open(config);
  ASSERT_TRUE(access);
  const auto refused = [&](const std::string& before) {
    http::Request request;
    request.fields.emplace_back("authorization", before + kChangeToken);
    return access->refuses({Need{Mode::write}}, request, [] { return std::nullopt; }).has_value();
  };
  for (const char* word : {"Bearer ", "bearer ", "BEARER ", "bearer   "}) EXPECT_FALSE(refused(word)) << word;
  for (const char* word : {"", "Bearer", "Basic ", "Bearers ", " "}) EXPECT_TRUE(refused(word)) << word;
}

TEST_F(AccessTest, a_file_without_a_token_is_an_error) {
  AgentConfig config;
  for (const char* text : {"", "short\n", "two words of some length"}) {
    config.http_write_token_file = file("none", text);
    const auto access = Access::open(config);
    ASSERT_FALSE(access) << text;
    EXPECT_THAT(access.error().cause, HasSubstr("is not a token"));
  }
}

}  // namespace
}  // namespace hearsay::agent
