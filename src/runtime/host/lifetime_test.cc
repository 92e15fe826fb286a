#include "runtime/host/lifetime.h"

#include <gtest/gtest.h>

#include <memory>

namespace hearsay::host {
namespace {

TEST(HostLifetime, guarded_work_runs_until_the_host_stops) {
  const auto lifetime = std::make_shared<Lifetime>();
  lifetime->set_owner(lifetime);
  int sum = 0;
  const auto add = lifetime->guard([&](int amount) { sum += amount; });
  add(1);
  lifetime->stop();
  add(2);
  EXPECT_EQ(sum, 1);
}

TEST(HostLifetime, the_owner_is_kept_alive_only_during_a_call) {
  auto lifetime = std::make_shared<Lifetime>();
  const std::weak_ptr<Lifetime> owner = lifetime;
  lifetime->set_owner(owner);
  int calls = 0;
  const auto destroy = lifetime->guard([&] {
    ++calls;
    lifetime.reset();
    EXPECT_FALSE(owner.expired());
  });
  destroy();
  EXPECT_TRUE(owner.expired());
  destroy();
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace hearsay::host
