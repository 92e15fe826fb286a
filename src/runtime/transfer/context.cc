#include "runtime/transfer/context.h"

#include <algorithm>
#include <boost/asio/post.hpp>

namespace hearsay::transfer {
namespace {

constexpr int kTurnsPerWake = 16;
constexpr Duration kSendSlack = std::chrono::milliseconds(20);
// With a low rate the parts are smaller, so that each peer gets something before it gives up.
constexpr std::uint64_t kPartsPerSecondMin = 64;

}  // namespace

void Sender::add(Turn turn) {
  turns_.push_back(std::move(turn));
  if (!std::exchange(runs_, true)) asio::post(timer_.get_executor(), [this] { run(); });
}

void Sender::run() {
  const Time now = clock_.now().steady;
  const std::uint64_t most =
      limit_.rate() == 0 ? wire::kFileDataBytesMax
                         : std::min<std::uint64_t>(limit_.rate() / kPartsPerSecondMin, wire::kFileDataBytesMax);
  for (int i = 0; i < kTurnsPerWake && !turns_.empty() && limit_.allows(now); ++i) {
    const Turn turn = std::move(turns_.front());
    turns_.pop_front();
    limit_.take(now, turn(static_cast<std::uint32_t>(most)), kSendSlack);
  }
  runs_ = !turns_.empty();
  if (!runs_) return;
  if (limit_.allows(now)) return asio::post(timer_.get_executor(), [this] { run(); });
  timer_.expires_after(limit_.free_at() - now);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) run();
  });
}

}  // namespace hearsay::transfer
