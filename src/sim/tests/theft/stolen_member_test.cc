// A cluster with identities, in which somebody has the keys of one member and lies with them.
#include <gtest/gtest.h>

#include "hearsay/catalogue.h"
#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "hearsay/readiness.h"
#include "hearsay/state.h"
#include "membership/engine/secrets.h"
#include "services/identity/file.h"
#include "sim/forgery/thief.h"
#include "sim/tests/theft/identity_cluster.h"

namespace hearsay::stolen_member_test {

using namespace std::chrono_literals;
using sim::Place;

constexpr Place kNodes = 6;
constexpr Place kThief = 5;

// n0 is the admitter. n5 may write the names that begin with "own".
class StolenMember : public sim::IdentityCluster {
 protected:
  void SetUp() override {
    found();
    for (Place place = 1; place < kNodes; ++place)
      add(ask(0, Invite{sim::name_of(place), place == kThief ? limited : MemberRole{}}).text);
    cluster.run_for(10s);
    ASSERT_EQ(cluster.node(1).members().size(), kNodes);
    thief.emplace(crypto, aead, nonces, *files[kThief]);
  }

  void send(Place to, const sim::Thief::Messages& messages) {
    for (const Bytes& message : messages)
      cluster.intrude(to, sim::address_of(kThief),
                      thief->seal(sim::name_of(to), cluster.node(to).read(engine::ReadLinkKey{}), message));
  }
  void write_everything(Place to, Place author, const std::string& name) {
    send(to, thief->writes({sim::name_of(author), sim::address_of(author)}, name, cluster.now().wall));
  }
  std::string accepted(Place place, const std::string& name) {
    return heard[{place, name}] + (cluster.node(place).read(ReadKv{name}) ? "kv " : "") +
           (cluster.node(place).read(ReadLeader{name}) ? "leader " : "");
  }

  void describe_member(Place to, const std::string& name, Place at) {
    send(to, thief->facts({name, sim::address_of(at)}));
    cluster.run_for(1us);
  }

  const MemberRole limited{"own", {"event:own*", "query:own*", "kv:own*", "leader:own*", "service:own*"}};
  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
  std::optional<sim::Thief> thief;
  std::map<std::pair<Place, std::string>, std::string> heard;

 private:
  void on_notice(Place place, const Notice& notice) override {
    if (const auto* event = notice.as<UserEvent>())
      heard[{place, event->name}].insert(0, "event of " + event->from + " ");
    if (const auto* query = notice.as<QueryAsked>()) heard[{place, query->name}] += "query ";
  }
};

TEST_P(StolenMember, it_writes_only_within_its_role_and_under_its_name) {
  write_everything(1, kThief, "own");
  write_everything(1, kThief, "other");
  write_everything(1, 2, "own-by-n2");
  cluster.run_for(1us);
  EXPECT_EQ(accepted(1, "own"), "event of n5 query kv leader ");
  cluster.run_for(10s);
  for (Place place = 0; place < kThief; ++place) {
    EXPECT_EQ(accepted(place, "other"), "");
    EXPECT_EQ(accepted(place, "own-by-n2"), "event of n5 ");
  }
  ask(0, Revoke{"n5"});
  EXPECT_FALSE(cluster.node(1).read(ReadLeader{"own"})) << "its epoch would block the name";
}

TEST_P(StolenMember, it_describes_only_itself_and_certifies_nobody) {
  describe_member(1, "n2", 2);
  describe_member(1, "invented", 9);
  send(1, {thief->certificate({{7}, {7}}, "invented"), thief->revocation("n2")});
  describe_member(1, "n5", kThief);
  const Node& node = cluster.node(1);
  EXPECT_EQ(node.member("n5")->tags.size(), 1u);
  EXPECT_TRUE(node.member("n2")->tags.empty());
  EXPECT_FALSE(node.member("invented") || node.read(ReadState{"n2"}));
  EXPECT_EQ(node.read(ReadState{"n5"}).value().items.size(), 2u);
  EXPECT_EQ(node.read(ListServices{}).services.size(), 1u);
  EXPECT_EQ(valid_at(1), "n0n1n2n3n4n5");
}

// Its own node is made to believe in a wider role, so that it offers the write in comparisons, too.
TEST_P(StolenMember, a_comparison_brings_no_forbidden_write) {
  ask(0, WriteKv{{"other", "honest"}});
  cluster.crash(kThief);
  trust::Keys& stolen = thief->keys;
  wire::Record wider = *stolen.own_certificate();
  wider.role = {};
  ++wider.serial;
  Bytes forged = wire::unsigned_bytes(wider);
  forged.resize(forged.size() + sizeof(Signature));
  stolen.records.load(std::vector<ByteView>{forged});
  files[kThief] = services::identity::write_file(stolen);
  cluster.restart(kThief, Incarnation{10});
  cluster.run_for(60s);
  ask(kThief, WriteKv{{"other", "forged"}});
  ask(kThief, WriteKv{{"own", std::string(5000, 'x')}});
  cluster.run_for(60s);
  for (Place place = 0; place < kThief; ++place) {
    EXPECT_EQ(cluster.node(place).read(ReadKv{"other"}).value().value, "honest");
    EXPECT_EQ(accepted(place, "own"), "kv ");
  }
}

TEST_P(StolenMember, a_member_that_missed_the_revocation_does_not_obey_it) {
  cluster.pause(1);
  cluster.network().set_loss(1);
  ask(0, Revoke{"n5"});
  cluster.run_for(3s);
  write_everything(1, kThief, "own");
  cluster.run_for(1ms);
  cluster.network().set_loss(std::nullopt);
  cluster.resume(1);
  cluster.run_for(60s);
  EXPECT_EQ(accepted(1, "own"), "");
}

TEST_P(StolenMember, a_revoked_admitter_stays_out_through_partitions_crashes_and_backups) {
  as_owner(1, Certify{.member = "n5", .admitter = true});
  cluster.run_for(5s);
  const auto backups = files;
  base::Rng rng(GetParam());
  std::set<Place> informed;
  for (std::uint32_t step = 0; step < 30; ++step) {
    const Place place = 1 + rng.bounded(kThief - 1);
    if (step == 5) ask(0, Revoke{"n5"});
    if (step > 5) send(place, {thief->certificate({{static_cast<std::uint8_t>(step)}, {7}}, "x")});
    if (rng.chance(0.15)) cluster.network().heal();
    for (Place other = rng.bounded(2 * kNodes); other < kThief; ++other) {
      cluster.network().block(place, other);
      cluster.network().block(other, place);
    }
    cluster.run_for(rng.within(3s));
    const bool is_out = valid_at(place).find("n5") == std::string::npos;
    EXPECT_TRUE(is_out || !informed.contains(place));
    if (is_out) informed.insert(place);
    cluster.run_for(20ms);
    if (rng.chance(0.5)) continue;
    cluster.crash(place);
    if (rng.chance(0.5)) {
      files[place] = backups.at(place);
      informed.erase(place);
    }
    cluster.restart(place, Incarnation{10 * step + 10});
  }
  cluster.network().heal();
  cluster.run_for(180s);
  for (Place place = 0; place < kThief; ++place) {
    write_everything(place, kThief, "own");
    cluster.run_for(1ms);
    EXPECT_EQ(accepted(place, "own"), "");
    EXPECT_EQ(valid_at(place), "n0n1n2n3n4");
    EXPECT_EQ(cluster.node(place).info().members[static_cast<int>(Status::alive)], kThief);
  }
}

TEST_P(StolenMember, a_newcomer_verifies_a_large_cluster_a_little_at_a_time) {
  const auto add = [this, invitation = ask(0, Invite{.name = "n*", .uses = 200}).text] {
    cluster.command(IdentityCluster::add(invitation), Ask(CommandId{}, RegisterService{{.service = "web"}}));
    cluster.run_for(100ms);
  };
  while (cluster.size() < 50) add();
  cluster.run_for(10s);
  std::size_t most = 0;
  crypto.verified = 0;
  cluster.on_input = [&](Place place) {
    if (place == 50) most = std::max(most, crypto.verified);
    crypto.verified = 0;
  };
  add();
  cluster.command(50, Ask(CommandId{}, AwaitReady{}));
  cluster.run_for(3s);
  EXPECT_EQ(cluster.node(50).members().size(), 51u);
  EXPECT_EQ(cluster.node(50).read(ReadService{"web"})->instances.size(), 51 - kNodes);
  EXPECT_EQ(most, trust::kVerifiedAtOnce);
}

INSTANTIATE_TEST_SUITE_P(Seeds, StolenMember, testing::Range<std::uint64_t>(1, 9));

}  // namespace hearsay::stolen_member_test
