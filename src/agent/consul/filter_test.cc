#include "agent/consul/filter.h"

#include <gmock/gmock.h>

#include "agent/consul/shapes.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

const char* const kFilteredRow = R"({
  "Node": {"Node": "db1", "Meta": {"os": "linux", "rack row": "7"}},
  "Service": {"Service": "web", "ID": "web-1", "Port": 80, "Tags": ["v1", "eu"], "Meta": {}, "EnableTagOverride": false},
  "Checks": [{"Status": "passing", "ServiceTags": []}, {"Status": "warning", "ServiceTags": ["v1"]}]})";

Result<Filter> parse_filter(std::string_view text) { return Filter::parse(text, example_of(Shape::health_row)); }

struct FilterCase {
  const char* text;
  bool accepts;
};

TEST(ConsulFilter, expressions_mean_the_same_as_in_consul) {
  const auto row = http::parse_json(kFilteredRow).value();
  for (const auto& [text, accepts] : {
           FilterCase{R"(Service.Service == "web")", true},
           {"Service.Service == web", true},
           {"Service.Service==`web`", true},
           {R"(Service.Service != "web")", false},
           {"Service.Port == 80", true},
           {"Service.Port != 81", true},
           {"Service.EnableTagOverride == false", true},
           {R"("v1" in Service.Tags)", true},
           {R"("v" in Service.Tags)", false},
           {R"("v2" not in Service.Tags)", true},
           {R"(Service.Tags contains "eu")", true},
           {R"(Service.Tags not contains "eu")", false},
           {R"("eb" in Service.Service)", true},
           {R"("os" in Node.Meta)", true},
           {R"(Node.Meta.os == "linux")", true},
           {R"(Node.Meta["rack row"] == "7")", true},
           {R"(Node.Meta.none == "7")", false},
           {R"(Node.Meta.none != "7")", true},
           {"Node.Meta.none is empty", true},
           {"Node.Meta.none is not empty", false},
           {"Service.Meta is empty", true},
           {"Checks is not empty", true},
           {R"(Node.Node matches "^db[0-9]+$")", true},
           {R"(Node.Node not matches "^db")", false},
           {R"(not Service.Service == "web")", false},
           {R"(not not Service.Service == "web")", true},
           // Any entry of a list counts.
           {"Checks.Status == warning", true},
           {"Checks.Status != warning", true},
           {"not Checks.Status == warning", false},
           {"Checks.Status == critical", false},
           {"v1 in Checks.ServiceTags", true},
           // Fields that are left out are empty.
           {R"(Service.Kind != "connect-proxy")", true},
           {"Service.Connect.Native == false", true},
           {"Service.Proxy.Upstreams is empty", true},
           {"Service.Proxy.Upstreams.DestinationName != db", false},
           {"Service.TaggedAddresses.wan.Port == 0", false},
           // "and" binds tighter than "or", "not" tighter than both.
           {"Service.Port == 80 or Service.Port == 1 and Service.Port == 2", true},
           {"(Service.Port == 80 or Service.Port == 1) and Service.Port == 2", false},
           {"not Service.Port == 1 and Service.Port == 80", true},
           {R"( ( Service.Service == "w\"eb" ) )", false},
       }) {
    const auto filter = parse_filter(text);
    ASSERT_TRUE(filter) << text << ": " << filter.error().cause;
    EXPECT_EQ(filter->accepts(row), accepts) << text;
  }
}

TEST(ConsulFilter, what_is_not_understood_is_an_error_and_never_ignored) {
  for (const char* text : {"",
                           "Service.Port",
                           "Service.Port =",
                           "Service.Port == ",
                           "== 80",
                           "a == 1 b == 2",
                           "(a == 1",
                           "a == 1)",
                           "a is",
                           "a is not",
                           "a not == 1",
                           "\"a\" == b",
                           "\"a\" is empty",
                           "a in \"b\"",
                           "a == \"b",
                           "a == \"\\x\"",
                           "a. == 1",
                           "a[b] == 1",
                           "a[\"b\" == 1",
                           "a matches \"(\"",
                           "a > 1",
                           "a == 1 and",
                           "and",
                           "a == 1 or or"}) {
    EXPECT_FALSE(parse_filter(text)) << text;
  }
  EXPECT_FALSE(parse_filter(std::string(kFilterBytesMax + 1, 'a')));
  EXPECT_FALSE(parse_filter(std::string(kFilterDepthMax + 1, '(') + "a == 1"));
  EXPECT_EQ(parse_filter("Port == ?").error().cause, "the filter is wrong at character 9: expected a value");
}

TEST(ConsulFilter, fields_that_do_not_exist_or_fit_are_errors) {
  for (const char* text : {"Servce.Port == 80", "Checks.Nope == 1", "Service.Port.x == 80", "Service.Port == x",
                           "Service.Port matches \"8\"", "Service.Port is empty", "Service.Tags == v1",
                           "\"a\" in Checks", "Service.EnableTagOverride == 1", "Service.Port == 80 or Nope == 1"})
    EXPECT_FALSE(parse_filter(text)) << text;
}

}  // namespace
}  // namespace hearsay::agent::consul
