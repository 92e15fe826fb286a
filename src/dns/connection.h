// One TCP connection of the DNS server. Private to src/dns.
//
// A client may send many questions at once. They are answered in order, some at a time, and no more are read until
// the client has taken the answers. So a greedy client holds back only itself.
#pragma once

#include <array>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>

#include "dns/message.h"
#include "hearsay/bytes.h"

namespace hearsay::dns {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;
  using Clock = std::chrono::steady_clock;

  class Owner {
   public:
    // None: this is no question.
    virtual std::optional<Outcome> on_message(ByteView message, bool may_wait, Bytes& answer) = 0;
    virtual void on_closed(const std::shared_ptr<Connection>& connection, bool timed_out) = 0;

   protected:
    ~Owner() = default;
  };

  // Ends if for this time the client neither completes a question nor takes its answers.
  Connection(Socket socket, std::chrono::milliseconds idle_timeout, Owner& owner);
  void start();
  // The owner is told. REQUIRES: it still exists, or close() was called before.
  void close(bool timed_out = false);
  // When the client last completed a question, or had taken all answers.
  Clock::time_point since() const { return since_; }

 private:
  void read();
  // `has_waited`: the answer to the first question was postponed before.
  void answer(bool has_waited = false);
  void write();
  void watch();

  static constexpr std::size_t kQuestionsPerTurn = 64;
  static constexpr std::size_t kAnswerBytesPerTurn = 64u << 10;

  Socket socket_;
  boost::asio::steady_timer timer_;
  const std::chrono::milliseconds idle_timeout_;
  Owner& owner_;
  Clock::time_point since_ = Clock::now();
  std::array<std::uint8_t, 2048> chunk_{};
  Bytes input_;
  Bytes output_;
  bool ended_ = false;  // the client sends nothing more
  bool closed_ = false;
};

}  // namespace hearsay::dns
