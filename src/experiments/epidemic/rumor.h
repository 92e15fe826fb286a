// The general epidemic: every stop rule, every timing, digests. A node lacks the rumor, tells it, or has stopped.
//
// A node decides whether to stop at the end of its own cycle (a round, or its timer's tick), from what happened
// since the last one. After Demers et al. 1987, whose tables this reproduces: the contacts of a cycle are
// simultaneous, so one is useless only if the receiver knew the rumor before the cycle. A cycle in which some
// receiver needed the rumor sets the counter to 0; any other cycle in which it was told counts once. The median
// counter follows Karp et al. 2000, section 4: state B with a counter, C for some rounds, then silent.
//
// With other rules than `forever`, all nodes call in pull and push-pull, because none knows if there is news.
#pragma once

#include <functional>

#include "experiments/epidemic/draw.h"
#include "experiments/epidemic/trial.h"

namespace hearsay::epidemic {

Trial run_rumor(const Settings& settings, Draw draw, Arrivals& arrivals, const std::function<bool()>& interrupted);

}  // namespace hearsay::epidemic
