// Takes the settings through every source, in the spellings that people use.
#include <gmock/gmock.h>

#include "agent/config.h"
#include "agent/environment.h"
#include "agent/settings.h"
#include "agent/text.h"

namespace hearsay::agent {
namespace {

// Expects that `typed` gives the value that --print-config shows as `shown`, in a file, a variable and a flag.
void expect_from_every_source(std::string_view name, const std::string& typed, const std::string& shown) {
  const std::string key(name);
  const std::string variable = variable_of(key) + "=" + typed;
  const char* const variables[] = {variable.c_str(), nullptr};
  for (const Loaded& loaded : {load_config_text(key + " = " + toml_text(typed), "a.toml", {}),
                               load_config_text("", "", read_environment(variables).given),
                               load_config_text("", "", {{key, "--set " + key, typed}})}) {
    for (const Fault& fault : loaded.faults) ADD_FAILURE() << describe(fault);
    EXPECT_EQ(find_setting(key)->show(loaded.config), shown) << variable;
  }
}

TEST(Spellings, what_is_printed_is_read_back_from_every_source) {
  const char* const unusual = R"(join = ["[::1]:7946", "n2"]
allow = ["10.0.0.0/8", "::1/128"]
tags = { motd = "a, b=c", "k k" = "" }
state.keys = { rack = "7" }
kv.siblings = ["my notes/", "a,b"]
)";
  for (const char* file : {"", unusual}) {
    const Loaded loaded = load_config_text(file, "a.toml", {});
    ASSERT_TRUE(loaded.faults.empty());
    for (const Setting& setting : settings()) {
      const std::string shown = setting.show(loaded.config);
      if (shown.empty() || std::ranges::count(kListsOfTables, setting.key) != 0) continue;
      // A shell removes the quotes.
      expect_from_every_source(setting.key, shown.starts_with('"') ? shown.substr(1, shown.size() - 2) : shown,
                               shown);
    }
  }
}

TEST(Spellings, every_list_takes_every_separator) {
  const std::map<std::string_view, std::pair<std::string, std::string>> special{
      {"allow", {"10.0.0.0/8", "::1/128"}},
      {"critical_machine_checks", {"disk", "load"}},
      {"kv.siblings", {"a/", "b/"}}};
  for (const Setting& setting : settings()) {
    if (!is_list(setting)) continue;
    const auto [a, b] =
        special.contains(setting.key) ? special.at(setting.key) : std::pair<std::string, std::string>("a", "b");
    const std::string shown = "[" + toml_text(a) + ", " + toml_text(b) + "]";
    for (const char* separator : {",", ", ", ";", "; ", " ", "\r\n"})
      expect_from_every_source(setting.key, a + separator + b, shown);
    expect_from_every_source(setting.key, "[ '" + a + "', '" + b + "' ]", shown);
  }
}

TEST(Spellings, every_size_takes_units) {
  for (const Setting& setting : settings()) {
    if (!setting.key.ends_with("bytes_max")) continue;
    for (const char* typed : {"1MiB", "1024 kib", "01048576"})
      expect_from_every_source(setting.key, typed, "1048576");
    EXPECT_FALSE(load_config_text(std::string(setting.key) + " = '64.000'", "a.toml", {}).faults.empty());
  }
  EXPECT_THAT(load_config_text("kv.bytes_max = '5GB'", "a.toml", {}).faults.at(0).cause,
              testing::HasSubstr("out of range"));
}

TEST(Spellings, a_prefix_that_may_contain_a_separator_stays_whole_and_gets_a_warning) {
  const Loaded loaded = load_config_text("kv.siblings = 'my notes/'", "a.toml", {});
  EXPECT_THAT(loaded.config.node.kv.siblings, testing::ElementsAre("my notes/"));
  EXPECT_THAT(loaded.warnings, testing::ElementsAre(testing::HasSubstr("one prefix")));
}

TEST(Spellings, a_peer_may_be_written_as_for_loki) {
  expect_from_every_source("join", "dns+seeds:7946", R"(["seeds:7946"])");
  EXPECT_THAT(load_config_text("join = 'dnssrv+seeds'", "a.toml", {}).faults.at(0).cause,
              testing::HasSubstr("SRV"));
}

TEST(Spellings, an_election_takes_numbers_and_a_list_in_one_string) {
  const Loaded loaded = load_config_text(R"(leader = [
    { name = "a", etcd = "http://e1:2379, e2", first_epoch = 7, address = "9000" },
    { name = "b", voters = ["n1"], voters_number = 2 }])",
                                         "a.toml", {});
  EXPECT_THAT(loaded.config.elections.at(0).etcd, testing::ElementsAre("http://e1:2379", "e2"));
  EXPECT_EQ(loaded.config.elections.at(0).first_epoch, 7u);
  EXPECT_EQ(loaded.config.elections.at(1).voters.number, 2u);
  EXPECT_THAT(loaded.warnings, testing::ElementsAre(testing::HasSubstr("write \":9000\"")));
}

}  // namespace
}  // namespace hearsay::agent
