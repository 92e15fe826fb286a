#include "agent/api/tag_pattern.h"

#include <gtest/gtest.h>

namespace hearsay::agent {
namespace {

bool fits(std::string_view pattern, std::string_view value) {
  const auto read = TagPattern::read(pattern);
  return read && read->takes(value);
}

TEST(TagPattern, a_plain_value_is_the_whole_one) {
  EXPECT_TRUE(fits("web", "web"));
  EXPECT_FALSE(fits("web", "web2"));
  EXPECT_TRUE(fits("web*", "web2"));
  EXPECT_FALSE(fits("web*", "we")) << "no repetition of the b";
  EXPECT_TRUE(fits("w?b", "web"));
  EXPECT_TRUE(fits("1.2.*", "1.2.3"));
  EXPECT_FALSE(fits("1.2.*", "1x2")) << "a dot is a dot";
  for (const char* value :
       {"", "1.2+3", "c++", "[::1]:80", "[\"a\",\"b\"]", "(none)", "{x}", "C:\\x", "a|b", "5$"}) {
    EXPECT_TRUE(fits(value, value)) << value;
  }
  EXPECT_FALSE(fits("[::1]:80", "10.0.0.1:80"));
}

TEST(TagPattern, what_no_value_looks_like_is_a_regular_expression_as_in_queries) {
  EXPECT_TRUE(fits("^web$", "web"));
  EXPECT_FALSE(fits("^web$", "web2"));
  EXPECT_TRUE(fits("^web", "web2"));
  EXPECT_TRUE(fits("web|db", "db"));
  EXPECT_TRUE(fits("web[0-9]", "web2"));
  EXPECT_TRUE(fits("web\\d", "web2"));
  EXPECT_TRUE(fits("web.+", "web2"));
  EXPECT_FALSE(fits("web.+", "web"));
}

TEST(TagPattern, a_broken_expression_is_refused) {
  for (const char* text : {"^web(", "(web|db", "[z-a]", "^\\q"}) {
    const auto read = TagPattern::read(text);
    ASSERT_FALSE(read) << text;
    EXPECT_NE(read.error().cause.find(text), std::string::npos);
  }
}

}  // namespace
}  // namespace hearsay::agent
