#include "agent/checks/http_probe.h"

#include <algorithm>
#include <boost/beast/http/status.hpp>
#include <chrono>
#include <optional>
#include <utility>

#include "agent/checks/line.h"
#include "agent/checks/url.h"
#include "agent/secrets.h"
#include "agent/text.h"
#include "base/base64.h"
#include "http/parser.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kBodyShownMax = 4096;
// The parser reserves memory for what the server announces, up to this.
constexpr std::size_t kBodyReadMax = std::size_t{1} << 20;
constexpr unsigned kRedirectsMax = 5;

std::string small(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

bool is_word(std::string_view text) {
  static constexpr std::string_view kMarks = "!#$%&'*+-.^_`|~";  // RFC 9110, section 5.6.2
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           kMarks.find(c) != std::string_view::npos;
  });
}

bool is_one_line(std::string_view text) {
  return std::ranges::none_of(
      text, [](char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == 0x7f; });
}

Health health_of_status(unsigned status) {
  if (status >= 200 && status < 300) return Health::passing;
  return status == 429 ? Health::warning : Health::critical;
}

bool is_redirect(unsigned status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

class HttpAttempt final : public Attempt {
 public:
  HttpAttempt(boost::asio::io_context& loop, const CheckDefinition& check)
      : loop_(loop), check_(check), until_(std::chrono::steady_clock::now() + check.timeout) {
    if (check_.method.empty()) check_.method = "GET";
  }

  void start(Done done) override {
    done_ = std::move(done);
    const auto url = parse_url(check_.target);
    if (!url)
      return finish(
          {Health::critical, "\"" + public_url(check_.target) + "\" is no URL, such as http://10.0.0.1/"});
    url_ = *url;
    if (!is_word(check_.method)) return finish(because("\"" + check_.method + "\" is no method"));
    for (const auto& [name, value] : check_.header) {
      if (!is_word(name) || !is_one_line(value)) return finish(because("\"" + name + "\" is no header field"));
    }
    ask();
  }

  Probed out_of_time() const override {
    if (parser_ && parser_->head_done() && !redirected()) return result();
    return because((line_ ? line_->silence() : "no answer") + " within " + duration_text(check_.timeout));
  }

 private:
  std::string text(const std::string& result) const {
    return "HTTP " + check_.method + " " + public_url(url_.text()) + ": " + result;
  }
  Probed because(const std::string& fault) const { return {Health::critical, text(fault)}; }

  Probed result() const {
    const unsigned status = parser_->head().status;
    const auto known = boost::beast::http::int_to_status(status);
    std::string line = std::to_string(status);
    if (known != boost::beast::http::status::unknown)
      line += " " + std::string(boost::beast::http::obsolete_reason(known));
    if (redirected()) line += ", the last of too many redirects";
    return {health_of_status(status), text(line) + (body_.empty() ? "" : "\n" + body_)};
  }

  void finish(Probed found) { std::exchange(done_, nullptr)(std::move(found)); }

  void ask() {
    parser_.emplace(kBodyReadMax, check_.method == "HEAD");
    input_.clear();
    body_.clear();
    LineTarget to{url_.host, url_.port};
    if (url_.tls) to.tls = LineTarget::Tls{check_.tls_verify, check_.tls_server_name, {}};
    line_.emplace(loop_, std::move(to), until_ - std::chrono::steady_clock::now());
    line_->open([this](const std::string& fault) {
      if (!fault.empty()) return finish(because(fault));
      line_->send(request());
      receive();
    });
  }

  std::string request() const {
    std::vector<std::pair<std::string, std::string>> fields = {{"Host", url_.authority()},
                                                               {"User-Agent", "hearsay"},
                                                               {"Accept", "text/plain, text/*, */*"},
                                                               {"Connection", "close"}};
    if (!url_.user.empty()) fields.emplace_back("Authorization", "Basic " + base::to_base64(as_bytes(url_.user)));
    if (!check_.body.empty() || check_.method == "POST" || check_.method == "PUT")
      fields.emplace_back("Content-Length", std::to_string(check_.body.size()));
    std::vector<std::pair<std::string, std::string>> own = check_.header;
    std::erase_if(own, [](const auto& field) {
      const std::string name = small(field.first);
      return name == "connection" || name == "content-length" || name == "transfer-encoding";
    });
    std::erase_if(fields, [&](const auto& ours) {
      return std::ranges::any_of(own, [&](const auto& field) { return small(field.first) == small(ours.first); });
    });
    fields.insert(fields.end(), own.begin(), own.end());
    std::string out = check_.method + " " + url_.target + " HTTP/1.1\r\n" + http::kOnBehalfField + ": check\r\n";
    // Agents up to 0.3.0 do not know that field, but refuse requests with this one.
    if (left_server_) out += "Sec-Fetch-Site: cross-site\r\n";
    for (const auto& [name, value] : fields) out += name + ": " + value + "\r\n";
    return out + "\r\n" + check_.body;
  }

  void receive() {
    line_->receive([this](std::string_view bytes, const std::string& fault) { on_received(bytes, fault); });
  }

  void on_received(std::string_view bytes, const std::string& fault) {
    input_ += bytes;
    Result<void> put = parser_->put(input_);
    // Interim answers, such as 103 Early Hints, come before the real one.
    while (put && parser_->done() && parser_->head().status < 200 && parser_->head().status != 101) {
      parser_.emplace(kBodyReadMax, check_.method == "HEAD");
      put = parser_->put(input_);
    }
    // Of an announced body that is too large, the parser takes nothing.
    const std::string more = put || !parser_->head_done() ? parser_->take_body() : input_;
    body_ += more.substr(0, kBodyShownMax - body_.size());
    const bool ended = bytes.empty() || !put || parser_->done() || body_.size() == kBodyShownMax;
    if (!parser_->head_done()) {
      if (!put) return finish(because(put.error().cause));
      if (!ended) return receive();
      return finish(because(fault.empty() ? "the connection was closed without an answer" : fault));
    }
    if (redirected() && redirects_ < kRedirectsMax) return redirect();
    if (!ended) return receive();
    finish(result());
  }

  // The answer leads elsewhere, and we go there.
  bool redirected() const {
    return check_.follow_redirects && is_redirect(parser_->head().status) && !location().empty();
  }
  std::string location() const {
    const http::Response head = parser_->head();
    const auto found = std::ranges::find(head.fields, "location", [](const auto& field) { return field.first; });
    return found == head.fields.end() ? "" : found->second;
  }

  void redirect() {
    const std::string there = location();
    const auto url = follow(url_, there);
    if (!url) return finish(because("redirects to \"" + public_url(there) + "\", which is no URL of HTTP"));
    const unsigned status = parser_->head().status;
    if (status != 307 && status != 308 && check_.method != "HEAD") {
      check_.method = "GET";
      check_.body.clear();
    }
    // What the check says to one server, such as a password, is not for another.
    if (!is_same_server(url_, *url)) {
      left_server_ = true;
      check_.header.clear();
      check_.body.clear();
    }
    if (url->host != url_.host) check_.tls_server_name.clear();
    url_ = *url;
    ++redirects_;
    ask();
  }

  boost::asio::io_context& loop_;
  CheckDefinition check_;  // redirects change it
  const std::chrono::steady_clock::time_point until_;
  Done done_;
  Url url_;
  unsigned redirects_ = 0;
  bool left_server_ = false;  // a redirect has led to another server
  std::optional<http::ResponseParser> parser_;
  std::string input_;
  std::string body_;  // its beginning
  std::optional<Line> line_;
};

}  // namespace

std::unique_ptr<Attempt> make_http_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<HttpAttempt>(loop, check);
}

}  // namespace hearsay::agent
