#include "agent/config/published.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using testing::HasSubstr;

constexpr char kKeyBeginning[] = "AAECAwQFBgcICQoLDA0ODw";

TEST(Published, a_key_in_any_table_is_an_error_that_does_not_repeat_it) {
  const std::string key = std::string(kKeyBeginning) + "==";
  const auto refused = [](const std::string& text, const std::vector<Given>& flags = {}) {
    const Loaded loaded = load_config_text(text, "a.toml", flags);
    return loaded.errors.size() == 1 && describe(loaded.errors.front()).find(kKeyBeginning) == std::string::npos;
  };
  const std::string line = "encrypt = '" + key + "'\n";
  for (const std::string head :
       {"[tags]", "[state.keys]", "[[service]]\nname = 'a'\n[service.meta]",
        "[[service]]\nname = 'a'\n[service.check]\nhttp = 'http://a/'\n[service.check.header]",
        "[[on]]\nevent = 'a'\nrun = '/bin/true'", "[swim]"})
    EXPECT_TRUE(refused(head + "\n" + line)) << head;
  EXPECT_TRUE(refused("[tags]\nencrypt_key = '" + key + "'"));
  EXPECT_TRUE(refused("[tags]\nserf_rpc_auth = 'sesame'"));
  EXPECT_TRUE(refused(line + "[tags]\nnote = 'it is " + key + "'"));
  for (const std::string& entry : {"maintenance = '" + key + "'", "check = { ttl = '1s', notes = '" + key + "' }",
                                   "tagged_addresses = { '" + key + "' = { port = 1 } }"})
    EXPECT_TRUE(refused(line + "[[service]]\nname = 'a'\n" + entry)) << entry;
  EXPECT_TRUE(refused("", {{"tags", "--tag", std::vector{"encrypt=" + key}}}));
  EXPECT_TRUE(refused(line, {{"tags", "--tag", std::vector{key}}}));
  EXPECT_FALSE(refused("[tags]\nchecksum = '" + key + "'"));
}

TEST(Published, a_tag_with_the_name_of_a_setting_is_a_warning) {
  const Loaded loaded =
      load_config_text("[tags]\nrole = 'a'\ndc = 'b'\nname = 'c'\nencrypt = 'true'", "a.toml", {});
  EXPECT_THAT(loaded.errors, testing::IsEmpty());
  EXPECT_EQ(loaded.config.node.tags.size(), 4u);
  EXPECT_THAT(loaded.warnings, testing::UnorderedElementsAre(HasSubstr("a.toml:4: name is below [tags]"),
                                                             HasSubstr("a.toml:5: encrypt is below [tags]")));
  EXPECT_THAT(load_config_text("tags = { name = 'c' }", "a.toml", {}).warnings, testing::IsEmpty());
  EXPECT_THAT(load_config_text("[[service]]\nname = 'a'\n[service.meta]\ndata_dir = 'b'", "a.toml", {}).warnings,
              testing::ElementsAre(HasSubstr("data_dir is below [service.meta]")));
}

TEST(Published, a_setting_that_cannot_be_a_tag_is_named) {
  for (const std::string line : {"join = ['a']", "rejoin = false", "swim.health_max = 1"}) {
    const Loaded loaded = load_config_text("[tags]\n" + line, "a.toml", {});
    ASSERT_EQ(loaded.errors.size(), 1u) << line;
    EXPECT_THAT(describe(loaded.errors.front()), HasSubstr("below [tags]; write it above the first table"));
  }
}

}  // namespace
}  // namespace hearsay::agent
