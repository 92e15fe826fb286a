#include "services/identity/last_writes.h"

#include <gtest/gtest.h>

#include <vector>

namespace hearsay::services::identity {
namespace {

TEST(LastWrites, they_arrive_once_every_member_that_may_have_them_has_had_its_time) {
  struct Span {
    int from;
    int until;
  };
  // In seconds. The writer is admitted at 100, and is gone from 200 on.
  const struct {
    const char* what;
    std::vector<Span> away;
    int arrived;
  } cases[] = {
      {"nobody is away", {}, 245},
      {"a member was away before the writer came", {{50, 900}}, 945},
      {"it went while the writer was there", {{150, 500}}, 545},
      {"it went just after the writer", {{230, 500}}, 545},
      {"it went when the writes had spread", {{260, 900}}, 245},
      {"it was back for too short a time", {{150, 500}, {520, 600}}, 645},
      {"it was back for long enough", {{150, 500}, {560, 900}}, 545},
  };
  for (const auto& test : cases) {
    LastWrites writes;
    for (int second = 0; second < 1000; second += 5) {
      std::vector<wire::KeyId> away;
      for (const Span& span : test.away) {
        if (second >= span.from && second <= span.until) away.push_back(7);
      }
      writes.begin_review(Time{std::chrono::seconds(second)}, away);
      if (second < 200) continue;
      ASSERT_EQ(writes.have_arrived(1), second >= test.arrived) << test.what << ", at " << second;
    }
  }
}

}  // namespace
}  // namespace hearsay::services::identity
