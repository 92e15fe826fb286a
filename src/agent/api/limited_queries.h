// The queries of all routes that need only the permission to read. Everybody may ask, so the oldest one ends when
// there are too many.
#pragma once

#include <deque>
#include <functional>
#include <utility>

#include "agent/api/reply.h"
#include "agent/member/cluster.h"

namespace hearsay::agent {

class LimitedQueries {
 public:
  explicit LimitedQueries(Cluster& the_cluster) : cluster(the_cluster) {}

  // The query also ends when the caller of `reply` is gone.
  template <class Command, class OnEnd, class OnPart>
  void ask(Command command, const Reply& reply, OnEnd on_end, OnPart on_part) {
    if (latest_.size() >= kRunningMax) {
      latest_.front()();
      latest_.pop_front();
    }
    latest_.push_back(cluster.ask(std::move(command), std::move(on_end), std::move(on_part)));
    reply->on_gone(latest_.back());
  }

  Cluster& cluster;

 private:
  static constexpr std::size_t kRunningMax = 16;  // a quarter of a node's queries
  std::deque<std::function<void()>> latest_;      // each ends its query; nothing happens if that was answered
};

}  // namespace hearsay::agent
