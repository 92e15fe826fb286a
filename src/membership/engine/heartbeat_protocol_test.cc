// A few nodes of the heartbeat protocol on a perfect network.
#include <gtest/gtest.h>

#include <deque>

#include "base/rng.h"
#include "hearsay/catalogue.h"
#include "hearsay/state.h"
#include "membership/heartbeat/heartbeat_table.h"
#include "support/link.h"
#include "support/openssl_aead.h"
#include "wire/heartbeat.h"

namespace hearsay {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class HeartbeatProtocolTest : public testing::TestWithParam<ExchangeMode> {
 protected:
  Config config() const {
    Config config;
    config.family = Family::heartbeat;
    config.heartbeat.mode = GetParam();
    config.heartbeat.expected_members = 10;
    config.contact.reconnect_interval = seconds(2);
    return config;
  }
  void start(std::uint8_t nodes, const Config& config) {
    for (std::uint8_t i = 1; i <= nodes; ++i) link.add(config, i, {.aead = &aead, .nonces = &nonces});
    for (std::uint8_t i = 2; i <= nodes; ++i) link.join(i - 1u, 1);
    link.pass(seconds(15));
  }
  // Five nodes with a majority's verdict. n4 and n5 are cut off.
  Config start_voting_without_the_last_two() {
    Config voting = config();
    voting.heartbeat.verdict = VerdictRule::majority;
    voting.contact.seeds = {"10.0.0.1"};
    start(5, voting);
    link.cut(3);
    link.cut(4);
    return voting;
  }
  // What each of the first `nodes` says of all members, without "alive".
  std::string odd(std::size_t nodes, std::size_t members) {
    std::string text;
    for (std::size_t i = 0; i < nodes; ++i) {
      for (std::size_t m = 1; m <= members; ++m) {
        const std::string name = "n" + std::to_string(m);
        if (const auto status = link.status(i, name); status != "alive")
          text += "n" + std::to_string(i + 1) + ":" + name + "=" + status + " ";
      }
    }
    return text;
  }
  Incarnation generation(std::size_t node) { return link.node(node).info().self.incarnation; }
  // The error of the last command; "" if it succeeded.
  std::string last_error(std::size_t node) {
    for (auto at = link.notices(node).rbegin(); at != link.notices(node).rend(); ++at) {
      if (const auto* done = std::get_if<CommandDone>(&at->body)) return done->error ? done->error->cause : "";
    }
    return "no command ended";
  }
  tests::OpensslAead aead;
  tests::CountingNonces nonces;
  tests::Link link;
  std::deque<Bytes> addresses;
};

TEST_P(HeartbeatProtocolTest, members_learn_of_each_other_and_of_a_silence) {
  Config silence_alone = config();
  silence_alone.crash.watch = false;
  start(6, silence_alone);
  EXPECT_EQ(odd(6, 6), "");
  link.pass(seconds(60));
  EXPECT_EQ(odd(6, 6), "") << "and stay so";
  EXPECT_EQ(link.node(0).counters()[Count::suspicions], 0u);
  EXPECT_GT(link.node(0).info().heartbeat->heartbeat, 60u);
  link.cut(5);
  link.pass(seconds(60));
  EXPECT_EQ(odd(5, 6), "n1:n6=failed n2:n6=failed n3:n6=failed n4:n6=failed n5:n6=failed ");
  const auto& notices = link.notices(0);
  int evidence = 0;
  for (const Notice& notice : notices) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change == nullptr || change->member.name != "n6") continue;
    if (change->what != MemberChange::What::suspected && change->what != MemberChange::What::failed) continue;
    EXPECT_EQ(change->evidence.source, Evidence::Source::silence);
    EXPECT_GT(change->evidence.silent_for, seconds(3));
    ++evidence;
  }
  EXPECT_EQ(evidence, 2);
}

TEST_P(HeartbeatProtocolTest, tags_a_leave_and_a_return_reach_everybody) {
  start(5, config());
  link.command(2, SetTags{CommandId{7}, {{"role", "db"}}});
  link.pass(seconds(20));
  for (std::size_t i = 0; i < 5; ++i) {
    for (const Member& member : link.node(i).members()) {
      if (member.name != "n3") continue;
      EXPECT_EQ(member.tags.count("role"), 1u) << i;
    }
  }
  EXPECT_EQ(generation(2), Incarnation{1}) << "tags do not begin a new life";
  link.command(4, Leave{CommandId{8}});
  link.pass(seconds(10));
  EXPECT_EQ(last_error(4), "");
  EXPECT_EQ(odd(4, 5), "n1:n5=left n2:n5=left n3:n5=left n4:n5=left ");
  link.pass(seconds(60));
  EXPECT_EQ(odd(4, 5), "n1:n5=left n2:n5=left n3:n5=left n4:n5=left ") << "nobody calls it back";
  link.join(4, 1);
  link.pass(seconds(20));
  EXPECT_EQ(odd(5, 5), "");
  EXPECT_EQ(generation(4), Incarnation{2});
}

TEST_P(HeartbeatProtocolTest, a_member_that_was_cut_off_while_a_member_left_hears_of_it_later) {
  start(6, config());
  link.cut(1);
  link.command(3, Leave{CommandId{8}});
  link.pass(seconds(10));
  link.cut(3);
  link.pass(seconds(300));
  EXPECT_EQ(link.status(1, "n4"), "failed");
  link.mend(1);
  link.pass(seconds(60));
  EXPECT_EQ(odd(3, 6), "n1:n4=left n2:n4=left n3:n4=left ");
}

TEST_P(HeartbeatProtocolTest, a_leave_that_nobody_heard_says_so) {
  start(3, config());
  link.pass(seconds(20));
  link.cut(2);
  link.command(2, Leave{CommandId{8}});
  link.pass(seconds(10));
  EXPECT_TRUE(link.node(2).info().has_left);
  EXPECT_NE(last_error(2), "");
}

TEST_P(HeartbeatProtocolTest, a_node_that_lost_its_disk_begins_above_its_former_life) {
  start(4, config());
  link.pass(seconds(20));
  link.cut(3);
  link.pass(milliseconds(500));
  Config again = config();
  again.name = "n4";
  const std::size_t back = link.add(again, 4, {.seed = 99});  // the same name and address, generation 1 again
  link.join(back, 1);
  link.pass(seconds(25));
  EXPECT_EQ(generation(back), Incarnation{2});
  EXPECT_EQ(link.node(back).counters()[Count::generations_raised], 1u);
  EXPECT_EQ(odd(3, 4), "");
}

// Some have forgotten it, some know its previous run at the old address.
TEST_P(HeartbeatProtocolTest, a_member_that_returns_elsewhere_without_its_disk_is_one_for_everybody) {
  for (const bool sealed : {false, true}) {
    for (const Duration lived : {seconds(5), seconds(200)}) {
      link = {};
      Config config = this->config();
      if (sealed) config.crypto.keys = {tests::counting_key(16)};
      start(4, config);
      link.pass(lived);
      link.cut(2);
      link.pass(seconds(60));
      link.cut(0);
      Config again = config;
      again.name = "n1";
      const std::size_t first = link.add(again, 1, {.seed = 98, .aead = &aead, .nonces = &nonces});  // knows nobody
      link.join(first, 2);
      link.pass(seconds(10));
      EXPECT_EQ(link.status(1, "n3"), "failed");
      again.name = "n3";
      const std::size_t back = link.add(again, 33, {.seed = 99, .aead = &aead, .nonces = &nonces});
      link.join(back, 1);
      link.pass(seconds(20));
      for (const std::size_t node : {first, std::size_t{1}, std::size_t{3}, back}) {
        EXPECT_EQ(link.address(node, "n3"), "10.0.0.33:7946") << node << " sealed=" << sealed;
        EXPECT_EQ(link.status(node, "n3"), "alive") << node << " sealed=" << sealed;
      }
      const auto lost = link.node(1).counters()[Count::dropped_unexpected];
      link.pass(seconds(20));
      EXPECT_EQ(link.node(1).counters()[Count::dropped_unexpected], lost);
    }
  }
}

// The others have not noticed yet that it was gone, so at first its name is taken.
TEST_P(HeartbeatProtocolTest, a_member_that_returns_elsewhere_at_once_without_its_disk_is_one_for_everybody) {
  for (const Duration lived : {seconds(0), seconds(30), seconds(300)}) {
    link = {};
    start(5, config());
    link.pass(lived);
    link.cut(2);
    link.pass(milliseconds(500));
    Config again = config();
    again.name = "n3";
    again.contact.seeds = {"10.0.0.2:7946"};
    const std::size_t back = link.add(again, 33, {.seed = 99, .aead = &aead, .nonces = &nonces});
    link.join(back, 2);
    link.pass(seconds(120));
    for (const std::size_t node : {std::size_t{0}, std::size_t{1}, std::size_t{3}, std::size_t{4}, back}) {
      EXPECT_EQ(link.address(node, "n3"), "10.0.0.33:7946") << node << " lived " << lived.count();
      EXPECT_EQ(link.status(node, "n3"), "alive") << node << " lived " << lived.count();
    }
  }
}

TEST_P(HeartbeatProtocolTest, a_taken_name_or_address_and_other_rounds_are_refused_and_nothing_changes) {
  start(3, config());
  Config other = config();
  other.name = "n2";
  link.add(other, 9);
  link.join(3, 1);
  EXPECT_NE(last_error(3).find("name conflict: n2 is 10.0.0.2:7946"), std::string::npos) << last_error(3);
  other = config();
  other.name = "slow";
  other.heartbeat.interval = seconds(30);
  link.add(other, 10);
  link.join(4, 1);
  EXPECT_NE(last_error(4).find("its heartbeat.interval is 30000ms"), std::string::npos) << last_error(4);
  other = config();
  other.name = "ahead";
  other.first_incarnation = Incarnation{5};
  link.add(other, 11);
  link.join(5, 1);
  EXPECT_EQ(last_error(5), "");
  link.pass(seconds(10));
  link.cut(5);
  other.first_incarnation = Incarnation{(1u << 20) + 6};
  link.add(other, 11, {.seed = 5});
  link.join(6, 1);
  EXPECT_NE(last_error(6).find("is more than 2^20 above 5"), std::string::npos) << last_error(6);
  EXPECT_EQ(link.status(0, "n9"), "unknown");
  EXPECT_EQ(link.status(0, "slow"), "unknown");
  Config swim;
  swim.name = "swimmer";
  link.add(swim, 12);
  link.join(7, 1);
  EXPECT_NE(last_error(7).find("runs the heartbeat family"), std::string::npos) << last_error(7);
  other = config();
  other.name = "beating";
  link.add(other, 13);
  link.join(8, 12);
  EXPECT_NE(last_error(8).find("runs the swim family"), std::string::npos) << last_error(8);
}

TEST_P(HeartbeatProtocolTest, a_member_that_lost_its_name_while_it_was_cut_off_hears_of_it) {
  Config seeded = config();
  seeded.contact.seeds = {"10.0.0.1"};
  start(3, seeded);
  link.cut(1);
  link.pass(seconds(60));
  EXPECT_FALSE(link.node(1).info().is_seeking) << "others may fail";
  Config other = seeded;
  other.name = "n2";
  link.add(other, 9);
  link.join(3, 1);
  link.pass(seconds(10));
  link.mend(1);
  link.pass(seconds(150));
  EXPECT_EQ(link.address(0, "n2"), "10.0.0.9:7946");
  const auto conflicts = link.node(1).info().conflicts;
  ASSERT_EQ(conflicts.size(), 1u);
  EXPECT_TRUE(conflicts[0].own);
  EXPECT_EQ(to_string(conflicts[0].claimed), "10.0.0.9:7946");
}

TEST_P(HeartbeatProtocolTest, a_member_that_lost_its_name_and_is_sought_as_a_seed_hears_of_it_too) {
  Config seeded = config();
  seeded.contact.seeds = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
  for (std::uint8_t i = 1; i <= 3; ++i) link.add(seeded, i);  // without keys a stranger's word counts for less
  link.pass(seconds(30));
  EXPECT_EQ(odd(3, 3), "");
  link.cut(1);
  link.pass(seconds(60));
  Config other = config();
  other.name = "n2";
  link.add(other, 9);
  link.join(3, 1);
  link.pass(seconds(10));
  link.mend(1);
  link.pass(seconds(60));
  EXPECT_EQ(link.address(0, "n2"), "10.0.0.9:7946");
  EXPECT_EQ(link.node(1).info().conflicts.size(), 1u);
}

TEST_P(HeartbeatProtocolTest, a_pause_of_our_own_accuses_nobody) {
  start(4, config());
  link.steady += seconds(120);  // nobody was run
  link.pass(seconds(5));
  EXPECT_EQ(odd(4, 4), "");
  EXPECT_EQ(link.node(0).counters()[Count::pauses], 1u);
  const auto is_told = [](const Notice& notice) {
    const auto* warning = std::get_if<Warning>(&notice.body);
    return warning != nullptr && warning->text.starts_with("this process did not run for ");
  };
  EXPECT_EQ(std::ranges::count_if(link.notices(0), is_told), 1);
}

TEST_P(HeartbeatProtocolTest, why_shows_what_the_detector_sees) {
  start(3, config());
  link.pass(seconds(30));
  link.command(0, Why{CommandId{3}, "n2"});
  const Explanation* found = nullptr;
  for (const Notice& notice : link.notices(0)) {
    if (const auto* explanation = std::get_if<Explanation>(&notice.body)) found = explanation;
  }
  ASSERT_TRUE(found != nullptr && found->heartbeat);
  EXPECT_GT(found->heartbeat->heartbeat, 20u);
  EXPECT_GT(found->heartbeat->mean, milliseconds(300));
  EXPECT_LT(found->heartbeat->mean, seconds(3));
  EXPECT_GT(found->heartbeat->suspect_at, seconds(3));
  EXPECT_GT(found->heartbeat->failed_at, found->heartbeat->suspect_at);
}

TEST_P(HeartbeatProtocolTest, with_majority_a_member_fails_when_more_than_half_suspect_it) {
  Config voting = config();
  voting.heartbeat.verdict = VerdictRule::majority;
  start(5, voting);
  link.cut(4);
  link.pass(seconds(60));
  EXPECT_EQ(odd(4, 5), "n1:n5=failed n2:n5=failed n3:n5=failed n4:n5=failed ");
  // A node that hears nobody any more has no majority.
  link.cut(3);
  link.pass(seconds(60));
  for (const char* name : {"n1", "n2", "n3"}) EXPECT_EQ(link.status(3, name), "suspect");
}

TEST_P(HeartbeatProtocolTest, members_that_stop_in_order_fail_without_a_majority) {
  Config voting = config();
  voting.heartbeat.verdict = VerdictRule::majority;
  start(5, voting);
  link.pass(seconds(10));
  for (std::size_t node = 2; node < 5; ++node) link.command(node, Goodbye{CommandId{7}});
  for (std::size_t node = 2; node < 5; ++node) link.kill(node);
  link.pass(seconds(120));
  for (const char* name : {"n3", "n4", "n5"}) EXPECT_EQ(link.status(0, name), "failed");
}

TEST_P(HeartbeatProtocolTest, a_newcomer_declares_a_member_that_had_shut_down_failed_when_the_others_do) {
  Config voting = config();
  voting.heartbeat.verdict = VerdictRule::majority;
  voting.heartbeat.detector = DetectorKind::timeout;
  start(3, voting);
  link.command(2, Goodbye{CommandId{7}});
  link.kill(2);
  link.pass(seconds(10));
  link.add(voting, 4, {.aead = &aead, .nonces = &nonces});
  link.join(3, 1);
  int seconds_apart = 0;
  for (int second = 0; second < 90; ++second) {
    link.pass(seconds(1));
    if ((link.status(0, "n3") == "failed") != (link.status(3, "n3") == "failed")) ++seconds_apart;
  }
  EXPECT_EQ(link.status(3, "n3"), "failed");
  EXPECT_LE(seconds_apart, 2);
}

TEST_P(HeartbeatProtocolTest, a_seed_that_shuts_down_tells_the_others_of_its_newcomer) {
  start(3, config());
  link.add(config(), 4, {.aead = &aead, .nonces = &nonces});
  link.join(3, 1);
  link.cut(3);
  link.command(0, Goodbye{CommandId{7}});
  link.kill(0);
  for (const std::size_t node : {1u, 2u}) EXPECT_EQ(link.status(node, "n4"), "alive");
}

TEST_P(HeartbeatProtocolTest, without_a_majority_the_instances_of_a_silent_member_are_out_until_it_is_heard) {
  Config voting = config();
  voting.heartbeat.verdict = VerdictRule::majority;
  start(3, voting);
  ServiceInstance web;
  web.service = "web";
  web.port = 80;
  link.command(1, Ask(CommandId{2}, RegisterService{web}));
  link.pass(seconds(15));
  const auto instances = [&](std::size_t node) { return link.node(node).read(FindInstances{"web"}).size(); };
  ASSERT_EQ(instances(0), 1u);
  link.silence(0);
  link.pass(seconds(60));
  EXPECT_EQ(link.status(0, "n2"), "suspect");
  EXPECT_EQ(instances(0), 0u);
  link.mend(0);
  link.pass(seconds(60));
  EXPECT_EQ(instances(0), 1u);
}

TEST_P(HeartbeatProtocolTest, the_last_node_to_suspect_still_finds_a_majority) {
  start_voting_without_the_last_two();
  link.pass(seconds(120));  // until no suspicion of n5 counts any more
  EXPECT_EQ(link.status(0, "n5"), "failed");
  EXPECT_EQ(link.status(3, "n5"), "suspect") << "alone";
  link.mend(3);
  link.pass(seconds(120));
  EXPECT_EQ(odd(4, 5), "n1:n5=failed n2:n5=failed n3:n5=failed n4:n5=failed ");
}

// Found by the swarm (seeds 9001467 and 9002893).
TEST_P(HeartbeatProtocolTest, a_node_that_missed_the_last_generation_of_a_member_still_finds_a_majority) {
  const Config voting = start_voting_without_the_last_two();
  Config again = voting;
  again.name = "n5";
  again.first_incarnation = {17};
  const std::size_t back = link.add(again, 5, {.seed = 99});
  link.join(back, 1);
  link.pass(seconds(60));
  EXPECT_EQ(link.status(0, "n5"), "alive");
  link.cut(back);
  link.pass(seconds(120));
  EXPECT_EQ(link.status(0, "n5"), "failed");
  EXPECT_EQ(link.status(3, "n5"), "suspect");
  link.mend(3);
  link.pass(seconds(120));
  EXPECT_EQ(odd(4, 5), "n1:n5=failed n2:n5=failed n3:n5=failed n4:n5=failed ");
}

TEST_P(HeartbeatProtocolTest, a_node_in_an_ended_generation_is_told_by_any_member_that_knows) {
  start(3, config());
  link.pass(seconds(20));
  link.command(2, Leave{CommandId{8}});
  link.pass(seconds(10));
  link.cut(2);
  link.pass(seconds(60));  // its leave is no longer gossiped
  link.add(config(), 4);
  link.join(3, 2);  // n4 does not know of n3
  link.pass(seconds(5));
  Config again = config();
  again.name = "n3";
  const std::size_t back = link.add(again, 3, {.seed = 99});
  link.join(back, 4);
  link.pass(seconds(25));
  EXPECT_EQ(generation(back), Incarnation{2});
  EXPECT_EQ(link.status(0, "n3"), "alive");
}

TEST_P(HeartbeatProtocolTest, rounds_slow_down_while_nothing_changes_and_hurry_when_something_does) {
  Config slow = config();
  slow.heartbeat.interval_max = seconds(8);
  slow.heartbeat.suspect_after = seconds(30);
  slow.heartbeat.failed_after = seconds(60);
  start(5, slow);
  link.pass(seconds(60));
  const auto exchanges = [&](std::size_t node) { return link.node(node).counters()[Count::exchanges]; };
  auto before = exchanges(0);
  link.pass(seconds(160));
  EXPECT_EQ(exchanges(0) - before, 40u) << "twenty rounds with two peers each";
  EXPECT_EQ(odd(5, 5), "");
  EXPECT_EQ(link.node(0).counters()[Count::suspicions], 0u);
  before = exchanges(1);
  link.command(1, SetTags{CommandId{7}, {{"role", "db"}}});
  link.pass(seconds(1));
  EXPECT_EQ(exchanges(1) - before, 2u) << "a member changed";
  link.pass(seconds(60));
  before = exchanges(1);
  link.command(1, Ask(CommandId{8}, WriteState{{StateWrite{"load", "0.7", {}, {}}}}));
  link.pass(milliseconds(1200));
  EXPECT_EQ(exchanges(1) - before, 2u) << "its state changed";
  link.cut(4);
  link.pass(seconds(150));
  EXPECT_EQ(odd(4, 5), "n1:n5=failed n2:n5=failed n3:n5=failed n4:n5=failed ");
}

// Three others wrongly accused n5 once. When it falls silent later, their old opinions are no majority.
TEST(HeartbeatVerdicts, an_accusation_ends_with_the_next_sign_of_life) {
  tests::Link link;
  Config config;
  config.family = Family::heartbeat;
  config.heartbeat.verdict = VerdictRule::majority;
  std::vector<Member> known(4);
  for (std::uint8_t i = 0; i < 4; ++i) {
    const std::uint8_t ip[] = {10, 0, 0, static_cast<std::uint8_t>(i + 2)};
    known[i].name = "n" + std::to_string(i + 2);
    known[i].address = Address::from_ip(ip, 7946);
    known[i].incarnation = {1};
  }
  link.add(config, 1, {.known = known});
  std::uint64_t beat = 0;
  const auto pass = [&](int rounds, bool lives, bool accused) {
    for (int i = 0; i < rounds; ++i) {
      wire::Heartbeat message;
      message.sender = "n2";
      message.generation = {1};
      message.sequence = ++beat;
      for (const char* name : {"n2", "n3", "n4"}) {
        message.entries.push_back({name, {1}, beat, 1});
        if (accused) message.opinions.push_back({name, "n5", {1}, beat});
      }
      if (lives) message.entries.push_back({"n5", {1}, beat, 1});
      Bytes bytes;
      base::ByteWriter out(bytes);
      encode(out, message);
      link.feed(0, [&](Node& node) { node.on_datagram(link.now(), known[0].address, bytes); });
      link.pass(seconds(1));
    }
  };
  pass(20, true, false);
  pass(3, true, true);
  pass(3, true, false);
  EXPECT_EQ(link.status(0, "n5"), "alive");
  pass(20, false, false);
  EXPECT_EQ(link.status(0, "n5"), "suspect") << "by n1 alone";
  pass(3, false, true);
  EXPECT_EQ(link.status(0, "n5"), "failed");
}

// A peer of another minor version: its sections are unknown, missing or longer, its version byte is higher.
TEST_P(HeartbeatProtocolTest, peers_of_older_and_newer_minor_versions_are_understood) {
  start(2, config());
  const Address from = link.node(1).info().self.address;
  const auto say = [&](wire::HearsayType type, std::uint64_t heartbeat, std::uint8_t version, ByteView later) {
    wire::Heartbeat message;
    message.type = type;
    message.version = version;
    message.sender = "n2";
    message.generation = {1};
    message.sequence = 1'000'000 + heartbeat;
    message.entries.push_back({"n2", {1}, heartbeat, 0});
    Bytes bytes;
    base::ByteWriter out(bytes);
    encode(out, message);
    bytes.insert(bytes.end(), later.begin(), later.end());
    link.feed(0, [&](Node& node) { node.on_datagram(link.now(), from, bytes); });
  };
  const auto count = [&](Count what) { return link.node(0).counters()[what]; };
  const auto beats = count(Count::beats);
  // Version 1.0: counters alone, no opinions, settings or numbers.
  say(wire::HearsayType::beats, 1'000'000, 1, {});
  EXPECT_EQ(count(Count::beats), beats + 1);
  say(wire::HearsayType::echo, 1'000'001, 1, {});
  say(wire::HearsayType::syn, 1'000'002, 1, {});
  EXPECT_EQ(count(Count::beats), beats + 3);
  // A later one: settings with another field behind, and a section that nobody knows.
  const Bytes later{5, 0, 0, 0, 6, 0, 0, 3, 0xe8, 7, 7, 99, 0, 0, 0, 2, 1, 2};
  say(wire::HearsayType::beats, 1'000'003, 2, later);
  say(wire::HearsayType::syn, 1'000'004, 2, later);
  EXPECT_EQ(count(Count::beats), beats + 5);
  EXPECT_EQ(count(Count::dropped_malformed) + count(Count::dropped_unexpected) + count(Count::dropped_replays), 0u);
}

TEST_P(HeartbeatProtocolTest, what_a_node_says_about_itself_reaches_everybody) {
  start(5, config());
  link.command(1, Ask(CommandId{4}, WriteState{{StateWrite{"load", "0.7", {}, {}}}}));
  link.pass(seconds(30));
  for (std::size_t i = 0; i < 5; ++i) {
    const auto state = link.node(i).read(ReadState{"n2"});
    EXPECT_TRUE(state && state->items.size() == 1) << i;
  }
}

TEST_P(HeartbeatProtocolTest, a_member_that_is_pruned_is_forgotten_by_everybody_until_its_next_life) {
  start(5, config());
  link.cut(4);
  link.pass(seconds(60));
  EXPECT_EQ(odd(4, 5), "n1:n5=failed n2:n5=failed n3:n5=failed n4:n5=failed ");
  link.command(1, ForceLeave{CommandId{9}, "n5", true});
  EXPECT_EQ(last_error(1), "");
  EXPECT_EQ(link.status(1, "n5"), "unknown");
  link.pass(seconds(10));
  const std::string forgotten = "n1:n5=unknown n2:n5=unknown n3:n5=unknown n4:n5=unknown ";
  EXPECT_EQ(odd(4, 5), forgotten);
  link.pass(seconds(300));
  EXPECT_EQ(odd(4, 5), forgotten) << "nothing forgotten comes back";
  link.command(1, ForceLeave{CommandId{10}, "n4", true});
  EXPECT_EQ(link.status(1, "n4"), "alive") << "who is up is refused";
  // It lost its disk, and returns while its previous run is remembered.
  link.cut(3);
  link.pass(seconds(60));
  link.command(1, ForceLeave{CommandId{11}, "n4", true});
  link.pass(seconds(10));
  Config again = config();
  again.name = "n4";
  const std::size_t back = link.add(again, 4, {.seed = 99});
  link.join(back, 1);
  link.pass(seconds(15));
  EXPECT_EQ(odd(3, 4), "");
  EXPECT_EQ(generation(back), Incarnation{2});
}

TEST_P(HeartbeatProtocolTest, a_member_that_was_cut_off_while_a_member_was_pruned_forgets_it_later) {
  start(6, config());
  link.cut(1);
  link.cut(3);
  link.pass(seconds(60));
  link.command(0, ForceLeave{CommandId{9}, "n4", true});
  EXPECT_EQ(last_error(0), "");
  link.pass(seconds(300));
  EXPECT_EQ(link.status(1, "n4"), "failed");
  link.mend(1);
  link.pass(seconds(60));
  EXPECT_EQ(odd(3, 6), "n1:n4=unknown n2:n4=unknown n3:n4=unknown ");
}

// Whatever a member sends, it reaches no CHECK and fills no table beyond its bound.
TEST_P(HeartbeatProtocolTest, hostile_messages_of_a_member_are_borne) {
  Config bounded = config();
  bounded.limits.members_max = 40;
  bounded.heartbeat.verdict = VerdictRule::majority;
  start(3, bounded);
  base::Rng rng(7);
  std::vector<std::string> names;
  for (int i = 0; i < 60; ++i) names.push_back("n" + std::to_string(i + 1));
  const auto any_name = [&]() -> std::string_view { return names[rng.bounded(names.size())]; };
  const Address from = link.node(1).info().self.address;
  const Bytes versions{1, 5, 2, 2, 5, 5};
  const std::uint32_t numbers[] = {0, 1, 2, 3, 50, 1u << 20, 0xfffe'ffffu, 0xffff'ffffu};
  for (int i = 0; i < 20'000; ++i) {
    wire::Heartbeat message;
    message.type = static_cast<wire::HearsayType>(16 + rng.bounded(10));
    message.sender = any_name();
    message.generation = {numbers[rng.bounded(std::size(numbers))]};
    message.sequence = rng.next() >> rng.bounded(64);
    for (std::uint64_t left = rng.bounded(8); left > 0; --left) {
      Bytes ip{10, 0, 0, static_cast<std::uint8_t>(rng.bounded(80))};
      wire::HeartbeatEntry entry{
          any_name(), {numbers[rng.bounded(std::size(numbers))]}, rng.next() >> rng.bounded(64)};
      entry.facts = numbers[rng.bounded(std::size(numbers))];
      entry.left = rng.chance(0.2);
      entry.has_facts = rng.chance(0.6);
      entry.port = static_cast<std::uint16_t>(rng.bounded(4) == 0 ? 0 : 7946);
      entry.vsn = versions;
      entry.addr = addresses.emplace_back(std::move(ip));
      message.entries.push_back(entry);
      message.opinions.push_back({any_name(), any_name(), entry.generation, entry.heartbeat});
      message.wants.push_back(any_name());
    }
    Bytes bytes;
    base::ByteWriter out(bytes);
    encode(out, message);
    if (rng.chance(0.2)) bytes[3 + rng.bounded(bytes.size() - 3)] = static_cast<std::uint8_t>(rng.next());
    link.feed(0, [&](Node& node) { node.on_datagram(link.now(), from, bytes); });
    ASSERT_LT(link.actions_most, 4000u);
    if (i % 50 == 0) link.pass(milliseconds(300));
  }
  const NodeInfo info = link.node(0).info();
  EXPECT_FALSE(info.defunct);
  EXPECT_LE(link.node(0).members().size(), 40u);
  EXPECT_GT(info.counters[Count::dropped_incarnation], 0u);
  EXPECT_GT(info.counters[Count::dropped_replays], 0u);
  EXPECT_GT(info.counters[Count::dropped_malformed], 0u);
}

TEST_P(HeartbeatProtocolTest, a_node_joins_again_if_all_that_knew_it_have_forgotten_it) {
  Config patient = config();
  patient.heartbeat.detector = DetectorKind::timeout;
  patient.heartbeat.suspect_after = seconds(100);
  patient.heartbeat.failed_after = seconds(200);
  patient.crash.watch = 0;
  start(2, patient);
  link.kill(0);
  link.revive(0, patient);
  link.pass(seconds(12));
  EXPECT_EQ(odd(2, 2), "");
}

INSTANTIATE_TEST_SUITE_P(Modes, HeartbeatProtocolTest,
                         testing::Values(ExchangeMode::push, ExchangeMode::pull, ExchangeMode::push_pull,
                                         ExchangeMode::digest),
                         [](const auto& mode) {
                           std::string name = name_of(mode.param);
                           std::ranges::replace(name, '-', '_');
                           return name;
                         });

}  // namespace
}  // namespace hearsay
