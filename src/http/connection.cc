#include "http/connection.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "http/admission.h"
#include "http/caller.h"
#include "http/silence.h"

namespace hearsay::http {
namespace asio = boost::asio;

namespace {

std::string hex(std::size_t value) {
  std::string out;
  do {
    out.insert(out.begin(), "0123456789abcdef"[value & 15]);
    value >>= 4;
  } while (value != 0);
  return out;
}

std::string event_text(std::string_view event, std::string_view data) {
  std::string text;
  text.reserve(event.size() + data.size() + 16);
  text.append("event: ").append(event).append("\ndata: ").append(data).append("\n\n");
  return text;
}

// Many clients send their whole body before they read its refusal.
constexpr std::size_t kLingerBytesMax = 64u << 20;
constexpr std::size_t kSentAheadMax = 64u << 10;
constexpr std::chrono::milliseconds kLinger{2000};

}  // namespace

Connection::Connection(std::shared_ptr<Server::State> server, Transport::Socket socket,
                       std::shared_ptr<const Server::State::Listener> listener)
    : server_(std::move(server)),
      transport_(std::move(socket)),
      timer_(server_->loop),
      parser_(server_->options.limits, [this](const Request& head) { return larger_body(head); }),
      listener_(std::move(listener)) {}

void Connection::start(const CertificateSource& certificate) {
  arm(server_->options.idle_timeout);
  if (!certificate) return read();
  transport_.read_some(chunk_,
                       [self = shared_from_this(), shown = certificate()](const auto& error, std::size_t bytes) {
                         if (error || self->mode_ == Mode::closed) return self->close();
                         self->accept_tls(shown, {self->chunk_.data(), bytes});
                       });
}

void Connection::accept_tls(const Certificate& certificate, std::string_view first) {
  if (!begins_tls(first))
    return refuse({400, "bad_request", "this port speaks TLS", "write https:// before its address"});
  arm(server_->options.request_timeout);
  // A signature takes milliseconds, so handshakes take turns like requests.
  server_->in_turn(*listener_, [self = shared_from_this(), certificate, first] {
    if (self->mode_ == Mode::closed) return;
    self->transport_.accept_tls(certificate, first, [self](const auto& error, std::size_t) {
      if (self->mode_ == Mode::closed) return;
      if (error) {
        ++self->server_->counters.handshakes_failed;
        return self->close();
      }
      self->arm(self->server_->options.idle_timeout);
      self->read();
    });
  });
}

void Connection::arm(std::chrono::milliseconds after) {
  const std::uint64_t mine = ++deadline_;
  timer_.expires_after(after);
  timer_.async_wait([self = shared_from_this(), mine](const boost::system::error_code& error) {
    if (!error && mine == self->deadline_) self->on_deadline();
  });
}

void Connection::on_deadline() {
  if (mode_ == Mode::streaming && !writing_) {
    append_event(": still here\n\n");
    pump_events();
    return;
  }
  if (mode_ == Mode::handling) {
    if (const auto late = std::exchange(late_, nullptr)) late();
    return;
  }
  if (mode_ == Mode::lingering) return close();
  if (mode_ == Mode::reading && !parser_.started()) return close();
  ++server_->counters.timeouts;
  if (mode_ == Mode::reading) {
    refuse({408, "timed_out", "the request did not arrive in time", "send it in one go"});
    return;
  }
  close();
}

void Connection::close() {
  if (mode_ == Mode::closed) return;
  enter(Mode::closed);
  count_unread();
  ++deadline_;
  timer_.cancel();
  transport_.close();
  --server_->counters.connections_open;
  const auto self = shared_from_this();
  server_->connections.erase(self);
  server_->maybe_stopped();
  late_ = nullptr;
  taken_ = nullptr;
  if (const auto gone = std::exchange(gone_, nullptr)) gone();
}

void Connection::enter(Mode mode) {
  const bool was_stream = is_stream();
  mode_ = mode;
  if (is_stream() && !was_stream) ++server_->counters.streams_open;
  if (was_stream && !is_stream()) --server_->counters.streams_open;
}

bool Connection::is_gone() {
  const auto signs = signs_of(transport_.descriptor());
  return signs && http::is_gone(*signs);
}

void Connection::wind_down() {
  if (mode_ == Mode::streaming) {
    send_event("bye", R"({"reason":"the agent stops"})");
    end_stream();
  } else if (idle()) {
    close();
  } else {
    manner_.keep_alive = false;
    if (!waits()) return;
    const auto late = std::exchange(late_, nullptr);  // it answers with what there is
    late();
  }
}

void Connection::read() {
  if (reading_) return;
  reading_ = true;
  transport_.read_some(chunk_,
                       [self = shared_from_this()](const boost::system::error_code& error, std::size_t bytes) {
                         self->reading_ = false;
                         if (self->mode_ == Mode::closed) return;
                         // The client may have closed only its sending side, and still read the answer.
                         if (error && self->mode_ == Mode::writing) return;
                         if (error) return self->close();
                         self->on_input(bytes);
                       });
}

void Connection::on_input(std::size_t bytes) {
  if (mode_ == Mode::reading) since_ = std::chrono::steady_clock::now();
  if (mode_ == Mode::handling || mode_ == Mode::writing) {
    // The client has sent more requests ahead. Above the limit, they wait in the socket.
    input_.append(chunk_.data(), bytes);
    if (input_.size() < kSentAheadMax) read();
    return;
  }
  if (mode_ != Mode::reading) {  // after a refusal or in a stream, we only wait until the client closes
    ignored_bytes_ += bytes;
    if (ignored_bytes_ > kLingerBytesMax) return close();
    return read();
  }
  input_.append(chunk_.data(), bytes);
  take_request();
}

void Connection::take_request() {
  const bool fresh = !parser_.started();
  // Otherwise both sides would wait for more.
  if (fresh && begins_tls(input_))
    return refuse({400, "bad_request", "this port does not speak TLS", "write http:// before its address"});
  if (const auto fault = parser_.put(input_)) return refuse(*fault);
  if (!parser_.done()) {
    if (fresh && parser_.started()) arm(server_->options.request_timeout);
    return parser_.take_expectation() ? ask_for_body() : read();
  }
  Request request = parser_.take();
  ++server_->counters.requests;
  if (request.field(kOnBehalfField)) on_behalf_ = true;
  mode_ = Mode::handling;
  ++deadline_;  // the handler sets its own deadlines
  timer_.cancel();
  manner_ = {.keep_alive = request.keep_alive && !server_->stopping,
             .head_only = request.method == "HEAD",
             .chunked = !request.http_1_0};

  std::optional<Response> refusal = refuse_foreign(request, server_->options.names, transport_.certificate());
  if (!refusal && !split_target(request.target, request.path, request.query)) {
    refusal = error_response(400, "bad_request", "the request's target is not a valid path",
                             "ask for a path such as /v1/members, in which a percent sign is %25");
  }
  if (refusal) {
    ++server_->counters.requests_refused;
    manner_.keep_alive = false;
    return respond(std::move(*refusal));
  }
  auto exchange = std::make_shared<Exchange>(weak_from_this());
  if (manner_.head_only) request.method = "GET";
  server_->in_turn(*listener_, [self = shared_from_this(), request = std::move(request), exchange] {
    if (self->mode_ == Mode::handling) self->server_->handler(request, exchange);
  });
}

void Connection::ask_for_body() {
  mode_ = Mode::writing;  // no answer may begin meanwhile
  transport_.write("HTTP/1.1 100 Continue\r\n\r\n", [self = shared_from_this()](const auto& error, std::size_t) {
    if (error || self->mode_ == Mode::closed) return self->close();
    self->mode_ = Mode::reading;
    if (self->input_.empty()) return self->read();
    self->take_request();
  });
}

void Connection::refuse(const ParseFault& fault) {
  ++server_->counters.requests_refused;
  manner_.keep_alive = false;
  mode_ = Mode::handling;
  respond(error_response(fault.status, fault.code, fault.cause, fault.cure));
}

bool Connection::watch_client(std::function<void()> gone) {
  if (mode_ != Mode::handling) return false;
  gone_ = std::move(gone);
  read();
  return true;
}

void Connection::watch_time(std::chrono::milliseconds after, std::function<void()> late) {
  if (mode_ != Mode::handling) return;
  late_ = std::move(late);
  arm(after);
}

void Connection::watch_reader(std::function<void()> taken) {
  if (mode_ == Mode::streaming) taken_ = std::move(taken);
}

std::size_t Connection::larger_body(const Request& head) {
  const ServerOptions& options = server_->options;
  if (head.field(kOnBehalfField)) on_behalf_ = true;
  if (!options.larger_body || refuse_foreign(head, options.names, transport_.certificate())) return 0;
  return options.larger_body(head, [this] { return user(); });
}

std::optional<unsigned> Connection::user() {
  return mode_ == Mode::closed || on_behalf_ ? std::nullopt : user_behind(transport_.descriptor());
}

void Connection::check_again() {
  if (!guard_ || (mode_ != Mode::handling && !is_stream())) return;
  auto refusal = guard_([this] { return user(); });
  if (!refusal) return;
  if (is_stream()) {
    events_.clear();
    event_bytes_ = 0;
    dropped_ = 0;
    count_unread();
    return end_stream();
  }
  // The handler may still answer, and that must not pass for the answer to a later request.
  manner_.keep_alive = false;
  const auto gone = std::exchange(gone_, nullptr);
  respond(*std::move(refusal));
  if (gone) gone();
}

void Connection::respond(Response response) {
  if (mode_ != Mode::handling) return;
  gone_ = nullptr;
  late_ = nullptr;
  guard_ = nullptr;
  mode_ = Mode::writing;
  manner_.keep_alive = manner_.keep_alive && !server_->stopping;
  for (const auto& part : response.parts) response.body += *part;
  std::string bytes = encode_head(response, response.body.size(), manner_.keep_alive);
  if (!manner_.head_only) bytes += response.body;
  write(std::move(bytes));
}

void Connection::write(std::string bytes) {
  output_ = std::move(bytes);
  count_unread();
  since_ = std::chrono::steady_clock::now();
  writing_ = true;
  arm(server_->options.write_timeout);
  transport_.write(output_, [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
    self->writing_ = false;
    self->output_ = {};
    self->count_unread();
    if (self->mode_ == Mode::closed) return;
    if (error) return self->close();
    if (self->is_stream()) return self->pump_events();
    self->on_answered();
  });
  server_->keep_unread_within_limit(*listener_);
}

void Connection::count_unread() {
  server_->unread_bytes -= counted_bytes_;
  counted_bytes_ = mode_ == Mode::closed ? 0 : unread_bytes();
  server_->unread_bytes += counted_bytes_;
}

void Connection::on_answered() {
  if (!manner_.keep_alive) return linger();
  mode_ = Mode::reading;
  arm(server_->options.idle_timeout);
  // Requests that were sent ahead (pipelining) are answered one by one. Each goes through the loop, so that other
  // clients get their turn.
  if (input_.empty()) return read();
  asio::post(server_->loop, [self = shared_from_this()] {
    if (self->mode_ == Mode::reading) self->take_request();
  });
}

// If we closed at once with unread input, the kernel would reset the connection, and the client might lose our
// answer.
void Connection::linger() {
  enter(Mode::lingering);
  arm(kLinger);
  transport_.end_sending([self = shared_from_this()] {
    if (self->server_->stopping || self->mode_ == Mode::closed) return self->close();
    self->read();
  });
}

bool Connection::begin_stream() {
  if (mode_ != Mode::handling) return false;
  const auto streams = std::ranges::count(server_->clients_of(*listener_), Mode::streaming, &Connection::mode);
  if (server_->stopping || static_cast<std::size_t>(streams) >= server_->options.streams_max) {
    respond(
        error_response(503, "too_many_streams", "too many event streams are open", "close another monitor first"));
    return false;
  }
  Response response;
  response.type = "text/event-stream";
  if (manner_.chunked) response.fields.emplace_back("Transfer-Encoding", "chunked");
  manner_.keep_alive = false;
  if (manner_.head_only) {
    mode_ = Mode::writing;
    write(encode_head(response, std::nullopt, false));
    return false;
  }
  enter(Mode::streaming);
  write(encode_head(response, std::nullopt, false));
  read();
  return true;
}

void Connection::deliver_event(std::string_view event, std::string_view data) {
  if (mode_ != Mode::streaming) return;
  append_event(event_text(event, data));
  pump_events();
  server_->keep_unread_within_limit(*listener_);
}

void Connection::send_event(std::string_view event, std::string_view data, std::string_view id) {
  if (mode_ != Mode::streaming) return;
  std::string text = event_text(event, data);
  if (!id.empty()) text.insert(0, "id: " + std::string(id) + "\n");
  if (event_bytes_ + text.size() > server_->options.stream_queue_bytes) {
    ++dropped_;
    ++server_->counters.events_dropped;
    return;
  }
  if (dropped_ != 0) {
    append_event("event: dropped\ndata: {\"dropped\":" + std::to_string(dropped_) + "}\n\n");
    dropped_ = 0;
  }
  append_event(text);
  pump_events();
}

void Connection::append_event(std::string_view text) {
  std::string framed = manner_.chunked ? hex(text.size()) + "\r\n" : std::string();
  framed += text;
  if (manner_.chunked) framed += "\r\n";
  event_bytes_ += framed.size();
  events_.push_back(std::move(framed));
  count_unread();
}

void Connection::pump_events() {
  if (writing_) return;
  if (events_.empty() && dropped_ != 0) {
    const auto missing = dropped_;
    dropped_ = 0;
    append_event("event: dropped\ndata: {\"dropped\":" + std::to_string(missing) + "}\n\n");
  }
  if (!events_.empty()) {
    std::string bytes;
    while (!events_.empty() && bytes.size() < (16u << 10)) {
      bytes += events_.front();
      event_bytes_ -= events_.front().size();
      events_.pop_front();
    }
    return write(std::move(bytes));
  }
  if (mode_ == Mode::ending) return std::exchange(manner_.chunked, false) ? write("0\r\n\r\n") : linger();
  arm(server_->options.heartbeat);
  if (const auto taken = taken_) taken();
}

void Connection::end_stream() {
  if (mode_ != Mode::streaming) return;
  enter(Mode::ending);
  pump_events();
}

}  // namespace hearsay::http
