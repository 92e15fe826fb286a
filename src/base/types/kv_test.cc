#include "hearsay/kv.h"

#include <gtest/gtest.h>

#include <map>

namespace hearsay {
namespace {

KvUpdates change(std::string key, std::string value) {
  KvUpdates part;
  part.updates.push_back({std::move(key), std::move(value), {}});
  return part;
}

TEST(KvUpdates, that_wait_for_a_slow_reader_keep_the_latest_of_each_key) {
  std::any waiting = change("rare", "1");
  for (int i = 1; i <= 10'000; ++i)
    ASSERT_TRUE(merge_parts(waiting, change("key" + std::to_string(i % 3), std::to_string(i))));
  const auto& updates = std::any_cast<const KvUpdates&>(waiting).updates;
  EXPECT_LT(updates.size(), 50u) << "however many there were";
  std::map<std::string, std::string> latest;
  std::uint64_t changes = 0;
  for (const KvUpdate& update : updates) {
    latest[update.key] = *update.value;
    changes += 1 + update.skipped;
  }
  EXPECT_EQ(latest, (std::map<std::string, std::string>{
                        {"key0", "9999"}, {"key1", "10000"}, {"key2", "9998"}, {"rare", "1"}}));
  EXPECT_EQ(changes, 10'001u);
}

TEST(KvUpdates, of_what_was_there_at_first_stand_by_themselves) {
  std::any waiting = KvUpdates{{}, true, true};
  EXPECT_FALSE(merge_parts(waiting, change("a", "1")));
  std::any other = 7;
  EXPECT_FALSE(merge_parts(other, change("a", "1"))) << "something else";
}

}  // namespace
}  // namespace hearsay
