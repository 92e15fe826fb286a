#include "sim/features/rolled_sync.h"

#include <utility>

namespace hearsay::sim {

StepRollout RolledSync::settings() const {
  return {.prefix = kRolledPrefix,
          .stages = kRolloutStages,
          .soak = agents_.plan().rollout_soak,
          .memory = machine_.directory.memory,
          .process = program_ == Program::boot_script ? "" : "sync"};
}

void RolledSync::start(Program program) {
  program_ = program;
  is_shutting_down_ = false;
  start_process();
}

void RolledSync::start_process() {
  const bool is_boot_script_busy = machine_.is_command_running();
  if (is_shutting_down_) return;
  if (is_boot_script_busy) return agents_.later(place_, kSyncPause, [this] { start_process(); });
  follower_.emplace(machine_, settings());
  task_.reset();
  agent_ = Agent::answers;
  has_agent_handed_over_ = false;
  contact_ = services::rollout::AgentContact(now());
  step();
}

// On every second machine, the last step comes too late for the agent.
void RolledSync::shut_down() {
  if (std::exchange(is_shutting_down_, true)) return;
  if (!is_set_up()) follower_.reset();  // it has never run, so it saves nothing
  const bool awaits_sync = program_ == Program::boot_script;
  if (follower_ || awaits_sync) promises_.on_shutdown(place_);
  if (!follower_) return;
  const StepRollout last = follower_->last_step();
  if (place_ % 2 == 0) agents_.ask(place_, last);
  follower_->finish();
  follower_.reset();
}

void RolledSync::step_later() {
  agents_.later(place_, kSyncPause, [this] { step(); });
}

void RolledSync::step() {
  if (!follower_) return;
  if (!is_set_up()) return step_later();
  before_step();
  if (machine_.is_command_running()) return send_heartbeat();
  maybe_take_result();
  if (has_fetched()) return end_boot_script();
  StepRollout next = follower_->next_step();
  if (program_ == Program::sync) machine_.add_health(next);
  const bool is_broken = next.unhealthy == kBrokenService;
  agents_.ask(place_, next, [this, is_broken](const CommandDone& done) { on_answer(done, is_broken); });
}

void RolledSync::on_answer(const CommandDone& done, bool is_broken) {
  if (!follower_) return;
  promises_.on_watched(place_);
  note_answer(done);
  const bool is_barred = done.error && done.error->is_forbidden;
  if (std::exchange(is_barred_, is_barred) != is_barred)
    is_barred ? promises_.on_barred(place_) : promises_.on_allowed_again(place_);
  if (is_barred && is_broken) promises_.on_broken_while_barred(place_);
  if (done.error) {
    const Silence why = is_barred ? Silence::refused : Silence::agent_away;
    decide_without_answer([&] { follower_->on_no_answer(now(), why, unanswered_for(), is_broken); });
  } else {
    if (agent_ == Agent::returned) agent_ = Agent::answers;
    if (agent_ == Agent::answers) has_agent_handed_over_ = false;
    task_ = answer_in<StepRollout>(done.answer);
    promises_.on_told_good(place_, task_->good);
    static_cast<void>(follower_->on_task(now(), *task_));  // it tries again with the next step
    if (has_fetched()) return end_boot_script();
  }
  if (machine_.is_command_running()) promises_.on_unwatched(place_);
  step_later();
}

// REQUIRES: no command is running.
void RolledSync::maybe_take_result() {
  if (machine_.owes_result()) static_cast<void>(follower_->on_task(now(), task_.value()));
}

bool RolledSync::has_fetched() const { return program_ == Program::boot_script && follower_->has_fetched(); }

void RolledSync::end_boot_script() {
  agents_.say(place_, "has run its boot script");
  agents_.ask(place_, follower_->hand_over());
  follower_.reset();
  agents_.later(place_, boot_rng_.within(kSetUpMax), [this] {
    program_ = Program::sync;
    start_process();
  });
}

void RolledSync::note_answer(const CommandDone& done) {
  done.error ? contact_.on_error(now(), *done.error) : contact_.on_answer(now());
}

void RolledSync::send_heartbeat() {
  StepRollout heartbeat = settings();
  heartbeat.is_heartbeat = true;
  agents_.ask(place_, heartbeat, [this](const CommandDone& done) {
    if (!follower_) return;
    note_answer(done);
    decide_without_answer([this] { maybe_end_unwatched_command(); });
    step_later();
  });
}

void RolledSync::maybe_end_unwatched_command() {
  const bool is_trial = machine_.owes_result() && services::rollout::needs_agent(task_.value());
  if (!is_trial || !contact_.is_lost(now())) return;
  machine_.end_command();
  follower_->on_lost_agent(now());
}

void RolledSync::decide_without_answer(const std::function<void()>& decide) {
  const std::string version = machine_.directory.present;
  decide();
  // A crash of the agent may be due to the version, so it frees no place in the stage.
  if (agent_ == Agent::answers || !has_agent_handed_over_) return;
  const bool must_keep_it = !machine_.has_fallback() && contact_.is_lost(now());
  if (machine_.directory.present != version || must_keep_it) promises_.on_unwatched_turn_over(place_, version);
}

void RolledSync::on_agent_ending() {
  has_agent_handed_over_ = true;
  note_absence();
}

void RolledSync::note_absence() {
  if (std::exchange(agent_, Agent::away) != Agent::away) away_since_ = agents_.cluster().elapsed();
}

void RolledSync::on_agent_ended() {
  note_absence();
  agent_ended_at_ = now();
  agent_ended_after_ = agents_.cluster().elapsed();
  promises_.on_unwatched(place_);
  step_without_agent();
}

void RolledSync::step_without_agent() {
  if (!follower_) return;
  decide_without_answer([this] {
    if (machine_.is_command_running()) return maybe_end_unwatched_command();
    maybe_take_result();
    follower_->on_no_answer(now(), Silence::agent_away, unanswered_for());
  });
  const RolledMachine::Directory& directory = machine_.directory;
  if (machine_.has_fallback() && directory.present != directory.fallback)
    promises_.check_time_without_agent(place_, agents_.cluster().elapsed() - away_since_);
}

void RolledSync::on_agent_returned() {
  agent_ = Agent::returned;
  const Time machine_now = agent_ended_at_ + (agents_.cluster().elapsed() - agent_ended_after_);
  clock_lead_ = machine_now - agents_.cluster().now(place_).steady;
  step_later();
}

}  // namespace hearsay::sim
