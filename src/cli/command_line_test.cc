// Arguments as people type them: some that the parser would misread, and names of other programs.
#include <gmock/gmock.h>

#include "cli/command.h"
#include "support/said.h"

namespace hearsay::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using tests::Said;
using tests::say;

void refused(const std::vector<std::string>& words, const std::string& part) {
  const Said said = say(words);
  EXPECT_EQ(said.status, kUsage) << testing::PrintToString(words) << said.out;
  EXPECT_THAT(said.err, HasSubstr(part));
}

TEST(CommandLine, an_empty_value_is_one_and_takes_no_other_word) {
  const Said said = say({"agent", "--data-dir=", "--join=127.0.0.2", "--cluster", "", "--http=", "--print-config"});
  EXPECT_EQ(said.status, kDone) << said.err;
  EXPECT_THAT(said.out, AllOf(HasSubstr("data_dir = \"\"\n"), HasSubstr("join = [\"127.0.0.2\"]\n"),
                              HasSubstr("http = \"\"\n")));
}

TEST(CommandLine, where_an_empty_value_makes_no_sense_a_variable_is_not_set) {
  refused({"agent", "--join=", "--data-dir=/x"}, "--join is empty; is a variable not set?");
  refused({"agent", "--bind", "", "--check"}, "--bind is empty; is a variable not set?");
  refused({"agent", "--join", "--data-dir=/x"},
          "--join has no value: --data-dir=/x comes next; is a variable not set?");
  refused({"agent", "--check", "--join"}, "--join has no value; is a variable not set?");
  refused({"agent", "--check="}, "--check= is neither true nor false");
  refused({"members", "--name="}, "--name is empty");
  refused({"members", "--tag", ""}, "--tag is empty");
  refused({"force-leave", "", "--tag", "rack=7"}, "NAME is empty; is a variable not set?");
  refused({"join", ""}, "PEER is empty");
  refused({"kv", "get", ""}, "KEY is empty");
  refused({"sim", "cluster", "--nodes="}, "--nodes is empty");
}

TEST(CommandLine, one_dash_is_as_good_as_two) {
  EXPECT_THAT(say({"agent", "-join=n1", "-tag", "role=web", "-print-config"}).out,
              AllOf(HasSubstr("join = [\"n1\"]"), HasSubstr("\"role\" = \"web\"")));
  EXPECT_EQ(say({"-version"}).status, kDone);
  EXPECT_EQ(say({"members", "-h"}).status, kDone);
  EXPECT_THAT(say({"members", "-help"}).out, HasSubstr("Usage: hearsay members"));
}

TEST(CommandLine, words_count_whatever_their_case) {
  EXPECT_EQ(say({"agent", "--check", "--profile", "LAN", "--log-format", "JSON"}).status, kDone);
  EXPECT_THAT(say({"keygen", "--format", "JSON"}).out, HasSubstr("{"));
  EXPECT_EQ(say({"completion", "Bash"}).status, kDone);
  refused({"completion", "bahs"}, R"("bahs" is not one of "bash", "zsh", "fish"; did you mean "bash"?)");
}

TEST(CommandLine, flags_of_serf_and_consul_are_led_to_ours) {
  refused({"agent", "-node", "n1"}, "there is no option -node; here it is --name");
  refused({"kv", "put", "app/java", "-Xmx512m"},
          "there is no option -Xmx512m; if it is a value, write -- before the values");
  refused({"agent", "--retry-join=n1"}, "here it is --join");
  refused({"agent", "-snapshot", "/x"}, "here it is --data-dir");
  refused({"agent", "-role=web"}, "here it is --tag role=VALUE");
  refused({"agent", "-retry-interval=1s"}, "here it is --set contact.reconnect_interval=VALUE");
  refused({"agent", "-event-handler", "x"}, "[[on]] in the configuration file");
  refused({"agent", "-config-dir", "/x"}, "--config");
  refused({"agent", "-bootstrap-expect=3"}, "all agents are equal here");
  refused({"agent", "--probe-interval", "1s"}, "write --set swim.probe_interval=VALUE");
  refused({"members", "-rpc-addr=127.0.0.1:7373"}, "here it is --http");
  refused({"members", "--json"}, "here it is --format json");
  refused({"keys", "-install", "x"}, "hearsay keys install KEY");
  refused({"kv", "get", "-recurse", "x"}, "hearsay kv list PREFIX");
}

TEST(CommandLine, commands_of_serf_and_consul_are_led_to_ours) {
  for (const auto& [word, here] :
       std::vector<std::pair<std::string, std::string>>{{"exec", "hearsay event"},
                                                        {"watch", "hearsay monitor"},
                                                        {"backup", "hearsay snapshot save"},
                                                        {"deploy", "hearsay kv deploy"},
                                                        {"catalog", "hearsay services"},
                                                        {"keyring", "hearsay keys"},
                                                        {"reachability", "hearsay why"},
                                                        {"status", "hearsay info"}}) {
    refused({word}, here);
    refused({word, "-x", "y"}, here);
  }
  EXPECT_THAT(say({"membres"}).err, AllOf(HasSubstr("did you mean members?"), Not(HasSubstr("hearsay kv"))));
}

TEST(CommandLine, a_guessed_command_is_led_to_the_real_one) {
  refused({"kv", "set", "a", "b"}, "did you mean put?");
  refused({"token", "rm", "a"}, "did you mean revoke?");
  refused({"rollout", "cancel"}, "did you mean abort?");
  refused({"rollout", "undo"}, "deploy the earlier checkout");
  refused({"rollout", "history"}, "hearsay rollout status");
  refused({"restore", "file"}, "did you mean `hearsay snapshot restore`?");
  refused({"services", "register", "web.json"}, "did you mean `hearsay service register`?");
  refused({"members", "list"}, "`hearsay members` lists");
  refused({"keys", "get", "a"}, "`hearsay kv` is the key-value store");
  refused({"apply", "-f", "x"}, "hearsay kv deploy");
  refused({"state", "--format", "json"}, "name one of its commands before --format");
}

TEST(CommandLine, a_number_with_leading_zeros_is_decimal) {
  EXPECT_EQ(say({"keygen", "--bytes", "016"}).out.size(), 25u);
  EXPECT_EQ(say({"keygen", "--bytes=0024"}).out.size(), 33u);
  EXPECT_EQ(say({"keygen", "--bytes", "0x10"}).out.size(), 25u);
  refused({"keygen", "--bytes", "020"}, "20");
  EXPECT_THAT(say({"agent", "--name", "007", "--print-config"}).out, HasSubstr("name = \"007\""));
}

TEST(CommandLine, several_pairs_in_one_value_stay_one_and_get_a_warning) {
  const Said said = say({"agent", "--tag", "role=web,dc=eu", "--print-config"});
  EXPECT_THAT(said.out, HasSubstr("\"web,dc=eu\""));
  EXPECT_THAT(said.err, HasSubstr("repeat --tag"));
  EXPECT_THAT(say({"agent", "--set=state.keys=rack=7;row=2", "--print-config"}).err,
              HasSubstr("repeat --set state.keys"));
  EXPECT_THAT(say({"agent", "--set", "kv.siblings=a,b", "--print-config"}).err, HasSubstr("one prefix"));
  EXPECT_THAT(say({"tags", "--delete", "a,b", "--http", "unix:/nowhere"}).err, HasSubstr("repeat --delete"));
  EXPECT_THAT(say({"service", "register", "--check", "tcp://a:1,tcp://b:2"}).err, HasSubstr("repeat --check"));
  EXPECT_EQ(say({"agent", "--tag", "roles=web,db", "--print-config"}).err, "");
}

}  // namespace
}  // namespace hearsay::cli
