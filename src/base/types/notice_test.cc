#include "hearsay/notice.h"

#include <gtest/gtest.h>

namespace hearsay {
namespace {

using Source = Evidence::Source;

TEST(Explain, what_was_found_out_of_a_member_is_said_in_words) {
  const Address there = parse_address("10.0.0.7:7946").value();
  Evidence evidence;
  evidence.accuser = "n2";
  const auto words = [&](Source source) {
    evidence.source = source;
    return explain(evidence, there);
  };
  EXPECT_EQ(words(Source::restarts), "it said that it restarts, says n2");
  EXPECT_EQ(words(Source::stands_still),
            "its process hangs or is paused: its machine accepts connections to port 7946, but it does not answer, "
            "says n2");
  evidence.confirmers = {"n5"};
  EXPECT_EQ(words(Source::unreachable),
            "nothing comes back from its machine: it is down or cut off, say n2 and n5");
  evidence.confirmers = {"n5", "n9"};
  EXPECT_EQ(words(Source::refused),
            "its machine refuses connections to port 7946: the process is gone, say n2, n5 and n9");
  Evidence nobodys;
  nobodys.source = Source::refused;
  EXPECT_EQ(explain(nobodys, {}), "its machine refuses connections: the process is gone");
  for (const Source silent : {Source::own_probe, Source::own_timer, Source::gossip, Source::silence, Source::moved})
    EXPECT_EQ(words(silent), "") << name_of(silent);
}

}  // namespace
}  // namespace hearsay
