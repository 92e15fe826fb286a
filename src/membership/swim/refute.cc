#include "membership/swim/refute.h"

#include <algorithm>

#include "membership/component/own_facts.h"
#include "membership/table/precedence.h"

namespace hearsay::swim {

using component::Context;
using component::Outcome;

namespace {

// The same false claim comes again and again.
constexpr Duration kWarningPause = std::chrono::minutes(1);

Failure<Error> worn_out(Incarnation own) {
  return fail(Errc::wrong_state,
              "this node's incarnation is " + std::to_string(own.value) + ": others believe no higher one",
              "restart it under another name, and with another data directory");
}

}  // namespace

std::optional<Incarnation> refuting(Incarnation own, Incarnation accused) {
  const std::uint32_t highest = std::max(own.value, accused.value);
  if (highest >= table::kIncarnationMax - 1) return std::nullopt;
  return Incarnation{highest + 1};
}

void Refute::announce(Context& context, Incarnation incarnation) {
  if (context.keys != nullptr) {
    // A claim that waits for its turn may point into the present bytes.
    Bytes next = context.keys->signed_meta(context.config.advertise, wire::tags_in_meta(meta_));
    if (next != meta_) meta_ = std::move(next);
  }
  component::announce(context, incarnation, meta_);
}

void Refute::start(Context& context, Bytes meta) {
  meta_ = std::move(meta);
  announce(context, context.config.first_incarnation);
}

Result<void> Refute::set_meta(Context& context, Bytes meta) {
  const Incarnation own{context.members.self_row().incarnation};
  const auto next = refuting(own, own);
  if (!next) return worn_out(own);
  meta_ = std::move(meta);
  announce(context, *next);
  return {};
}

Result<void> Refute::come_back(Context& context) {
  const auto& self = context.members.self_row();
  if (table::is_up(self.verdict)) return {};
  const Incarnation own{self.incarnation};
  const auto next = refuting(own, own);
  if (!next) return worn_out(own);
  announce(context, *next);
  return {};
}

void Refute::on_outcome(Context& context, const Outcome& outcome) {
  const bool absurd = outcome.absurd && context.members.is_self(outcome.member);
  if (outcome.kind != Outcome::Kind::about_self && !absurd) return;
  const auto& self = context.members.self_row();
  if (!table::is_up(self.verdict)) return;
  const auto claimed = table::incarnation_in(*outcome.claim);
  if (!claimed) return;  // an intent, which the Serf layer handles
  // Others may conclude from our intent that we have left. A refutation would bring us back for a moment.
  const auto* dead = std::get_if<table::DeadClaim>(&outcome.claim->body);
  if (dead != nullptr && dead->from == dead->name && table::status_of(self) == Status::leaving) return;
  Incarnation accused = *claimed;
  if (accused.value < self.incarnation) return;  // refuted already, while handling the same input
  // The accusation is higher than one refutation may go. The next exchange takes us further (swim/correct).
  const bool climbs =
      absurd && outcome.claim->authority != table::Authority::anybody && accused.value < table::kIncarnationMax;
  if (climbs) accused.value = self.incarnation + table::kIncarnationClimb;
  const auto next = refuting(Incarnation{self.incarnation}, accused);
  const bool too_fast = outcome.claim->authority == table::Authority::anybody &&
                        !pace_.allows(context.now.steady, self.incarnation, accused.value, kRefutedPerSecond);
  if ((absurd && !climbs) || too_fast || !next) {
    if (!absurd) context.counters.add(Count::dropped_incarnation);
    refuse(context, outcome, accused);
    return;
  }
  context.counters.add(Count::refutations);
  health_->add(1);
  announce(context, *next);
}

// Either this is a lie, or it is about an earlier run of ours. Then a peer that we ask will repeat it.
void Refute::refuse(Context& context, const Outcome& outcome, Incarnation accused) {
  if (warned_ != Time{} && context.now.steady - warned_ < kWarningPause) return;
  warned_ = context.now.steady;
  const auto& evidence = outcome.claim->evidence;
  std::string who = evidence.accuser.empty() ? "somebody" : evidence.accuser;
  if (evidence.heard_from.valid()) who += " (told by " + to_string(evidence.heard_from) + ")";
  context.out.notify(
      {context.now, Warning{who + " claims of this node an incarnation of " + std::to_string(accused.value) +
                            ", ours is " + std::to_string(context.members.self_row().incarnation) +
                            ": not believed; other members are asked"}});
}

}  // namespace hearsay::swim
