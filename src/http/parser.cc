#include "http/parser.h"
#include "base/ascii.h"

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace hearsay::http {
namespace {

namespace beast = boost::beast::http;

std::string as_string(boost::beast::string_view text) { return {text.data(), text.size()}; }

// Removes from `input` what the parser has read. A parser that is not eager stops after the head.
template <class Parser>
boost::system::error_code feed(Parser& parser, std::string& input) {
  boost::system::error_code error;
  std::size_t used = 0;
  while (!parser.is_done() && used < input.size()) {
    const std::size_t step = parser.put(boost::asio::buffer(input.data() + used, input.size() - used), error);
    used += step;
    if (error || step == 0 || (!parser.eager() && parser.is_header_done())) break;
  }
  input.erase(0, used);
  if (error == beast::error::need_more) error = {};
  return error;
}

// Finds a header field that continues on the next line (obsolete since RFC 7230). Other implementations may take
// that line for another field.
bool has_folded_line(std::string_view input) {
  const std::string_view head = input.substr(0, input.find("\r\n\r\n"));
  return head.find("\r\n ") != std::string_view::npos || head.find("\r\n\t") != std::string_view::npos;
}

ParseFault fault_of(const boost::system::error_code& error, const ParserLimits& limits) {
  if (error == beast::error::header_limit) {
    return {431, "header_too_large",
            "the request's header is over " + std::to_string(limits.header_bytes_max) + " bytes",
            "send fewer or shorter header fields"};
  }
  if (error == beast::error::body_limit) {
    return {413, "body_too_large", "the request's body is over " + std::to_string(limits.body_bytes_max) + " bytes",
            "send less in one request"};
  }
  if (error == beast::error::bad_version) {
    return {505, "bad_version", "the request is not HTTP/1.0 or HTTP/1.1", "speak HTTP/1.1"};
  }
  return {400, "bad_request", "the request is not valid HTTP: " + error.message(), "speak HTTP/1.1"};
}

}  // namespace

struct RequestParser::Impl {
  explicit Impl(const ParserLimits& the_limits) : limits(the_limits) {
    parser.header_limit(static_cast<std::uint32_t>(limits.header_bytes_max));
    parser.body_limit(boost::none);  // set when the head is complete
  }
  Request head() const;
  // Stores the fields, and checks what Beast does not check.
  std::optional<ParseFault> take_head();
  void take_target();

  ParserLimits limits;  // of this request
  beast::request_parser<beast::string_body> parser;
  bool started = false;
  bool was_told = false;  // take_expectation() has answered
  std::string target;
  Fields fields;  // only of the head; Beast adds those that follow a chunked body to its own
};

RequestParser::RequestParser(const ParserLimits& limits, LargerBody larger_body)
    : limits_(limits), larger_body_(std::move(larger_body)), impl_(std::make_unique<Impl>(limits_)) {}

RequestParser::~RequestParser() = default;

std::optional<ParseFault> RequestParser::Impl::take_head() {
  // Beast assumes that a request with an unknown transfer coding has no body. A proxy in front of us may read it
  // differently.
  const auto& head = parser.get();
  const auto codings = head.equal_range(beast::field::transfer_encoding);
  if (codings.first != codings.second) {
    if (head.version() == 10) {
      return ParseFault{400, "bad_request", "HTTP/1.0 has no Transfer-Encoding", "speak HTTP/1.1"};
    }
    if (std::next(codings.first) != codings.second ||
        base::lower_case(as_string(codings.first->value())) != "chunked") {
      return ParseFault{501, "unknown_coding", "the only transfer coding known here is chunked",
                        "send the body chunked or with a Content-Length"};
    }
  }
  if (const auto expected = as_string(head[beast::field::expect]);
      !expected.empty() && base::lower_case(expected) != "100-continue") {
    return ParseFault{417, "expectation_failed", "this server fulfils no such expectation",
                      "send the request without an Expect field"};
  }
  for (const auto& field : head)
    fields.emplace_back(base::lower_case(as_string(field.name_string())), as_string(field.value()));
  take_target();
  parser.eager(true);
  return std::nullopt;
}

void RequestParser::Impl::take_target() {
  static constexpr std::string_view kScheme = "http://";
  target = as_string(parser.get().target());
  if (base::lower_case(std::string_view(target).substr(0, kScheme.size())) != kScheme) return;
  const std::size_t end = std::min(target.find_first_of("/?#", kScheme.size()), target.size());
  const std::string host = target.substr(kScheme.size(), end - kScheme.size());
  target.erase(0, end);
  if (!target.starts_with('/')) target.insert(0, 1, '/');
  // Even then, HTTP/1.1 requires exactly one Host field; refuse_foreign() checks that.
  bool has_host = false;
  for (auto& [name, value] : fields) {
    if (name != "host") continue;
    value = host;
    has_host = true;
  }
  if (!has_host && parser.get().version() == 10) fields.emplace_back("host", host);
}

Request RequestParser::Impl::head() const {
  const auto& message = parser.get();
  Request request;
  request.method = as_string(message.method_string());
  request.target = target;
  request.fields = fields;
  request.http_1_0 = message.version() == 10;
  request.keep_alive = message.keep_alive();
  return request;
}

std::optional<ParseFault> RequestParser::put(std::string& input) {
  if (!input.empty()) impl_->started = true;
  auto& parser = impl_->parser;
  if (!parser.is_header_done()) {
    if (has_folded_line(input)) {
      return ParseFault{400, "bad_request", "a header field is folded over several lines", "write it in one line"};
    }
    if (const auto error = feed(parser, input)) return fault_of(error, limits_);
    if (parser.is_header_done()) {
      if (auto fault = impl_->take_head()) return fault;
      const std::uint64_t bytes = parser.content_length().value_or(0);
      std::size_t& most = impl_->limits.body_bytes_max;
      if ((parser.chunked() || bytes > most) && larger_body_) most = std::max(most, larger_body_(impl_->head()));
      if (bytes > most) return fault_of(beast::error::body_limit, impl_->limits);
      parser.body_limit(most);  // for chunked bodies
    }
  }
  if (parser.is_header_done()) {
    if (const auto error = feed(parser, input)) return fault_of(error, impl_->limits);
  }
  // Beast leaves incomplete heads and chunk headers in `input`, so their size is limited here.
  if (!parser.is_done() && input.size() > limits_.header_bytes_max) {
    return fault_of(beast::error::header_limit, limits_);
  }
  return std::nullopt;
}

bool RequestParser::done() const { return impl_->parser.is_done(); }
bool RequestParser::started() const { return impl_->started; }

bool RequestParser::take_expectation() {
  const auto& parser = impl_->parser;
  if (impl_->was_told || !parser.is_header_done() || parser.is_done()) return false;
  impl_->was_told = true;
  return parser.get().version() == 11 &&
         base::lower_case(as_string(parser.get()[beast::field::expect])) == "100-continue";
}

Request RequestParser::take() {
  Request request = impl_->head();
  request.body = std::move(impl_->parser.get().body());
  impl_ = std::make_unique<Impl>(limits_);
  return request;
}

struct ResponseParser::Impl {
  beast::response_parser<beast::string_body> parser;
};

ResponseParser::ResponseParser(std::size_t body_bytes_max, bool answers_head) : impl_(std::make_unique<Impl>()) {
  impl_->parser.eager(true);
  impl_->parser.skip(answers_head);
  impl_->parser.header_limit(64u << 10);
  if (body_bytes_max == 0) {
    impl_->parser.body_limit(boost::none);
  } else {
    impl_->parser.body_limit(body_bytes_max);
  }
}

ResponseParser::~ResponseParser() = default;

Result<void> ResponseParser::put(std::string& input) {
  const auto error = feed(impl_->parser, input);
  if (error) return fail(Errc::refused, "the answer is not valid HTTP: " + error.message());
  if (input.size() > (64u << 10)) return fail(Errc::refused, "the answer is not valid HTTP: its head never ends");
  return {};
}

Result<void> ResponseParser::put_end() {
  boost::system::error_code error;
  const bool began = impl_->parser.got_some();
  if (began) impl_->parser.put_eof(error);
  if (began && !error) return {};
  return fail(Errc::refused, "the connection was closed before the answer was complete",
              "the agent may have ended: look at its log");
}

bool ResponseParser::head_done() const { return impl_->parser.is_header_done(); }
bool ResponseParser::done() const { return impl_->parser.is_done(); }

Response ResponseParser::head() const {
  Response response;
  const auto& message = impl_->parser.get();
  response.status = message.result_int();
  response.type = as_string(message[beast::field::content_type]);
  for (const auto& field : message) {
    response.fields.emplace_back(base::lower_case(as_string(field.name_string())), as_string(field.value()));
  }
  return response;
}

std::string ResponseParser::take_body() {
  std::string out;
  out.swap(impl_->parser.get().body());
  return out;
}

}  // namespace hearsay::http
