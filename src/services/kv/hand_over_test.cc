// A member that ends makes sure that another one has its writes, or says that none has.
#include "hearsay/hand_over.h"

#include <gmock/gmock.h>

#include "hearsay/kv.h"
#include "support/link.h"

namespace hearsay::services::kv {
namespace {

class KvHandOver : public testing::TestWithParam<Family> {
 protected:
  KvHandOver() { config_.family = GetParam(); }
  // The last node joins just now, as a short job does.
  void start(std::uint8_t nodes) {
    for (std::uint8_t last = 1; last <= nodes; ++last) {
      if (last > 1) link.pass(std::chrono::seconds(10));
      link.add(config_, last);
      if (last > 1) link.join(last - 1u, 1);
    }
  }
  void put(std::size_t number, const std::string& key, std::optional<std::string> value) {
    link.command(number, Ask(CommandId{8}, WriteKv{{{key, std::move(value)}}}));
    end_of(number, CommandId{8});
  }
  // "done", the number of keys that end with the member, or the cause of the error. Time passes only until then.
  std::string end_of(std::size_t number, CommandId id) {
    for (int step = 0; step < 1000; ++step) {
      for (const Notice& notice : std::exchange(link.notices(number), {})) {
        const auto* end = notice.as<CommandDone>();
        if (end == nullptr || end->id != id) continue;
        if (end->error) return end->error->cause;
        const auto* answer = std::any_cast<HandOverWrites::Answer>(&end->answer);
        if (answer == nullptr || answer->keys_ending_here == 0) return "done";
        return std::to_string(answer->keys_ending_here) + " end here";
      }
      link.pass(std::chrono::milliseconds(10));
    }
    return "running";
  }
  std::string hand_over(std::size_t number) {
    link.command(number, Ask(CommandId{9}, HandOverWrites{}));
    return end_of(number, CommandId{9});
  }
  void kill(std::size_t number) {
    link.kill(number);
    link.pass(std::chrono::seconds(20));
  }

  tests::Link link;
  Config config_;
};

TEST_P(KvHandOver, the_writes_of_a_member_that_has_just_joined_outlive_it) {
  start(3);
  put(2, "small", "1");
  put(2, "large", std::string(100'000, 'x'));
  EXPECT_EQ(hand_over(2), "done");
  kill(2);
  for (const std::size_t number : {0u, 1u})
    EXPECT_TRUE(link.node(number).read(ReadKv{"small"}) && link.node(number).read(ReadKv{"large"}));
}

TEST_P(KvHandOver, a_deletion_that_its_rumor_did_not_carry_outlives_its_member) {
  start(2);
  put(1, "a", "1");
  EXPECT_EQ(hand_over(1), "done");
  link.cut(1);
  put(1, "a", std::nullopt);
  link.pass(std::chrono::milliseconds(900));
  link.mend(1);
  EXPECT_EQ(hand_over(1), "done");
  kill(1);
  EXPECT_FALSE(link.node(0).read(ReadKv{"a"}));
}

TEST_P(KvHandOver, a_member_that_reaches_nobody_names_its_writes) {
  start(2);
  link.silence(1);
  put(1, "jobs/7", "done");
  EXPECT_THAT(hand_over(1), testing::EndsWith("the last writes of this member, such as jobs/7"));
}

TEST_P(KvHandOver, the_records_of_rollouts_are_not_offered_for_writing_again) {
  start(2);
  link.silence(1);
  put(1, "_rollouts/web///halt/1.0", "stage 1");
  EXPECT_THAT(hand_over(1), testing::EndsWith("of this member, which are records of rollouts"));
  put(1, "jobs/7", "done");
  EXPECT_THAT(hand_over(1), testing::EndsWith("such as jobs/7"));
}

TEST_P(KvHandOver, the_writes_that_are_not_named_are_counted) {
  start(2);
  kill(0);
  for (int i = 0; i < 30; ++i) put(1, "k" + std::to_string(i), "1");
  EXPECT_TRUE(hand_over(1).ends_with("k21, k20 and 20 more"));
}

TEST_P(KvHandOver, a_write_that_the_others_refuse_is_not_confirmed) {
  config_.kv.bytes_max = 64 << 10;
  start(1);
  config_.kv.bytes_max = 1 << 20;
  link.add(config_, 2);
  link.join(1, 1);
  put(1, "large", std::string(100'000, 'x'));
  EXPECT_THAT(hand_over(1), testing::EndsWith("such as large"));
}

TEST_P(KvHandOver, a_member_needs_nobody_if_it_is_alone_or_its_writes_have_spread) {
  start(1);
  put(0, "a", "1");
  EXPECT_EQ(hand_over(0), "1 end here");
  link.add(config_, 2);
  link.join(1, 1);
  link.pass(std::chrono::seconds(30));
  kill(1);
  EXPECT_EQ(hand_over(0), "done");
}

TEST_P(KvHandOver, the_last_member_says_how_many_keys_end_with_it) {
  start(2);
  link.command(0, Leave{CommandId{7}});
  link.pass(std::chrono::seconds(10));
  put(1, "a", "1");
  put(1, "b", "1");
  EXPECT_EQ(hand_over(1), "2 end here");
}

TEST_P(KvHandOver, a_member_that_has_taken_writes_over_owes_them_in_turn) {
  start(3);
  link.pass(std::chrono::seconds(10));
  kill(0);
  put(2, "result", "1");
  EXPECT_EQ(hand_over(2), "done");
  kill(2);
  EXPECT_THAT(hand_over(1), testing::EndsWith("such as result"));
}

TEST_P(KvHandOver, a_write_that_was_handed_over_twice_is_still_named) {
  start(3);
  link.pass(std::chrono::seconds(10));
  const auto stop = [&](std::size_t number) {
    EXPECT_EQ(hand_over(number), "done");
    link.command(number, Goodbye{CommandId{7}});
    link.kill(number);
  };
  link.cut(2);  // so the first hands over to the second
  put(0, "first", "1");
  EXPECT_EQ(hand_over(0), "done");
  link.mend(2);
  stop(0);
  stop(1);
  EXPECT_THAT(hand_over(2), testing::EndsWith("(n2), such as first"));
}

TEST_P(KvHandOver, two_members_that_end_together_do_not_rely_on_each_other) {
  start(3);
  link.pass(std::chrono::seconds(10));
  kill(0);
  EXPECT_EQ(hand_over(1), "done");
  put(2, "large", std::string(100'000, 'x'));
  EXPECT_THAT(hand_over(2), testing::EndsWith("such as large"));
}

TEST_P(KvHandOver, an_ephemeral_member_relies_on_no_other_one_that_merely_has_its_writes) {
  config_.ephemeral = true;
  start(2);
  put(1, "result", "1");
  link.pass(std::chrono::seconds(30));
  kill(0);
  EXPECT_THAT(hand_over(1), testing::EndsWith("such as result"));
}

INSTANTIATE_TEST_SUITE_P(Protocols, KvHandOver, testing::Values(Family::swim, Family::heartbeat));

}  // namespace
}  // namespace hearsay::services::kv
