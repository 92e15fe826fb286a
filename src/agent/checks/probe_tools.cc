#include "agent/checks/probe_tools.h"

#include <openssl/ssl.h>

#include <boost/asio/post.hpp>
#include <boost/asio/ssl/context.hpp>
#include <utility>

namespace hearsay::agent {
namespace asio = boost::asio;

namespace {

constexpr std::chrono::hours kTrustAge{1};
// One more than needed, so that a program on a lost disk does not hold up the others.
constexpr std::size_t kStarterThreads = 2;

ProbeTools::Trust read_trust() {
  try {
    auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
    SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
    boost::system::error_code none_there;  // then no certificate is accepted, which says why
    context->set_default_verify_paths(none_there);
    return context;
  } catch (const boost::system::system_error&) {
    return nullptr;
  }
}

}  // namespace

ProbeTools::ProbeTools(asio::io_context& loop) : service(loop), loop_(loop) {
  resolver_.emplace(loop, true, true, counters_);
}

ProbeTools& ProbeTools::of(asio::io_context& loop) { return asio::use_service<ProbeTools>(loop); }

asio::thread_pool& ProbeTools::starter() {
  if (!starter_) starter_.emplace(kStarterThreads);
  return *starter_;
}

void ProbeTools::with_trust(std::function<void(Trust)> done) {
  if (trust_ && std::chrono::steady_clock::now() < trust_until_) return done(trust_);
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  asio::post(starter(), [this] {
    asio::post(loop_, [this, trust = read_trust()] {
      trust_ = trust;
      trust_until_ = std::chrono::steady_clock::now() + kTrustAge;
      for (const auto& next : std::exchange(waiting_, {})) next(trust_);
    });
  });
}

void ProbeTools::shutdown() {
  starter_.reset();
  resolver_.reset();
  waiting_.clear();
  trust_.reset();
}

}  // namespace hearsay::agent
