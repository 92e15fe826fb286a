// Limits how fast others may raise a number of ours that only grows: by a certain amount within a second, however
// often they try. Our peers accept the number only if it rises no faster than they can follow.
#pragma once

#include <chrono>
#include <cstdint>

#include "hearsay/time.h"

namespace hearsay::base {

class Pace {
 public:
  // May the number, which is `own` now, become `told`? `most` is the amount per second.
  bool allows(Time now, std::uint64_t own, std::uint64_t told, std::uint64_t most) {
    if (since_ == Time{} || now - since_ >= std::chrono::seconds(1)) {
      since_ = now;
      from_ = own;
    }
    return told <= from_ || told - from_ <= most;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(since_, from_);
  }

 private:
  Time since_{};
  std::uint64_t from_ = 0;
};

}  // namespace hearsay::base
