#include "agent/checks/tcp_probe.h"

#include <optional>
#include <utility>

#include "base/duration_text.h"
#include "hearsay/address.h"
#include "http/client_stream.h"

namespace hearsay::agent {
namespace {

class TcpAttempt final : public Attempt {
 public:
  TcpAttempt(boost::asio::io_context& loop, const CheckDefinition& check)
      : loop_(loop),
        target_(check.target),
        timeout_(check.timeout),
        server_(destination_of(check, check.target, "")) {}

  void start(Done done) override {
    if (!server_) return done(because("this is no host with a port, such as 10.0.0.1:80"));
    const auto opened = [this, done] {
      stream_->close();
      done({Health::passing, text("success")});
    };
    stream_.emplace(loop_, *server_, timeout_);
    stream_->open({opened, nullptr, [this, done](const Result<void>& how) { done(because(how.error().cause)); }});
  }

  Probed out_of_time() const override {
    return because((stream_ ? stream_->silence() : "no answer") + " within " + base::duration_text(timeout_));
  }

 private:
  std::string text(const std::string& result) const { return "TCP connect " + target_ + ": " + result; }
  Probed because(const std::string& error) const { return {Health::critical, text(error)}; }

  boost::asio::io_context& loop_;
  const std::string target_;
  const Duration timeout_;
  const std::optional<http::Destination> server_;
  std::optional<http::ClientStream> stream_;
};

}  // namespace

std::optional<http::Destination> destination_of(const CheckDefinition& check, std::string_view server,
                                                const char* protocol) {
  const auto place = split_host_port(server, 0);
  if (!place || place->host.empty() || place->port == 0) return std::nullopt;
  http::Destination destination{place->host, place->port};
  if (check.tls) {
    destination.tls = http::TlsOptions{.verify = check.tls_verify,
                                       .server_name = check.tls_server_name,
                                       .accepts_common_name = true,
                                       .protocol = protocol};
  }
  return destination;
}

std::unique_ptr<Attempt> make_tcp_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<TcpAttempt>(loop, check);
}

}  // namespace hearsay::agent
