#include "membership/swim/view_repair.h"

#include <algorithm>
#include <map>

#include "base/hash.h"
#include "membership/component/end_message.h"

namespace hearsay::swim {

using component::Context;
using component::Outcome;
using table::Verdict;

namespace {

// Answers to view pulls per second, so that no peer can keep us busy.
constexpr unsigned kAnswersMax = 32;

std::uint32_t hash_of(std::string_view name) {
  base::Hasher hash;
  hash.add(name);
  return static_cast<std::uint32_t>(hash.value());
}

// At the same incarnation, the higher rank wins.
std::uint8_t rank_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::alive:
      return 0;
    case Verdict::suspect:
      return 1;
    case Verdict::dead:
    case Verdict::left:
      return 2;
  }
  return 0;
}

}  // namespace

Duration repair_window(const SwimConfig& config) {
  return std::max<Duration>(config.probe_interval * 10, std::chrono::seconds(10));
}

ViewRepair::ViewRepair(base::Rng rng) : run_id_(static_cast<std::uint32_t>(rng.next())) {}

ByteView ViewRepair::extension(const table::MemberTable& members) {
  const auto view_hash = members.view_hash();
  if (!extension_.empty() && view_hash == encoded_hash_) return extension_;
  encoded_hash_ = view_hash;
  wire::Extension mine;
  mine.features = wire::kTellsEvidence | wire::kKeepsState | wire::kAnswersQueries | wire::kReadsShortProbes |
                  wire::kReadsAnnouncements;
  mine.run_id = run_id_;
  mine.view_hash = view_hash;
  extension_.clear();
  base::ByteWriter out(extension_);
  wire::encode(out, mine);
  return extension_;
}

void ViewRepair::on_outcome(Context& context, const Outcome& outcome) {
  if (!outcome.accepted() || outcome.claim->is_from_last_run() || !context.members.contains(outcome.member)) return;
  if (std::holds_alternative<table::IntentClaim>(outcome.claim->body) || outcome.claim->unheard) return;
  recent_.push_back({context.now.steady, outcome.member});
  doubted_at_ = {};
  forget_old(context);
}

void ViewRepair::forget_old(const Context& context) {
  const Duration kept = 2 * repair_window(context.config.swim);
  while (recent_.size() > kRecentMax || (!recent_.empty() && context.now.steady - recent_.front().at > kept))
    recent_.pop_front();
}

const std::vector<MemberId>& ViewRepair::changed(const Context& context, Duration window) {
  changed_.clear();
  for (auto change = recent_.rbegin(); change != recent_.rend() && changed_.size() < wire::kViewEntriesMax;
       ++change) {
    if (context.now.steady - change->at > window) break;
    if (!context.members.contains(change->member)) continue;
    if (!std::ranges::contains(changed_, change->member)) changed_.push_back(change->member);
  }
  return changed_;
}

ViewRepair::Next ViewRepair::on_extension(Context& context, MemberId sender, const wire::Extension& theirs) {
  context.members.heard_extension(sender, (theirs.features & wire::kTellsEvidence) != 0,
                                  (theirs.features & wire::kKeepsState) != 0,
                                  (theirs.features & wire::kAnswersQueries) != 0);
  if (theirs.view_hash == context.members.view_hash()) {
    doubted_at_ = {};
    forget_old(context);
    return Next::nothing;
  }
  if (!table::is_up(context.members.self_row().verdict)) return Next::nothing;
  // News takes a moment to spread, so ask at most twice in a probe interval.
  if (asked_at_ != Time{} && context.now.steady - asked_at_ < context.config.swim.probe_interval / 2)
    return Next::nothing;
  asked_at_ = context.now.steady;
  return ask(context, sender);
}

ViewRepair::Next ViewRepair::ask(Context& context, MemberId peer) {
  const Duration window = repair_window(context.config.swim);
  wire::ViewPull pull;
  pull.sender = context.members.name(context.members.self());
  for (const MemberId id : changed(context, 2 * window)) {
    const auto& row = context.members.row(id);
    pull.entries.push_back({hash_of(context.members.name(id)), Incarnation{row.incarnation}, rank_of(row.verdict)});
  }
  // A cut list means a storm of news, such as a mass join. The answer would repeat much that we know, while gossip
  // and the joiners' own exchanges are still at work. What those missed is repaired soon after the storm, before
  // its changes have left the list.
  const bool cut = pull.entries.size() >= wire::kViewEntriesMax;
  const Duration calm = cut ? 2 * context.config.swim.probe_interval : window;
  const bool quiet = recent_.empty() || context.now.steady - recent_.back().at > calm;
  // Even without recent changes, we may only be the last to hear of one. So we first ask for the news, and
  // exchange tables if the difference lasts.
  if (quiet && doubted_at_ == Time{}) doubted_at_ = context.now.steady;
  const bool lasts = cut || context.now.steady - doubted_at_ >= context.config.swim.probe_interval;
  const bool exchange = quiet && lasts && (exchanged_at_ == Time{} || context.now.steady - exchanged_at_ > window);
  if (cut && !exchange) return Next::nothing;
  context.counters.add(Count::view_pulls);
  if (exchange) {
    exchanged_at_ = context.now.steady;
    return Next::exchange_tables;
  }
  context.out.send_bare(component::peer_of(context.members, peer), pull);
  return Next::nothing;
}

void ViewRepair::on_message(Context& context, MemberId sender, const wire::ViewPull& pull) {
  if (context.now.steady - answers_since_ >= std::chrono::seconds(1)) {
    answers_since_ = context.now.steady;
    answers_ = 0;
  }
  if (++answers_ > kAnswersMax) {
    context.counters.add(Count::dropped_output_limit);
    return;
  }
  std::map<std::uint32_t, wire::ViewPull::Entry> known;
  for (const auto& entry : pull.entries) known[entry.name_hash] = entry;
  std::size_t told = 0;
  for (const MemberId id : changed(context, repair_window(context.config.swim))) {
    const auto& row = context.members.row(id);
    const auto theirs = known.find(hash_of(context.members.name(id)));
    if (theirs != known.end()) {
      const auto& entry = theirs->second;
      const bool newer = row.incarnation > entry.incarnation.value ||
                         (row.incarnation == entry.incarnation.value && rank_of(row.verdict) > entry.verdict);
      if (!newer) continue;
    }
    if (++told > kRepairsMax) break;
    tell(context, sender, id);
  }
  context.counters.add(Count::repairs, std::min(told, kRepairsMax));
}

void ViewRepair::tell(Context& context, MemberId peer, MemberId subject) {
  const auto& row = context.members.row(subject);
  const std::string_view name = context.members.name(subject);
  const std::string_view self = context.members.name(context.members.self());
  const component::Peer to = component::peer_of(context.members, peer);
  const Incarnation incarnation{row.incarnation};
  switch (row.verdict) {
    case Verdict::alive:
      if (context.members.is_unreachable(subject)) break;  // it may be long gone, and forgotten by the peer
      context.out.send_bare(to, wire::Alive{incarnation, name, context.members.addr(subject), row.port,
                                            context.members.meta(subject), row.versions});
      break;
    case Verdict::suspect: {
      // Names the first accuser, so that repeating an accusation does not confirm it.
      const auto accusers = context.members.accusers(subject);
      context.out.send_bare(to, wire::Suspect{incarnation, name, accusers.empty() ? self : accusers.front()});
      break;
    }
    case Verdict::dead:
      context.out.send_bare(to, wire::Dead{incarnation, name, self});
      break;
    case Verdict::left:
      context.out.send_bare(to, component::end_message(context.members, {name, incarnation, name}));
      break;
  }
}

}  // namespace hearsay::swim
