// Three servers, and a zone whose members all live for seconds. So nobody there knows what happened before it came.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "hearsay/zones.h"
#include "support/link.h"

namespace hearsay::zone_of_jobs_test {

using namespace std::chrono_literals;
using What = MemberChange::What;

struct ZoneOfJobs : testing::Test {
  ZoneOfJobs() {
    config.zone = "servers";
    for (std::uint8_t last = 1; last <= 3; ++last) link.join(link.add(config, last), 1);
    link.pass(10s);
    config.zone = "jobs";
  }

  std::size_t start_job() {
    const std::size_t job = link.add(config, next_address++);
    link.join(job, 1);
    return job;
  }
  void stop(std::size_t job) {
    link.command(job, Goodbye{CommandId{7}});
    link.kill(job);
  }
  std::string name_of(std::size_t job) { return link.node(job).info().self.name; }
  std::size_t seen_by_server(What what) {
    return static_cast<std::size_t>(std::ranges::count_if(link.notices(0), [&](const Notice& notice) {
      const auto* change = notice.as<MemberChange>();
      return change != nullptr && change->what == what;
    }));
  }
  ZoneInfo zone_at_server() { return link.node(0).read(ReadZones{}).front(); }

  tests::Link link;
  Config config;
  std::uint8_t next_address = 10;
};

TEST_F(ZoneOfJobs, the_servers_hear_each_farewell) {
  for (std::size_t stopped = 1; stopped <= 6; ++stopped) {
    const std::size_t job = start_job();
    link.pass(400ms);
    link.command(job, Goodbye{CommandId{7}});
    link.silence(job);  // so the next job is not refused, and cannot tell that this one has ended
    link.pass(100ms);
    EXPECT_EQ(seen_by_server(What::excused), stopped);
  }
}

TEST_F(ZoneOfJobs, the_job_that_runs_is_the_gateway_so_the_zone_is_never_cut_off) {
  for (int i = 0; i < 30; ++i) {
    const std::size_t job = start_job();
    link.pass(2s);
    ASSERT_THAT(zone_at_server().gateways, testing::ElementsAre(name_of(job)));
    ASSERT_EQ(zone_at_server().state, ZoneInfo::State::direct);
    stop(job);
  }
}

TEST_F(ZoneOfJobs, later_jobs_do_not_take_a_stopped_one_for_crashed) {
  std::deque<std::size_t> running;
  for (const Time end = link.steady + config.crash.pause_max; link.steady < end; link.pass(300ms)) {
    config.zone = next_address % 2 == 0 ? "jobs" : "more-jobs";  // so the nearest zone knows no better
    running.push_back(start_job());
    if (running.size() <= 8) continue;
    stop(running.front());
    running.pop_front();
  }
  EXPECT_EQ(seen_by_server(What::failed), 0u);
}

TEST_F(ZoneOfJobs, stopped_jobs_do_not_pile_up_as_alive) {
  std::size_t running = start_job();
  const std::string first = name_of(running);
  for (int i = 0; i < 220; ++i) {
    link.pass(1500ms);
    stop(std::exchange(running, start_job()));
  }
  EXPECT_NE(link.node(0).member(first)->status, Status::alive);
}

TEST_F(ZoneOfJobs, jobs_that_vanish_do_not_stay_alive_nor_cut_the_zone_off) {
  std::size_t running = start_job();
  std::vector<std::string> vanished;
  for (int i = 0; i < 110; ++i) {
    link.pass(1500ms);
    ASSERT_EQ(zone_at_server().state, ZoneInfo::State::direct) << i;
    const std::size_t ending = std::exchange(running, start_job());
    if (i >= 70 || i % 4 != 0) {
      stop(ending);
      continue;
    }
    vanished.push_back(name_of(ending));
    i % 8 == 0 ? link.silence(ending) : link.kill(ending);
  }
  for (const std::string& name : vanished) EXPECT_NE(link.node(0).member(name)->status, Status::alive) << name;
}

TEST_F(ZoneOfJobs, a_killed_job_is_forgotten_although_each_later_one_is_forgotten_sooner) {
  config.ephemeral = true;
  const std::size_t killed = start_job();
  link.pass(2s);
  link.kill(killed);
  for (int i = 0; i < 16; ++i) {
    const std::size_t job = start_job();
    link.pass(1s);
    link.command(job, Leave{CommandId{8}});
    link.pass(1s);
    link.kill(job);
    link.pass(2s);
    ASSERT_NE(zone_at_server().state, ZoneInfo::State::cut_off) << i;
  }
  EXPECT_FALSE(link.node(0).member(name_of(killed)));
}

TEST_F(ZoneOfJobs, a_killed_ephemeral_job_does_not_come_back_with_its_zone) {
  config.ephemeral = true;
  const std::size_t killed = start_job();
  link.pass(2s);
  link.kill(killed);
  link.pass(15s);
  ASSERT_EQ(zone_at_server().state, ZoneInfo::State::cut_off);
  start_job();
  for (int i = 0; i < 100 && zone_at_server().state == ZoneInfo::State::cut_off; ++i) link.pass(100ms);
  ASSERT_NE(zone_at_server().state, ZoneInfo::State::cut_off);
  EXPECT_EQ(seen_by_server(What::failed), 1u);
}

TEST_F(ZoneOfJobs, a_zone_that_only_waits_longer_for_a_restart_keeps_its_members) {
  config.crash.pause_max = 10min;
  const std::size_t stopping = start_job();
  const std::vector<std::size_t> staying{start_job(), start_job(), start_job(), start_job()};
  link.pass(20s);
  stop(stopping);
  link.pass(6min);
  for (const std::size_t job : staying) EXPECT_EQ(link.node(job).info().self.incarnation, config.first_incarnation);
}

TEST_F(ZoneOfJobs, a_job_that_leaves_a_zone_which_is_cut_off_does_not_come_back) {
  const std::size_t earlier = start_job();
  link.pass(2s);
  link.kill(earlier);
  link.pass(60s);
  config.ephemeral = true;
  const std::size_t job = start_job();
  link.pass(800ms);
  const std::size_t joins = seen_by_server(What::joined);
  link.command(job, Leave{CommandId{8}});
  link.pass(15s);
  EXPECT_EQ(seen_by_server(What::joined), joins);
  EXPECT_EQ(link.node(job).info().self.incarnation, config.first_incarnation);
}

TEST_F(ZoneOfJobs, an_ephemeral_job_brings_back_a_zone_that_has_long_been_silent) {
  const std::size_t earlier = start_job();
  link.pass(2s);
  stop(earlier);
  link.pass(60s);
  ASSERT_EQ(zone_at_server().state, ZoneInfo::State::cut_off);
  config.ephemeral = true;
  start_job();
  link.pass(5s);
  EXPECT_EQ(seen_by_server(What::forgotten), 0u);
  EXPECT_EQ(zone_at_server().state, ZoneInfo::State::direct);
}

TEST_F(ZoneOfJobs, a_job_in_a_zone_that_is_cut_off_tells_when_it_has_checked_the_others) {
  const std::size_t earlier = start_job();
  link.pass(2s);
  stop(earlier);
  link.pass(60s);
  const std::size_t job = start_job();
  const auto is_checking = [&] { return link.node(job).read(ReadZones{}).front().is_being_checked; };
  ASSERT_TRUE(is_checking());
  while (is_checking()) link.pass(1ms);
  stop(job);
  EXPECT_EQ(link.node(0).member(name_of(earlier))->status, Status::failed);
}

TEST_F(ZoneOfJobs, a_killed_job_does_not_delay_the_leave_of_a_later_one) {
  const std::size_t killed = start_job();
  link.pass(2s);
  link.kill(killed);
  const std::size_t job = start_job();
  link.pass(1500ms);
  link.command(job, Leave{CommandId{8}});
  link.pass(config.serf.broadcast_timeout / 2);
  EXPECT_EQ(link.status(0, name_of(job)), "left");
  EXPECT_TRUE(link.node(job).info().has_left);
}

TEST_F(ZoneOfJobs, the_last_two_leave_together_without_waiting_for_a_timeout) {
  const std::size_t first = start_job();
  const std::size_t last = start_job();
  link.pass(5s);
  link.command(first, Leave{CommandId{8}});
  link.pass(170ms);
  link.command(last, Leave{CommandId{8}});
  link.pass(config.serf.broadcast_timeout / 2);
  EXPECT_EQ(seen_by_server(What::left), 2u);
  EXPECT_TRUE(std::ranges::any_of(link.notices(last), [](const Notice& notice) {
    return notice.as<CommandDone>() != nullptr && notice.as<CommandDone>()->id == CommandId{8};
  }));
}

}  // namespace hearsay::zone_of_jobs_test
