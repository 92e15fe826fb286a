#include "services/rollout/roster.h"

#include "membership/component/ephemeral.h"
#include "services/rollout/judge.h"
#include "services/rollout/missed_ends.h"
#include "services/rollout/plan.h"
#include "services/rollout/replacements.h"
#include "support/component_fixture.h"

namespace hearsay::services::rollout::test {

class RolloutRoster : public tests::ComponentFixture {
 protected:
  void report(const std::string& name, std::uint64_t started) {
    roster.on_report(context(), facts, name, Report{.prefix = "web/", .format = kReportFormat, .started = started});
    roster.refresh(context(), facts);
  }
  void hear(auto body, Evidence::Source source = Evidence::Source::gossip) {
    table::Claim claim{body, {}};
    claim.evidence.source = source;
    roster.on_outcome(context(), facts, table->apply(now(), claim));
  }

  FormerParticipants former;
  Roster roster{former};
  Facts facts{.prefix = "web/", .present = {"new", "2"}, .good = {"old", "1"}};
};

TEST_F(RolloutRoster, a_farewell_counts_only_with_a_report_of_the_run_that_the_plan_names) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"n2"}, .started = {{"n2", 7}}};
  add(2);
  table::Claim farewell{table::ExcuseClaim{"n2", Incarnation{1}}, {}};
  farewell.evidence.source = Evidence::Source::restarts;
  table->apply(now(), farewell);
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  report("n2", 6);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  report("n2", 7);
  EXPECT_EQ(facts.member("n2").presence, Presence::departed);
}

TEST_F(RolloutRoster, a_new_machine_replaces_one_member_of_a_blocked_plan_in_the_next_version) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"a", "b", "n2"}};
  facts.present.plan->added = {"n2"};
  add(2);
  report("n2", 1);
  EXPECT_TRUE(facts.members.contains("a")) << "it may be trying this version";
  facts.present = {"next", "3"};
  roster.refresh(context(), facts);
  EXPECT_FALSE(facts.members.contains("a"));
  EXPECT_TRUE(facts.members.contains("b"));
}

TEST_F(RolloutRoster, a_leave_that_others_have_declared_is_no_orderly_end) {
  for (std::uint8_t last = 2; last <= 4; ++last) add(last);
  for (const char* name : {"n2", "n3", "n4"}) report(name, 1);
  hear(table::SuspectClaim{"n2", Incarnation{1}, "n4"});
  hear(table::DeadClaim{"n2", Incarnation{1}, "n2"});
  hear(table::DeadClaim{"n3", Incarnation{1}, "n3"}, Evidence::Source::moved);
  hear(table::IntentClaim{"n4", LamportTime{5}, table::Intent::leaving});
  hear(table::DeadClaim{"n4", Incarnation{1}, "n4"});
  EXPECT_EQ(facts.member("n2").presence, Presence::removed);
  EXPECT_EQ(facts.member("n3").presence, Presence::removed);
  EXPECT_EQ(facts.member("n4").presence, Presence::departed);
}

TEST_F(RolloutRoster, a_leave_needs_the_members_own_word_even_if_nobody_has_missed_it) {
  for (std::uint8_t last = 2; last <= 5; ++last) add(last);
  for (const char* name : {"n2", "n3", "n4"}) report(name, 1);
  hear(table::IntentClaim{"n3", LamportTime{5}, table::Intent::leaving, true});
  roster.on_report(context(), facts, "n5", Report{.prefix = "web/", .format = kReportFormat, .has_ended = true});
  for (const char* name : {"n2", "n3", "n4", "n5"}) hear(table::DeadClaim{name, Incarnation{1}, name});
  hear(table::IntentClaim{"n4", LamportTime{5}, table::Intent::leaving});
  EXPECT_EQ(facts.member("n2").presence, Presence::removed) << "another zone has given up on it";
  EXPECT_EQ(facts.member("n3").presence, Presence::removed) << "it was pruned";
  EXPECT_EQ(facts.member("n4").presence, Presence::removed) << "it was forced to leave";
  EXPECT_EQ(facts.member("n5").presence, Presence::departed);
}

TEST_F(RolloutRoster, an_ephemeral_member_that_another_zone_has_given_up_on_counts_until_it_is_forced_to_leave) {
  config.zone = "north";
  rebuild();
  const Bytes tags = wire::encode_tags({{std::string(kEphemeralTag), "yes"}});
  table::AliveClaim job = alive("job", 1, 2);
  job.meta = tags;
  submit(job);
  report("job", 1);
  hear(table::DeadClaim{"job", Incarnation{1}, "job"});
  EXPECT_TRUE(is_in_fleet(facts, "job"));
  hear(table::IntentClaim{"job", LamportTime{5}, table::Intent::leaving});
  EXPECT_FALSE(is_in_fleet(facts, "job"));
}

class RolloutRosterInTrial : public RolloutRoster {
 protected:
  RolloutRosterInTrial() {
    facts.present.plan =
        Plan{.version = "new", .stages = "1", .order = {"n2", "gone"}, .started = {{"n2", 7}, {"gone", 7}}};
    add(2);
    add(3);
    soak(7);
  }
  void soak(std::uint64_t started) {
    const Report soaking{.prefix = "web/",
                         .trial = facts.present.trial(),
                         .phase = Phase::soaking,
                         .format = kReportFormat,
                         .started = started,
                         .resumed_from = 1};
    roster.on_report(context(), facts, "n2", soaking);
    roster.refresh(context(), facts);
  }
  void tell(const std::string& name, const OrderlyEnd& end) {
    roster.on_told_end(context(), facts, name, end);
    roster.refresh(context(), facts);
  }
  bool halts() const { return judge(facts).present.due == Verdict::Due::halt; }
  SilentMembers asked_about() { return silent_members(context(), facts, judge(facts)); }
};

TEST_F(RolloutRosterInTrial, the_others_are_asked_again_when_a_silence_would_halt_the_version) {
  const SilentMembers while_it_was_up = asked_about();
  ASSERT_TRUE(while_it_was_up.contains("n2")) << "to a newcomer, it may only look alive";
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  roster.refresh(context(), facts);
  EXPECT_TRUE(asked_about().at("n2").would_halt);
  EXPECT_NE(asked_about().at("n2"), while_it_was_up.at("n2"));
}

TEST_F(RolloutRosterInTrial, only_the_members_own_word_about_the_same_run_explains_its_silence) {
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_TRUE(asked_about().contains("n2"));
  tell("n2", {.run = 7, .has_left = true});
  EXPECT_TRUE(halts()) << "the other node may have taken a forced leave for an orderly one";
  for (const std::uint64_t other_run : {6u, 8u}) tell("n2", {.run = other_run, .is_announced = true});
  EXPECT_TRUE(halts());
  EXPECT_FALSE(roster.end_of(context(), facts, "n2"));
  tell("n2", {.run = 7, .is_announced = true});
  EXPECT_FALSE(halts());
  EXPECT_FALSE(asked_about().contains("n2"));
  EXPECT_TRUE(roster.end_of(context(), facts, "n2").value().is_announced);
}

TEST_F(RolloutRosterInTrial, a_leave_from_before_this_node_started_is_asked_for_passed_on_and_saved) {
  tell("gone", {.run = 6, .has_left = true});
  EXPECT_TRUE(asked_about().contains("gone")) << "that was an earlier run";
  tell("gone", {.run = 7, .has_left = true});
  EXPECT_FALSE(asked_about().contains("gone"));
  EXPECT_EQ(roster.end_of(context(), facts, "gone").value().run, 7u);
  EXPECT_EQ(former.ends().saved_leaves(now().wall).size(), 1u);
  EXPECT_TRUE(revise_plan(facts).gone.empty());
  steady += kAbsentWait;
  roster.refresh(context(), facts);
  EXPECT_TRUE(revise_plan(facts).gone.contains("gone"));
}

TEST_F(RolloutRosterInTrial, a_report_from_before_a_shutdown_does_not_make_the_next_run_one_that_has_begun) {
  hear(table::ExcuseClaim{"n2", Incarnation{1}}, Evidence::Source::restarts);
  hear(alive("n2", 17, 2));
  hear(table::DeadClaim{"n2", Incarnation{17}, "n3"});
  EXPECT_FALSE(halts());
  hear(alive("n2", 33, 2));
  soak(8);
  hear(table::DeadClaim{"n2", Incarnation{33}, "n3"});
  EXPECT_TRUE(halts());
}

TEST_F(RolloutRosterInTrial, a_report_that_overtakes_the_news_of_its_members_return_halts_nothing_for_a_while) {
  hear(table::DeadClaim{"n2", Incarnation{1}, "n2"});
  tell("n2", {.run = 7, .has_left = true, .is_announced = true});
  steady += std::chrono::seconds(8);
  soak(8);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  steady += kReportWait;
  roster.refresh(context(), facts);
  EXPECT_TRUE(halts()) << "it may have died of the version at once";
}

TEST_F(RolloutRosterInTrial, a_member_that_another_edition_of_the_plan_does_not_mention_still_counts) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"n2"}};
  roster.refresh(context(), facts);
  EXPECT_EQ(revise_plan(facts).absent, std::set<std::string>{"gone"});
  facts.present.plan->gone = {"gone"};
  roster.refresh(context(), facts);
  EXPECT_TRUE(facts.former.empty());
}

TEST_F(RolloutRosterInTrial, a_farewell_alone_does_not_say_that_the_trial_has_not_failed) {
  hear(table::ExcuseClaim{"n2", Incarnation{1}}, Evidence::Source::restarts);
  steady += kAbsentWait;
  roster.refresh(context(), facts);
  EXPECT_FALSE(revise_plan(facts).gone.contains("n2"));
  EXPECT_FALSE(halts());
  EXPECT_TRUE(asked_about().contains("n2"));
  steady += kReportWait;
  roster.refresh(context(), facts);
  EXPECT_TRUE(halts());
  tell("n2", {.run = 7, .is_announced = true});
  EXPECT_TRUE(revise_plan(facts).gone.contains("n2"));
}

TEST_F(RolloutRosterInTrial, a_newcomer_asks_for_a_member_that_has_begun_before_it_finds_it_failed) {
  EXPECT_TRUE(asked_about().contains("n2"));
  tell("n2", {.run = 7, .is_announced = true});
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_FALSE(halts());
}

TEST_F(RolloutRosterInTrial, an_end_that_was_told_before_the_report_counts_once_the_member_is_missed) {
  tell("n3", {.run = 7, .is_announced = true});
  report("n3", 7);
  EXPECT_EQ(facts.member("n3").presence, Presence::up);
  EXPECT_TRUE(roster.end_of(context(), facts, "n3")) << "another node may miss it sooner";
  hear(table::DeadClaim{"n3", Incarnation{1}, "n2"});
  EXPECT_EQ(facts.member("n3").presence, Presence::departed);
}

TEST_F(RolloutRosterInTrial, a_told_end_does_not_excuse_the_next_run) {
  tell("n2", {.run = 7, .is_announced = true});
  soak(8);
  tell("n2", {.run = 7, .is_announced = true});
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_TRUE(halts());
  EXPECT_FALSE(roster.end_of(context(), facts, "n2"));
}

TEST_F(RolloutRosterInTrial, the_end_of_a_run_without_a_report_explains_the_one_before_only_if_the_member_says_so) {
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  tell("n2", {.run = 8, .is_announced = true});
  EXPECT_TRUE(halts());
  tell("n2", {.run = 9, .is_announced = true, .run_before = 6});
  EXPECT_TRUE(halts()) << "its disk is a backup";
  tell("n2", {.run = 10, .is_announced = true, .run_before = 7});
  EXPECT_FALSE(halts());
  EXPECT_EQ(roster.end_of(context(), facts, "n2").value().run_before, 7U);
}

TEST_F(RolloutRosterInTrial, a_node_is_cut_off_only_if_its_last_peer_has_fallen_silent) {
  const auto is_cut_off_after = [&](auto claim) {
    steady += std::chrono::seconds(1);
    hear(claim);
    roster.refresh(context(), facts);
    return facts.is_cut_off;
  };
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_FALSE(is_cut_off_after(table::DeadClaim{"n3", Incarnation{1}, "n3"}));
  add(4);
  EXPECT_FALSE(is_cut_off_after(table::DeadClaim{"n4", Incarnation{1}, "self"})) << "it has never heard n4";
  add(5);
  table->heard_from(table->find("n5"), steady);
  EXPECT_TRUE(is_cut_off_after(table::DeadClaim{"n5", Incarnation{1}, "self"}));
}

TEST_F(RolloutRosterInTrial, an_end_in_the_plan_frees_the_place_unless_the_member_returns) {
  facts.present.plan->ended = {{"gone", 7}, {"n2", 6}};
  roster.refresh(context(), facts);
  EXPECT_TRUE(revise_plan(facts).gone.empty());
  steady += kAbsentWait;
  roster.refresh(context(), facts);
  EXPECT_EQ(revise_plan(facts).gone, std::set<std::string>{"gone"});
  EXPECT_TRUE(revise_plan(facts).ended.empty());
}

TEST_F(RolloutRosterInTrial, an_old_farewell_does_not_excuse_a_run_that_only_reports_have_shown) {
  hear(table::ExcuseClaim{"n2", Incarnation{1}}, Evidence::Source::restarts);
  steady += std::chrono::seconds(20);
  soak(8);
  hear(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_TRUE(halts());
}

TEST_F(RolloutRoster, a_member_asks_for_those_that_do_not_confirm_its_turn_although_they_look_alive) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"self"}, .gone = {"n2"}};
  add(2);
  report("n2", 7);
  const Report announced{
      .prefix = "web/", .trial = facts.present.trial(), .phase = Phase::announced, .format = kReportFormat};
  roster.on_report(context(), facts, "self", announced);
  steady += std::chrono::seconds(6);
  roster.refresh(context(), facts);
  EXPECT_TRUE(silent_members(context(), facts, judge(facts)).contains("n2"));
  roster.on_told_end(context(), facts, "n2", {.run = 7, .ago = std::chrono::seconds(5), .is_announced = true});
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.member("n2").presence, Presence::departed);
}

TEST_F(RolloutRoster, a_node_asks_for_suspects_that_it_needs_for_the_half) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"n2"}};
  add(2);
  report("n2", 7);
  hear(table::SuspectClaim{"n2", Incarnation{1}, "n3"});
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  EXPECT_TRUE(silent_members(context(), facts, judge(facts)).contains("n2"));
}

TEST_F(RolloutRoster, a_late_member_asks_for_a_suspect_that_is_in_its_queue) {
  facts.present = facts.good;
  add(2);
  const Report behind{.prefix = "web/", .format = kReportFormat, .started = 7, .fallback = "older"};
  for (const char* name : {"self", "n2"}) roster.on_report(context(), facts, name, behind);
  roster.refresh(context(), facts);
  EXPECT_FALSE(silent_members(context(), facts, judge(facts)).contains("n2"));
  add(3);
  report("n3", 7);
  hear(table::SuspectClaim{"n2", Incarnation{1}, "n3"});
  roster.refresh(context(), facts);
  EXPECT_TRUE(silent_members(context(), facts, judge(facts)).contains("n2"));
}

TEST_F(RolloutRosterInTrial, a_shutdown_right_after_the_reboot_does_not_hide_a_crash) {
  hear(alive("n2", 17, 2));
  hear(table::NewLifeClaim{"n2", 5});
  EXPECT_FALSE(halts()) << "only its agent may have restarted";
  hear(table::ExcuseClaim{"n2", Incarnation{17}}, Evidence::Source::restarts);
  tell("n2", {.run = 7, .is_announced = true});
  EXPECT_TRUE(halts());
  facts.present.plan->gone = {"n2"};
  EXPECT_TRUE(halts()) << "the author of that plan has seen only the shutdown";
}

TEST_F(RolloutRosterInTrial, nor_does_it_if_the_member_was_found_failed_or_forced_to_leave) {
  std::uint32_t incarnation = 1;
  for (const char* accuser : {"n3", "n2"}) {
    hear(table::DeadClaim{"n2", Incarnation{incarnation}, accuser});
    incarnation += 16;
    hear(alive("n2", incarnation, 2));
    hear(table::ExcuseClaim{"n2", Incarnation{incarnation}}, Evidence::Source::restarts);
    EXPECT_TRUE(halts()) << accuser;
    hear(alive("n2", ++incarnation, 2));
    soak(incarnation);
    EXPECT_FALSE(halts());
  }
}

TEST_F(RolloutRoster, a_late_member_that_returns_from_its_turn_with_an_empty_disk_halts_the_others) {
  add(2);
  for (const Phase phase : {Phase::passed, Phase::applying}) {
    const Report late{.prefix = "web/", .trial = facts.good.trial(), .phase = phase, .turns = 1, .is_late = true};
    roster.on_report(context(), facts, "n2", late);
    report("n2", 2);
    EXPECT_EQ(judge(facts).late.due == Verdict::Due::halt, phase == Phase::applying);
  }
}

TEST_F(RolloutRoster, a_new_machine_that_dies_in_its_soak_is_not_hidden_by_a_successor_with_its_name) {
  add(2);
  Report soaking{.prefix = "web/", .trial = facts.good.trial(), .phase = Phase::soaking, .format = kReportFormat};
  soaking.is_late = soaking.is_new = true;
  const auto halts_after_start = [&](std::uint64_t started, std::uint64_t resumed_from) {
    soaking.started = started;
    soaking.resumed_from = resumed_from;
    roster.on_report(context(), facts, "n2", soaking);
    return judge(facts).late.due == Verdict::Due::halt;
  };
  EXPECT_FALSE(halts_after_start(7, 0));
  EXPECT_FALSE(halts_after_start(8, 7)) << "it has kept its disk";
  EXPECT_TRUE(halts_after_start(9, 0));
}

TEST_F(RolloutRoster, a_member_that_leaves_with_a_doubt_blocks_only_until_those_it_missed_have_reported) {
  facts.may_predate_start = true;
  add(2);
  const Report last{.prefix = "web/", .format = kReportFormat, .has_ended = true, .unheard = {"n3"}};
  roster.on_report(context(), facts, "n2", last);
  hear(table::DeadClaim{"n2", Incarnation{1}, "n2"});
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.unheard, std::vector<std::string>{"n3"});
  add(3);
  report("n3", 1);
  EXPECT_TRUE(facts.unheard.empty());
}

TEST_F(RolloutRoster, a_member_is_in_doubt_as_soon_as_a_newcomer_has_its_address) {
  add(2);
  report("n2", 1);
  steady += std::chrono::seconds(1);
  submit(alive("successor", 1, 2));
  report("successor", 2);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  EXPECT_EQ(facts.member("successor").presence, Presence::up);
  table->apply(now(), table::Claim{table::DeadClaim{"n2", Incarnation{1}, "n2"}, {}});
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.member("n2").presence, Presence::removed) << "that is no orderly leave";
}

TEST_F(RolloutRoster, the_end_of_a_wiped_member_counts_only_where_its_planned_run_is_known) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"kept", "watched", "wiped"}};
  for (const std::string& name : facts.present.plan->order) facts.present.plan->started[name] = 7;
  const auto presence_after_end = [&](const std::string& name, std::uint64_t first_start) {
    Report last{.prefix = "web/", .format = kReportFormat, .started = 9, .resumed_from = first_start};
    last.has_ended = true;
    roster.on_report(context(), facts, name, last);
    return facts.member(name).presence;
  };
  report("watched", 7);
  EXPECT_EQ(presence_after_end("kept", 7), Presence::departed);
  EXPECT_EQ(presence_after_end("watched", 8), Presence::departed);
  EXPECT_EQ(presence_after_end("wiped", 8), Presence::down);
}

TEST_F(RolloutRoster, saved_participants_count_until_they_report_or_a_new_machine_replaces_them) {
  former.resume({{"web/", "job-1", now().wall}, {"web/", "job-2", now().wall}, {"web/", "n2", now().wall}},
                now().wall);
  for (std::uint8_t last = 2; last <= 4; ++last) add(last);
  report("n2", 1);
  EXPECT_FALSE(facts.knows_fleet);
  roster.on_report(context(), facts, "n3", Report{.prefix = "web/", .format = kReportFormat, .resumed_from = 1});
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.former, (std::set<std::string>{"job-1", "job-2"}));
  report("n4", 1);
  EXPECT_TRUE(facts.knows_fleet);
  EXPECT_EQ(facts.former.size(), 1u);
}

TEST_F(RolloutRoster, new_machines_replace_the_same_members_however_this_node_has_learned_of_them) {
  const auto down_for = [](int seconds) {
    return Participant{.absent_for = std::chrono::seconds(seconds), .report = {.prefix = "web/"}};
  };
  facts.members = {{"job-1", down_for(2)}, {"job-3", down_for(1)}};
  former.resume({{"web/", "job-2", now().wall}}, now().wall);
  add(2);
  report("n2", 1);
  EXPECT_TRUE(facts.member("job-1").is_replaced);
  add(3);
  report("n3", 1);
  EXPECT_TRUE(facts.former.empty());
  EXPECT_FALSE(facts.member("job-3").is_replaced);
}

TEST_F(RolloutRoster, a_new_machine_replaces_a_member_that_is_still_suspect) {
  facts.members["job-1"] = {
      .presence = Presence::unsure, .report = {.prefix = "web/"}, .reporting_for = kReportWait};
  add(2);
  roster.on_report(context(), facts, "n2", Report{.prefix = "web/", .format = kReportFormat});
  EXPECT_TRUE(is_in_fleet(facts, "job-1"));
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.member("job-1").presence, Presence::down);
  EXPECT_FALSE(is_in_fleet(facts, "job-1"));
}

TEST_F(RolloutRoster, a_node_that_has_just_started_takes_the_replacements_of_its_peer) {
  for (const char* name : {"job-1", "job-2", "job-3"})
    facts.members[name] = {.presence = Presence::unsure, .report = {.prefix = "web/"}};
  add(2);
  roster.on_report(context(), facts, "n2", Report{.prefix = "web/", .format = kReportFormat});
  EXPECT_FALSE(facts.member("job-1").is_replaced) << "n2 may be an old member";
  adopt_replacements(context(), facts, former, {{"job-2", now().wall}, {"job-3", now().wall}}, true);
  EXPECT_TRUE(facts.member("job-1").is_replaced);
  EXPECT_TRUE(facts.member("job-2").is_replaced) << "by n2, which the peer has yet to hear of";
  EXPECT_FALSE(facts.member("job-3").is_replaced);
}

TEST_F(RolloutRoster, a_new_machine_with_the_name_of_one_that_has_left_replaces_no_other) {
  former.resume({{"web/", "job-1", now().wall}}, now().wall);
  former.forget("n2");
  add(2);
  report("n2", 1);
  EXPECT_EQ(facts.former.size(), 1u);
}

TEST_F(RolloutRoster, members_that_a_whole_saved_list_lacks_are_not_missed) {
  config.first_incarnation = Incarnation{17};
  table->arrival().missed = 3;
  add(2);
  for (const bool is_whole : {false, true}) {
    former.resume({{"web/", "n2", now().wall, RolloutParticipant::Kind::counted, is_whole}}, now().wall);
    roster.refresh(context(), facts);
    EXPECT_EQ(facts.knows_fleet, is_whole);
  }
}

TEST_F(RolloutRoster, saved_peers_that_a_witness_has_seen_leave_are_not_missed_even_without_a_whole_list) {
  config.first_incarnation = Incarnation{17};
  former.resume({{"web/", "n2", now().wall}, {"web/", "n3", now().wall}}, now().wall);
  for (std::uint8_t last = 2; last <= 3; ++last) {
    const std::string name = "n" + std::to_string(last);
    table::Claim saved{alive(name, 0, last), {}};
    saved.kind = table::Claim::Kind::missed;
    table->apply(now(), saved);
  }
  former.note_leave("n2");
  former.note_leave("n3");
  roster.refresh(context(), facts);
  EXPECT_FALSE(facts.knows_fleet) << "those leaves may be older than the list";
  former.forget("n2");
  former.forget("n3");
  roster.refresh(context(), facts);
  EXPECT_TRUE(facts.knows_fleet);
}

TEST_F(RolloutRoster, a_node_without_records_is_no_new_cluster_while_an_unknown_member_probes_it) {
  facts.good = {};
  table->arrival().unknown_prober = "n2";
  table->arrival().probed_at = steady;
  roster.refresh(context(), facts);
  EXPECT_FALSE(facts.knows_fleet);
  add(2);
  roster.refresh(context(), facts);
  EXPECT_TRUE(facts.knows_fleet);
}

}  // namespace hearsay::services::rollout::test
