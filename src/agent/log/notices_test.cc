#include "agent/log/notices.h"

#include <gmock/gmock.h>

#include <vector>

namespace hearsay::agent {
namespace {

using testing::HasSubstr;

struct NoticeLogTest : testing::Test {
  void change(const std::string& name, MemberChange::What what, int times = 1) {
    MemberChange change;
    change.what = what;
    change.member.name = name;
    for (int i = 0; i < times; ++i) {
      ++change.member.incarnation.value;
      log.write({{}, change});
    }
  }
  std::vector<std::string> lines;
  NoticeLog log{[this](LogLevel, std::string_view line) { lines.emplace_back(line); }};
};

TEST_F(NoticeLogTest, a_member_that_changes_all_the_time_is_summed_up) {
  EXPECT_TRUE(log.idle());
  change("n7", MemberChange::What::updated, 1000);
  EXPECT_FALSE(log.idle());
  ASSERT_EQ(lines.size(), NoticeLog::kToldMax);
  EXPECT_THAT(lines.front(), HasSubstr("inc=1 "));
  log.sum_up();
  ASSERT_EQ(lines.size(), NoticeLog::kToldMax + 1);
  EXPECT_THAT(lines.back(), HasSubstr("n7 changed 990 more times within 10 s, at last: updated n7"));
  EXPECT_THAT(lines.back(), HasSubstr("inc=1000 "));
  EXPECT_TRUE(log.idle());
  change("n7", MemberChange::What::updated);
  EXPECT_EQ(lines.size(), NoticeLog::kToldMax + 2) << "told again";
}

TEST_F(NoticeLogTest, it_hides_neither_its_own_failure_nor_other_members) {
  change("n7", MemberChange::What::updated, 1000);
  lines.clear();
  change("n7", MemberChange::What::failed);
  change("n8", MemberChange::What::updated);
  log.write({{}, CommandDone{}});
  EXPECT_EQ(lines.size(), 3u);
  log.sum_up();
  EXPECT_EQ(lines.size(), 4u);
}

}  // namespace
}  // namespace hearsay::agent
