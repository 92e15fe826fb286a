#include "http/parser.h"
#include "base/ascii.h"

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <charconv>
#include <utility>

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
  return head.contains("\r\n ") || head.contains("\r\n\t");
}

ParseError to_parse_error(const boost::system::error_code& error, const ParserLimits& limits) {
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
  std::optional<ParseError> take_head();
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

std::optional<ParseError> RequestParser::Impl::take_head() {
  // Beast assumes that a request with an unknown transfer coding has no body. A proxy in front of us may read it
  // differently.
  const auto& head = parser.get();
  const auto codings = head.equal_range(beast::field::transfer_encoding);
  if (codings.first != codings.second) {
    if (head.version() == 10) {
      return ParseError{400, "bad_request", "HTTP/1.0 has no Transfer-Encoding", "speak HTTP/1.1"};
    }
    if (std::next(codings.first) != codings.second ||
        base::lower_case(as_string(codings.first->value())) != "chunked") {
      return ParseError{501, "unknown_coding", "the only transfer coding known here is chunked",
                        "send the body chunked or with a Content-Length"};
    }
  }
  if (const auto expected = as_string(head[beast::field::expect]);
      !expected.empty() && base::lower_case(expected) != "100-continue") {
    return ParseError{417, "expectation_failed", "this server fulfils no such expectation",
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

std::optional<ParseError> RequestParser::put(std::string& input) {
  if (!input.empty()) impl_->started = true;
  auto& parser = impl_->parser;
  if (!parser.is_header_done()) {
    if (has_folded_line(input)) {
      return ParseError{400, "bad_request", "a header field is folded over several lines", "write it in one line"};
    }
    if (const auto error = feed(parser, input)) return to_parse_error(error, limits_);
    if (parser.is_header_done()) {
      if (auto error = impl_->take_head()) return error;
      const std::uint64_t bytes = parser.content_length().value_or(0);
      std::size_t& most = impl_->limits.body_bytes_max;
      if ((parser.chunked() || bytes > most) && larger_body_) most = std::max(most, larger_body_(impl_->head()));
      if (bytes > most) return to_parse_error(beast::error::body_limit, impl_->limits);
      parser.body_limit(most);  // for chunked bodies
    }
  }
  if (parser.is_header_done()) {
    if (const auto error = feed(parser, input)) return to_parse_error(error, impl_->limits);
  }
  // Beast leaves incomplete heads and chunk headers in `input`, so their size is limited here.
  if (!parser.is_done() && input.size() > limits_.header_bytes_max) {
    return to_parse_error(beast::error::header_limit, limits_);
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

// Beast refuses heads that curl and Go accept, so it reads only chunked bodies here.
struct ResponseParser::Impl {
  // A body that grows step by step is copied each time, into pages that the kernel must clear first.
  static constexpr std::size_t kReservedBytesMax = std::size_t{4} << 20;

  static constexpr std::size_t kHeadBytesMax = 10u << 20;  // as in Go; interim responses count
  static constexpr std::size_t kKeptBytesMax = 64u << 10;  // of one line, and of all ordinary fields

  static Failure<Error> invalid(const std::string& why) {
    return fail(Errc::refused, "the answer is not valid HTTP: " + why);
  }
  static std::string_view trimmed(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r"), text.size()));
    return text.substr(0, text.find_last_not_of(" \t\r") + 1);
  }
  Result<void> put_head(std::string& input);
  Result<void> on_status_line();
  void on_field_line();
  Result<void> on_head_end();
  Result<void> put_body(std::string& input);

  std::size_t body_bytes_max = 0;
  bool answers_head = false;
  std::string line;
  std::size_t head_bytes = 0;
  std::size_t kept_bytes = 0;
  bool keeps_field = false;  // the one that a folded line continues
  unsigned status = 0;       // 0: the status line comes next
  Fields fields;
  bool head_done = false;
  bool done = false;
  std::optional<std::uint64_t> length;  // none: the body is chunked, or ends with the connection
  std::unique_ptr<beast::response_parser<beast::string_body>> chunks;
  std::uint64_t body_bytes = 0;
  std::string body;
};

Result<void> ResponseParser::Impl::put_head(std::string& input) {
  std::string_view rest = input;
  while (!head_done && !rest.empty()) {
    const std::size_t end = rest.find('\n');
    const std::size_t used = end == std::string_view::npos ? rest.size() : end + 1;
    line += rest.substr(0, std::min(end, kKeptBytesMax - line.size()));
    rest.remove_prefix(used);
    head_bytes += used;
    if (head_bytes > kHeadBytesMax) return invalid("its head is over 10 MiB");
    if (status == 0 && !std::string_view("http/").starts_with(base::lower_case(line.substr(0, 5))))
      return invalid("it does not begin with a status line");
    if (end == std::string_view::npos) break;
    if (status == 0 || line.empty() || line == "\r") {
      if (auto read = status == 0 ? on_status_line() : on_head_end(); !read) return read;
    } else {
      on_field_line();
    }
    std::string().swap(line);
  }
  input.erase(0, input.size() - rest.size());
  return {};
}

Result<void> ResponseParser::Impl::on_status_line() {
  const std::string_view rest = trimmed(std::string_view(line).substr(std::min(line.find(' '), line.size())));
  std::from_chars(rest.data(), rest.data() + rest.size(), status);
  if (status >= 100 && status <= 999) return {};
  status = 0;
  return invalid("its first line has no status");
}

void ResponseParser::Impl::on_field_line() {
  const std::size_t colon = line.find(':');
  const bool is_folded = line.front() == ' ' || line.front() == '\t';
  const std::string name = base::lower_case(trimmed(std::string_view(line).substr(0, colon)));
  const bool is_needed = name == "location" || name == "content-length" || name == "transfer-encoding";
  const bool fits = kept_bytes + line.size() < (is_needed ? 2 : 1) * kKeptBytesMax;
  keeps_field = fits && (is_folded ? keeps_field : colon != std::string::npos);
  if (!keeps_field) return;
  kept_bytes += line.size() + sizeof(Fields::value_type);
  if (!is_folded) fields.emplace_back(name, "");
  std::string& value = fields.back().second;
  if (!value.empty()) value += ' ';
  value += trimmed(std::string_view(line).substr(is_folded ? 0 : colon + 1));
}

Result<void> ResponseParser::Impl::on_head_end() {
  if (status < 200 && status != 101) {  // an interim response, such as 103 Early Hints
    status = 0;
    fields.clear();
    kept_bytes = 0;
    keeps_field = false;
    return {};
  }
  bool is_chunked = false;
  std::string_view digits;
  for (const auto& [name, value] : fields) {
    if (name == "transfer-encoding") is_chunked = base::lower_case(value).ends_with("chunked");
    if (name == "content-length") digits = std::string_view(value).substr(value.starts_with('+') ? 1 : 0);
  }
  if (!is_chunked && !digits.empty() &&
      std::from_chars(digits.data(), digits.data() + digits.size(), length.emplace(UINT64_MAX)).ptr ==
          digits.data())
    return invalid("its Content-Length is not a number");
  head_done = true;
  if (answers_head || status == 101 || status == 204 || status == 304) {
    length = 0;
  } else if (is_chunked) {
    chunks = std::make_unique<beast::response_parser<beast::string_body>>();
    chunks->eager(true);
    chunks->body_limit(boost::none);
    std::string head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    feed(*chunks, head);
  } else if (length && *length <= std::min(body_bytes_max, kReservedBytesMax)) {
    body.reserve(*length);
  }
  return {};
}

Result<void> ResponseParser::Impl::put_body(std::string& input) {
  const std::size_t before = body.size();
  boost::system::error_code error;
  if (chunks) {
    error = feed(*chunks, input);
    body += std::exchange(chunks->get().body(), {});
  } else {
    const auto used =
        static_cast<std::size_t>(std::min<std::uint64_t>(input.size(), length.value_or(UINT64_MAX) - body_bytes));
    body.append(input, 0, used);
    input.erase(0, used);
  }
  body_bytes += body.size() - before;
  if (error) return invalid(error.message());
  if (body_bytes_max != 0 && length.value_or(body_bytes) > body_bytes_max)
    return fail(Errc::refused, "the answer is over " + std::to_string(body_bytes_max) + " bytes");
  done = chunks ? chunks->is_done() : length == body_bytes;
  if (!done && input.size() > kKeptBytesMax) return invalid("the head of a chunk never ends");
  return {};
}

ResponseParser::ResponseParser(std::size_t body_bytes_max, bool answers_head) : impl_(std::make_unique<Impl>()) {
  impl_->body_bytes_max = body_bytes_max;
  impl_->answers_head = answers_head;
}

ResponseParser::~ResponseParser() = default;

Result<void> ResponseParser::put(std::string& input) {
  if (auto put = impl_->put_head(input); !put || !impl_->head_done || impl_->done) return put;
  return impl_->put_body(input);
}

Result<void> ResponseParser::put_end() {
  if (impl_->head_done && !impl_->chunks && !impl_->length) impl_->done = true;
  if (impl_->done) return {};
  if (impl_->status >= 200) impl_->head_done = true;
  return fail(Errc::refused,
              impl_->head_bytes == 0 ? "the connection was closed without an answer"
                                     : "the connection was closed before the answer was complete",
              "the agent may have ended: look at its log");
}

bool ResponseParser::head_done() const { return impl_->head_done; }
bool ResponseParser::done() const { return impl_->done; }

Response ResponseParser::head() const {
  Response response{impl_->status, "", "", impl_->fields};
  const auto type = std::ranges::find(response.fields, "content-type", &Fields::value_type::first);
  if (type != response.fields.end()) response.type = type->second;
  return response;
}

std::string ResponseParser::take_body() { return std::exchange(impl_->body, {}); }

}  // namespace hearsay::http
