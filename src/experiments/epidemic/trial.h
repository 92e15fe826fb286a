// One epidemic from its source to its end. The same settings, seed and trial number give the same epidemic on
// every machine and with every compiler, whatever ran before.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "experiments/epidemic/settings.h"

namespace hearsay::epidemic {

struct Trial {
  double last = 0;             // when the last node was informed; in rounds, or periods
  double quiet = 0;            // when no node told any more; same as `last` with the rule forever
  std::uint32_t informed = 0;  // nodes, the source included
  std::uint64_t contacts = 0;  // calls made
  std::uint64_t messages = 0;  // forever: contacts; other rules: transmissions of the rumor (with digests: offers)
  std::uint64_t payloads = 0;  // copies of the rumor's content that were sent
  bool cut_off = false;        // by kRoundsMax or by the caller: not a valid result
  bool complete(const Settings& settings) const { return informed == settings.nodes; }
};

// How many nodes were informed in each step: [0] the source, [i] those within step i. A step is a round, or half a
// period.
using Arrivals = std::vector<std::uint64_t>;
double step_of(const Settings& settings);

// Runs trial `number`. Adds to `arrivals`. `interrupted` is called once per round; if it returns true, the trial
// is cut off. REQUIRES: validate(settings) found nothing.
Trial run_trial(const Settings& settings, std::uint64_t number, Arrivals& arrivals,
                const std::function<bool()>& interrupted = {});

}  // namespace hearsay::epidemic
