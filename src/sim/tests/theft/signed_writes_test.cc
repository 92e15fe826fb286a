// Members with limited roles pass on each other's writes, while no member is up that may write every key.
#include <gtest/gtest.h>

#include "hearsay/hand_over.h"
#include "hearsay/kv.h"
#include "hearsay/readiness.h"
#include "sim/forgery/stream_forger.h"
#include "sim/forgery/thief.h"
#include "sim/tests/theft/identity_cluster.h"

namespace hearsay::signed_writes_test {

using namespace std::chrono_literals;
using sim::Place;

constexpr Place kFull = 0, kWriter = 1, kRelay = 2, kLate = 3;
constexpr Duration kForgetAfter = 10min;

// n0 is the admitter, and n1 may write the keys that begin with "app/". n2 and n3 may write none of them.
class SignedWrites : public sim::IdentityCluster {
 protected:
  void SetUp() override {
    settings.serf.forget_after = kForgetAfter;
    found();
    add(ask(kFull, Invite{"n1", {"app", {"kv:app/*"}}}).text);
    for (const char* name : {"n2", "n3"}) add(ask(kFull, Invite{name, reader}).text);
    cluster.run_for(10s);
    ASSERT_EQ(cluster.node(kLate).members().size(), 4u);
  }

  void provide(Place place, Resources& resources) override {
    if (place == kWriter) resources.aead = &forger;
  }

  // n3 returns without any entries, and finds only n2.
  void leave_only_the_relay() {
    cluster.run_for(30s);
    for (const Place place : {kFull, kWriter, kLate}) cluster.crash(place);
    cluster.restart(kLate, Incarnation{100});
    cluster.run_for(60s);
  }
  std::string value_at(Place place, const std::string& key) {
    const auto entry = cluster.node(place).read(ReadKv{key});
    return entry ? entry->value : "(none)";
  }
  bool is_proven_at(Place place, const std::string& key) {
    return cluster.node(place).read(ReadKvHistory{key}).at(0).is_proven;
  }
  std::uint64_t entries_at(Place place) { return cluster.node(place).info().of<KvFigures>().entries; }

  sim::ToyAead aead;
  sim::StreamForger forger{aead};
  const MemberRole reader{"reader", {"kv:nothing"}};
  const std::string large = std::string(5000, 'x');  // no rumor carries it
};

TEST_P(SignedWrites, a_limited_member_passes_on_writes_of_any_size) {
  ask(kWriter, WriteKv{{"app/small", "1"}});
  ask(kWriter, WriteKv{{"app/large", large}});
  ask(kFull, WriteKv{std::vector<KvChange>{{"a", "1"}, {"b", "1"}, {"c", "1"}}});
  ask(kFull, WriteKv{{"b", "2"}});
  leave_only_the_relay();
  EXPECT_EQ(value_at(kLate, "app/large"), large);
  EXPECT_EQ(value_at(kLate, "app/small") + value_at(kLate, "a") + value_at(kLate, "b") + value_at(kLate, "c"),
            "1121");
  for (const char* key : {"app/small", "app/large", "a", "b"}) EXPECT_TRUE(is_proven_at(kLate, key)) << key;
  EXPECT_EQ(warnings[kLate].find("refuses"), std::string::npos) << warnings[kLate];
}

TEST_P(SignedWrites, many_writes_come_in_pieces) {
  for (int number = 0; number < 700; ++number)
    attempt(kWriter, WriteKv{{"app/" + std::to_string(number), "1"}}, 20ms);
  leave_only_the_relay();
  EXPECT_EQ(entries_at(kLate), 700u);
}

TEST_P(SignedWrites, a_member_that_never_had_the_value_passes_on_its_deletion_and_its_expiry) {
  ask(kFull, WriteKv{std::vector<KvChange>{{"deleted", "1"}, {"expired", "1"}}});
  cluster.run_for(10s);
  cut_off(kLate);
  cluster.crash(kRelay);
  ask(kFull, WriteKv{{"deleted", std::nullopt}});
  ask(kFull, WriteKv{{"expired", "2", 5s}});
  cluster.run_for(120s);
  cluster.restart(kRelay, Incarnation{100});
  cluster.run_for(60s);
  ASSERT_EQ(value_at(kLate, "deleted") + value_at(kLate, "expired"), "11");
  for (const Place place : {kFull, kWriter}) cluster.crash(place);
  cluster.network().heal();
  cluster.run_for(180s);
  EXPECT_EQ(entries_at(kLate) + entries_at(kRelay), 0u);
}

TEST_P(SignedWrites, a_limited_member_can_prove_a_deletion_after_its_age) {
  ask(kWriter, WriteKv{{"app/a", "1"}});
  cluster.run_for(10s);
  cut_off(kFull);
  ask(kWriter, WriteKv{{"app/a", std::nullopt}});
  cluster.run_for(10s);
  cluster.crash(kWriter);
  for (const Place place : {kFull, kRelay, kLate}) cluster.pause(place);
  cluster.run_for(settings.kv.tombstone_age + 1h);
  for (const Place place : {kFull, kRelay, kLate}) cluster.resume(place);
  cluster.run_for(10s);
  ASSERT_EQ(value_at(kFull, "app/a"), "1");
  cluster.network().heal();
  cluster.run_for(300s);
  EXPECT_EQ(value_at(kFull, "app/a"), "(none)");
}

TEST_P(SignedWrites, what_was_permitted_stays_valid_after_a_narrower_role) {
  ask(kWriter, WriteKv{{"app/a", large}});
  cluster.run_for(10s);
  ask(kFull, Certify{"n1", reader});
  leave_only_the_relay();
  EXPECT_EQ(value_at(kLate, "app/a"), large);
}

TEST_P(SignedWrites, what_was_permitted_stays_valid_after_a_revocation) {
  ask(kWriter, WriteKv{{"app/a", large}});
  cluster.run_for(10s);
  ask(kFull, Revoke{"n1"});
  leave_only_the_relay();
  EXPECT_EQ(value_at(kLate, "app/a"), large);
  EXPECT_TRUE(is_proven_at(kLate, "app/a"));
}

TEST_P(SignedWrites, a_full_writer_countersigns_what_a_stolen_key_had_written) {
  ask(kWriter, WriteKv{{"app/a", large}});
  cluster.run_for(10s);
  ask(kFull, Revoke{"n1", {}, true});
  leave_only_the_relay();
  EXPECT_EQ(value_at(kLate, "app/a"), large);
  EXPECT_FALSE(is_proven_at(kLate, "app/a"));
}

TEST_P(SignedWrites, writes_that_were_acknowledged_just_before_a_narrower_role_reach_all) {
  for (const char* key : {"app/a", "app/b", "app/c"})
    cluster.command(kWriter, Ask(CommandId{}, WriteKv{{key, key[4] == 'c' ? large : "1"}}));
  ask(kFull, Certify{"n1", reader});
  cluster.run_for(60s);
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(entries_at(place), 3u);
}

TEST_P(SignedWrites, the_refusal_of_a_write_names_the_key_that_is_forbidden) {
  cut_off(kWriter);
  ask(kWriter, WriteKv{std::vector<KvChange>{{"app/a", "1"}, {"app/b", "1"}}});
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/a"}}});
  cluster.network().heal();
  cluster.run_for(60s);
  EXPECT_TRUE(ask(kFull, RepairKv{"n1"})
                  .first_unproven.starts_with(
                      "n1 has a write of app/b by n1 that this member refuses, with the other keys"));
}

TEST_P(SignedWrites, a_narrowed_member_cannot_bring_a_write_that_nobody_has_seen_and_that_is_said) {
  ask(kWriter, WriteKv{{"app/a", "before"}});
  cluster.run_for(10s);
  cut_off(kWriter);
  ask(kFull, Certify{"n1", reader});
  cluster.run_for(10s);
  ask(kWriter, WriteKv{{"app/a", "after"}});
  cluster.network().heal();
  cluster.run_for(300s);
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(value_at(place, "app/a"), "before");
  EXPECT_NE((warnings[kFull] + warnings[kRelay] + warnings[kLate])
                .find("n1 has a write of app/a by n1 that this member refuses: its writer has lost the permission"),
            std::string::npos);
  EXPECT_EQ(ask(kFull, RepairKv{"n1"}).unproven, 1u);
}

TEST_P(SignedWrites, a_narrowed_member_brings_its_earlier_writes_when_all_other_copies_are_lost) {
  for (int number = 0; number < 200; ++number)
    attempt(kWriter, WriteKv{{"app/" + std::to_string(number), "1"}}, 20ms);
  ask(kWriter, WriteKv{std::vector<KvChange>{{"app/forbidden", large}, {"app/permitted", "1"}}});
  cluster.run_for(10s);
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/permitted"}}});
  cluster.run_for(5s);
  EXPECT_TRUE(is_proven_at(kRelay, "app/forbidden"));
  for (const Place place : {kFull, kRelay, kLate}) cluster.crash(place);
  for (const Place place : {kFull, kRelay, kLate}) cluster.restart(place, Incarnation{100});
  cluster.run_for(60s);
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(entries_at(place), 202u);
}

// Its word about its own writes waits for a while, and that must not be noticed.
TEST_P(SignedWrites, a_narrowed_member_still_gets_its_writes_confirmed_and_is_believed_again_after_the_wait) {
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/b"}}});
  cluster.run_for(10s);
  cut_off(kLate);
  const KvVersion replaced = ask(kWriter, WriteKv{{"app/b", large}});
  ask(kWriter, WriteKv{{"app/b", std::nullopt}});
  cluster.network().heal();
  cluster.run_for(30s);
  EXPECT_EQ(answer_in<FindKvHolders>(attempt(kWriter, FindKvHolders{replaced}, 10s).answer).answered, 4u);
  EXPECT_FALSE(attempt(kWriter, HandOverWrites{}, 10s).error);

  const auto knows_its_writes = [this](Place place) {
    return cluster.node(place).info().of<KvFigures>().past_writers > 0;
  };
  EXPECT_FALSE(knows_its_writes(kFull));
  cluster.run_for(kForgetAfter + 2min);
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_TRUE(knows_its_writes(place));
}

TEST_P(SignedWrites, a_narrowed_member_is_believed_again_once_the_missing_member_is_revoked) {
  cluster.crash(kLate);
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/b"}}});
  cluster.run_for(10s);
  ask(kWriter, WriteKv{{"app/b", "1"}});
  ask(kWriter, WriteKv{{"app/b", std::nullopt}});
  cluster.run_for(2 * kForgetAfter);
  EXPECT_EQ(cluster.node(kFull).info().of<KvFigures>().past_writers, 0u);
  ask(kFull, Revoke{"n3"});
  cluster.run_for(3min);
  EXPECT_GT(cluster.node(kFull).info().of<KvFigures>().past_writers, 0u);
}

TEST_P(SignedWrites, nobody_waits_for_a_member_that_has_left_even_after_a_restart) {
  cluster.command(kLate, Leave{CommandId{}});
  cluster.run_for(10s);
  for (const Place place : {kFull, kWriter, kRelay, kLate}) cluster.crash(place);
  for (const Place place : {kFull, kWriter, kRelay}) cluster.restart(place, Incarnation{100});
  cluster.run_for(60s);
  ASSERT_FALSE(cluster.node(kFull).member("n3"));
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/b"}}});
  cluster.run_for(10s);
  ask(kWriter, WriteKv{{"app/b", "1"}});
  ask(kWriter, WriteKv{{"app/b", std::nullopt}});
  cluster.run_for(kForgetAfter + 3min);
  EXPECT_GT(cluster.node(kFull).info().of<KvFigures>().past_writers, 0u);
}

// n1 has written "app/a", and may now write only "app/b". A thief controls it.
class NarrowedThief : public SignedWrites {
 protected:
  void SetUp() override {
    SignedWrites::SetUp();
    ask(kWriter, WriteKv{{"app/a", "1"}});
    cluster.run_for(10s);
    ask(kFull, Certify{"n1", narrower});
    cluster.run_for(10s);
    thief.emplace(crypto, aead, nonces, *files[kWriter]);
  }

  // The admitter returns without any entries, and finds only the thief. All would believe it about a deletion.
  // `wiped` also return without entries, and `away` stay cut off meanwhile.
  void deceive_the_admitter(sim::StreamForger::Lie lie, const std::vector<Place>& wiped = {kFull},
                            const std::vector<Place>& away = {kRelay, kLate}, Duration lasts = 60s) {
    cluster.on_stream_write = [this, lie](Place from, Place, Bytes& bytes) {
      if (from == kWriter) forger.rewrite(bytes, lie);
    };
    for (const Place place : wiped) cluster.crash(place);
    for (const Place place : away) cut_off(place);
    for (const Place place : wiped) cluster.restart(place, Incarnation{100});
    cluster.run_for(lasts);
    EXPECT_EQ(value_at(kFull, "app/a"), "(none)");
    EXPECT_FALSE(cluster.node(kFull).read(ReadKvHistory{"app/b"}).empty()) << "it has heard nothing of the thief";
    cluster.network().heal();
    if (lasts > kForgetAfter) cluster.command(kRelay, Join{CommandId{}, {to_string(sim::address_of(kFull))}});
    cluster.run_for(300s);
  }

  const MemberRole narrower{"narrower", {"kv:app/b"}};
  sim::SeededNonces nonces{base::Rng(1)};
  std::optional<sim::Thief> thief;
};

TEST_P(NarrowedThief, it_cannot_delete_its_earlier_write_by_keeping_it_back) {
  ask(kWriter, WriteKv{{"app/b", "1"}});
  deceive_the_admitter([this](const wire::StreamMessage& message) {
    return thief->comparison_with_lies(message, "n1", narrower, {}, {});
  });
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(value_at(place, "app/a"), "1");
}

TEST_P(NarrowedThief, two_members_that_lack_its_earlier_write_do_not_vouch_for_each_other) {
  ask(kWriter, WriteKv{{"app/b", "1"}});
  const auto lie = [this](const wire::StreamMessage& message) {
    return thief->comparison_with_lies(message, "n1", narrower, {}, {});
  };
  deceive_the_admitter(lie, {kFull, kLate}, {kRelay});
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(value_at(place, "app/a"), "1");
}

TEST_P(NarrowedThief, it_cannot_delete_a_write_whose_only_holder_was_forgotten) {
  ask(kWriter, WriteKv{{"app/b", "1"}});
  const auto lie = [this](const wire::StreamMessage& message) {
    return thief->comparison_with_lies(message, "n1", narrower, {}, {});
  };
  deceive_the_admitter(lie, {kFull, kLate}, {kRelay}, 3 * kForgetAfter);
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(value_at(place, "app/a"), "1");
}

TEST_P(NarrowedThief, it_cannot_delete_its_earlier_write_by_giving_its_version_to_another) {
  deceive_the_admitter(
      [this](const wire::StreamMessage& message) { return thief->comparison_with_key(message, "app/a", "app/b"); });
  for (const Place place : {kFull, kRelay, kLate}) EXPECT_EQ(value_at(place, "app/a"), "1");
}

TEST_P(SignedWrites, a_hand_over_that_fails_names_only_the_keys_that_were_refused) {
  cut_off(kWriter);
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/permitted"}}});
  cluster.run_for(10s);
  ASSERT_TRUE(attempt(kWriter, WriteKv{{"app/refused", large}}, 5s).answer.has_value());
  cluster.network().heal();
  cluster.run_for(120s);
  ask(kWriter, WriteKv{{"app/permitted", "1"}});
  cluster.run_for(10s);
  const Error error = attempt(kWriter, HandOverWrites{}, 20s).error.value_or(Error{});
  EXPECT_TRUE(error.cause.ends_with("such as app/refused")) << error.cause;
  EXPECT_TRUE(error.cure.starts_with("its role narrower may not write app/refused")) << error.cure;

  // The operator follows the advice.
  ask(kFull, WriteKv{{"app/refused", "1"}});
  ask(kFull, WriteKv{{"app/refused", std::nullopt}});
  cluster.run_for(60s);
  EXPECT_EQ(value_at(kWriter, "app/refused"), "(none)");
  EXPECT_TRUE(attempt(kWriter, HandOverWrites{}, 20s).answer.has_value());
}

TEST_P(SignedWrites, a_hand_over_that_fails_says_why_records_of_rollouts_were_refused) {
  cut_off(kWriter);
  ask(kFull, Certify{"n1", {"narrower", {"kv:app/permitted"}}});
  cluster.run_for(10s);
  ASSERT_TRUE(attempt(kWriter, WriteKv{{"_rollouts/app///orders/1", "attempt 1"}}, 5s).answer.has_value());
  cluster.network().heal();
  cluster.run_for(120s);
  const Error error = attempt(kWriter, HandOverWrites{}, 20s).error.value_or(Error{});
  EXPECT_TRUE(error.cure.starts_with("its role narrower may no longer write them; see")) << error.cure;
}

TEST_P(SignedWrites, a_revoked_member_says_why_nobody_confirms_its_writes) {
  cut_off(kWriter);
  ASSERT_TRUE(attempt(kWriter, WriteKv{{"app/a", "1"}}, 5s).answer.has_value());
  ask(kFull, Revoke{"n1"});
  cluster.network().heal();
  cluster.run_for(60s);
  const std::string cure = attempt(kWriter, HandOverWrites{}, 20s).error.value_or(Error{}).cure;
  EXPECT_TRUE(cure.starts_with("this member is revoked")) << cure;
}

TEST_P(SignedWrites, a_member_is_not_complete_before_its_invitation_is_accepted) {
  const std::string invitation = ask(kFull, Invite{"n4"}).text;
  cluster.crash(kFull);
  settings.contact.seeds.clear();
  const Place newcomer = add(invitation);
  attempt(newcomer, AwaitReady{}, 10s);
  EXPECT_EQ(cluster.node(newcomer).read(ReadCopyState{}), CopyState::no_peer);
}

TEST_P(SignedWrites, a_limited_member_hands_over_to_a_limited_one) {
  cut_off(kRelay);
  ask(kFull, WriteKv{{"other", "1"}});
  ask(kFull, WriteKv{{"other", "2"}});  // so n2 cannot come to know the first write
  cluster.run_for(20s);
  for (const Place place : {kFull, kLate}) cluster.crash(place);
  cluster.network().heal();
  cluster.run_for(120s);
  ask(kWriter, WriteKv{{"app/a", large}});
  const CommandDone& done = attempt(kWriter, HandOverWrites{}, 6s);
  EXPECT_TRUE(done.answer.has_value()) << (done.error ? describe(*done.error) : "no end");
  EXPECT_EQ(value_at(kRelay, "app/a"), large);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SignedWrites, testing::Values(1, 2, 3));
INSTANTIATE_TEST_SUITE_P(Seeds, NarrowedThief, testing::Values(1, 2, 3));

}  // namespace hearsay::signed_writes_test
