// A cluster with identities, in which somebody has the keys of one member and lies with them.
#include <gtest/gtest.h>

#include "base/base64.h"
#include "hearsay/catalogue.h"
#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "services/identity/file.h"
#include "services/state/proof.h"
#include "sim/simulated_cluster.h"
#include "sim/toy_identity.h"
#include "wire/kv.h"
#include "wire/leader.h"
#include "wire/memberlist.h"
#include "wire/serf.h"

namespace hearsay::stolen_member_test {

using namespace std::chrono_literals;
using sim::Place;
using trust::Purpose;

constexpr Place kNodes = 6;
constexpr Place kThief = 5;

template <class Message>
Bytes bytes_of(const Message& message) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  wire::encode(out, message);
  return bytes;
}

// n0 is the admitter. n5 may write the names that begin with "own".
class StolenMember : public testing::TestWithParam<std::uint64_t>, sim::SimulatedCluster::Driver {
 protected:
  void SetUp() override {
    cluster.drive_by(this);
    cluster.on_notice = [this](Place place, const Notice& notice) { on_notice(place, notice); };
    for (Place place = 0; place < kNodes; ++place) {
      Config config = Config::of(Profile::lan);
      config.name = sim::name_of(place);
      config.contact.seeds = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
      if (place > 0) config.invitation = ask(0, Invite{config.name, place == kThief ? limited : MemberRole{}}).text;
      cluster.add(config);
      if (place > 0) continue;
      as_owner(0, InitIdentities{});
      ask(0, RequireIdentities{});
    }
    cluster.run_for(10s);
    ASSERT_EQ(cluster.node(1).members().size(), kNodes);
    ASSERT_TRUE(services::identity::read_file(*files[kThief], stolen));
  }

  template <class T>
  typename T::Answer ask(Place place, T command) {
    last = {};
    cluster.command(place, Ask(CommandId{1}, std::move(command)));
    cluster.run_for(200ms);
    EXPECT_TRUE(last.answer.has_value()) << (last.error ? describe(*last.error) : "no end");
    return answer_in<T>(last.answer);
  }
  template <class T>
  void as_owner(Place place, T command) {
    command.owner.key = base::to_base64(crypto.signing_key({1}));
    command.owner.signature = to_bytes(crypto.sign({1}, ask(place, command).to_sign));
    ask(place, command);
  }

  void send(Place to, ByteView message) {
    wire::Envelope envelope;
    envelope.aead = &aead;
    envelope.nonces = &nonces;
    wire::SealScratch scratch;
    Bytes packet;
    wire::seal_datagram(envelope, {&message, 1}, false, false, scratch, packet,
                        stolen.seal_for(stolen.key_of(sim::name_of(to), {})));
    cluster.intrude(to, sim::address_of(kThief), packet);
  }

  // An event, a query, a kv write and a leader with this name, all signed with the stolen key.
  void write_everything(Place to, Place author, const std::string& name) {
    const std::string member = sim::name_of(author);
    const Address address = sim::address_of(author);
    wire::UserEvent event{LamportTime{++number}, name, {}};
    const Bytes event_proof = stolen.prove(Purpose::event, bytes_of(event));
    event.proof = event_proof;
    send(to, bytes_of(wire::User{bytes_of(event)}));
    wire::Query query{event.time, number, address.ip_view(), address.port, member, {},
                      0,          0,      1'000'000'000,     name,         {}};
    const Bytes query_proof = stolen.prove(Purpose::query, bytes_of(query));
    query.proof = query_proof;
    send(to, bytes_of(wire::User{bytes_of(query)}));
    const auto ms = static_cast<std::uint64_t>(cluster.now().wall.time_since_epoch() / 1ms);
    Bytes news = bytes_of(wire::KvNews{0, {{name, "1", false, false, 0, member, number, ms << 16}}});
    base::ByteWriter(news).raw(stolen.prove(Purpose::kv, ByteView(news).subspan(3)));
    send(to, news);
    wire::LeaderNews leader{{{.epoch = kEpochMax, .address = "10.0.0.9:1", .member = member, .name = name}}};
    const Bytes leader_proof = stolen.prove(Purpose::leader, bytes_of(leader));
    leader.leads[0].proof = as_text(leader_proof);
    send(to, bytes_of(leader));
  }
  std::string accepted(Place place, const std::string& name) {
    return heard[{place, name}] + (cluster.node(place).read(ReadKv{name}) ? "kv " : "") +
           (cluster.node(place).read(ReadLeader{name}) ? "leader " : "");
  }

  // Tags and two services of this member.
  void describe_member(Place to, const std::string& name, Place at) {
    const Address address = sim::address_of(at);
    const Bytes meta = stolen.signed_meta(address, wire::encode_tags({{"forged", "1"}}));
    send(to, bytes_of(wire::Alive{Incarnation{50}, name, address.ip_view(), address.port, meta,
                                  Versions{1, 5, 2, 2, 5, 5}}));
    state::OwnerState values;
    values.start({50, 1});
    for (const std::string service : {"own", "db"})
      values.put("service:" + service, "service " + service + "\nport 1\n", {}, kNever);
    values.put(state::kProofKey, as_text(stolen.prove(Purpose::state, state::signed_part(stolen, values, 3))), {},
               kNever);
    wire::StateDeltas deltas{false, {{}}};
    values.make_delta(name, {}, {}, 1000, deltas.deltas[0]);
    send(to, bytes_of(deltas));
    cluster.run_for(1us);
  }

  // A record that the stolen key signs.
  void issue(Place to, wire::Record record) {
    record.issuer = stolen.own().signing;
    Bytes bytes = wire::unsigned_bytes(record);
    const Bytes proof = stolen.prove(Purpose::record, bytes);
    base::ByteWriter(bytes).raw(ByteView(proof).last(sizeof(Signature)));
    send(to, bytes_of(wire::User{wire::payload_of(wire::HearsayType::identity_news, {.records = {bytes}})}));
  }
  std::string valid_at(Place place) {
    std::string names;
    for (const Identity& one : cluster.node(place).read(ReadIdentities{}).members)
      names += one.revoked ? "" : one.name;
    return names;
  }

  const MemberRole limited{"own", {"event:own*", "query:own*", "kv:own*", "leader:own*", "service:own*"}};
  sim::ToyIdentity crypto;
  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
  trust::Keys stolen{crypto, aead, nonces};
  sim::SimulatedCluster cluster{{GetParam(), {}}};
  std::map<Place, std::optional<Bytes>> files;
  std::map<std::pair<Place, std::string>, std::string> heard;
  CommandDone last;
  std::uint32_t number = 1;

 private:
  void on_notice(Place place, const Notice& notice) {
    EXPECT_EQ(notice.as<Defunct>(), nullptr) << describe(notice);
    if (const auto* done = notice.as<CommandDone>()) last = *done;
    if (const auto* event = notice.as<UserEvent>())
      heard[{place, event->name}].insert(0, "event of " + event->from + " ");
    if (const auto* query = notice.as<QueryAsked>()) heard[{place, query->name}] += "query ";
    if (notice.as<SaveIdentity>() == nullptr) return;
    cluster.later(place, 5ms, [this, place, file = cluster.node(place).read(ReadIdentityFile{})] {
      files[place] = file;
      cluster.command(place, Ask(CommandId{}, IdentitySaved{}));
    });
  }
  void before_start(Place place, Config&, Resources& resources) override {
    resources.identity = &crypto;
    resources.saved_identity = files[place];
  }
  void after_start(Place) override {}
  void save(Place, const SaveKeys&) override {}
  void save(Place, const SaveKv&) override {}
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
  issue(1, {.subject = {{7}, {7}}, .name = "invented"});
  issue(1, stolen.records.revocation_for(stolen.records.certificate(stolen.key_of("n2", {}))->subject.signing));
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
  wire::Record wider = *stolen.own_certificate();
  wider.role = {};
  ++wider.serial;
  Bytes forged = wire::unsigned_bytes(wider);
  forged.resize(forged.size() + sizeof(Signature));
  stolen.records.add(forged, true);
  files[kThief] = services::identity::write_file(stolen, {});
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
    if (step > 5) issue(place, {.subject = {{static_cast<std::uint8_t>(step)}, {7}}, .name = "x"});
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

INSTANTIATE_TEST_SUITE_P(Seeds, StolenMember, testing::Range<std::uint64_t>(1, 9));

}  // namespace hearsay::stolen_member_test
