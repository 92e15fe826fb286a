// /v1/monitor: sends every notice to the readers of its streams.
#pragma once

#include <memory>
#include <vector>

#include "agent/api/router.h"
#include "agent/member/cluster.h"

namespace hearsay::agent {

class Monitor {
 public:
  Monitor(Router& router, Cluster& cluster);
  void on_notice(const Notice& notice);

 private:
  void open(const api::MonitorQuery& request, const AnyReply& reply);

  Cluster& cluster_;
  std::vector<std::shared_ptr<http::EventStream>> streams_;
};

}  // namespace hearsay::agent
