#include "services/readiness/readiness.h"

#include <algorithm>
#include <utility>

namespace hearsay::services {

namespace {

// How long to wait for a seed's answer, and then for a probe that finds a member which runs hearsay.
constexpr Duration kFindPeerWithin = std::chrono::seconds(5);
constexpr Duration kRetryCopyFor = std::chrono::seconds(5);
constexpr Duration kCopyStep = std::chrono::milliseconds(20);
constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(200);
// After a power cut no member is ready. Then the copies of this many are enough.
constexpr std::size_t kPartialCopiesMax = 8;

}  // namespace

void Readiness::on_command(Context& context, CommandId id, const AwaitReady& /*command*/) {
  if (stage_ == Stage::alone || stage_ == Stage::ready) return done<AwaitReady>(context, id, {});
  commands_.push_back(id);
  if (stage_ != Stage::unasked) return;
  if (context.members.up() > 1) return enter(context, Stage::copying);
  enter(context, is_still_joining(context) ? Stage::seeking : Stage::ready);
}

void Readiness::enter(Context& context, Stage stage) {
  stage_ = stage;
  since_ = context.now.steady;
  due_ = stage == Stage::seeking ? context.after(kFindPeerWithin) : stage == Stage::copying ? since_ : kNever;
  if (due_ != kNever) return;
  for (const CommandId command : std::exchange(commands_, {})) done<AwaitReady>(context, command, {});
}

void Readiness::on_outcome(Context& context, const component::Outcome& /*outcome*/) {
  if ((stage_ == Stage::seeking || stage_ == Stage::alone) && context.members.up() > 1)
    enter(context, Stage::copying);
}

void Readiness::on_time(Context& context) {
  if (context.now.steady < due_) return;
  if (stage_ == Stage::seeking) return enter(context, Stage::alone);
  due_ = context.after(kCopyStep);
  continue_copy(context);
}

void Readiness::continue_copy(Context& context) {
  const Duration spent = context.now.steady - since_;
  if (!context.members.contains(peer_)) peer_ = pick_peer(context);
  if (!peer_.valid()) {
    if (!has_unprobed_member(context)) return enter(context, Stage::ready);
    if (spent >= kFindPeerWithin) give_up(context);
    return;
  }
  switch (registry_->copy_from(context, peer_)) {
    case Copy::running:
      return;
    case Copy::complete:
      return enter(context, Stage::ready);
    case Copy::partial:
      partial_.push_back(std::exchange(peer_, {}));
      if (partial_.size() >= kPartialCopiesMax) enter(context, Stage::ready);
      return;
    case Copy::failed:
      peer_ = {};
      due_ = context.after(kPauseAfterFailure);
      if (spent >= kRetryCopyFor) give_up(context);
      return;
  }
}

void Readiness::give_up(Context& context) {
  context.out.notify(
      {context.now, Warning{"no member has sent all keys, services and leaders since this one has started; "
                            "it answers with what it has, and gets the rest by gossip"}});
  enter(context, Stage::ready);
}

MemberId Readiness::pick_peer(const Context& context) {
  const table::MemberTable& members = context.members;
  const auto may_give = [&](MemberId id, const table::Row& row) {
    return table::is_up(row.verdict) && component::speaks_hearsay(context, id) && !members.is_unreachable(id) &&
           std::ranges::find(partial_, id) == partial_.end();
  };
  std::vector<MemberId> picked;
  broadcast::pick_peers(members, rng_, 1, may_give, picked);
  // The first member of a zone has only far ones.
  if (picked.empty()) broadcast::pick_among(members.order(), members, rng_, 1, may_give, picked);
  return picked.empty() ? MemberId{} : picked.front();
}

void Readiness::hash(component::HashArchive& archive) {
  if (stage_ != Stage::unasked) archive(rng_, stage_, since_, due_, commands_, peer_, partial_);
}

}  // namespace hearsay::services
