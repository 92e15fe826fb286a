#include "agent/handlers/orphans.h"

#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <future>
#include <thread>

namespace hearsay::agent {
namespace {

// Starts a process that ends at once with this status.
pid_t start(int status) {
  const pid_t pid = ::fork();
  if (pid == 0) ::_exit(status);
  return pid;
}

void wait_for_zombie(pid_t pid) {
  siginfo_t ended{};
  ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(pid), &ended, WEXITED | WNOWAIT), 0) << pid;
}

TEST(Orphans, those_that_were_inherited_are_let_go_and_ours_keep_their_status) {
  ASSERT_EQ(::prctl(PR_SET_CHILD_SUBREAPER, 1), 0);  // inherit orphans, like process 1 of a container
  std::promise<pid_t> started;
  std::promise<void> end;
  std::thread starter([&] {
    started.set_value(start(7));
    end.get_future().wait();
  });
  const pid_t ours = started.get_future().get();

  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const pid_t parent = ::fork();
  if (parent == 0) {
    const pid_t left = start(0);
    ::_exit(::write(ends[1], &left, sizeof left) == sizeof left ? 0 : 1);
  }
  pid_t orphan = 0;
  ASSERT_EQ(::read(ends[0], &orphan, sizeof orphan), static_cast<ssize_t>(sizeof orphan));
  ASSERT_EQ(::waitpid(parent, nullptr, 0), parent);
  for (const int fd : ends) ::close(fd);
  wait_for_zombie(orphan);
  wait_for_zombie(ours);

  reap_orphans();
  EXPECT_EQ(::waitpid(orphan, nullptr, WNOHANG), -1) << "it is still there";
  EXPECT_EQ(errno, ECHILD);
  int how = 0;
  EXPECT_EQ(::waitpid(ours, &how, WNOHANG), ours);
  EXPECT_EQ(WEXITSTATUS(how), 7);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  end.set_value();
  starter.join();
}

}  // namespace
}  // namespace hearsay::agent
