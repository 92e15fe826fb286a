// Who can make others believe that a member has left, or is pruned.
#include <gtest/gtest.h>

#include "membership/engine/secrets.h"
#include "sim/forgery/stream_forger.h"
#include "sim/forgery/thief.h"
#include "sim/tests/theft/identity_cluster.h"

namespace hearsay::removals_test {

using namespace std::chrono_literals;
using sim::Place;

constexpr Place kAdmitter = 0, kLimited = 1, kLate = 2, kGone = 3, kLiar = 4;

// Only the admitter may remove members.
class Removals : public sim::IdentityCluster {
 protected:
  void SetUp() override {
    found();
    for (Place place = 1; place <= kLiar; ++place)
      add(ask(kAdmitter, Invite{sim::name_of(place), {"app", {"kv:app"}}}).text);
    cluster.run_for(10s);
    ASSERT_EQ(cluster.node(kLate).members().size(), 5u);
    thief.emplace(crypto, aead, nonces, *files[kLiar]);
  }
  void provide(Place place, Resources& resources) override {
    if (place == kLiar) resources.aead = &forger;
  }

  void on_notice(Place /*place*/, const Notice& notice) override {
    const auto* change = notice.as<MemberChange>();
    using What = MemberChange::What;
    if (change != nullptr && (change->what == What::suspected || change->what == What::failed)) ++failures;
  }

  std::string gone_at(Place place) {
    const auto member = cluster.node(place).member("n3");
    return member ? name_of(member->status) : "forgotten";
  }
  void let_it_fail() {
    cluster.crash(kGone);
    cluster.run_for(30s);
    ASSERT_EQ(gone_at(kLate), "failed");
  }
  // n2 misses this, and then hears of it only from members without the permission.
  void while_one_is_away(Place place, const Command& command) {
    cut_off(kLate);
    cluster.command(place, command);
    cluster.run_for(60s);
    for (const Place down : {kAdmitter, kGone}) {
      if (cluster.is_up(down)) cluster.crash(down);
    }
    cluster.network().heal();
    cluster.run_for(300s);
  }
  void send(Place to, const sim::Thief::Messages& messages) {
    for (const Bytes& message : messages)
      cluster.intrude(to, sim::address_of(kLiar),
                      thief->seal(sim::name_of(to), cluster.node(to).read(engine::ReadLinkKey{}), message));
  }

  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
  sim::StreamForger forger{aead};
  std::optional<sim::Thief> thief;
  int failures = 0;  // and suspicions
};

TEST_P(Removals, a_member_without_the_permission_removes_nobody_by_rumor) {
  let_it_fail();
  for (const Place to : {kAdmitter, kLimited})
    send(to, thief->removal(*cluster.node(to).member("n3"), cluster.node(to).info().lamport));
  cluster.run_for(120s);
  for (const Place place : {kAdmitter, kLimited, kLate}) EXPECT_EQ(gone_at(place), "failed");
}

TEST_P(Removals, nor_by_its_table) {
  let_it_fail();
  int forged = 0;
  cluster.on_stream_write = [&](Place from, Place, Bytes& bytes) {
    if (from != kLiar) return;
    forger.rewrite(bytes, [&](const wire::StreamMessage& message) {
      auto table = thief->table_with_removals(message, {"n3"});
      forged += table ? 1 : 0;
      return table;
    });
  };
  for (const Place place : {kAdmitter, kLimited}) cluster.command(place, Join{CommandId{2}, {"10.0.0.5"}});
  cluster.run_for(120s);
  EXPECT_GE(forged, 2);
  for (const Place place : {kAdmitter, kLimited, kLate}) EXPECT_EQ(gone_at(place), "failed");
}

TEST_P(Removals, any_member_passes_on_a_forced_leave) {
  let_it_fail();
  while_one_is_away(kAdmitter, ForceLeave{CommandId{2}, "n3", false});
  EXPECT_EQ(gone_at(kLate), "left");
}

TEST_P(Removals, any_member_passes_on_a_prune) {
  let_it_fail();
  while_one_is_away(kAdmitter, ForceLeave{CommandId{2}, "n3", true});
  EXPECT_EQ(gone_at(kLate), "forgotten");
}

TEST_P(Removals, any_member_passes_on_the_leave_of_a_limited_one) {
  while_one_is_away(kGone, Leave{CommandId{2}});
  EXPECT_EQ(gone_at(kLate), "left");
}

TEST_P(Removals, a_member_that_has_missed_the_leave_intent_sees_no_failure) {
  for (const Place from : {kAdmitter, kGone}) cluster.network().block(from, kLate);
  cluster.network().block(kLimited, kLate);
  cluster.network().block(kLiar, kLate);
  cluster.command(kGone, Leave{CommandId{2}});
  while (gone_at(kLimited) != "left") cluster.run_for(1ms);
  ASSERT_EQ(gone_at(kLate), "alive");
  for (const Place from : {kLimited, kLiar}) cluster.network().unblock(from, kLate);
  while (gone_at(kLate) == "alive" || gone_at(kLate) == "leaving") cluster.run_for(1ms);
  EXPECT_EQ(gone_at(kLate), "left");
}

TEST_P(Removals, a_new_member_with_a_pruned_name_is_listed_at_once) {
  let_it_fail();
  cluster.command(kAdmitter, ForceLeave{CommandId{2}, "n3", true});
  cluster.run_for(5s);
  add(ask(kAdmitter, Invite{"n3", {"app", {"kv:app"}}}).text, "n3");
  while (cluster.node(5).members().size() == 1) cluster.run_for(1ms);
  cluster.run_for(100ms);
  EXPECT_EQ(gone_at(kAdmitter), "alive");
}

TEST_P(Removals, a_revoked_member_that_is_invited_again_accuses_nobody) {
  ask(kAdmitter, Revoke{"n3"});
  cluster.run_for(120s);
  failures = 0;
  ask(kGone, JoinByInvitation{ask(kAdmitter, Invite{"n3"}).text});
  cluster.run_for(2s);
  EXPECT_EQ(gone_at(kLate), "alive");
  cluster.run_for(60s);
  EXPECT_EQ(failures, 0);
}

TEST_P(Removals, a_revoked_member_that_is_invited_again_finds_members_that_have_restarted) {
  ask(kAdmitter, Revoke{"n3"});
  for (const Place place : {kAdmitter, kLimited, kLate, kLiar}) {
    cluster.crash(place);
    cluster.restart(place, Incarnation{100});
    cluster.run_for(1s);
  }
  cluster.run_for(3s);
  ask(kGone, JoinByInvitation{ask(kAdmitter, Invite{"n3"}).text});
  cluster.run_for(1s);
  EXPECT_EQ(gone_at(kAdmitter), "alive");
}

TEST_P(Removals, a_signed_leave_does_not_count_for_the_next_run) {
  cluster.command(kGone, Leave{CommandId{2}});
  cluster.run_for(30s);
  ASSERT_EQ(gone_at(kLimited), "left");
  cluster.crash(kGone);
  cluster.restart(kGone, Incarnation{100});
  cluster.run_for(30s);
  let_it_fail();
  send(kLimited, thief->removal(*cluster.node(kLimited).member("n3"), cluster.node(kLimited).info().lamport));
  cluster.run_for(10s);
  EXPECT_EQ(gone_at(kLimited), "failed");
}

INSTANTIATE_TEST_SUITE_P(Seeds, Removals, testing::Values(1, 2, 3));

}  // namespace hearsay::removals_test
