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

TEST(Url, credentials_are_decoded) {
  EXPECT_EQ(parse_url("http://a%20n:p%40ss%@h/")->credentials(), "a n:p@ss%");
  EXPECT_EQ(parse_url("http://ann:p@s:s@h/")->credentials(), "ann:p@s:s");
  EXPECT_EQ(parse_url("http://token@h/")->credentials(), "token:");
}

TEST(Url, it_accepts_what_curl_or_go_accept) {
  EXPECT_EQ(read_back("http://a:/b/./c/../d"), "http://a/b/d");
  EXPECT_EQ(read_back("http://a/b c/\u00e4|{[%2F%zz?d e+|[%26\u00e4"),
            "http://a/b%20c/%C3%A4|{[%2F%zz?d+e+|[%26\u00e4");
  EXPECT_EQ(parse_url("http://10.0.0.1.example/")->host, "10.0.0.1.example");
  EXPECT_EQ(read_back("http://a//b//?"), "http://a//b//?");
  EXPECT_EQ(parse_url("http://[fe80::1%25eth0]:/")->host, "fe80::1%eth0");
  EXPECT_EQ(parse_url("http://[fe80::1%3]/")->host, "fe80::1%3");
}

TEST(Url, redirects_are_resolved_as_in_rfc_3986) {
  const std::pair<const char*, const char*> cases[] = {{"./g", "/b/c/g"},
                                                       {"g/", "/b/c/g/"},
                                                       {"#s", "/b/c/d;p?q"},
                                                       {"?y#s", "/b/c/d;p?y"},
                                                       {".", "/b/c/"},
                                                       {"..", "/b/"},
                                                       {"../..", "/"},
                                                       {"../../../../g", "/g"},
                                                       {"/./g", "/g"},
                                                       {"/../g", "/g"},
                                                       {"..g", "/b/c/..g"},
                                                       {"./g/.", "/b/c/g/"},
                                                       {"g;x=1/../y", "/b/c/y"},
                                                       {"g?y/../x", "/b/c/g?y/../x"},
                                                       {"/a%2Fb", "/a%2Fb"},
                                                       {"g?u=http://h/", "/b/c/g?u=http://h/"},
                                                       {"/\u00e4 ?\u00e4", "/%C3%A4%20?%C3%A4"}};
  for (const auto& [location, target] : cases)
    EXPECT_EQ(follow(*parse_url("http://a/b/c/d;p?q"), location).value_or(Url{}).target, target) << location;
}

TEST(Url, only_the_same_server_keeps_the_user) {
  const Url from = *parse_url("http://ann:secret@a/");
  EXPECT_EQ(follow(from, "HTTP://A:80/b")->user, "ann:secret");
  EXPECT_EQ(follow(from, "//a:81/b")->user, "");
  EXPECT_EQ(follow(from, "//b/")->user, "");
}

TEST(Url, other_texts_are_refused) {
  for (const char* text : {"", "10.0.0.1", "ftp://10.0.0.1/", "http://", "http:///x", "http://a:0/", "http://a:b/",
                           "http://a b/", "http://a%0d/", "http:a", "http://a/\r\nHost: b"})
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
