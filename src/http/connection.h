// One connection of the HTTP server. Private to src/http.
//
// A connection reads a request, waits for its handler, and writes the answer, or streams events. Exactly one
// deadline runs in each mode.
#pragma once

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>

#include "http/builder.h"
#include "http/output.h"
#include "http/server.h"
#include "http/transport.h"
#include "http/turns.h"
#include "runtime/net/tcp.h"

namespace hearsay::http {

// The clients of one listener, and their limits.
struct Clients {
  // Begins with the one that has been inactive for longest.
  using Queue = std::list<Connection*>;

  bool is_local = false;  // of a Unix socket
  bool uses_tls = false;
  std::size_t waiting_max = 0;
  // The system gives out the lowest free descriptor, so its number tells how many the whole process has open.
  // Connections stay below the first number, and those of waiting reads below the second.
  int descriptors_max = 0;
  int waiting_descriptors_max = 0;

  std::size_t open = 0;
  std::size_t streams = 0;
  std::size_t waiting = 0;   // reads that wait for a change
  std::size_t watchers = 0;  // connections on which a read waits or has waited
  Queue idle;
  Queue idle_watchers;
  Queue uploading;  // with a request that has not fully arrived
  std::shared_ptr<Unread> unread;
  std::shared_ptr<Builder> builder;
};

inline constexpr char kDescriptorsCause[] = "the agent is near its limit of open files";
inline constexpr char kDescriptorsCure[] = "ask again later, or raise it: `ulimit -n`, in systemd LimitNOFILE";

struct Server::State : std::enable_shared_from_this<Server::State> {
  State(boost::asio::io_context& the_loop, ServerOptions the_options, Handler the_handler)
      : loop(the_loop),
        options(std::move(the_options)),
        handler(std::move(the_handler)),
        stop_timer(the_loop),
        watch_timer(the_loop),
        turns(std::make_shared<Turns>(the_loop)) {}

  struct Listener;
  void accept(Listener& listener, net::Fd fd);
  std::shared_ptr<Listener> make_listener(bool is_local);
  void admit(boost::asio::generic::stream_protocol::socket socket, const Listener& listener);
  // Every few seconds: closes connections to machines that are gone, and makes removed Unix sockets again.
  void watch();
  void close_gone(const std::shared_ptr<Connection>& after);
  void watch_file(const std::shared_ptr<Listener>& listener);
  void close_listeners();
  void maybe_stopped();

  boost::asio::io_context& loop;
  ServerOptions options;
  Handler handler;
  ServerCounters counters;
  SocketCounters sockets;
  std::vector<std::shared_ptr<Listener>> listeners;
  std::set<std::shared_ptr<Connection>> connections;
  boost::asio::steady_timer stop_timer;
  boost::asio::steady_timer watch_timer;
  const std::shared_ptr<Turns> turns;
  bool watches = false;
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
  Connection(std::shared_ptr<Server::State> server, Transport::Socket socket, std::shared_ptr<Clients> clients);

  // `certificate`: null for plaintext.
  void start(const CertificateSource& certificate);
  // When the server stops: closes the connection unless a request is in progress.
  void wind_down();
  void close();
  // Closes an idle connection to make room. If its client expects an answer, it gets this one.
  void turn_away(const Response& refusal);

  // `has_room`: the answer was admitted before it was built.
  void respond(Response response, bool has_room = false);
  void respond_in_slices(std::string key, std::function<BodyWriter()> begin, Fields fields);
  // Runs `work` in its turn, unless the connection is closed by then.
  void in_turn(Turns::Lane lane, std::function<void()> work, bool first = false);
  // False: the client is gone.
  bool watch_client(std::function<void()> gone);
  void watch_time(std::chrono::milliseconds after, std::function<void()> late);
  void watch_reader(std::function<void()> taken);
  std::optional<unsigned> user();
  void set_guard(Guard guard) { guard_ = std::move(guard); }
  void check_again();
  bool begin_stream(Fields fields);
  void end_stream();
  void send_event(std::string_view event, std::string_view data, std::string_view id = {});
  void deliver_event(std::string_view event, std::string_view data);
  Mode mode() const { return mode_; }
  // Nobody waits: the client has not asked, or has its answer.
  bool idle() const { return mode_ == Mode::reading || mode_ == Mode::lingering; }
  // The client waits for changes (long polling), and will ask again if it is disconnected.
  bool waits() const { return mode_ == Mode::handling && late_ != nullptr; }
  // The client's machine no longer answers.
  bool is_gone();

 private:
  void accept_tls(const Certificate& certificate, std::string_view first);
  void read();
  void on_input(std::size_t bytes);
  void take_request();
  // Answers "Expect: 100-continue".
  void ask_for_body();
  void refuse(const ParseError& error);
  std::size_t larger_body(const Request& head);
  // Answers in place of the handler, for which the client is gone.
  void interrupt(Response refusal);
  // False: the request was refused, because too many wait.
  bool begin_waiting();
  void write(std::string bytes, std::vector<Part> more = {});
  void write_piece();
  void on_written(std::size_t bytes);
  // Disconnects a client that reads nothing.
  void check_reader();
  // Brings the listener's sum of unread bytes up to date with the queued events.
  void count_unread();
  void on_answered();
  void pump_events();
  void append_event(std::string_view text);
  bool is_stream() const { return mode_ == Mode::streaming || mode_ == Mode::ending; }
  // Changes the mode, and updates the listener's counts and queues.
  void enter(Mode mode);
  // Goes to the end of this queue; null: is in none.
  void join(Clients::Queue* queue);
  Clients::Queue* idle_queue() const { return is_watcher_ ? &clients_->idle_watchers : &clients_->idle; }
  void linger();
  void arm(std::chrono::milliseconds after);
  void on_deadline();

  std::shared_ptr<Server::State> server_;
  Transport transport_;
  boost::asio::steady_timer timer_;
  RequestParser parser_;
  const std::shared_ptr<Clients> clients_;
  Clients::Queue* queue_ = nullptr;
  Clients::Queue::iterator place_;  // in that queue
  Mode mode_ = Mode::reading;
  Turns::Clock::time_point last_read_{};  // when the client was last seen to read
  int untaken_ = 0;                       // bytes in the kernel at that time
  std::function<void()> gone_;            // called when the client leaves before its answer
  std::function<void()> late_;            // called when the answer takes too long
  std::function<void()> taken_;           // called when the client has read the whole stream so far
  Fields own_fields_;                     // for an answer that is built for several requests
  Guard guard_;                           // of the present request
  // How to answer the present request.
  struct AnswerOptions {
    bool keep_alive = true;
    bool head_only = false;
    bool chunked = true;
    bool is_read = false;  // it changes nothing, so its answer may be refused
  };
  AnswerOptions answer_options_;
  bool on_behalf_ = false;   // one of its requests had kOnBehalfField
  bool reading_ = false;     // a read is in progress
  bool writing_ = false;     // there is output
  bool sending_ = false;     // a piece of it waits for the socket
  bool is_waiting_ = false;  // counts in Clients::waiting
  bool is_watcher_ = false;
  bool was_answered_ = false;
  bool expects_more_ = false;  // the last read filled its buffer
  std::size_t ignored_bytes_ = 0;
  std::uint64_t deadline_ = 0;  // distinguishes the running deadline from cancelled ones
  std::vector<char> chunk_;
  std::string input_;
  Output output_;
  std::string events_;             // that follow the output
  std::size_t counted_bytes_ = 0;  // of these events, in the listener's unread bytes
  std::uint64_t dropped_ = 0;
};

}  // namespace hearsay::http
