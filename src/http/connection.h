// One connection of the HTTP server. Private to src/http.
//
// A connection reads a request, waits for its handler, and writes the answer, or streams events. Exactly one
// deadline runs in each mode.
#pragma once

#include <array>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "http/server.h"
#include "http/transport.h"

namespace hearsay::http {

struct Server::State : std::enable_shared_from_this<Server::State> {
  State(boost::asio::io_context& the_loop, ServerOptions the_options, Handler the_handler)
      : loop(the_loop),
        options(std::move(the_options)),
        handler(std::move(the_handler)),
        stop_timer(the_loop),
        rest_timer(the_loop),
        watch_timer(the_loop) {}

  struct Listener;
  void accept(const std::shared_ptr<Listener>& listener);
  // Closes a connection if the listener has too many. False: none can be closed.
  bool make_room(const Listener& listener);
  void admit(boost::asio::generic::stream_protocol::socket socket, const std::shared_ptr<Listener>& listener);
  // The clients of a listener, beginning with the one that has been inactive for longest.
  std::vector<std::shared_ptr<Connection>> clients_of(const Listener& listener) const;
  // Disconnects the slowest readers if too many bytes wait for them.
  void keep_unread_within_limit(const Listener& listener);
  // Runs the handler of a request. After a long one, the loop does other work for as long, and the next requests
  // wait. Those of the Unix socket come first.
  void in_turn(const Listener& listener, std::function<void()> request);
  void run(const std::function<void()>& request);
  // Every few seconds: closes connections to machines that are gone, and makes removed Unix sockets again.
  void watch();
  void watch_file(const std::shared_ptr<Listener>& listener);
  void close_listeners();
  void maybe_stopped();

  boost::asio::io_context& loop;
  ServerOptions options;
  Handler handler;
  ServerCounters counters;
  std::vector<std::shared_ptr<Listener>> listeners;
  std::set<std::shared_ptr<Connection>> connections;
  std::size_t unread_bytes = 0;  // of all connections
  boost::asio::steady_timer stop_timer;
  boost::asio::steady_timer rest_timer;
  boost::asio::steady_timer watch_timer;
  bool watches = false;
  bool rests = false;
  std::deque<std::function<void()>> requests;  // waiting for their turn
  std::function<void()> stopped;
  bool stopping = false;
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  enum class Mode {
    reading,
    handling,   // the handler has not yet answered
    writing,    // sending the answer
    streaming,  // sending events
    ending,     // a stream that ends when its queue is empty
    lingering,  // everything was sent; waits until the client closes
    closed,
  };
  // `listener`: the one that accepted it.
  Connection(std::shared_ptr<Server::State> server, Transport::Socket socket,
             std::shared_ptr<const Server::State::Listener> listener);

  // `certificate`: null for plaintext.
  void start(const CertificateSource& certificate);
  // When the server stops: closes the connection unless a request is in progress.
  void wind_down();
  void close();

  void respond(Response response);
  // False: the client is gone.
  bool watch_client(std::function<void()> gone);
  void watch_time(std::chrono::milliseconds after, std::function<void()> late);
  void watch_reader(std::function<void()> taken);
  std::optional<unsigned> user();
  void set_guard(Guard guard) { guard_ = std::move(guard); }
  void check_again();
  bool begin_stream();
  void end_stream();
  void send_event(std::string_view event, std::string_view data, std::string_view id = {});
  void deliver_event(std::string_view event, std::string_view data);
  Mode mode() const { return mode_; }
  // Nobody waits: the client has not asked, or has its answer.
  bool idle() const { return mode_ == Mode::reading || mode_ == Mode::lingering; }
  // The client waits for changes (long polling), and will ask again if it is disconnected.
  bool waits() const { return mode_ == Mode::handling && late_ != nullptr; }
  // The client hardly reads its answer.
  bool is_slow() const {
    return mode_ == Mode::writing && std::chrono::steady_clock::now() - since_ > std::chrono::seconds(2);
  }
  const Server::State::Listener* listener() const { return listener_.get(); }
  // When the client last sent something, or when its present answer began.
  std::chrono::steady_clock::time_point since() const { return since_; }
  std::size_t unread_bytes() const { return output_.size() + event_bytes_; }
  // The client's machine no longer answers.
  bool is_gone();

 private:
  void accept_tls(const Certificate& certificate, std::string_view first);
  void read();
  void on_input(std::size_t bytes);
  void take_request();
  // Answers "Expect: 100-continue".
  void ask_for_body();
  void refuse(const ParseFault& fault);
  std::size_t larger_body(const Request& head);
  void write(std::string bytes);
  // Brings the server's sum of unread bytes up to date.
  void count_unread();
  void on_answered();
  void pump_events();
  void append_event(std::string_view text);
  bool is_stream() const { return mode_ == Mode::streaming || mode_ == Mode::ending; }
  // Changes the mode, and updates the count of open streams.
  void enter(Mode mode);
  void linger();
  void arm(std::chrono::milliseconds after);
  void on_deadline();

  std::shared_ptr<Server::State> server_;
  Transport transport_;
  boost::asio::steady_timer timer_;
  RequestParser parser_;
  const std::shared_ptr<const Server::State::Listener> listener_;
  Mode mode_ = Mode::reading;
  std::chrono::steady_clock::time_point since_ = std::chrono::steady_clock::now();
  std::function<void()> gone_;   // called when the client leaves before its answer
  std::function<void()> late_;   // called when the answer takes too long
  std::function<void()> taken_;  // called when the client has read the whole stream so far
  Guard guard_;                  // of the present request
  // How to answer the present request.
  struct Manner {
    bool keep_alive = true;
    bool head_only = false;
    bool chunked = true;
  };
  Manner manner_;
  bool on_behalf_ = false;  // one of its requests had kOnBehalfField
  bool reading_ = false;    // a read is in progress
  bool writing_ = false;    // a write is in progress
  std::size_t ignored_bytes_ = 0;
  std::uint64_t deadline_ = 0;  // distinguishes the running deadline from cancelled ones
  std::array<char, 8192> chunk_{};
  std::string input_;
  std::string output_;
  std::deque<std::string> events_;
  std::size_t event_bytes_ = 0;
  std::size_t counted_bytes_ = 0;  // this connection's part of the server's unread bytes
  std::uint64_t dropped_ = 0;
};

}  // namespace hearsay::http
