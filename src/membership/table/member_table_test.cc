#include "membership/table/member_table.h"

#include <gtest/gtest.h>

#include <memory>

#include "base/check.h"

namespace hearsay::table {
namespace {

using Kind = Outcome::Kind;
using What = MemberChange::What;
using std::chrono::seconds;

constexpr Versions kVsn{1, 5, 2, 2, 5, 5};
constexpr std::uint8_t kHere[] = {10, 0, 0, 1};
constexpr std::uint8_t kThere[] = {10, 0, 0, 2};
constexpr std::uint8_t kHereAs16[] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, 1};

// A table of "self" with short ways to make claims about "n1".
class MemberTableTest : public testing::Test {
 protected:
  MemberTableTest() {
    config.name = "self";
    config.limits.members_max = 5;
    table = std::make_unique<MemberTable>(interner, config, kVsn);
    Claim claim{alive("self", 1), {}};
    claim.kind = Claim::Kind::own;
    EXPECT_TRUE(apply(claim).accepted());
  }
  ~MemberTableTest() override {
    table.reset();
    EXPECT_EQ(interner.records(), 0u) << "the table leaks records";
  }

  static AliveClaim alive(std::string_view name, std::uint32_t incarnation, ByteView addr = kHere) {
    return {name, {incarnation}, addr, 7946, as_bytes("meta"), kVsn};
  }
  static SuspectClaim suspect(std::string_view name, std::uint32_t incarnation, std::string_view from) {
    return {name, {incarnation}, from};
  }
  static DeadClaim dead(std::string_view name, std::uint32_t incarnation, std::string_view from = "other") {
    return {name, {incarnation}, from};
  }
  Outcome apply(const Claim& claim) { return table->apply({now, {}}, claim); }
  template <class Body>
  Outcome say(const Body& body) {
    return apply(Claim{body, {}});
  }
  template <class Body>
  Outcome say_of_ourselves(const Body& body) {
    return apply(Claim{body, {}, Claim::Kind::own});
  }
  Status status(std::string_view name) const { return status_of(table->row(table->find(name))); }
  std::uint32_t incarnation(std::string_view name) const { return table->row(table->find(name)).incarnation; }

  // Everything that people see, and everything that decides which claim wins.
  std::string snapshot() const {
    std::string all = std::to_string(table->version()) + " up=" + std::to_string(table->up());
    for (const MemberId id : table->order()) {
      const Row& row = table->row(id);
      all += "\n" + std::string(table->name(id)) + " " + to_string(table->address(id)) + " " +
             name_of(row.verdict) + " " + name_of(status_of(row)) + " " + std::to_string(row.incarnation) + " " +
             std::to_string(row.intent_time.value) + " " + std::string(as_text(table->meta(id))) + " " +
             std::to_string(row.status_since.time_since_epoch().count());
      for (const auto& accuser : table->accusers(id)) all += " <" + accuser;
    }
    return all;
  }

  base::Interner interner;
  Config config;
  Time now{seconds(1000)};
  std::unique_ptr<MemberTable> table;
};

TEST_F(MemberTableTest, a_first_alive_makes_a_member) {
  const auto outcome = say(alive("n1", 3));
  EXPECT_TRUE(outcome.accepted());
  EXPECT_TRUE(outcome.appeared);
  EXPECT_EQ(outcome.what, What::joined);
  EXPECT_EQ(outcome.held, Incarnation{3});
  const Member member = table->describe(table->find("n1"));
  EXPECT_EQ(member.name, "n1");
  EXPECT_EQ(to_string(member.address), "10.0.0.1:7946");
  EXPECT_EQ(member.status, Status::alive);
  EXPECT_EQ(member.incarnation, Incarnation{3});
  EXPECT_EQ(as_text(member.meta), "meta");
  EXPECT_EQ(member.versions, kVsn);
  EXPECT_EQ(member.status_since, now);
  EXPECT_FALSE(member.is_self);
}

TEST_F(MemberTableTest, an_old_table_does_not_undo_the_forced_leave_of_a_member_that_was_only_remembered) {
  apply(Claim{alive("n1", 0), {}, Claim::Kind::remembered});
  say(dead("n1", 0, "n1"));
  EXPECT_EQ(say(alive("n1", 7)).kind, Kind::stale);
  EXPECT_EQ(status("n1"), Status::left);
  EXPECT_EQ(say(alive("n1", 8)).what, What::joined) << "it has refuted the leave";
}

TEST_F(MemberTableTest, a_claim_that_is_not_valid_is_refused) {
  const std::string long_name(kNameBytesMax + 1, 'n');
  const Bytes long_meta(kMetaBytesMax + 1);
  const Bytes short_vsn{1, 5, 2, 2, 5};
  const Bytes zero_vsn{0, 0, 0, 0, 0, 0};
  const Bytes odd_addr{10, 0, 0};
  auto with = [](auto change) {
    AliveClaim claim = alive("n1", 1);
    change(claim);
    return claim;
  };
  const AliveClaim bad[] = {
      with([](auto& c) { c.incarnation = {0}; }),  // memberlist peers never see such a member alive
      with([](auto& c) { c.name = ""; }),         with([&](auto& c) { c.name = long_name; }),
      with([&](auto& c) { c.meta = long_meta; }), with([&](auto& c) { c.vsn = short_vsn; }),
      with([&](auto& c) { c.vsn = zero_vsn; }),   with([&](auto& c) { c.vsn = {}; }),
      with([&](auto& c) { c.addr = odd_addr; }),  with([&](auto& c) { c.addr = {}; }),
  };
  const std::string before = snapshot();
  for (const AliveClaim& claim : bad) EXPECT_EQ(say(claim).kind, Kind::refused);
  EXPECT_EQ(snapshot(), before);
}

TEST_F(MemberTableTest, accusations_and_intents_about_strangers_are_refused) {
  const std::string before = snapshot();
  EXPECT_EQ(say(suspect("n1", 1, "n2")).kind, Kind::refused);
  EXPECT_EQ(say(dead("n1", 1)).kind, Kind::refused);
  EXPECT_EQ(say(IntentClaim{"n1", {5}, Intent::leaving}).kind, Kind::refused);
  EXPECT_EQ(say(ForgetClaim{"n1"}).kind, Kind::refused);
  EXPECT_EQ(snapshot(), before);
}

TEST_F(MemberTableTest, a_full_table_takes_no_newcomer_and_still_changes_those_it_knows) {
  for (const char* name : {"n1", "n2", "n3", "n4"}) EXPECT_TRUE(say(alive(name, 1)).accepted());
  EXPECT_EQ(say(alive("n5", 1)).kind, Kind::refused);
  EXPECT_EQ(table->size(), 5u);
  EXPECT_TRUE(say(alive("n4", 2)).accepted());
  EXPECT_TRUE(say(dead("n3", 1)).accepted());
  EXPECT_TRUE(say(ForgetClaim{"n3"}).accepted());
  EXPECT_TRUE(say(alive("n5", 1)).accepted());
}

TEST_F(MemberTableTest, an_alive_at_the_same_incarnation_is_stale) {
  say(alive("n1", 3));
  const std::string before = snapshot();
  for (const std::uint32_t incarnation : {1u, 2u, 3u}) {
    const auto outcome = say(alive("n1", incarnation));
    EXPECT_EQ(outcome.kind, Kind::stale);
    EXPECT_EQ(outcome.held, Incarnation{3});
  }
  EXPECT_EQ(snapshot(), before);
}

TEST_F(MemberTableTest, new_facts_at_a_higher_incarnation_are_an_update_and_the_same_facts_are_not) {
  say(alive("n1", 1));
  EXPECT_EQ(say(alive("n1", 2)).what, std::nullopt);
  const auto version = table->version();
  auto changed = alive("n1", 3);
  changed.meta = as_bytes("other");
  EXPECT_EQ(say(changed).what, What::updated);
  EXPECT_GT(table->version(), version);
  EXPECT_EQ(as_text(table->meta(table->find("n1"))), "other");
}

TEST_F(MemberTableTest, a_refuted_suspicion_keeps_the_member) {
  say(alive("n1", 1));
  EXPECT_EQ(say(suspect("n1", 1, "n2")).what, What::suspected);
  EXPECT_EQ(status("n1"), Status::suspect);
  EXPECT_EQ(say(alive("n1", 1)).kind, Kind::stale);
  EXPECT_EQ(say(alive("n1", 2)).what, What::refuted);
  EXPECT_EQ(status("n1"), Status::alive);
  EXPECT_TRUE(table->accusers(table->find("n1")).empty());
}

TEST_F(MemberTableTest, an_accuser_counts_once) {
  say(alive("n1", 1));
  EXPECT_EQ(say(suspect("n1", 1, "a")).accusers, 1);
  EXPECT_EQ(say(suspect("n1", 1, "a")).kind, Kind::stale);
  const auto second = say(suspect("n1", 1, "b"));
  EXPECT_EQ(second.kind, Kind::confirmed);
  EXPECT_EQ(second.accusers, 2);
  EXPECT_EQ(say(suspect("n1", 1, "b")).kind, Kind::stale);
  EXPECT_EQ(say(suspect("n1", 7, "c")).accusers, 3);
  EXPECT_EQ(table->accusers(table->find("n1")), (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(MemberTableTest, an_accuser_of_an_older_incarnation_does_not_count) {
  say(alive("n1", 2));
  say(suspect("n1", 2, "a"));
  EXPECT_EQ(say(suspect("n1", 1, "b")).kind, Kind::stale);
}

TEST_F(MemberTableTest, the_accusers_are_bounded) {
  say(alive("n1", 1));
  for (unsigned i = 0; i < 1000; ++i) say(suspect("n1", 1, "accuser" + std::to_string(i)));
  EXPECT_EQ(table->accusers(table->find("n1")).size(), kAccusersMax);
}

TEST_F(MemberTableTest, an_accusation_carries_its_incarnation_over) {
  say(alive("n1", 1));
  say(suspect("n1", 5, "a"));
  EXPECT_EQ(incarnation("n1"), 5u);
  EXPECT_EQ(say(alive("n1", 5)).kind, Kind::stale);
  say(dead("n1", 8));
  EXPECT_EQ(incarnation("n1"), 8u);
  EXPECT_EQ(status("n1"), Status::failed);
}

TEST_F(MemberTableTest, the_dead_stay_as_they_are_until_a_higher_alive) {
  say(alive("n1", 3));
  EXPECT_EQ(say(dead("n1", 3)).what, What::failed);
  const std::string before = snapshot();
  EXPECT_EQ(say(dead("n1", 9)).kind, Kind::stale);
  EXPECT_EQ(say(suspect("n1", 9, "a")).kind, Kind::stale);
  EXPECT_EQ(say(alive("n1", 3)).kind, Kind::stale);
  EXPECT_EQ(snapshot(), before);
  EXPECT_EQ(say(alive("n1", 4)).what, What::joined);
  EXPECT_EQ(status("n1"), Status::alive);
}

TEST_F(MemberTableTest, each_life_has_a_number_of_its_own) {
  const auto life = [&](std::string_view name) { return table->describe(table->find(name)).life; };
  say(alive("n1", 1));
  say(alive("n2", 1));
  EXPECT_EQ(life("n1"), life("n2"));
  const auto first = life("n1");
  say(suspect("n1", 1, "other"));
  say(alive("n1", 2));
  EXPECT_EQ(life("n1"), first) << "it has only objected";

  EXPECT_EQ(say(NewLifeClaim{"n1", 7}).what, What::restarted);
  const auto second = life("n1");
  EXPECT_GT(second, first);
  say(dead("n1", 2));
  EXPECT_EQ(life("n1"), second);
  say(alive("n1", 3));
  const auto third = life("n1");
  EXPECT_GT(third, second) << "perhaps it crashed";

  say(dead("n1", 3));
  say(ForgetClaim{"n1"});
  say(alive("n3", 1));
  say(alive("n1", 1));
  EXPECT_GT(life("n1"), third) << "whoever was known by that name";
  EXPECT_EQ(life("n2"), first);
}

TEST_F(MemberTableTest, of_those_who_do_not_tell_of_restarts_no_life_is_known) {
  say(alive("n1", 1));
  const MemberId id = table->find("n1");
  auto version = table->version();
  table->heard_no_extension(id);
  EXPECT_EQ(table->describe(id).life, std::nullopt);
  EXPECT_GT(table->version(), version) << "snapshots are made anew";
  say(alive("n1", 2));
  EXPECT_EQ(table->describe(id).life, std::nullopt) << "it is still what it was";
  version = table->version();
  table->heard_extension(id, true, true);
  EXPECT_TRUE(table->describe(id).life);
  EXPECT_GT(table->version(), version);
  config.crash.watch = false;
  table->configure(config);
  EXPECT_EQ(table->describe(id).life, std::nullopt) << "nobody watches";
}

TEST_F(MemberTableTest, a_member_that_answers_as_serf_no_longer_speaks_hearsay) {
  say(alive("n1", 1));
  const MemberId id = table->find("n1");
  table->heard_extension(id, true, true);
  table->heard_no_extension(id);
  EXPECT_FALSE(table->row(id).speaks_hearsay);
  EXPECT_FALSE(table->row(id).keeps_state);
  EXPECT_TRUE(table->row(id).is_plain);
}

TEST_F(MemberTableTest, a_member_that_was_found_dead_and_had_left_has_left) {
  say(alive("n1", 3));
  say(dead("n1", 3));
  EXPECT_EQ(say(dead("n1", 2, "n1")).kind, Kind::stale) << "an earlier life";
  EXPECT_EQ(say(dead("n1", 3, "n1")).what, What::left);
  EXPECT_EQ(say(dead("n1", 3, "n1")).kind, Kind::stale);
  EXPECT_EQ(status("n1"), Status::left);
}

TEST_F(MemberTableTest, a_dead_from_the_member_itself_says_that_it_left) {
  say(alive("n1", 1));
  const auto outcome = say(dead("n1", 1, "n1"));
  EXPECT_EQ(outcome.what, What::left);
  EXPECT_EQ(outcome.verdict, Verdict::left);
  EXPECT_EQ(status("n1"), Status::left);
}

TEST_F(MemberTableTest, an_alive_or_dead_member_may_not_move_to_another_address) {
  say(alive("n1", 1));
  const std::string before = snapshot();
  EXPECT_EQ(say(alive("n1", 9, kThere)).kind, Kind::conflict);
  auto other_port = alive("n1", 9);
  other_port.port = 7947;
  EXPECT_EQ(say(other_port).kind, Kind::conflict);
  EXPECT_EQ(snapshot(), before);
  say(dead("n1", 1));
  EXPECT_EQ(say(alive("n1", 9, kThere)).kind, Kind::conflict);
}

TEST_F(MemberTableTest, addresses_are_compared_byte_for_byte) {
  say(alive("n1", 1));
  EXPECT_EQ(say(alive("n1", 2, kHereAs16)).kind, Kind::conflict) << "as memberlist peers do";
  say(alive("n2", 1, kHereAs16));
  EXPECT_EQ(table->addr(table->find("n2")).size(), 16u) << "passed on as it came";
  EXPECT_EQ(to_string(table->address(table->find("n2"))), "10.0.0.1:7946");
}

TEST_F(MemberTableTest, a_member_that_left_a_while_ago_may_return_at_another_address_with_any_incarnation) {
  say(alive("n1", 5));
  say(dead("n1", 5, "n1"));
  EXPECT_EQ(say(alive("n1", 5)).kind, Kind::stale) << "at its old address it needs a higher one";
  EXPECT_EQ(say(alive("n1", 6, kThere)).kind, Kind::conflict) << "anybody can say that it left";
  now += config.swim.gossip_to_the_dead + Duration(1);
  const auto outcome = say(alive("n1", 1, kThere));
  EXPECT_EQ(outcome.what, What::joined);
  EXPECT_EQ(incarnation("n1"), 1u);
  EXPECT_EQ(to_string(table->address(table->find("n1"))), "10.0.0.2:7946");
}

TEST_F(MemberTableTest, a_long_dead_member_may_return_at_another_address) {
  say(alive("n1", 5));
  say(dead("n1", 5));
  // Serf agents may keep its address for a whole round of probes.
  now += config.swim.gossip_to_the_dead + config.swim.probe_interval * table->size();
  EXPECT_EQ(say(alive("n1", 1, kThere)).kind, Kind::conflict);
  now += Duration(1);
  EXPECT_EQ(say(alive("n1", 1, kThere)).what, What::joined);
}

TEST_F(MemberTableTest, a_rumor_that_may_be_of_an_earlier_run_does_not_bring_a_dead_member_back) {
  say(alive("n1", 5));
  say(dead("n1", 5));
  now += std::chrono::hours(1);
  const auto hear = [&](std::uint32_t incarnation, ByteView from) {
    Claim claim{alive("n1", incarnation, kThere), {}};
    claim.evidence.source = Evidence::Source::gossip;
    claim.evidence.heard_from = Address::from_ip(from, 7946);
    return apply(claim).kind;
  };
  EXPECT_EQ(hear(1, kHere), Kind::conflict) << "so join/moves asks that address";
  EXPECT_EQ(hear(5, kHere), Kind::conflict);
  EXPECT_EQ(hear(1, kThere), Kind::accepted) << "it says so itself";
}

TEST_F(MemberTableTest, a_dead_member_that_meant_to_leave_has_left) {
  say(alive("n1", 1));
  EXPECT_EQ(say(IntentClaim{"n1", {5}, Intent::leaving}).what, What::leaving);
  EXPECT_EQ(status("n1"), Status::leaving);
  EXPECT_EQ(say(dead("n1", 1)).what, What::left);
  EXPECT_EQ(table->row(table->find("n1")).verdict, Verdict::dead);
}

TEST_F(MemberTableTest, a_leave_intent_turns_a_failed_member_into_a_left_one) {
  say(alive("n1", 1));
  say(dead("n1", 1));
  EXPECT_EQ(say(IntentClaim{"n1", {5}, Intent::leaving}).what, What::left);
  EXPECT_EQ(status("n1"), Status::left);
}

TEST_F(MemberTableTest, a_join_intent_undoes_leaving_and_does_not_wake_the_left) {
  say(alive("n1", 1));
  say(IntentClaim{"n1", {5}, Intent::leaving});
  EXPECT_EQ(say(IntentClaim{"n1", {6}, Intent::joining}).what, What::refuted);
  EXPECT_EQ(status("n1"), Status::alive);
  say(IntentClaim{"n1", {7}, Intent::leaving});
  say(dead("n1", 1));
  EXPECT_EQ(say(IntentClaim{"n1", {8}, Intent::joining}).what, std::nullopt);
  EXPECT_EQ(status("n1"), Status::left);
}

TEST_F(MemberTableTest, a_join_intent_refutes_no_suspicion) {
  say(alive("n1", 1));
  say(IntentClaim{"n1", {5}, Intent::leaving});
  say(suspect("n1", 1, "n2"));
  EXPECT_EQ(say(IntentClaim{"n1", {6}, Intent::joining}).what, What::updated);
  EXPECT_EQ(status("n1"), Status::suspect);
}

TEST_F(MemberTableTest, an_old_intent_is_stale) {
  say(alive("n1", 1));
  say(IntentClaim{"n1", {5}, Intent::joining});
  EXPECT_EQ(say(IntentClaim{"n1", {5}, Intent::leaving}).kind, Kind::stale);
  EXPECT_EQ(say(IntentClaim{"n1", {4}, Intent::leaving}).kind, Kind::stale);
  EXPECT_EQ(status("n1"), Status::alive);
}

TEST_F(MemberTableTest, a_returning_member_is_not_leaving_any_more) {
  say(alive("n1", 1));
  say(IntentClaim{"n1", {5}, Intent::leaving});
  say(dead("n1", 1));
  EXPECT_EQ(say(alive("n1", 2)).what, What::joined);
  EXPECT_EQ(status("n1"), Status::alive);
  EXPECT_EQ(table->row(table->find("n1")).intent_time, LamportTime{5}) << "older intents stay stale";
}

TEST_F(MemberTableTest, an_update_of_a_leaving_member_leaves_it_leaving) {
  say(alive("n1", 1));
  say(IntentClaim{"n1", {5}, Intent::leaving});
  say(alive("n1", 2));
  EXPECT_EQ(status("n1"), Status::leaving);
}

TEST_F(MemberTableTest, our_own_row_changes_only_by_our_own_claims) {
  const std::string before = snapshot();
  auto misquoted = alive("self", 1);
  misquoted.meta = as_bytes("other");
  EXPECT_EQ(say(alive("self", 1)).kind, Kind::stale) << "our own echo";
  EXPECT_EQ(say(misquoted).kind, Kind::about_self) << "equal incarnation, other facts: refute";
  EXPECT_EQ(say(alive("self", 2)).kind, Kind::about_self) << "somebody speaks for us";
  EXPECT_EQ(say(alive("self", 2, kThere)).kind, Kind::conflict);
  EXPECT_EQ(say(suspect("self", 1, "a")).kind, Kind::about_self);
  EXPECT_EQ(say(suspect("self", 9, "a")).kind, Kind::about_self);
  EXPECT_EQ(say(suspect("self", 0, "a")).kind, Kind::stale);
  EXPECT_EQ(say(dead("self", 1, "a")).kind, Kind::about_self);
  EXPECT_EQ(say(dead("self", 1, "self")).kind, Kind::about_self);
  EXPECT_EQ(say(dead("self", 0, "a")).kind, Kind::stale);
  EXPECT_EQ(say(IntentClaim{"self", {9}, Intent::leaving}).kind, Kind::about_self);
  EXPECT_EQ(say(ForgetClaim{"self"}).kind, Kind::refused);
  EXPECT_EQ(snapshot(), before);
}

TEST_F(MemberTableTest, a_member_that_has_left_is_not_accused_any_more) {
  say_of_ourselves(IntentClaim{"self", {5}, Intent::leaving});
  EXPECT_EQ(status("self"), Status::leaving);
  EXPECT_EQ(say_of_ourselves(dead("self", 1, "self")).what, What::left);
  EXPECT_EQ(table->up(), 0u);
  EXPECT_EQ(say(suspect("self", 9, "a")).kind, Kind::stale);
  EXPECT_EQ(say(dead("self", 9, "a")).kind, Kind::stale);
  EXPECT_EQ(say_of_ourselves(alive("self", 2)).what, What::joined);
  EXPECT_EQ(status("self"), Status::alive);
}

TEST_F(MemberTableTest, our_own_incarnation_may_not_stand_still) {
  EXPECT_THROW(say_of_ourselves(alive("self", 1)), base::CheckFailed);
}

TEST_F(MemberTableTest, a_forgotten_members_handle_finds_nobody) {
  say(alive("n1", 1));
  const MemberId old = table->find("n1");
  say(dead("n1", 1));
  EXPECT_EQ(say(ForgetClaim{"n1"}).what, What::forgotten);
  EXPECT_FALSE(table->contains(old));
  EXPECT_FALSE(table->find("n1").valid());
  say(alive("n2", 1));
  const MemberId next = table->find("n2");
  EXPECT_EQ(next.index, old.index) << "the place is used again";
  EXPECT_NE(next.reuse, old.reuse);
  EXPECT_FALSE(table->contains(old));
  table->heard_from(old, now);
  table->probe_failed(old);
  EXPECT_EQ(table->row(next).last_contact, Time{});
  EXPECT_EQ(table->row(next).failed_probes, 0);
  EXPECT_TRUE(table->accusers(old).empty());
}

TEST_F(MemberTableTest, a_forgotten_member_may_come_back_with_any_incarnation) {
  say(alive("n1", 9));
  say(dead("n1", 9));
  say(ForgetClaim{"n1"});
  EXPECT_TRUE(say(alive("n1", 1, kThere)).appeared);
}

TEST_F(MemberTableTest, the_order_is_that_of_names_whenever_they_were_learned) {
  say(alive("c", 1));
  say(alive("z", 1));
  say(alive("a", 1));
  say(alive("b", 1));
  say(dead("a", 1));
  say(ForgetClaim{"a"});
  say(alive("ab", 1));
  say(dead("c", 1));
  say(ForgetClaim{"c"});
  say(alive("a", 1));
  std::string order;
  for (const MemberId id : table->order()) order += std::string(table->name(id)) + " ";
  EXPECT_EQ(order, "a ab b self z ");
}

TEST_F(MemberTableTest, first_hand_contact_clears_the_failed_probes) {
  say(alive("n1", 1));
  const MemberId id = table->find("n1");
  for (int i = 0; i < 300; ++i) table->probe_failed(id);
  EXPECT_EQ(table->row(id).failed_probes, 255) << "saturates";
  table->heard_from(id, now);
  EXPECT_EQ(table->row(id).failed_probes, 0);
  EXPECT_EQ(table->describe(id).last_contact, now);
}

TEST_F(MemberTableTest, whose_silence_is_explained_gets_time_once_it_is_suspected) {
  say(alive("n1", 3));
  const MemberId id = table->find("n1");
  EXPECT_EQ(say(ExcuseClaim{"n1", {3}}).what, What::excused);
  EXPECT_EQ(status("n1"), Status::alive) << "it is no accusation";
  EXPECT_EQ(table->excused_until(id), Time{}) << "nobody suspects it";
  now += seconds(4);
  say(suspect("n1", 3, "a"));
  const Time since = now;
  now += seconds(20);
  EXPECT_EQ(table->excused_until(id), since + config.crash.pause_max);
  EXPECT_EQ(say(ExcuseClaim{"n1", {3}}).kind, Kind::accepted) << "it is told anew";
  EXPECT_EQ(table->excused_until(id), since + config.crash.pause_max) << "which gives it no more time";
  config.crash.pause_max = seconds(7);
  table->configure(config);
  EXPECT_EQ(table->excused_until(id), since + seconds(7));
}

TEST_F(MemberTableTest, an_excuse_is_for_one_silence) {
  say(alive("n1", 3));
  const MemberId id = table->find("n1");
  say(ExcuseClaim{"n1", {3}});
  now += config.crash.pause_max + seconds(1);
  say(suspect("n1", 3, "a"));
  EXPECT_EQ(table->excused_until(id), Time{}) << "it was for an earlier one";
  say(ExcuseClaim{"n1", {3}});
  EXPECT_NE(table->excused_until(id), Time{});
  say(alive("n1", 4));
  say(suspect("n1", 4, "a"));
  EXPECT_EQ(table->excused_until(id), Time{}) << "it has spoken since";
}

TEST_F(MemberTableTest, excuses_of_others_and_old_ones_change_nothing) {
  say(alive("n1", 3));
  EXPECT_EQ(say(ExcuseClaim{"n2", {3}}).kind, Kind::refused);
  EXPECT_EQ(say(ExcuseClaim{"self", {1}}).kind, Kind::refused);
  EXPECT_EQ(say(ExcuseClaim{"n1", {2}}).kind, Kind::stale) << "of a former life";
  EXPECT_EQ(say(ExcuseClaim{"n1", {4}}).kind, Kind::stale);
  EXPECT_EQ(say(ExcuseClaim{"n1", {3}}).kind, Kind::accepted);
  EXPECT_EQ(say(ExcuseClaim{"n1", {3}}).kind, Kind::stale) << "the same again, told by another";
  say(dead("n1", 3));
  now += seconds(60);
  EXPECT_EQ(say(ExcuseClaim{"n1", {3}}).kind, Kind::stale) << "it is too late";
}

TEST_F(MemberTableTest, an_excuse_goes_with_its_member) {
  say(alive("n1", 3));
  const MemberId old = table->find("n1");
  say(ExcuseClaim{"n1", {3}});
  say(ForgetClaim{"n1"});
  say(alive("n2", 3));
  ASSERT_EQ(table->find("n2").index, old.index);
  say(suspect("n2", 3, "a"));
  EXPECT_EQ(table->excused_until(table->find("n2")), Time{});
  EXPECT_EQ(table->excused_until(old), Time{});
}

TEST_F(MemberTableTest, a_suspect_shows_why_it_is_silent) {
  say(alive("n1", 1));
  const auto excuse = [&](Evidence::Source why) {
    Claim claim{ExcuseClaim{"n1", {1}}, {}};
    claim.evidence.source = why;
    EXPECT_TRUE(apply(claim).accepted());
  };
  const auto shown = [&] { return table->describe(table->find("n1")).excuse; };
  excuse(Evidence::Source::restarts);
  EXPECT_FALSE(shown()) << "nobody misses it yet";
  say(suspect("n1", 1, "n2"));
  ASSERT_TRUE(shown());
  EXPECT_TRUE(shown()->restarts);
  EXPECT_EQ(shown()->until, now + config.crash.pause_max);
  now += seconds(11);
  excuse(Evidence::Source::stands_still);
  EXPECT_FALSE(shown()->restarts);
  say(alive("n1", 2));
  EXPECT_FALSE(shown());
}

TEST_F(MemberTableTest, status_since_moves_with_the_status_only) {
  say(alive("n1", 1));
  const Time joined = now;
  now += seconds(5);
  say(alive("n1", 2));
  EXPECT_EQ(table->describe(table->find("n1")).status_since, joined);
  now += seconds(5);
  say(suspect("n1", 2, "a"));
  EXPECT_EQ(table->describe(table->find("n1")).status_since, now);
}

}  // namespace
}  // namespace hearsay::table
