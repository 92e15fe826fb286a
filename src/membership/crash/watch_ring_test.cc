#include "membership/crash/watch_ring.h"

#include <set>

#include "base/rng.h"
#include "support/component_fixture.h"

namespace hearsay::crash {
namespace {

using Names = std::set<std::string>;

class RingTest : public tests::ComponentFixture {
 protected:
  // Adds a member on this machine, with its own port.
  void add_on(std::uint8_t machine, std::string name) {
    names_.push_back(std::make_unique<std::string>(std::move(name)));
    auto facts = alive(*names_.back(), 1, machine);
    facts.port = static_cast<std::uint16_t>(8000 + names_.size());
    ASSERT_TRUE(submit(facts).accepted());
  }
  WatchRing around(MemberId center) const { return {*table, center, everybody}; }
  Names named(const std::vector<MemberId>& members) const {
    Names names;
    for (const MemberId member : members) names.emplace(table->name(member));
    EXPECT_EQ(names.size(), members.size()) << "nobody twice";
    return names;
  }
  static bool everybody(MemberId /*id*/, const table::Row& /*row*/) { return true; }

 private:
  std::vector<std::unique_ptr<std::string>> names_;
};

TEST_F(RingTest, whom_i_watch_knows_that_i_do) {
  base::Rng rng(1);
  for (std::uint64_t members = 1; members <= 30; ++members) {
    for (const std::uint64_t machines : {std::uint64_t{1}, std::uint64_t{2}, members}) {
      rebuild();
      for (std::uint64_t i = 1; i < members; ++i) {
        const auto machine = static_cast<std::uint8_t>(1 + rng.bounded(machines));
        add_on(machine, "m" + std::to_string(rng.bounded(1u << 30)));
      }
      for (const MemberId id : table->order()) {
        const Names watched = named(around(id).watched());
        EXPECT_EQ(around(id).watchers().size(), std::min<std::size_t>(members - 1, kWatchers));
        for (const MemberId other : table->order()) {
          const bool is_watcher = named(around(other).watchers()).contains(std::string(table->name(id)));
          ASSERT_EQ(watched.contains(std::string(table->name(other))), is_watcher)
              << members << " members on " << machines << " machines: does " << table->name(id) << " watch "
              << table->name(other) << "?";
        }
      }
    }
  }
}

TEST_F(RingTest, two_that_learned_of_the_members_otherwise_agree) {
  std::vector<Names> seen;
  for (const bool backwards : {false, true}) {
    rebuild();
    for (int i = 0; i < 20; ++i) {
      const int number = backwards ? 19 - i : i;
      add_on(static_cast<std::uint8_t>(number / 2 + 1), "m" + std::to_string(number));
    }
    seen.push_back(named(around(id("m7")).watchers()));
    seen.push_back(named(around(id("m7")).watched()));
  }
  EXPECT_EQ(seen[0], seen[2]);
  EXPECT_EQ(seen[1], seen[3]);
}

TEST_F(RingTest, those_on_other_machines_come_first) {
  for (std::uint8_t i = 0; i < 5; ++i) add_on(1, "near" + std::to_string(i));
  add_on(2, "far2");
  add_on(3, "far3");
  // All eight others are in each member's window.
  const Names watchers = named(around(table->self()).watchers());
  EXPECT_TRUE(watchers.contains("far2"));
  EXPECT_TRUE(watchers.contains("far3"));
  EXPECT_EQ(watchers.size(), kWatchers) << "then one beside it";
}

TEST_F(RingTest, only_those_who_take_part_count) {
  for (std::uint8_t last = 2; last < 9; ++last) add(last);
  const auto some = [&](MemberId id, const table::Row&) { return table->name(id) <= "n4"; };
  EXPECT_EQ(named(WatchRing(*table, table->self(), some).watched()), (Names{"n2", "n3", "n4"}));
  EXPECT_EQ(named(WatchRing(*table, table->self(), some).watchers()), (Names{"n2", "n3", "n4"}));
}

TEST_F(RingTest, a_newcomer_that_is_no_concern_changes_nothing) {
  for (int i = 0; i < 60; ++i) add_on(static_cast<std::uint8_t>(i + 2), "m" + std::to_string(i));
  int concerned = 0;
  for (int i = 0; i < 100; ++i) {
    const std::string newcomer = "late" + std::to_string(i);
    const WatchRing before = around(table->self());
    const Names watched = named(before.watched()), watchers = named(before.watchers());
    const bool concerns = before.concerns(newcomer);
    concerned += concerns ? 1 : 0;
    add_on(100, newcomer);
    if (concerns) continue;
    EXPECT_EQ(named(around(table->self()).watched()), watched) << newcomer;
    EXPECT_EQ(named(around(table->self()).watchers()), watchers) << newcomer;
  }
  EXPECT_GT(concerned, 0);
  EXPECT_LT(concerned, 50) << "or it says nothing";
}

}  // namespace
}  // namespace hearsay::crash
