#include "http/client.h"

#include <fcntl.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/json/value.hpp>
#include <optional>

#include "base/ascii.h"
#include "hearsay/address.h"
#include "http/json.h"
#include "http/round_trip.h"

namespace hearsay::http {
namespace {

// A RoundTrip on a loop of its own, which runs only while the caller waits.
class BlockingRoundTrip {
 public:
  using Clock = std::chrono::steady_clock;

  BlockingRoundTrip(const Endpoint& endpoint, const Call& call, std::string_view request,
                    std::size_t body_bytes_max)
      : endpoint_(endpoint),
        timeout_(call.timeout),
        deadline_(Clock::now() + call.timeout),
        trip_(loop_, destination_of(endpoint), call.timeout, request, body_bytes_max) {
    trip_.start([this] { progressed_ = true; });
  }

  // Makes wait() return when `fd` becomes readable.
  void cancel_on(int fd) {
    const int flags = ::fcntl(fd, F_GETFL);
    cancel_.emplace(loop_, ::fcntl(fd, F_DUPFD_CLOEXEC, 0));
    cancel_->async_wait(boost::asio::posix::stream_descriptor::wait_read,
                        [this](const boost::system::error_code&) { cancelled_ = true; });
    ::fcntl(fd, F_SETFL, flags);  // Asio has made it non-blocking
  }

  // Waits until more of the response has arrived.
  Result<void> wait() {
    const auto work = boost::asio::make_work_guard(loop_);
    loop_.restart();
    while (!progressed_ && !cancelled_) {
      if (loop_.run_one_until(deadline_) == 0) return timeout_error();
    }
    progressed_ = false;
    const auto& outcome = trip_.outcome();
    if (!outcome || *outcome) return {};
    return with_context(outcome->error());
  }

  void extend(std::chrono::milliseconds by) { deadline_ = Clock::now() + by; }
  bool cancelled() const { return cancelled_; }
  bool done() const { return trip_.outcome().has_value() && !progressed_; }
  ResponseParser& response() { return trip_.response(); }

 private:
  using Stage = ClientStream::Stage;

  static Destination destination_of(const Endpoint& endpoint) {
    Destination to{endpoint.host, endpoint.port, endpoint.path};
    if (endpoint.tls) to.tls = TlsOptions{*endpoint.tls};
    return to;
  }
  std::string server() const { return "the " + endpoint_.who + " at " + to_string(endpoint_); }
  std::string nobody() const { return "no " + endpoint_.who + " answers at " + to_string(endpoint_) + ": "; }

  Failure<Error> timeout_error() const {
    const Stage stage = trip_.stream().stage();
    if (stage == Stage::resolving) return fail(Errc::timed_out, trip_.stream().silence(), "name an IP address");
    if (stage == Stage::connecting) return fail(Errc::timed_out, nobody() + "connecting took too long");
    if (stage == Stage::securing) return fail(Errc::timed_out, server() + " does not answer in TLS");
    return fail(Errc::timed_out, server() + " did not answer within " + std::to_string(timeout_.count()) + " ms",
                "look whether it is busy or stopped: `ps`, its log");
  }

  Failure<Error> with_context(const Error& error) const {
    const bool was_open = trip_.stream().stage() == Stage::open;
    std::string context;
    if (error.code == Errc::invalid_config && trip_.stream().stage() != Stage::resolving)
      context = "no secure connection to " + server() + ": ";
    if (error.code == Errc::unreachable)
      context = was_open ? "the connection to the " + endpoint_.who + " broke: " : nobody();
    return fail(error.code, context + error.cause, error.cure);
  }

  const Endpoint& endpoint_;
  const std::chrono::milliseconds timeout_;
  Clock::time_point deadline_;
  boost::asio::io_context loop_{1};
  RoundTrip trip_;
  std::optional<boost::asio::posix::stream_descriptor> cancel_;
  bool progressed_ = false;
  bool cancelled_ = false;
};

// Asio throws when it cannot make a loop, for example because the process has no descriptor left.
Failure<Error> no_loop(const boost::system::system_error& error) {
  return fail(Errc::io, "cannot make a socket: " + error.code().message());
}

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
  const bool v6 = endpoint.host.contains(':');
  return (v6 ? "[" + endpoint.host + "]" : endpoint.host) + ":" + std::to_string(endpoint.port);
}

std::string Client::encode(const Call& call, std::string_view accept) const {
  Fields fields = {{"Host", endpoint_.host.empty() ? "localhost" : host_field(endpoint_.host, endpoint_.port)},
                   {"Accept", std::string(accept)}};
  if (!token_.empty()) fields.emplace_back("Authorization", "Bearer " + token_);
  if (!call.body.empty()) fields.emplace_back("Content-Type", "application/json");
  fields.insert(fields.end(), call.fields.begin(), call.fields.end());
  return encode_request(call.method, call.target, fields, call.body);
}

Result<Response> Client::call(const Call& call) const try {
  BlockingRoundTrip trip(endpoint_, call, encode(call, "application/json"), call.answer_bytes_max);
  while (!trip.done()) {
    if (auto more = trip.wait(); !more) return Failure(more.error());
  }
  Response response = trip.response().head();
  response.body = trip.response().take_body();
  return response;
} catch (const boost::system::system_error& error) {
  return no_loop(error);
}

Result<void> Client::events(const Call& call, std::chrono::milliseconds silence_max, int cancel_fd,
                            const std::function<void()>& on_open, const std::function<bool(const Event&)>& on_event,
                            const std::function<void(const Response&)>& on_head) const try {
  BlockingRoundTrip trip(endpoint_, call, encode(call, "text/event-stream"), 0);
  if (cancel_fd >= 0) trip.cancel_on(cancel_fd);
  ResponseParser& parser = trip.response();
  EventReader reader;
  bool open = false;
  while (!trip.done()) {
    auto more = trip.wait();
    if (trip.cancelled()) return {};
    if (parser.head_done() && parser.head().status == 200 && (open || more)) {
      if (!open && on_head) on_head(parser.head());
      if (!open) on_open();
      open = true;
      reader.put(parser.take_body(), on_event);
      if (reader.stopped()) return {};
      trip.extend(silence_max);
    }
    if (!more && open && more.error().code == Errc::timed_out)
      return fail(Errc::timed_out, "the agent at " + to_string(endpoint_) + " has fallen silent");
    if (!more) return more;
  }
  if (open) return fail(Errc::unreachable, "the agent at " + to_string(endpoint_) + " ended the stream");
  Response response = parser.head();
  response.body = parser.take_body();
  return Failure(error_of(response));
} catch (const boost::system::system_error& error) {
  return no_loop(error);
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
