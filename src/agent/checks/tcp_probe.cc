#include "agent/checks/tcp_probe.h"

#include <optional>
#include <utility>

#include "agent/checks/line.h"
#include "agent/text.h"
#include "hearsay/address.h"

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
    line_.emplace(loop_, LineTarget{to->host, to->port}, timeout_);
    line_->open([this, done = std::move(done)](const std::string& fault) {
      done(fault.empty() ? Probed{Health::passing, text("success")} : because(fault));
    });
  }

  Probed out_of_time() const override {
    return because((line_ ? line_->silence() : "no answer") + " within " + duration_text(timeout_));
  }

 private:
  std::string text(const std::string& result) const { return "TCP connect " + target_ + ": " + result; }
  Probed because(const std::string& fault) const { return {Health::critical, text(fault)}; }

  boost::asio::io_context& loop_;
  const std::string target_;
  const Duration timeout_;
  std::optional<Line> line_;
};

}  // namespace

std::unique_ptr<Attempt> make_tcp_attempt(boost::asio::io_context& loop, const CheckDefinition& check) {
  return std::make_unique<TcpAttempt>(loop, check);
}

}  // namespace hearsay::agent
