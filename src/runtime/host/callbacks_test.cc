#include "runtime/host/callbacks.h"

#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

namespace hearsay::host {
namespace {

TEST(callbacks, one_that_could_not_be_delivered_runs_with_the_next) {
  bool throws = true;
  const auto callbacks = std::make_shared<Callbacks>(
      [&](const std::function<void()>& work) {
        if (throws) throw std::runtime_error("full");
        work();
      },
      [](LogLevel, std::string_view) {});
  std::string ran;
  callbacks->run([&] { ran += "a"; });
  throws = false;
  callbacks->run([&] { ran += "b"; });
  EXPECT_EQ(ran, "ab");
}

}  // namespace
}  // namespace hearsay::host
