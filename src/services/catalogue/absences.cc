#include "services/catalogue/absences.h"

#include <algorithm>

#include "wire/crash.h"

namespace hearsay::catalogue {

using component::Outcome;

namespace {

// Once the member is back, instances that are out wait this long for its values. For the same time, late copies of
// the excuse are recognised.
constexpr Duration kValuesWait = std::chrono::seconds(10);
constexpr Duration kRecheckInterval = std::chrono::seconds(2);
// Longer than the member table takes a doubt for a copy of the previous one.
constexpr Duration kDoubtRepeatDelay = std::chrono::seconds(4);
// The type bytes before the body of a user message.
constexpr std::size_t kTypeBytes = 3;

Time out_time(const component::Context& context) {
  return context.after(std::min(kUncheckedMax, context.config.crash.pause_max));
}

// Only a sign of life may bring instances back. A member that still counts as alive is no such sign: a detector may
// take longer than crash.pause_max, and the verdict of another zone may get lost. Values of another run must do for
// a far member, which is not asked.
bool is_silent(const component::Context& context, MemberId id, bool has_published) {
  const table::Row& row = context.members.row(id);
  const bool was_heard = row.last_contact != Time{} && context.now.steady - row.last_contact < kValuesWait;
  const bool shows_life = was_heard || (has_published && context.members.is_far(id));
  return row.verdict == table::Verdict::suspect || !shows_life;
}

void submit_doubt(component::Context& context, MemberId id, Incarnation incarnation) {
  table::Claim claim{table::DoubtClaim{context.members.name(id), incarnation}, {}};
  claim.evidence.source = Evidence::Source::restarts;
  claim.evidence.accuser = context.config.name;
  context.submit(std::move(claim));
}

}  // namespace

void ask_for_sign_of_life(component::Context& context, MemberId id, Incarnation incarnation) {
  const table::MemberTable& members = context.members;
  context.out.send_bare(component::peer_of(members, id),
                        wire::Doubt{context.config.name, members.name(id), incarnation, true});
}

bool Absences::is_out(std::string_view member) const {
  const auto entry = absences_.find(member);
  return entry != absences_.end() && entry->second.is_out;
}

bool Absences::is_overdue(std::string_view member) const {
  return is_out(member) && !absences_.find(member)->second.is_back;
}

bool Absences::is_refused(std::string_view member, std::uint16_t port) const {
  const auto entry = absences_.find(member);
  return entry != absences_.end() && entry->second.refused.contains(port);
}

std::uint64_t Absences::run_of(const Context& context, const std::string& member) const {
  const ReadState question{member, {std::string(state_keys::kHealth)}};
  const auto state = answer_in<ReadState>(registry_->read(question, context.now.steady));
  return state ? std::uint64_t{state->generation} << 32 | state->life : 0;
}

// ---- what this node hears ----

void Absences::on_outcome(Context& context, const Outcome& outcome) {
  if (!context.members.contains(outcome.member)) return;
  const auto& body = outcome.claim->body;
  if (const auto* excuse = std::get_if<table::ExcuseClaim>(&body)) return on_excuse(context, outcome, *excuse);
  if (!outcome.accepted()) return;
  // A new run of any member has missed the excuses.
  if (outcome.what == MemberChange::What::joined || outcome.what == MemberChange::What::restarted) {
    for (auto& [member, absence] : absences_) {
      if (absence.watches) absence.doubt_at = std::min(absence.doubt_at, context.after(kDoubtRepeatDelay));
    }
  }
  const auto entry = absences_.find(context.members.name(outcome.member));
  if (entry == absences_.end()) {
    // This node has missed the excuse.
    if (std::holds_alternative<table::DoubtClaim>(body) &&
        outcome.claim->evidence.source == Evidence::Source::restarts)
      take_out(*begin(context, outcome.member));
  } else if (!table::is_up(outcome.verdict)) {
    changed_.insert(entry->first);
    absences_.erase(entry);
  } else if (is_sign_of_life(outcome)) {
    on_back(context, *entry);
  } else if (std::holds_alternative<table::DoubtClaim>(body) && !entry->second.is_back) {
    take_out(*entry);
  }
}

// Copies of an excuse count, too: the farewell may arrive after the rumor, and refused ports come with a copy.
void Absences::on_excuse(Context& context, const Outcome& outcome, const table::ExcuseClaim& excuse) {
  const table::Claim& claim = *outcome.claim;
  const table::Row& row = context.members.row(outcome.member);
  if (claim.evidence.source != Evidence::Source::restarts || !table::is_up(row.verdict) ||
      row.incarnation != excuse.incarnation.value)
    return;
  // A node that has just started may get the member's instances later than its excuse.
  const bool has_instances = index_->has_instances(excuse.name);
  if (!has_instances && run_of(context, std::string(excuse.name)) != 0) return;
  const bool is_farewell = !claim.evidence.heard_from.valid();
  auto entry = absences_.find(excuse.name);
  const bool is_new = entry == absences_.end() || entry->second.incarnation != excuse.incarnation;
  if (is_new ? outcome.accepted() || is_farewell : is_farewell && entry->second.is_back) {
    entry = begin(context, outcome.member);
  } else if (is_new || entry->second.is_back) {
    return;
  }
  // The only member of a zone has no watchers, and tells gateways of other zones in their place.
  const bool is_own_word = claim.evidence.accuser == excuse.name &&
                           same_place(claim.evidence.heard_from, context.members.address(outcome.member));
  if ((is_farewell || is_own_word) && has_instances) watch(context, *entry, outcome.member);
  if (is_farewell || claim.verbatim.size() <= kTypeBytes) return;
  if (const auto message = wire::decode_excuse(claim.verbatim.subspan(kTypeBytes)))
    add_refused(context, *entry, message->prober, message->refused_ports);
}

Absences::Map::iterator Absences::begin(const Context& context, MemberId id) {
  const auto entry = absences_.try_emplace(std::string(context.members.name(id))).first;
  const Absence before = std::move(entry->second);
  // Suspicions stay in their zone, so a far member looks alive until it has failed.
  const Duration patience = std::max(context.config.crash.pause_max, kValuesWait);
  // What is out since its previous restart stays out.
  entry->second = {.incarnation = Incarnation{context.members.row(id).incarnation},
                   .run = run_of(context, entry->first),
                   .out_at = std::min(before.out_at, out_time(context)),
                   .expires = context.after(context.members.is_far(id) ? 2 * patience : patience),
                   .is_out = before.is_out,
                   .refused = before.refused};
  return entry;
}

void Absences::on_back(const Context& context, Entry& entry) {
  Absence& absence = entry.second;
  if (std::exchange(absence.is_back, true)) return;
  absence.watches = false;
  absence.connect_at = absence.doubt_at = absence.ask_at = kNever;
  if (absence.has_published) return put_back(context, entry);
  // The values of a very quick restart may have arrived before the excuse. Then no others will come.
  absence.expires = context.after(absence.is_out || !absence.refused.empty() ? kValuesWait : kRecheckInterval);
}

void Absences::on_published(const Context& context, std::string_view member) {
  const auto entry = absences_.find(member);
  if (entry == absences_.end()) return;
  const std::uint64_t run = run_of(context, entry->first);
  const std::uint64_t before = std::exchange(entry->second.run, run);
  // A node that has just started hears of the absence first, and then gets the values of the run that has ended.
  if (before == run || (before == 0 && !entry->second.is_back)) return;
  entry->second.has_published = true;
  if (entry->second.is_back) return put_back(context, *entry);
  // Until the member is back, these may be late values of the run that has just ended.
  entry->second.ask_at = context.now.steady;
}

void Absences::on_first_instances(const Context& context, MemberId id) {
  const bool has_stopped = context.members.has_said_farewell(id) && table::is_up(context.members.row(id).verdict);
  if (has_stopped && !absences_.contains(context.members.name(id))) begin(context, id);
}

void Absences::put_back(const Context& context, Entry& entry) {
  Absence& absence = entry.second;
  if (absence.is_out || !absence.refused.empty()) changed_.insert(entry.first);
  absence.is_out = false;
  absence.refused.clear();
  absence.doubt_at = absence.out_at = kNever;
  absence.expires = context.after(kValuesWait);
}

void Absences::take_out(Entry& entry) {
  entry.second.connect_at = kNever;
  if (!std::exchange(entry.second.is_out, true)) changed_.insert(entry.first);
}

void Absences::add_refused(Context& context, Entry& entry, std::string_view prober,
                           const std::vector<std::uint16_t>& ports) {
  std::set<std::uint16_t>& refused = entry.second.refused;
  const std::size_t before = refused.size();
  for (const std::uint16_t port : ports) {
    if (refused.size() < kRefusedPortsMax) refused.insert(port);
  }
  if (refused.size() == before) return;
  changed_.insert(entry.first);
  Bytes encoded;
  base::ByteWriter writer(encoded);
  wire::encode(writer, wire::Excuse{prober, entry.first, entry.second.incarnation, true,
                                    std::vector<std::uint16_t>(refused.begin(), refused.end())});
  context.rumors.push(broadcast::RumorClass::membership, broadcast::Audience::hearsay, "ports " + entry.first,
                      encoded);
}

// ---- what watchers find ----

void Absences::watch(const Context& context, Entry& entry, MemberId id) const {
  Absence& absence = entry.second;
  if (std::exchange(absence.watches, true) || absence.is_out) return;
  // Anybody can invent a member at a loopback address, and could reach local services through us.
  if (context.members.address(id).is_loopback() && !context.config.advertise.is_loopback()) return;
  absence.connect_at = context.now.steady;
  std::set<std::uint16_t> ports;
  for (const FoundInstance& instance : index_->instances_of(entry.first)) {
    if (instance.listens && instance.port != 0 && instance.health != Health::critical) ports.insert(instance.port);
  }
  absence.ports.assign(ports.begin(), ports.end());
}

void Absences::connect_round(Context& context, Entry& entry, MemberId id) {
  Absence& absence = entry.second;
  absence.connect_at = context.after(kConnectInterval);
  const auto connect_to = [&](std::uint16_t port) {
    Address address = context.members.address(id);
    if (port != 0) address.port = port;
    const Time deadline = context.after(context.config.swim.probe_timeout);
    connections_[context.out.request(address, deadline, wire::NoMessage{})] = {entry.first, port};
  };
  connect_to(0);
  if (absence.rounds++ % 2 != 0) return;
  std::erase_if(absence.ports, [&](std::uint16_t port) { return absence.refused.contains(port); });
  auto next = absence.ports.begin();
  for (std::size_t i = 0; i < std::min(absence.ports.size(), kPortsPerRound); ++i) {
    if (connections_.size() < kConnectionsMax) connect_to(*next++);
  }
  std::rotate(absence.ports.begin(), next, absence.ports.end());
}

void Absences::on_connect_end(Context& context, StreamId stream, component::StreamEnd how) {
  const auto connection = connections_.extract(stream);
  if (connection.empty() || how == component::StreamEnd::own) return;
  const auto& [member, port] = connection.mapped();
  const auto entry = absences_.find(member);
  if (entry == absences_.end() || entry->second.connect_at == kNever) return;
  Absence& absence = entry->second;
  if (how != component::StreamEnd::unreachable) {
    absence.unanswered = 0;
    if (how == component::StreamEnd::refused && port != 0)
      add_refused(context, *entry, context.config.name, {port});
    return;
  }
  // A firewall may hide the port of an instance, so its silence says nothing.
  if (port != 0 || ++absence.unanswered < kUnansweredMax) return;
  take_out(*entry);
  absence.doubt_at = context.now.steady;
}

void Absences::on_time(Context& context) {
  const Time now = context.now.steady;
  for (auto entry = absences_.begin(); entry != absences_.end();) {
    Absence& absence = entry->second;
    const MemberId id = context.members.find(entry->first);
    if (id.valid() && now >= absence.expires) {
      // A member that came back may have ended again before its values arrived.
      const bool waits = absence.is_back
                             ? absence.is_out && context.members.row(id).verdict == table::Verdict::suspect
                             : is_silent(context, id, absence.has_published);
      if (waits) absence.expires = context.after(kRecheckInterval);
    }
    if (!id.valid() || now >= absence.expires) {
      if (absence.is_out || !absence.refused.empty()) changed_.insert(entry->first);
      entry = absences_.erase(entry);
      continue;
    }
    if (now >= absence.out_at) {
      absence.out_at = kNever;
      if (absence.is_back && !absence.is_out) absence.expires = context.after(kValuesWait);
      take_out(*entry);
      // For earlier releases, which have no such timer, and for members that have missed the excuse.
      if (absence.watches) absence.doubt_at = now;
    }
    if (now >= absence.doubt_at) {
      absence.doubt_at = kNever;
      if (absence.is_out) submit_doubt(context, id, absence.incarnation);
    }
    if (now >= absence.ask_at) {
      absence.ask_at = context.after(kRecheckInterval);
      if (!context.members.is_far(id)) ask_for_sign_of_life(context, id, absence.incarnation);
    }
    if (now >= absence.connect_at) connect_round(context, *entry, id);
    ++entry;
  }
}

Time Absences::next_deadline() const {
  Time next = kNever;
  for (const auto& [member, absence] : absences_)
    next = first_of(next, absence.out_at, absence.expires, absence.ask_at, absence.connect_at, absence.doubt_at);
  return next;
}

}  // namespace hearsay::catalogue
