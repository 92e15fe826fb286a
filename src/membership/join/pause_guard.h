// Detects pauses of this process. After it was stopped, throttled or swapped out, all its deadlines have passed at
// once: probes have no acks, suspicions no refutations. Others are not to blame. (Lifeguard's idea, locally.)
#pragma once

#include "hearsay/time.h"

namespace hearsay::join {

// How late this process is for the deadline `wanted` if that is more than `pause_min`, otherwise zero.
constexpr Duration pause_length(Time wanted, Time now, Duration pause_min) {
  if (wanted == kNever || now <= wanted) return Duration::zero();
  const Duration late = now - wanted;
  return late > pause_min ? late : Duration::zero();
}

}  // namespace hearsay::join
