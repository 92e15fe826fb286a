// For tests with real sockets: runs the loop until a condition is true. The time limit only ends broken tests.
#pragma once

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>

namespace hearsay::net {

inline constexpr auto kPatience = std::chrono::seconds(60);

inline ::testing::AssertionResult run_until(boost::asio::io_context& loop, const std::function<bool()>& done) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  loop.restart();
  while (!done()) {
    if (std::chrono::steady_clock::now() > end) return ::testing::AssertionFailure() << "did not happen";
    loop.run_one_for(std::chrono::milliseconds(100));
    if (loop.stopped()) loop.restart();
  }
  return ::testing::AssertionSuccess();
}

// While it exists, this process cannot open descriptors.
class NoDescriptors {
 public:
  NoDescriptors() {
    EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &before_), 0);
    rlimit none = before_;
    none.rlim_cur = 3;
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  }
  ~NoDescriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }

 private:
  rlimit before_{};
};

}  // namespace hearsay::net
