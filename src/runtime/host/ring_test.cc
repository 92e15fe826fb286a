// Other threads read a ring while members of a host come and go.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "hearsay/host.h"
#include "hearsay/ring.h"
#include "runtime/net/loop_test.h"

namespace hearsay {
namespace {

std::unique_ptr<Host> started_member(const std::string& name, std::vector<std::string> seeds = {}) {
  HostOptions options;
  options.config = Config::of(Profile::local);
  options.config.name = name;
  options.bind = parse_address("127.0.0.1:0", 0).value();
  options.seeds = std::move(seeds);
  return Host::start(std::move(options)).value();
}

TEST(HostRing, threads_read_it_while_it_changes) {
  const auto ada = started_member("ada");
  std::promise<void> grown;
  std::promise<void> shrunk;
  const Ring ring(*ada, {.replicas = 2}, [&](const RingMap& before, const RingMap& after) {
    if (after.shares().size() == 2) grown.set_value();
    if (before.shares().size() == 2) shrunk.set_value();
  });
  std::atomic<bool> ends = false;
  std::thread reader([&] {
    while (!ends) {
      const auto owners = ring.owners("key");
      EXPECT_GE(owners.size(), 1u);
      EXPECT_FALSE(owners.back()->name.empty());
    }
  });
  const auto bob = started_member("bob", {to_string(ada->advertised())});
  EXPECT_EQ(grown.get_future().wait_for(net::kPatience), std::future_status::ready);
  EXPECT_EQ(ring.owners("key").size(), 2u) << "what the listener was told is there for all";
  bob->leave([](const auto&) {});
  EXPECT_EQ(shrunk.get_future().wait_for(net::kPatience), std::future_status::ready);
  ends = true;
  reader.join();
}

}  // namespace
}  // namespace hearsay
