#include "hearsay/service.h"

#include <gtest/gtest.h>

#include "hearsay/kv.h"
#include "hearsay/state.h"

namespace hearsay {
namespace {

using namespace std::chrono_literals;

TEST(OneOrMore, a_single_entry_is_written_with_or_without_its_own_braces) {
  const std::string key = "app/limit";
  for (const WriteKv& write :
       {WriteKv{{"app/limit", "250"}}, WriteKv{{{"app/limit", "250"}}}, WriteKv{{key, std::string("250")}}}) {
    ASSERT_EQ(write.changes.size(), 1u);
    EXPECT_EQ(write.changes[0].key, key);
    EXPECT_EQ(write.changes[0].value, "250");
  }
  EXPECT_EQ((WriteKv{{key, "250", 60s}}.changes[0].ttl), 60s);
  EXPECT_EQ((WriteState{{"old", std::nullopt}}.writes[0].value), std::nullopt);
}

TEST(OneOrMore, it_is_a_vector_in_all_else) {
  const std::vector<KvChange> two{{"a", "1"}, {"b", "2"}};
  for (const WriteKv& write : {WriteKv{{{"a", "1"}, {"b", "2"}}}, WriteKv{two}, WriteKv{{two.begin(), two.end()}},
                               WriteKv{.changes = two}}) {
    ASSERT_EQ(write.changes.size(), 2u);
    EXPECT_EQ(write.changes[1].key, "b");
  }
  EXPECT_TRUE(WriteKv{}.changes.empty());
}

}  // namespace
}  // namespace hearsay
