#include "services/events/repair_rounds.h"

#include "support/component_fixture.h"

namespace hearsay::services {
namespace {

using namespace std::chrono_literals;

// Serf agents that lose every packet, and a sender that fires as many events as the lag allows.
class RepairRoundsTest : public tests::ComponentFixture {
 protected:
  void run_stream(std::uint8_t members, Duration lasts) {
    for (std::uint8_t member = 0; member < members; ++member) add(member + 2);
    for (const Time end = steady + lasts; steady < end; steady += 4ms) {
      auto now_context = context();
      if (rounds.lag(steady, clock) < kEventTimesMax * 3 / 4) {
        recent.add({clock, "tick", {}}, kSerfEventBytesMax);
        rounds.on_sent(now_context, {clock.value++});
      }
      rounds.on_time(now_context, recent, clock);
      for (const auto& item : out->items()) receive(std::get<component::Outbox::Request>(item));
      out->clear();
    }
  }
  void receive(const component::Outbox::Request& request) {
    if (request.to == hanging) return;
    const auto table_exchange =
        std::get<wire::PushPull>(**wire::decode_stream_message(out->message(request.message), 1, 1 << 20));
    const auto list = std::get<wire::SerfPushPull>(*wire::decode_serf(table_exchange.user_state));
    std::uint64_t& last = received_until[to_string(request.to)];
    for (const wire::SerfEvents& slot : list.events) {
      if (slot.time.value == last + 1 && slot.time.value + kEventTimesMax > clock.value) ++last;
    }
    rounds.on_stream_end(request.stream);
  }
  void expect_no_gaps(std::size_t members) {
    EXPECT_EQ(received_until.size(), members);
    for (const auto& [member, last] : received_until) ASSERT_GT(last + kEventTimesMax, clock.value) << member;
  }

  RepairRounds rounds;
  RecentEvents recent;
  LamportTime clock{1};
  Address hanging;
  std::map<std::string, std::uint64_t> received_until;
};

TEST_F(RepairRoundsTest, each_member_of_a_large_zone_gets_each_event_while_it_still_accepts_it) {
  run_stream(250, 45s);
  EXPECT_GT(clock.value, 1200u);
  expect_no_gaps(250);
}

TEST_F(RepairRoundsTest, the_end_of_a_stream_gets_a_round_of_its_own) {
  run_stream(3, 400ms);
  for (const Time end = steady + 5s; rounds.next_deadline() < end;) {
    steady = rounds.next_deadline();
    auto now_context = context();
    rounds.on_time(now_context, recent, clock);
  }
  for (const auto& item : out->items()) receive(std::get<component::Outbox::Request>(item));
  EXPECT_EQ(received_until.size(), 3u);
  for (const auto& [member, last] : received_until) EXPECT_EQ(last, 100u) << member;
}

TEST_F(RepairRoundsTest, a_member_that_hangs_holds_up_the_stream_only_briefly) {
  hanging = tests::ip(2);
  run_stream(5, 8s);
  EXPECT_GT(clock.value, 1500u);
  expect_no_gaps(4);
}

}  // namespace
}  // namespace hearsay::services
