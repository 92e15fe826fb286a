// Allows something a certain number of times per second.
#pragma once

#include <chrono>

#include "hearsay/time.h"

namespace hearsay::base {

class PerSecond {
 public:
  explicit constexpr PerSecond(unsigned most) : most_(most) {}

  // Returns false if this second's number is used up.
  bool spend(Time now) {
    if (now - second_ >= std::chrono::seconds(1)) {
      second_ = now;
      spent_ = 0;
    }
    if (spent_ >= most_) return false;
    ++spent_;
    return true;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(second_, spent_);
  }

 private:
  unsigned most_;
  Time second_{};  // when the present second began
  unsigned spent_ = 0;
};

}  // namespace hearsay::base
