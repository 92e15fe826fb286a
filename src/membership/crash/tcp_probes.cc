#include "membership/crash/tcp_probes.h"

#include <algorithm>

namespace hearsay::crash {

using component::Context;
using component::StreamEnd;
using wire::Finding;

namespace {

// The member has refuted, returned or restarted since the probe began.
bool is_outdated(const Context& context, const TcpProbes::TcpProbe& tcp_probe) {
  if (!context.members.contains(tcp_probe.subject)) return false;
  const table::Row& row = context.members.row(tcp_probe.subject);
  // With heartbeats, it recovers within one generation.
  const bool recovered = row.verdict == table::Verdict::alive && row.verdict_since > tcp_probe.began;
  return recovered || row.incarnation != tcp_probe.incarnation.value;
}

}  // namespace

std::optional<Finding> TcpProbes::ask(Context& context, MemberId subject, Duration patience, const Asker& asker) {
  // An old silence does not tell how long it will last.
  std::erase_if(tcp_probes_, [&](const TcpProbe& tcp_probe) {
    return tcp_probe.finding &&
           (tcp_probe.finding == Finding::silent || context.now.steady - tcp_probe.ended > kFindingAge);
  });
  const auto found = std::ranges::find_if(tcp_probes_, [&](const TcpProbe& tcp_probe) {
    return tcp_probe.subject == subject && !is_outdated(context, tcp_probe);
  });
  if (found != tcp_probes_.end() && found->finding) return found->finding;
  if (found != tcp_probes_.end()) {
    if (found->askers.size() >= kAskersMax) {
      context.counters.add(Count::dropped_visits);
      return std::nullopt;
    }
    found->askers.push_back(asker);
    found->until = std::max(found->until, context.after(patience));
    return std::nullopt;
  }
  if (!may_begin(context, asker.number != 0)) {
    context.counters.add(Count::dropped_visits);
    return std::nullopt;
  }
  context.counters.add(Count::visits);
  TcpProbe& tcp_probe = tcp_probes_.emplace_back();
  tcp_probe.subject = subject;
  tcp_probe.incarnation = Incarnation{context.members.row(subject).incarnation};
  tcp_probe.askers.push_back(asker);
  tcp_probe.began = context.now.steady;
  tcp_probe.until = context.after(patience);
  dial(context, tcp_probe);
  return std::nullopt;
}

bool TcpProbes::may_begin(const Context& context, bool for_others) {
  if (!for_others) return tcp_probes_.size() < kTcpProbesMax;
  return tcp_probes_.size() < kTcpProbesMax / 2 && for_others_.spend(context.now.steady);
}

void TcpProbes::dial(Context& context, TcpProbe& tcp_probe) {
  tcp_probe.again = kNever;
  tcp_probe.dialled = context.now.steady;
  const Duration once = context.config.swim.probe_timeout;
  // The last attempt takes all the time that is left, because a very short one would fail.
  const bool last = tcp_probe.until - context.now.steady < 2 * once;
  tcp_probe.stream =
      context.out.request(context.members.address(tcp_probe.subject), last ? tcp_probe.until : context.after(once),
                          wire::Hail{context.config.name, context.members.name(tcp_probe.subject), false});
}

const TcpProbes::TcpProbe* TcpProbes::end(const Context& context, TcpProbe& tcp_probe, Finding finding) {
  tcp_probe.again = kNever;
  // Packets may be lost, but a member that was heard since is there.
  const bool spoke = context.members.contains(tcp_probe.subject) &&
                     context.members.row(tcp_probe.subject).last_contact > tcp_probe.began;
  const bool runs = (spoke && finding != Finding::refused) || is_outdated(context, tcp_probe);
  tcp_probe.finding = runs ? Finding::answers : finding;
  tcp_probe.ended = context.now.steady;
  return &tcp_probe;
}

const TcpProbes::TcpProbe* TcpProbes::on_answer(const Context& context, StreamId stream) {
  const auto found = std::ranges::find(tcp_probes_, stream, &TcpProbe::stream);
  if (found == tcp_probes_.end()) return nullptr;
  found->stream = {};
  return end(context, *found, Finding::answers);
}

const TcpProbes::TcpProbe* TcpProbes::on_stream_end(const Context& context, StreamId stream, StreamEnd how) {
  const auto found = std::ranges::find(tcp_probes_, stream, &TcpProbe::stream);
  if (found == tcp_probes_.end()) return nullptr;
  found->stream = {};
  const Duration once = context.config.swim.probe_timeout;
  switch (how) {
    case StreamEnd::refused:
      return end(context, *found, Finding::refused);
    case StreamEnd::closed:
    case StreamEnd::hangs:
      return end(context, *found, Finding::accepts);
    case StreamEnd::own:  // an error of our own, which says nothing about the member
      tcp_probes_.erase(found);
      return nullptr;
    case StreamEnd::unreachable:
      break;
  }
  if (context.now.steady >= found->until) return end(context, *found, Finding::silent);
  // A router reports this at once, and a switch that restarts may soon work again.
  found->again = std::max(context.now.steady, later(found->dialled, once));
  if (found->until - found->again < once) found->again = found->until;
  return nullptr;
}

const TcpProbes::TcpProbe* TcpProbes::on_time(Context& context) {
  std::erase_if(tcp_probes_, [&](const TcpProbe& tcp_probe) {
    return context.now.steady >= tcp_probe.again && !context.members.contains(tcp_probe.subject);
  });
  const Duration once = context.config.swim.probe_timeout;
  for (TcpProbe& tcp_probe : tcp_probes_) {
    if (context.now.steady < tcp_probe.again) continue;
    // This process was paused, and could see nothing.
    if (context.now.steady - tcp_probe.until >= once) tcp_probe.until = context.after(once);
    if (context.now.steady >= tcp_probe.until) return end(context, tcp_probe, Finding::silent);
    dial(context, tcp_probe);
  }
  return nullptr;
}

Time TcpProbes::next_deadline() const {
  Time next = kNever;
  for (const TcpProbe& tcp_probe : tcp_probes_) next = first_of(next, tcp_probe.again);
  return next;
}

}  // namespace hearsay::crash
