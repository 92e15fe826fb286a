// Compares two stores without a network: the tests deliver the messages.
#include "services/kv/repair.h"

#include <algorithm>
#include <functional>

#include "base/rng.h"
#include "support/component_fixture.h"

namespace hearsay::services::kv {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

// Members that write, learn of some of each other's writes, and compare their entries.
class Histories : public tests::ComponentFixture {
 protected:
  struct Member {
    Store store;
    Repair repair;
    std::uint64_t last = 0;  // time of the last write
    std::uint64_t seen = 0;  // the latest time of all that it has seen
  };

  void begin(std::size_t members, std::uint64_t seed) {
    config.kv.tombstone_age = minutes(1);
    rebuild();
    rng_ = base::Rng(seed);
    members_.clear();
    written_.clear();
    for (std::size_t i = 0; i < members; ++i) {
      if (i > 0) add(static_cast<std::uint8_t>(i + 1));
      members_.push_back(std::make_unique<Member>(Member{Store(config.kv), {}}));
    }
  }
  Store& store(std::size_t at) { return members_[at]->store; }
  std::uint64_t now_ms() const {
    return static_cast<std::uint64_t>(now().wall.time_since_epoch() / seconds(1)) * 1000;
  }

  // Makes all changes in one write. Each other member learns of it with the probability `heard`.
  void write(std::size_t at, const std::vector<std::string>& keys, bool deleted, double heard) {
    Member& writer = *members_[at];
    const std::uint64_t time = std::max(writer.seen + 1, now_ms() << 16);
    const std::string name = name_of(at);
    std::vector<wire::KvRecord> records;
    for (const std::string& key : keys) {
      records.push_back({key, deleted ? "" : "value", deleted, keys.size() > 1, 0, name, 7, time});
      for (Written& written : written_[key]) {
        const auto& [when, who, life] = written.version;
        written.replaced = written.replaced || members_[at]->store.knows(who, life, when);
      }
      written_[key].push_back({{time, name, 7}, deleted});
    }
    const std::uint64_t before = std::exchange(writer.last, time);
    std::vector<std::string> changed;
    for (std::size_t i = 0; i < members_.size(); ++i) {
      if (i != at && !rng_.chance(heard)) continue;
      members_[i]->store.take(records, before, now_ms(), changed);
      members_[i]->seen = std::max(members_[i]->seen, time);
    }
  }

  // Lets one member ask the other until it has no more questions.
  KvRepair compare(std::size_t at, std::size_t with) {
    Member& member = *members_[at];
    Member& other = *members_[with];
    // For the fixture, the node that asks is always itself, and the other node gets the remaining number.
    const MemberId peer = id(name_of(with == 0 ? at : with));
    auto first_step = context();
    member.repair.begin(first_step, member.store, peer, {});
    while (member.repair.runs()) {
      if (member.repair.next_deadline() != kNever) {
        steady = std::max(steady, member.repair.next_deadline());
        auto next = context();
        member.repair.on_time(next, member.store);
        continue;
      }
      const auto& request = std::get<component::Outbox::Request>(out->items().back());
      const Bytes question = to_bytes(out->message(request.message));
      out->clear();
      const auto ask = wire::decode_kv_ask(body_of(question, wire::HearsayType::kv_ask));
      std::vector<std::string> changed;
      const NotTaken rest = take_all(other.store, ask->records, now_ms(), UINT64_MAX, changed);
      Bytes answered;
      base::ByteWriter writer(answered);
      wire::KvAnswer made = answer_to(other.store, *ask, rest.outranked);
      made.known_is_exact = made.known_is_exact && !as_release_0_3_;
      encode(writer, made);
      const auto answer = wire::decode_kv_answer(body_of(answered, wire::HearsayType::kv_answer));
      auto next = context();
      member.repair.on_answer(next, member.store, *answer, answered.size(), now_ms(), UINT64_MAX, changed);
      if (after_first_answer_) std::exchange(after_first_answer_, nullptr)();
    }
    member.seen = other.seen = std::max(member.seen, other.seen);
    return member.repair.found();
  }
  void expire() {
    std::vector<std::string> ended;
    for (auto& member : members_) member->store.expire(now_ms(), ended);
  }
  bool all_equal() const {
    return std::ranges::all_of(members_, [&](const auto& member) {
      return member->store.tree().all().hash == members_[0]->store.tree().all().hash;
    });
  }
  // Expects the latest write of each key. If that is a forgotten deletion, another write may be there instead whose
  // writer did not know of the deletion.
  void expect_latest(std::size_t at) {
    for (const auto& [key, writes] : written_) {
      const Written& latest = *std::ranges::max_element(writes, {}, &Written::version);
      const Entry* entry = store(at).find(key);
      if (entry == nullptr || entry->deleted) {
        EXPECT_TRUE(latest.deleted) << key << " of " << to_string(latest.version) << " is lost";
        continue;
      }
      const Written& held = *std::ranges::find(writes, store(at).version_of(*entry), &Written::version);
      EXPECT_FALSE(held.replaced) << key << " of " << to_string(held.version) << " has come back";
      EXPECT_TRUE(latest.deleted || held.version == latest.version) << key;
    }
  }
  static std::string name_of(std::size_t at) { return at == 0 ? "self" : "n" + std::to_string(at + 1); }

  bool as_release_0_3_ = false;  // members answer like that
  std::function<void()> after_first_answer_;
  base::Rng rng_{1};
  std::vector<std::unique_ptr<Member>> members_;
  struct Written {
    KvVersion version;
    bool deleted = false;
    bool replaced = false;  // by a writer that knew of it
  };
  std::map<std::string, std::vector<Written>> written_;

 private:
  // Skips everything that a stream puts before the message.
  static ByteView body_of(const Bytes& message, wire::HearsayType type) {
    const std::uint8_t marks[] = {wire::kHearsayUserType, static_cast<std::uint8_t>(type)};
    const auto found = std::search(message.begin(), message.end(), std::begin(marks), std::end(marks));
    return ByteView(message).subspan(static_cast<std::size_t>(found - message.begin()) + std::size(marks));
  }
};

TEST_F(Histories, in_the_end_all_hold_the_latest_write_of_each_key_however_long_deletions_are_forgotten) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    begin(2 + seed % 4, seed);
    as_release_0_3_ = seed % 3 == 0;
    const double heard = rng_.unit();
    const auto anybody = [&] { return rng_.bounded(members_.size()); };
    for (int i = 0; i < 100; ++i) {
      const std::size_t at = anybody();
      std::vector<std::string> keys;
      const std::size_t first = rng_.bounded(12);
      for (std::size_t j = 0; j < (rng_.chance(0.3) ? 3 : 1); ++j) keys.push_back("k" + std::to_string(first + j));
      write(at, keys, rng_.chance(0.4), heard);
      if (rng_.chance(0.3)) {
        if (const std::size_t with = anybody(); with != at) compare(at, with);
      }
      steady += rng_.chance(0.1) ? minutes(3) : seconds(rng_.bounded(10));
      expire();
    }
    int rounds = 0;
    while (!all_equal() && ++rounds < 100) {
      steady += seconds(5);
      for (std::size_t at = 0; at < members_.size(); ++at) {
        if (const std::size_t with = anybody(); with != at) compare(at, with);
      }
      expire();
    }
    ASSERT_TRUE(all_equal());
    for (std::size_t at = 0; at < members_.size(); ++at) expect_latest(at);
    if (HasFailure()) return;
  }
}

TEST_F(Histories, two_members_are_equal_when_each_has_asked_the_other_once) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    begin(2, seed);
    const double heard = rng_.unit();
    for (int i = 0; i < 300; ++i) {
      const auto side = rng_.bounded(2);
      const std::string key = "k" + std::to_string(rng_.bounded(200));
      write(side, {key}, rng_.chance(0.3), heard);
      steady += seconds(rng_.bounded(3));
      expire();
    }
    EXPECT_LE(compare(0, 1).round_trips, 8u);
    EXPECT_LE(compare(1, 0).round_trips, 8u);
    EXPECT_TRUE(all_equal());
    EXPECT_EQ(store(0).known.hash(), store(1).known.hash());
    const KvRepair again = compare(0, 1);
    EXPECT_EQ(again.received + again.sent + again.dropped, 0u);
    EXPECT_EQ(again.round_trips, 1u);
  }
}

TEST_F(Histories, a_member_of_an_older_release_needs_a_second_one_to_delete_and_the_difference_is_reported) {
  begin(3, 1);
  as_release_0_3_ = true;
  write(0, {"a"}, false, 1);
  write(1, {"a"}, true, 0);
  steady += minutes(3);
  expire();
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(compare(0, 1).differs);
  EXPECT_TRUE(compare(1, 0).differs);
  as_release_0_3_ = false;
  const KvRepair found = compare(0, 1);
  EXPECT_FALSE(found.differs);
  EXPECT_EQ(found.dropped, 1u);
  EXPECT_EQ(found.sent, 0u);
}

TEST_F(Histories, entries_that_a_member_loses_during_a_comparison_do_not_count_as_deleted) {
  config.kv.repair_by = RepairBy::sketch;
  begin(3, 1);
  write(1, {"a"}, false, 0);
  compare(2, 1);
  after_first_answer_ = [&] { members_[1]->store = Store(config.kv); };
  compare(0, 1);
  compare(2, 0);
  EXPECT_NE(store(0).find("a"), nullptr);
  EXPECT_NE(store(2).find("a"), nullptr);
}

TEST_F(Histories, an_entry_that_is_replaced_during_a_comparison_does_not_count_as_deleted) {
  config.kv.repair_by = RepairBy::sketch;
  begin(3, 1);
  write(1, {"a"}, false, 0);
  compare(2, 1);
  after_first_answer_ = [&] { write(1, {"a"}, false, 0); };
  compare(0, 1);
  compare(2, 0);
  EXPECT_NE(store(2).find("a"), nullptr);
}

TEST_F(Histories, an_old_entry_does_not_count_as_deleted_if_there_is_no_room_for_its_replacement) {
  begin(2, 1);
  write(1, {"a"}, false, 1);
  steady += minutes(3);
  write(1, {"a", "b"}, false, 0);
  KvConfig full = config.kv;
  full.bytes_max = static_cast<std::uint32_t>(store(0).bytes());
  store(0).configure(full);
  EXPECT_EQ(compare(0, 1).dropped, 0u);
  EXPECT_NE(store(0).find("a"), nullptr);
  store(0).configure(config.kv);
  EXPECT_FALSE(compare(0, 1).differs);
}

// Member 1 meets short-lived writers, each of which replaces the key of the last one.
class PastWriters : public Histories {
 protected:
  void meet_writers(std::uint32_t count, std::size_t kept) {
    std::vector<std::string> changed;
    for (const std::uint32_t last = lives_ + count; lives_ < last;) {
      steady += seconds(1);
      const wire::KvRecord record{"last_job", "value", false, false, 0, "pod", ++lives_, now_ms() << 16};
      store(1).take({&record, 1}, 0, now_ms(), changed);
      store(1).known.trim(kept);
    }
    expire();
  }
  std::uint32_t lives_ = 0;
};

TEST_F(PastWriters, are_forgotten_by_all_members_alike) {
  begin(3, 1);
  meet_writers(100, 1000);
  compare(0, 1);
  meet_writers(2000, 64);
  for (const std::size_t at : {0u, 2u}) {
    compare(1, at);
    compare(at, 1);
    store(at).known.trim(1000);
    EXPECT_EQ(store(at).known.hash(), store(1).known.hash());
    EXPECT_LE(store(at).known.size(), 65u);
  }
}

TEST_F(PastWriters, a_late_rumor_of_one_that_is_forgotten_is_not_passed_on) {
  begin(3, 1);
  const wire::KvRecord late{"last_job", "old", false, false, 0, "first", 1, now_ms() << 16};
  meet_writers(200, 8);
  std::vector<std::string> changed;
  EXPECT_EQ(store(1).take({&late, 1}, 0, now_ms(), changed), Store::Taken::dead);
}

TEST_F(PastWriters, a_key_of_long_ago_that_is_deleted_today_stays_deleted) {
  begin(3, 1);
  write(2, {"old"}, false, 1);
  meet_writers(5000, 256);
  write(1, {"old"}, true, 0);
  meet_writers(200, 256);
  ASSERT_EQ(store(1).find("old"), nullptr) << "the deletion is forgotten";
  compare(1, 0);
  compare(0, 1);
  EXPECT_EQ(store(0).find("old"), nullptr);
  EXPECT_EQ(store(1).find("old"), nullptr);
}

TEST_F(PastWriters, a_write_that_reached_nobody_is_kept_however_late_it_comes) {
  begin(2, 1);
  write(0, {"late"}, false, 0);
  meet_writers(1000, 16);
  compare(0, 1);
  compare(1, 0);
  EXPECT_TRUE(all_equal());
  EXPECT_NE(store(1).find("late"), nullptr);
  EXPECT_EQ(store(1).take_ancient(), std::vector<std::string>{"late"});
}

TEST_F(PastWriters, a_comparison_sends_only_those_that_differ) {
  begin(2, 1);
  meet_writers(10'000, 16384);
  EXPECT_GT(compare(0, 1).bytes, 250'000u);
  meet_writers(1, 16384);
  EXPECT_LT(compare(0, 1).bytes, 10'000u);
  EXPECT_EQ(store(0).known.hash(), store(1).known.hash());
}

TEST_F(Histories, a_first_copy_brings_each_large_write_about_once) {
  begin(2, 1);
  for (int i = 0; i < 20; ++i) {
    std::vector<std::string> keys;
    for (int j = 0; j < 1000; ++j) keys.push_back(std::string(300, 'k') + std::to_string(1000 * i + j));
    write(0, keys, false, 0);
    steady += seconds(1);
  }
  EXPECT_LT(compare(1, 0).bytes, 20'000u * 3 * 350);
  EXPECT_TRUE(all_equal());
}

TEST_F(Histories, a_comparison_costs_what_differs_and_little_else) {
  begin(2, 1);
  for (int i = 0; i < 50; ++i) {
    std::vector<std::string> keys;
    for (int j = 0; j < 100; ++j) keys.push_back("key" + std::to_string(100 * i + j));
    write(0, keys, false, 1);
    steady += seconds(1);
  }
  for (const std::uint64_t differences : {0u, 1u, 10u, 100u, 1000u}) {
    SCOPED_TRACE(differences);
    for (std::uint64_t i = 0; i < differences; ++i) write(1, {"key" + std::to_string(5 * i)}, false, 0);
    const KvRepair found = compare(0, 1);
    EXPECT_TRUE(all_equal());
    EXPECT_EQ(found.received, differences);
    EXPECT_LE(found.round_trips, 5u);
    EXPECT_LE(found.bytes, 1200 + 200 * differences) << "a sketch of 64 symbols, and what differs";
  }
}

}  // namespace
}  // namespace hearsay::services::kv
