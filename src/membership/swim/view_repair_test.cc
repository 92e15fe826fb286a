#include "membership/swim/view_repair.h"

#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ViewRepairTest : public tests::ComponentFixture {
 protected:
  void learn(std::uint8_t last) {
    auto outcome = add(last);
    auto now_context = context();
    view_repair.on_outcome(now_context, outcome);
  }
  // n2 sends a ping or ack with this view hash. Returns whether tables are to be exchanged.
  bool hear(std::uint64_t view_hash) {
    auto now_context = context();
    return view_repair.on_extension(now_context, id("n2"), {.run_id = 1, .view_hash = view_hash}) ==
           ViewRepair::Next::exchange_tables;
  }
  wire::ViewPull asked(std::size_t item) {
    const auto user = message<wire::User>(item);
    EXPECT_EQ(user.payload[0], wire::kHearsayUserType);
    return wire::decode_view_pull(user.payload.subspan(2)).value();
  }
  void pull(const wire::ViewPull& pull) {
    auto now_context = context();
    view_repair.on_message(now_context, id("n2"), pull);
  }
  ViewRepair view_repair{base::Rng(1)};
};

TEST_F(ViewRepairTest, the_extension_says_what_we_believe) {
  learn(2);
  const auto mine = wire::decode_extension(view_repair.extension(*table));
  ASSERT_TRUE(mine);
  EXPECT_EQ(mine->view_hash, table->view_hash());
}

TEST_F(ViewRepairTest, a_member_that_sends_an_extension_is_known_to_speak_hearsay) {
  learn(2);
  EXPECT_FALSE(table->row(id("n2")).speaks_hearsay);
  hear(table->view_hash());
  EXPECT_TRUE(table->row(id("n2")).speaks_hearsay);
  submit(table::AliveClaim{alive("n2", 2, 2)});
  EXPECT_FALSE(table->row(id("n2")).speaks_hearsay) << "until it returns as another";
}

TEST_F(ViewRepairTest, equal_views_need_nothing) {
  learn(2);
  hear(table->view_hash());
  EXPECT_TRUE(out->items().empty());
}

TEST_F(ViewRepairTest, a_differing_view_is_asked_for_its_late_news) {
  learn(2);
  learn(3);
  hear(1);
  ASSERT_EQ(out->items().size(), 1u);
  const auto pull = asked(0);
  EXPECT_EQ(pull.sender, "self");
  EXPECT_EQ(pull.entries.size(), 2u);
}

TEST_F(ViewRepairTest, it_is_asked_at_most_twice_in_a_probe_interval) {
  learn(2);
  hear(1);
  hear(2);
  EXPECT_EQ(out->items().size(), 1u);
  steady += config.swim.probe_interval / 2;
  hear(3);
  EXPECT_EQ(out->items().size(), 2u);
}

TEST_F(ViewRepairTest, when_nothing_changed_lately_and_views_go_on_differing_tables_are_exchanged_once_in_a_while) {
  learn(2);
  steady += repair_window(config.swim) + seconds(1);
  EXPECT_FALSE(hear(1));
  EXPECT_EQ(asked(0).sender, "self") << "it may be news that are still on their way";
  out->clear();
  steady += config.swim.probe_interval;
  EXPECT_TRUE(hear(1));
  EXPECT_TRUE(out->items().empty());
  steady += seconds(1);
  EXPECT_FALSE(hear(1));
  steady += repair_window(config.swim);
  EXPECT_TRUE(hear(1));
}

TEST_F(ViewRepairTest, views_that_agreed_meanwhile_and_news_end_the_doubt) {
  learn(2);
  steady += repair_window(config.swim) + seconds(1);
  hear(1);
  hear(table->view_hash());
  steady += config.swim.probe_interval;
  EXPECT_FALSE(hear(1));
  learn(3);
  steady += repair_window(config.swim) + seconds(1);
  EXPECT_FALSE(hear(1)) << "a new doubt";
  steady += config.swim.probe_interval;
  EXPECT_TRUE(hear(1));
}

TEST_F(ViewRepairTest, in_a_storm_of_news_nobody_is_asked) {
  for (std::size_t last = 2; last < 2 + wire::kViewEntriesMax; ++last) learn(static_cast<std::uint8_t>(last));
  EXPECT_FALSE(hear(1));
  EXPECT_TRUE(out->items().empty());
}

TEST_F(ViewRepairTest, when_a_storm_is_over_tables_are_exchanged_once) {
  for (std::size_t last = 2; last < 2 + wire::kViewEntriesMax; ++last) learn(static_cast<std::uint8_t>(last));
  steady += 2 * config.swim.probe_interval;
  EXPECT_FALSE(hear(1)) << "it may still go on";
  steady += config.swim.probe_interval;
  EXPECT_TRUE(hear(1));
  steady += config.swim.probe_interval;
  EXPECT_FALSE(hear(1));
  EXPECT_TRUE(out->items().empty());
}

TEST_F(ViewRepairTest, a_member_that_asks_is_told_what_it_lacks_and_nothing_else) {
  learn(2);
  learn(3);
  learn(4);
  hear(1);
  wire::ViewPull known = asked(0);
  const std::string sender(known.sender);
  known.sender = sender;
  out->clear();
  std::erase_if(known.entries, [](const auto& entry) { return entry.incarnation != Incarnation{1}; });
  pull(known);
  EXPECT_TRUE(sent().empty()) << "it knows all of that";
  known.entries.erase(known.entries.begin());  // the latest: n4
  pull(known);
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_TRUE(lines[0].starts_with("10.0.0.2:7946 alive n4 inc=1")) << lines[0];
}

TEST_F(ViewRepairTest, newer_and_worse_news_are_told) {
  learn(2);
  learn(3);
  hear(1);
  const wire::ViewPull known = asked(0);
  const std::vector<wire::ViewPull::Entry> entries = known.entries;
  out->clear();
  auto now_context = context();
  view_repair.on_outcome(now_context, submit(table::SuspectClaim{"n3", {1}, "n9"}));
  pull({"n2", entries});
  EXPECT_EQ(sent(), std::vector<std::string>{"10.0.0.2:7946 suspect n3 inc=1 from=n9 crc"});
  view_repair.on_outcome(now_context, submit(table::DeadClaim{"n3", {1}, "n3"}));
  pull({"n2", entries});
  EXPECT_EQ(sent(), std::vector<std::string>{"10.0.0.2:7946 left n3 inc=1 crc"});
}

TEST_F(ViewRepairTest, old_news_are_left_to_table_exchanges) {
  learn(2);
  learn(3);
  steady += repair_window(config.swim) + milliseconds(1);
  pull({"n2", {}});
  EXPECT_TRUE(sent().empty());
}

TEST_F(ViewRepairTest, answers_are_bounded) {
  learn(2);
  learn(3);
  for (int i = 0; i < 100; ++i) pull({"n2", {}});
  EXPECT_EQ(sent().size(), 32u * 2) << "two news, 32 times a second";
  EXPECT_EQ(counters[Count::dropped_output_limit], 68u);
}

}  // namespace
}  // namespace hearsay::swim
