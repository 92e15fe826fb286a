// Which of two writes wins does not depend on the path, the order, or the number of their messages.
#include "services/kv/store.h"

#include <gtest/gtest.h>

#include "base/base64.h"
#include "base/hash.h"
#include "base/rng.h"
#include "services/kv/repair.h"

namespace hearsay::services::kv {
namespace {

constexpr std::uint64_t kNowMs = 1'800'000'000'000;
constexpr std::string_view kKeys[] = {"a", "b", "c", "d", "e", "f"};
constexpr std::string_view kWriters[] = {"n1", "n2", "n3"};

// Some changes of one write.
struct Told {
  std::vector<wire::KvRecord> records;
  std::uint64_t before = 0;
};

std::vector<Told> some_writes(base::Rng& rng) {
  std::vector<Told> all;
  std::uint64_t last[std::size(kWriters)] = {};
  std::uint64_t time = (kNowMs - 10'000) << 16;
  for (int i = 0; i < 30; ++i) {
    const std::size_t writer = rng.bounded(std::size(kWriters));
    time += rng.bounded(2);  // two writes may have the same time
    if (time == last[writer]) ++time;
    Told write{{}, std::exchange(last[writer], time)};
    const std::size_t count = 1 + rng.bounded(3);
    const std::size_t first = rng.bounded(std::size(kKeys));
    for (std::size_t j = 0; j < count; ++j) {
      wire::KvRecord record;
      record.key = kKeys[(first + j) % std::size(kKeys)];
      record.deleted = rng.chance(0.3);
      if (!record.deleted) record.value = "value";
      record.together = count > 1;
      record.writer = kWriters[writer];
      record.life = 7;
      record.time = time;
      write.records.push_back(record);
    }
    all.push_back(std::move(write));
  }
  return all;
}

std::string text_of(const Store& store) {
  std::string text;
  for (const auto& [key, entry] : store.entries())
    text += key + (entry.deleted ? " deleted " : " ") + to_string(store.version_of(entry)) + "\n";
  return text + std::to_string(store.known.hash());
}

void take(Store& store, const Told& write) {
  std::vector<std::string> changed;
  store.take(write.records, write.before, kNowMs, changed);
}

// Copies all entries and knowledge of one store to another, deleted keys included.
void merge(Store& into, const Store& from) {
  std::vector<wire::KvRecord> records;
  std::set<std::string_view> told;
  for (const auto& [key, entry] : from.entries()) {
    for (const std::string_view companion : from.together_with(key, entry)) {
      const auto place = from.entries().find(companion);
      if (told.insert(companion).second) records.push_back(from.record_of(place->first, place->second));
    }
  }
  std::vector<std::string> changed;
  EXPECT_TRUE(take_all(into, records, kNowMs, UINT64_MAX, changed).refused.empty());
  into.known.merge(from.known.all(), UINT64_MAX);
}

TEST(KvStore, writes_count_the_same_in_any_order_and_however_often_they_come) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    std::vector<Told> writes = some_writes(rng);
    Store first{KvConfig{}}, other{KvConfig{}};
    for (const Told& write : writes) take(first, write);
    rng.shuffle(std::span<Told>(writes));
    std::map<std::string, KvVersion> seen;
    for (std::size_t i = 0; i < writes.size(); ++i) {
      take(other, writes[i]);
      if (rng.chance(0.3)) take(other, writes[rng.bounded(i + 1)]);
      for (const auto& [key, entry] : other.entries()) {
        ASSERT_LE(seen[key], other.version_of(entry)) << key << " goes back";
        seen[key] = other.version_of(entry);
      }
    }
    ASSERT_EQ(text_of(first), text_of(other));
    const std::string before = text_of(first);
    merge(first, other);
    ASSERT_EQ(text_of(first), before);
  }
}

TEST(KvStore, a_write_that_names_a_key_twice_is_nobodys) {
  Store store{KvConfig{}};
  std::vector<std::string> changed;
  const std::vector<wire::KvRecord> write{{"app/a", "", true, true, 0, "n1", 7, 5},
                                          {"app/b", "b", false, true, 0, "n1", 7, 5},
                                          {"app/a", "a", false, true, 0, "n1", 7, 5}};
  EXPECT_EQ(store.take(write, 0, kNowMs, changed), Store::Taken::malformed);
  EXPECT_TRUE(store.entries().empty());
  EXPECT_TRUE(changed.empty());
}

TEST(KvStore, a_deletion_whose_rumor_comes_late_still_keeps_the_older_value_out) {
  constexpr std::uint64_t kAgeMs = 60'000;
  KvConfig config;
  config.tombstone_age = std::chrono::milliseconds(kAgeMs);
  const wire::KvRecord value{"a", "1", false, false, 0, "n1", 7, (kNowMs - 3 * kAgeMs) << 16};
  const wire::KvRecord deletion{"a", "", true, false, 0, "n2", 7, (kNowMs - 2 * kAgeMs) << 16};
  Store store{config};
  std::vector<std::string> changed;
  ASSERT_EQ(store.take({&deletion, 1}, 0, kNowMs, changed), Store::Taken::news);

  const std::uint64_t end_ms = kNowMs + kAgeMs / 2;
  store.expire(end_ms - 1, changed);
  EXPECT_EQ(store.take({&value, 1}, 0, end_ms - 1, changed), Store::Taken::older);
  EXPECT_FALSE(store.see("a").is_there());

  store.expire(end_ms, changed);
  EXPECT_EQ(store.find("a"), nullptr);
  EXPECT_EQ(store.take({&value, 1}, 0, end_ms, changed), Store::Taken::dead);
  EXPECT_TRUE(changed.empty());
}

TEST(KvStore, what_has_ended_for_one_has_ended_for_all) {
  const std::uint64_t time = (kNowMs - 1000) << 16;
  const wire::KvRecord lives{"a", "1", false, false, kNowMs + 5000, "n1", 7, time};
  Store early{KvConfig{}}, late{KvConfig{}};
  std::vector<std::string> changed;
  for (Store* store : {&early, &late}) store->take({&lives, 1}, 0, kNowMs, changed);
  early.expire(kNowMs + 5000, changed);  // its clock is ahead
  EXPECT_EQ(early.take({&lives, 1}, 0, kNowMs, changed), Store::Taken::dead);
  changed.clear();
  merge(early, late);
  merge(late, early);
  EXPECT_FALSE(late.see("a").is_there());
  EXPECT_EQ(text_of(early), text_of(late));
}

TEST(KvStore, stores_that_know_different_writes_merge_in_any_order) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    const std::vector<Told> writes = some_writes(rng);
    const auto some = [&](std::uint64_t which) {
      Store store{KvConfig{}};
      base::Rng chosen(seed * 3 + which);
      for (const Told& write : writes) {
        if (chosen.chance(0.5)) take(store, write);
      }
      return store;
    };
    Store left = some(0);
    merge(left, some(1));
    merge(left, some(2));
    Store inner = some(2);
    merge(inner, some(1));
    Store right = some(0);
    merge(right, inner);
    ASSERT_EQ(text_of(left), text_of(right));
    merge(inner, some(0));
    ASSERT_EQ(text_of(left), text_of(inner));
  }
}

// A fake signature: a hash of the text.
Bytes toy_signature(ByteView text) {
  base::Hasher hash;
  hash.add(text);
  Bytes signature(64);
  for (std::size_t i = 0; i < 8; ++i) signature[i] = static_cast<std::uint8_t>(hash.value() >> 8 * i);
  return signature;
}
constexpr VerifySignature kToy = [](ByteView, ByteView text, ByteView signature) {
  return std::ranges::equal(toy_signature(text), signature);
};

TEST(GuardedKeys, take_only_what_is_signed_and_an_old_value_never_replaces_a_new_one) {
  const std::string signer = base::to_base64(Bytes(32, 7));
  KvConfig config;
  config.signers = {{"app/", {signer}}};
  config.verify = kToy;
  Store store(config);
  std::uint64_t time = kNowMs << 16;
  const auto write = [&](std::string_view key, const std::string& value, bool deleted = false,
                         std::uint64_t ends = 0) {
    std::vector<std::string> changed;
    const wire::KvRecord record{
        .key = key, .value = value, .deleted = deleted, .ends_ms = ends, .writer = "n1", .time = ++time};
    return store.take({&record, 1}, {}, kNowMs, changed);
  };
  const auto made = [&](std::string_view key, std::uint64_t at, std::string_view value, bool deletes = false) {
    SignedValue signed_value{at, signer, {}, deletes, value};
    const std::string signature = base::to_base64(toy_signature(as_bytes(text_to_sign(key, signed_value))));
    signed_value.signature = signature;
    return write_signed(signed_value);
  };
  const auto seen = [&] {
    const Store::Seen held = store.see("app/a");
    return held.is_there() ? std::string(Store::value_of(*held.entry)) : "-";
  };
  EXPECT_EQ(write("other", "free"), Store::Taken::news);
  EXPECT_EQ(write("app/a", "free"), Store::Taken::refused);
  EXPECT_EQ(write("app/a", made("app/b", 5, "x")), Store::Taken::refused) << "of another key";
  EXPECT_EQ(write("app/a", made("app/a", 5, "5"), false, kNowMs + 1), Store::Taken::refused) << "it would end";
  EXPECT_EQ(write("app/a", made("app/a", 5, "5")), Store::Taken::news);
  EXPECT_EQ(seen(), "5");
  EXPECT_EQ(write("app/a", "", true), Store::Taken::refused) << "a deletion that nobody signed";
  EXPECT_EQ(write("app/a", made("app/a", 4, "4")), Store::Taken::older) << "though it was written later";
  EXPECT_EQ(seen(), "5");
  EXPECT_EQ(write("app/a", made("app/a", 6, "", true)), Store::Taken::news);
  EXPECT_EQ(seen(), "-");
  EXPECT_TRUE(store.values_of("app/a").empty());
  EXPECT_EQ(store.values_of("app/a", true).size(), 1u) << "a copy needs the deletion, or an old value could return";
  EXPECT_EQ(write("app/a", made("app/a", 5, "5")), Store::Taken::older) << "it was deleted since";

  // A member that has only the cluster's key claims that another one wrote this.
  const auto forged = [&](std::string_view key, const std::string& value, std::uint64_t at) {
    std::vector<std::string> changed;
    const wire::KvRecord record{.key = key, .value = value, .writer = "n2", .time = at};
    return store.take({&record, 1}, 0, kNowMs, changed);
  };
  const std::uint64_t next = time + 100;
  EXPECT_EQ(forged("app/a", "unsigned", next + 100), Store::Taken::refused) << "and nothing counts as known";
  EXPECT_EQ(forged("other", "unsigned", next + 100), Store::Taken::news);
  EXPECT_EQ(forged("app/a", made("app/a", 6, "", true), next), Store::Taken::held) << "the same, as another write";
  EXPECT_EQ(forged("app/a", made("app/a", 7, "7"), next), Store::Taken::news) << "that write, as it was";
  EXPECT_EQ(seen(), "7");
  EXPECT_EQ(store.history_of("app/a").size(), 3u);
  EXPECT_EQ(forged("app/a\x1f"
                   "0123456789abcdef",
                   "beside", next + 200),
            Store::Taken::refused);
}

TEST(KvStore, what_has_ended_is_remembered_with_its_value) {
  Store store{KvConfig{}};
  std::vector<std::string> changed;
  const wire::KvRecord lives{
      .key = "a", .value = "1", .ends_ms = kNowMs + 5000, .writer = "n1", .time = kNowMs << 16};
  store.take({&lives, 1}, 0, kNowMs, changed);
  store.expire(kNowMs + 5000, changed);
  const auto history = store.history_of("a");
  ASSERT_EQ(history.size(), 2u);
  EXPECT_FALSE(history[0].value);
  EXPECT_EQ(history[1].value, "1");
  EXPECT_EQ(history[0].version, history[1].version);
}

TEST(KvStore, a_clock_that_is_ahead_ends_nothing_here) {
  Store store{KvConfig{}};
  std::vector<std::string> changed;
  const wire::KvRecord lives{
      .key = "a", .value = "1", .ends_ms = kNowMs + 60'000, .writer = "n1", .time = kNowMs << 16};
  const wire::KvRecord over{.key = "a", .value = {}, .deleted = true, .writer = "n1", .time = kNowMs << 16};
  store.take({&lives, 1}, 0, kNowMs, changed);
  changed.clear();
  store.take({&over, 1}, {}, kNowMs + 1000, changed);
  EXPECT_TRUE(changed.empty());
  EXPECT_FALSE(store.find("a")->deleted);
  store.take({&over, 1}, {}, kNowMs + 58'000, changed);
  EXPECT_TRUE(store.find("a")->deleted) << "clocks may differ by some seconds";
}

TEST(KvStore, what_has_changed_since_then_is_told_by_key_with_what_it_was_before) {
  KvConfig config;
  config.tombstone_age = std::chrono::hours(1);
  Store store(config);
  std::vector<std::string> changed;
  const auto write = [&](std::string_view key, std::string_view value, std::uint64_t ms,
                         std::uint64_t ends_ms = 0) {
    const wire::KvRecord record{
        .key = key, .value = value, .deleted = value.empty(), .ends_ms = ends_ms, .writer = "n1", .time = ms << 16};
    store.take({&record, 1}, {}, ms, changed);
  };
  const auto told = [&](const ListKvHistory& question) {
    std::string text;
    for (const auto& [key, values] : store.changed_since(question).keys) {
      text += key + ":";
      for (const KvUpdate& update : values) text += " " + update.value.value_or(update.ended ? "ended" : "deleted");
      text += "\n";
    }
    return text;
  };
  for (const std::string_view key : {"a", "b", "c/1", "c/2", "c/ends", "gone"}) write(key, "old", kNowMs);
  write("c/ends", "flag", kNowMs + 1000, kNowMs + 3'700'000);
  write("gone", "", kNowMs + 1000);
  store.expire(kNowMs + 3'700'000, changed);  // also forgets that "gone" existed
  ASSERT_EQ(store.find("gone"), nullptr);
  const std::uint64_t last_night = kNowMs + 3'650'000;
  write("c/1", "1", last_night);
  write("c/1", "2", last_night + 1);
  write("b", "", last_night + 2);
  const WallTime since{std::chrono::milliseconds(last_night)};
  EXPECT_EQ(told({since}), "b: deleted old\nc/1: 2 1 old\nc/ends: ended flag\n");
  EXPECT_EQ(told({since, "c/1"}), "c/1: 2 1 old\n");
  EXPECT_EQ(told({since, "c/", "c/1"}), "c/ends: ended flag\n");
  EXPECT_EQ(told({}), "a: old\nb: deleted old\nc/1: 2 1 old\nc/2: old\nc/ends: ended flag old\ngone: old\n");
}

TEST(KvStore, much_that_has_changed_comes_in_pages) {
  Store store{KvConfig{}};
  std::vector<std::string> changed;
  std::vector<std::string> keys;
  for (int i = 0; i < 2500; ++i) keys.push_back(std::to_string(10'000 + i));
  for (const std::string& key : keys) {
    const wire::KvRecord record{.key = key, .value = "1", .writer = "n1", .time = kNowMs << 16};
    store.take({&record, 1}, {}, kNowMs, changed);
  }
  std::vector<std::string> told;
  ListKvHistory question;
  for (std::optional<std::string> after = ""; after;) {
    question.after = *after;
    const KvPasts page = store.changed_since(question);
    for (const auto& past : page.keys) told.push_back(past.key);
    after = page.after;
  }
  EXPECT_EQ(told, keys);
}

TEST(KvStore, an_entry_of_ours_that_was_deleted_is_forgotten_in_time_after_a_restart) {
  Store store{KvConfig{}};
  store.restore({"a", std::nullopt, {kNowMs << 16, "n1", 7}});
  std::vector<std::string> ended;
  store.expire(kNowMs + 168 * 3'600'000ull, ended);
  EXPECT_EQ(store.find("a"), nullptr);
}

TEST(KvStore, every_change_has_a_higher_number_than_all_before_it) {
  Store store{KvConfig{}};
  const auto write = [&](std::string_view key, std::uint64_t ms, std::string_view writer, bool deleted = false) {
    const std::string value = std::to_string(ms / 2);
    take(store,
         {{{.key = key, .value = value, .deleted = deleted, .writer = writer, .life = 1, .time = ms << 16}}, 0});
    return store.page({"p/"});
  };
  const KvPage first = write("p/a", kNowMs - 10, "n1");
  EXPECT_EQ(first.changed, (kNowMs - 10) * 1024);
  const KvPage late = write("p/late", kNowMs - 5000, "n2");
  EXPECT_GT(late.entries.at(1).changed, first.changed);
  const KvPage again = write("p/a", kNowMs - 8, "n1");
  EXPECT_EQ(again.entries.at(0).created, first.changed);
  EXPECT_GT(again.entries.at(0).changed, late.changed);
  EXPECT_EQ(write("p/a", kNowMs - 7, "n1").changed, again.changed);  // the same value
  EXPECT_EQ(write("other", kNowMs - 6, "n1").changed, again.changed);
  const KvPage deleted = write("p/late", kNowMs - 4000, "n2", true);
  EXPECT_GT(deleted.changed, again.changed);
  EXPECT_GT(write("p/late", kNowMs - 3000, "n2").entries.at(1).created, deleted.changed);
  const std::uint64_t before = store.page({"p/"}).changed;
  store.drop("p/late");
  EXPECT_GT(store.page({"p/"}).changed, before);
}

TEST(KvStore, a_restored_key_is_as_old_as_its_history) {
  Store store{KvConfig{}};
  const auto at = [](std::uint64_t ms) { return KvVersion{ms << 16, "n1", 1}; };
  store.history.restore({{1, {"a", "0", at(1)}}, {2, {"a", std::nullopt, at(2)}}, {3, {"a", "1", at(3)}}});
  store.restore({"a", "2", at(4)});
  store.restore({"b", "2", at(4)});
  const KvPage page = store.page({"", "", std::nullopt, 1});
  EXPECT_EQ(page.entries.at(0).created, 3u * 1024);
  EXPECT_EQ(page.entries.at(0).changed, 4u * 1024);
  EXPECT_EQ(page.after, "a");
}

TEST(KvStore, old_deletions_are_kept_on_request_and_within_their_limit) {
  const KvConfig config;
  Store store(config);
  store.keep_old_deletions(true);
  std::vector<std::string> changed;
  const auto write = [&](std::uint64_t number, bool deleted, std::uint64_t ends_ms) {
    const std::string key = std::to_string(number);
    const wire::KvRecord record{key, {}, deleted, false, ends_ms, "n1", 7, (kNowMs << 16) + number};
    store.take({&record, 1}, record.time - 1, kNowMs, changed);
  };
  for (std::uint64_t number = 1; number <= kOldDeletionsMax + 10; ++number) write(number, true, 0);
  const std::uint64_t much_later_ms = 2 * kNowMs;
  store.expire(much_later_ms, changed);
  EXPECT_EQ(store.deleted(), kOldDeletionsMax);
  EXPECT_EQ(store.next_end_ms(), 0u);

  write(kOldDeletionsMax + 11, false, kNowMs + 1000);
  EXPECT_EQ(store.next_end_ms(), kNowMs + 1000) << "values still expire";
  store.keep_old_deletions(false);
  store.expire(much_later_ms, changed);
  EXPECT_EQ(store.deleted(), 1u);
}

}  // namespace
}  // namespace hearsay::services::kv
