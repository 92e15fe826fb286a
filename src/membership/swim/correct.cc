#include "membership/swim/correct.h"

#include <algorithm>

#include "membership/component/subject.h"

namespace hearsay::swim {

using component::Context;
using component::Outcome;

namespace {
// At most this many accused members wait to be asked for their tables. Other nodes ask the rest.
constexpr std::size_t kUnheardMax = 256;
// Members asked for their tables in one probe interval.
constexpr std::size_t kAskedAtOnce = 4;
}  // namespace

void Correct::on_outcome(Context& context, const Outcome& outcome) {
  if (component::is_overtaken(context, outcome)) return;
  if (context.members.is_self(outcome.member)) return ask_about_us(context, outcome);
  if (context.members.is_far(outcome.member)) return;  // its own zone corrects it
  if (outcome.absurd) return expect_hearing(context, outcome.member);
  if (outcome.kind == Outcome::Kind::stale && !table::is_up(outcome.verdict)) return tell(context, outcome);
  // We accuse it because a peer's table does. Tables list members as dead long after they have returned.
  const auto* suspect = std::get_if<table::SuspectClaim>(&outcome.claim->body);
  const bool by_us = outcome.claim->evidence.source == Evidence::Source::push_pull && suspect != nullptr;
  if (by_us && (outcome.accepted() || outcome.kind == Outcome::Kind::confirmed))
    expect_refutation(context, outcome.member);
}

// Somebody accuses us at an incarnation too far above ours to refute at once. If that is not a lie, our peers
// believe it too, and their tables say so.
void Correct::ask_about_us(Context& context, const Outcome& outcome) {
  const auto accused = table::incarnation_in(*outcome.claim);
  const bool unanswered = accused && accused->value > context.members.self_row().incarnation;
  if (unanswered) push_pull_->hurry(context);
}

void Correct::tell(Context& context, const Outcome& outcome) {
  const auto* alive = std::get_if<table::AliveClaim>(&outcome.claim->body);
  if (alive == nullptr || context.members.is_self(outcome.member)) return;
  const auto& row = context.members.row(outcome.member);
  const Duration interval = context.config.swim.probe_interval;
  // Just after a death, alive messages from before it are still on their way.
  if (context.now.steady - row.verdict_since < interval) return;
  const bool told = std::ranges::any_of(told_, [&](const SentCorrection& entry) {
    return entry.member == outcome.member && context.now.steady - entry.at < interval;
  });
  // All slots were used in this interval. The member is told after its next alive message.
  if (told || (told_[next_].member.valid() && context.now.steady - told_[next_].at < interval)) return;
  told_[next_] = {outcome.member, context.now.steady};
  next_ = (next_ + 1) % told_.size();
  context.out.send_bare({Address::from_ip(alive->addr, alive->port)},
                        wire::Suspect{Incarnation{row.incarnation}, context.members.name(outcome.member),
                                      context.members.name(context.members.self())});
  expect_refutation(context, outcome.member);
}

void Correct::on_probe(Context& context, const component::ProbeReport& report) {
  if (!report.direct() || !context.members.contains(report.member)) return;
  // The ping carried the accusation.
  if (context.members.row(report.member).verdict == table::Verdict::suspect)
    expect_refutation(context, report.member);
}

void Correct::expect_refutation(Context& context, MemberId member) {
  if (!context.members.row(member).speaks_hearsay) expect_hearing(context, member);
}

void Correct::expect_hearing(Context& context, MemberId member) {
  const Incarnation held{context.members.row(member).incarnation};
  if (unheard_.size() >= kUnheardMax || std::ranges::contains(unheard_, member, &Unheard::member)) return;
  unheard_.push_back({member, held});
  if (hearing_ == kNever) hearing_ = context.after(context.config.swim.probe_interval);
}

void Correct::on_time(Context& context) {
  std::erase_if(unheard_, [&](const Unheard& unheard) {
    if (!context.members.contains(unheard.member)) return true;
    const auto& row = context.members.row(unheard.member);
    const bool spoke = row.verdict == table::Verdict::alive && row.incarnation > unheard.held.value;
    return spoke || row.verdict == table::Verdict::left;
  });
  // Nodes ask in different orders, so together they soon reach every member. One refutation is gossiped to all.
  rng_.shuffle(std::span<Unheard>(unheard_));
  const bool up = table::is_up(context.members.self_row().verdict);
  for (std::size_t asked = 0; asked < kAskedAtOnce && !unheard_.empty(); ++asked) {
    if (up) push_pull_->exchange_with(context, unheard_.back().member);
    unheard_.pop_back();
  }
  hearing_ = unheard_.empty() ? kNever : context.after(context.config.swim.probe_interval);
}

}  // namespace hearsay::swim
