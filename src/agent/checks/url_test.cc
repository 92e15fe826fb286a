#include "agent/checks/url.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

std::string read_back(std::string_view text) {
  const auto url = parse_url(text);
  return url ? url->text() : "none";
}

TEST(Url, it_has_a_server_and_a_target) {
  EXPECT_EQ(read_back("http://10.0.0.1"), "http://10.0.0.1/");
  EXPECT_EQ(read_back("HTTPS://web.example:443?a=b#top"), "https://web.example/?a=b");
  EXPECT_EQ(read_back("https://web.example:80/health"), "https://web.example:80/health");
  EXPECT_EQ(read_back("http://[::1]:8080/"), "http://[::1]:8080/");
  EXPECT_EQ(parse_url("http://[::1]:8080/")->host, "::1");
}

TEST(Url, its_text_has_no_password) {
  const auto url = parse_url("http://ann:secret@10.0.0.1/");
  EXPECT_EQ(url->user, "ann:secret");
  EXPECT_EQ(url->text(), "http://10.0.0.1/");
}

TEST(Url, other_texts_are_refused) {
  for (const char* text : {"", "10.0.0.1", "ftp://10.0.0.1/", "http://", "http:///x", "http://a:0/", "http://a:b/",
                           "http://a/b c", "http://a/\r\nHost: b"})
    EXPECT_EQ(read_back(text), "none") << text;
}

TEST(Url, a_redirect_may_be_relative) {
  const Url from = *parse_url("https://web.example:8443/a/b?c=d");
  const auto leads = [&](std::string_view location) {
    const auto url = follow(from, location);
    return url ? url->text() : "none";
  };
  EXPECT_EQ(leads("http://other.example/x"), "http://other.example/x");
  EXPECT_EQ(leads("//other.example/x"), "https://other.example/x");
  EXPECT_EQ(leads("/x"), "https://web.example:8443/x");
  EXPECT_EQ(leads("x"), "https://web.example:8443/a/x");
  EXPECT_EQ(leads("?x"), "https://web.example:8443/a/b?x");
  EXPECT_EQ(leads(""), "none");
  EXPECT_EQ(leads("mailto:ann@example.com"), "none");
}

}  // namespace
}  // namespace hearsay::agent
