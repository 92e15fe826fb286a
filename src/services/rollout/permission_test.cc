// What roles mean for the members that a rollout counts.
#include "services/rollout/permission.h"

#include "services/rollout/barred_word.h"
#include "services/rollout/census.h"
#include "services/rollout/member_rows.h"
#include "services/rollout/plan.h"
#include "services/rollout/roster.h"
#include "services/rollout/service.h"
#include "support/component_fixture.h"
#include "support/openssl_aead.h"
#include "support/records_fixture.h"
#include "wire/encoded.h"

namespace hearsay::services::rollout::test {

// The members m10 and m11 have certificates.
class RolloutPermission : public tests::ComponentFixture {
 protected:
  struct Admitter final : records_test::TrustRecords {
    void TestBody() override {}
  };

  RolloutPermission() {
    config.family = Family::heartbeat;  // so that all members speak hearsay's protocol
    keys.records = admitter.founded();
  }
  Context with_keys() {
    Context made = context();
    made.keys = &keys;
    return made;
  }
  void bar(unsigned member) { admitter.give_role(keys.records, 2, member, {"kv:other/"}); }
  // It reports this phase from its run 7, and then loses the permission.
  void bar_m10_in_trial(Roster& roster, Phase phase) {
    facts.present = {"new", "2"};
    facts.good = {"old", "1"};
    submit(alive("m10", 1, 10));
    const Report report{
        .prefix = "web/", .trial = facts.present.trial(), .phase = phase, .format = kReportFormat, .started = 7};
    roster.on_report(with_keys(), facts, "m10", report);
    bar(10);
    roster.on_report(with_keys(), facts, "m10", std::nullopt);
  }

  Admitter admitter;
  tests::OpensslAead aead;
  tests::CountingNonces nonces;
  trust::Keys keys{admitter.crypto, aead, nonces};
  FormerParticipants former;
  Facts facts{.prefix = "web/"};
};

TEST_F(RolloutPermission, a_barred_member_does_not_count_again_when_it_is_revoked) {
  Roster roster(former);
  roster.on_report(with_keys(), facts, "m10", Report{.prefix = "web/", .format = kReportFormat});
  EXPECT_EQ(facts.member("m10").presence, Presence::down);
  bar(10);
  roster.refresh(with_keys(), facts);
  EXPECT_EQ(facts.member("m10").presence, Presence::removed);
  admitter.revoke(keys.records, 2, 10);
  roster.refresh(with_keys(), facts);
  EXPECT_EQ(facts.member("m10").presence, Presence::removed);
}

TEST_F(RolloutPermission, a_barred_member_that_is_known_only_by_name_does_not_count_again_when_it_is_revoked) {
  Roster roster(former);
  former.resume({{"web/", "m10", now().wall}, {"web/", "m11", now().wall}}, now().wall);
  bar(10);
  roster.refresh(with_keys(), facts);
  admitter.revoke(keys.records, 2, 10);
  roster.refresh(with_keys(), facts);
  EXPECT_EQ(facts.former, std::set<std::string>{"m11"});
}

TEST_F(RolloutPermission, the_farewell_of_a_barred_member_frees_its_turn_only_with_its_word_on_the_trial) {
  Roster roster(former);
  bar_m10_in_trial(roster, Phase::soaking);
  table::Claim farewell{table::ExcuseClaim{"m10", Incarnation{1}}, {}};
  farewell.evidence.source = Evidence::Source::restarts;
  table->apply(now(), farewell);
  roster.refresh(with_keys(), facts);
  EXPECT_TRUE(facts.member("m10").lacks_result);
  EXPECT_EQ(facts.member("m10").presence, Presence::unsure);
  roster.on_told_end(with_keys(), facts, "m10", {.run = 7, .is_announced = true});
  EXPECT_EQ(facts.member("m10").presence, Presence::departed);
}

TEST_F(RolloutPermission, a_barred_member_that_has_passed_must_confirm_its_rollback_too) {
  Roster roster(former);
  bar_m10_in_trial(roster, Phase::passed);
  steady += kAbsentWait;
  roster.refresh(with_keys(), facts);
  EXPECT_TRUE(facts.member("m10").lacks_result);
}

TEST_F(RolloutPermission, a_member_whose_permission_returns_is_not_down_until_its_sync_has_had_time_to_report) {
  Roster roster(former);
  bar_m10_in_trial(roster, Phase::waiting);
  Report refused = facts.member("m10").report;
  refused.is_stopped = refused.has_ended = true;
  admitter.give_role(keys.records, 2, 10, {"rollout:web/"});
  roster.on_report(with_keys(), facts, "m10", refused);
  const auto row = [this] { return with_member_rows(facts, judge(facts).present).members.at(0); };
  EXPECT_EQ(row().state, "waiting");
  steady += kStepMax;
  roster.refresh(with_keys(), facts);
  EXPECT_EQ(row().state, "down");
  EXPECT_EQ(row().note, "its sync does not run");
}

TEST_F(RolloutPermission, a_node_that_has_never_seen_a_member_barred_waits_for_its_refused_sync_too) {
  Roster roster(former);
  submit(alive("m10", 1, 10));
  roster.on_report(with_keys(), facts, "m10", Report{.prefix = "web/", .is_stopped = true, .is_refused = true});
  EXPECT_TRUE(facts.member("m10").is_readmitted);
}

TEST_F(RolloutPermission, a_barred_member_whose_agent_has_restarted_in_order_still_holds_its_turn) {
  Roster roster(former);
  bar_m10_in_trial(roster, Phase::soaking);
  roster.on_told_end(with_keys(), facts, "m10", {.run = 7, .is_announced = true});
  steady += kAbsentWait;
  const auto presence_after = [&](Phase phase, const char* note) {
    Report told = facts.member("m10").report;
    told.is_refused = true;
    told.phase = phase;
    told.note = note;
    believe_barred_report(facts.members.at("m10"), told, true);
    roster.refresh(with_keys(), facts);
    return facts.member("m10").presence;
  };
  EXPECT_EQ(presence_after(Phase::soaking, ""), Presence::unsure);
  EXPECT_EQ(presence_after(Phase::waiting, ""), Presence::departed);
  EXPECT_EQ(presence_after(Phase::waiting, "its service was not healthy"), Presence::down);
  EXPECT_EQ(presence_after(Phase::waiting, ""), Presence::down) << "its agent has restarted once more";
}

TEST_F(RolloutPermission, a_barred_member_cannot_make_up_participants) {
  submit(alive("m10", 1, 10));
  bar(10);
  Census census(former);
  Context asking = with_keys();
  census.on_time(asking, facts);
  const StreamId stream = std::get<component::Outbox::Request>(out->items().at(0)).stream;
  census.on_answer(asking, facts, stream, {"", wire::RolloutCensus::Coverage::complete, {{"m11"}, {"made-up"}}});
  EXPECT_TRUE(former.of("web/").contains("m11"));
  EXPECT_FALSE(former.of("web/").contains("made-up"));
}

TEST_F(RolloutPermission, a_barred_member_cannot_hand_over_ends_even_in_the_name_of_another) {
  Rollouts service(config, base::Rng(1));
  bar(10);
  const auto leaves_after = [&](const std::string& sealed_by, const std::string& sender) {
    component::Origin origin = on_stream(tests::ip(10), 1);
    origin.sealed = true;
    origin.sender = keys.records.certificate(keys.records.keys_of(sealed_by).at(0));
    const Bytes message =
        wire::encoded(wire::RolloutHandOver{.sender = sender, .prefixes = {{"web/", {{"n2", 7, 0, true, true}}}}});
    Context receiving = with_keys();
    service.on_message(receiving, origin, wire::HearsayType::rollout_hand_over, ByteView(message).subspan(3));
    return service.read(ReadRolloutParticipants{now().wall}, steady).size();
  };
  EXPECT_EQ(leaves_after("m10", "m10"), 0u);
  EXPECT_EQ(leaves_after("m10", "m11"), 0u);
  EXPECT_EQ(leaves_after("m11", "m11"), 1u);
}

}  // namespace hearsay::services::rollout::test
