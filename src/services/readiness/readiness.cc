#include "services/readiness/readiness.h"

#include <algorithm>
#include <utility>

#include "membership/component/ephemeral.h"

namespace hearsay::services {

namespace {

// How long to wait for a seed's answer, and then for a transfer from a member that runs hearsay.
constexpr Duration kFindPeerWithin = std::chrono::seconds(5);
constexpr Duration kRetryCopyFor = std::chrono::seconds(5);
// Not for ever, because members of the first release never answer a request for keys.
constexpr Duration kRetryInBackgroundFor = std::chrono::minutes(2);
constexpr Duration kBackgroundPause = std::chrono::seconds(2);
constexpr Duration kCopyStep = std::chrono::milliseconds(20);
constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(200);
// After a power cut no member is ready. Then the copies of this many are enough, but only after kRetryCopyFor: when
// hundreds join a few, most peers are new as well, and a complete copy needs some rounds to reach them.
constexpr std::size_t kPartialCopiesMin = 8;

// Gossip among new ephemeral members never brings the data.
bool may_rely_on_gossip(const component::Context& context) {
  const table::MemberTable& members = context.members;
  return !context.config.ephemeral || std::ranges::any_of(members.order(), [&](MemberId id) {
    return table::is_up(members.row(id).verdict) && !component::is_ephemeral(members, id);
  });
}

// A peer's table does not say who has just shut down, and after a scale-in those may be most of its members.
bool is_heard(const table::MemberTable& members, MemberId id) {
  return members.row(id).last_contact != Time{} && !members.has_said_farewell(id);
}

}  // namespace

void Readiness::on_command(Context& context, CommandId id, const AwaitReady& /*command*/) {
  if (stage_ != Stage::unasked && !is_awaited()) return done<AwaitReady>(context, id, {});
  commands_.push_back(id);
  if (stage_ != Stage::unasked) return;
  if (context.members.up() > 1) return enter(context, Stage::copying);
  enter(context, is_still_joining(context) ? Stage::seeking : Stage::founder);
}

CopyState Readiness::read(const ReadCopyState& /*question*/, Time /*now*/) const {
  switch (stage_) {
    case Stage::seeking:
    case Stage::alone:
      return CopyState::no_peer;
    case Stage::copying:
      return CopyState::running;
    case Stage::failing:
      return CopyState::failing;
    case Stage::unasked:
    case Stage::founder:
    case Stage::merging:
    case Stage::ready:
      break;
  }
  return CopyState::complete;
}

bool Readiness::read(const HasFirstCopy& /*question*/, Time now) const {
  return stage_ != Stage::merging && read(ReadCopyState{}, now) == CopyState::complete;
}

void Readiness::enter(Context& context, Stage stage) {
  stage_ = stage;
  since_ = context.now.steady;
  due_ = kNever;
  if (stage == Stage::seeking) due_ = context.after(kFindPeerWithin);
  if (stage == Stage::copying || is_in_background()) due_ = since_;
  if (is_awaited()) return;
  for (const CommandId command : std::exchange(commands_, {})) done<AwaitReady>(context, command, {});
}

void Readiness::on_outcome(Context& context, const component::Outcome& outcome) {
  // Anybody may gossip to this address before the join is answered, because a former member had it.
  const Evidence& evidence = outcome.claim->evidence;
  if (!introducer_.valid() && outcome.appeared && evidence.source != Evidence::Source::gossip)
    introducer_ = evidence.heard_from;
  if (context.members.up() == 1) return;
  if (stage_ == Stage::seeking || stage_ == Stage::alone) enter(context, Stage::copying);
  // Otherwise a new member could take this node's empty copy for that of the cluster.
  if (stage_ == Stage::founder && context.members.arrival().joined_at != kNever) enter(context, Stage::merging);
}

void Readiness::on_time(Context& context) {
  if (context.now.steady < due_) return;
  if (stage_ == Stage::seeking) return enter(context, Stage::alone);
  due_ = context.after(kCopyStep);
  continue_copy(context);
}

void Readiness::continue_copy(Context& context) {
  if (!may_give(context, peer_)) {
    has_failed_ = has_failed_ || (context.members.contains(peer_) && !context.members.row(peer_).is_plain);
    // A peer that is complete now may have been empty when one of the services last copied from it.
    if (picks_ > 0) registry_->forget_copies();
    peer_ = pick_peer(context);
    picked_at_ = context.now.steady;
  }
  if (!peer_.valid()) {
    // Peers that went down before they sent anything have not made this node complete.
    const bool has_lost_peer = partial_.empty() && (has_failed_ || context.members.up() == 1);
    if (!has_lost_peer && !awaits_older_members(context)) return on_all_asked(context);
    return on_no_copy(context);
  }
  switch (component::speaks_hearsay(context, peer_) ? registry_->copy_from(context, peer_) : probe_peer(context)) {
    case Copy::running:
      return;
    case Copy::complete:
      return enter(context, Stage::ready);
    case Copy::partial:
      // It has found its seed, and is the one to tell whether that is new, too. Two members cannot wait for each
      // other, because each only waits for one that found its seed later.
      if (peer_ == seeker_) return on_failed_copy(context);
      partial_.push_back(std::exchange(peer_, {}));
      if (partial_.size() < kPartialCopiesMin) return;
      due_ = context.after(kPauseAfterFailure);
      return on_no_copy(context);
    case Copy::refused:
      // What this node still refuses after some tries, it would not list later either.
      // The time counts for this peer, because the cluster's members may have become known only just now.
      if (context.now.steady - picked_at_ >= kRetryCopyFor) return enter(context, Stage::ready);
      due_ = context.after(kPauseAfterFailure);
      return;
    case Copy::lacks_seed:
      if (!component::has_restarted(context)) seeker_ = peer_;
      return on_failed_copy(context);
    case Copy::failed:
      return on_failed_copy(context);
  }
}

void Readiness::on_failed_copy(Context& context) {
  was_peer_silent_ = context.members.contains(peer_) && !is_heard(context.members, peer_);
  peer_ = {};
  has_failed_ = true;
  due_ = context.after(kPauseAfterFailure);
  on_no_copy(context);
}

// New members that have only found each other look like a new cluster. But one of them may still be trying the
// seed that leads to the old one.
void Readiness::on_all_asked(Context& context) {
  if (partial_.empty() || component::has_restarted(context) || is_in_background() ||
      context.now.steady - since_ >= kRetryCopyFor)
    return enter(context, Stage::ready);
  partial_.clear();
  due_ = context.after(kPauseAfterFailure);
}

// Serf agents must not be asked for a copy, and only a probe shows what a member runs. Waiting for its turn would
// favour other new members, because those are the first to ping this one.
Copy Readiness::probe_peer(const Context& context) {
  if (context.now.steady - picked_at_ >= context.config.swim.probe_interval) return Copy::failed;
  registry_->request_probe(peer_);
  return Copy::running;
}

// A cluster never consists only of new ephemeral members. So the data is with members that they have not reached.
bool Readiness::has_only_ephemeral_sources(const Context& context) const {
  return context.config.ephemeral && !partial_.empty() && std::ranges::all_of(partial_, [&](MemberId id) {
           return !context.members.contains(id) || component::is_ephemeral(context.members, id);
         });
}

bool Readiness::awaits_older_members(const Context& context) const {
  // However many new members have joined one that lacks its seed, they are no new cluster.
  const bool is_seed_sought = lacks_seed(context) || may_give(context, seeker_);
  return has_only_ephemeral_sources(context) || (!partial_.empty() && is_seed_sought);
}

void Readiness::on_no_copy(Context& context) {
  // These peers may be complete by the next try.
  if (awaits_older_members(context)) {
    partial_.clear();
    has_failed_ = true;
    due_ = context.after(kPauseAfterFailure);
  }
  const Duration spent = context.now.steady - since_;
  if (partial_.size() >= kPartialCopiesMin && spent >= kRetryCopyFor) return enter(context, Stage::ready);
  if (is_in_background()) {
    due_ = context.after(kBackgroundPause);
    if (spent >= kRetryInBackgroundFor && may_rely_on_gossip(context)) enter(context, Stage::ready);
    return;
  }
  if (spent < kRetryCopyFor) return;
  context.out.notify(
      {context.now, Warning{"no member has sent all keys, services and leaders since this one has started; "
                            "it answers with what it has, and continues to try"}});
  enter(context, Stage::failing);
}

bool Readiness::may_give(const Context& context, MemberId id) const {
  const table::MemberTable& members = context.members;
  if (!members.contains(id) || members.is_self(id)) return false;
  const table::Row& row = members.row(id);
  const bool may_run_hearsay = component::speaks_hearsay(context, id) || (!row.is_plain && !members.is_far(id));
  return table::is_up(row.verdict) && may_run_hearsay && !members.is_unreachable(id) &&
         !same_place(members.address(id), members.address(members.self())) &&  // a former owner of our address
         !std::ranges::contains(partial_, id);
}

MemberId Readiness::pick_peer(const Context& context) {
  const table::MemberTable& members = context.members;
  const auto is_source = [&](MemberId id, const table::Row&) { return may_give(context, id); };
  std::vector<Address> seeds{introducer_};  // seeds may be names, which only the driver resolves
  for (const std::string& seed : context.config.contact.seeds) {
    if (const auto address = parse_address(seed)) seeds.push_back(*address);
  }
  if (may_give(context, seeker_)) seeds.push_back(members.address(seeker_));
  const auto is_seed = [&](MemberId id, const table::Row&) {
    return may_give(context, id) &&
           std::ranges::any_of(seeds, [&](const Address& seed) { return same_ip(seed, members.address(id)); });
  };
  const auto is_heard_seed = [&](MemberId id, const table::Row& row) {
    return is_seed(id, row) && is_heard(members, id);
  };
  const auto is_heard_source = [&](MemberId id, const table::Row&) {
    return may_give(context, id) && is_heard(members, id);
  };
  std::vector<MemberId> picked;
  const auto pick_unless_found = [&](const auto& is_wanted) {
    if (picked.empty()) broadcast::pick_among(members.order(), members, rng_, 1, is_wanted, picked);
  };
  if (picks_ == 0) pick_unless_found(is_heard_seed);
  if (std::exchange(was_peer_silent_, false)) pick_unless_found(is_heard_source);
  // Where members come and go, most others are new themselves or have just gone. Seeds are machines that stay, so
  // they get every second try.
  if (picks_++ % 2 == 0) pick_unless_found(is_seed);
  if (picked.empty()) broadcast::pick_peers(members, rng_, 1, is_source, picked);
  // The first member of a zone has only far ones.
  pick_unless_found(is_source);
  return picked.empty() ? MemberId{} : picked.front();
}

void Readiness::hash(component::HashArchive& archive) {
  if (stage_ == Stage::unasked) return;
  archive(rng_, stage_, since_, due_, commands_, peer_, picked_at_, picks_, partial_, has_failed_, introducer_);
  if (seeker_.valid()) archive(seeker_);
  if (was_peer_silent_) archive(was_peer_silent_);
}

}  // namespace hearsay::services
