// What all transfers of a member share. Belongs to the thread that moves the pieces.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "hearsay/host.h"
#include "membership/engine/secrets.h"
#include "runtime/net/clock.h"
#include "runtime/net/seal.h"
#include "runtime/transfer/store.h"
#include "services/files/rate_limit.h"
#include "services/files/view.h"

namespace hearsay::transfer {

namespace asio = boost::asio;

// Lets connections send in turn, one part each, within the member's rate.
class Sender {
 public:
  // Sends one part of at most this size. Returns how many bytes it has sent; it calls add() again if it has more.
  using Turn = std::function<std::uint32_t(std::uint32_t most)>;

  Sender(asio::io_context& loop, net::SystemClock& clock) : timer_(loop), clock_(clock) {}
  void set_rate(std::uint64_t bytes_per_second) { limit_.set(bytes_per_second); }
  void add(Turn turn);

 private:
  void run();

  asio::steady_timer timer_;
  net::SystemClock& clock_;
  files::RateLimit limit_;
  std::deque<Turn> turns_;
  bool runs_ = false;
};

struct Context {
  explicit Context(asio::io_context& its_loop) : loop(its_loop), sender(its_loop, clock) {}
  Time now() { return clock.now().steady; }
  // Made at first use, so that a member without files does not pay for it.
  Aead& aead() { return cipher ? *cipher : *(cipher = std::make_unique<net::OpenSslAead>()); }

  asio::io_context& loop;
  net::SystemClock clock;
  Sender sender;
  files::RateLimit incoming;
  std::unique_ptr<net::OpenSslAead> cipher;
  std::shared_ptr<Store> store;
  Address bound;
  files::View view;  // no members: it has not come yet
  engine::Secrets secrets;
  FileFigures figures;  // only the counters
  Bytes part;           // read from a file, and about to be sent
  // Runs work that may take long on another thread, then the function that it returns on this one.
  std::function<void(std::function<std::function<void()>()>)> in_background;
  std::function<void(LogLevel, std::string)> log;
  // A transfer has become whole, stuck, or damaged.
  std::function<void()> on_changed;
};

}  // namespace hearsay::transfer
