// A Session with its Follower, as member a.
#pragma once

#include "services/rollout/fleet_test.h"
#include "services/rollout/follower.h"
#include "services/rollout/session.h"

namespace hearsay::services::rollout::test {

struct RecordingMachine final : Machine {
  bool has_files() const override { return !present.empty(); }
  Result<void> save_memory(const std::string& text) override {
    if (is_full) return fail(Errc::io, "the disk is full");
    memory = text;
    return {};
  }
  void log(const std::string& /*line*/) override {}
  Readiness prepare(const std::string& /*version*/, const RolloutTask& /*task*/) override { return readiness; }
  Result<Applied> apply(const std::string& version, bool /*is_trial*/) override {
    if (version == unavailable) return fail(Errc::not_found, "a service is missing");
    ++applied[version];
    present = version;
    return version == same_files ? Applied::unchanged : Applied::changed;
  }
  bool lacks_part_of(const std::string& /*version*/) override { return has_new_tag; }
  void maybe_retry() override {}
  std::string error() const override { return failure; }
  bool has_fallback() const override { return !fallback.empty(); }
  void keep_as_fallback() override { fallback = present; }
  void go_back() override { present = fallback; }

  Readiness readiness;
  std::string present = "old";
  std::string fallback;
  std::string memory;
  std::string failure;
  std::string unavailable;  // a version that cannot be made
  std::string same_files;   // a version whose changes are for other members
  std::map<std::string, int> applied;
  bool is_full = false;
  bool has_new_tag = false;
};

class RolloutSession : public RolloutFleet {
 protected:
  RolloutSession() {
    machine.memory = encode(own());
    reboot();
  }
  Report& own() { return facts.members.at("a").report; }
  void reboot() {
    session.reset();
    restart_sync();
  }
  void restart_sync() {
    sync = std::make_unique<Follower>(
        machine, StepRollout{.prefix = "web/", .stages = "1,50%", .soak = 30s, .memory = machine.memory});
  }
  // Takes a step each second, and returns the version that the machine has then.
  std::string run(int seconds) {
    for (; seconds > 0; --seconds) {
      now += 1s;
      StepRollout step = sync->next_step();
      step.unhealthy = unhealthy;
      step.health_age = now - std::min(now, checked_at);
      step.health_pending = now - std::min(now, pending_since);
      if (is_for_release_0_4) step.has_gone_back.reset();
      if (!session) session = std::make_unique<Session>("a", step);
      const RolloutTask task = session->step(now, step, facts, judge(facts));
      if (session->must_refuse(step, facts)) {
        sync->on_no_answer(now);
      } else {
        EXPECT_TRUE(sync->on_task(now, task) || !machine.unavailable.empty());
      }
      own() = session->report();
      confirm("bcde");
    }
    return machine.present;
  }
  std::string run_without_agent(int seconds) {
    session.reset();
    for (; seconds > 0; --seconds) sync->on_no_answer(now += 1s);
    return machine.present;
  }

  RecordingMachine machine;
  std::unique_ptr<Follower> sync;
  std::unique_ptr<Session> session;
  std::string unhealthy;
  Time checked_at = kNever;  // never: with each step
  Time pending_since = kNever;
  Time now{};
  bool is_for_release_0_4 = false;  // the program
};

}  // namespace hearsay::services::rollout::test
