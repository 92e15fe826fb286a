#include "cli/service/body.h"

#include <gmock/gmock.h>

#include <boost/json/serialize.hpp>

#include "cli/service/file.h"

namespace hearsay::cli {
namespace {

using testing::HasSubstr;

std::string body_of(const ServiceWords& words) {
  const auto body = service_body(words);
  return body ? boost::json::serialize(*body) : body.error().cause;
}

std::string in_file(const std::string& text) {
  const auto bodies = read_service_file(text);
  if (!bodies) return bodies.error().cause;
  std::string out;
  for (const auto& body : bodies->bodies) out += boost::json::serialize(body);
  return out;
}

TEST(ServiceBody, options_become_a_registration) {
  ServiceWords words;
  words.name = "web";
  EXPECT_EQ(body_of(words), R"({"name":"web","id":"web"})");
  words.id = "web1";
  words.port = 8080;
  words.tags = {"eu"};
  words.meta = {"version=7"};
  words.weight = 0;
  words.checks = {"http://127.0.0.1:8080/health", "tcp://127.0.0.1:8080"};
  words.interval = "5s";
  words.ttl = "30s";
  EXPECT_EQ(body_of(words),
            R"({"name":"web","id":"web1","port":8080,"tags":["eu"],"meta":{"version":"7"},"weights":{"passing":0},)"
            R"("checks":[{"http":"http://127.0.0.1:8080/health","interval":"5s"},)"
            R"({"tcp":"127.0.0.1:8080","interval":"5s"},{"ttl":"30s"}]})");
}

TEST(ServiceBody, options_without_a_meaning_are_refused) {
  ServiceWords words;
  words.name = "web";
  words.interval = "5s";
  EXPECT_THAT(body_of(words), HasSubstr("nothing to check"));
  for (const char* check : {"127.0.0.1:80", "tcp://", "udp://127.0.0.1:53", "/bin/true", "true"}) {
    words.checks = {check};
    EXPECT_THAT(body_of(words), HasSubstr("is not a check")) << check;
  }
}

TEST(ServiceBody, files_are_read_as_consuls_clients_write_them) {
  const std::string web = R"({"name":"web","port":80,"id":"web"})";
  EXPECT_EQ(in_file(R"({"Name":"web","Port":80,"EnableTagOverride":false,"Check":null})"), web);
  EXPECT_EQ(in_file(R"({"service":{"name":"web","port":80}})"), web);
  EXPECT_EQ(in_file(R"({"services":[{"name":"web","port":80},{"id":"db1","name":"db"}]})"),
            web + R"({"name":"db","id":"db1"})");
  EXPECT_EQ(in_file(R"({"Service":{"Name":"web","Port":80}})"), web);
  EXPECT_EQ(in_file(R"({"service":[{"name":"web","port":80}]})"), web);
  EXPECT_THAT(in_file("{"), HasSubstr("the file is "));
  EXPECT_THAT(in_file("[7]"), HasSubstr("no service"));
  EXPECT_THAT(in_file(R"({"port":80})"), HasSubstr("no name"));
  EXPECT_THAT(read_service_file(R"({"services":[]})").value().warnings.at(0), HasSubstr("nothing is registered"));
}

TEST(ServiceBody, mistakes_in_a_file_are_refused_and_keys_of_consul_are_ignored) {
  EXPECT_THAT(in_file(R"({"name":"web","chek":{"ttl":"5s"}})"), HasSubstr("no key \"chek\""));
  EXPECT_THAT(in_file(R"({"name":"web","check":{"ttl":30}})"), HasSubstr("not a duration"));
  EXPECT_THAT(in_file(R"({"name":"web","check":{"ttl":30000000000}})"), HasSubstr("30s"));
  const char* twice = R"({"services":[{"name":"web"},{"name":"web","port":2}]})";
  EXPECT_EQ(in_file(twice), R"({"name":"web","port":2,"id":"web"})");
  EXPECT_THAT(read_service_file(twice).value().warnings, testing::ElementsAre(HasSubstr("two services")));
  const std::string check = R"( check { id = "c", ttl = "5s" } })";
  EXPECT_THAT(in_file("service { name = \"a\"" + check + "service { name = \"b\"" + check),
              HasSubstr(R"("id":"c:a")"));
  EXPECT_EQ(in_file(R"({"name":"web","token":"x"})"), R"({"name":"web","id":"web"})");
}

TEST(ServiceBody, a_check_is_not_lost_because_it_stands_beside_its_service) {
  EXPECT_THAT(in_file(R"({"service":{"name":"web"},"check":{"tcp":"127.0.0.1:80","service_id":"web","id":"c"}})"),
              HasSubstr(R"("checks":[{"id":"c","tcp":"127.0.0.1:80")"));
}

TEST(ServiceBody, a_check_without_its_service_is_skipped_with_a_warning) {
  const auto read = read_service_file(
      R"({"service":{"name":"web"},"checks":[{"id":"a","ttl":"1s"},{"id":"b","ttl":"1s","service_id":"db"}]})");
  EXPECT_THAT(read.value().warnings, testing::ElementsAre(HasSubstr("whole machine"), HasSubstr("do not define")));
  EXPECT_THAT(read_service_file(R"({"check":{"id":"c","ttl":"1s"}})").value().warnings.at(0),
              HasSubstr("whole machine"));
}

TEST(ServiceBody, what_differs_from_an_agent_that_reads_the_file_gets_a_warning) {
  const auto read = read_service_file(R"(check { name = "c" service_id = "web" args = ["true"] }
      service { name = "web" check { ttl = "1s" } checks = [{ ttl = "2s" }] })");
  EXPECT_THAT(read.value().warnings, testing::ElementsAre(HasSubstr("runs a program"), HasSubstr("numbered")));
  EXPECT_EQ(read->bodies.at(0).at("checks").at(0).at("ttl"), "1s");
}

TEST(ServiceBody, short_times_of_a_file_are_raised_with_a_warning) {
  const auto read = read_service_file(R"({"name":"web","check":{"tcp":"a:1","interval":"500ms","timeout":"0s"}})");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->bodies.at(0).at("checks").at(0).at("interval"), "1s");
  EXPECT_THAT(read->warnings, testing::ElementsAre(HasSubstr("raised from 500ms")));
}

TEST(ServiceBody, a_repeated_key_gets_a_warning) {
  const auto read = read_service_file(R"({"service":{"name":"a"},"service":{"name":"b"}})");
  EXPECT_THAT(read.value().warnings, testing::ElementsAre(HasSubstr("write a list")));
}

TEST(ServiceBody, a_file_that_cannot_be_read_says_what_to_do) {
  const auto cure = [](std::string_view text) { return read_service_file(text).error().cure; };
  EXPECT_THAT(cure(std::string_view("\xff\xfe{\0}\0", 6)), HasSubstr("UTF-8"));
  EXPECT_THAT(cure("{\"name\": \"b\xfcro\"}"), HasSubstr("UTF-8"));
  EXPECT_EQ(cure("{,}"), "");
}

}  // namespace
}  // namespace hearsay::cli
