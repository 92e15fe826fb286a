#include "membership/crash/confirmations.h"

#include <algorithm>

#include "membership/broadcast/peer_picker.h"
#include "wire/milliseconds.h"

namespace hearsay::crash {

using component::Context;
using wire::Finding;

namespace {

// Up to this many members, we count how many probers are left.
constexpr std::uint32_t kCountedMax = 16;

// A node that answers does so at once: a part of the time of a probe is enough.
Duration answer_time(const Context& context) { return context.config.swim.probe_timeout / 5; }

}  // namespace

Ruling rule(const Findings& findings, std::size_t wanted, bool due) {
  if (findings.lives > 0) return Ruling::up;
  const bool enough = wanted > 0 && findings.agree >= wanted;
  return enough && (due || findings.missing == 0) ? Ruling::down : Ruling::open;
}

Confirmations::Found Confirmations::find(MemberId subject) {
  return std::ranges::find(cases_, subject, &Case::subject);
}

std::optional<Duration> Confirmations::begin(Context& context, MemberId subject, bool closed,
                                             std::span<const MemberId> witnesses) {
  if (const auto running = find(subject); running != cases_.end()) {
    if (running->closed || !closed) return std::nullopt;
    cases_.erase(running);  // a lifeline that ended says more than silence
  }
  if (cases_.size() >= kConfirmationsMax) return std::nullopt;
  Case& inquiry = cases_.emplace_back();
  inquiry.subject = subject;
  inquiry.incarnation = Incarnation{context.members.row(subject).incarnation};
  inquiry.closed = closed;
  inquiry.number = static_cast<std::uint32_t>(rng_.next()) | 1u;
  inquiry.began = context.now.steady;
  const auto& swim = context.config.swim;
  // A suspect has been probed for an interval, and silent for a while.
  const Duration left = context.config.crash.silence_max - swim.probe_interval - swim.probe_timeout;
  inquiry.patience = closed ? swim.probe_timeout : std::max(swim.probe_timeout, left);
  inquiry.probers.push_back(
      {context.members.self(), false, closed ? std::optional(Finding::refused) : std::nullopt});
  call(context, inquiry, subject);
  std::size_t called = 0;
  for (const MemberId witness : witnesses) {
    if (context.members.is_self(witness) || !component::speaks_hearsay(context, witness)) continue;
    call(context, inquiry, witness);
    if (!context.members.is_far(witness)) ++called;
  }
  call_others(context, inquiry, kCalledAtOnce - std::min(called, kCalledAtOnce));
  for (const MemberId helper : context.members.zones().helpers) {
    const bool is_called = std::ranges::contains(inquiry.probers, helper, &Prober::member);
    if (!closed && !is_called && context.members.contains(helper)) call(context, inquiry, helper);
  }
  inquiry.settles = context.after((closed ? Duration{} : inquiry.patience) + answer_time(context));
  return inquiry.patience;
}

void Confirmations::call(Context& context, Case& inquiry, MemberId member) {
  inquiry.probers.push_back({member});
  context.counters.add(Count::witnesses_called);
  context.out.send_bare(
      component::direct_peer(context.members, member),
      wire::TcpProbeRequest{inquiry.number, context.config.name, context.members.name(inquiry.subject),
                            wire::whole_ms(inquiry.patience)});
}

std::size_t Confirmations::call_others(Context& context, Case& inquiry, std::size_t count) {
  if (count == 0 || inquiry.probers.size() >= kCalledMax) return 0;
  broadcast::pick_peers(
      context.members, rng_, count,
      [&](MemberId id, const table::Row& row) {
        return table::is_up(row.verdict) && !row.refuses && id != inquiry.subject &&
               component::speaks_hearsay(context, id) &&
               !std::ranges::contains(inquiry.probers, id, &Prober::member);
      },
      picked_);
  for (const MemberId member : picked_) call(context, inquiry, member);
  return picked_.size();
}

std::size_t Confirmations::wanted(const Context& context, const Case& inquiry) const {
  if (context.members.near_up() > kCountedMax) return kProbers;
  const auto is_gone = [&](MemberId id) {
    const auto prober = std::ranges::find(inquiry.probers, id, &Prober::member);
    return (prober != inquiry.probers.end() && prober->gone) ||
           std::ranges::any_of(cases_, [&](const Case& other) { return other.subject == id && other.closed; });
  };
  std::size_t there = 0;
  for (const MemberId id : context.members.nearby()) {
    const bool up = table::is_up(context.members.row(id).verdict) && id != inquiry.subject;
    if (up && (context.members.is_self(id) || component::speaks_hearsay(context, id)) && !is_gone(id)) ++there;
  }
  return there < 2 ? 0 : std::min(there, kProbers);
}

void Confirmations::on_finding(Context& context, MemberId subject, Finding finding) {
  if (const auto found = find(subject); found != cases_.end())
    take(context, found, context.members.self(), finding);
}

void Confirmations::on_answer(Context& context, MemberId prober, const wire::TcpProbeAnswer& answer) {
  const auto found = std::ranges::find(cases_, answer.number, &Case::number);
  if (found != cases_.end()) {
    take(context, found, prober, answer.finding);
  } else {
    context.counters.add(Count::dropped_unexpected);
  }
}

void Confirmations::take(Context& context, Found found, MemberId prober, Finding finding) {
  const auto called = std::ranges::find(found->probers, prober, &Prober::member);
  if (called == found->probers.end()) return context.counters.add(Count::dropped_unexpected);
  // Another zone can only tell that the member lives: a firewall may keep it out.
  if (context.members.is_far(prober) && finding != Finding::answers && finding != Finding::accepts) return;
  called->found = prober == found->subject ? Finding::answers : finding;
  judge(context, found);
}

void Confirmations::on_refused(Context& context, MemberId member) {
  for (Case& inquiry : cases_) {
    const auto prober = std::ranges::find(inquiry.probers, member, &Prober::member);
    if (prober == inquiry.probers.end() || prober->gone || prober->found) continue;
    prober->gone = true;
    if (member != inquiry.subject) call_others(context, inquiry, 1);
  }
}

void Confirmations::end(MemberId subject) {
  std::erase_if(cases_, [&](const Case& inquiry) { return inquiry.subject == subject; });
}

bool Confirmations::judge(Context& context, Found found) {
  const Case& inquiry = *found;
  Findings findings;
  for (const Prober& prober : inquiry.probers) {
    if (!prober.found) {
      findings.missing += prober.gone ? 0 : 1;
    } else if (*prober.found == Finding::accepts || *prober.found == Finding::answers) {
      ++findings.lives;
    } else if (*prober.found == Finding::refused || !inquiry.closed) {
      ++findings.agree;
    }
  }
  const bool due = context.now.steady >= inquiry.settles;
  // A firewall may refuse for a moment what it lets through later. So wait as long as for a silence.
  if (!inquiry.closed && !due) ++findings.missing;
  const Ruling ruling = rule(findings, wanted(context, inquiry), due);
  if (ruling == Ruling::open) return true;
  const Case over = std::move(*found);
  cases_.erase(found);
  if (ruling == Ruling::down) declare_dead(context, over);
  return false;
}

void Confirmations::declare_dead(Context& context, const Case& inquiry) {
  if (!context.members.contains(inquiry.subject)) return;
  const auto& row = context.members.row(inquiry.subject);
  // It has sent something since.
  if (row.incarnation != inquiry.incarnation.value || row.last_contact >= inquiry.began) return;
  // A prober has told us why it is silent.
  if (!inquiry.closed && context.members.is_excused(context.now.steady, inquiry.subject)) return;
  table::Claim claim{
      table::DeadClaim{context.members.name(inquiry.subject), inquiry.incarnation, context.config.name}, {}};
  const auto found = [](Finding finding) {
    return [finding](const Prober& prober) { return prober.found == finding; };
  };
  const auto others = std::span(inquiry.probers).subspan(1);
  const bool refused = std::ranges::any_of(others, found(Finding::refused));
  const auto agrees = found(refused ? Finding::refused : Finding::silent);
  claim.evidence.source = refused ? Evidence::Source::refused : Evidence::Source::unreachable;
  claim.evidence.accuser = context.config.name;
  for (const Prober& prober : inquiry.probers) {
    if (agrees(prober) && !context.members.is_self(prober.member) && context.members.contains(prober.member))
      claim.evidence.confirmers.emplace_back(context.members.name(prober.member));
  }
  // The witnesses may have been forgotten meanwhile. Then the usual suspicion decides.
  if (claim.evidence.confirmers.empty()) return;
  if (row.last_contact != Time{}) claim.evidence.silent_for = context.now.steady - row.last_contact;
  if (context.submit(std::move(claim)).accepted()) context.counters.add(Count::crashes_found);
}

void Confirmations::on_time(Context& context) {
  for (std::size_t i = 0; i < cases_.size();) {
    const auto found = cases_.begin() + static_cast<std::ptrdiff_t>(i);
    if (context.now.steady < found->settles) {
      ++i;
      continue;
    }
    if (!judge(context, found)) continue;
    // Too few have answered: ask others, if there are any.
    if (call_others(context, *found, kCalledAtOnce) == 0) {
      cases_.erase(found);
      continue;
    }
    found->settles = context.after((found->closed ? Duration{} : found->patience) + answer_time(context));
    ++i;
  }
}

Time Confirmations::next_deadline() const {
  Time next = kNever;
  for (const Case& inquiry : cases_) next = first_of(next, inquiry.settles);
  return next;
}

}  // namespace hearsay::crash
