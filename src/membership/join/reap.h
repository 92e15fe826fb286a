// Forgets members that failed or left. They are kept for a while, because the table needs to know them if they
// return. Then their rows are removed.
#pragma once

#include <string>

#include "base/timers.h"
#include "membership/component/context.h"

namespace hearsay::join {

class Reap {
 public:
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_time(component::Context& context);
  Time next_deadline() const { return forget_.next_deadline(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(forget_);
  }

 private:
  base::Timers<MemberId> forget_;  // for every member that is down
};

}  // namespace hearsay::join
