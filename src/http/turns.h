// Shares the loop between an HTTP server and everything else. Private to src/http.
//
// All work of the server that clients can multiply is a job here. After two milliseconds of jobs, the loop serves
// its other sockets and timers. The lanes get equal time, so that none of them can hold up another.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>

namespace hearsay::http {

class Turns : public std::enable_shared_from_this<Turns> {
 public:
  enum Lane : std::size_t { requests, building, sending };
  using Job = std::function<void()>;
  using Clock = std::chrono::steady_clock;

  explicit Turns(boost::asio::io_context& loop) : timer_(loop) {}

  // Runs the job at once if no other waits or runs. `first`: it goes before those that wait in its lane.
  void add(Lane lane, Job job, bool first = false);
  bool is_in_job() const { return in_job_; }
  bool is_paused() const { return paused_; }
  // Drops all jobs, and later ones.
  void close();

 private:
  void work();
  void pause(Clock::duration last_job);

  boost::asio::steady_timer timer_;
  std::array<std::deque<Job>, 3> lanes_;
  std::size_t lane_ = 0;
  Clock::duration in_lane_{};
  Clock::duration since_pause_{};
  bool in_job_ = false;
  bool paused_ = false;
  bool closed_ = false;
};

}  // namespace hearsay::http
