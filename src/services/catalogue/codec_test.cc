#include "services/catalogue/codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hearsay::catalogue {
namespace {

TEST(CatalogueCodec, an_instance_reads_back) {
  ServiceInstance web;
  web.service = "web";
  web.id = "web-1";
  web.address = "10.0.0.5";
  web.port = 8080;
  web.weight = 10;
  web.tags = {"v1", "traefik.rule=Host(`a b`) \\ x", "two\nlines"};
  web.meta = {{"rack", "7"}, {"a key", ""}, {"", "x"}};
  web.health = Health::warning;
  web.checks = {{"service:web-1", "Service 'web' check", "http", Health::warning},
                {"tcp", "", "tcp", Health::passing, "two\nlines"}};
  web.tagged_addresses = {{"wan", {"198.51.100.7", 443}}};
  web.enable_tag_override = web.listens = true;
  ServiceInstance back;
  back.id = "web-1";
  ASSERT_TRUE(decode_facts(encode_facts(web), back));
  decode_health(encode_health(web), back);
  EXPECT_EQ(back, web);
}

TEST(CatalogueCodec, what_it_says_can_be_read_by_people) {
  ServiceInstance web;
  web.service = "web";
  web.port = 80;
  web.tags = {"eu"};
  EXPECT_EQ(encode_facts(web), "service web\nport 80\ntag eu");
  EXPECT_EQ(encode_health(web), "passing");
}

TEST(CatalogueCodec, unknown_lines_are_for_later_versions) {
  ServiceInstance web;
  EXPECT_TRUE(decode_facts("service web\ncolour blue\nport 80", web));
  EXPECT_EQ(web.port, 80);
}

TEST(CatalogueCodec, what_makes_no_sense_is_never_healthy) {
  for (const char* text : {"", "healthy", "PASSING", "\\", "check"}) {
    ServiceInstance web;
    decode_health(text, web);
    EXPECT_EQ(web.health, Health::critical) << text;
  }
  for (const char* text : {"", "port 80", "service", "service a.b", "service a\\ b"}) {
    ServiceInstance web;
    EXPECT_FALSE(decode_facts(text, web)) << text;
  }
}

}  // namespace
}  // namespace hearsay::catalogue
