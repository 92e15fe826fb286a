// Whole nodes elect by voters in the simulator. After every input of a node, at most one says that it leads.
#include "hearsay/voting.h"

#include <gmock/gmock.h>

#include <cstdlib>
#include <map>

#include "hearsay/leader.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Five members that all stand, with a lease of 5 s. The first three vote.
class VotingCluster {
 public:
  static constexpr Place kNodes = 5;
  static constexpr Place kNobody = kNodes;

  VotingCluster(Family family, const SimulatedCluster::Options& options, const std::vector<std::string>& zones = {})
      : cluster(options) {
    cluster.on_notice = [this](Place place, const Notice& notice) {
      if (const auto* keep = notice.as<KeepVote>()) writes_[place] = *keep;
    };
    cluster.on_input = [this](Place) { check(); };
    for (Place place = 0; place < kNodes; ++place) {
      Config config = Config::of(Profile::lan);
      config.family = family;
      config.name = name_of(place);
      config.advertise = address_of(place);
      config.zone = zones.empty() ? "" : zones[place];
      config.contact.seeds = {to_string(address_of(0)), to_string(address_of(1))};
      cluster.add(config);
    }
    for (Place place = 0; place < kNodes; ++place) begin(place);
  }

  void join(Place place, const VoterList& list) {
    cluster.command(place, Ask({}, JoinElection{.name = "db",
                                                .voters = list,
                                                .address = name_of(place) + ":1",
                                                .keeps_votes = true,
                                                .kept = disks[place]}));
  }
  void restart(Place place) {
    if (cluster.is_up(place)) cluster.crash(place);
    writes_.erase(place);
    ++lives_;
    cluster.restart(place, Incarnation{100 * lives_}, LamportTime{1}, lives_);
    begin(place);
  }
  // A write takes up to 10 ms.
  void run_for(Duration duration) {
    for (Duration left = duration; left > Duration{}; left -= milliseconds(10)) {
      cluster.run_for(milliseconds(10));
      for (const auto& [place, keep] : std::exchange(writes_, {})) {
        if (!cluster.is_up(place)) continue;
        if (place != full) disks[place] = keep.vote;
        cluster.command(place, Ask({}, VoteKept{keep.name, keep.number, place == full ? "the disk is full" : ""}));
      }
    }
  }
  void cut(Place place) {
    for (Place other = 0; other < kNodes; ++other) {
      cluster.network().block(place, other);
      cluster.network().block(other, place);
    }
  }
  std::optional<Leader> seen_by(Place place) const { return cluster.node(place).read(ReadLeader{"db"}); }
  std::vector<std::string> warnings(Place place) const {
    return cluster.node(place).read(ReadElections{}).at(0).troubles;
  }
  // The member that all running ones name.
  Place agreed() const {
    for (Place place = 0; place < kNodes && leader != kNobody; ++place) {
      if (!cluster.is_up(place)) continue;
      const auto seen = seen_by(place);
      if (!seen || !seen->leads() || seen->member != name_of(leader) || seen->epoch != epoch) return kNobody;
    }
    return leader;
  }

  SimulatedCluster cluster;
  VoterList voters{{name_of(0), name_of(1), name_of(2)}};
  std::map<Place, std::optional<KeptVote>> disks;
  Place full = kNobody;    // whose disk
  Place paused = kNobody;  // it says nothing until it goes on
  Place leader = kNobody;
  std::uint64_t epoch = 0;  // of the last leader
  std::string wrong;

 private:
  void begin(Place place) {
    cluster.command(place, Join{{}, {to_string(address_of(place == 0 ? 1 : 0))}});
    join(place, voters);
  }
  void check() {
    const Place before = std::exchange(leader, kNobody);
    for (Place place = 0; place < cluster.size(); ++place) {
      const auto seen = cluster.is_up(place) && place != paused ? seen_by(place) : std::nullopt;
      if (!seen || !seen->leads() || seen->member != name_of(place)) continue;
      if (leader != kNobody) wrong = name_of(leader) + " and " + name_of(place) + " lead at once";
      const bool is_same = seen->epoch == epoch && place == last_;
      if (!is_same && seen->epoch <= epoch)
        wrong = name_of(place) + " leads with an old epoch, after " + name_of(before);
      last_ = leader = place;
      epoch = seen->epoch;
    }
  }

  std::map<Place, KeepVote> writes_;
  std::uint32_t lives_ = 1;
  Place last_ = kNobody;
};

class Voted : public testing::TestWithParam<Family>, protected VotingCluster {
 protected:
  Voted() : VotingCluster(GetParam(), {}) { run_for(seconds(15)); }
  void SetUp() override { ASSERT_NE(agreed(), kNobody); }
  void TearDown() override { EXPECT_EQ(wrong, ""); }
};

TEST_P(Voted, another_one_leads_within_a_lease_and_a_second_after_a_crash) {
  const Place first = leader;
  EXPECT_THAT(warnings(first), IsEmpty());
  cluster.crash(first);
  run_for(seconds(6));
  EXPECT_NE(leader, kNobody);
  EXPECT_NE(leader, first);
}

TEST_P(Voted, a_resignation_ends_the_lease_early) {
  const Place first = leader;
  cluster.command(first, Ask({}, StepDown{"db", epoch}));
  run_for(seconds(2));
  EXPECT_NE(leader, kNobody);
  EXPECT_NE(leader, first);
}

TEST_P(Voted, a_member_that_stands_later_asks_at_once) {
  for (Place place = 0; place < kNodes; ++place)
    cluster.command(place, Ask({}, JoinElection{.name = "db", .voters = voters, .keeps_votes = true}));
  run_for(seconds(6));
  ASSERT_EQ(leader, kNobody);
  join(4, voters);
  run_for(milliseconds(50));
  EXPECT_EQ(leader, 4u);
}

TEST_P(Voted, a_leader_that_announces_itself_for_ever_still_ends_with_its_lease) {
  const Place first = leader;
  cut(first);
  run_for(milliseconds(10));
  cluster.command(first, Ask(CommandId{1}, TakeLead{"db", epoch, name_of(first) + ":1"}));
  run_for(seconds(8));
  EXPECT_FALSE(seen_by(first)->leads());
}

TEST_P(Voted, a_voter_that_has_missed_a_write_or_left_meanwhile_votes_again) {
  const Place voter = leader == 0 ? 1 : 0;
  std::optional<KeepVote> missed;
  const auto usual = cluster.on_notice;
  const auto miss_a_write = [&] {
    missed.reset();
    cluster.on_notice = [&](Place place, const Notice& notice) {
      if (place != voter || notice.as<KeepVote>() == nullptr) return usual(place, notice);
      missed = *notice.as<KeepVote>();
    };
    cluster.command(leader, Ask({}, StepDown{"db", epoch}));
    run_for(seconds(12));
    cluster.on_notice = usual;
    ASSERT_TRUE(missed);
    ASSERT_THAT(warnings(voter), testing::Contains(HasSubstr("its disk does not answer")));
  };
  ASSERT_NO_FATAL_FAILURE(miss_a_write());
  join(voter, voters);
  run_for(seconds(3));
  EXPECT_THAT(warnings(voter), IsEmpty());

  ASSERT_NE(leader, kNobody);
  ASSERT_NO_FATAL_FAILURE(miss_a_write());
  cluster.command(voter, Leave{});
  cluster.command(voter, Ask(CommandId{1}, VoteKept{"db", missed->number}));
  run_for(seconds(1));
  EXPECT_THAT(warnings(voter), IsEmpty());
}

TEST_P(Voted, a_member_that_was_cut_off_does_not_disturb_the_leader) {
  const std::uint64_t first = epoch;
  cut(leader == 0 ? 1 : 0);
  run_for(seconds(60));
  cluster.network().heal();
  run_for(seconds(60));
  EXPECT_NE(agreed(), kNobody);
  EXPECT_EQ(epoch, first);
}

TEST_P(Voted, failed_voters_still_count_for_the_majority) {
  cluster.crash(1);
  cluster.crash(2);
  run_for(seconds(120));
  EXPECT_EQ(leader, kNobody);
  EXPECT_THAT(warnings(4), ElementsAre(HasSubstr(name_of(1) + " does not answer"), HasSubstr(name_of(2))));
  restart(1);
  run_for(seconds(20));
  EXPECT_NE(agreed(), kNobody);
}

TEST_P(Voted, a_full_disk_means_no_vote) {
  full = 1;
  cluster.crash(2);
  if (leader != 2) cluster.command(leader, Ask({}, StepDown{"db", epoch}));
  run_for(seconds(30));
  EXPECT_EQ(leader, kNobody);
  EXPECT_THAT(warnings(1), testing::Contains(HasSubstr("cannot keep votes: the disk is full")));
  full = kNobody;
  run_for(seconds(10));
  EXPECT_NE(agreed(), kNobody);
}

TEST_P(Voted, epochs_go_on_rising_after_a_restart_of_all_with_one_disk_lost) {
  const std::uint64_t first = epoch;
  for (Place place = 0; place < kNodes; ++place) cluster.crash(place);
  disks[0].reset();
  for (Place place = 0; place < kNodes; ++place) restart(place);
  run_for(seconds(20));
  EXPECT_NE(agreed(), kNobody);
  EXPECT_GT(epoch, first);
  EXPECT_THAT(warnings(0), IsEmpty());
}

TEST_P(Voted, a_dead_voter_is_replaced_in_two_steps_while_the_leader_stays) {
  const std::uint64_t first = epoch;
  const Place dead = leader == 0 ? 1 : 0;
  cluster.crash(dead);
  const auto give_all = [&] {
    ++voters.number;
    for (Place place = 0; place < kNodes; ++place) {
      if (place != dead) join(place, voters);
    }
    run_for(seconds(15));
  };
  voters.names.push_back(name_of(3));
  give_all();
  std::erase(voters.names, name_of(dead));
  give_all();
  ASSERT_NE(agreed(), kNobody);
  EXPECT_EQ(epoch, first);
  EXPECT_THAT(warnings(leader), IsEmpty());
}

TEST_P(Voted, lists_that_differ_and_voters_that_are_no_members_are_named) {
  join(2, {{name_of(0), name_of(2), "typo"}});
  run_for(seconds(10));
  EXPECT_NE(agreed(), kNobody);
  EXPECT_THAT(warnings(4), ElementsAre(HasSubstr(name_of(2) + " has another list of voters with the same number")));
  EXPECT_THAT(warnings(2), ElementsAre(HasSubstr("has another list"), HasSubstr("does not follow it"),
                                       HasSubstr("the voter typo is no member")));
}

TEST_P(Voted, a_member_that_leaves_gives_its_lease_back) {
  const Place first = leader;
  cluster.command(first, Leave{});
  run_for(seconds(3));
  EXPECT_NE(leader, kNobody);
  EXPECT_NE(leader, first);
}

INSTANTIATE_TEST_SUITE_P(Families, Voted, testing::Values(Family::swim, Family::heartbeat), [](const auto& family) {
  return std::string(family.param == Family::swim ? "swim" : "heartbeat");
});

TEST(VotedInZones, voters_may_be_in_three_zones) {
  VotingCluster voting(Family::swim, {}, {"eu", "us", "asia", "eu", "us"});
  voting.run_for(seconds(40));
  const Place first = voting.agreed();
  ASSERT_NE(first, VotingCluster::kNobody);
  voting.cluster.crash(first);
  voting.run_for(seconds(30));
  EXPECT_NE(voting.agreed(), VotingCluster::kNobody);
  EXPECT_EQ(voting.wrong, "");
}

// HEARSAY_VOTING_SEEDS=500 runs the long form.
TEST(VotedSwarm, only_one_leads_through_random_faults) {
  const char* const given = std::getenv("HEARSAY_VOTING_SEEDS");  // NOLINT(concurrency-mt-unsafe): one thread
  const std::uint64_t seeds = given == nullptr ? 2 : std::strtoull(given, nullptr, 10);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    base::Rng rng(seed);
    SimulatedCluster::Options options{.seed = seed, .network = {}};
    options.network.duplicate = options.network.reorder = 0.05;
    options.network.reorder_by = seconds(2);
    VotingCluster voting(seed % 2 == 0 ? Family::swim : Family::heartbeat, options);
    SimulatedCluster& cluster = voting.cluster;
    voting.run_for(seconds(20));
    cluster.network().set_loss(rng.unit() * 0.2);
    for (int faults = 0; faults < 30; ++faults) {
      const bool hits_leader = rng.chance(0.5) && voting.leader != VotingCluster::kNobody;
      const Place place = hits_leader ? voting.leader : rng.bounded(VotingCluster::kNodes);
      for (Place peer = 0; peer < VotingCluster::kNodes; ++peer)
        cluster.set_drift(peer, peer == place ? -100'000 : 100'000);
      const std::uint64_t fault = rng.bounded(6);
      if (fault == 0) voting.cut(place);
      if (fault == 1) cluster.pause(voting.paused = place);
      if (fault == 2) cluster.power_off(place);
      if (fault == 3) voting.full = place;
      voting.run_for(rng.within(seconds(10)));
      if (fault == 1) {
        cluster.resume(place);
        voting.run_for(milliseconds(10));
      }
      if (fault == 4 && voting.disks[0] && voting.disks[1] && voting.disks[2]) voting.disks[place].reset();
      if (fault == 2 || fault == 4) voting.restart(place);
      for (Place peer = 0; fault == 5 && peer < VotingCluster::kNodes; ++peer) voting.restart(peer);
      voting.full = voting.paused = VotingCluster::kNobody;
      cluster.network().heal();
      voting.run_for(rng.within(seconds(10)));
    }
    cluster.network().set_loss(0);
    voting.run_for(seconds(120));
    ASSERT_EQ(voting.wrong, "") << "seed " << seed;
    ASSERT_NE(voting.agreed(), VotingCluster::kNobody) << "seed " << seed;
    ASSERT_GT(voting.epoch, 3u) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hearsay::sim
