// Builds the answers of Exchange::respond_in_slices for one listener. Private to src/http.
//
// Small answers are built one after the other. An answer that turns out to be large needs one of a few places, and
// room among the unread answers. If it has to wait for them, it is discarded and begins again later, so that
// waiting costs no memory.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "http/output.h"
#include "http/server.h"
#include "http/turns.h"

namespace hearsay::http {

// The refusal of a read for whose answer there is no room.
Response no_room_response(std::size_t unread_bytes_max);

class Builder : public std::enable_shared_from_this<Builder> {
 public:
  Builder(boost::asio::io_context& loop, std::shared_ptr<Turns> turns, std::shared_ptr<Unread> unread,
          std::size_t unread_bytes_max);

  void add(std::weak_ptr<Connection> client, std::string key, std::function<BodyWriter()> begin);

 private:
  struct Build;
  void schedule(const std::shared_ptr<Build>& build, bool first);
  void build_slice(const std::shared_ptr<Build>& build);
  bool take_place(Build& build);
  void finish(Build& build, Response response);
  // Starts or refuses the builds that wait, and forgets finished answers after a moment.
  void tidy();

  const std::shared_ptr<Turns> turns_;
  const std::shared_ptr<Unread> unread_;
  const std::size_t unread_bytes_max_;
  boost::asio::steady_timer timer_;
  bool timer_runs_ = false;
  std::size_t places_taken_ = 0;
  std::deque<std::shared_ptr<Build>> waiting_;
  std::map<std::string, std::shared_ptr<Build>> unfinished_;  // by key
  std::map<std::string, std::shared_ptr<const Response>> finished_;
  std::size_t finished_bytes_ = 0;
  Turns::Clock::time_point forget_at_{};
};

}  // namespace hearsay::http
