#include "services/kv/newcomer.h"

#include <algorithm>
#include <utility>

#include "services/kv/repair.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

constexpr std::size_t kFellowsMax = 16;

}  // namespace

bool Newcomer::on_outcome(const Context& context, const component::Outcome& outcome, bool is_empty) {
  if (!began_) began_ = context.now.steady;
  const bool is_other = outcome.accepted() && context.members.contains(outcome.member) &&
                        !context.members.is_self(outcome.member) && table::is_up(outcome.verdict);
  if (!is_other || std::exchange(has_company_, true) || is_empty) return false;
  // A node that knew the others from the start has not just returned.
  if (outcome.claim->kind == table::Claim::Kind::known && outcome.claim->evidence.heard_from == Address{})
    return false;
  // The first node of a cluster has not returned, either; others join it later.
  if (context.config.contact.seeds.empty() && context.now.steady - *began_ > kSilenceMax) return false;
  // From the first ping or ack of a peer, this node learns that it can ask it.
  until_ = context.after(std::max<Duration>(kSilenceMax, 2 * context.config.swim.probe_interval));
  return true;
}

void Newcomer::on_answer(const Context& context) {
  if (is_behind()) until_ = context.after(kSilenceMax);
}

void Newcomer::on_equal(const Context& context, MemberId member, bool is_newcomer) {
  if (!is_behind()) return;
  // After a power failure, all members have just returned. If all of them have the same entries, there is nothing
  // later.
  if (is_newcomer && fellows_.size() < kFellowsMax) fellows_.insert(member);
  if (is_newcomer && fellows_.size() + 1 < context.members.up()) return;
  until_ = kNever;
  fellows_.clear();
}

}  // namespace hearsay::services::kv
