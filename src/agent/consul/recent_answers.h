// The latest answers about the health of services. Clients ask the same again and again, and many wait for the same
// change. Making the JSON takes most of the time of such a request.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>

#include "agent/consul/objects.h"
#include "agent/consul/request.h"

namespace hearsay::agent::consul {

class RecentAnswers {
 public:
  static constexpr std::size_t kAnswersKept = 16;

  // Calls make(), unless the same was asked of the same snapshots. These never change.
  template <class Make>
  http::Response get(const http::Request& request, const std::shared_ptr<const ServiceView>& view,
                     const Nodes::Members& members, Make make) {
    if (has(request, "near")) return make();  // distances change all the time
    if (members != members_) kept_.clear();
    members_ = members;
    const auto same = std::ranges::find_if(
        kept_, [&](const Kept& one) { return one.view == view && one.query == request.query; });
    if (same != kept_.end()) return same->answer;
    if (kept_.size() == kAnswersKept) kept_.pop_front();
    return kept_.emplace_back(Kept{view, request.query, make()}).answer;
  }

 private:
  struct Kept {
    std::shared_ptr<const ServiceView> view;
    decltype(http::Request::query) query;
    http::Response answer;
  };
  Nodes::Members members_;
  std::deque<Kept> kept_;
};

}  // namespace hearsay::agent::consul
