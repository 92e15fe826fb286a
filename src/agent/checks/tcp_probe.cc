#include "agent/checks/tcp_probe.h"

#include <optional>
#include <utility>

#include "agent/text.h"
#include "hearsay/address.h"
#include "http/client_stream.h"

namespace hearsay::agent {
namespace {

class TcpAttempt final : public Attempt {
 public:
  TcpAttempt(boost::asio::io_context& loop, const CheckDefinition& check)
      : loop_(loop), target_(check.target), timeout_(check.timeout) {}

  void start(Done done) override {
    const auto to = split_host_port(target_, 0);
    if (!to || to->host.empty() || to->port == 0)
      return done(because("this is no host with a port, such as 10.0.0.1:80"));
    const auto opened = [this, done] {
      stream_->close();
      done({Health::passing, text("success")});
    };
    stream_.emplace(loop_, http::Destination{to->host, to->port}, timeout_);
    stream_->open({opened, nullptr, [this, done](const Result<void>& how) { done(because(how.error().cause)); }});
  }

  Probed out_of_time() const override {
    return because((stream_ ? stream_->silence() : "no answer") + " within " + duration_text(timeout_));
  }

 private:
  std::string text(const std::string& result) const { return "TCP connect " + target_ + ": " + result; }
  Probed because(const std::string& fault) const { return {Health::critical, text(fault)}; }

  boost::asio::io_context& loop_;
  const std::string target_;
  const Duration timeout_;
  std::optional<http::ClientStream> stream_;
};

}  // namespace

std::unique_ptr<Attempt> make_tcp_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<TcpAttempt>(loop, check);
}

}  // namespace hearsay::agent
