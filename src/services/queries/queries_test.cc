#include "services/queries/queries.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"
#include "support/queries.h"
#include "wire/serf_query.h"

namespace hearsay::services {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using wire::HearsayType;

TEST(QueryTimeout, waits_as_long_as_serf_does) {
  EXPECT_EQ(query_timeout(milliseconds(200), 0), milliseconds(3200)) << "a node that knows nobody";
  EXPECT_EQ(query_timeout(milliseconds(200), 1), milliseconds(3200));
  EXPECT_EQ(query_timeout(milliseconds(200), 9), milliseconds(3200));
  EXPECT_EQ(query_timeout(milliseconds(200), 10), milliseconds(6400));
  EXPECT_EQ(query_timeout(milliseconds(200), 99), milliseconds(6400));
  EXPECT_EQ(query_timeout(milliseconds(200), 100), milliseconds(9600));
}

// The other services: one of them answers "_hearsay_test".
class OtherServices final : public ServiceRegistry {
 public:
  void on_command(component::Context& /*context*/, const Ask& /*ask*/) override {}
  Reply on_own_query(component::Context& /*context*/, std::string_view /*asker*/, std::uint64_t ticket,
                     std::string_view name, ByteView /*payload*/) override {
    last = ticket;
    return name == "_hearsay_test" ? says : Reply::none;
  }
  std::any read(const std::any& /*question*/, Time /*now*/) const override { return {}; }
  Reply says = Reply::yes;
  std::uint64_t last = 0;
};

class QueriesTest : public tests::ComponentFixture {
 protected:
  using Lines = std::vector<std::string>;

  QueriesTest() {
    config.swim.gossip_interval = milliseconds(200);
    add(2);
    queries.meet(others);
  }
  template <class Command>
  void ask(std::uint64_t id, const Command& command) {
    auto now_context = context();
    queries.on_command(now_context, CommandId{id}, command);
  }
  template <class Message>
  bool hear(const component::Origin& origin, HearsayType type, const Message& message) {
    Bytes body;
    base::ByteWriter writer(body);
    wire::encode(writer, message);
    auto now_context = context();
    return queries.on_message(now_context, origin, type, body);
  }
  // One that n2 has gossiped.
  bool hear(const wire::Query& query) {
    component::Origin origin = from(address_);
    origin.verbatim = as_bytes("verbatim");
    return hear(origin, HearsayType::serf_query, query);
  }
  wire::Query query_of_n2(std::uint32_t id, std::string_view name) {
    wire::Query result = tests::query_of(address_, "n2", id, name);
    result.flags = component::kIsAck;
    return result;
  }
  // The query of ours that is gossiped; views into the queue.
  wire::Query told() {
    std::vector<ByteView> views;
    rumors->fill(broadcast::Audience::all, 1000, 1u << 20, 2, 255, views);
    if (views.empty()) return {};
    kept_ = to_bytes(views.front());
    return std::get<wire::Query>(
        *wire::decode_serf(std::get<wire::User>(*wire::decode_datagram_message(kept_)).payload));
  }
  auto news_for_hearsay() {
    std::vector<ByteView> views;
    rumors->fill(broadcast::Audience::hearsay, 1000, 1u << 20, 2, 255, views);
    kept_ = to_bytes(views.front());
    return wire::decode_datagram_message(kept_);
  }
  void answer(const wire::Query& query, std::string_view who, std::string_view payload, std::uint32_t flags = 0) {
    hear(from(tests::ip(2)), HearsayType::serf_query_response,
         wire::QueryResponse{query.time, query.id, who, flags, as_bytes(payload)});
  }
  void pass(Duration time) { ComponentFixture::pass(queries, time); }
  void speaks_hearsay(std::string_view name) { table->heard_extension(id(name), true, true); }
  // What the command 7 has come to: "n2: yes, n3: no; asked=3 answered=2 quiet=1 ..."; empties the outbox.
  std::string result() {
    std::string text;
    for (const auto& item : out->items()) {
      const auto* notice = std::get_if<Notice>(&item);
      if (notice == nullptr) continue;
      if (const auto* part = std::get_if<PartOfAnswer>(&notice->body)) {
        const auto& reply = std::any_cast<const QueryReply&>(part->part);
        text += reply.from + ": " + reply.payload + "; ";
      }
      const auto* done = std::get_if<CommandDone>(&notice->body);
      if (done == nullptr) continue;
      if (done->error) {
        text += done->error->cause;
      } else if (const auto* end = std::any_cast<QueryEnd>(&done->answer)) {
        text += "asked=" + std::to_string(end->asked) + " answered=" + std::to_string(end->answered) +
                " quiet=" + std::to_string(end->quiet) + " gone=" + std::to_string(end->gone);
        for (const auto& name : end->silent) text += " " + name;
      }
    }
    out->clear();
    return text;
  }
  OtherServices others;
  Queries queries{LamportTime{1}, base::Rng(1)};

 private:
  Address address_ = tests::ip(2);
  Bytes kept_;
};

// ---- of others ----

TEST_F(QueriesTest, one_of_others_is_told_on_and_answered_once) {
  ask(1, TakeQueries{{"load"}});
  sent();
  hear(query_of_n2(1, "load"));
  EXPECT_EQ(rumors->size(), 1u);
  EXPECT_EQ(sent(), (Lines{"notify query load from=n2 ticket=1",
                           "10.0.0.2:7946 user query-ack id=1 time=7 from=self payload=0"}));
  hear(query_of_n2(1, "load"));
  EXPECT_TRUE(sent().empty());
  ask(2, AnswerQuery{1, "0.7"});
  EXPECT_EQ(sent()[0], "10.0.0.2:7946 user query-response id=1 time=7 from=self payload=3");
  ask(3, AnswerQuery{1, "0.8"});
  EXPECT_TRUE(sent()[0].starts_with("notify command 3 failed not_found"));
}

TEST_F(QueriesTest, a_member_that_asks_what_nobody_here_answers_hears_so_at_once) {
  hear(query_of_n2(1, "load"));
  const auto ack = message<wire::User>(1);
  const auto response = std::get<wire::QueryResponse>(*wire::decode_serf(ack.payload));
  EXPECT_EQ(response.flags, component::kIsAck | component::kNothingComes);
  EXPECT_EQ(sent()[0], "notify query load from=n2") << "without a ticket";
}

TEST_F(QueriesTest, an_answer_that_comes_too_late_is_refused) {
  ask(1, TakeQueries{{"*"}});
  hear(query_of_n2(1, "load"));
  pass(seconds(5));
  sent();
  ask(2, AnswerQuery{1, "0.7"});
  EXPECT_TRUE(sent()[0].starts_with("notify command 2 failed not_found"));
  EXPECT_EQ(queries.next_deadline(), kNever) << "it is forgotten";
}

TEST_F(QueriesTest, an_answer_that_serf_could_not_read_is_refused_and_may_be_given_again) {
  ask(1, TakeQueries{{"load"}});
  hear(query_of_n2(1, "load"));
  sent();
  ask(2, AnswerQuery{1, std::string(2000, 'x')});
  EXPECT_TRUE(sent()[0].starts_with("notify command 2 failed too_large"));
  speaks_hearsay("n2");
  ask(3, AnswerQuery{1, std::string(2000, 'x')});
  EXPECT_TRUE(sent()[0].starts_with("request 10.0.0.2:7946 straight query-response id=1"));
}

TEST_F(QueriesTest, a_copy_that_comes_after_the_end_of_a_query_is_not_handled_again) {
  ask(1, TakeQueries{{"load"}});
  speaks_hearsay("n2");
  const wire::Query load = query_of_n2(1, "load");
  hear(on_stream(tests::ip(2), 3), HearsayType::query_ask, load);
  EXPECT_THAT(sent(), testing::Contains(testing::StartsWith("notify query load")));
  pass(std::chrono::minutes(11));
  hear(load);
  hear(on_stream(tests::ip(2), 3), HearsayType::query_ask, load);
  EXPECT_THAT(sent(), testing::Not(testing::Contains(testing::StartsWith("notify query load"))));
}

TEST_F(QueriesTest, a_query_that_asks_for_it_is_not_told_on) {
  wire::Query quiet = query_of_n2(1, "load");
  quiet.flags = wire::kDoNotTellOn;
  hear(quiet);
  EXPECT_TRUE(rumors->empty());
  EXPECT_EQ(sent(), Lines{"notify query load from=n2"}) << "nor is it acked, for it did not wish that either";
}

TEST_F(QueriesTest, strangers_and_forged_addresses_get_no_answer) {
  wire::Query load = query_of_n2(1, "load");
  load.source_node = "n9";
  hear(load);
  load = query_of_n2(2, "load");
  load.port = 53;
  hear(load);
  EXPECT_TRUE(sent().empty());
  EXPECT_EQ(counters[Count::dropped_unexpected], 2u);
}

TEST_F(QueriesTest, serf_0_8_gives_no_name_and_is_answered_where_it_says_if_a_member_is_there) {
  ask(1, TakeQueries{{"load"}});
  sent();
  wire::Query load = query_of_n2(1, "load");
  load.source_node = {};
  hear(load);
  EXPECT_EQ(sent(), (Lines{"notify query load from=n2 ticket=1",
                           "10.0.0.2:7946 user query-ack id=1 time=7 from=self payload=0"}));
  load.id = 2;
  load.port = 53;
  hear(load);
  load = query_of_n2(3, "load");
  load.source_node = {};
  const Address ours = tests::ip(1);
  load.addr = ours.ip_view();
  hear(load);
  EXPECT_TRUE(sent().empty()) << "not to strangers, nor to ourselves";
  EXPECT_EQ(counters[Count::dropped_unexpected], 2u);
}

TEST_F(QueriesTest, a_filter_for_others_keeps_us_silent_but_the_query_travels_on) {
  const Bytes ours = wire::filter_by_name({"self", "n7"});
  const Bytes foreign = wire::filter_by_name({"n9"});
  const Bytes unknown = {0x07, 0x80};
  const auto heard = [&](std::uint32_t id, std::vector<ByteView> filters) {
    wire::Query load = query_of_n2(id, "load");
    load.filters = std::move(filters);
    hear(load);
    return sent().size();
  };
  EXPECT_EQ(heard(1, {foreign}), 0u);
  EXPECT_EQ(rumors->size(), 1u);
  EXPECT_EQ(heard(2, {ours}), 2u);
  EXPECT_EQ(heard(3, {ours, unknown}), 0u);
  EXPECT_EQ(heard(4, {ByteView()}), 0u);
}

TEST_F(QueriesTest, absurd_times_are_dropped) {
  wire::Query late = query_of_n2(1, "load");
  late.time = {UINT64_MAX};
  hear(late);
  EXPECT_EQ(counters[Count::dropped_malformed], 1u);
  EXPECT_TRUE(rumors->empty());
  EXPECT_EQ(queries.reading(), LamportTime{1});
}

TEST_F(QueriesTest, more_than_we_can_keep_are_counted_and_said_to_get_no_answer) {
  ask(1, TakeQueries{{"load"}});
  for (std::uint32_t i = 0; i <= kQueriesMax; ++i) hear(query_of_n2(i, "load"));
  EXPECT_EQ(counters[Count::dropped_queries], 1u);
  NodeInfo info;
  queries.fill(info);
  EXPECT_EQ(info.of<QueryFigures>().open, kQueriesMax);
}

TEST_F(QueriesTest, what_a_stranger_tells_goes_nowhere) {
  hear(from(tests::ip(77)), HearsayType::serf_query, query_of_n2(1, "load"));
  EXPECT_TRUE(sent().empty());
  EXPECT_EQ(counters[Count::dropped_unexpected], 1u);
  EXPECT_EQ(queries.reading(), LamportTime{1});
}

TEST_F(QueriesTest, a_flood_of_queries_that_nobody_takes_keeps_no_other_out) {
  for (std::uint32_t i = 0; i < 2 * kHeardMax; ++i) {
    wire::Query noise = query_of_n2(i, "noise");
    noise.time = {7 + i / 100};  // a moment holds so many
    hear(noise);
    out->clear();
  }
  ask(1, TakeQueries{{"load"}});
  out->clear();
  wire::Query load = query_of_n2(9999, "load");
  load.time = queries.reading();
  hear(load);
  EXPECT_TRUE(sent()[0].starts_with("notify query load from=n2 ticket=")) << "it is kept";
}

TEST_F(QueriesTest, a_member_that_asks_on_a_stream_is_answered_there) {
  ask(1, TakeQueries{{"load"}});
  sent();
  EXPECT_TRUE(hear(on_stream(tests::ip(2), 3), HearsayType::query_ask, query_of_n2(1, "load")));
  EXPECT_EQ(sent(), (Lines{"notify query load from=n2 ticket=1",
                           "answer 3 straight query-ack id=1 time=7 from=self payload=0"}));
  EXPECT_TRUE(rumors->empty());
  ask(2, AnswerQuery{1, "0.7"});
  EXPECT_TRUE(sent()[0].starts_with("request 10.0.0.2:7946 straight query-response"));
  hear(on_stream(tests::ip(2), 5), HearsayType::query_ask, query_of_n2(1, "load"));
  EXPECT_EQ(sent(), Lines{"answer 5 straight query-response id=1 time=7 from=self payload=3"})
      << "it asks again, for our answer was lost";
}

// ---- of ours ----

TEST_F(QueriesTest, ours_ends_when_everybody_has_said_something) {
  add(3);
  ask(7, Query{"load"});
  const auto asked = told();
  EXPECT_EQ(asked.name, "load");
  EXPECT_EQ(asked.source_node, "self");
  EXPECT_EQ(result(), "");
  answer(asked, "n2", "0.2");
  answer(asked, "n2", "0.2");
  EXPECT_EQ(result(), "n2: 0.2; ") << "relayed answers come twice";
  answer(asked, "n3", "", component::kIsAck);
  EXPECT_EQ(result(), "") << "its answer may follow";
  answer(asked, "n3", "0.3");
  EXPECT_EQ(result(), "n3: 0.3; asked=3 answered=2 quiet=1 gone=0") << "nobody here takes such queries";
  answer(asked, "n3", "late");
  EXPECT_EQ(result(), "");
}

TEST_F(QueriesTest, on_request_each_member_is_reported_once_before_its_answer) {
  add(3);
  ask(7, Query{.name = "load", .acks = true});
  const auto asked = told();
  EXPECT_EQ(result(), "self: ; ");
  answer(asked, "n2", "", component::kIsAck);
  answer(asked, "n2", "", component::kIsAck);
  answer(asked, "n2", "0.2");
  EXPECT_EQ(result(), "n2: ; n2: 0.2; ");
  answer(asked, "n3", "0.3");
  EXPECT_EQ(result(), "n3: ; n3: 0.3; asked=3 answered=2 quiet=1 gone=0") << "its ack was lost";
}

TEST_F(QueriesTest, a_ping_ends_when_all_have_acked) {
  ask(7, Query{.name = kPingQuery, .acks = true});
  answer(told(), "n2", "", component::kIsAck);
  EXPECT_EQ(result(), "self: ; n2: ; asked=2 answered=0 quiet=2 gone=0");
}

TEST_F(QueriesTest, our_own_application_answers_as_well) {
  ask(1, TakeQueries{{"load"}});
  ask(7, Query{"load"});
  answer(told(), "n2", "0.2");
  result();
  ask(2, AnswerQuery{1, "0.1"});
  EXPECT_EQ(result(), "self: 0.1; asked=2 answered=2 quiet=0 gone=0");
}

TEST_F(QueriesTest, it_ends_when_enough_have_answered) {
  add(3);
  add(4);
  ask(7, Query{.name = "load", .enough = {false, 2}});
  const auto asked = told();
  answer(asked, "n2", "0.2");
  EXPECT_EQ(result(), "n2: 0.2; ");
  answer(asked, "n4", "0.4");
  EXPECT_EQ(result(), "n4: 0.4; asked=4 answered=2 quiet=1 gone=0 n3");
}

TEST_F(QueriesTest, what_services_ask_each_other_no_application_and_no_serf_agent_hears) {
  add(3);
  table->heard_no_extension(id("n3"));
  ask(7, Query{"_hearsay_test"});
  EXPECT_TRUE(told().name.empty()) << "not among the news for all";
  EXPECT_EQ(rumors->size(), 1u);
  const auto asked = std::get<wire::Query>(*wire::decode_serf(std::get<wire::User>(*news_for_hearsay()).payload));
  answer(asked, "n2", "", component::kIsAck);
  EXPECT_EQ(result(), "self: ; ") << "an ack is no answer";
  answer(asked, "n2", "");
  EXPECT_EQ(result(), "n2: ; asked=2 answered=2 quiet=0 gone=0");
}

TEST_F(QueriesTest, a_member_that_turns_out_to_run_no_hearsay_or_an_old_one_is_not_waited_for) {
  add(3);
  ask(7, Query{"_hearsay_test"});
  result();
  table->heard_extension(id("n2"), true, true, false);
  table->heard_no_extension(id("n3"));
  pass(kAskSilentAfter);
  EXPECT_EQ(result(), "asked=1 answered=1 quiet=0 gone=0");
}

TEST_F(QueriesTest, a_service_answers_at_once_or_later) {
  hear(query_of_n2(1, "_hearsay_test"));
  EXPECT_EQ(sent(), Lines{"10.0.0.2:7946 user query-response id=1 time=7 from=self payload=0"});
  others.says = ServiceRegistry::Reply::later;
  hear(query_of_n2(2, "_hearsay_test"));
  EXPECT_EQ(sent(), Lines{"10.0.0.2:7946 user query-ack id=2 time=7 from=self payload=0"});
  ask(8, AnswerQuery{others.last, ""});
  EXPECT_EQ(sent()[0], "10.0.0.2:7946 user query-response id=2 time=7 from=self payload=0");
}

TEST_F(QueriesTest, a_member_that_stays_silent_is_named_when_the_time_is_up) {
  add(3);
  ask(7, Query{.name = "load", .timeout = seconds(2)});
  answer(told(), "n3", "", component::kIsAck);
  pass(milliseconds(1999));
  EXPECT_EQ(result(), "");
  pass(milliseconds(1));
  EXPECT_EQ(result(), "asked=3 answered=0 quiet=2 gone=0 n2");
}

TEST_F(QueriesTest, silent_hearsay_nodes_are_asked_again_on_a_stream) {
  add(3);
  speaks_hearsay("n2");
  ask(7, Query{.name = "load", .timeout = seconds(5)});
  sent();
  pass(kAskSilentAfter);
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u) << "n3 runs Serf";
  EXPECT_TRUE(lines[0].starts_with("request 10.0.0.2:7946 straight query load")) << lines[0];
}

TEST_F(QueriesTest, hearsay_nodes_that_are_named_are_asked_straight_and_nobody_else_hears_of_it) {
  speaks_hearsay("n2");
  ask(7, Query{.name = "reload", .payload = std::string(100'000, 'x'), .nodes = {"n2"}});
  EXPECT_TRUE(rumors->empty());
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("request 10.0.0.2:7946 straight query reload")) << lines[0];
}

TEST_F(QueriesTest, a_member_that_leaves_is_not_waited_for) {
  ask(7, Query{"load"});
  result();
  const auto outcome = submit(table::DeadClaim{"n2", {1}, "n2"});
  auto now_context = context();
  queries.on_outcome(now_context, outcome);
  EXPECT_EQ(result(), "asked=2 answered=0 quiet=1 gone=1");
}

TEST_F(QueriesTest, whose_clock_was_behind_asks_again_with_the_right_time) {
  speaks_hearsay("n2");
  ask(7, Query{"load"});
  wire::Query first = told();
  Bytes time;
  base::ByteWriter(time).u64(9000);
  answer(first, "n2", as_text(time), component::kTooOld);
  EXPECT_GT(queries.reading(), LamportTime{8999});
  EXPECT_EQ(rumors->size(), 2u);
  first.time = {9000};
  answer(first, "n2", "yes");
  EXPECT_EQ(result(), "n2: yes; asked=2 answered=1 quiet=1 gone=0");
}

TEST_F(QueriesTest, what_is_wrong_is_refused_and_nobody_is_asked) {
  const auto refused = [&](Query query, const char* cause) {
    ask(7, std::move(query));
    const std::string text = result();
    EXPECT_NE(text.find(cause), std::string::npos) << text;
    EXPECT_TRUE(rumors->empty());
  };
  refused({""}, "no name");
  refused({"_serf_ping"}, "Serf's own");
  refused({.name = "load", .nodes = {"n9"}}, "\"n9\" is no member");
  refused({.name = "load", .tags = {{"role", "(web"}}}, "no regular expression");
  refused({.name = "load", .relays = 6}, "6 members");
  refused({.name = "load", .timeout = seconds(3600)}, "out of range");
  refused({.name = "load", .payload = std::string(2000, 'x')}, "the payload takes 2000 bytes, and ");
  refused({.name = "load", .payload = std::string(2000, 'x'), .nodes = {"n2"}},
          "the payload takes 2000 bytes, and ");
}

TEST_F(QueriesTest, so_many_run_at_a_time_and_who_no_longer_waits_frees_a_place) {
  for (std::uint64_t i = 0; i < kQueriesMax; ++i) ask(100 + i, Query{"load"});
  ask(7, Query{"load"});
  EXPECT_NE(result().find("run already"), std::string::npos);
  auto now_context = context();
  EXPECT_TRUE(queries.on_withdraw(now_context, CommandId{100}));
  EXPECT_FALSE(queries.on_withdraw(now_context, CommandId{100}));
  ask(7, Query{"load"});
  EXPECT_EQ(result(), "");
}

}  // namespace
}  // namespace hearsay::services
