#include "membership/join/reachability.h"

#include <algorithm>

#include "membership/component/own_facts.h"

namespace hearsay::join {

using component::Context;
using component::Origin;
using component::Outcome;
using component::ProbeReport;
using table::Verdict;

namespace {
// The time in which every member is probed once.
Duration round_of(const Context& context) {
  return context.config.swim.probe_interval * std::max<std::uint32_t>(context.members.near_up(), 2);
}
}  // namespace

std::optional<Link::Fault> judge_link(bool packets, bool alive) {
  if (packets) return Link::Fault::outgoing;
  if (alive) return Link::Fault::unheard;
  return std::nullopt;
}

Reachability::Place Reachability::find(MemberId member) {
  return std::ranges::find(watched_, member, &Watch::member);
}

void Reachability::ask(Watch& watch, SeqNo seq) { watch.asked[watch.next_asked++ % watch.asked.size()] = seq; }

void Reachability::on_probe(Context& context, const ProbeReport& report) {
  auto place = find(report.member);
  if (report.direct() || !context.members.contains(report.member)) {
    if (place != watched_.end()) end(context, place, LinkChange::What::restored);
    return;
  }
  if (place == watched_.end()) {
    if (watched_.size() >= kWatchedMax) {
      context.counters.add(Count::dropped_links);
      return;
    }
    Watch& fresh = watched_.emplace_back();
    fresh.member = report.member;
    fresh.address = report.address;
    place = watched_.end() - 1;
  }
  Watch& watch = *place;
  ++watch.failed;
  watch.began = {watch.began[1], report.began};
  watch.otherwise = {watch.otherwise[1], report.answer};
  ask(watch, report.seq);
  plan_to_forget(context, watch);
  if (watch.checked) {
    if (!judge(context, watch)) end(context, place, LinkChange::What::unknown);
  } else if (watch.doubtful() && watch.check == kNever) {
    check(context, watch);
  }
}

void Reachability::check(Context& context, Watch& watch) {
  --watch.checks_left;
  watch.check = context.after(context.config.swim.probe_timeout);
  const SeqNo seq{static_cast<std::uint32_t>(rng_.next())};
  ask(watch, seq);
  context.counters.add(Count::link_checks);
  context.out.send_bare({watch.address},
                        component::ping(context, seq, context.members.name(watch.member), context.extension));
}

bool Reachability::on_message(Context& context, const Origin& origin, const wire::Ack& ack) {
  if (origin.is_stream()) return false;
  const auto place = std::ranges::find_if(watched_, [&](const Watch& watch) {
    const std::size_t asked = std::min(watch.next_asked, watch.asked.size());
    const auto end = watch.asked.begin() + static_cast<std::ptrdiff_t>(asked);
    return same_place(watch.address, origin.from) && std::find(watch.asked.begin(), end, ack.seq) != end;
  });
  if (place == watched_.end()) return false;
  context.members.heard_from(place->member, context.now.steady);
  end(context, place, LinkChange::What::restored);
  return true;
}

void Reachability::on_packet(Context& context, const Address& from) {
  const auto place =
      std::ranges::find_if(watched_, [&](const Watch& watch) { return same_place(watch.address, from); });
  if (place == watched_.end()) return;
  place->packet = context.now.steady;
  plan_to_forget(context, *place);
  if (!place->checked || place->error == Link::Fault::outgoing) return;
  // Its packets arrive again, so the way to it may work again, too.
  place->checked = false;
  place->checks_left = kChecks;
  check(context, *place);
}

bool Reachability::judge(Context& context, Watch& watch) {
  // The packets may come from another member that has this address now.
  if (context.members.contains(watch.member) && context.members.shares_place(watch.member)) return false;
  // Since the last but one failure, or in the last rounds: in shuffled lists, two probes may be close together.
  const Time lately = std::min(watch.began[0], context.now.steady - 3 * round_of(context));
  // A member that has died since sends no packets.
  const bool lives = watch.packet >= watch.began[1] || watch.otherwise[1] != OwnProbe::Answer::none;
  const bool packets = lives && watch.packet != Time{} && watch.packet >= lately;
  const bool alive = std::ranges::all_of(watch.otherwise,
                                         [](OwnProbe::Answer answer) { return answer != OwnProbe::Answer::none; });
  const auto error = judge_link(packets, alive);
  if (!error) return !watch.error;
  if (watch.error != error) {
    watch.error = error;
    watch.since = watch.since == Time{} ? context.now.steady : watch.since;
    tell(context, watch, LinkChange::What::broken);
  }
  return true;
}

void Reachability::on_outcome(Context& context, const Outcome& outcome) {
  if (!outcome.accepted() || watched_.empty()) return;
  const auto place = find(outcome.member);
  if (place == watched_.end()) return;
  const bool gone = !context.members.contains(outcome.member) || outcome.verdict == Verdict::left;
  if (gone || context.members.address(outcome.member) != place->address)
    end(context, place, LinkChange::What::unknown);
}

void Reachability::plan_to_forget(const Context& context, Watch& watch) {
  watch.forget = context.after(4 * std::max<Duration>(round_of(context), 8 * context.config.swim.probe_interval));
}

void Reachability::on_time(Context& context) {
  for (std::size_t i = 0; i < watched_.size();) {
    Watch& watch = watched_[i];
    const auto place = watched_.begin() + static_cast<std::ptrdiff_t>(i);
    if (context.now.steady >= watch.forget || !context.members.contains(watch.member)) {
      end(context, place, LinkChange::What::unknown);
      continue;
    }
    if (context.now.steady >= watch.check) {
      if (watch.checks_left > 0) {
        check(context, watch);
      } else {
        watch.check = kNever;
        watch.checked = true;
        if (!judge(context, watch)) {
          end(context, place, LinkChange::What::unknown);
          continue;
        }
      }
    }
    ++i;
  }
}

Time Reachability::next_deadline() const {
  Time next = kNever;
  for (const Watch& watch : watched_) next = first_of(next, watch.check, watch.forget);
  return next;
}

void Reachability::end(Context& context, Place place, LinkChange::What what) {
  if (place->error) tell(context, *place, what);
  watched_.erase(place);
}

Link Reachability::describe(const table::MemberTable& members, const Watch& watch) {
  Link link;
  link.self = members.name(members.self());
  if (members.contains(watch.member)) link.member = members.name(watch.member);
  link.address = watch.address;
  link.fault = watch.error.value_or(Link::Fault::unheard);
  link.since = watch.since;
  link.failed_probes = watch.failed;
  link.answer = watch.otherwise[1];
  return link;
}

void Reachability::tell(Context& context, const Watch& watch, LinkChange::What what) {
  // The name of a forgotten member is gone, and its end has been reported.
  if (!context.members.contains(watch.member)) return;
  context.out.notify({context.now, LinkChange{what, describe(context.members, watch)}});
}

std::vector<Link> Reachability::links(const table::MemberTable& members) const {
  std::vector<Link> named;
  for (const Watch& watch : watched_) {
    if (watch.error && members.contains(watch.member)) named.push_back(describe(members, watch));
  }
  std::ranges::stable_sort(named, {}, &Link::since);
  return named;
}

}  // namespace hearsay::join
