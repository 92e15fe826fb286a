#include "services/inquiry.h"

#include <algorithm>

#include "membership/component/errors.h"
#include "wire/milliseconds.h"

namespace hearsay::services {

using component::Context;
using component::ProbeReport;
using What = MemberChange::What;
using Source = Evidence::Source;

namespace {

bool accuses(What what) { return what == What::suspected || what == What::confirmed || what == What::failed; }

// True if the evidence came from the member's machine, which is worth more than silence.
bool is_finding(Source source) { return source == Source::refused || source == Source::unreachable; }

const MemberChange* change_about(const Notice& notice, std::string_view member) {
  const auto* change = std::get_if<MemberChange>(&notice.body);
  return change != nullptr && change->member.name == member ? change : nullptr;
}

wire::EvidenceAnswer::What on_wire(What what) {
  using OnWire = wire::EvidenceAnswer::What;
  return what == What::suspected ? OnWire::suspected : what == What::confirmed ? OnWire::confirmed : OnWire::failed;
}

What from_wire(wire::EvidenceAnswer::What what) {
  using OnWire = wire::EvidenceAnswer::What;
  return what == OnWire::suspected ? What::suspected : what == OnWire::confirmed ? What::confirmed : What::failed;
}

// The accusations against a member during its last incident, oldest first.
std::vector<const Notice*> last_incident(const std::vector<Notice>& history, std::string_view member) {
  std::vector<const Notice*> incident;
  bool is_over = true;
  for (const Notice& notice : history) {
    const MemberChange* change = change_about(notice, member);
    if (change == nullptr) continue;
    if (!accuses(change->what)) {
      is_over = is_over ||
                (change->what != What::updated && change->what != What::excused && change->what != What::restarted);
      continue;
    }
    if (is_over) incident.clear();
    is_over = false;
    incident.push_back(&notice);
  }
  return incident;
}

const MemberChange& change_in(const Notice& notice) { return std::get<MemberChange>(notice.body); }

wire::EvidenceAnswer::Source on_wire(Source source) {
  using OnWire = wire::EvidenceAnswer::Source;
  if (source == Source::own_probe || is_finding(source)) return OnWire::own_probe;
  if (source == Source::own_timer) return OnWire::own_timer;
  return source == Source::push_pull ? OnWire::push_pull : OnWire::gossip;
}

Source from_wire(wire::EvidenceAnswer::Source source) {
  constexpr Source kSources[] = {Source::own_probe, Source::own_timer, Source::gossip, Source::push_pull};
  return kSources[static_cast<std::size_t>(source)];
}

wire::EvidenceAnswer::Finding finding_of(Source source) {
  using OnWire = wire::EvidenceAnswer::Finding;
  if (source == Source::refused) return OnWire::refused;
  return source == Source::unreachable ? OnWire::unreachable : OnWire::none;
}

Testimony testimony_of(std::string witness, const wire::EvidenceAnswer& answer) {
  Testimony said;
  said.witness = std::move(witness);
  if (answer.what == wire::EvidenceAnswer::What::none) {
    said.missing = "it does not remember any";
    return said;
  }
  said.what = from_wire(answer.what);
  said.incarnation = answer.incarnation;
  said.age = std::chrono::milliseconds(answer.age_ms);
  Evidence& evidence = said.evidence;
  evidence.source = from_wire(answer.source);
  evidence.accuser = answer.accuser;
  std::vector<std::string> names(answer.helpers.begin(), answer.helpers.end());
  if (answer.finding == wire::EvidenceAnswer::Finding::none) {
    evidence.helpers = std::move(names);
  } else {
    const bool refused = answer.finding == wire::EvidenceAnswer::Finding::refused;
    evidence.source = refused ? Source::refused : Source::unreachable;
    evidence.confirmers = std::move(names);
  }
  evidence.direct_probes = answer.direct_probes;
  evidence.indirect_probes = answer.indirect_probes;
  evidence.nacks = answer.nacks;
  evidence.stream_probe_failed = answer.stream_probe_failed;
  evidence.local_health = answer.local_health;
  evidence.silent_for = std::chrono::milliseconds(answer.silent_ms);
  return said;
}

}  // namespace

Accuser first_accuser(const std::vector<Notice>& history, std::string_view member, std::string_view self) {
  const auto incident = last_incident(history, member);
  if (incident.empty()) return {};
  const Evidence& evidence = change_in(*incident.front()).evidence;
  // Accusations from a push/pull carry our own name, as in memberlist. Only the peer's address is known.
  if (evidence.source == Source::push_pull) return {{}, evidence.heard_from};
  return {evidence.accuser == self ? std::string() : evidence.accuser, {}};
}

std::string declarer(const std::vector<Notice>& history, std::string_view member, std::string_view self) {
  const auto incident = last_incident(history, member);
  if (incident.empty()) return {};
  const MemberChange& last = change_in(*incident.back());
  const bool told = last.what == What::failed && last.evidence.source == Source::gossip;
  return told && last.evidence.accuser != self ? last.evidence.accuser : std::string();
}

Inquiry::Inquiry(const table::History& history) : history_(&history) {}

void Inquiry::on_probe(const ProbeReport& report) {
  const Past past{report.member, report.through, report.began, report.ended - report.began,
                  report.answer, report.helpers, report.nacks};
  if (probes_.empty()) probes_.reserve(kProbesKept);  // with the heartbeat protocol there are no probes
  if (probes_.size() < kProbesKept) {
    probes_.push_back(past);
  } else {
    probes_[next_probe_] = past;
    next_probe_ = (next_probe_ + 1) % kProbesKept;
  }
}

std::vector<OwnProbe> Inquiry::probes_of(const table::MemberTable& members, std::string_view name) const {
  std::vector<OwnProbe> probes;
  const MemberId id = members.find(name);
  if (!id.valid()) return probes;
  for (std::size_t i = 0; i < probes_.size(); ++i) {
    const Past& past = probes_[(next_probe_ + i) % probes_.size()];
    if (past.member != id) continue;
    OwnProbe& probe = probes.emplace_back();
    probe.began = past.began;
    probe.answer = past.answer;
    probe.took = past.took;
    if (members.contains(past.through)) probe.through = members.name(past.through);
    probe.helpers = past.helpers;
    probe.nacks = past.nacks;
  }
  if (std::ssize(probes) > kProbesTold) probes.erase(probes.begin(), probes.end() - kProbesTold);
  return probes;
}

void Inquiry::on_command(Context& context, const Why& why, Explanation known) {
  const auto history = history_->all();
  const bool past = std::ranges::any_of(
      history, [&](const Notice& notice) { return change_about(notice, why.member) != nullptr; });
  if (!past && !context.members.find(why.member).valid()) {
    context.out.notify({context.now, CommandDone{why.id, 0, component::no_member(why.member)}});
    return;
  }
  Open open;
  open.told = std::move(known);
  open.told.id = why.id;
  open.told.member = why.member;
  const std::string_view self = context.members.name(context.members.self());
  const Accuser first = first_accuser(history, why.member, self);
  const Accuser last{declarer(history, why.member, self), {}};
  if (!last.name.empty() && last.name != first.name && ask(context, open, last).empty()) {
    open.next = first;
    open_.push_back(std::move(open));
  } else {
    ask_last(context, std::move(open), first);
  }
}

void Inquiry::ask_last(Context& context, Open open, const Accuser& accuser) {
  open.next.reset();
  if (accuser.name.empty() && !accuser.told_from.valid()) return explain(context, std::move(open), std::nullopt);
  std::string missing = ask(context, open, accuser);
  if (missing.empty()) {
    open_.push_back(std::move(open));
  } else {
    Testimony said;
    said.witness = open.witness;
    said.missing = std::move(missing);
    explain(context, std::move(open), std::move(said));
  }
}

std::string Inquiry::ask(Context& context, Open& open, const Accuser& accuser) {
  const auto& members = context.members;
  MemberId witness = members.find(accuser.name);
  if (accuser.name.empty()) {
    const auto order = members.order();
    const auto teller = std::ranges::find_if(order, [&](MemberId id) {
      return same_ip(members.address(id), accuser.told_from) && !members.is_self(id);
    });
    // The port of the peer's stream is not that of the member. So if several nodes run on that machine, we cannot
    // tell which one it was.
    if (teller != order.end()) witness = *teller;
  }
  open.witness = witness.valid() ? std::string(members.name(witness)) : accuser.name;
  if (open.witness.empty()) open.witness = to_string(accuser.told_from);
  if (!witness.valid()) return "it is not known (any more)";
  const auto& row = members.row(witness);
  if (!table::is_up(row.verdict)) return std::string("it is ") + name_of(table::status_of(row));
  if (!row.speaks_hearsay) return "a Serf agent, or not known to be a hearsay node yet";
  if (!row.tells_evidence) return "an older hearsay that is not asked for evidence";
  if (open_.size() >= kInquiriesMax) return "too many questions are open; ask again";
  open.number = ++numbers_;
  open.asked = witness;
  open.deadline = context.after(context.config.swim.probe_interval);
  context.counters.add(Count::evidence_asked);
  context.out.send_bare(component::peer_of(members, witness),
                        wire::EvidenceRequest{open.number, members.name(members.self()), open.told.member});
  return {};
}

void Inquiry::explain(Context& context, Open open, std::optional<Testimony> testimony) const {
  Explanation& told = open.told;
  const CommandId command = told.id;
  told.probes = probes_of(context.members, told.member);
  told.testimony = std::move(testimony);
  context.out.notify({context.now, std::move(told)});
  context.out.notify({context.now, CommandDone{command, 0, {}}});
}

void Inquiry::on_message(Context& context, MemberId sender, const wire::EvidenceRequest& request) {
  if (!told_.spend(context.now.steady)) return context.counters.add(Count::dropped_output_limit);
  const auto history = history_->all();
  const std::string_view self = context.members.name(context.members.self());
  // The best evidence came from the member's machine, the next best from our own probes, the rest from others.
  const auto worth = [](const Notice* notice) {
    const Source source = change_in(*notice).evidence.source;
    return is_finding(source) ? 2 : source == Source::own_probe ? 1 : 0;
  };
  const Notice* best = nullptr;
  const auto incident = last_incident(history, request.subject);
  for (const Notice* notice : incident) {
    if (best == nullptr || worth(notice) >= worth(best)) best = notice;
  }
  wire::EvidenceAnswer answer;
  answer.number = request.number;
  answer.sender = self;
  if (best != nullptr) {
    const MemberChange& change = change_in(*best);
    const Evidence& evidence = change.evidence;
    answer.what = on_wire(change.what);
    answer.source = on_wire(evidence.source);
    answer.finding = finding_of(evidence.source);
    answer.incarnation = change.member.incarnation;
    answer.age_ms = wire::whole_ms(context.now.steady - best->at.steady);
    answer.direct_probes = evidence.direct_probes;
    answer.indirect_probes = evidence.indirect_probes;
    answer.nacks = evidence.nacks;
    answer.stream_probe_failed = evidence.stream_probe_failed;
    answer.local_health = evidence.local_health;
    answer.silent_ms = wire::whole_ms(evidence.silent_for);
    answer.accuser = evidence.accuser;
    const auto& names = is_finding(evidence.source) ? evidence.confirmers : evidence.helpers;
    answer.helpers.assign(names.begin(), names.end());
  }
  context.counters.add(Count::evidence_told);
  context.out.send_bare(component::peer_of(context.members, sender), answer);
}

void Inquiry::on_message(Context& context, MemberId sender, const wire::EvidenceAnswer& answer) {
  const auto found = std::ranges::find_if(
      open_, [&](const Open& open) { return open.number == answer.number && open.asked == sender; });
  if (found == open_.end()) {
    context.counters.add(Count::dropped_unexpected);
    return;
  }
  Open open = std::move(*found);
  open_.erase(found);
  Testimony said = testimony_of(open.witness, answer);
  if (open.next && !is_finding(said.evidence.source)) {
    const Accuser next = *open.next;
    const Accuser teller{said.evidence.accuser, {}};
    const bool heard = said.evidence.source == Source::gossip && teller.name != open.witness && !open.passed_on;
    open.passed_on = true;
    if (!heard || !ask(context, open, teller).empty()) return ask_last(context, std::move(open), next);
    return open_.push_back(std::move(open));
  }
  explain(context, std::move(open), std::move(said));
}

void Inquiry::on_time(Context& context) {
  while (!open_.empty() && context.now.steady >= open_.front().deadline) {
    Open open = std::move(open_.front());
    open_.erase(open_.begin());
    if (const auto next = open.next) {
      ask_last(context, std::move(open), *next);
      continue;
    }
    Testimony said;
    said.witness = open.witness;
    said.missing = "it did not answer";
    explain(context, std::move(open), std::move(said));
  }
}

// All wait equally long, so the first is due first.
Time Inquiry::next_deadline() const { return open_.empty() ? kNever : open_.front().deadline; }

}  // namespace hearsay::services
