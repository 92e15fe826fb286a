#include "agent/checks/probe.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <utility>

#include "agent/checks/attempt.h"
#include "agent/checks/command_probe.h"
#include "agent/checks/grpc_probe.h"
#include "agent/checks/h2ping_probe.h"
#include "agent/checks/http_probe.h"
#include "agent/checks/tcp_probe.h"
#include "agent/checks/udp_probe.h"
#include "agent/config/secrets.h"
#include "base/check.h"
#include "base/shorten.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace asio = boost::asio;

namespace {

constexpr std::size_t kShownBytesMax = 4096;

// Valid UTF-8 of a limited length, so that it fits into JSON.
std::string shown(std::string_view output) {
  const std::string text = disk::clean_text(output.substr(0, kShownBytesMax));
  return std::string(base::whole_characters(text, kShownBytesMax));
}

std::unique_ptr<Attempt> make_attempt(asio::io_context& loop, const CheckDefinition& check) {
  using Kind = CheckDefinition::Kind;
  switch (check.kind) {
    case Kind::http:
      return make_http_attempt(loop, check);
    case Kind::tcp:
      return make_tcp_attempt(loop, check);
    case Kind::udp:
      return make_udp_attempt(loop, check);
    case Kind::command:
      return make_command_attempt(loop, check);
    case Kind::grpc:
      return make_grpc_attempt(loop, check);
    case Kind::h2ping:
      return make_h2ping_attempt(loop, check);
    case Kind::none:
    case Kind::ttl:
    case Kind::alias:
    case Kind::member_alias:
      break;
  }
  return nullptr;
}

// Its deadline keeps it alive until it has a result.
class ProbeRun : public std::enable_shared_from_this<ProbeRun> {
 public:
  ProbeRun(asio::io_context& loop, const CheckDefinition& check, Attempt::Done done)
      : loop_(loop),
        deadline_(loop),
        secrets_(secrets_of(check)),
        attempt_(make_attempt(loop, check)),
        done_(std::move(done)) {
    CHECK(attempt_ != nullptr);
    // A program gets a moment to end by itself.
    within_ = check.timeout + (check.kind == CheckDefinition::Kind::command ? kCommandMercy : Duration{});
  }

  void start() {
    if (!done_) return;
    deadline_.expires_after(within_);
    deadline_.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
      if (!cancelled && self->done_) self->finish(self->attempt_->out_of_time());
    });
    attempt_->start([weak = weak_from_this()](Probed found) {
      if (const auto self = weak.lock()) self->finish(std::move(found));
    });
  }

  void stop() {
    done_ = nullptr;
    deadline_.cancel();
    // Later, because it may be the caller.
    if (attempt_) asio::post(loop_, [attempt = std::shared_ptr<Attempt>(std::move(attempt_))] {});
  }

 private:
  void finish(Probed found) {
    if (!done_) return;
    const Attempt::Done done = std::exchange(done_, nullptr);
    stop();
    found.output = shown(secrets_.hide(found.output));
    done(std::move(found));
  }

  asio::io_context& loop_;
  asio::steady_timer deadline_;
  const Secrets secrets_;
  std::unique_ptr<Attempt> attempt_;
  Attempt::Done done_;  // null: it has ended
  Duration within_{};
};

}  // namespace

std::function<void()> probe(asio::io_context& loop, const CheckDefinition& check,
                            std::function<void(Probed)> done) {
  const auto run = std::make_shared<ProbeRun>(loop, check, std::move(done));
  asio::post(loop, [run] { run->start(); });
  return [weak = std::weak_ptr(run)] {
    if (const auto self = weak.lock()) self->stop();
  };
}

}  // namespace hearsay::agent
