#include "agent/config/hcl.h"

#include <gmock/gmock.h>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "base/rng.h"

namespace hearsay::agent {
namespace {

std::string hcl_as_json(std::string_view text) {
  const auto parsed = parse_hcl(text);
  return parsed ? boost::json::serialize(*parsed) : parsed.error().cause;
}

constexpr std::string_view kHclSample = R"(# a comment
service {
  name = "a\"#b" // another
  /* and a
     third */ "port" = 80,
  tags = ["${x}", ]
  checks = [{ on = true }]
  notes = <<-END
    one
      two
    END
}
service = { a-b = -1 }
)";

TEST(Hcl, blocks_lists_comments_and_heredocs_are_read_with_either_line_end) {
  std::string windows;
  for (const char c : kHclSample) windows += c == '\n' ? "\r\n" : std::string(1, c);
  for (const std::string& text : {std::string(kHclSample), windows}) {
    EXPECT_EQ(hcl_as_json(text), R"({"service":[{"name":"a\"#b","port":80,"tags":["${x}"],"checks":[{"on":true}],)"
                                 R"("notes":"one\n  two\n"},{"a-b":-1}]})");
  }
}

TEST(Hcl, strings_have_the_escapes_of_go) {
  const std::pair<std::string, std::string> cases[] = {{R"(\x41\101\x22)", R"(AA\")"},
                                                       {"a\tb\\a", R"(a\tb\u0007)"},
                                                       {R"(\U0001F600\ud83d\ude00)", "😀😀"},
                                                       {"${a", "${a"},
                                                       {R"(\xc3\xa4)", "ä"},
                                                       {R"(${a "b"} {)", R"(${a \"b\"} {)"},
                                                       {R"(\ud800\\ud800)", "\xef\xbf\xbd\\\\ud800"}};
  for (const auto& [hcl, json] : cases) EXPECT_EQ(hcl_as_json("a = \"" + hcl + "\""), "{\"a\":\"" + json + "\"}");
}

TEST(Hcl, a_file_that_release_0_4_could_read_keeps_its_meaning) {
  EXPECT_EQ(hcl_as_json(R"(a = ["${", "}"])"), R"({"a":["${","}"]})");
  EXPECT_EQ(hcl_as_json(R"(a { b = "${" } c = "d")"), R"({"a":{"b":"${"},"c":"d"})");
  // The rest of this string must not become the labels of a block.
  EXPECT_EQ(hcl_as_json(R"(a = "${x "y"}" b {})"), R"({"a":"${x \"y\"}","b":{}})");
}

TEST(Hcl, an_error_names_its_line) {
  const std::pair<std::string, const char*> cases[] = {{"b {\n\n", "block is never closed"},
                                                       {"b = \"x\n\"", "string is never closed"},
                                                       {"/* x\n", "comment is never closed"},
                                                       {"b = <<E\nx\n", "heredoc is never closed"},

                                                       {"b = 0080", "octal"},
                                                       {"b = var.x", "a string"},
                                                       {"b \"label\"", "neither"},
                                                       {"b = [1 2]", "comma"},
                                                       {"b = \"\\d\"", "escape"},
                                                       {"}", "a name"},
                                                       {"b = " + std::string(100000, '['), "nested"}};
  for (const auto& [text, cause] : cases)
    EXPECT_THAT(hcl_as_json("a = 1\n" + text),
                testing::AllOf(testing::StartsWith("line 2: "), testing::HasSubstr(cause)));
}

TEST(Hcl, a_damaged_file_is_read_or_refused_with_a_line) {
  base::Rng rng(1);
  for (int round = 0; round < 20000; ++round) {
    std::string text(kHclSample.substr(0, 1 + rng.bounded(kHclSample.size())));
    for (int changes = round % 4; changes > 0; --changes) {
      const char other = kHclSample[rng.bounded(kHclSample.size())];
      text[rng.bounded(text.size())] = other;
    }
    ASSERT_THAT(hcl_as_json(text), testing::AnyOf(testing::StartsWith("{"), testing::StartsWith("line "))) << text;
  }
}

TEST(Hcl, repeated_keys_and_octal_numbers_mean_what_they_mean_in_consul) {
  std::vector<std::string> warnings;
  EXPECT_EQ(parse_hcl("a = 1 a = 0443 b = [1] b = [0x50] c d {}", &warnings).value(),
            parse_hcl("a = 291 b = [1, 80] c { d {} }").value());
  EXPECT_THAT(warnings, testing::ElementsAre(testing::HasSubstr("octal"), testing::HasSubstr("second time")));
}

TEST(Hcl, a_label_names_an_inner_block) {
  EXPECT_EQ(parse_hcl(R"(a "b" { c = 1 } a "d" {})").value(), parse_hcl("a { b { c = 1 } d {} }").value());
}

}  // namespace
}  // namespace hearsay::agent
