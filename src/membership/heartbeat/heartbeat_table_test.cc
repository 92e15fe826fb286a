#include "membership/heartbeat/heartbeat_table.h"

#include <gtest/gtest.h>

namespace hearsay::heartbeat {
namespace {

using table::Verdict;

TEST(HeartbeatRules, each_word_is_ruled_by_what_is_held) {
  struct Row {
    const char* rule;
    Received told;  // generation, heartbeat, facts, left, has facts, first hand
    Held held;      // generation, heartbeat, facts, verdict
    Ruling ruling;
  };
  const Row table[] = {
      {"a higher counter counts", {{3}, 11, 1}, {{3}, 10, 1, Verdict::alive}, Ruling::counter},
      {"the same one does not count twice", {{3}, 10, 1}, {{3}, 10, 1, Verdict::alive}, Ruling::stale},
      {"a higher one clears a suspect", {{3}, 11, 1}, {{3}, 10, 1, Verdict::suspect}, Ruling::counter},
      {"a former life is over", {{2}, 999, 9}, {{3}, 10, 1, Verdict::alive}, Ruling::stale},
      {"a new life needs its facts", {{4}, 1, 1}, {{3}, 10, 1, Verdict::alive}, Ruling::want_facts},
      {"... and begins with them", {{4}, 1, 1, false, true}, {{3}, 10, 1, Verdict::alive}, Ruling::facts},
      {"newer facts are asked for", {{3}, 10, 2}, {{3}, 10, 1, Verdict::alive}, Ruling::want_facts},
      {"... and taken", {{3}, 10, 2, false, true}, {{3}, 10, 1, Verdict::alive}, Ruling::facts},
      {"who was down is asked first", {{3}, 11, 1}, {{3}, 10, 1, Verdict::dead}, Ruling::ask_first},
      {"... also in a new life", {{4}, 1, 1, false, true}, {{3}, 10, 1, Verdict::dead}, Ruling::ask_first},
      {"its own word calls it up", {{3}, 11, 1, false, false, true}, {{3}, 10, 1, Verdict::dead}, Ruling::counter},
      {"an old word of its own does not",
       {{3}, 10, 1, false, false, true},
       {{3}, 10, 1, Verdict::dead},
       Ruling::stale},
      {"a leave ends the generation", {{3}, 11, 1, true}, {{3}, 10, 1, Verdict::alive}, Ruling::left},
      {"... of the dead, too", {{3}, 10, 1, true}, {{3}, 10, 1, Verdict::dead}, Ruling::left},
      {"an older leave is none", {{3}, 9, 1, true}, {{3}, 10, 1, Verdict::alive}, Ruling::stale},
      {"nothing follows a leave", {{3}, 99, 9, false, true}, {{3}, 10, 1, Verdict::left}, Ruling::stale},
      {"... and who goes on hears of it",
       {{3}, 99, 9, false, true, true},
       {{3}, 10, 1, Verdict::left},
       Ruling::tell_it},
      {"who is in a former life hears of the next one",
       {{2}, 99, 9, false, false, true},
       {{3}, 10, 1, Verdict::dead},
       Ruling::tell_it},
      {"who forgot its counter hears of it",
       {{3}, 9, 1, false, false, true},
       {{3}, 10, 1, Verdict::dead},
       Ruling::tell_it},
      {"... not while it is up, for words overtake each other",
       {{3}, 9, 1, false, false, true},
       {{3}, 10, 1, Verdict::alive},
       Ruling::stale},
      {"but a new life", {{4}, 1, 1, false, true, true}, {{3}, 10, 1, Verdict::left}, Ruling::facts},
      {"who returns elsewhere tells its address, whatever its facts count",
       {{3}, 11, 1, false, true, true, true},
       {{3}, 10, 1, Verdict::dead},
       Ruling::facts},
      {"... and nobody takes the name of one that is up",
       {{3}, 11, 1, false, true, true, true},
       {{3}, 10, 1, Verdict::alive},
       Ruling::counter},
      {"a leave is heard once", {{3}, 10, 1, true}, {{3}, 10, 1, Verdict::left}, Ruling::stale},
  };
  for (const Row& row : table) EXPECT_EQ(rule(row.told, row.held), row.ruling) << row.rule;
}

TEST(HeartbeatRules, the_replay_window_takes_each_sequence_once_and_a_new_life_begins_it_anew) {
  Window window;
  EXPECT_TRUE(take_sequence(window, {1}, 100));
  EXPECT_FALSE(take_sequence(window, {1}, 100));
  EXPECT_TRUE(take_sequence(window, {1}, 102));
  EXPECT_TRUE(take_sequence(window, {1}, 101)) << "datagrams may overtake each other";
  EXPECT_FALSE(take_sequence(window, {1}, 101));
  EXPECT_FALSE(take_sequence(window, {1}, 100));
  EXPECT_TRUE(take_sequence(window, {1}, 166));
  EXPECT_FALSE(take_sequence(window, {1}, 102)) << "64 below the top: it came";
  EXPECT_FALSE(take_sequence(window, {1}, 99)) << "older than the window";
  EXPECT_TRUE(take_sequence(window, {1}, 1000));
  EXPECT_FALSE(take_sequence(window, {1}, 900));
  EXPECT_TRUE(take_sequence(window, {2}, 1));
  EXPECT_FALSE(take_sequence(window, {1}, 2000)) << "a recording of a former life";
}

}  // namespace
}  // namespace hearsay::heartbeat
