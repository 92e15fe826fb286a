#include "agent/checks/http_probe.h"

#include <algorithm>
#include <boost/beast/http/status.hpp>
#include <chrono>
#include <optional>
#include <utility>

#include "agent/checks/url.h"
#include "agent/config/secrets.h"
#include "base/ascii.h"
#include "base/base64.h"
#include "base/duration_text.h"
#include "http/round_trip.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kBodyShownMax = 4096;
constexpr unsigned kRedirectsMax = 50;  // as in curl

bool is_word(std::string_view text) {
  static constexpr std::string_view kMarks = "!#$%&'*+-.^_`|~";  // RFC 9110, section 5.6.2
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || kMarks.contains(c);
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
    if (trip_ && trip_->response().head_done()) return result();
    return because((trip_ ? trip_->stream().silence() : "no answer") + " within " +
                   base::duration_text(check_.timeout));
  }

 private:
  std::string text(const std::string& result) const {
    return "HTTP " + check_.method + " " + public_url(url_.text()) + ": " + result;
  }
  Probed because(const std::string& error) const { return {Health::critical, text(error)}; }

  Probed result() const {
    const unsigned status = trip_->response().head().status;
    const auto known = boost::beast::http::int_to_status(status);
    std::string line = std::to_string(status);
    if (known != boost::beast::http::status::unknown)
      line += " " + std::string(boost::beast::http::obsolete_reason(known));
    if (!location().empty()) line += ", the last of too many redirects";
    return {health_of_status(status), text(line) + (body_.empty() ? "" : "\n" + body_)};
  }

  void finish(Probed found) {
    if (trip_) trip_->stream().close();
    std::exchange(done_, nullptr)(std::move(found));
  }

  void ask() {
    http::Destination to{url_.host, url_.port};
    if (url_.tls)
      to.tls = http::TlsOptions{
          .verify = check_.tls_verify, .server_name = check_.tls_server_name, .accepts_common_name = true};
    trip_.emplace(loop_, std::move(to), until_ - std::chrono::steady_clock::now(),
                  http::encode_request(check_.method, url_.target, fields(), check_.body), 0);
    trip_->start([this] { on_progress(); });
  }

  http::Fields fields() const {
    http::Fields all = {{http::kOnBehalfField, "check"}};
    // Agents up to 0.3.0 do not know that field, but refuse requests with this one.
    if (left_server_) all.emplace_back("Sec-Fetch-Site", "cross-site");
    const auto add_default = [&](std::string_view name, std::string value) {
      const auto is_it = [&](const auto& field) { return base::lower_case(field.first) == base::lower_case(name); };
      if (std::ranges::none_of(check_.header, is_it)) all.emplace_back(name, std::move(value));
    };
    add_default("Host", url_.authority());
    add_default("Accept", "text/plain, text/*, */*");
    if (!url_.user.empty()) add_default("Authorization", "Basic " + base::to_base64(as_bytes(url_.credentials())));
    all.insert(all.end(), check_.header.begin(), check_.header.end());
    return all;
  }

  void on_progress() {
    const auto& outcome = trip_->outcome();
    if (!trip_->response().head_done()) {
      if (outcome) finish(because(outcome->error().cause));
      return;
    }
    if (const std::string there = location(); !there.empty() && redirects_ < kRedirectsMax) return redirect(there);
    body_ += trip_->response().take_body().substr(0, kBodyShownMax - body_.size());
    if (outcome || body_.size() == kBodyShownMax) finish(result());
  }

  // Where the answer redirects to; empty: it does not, or the check does not follow redirects.
  std::string location() const {
    const http::Response head = trip_->response().head();
    if (!check_.follow_redirects || head.status / 100 != 3) return {};
    const auto found = std::ranges::find(head.fields, "location", &http::Fields::value_type::first);
    return found == head.fields.end() ? "" : found->second;
  }

  void redirect(const std::string& there) {
    const auto url = follow(url_, there);
    if (!url) return finish(because("redirects to \"" + public_url(there) + "\", which is no URL of HTTP"));
    if (const unsigned status = trip_->response().head().status; status >= 301 && status <= 303) {
      if (check_.method != "HEAD") check_.method = "GET";
      check_.body.clear();
    }
    // What the check says to one server, such as a password, is not for another.
    if (!is_same_server(url_, *url)) {
      left_server_ = true;
      check_.header.clear();
      check_.body.clear();
    }
    if (base::lower_case(url->host) != base::lower_case(url_.host)) check_.tls_server_name.clear();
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
  std::string body_;          // its beginning
  std::optional<http::RoundTrip> trip_;
};

}  // namespace

std::unique_ptr<Attempt> make_http_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<HttpAttempt>(loop, check);
}

}  // namespace hearsay::agent
