#include "agent/api/cause.h"

#include <gtest/gtest.h>

namespace hearsay::agent {
namespace {

using What = MemberChange::What;

const Now kThen{Time{std::chrono::seconds(100)}, WallTime{std::chrono::seconds(1'000'000'000)}};

class Cause : public testing::Test {
 protected:
  Cause() {
    row_.name = told_.member = "n7";
    row_.address = parse_address("10.0.0.7:7946").value();
  }
  void is(Status status) { row_.status = status; }
  void happened(What what, Evidence::Source source, std::vector<std::string> accusers = {}) {
    MemberChange change;
    change.what = what;
    change.member = row_;
    change.evidence = evidence(source, std::move(accusers));
    history_.push_back({kThen, change});
  }
  static Evidence evidence(Evidence::Source source, std::vector<std::string> accusers) {
    Evidence made;
    made.source = source;
    if (!accusers.empty()) made.accuser = accusers.front();
    if (accusers.size() > 1) made.confirmers.assign(accusers.begin() + 1, accusers.end());
    return made;
  }
  std::string said() const { return cause_of(&row_, history_, told_, kThen); }

  Member row_;
  std::vector<Notice> history_;
  Explanation told_;
};

TEST_F(Cause, a_failure_is_told_with_what_its_machine_said) {
  is(Status::failed);
  EXPECT_EQ(said(), "n7 has failed");
  happened(What::suspected, Evidence::Source::own_probe, {"n1"});
  happened(What::failed, Evidence::Source::refused, {"n1", "n2", "n3"});
  EXPECT_EQ(said(),
            "n7 has failed: its machine refuses connections to port 7946: the process is gone, say n1, n2 and n3");
}

TEST_F(Cause, a_member_that_has_stopped_and_is_not_suspected_yet_is_not_called_well) {
  is(Status::alive);
  happened(What::excused, Evidence::Source::restarts, {"n1"});
  EXPECT_EQ(said(), "n7 is alive, but it said at 2001-09-09T01:46:40.000Z that it restarts, and is not back yet");
  ++row_.incarnation.value;
  EXPECT_EQ(said(), "n7 is alive, and nobody doubts it");
}

TEST_F(Cause, a_failure_after_an_orderly_stop_does_not_read_like_a_crash) {
  is(Status::alive);
  happened(What::excused, Evidence::Source::restarts, {"n1"});
  is(Status::failed);
  happened(What::failed, Evidence::Source::own_timer, {"n2"});
  EXPECT_EQ(said(), "n7 has failed: it stopped in order at 2001-09-09T01:46:40.000Z, and has not come back");
}

TEST_F(Cause, the_member_that_told_of_it_may_know_better) {
  is(Status::failed);
  happened(What::failed, Evidence::Source::gossip, {"n2"});
  EXPECT_EQ(said(), "n7 has failed: that is what n2 told");
  told_.testimony.emplace().evidence = evidence(Evidence::Source::unreachable, {"n2", "n3"});
  EXPECT_EQ(said(), "n7 has failed: nothing comes back from its machine: it is down or cut off, say n2 and n3");
  told_.testimony->missing = "a Serf agent";
  EXPECT_EQ(said(), "n7 has failed: that is what n2 told");
}

TEST_F(Cause, silence_alone_names_those_who_met_it) {
  is(Status::suspect);
  happened(What::suspected, Evidence::Source::gossip, {"n2"});
  EXPECT_EQ(said(), "n7 is suspected, and may still refute that: it did not answer n2");
  is(Status::failed);
  happened(What::failed, Evidence::Source::own_timer, {"n2", "n3"});
  EXPECT_EQ(said(), "n7 has failed: it did not answer n2 and n3, and it has not objected in time");
}

TEST_F(Cause, an_excuse_says_how_long_it_holds) {
  is(Status::suspect);
  row_.excuse = Excuse{true, kThen.steady + std::chrono::seconds(30)};
  happened(What::excused, Evidence::Source::restarts, {"n2"});
  EXPECT_EQ(said(),
            "n7 is silent, and nobody calls it failed before 2001-09-09T01:47:10.000Z: it said that it restarts, "
            "says n2");
}

TEST_F(Cause, the_last_incident_of_a_healthy_member_is_told) {
  EXPECT_EQ(said(), "n7 is alive, and nobody doubts it");
  happened(What::joined, Evidence::Source::gossip);
  EXPECT_EQ(said(), "n7 is alive: it joined at 2001-09-09T01:46:40.000Z");
  happened(What::suspected, Evidence::Source::gossip);
  happened(What::refuted, Evidence::Source::gossip);
  EXPECT_EQ(said(), "n7 is alive: it was suspected, and objected at 2001-09-09T01:46:40.000Z");
  happened(What::restarted, Evidence::Source::gossip);
  EXPECT_EQ(said(), "n7 is alive: it restarted at 2001-09-09T01:46:40.000Z");
  happened(What::restarted, Evidence::Source::gossip);
  EXPECT_EQ(said(), "n7 is alive: it restarted at 2001-09-09T01:46:40.000Z, 2 times lately");
  happened(What::failed, Evidence::Source::gossip);
  happened(What::joined, Evidence::Source::gossip);
  EXPECT_EQ(said(), "n7 is alive: it had failed, and came back at 2001-09-09T01:46:40.000Z");
}

TEST_F(Cause, a_broken_link_is_reported_for_a_member_that_is_well) {
  Link& link = told_.links.emplace_back();
  link.self = "n1";
  link.member = "n7";
  EXPECT_EQ(said(), "n7 is alive, but " + describe(link));
}

TEST_F(Cause, a_forgotten_member_has_no_state) {
  EXPECT_TRUE(cause_of(nullptr, history_, told_, kThen).starts_with("n7 is forgotten"));
}

TEST_F(Cause, a_member_that_sends_what_cannot_be_read_runs) {
  happened(What::failed, Evidence::Source::refused, {"n2", "n3"});
  is(Status::failed);
  told_.unreadable = Unreadable{kThen.steady - std::chrono::seconds(3)};
  EXPECT_EQ(
      said(),
      "n7 is failed, but its process runs: what it sends is encrypted with a key that this agent does not have "
      "(the last of it 3s ago). Give the side that missed the last change of the keys the keyring file of the "
      "other, and restart it");
  told_.unreadable->plaintext = true;
  EXPECT_NE(said().find("what it sends is not encrypted"), std::string::npos);
  told_.unreadable = Unreadable{kThen.steady, false, "8d9f3a01"};
  EXPECT_NE(said().find("encrypted with an old key, 8d9f3a01 ("), std::string::npos);
}

TEST_F(Cause, a_member_that_did_not_return_with_this_agent_is_told_as_such) {
  happened(What::failed, Evidence::Source::missed);
  is(Status::failed);
  EXPECT_EQ(said(),
            "n7 has failed: it was a member before this agent restarted, and nothing has been heard of it since");
}

}  // namespace
}  // namespace hearsay::agent
