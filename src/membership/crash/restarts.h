// Reports restarts. If a process crashes and is started again within a moment, nobody finds it failed, and its
// next incarnation looks like a refutation. So each node tells its watchers when it started, whenever they open a
// lifeline. A watcher that hears of a later start than before tells all others.
//
// Other zones would miss that during a cut, or if the watchers restart, too. They go by the member's run tag.
#pragma once

#include <cstdint>
#include <map>

#include "membership/component/context.h"
#include "wire/crash.h"

namespace hearsay::crash {

class Restarts {
 public:
  // The member itself says so, on a lifeline that we opened.
  void on_message(component::Context& context, const component::Origin& origin, const wire::HailAnswer& answer);
  void on_message(component::Context& context, const component::Origin& origin, const wire::NewLife& told);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // The latest start of the member that we know of; 0: none.
  std::uint64_t last_start(MemberId member) const;

  template <class Archive>
  void fields(Archive& archive) {
    for (auto& [index, began] : began_) {
      std::uint32_t row = index;
      archive(row, began);
    }
  }

 private:
  std::map<std::uint32_t, std::uint64_t>
      began_;  // start times by row, of members that are up and watched or restarted
};

}  // namespace hearsay::crash
