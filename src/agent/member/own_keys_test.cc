#include "agent/member/own_keys.h"

#include <gtest/gtest.h>

namespace hearsay::agent {
namespace {

TEST(OwnKeys, name_the_release_and_where_others_reach_the_interface) {
  const auto said = [](const char* http, const char* advertised) {
    std::optional<Address> address;
    if (*http != '\0') address = parse_address(http, 7980).value();
    std::string text;
    for (const auto& [key, value] :
         automatic_keys("1.2.3", address, std::nullopt, parse_address(advertised, 7946).value()))
      text += key + "=" + value + " ";
    return text;
  };
  EXPECT_EQ(said("", "10.0.0.1"), "release=1.2.3 ");
  EXPECT_EQ(said("10.0.0.9:80", "10.0.0.1"), "addresses=http=10.0.0.9:80 release=1.2.3 ");
  EXPECT_EQ(said("0.0.0.0", "10.0.0.1"), "addresses=http=10.0.0.1:7980 release=1.2.3 ");
  EXPECT_EQ(said("[::]:80", "2001:db8::1"), "addresses=http=[2001:db8::1]:80 release=1.2.3 ");
  EXPECT_EQ(said("127.0.0.1", "10.0.0.1"), "release=1.2.3 ") << "nobody else reaches it";
  EXPECT_EQ(said("127.0.0.1", "127.0.0.5"), "addresses=http=127.0.0.1:7980 release=1.2.3 ");
}

TEST(OwnKeys, a_load_is_news_when_it_has_moved_by_a_fifth) {
  EXPECT_FALSE(has_moved(0, 0.05));
  EXPECT_TRUE(has_moved(0, 0.1));
  EXPECT_FALSE(has_moved(2, 2.3));
  EXPECT_TRUE(has_moved(2, 2.5));
  EXPECT_TRUE(has_moved(2, 1.5));
  EXPECT_GE(machine_load().value(), 0);
}

}  // namespace
}  // namespace hearsay::agent
