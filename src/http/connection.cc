#include "http/connection.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <format>
#include <utility>

#include "http/caller.h"
#include "http/origin_check.h"
#include "http/silence.h"

namespace hearsay::http {
namespace asio = boost::asio;

namespace {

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
// Thousands of connections wait with the small buffer.
constexpr std::size_t kSmallChunkBytes = 1024;
constexpr std::size_t kLargeChunkBytes = 16u << 10;
constexpr std::size_t kUploadsMax = 512;
constexpr std::size_t kSmallAnswerBytes = 16u << 10;
constexpr int kReaderChecks = 30;  // in each write_timeout

}  // namespace

Connection::Connection(std::shared_ptr<Server::State> server, Transport::Socket socket,
                       std::shared_ptr<Clients> clients)
    : server_(std::move(server)),
      transport_(std::move(socket)),
      timer_(server_->loop),
      parser_(server_->options.limits, [this](const Request& head) { return larger_body(head); }),
      clients_(std::move(clients)),
      chunk_(kSmallChunkBytes),
      output_(*clients_->unread) {}

void Connection::start(const CertificateSource& certificate) {
  ++clients_->open;
  enter(Mode::reading);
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
  in_turn(Turns::requests, [self = shared_from_this(), certificate, first] {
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
    if (error || mine != self->deadline_) return;
    self->in_turn(Turns::sending, [self, mine] {
      if (mine == self->deadline_) self->on_deadline();
    });
  });
}

void Connection::in_turn(Turns::Lane lane, std::function<void()> work, bool first) {
  auto job = [self = shared_from_this(), work = std::move(work)] {
    if (self->mode_ != Mode::closed) work();
  };
  server_->turns->add(lane, std::move(job), first);
}

void Connection::on_deadline() {
  if (writing_) return check_reader();
  if (mode_ == Mode::streaming) {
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
  if (!sending_) output_.clear();
  --clients_->open;
  if (is_watcher_) --clients_->watchers;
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

void Connection::turn_away(const Response& refusal) {
  if (mode_ == Mode::reading && !clients_->uses_tls && (!was_answered_ || parser_.started()))
    transport_.send_and_close(encode_head(refusal, refusal.body.size(), false) + refusal.body);
  close();
}

void Connection::enter(Mode mode) {
  const bool was_stream = is_stream();
  mode_ = mode;
  if (is_stream() && !was_stream) {
    ++server_->counters.streams_open;
    ++clients_->streams;
  } else if (was_stream && !is_stream()) {
    --server_->counters.streams_open;
    --clients_->streams;
  }
  if (std::exchange(is_waiting_, false)) --clients_->waiting;
  join(mode_ == Mode::reading ? idle_queue() : mode_ == Mode::lingering ? &clients_->idle : nullptr);
}

void Connection::join(Clients::Queue* queue) {
  if (queue_ != nullptr) queue_->erase(place_);
  queue_ = queue;
  if (queue_ != nullptr) place_ = queue_->insert(queue_->end(), this);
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
    answer_options_.keep_alive = false;
    if (!waits()) return;
    const auto late = std::exchange(late_, nullptr);  // it answers with what there is
    late();
  }
}

void Connection::read() {
  if (reading_) return;
  reading_ = true;
  const std::size_t wanted = expects_more_ ? kLargeChunkBytes : kSmallChunkBytes;
  if (chunk_.size() != wanted) chunk_ = std::vector<char>(wanted);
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
  expects_more_ = bytes == chunk_.size();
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
  if (const auto error = parser_.put(input_)) return refuse(*error);
  if (!parser_.done()) {
    if (fresh && parser_.started()) arm(server_->options.request_timeout);
    // Each of these holds its body so far, so there must not be thousands.
    if (parser_.started()) join(&clients_->uploading);
    if (clients_->uploading.size() > kUploadsMax) {
      ++server_->counters.connections_refused;
      clients_->uploading.front()->turn_away(error_response(
          503, "too_many_connections", std::to_string(kUploadsMax) + " other requests have not fully arrived",
          "send the request again, in one go"));
    }
    return parser_.take_expectation() ? ask_for_body() : read();
  }
  Request request = parser_.take();
  if (input_.empty()) input_.shrink_to_fit();
  expects_more_ = false;
  ++server_->counters.requests;
  if (request.field(kOnBehalfField)) on_behalf_ = true;
  enter(Mode::handling);
  ++deadline_;  // the handler sets its own deadlines
  timer_.cancel();
  answer_options_ = {.keep_alive = request.keep_alive && !server_->stopping,
                     .head_only = request.method == "HEAD",
                     .chunked = !request.http_1_0,
                     .is_read = request.method == "GET" || request.method == "HEAD"};

  std::optional<Response> refusal = refuse_foreign(request, server_->options.names, transport_.certificate());
  if (!refusal && !split_target(request.target, request.path, request.query)) {
    refusal = error_response(400, "bad_request", "the request's target is not a valid path",
                             "ask for a path such as /v1/members, in which a percent sign is %25");
  }
  if (refusal) {
    ++server_->counters.requests_refused;
    answer_options_.keep_alive = false;
    return respond(std::move(*refusal));
  }
  auto exchange = std::make_shared<Exchange>(weak_from_this());
  if (answer_options_.head_only) request.method = "GET";
  auto handle = [this, request = std::move(request), exchange] {
    if (mode_ == Mode::handling) server_->handler(request, exchange);
  };
  exchange = nullptr;
  in_turn(Turns::requests, std::move(handle), clients_->is_local);
}

void Connection::ask_for_body() {
  enter(Mode::writing);  // no answer may begin meanwhile
  transport_.write({"HTTP/1.1 100 Continue\r\n\r\n"}, [self = shared_from_this()](const auto& error, std::size_t) {
    if (error || self->mode_ == Mode::closed) return self->close();
    self->enter(Mode::reading);
    self->join(&self->clients_->uploading);
    if (self->input_.empty()) return self->read();
    self->take_request();
  });
}

void Connection::refuse(const ParseError& error) {
  ++server_->counters.requests_refused;
  answer_options_.keep_alive = false;
  enter(Mode::handling);
  respond(error_response(error.status, error.code, error.cause, error.cure));
}

bool Connection::watch_client(std::function<void()> gone) {
  if (mode_ != Mode::handling) return false;
  gone_ = std::move(gone);
  read();
  return true;
}

void Connection::watch_time(std::chrono::milliseconds after, std::function<void()> late) {
  if (mode_ != Mode::handling || !begin_waiting()) return;
  late_ = std::move(late);
  arm(after);
}

bool Connection::begin_waiting() {
  if (is_waiting_ || !answer_options_.is_read) return true;
  if (clients_->waiting >= clients_->waiting_max) {
    interrupt(error_response(503, "too_many_waiting",
                             std::to_string(clients_->waiting_max) + " reads already wait here, which is the limit",
                             "ask again later, or ask another agent"));
    return false;
  }
  if (transport_.descriptor() >= clients_->waiting_descriptors_max) {
    interrupt(error_response(503, "too_many_waiting", kDescriptorsCause, kDescriptorsCure));
    return false;
  }
  is_waiting_ = true;
  ++clients_->waiting;
  if (!std::exchange(is_watcher_, true)) ++clients_->watchers;
  return true;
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
    dropped_ = 0;
    count_unread();
    return end_stream();
  }
  interrupt(*std::move(refusal));
}

void Connection::interrupt(Response refusal) {
  // The handler may still answer, and that must not pass for the answer to a later request.
  answer_options_.keep_alive = false;
  const auto gone = std::exchange(gone_, nullptr);
  respond(std::move(refusal));
  if (gone) gone();
}

void Connection::respond_in_slices(std::string key, std::function<BodyWriter()> begin, Fields fields) {
  if (mode_ != Mode::handling) return;
  own_fields_ = std::move(fields);
  late_ = nullptr;
  clients_->builder->add(weak_from_this(), std::move(key), std::move(begin));
}

void Connection::respond(Response response, bool has_room) {
  if (mode_ != Mode::handling) return;
  Unread& unread = *clients_->unread;
  // The kernel takes a small answer at once, so it needs no room.
  if (unread.is_full() && !has_room && answer_options_.is_read && !answer_options_.head_only &&
      response.body.size() + unread.cost_of(response.parts) > kPieceBytes) {
    unread.last_shortage = Turns::Clock::now();
    response = no_room_response(server_->options.unread_bytes_max);
  }
  for (auto& field : std::exchange(own_fields_, {})) response.fields.push_back(std::move(field));
  // They may own the handler's state, which must live until we are done.
  const auto gone = std::exchange(gone_, nullptr);
  const auto late = std::exchange(late_, nullptr);
  guard_ = nullptr;
  enter(Mode::writing);
  answer_options_.keep_alive = answer_options_.keep_alive && !server_->stopping;
  std::size_t length = response.body.size();
  for (const Part& part : response.parts) length += part->size();
  std::string head = encode_head(response, length, answer_options_.keep_alive);
  if (answer_options_.head_only) return write(std::move(head));
  if (length > kSmallAnswerBytes || response.parts.size() > 1) transport_.expect_pieces();
  if (response.body.size() <= kSmallAnswerBytes) {
    head += response.body;
  } else {
    response.parts.insert(response.parts.begin(), std::make_shared<const std::string>(std::move(response.body)));
  }
  write(std::move(head), std::move(response.parts));
}

void Connection::write(std::string bytes, std::vector<Part> more) {
  output_.append(std::make_shared<const std::string>(std::move(bytes)));
  for (Part& part : more) output_.append(std::move(part));
  writing_ = true;
  arm(server_->options.write_timeout / kReaderChecks);
  // What a job has produced is sent next, so that it does not pile up.
  in_turn(is_watcher_ ? Turns::sending : Turns::requests, [this] { write_piece(); }, server_->turns->is_in_job());
}

void Connection::write_piece() {
  sending_ = true;
  last_read_ = Turns::Clock::now();
  transport_.write(output_.next(), [self = shared_from_this()](const auto& error, std::size_t bytes) {
    self->sending_ = false;
    if (!error && self->mode_ != Mode::closed) return self->on_written(bytes);
    self->output_.clear();
    self->close();
  });
}

void Connection::on_written(std::size_t bytes) {
  output_.consume(bytes);
  if (!output_.empty()) return in_turn(Turns::sending, [this] { write_piece(); });
  writing_ = false;
  if (is_stream()) return pump_events();
  on_answered();
}

void Connection::check_reader() {
  const auto now = Turns::Clock::now();
  const auto timeout = server_->options.write_timeout;
  // The kernel asks for the next piece only after much has been read.
  const int untaken = transport_.untaken_bytes();
  if (std::exchange(untaken_, untaken) != untaken || !sending_) last_read_ = now;
  const bool is_in_the_way = clients_->unread->last_shortage > now - timeout / 3;
  if (now - last_read_ < (is_in_the_way ? timeout / 3 : timeout)) return arm(timeout / kReaderChecks);
  ++server_->counters.timeouts;
  close();
}

void Connection::count_unread() {
  const std::size_t bytes = mode_ == Mode::closed ? 0 : events_.size();
  clients_->unread->replace(std::exchange(counted_bytes_, bytes), bytes);
}

void Connection::on_answered() {
  if (!answer_options_.keep_alive) return linger();
  was_answered_ = true;
  enter(Mode::reading);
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

bool Connection::begin_stream(Fields fields) {
  if (mode_ != Mode::handling) return false;
  if (server_->stopping || clients_->streams >= server_->options.streams_max) {
    respond(error_response(
        503, "too_many_streams",
        "too many event streams are open (the limit is " + std::to_string(server_->options.streams_max) + ")",
        "close another monitor first"));
    return false;
  }
  Response response;
  response.type = "text/event-stream";
  response.fields = std::move(fields);
  if (answer_options_.chunked) response.fields.emplace_back("Transfer-Encoding", "chunked");
  answer_options_.keep_alive = false;
  if (answer_options_.head_only) {
    enter(Mode::writing);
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
  if (clients_->unread->is_full()) clients_->unread->last_shortage = Turns::Clock::now();
  pump_events();
}

void Connection::send_event(std::string_view event, std::string_view data, std::string_view id) {
  if (mode_ != Mode::streaming) return;
  std::string text = event_text(event, data);
  if (!id.empty()) text.insert(0, "id: " + std::string(id) + "\n");
  if (events_.size() + text.size() > server_->options.stream_queue_bytes) {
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
  if (answer_options_.chunked) events_ += std::format("{:x}\r\n", text.size());
  events_ += text;
  if (answer_options_.chunked) events_ += "\r\n";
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
    std::string bytes = std::exchange(events_, {});
    count_unread();
    return write(std::move(bytes));
  }
  if (mode_ == Mode::ending) return std::exchange(answer_options_.chunked, false) ? write("0\r\n\r\n") : linger();
  arm(server_->options.heartbeat);
  if (!taken_) return;
  in_turn(Turns::building, [this] {
    if (const auto taken = writing_ ? nullptr : taken_) taken();
  });
}

void Connection::end_stream() {
  if (mode_ != Mode::streaming) return;
  enter(Mode::ending);
  pump_events();
}

}  // namespace hearsay::http
