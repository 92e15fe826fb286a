#include "services/rollout/saved_list.h"

#include <gtest/gtest.h>

namespace hearsay::services::rollout {
namespace {

TEST(SavedList, keeps_a_member_that_has_just_shut_down_and_is_whole_once_all_reports_have_had_time) {
  Facts facts{.prefix = "web/"};
  facts.members["crashed"] = {.presence = Presence::down, .report = {"web/"}};
  facts.members["stopped"] = {.presence = Presence::departed, .report = {"web/"}};
  const auto saved_after = [&](int seconds) {
    std::vector<RolloutParticipant> saved;
    append_to_saved_list(facts, std::chrono::seconds(seconds), WallTime{}, saved);
    std::string text;
    for (const RolloutParticipant& member : saved) text += member.name + (member.ends_list ? "." : ",");
    return text;
  };
  EXPECT_EQ(saved_after(1), "crashed,stopped,");
  EXPECT_EQ(saved_after(20), "crashed,stopped.");
  EXPECT_EQ(saved_after(40), "crashed.");
  facts.knows_fleet = false;
  EXPECT_EQ(saved_after(40), "crashed,");
}

}  // namespace
}  // namespace hearsay::services::rollout
