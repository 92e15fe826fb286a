#include "hearsay/catalogue.h"

#include <gtest/gtest.h>

namespace hearsay {
namespace {

TEST(ServiceInstance, its_address_names_a_machine_without_a_port) {
  const auto is_accepted = [](const char* address) {
    ServiceInstance web;
    web.service = "web";
    web.address = address;
    web.port = 80;
    return !fault_of(web);
  };
  for (const char* address :
       {"", "10.0.0.1", "fd00::1", "::1", "fe80::1%eth0", "db.example.org", "db_1", "db.example.", "0.0.0.0", "::"})
    EXPECT_TRUE(is_accepted(address)) << address;
  for (const char* address :
       {"10.0.0.1:80", "db:80", "[::1]", "[::1]:80", "http://db/", "10.0.0.0/8", "a b", "10.0.0.256", "10.0.0", "0",
        "224.0.0.1", "255.255.255.255", "ff02::1", "fd00:::1", "*", "a..b", "."})
    EXPECT_FALSE(is_accepted(address)) << address;
}

TEST(FoundInstance, its_weight_follows_its_health) {
  FoundInstance web;
  web.weight = 10;
  web.weight_warning = 3;
  EXPECT_EQ(web.weight_now(), 10);
  web.member_health = Health::warning;
  EXPECT_EQ(web.weight_now(), 3);
  web.health = Health::critical;
  EXPECT_EQ(web.weight_now(), 0);
}

}  // namespace
}  // namespace hearsay
