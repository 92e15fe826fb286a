// Thousands of members that come and go leave a bounded table, in which the living are found.
#include "base/types/ephemeral.h"
#include "membership/broadcast/peer_picker.h"
#include "membership/join/reap.h"
#include "support/component_fixture.h"
#include "wire/serf.h"

namespace hearsay::join {
namespace {

class ShortLives : public tests::ComponentFixture {
 protected:
  void tell(const component::Outcome& outcome) {
    auto now_context = context();
    reap_.on_outcome(now_context, outcome);
  }
  void pass(Duration time) {
    steady += time;
    auto now_context = context();
    reap_.on_time(now_context);
  }
  // A member with a new name joins, and goes down.
  void live(bool leaves, const Tags& tags = {}) {
    const std::string name = "pod" + std::to_string(++lives_);
    const Bytes meta = wire::encode_tags(tags);
    table::AliveClaim joins = alive(name, 1, 9);
    joins.port = static_cast<std::uint16_t>(lives_);
    joins.meta = meta;
    const component::Outcome joined = submit(joins);
    ASSERT_TRUE(joined.accepted()) << name;
    tell(joined);
    tell(submit(table::DeadClaim{name, Incarnation{1}, leaves ? std::string_view(name) : "other"}));
    pass(std::chrono::seconds(1));
  }

  Reap reap_;
  unsigned lives_ = 0;
};

TEST_F(ShortLives, leave_only_the_latest_rows_behind) {
  for (int i = 0; i < 3000; ++i) live(i % 2 == 0);
  EXPECT_EQ(table->count(Status::left), kLeftKeptMax);
  EXPECT_EQ(table->count(Status::failed), kFailedKeptMin);
  EXPECT_TRUE(table->find("pod3000").valid());
}

TEST_F(ShortLives, give_way_to_new_members_in_a_full_table) {
  config.limits.members_max = 20;
  rebuild();
  for (int i = 0; i < 100; ++i) live(false);
  EXPECT_LT(table->size(), 20u);
}

TEST_F(ShortLives, are_forgotten_at_once_if_they_never_return) {
  for (const bool leaves : {false, true}) live(leaves, {{kEphemeralTag, "yes"}});
  EXPECT_EQ(table->size(), 1u);
}

TEST_F(ShortLives, hide_neither_the_living_nor_the_one_that_failed_last) {
  add(2);
  for (int i = 0; i < 1000; ++i) live(false);
  const auto is_up = [](MemberId, const table::Row& row) { return table::is_up(row.verdict); };
  base::Rng draws(1);
  std::vector<MemberId> picked;
  int last_picked = 0;
  for (int i = 0; i < 200; ++i) {
    broadcast::pick_peers(*table, draws, 1, is_up, picked);
    ASSERT_EQ(picked.size(), 1u);
    if (broadcast::pick_lost(*table, draws, std::not_fn(is_up)) == id("pod1000")) ++last_picked;
  }
  EXPECT_GT(last_picked, 20);
}

}  // namespace
}  // namespace hearsay::join
