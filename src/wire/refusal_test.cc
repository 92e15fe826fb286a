#include "wire/refusal.h"

#include <gtest/gtest.h>

namespace hearsay::wire {
namespace {

TEST(RefusalTexts, the_released_words_are_written) {
  EXPECT_EQ(other_cluster_refusal("n1", "a", "b"), "n1 is of the cluster \"a\", not of \"b\"");
  EXPECT_EQ(other_node_refusal("n1", "n2"), "this is n1, not n2");
  EXPECT_EQ(name_conflict_refusal("n1 is elsewhere"), "name conflict: n1 is elsewhere");
  EXPECT_EQ(old_query_refusal(), "this node has started or changed its keys since: ask again");
}

TEST(RefusalTexts, the_released_words_are_recognised) {
  EXPECT_EQ(decode_join_refusal("n1 is of the cluster \"a\", not of \"b\""), JoinRefusal::other_cluster);
  EXPECT_EQ(decode_join_refusal("this is n1, not n2"), JoinRefusal::other_node);
  EXPECT_EQ(decode_join_refusal("name conflict: n1 is elsewhere"), JoinRefusal::name_conflict);
  EXPECT_EQ(decode_key_refusal("this node has started or changed its keys since: ask again"),
            KeyRefusal::old_query);
}

TEST(RefusalTexts, other_words_decide_nothing) {
  for (const char* text : {"", "this cluster runs the swim family", "n1 is of the cluster \"a\""}) {
    EXPECT_EQ(decode_join_refusal(text), JoinRefusal::unknown) << text;
    EXPECT_EQ(decode_key_refusal(text), KeyRefusal::unknown) << text;
  }
}

}  // namespace
}  // namespace hearsay::wire
