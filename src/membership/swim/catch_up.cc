#include "membership/swim/catch_up.h"

#include <algorithm>
#include <bit>

namespace hearsay::swim {

using component::Context;
using component::Origin;

namespace {
// After a join, tables are exchanged until kCaughtUp exchanges in a row bring nothing new, but at most
// kCatchUpsMax times. The pause between two is one to two times kCatchUpLeast, and longer in large clusters.
constexpr unsigned kCaughtUp = 2;
constexpr unsigned kCatchUpsMax = 16;
constexpr Duration kCatchUpLeast = std::chrono::milliseconds(500);
constexpr Duration kNewFor = std::chrono::seconds(10);
constexpr Duration kHurryPause = std::chrono::seconds(1);
}  // namespace

Duration push_pull_period(Duration interval, std::uint32_t nodes) {
  constexpr std::uint32_t kUnscaled = 32;
  if (nodes <= kUnscaled) return interval;
  // ceil(log2 n) is the width of n - 1.
  const auto ceiling = static_cast<int>(std::bit_width(nodes - 1));
  return interval * (ceiling - 5 + 1);
}

void CatchUp::hurry(const Context& context) {
  exchange_ = std::min(exchange_, std::max(context.now.steady, asked_ + kHurryPause));
}

// Each would be checked by a ping and passed on, by every one of a thousand newcomers.
bool CatchUp::leaves_to_seed(const Context& context, std::string_view member) {
  return awaits_seed() && !context.members.find(member).valid() && ++unknown_heard_ > kCrowd;
}

bool CatchUp::meet_crowd(const Context& context, const Origin& origin, const wire::PushPull& table, TableRole role,
                         bool asked) {
  if (origin.stream == asking_seed_) asking_seed_ = {};
  const auto& members = context.members;
  const bool is_first =
      role == TableRole::join_answer ? members.up() <= 1 : role == TableRole::answer && members.size() == 1;
  if (is_first) {
    seed_ = origin.from;
    unknown_heard_ = 0;
  } else {
    // A join of another peer may connect two clusters, and then its members are news to all.
    const bool is_our_cluster = role == TableRole::request || asked || same_place(origin.from, seed_);
    if (!is_our_cluster || context.now.steady >= new_until_ || table.nodes.size() < members.size() + kCrowd)
      return false;
  }
  new_until_ = context.after(kNewFor);
  if (ask_seed_ == kNever) ask_seed_ = context.after(kCatchUpLeast + rng_.within(kCatchUpLeast));
  return true;
}

void CatchUp::plan_exchange(const Context& context, bool news) {
  nothing_new_ = news ? 0 : nothing_new_ + 1;
  if (nothing_new_ >= kCaughtUp || ++exchanges_ > kCatchUpsMax) return;
  exchange_ = context.after(push_pull_period(kCatchUpLeast + rng_.within(kCatchUpLeast), context.members.up()));
}

void CatchUp::on_exchanged(const Context& context, TableRole role, bool news) {
  if (role != TableRole::request) answered_ = true;
  // Others know less than the seed, so they are asked after it.
  if (role == TableRole::join_answer || awaits_seed()) {
    nothing_new_ = 0;
    exchanges_ = awaits_seed() ? 1 : 0;
    if (!awaits_seed()) plan_exchange(context, true);
  } else if (role == TableRole::answer && exchanges_ > 0 && exchange_ == kNever && nothing_new_ < kCaughtUp) {
    plan_exchange(context, news);
  }
}

void CatchUp::on_stream_end(const Context& context, StreamId stream) {
  if (stream != asking_seed_) return;
  asking_seed_ = {};
  plan_exchange(context, true);
}

std::optional<Address> CatchUp::take_due_seed(Time now) {
  if (now < ask_seed_) return std::nullopt;
  ask_seed_ = kNever;
  return asking_seed_.value == 0 ? std::optional(seed_) : std::nullopt;
}

bool CatchUp::take_due_exchange(Time now) {
  if (now < exchange_) return false;
  exchange_ = kNever;
  return true;
}

}  // namespace hearsay::swim
