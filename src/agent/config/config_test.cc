#include "agent/config/config.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "agent/config/settings.h"

namespace hearsay::agent {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;
using testing::StartsWith;

constexpr const char* kKey = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

Loaded load(std::string_view toml, const std::vector<Given>& flags = {}) {
  return load_config_text(toml, "a.toml", flags);
}

std::vector<std::string> errors(const Loaded& loaded) {
  std::vector<std::string> out;
  for (const auto& error : loaded.errors) out.push_back(describe(error));
  return out;
}

TEST(AgentConfig, places_may_be_interfaces_and_host_names) {
  const auto loaded = load("bind = \"lo:1\"\nadvertise = \"lo\"\nhttp = \"localhost:2\"\n");
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_EQ(to_string(loaded.config.bind), "127.0.0.1:1");
  EXPECT_EQ(loaded.config.advertise_interface, "lo");
  EXPECT_EQ(loaded.config.http->port, 2);
  EXPECT_THAT(print_config(loaded.config), HasSubstr("advertise = \"lo\"\n"));
  const auto named = load("advertise = \"localhost:3\"\n");
  EXPECT_EQ(named.config.advertise_host, "localhost");
  EXPECT_THAT(print_config(named.config), HasSubstr("advertise = \"localhost:3\"\n"));
  EXPECT_THAT(errors(load("bind = \"not..there\"")), ElementsAre(HasSubstr("an interface of this machine")));
}

TEST(AgentConfig, dns_beside_a_read_token_is_a_warning) {
  EXPECT_THAT(load("dns = '127.0.0.1'").warnings, IsEmpty());
  EXPECT_THAT(load("dns = '127.0.0.1'\nhttp_read_token_file = 'token'").warnings,
              ElementsAre(HasSubstr("does not guard dns: every client that reaches 127.0.0.1:8600")));
}

TEST(AgentConfig, a_key_of_former_times_is_a_warning) {
  const auto loaded = load("join_interval = \"5s\"");
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("a.toml:1: join_interval has no effect")));
}

TEST(AgentConfig, nothing_at_all_is_a_valid_configuration) {
  const auto loaded = load("");
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_FALSE(loaded.config.bind.valid()) << "the host finds it";
  EXPECT_EQ(to_string(*loaded.config.http), "127.0.0.1:7980");
  EXPECT_FALSE(loaded.config.node.name.empty());
  EXPECT_FALSE(loaded.config.node.advertise.valid());
  EXPECT_TRUE(loaded.config.leave_on_interrupt);
  EXPECT_FALSE(loaded.config.leave_on_terminate);
}

TEST(AgentConfig, peers_may_come_as_one_text_and_not_as_urls) {
  const auto joined = load("", {{"join", "--join", std::string("10.0.0.1, 10.0.0.2:7950")},
                                {"join", "--join", std::string("node1 node2\n")}});
  EXPECT_THAT(errors(joined), IsEmpty());
  EXPECT_THAT(joined.config.join, ElementsAre("10.0.0.1", "10.0.0.2:7950", "node1", "node2"));
  EXPECT_THAT(errors(load("join = [\"http://10.0.0.1:7946\"]")), ElementsAre(HasSubstr("is a URL")));
}

TEST(AgentConfig, all_errors_are_reported_at_once_in_the_order_of_the_file) {
  const auto loaded = load(R"(nmae = "x"
profile = "moon"
encrypt = "c2hvcnQ="
packet_bytes = 99999999
join = ["10.0.0.1", 5]
[swim]
probe_intervall = "1s"
probe_timeout = 500
gossip_interval = "1ms"
[swin]
x = 1
[tags]
role = 5
)",
                           {{"bind", "--bind", std::string("1.2.3")}});
  EXPECT_THAT(errors(loaded),
              ElementsAre(AllOf(StartsWith("a.toml:1: nmae:"), HasSubstr("did you mean name?")),
                          AllOf(StartsWith("a.toml:2: profile:"), HasSubstr("moon")),
                          AllOf(StartsWith("a.toml:3: encrypt:"), HasSubstr("5 bytes")),
                          StartsWith("a.toml:4: packet_bytes:"), StartsWith("a.toml:5: join:"),
                          AllOf(StartsWith("a.toml:7: swim.probe_intervall:"),
                                HasSubstr("did you mean swim.probe_interval?")),
                          AllOf(StartsWith("a.toml:8: swim.probe_timeout:"), HasSubstr("\"500ms\"")),
                          AllOf(StartsWith("a.toml:9: swim.gossip_interval:"), HasSubstr("out of range")),
                          AllOf(StartsWith("a.toml:10: swin:"), HasSubstr("did you mean [swim]?")),
                          StartsWith("a.toml:13: tags.role:"), StartsWith("--bind:")));
}

TEST(AgentConfig, a_syntax_error_is_named_with_its_line) {
  EXPECT_THAT(errors(load("name = \"a\"\nbind = \n")), ElementsAre(StartsWith("a.toml:2: not valid TOML")));
}

TEST(AgentConfig, a_key_under_the_wrong_table_is_led_to_its_own) {
  EXPECT_THAT(errors(load("probe_interval = \"1s\"")), ElementsAre(HasSubstr("did you mean swim.probe_interval?")));
  EXPECT_THAT(errors(load("[swim]\nname = \"a\"")), ElementsAre(HasSubstr("did you mean name?")));
}

TEST(AgentConfig, names_of_serf_and_consul_are_led_to_ours) {
  EXPECT_THAT(errors(load("node_name = \"a\"\nretry_join = [\"b\"]\nserver = true\n[ports]\nhttp = 1")),
              ElementsAre(HasSubstr("here it is name"), HasSubstr("here it is join"), HasSubstr("are equal here"),
                          HasSubstr("follows the address")));
  EXPECT_THAT(errors(load("{\n \"node_name\": \"a\"\n}")), ElementsAre(HasSubstr("this is JSON")));
}

TEST(AgentConfig, words_count_whatever_their_case) {
  const auto loaded = load(R"(profile = "LAN"
rejoin = "False"
log_level = "Debug"
[heartbeat]
mode = "push_pull"
[[admit]]
action = "Refuse"
)");
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_FALSE(loaded.config.rejoin);
  EXPECT_EQ(loaded.config.log_level, LogLevel::debug);
  EXPECT_EQ(loaded.config.node.heartbeat.mode, ExchangeMode::push_pull);
  EXPECT_FALSE(loaded.config.node.admission.rules.at(0).admit);
}

TEST(AgentConfig, an_empty_flag_names_a_variable_that_is_not_set) {
  const auto flag = [](const char* key, const char* where) { return Given{key, where, std::string()}; };
  EXPECT_THAT(
      errors(load("", {flag("swim.probe_interval", "--set swim.probe_interval"), flag("allow", "--set allow")})),
      ElementsAre(HasSubstr("is a variable not set?"), HasSubstr("is a variable not set?")));
  const auto off = load("data_dir = \"/x\"", {flag("data_dir", "--data-dir"), flag("http", "--http")});
  EXPECT_THAT(errors(off), IsEmpty());
  EXPECT_EQ(off.config.data_dir, "");
  EXPECT_THAT(off.warnings, ElementsAre("--data-dir is empty; is a variable not set?"));
  EXPECT_THAT(errors(load("", {{"join", "--join", std::vector<std::string>{","}}})),
              ElementsAre(AllOf(HasSubstr("an entry is empty"), HasSubstr("is a variable not set?"))));
}

TEST(AgentConfig, a_list_may_be_set_entry_by_entry) {
  const auto loaded = load("", {{"allow", "--set allow", std::string("10.0.0.0/8")},
                                {"kv.siblings", "--set kv.siblings", std::string(R"(["a/", "b/"])")},
                                {"tags", "--set tags", std::string("role=web")},
                                {"allow", "--set allow", std::string("::1/128")}});
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_EQ(loaded.config.node.admission.allow.size(), 2u);
  EXPECT_THAT(loaded.config.node.kv.siblings, ElementsAre("a/", "b/"));
  EXPECT_THAT(loaded.config.node.tags, ElementsAre(Pair("role", "web")));
  EXPECT_THAT(errors(load("", {{"on", "--set on", std::string("x")}})), ElementsAre(HasSubstr("[[on]]")));
}

TEST(AgentConfig, the_file_overrides_the_profile_and_flags_override_the_file) {
  const std::string file = "profile = \"wan\"\n[swim]\nprobe_interval = \"7s\"\n";
  auto loaded = load(file);
  EXPECT_EQ(loaded.config.node.swim.probe_timeout, std::chrono::seconds(3));  // wan
  EXPECT_EQ(loaded.config.node.swim.probe_interval, std::chrono::seconds(7));
  loaded = load(file, {{"profile", "--profile", std::string("local")}});
  EXPECT_EQ(loaded.config.node.swim.probe_timeout, std::chrono::milliseconds(200));
  EXPECT_EQ(loaded.config.node.swim.probe_interval, std::chrono::seconds(7));
  loaded = load(file, {{"swim.probe_interval", "--set swim.probe_interval", std::string("9s")}});
  EXPECT_EQ(loaded.config.node.swim.probe_interval, std::chrono::seconds(9));
  EXPECT_THAT(errors(loaded), IsEmpty());
}

TEST(AgentConfig, what_nobody_could_publish_is_refused) {
  EXPECT_THAT(errors(load("[state.keys]\nload = \"high\"")),
              ElementsAre(AllOf(StartsWith("a.toml:1: state.keys:"), HasSubstr("load"))));
  const std::string large =
      "[state]\nnode_bytes_max = 1024\n[state.keys]\nnote = \"" + std::string(2000, 'x') + "\"";
  EXPECT_THAT(errors(load(large)), ElementsAre(HasSubstr("they take 2020 bytes, of which 1024 are allowed")));
}

TEST(AgentConfig, tags_of_flags_are_laid_over_those_of_the_file_and_peers_are_added) {
  const auto loaded = load("join = [\"a:1\"]\n[tags]\nrole = \"db\"\nzone = \"n\"\n",
                           {{"tags", "--tag", std::vector<std::string>{"role=web", "empty=", "x=a=b"}},
                            {"join", "--join", std::vector<std::string>{"b"}}});
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_THAT(loaded.config.node.tags,
              ElementsAre(Pair("empty", ""), Pair("role", "web"), Pair("x", "a=b"), Pair("zone", "n")));
  EXPECT_THAT(loaded.config.join, ElementsAre("a:1", "b"));
}

TEST(AgentConfig, a_name_conflict_is_refused_unless_told_otherwise) {
  EXPECT_EQ(load("").config.node.name_conflict, ConflictPolicy::refuse);
  EXPECT_EQ(load("name_conflict = \"stop\"").config.node.name_conflict, ConflictPolicy::stop);
  EXPECT_EQ(load("name_conflict = \"warn\"").config.node.name_conflict, ConflictPolicy::warn);
  EXPECT_THAT(errors(load("name_conflict = \"warm\"")), ElementsAre(HasSubstr("did you mean \"warn\"?")));
}

TEST(AgentConfig, an_empty_http_address_switches_it_off) {
  EXPECT_EQ(load("http = \"\"").config.http, std::nullopt);
  EXPECT_EQ(to_string(*load("http = \"[::1]:80\"").config.http), "[::1]:80");
}

TEST(AgentConfig, a_secret_is_never_repeated) {
  const auto loaded = load("encrypt = \"not+base64+secret\"");
  ASSERT_EQ(loaded.errors.size(), 1u);
  EXPECT_THAT(describe(loaded.errors[0]), testing::Not(HasSubstr("secret")));
  const auto good = load(std::string("encrypt = \"") + kKey + "\"");
  EXPECT_EQ(good.config.node.crypto.keys.size(), 1u);
  EXPECT_THAT(print_config(good.config), testing::Not(HasSubstr(kKey)));
}

TEST(AgentConfig, a_keyring_file_gives_all_its_keys) {
  const std::string path = testing::TempDir() + "hearsay_keyring_" + std::to_string(::getpid());
  std::ofstream(path) << "[\"" << kKey << "\", \"AAECAwQFBgcICQoLDA0ODw==\"]";
  const std::string file = "keyring_file = \"" + path + "\"";
  std::filesystem::permissions(path, std::filesystem::perms::owner_read);
  const auto loaded = load(file);
  EXPECT_THAT(errors(loaded), IsEmpty());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  ASSERT_EQ(loaded.config.node.crypto.keys.size(), 2u);
  EXPECT_EQ(loaded.config.node.crypto.keys[1].size(), 16u);
  EXPECT_THAT(errors(load(file + "\nencrypt = \"" + kKey + "\"")),
              ElementsAre(HasSubstr("encrypt is given as well")));
  std::filesystem::permissions(path, std::filesystem::perms::all);
  EXPECT_THAT(load(file).warnings, ElementsAre(HasSubstr("chmod 600")));
  std::ofstream(path) << "[\"abc\", 5]";
  EXPECT_THAT(errors(load(file)), ElementsAre(HasSubstr("key 1 is not"), HasSubstr("key 2 is not")));
  std::ofstream(path) << "{}";
  EXPECT_THAT(errors(load(file)), ElementsAre(HasSubstr("holds no list of keys")));
  std::filesystem::remove(path);
  EXPECT_THAT(errors(load(file)), ElementsAre(HasSubstr("cannot read")));
}

TEST(AgentConfig, what_is_printed_reads_back_as_the_same) {
  const auto first = load(
      "name = \"a\\\"b\\\\\"\nhttp = \"\"\n[tags]\n\"k k\" = \"v\\tw\"\n[swim]\nprobe_interval = \"1500ms\"\n");
  ASSERT_THAT(errors(first), IsEmpty());
  const std::string printed = print_config(first.config);
  const auto second = load(printed);
  EXPECT_THAT(errors(second), IsEmpty());
  EXPECT_EQ(print_config(second.config), printed);
  EXPECT_THAT(printed, HasSubstr("probe_interval = \"1s500ms\""));
}

// Random bytes and halves of files end in errors, never in an exception.
TEST(AgentConfig, no_text_brings_the_loader_down) {
  const std::string file = print_config(load("[tags]\na = \"b\"\n").config);
  for (std::size_t cut = 0; cut < file.size(); cut += 3) load(file.substr(0, cut));
  for (const char* text :
       {"\xff\xfe", "a.b.c.d = 1", "[[swim]]", "swim = 1", "tags = [1]", "tags = 1", "[tags.x]", "join = 1",
        "name = 1979-05-27", "packet_bytes = 1e3", "packet_bytes = -1", "swim = {}", "[swim.x]"}) {
    const auto loaded = load(text);
    if (std::string_view(text) != "swim = {}") {
      EXPECT_THAT(errors(loaded), testing::Not(IsEmpty())) << text;
    }
  }
}

TEST(AgentConfig, admission_is_read_and_printed_as_it_was_given) {
  const auto loaded = load(R"(allow = ["10.0.0.0/8", "::1/128"]
[[admit]]
name = "web-*"
action = "admit"
[[admit]]
cidr = "10.9.0.0/16"
tag = "team=db*"
action = "refuse"
reason = "the lab stays outside"
)");
  EXPECT_THAT(errors(loaded), IsEmpty());
  const auto& admission = loaded.config.node.admission;
  ASSERT_EQ(admission.rules.size(), 2u);
  EXPECT_EQ(admission.rules[0].name, "web-*");
  EXPECT_TRUE(admission.rules[0].admit);
  EXPECT_EQ(admission.rules[1].tag, "team");
  EXPECT_EQ(admission.rules[1].value, "db*");
  EXPECT_EQ(to_string(*admission.rules[1].cidr), "10.9.0.0/16");
  const std::string printed = print_config(loaded.config);
  const auto again = load(printed);
  EXPECT_THAT(errors(again), IsEmpty()) << printed;
  EXPECT_EQ(print_config(again.config), printed);
}

TEST(AgentConfig, errors_of_admission_are_named) {
  EXPECT_THAT(errors(load("allow = [\"10.1.2.3/8\"]")), ElementsAre(HasSubstr("write \"10.0.0.0/8\"")));
  EXPECT_THAT(errors(load("allow = 10")), ElementsAre(HasSubstr("is not a list of networks")));
  EXPECT_THAT(errors(load("[[admit]]\nname = \"x\"")),
              ElementsAre(HasSubstr("rule 1: a rule does not say what to do")));
  EXPECT_THAT(errors(load("[[admit]]\naction = \"deny\"")),
              ElementsAre(HasSubstr("not one of \"admit\", \"refuse\"")));
  EXPECT_THAT(errors(load("[[admit]]\nnmae = \"x\"\naction = \"admit\"")),
              ElementsAre(HasSubstr("did you mean name?")));
  EXPECT_THAT(errors(load("[[admit]]\nname = 5\naction = \"admit\"")),
              ElementsAre(HasSubstr("name: 5 is not a string")));
  EXPECT_THAT(errors(load("[[admit]]\naction = \"refuse\"\nreason = \"" + std::string(300, 'x') + "\"")),
              ElementsAre(HasSubstr("reason: it is 300 bytes long")));
}

TEST(AgentConfig, what_is_too_large_is_refused_with_its_size) {
  EXPECT_THAT(errors(load("label = \"" + std::string(300, 'x') + "\"")), ElementsAre(HasSubstr("300 bytes long")));
  EXPECT_THAT(errors(load("name = \"" + std::string(200, 'x') + "\"")), ElementsAre(HasSubstr("200 bytes long")));
  EXPECT_THAT(errors(load("name = \"a b\"")), ElementsAre(HasSubstr("spaces or control characters")));
  EXPECT_THAT(errors(load("[tags]\nmotd = \"" + std::string(600, 'x') + "\"\nrole = \"web\"")),
              ElementsAre(AllOf(HasSubstr("the tags take 619 bytes"), HasSubstr("\"motd\", 604"))));
}

TEST(AgentConfig, names_that_dns_cannot_carry_are_errors_before_the_start) {
  EXPECT_THAT(errors(load("dns = \"127.0.0.1\"\ndns_domain = \".corp\"")),
              ElementsAre(AllOf(HasSubstr("a.toml:2"), HasSubstr("cannot be a domain"))));
  EXPECT_THAT(errors(load("dns = \"127.0.0.1\"\n[state.keys]\ndc = \"EU West\"")),
              ElementsAre(HasSubstr("cannot be a datacenter in DNS")));
  EXPECT_THAT(errors(load("[state.keys]\ndc = \"EU West\"")), testing::IsEmpty());
}

TEST(AgentConfig, a_flag_may_override_a_value_that_is_out_of_range) {
  EXPECT_THAT(errors(load("swim.gossip_fanout = 99", {{"swim.gossip_fanout", "--set", "4"}})), IsEmpty());
  for (const char* file : {"swim.gossip_fanout = 99", "swim.gossip_fanout = 999"})
    EXPECT_THAT(errors(load(file)), ElementsAre(HasSubstr("choose 0 to 64")));
}

}  // namespace
}  // namespace hearsay::agent
