// Ephemeral members are forgotten at once, but every member must still see whether they have left or failed.
#include <gtest/gtest.h>

#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

TEST(EphemeralMembers, one_that_is_cut_off_is_never_shown_as_left_and_one_that_leaves_never_as_failed) {
  using namespace std::chrono_literals;
  constexpr Place kServers = 20, kCutOff = 20, kLeaver = 21;
  for (const Family family : {Family::swim, Family::heartbeat}) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      SimulatedCluster cluster({seed, {}});
      std::set<std::pair<std::string, MemberChange::What>> seen;
      cluster.on_notice = [&](Place at, const Notice& notice) {
        if (const auto* change = notice.as<MemberChange>(); change != nullptr && at < kServers)
          seen.emplace(change->member.name, change->what);
      };
      Config config = Config::of(Profile::lan);
      config.family = family;
      for (Place place = 0; place <= kLeaver; ++place) {
        config.name = name_of(place);
        config.ephemeral = place >= kServers;
        cluster.add(config);
        if (place > 0) cluster.command(place, Join{CommandId{}, {to_string(address_of(0))}});
      }
      cluster.run_for(30s);
      cluster.command(kLeaver, Leave{CommandId{}});
      cluster.pause(kCutOff);
      cluster.run_for(60s);
      EXPECT_TRUE(seen.contains({name_of(kCutOff), MemberChange::What::forgotten}));
      EXPECT_FALSE(seen.contains({name_of(kCutOff), MemberChange::What::left})) << seed;
      EXPECT_FALSE(seen.contains({name_of(kLeaver), MemberChange::What::failed})) << seed;
    }
  }
}

}  // namespace
}  // namespace hearsay::sim
