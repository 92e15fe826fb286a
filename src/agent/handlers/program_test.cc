// Real programs, good and bad. No test sleeps: the loop runs until the program has ended.
#include "agent/handlers/program.h"

#include <gmock/gmock.h>
#include <signal.h>
#include <sys/wait.h>

#include <fstream>

namespace hearsay::agent {
namespace {

using testing::EndsWith;
using testing::StartsWith;

constexpr Duration kLong = std::chrono::minutes(5);
constexpr Duration kShort = std::chrono::milliseconds(50);

Job shell(const std::string& script, Duration timeout = kLong) {
  return {{"/bin/sh", "-c", script}, {}, {}, timeout, kShort};
}

Ended run(Job job) {
  boost::asio::io_context loop;
  boost::asio::thread_pool starter{1};
  std::vector<Ended> ends;
  const auto program =
      Program::start(loop, starter, std::move(job), [&](Ended ended) { ends.push_back(std::move(ended)); });
  loop.run();
  EXPECT_EQ(ends.size(), 1u);
  return ends.empty() ? Ended{} : ends.front();
}

// Whether a process with this number runs, and is no zombie.
bool runs(const std::string& pid) {
  std::ifstream file("/proc/" + pid + "/stat");
  std::string number, name, state;
  return bool(file >> number >> name >> state) && state != "Z";
}

TEST(Program, it_reads_its_input_and_says_what_it_says) {
  Job job = shell("cat; echo \"$FRUIT\"; echo oops >&2; exit 3");
  job.input = "hello\n";
  job.environment = {{"FRUIT", "pear"}};
  const Ended ended = run(job);
  EXPECT_EQ(ended.output, "hello\npear\n");
  EXPECT_EQ(ended.last_words, "oops");
  EXPECT_EQ(ended.status, 3);
  EXPECT_FALSE(ended.well());
  EXPECT_TRUE(run(shell("true")).well());
}

TEST(Program, input_that_nobody_reads_holds_nobody_up) {
  Job job = shell("true");
  job.input = std::string(1 << 20, 'x');
  EXPECT_TRUE(run(job).well());
}

TEST(Program, it_inherits_none_of_our_files_and_no_ignored_signal) {
  boost::asio::io_context loop;
  const boost::asio::posix::stream_descriptor ours(loop,
                                                   ::dup(0));  // not close-on-exec, unlike Asio's sockets
  const auto before = ::signal(SIGPIPE, SIG_IGN);
  // No pipeline: the shell holds its pipe for a moment. "true" keeps the shell from becoming ls.
  EXPECT_EQ(run(shell("ls /proc/$$/fd; true")).output, "0\n1\n2\n");
  const std::string ignored = run(shell("grep SigIgn /proc/self/status | cut -f 2")).output;
  EXPECT_EQ(std::stoull(ignored, nullptr, 16) >> (SIGPIPE - 1) & 1, 0u);
  ::signal(SIGPIPE, before);
}

TEST(Program, a_program_that_hangs_is_asked_to_end_and_then_killed) {
  const Ended polite = run(shell("trap 'echo bye; exit 4' TERM; while :; do sleep 0.01; done", kShort));
  EXPECT_TRUE(polite.late);
  EXPECT_EQ(polite.output, "bye\n");
  EXPECT_EQ(polite.status, 4);
  const Ended deaf = run(shell("trap '' TERM; while :; do sleep 0.01; done", kShort));
  EXPECT_TRUE(deaf.late);
  EXPECT_EQ(deaf.signal, SIGKILL);
}

TEST(Program, children_left_behind_are_killed_and_not_waited_for) {
  const Ended ended = run(shell("sleep 1000 & echo $!"));
  EXPECT_TRUE(ended.well());
  const std::string pid = ended.output.substr(0, ended.output.size() - 1);
  while (runs(pid)) continue;  // until the kill has had its effect
}

TEST(Program, a_child_that_fled_its_group_holds_no_output_open) {
  // The sixth field is its session, which equals its process number once it has left the group.
  const std::string flee =
      "setsid sleep 1000 & while [ $(cut -d ' ' -f 6 /proc/$!/stat) != $! ]; do :; done; echo $!";
  const Ended ended = run(shell(flee));
  EXPECT_TRUE(ended.well());
  EXPECT_EQ(::kill(std::stoi(ended.output), SIGKILL), 0) << "whoever means it may stay";
}

TEST(Program, of_a_flood_only_the_beginning_is_kept) {
  const Ended ended = run(shell("yes; yes >&2", std::chrono::milliseconds(200)));
  EXPECT_TRUE(ended.late);
  EXPECT_TRUE(ended.more_output);
  EXPECT_EQ(ended.output.size(), kOutputBytesMax);
  const Ended wordy = run(shell("head -c 1000000 /dev/zero"));
  EXPECT_TRUE(wordy.well()) << "it is read to its end";
}

TEST(Program, what_cannot_be_started_says_why) {
  const Ended missing = run({{"/nowhere/at/all"}, {}, {}, kLong});
  EXPECT_THAT(missing.error, StartsWith("cannot run /nowhere/at/all"));
  EXPECT_FALSE(missing.well());
  EXPECT_THAT(run({{"/etc/passwd"}, {}, {}, kLong}).error, EndsWith("check its rights"));
}

TEST(Program, dropping_its_handle_ends_the_program) {
  boost::asio::io_context loop;
  boost::asio::thread_pool starter{1};
  auto program = Program::start(loop, starter, shell("sleep 1000"), [](const Ended&) { FAIL(); });
  loop.run_one();  // until it has started
  program.reset();
  loop.run();
  program = Program::start(loop, starter, shell("sleep 1000"), [](const Ended&) { FAIL(); });
  program.reset();  // perhaps before it has started
  loop.restart();
  loop.run();
  while (::waitpid(-1, nullptr, 0) > 0) continue;  // it would run for a thousand seconds
}

}  // namespace
}  // namespace hearsay::agent
