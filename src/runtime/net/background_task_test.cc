#include "runtime/net/background_task.h"

#include <gmock/gmock.h>

#include <boost/asio/executor_work_guard.hpp>
#include <future>

namespace hearsay::net {
namespace {

constexpr std::chrono::seconds kLong{60};
constexpr std::chrono::milliseconds kNoPatience{0};

class BackgroundTaskTest : public testing::Test {
 protected:
  // Work that returns `value` after the test calls let_go_.set_value().
  BackgroundTask<int>::Work hanging(int value) {
    return [gate = gate_, value] {
      gate.wait();
      return value;
    };
  }
  // Runs the loop until the work has ended or was given up.
  void run(BackgroundTask<int>::Work work, std::chrono::milliseconds patience) {
    bool done = false;
    task_->run(std::move(work), patience, [&](std::optional<int> value) {
      got_ = value;
      done = true;
    });
    while (!done) loop_.run_one();
  }

  boost::asio::io_context loop_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{loop_.get_executor()};
  std::unique_ptr<BackgroundTask<int>> task_ = std::make_unique<BackgroundTask<int>>(loop_);
  std::promise<void> let_go_;
  std::shared_future<void> gate_ = let_go_.get_future().share();
  std::optional<int> got_;
};

TEST_F(BackgroundTaskTest, what_the_work_brings_comes_to_the_loop) {
  run([] { return 7; }, kLong);
  EXPECT_EQ(got_, 7);
  EXPECT_FALSE(task_->busy());
}

TEST_F(BackgroundTaskTest, work_that_hangs_is_given_up_and_what_it_brings_later_is_dropped) {
  run(hanging(7), kNoPatience);
  EXPECT_FALSE(got_);
  EXPECT_TRUE(task_->busy());
  let_go_.set_value();
  while (task_->busy()) std::this_thread::yield();
  run([] { return 8; }, kLong);
  EXPECT_EQ(got_, 8);
}

TEST_F(BackgroundTaskTest, nobody_waits_for_work_at_the_end) {
  task_->run(hanging(7), kLong, [](std::optional<int>) { FAIL() << "nobody wants to know any more"; });
  task_.reset();
  let_go_.set_value();
  loop_.poll();
}

}  // namespace
}  // namespace hearsay::net
