#include "agent/checks/consul_names.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

namespace hearsay::agent {
namespace {

TEST(ConsulNames, the_substitute_is_the_same_in_every_version) {
  EXPECT_EQ(catalogue_name_of("Web.EU"), "web-eu-33408d5b52a8");
  EXPECT_EQ(catalogue_name_of("Web-EU"), "Web-EU");
}

TEST(ConsulNames, each_name_gets_a_valid_substitute_of_its_own) {
  const std::vector<std::string> names{
      "a.b", "a/b", "a b", "-", "a-", "größe", std::string(64, 'w'), std::string(65, 'w')};
  std::set<std::string> seen;
  for (const std::string& name : names) {
    const ServiceInstance instance{.service = catalogue_name_of(name), .meta = {{kConsulNameMeta, name}}};
    EXPECT_FALSE(fault_of(instance)) << name;
    EXPECT_TRUE(seen.insert(instance.service).second) << name;
    EXPECT_EQ(consul_name_of(instance), name);
  }
}

TEST(ConsulNames, metadata_cannot_claim_another_name) {
  const ServiceInstance instance{.service = catalogue_name_of("a.b"), .meta = {{kConsulNameMeta, "db"}}};
  EXPECT_EQ(consul_name_of(instance), instance.service);
}

}  // namespace
}  // namespace hearsay::agent
