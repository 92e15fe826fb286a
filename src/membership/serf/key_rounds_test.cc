#include "membership/serf/key_rounds.h"

#include <gmock/gmock.h>

#include "base/base64.h"
#include "support/component_fixture.h"
#include "support/openssl_aead.h"
#include "support/queries.h"

namespace hearsay::serf {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using tests::counting_key;

const Bytes kKeyA = counting_key(32, 1);
const Bytes kKeyB = counting_key(32, 2);
const std::string kTextA = base::to_base64(kKeyA);
const std::string kTextB = base::to_base64(kKeyB);

PolledAnswer holds(std::vector<std::string> keys) {
  return {{{}, "", KeyAnswer::Result::done, "", std::move(keys)}};
}

TEST(KeyRounds, a_step_is_unsafe_while_somebody_could_not_follow) {
  const PolledAnswer silent;
  struct Row {
    KeyAction action;
    KeyAnswers answers;
    const char* named;  // in the cause; null: safe
  };
  const Row rows[] = {
      {KeyAction::use, {{"a", holds({kTextA, kTextB})}, {"b", holds({kTextB})}}, nullptr},
      {KeyAction::use, {{"a", holds({kTextA, kTextB})}, {"b", holds({kTextA})}}, "others: b"},
      {KeyAction::use, {{"a", holds({kTextA, kTextB})}, {"b", silent}}, "they have: b"},
      {KeyAction::use, {{"a", holds({})}}, "they have: a"},
      {KeyAction::remove, {{"a", holds({kTextA, kTextB})}, {"b", holds({kTextA})}}, nullptr},
      {KeyAction::remove, {{"a", holds({kTextA})}, {"b", holds({kTextB, kTextA})}}, "send: b"},
      {KeyAction::remove, {{"a", holds({kTextA})}, {"b", silent}}, "they have: b"},
  };
  for (const Row& row : rows) {
    const auto error = unsafe_key_change({row.action, kKeyB}, row.answers);
    ASSERT_EQ(error.has_value(), row.named != nullptr) << name_of(row.action);
    if (!error) continue;
    EXPECT_EQ(error->code, Errc::wrong_state);
    EXPECT_NE(error->cause.find(row.named), std::string::npos) << error->cause;
    EXPECT_NE(error->cure.find("force it"), std::string::npos);
  }
}

class KeyRoundsTest : public tests::ComponentFixture {
 protected:
  KeyRoundsTest() {
    config.swim.gossip_interval = milliseconds(200);
    hold({kKeyA});
  }
  void hold(const std::vector<Bytes>& held) {
    envelope.keyring = {};
    for (const auto& key : held) envelope.keyring.add(key);
  }
  void command(KeyAction action, const Bytes& key = {}, bool force = false) {
    auto now_context = context();
    key_rounds.on_command(now_context, {CommandId{7}, action, key, force});
  }
  // The query that was told last, by gossip or directly.
  wire::Query query() {
    std::vector<ByteView> views;
    rumors->fill(broadcast::Audience::all, 1000, 1u << 20, 2, 255, views);
    EXPECT_FALSE(views.empty());
    if (views.empty()) return {};
    kept_ = to_bytes(views.front());
    const auto user = std::get<wire::User>(*wire::decode_datagram_message(kept_));
    return std::get<wire::Query>(*wire::decode_serf(user.payload));
  }
  void answer(std::string_view from_name, const wire::Query& to, const wire::KeyResponse& response,
              bool sealed = true) {
    Bytes payload;
    base::ByteWriter writer(payload);
    wire::encode(writer, response);
    component::Origin origin = from(tests::ip(2));
    origin.sealed = sealed;
    auto now_context = context();
    key_rounds.on_message(now_context, origin, {to.time, to.id, from_name, 0, payload});
  }
  void dies(std::string_view name, std::string_view accuser) {
    const auto outcome = submit(table::DeadClaim{name, {1}, accuser});
    auto now_context = context();
    key_rounds.on_outcome(now_context, outcome);
  }
  // It said so, and does not answer any more.
  void restarts(std::string_view name) {
    table::Claim excuse{table::ExcuseClaim{name, {1}}, {}};
    excuse.evidence.source = Evidence::Source::restarts;
    EXPECT_TRUE(table->apply(now(), excuse).accepted());
    submit(table::SuspectClaim{name, {1}, "self"});
  }
  // The names in the notices that name members as left out.
  std::vector<std::string> left_out() const {
    std::vector<std::string> names;
    for (const auto& item : out->items()) {
      const auto* notice = std::get_if<Notice>(&item);
      const auto* named = notice == nullptr ? nullptr : notice->as<MembersLeftOut>();
      if (named == nullptr) continue;
      for (const LeftOutMember& member : named->members) names.push_back(member.name);
    }
    return names;
  }
  void pass(Duration duration) {
    steady += duration;
    auto now_context = context();
    key_rounds.on_time(now_context);
  }
  wire::KeyResponse done() const { return {true, "", {}, {}}; }
  wire::KeyResponse list(std::vector<std::string> held) const {
    const std::string primary = held.front();
    return {true, "", std::move(held), primary};
  }
  wire::KeyResponse list(std::vector<std::string> held, wire::KeyStanding standing) const {
    wire::KeyResponse response = list(std::move(held));
    response.standing = std::move(standing);
    return response;
  }
  // Notices only, without the word in front of each.
  std::vector<std::string> notices() {
    std::vector<std::string> lines;
    for (const auto& line : sent()) {
      if (line.starts_with("notify ")) lines.push_back(line.substr(7));
    }
    return lines;
  }

  wire::Envelope envelope;
  services::Queries queries{LamportTime{1}, base::Rng(3)};
  Keys keys{envelope, queries};
  KeyRounds key_rounds{base::Rng(2), queries, keys};
  Bytes kept_;
};

TEST_F(KeyRoundsTest, install_asks_everybody_and_ends_with_the_last_answer) {
  add(2);
  add(3);
  command(KeyAction::install, kKeyB);
  EXPECT_EQ(envelope.keyring.keys().size(), 2u) << "we ourselves first";
  const auto asked = query();
  EXPECT_EQ(asked.name, "_serf_install-key");
  EXPECT_EQ(asked.source_node, "self");
  EXPECT_EQ(asked.flags, 0u);
  EXPECT_EQ(asked.timeout_ns, 3'200'000'000);
  EXPECT_EQ(to_bytes(wire::decode_key_request(asked.payload)->key), kKeyB);
  answer("n2", asked, done());
  answer("n2", asked, {false, "twice", {}, {}});
  EXPECT_EQ(notices(), std::vector<std::string>{"keys changed: install asked by self held=2"}) << "n3 is missing";
  answer("n3", asked, done());
  EXPECT_EQ(notices(), (std::vector<std::string>{"key answer of n2: done", "key answer of n3: done",
                                                 "key answer of self: done", "command 7 done value=3"}));
  EXPECT_EQ(key_rounds.next_deadline(), kNever);
}

TEST_F(KeyRoundsTest, a_failure_is_told_with_its_member_and_message) {
  add(2);
  command(KeyAction::install, kKeyB);
  answer("n2", query(), {false, "disk full", {}, {}});
  const auto lines = notices();
  ASSERT_EQ(lines.size(), 4u);
  EXPECT_EQ(lines[1], "key answer of n2: failed (disk full)");
  EXPECT_EQ(lines[3], "command 7 failed refused: 1 of 2 members failed: n2");
}

TEST_F(KeyRoundsTest, a_member_that_stays_silent_is_asked_again_directly_and_then_named) {
  add(2);
  add(3);
  command(KeyAction::install, kKeyB);
  answer("n2", query(), done());
  sent();
  for (int again = 0; again < 2; ++again) {
    pass(key_rounds.next_deadline() - steady);
    const auto lines = sent();
    ASSERT_EQ(lines.size(), 1u);
    EXPECT_TRUE(lines[0].starts_with("10.0.0.3:7946 user query _serf_install-key")) << lines[0];
  }
  pass(key_rounds.next_deadline() - steady);
  const auto lines = notices();
  ASSERT_EQ(lines.size(), 4u);
  EXPECT_EQ(lines[1], "key answer of n3: silent (no answer came)");
  EXPECT_EQ(lines[3], "command 7 failed timed_out: 1 of 3 members did not answer: n3");
}

TEST_F(KeyRoundsTest, a_member_that_fails_during_the_check_stops_the_change_and_one_that_leaves_is_named) {
  hold({kKeyA, kKeyB});
  add(2);
  add(3);
  command(KeyAction::use, kKeyB);
  dies("n2", "n2");
  dies("n3", "self");
  EXPECT_THAT(notices().back(), testing::EndsWith("which keys they have: n3 (it has failed)"));
  EXPECT_EQ(envelope.keyring.keys().front(), kKeyA);
  command(KeyAction::use, kKeyB, true);
  EXPECT_THAT(left_out(), testing::IsSupersetOf({"n2", "n3"}));
  EXPECT_EQ(notices().back(), "command 7 done value=1");
}

TEST_F(KeyRoundsTest, a_member_that_fails_after_the_check_is_not_waited_for) {
  hold({kKeyA, kKeyB});
  add(2);
  command(KeyAction::use, kKeyB);
  answer("n2", query(), list({kTextA, kTextB}));
  dies("n2", "self");
  EXPECT_EQ(notices().back(), "command 7 done value=1");
}

TEST_F(KeyRoundsTest, a_member_that_returns_during_the_check_is_checked_too) {
  hold({kKeyA, kKeyB});
  add(2);
  command(KeyAction::use, kKeyB);
  add(3);
  answer("n2", query(), list({kTextA, kTextB}));
  rumors->clear();
  pass(key_rounds.next_deadline() - steady);
  const auto again = query();
  answer("n2", again, list({kTextA, kTextB}));
  answer("n3", again, list({kTextA}));
  EXPECT_THAT(notices().back(), HasSubstr("could not read the others: n3"));
  EXPECT_EQ(envelope.keyring.keys().front(), kKeyA);
}

TEST_F(KeyRoundsTest, a_member_that_joins_during_the_change_is_named) {
  hold({kKeyA, kKeyB});
  add(2);
  command(KeyAction::use, kKeyB);
  const auto look = query();
  rumors->clear();
  answer("n2", look, list({kTextA, kTextB}));
  add(3);
  answer("n2", query(), done());
  EXPECT_THAT(notices().back(), HasSubstr("did not answer: n3 (it joined during the change)"));
}

TEST_F(KeyRoundsTest, members_that_only_others_know_count_too) {
  hold({kKeyB, kKeyA});
  add(2);
  command(KeyAction::remove, kKeyA);
  answer("n2", query(), list({kTextB, kTextA}, {.known = 3, .down = {"n9"}}));
  EXPECT_THAT(notices().back(), HasSubstr("n9 (it is down, and known only to n2)"));
  command(KeyAction::remove, kKeyA);
  while (key_rounds.next_deadline() != kNever) {
    answer("n2", query(), list({kTextB, kTextA}, {.known = 500}));
    rumors->clear();
    if (key_rounds.next_deadline() != kNever) pass(seconds(20));
  }
  EXPECT_THAT(notices().back(), HasSubstr("n2 (it knows more members than this node)"));
  EXPECT_EQ(envelope.keyring.keys().size(), 2u);
}

TEST_F(KeyRoundsTest, a_forced_change_still_asks_a_member_that_knows_too_many_to_name) {
  hold({kKeyB, kKeyA});
  add(2);
  command(KeyAction::remove, kKeyA, true);
  const auto look = query();
  rumors->clear();
  answer("n2", look, list({kTextB, kTextA}, {.known = 500}));
  EXPECT_THAT(left_out(), testing::Contains("n2"));
  const auto removal = query();
  EXPECT_EQ(removal.name, key_query_name(KeyAction::remove));
  answer("n2", removal, done());
  EXPECT_THAT(notices(), testing::Contains(HasSubstr("key answer of n2: done")));
}

TEST_F(KeyRoundsTest, a_restarting_member_is_waited_for_and_then_named) {
  hold({kKeyA, kKeyB});
  add(2);
  restarts("n2");
  const Time began = steady;
  command(KeyAction::use, kKeyB);
  while (key_rounds.next_deadline() != kNever) pass(key_rounds.next_deadline() - steady);
  EXPECT_GE(steady - began, kKeyPatience);
  EXPECT_THAT(notices().back(), HasSubstr("which keys they have: n2 (it restarts)"));
  EXPECT_EQ(envelope.keyring.keys().front(), kKeyA);
}

TEST_F(KeyRoundsTest, a_query_that_a_member_finds_too_old_is_repeated_with_a_later_time) {
  add(2);
  command(KeyAction::install, kKeyB);
  answer("n2", query(), {false, "it is outdated: ask again", {}, {}, wire::KeyStanding{{40}}});
  rumors->clear();
  pass(seconds(1));
  const auto again = query();
  EXPECT_GE(again.time.value, 40u);
  answer("n2", again, done());
  EXPECT_EQ(notices().back(), "command 7 done value=2");
}

TEST_F(KeyRoundsTest, a_late_answer_to_an_earlier_attempt_counts) {
  add(2);
  command(KeyAction::install, kKeyB);
  const auto first = query();
  pass(seconds(4));
  answer("n2", first, done());
  EXPECT_EQ(notices().back(), "command 7 done value=2");
}

TEST_F(KeyRoundsTest, use_checks_first_and_changes_this_node_before_the_others) {
  hold({kKeyA, kKeyB});
  add(2);
  command(KeyAction::use, kKeyB);
  const auto look = query();
  EXPECT_EQ(look.name, "_serf_list-keys");
  rumors->clear();
  answer("n2", look, list({kTextA, kTextB}));
  const auto asked = query();
  EXPECT_EQ(asked.name, "_serf_use-key");
  EXPECT_EQ(envelope.keyring.keys().front(), kKeyB) << "a later check finds it here, even after a crash";
  answer("n2", look, done());
  EXPECT_NE(key_rounds.next_deadline(), kNever) << "an answer to the check is none to the change";
  answer("n2", asked, done());
  EXPECT_EQ(notices().back(), "command 7 done value=2");
}

TEST_F(KeyRoundsTest, an_unsafe_step_asks_nobody_for_the_change) {
  hold({kKeyA, kKeyB});
  add(2);
  command(KeyAction::use, kKeyB);
  const auto look = query();
  rumors->clear();
  answer("n2", look, list({kTextA}));
  const auto lines = notices();
  ASSERT_EQ(lines.size(), 1u) << "no KeyAnswer: nobody was asked";
  EXPECT_TRUE(lines[0].starts_with("command 7 failed wrong_state: ")) << lines[0];
  EXPECT_TRUE(rumors->empty());
  EXPECT_EQ(envelope.keyring.keys().front(), kKeyA);
  command(KeyAction::use, kKeyB, true);
  const auto forced = query();
  rumors->clear();
  answer("n2", forced, list({kTextA}));
  EXPECT_EQ(query().name, "_serf_use-key");
  EXPECT_THAT(left_out(), testing::Contains("n2"));
  EXPECT_EQ(envelope.keyring.keys().front(), kKeyA) << "n2 could not read the query otherwise";
}

TEST_F(KeyRoundsTest, list_tells_the_primary_key_first) {
  add(2);
  command(KeyAction::list);
  wire::KeyResponse response = list({kTextB, kTextA});
  response.primary = kTextA;
  answer("n2", query(), response);
  std::vector<std::string> first;
  for (const auto& item : out->items()) {
    const auto* notice = std::get_if<Notice>(&item);
    const auto* told = notice == nullptr ? nullptr : std::get_if<KeyAnswer>(&notice->body);
    if (told != nullptr) first.push_back(told->keys.front());
  }
  EXPECT_EQ(first, (std::vector<std::string>{kTextA, kTextA}));
  for (const auto& line : sent())
    EXPECT_EQ(line.find(kTextA.substr(0, 8)), std::string::npos) << "a secret in " << line;
}

TEST_F(KeyRoundsTest, answers_of_strangers_and_in_plaintext_do_not_count) {
  add(2);
  command(KeyAction::install, kKeyB);
  const auto asked = query();
  sent();
  answer("n9", asked, done());
  answer("self", asked, done());
  answer("n2", asked, done(), false);
  wire::Query other = asked;
  other.id ^= 1;
  answer("n2", other, done());
  EXPECT_TRUE(sent().empty());
  EXPECT_EQ(counters[Count::dropped_unexpected], 4u);
}

TEST_F(KeyRoundsTest, alone_it_is_done_at_once) {
  command(KeyAction::install, kKeyB);
  EXPECT_EQ(notices().back(), "command 7 done value=1");
  command(KeyAction::use, kKeyB);
  EXPECT_EQ(notices().back(), "command 7 done value=1");
  command(KeyAction::remove, kKeyA);
  EXPECT_EQ(notices().back(), "command 7 done value=1");
  EXPECT_EQ(envelope.keyring.keys(), std::vector<Bytes>{kKeyB});
}

TEST_F(KeyRoundsTest, what_fails_here_is_asked_of_nobody) {
  config.crypto.save_keys = true;
  add(2);
  command(KeyAction::install, kKeyB);
  EXPECT_TRUE(rumors->empty()) << "our own disk comes first";
  sent();
  auto now_context = context();
  keys.on_reply(now_context, CallId{1}, "disk full");
  key_rounds.on_own_keys(now_context);
  const auto lines = notices();
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_EQ(lines[0], "key answer of n2: silent (not asked, because it failed here)");
  EXPECT_EQ(lines[1], "key answer of self: failed (the keyring cannot be saved: disk full)");
  EXPECT_TRUE(rumors->empty());
}

TEST_F(KeyRoundsTest, a_disk_that_never_answers_does_not_hold_the_command_for_ever) {
  config.crypto.save_keys = true;
  command(KeyAction::install, kKeyB);
  sent();
  pass(seconds(31));
  EXPECT_EQ(notices().back(), "command 7 failed refused: 1 of 1 members failed: self");
  command(KeyAction::list);
  EXPECT_EQ(notices().back(), "command 7 done value=1");
  auto now_context = context();
  keys.on_reply(now_context, CallId{1}, "");
  key_rounds.on_own_keys(now_context);
  EXPECT_EQ(notices(), std::vector<std::string>{"keys changed: install asked by self held=2"}) << "nothing else";
}

TEST_F(KeyRoundsTest, wrong_commands_are_refused_and_nobody_is_asked) {
  add(2);
  const auto refused = [&](KeyAction action, const Bytes& key, const char* cause) {
    command(action, key, true);
    const auto lines = notices();
    ASSERT_EQ(lines.size(), 1u) << cause;
    EXPECT_NE(lines[0].find(cause), std::string::npos) << lines[0];
    EXPECT_TRUE(rumors->empty());
  };
  refused(KeyAction::install, Bytes(5), "5 bytes");
  refused(KeyAction::use, {}, "0 bytes");
  refused(KeyAction::list, kKeyA, "given to list");
  refused(KeyAction::use, kKeyB, "not in the keyring");
  refused(KeyAction::remove, kKeyA, "primary");
  envelope.verify_outgoing = false;
  refused(KeyAction::list, {}, "plaintext");
  envelope.verify_outgoing = true;
  hold({});
  refused(KeyAction::install, kKeyA, "not enabled");
}

TEST_F(KeyRoundsTest, one_command_at_a_time) {
  add(2);
  command(KeyAction::install, kKeyB);
  sent();
  command(KeyAction::list);
  EXPECT_EQ(notices(),
            std::vector<std::string>{"command 7 failed wrong_state: another key command is running (install)"});
}

TEST_F(KeyRoundsTest, our_own_query_is_not_told_on_when_it_comes_back) {
  add(2);
  command(KeyAction::install, kKeyB);
  const auto asked = query();
  rumors->clear();
  component::Origin origin = from(tests::ip(2));
  origin.verbatim = as_bytes("verbatim");
  auto now_context = context();
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, asked);
  queries.on_message(now_context, origin, wire::HearsayType::serf_query, message);
  EXPECT_TRUE(rumors->empty());
}

}  // namespace
}  // namespace hearsay::serf
