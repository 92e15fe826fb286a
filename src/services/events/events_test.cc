#include "services/events/events.h"

#include "support/component_fixture.h"
#include "wire/events.h"

namespace hearsay::services {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using wire::HearsayType;

class EventsTest : public tests::ComponentFixture {
 protected:
  void fire(std::string name, std::string payload = {}, std::uint64_t id = 7) {
    auto now_context = context();
    events.on_command(now_context, CommandId{id}, FireEvent{std::move(name), std::move(payload)});
  }
  // As Serf writes it, from a member at n2's address.
  void hear(const wire::UserEvent& event) {
    Bytes payload;
    base::ByteWriter writer(payload);
    wire::encode(writer, event);
    auto now_context = context();
    auto origin = from(tests::ip(2));
    origin.verbatim = as_bytes("verbatim");
    events.on_message(now_context, origin, HearsayType::serf_user_event, payload);
  }
  void hear(const wire::EventView& view) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, view);
    auto now_context = context();
    events.on_message(now_context, from(tests::ip(2)), HearsayType::event_view, ByteView(message).subspan(3));
  }
  void pass(Duration time) { ComponentFixture::pass(events, time); }
  void meet_n2() {
    const auto outcome = add(2);
    auto now_context = context();
    events.on_outcome(now_context, outcome);
  }
  using Lines = std::vector<std::string>;
  Events events{config, base::Rng(1)};
};

TEST_F(EventsTest, an_event_is_told_to_all_and_to_our_own_application) {
  fire("deploy", "v7");
  EXPECT_EQ(sent(), (Lines{"notify event deploy time=1 payload=v7", "notify command 7 done value=0"}));
  EXPECT_EQ(queued(), Lines{"user event deploy time=1 payload=2"});
  fire("deploy", "v7");
  EXPECT_EQ(sent().size(), 2u) << "it is another one";
  EXPECT_EQ(events.reading(), LamportTime{3});
}

TEST_F(EventsTest, a_stream_is_pulled_before_peers_forget_it_and_is_refused_if_gossip_falls_behind) {
  meet_n2();
  hear(wire::EventView{"n2", LamportTime{1}, 0, false});
  pass(seconds(1));
  for (std::uint64_t time = 1; time <= kEventTimesMax; ++time) {
    EXPECT_EQ(events.next_deadline() <= steady, time > kEventTimesMax / 4) << time;
    hear(wire::UserEvent{LamportTime{time}, "tick", {}, false});
  }
  sent();
  fire("deploy");
  EXPECT_TRUE(sent().back().starts_with("notify command 7 failed wrong_state: 512 events wait"));
  rumors->clear();
  fire("deploy");
  EXPECT_EQ(sent(), Lines{}) << "it waits, because the cluster has had more than 250 within a second";
  pass(seconds(2));
  EXPECT_EQ(std::ranges::count(sent(), "notify command 7 done value=0"), 1);
}

TEST_F(EventsTest, large_events_wait_in_order_and_are_refused_if_that_takes_too_long_or_the_node_ends) {
  meet_n2();
  hear(wire::EventView{"n2", LamportTime{1}, 0, false});
  const auto answers = [this] {
    std::string all;
    for (const std::string& line : sent()) {
      if (line.starts_with("notify command 7 ")) all += line.starts_with("notify command 7 done") ? '+' : '-';
    }
    return all;
  };
  for (int event = 0; event < 15; ++event) fire("dump", std::string(65'000, 'x'));
  EXPECT_EQ(answers(), "+++++--");
  pass(seconds(1));
  EXPECT_EQ(answers(), "++");
  auto now_context = context();
  events.on_command(now_context, CommandId{8}, HandOverEvents{});
  EXPECT_EQ(answers(), "------");
}

TEST_F(EventsTest, what_is_too_large_or_has_no_name_is_refused_and_nobody_is_told) {
  fire("");
  fire("a\nb");
  fire(std::string(129, 'a'));
  fire("deploy", std::string(config.events.bytes_max - 5, 'x'));
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 4u);
  for (std::size_t i = 0; i < 3; ++i)
    EXPECT_TRUE(lines[i].starts_with("notify command 7 failed invalid_argument")) << lines[i];
  EXPECT_TRUE(lines[3].starts_with("notify command 7 failed too_large: name and payload take")) << lines[3];
  EXPECT_TRUE(rumors->empty());
  EXPECT_EQ(events.reading(), LamportTime{1});
  fire("deploy", std::string(config.events.bytes_max - 6, 'x'));
  EXPECT_EQ(rumors->size(), 1u) << "just as large as it may be";
}

TEST_F(EventsTest, one_of_others_is_heard_once_and_told_on_as_it_came) {
  add(2);
  hear({{9}, "deploy", as_bytes("1"), true});
  hear({{9}, "deploy", as_bytes("1"), true});
  EXPECT_EQ(sent(), Lines{"notify event deploy time=9 payload=1"});
  EXPECT_EQ(rumors->size(), 1u);
  hear({{9}, "deploy", as_bytes("2"), true});
  EXPECT_EQ(rumors->size(), 2u);
  EXPECT_EQ(events.reading(), LamportTime{10});
  EXPECT_EQ(counters[Count::user_events], 2u);
}

TEST_F(EventsTest, a_member_that_fires_one_hears_that_there_are_more_than_the_cluster_can_tell_on) {
  meet_n2();
  hear(wire::EventView{"n2", {9}, 0, false});
  config.limits.rumors_max = 400;
  for (std::uint64_t i = 0; i < 101; ++i) hear({{9}, "flood", as_bytes(std::to_string(i)), false});
  EXPECT_GT(counters[Count::dropped_rumor_limit], 0u);
  const auto says_crowded = [this] {
    fire("deploy");
    const auto& end = std::get<CommandDone>(std::get<Notice>(out->items().back()).body);
    return std::any_cast<FiredEvent>(end.answer).crowded;
  };
  EXPECT_TRUE(says_crowded());
  steady += kCrowdedFor;
  EXPECT_FALSE(says_crowded());
}

TEST_F(EventsTest, more_of_ours_than_others_can_tell_apart_from_old_ones_are_refused) {
  for (std::uint64_t i = 0; i < kEventsASecond; ++i) fire("burst");
  sent();
  fire("burst");
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("notify command 7 failed wrong_state")) << lines[0];
  steady += seconds(1);
  fire("burst");
  EXPECT_EQ(sent().size(), 2u);
}

TEST_F(EventsTest, a_member_that_is_asked_for_an_event_that_it_lacks_looks_for_it_soon) {
  add(2);
  table->heard_extension(id("n2"), true, true);
  hear(wire::EventView{"n2", {10}, 0, false});
  pass(seconds(60));
  sent();
  auto now_context = context();
  const std::string event = std::string(7, '\0') + '\x14' + std::string(8, '\1');
  EXPECT_EQ(events.on_own_query(now_context, "n2", 1, "_hearsay_event", as_bytes(event)),
            ServiceRegistry::Reply::later);
  pass(milliseconds(10));
  const Lines asked = sent();
  ASSERT_EQ(asked.size(), 1u) << "from who asks: it has the event";
  EXPECT_TRUE(asked[0].starts_with("request 10.0.0.2:7946 event-wanted time=20")) << asked[0];
}

TEST_F(EventsTest, events_that_nobody_would_take_any_more_are_not_compared) {
  add(2);
  hear({{5}, "deploy", {}, true});
  hear(wire::EventView{"n2", {5 + kEventTimesMax}, 0, false});
  EXPECT_EQ(events.recent().size(), 1u);
  hear(wire::EventView{"n2", {6 + kEventTimesMax}, 0, false});
  EXPECT_TRUE(events.recent().empty());
}

TEST_F(EventsTest, a_member_that_ends_passes_on_the_fresh_events_of_others) {
  add(2);
  table->heard_extension(id("n2"), true, true);
  hear({{5}, "deploy", {}, true});
  sent();
  auto now_context = context();
  events.on_command(now_context, CommandId{9}, HandOverEvents{});
  const Lines lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("request 10.0.0.2:7946")) << lines[0];
}

TEST_F(EventsTest, absurd_times_are_dropped) {
  add(2);
  hear({{UINT64_MAX}, "deploy", {}, true});
  EXPECT_EQ(counters[Count::dropped_malformed], 1u);
  EXPECT_TRUE(rumors->empty());
  EXPECT_EQ(events.reading(), LamportTime{1});
}

TEST_F(EventsTest, strangers_tell_no_events) {
  hear({{9}, "deploy", as_bytes("1"), true});
  EXPECT_TRUE(sent().empty());
  EXPECT_TRUE(rumors->empty());
  EXPECT_EQ(counters[Count::dropped_unexpected], 1u);
}

TEST_F(EventsTest, a_newcomer_asks_for_the_time_before_its_first_event) {
  table->heard_extension(id("self"), true, true);
  meet_n2();
  table->heard_extension(id("n2"), true, true);
  fire("first");
  EXPECT_TRUE(sent().empty()) << "others would take it for old";
  pass(Duration{});
  EXPECT_EQ(sent(), Lines{"10.0.0.2:7946 event-view self time=1 asks crc"});
  hear(wire::EventView{"n2", {5000}, 0, false});
  EXPECT_EQ(sent(), (Lines{"notify event first time=5000", "notify command 7 done value=0"}));
}

TEST_F(EventsTest, where_nobody_tells_the_time_events_are_fired_all_the_same) {
  meet_n2();
  fire("first");
  pass(kClockPatience);
  EXPECT_EQ(sent(), (Lines{"notify event first time=1", "notify command 7 done value=0"}));
}

TEST_F(EventsTest, a_newcomer_hears_none_of_before_and_all_that_it_missed_since) {
  meet_n2();
  auto now_context = context();
  const wire::SerfUserEvent old{"old", {}}, late{"late", {}};
  events.merge(now_context, on_stream(tests::ip(2), 2), {40}, {{{39}, {old}}});
  EXPECT_TRUE(sent().empty());
  events.merge(now_context, on_stream(tests::ip(2), 2), {42}, {{{39}, {old}}, {{41}, {late}}});
  EXPECT_EQ(sent(), Lines{"notify event late time=41"});
}

TEST_F(EventsTest, a_newcomer_that_wants_to_hears_those_of_before) {
  config.events.replay = true;
  meet_n2();
  auto now_context = context();
  events.merge(now_context, on_stream(tests::ip(2), 2), {40}, {{{39}, {wire::SerfUserEvent{"old", {}}}}});
  EXPECT_EQ(sent(), Lines{"notify event old time=39"});
}

// Its disk kept the clock.
TEST_F(EventsTest, after_a_restart_it_hears_what_it_missed_and_nothing_again) {
  config.first_event_time = LamportTime{40};
  Events again{config, base::Rng(1)};
  auto now_context = context();
  again.merge(now_context, on_stream(tests::ip(2), 2), {45},
              {{{39}, {wire::SerfUserEvent{"heard", {}}}}, {{41}, {wire::SerfUserEvent{"missed", {}}}}});
  EXPECT_EQ(sent(), Lines{"notify event missed time=41"});
  EXPECT_EQ(again.reading(), LamportTime{45});
}

TEST_F(EventsTest, a_resumed_member_gets_what_waited_and_all_since_its_join) {
  config.first_event_time = LamportTime{40};
  Events again{config, base::Rng(1)};
  auto now_context = context();
  again.on_command(now_context, {}, ResumeEvents{{30}, false, {UserEvent{{38}, "waited", ""}}});
  const wire::SerfUserEvent old{"old", {}}, waited{"waited", {}}, missed{"missed", {}};
  again.merge(now_context, on_stream(tests::ip(2), 2), {45}, {{{29}, {old}}, {{38}, {missed, waited}}});
  EXPECT_EQ(sent(), (Lines{"notify event waited time=38", "notify event missed time=38"}));
}

TEST_F(EventsTest, its_progress_has_the_events_that_wait_and_those_that_were_coalesced) {
  add(2);
  config.events.order_window = seconds(5);
  for (const std::uint64_t time : {5u, 7u, 8u, 6u}) hear({{time}, "deploy", {}, true});
  const auto at = [](std::uint64_t time) { return UserEvent{{time}, "deploy", "", true}; };
  const EventProgress progress = events.read(ReadEventProgress{}, steady);
  EXPECT_EQ(progress.waiting, (std::vector{at(5), at(8)}));
  EXPECT_EQ(progress.coalesced, (std::vector{id_of(at(7)), id_of(at(6))}));
}

TEST_F(EventsTest, an_event_that_was_skipped_is_not_confirmed) {
  meet_n2();
  auto now_context = context();
  events.merge(now_context, on_stream(tests::ip(2), 2), {40}, {{{39}, {wire::SerfUserEvent{"old", {}}}}});
  Bytes question;
  base::ByteWriter writer(question);
  writer.u64(39);
  writer.u64(hash_of("old", {}));
  EXPECT_EQ(events.on_own_query(now_context, "n2", 1, "_hearsay_event", question), ServiceRegistry::Reply::none);
  EXPECT_TRUE(events.read(ReadEvents{}, steady).at(0).skipped);
}

TEST_F(EventsTest, while_exchanges_bring_nothing_new_they_become_rare) {
  meet_n2();
  table->heard_extension(id("n2"), true, true);
  hear(wire::EventView{"n2", {1}, 0, false});
  fire("deploy");
  pass(minutes(20));
  int exchanges = 0;
  for (int i = 0; i < 600; ++i) {
    out->clear();
    hear(wire::EventView{"n2", {2}, 12345, false});
    if (!out->items().empty()) {
      ++exchanges;
      const auto stream = std::get<component::Outbox::Request>(out->items()[0]).stream;
      wire::SerfPushPull list;
      list.event_time = {2};
      Bytes body;
      base::ByteWriter writer(body);
      wire::encode(writer, list);
      auto now_context = context();
      EXPECT_TRUE(
          events.on_message(now_context, on_stream(tests::ip(2), stream.value), HearsayType::event_list, body));
    }
    steady += seconds(1);
  }
  EXPECT_LT(exchanges, 20) << "in ten minutes";
}

TEST_F(EventsTest, a_member_that_knows_others_exchanges_lists_and_then_there_is_silence) {
  meet_n2();
  table->heard_extension(id("n2"), true, true);
  hear(wire::EventView{"n2", {1}, 0, false});
  fire("deploy");
  sent();
  pass(minutes(20));
  const auto views = sent();
  EXPECT_EQ(views.size(), kQuietMax);
  EXPECT_EQ(views[0], "10.0.0.2:7946 event-view self time=2 crc");
  EXPECT_EQ(events.next_deadline(), kNever);
  hear(wire::EventView{"n2", {2}, events.recent().size() + 12345, false});
  const auto asked = sent();
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_TRUE(asked[0].starts_with("request 10.0.0.2:7946 straight push-pull")) << asked[0];
  hear(wire::EventView{"n2", {2}, 12345, false});
  EXPECT_TRUE(sent().empty()) << "one at a time";
}

// ---- larger than a packet ----

class LargeEventsTest : public EventsTest {
 protected:
  LargeEventsTest() {
    meet_n2();
    auto now_context = context();
    events.merge(now_context, on_stream(tests::ip(2), 2), {1}, {});
  }
  void hear(HearsayType type, const wire::EventName& event, const component::Origin& origin) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, type, event);
    auto now_context = context();
    events.on_message(now_context, origin, type, ByteView(message).subspan(3));
  }
  // The list that answers our request.
  void bring(std::uint64_t stream, const wire::EventName& event) {
    wire::SerfPushPull list;
    list.event_time = {event.time.value + 1};
    list.events = {{event.time, {{"deploy", as_bytes(payload)}}}};
    Bytes body;
    base::ByteWriter writer(body);
    wire::encode(writer, list);
    auto now_context = context();
    EXPECT_TRUE(events.on_message(now_context, on_stream(tests::ip(2), stream), HearsayType::event_list, body));
  }
  // What our only request in the outbox is called; empties it.
  std::uint64_t requested() {
    std::uint64_t stream = 0;
    for (const auto& item : out->items()) {
      if (const auto* request = std::get_if<component::Outbox::Request>(&item)) stream = request->stream.value;
    }
    out->clear();
    return stream;
  }
  std::string payload = std::string(5000, 'x');
  wire::EventName name{{9}, hash_of("deploy", as_bytes(payload)), 5006};
};

TEST_F(LargeEventsTest, ours_is_offered_and_given_to_a_member_that_wants_it) {
  fire("deploy", payload);
  EXPECT_EQ(queued(), Lines{"event-offer time=1 bytes=5006"});
  sent();
  name.time = {1};
  hear(HearsayType::event_wanted, name, on_stream(tests::ip(2), 3));
  EXPECT_EQ(sent(), Lines{"answer 3 straight push-pull time=0 members=0 left=0 events=1"});
  name.hash ^= 1;
  hear(HearsayType::event_wanted, name, on_stream(tests::ip(2), 5));
  EXPECT_TRUE(sent().empty()) << "we have no such event";
}

TEST_F(LargeEventsTest, one_of_others_is_fetched_and_offered_on_once_it_is_here) {
  hear(HearsayType::event_offer, name, from(tests::ip(2)));
  hear(HearsayType::event_offer, name, from(tests::ip(2)));
  ASSERT_EQ(out->items().size(), 1u) << "once";
  const std::uint64_t stream = requested();
  EXPECT_TRUE(rumors->empty());
  bring(stream, name);
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("notify event deploy time=9")) << lines[0].substr(0, 80);
  EXPECT_EQ(queued(), Lines{"event-offer time=9 bytes=5006"});
  hear(HearsayType::event_offer, name, from(tests::ip(2)));
  EXPECT_TRUE(sent().empty());
}

TEST_F(LargeEventsTest, if_who_offered_it_does_not_give_it_another_one_is_asked) {
  add(3);
  hear(HearsayType::event_offer, name, from(tests::ip(2)));
  hear(HearsayType::event_offer, name, from(tests::ip(3)));
  const std::uint64_t stream = requested();
  auto now_context = context();
  events.on_stream_end(now_context, StreamId{stream}, "");
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("request 10.0.0.3:7946 event-wanted")) << lines[0];
}

TEST_F(LargeEventsTest, if_nobody_gives_what_was_offered_members_are_compared) {
  table->heard_extension(id("n2"), true, true);
  pass(minutes(20));
  EXPECT_EQ(events.next_deadline(), kNever);
  hear(HearsayType::event_offer, name, from(tests::ip(2)));
  const std::uint64_t stream = requested();
  auto now_context = context();
  events.on_stream_end(now_context, StreamId{stream}, "refused");
  pass(seconds(5));
  EXPECT_EQ(sent(), Lines{"10.0.0.2:7946 event-view self time=10 crc"});
}

TEST_F(LargeEventsTest, a_member_that_offers_and_gives_nothing_holds_up_no_other) {
  add(3);
  for (std::uint64_t i = 0; i < 100; ++i) {
    name.time = {100 + i};
    hear(HearsayType::event_offer, name, from(tests::ip(2)));
  }
  EXPECT_EQ(sent().size(), 1u) << "one at a time";
  name.time = {300};
  hear(HearsayType::event_offer, name, from(tests::ip(3)));
  EXPECT_EQ(sent().size(), 1u);
}

TEST_F(LargeEventsTest, what_is_too_large_for_us_is_not_fetched) {
  name.bytes = config.events.bytes_max + 1;
  hear(HearsayType::event_offer, name, from(tests::ip(2)));
  EXPECT_TRUE(sent().empty());
  EXPECT_EQ(counters[Count::dropped_events], 1u);
}

TEST_F(LargeEventsTest, serf_s_tables_hold_no_larger_ones_than_serf_s) {
  payload.resize(kSerfEventBytesMax);
  fire("deploy", payload);
  pass(kClockPatience);
  EXPECT_TRUE(events.recent().empty());
}

// ---- when the application hears of it ----

class DeliveryTest : public tests::ComponentFixture {
 protected:
  void take(std::uint64_t time, std::string payload, bool coalesce) {
    auto now_context = context();
    delivery.take(now_context, {{time}, "deploy", std::move(payload), coalesce});
  }
  std::string told_within(Duration time) {
    const Time end = steady + time;
    while (delivery.next_deadline() <= end) {
      steady = std::max(steady, delivery.next_deadline());
      auto now_context = context();
      delivery.on_time(now_context);
    }
    steady = end;
    std::string text;
    for (const auto& item : out->items()) {
      const auto& event = *std::get<ServiceReport>(std::get<Notice>(item).body).as<UserEvent>();
      text += event.payload + (event.late ? "(late) " : " ");
    }
    out->clear();
    return text;
  }
  Delivery delivery;
};

TEST_F(DeliveryTest, of_a_burst_the_first_and_the_last_are_told) {
  for (std::uint64_t i = 1; i <= 5; ++i) take(i, std::to_string(i), true);
  take(3, "3 again", true);
  EXPECT_EQ(told_within(Duration{}), "1 ");
  EXPECT_EQ(told_within(kBurstPause), "5 ");
  EXPECT_EQ(told_within(kBurstPause), "");
  EXPECT_EQ(delivery.next_deadline(), kNever);
  take(6, "6", true);
  EXPECT_EQ(told_within(Duration{}), "6 ");
}

TEST_F(DeliveryTest, of_two_last_events_with_one_time_the_same_is_told_in_any_order) {
  const auto burst = [&](std::uint64_t time, const char* second, const char* third) {
    take(time - 1, "first", true);
    take(time, second, true);
    take(time, third, true);
    return told_within(5 * kBurstPause);
  };
  const std::string told = burst(2, "a", "b");
  EXPECT_EQ(burst(4, "b", "a"), told);
}

TEST_F(DeliveryTest, a_straggler_of_a_burst_does_not_replace_its_last_event) {
  take(9, "9", true);
  EXPECT_EQ(told_within(5 * kBurstPause), "9 ");
  EXPECT_TRUE(delivery.coalesces(steady, "deploy"));
  take(3, "3", true);
  take(4, "plain", false);
  EXPECT_EQ(told_within(kBurstRemembered), "plain ");
  EXPECT_FALSE(delivery.coalesces(steady, "deploy"));
  take(5, "5", true);
  EXPECT_EQ(told_within(Duration{}), "5 ");
}

TEST_F(DeliveryTest, a_burst_without_end_is_told_of_now_and_then) {
  std::string told;
  for (std::uint64_t i = 1; i <= 70; ++i) {
    take(i, std::to_string(i), true);
    told += told_within(std::chrono::milliseconds(100));
  }
  EXPECT_EQ(told, "1 30 60 ");
}

TEST_F(DeliveryTest, events_that_are_not_to_be_coalesced_are_all_told) {
  for (std::uint64_t i = 1; i <= 3; ++i) take(i, std::to_string(i), false);
  EXPECT_EQ(told_within(Duration{}), "1 2 3 ");
}

TEST_F(DeliveryTest, with_a_window_they_come_in_order) {
  config.events.order_window = seconds(1);
  take(3, "3", false);
  take(1, "1", false);
  EXPECT_EQ(told_within(std::chrono::milliseconds(500)), "");
  take(2, "2", false);
  take(5, "5", false);
  EXPECT_EQ(told_within(std::chrono::milliseconds(500)), "1 2 3 ");
  take(4, "4", false);
  EXPECT_EQ(told_within(seconds(1)), "4 5 ");
  take(2, "2", false);
  EXPECT_EQ(told_within(seconds(1)), "2(late) ");
}

}  // namespace
}  // namespace hearsay::services
