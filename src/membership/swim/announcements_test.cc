#include "membership/swim/announcements.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

using broadcast::Audience;
using broadcast::RumorClass;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class AnnouncementsTest : public tests::ComponentFixture {
 protected:
  AnnouncementsTest() {
    add(2);
    add(3);
    auto now = context();
    announcements.start(now);
  }
  static Bytes rumor(int number) {
    Bytes message(500, static_cast<std::uint8_t>(number));
    message[0] = static_cast<std::uint8_t>(wire::Type::user);
    return message;
  }
  static wire::MessageId id_of(int number) { return broadcast::id_of_message(rumor(number)); }
  // More than fit into a packet.
  void queue_three(RumorClass rumor_class = RumorClass::state, Audience audience = Audience::hearsay) {
    for (int number = 1; number <= 3; ++number) rumors->push(rumor_class, audience, {}, rumor(number));
  }
  template <class Message>
  void hear(const Message& message, const Address& sender = tests::ip(2)) {
    auto now = context();
    announcements.on_message(now, from(sender), message);
    announcements.on_input_end(now);
  }
  void hear_features(const char* member, std::uint8_t features) {
    auto now = context();
    announcements.on_extension(now, id(member), {.features = features});
  }

  Announcements announcements;
};

TEST_F(AnnouncementsTest, rumors_go_whole_until_they_no_longer_fit_into_a_packet) {
  rumors->push(RumorClass::state, Audience::hearsay, {}, rumor(1));
  rumors->push(RumorClass::state, Audience::hearsay, {}, rumor(2));
  EXPECT_THAT(queued(), SizeIs(2));
  rumors->push(RumorClass::user_event, Audience::all, {}, rumor(3));
  EXPECT_THAT(queued(), ElementsAre("rumor-announcement ids=3"));
}

TEST_F(AnnouncementsTest, a_node_is_busy_while_more_arrives_than_its_rounds_can_send) {
  const auto stream = [this](Duration pause) {
    for (int number = 0; number < 20; ++number) {
      steady += pause;
      rumors->push(RumorClass::state, Audience::hearsay, {}, rumor(number));
      announcements.on_input_end(context());
      rumors->clear();
    }
  };
  stream(config.swim.gossip_interval);
  EXPECT_FALSE(rumors->is_announcing());
  stream(config.swim.gossip_interval / 4);
  EXPECT_TRUE(rumors->is_announcing());
  steady += 2 * config.swim.gossip_interval;
  announcements.on_input_end(context());
  EXPECT_FALSE(rumors->is_announcing());
}

TEST_F(AnnouncementsTest, news_of_the_membership_stays_whole_and_counts_as_news) {
  queue_three();
  const std::uint64_t news = rumors->queued();
  rumors->push(RumorClass::state, Audience::hearsay, {}, rumor(4));
  EXPECT_EQ(rumors->queued(), news);
  rumors->push(RumorClass::membership, Audience::all, {}, rumor(5));
  EXPECT_EQ(rumors->queued(), news + 1);
  EXPECT_EQ(rumors->whole_bytes(), rumor(5).size());
  EXPECT_THAT(queued(), ElementsAre(testing::StartsWith("user"), "rumor-announcement ids=4"));
}

TEST_F(AnnouncementsTest, nothing_is_announced_while_a_member_of_an_earlier_release_is_up) {
  hear_features("n2", wire::kKeepsState);
  queue_three();
  EXPECT_FALSE(rumors->is_announcing());
  hear_features("n2", wire::kReadsAnnouncements);
  EXPECT_TRUE(rumors->is_announcing());
  hear_features("n3", wire::kKeepsState);
  EXPECT_FALSE(rumors->is_announcing());
  const auto failed = submit(table::DeadClaim{"n3", Incarnation{1}, "n2"});
  auto now = context();
  announcements.on_outcome(now, failed);
  EXPECT_TRUE(rumors->is_announcing());
}

TEST_F(AnnouncementsTest, beside_serf_only_the_events_stay_whole) {
  auto now = context();
  announcements.on_no_extension(now, id("n3"));
  queue_three(RumorClass::user_event, Audience::all);
  EXPECT_FALSE(rumors->is_announcing());
  queue_three();
  EXPECT_THAT(queued(), SizeIs(4));
}

TEST_F(AnnouncementsTest, a_rumor_is_requested_from_one_peer_at_a_time_until_it_arrives) {
  rumors->push(RumorClass::state, Audience::hearsay, {}, rumor(1));
  const wire::RumorAnnouncement announcement{{id_of(1), id_of(2), id_of(3)}};
  hear(announcement);
  EXPECT_THAT(sent(), ElementsAre("10.0.0.2:7946 rumor-request ids=2 crc"));
  hear(announcement, tests::ip(3));
  EXPECT_THAT(sent(), IsEmpty());
  auto now = context();
  announcements.on_user_message(now, rumor(2));
  pass(announcements, config.swim.gossip_interval);
  hear(announcement, tests::ip(3));
  EXPECT_THAT(sent(), ElementsAre("10.0.0.3:7946 rumor-request ids=1 crc"));
}

TEST_F(AnnouncementsTest, the_sender_of_an_announcement_gets_the_fresh_rumors_that_it_does_not_list) {
  queue_three();
  hear(wire::RumorAnnouncement{{id_of(3), id_of(2), id_of(1)}});
  EXPECT_THAT(sent(), IsEmpty());
  const wire::RumorAnnouncement without_second{{id_of(1), id_of(3)}};
  hear(without_second);
  EXPECT_EQ(to_bytes(out->message(out->part(0))), rumor(2));
  EXPECT_THAT(sent(), SizeIs(1));

  hear(wire::RumorAnnouncement{std::vector<wire::MessageId>(kCompleteIdsMax + 1, id_of(1))});
  EXPECT_THAT(sent(), IsEmpty()) << "this list may be incomplete";

  const unsigned limit = component::transmit_limit(config, *table);
  std::vector<ByteView> packet;
  for (unsigned times = 0; times < limit; ++times) rumors->fill(Audience::hearsay, limit, 1400, 2, 255, packet);
  ASSERT_FALSE(rumors->empty());
  hear(without_second);
  EXPECT_THAT(sent(), IsEmpty()) << "the sender may have finished with it";
}

TEST_F(AnnouncementsTest, a_request_is_answered_after_the_last_announcement_but_not_for_ever) {
  queue_three();
  std::vector<ByteView> packet;
  rumors->fill(Audience::hearsay, 1, 1400, 2, 255, packet);
  ASSERT_TRUE(rumors->empty());
  const wire::RumorRequest request{{id_of(1), id_of(2), id_of(3), id_of(4)}};
  hear(request);
  EXPECT_THAT(sent(), SizeIs(2));
  for (int generation = 0; generation < 2; ++generation) {
    pass(announcements, announcements.next_deadline() - steady);
    announcements.on_input_end(context());
  }
  EXPECT_EQ(announcements.next_deadline(), kNever);
  hear(request);
  EXPECT_THAT(sent(), IsEmpty());
}

TEST_F(AnnouncementsTest, strangers_get_nothing_and_members_a_bounded_answer) {
  queue_three();
  const wire::RumorRequest greedy{std::vector<wire::MessageId>(300, id_of(1))};
  hear(greedy, tests::ip(99));
  hear(wire::RumorAnnouncement{{id_of(9)}}, tests::ip(99));
  EXPECT_THAT(sent(), IsEmpty());
  hear(greedy);
  EXPECT_THAT(sent(), SizeIs(kAnswerPacketsMax));
  for (int again = 0; again < 100; ++again) hear(greedy);
  EXPECT_THAT(sent(), SizeIs(kAnswerPacketsPerSecond - kAnswerPacketsMax));
}

}  // namespace
}  // namespace hearsay::swim
