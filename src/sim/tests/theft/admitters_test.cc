// A cluster with two admitters, n0 and n1, through partitions, restored backups and machines that come and go.
#include <gmock/gmock.h>

#include <set>

#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/rollouts.h"
#include "services/identity/last_writes.h"
#include "sim/tests/theft/identity_cluster.h"

namespace hearsay::admitters_test {

using namespace std::chrono_literals;
using sim::Place;
using testing::HasSubstr;

class Admitters : public sim::IdentityCluster {
 protected:
  void SetUp() override {
    settings.limits.past_identities_max = 8;
    found();
    for (Place place = 1; place < 4; ++place) add(ask(0, Invite{sim::name_of(place)}).text);
    cluster.run_for(10s);
    as_owner(0, Certify{.member = "n1", .admitter = true});
    cluster.run_for(5s);
  }

  std::string reusable(bool replace = false) {
    const std::string text = ask(0, Invite{"*", web, 1000, 24h, replace}).text;
    cluster.run_for(3s);
    return text;
  }
  Place join(const std::string& invitation, const std::string& name = {}) {
    const Place place = add(invitation, name);
    cluster.run_for(3s);
    return place;
  }
  bool is_in(Place place) { return cluster.node(place).info().members[static_cast<int>(Status::alive)] > 1; }
  void leave(Place place) {
    cluster.command(place, Leave{CommandId{}});
    cluster.run_for(4s);
    cluster.crash(place);
  }
  // The second command of an owner who brings no nonce, with the signature of the text that this member offers.
  Certify signed_offer(Place place, Certify certify) {
    certify.owner.key = base::to_base64(crypto.signing_key(sim::kToyOwner));
    certify.owner.signature = to_bytes(crypto.sign(sim::kToyOwner, ask(place, certify).to_sign));
    return certify;
  }
  bool is_forbidden(const CommandDone& done) { return done.error && done.error->is_forbidden; }

  const MemberRole web{"web", {"kv:web/"}};
};

TEST_P(Admitters, restrictions_outlast_an_admitter_that_is_revoked_by_one_that_missed_them) {
  cut_off(1);
  cluster.run_for(20s);
  cluster.crash(3);
  ask(0, Revoke{"n3"});
  ask(0, Certify{"n2", web});
  cluster.run_for(2s);
  cluster.crash(0);
  ask(1, Revoke{"n0"});
  cluster.network().heal();
  cluster.run_for(90s);
  const Place newcomer = join(ask(1, Invite{"n4"}).text);
  for (const Place place : {Place{1}, Place{2}, newcomer}) {
    EXPECT_EQ(valid_at(place), "n1n2n4");
    EXPECT_EQ(cluster.node(place).read(ReadIdentities{}).members[2].role.write,
              std::vector<std::string>{"kv:web/*"});
  }
}

TEST_P(Admitters, a_restored_admitter_that_is_cut_off_cannot_revive_a_cancelled_invitation) {
  const std::string invitation = reusable();
  const auto backup = files[0];
  ask(1, CancelInvitation{cluster.node(1).read(ReadIdentities{}).invitations.at(0).id});
  cluster.run_for(2s);
  cluster.crash(0);
  files[0] = backup;
  cut_off(0);
  cluster.restart(0, Incarnation{50});
  cluster.run_for(10s);
  for (Place place = 1; place < 4; ++place) cluster.network().block(4, place);
  const Place newcomer = join(invitation);
  ASSERT_EQ(valid_at(0), "n0n1n2n3n4");
  cluster.network().heal();
  cluster.run_for(90s);
  for (Place place = 0; place < newcomer; ++place) EXPECT_EQ(valid_at(place), "n0n1n2n3");
  EXPECT_THAT(warnings[newcomer], HasSubstr("this member is revoked"));
}

TEST_P(Admitters, a_reusable_invitation_outlives_its_admitter_unless_that_was_stolen) {
  const std::string invitation = reusable();
  const std::string single = ask(0, Invite{"n6"}).text;
  cluster.run_for(3s);
  cluster.crash(0);
  settings.contact.seeds = {};
  EXPECT_TRUE(is_in(join(invitation)));
  ask(1, Revoke{"n0"});
  settings.contact.seeds = {"10.0.0.3"};  // which is no admitter
  EXPECT_TRUE(is_in(join(invitation.substr(invitation.find("hs1-")))));
  EXPECT_FALSE(is_in(join(single)));
  ask(1, Revoke{.member = "n0", .is_stolen = true});
  EXPECT_FALSE(is_in(join(invitation)));
  EXPECT_THAT(warnings[7], HasSubstr("the admitter of this invitation is revoked"));
}

TEST_P(Admitters, a_name_is_free_once_its_member_is_gone) {
  const std::string invitation = reusable();
  const std::string replacing = reusable(true);
  const Place first = join(invitation, "web");
  for (const std::string& text : {invitation, replacing}) {
    const Place twin = join(text, "web");
    EXPECT_THAT(warnings[twin], HasSubstr("a member has the name web already"));
    cluster.crash(twin);
  }
  leave(first);
  const Place second = join(invitation, "web");
  ASSERT_TRUE(is_in(second));
  cluster.crash(second);
  cluster.run_for(20s);
  const Place early = join(invitation, "web");
  EXPECT_THAT(warnings[early], HasSubstr("has failed, and may return"));
  cluster.crash(early);
  EXPECT_TRUE(is_in(join(replacing, "web")));
}

TEST_P(Admitters, ephemeral_members_leave_no_identities_behind_and_their_uses_stay_counted) {
  const std::string invitation = reusable();
  const Place away = join(invitation);
  leave(away);
  settings.ephemeral = true;
  for (int i = 0; i < 30; ++i) leave(join(invitation));
  cluster.run_for(services::identity::LastWrites::kTimeToSpread + 20s);
  cluster.restart(away, Incarnation{50});
  cluster.run_for(10s);
  for (Place place = 0; place <= away; ++place) {
    const Identities all = cluster.node(place).read(ReadIdentities{});
    EXPECT_THAT(valid_at(place), testing::AllOf(HasSubstr("n0n1"), HasSubstr("n4")));
    EXPECT_LE(all.members.size(), 5 + settings.limits.past_identities_max);
    EXPECT_EQ(all.invitations.at(0).uses_left, 1000u - 31);
  }
}

TEST_P(Admitters, the_name_of_an_ephemeral_member_is_free_soon_after_the_admitters_have_restarted) {
  const std::string invitation = reusable();
  settings.ephemeral = true;
  leave(join(invitation, "gone"));
  join(invitation, "running");
  for (const Place admitter : {Place{0}, Place{1}}) {
    cluster.crash(admitter);
    cluster.restart(admitter, Incarnation{50});
  }
  cluster.run_for(11s);
  EXPECT_TRUE(is_in(join(invitation, "gone")));
  EXPECT_FALSE(is_in(join(invitation, "running")));
}

TEST_P(Admitters, a_restriction_stays_even_if_an_equal_one_was_lifted_where_its_member_could_not_see_it) {
  cut_off(2);
  cluster.run_for(30s);
  as_owner(0, Certify{"n3", web});
  as_owner(0, Certify{"n3"});
  as_owner(2, Certify{"n3", web});
  cluster.network().heal();
  cluster.run_for(60s);
  EXPECT_TRUE(is_forbidden(attempt(3, WriteKv{{"db/a", "1"}})));
}

TEST_P(Admitters, no_two_texts_for_the_same_restriction_are_equal) {
  std::set<Bytes> signatures;
  for (Place round = 0; round < 400; ++round)
    signatures.insert(signed_offer(round % 2, {"n3", web}).owner.signature);
  EXPECT_EQ(signatures.size(), 400u);
}

TEST_P(Admitters, an_owner_can_hand_its_signature_to_another_member_than_the_one_that_it_asked) {
  ask(2, signed_offer(0, {"n3", web}));
  cluster.run_for(10s);
  EXPECT_TRUE(is_forbidden(attempt(3, WriteKv{{"db/a", "1"}})));
}

TEST_P(Admitters, an_offered_text_outlasts_a_restart_and_later_offers) {
  const Certify first = signed_offer(2, {"n3", web});
  signed_offer(2, {"n3", web});
  cluster.crash(2);
  cut_off(2);
  cluster.restart(2, Incarnation{100});
  ask(2, first);
  cluster.network().heal();
  cluster.run_for(90s);
  EXPECT_TRUE(is_forbidden(attempt(3, WriteKv{{"db/a", "1"}})));
}

TEST_P(Admitters, a_signature_is_refused_until_the_member_that_made_its_text_can_be_asked) {
  const Certify certify = signed_offer(0, {"n3", web});
  cut_off(0);
  const auto error = attempt(2, certify, 3s).error;
  ASSERT_TRUE(error);
  EXPECT_THAT(error->cause, HasSubstr("the agent that gave the text cannot be reached"));
  cluster.network().heal();
  cluster.run_for(90s);
  ask(2, certify);
}

TEST_P(Admitters, a_wrong_signature_is_refused_without_holding_up_a_right_one) {
  const Certify right = signed_offer(0, {"n3", web});
  Certify wrong = right;
  wrong.owner.signature[0] ^= 1;
  EXPECT_EQ(attempt(2, wrong).error.value_or(Error{}).code, Errc::refused);
  cluster.command(2, Ask(CommandId{}, wrong));
  ask(2, right);
}

TEST_P(Admitters, a_writer_is_not_retired_while_its_last_write_is_with_a_member_that_is_away) {
  const std::string invitation = reusable();
  const Place holder = join(invitation);
  settings.ephemeral = true;
  const Place writer = join(invitation, "writer");
  for (Place full = 0; full < holder; ++full) {
    for (const Place limited : {holder, writer}) {
      cluster.network().block(full, limited);
      cluster.network().block(limited, full);
    }
  }
  ASSERT_TRUE(attempt(writer, WriteKv{{"web/result", "done"}}, 5s).answer.has_value());
  cluster.run_for(60s);
  cluster.crash(writer);
  ask(0, Revoke{"writer"});
  cut_off(holder);
  cluster.pause(holder);

  for (int i = 0; i < 30; ++i) leave(join(invitation));
  cluster.run_for(120s);
  ASSERT_FALSE(cluster.node(0).read(ReadKv{"web/result"}));

  cluster.network().heal();
  cluster.resume(holder);
  cluster.run_for(120s);
  for (Place place = 0; place < holder; ++place) EXPECT_TRUE(cluster.node(place).read(ReadKv{"web/result"}));
  EXPECT_LE(cluster.node(0).read(ReadIdentities{}).members.size(), 6 + settings.limits.past_identities_max);
}

TEST_P(Admitters, a_member_that_nobody_remembers_holds_up_only_the_writers_that_it_may_have_met) {
  const std::string invitation = reusable();
  const Place holder = join(invitation);
  settings.ephemeral = true;
  const Place writer = join(invitation, "writer");
  for (Place full = 0; full < holder; ++full) cluster.crash(full);
  ASSERT_TRUE(attempt(writer, WriteKv{{"web/result", "done"}}, 5s).answer.has_value());
  cluster.run_for(60s);
  cluster.crash(writer);
  cut_off(holder);
  cluster.pause(holder);
  cluster.restart(0, Incarnation{100});
  cluster.run_for(120s);
  ask(0, Revoke{"writer"});

  for (int i = 0; i < 30; ++i) leave(join(invitation));
  cluster.run_for(120s);
  ASSERT_FALSE(cluster.node(0).member(sim::name_of(holder)));
  EXPECT_LE(cluster.node(0).read(ReadIdentities{}).members.size(), 7 + settings.limits.past_identities_max);

  cluster.network().heal();
  cluster.resume(holder);
  cluster.run_for(180s);
  EXPECT_TRUE(cluster.node(0).read(ReadKv{"web/result"}));
}

TEST_P(Admitters, an_ephemeral_member_that_was_forgotten_during_a_pause_returns_at_once) {
  settings.ephemeral = true;
  const Place job = join(reusable(), "job");
  cluster.run_for(60s);
  cut_off(job);
  cluster.pause(job);
  cluster.run_for(90s);
  ASSERT_FALSE(cluster.node(0).member("job"));
  cluster.network().heal();
  cluster.resume(job);
  cluster.run_for(5s);
  for (Place place = 0; place < job; ++place) EXPECT_TRUE(cluster.node(place).member("job"));
}

TEST_P(Admitters, the_epoch_of_a_revoked_leader_reaches_later_members) {
  ask(3, TakeLead{"db", 7, "10.0.0.4:1"});
  cluster.run_for(2s);
  ask(0, Revoke{"n3"});
  const Place newcomer = join(ask(0, Invite{"n4"}).text);
  cluster.run_for(10s);
  for (const Place place : {Place{2}, newcomer}) {
    EXPECT_FALSE(cluster.node(place).read(ReadLeader{"db"}).value().leads());
    EXPECT_THAT(attempt(place, TakeLead{"db", 6, "10.0.0.9:1"}).error.value().cause, HasSubstr("is old"));
  }
  EXPECT_TRUE(ask(newcomer, TakeLead{"db", 8, "10.0.0.9:1"}).leads());
}

TEST_P(Admitters, rollouts_and_force_leave_need_their_permissions) {
  const auto takes_part = [this] {
    const auto rollouts = ask(1, ListRollouts{});
    return !rollouts.empty() && std::ranges::count(rollouts[0].not_taking_part, "n2") == 0;
  };
  ask(2, StepRollout{"web/", "1"});
  cluster.run_for(2s);
  ASSERT_TRUE(takes_part());
  ask(0, Certify{"n2", web});
  cluster.run_for(2s);
  EXPECT_FALSE(takes_part());
  EXPECT_TRUE(is_forbidden(attempt(2, StepRollout{"web/", "1"})));
  ask(0, Certify{"n2", {"web", {"rollout:web/"}}});
  cluster.run_for(2s);
  EXPECT_TRUE(takes_part());

  cluster.crash(3);
  cluster.run_for(20s);
  cluster.command(2, ForceLeave{CommandId{}, "n3", true});
  cluster.run_for(2s);
  EXPECT_TRUE(cluster.node(1).member("n3"));
  ask(0, Certify{"n2", {"operator", {"agent"}}});
  cluster.run_for(2s);
  cluster.command(2, ForceLeave{CommandId{}, "n3", true});
  cluster.run_for(2s);
  EXPECT_FALSE(cluster.node(1).member("n3"));
}

INSTANTIATE_TEST_SUITE_P(Seeds, Admitters, testing::Range<std::uint64_t>(1, 5));

}  // namespace hearsay::admitters_test
