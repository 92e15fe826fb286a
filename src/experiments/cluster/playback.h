// Records what one node learns during a simulated run, and puts that into the agents' page, which plays it back
// (web/src/playback.ts).
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "experiments/cluster/cluster_report.h"
#include "hearsay/result.h"
#include "sim/cluster/cluster.h"

namespace hearsay::experiments {

class Playback {
 public:
  static constexpr std::size_t kNoticesMax = 50'000;  // the playback ends at the first one that does not fit

  // Errors: wrong_state (the program was built without its page).
  static Result<void> check_page();

  // The observer is the first node that no fault names.
  explicit Playback(const sim::ClusterPlan& plan);
  // For sim::run_cluster. This object must stay where it is during the run.
  sim::Watch watch();
  // One HTML file that needs nothing else. REQUIRES: check_page().
  std::string html(const ClusterRun& run) const;

 private:
  struct Traffic {
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
  };

  void on_change(Duration at, bool joining, const MemberChange& change);
  void add(Duration at, boost::json::object notice);

  sim::Place observer_;
  std::map<std::string, Status> first_;  // when the plan's clock starts
  std::map<std::string, Status> latest_;
  boost::json::array notices_;
  Duration full_at_ = Duration::max();
  std::vector<Traffic> traffic_;  // the observer's datagrams in each second
};

}  // namespace hearsay::experiments
