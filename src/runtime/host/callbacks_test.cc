#include "runtime/host/callbacks.h"

#include <gmock/gmock.h>

#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace hearsay::host {
namespace {

TEST(Callbacks, their_order_is_kept_by_a_loop_of_several_threads) {
  std::vector<std::function<void()>> given;
  const auto callbacks =
      std::make_shared<Callbacks>([&](std::function<void()> work) { given.push_back(std::move(work)); }, nullptr);
  std::vector<int> ran;
  constexpr int kCount = 2000;
  for (int i = 0; i < kCount; ++i) callbacks->run([&ran, i] { ran.push_back(i); });
  ASSERT_EQ(given.size(), kCount);
  std::vector<std::thread> threads;
  for (std::size_t thread = 0; thread < 4; ++thread) {
    threads.emplace_back([&, thread] {
      for (std::size_t i = thread; i < given.size(); i += 4) given[i]();
    });
  }
  for (auto& thread : threads) thread.join();
  ASSERT_EQ(ran.size(), kCount);
  EXPECT_TRUE(std::ranges::is_sorted(ran));
}

TEST(Callbacks, a_loop_that_stands_still_is_not_buried_in_notices) {
  int asked = 0;
  const auto callbacks = std::make_shared<Callbacks>([&](const auto&) { ++asked; }, nullptr);
  for (std::size_t i = 0; i < Callbacks::kNoticesWaitingMax; ++i) ASSERT_TRUE(callbacks->offer([] {}));
  EXPECT_FALSE(callbacks->offer([] {}));
  int ends = 0;
  callbacks->run([&] { ++ends; });
  EXPECT_EQ(asked, static_cast<int>(Callbacks::kNoticesWaitingMax) + 1);
  callbacks->close();
  EXPECT_EQ(ends, 0);
}

TEST(Callbacks, an_error_is_told_on_stderr_where_nobody_listens) {
  const auto callbacks = std::make_shared<Callbacks>(nullptr, nullptr);
  ::testing::internal::CaptureStderr();
  callbacks->run([] { throw std::runtime_error("oops"); });
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::HasSubstr("threw: oops"));
}

TEST(Callbacks, one_that_blocks_is_told_once) {
  std::vector<std::string> lines;
  const auto log = [&](LogLevel, std::string_view line) { lines.emplace_back(line); };
  const auto callbacks = std::make_shared<Callbacks>(nullptr, log);
  callbacks->run([] {});
  EXPECT_THAT(lines, ::testing::IsEmpty());
  callbacks->run([] { std::this_thread::sleep_for(Callbacks::kSlow); });
  EXPECT_THAT(lines, ::testing::ElementsAre(::testing::AllOf(::testing::HasSubstr("took 1."),
                                                             ::testing::HasSubstr("answered nobody"))));
}

TEST(Callbacks, one_that_could_not_be_delivered_runs_with_the_next) {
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
