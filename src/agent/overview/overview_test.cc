// The limits of the overview: an hour, and a thousand members.
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>
#include <memory>
#include <string>
#include <vector>

#include "agent/overview/other_view.h"
#include "agent/overview/reach.h"
#include "agent/overview/summary.h"
#include "agent/overview/timeline.h"
#include "hearsay/queries.h"

namespace hearsay::agent::overview {
namespace {

// The first one is this agent.
std::vector<Member> numbered_members(std::size_t count, Status status) {
  std::vector<Member> members(count);
  for (std::size_t i = 0; i < count; ++i) {
    members[i].name = "member-" + std::to_string(100'000 + i);
    members[i].status = status;
    members[i].is_self = i == 0;
  }
  return members;
}

TEST(Overview, the_timeline_forgets_what_is_older_than_an_hour) {
  Timeline timeline{WallTime{}};
  const std::string start = timeline.last_id();
  const MemberChange joined{MemberChange::What::joined, numbered_members(1, Status::alive).front(), {}};
  ASSERT_TRUE(timeline.add({{}, joined}, std::nullopt));
  for (int i = 0; i < 360; ++i) timeline.add_sample({}, {});
  EXPECT_EQ(timeline.after(start).gap, nullptr);
  EXPECT_EQ(timeline.after(start).entries.size(), 361U);
  const std::string recent = timeline.last_id();
  timeline.add_sample({}, {});
  EXPECT_STREQ(timeline.after(start).gap, "forgotten");
  EXPECT_EQ(timeline.after(start).entries.size(), 360U);
  EXPECT_EQ(timeline.after(recent).gap, nullptr);
  EXPECT_EQ(timeline.after(recent).entries.size(), 1U);
}

TEST(Overview, a_report_of_a_thousand_failures_fits_a_packet) {
  const auto report = make_report({}, numbered_members(1000, Status::failed), Coordinate{}, {});
  EXPECT_LT(boost::json::serialize(report).size(), kQueryPacketBytesMax - 200);
  EXPECT_EQ(report.at("more"), true);
}

TEST(Overview, a_view_that_is_too_long_keeps_the_unhealthy_members) {
  auto members = numbered_members(10'000, Status::alive);
  members.back().status = Status::suspect;
  const std::string packed = boost::json::serialize(pack_members(members, {}));
  EXPECT_LE(packed.size(), kQueryStreamBytesMax);
  EXPECT_NE(packed.find(members.back().name), std::string::npos);
  EXPECT_TRUE(packed.ends_with("\"more\":true}"));
}

TEST(Overview, a_survey_of_a_thousand_members_counts_each_line_once) {
  Round round{std::make_shared<const std::vector<Member>>(numbered_members(1000, Status::alive)), {}, {}};
  const std::vector<Member>& members = *round.members;
  const auto add = [&](std::size_t self, std::size_t other, Link::Fault error) {
    NodeInfo info;
    info.links.emplace_back().member = members[other].name;
    info.links.back().fault = error;
    round.heard[self].answer = make_report(info, {}, Coordinate{}, {});
  };
  for (const Member& member : members)
    round.heard.push_back(
        {&member, Heard::What::answered, boost::json::value(make_report({}, {}, Coordinate{}, {}))});
  add(1, 2, Link::Fault::outgoing);
  add(2, 1, Link::Fault::unheard);
  add(3, 4, Link::Fault::unheard);
  add(4, 3, Link::Fault::unheard);
  round.heard[5] = {&members[5], Heard::What::silent};
  std::optional<EqualStores> equal;
  const Survey survey = make_survey(round, equal);
  EXPECT_EQ(summary_view(members, {}, {.survey = &survey}).line,
            "1000 of 1000 alive, 1 line broken one way, 1 line broken both ways, stores equal where known, "
            "1 did not answer");
  EXPECT_EQ(survey.interval, std::chrono::seconds(20));
  EXPECT_LT(survey.body.size(), 300'000U);
}

}  // namespace
}  // namespace hearsay::agent::overview
