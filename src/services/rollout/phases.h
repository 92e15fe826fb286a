// The phases in which one member tries one version, and all transitions between them. docs/rollouts.md draws this
// table. Session decides which event has happened.
#pragma once

#include <cstdint>
#include <optional>

namespace hearsay::services::rollout {

enum class Phase : std::uint8_t {
  waiting,    // it has its fallback
  announced,  // it tells the others that it will begin, in case the version kills it
  applying,   // its program writes the files, and runs its commands
  soaking,    // it has the version, and must stay healthy
  passed,     // later members may begin, but it is still watched
  failed,     // it goes back, and the rollout halts
};
const char* name_of(Phase phase);

// The member may run the version.
inline bool is_trying(Phase phase) {
  return phase == Phase::applying || phase == Phase::soaking || phase == Phase::passed;
}
// It may, as far as others can tell.
inline bool has_begun(Phase phase) { return phase == Phase::announced || is_trying(phase); }

enum class Event : std::uint8_t {
  turn,        // its stage has begun, and it is ready
  first_boot,  // it needs no turn: it has no files at all, or the version is the first
  confirmed,   // the others have heard the announcement
  applied,     // its commands have succeeded
  soaked,      // it was healthy for the soak time
  failure,     // a command or a check has failed, or its machine or sync has crashed
  restart,     // its agent or its sync has started again, while the other one ran
  withdrawal,  // the rollout is halted or done, or the member is skipped or ends in order
  new_trial,   // another version, or another attempt
};

struct Transition {
  Phase from;
  Event event;
  Phase to;
};

// clang-format off
inline constexpr Transition kTransitions[] = {
    {Phase::waiting,   Event::turn,       Phase::announced},
    {Phase::waiting,   Event::first_boot, Phase::applying},

    {Phase::announced, Event::confirmed,  Phase::applying},
    {Phase::announced, Event::restart,    Phase::waiting},
    {Phase::announced, Event::withdrawal, Phase::waiting},
    {Phase::announced, Event::new_trial,  Phase::waiting},

    {Phase::applying,  Event::applied,    Phase::soaking},
    {Phase::applying,  Event::failure,    Phase::failed},
    {Phase::applying,  Event::withdrawal, Phase::waiting},
    {Phase::applying,  Event::new_trial,  Phase::waiting},

    {Phase::soaking,   Event::soaked,     Phase::passed},
    {Phase::soaking,   Event::failure,    Phase::failed},
    {Phase::soaking,   Event::restart,    Phase::applying},
    {Phase::soaking,   Event::withdrawal, Phase::waiting},
    {Phase::soaking,   Event::new_trial,  Phase::waiting},

    {Phase::passed,    Event::failure,    Phase::failed},
    {Phase::passed,    Event::restart,    Phase::applying},
    {Phase::passed,    Event::withdrawal, Phase::waiting},
    {Phase::passed,    Event::new_trial,  Phase::waiting},

    {Phase::failed,    Event::new_trial,  Phase::waiting},
};
// clang-format on

// None: the event changes nothing in this phase.
constexpr std::optional<Phase> phase_after(Phase phase, Event event) {
  for (const Transition& transition : kTransitions) {
    if (transition.from == phase && transition.event == event) return transition.to;
  }
  return std::nullopt;
}

}  // namespace hearsay::services::rollout
