#include "agent/config/elections.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

Loaded load_leaders(const std::string& toml) { return load_config_text("[[leader]]\n" + toml, "a.toml", {}); }

TEST(ReadElections, an_address_with_a_password_is_ignored_and_not_repeated) {
  const auto loaded = load_leaders(R"(name = "a"
etcd = ["http://ann:7654321@e1:2379", "e2"]
[[leader]]
name = "b"
etcd = "e1?password=7654321")");
  EXPECT_THAT(loaded.errors, IsEmpty());
  ASSERT_EQ(loaded.config.elections.size(), 1u);
  EXPECT_THAT(loaded.config.elections[0].etcd, testing::ElementsAre("e2"));
  EXPECT_THAT(loaded.warnings, testing::Contains(HasSubstr("the election b is ignored")));
  EXPECT_THAT(loaded.warnings, testing::Each(testing::Not(HasSubstr("7654321"))));
}

TEST(ReadElections, they_are_printed_as_they_were_given) {
  const auto loaded = load_leaders(R"(name = "scheduler"
etcd = "http://10.0.0.1:2379"
address = ":9000"
[[leader]]
name = "pg"
etcd = ["10.0.0.1", "10.0.0.2"]
patroni = "main"
lease = "30s"
first_epoch = "1000"
[[leader]]
name = "jobs"
etcd = "https://etcd1.example"
ca_file = "/etc/etcd/ca.pem"
cert_file = "/etc/etcd/me.pem"
key_file = "/etc/etcd/me.key"
username = "hearsay"
password_file = "/etc/etcd/password"
)");
  ASSERT_THAT(loaded.errors, IsEmpty());
  const auto& elections = loaded.config.elections;
  ASSERT_EQ(elections.size(), 3u);
  EXPECT_EQ(elections[0],
            (Election{"scheduler", {"http://10.0.0.1:2379"}, Election::Of::election, "scheduler", ":9000"}));
  EXPECT_EQ(elections[1], (Election{"pg",
                                    {"10.0.0.1", "10.0.0.2"},
                                    Election::Of::patroni,
                                    "/service/main",
                                    "",
                                    std::chrono::seconds(30),
                                    1000}));
  EXPECT_EQ(elections[2].tls, (http::TlsFiles{"/etc/etcd/ca.pem", "/etc/etcd/me.pem", "/etc/etcd/me.key"}));
  EXPECT_EQ(elections[2].username + " " + elections[2].password_file, "hearsay /etc/etcd/password");
  const auto again = load_config_text(print_config(loaded.config), "a.toml", {});
  EXPECT_THAT(again.errors, IsEmpty());
  EXPECT_EQ(again.config.elections, elections);
}

TEST(ReadElections, a_mistake_is_named_with_its_cure) {
  const std::string good = "name = \"db\"\netcd = [\"10.0.0.1\"]\n";
  const auto error = [](const std::string& election) {
    const auto loaded = load_leaders(election);
    return loaded.errors.size() == 1 ? describe(loaded.errors.front()) : "not one error";
  };
  EXPECT_THAT(error("etcd = [\"10.0.0.1\"]"), HasSubstr("leader 1: it has no name; say what is led"));
  EXPECT_THAT(error("name = \"db\""), HasSubstr("it does not say who elects; add etcd = "));
  EXPECT_THAT(error("name = \"a/b\""), HasSubstr("holds a character that it may not"));
  EXPECT_THAT(error(good + "cert_file = \"a\""), HasSubstr("it has only one of cert_file and key_file; give both"));
  EXPECT_THAT(error(good + "username = \"a\""), HasSubstr("only one of username and password_file"));
  EXPECT_THAT(error(good + "ca_file = \"a\""),
              HasSubstr("it has certificates, and speaks plaintext with etcd; write"));
  EXPECT_THAT(error("name = \"db\"\netcd = []"), HasSubstr("names 0 places"));
  EXPECT_THAT(error(good + "leas = \"10s\""), HasSubstr("it has no key \"leas\"; did you mean lease?"));
  EXPECT_THAT(error(good + "lease = \"10\""), HasSubstr("say the unit"));
  EXPECT_THAT(error(good + "first_epoch = \"-1\""), HasSubstr("\"-1\" is not a whole number"));
  EXPECT_THAT(error(good + "watch = \"a\"\npatroni = \"b\""), HasSubstr("it has watch and patroni; one name"));
  EXPECT_THAT(error(good + "watch = \"a\"\naddress = \"b\""), HasSubstr("does not go with \"watch\""));
  EXPECT_THAT(error(good + "[[leader]]\n" + good), HasSubstr("there are two of the name \"db\""));
}

TEST(ReadElections, voters_take_the_place_of_etcd) {
  const auto loaded = load_leaders(R"(name = "scheduler"
voters = ["n3", "n1", "n2"]
[[leader]]
name = "redis"
voters = ["n1", "n2", "n3", "n4"]
voters_number = "2"
address = ":6379"
stand = "while_listening"
lease = "2s"
)");
  ASSERT_THAT(loaded.errors, IsEmpty());
  const auto& elections = loaded.config.elections;
  ASSERT_EQ(elections.size(), 2u);
  EXPECT_EQ(elections[0].voters, (VoterList{{"n3", "n1", "n2"}, 1}));
  EXPECT_EQ(elections[0].lease, std::chrono::seconds(5));
  EXPECT_EQ(elections[1].voters.number, 2u);
  EXPECT_EQ(elections[1].stand, Election::Stand::while_listening);
  EXPECT_EQ(elections[1].lease, std::chrono::seconds(2));
  EXPECT_THAT(loaded.warnings,
              testing::ElementsAre(HasSubstr("redis has 4 voters, which survive no more failures than 3")));
  const auto again = load_config_text(print_config(loaded.config), "a.toml", {});
  EXPECT_THAT(again.errors, IsEmpty());
  EXPECT_EQ(again.config.elections, elections);
}

TEST(ReadElections, a_mistake_about_voters_is_named_with_its_cure) {
  const std::string three = "voters = [\"n1\", \"n2\", \"n3\"]\n";
  const auto error = [](const std::string& election, const std::string& agent = "") {
    const auto loaded = load_config_text(agent + "[[leader]]\nname = \"db\"\n" + election, "a.toml", {});
    return loaded.errors.empty() ? "none" : describe(loaded.errors.front());
  };
  EXPECT_THAT(error("voters = [\"n1\", \"n2\"]"),
              HasSubstr("a majority needs both, so neither may fail; add a third"));
  EXPECT_THAT(error("voters = \"n1, n2\""), HasSubstr("a majority needs both"));
  EXPECT_THAT(error("voters = []"), HasSubstr("there are 0 voters"));
  EXPECT_THAT(error("voters = [\"n1\", \"n2\", \"n1\"]"), HasSubstr("the voter n1 is named twice"));
  EXPECT_THAT(error(three + "etcd = \"10.0.0.1\""), HasSubstr("\"etcd\" does not go with \"voters\""));
  EXPECT_THAT(error("etcd = \"10.0.0.1\"\nstand = \"never\""), HasSubstr("\"stand\" does not go with \"etcd\""));
  EXPECT_THAT(error(three + "voters_number = \"0\""), HasSubstr("voters_number: 0 is out of range"));
  EXPECT_THAT(error(three + "stand = \"no\""), HasSubstr("is not one of \"always\""));
  EXPECT_THAT(error(three + "stand = \"while_listening\""), HasSubstr("\"address\" has no port"));
  EXPECT_THAT(error(three, "name = \"n1\"\n"), HasSubstr("has no disk for its votes; give it --data-dir"));
  EXPECT_EQ(error(three, "name = \"n4\"\n"), "none") << "it may lead without a disk";
}

}  // namespace
}  // namespace hearsay::agent
