// The shared configuration reaches all members, in spite of lost packets, partitions, crashes and long absences.
// In the end all hold the same, the latest write of each key counts, and no deleted key comes back.
#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <set>

#include "base/rng.h"
#include "hearsay/events.h"
#include "support/kv_fixture.h"

namespace hearsay::sim {
namespace {

class BothFamilies : public SharedConfiguration, public testing::WithParamInterface<Family> {};

TEST_P(BothFamilies, a_write_is_everywhere_within_two_seconds_and_a_large_one_soon) {
  SimulatedCluster& cluster = build(60, GetParam());
  put(3, "app/limit", "250");
  EXPECT_LT(until_equal(seconds(10)), seconds(2));
  EXPECT_EQ(get(59, "app/limit"), "250");
  put(4, "app/table", std::string(300'000, 'x'));
  EXPECT_LT(until_equal(seconds(30)), seconds(10));
  EXPECT_EQ(get(59, "app/table").size(), 300'000u);
  write(5, {{"app/limit", "300", {}, {}}, {"app/table", std::nullopt, {}, {}}});
  EXPECT_LT(until_equal(seconds(10)), seconds(2));
  EXPECT_EQ(get(0, "app/limit"), "300");
  EXPECT_EQ(get(0, "app/table"), "-");
  EXPECT_EQ(written_, 3);
  cluster.run_for(minutes(2));
  EXPECT_EQ(figures(7).entries, 1u);
}

TEST_P(BothFamilies, a_write_just_after_a_pause_is_not_dated_back) {
  SimulatedCluster& cluster = build(3, GetParam());
  put(0, "key", "first");
  until_equal(seconds(10));
  cluster.pause(2);
  for (const Place writer : {0u, 1u}) put(writer, "other", std::string(100'000, 'x'));
  cluster.run_for(minutes(2));
  put(0, "key", "second");
  cluster.run_for(seconds(10));
  cluster.resume(2);
  put(2, "key", "third");
  until_equal(minutes(2));
  EXPECT_EQ(get(0, "key"), "third");
}

TEST_P(BothFamilies, a_large_value_comes_about_once_to_each) {
  base::Rng rng(1);
  std::string value(300'000, ' ');
  for (const Place nodes : {20u, 100u}) {
    SimulatedCluster& cluster = build(nodes, GetParam());
    put(1, "small", "1");
    until_equal(seconds(30));
    const auto received = [&] {
      std::uint64_t bytes = 0;
      for (Place at = 0; at < nodes; ++at) bytes += cluster.node(at).info().counters[Count::stream_bytes_in];
      return bytes;
    };
    const std::uint64_t before = received();
    for (int i = 0; i < 5; ++i) {
      for (char& byte : value) byte = static_cast<char>(rng.bounded(256));  // nothing to compress
      put(4, "app/table", value);
      until_equal(seconds(30));
      cluster.run_for(seconds(10));
    }
    const double copies =
        static_cast<double>(received() - before) / static_cast<double>(5 * value.size() * (nodes - 1));
    std::cout << nodes << " nodes: " << copies << " copies of a large value came to each\n";
    EXPECT_LT(copies, 1.1);
  }
}

TEST_P(BothFamilies, sides_of_a_partition_write_on_and_are_equal_after_it) {
  Network::Options lossy;
  lossy.loss = 0.1;
  SimulatedCluster& cluster = build(20, GetParam(), lossy);
  put(0, "shared", "old");
  put(0, "gone", "here");
  until_equal(seconds(20));
  cut([](Place place) { return place % 2 == 0; });
  put(2, "shared", "even");
  put(4, "gone", std::nullopt);
  cluster.run_for(seconds(30));
  put(3, "shared", "odd");
  for (int i = 0; i < 50; ++i) put(static_cast<Place>(i % 20), "key" + std::to_string(i), std::to_string(i));
  cluster.run_for(minutes(1));
  EXPECT_FALSE(all_equal());
  cluster.network().heal();
  EXPECT_LT(until_equal(minutes(2)), seconds(60));
  EXPECT_EQ(get(0, "shared"), "odd") << "the later one";
  EXPECT_EQ(get(1, "gone"), "-");
  EXPECT_EQ(figures(0).entries, 51u);
}

TEST_P(BothFamilies, what_half_of_the_members_still_hold_is_gone_soon_though_nobody_remembers_the_deletion) {
  tombstone_age_ = minutes(1);
  SimulatedCluster& cluster = build(10, GetParam());
  for (int i = 0; i < 20; ++i) put(0, "dead" + std::to_string(i), "old");
  put(1, "kept", "here");
  until_equal(seconds(10));
  cut([](Place place) { return place % 2 == 0; });
  for (int i = 0; i < 20; ++i) put(1, "dead" + std::to_string(i), std::nullopt);
  cluster.run_for(minutes(5));
  EXPECT_EQ(figures(1).deleted, 0u) << "forgotten";
  EXPECT_EQ(figures(0).entries, 21u);
  cluster.network().heal();
  while (cluster.node(0).info().members[static_cast<std::size_t>(Status::alive)] < 10) cluster.run_for(seconds(1));
  EXPECT_LT(until_equal(minutes(2)), seconds(20));
  EXPECT_EQ(figures(0).entries, 1u);
  EXPECT_EQ(get(0, "kept"), "here");
  // Then there are no more repairs.
  cluster.run_for(seconds(30));
  const std::uint64_t repairs = figures(0).repairs;
  cluster.run_for(minutes(2));
  EXPECT_EQ(figures(0).repairs, repairs);
}

INSTANTIATE_TEST_SUITE_P(families, BothFamilies, testing::Values(Family::swim, Family::heartbeat));

TEST_F(SharedConfiguration, a_member_that_joins_takes_everything_and_says_how_far_it_is) {
  SimulatedCluster& cluster = build(5);
  for (int i = 0; i < 200; ++i) {
    std::vector<KvChange> changes;
    for (int j = 0; j < 100; ++j)
      changes.push_back({"key" + std::to_string(i * 100 + j), std::string(300, 'v'), {}, {}});
    write(0, std::move(changes));
    cluster.run_for(milliseconds(20));
  }
  until_equal(minutes(2));
  ASSERT_EQ(figures(1).entries, 20'000u);
  const Place newcomer = add();
  join(newcomer);
  std::set<int> progress;
  for (int i = 0; i < 2000 && !all_equal(); ++i) {
    cluster.run_for(milliseconds(4));
    progress.insert(figures(newcomer).progress);
  }
  EXPECT_TRUE(all_equal());
  EXPECT_GE(progress.size(), 3u);
  // Differences of a few entries cost a few hashes.
  for (Place place = 0; place < 6; ++place) {
    if (place != 2) cluster.network().block(2, place), cluster.network().block(place, 2);
  }
  for (int i = 0; i < 10; ++i) put(0, "key" + std::to_string(i * 1700), "other");
  cluster.run_for(seconds(10));
  cluster.network().heal();
  cluster.command(2, Ask(CommandId{5}, RepairKv{"n0"}));
  cluster.run_for(seconds(2));
  ASSERT_FALSE(repairs_.empty());
  EXPECT_EQ(repairs_.back().received, 10u);
  EXPECT_LT(repairs_.back().bytes, 20'000u);
  EXPECT_LE(repairs_.back().round_trips, 6u);
}

TEST_F(SharedConfiguration, a_comparison_with_a_member_that_hangs_ends_soon_and_the_next_is_with_another) {
  for (const bool hangs : {true, false}) {
    SimulatedCluster& cluster = build(3);
    put(0, "a", "1");
    until_equal(seconds(10));
    refused_.clear();
    repairs_.clear();
    if (hangs) {
      cluster.pause(2);
    } else {
      cluster.power_off(2);
    }
    cluster.command(0, Ask(CommandId{5}, RepairKv{"n2"}));
    cluster.run_for(seconds(1));
    cluster.command(0, Ask(CommandId{6}, RepairKv{"n1"}));
    ASSERT_EQ(refused_.size(), 1u);
    EXPECT_EQ(refused_[0].cause, "entries are being compared with n2 already");
    cluster.run_for(milliseconds(2100));
    ASSERT_EQ(refused_.size(), 2u);
    EXPECT_EQ(refused_[1].cause, "the comparison with n2 has ended: no answer in time");
    cluster.command(0, Ask(CommandId{7}, RepairKv{}));
    cluster.run_for(seconds(1));
    ASSERT_EQ(repairs_.size(), 1u);
    EXPECT_EQ(repairs_[0].peer, "n1");
  }
}

TEST_F(SharedConfiguration, a_requested_comparison_does_not_wait_for_one_that_a_member_began_by_itself) {
  SimulatedCluster& cluster = build(3);
  put(0, "a", "1");
  until_equal(seconds(10));
  // n0 hears that n2 has other values, but cannot reach it.
  cluster.network().block(0, 2);
  put(2, "table", std::string(100'000, 'x'));
  cluster.run_for(milliseconds(500));
  cluster.command(0, Ask(CommandId{5}, RepairKv{"n1"}));
  cluster.run_for(milliseconds(500));
  EXPECT_EQ(refused_.size(), 0u);
  ASSERT_EQ(repairs_.size(), 1u);
  EXPECT_EQ(repairs_[0].peer, "n1");
  EXPECT_EQ(get(0, "table").size(), 100'000u);
}

TEST_F(SharedConfiguration, a_member_without_the_signers_says_so_and_keeps_the_signed_value) {
  const std::string signer = std::string(43, 'A') + "=";
  config_.kv.signers = {{"app/", {signer}}};
  config_.kv.verify = [](ByteView, ByteView, ByteView) { return true; };
  SimulatedCluster& cluster = build(2);
  put(0, "app/a", write_signed({1, signer, std::string(86, 'A') + "==", false, "250"}));
  cluster.run_for(minutes(1));
  EXPECT_TRUE(warnings_.empty());
  config_.kv.signers.clear();
  const Place odd = add();
  join(odd);
  cluster.run_for(minutes(5));
  ASSERT_EQ(warnings_.size(), 3u) << "each member says it once";
  for (const std::string& warning : warnings_) EXPECT_TRUE(warning.starts_with("kv.signers")) << warning;
  put(odd, "app/a", "1");
  put(odd, "other", "2");
  cluster.run_for(seconds(5));
  EXPECT_EQ(refused_.size(), 1u);
  EXPECT_EQ(get(odd, "app/a"), "250");
  EXPECT_EQ(get(0, "other"), "2");
}

TEST_F(SharedConfiguration, stores_that_cannot_become_equal_are_not_compared_without_pause) {
  const std::string signer = std::string(43, 'A') + "=";
  config_.kv.verify = [](ByteView, ByteView, ByteView) { return true; };
  SimulatedCluster& cluster = build(2);
  put(0, "app/a", "unsigned");
  until_equal(seconds(10));
  config_.kv.signers = {{"app/", {signer}}};
  const Place strict = add();
  put(strict, "app/a", write_signed({1, signer, std::string(86, 'A') + "==", false, "250"}));
  cluster.run_for(seconds(1));
  put(0, "app/a", "unsigned and later");
  join(strict);
  cluster.run_for(minutes(1));
  ASSERT_FALSE(all_equal());
  EXPECT_LT(figures(strict).repairs, 60u);
}

TEST_F(SharedConfiguration, siblings_are_compared_without_their_order) {
  config_.kv.siblings = {"a/", "b/"};
  SimulatedCluster& cluster = build(2);
  put(0, "a/1", "1");
  config_.kv.siblings = {"b/", "a/"};
  join(add());
  cluster.run_for(minutes(1));
  EXPECT_TRUE(warnings_.empty());
  config_.kv.siblings = {"a/"};
  join(add());
  cluster.run_for(minutes(1));
  EXPECT_TRUE(warnings_.at(0).starts_with("kv.siblings"));
}

TEST_F(SharedConfiguration, entries_that_nobody_has_signed_are_counted_where_they_are_not_taken) {
  SimulatedCluster& cluster = build(2);
  put(0, "app/a", "1");
  put(0, "app/b", "2");
  put(0, "other", "3");
  until_equal(seconds(10));
  config_.kv.signers = {{"app/", {std::string(43, 'A') + "="}}};
  const Place newcomer = add();
  join(newcomer);
  cluster.run_for(seconds(10));
  EXPECT_EQ(figures(newcomer).entries, 1u);
  for (const char* peer : {"n0", "n1"}) {
    cluster.command(newcomer, Ask(CommandId{5}, RepairKv{peer}));
    cluster.run_for(seconds(1));
    ASSERT_FALSE(repairs_.empty());
    EXPECT_EQ(repairs_.back().peer, peer);
    EXPECT_EQ(repairs_.back().not_signed, 2u);
    EXPECT_EQ(repairs_.back().received, 0u);
  }
}

TEST_F(SharedConfiguration,
       what_was_deleted_does_not_come_back_with_who_was_away_for_longer_than_anybody_remembers) {
  tombstone_age_ = minutes(1);
  SimulatedCluster& cluster = build(6);
  put(1, "dead", "old");
  put(1, "kept", "here");
  until_equal(seconds(10));
  cut([](Place place) { return place == 5; });
  cluster.run_for(seconds(5));
  put(2, "dead", std::nullopt);
  put(5, "written-alone", "yes");
  cluster.run_for(minutes(10));
  EXPECT_EQ(figures(2).deleted, 0u) << "forgotten";
  EXPECT_EQ(get(5, "dead"), "old");
  cluster.network().heal();
  until_equal(minutes(1));
  EXPECT_TRUE(all_equal());
  for (Place place = 0; place < 6; ++place) {
    EXPECT_EQ(get(place, "dead"), "-") << place;
    EXPECT_EQ(get(place, "kept"), "here") << place;
    EXPECT_EQ(get(place, "written-alone"), "yes") << place;
  }
}

TEST_F(SharedConfiguration, one_member_that_has_forgotten_a_deletion_is_enough_to_delete_the_key_everywhere) {
  tombstone_age_ = minutes(5);
  SimulatedCluster& cluster = build(4);
  put(1, "dead", "old");
  until_equal(seconds(10));
  cut([](Place place) { return place == 0; });
  put(0, "dead", std::nullopt);
  cluster.run_for(minutes(6));
  cluster.network().heal();
  EXPECT_LT(until_equal(minutes(10)), minutes(1));
  EXPECT_EQ(get(2, "dead"), "-");
}

TEST_F(SharedConfiguration, a_deletion_outlives_the_only_member_that_remembers_it) {
  SimulatedCluster& cluster = build(3);
  put(1, "dead", "old");
  put(1, "kept", "here");
  until_equal(seconds(10));
  cut([](Place place) { return place == 1 || place == 2; });
  put(0, "dead", std::nullopt);
  const Place newcomer = add();
  cut([](Place place) { return place == 1 || place == 2; });
  join(newcomer);
  cluster.run_for(seconds(10));
  cluster.crash(0);
  cluster.network().heal();
  cluster.command(newcomer, Join{CommandId{}, {to_string(cluster.node(1).info().self.address)}});
  EXPECT_LT(until_equal(minutes(10)), minutes(1));
  EXPECT_EQ(get(2, "dead") + get(2, "kept"), "-here");
}

TEST_F(SharedConfiguration, a_crash_loses_no_write_that_was_answered_and_a_lost_disk_is_filled_again) {
  SimulatedCluster& cluster = build(4);
  put(1, "a", "1");
  until_equal(seconds(5));
  put(1, "b", "2");
  put(1, "c", "3");
  cluster.run_for(milliseconds(6));  // the first of them is on the disk
  const int written = written_;
  cluster.crash(1);
  cluster.run_for(minutes(1));
  restart(1);
  EXPECT_EQ(get(1, "a"), "1");
  EXPECT_EQ(get(1, "b") == "2", written >= 2);
  join(1);
  until_equal(seconds(30));
  cluster.crash(1);
  cluster.lose_disk(1);
  cluster.run_for(seconds(40));
  restart(1);
  EXPECT_EQ(get(1, "a"), "-");
  join(1);
  until_equal(seconds(30));
  EXPECT_EQ(get(1, "a"), "1");
  put(1, "a", "4");
  until_equal(seconds(10));
  EXPECT_EQ(get(3, "a"), "4") << "a new store's writes are no old ones";
}

TEST_F(SharedConfiguration, what_keys_were_is_known_after_a_restart_and_forgotten_in_the_same_order) {
  config_.kv.history_bytes_max = 20 * 323;  // each takes 320 bytes, its value, and its key twice
  SimulatedCluster& cluster = build(3);
  const auto history = [&](Place at) {
    std::string text;
    for (const auto& [key, values] : cluster.node(at).read(ListKvHistory{}).keys) {
      text += key + ":";
      for (const KvUpdate& update : values)
        text += "\n  " + update.value.value_or("-") + " " + to_string(update.version);
    }
    return text;
  };
  for (int i = 0; i < 60; ++i) {
    put(static_cast<Place>(i) % 3, std::string(1, static_cast<char>('a' + i % 7)), std::to_string(i % 10));
    cluster.run_for(milliseconds(40 * (i % 5)));
  }
  until_equal(seconds(10));
  for (const Place at : {1u, 2u}) {
    const std::string before = history(at);
    EXPECT_EQ(std::ranges::count(before, '@'), 7 + 20);
    cluster.crash(at);
    cluster.run_for(seconds(1));
    restart(at);
    EXPECT_EQ(history(at), before);
    put(at, "a", "1");
    cluster.run_for(seconds(3));
    EXPECT_EQ(std::ranges::count(history(at), '@'), 7 + 20);
  }
}

TEST_F(SharedConfiguration, a_member_that_leaves_while_it_writes_and_joins_again_writes_on) {
  SimulatedCluster& cluster = build(3);
  put(1, "a", "1");
  cluster.command(1, Leave{CommandId{5}});
  cluster.run_for(seconds(20));
  EXPECT_EQ(written_, 1) << "the disk has answered";
  join(1);
  cluster.run_for(seconds(2));
  put(1, "b", "2");
  until_equal(seconds(30));
  EXPECT_EQ(written_, 2);
  EXPECT_EQ(get(0, "a") + get(0, "b"), "12");
}

TEST_F(SharedConfiguration, many_writes_leave_room_for_other_news) {
  SimulatedCluster& cluster = build(5);
  for (int i = 0; i < 6000; ++i) {
    put(1, "key" + std::to_string(i), "1");
    if (i % 10 == 0) cluster.run_for(milliseconds(2));
  }
  cluster.command(1, Ask(CommandId{7}, FireEvent{"deploy"}));
  cluster.run_for(seconds(1));
  EXPECT_EQ(refused_.size(), 0u);
  EXPECT_LT(until_equal(seconds(10)), seconds(3));
}

TEST_F(SharedConfiguration, what_has_ended_while_a_node_was_away_is_not_there_for_a_moment) {
  SimulatedCluster& cluster = build(2);
  put(1, "flag", "on", seconds(5));
  until_equal(seconds(5));
  cluster.crash(1);
  cluster.run_for(seconds(10));
  restart(1);
  EXPECT_EQ(get(1, "flag"), "-");
  EXPECT_EQ(cluster.node(1).read(ReadKvHistory{"flag"}).size(), 2u);
}

TEST_F(SharedConfiguration, a_clock_that_is_wrong_by_hours_wins_and_loses_nothing) {
  SimulatedCluster& cluster = build(7);
  cluster.jump_wall(1, hours(30));
  cluster.jump_wall(2, -hours(3));
  put(0, "x", "0");
  until_equal(seconds(10));
  cluster.run_for(minutes(1));
  put(1, "x", "1");
  cluster.run_for(seconds(5));
  put(3, "x", "3");
  cluster.run_for(seconds(5));
  put(2, "x", "2");
  until_equal(seconds(10));
  EXPECT_EQ(get(6, "x"), "2");
  EXPECT_TRUE(all_equal());
  EXPECT_GT(figures(1).clock_ms, 29 * 3'600'000);
}

TEST_F(SharedConfiguration, watches_tell_what_is_there_and_each_change_once) {
  SimulatedCluster& cluster = build(3);
  write(0, {{"app/a", "1", {}, {}}, {"app/b", "2", {}, {}}, {"other", "3", {}, {}}});
  until_equal(seconds(5));
  cluster.command(2, Ask(CommandId{9}, WatchKv{"app/"}));
  ASSERT_EQ(updates_.size(), 1u);
  EXPECT_EQ(updates_[0].updates.size(), 2u);
  EXPECT_TRUE(updates_[0].present && updates_[0].last);
  write(1, {{"app/a", std::nullopt, {}, {}}, {"app/b", "4", {}, {}}});
  put(1, "other", "5");
  cluster.run_for(seconds(3));
  ASSERT_EQ(updates_.size(), 2u);
  ASSERT_EQ(updates_[1].updates.size(), 2u) << "what was written together comes together";
  EXPECT_FALSE(updates_[1].updates[0].value);
  EXPECT_EQ(updates_[1].updates[1].value, "4");
  cluster.command(2, Withdraw{CommandId{10}, CommandId{9}});
  put(1, "app/a", "6", seconds(5));
  cluster.run_for(seconds(2));
  EXPECT_EQ(get(0, "app/a"), "6");
  cluster.run_for(seconds(10));
  EXPECT_EQ(get(0, "app/a"), "-") << "its time is over";
  EXPECT_TRUE(all_equal());
  EXPECT_EQ(updates_.size(), 2u);
}

TEST_F(SharedConfiguration, values_written_apart_stay_side_by_side_until_one_replaces_them) {
  config_.kv.siblings = {"notes/"};
  SimulatedCluster& cluster = build(6);
  put(0, "notes/x", "first");
  until_equal(seconds(10));
  cut([](Place place) { return place % 2 == 0; });
  put(0, "notes/x", "even");
  put(1, "notes/x", "odd");
  cluster.run_for(minutes(1));
  EXPECT_EQ(values(2, "notes/x"), std::set<std::string>{"even"});
  cluster.network().heal();
  until_equal(minutes(1));
  EXPECT_EQ(values(3, "notes/x"), (std::set<std::string>{"even", "odd"}));
  EXPECT_EQ(get(3, "notes/x"), "odd") << "the latest";
  const auto entries = cluster.node(3).read(ListKv{"notes/"});
  ASSERT_EQ(entries.size(), 1u);
  EXPECT_EQ(entries[0].siblings, 1u);
  put(3, "notes/x", "both");
  until_equal(seconds(10));
  EXPECT_EQ(values(0, "notes/x"), std::set<std::string>{"both"});
  put(4, "notes/x", std::nullopt);
  until_equal(seconds(10));
  EXPECT_EQ(get(0, "notes/x"), "-");
  // A value that was replaced was not deleted.
  std::vector<std::string> former;
  for (const KvUpdate& update : cluster.node(0).read(ReadKvHistory{"notes/x"}))
    former.push_back(update.value.value_or("-"));
  EXPECT_EQ(former, (std::vector<std::string>{"-", "both", "odd", "even", "first"}));
  // A write that names one version has read no other.
  put(0, "notes/y", "1");
  until_equal(seconds(10));
  cut([](Place place) { return place % 2 == 0; });
  put(0, "notes/y", "2");
  put(1, "notes/y", "3");
  cluster.run_for(minutes(1));
  const std::string read = to_string(cluster.node(1).read(ReadKv{"notes/y"})->version);
  cluster.network().heal();
  until_equal(minutes(1));
  write(1, {{"notes/y", "4", {}, read}});
  until_equal(seconds(10));
  EXPECT_EQ(values(0, "notes/y"), (std::set<std::string>{"2", "4"}));
  EXPECT_EQ(refused_.size(), 0u);
}

TEST_F(SharedConfiguration, no_value_is_lost_that_no_writer_had_read) {
  config_.kv.siblings = {""};
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    SimulatedCluster& cluster = build(4);
    std::map<std::string, std::set<std::string>> expected;  // by key: all values that were not replaced
    std::map<std::string, std::set<std::string>> replaced;
    for (int i = 0; i < 60; ++i) {
      if (rng.chance(0.1)) cut([side = rng.bounded(4)](Place place) { return place <= side; });
      if (rng.chance(0.1)) cluster.network().heal();
      const auto at = static_cast<Place>(rng.bounded(4));
      const std::string key = rng.chance(0.5) ? "a" : "b";
      KvChange change{key, std::to_string(i)};
      const auto held = cluster.node(at).read(ReadKvSiblings{key});
      if (rng.chance(0.3)) change.replaces.emplace();
      for (const KvEntry& entry : held) {
        if (change.replaces && rng.chance(0.5)) continue;
        if (change.replaces) change.replaces->push_back(to_string(entry.version));
        replaced[key].insert(entry.value);
      }
      write(at, {change});
      expected[key].insert(*change.value);
      cluster.run_for(milliseconds(10 + rng.bounded(3000)));
    }
    cluster.network().heal();
    EXPECT_LT(until_equal(minutes(2)), minutes(2));
    for (auto& [key, all] : expected) {
      for (const std::string& old_value : replaced[key]) all.erase(old_value);
      for (Place place = 0; place < 4; ++place) EXPECT_EQ(values(place, key), all) << key << " at " << place;
    }
  }
  EXPECT_EQ(refused_.size(), 0u);
}

TEST_F(SharedConfiguration, what_a_key_was_is_remembered_also_what_lost_to_a_later_write) {
  SimulatedCluster& cluster = build(4);
  put(0, "a", "1");
  until_equal(seconds(10));
  put(3, "a", "lost");
  put(1, "a", "2");
  until_equal(seconds(10));
  put(1, "a", std::nullopt);
  until_equal(seconds(10));
  const auto history = [&](Place at) {
    std::vector<std::string> former;
    for (const KvUpdate& update : cluster.node(at).read(ReadKvHistory{"a"}))
      former.push_back(update.value.value_or("-"));
    return former;
  };
  for (Place at = 0; at < 4; ++at) {
    const std::vector<std::string> former = history(at);
    ASSERT_EQ(former.size(), 4u) << at;
    EXPECT_EQ(former.front() + former.back(), "-1");
  }
  for (int i = 0; i < 100; ++i) {
    put(1, "a", std::to_string(i));
    cluster.run_for(milliseconds(10));
  }
  EXPECT_EQ(history(1).size(), kKvHistoryMax);
  EXPECT_EQ(history(1).front(), "99");
}

TEST_F(SharedConfiguration, writes_that_cannot_be_are_refused_and_change_nothing) {
  build(1);
  put(0, "a", "1");
  cluster_->run_for(seconds(1));
  const auto version = to_string(cluster_->node(0).read(ReadKv{"a"})->version);
  const auto refuses = [&](std::vector<KvChange> changes, Errc code) {
    refused_.clear();
    write(0, std::move(changes));
    cluster_->run_for(seconds(1));
    return refused_.size() == 1 && refused_[0].code == code && !refused_[0].cause.empty();
  };
  EXPECT_TRUE(refuses({}, Errc::invalid_argument));
  EXPECT_TRUE(refuses({{"", "x", {}, {}}}, Errc::invalid_argument));
  EXPECT_TRUE(refuses({{"b", "x", {}, {}}, {"b", "y", {}, {}}}, Errc::invalid_argument));
  EXPECT_TRUE(refuses({{"b", "x", {}, {}}, {"nobody", std::nullopt, {}, {}}}, Errc::not_found));
  EXPECT_TRUE(refuses({{"a", "x", {}, ""}}, Errc::wrong_state));
  EXPECT_TRUE(refuses({{"a", "x", {}, "1.0@n9"}}, Errc::wrong_state));
  EXPECT_TRUE(refuses({{"b", std::string(kKvValueBytesMax + 1, 'x'), {}, {}}}, Errc::too_large));
  EXPECT_EQ(get(0, "a") + get(0, "b"), "1-");
  write(0, {{"a", "2", {}, version}});
  cluster_->run_for(seconds(1));
  EXPECT_EQ(get(0, "a"), "2");
}

}  // namespace
}  // namespace hearsay::sim
