#include "membership/serf/own_queries.h"

#include "support/component_fixture.h"
#include "support/link.h"
#include "support/queries.h"
#include "support/vectors.h"

namespace hearsay::serf {
namespace {

class OwnQueriesTest : public tests::ComponentFixture {
 protected:
  OwnQueriesTest() {
    add(2);
    envelope.keyring.add(to_bytes(as_bytes("0123456789abcdef")));
  }
  // What n2 asks everybody.
  void hear(std::string_view name, ByteView payload, std::uint64_t time = 7) {
    wire::Query query = tests::query_of(address_, "n2", ++id_, name);
    query.time = {time};
    query.payload = payload;
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, query);
    component::Origin origin = from(address_);
    origin.sealed = true;
    auto now_context = context();
    queries.on_message(now_context, origin, wire::HearsayType::serf_query, message);
  }
  // How many keys this node holds after n2 has asked it to install this one.
  std::size_t held_after(std::uint64_t time, std::string_view key) {
    Bytes payload;
    base::ByteWriter writer(payload);
    wire::encode(writer, wire::KeyRequest{as_bytes(key)});
    hear("_serf_install-key", payload, time);
    return envelope.keyring.keys().size();
  }
  wire::Envelope envelope;
  services::Queries queries{LamportTime{1}, base::Rng(1)};
  Keys keys{envelope, queries};
  KeyRounds rounds{base::Rng(2), queries, keys};
  NameVote vote{base::Rng(3), queries};
  OwnQueries own_queries{base::Rng(4), queries, keys, rounds, &vote};

 private:
  Address address_ = tests::ip(2);
  std::uint32_t id_ = 0;
};

TEST_F(OwnQueriesTest, a_query_for_the_owner_of_a_name_is_answered_unless_the_name_is_ours) {
  hear(component::kConflictQuery, as_bytes("n2"));
  EXPECT_EQ(sent().size(), 1u);
  hear(component::kConflictQuery, as_bytes("nobody"));
  EXPECT_EQ(sent().size(), 1u);
  hear(component::kConflictQuery, as_bytes("self"));
  EXPECT_TRUE(sent().empty());
}

// It is not a member, and Serf 0.8 gives its address without a name.
TEST_F(OwnQueriesTest, the_other_node_of_a_name_is_answered_where_it_asks_from) {
  const Address there = tests::ip(9);
  const auto answered = [&](std::uint32_t id, const Address& sender) {
    wire::Query query = tests::query_of(there, "", id, component::kConflictQuery);
    query.payload = as_bytes("n2");
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, query);
    auto now_context = context();
    queries.on_message(now_context, from(sender), wire::HearsayType::serf_query, message);
    return sent();
  };
  EXPECT_TRUE(answered(1, tests::ip(8)).empty()) << "it could be sent to anybody";
  const auto lines = answered(2, there);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("10.0.0.9:7946 user query-response id=2")) << lines[0];
}

// An attacker may have recorded them, and replay them to a node that has forgotten them.
TEST_F(OwnQueriesTest, key_queries_of_before_this_node_knew_the_time_change_nothing) {
  EXPECT_EQ(held_after(7, "fedcba9876543210"), 1u);
  EXPECT_EQ(counters[Count::dropped_replays], 1u);
  auto now_context = context();
  queries.learn(now_context, on_stream(tests::ip(2), 2), {21});
  own_queries.on_present();
  EXPECT_EQ(held_after(20, "fedcba9876543210"), 1u);
  EXPECT_EQ(held_after(21, "fedcba9876543210"), 2u);
}

TEST_F(OwnQueriesTest, a_change_that_arrives_after_a_later_one_is_refused) {
  own_queries.on_present();
  EXPECT_EQ(held_after(30, "fedcba9876543210"), 2u);
  EXPECT_EQ(held_after(29, "0000000000000000"), 2u);
  EXPECT_EQ(held_after(31, "0000000000000000"), 3u);
}

// As `serf keys -list` of Serf 0.8 asks: user message, query, without SourceNode.
TEST(OwnQueriesOfANode, the_keys_are_listed_for_serf_0_8) {
  tests::Link link;
  link.add({}, 2);
  link.add({}, 3);
  link.join(1, 2);
  link.pass(std::chrono::seconds(5));
  const Bytes query = tests::from_hex(
      "08048aa441646472a40a000003a746696c74657273c0a5466c61677300a249444da54c54696d6509a44e616d65af5f736572665f6c69"
      "73742d6b657973a75061796c6f6164a70781a34b6579a0a4506f7274cd1f0aab52656c6179466163746f7200a754696d656f7574d300"
      "0000012a05f200");
  Node& node = link.node(0);
  node.on_datagram(link.now(), *parse_address("10.0.0.3:7946", 0), query);
  std::vector<std::string> answers;
  for (const Action& action : node.actions()) {
    if (const auto* send = std::get_if<SendDatagram>(&action)) answers.push_back(to_string(send->to));
  }
  EXPECT_EQ(answers, std::vector<std::string>{"10.0.0.3:7946"});
}

}  // namespace
}  // namespace hearsay::serf
