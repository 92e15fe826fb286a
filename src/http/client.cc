#include "http/client.h"

#include <netdb.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/json/value.hpp>
#include <cerrno>
#include <cstring>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>

#include "base/ascii.h"
#include "hearsay/address.h"
#include "http/json.h"
#include "http/parser.h"
#include "runtime/net/socket.h"

namespace hearsay::http {
namespace {

using Clock = std::chrono::steady_clock;

enum class Ready { yes, no, cancelled };

// Waits until the descriptor is ready, the deadline passed, or `cancel_fd` (-1: none) became readable.
Ready wait(int fd, short events, Clock::time_point deadline, int cancel_fd) {
  for (;;) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()).count();
    if (left <= 0) return Ready::no;
    pollfd fds[2] = {{fd, events, 0}, {cancel_fd, POLLIN, 0}};
    const int ready = ::poll(fds, 2, static_cast<int>(std::min<long long>(left, 1'000'000)));
    if (ready < 0 && errno != EINTR) return Ready::no;
    if (ready <= 0) continue;
    if (fds[1].revents != 0) return Ready::cancelled;
    if (fds[0].revents != 0) return Ready::yes;
  }
}

Failure<Error> unreachable(const Endpoint& endpoint, std::string_view why) {
  return fail(Errc::unreachable,
              "no " + endpoint.who + " answers at " + to_string(endpoint) + ": " + std::string(why));
}

Result<net::Fd> connect_one(const Endpoint& endpoint, int family, const sockaddr* address, socklen_t bytes,
                            Clock::time_point deadline, int cancel_fd) {
  net::Fd socket(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket.get() < 0) return fail(Errc::io, std::string("cannot make a socket: ") + std::strerror(errno));
  if (::connect(socket.get(), address, bytes) == 0) return socket;
  if (errno != EINPROGRESS) return unreachable(endpoint, std::strerror(errno));
  switch (wait(socket.get(), POLLOUT, deadline, cancel_fd)) {
    case Ready::no:
      return fail(Errc::timed_out,
                  "no " + endpoint.who + " answers at " + to_string(endpoint) + ": connecting took too long");
    case Ready::cancelled:
      return fail(Errc::timed_out, "interrupted");
    case Ready::yes:
      break;
  }
  int error = 0;
  socklen_t length = sizeof error;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &length);
  if (error != 0) return unreachable(endpoint, std::strerror(error));
  return socket;
}

// The result of looking up a host name.
struct Answer {
  Answer() = default;
  Answer(const Answer&) = delete;
  Answer& operator=(const Answer&) = delete;
  ~Answer() {
    if (list != nullptr) ::freeaddrinfo(list);
  }
  void ask(const Endpoint& endpoint, int flags) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = flags;
    code = ::getaddrinfo(endpoint.host.c_str(), std::to_string(endpoint.port).c_str(), &hints, &list);
  }

  int code = 0;
  addrinfo* list = nullptr;
  net::Fd there{::eventfd(0, EFD_CLOEXEC)};  // becomes readable when the lookup is done
};

// getaddrinfo() has no timeout. So it runs in a thread, which is left alone if it takes too long.
Result<std::shared_ptr<const addrinfo>> look_up(const Endpoint& endpoint, Clock::time_point deadline,
                                                int cancel_fd) {
  const auto answer = std::make_shared<Answer>();
  answer->ask(endpoint, AI_NUMERICHOST);
  if (answer->code != 0) {
    try {
      std::thread([answer, endpoint] {
        answer->ask(endpoint, 0);
        const std::uint64_t one = 1;
        [[maybe_unused]] const ssize_t told = ::write(answer->there.get(), &one, sizeof one);
      }).detach();
    } catch (const std::system_error& error) {
      return fail(Errc::io, std::string("no thread to look up ") + endpoint.host + ": " + error.what());
    }
    if (wait(answer->there.get(), POLLIN, deadline, cancel_fd) != Ready::yes)
      return fail(Errc::timed_out, "no name server answers for " + endpoint.host, "name an IP address");
    std::uint64_t count = 0;
    [[maybe_unused]] const ssize_t heard = ::read(answer->there.get(), &count, sizeof count);
  }
  if (answer->code != 0) return unreachable(endpoint, ::gai_strerror(answer->code));
  return std::shared_ptr<const addrinfo>(answer, answer->list);
}

Result<net::Fd> connect(const Endpoint& endpoint, Clock::time_point deadline, int cancel_fd) {
  if (endpoint.host.empty()) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (endpoint.path.size() >= sizeof address.sun_path) {
      return fail(Errc::invalid_argument, "the path of the Unix socket is too long: " + endpoint.path);
    }
    std::memcpy(address.sun_path, endpoint.path.c_str(), endpoint.path.size() + 1);
    return connect_one(endpoint, AF_UNIX, reinterpret_cast<const sockaddr*>(&address), sizeof address, deadline,
                       cancel_fd);
  }
  const auto found = look_up(endpoint, deadline, cancel_fd);
  if (!found) return Failure(found.error());
  Result<net::Fd> last = unreachable(endpoint, "the name has no address");
  for (const addrinfo* it = found->get(); it != nullptr; it = it->ai_next) {
    last = connect_one(endpoint, it->ai_family, it->ai_addr, it->ai_addrlen, deadline, cancel_fd);
    if (last) break;
  }
  return last;
}

// A connection to a server, with or without TLS.
class Line {
 public:
  static Result<Line> open(const Endpoint& endpoint, Clock::time_point deadline, int cancel_fd) {
    std::optional<TlsClient> tls;
    if (endpoint.tls) {
      auto begun = TlsClient::begin(*endpoint.tls, endpoint.host);
      if (!begun) return Failure(begun.error());
      tls = *std::move(begun);
    }
    auto socket = connect(endpoint, deadline, cancel_fd);
    if (!socket) return Failure(socket.error());
    Line line(endpoint, *std::move(socket), std::move(tls), cancel_fd);
    for (std::string none; line.tls_;) {
      if (auto sent = line.send_bytes(line.tls_->take_output(), deadline); !sent) return Failure(sent.error());
      if (line.tls_->is_open()) return line;
      if (line.wait(deadline) != Ready::yes) return line.silent();
      const auto more = line.receive(none);
      if (!more) return Failure(more.error());
      if (!*more) return line.because(line.tls_->explain_end());
    }
    return line;
  }

  // Waits until there is something to receive.
  Ready wait(Clock::time_point deadline) const { return http::wait(socket_.get(), POLLIN, deadline, cancel_fd_); }

  Result<void> send(std::string_view bytes, Clock::time_point deadline) {
    if (!tls_) return send_bytes(bytes, deadline);
    tls_->write(bytes);
    return send_bytes(tls_->take_output(), deadline);
  }

  // Reads once and appends what came. Returns false when the server has closed the connection.
  Result<bool> receive(std::string& input) {
    char chunk[16384];
    const ssize_t got = ::recv(socket_.get(), chunk, sizeof chunk, 0);
    const bool broken = got < 0 && errno != EAGAIN && errno != EINTR;
    // When a server refuses our certificate, its reason may be lost with the connection.
    if (tls_ && !heard_ && (broken || (got == 0 && tls_->is_open()))) return because(tls_->explain_end());
    if (broken)
      return fail(Errc::unreachable, "the connection to the " + endpoint_->who + " broke: " + std::strerror(errno));
    if (got <= 0) return got != 0;
    const std::string_view bytes(chunk, static_cast<std::size_t>(got));
    if (!tls_) {
      input += bytes;
      return true;
    }
    const auto put = tls_->put(bytes);
    if (!put) {
      static_cast<void>(send_bytes(tls_->take_output(), Clock::now() + kFarewell));
      return because(put.error());
    }
    const std::string text = tls_->take_text();
    heard_ = heard_ || !text.empty();
    input += text;
    return true;
  }

 private:
  // How long we wait to tell the server why we end the connection.
  static constexpr std::chrono::milliseconds kFarewell{100};

  Line(const Endpoint& endpoint, net::Fd socket, std::optional<TlsClient> tls, int cancel_fd)
      : endpoint_(&endpoint), socket_(std::move(socket)), tls_(std::move(tls)), cancel_fd_(cancel_fd) {}

  Failure<Error> because(const Error& error) const {
    return fail(
        error.code,
        "no secure connection to the " + endpoint_->who + " at " + to_string(*endpoint_) + ": " + error.cause,
        error.cure);
  }
  Failure<Error> silent() const {
    return fail(Errc::timed_out,
                "the " + endpoint_->who + " at " + to_string(*endpoint_) + " does not answer in TLS");
  }

  Result<void> send_bytes(std::string_view bytes, Clock::time_point deadline) const {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent > 0) {
        bytes.remove_prefix(static_cast<std::size_t>(sent));
        continue;
      }
      if (errno == EINTR) continue;
      // The server may have answered, and closed the connection before it read everything. Its answer still counts.
      if (errno == EPIPE || errno == ECONNRESET) return {};
      if (errno != EAGAIN) return fail(Errc::io, std::string("cannot send: ") + std::strerror(errno));
      if (http::wait(socket_.get(), POLLOUT, deadline, cancel_fd_) != Ready::yes) {
        return fail(Errc::timed_out, "the " + endpoint_->who + " does not take the request");
      }
    }
    return {};
  }

  const Endpoint* endpoint_;
  net::Fd socket_;
  std::optional<TlsClient> tls_;  // none: plaintext
  int cancel_fd_;
  bool heard_ = false;  // the server has sent data through TLS
};

}  // namespace

bool is_https(std::string_view text) { return base::lower_case(text).starts_with("https://"); }

Result<Endpoint> parse_endpoint(std::string_view text, std::uint16_t default_port, const TlsFiles& tls) {
  static constexpr std::string_view kUnix = "unix:";
  Endpoint endpoint;
  if (is_https(text)) endpoint.tls = tls;
  if (endpoint.tls || base::lower_case(text).starts_with("http://")) {
    text.remove_prefix(text.find("//") + 2);
    if (text.ends_with('/')) text.remove_suffix(1);
  }
  if (text.substr(0, kUnix.size()) == kUnix) {
    endpoint.path = text.substr(kUnix.size());
    if (endpoint.path.empty())
      return fail(Errc::invalid_argument, "unix: is followed by no path", "write unix:/run/hearsay.sock");
    return endpoint;
  }
  auto split = split_host_port(text, default_port);
  if (!split) return Failure(split.error());
  if (split->host.empty()) split->host = "127.0.0.1";
  endpoint.host = std::move(split->host);
  endpoint.port = split->port;
  return endpoint;
}

std::string to_string(const Endpoint& endpoint) {
  if (endpoint.host.empty()) return "unix:" + endpoint.path;
  const bool v6 = endpoint.host.find(':') != std::string::npos;
  return (v6 ? "[" + endpoint.host + "]" : endpoint.host) + ":" + std::to_string(endpoint.port);
}

std::string Client::encode(const Call& call, std::string_view accept) const {
  const bool v6 = endpoint_.host.find(':') != std::string::npos;
  // An IPv6 zone (fe80::1%eth0) is valid only on this machine (RFC 6874).
  const std::string bare = endpoint_.host.substr(0, endpoint_.host.find('%'));
  std::string host = endpoint_.host.empty() ? "localhost" : v6 ? "[" + bare + "]" : bare;
  if (!endpoint_.host.empty()) host += ":" + std::to_string(endpoint_.port);
  std::string bytes = call.method + " " + call.target + " HTTP/1.1\r\nHost: " + host + "\r\nAccept: ";
  bytes += accept;
  bytes += "\r\nUser-Agent: hearsay\r\nConnection: close\r\n";
  if (!token_.empty()) bytes += "Authorization: Bearer " + token_ + "\r\n";
  for (const auto& [name, value] : call.fields) bytes += name + ": " + value + "\r\n";
  if (!call.body.empty()) bytes += "Content-Type: application/json\r\n";
  if (!call.body.empty() || call.method != "GET")
    bytes += "Content-Length: " + std::to_string(call.body.size()) + "\r\n";
  return bytes + "\r\n" + call.body;
}

Result<Response> Client::call(const Call& call) const {
  const auto deadline = Clock::now() + call.timeout;
  auto line = Line::open(endpoint_, deadline, -1);
  if (!line) return Failure(line.error());
  if (auto sent = line->send(encode(call, "application/json"), deadline); !sent) return Failure(sent.error());
  ResponseParser parser(call.answer_bytes_max, call.method == "HEAD");
  std::string input;
  std::string body;
  while (!parser.done()) {
    if (line->wait(deadline) != Ready::yes) {
      return fail(Errc::timed_out,
                  "the " + endpoint_.who + " at " + to_string(endpoint_) + " did not answer within " +
                      std::to_string(call.timeout.count()) + " ms",
                  "look whether it is busy or stopped: `ps`, its log");
    }
    const auto more = line->receive(input);
    if (!more) return Failure(more.error());
    if (auto put = *more ? parser.put(input) : parser.put_end(); !put) return Failure(put.error());
    body += parser.take_body();
  }
  Response response = parser.head();
  response.body = std::move(body);
  return response;
}

Result<void> Client::events(const Call& call, std::chrono::milliseconds silence_max, int cancel_fd,
                            const std::function<void()>& on_open,
                            const std::function<bool(const Event&)>& on_event) const {
  auto deadline = Clock::now() + call.timeout;
  auto line = Line::open(endpoint_, deadline, cancel_fd);
  if (!line) return Failure(line.error());
  if (auto sent = line->send(encode(call, "text/event-stream"), deadline); !sent) return Failure(sent.error());
  ResponseParser parser(0);
  EventReader reader;
  std::string input;
  std::string refusal;
  bool open = false;
  while (!parser.done()) {
    const Ready ready = line->wait(deadline);
    if (ready == Ready::cancelled) return {};
    if (ready == Ready::no)
      return fail(Errc::timed_out, "the agent at " + to_string(endpoint_) + " has fallen silent");
    const auto more = line->receive(input);
    if (!more) return Failure(more.error());
    if (auto put = *more ? parser.put(input) : parser.put_end(); !put) return Failure(put.error());
    if (!parser.head_done()) continue;
    deadline = Clock::now() + silence_max;
    if (parser.head().status != 200) {
      refusal += parser.take_body();
      continue;
    }
    if (!open) on_open();
    open = true;
    reader.put(parser.take_body(), on_event);
    if (reader.stopped()) return {};
  }
  if (open) return fail(Errc::unreachable, "the agent at " + to_string(endpoint_) + " ended the stream");
  Response response = parser.head();
  response.body = std::move(refusal);
  return Failure(error_of(response));
}

void EventReader::put(std::string_view bytes, const std::function<bool(const Client::Event&)>& on_event) {
  static constexpr std::size_t kLineBytesMax = 2u << 20;
  rest_ += bytes;
  std::size_t begin = 0;
  for (std::size_t end = rest_.find('\n'); end != std::string::npos && !stopped_; end = rest_.find('\n', begin)) {
    std::string_view line(rest_.data() + begin, end - begin);
    if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
    on_line(line, on_event);
    begin = end + 1;
  }
  rest_.erase(0, begin);
  if (rest_.size() > kLineBytesMax) rest_.clear();
}

void EventReader::on_line(std::string_view line, const std::function<bool(const Client::Event&)>& on_event) {
  if (line.empty()) {
    if (!event_.data.empty()) stopped_ = !on_event(event_);
    event_ = {};
    return;
  }
  const std::size_t colon = line.find(':');
  if (colon == 0) return;
  const std::string_view name = line.substr(0, colon);
  std::string_view value = colon == std::string_view::npos ? std::string_view() : line.substr(colon + 1);
  if (!value.empty() && value.front() == ' ') value.remove_prefix(1);
  if (name == "event") event_.name = value;
  if (name == "data") {
    if (!event_.data.empty()) event_.data += "\n";
    event_.data += value;
  }
}

Error error_of(const Response& response) {
  Error error{Errc::refused,
              "the agent answered " + std::to_string(response.status) + " " + reason_of(response.status),
              {}};
  const auto parsed = parse_json(response.body);
  if (!parsed || !parsed->is_object()) return error;
  const auto* inner = parsed->get_object().if_contains("error");
  if (inner == nullptr || !inner->is_object()) return error;
  const auto text = [&](const char* key) -> std::string {
    const auto* value = inner->get_object().if_contains(key);
    if (value == nullptr || !value->is_string()) return {};
    const auto& string = value->get_string();
    return {string.data(), string.size()};
  };
  if (auto cause = text("cause"); !cause.empty()) error.cause = std::move(cause);
  error.cure = text("cure");
  const std::string code = text("code");
  for (const Errc known :
       {Errc::invalid_argument, Errc::invalid_config, Errc::too_large, Errc::not_found, Errc::wrong_state,
        Errc::outdated, Errc::unreachable, Errc::refused, Errc::timed_out, Errc::io, Errc::defunct}) {
    if (code == name_of(known)) error.code = known;
  }
  return error;
}

}  // namespace hearsay::http
