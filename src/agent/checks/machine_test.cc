#include "agent/checks/machine.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "agent/checks/machine_figures.h"
#include "agent/checks/machine_judge.h"
#include "runtime/net/loop_test.h"

namespace hearsay::agent {
namespace {

using enum Health;

constexpr std::uint64_t kMiB = 1 << 20;
constexpr std::uint64_t kGiB = 1 << 30;

TEST(MachineJudge, a_disk_needs_free_space) {
  const struct {
    std::uint64_t bytes, free;
    Health before, then;
  } cases[] = {
      {1000 * kGiB, 2 * kGiB, passing, passing},      // 0.2 %, but enough
      {1000 * kGiB, 1000 * kMiB, passing, warning},   // below 1 GiB
      {1000 * kGiB, 1100 * kMiB, passing, passing},   //
      {1000 * kGiB, 1100 * kMiB, warning, warning},   // to get better takes a fifth more
      {1000 * kGiB, 1300 * kMiB, warning, passing},   //
      {1000 * kGiB, 99 * kMiB, passing, critical},    // below 100 MiB
      {1000 * kGiB, 110 * kMiB, critical, critical},  //
      {1000 * kGiB, 130 * kMiB, critical, warning},   //
      {1 * kGiB, 60 * kMiB, passing, passing},        // a small disk: 5.9 %
      {1 * kGiB, 40 * kMiB, passing, warning},        //
      {1 * kGiB, 9 * kMiB, passing, critical},        //
      {0, 0, passing, passing},                       // no size
  };
  for (const auto& row : cases)
    EXPECT_EQ(judge_disk({{}, false, row.bytes, row.free, 0, 0}, row.before).health, row.then)
        << row.free / kMiB << " MiB of " << row.bytes / kMiB;
}

TEST(MachineJudge, a_disk_needs_inodes_and_must_be_writable) {
  const DiskFigures good{{}, false, 100 * kGiB, 50 * kGiB, 1'000'000, 500'000};
  EXPECT_EQ(judge_disk(good, passing).output, "50.0 GiB of 100.0 GiB are free");
  DiskFigures disk = good;
  disk.inodes_free = 900;
  EXPECT_EQ(judge_disk(disk, passing).health, critical);
  EXPECT_EQ(judge_disk(disk, passing).output, "900 of 1000000 inodes are free");
  disk.inodes_free = 9'000;
  EXPECT_EQ(judge_disk(disk, passing).health, warning);
  disk = good;
  disk.read_only = true;
  EXPECT_EQ(judge_disk(disk, passing).health, critical);
  EXPECT_EQ(judge_disk({"it does not work", false, 0, 0, 0, 0}, passing).health, critical);
}

TEST(MachineJudge, memory_must_be_available) {
  const std::pair<std::uint64_t, Health> cases[] = {
      {10, passing}, {5, passing}, {4, warning}, {2, warning}, {1, critical}};
  for (const auto& [left, health] : cases)
    EXPECT_EQ(judge_memory({100 * kGiB, left * kGiB, false}, passing).health, health) << left;
  EXPECT_EQ(judge_memory({}, passing).health, passing) << "not known";
}

TEST(MachineJudge, only_a_long_queue_that_makes_others_wait_is_load) {
  EXPECT_EQ(judge_load({4, 2, 98.0}, passing).health, passing) << "a compiler on all processors";
  EXPECT_EQ(judge_load({40, 2, 98.0}, passing).health, warning);
  EXPECT_EQ(judge_load({40, 2, std::nullopt}, passing).health, warning);
  EXPECT_EQ(judge_load({40, 2, 3.0}, passing).health, passing) << "they wait for a disk";
  EXPECT_EQ(judge_load({15, 2, 98.0}, passing).health, passing);
  EXPECT_EQ(judge_load({15, 2, 98.0}, warning).health, warning);
}

TEST(MachineJudge, a_health_counts_when_it_was_found_twice_in_a_row) {
  SteadyHealth health;
  const auto take = [&](Health found) { return health.take({found, {}}).health; };
  EXPECT_EQ(take(warning), warning) << "the first one counts";
  EXPECT_EQ(take(passing), warning);
  EXPECT_EQ(take(warning), warning);
  EXPECT_EQ(take(passing), warning);
  EXPECT_EQ(take(passing), passing);
}

TEST(MachineJudge, an_agent_that_is_often_late_warns) {
  const Duration late = std::chrono::seconds(2);
  TimerDelays delays;
  EXPECT_EQ(delays.on_beat(late).health, passing);
  EXPECT_EQ(delays.on_beat(late).health, passing);
  EXPECT_EQ(delays.on_beat(late).health, warning);
  for (int i = 0; i < 59; ++i) EXPECT_EQ(delays.on_beat({}).health, warning);
  EXPECT_EQ(delays.on_beat({}).health, passing);
}

TEST(MachineJudge, a_clock_that_jumped_warns_for_five_minutes) {
  ClockJumps jumps;
  Now now{Time(std::chrono::hours(1)), WallTime(std::chrono::hours(400'000))};
  const auto look = [&](Duration steady, Duration wall) {
    now.steady += steady;
    now.wall += wall;
    return jumps.look(now);
  };
  using std::chrono::seconds;
  EXPECT_EQ(look({}, {}).health, passing);
  EXPECT_EQ(look(seconds(10), seconds(19)).health, passing);
  EXPECT_EQ(look(std::chrono::hours(9), std::chrono::hours(9)).health, passing) << "it was suspended";
  EXPECT_EQ(look(seconds(10), seconds(-20)).output, "it jumped back by 30s");
  EXPECT_EQ(look(seconds(290), seconds(290)).health, warning);
  EXPECT_EQ(look(seconds(10), seconds(10)).health, passing);
}

// ---- reading ----

class MachineFigures : public testing::Test {
 protected:
  MachineFigures() {
    std::filesystem::remove_all(root_);
    write("proc/meminfo", "MemTotal:  1000 kB\nMemFree:  1 kB\nMemAvailable:   600 kB\n");
  }
  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + "/" + path).parent_path());
    std::ofstream(root_ + "/" + path) << text;
  }
  const std::string root_ = testing::TempDir() + "hearsay_machine_test";
};

TEST_F(MachineFigures, without_groups_the_memory_of_the_machine_counts) {
  const MemoryFigures memory = read_memory(root_);
  EXPECT_EQ(memory.bytes, 1000u * 1024);
  EXPECT_EQ(memory.bytes_available, 600u * 1024);
}

TEST_F(MachineFigures, the_cache_of_zfs_is_available) {
  write("proc/spl/kstat/zfs/arcstats", "name type data\nc_min 4 1024\nsize 4 103424\ndata_size 4 7\n");
  EXPECT_EQ(read_memory(root_).bytes_available, 700u * 1024);
}

TEST_F(MachineFigures, the_tightest_group_above_counts) {
  write("proc/self/cgroup", "0::/pod/app\n");
  write("sys/fs/cgroup/pod/app/memory.max", "max\n");
  write("sys/fs/cgroup/pod/app/memory.current", "70000\n");
  write("sys/fs/cgroup/pod/memory.max", "100000\n");
  write("sys/fs/cgroup/pod/memory.current", "95000\n");
  write("sys/fs/cgroup/pod/memory.stat", "anon 1\ninactive_file 5000\nactive_file 2000\n");
  const MemoryFigures memory = read_memory(root_);
  EXPECT_EQ(memory.bytes, 100'000u);
  EXPECT_EQ(memory.bytes_available, 12'000u);
}

TEST_F(MachineFigures, a_container_with_version_1_sees_its_group_as_the_root) {
  write("proc/self/cgroup", "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n0::/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "100000\n");
  write("sys/fs/cgroup/memory/memory.usage_in_bytes", "90000\n");
  write("sys/fs/cgroup/memory/memory.stat", "inactive_file 1\ntotal_inactive_file 5000\n");
  EXPECT_EQ(read_memory(root_).bytes_available, 15'000u);
}

TEST_F(MachineFigures, load_and_pressure_are_those_of_five_minutes) {
  EXPECT_FALSE(read_load(root_));
  write("proc/loadavg", "1.00 2.50 3.00 1/99 1234\n");
  EXPECT_EQ(read_load(root_)->average, 2.5);
  EXPECT_FALSE(read_load(root_)->waiting_percent);
  write("proc/pressure/cpu", "some avg10=1.00 avg60=2.00 avg300=3.50 total=9\nfull avg10=0.00 avg60=0 avg300=0\n");
  EXPECT_EQ(read_load(root_)->waiting_percent, 3.5);
}

TEST_F(MachineFigures, a_directory_that_is_not_there_yet_is_on_the_disk_above) {
  EXPECT_GT(read_disk(root_ + "/not/yet").bytes, 0u);
  EXPECT_GT(read_disk("not/yet").bytes, 0u);
  EXPECT_EQ(read_disk(root_ + "/proc/meminfo/x").error, "it does not work: Not a directory");
}

TEST(Machine, it_checks_this_machine) {
  boost::asio::io_context loop;
  int changes = 0;
  Machine machine(loop, testing::TempDir(), [&] { ++changes; });
  EXPECT_TRUE(machine.checks().empty());
  ASSERT_TRUE(net::run_until(loop, [&] { return machine.checks().size() == 5; }));
  EXPECT_GE(changes, 5);
  std::string ids;
  for (const MachineCheck& check : machine.checks()) ids += check.id + " ";
  EXPECT_EQ(ids, "machine:agent machine:clock machine:disk machine:load machine:memory ");
}

TEST(Machine, it_can_be_destroyed_by_its_own_call) {
  boost::asio::io_context loop;
  std::unique_ptr<Machine> machine;
  machine = std::make_unique<Machine>(loop, "", [&] { machine.reset(); });
  EXPECT_TRUE(net::run_until(loop, [&] { return machine == nullptr; }));
}

}  // namespace
}  // namespace hearsay::agent
