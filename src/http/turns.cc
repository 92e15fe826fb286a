#include "http/turns.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

namespace hearsay::http {
namespace {

constexpr std::chrono::milliseconds kLaneTime{1};
constexpr std::chrono::milliseconds kTimeBetweenPauses{2};
constexpr std::chrono::milliseconds kLongJob{4};
constexpr std::chrono::milliseconds kPauseMax{20};

}  // namespace

void Turns::add(Lane lane, Job job, bool first) {
  if (closed_) return;
  if (first) {
    lanes_[lane].push_front(std::move(job));
  } else {
    lanes_[lane].push_back(std::move(job));
  }
  if (!in_job_ && !paused_) work();
}

void Turns::close() {
  closed_ = true;
  timer_.cancel();
  for (auto& lane : lanes_) std::exchange(lane, {});
}

void Turns::work() {
  const auto self = shared_from_this();  // a job may destroy the server
  while (!std::ranges::all_of(lanes_, [](const auto& lane) { return lane.empty(); })) {
    while (lanes_[lane_].empty() || in_lane_ >= kLaneTime) {
      lane_ = (lane_ + 1) % lanes_.size();
      in_lane_ = {};
    }
    const auto began = Clock::now();
    in_job_ = true;
    {
      const Job job = std::move(lanes_[lane_].front());
      lanes_[lane_].pop_front();
      job();
    }
    in_job_ = false;
    const auto took = Clock::now() - began;
    in_lane_ += took;
    since_pause_ += took;
    if (since_pause_ >= kTimeBetweenPauses) return pause(took);
  }
}

void Turns::pause(Clock::duration last_job) {
  paused_ = true;
  since_pause_ = {};
  const auto resume = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->paused_ = false;
    self->work();
  };
  if (last_job < kLongJob) return boost::asio::post(timer_.get_executor(), resume);
  // Other work may need several rounds of the loop, and must not wait for a long job in each of them.
  timer_.expires_after(std::min<Clock::duration>(last_job / 4, kPauseMax));
  timer_.async_wait([resume](const boost::system::error_code&) { resume(); });
}

}  // namespace hearsay::http
