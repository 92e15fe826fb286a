#include "membership/engine/unread.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"
#include "support/openssl_aead.h"

namespace hearsay::engine {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::IsEmpty;
using wire::DecodeError;
using By = Unread::By;

const Bytes kNew = tests::counting_key(32, 1);
const Bytes kOld = tests::counting_key(32, 2);

class UnreadTest : public tests::ComponentFixture {
 protected:
  UnreadTest() {
    keyring.add(kNew);
    keyring.add(kOld);
    add(2);
    add(3);
    submit(table::DeadClaim{"n2", {1}, "n3"});
    steady += seconds(1);
  }
  std::optional<Unreadable> of(std::string_view name) const { return unread_.of(steady, *table, id(name)); }
  void fail_to_decode(const Address& from, DecodeError error, By by = By::datagram) {
    auto now_context = context();
    unread_.on_unread(now_context, from, by, error);
  }
  void read(const Address& from, std::size_t key, By by = By::datagram) {
    auto now_context = context();
    unread_.on_read(now_context, from, by, key);
  }
  // Once a second, for five seconds.
  template <class Speak>
  void for_a_while(Speak speak) {
    for (int i = 0; i < 6; ++i) {
      speak();
      steady += seconds(1);
    }
  }
  KeyFigures figures() const { return unread_.figures(steady, *table, counters); }

  wire::Keyring keyring;
  Unread unread_{keyring};
};

TEST_F(UnreadTest, a_failed_member_that_speaks_with_another_key_is_remembered_for_a_while) {
  EXPECT_FALSE(of("n2"));
  fail_to_decode(tests::ip(2), DecodeError::not_opened);
  ASSERT_TRUE(of("n2"));
  EXPECT_FALSE(of("n2")->plaintext);
  EXPECT_FALSE(of("n3")) << "it is alive";
  fail_to_decode(tests::ip(2), DecodeError::plaintext);
  EXPECT_TRUE(of("n2")->plaintext);
  steady += kUnreadFor + seconds(1);
  EXPECT_FALSE(of("n2")) << "it may have ended since";
}

TEST_F(UnreadTest, what_is_damaged_or_comes_from_strangers_says_nothing) {
  for_a_while([&] {
    fail_to_decode(tests::ip(2), DecodeError::truncated);
    fail_to_decode(tests::ip(9), DecodeError::not_opened);
    fail_to_decode(tests::ip(9), DecodeError::plaintext, By::stream);
  });
  EXPECT_FALSE(of("n2"));
  EXPECT_EQ(figures().differ, 0u);
  EXPECT_THAT(sent(), IsEmpty());
}

TEST_F(UnreadTest, a_stream_counts_where_only_one_member_can_have_opened_it) {
  Address from = tests::ip(2);
  from.port = 40000;
  fail_to_decode(from, DecodeError::not_opened, By::stream);
  EXPECT_TRUE(of("n2"));
  const Address place = tests::ip(2);
  submit(table::AliveClaim{"neighbour", {1}, place.ip_view(), 7947, {}, tests::kSerfVersions});
  EXPECT_FALSE(of("n2")) << "it may have been the other one";
}

TEST_F(UnreadTest, people_hear_once_who_has_missed_a_change_of_the_keys) {
  for_a_while([&] {
    table->heard_from(id("n3"), steady);
    fail_to_decode(tests::ip(2), DecodeError::not_opened);
  });
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_THAT(lines[0], HasSubstr("n2 uses a key that this node does not have"));
  EXPECT_THAT(lines[0], HasSubstr("it has " + key_fingerprint(kNew) + " and " + key_fingerprint(kOld)));
  EXPECT_THAT(lines[0], HasSubstr("Give n2 the keys of this node"));
  EXPECT_EQ(figures().differ, 1u);
  EXPECT_THAT(lines[0], HasSubstr(figures().trouble));
  for_a_while([&] { fail_to_decode(tests::ip(2), DecodeError::not_opened); });
  EXPECT_THAT(sent(), IsEmpty());
  read(tests::ip(2), 0);
  EXPECT_EQ(figures().differ, 0u) << "it has the keys now";
  EXPECT_THAT(figures().trouble, IsEmpty());
}

TEST_F(UnreadTest, a_node_that_can_read_nobody_has_missed_it_itself) {
  for_a_while([&] {
    fail_to_decode(tests::ip(2), DecodeError::not_opened);
    fail_to_decode(tests::ip(3), DecodeError::not_opened);
  });
  EXPECT_THAT(sent(), ElementsAre(HasSubstr("Give this node the keys of one of them")));
  EXPECT_THAT(figures().trouble, HasSubstr("n2, n3 use a key"));
}

TEST_F(UnreadTest, a_node_that_missed_the_end_of_a_rotation_does_not_offer_its_keys) {
  counters.add(Count::key_changes);
  for_a_while([&] { read(tests::ip(2), 1); });
  EXPECT_THAT(figures().trouble, HasSubstr("n2 uses the key"));
  EXPECT_THAT(figures().trouble, testing::Not(HasSubstr("the keys of this node")));
  for_a_while([&] { fail_to_decode(tests::ip(2), DecodeError::not_opened); });
  EXPECT_THAT(figures().trouble, testing::Not(HasSubstr("the keys of this node")));
}

TEST_F(UnreadTest, one_packet_that_was_under_way_causes_no_warning) {
  fail_to_decode(tests::ip(3), DecodeError::not_opened);
  steady += milliseconds(100);
  fail_to_decode(tests::ip(3), DecodeError::not_opened);
  EXPECT_EQ(figures().differ, 0u);
  EXPECT_THAT(sent(), IsEmpty());
}

TEST_F(UnreadTest, an_old_key_is_reported_only_if_the_member_does_not_answer) {
  for_a_while([&] {
    table->heard_from(id("n3"), steady);
    read(tests::ip(3), 1);
    read(tests::ip(2), 1);
  });
  ASSERT_TRUE(of("n2"));
  EXPECT_EQ(of("n2")->old_key, key_fingerprint(kOld));
  EXPECT_EQ(figures().differ, 1u) << "n3 may still be told to use the new one";
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_THAT(lines[0], HasSubstr("n2 still uses the old key " + key_fingerprint(kOld)));
  EXPECT_THAT(lines[0], HasSubstr("without the new key " + key_fingerprint(kNew)));
}

TEST_F(UnreadTest, a_node_that_knows_nobody_yet_sees_that_its_seed_has_other_keys) {
  rebuild();
  fail_to_decode(tests::ip(2), DecodeError::not_opened, By::answer);
  EXPECT_THAT(figures().trouble, HasSubstr("10.0.0.2:7946 uses a key"));
  EXPECT_THAT(figures().trouble, HasSubstr("Give this node the keys of 10.0.0.2:7946"));
  for_a_while([&] { fail_to_decode(tests::ip(2), DecodeError::not_opened, By::answer); });
  EXPECT_THAT(sent(), IsEmpty()) << "the join has said so";
}

}  // namespace
}  // namespace hearsay::engine
