// Warns of mistakes in the configuration of zones and their lines. A mistake is reported once, when two checks in a
// row have found it: while a cluster starts, every zone has a single member for a moment.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "membership/component/context.h"
#include "membership/zones/topology.h"

namespace hearsay::zones {

inline constexpr Duration kCheckPause = std::chrono::seconds(10);

class Warnings {
 public:
  void on_probe(const component::Context& context, const component::ProbeReport& report);
  void on_time(component::Context& context, const Topology& topology);
  Time next_deadline() const { return check_; }
  void start(const component::Context& context) { check_ = context.after(kCheckPause); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(check_, round_trips_, found_, told_);
  }

 private:
  void check_distance(component::Context& context, const Rosters& rosters, std::set<std::string>& found) const;

  Time check_ = kNever;
  std::vector<Duration> round_trips_;  // the round trips of our last probes in our own zone
  std::set<std::string> found_;        // at the last check
  std::set<std::string> told_;
};

}  // namespace hearsay::zones
