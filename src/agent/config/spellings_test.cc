// Takes the settings through every source, in the spellings that people use.
#include <gmock/gmock.h>

#include "agent/config/config.h"
#include "agent/config/environment.h"
#include "agent/config/settings.h"
#include "base/duration_text.h"
#include "base/rng.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

// `typed` as a string in a file, as a variable, and as a flag.
std::vector<Loaded> from_every_source(std::string_view name, const std::string& typed) {
  const std::string key(name);
  const std::string variable = variable_of(key) + "=" + typed;
  const char* const variables[] = {variable.c_str(), nullptr};
  const FromEnvironment environment = read_environment(variables);
  std::vector<Loaded> all{load_config_text("", "", environment.given),
                          load_config_text(key + " = " + toml_text(typed), "a.toml", {}),
                          load_config_text("", "", {{key, "--set " + key, typed}})};
  std::ranges::copy(environment.warnings, std::back_inserter(all[0].warnings));
  return all;
}

std::string shown_value(const Loaded& loaded, std::string_view key) {
  return find_key(shown_settings(loaded.config), key)->value;
}

void expect_from_every_source(std::string_view key, const std::string& typed, const std::string& shown) {
  for (const Loaded& loaded : from_every_source(key, typed))
    EXPECT_EQ(shown_value(loaded, key), shown) << key << "=" << typed;
}

// A value as --print-config shows it, and ways to type it.
struct Spelled {
  std::string meant;
  settings::Texts understood;
  settings::Texts understood_or_named{};  // by an error or a warning
};

Spelled spell_list(const std::string& a, const std::string& b) {
  Spelled spelled{settings::toml_list({a, b}),
                  {"[ '" + a + "', '" + b + "', ]", "[" + a + ", " + b + "]"},
                  {a + " " + b + " # comment", "'" + a + "," + b + "'", "\"" + a + "\",\"" + b + "\"",
                   "[" + a + ", " + b, a + "|" + b, "{" + a + "," + b + "}", "- " + a + "\n- " + b}};
  for (const char* separator : {",", ", ", ";", "; ", " ", "\r\n"}) spelled.understood.push_back(a + separator + b);
  return spelled;
}

Spelled spell_map(const std::string& v) {
  Spelled spelled{settings::toml_map({{"a", v}, {"b", v}}),
                  {"{\"a\": \"" + v + "\", \"b\": \"" + v + "\"}", "{a='" + v + "',b='" + v + "'}"},
                  {"a = " + v + ", b = " + v, "a='" + v + "',b='" + v + "'", "a:" + v + ",b:" + v,
                   "[\"a=" + v + "\",\"b=" + v + "\"]"}};
  for (const char* separator : {",", ", ", ";", " ", "\n"})
    spelled.understood_or_named.push_back("a=" + v + separator + "b=" + v);
  return spelled;
}

// Chooses a value by the type of the row, so that a new setting is tested without a change here.
Spelled spell(const settings::Description& setting, base::Rng& rng) {
  using settings::Kind;
  const settings::Type& type = setting.type;
  const auto in_units_of = [&](std::uint64_t unit) {
    const std::uint64_t least = std::max<std::uint64_t>(1, (type.range.least + unit - 1) / unit);
    return least + rng.bounded(std::min<std::uint64_t>(type.range.most / unit - least, 5000) + 1);
  };
  switch (type.kind) {
    case Kind::boolean:
      return setting.value == "true" ? Spelled{"false", {"False", "NO", "off", "0", "'false'"}, {"n", "disabled"}}
                                     : Spelled{"true", {"True", "YES", "on", "1", " true\r"}, {"y", "enabled"}};
    case Kind::number:
    case Kind::fraction: {
      const std::string n = std::to_string(in_units_of(1));
      return {n + (type.kind == Kind::number ? "" : ".0"),
              {n, "0" + n, "+" + n, " " + n + " ", "'" + n + "'"},
              {n + ".0", n + ",0", n + " # comment", "-" + n, "nan"}};
    }
    case Kind::size: {
      const std::uint64_t kib = in_units_of(1024);
      const std::string n = std::to_string(kib), bytes = std::to_string(kib * 1024);
      return {bytes,
              {"0" + bytes, n + "KiB", n + " kib", n + "Ki"},
              {std::string(bytes).insert(bytes.size() - 3, ","), "64.000", n + "Kb", "-1"}};
    }
    case Kind::duration: {
      const std::uint64_t seconds = in_units_of(1'000'000'000);
      const std::string n = std::to_string(seconds);
      return {toml_text(base::duration_text(std::chrono::seconds(seconds))),
              {n + "s", n + "000ms", "0" + n + ".0s", "'" + n + "s'"},
              {n, n + " s", n + "S", n + "sec", "PT" + n + "S", "-" + n + "s"}};
    }
    case Kind::choice: {
      const std::string word(type.choices()[rng.bounded(type.choices().size())]);
      return {toml_text(word),
              {word, static_cast<char>(word[0] - 'a' + 'A') + word.substr(1), word + " "},
              {word + "s"}};
    }
    case Kind::list:
      if (type.choices != nullptr)
        return spell_list(std::string(type.choices()[0]), std::string(type.choices()[1]));
      return setting.key == "allow"         ? spell_list("10.0.0.0/8", "::1/128")
             : setting.key == "kv.siblings" ? spell_list("a/", "b/")
                                            : spell_list("a", "b");
    case Kind::map:
      return spell_map(setting.key == "kv.signers" ? std::string(43, 'A') + "=" : "1");
    default:  // an address is a text, too, and needs no name server
      return {"\"127.0.0.9:81\"", {"127.0.0.9:81"}, {"'127.0.0.9:81'", "127.0.0.9:81\r", " 127.0.0.9:81"}};
  }
}

TEST(Spellings, every_setting_from_every_source_is_what_was_meant_or_gets_a_message) {
  base::Rng rng(1);
  for (const auto& setting : all_settings()) {
    if (setting.type.kind == settings::Kind::tables || setting.type.kind == settings::Kind::secret) continue;
    const Spelled spelled = spell(setting, rng);
    expect_from_every_source(setting.key, std::string(base::unquote(spelled.meant)), spelled.meant);
    for (const std::string& typed : spelled.understood) expect_from_every_source(setting.key, typed, spelled.meant);
    for (const std::string& typed : spelled.understood_or_named) {
      for (const Loaded& loaded : from_every_source(setting.key, typed)) {
        const bool is_named = settings::find_key(loaded.errors, setting.key) != nullptr ||
                              loaded.warnings.size() > host::idle_settings(loaded.config).size();
        EXPECT_TRUE(is_named || shown_value(loaded, setting.key) == spelled.meant)
            << setting.key << "=" << typed << " gives " << shown_value(loaded, setting.key);
      }
    }
  }
}

TEST(Spellings, what_is_printed_is_read_back_from_every_source) {
  const Loaded printed = load_config_text(R"(join = ["[::1]:7946", "n2"]
tags = { motd = "a, b=c", "k k" = "" }
kv.siblings = ["my notes/", "a,b"]
admit = [{ tag = "team=db*", action = "refuse" }]
on = [{ event = "deploy", run = ["/bin/echo", "a b"], children = "keep" }]
leader = [{ name = "a", voters = ["n1"], voters_number = 2 }]
)",
                                          "a.toml", {});
  ASSERT_TRUE(printed.errors.empty());
  for (const auto& setting : shown_settings(printed.config)) {
    if (setting.value.empty() || setting.key == "service") continue;
    std::vector<Loaded> all = from_every_source(setting.key, std::string(base::unquote(setting.value)));
    if (setting.type.kind == settings::Kind::tables) all.erase(all.begin());  // they have no variable
    for (const Loaded& loaded : all) {
      for (const ConfigError& error : loaded.errors) ADD_FAILURE() << describe(error);
      EXPECT_EQ(shown_value(loaded, setting.key), setting.value);
    }
  }
}

TEST(Spellings, what_was_probably_meant_differently_gets_one_warning) {
  for (const char* file : {"discover = 'false'",
                           "admit = [{ tag = 'env==prod', action = 'refuse' }]",
                           "on = [{ query = 'a', from = '', run = '/bin/true' }]",
                           "heartbeat.fanout = 5",
                           "kv.signers = { 'a/*' = 'A' }",
                           "label = '[a, b]'",
                           "cluster = '${CLUSTER}'",
                           "cluster = 'prod # main'",
                           "tags.a = '$RACK'",
                           "kv.siblings = ['a/,b/']",
                           "admit = [{ tag = 'env!=prod', action = 'refuse' }]",
                           "admit = [{ name = 'a', action = 'admit' }]",
                           "admit = [{ action = 'admit' }, { action = 'refuse' }]",
                           "on = [{ query = 'a', from = [], run = '/bin/true' }]",
                           "service = [{ name = 'a', maintenance = 'false' }]",
                           "service = [{ name = 'a', check.run = '/bin/echo hi' }]",
                           "join = 'a 7946'",
                           "join = '10.0.0.010'",
                           "data_dir = '~/data'",
                           "http_names = 'a:80'",
                           "kv.siblings = 'a/*'",
                           "[[admit]]\nname = 'a,b'\naction = 'refuse'",
                           "[[on]]\nkv = 'a/ b/'\nrun = '/bin/true'",
                           "[[service]]\nname = 'a'\ntags = 'b,c'",
                           "[[service]]\nname = 'a'\nmeta = { b = ['1', '2'] }",
                           "kv.signers = { 'a/' = 'A', 'a/b/' = 'B' }"})
    EXPECT_EQ(load_config_text(file, "a.toml", {}).warnings.size(), 1u) << file;
}

TEST(Spellings, a_prefix_that_may_contain_a_separator_stays_whole_and_gets_a_warning) {
  const Loaded loaded = load_config_text("kv.siblings = 'my notes/'", "a.toml", {});
  EXPECT_THAT(loaded.config.node.kv.siblings, testing::ElementsAre("my notes/"));
  EXPECT_THAT(loaded.warnings, testing::ElementsAre(testing::HasSubstr("one prefix")));
}

TEST(Spellings, the_printed_defaults_get_no_warning) {
  EXPECT_THAT(load_config_text(print_config(load_config_text("", "", {}).config), "a.toml", {}).warnings,
              testing::IsEmpty());
}

TEST(Spellings, an_empty_list_that_removes_nothing_gets_a_warning) {
  EXPECT_EQ(load_config_text("join = 'a'", "a.toml", {{"join", "--join", "[ ]"}}).warnings.size(), 1u);
}

TEST(Spellings, prefixes_within_a_written_list_are_split_as_in_version_0_3) {
  expect_from_every_source("kv.siblings", R"(["a/,b/"])", R"(["a/", "b/"])");
}

TEST(Spellings, a_peer_may_be_written_as_for_loki) {
  expect_from_every_source("join", "dns+seeds:7946", R"(["seeds:7946"])");
  const Loaded loaded = load_config_text("join = ['dnssrv+seeds', 'n1']", "a.toml", {});
  EXPECT_THAT(loaded.errors, testing::IsEmpty());
  EXPECT_THAT(loaded.warnings, testing::ElementsAre(testing::HasSubstr("SRV")));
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
