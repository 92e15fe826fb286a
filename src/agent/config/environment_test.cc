#include "agent/config/environment.h"

#include <gmock/gmock.h>

#include <set>

#include "agent/config/foreign_names.h"
#include "agent/config/settings.h"

namespace hearsay::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

FromEnvironment read(std::vector<const char*> variables) {
  variables.push_back(nullptr);
  return read_environment(variables.data());
}

AgentConfig configured(std::vector<const char*> variables, const std::string& toml = {},
                       std::vector<Given> flags = {}) {
  auto given = read(std::move(variables)).given;
  given.insert(given.end(), flags.begin(), flags.end());
  const auto loaded = load_config_text(toml, "a.toml", given);
  for (const auto& error : loaded.errors) ADD_FAILURE() << describe(error);
  return loaded.config;
}

TEST(Environment, stands_between_the_file_and_the_flags) {
  const std::string file =
      "name = \"a\"\njoin = [\"n1\"]\n[swim]\nprobe_interval = \"7s\"\n[tags]\nrole = \"db\"\nzone = \"n\"";
  const auto config = configured({"PATH=/bin", "HEARSAY_NAME=b", "HEARSAY_SWIM_PROBE_INTERVAL=4s",
                                  "HEARSAY_JOIN=n2, n3 n4", "HEARSAY_TAGS=role=web,rack=7", "HEARSAY_PROFILE=WAN"},
                                 file, {{"name", "--name", std::string("c")}});
  EXPECT_EQ(config.node.name, "c");
  EXPECT_EQ(config.node.swim.probe_interval, std::chrono::seconds(4));
  EXPECT_EQ(config.node.swim.probe_timeout, std::chrono::seconds(3)) << "of the profile";
  EXPECT_THAT(config.join, ElementsAre("n1", "n2", "n3", "n4"));
  EXPECT_THAT(config.node.tags, ElementsAre(Pair("rack", "7"), Pair("role", "web"), Pair("zone", "n")));
  EXPECT_EQ(config.places.at("swim.probe_interval"), "HEARSAY_SWIM_PROBE_INTERVAL");
}

TEST(Environment, gives_every_setting_that_a_text_can_hold) {
  std::set<std::string> names;
  for (const auto& setting : all_settings()) {
    EXPECT_TRUE(names.insert(variable_of(setting.key)).second) << setting.key << " has the variable of another";
    const std::string variable = variable_of(setting.key) + "=x";
    const bool of_tables = setting.type.kind == settings::Kind::tables;
    EXPECT_EQ(read({variable.c_str()}).given.size(), of_tables ? 0u : 1u) << setting.key;
  }
}

TEST(Environment, tables_have_lines_commas_or_spaces_between_their_entries) {
  const auto tags = [](const char* variable) { return configured({variable}).node.tags; };
  EXPECT_THAT(tags("HEARSAY_TAGS=a=1 b=2"), ElementsAre(Pair("a", "1"), Pair("b", "2")));
  EXPECT_THAT(tags("HEARSAY_TAGS=a=1, b=\n c=x, y"), ElementsAre(Pair("a", "1"), Pair("b", ""), Pair("c", "x, y")));
  EXPECT_THAT(tags("HEARSAY_TAGS=motd=hello, dear world"), ElementsAre(Pair("motd", "hello, dear world")));
  const auto given = read({"HEARSAY_KV_SIGNERS=app/=AAEC= BAUG=,web/=BwgJ="}).given;
  EXPECT_THAT(std::get<settings::Texts>(given.at(0).value), ElementsAre("app/=AAEC= BAUG=", "web/=BwgJ="));
}

TEST(Environment, what_docker_and_windows_leave_in_a_value_is_taken_off_and_nothing_is_nothing) {
  EXPECT_EQ(configured({"HEARSAY_NAME=\"n1\"\r"}).node.name, "n1");
  EXPECT_THAT(read({"HEARSAY_DATA_DIR=", "HEARSAY_JOIN=''", "HEARSAY_CONFIG="}).given, IsEmpty());
  EXPECT_EQ(read({"HEARSAY_CONFIG="}).config_file, std::nullopt);
  EXPECT_EQ(read({"HEARSAY_CONFIG=/etc/hearsay.d"}).config_file, "/etc/hearsay.d");
}

TEST(Environment, a_name_that_nearly_fits_is_named_with_the_right_one) {
  const auto warning = [](const char* variable) {
    const auto warnings = read({variable}).warnings;
    return warnings.empty() ? std::string() : warnings.front();
  };
  EXPECT_THAT(warning("HEARSAY_JION=n1"),
              HasSubstr("HEARSAY_JION is not a setting and has no effect; did you mean HEARSAY_JOIN?"));
  EXPECT_THAT(warning("HEARSAY_PROBE_INTERVAL=1s"), HasSubstr("HEARSAY_SWIM_PROBE_INTERVAL?"));
  EXPECT_THAT(warning("HEARSAY_RETRY_JOIN=n1"), HasSubstr("HEARSAY_JOIN?"));
  EXPECT_THAT(warning("HEARSAY_DATADIR=/x"), HasSubstr("HEARSAY_DATA_DIR?"));
  EXPECT_THAT(warning("HEARSAY_ADMIT=x"), HasSubstr("[[admit]] tables belong in a file"));
}

TEST(Environment, names_that_mean_something_else_are_left_alone) {
  const auto out = read({"HEARSAY_HTTP_ADDR=10.0.0.1:1", "HEARSAY_HTTP_TOKEN_FILE=/x", "HEARSAY_LEADER=db",
                         "HEARSAY_LEADER_STATE=leads", "HEARSAY_PORT=tcp://10.0.0.1:7980",
                         "HEARSAY_PORT_7980_TCP_PROTO=tcp", "HEARSAY_SERVICE_HOST=10.0.0.1", "HEARSAY_DIR=/x",
                         "HEARSAY_PROGRAM=/x", "HEARSAY_BOOTSTRAP=off", "HEARSAY_VERSION=1", "HEARSAY", "NAME=x"});
  EXPECT_THAT(out.given, IsEmpty());
  EXPECT_THAT(out.warnings, IsEmpty());
}

TEST(ForeignNames, stand_for_keys_that_there_are) {
  for (const char* name :
       {"node_name", "bind_addr", "encrypt_key", "start_join", "retry_join", "rpc_addr", "client_addr"}) {
    const auto* foreign = find_foreign_name(name);
    ASSERT_NE(foreign, nullptr) << name;
    EXPECT_NE(find_setting(foreign->ours), nullptr) << name;
  }
}

}  // namespace
}  // namespace hearsay::agent
