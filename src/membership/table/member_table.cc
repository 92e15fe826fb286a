#include "membership/table/member_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "base/utf8.h"

namespace hearsay::table {

namespace {
// For this long, the same excuse may still arrive from others.
constexpr Duration kExcuseEchoes = std::chrono::seconds(10);
constexpr Duration kDoubtEchoes = std::chrono::seconds(3);
}  // namespace

using Kind = Outcome::Kind;
using What = MemberChange::What;

namespace {

// REQUIRES: an AliveClaim.
bool may_be_of_earlier_run(const Claim& claim, const Row& held) {
  const auto& alive = std::get<AliveClaim>(claim.body);
  const Evidence& evidence = claim.evidence;
  const bool is_from_peer =
      evidence.source == Evidence::Source::gossip || evidence.source == Evidence::Source::push_pull;
  const bool is_second_hand =
      evidence.heard_from.valid() && !same_ip(evidence.heard_from, Address::from_ip(alive.addr, alive.port));
  return claim.kind != Claim::Kind::moved && is_from_peer && is_second_hand &&
         alive.incarnation.value <= held.incarnation;
}

}  // namespace

MemberTable::MemberTable(base::Interner& interner, const Config& config, const Versions& ours)
    : interner_(&interner), self_name_(config.name), family_(config.family), ours_(ours), zones_(config.zone) {
  configure(config);
}

void MemberTable::configure(const Config& config) {
  members_max_ = config.limits.members_max;
  reclaim_after_ = config.swim.gossip_to_the_dead;
  probe_interval_ = config.family == Family::swim ? config.swim.probe_interval : Duration{};
  pause_max_ = config.crash.pause_max;
  hears_of_lives_ = config.crash.watch;
}

void MemberTable::reserve(std::size_t rows) {
  rows_.reserve(rows);
  order_.reserve(rows);
  addresses_.reserve(rows);
}

MemberTable::~MemberTable() {
  for (const auto& [name, member] : forgotten_) interner_->release(interner_->find(name));
  for (const MemberId id : order_) {
    drop_accusers(id);
    const Row& row = rows_[id.index];
    count_address(row, false);
    for (const auto handle : {row.name, row.addr, row.meta}) interner_->release(handle);
  }
}

Outcome MemberTable::apply(Now now, const Claim& claim) {
  const Outcome result = std::visit([&](const auto& body) { return apply(now, claim, body); }, claim.body);
  if (result.accepted()) ++version_;
  return result;
}

std::uint64_t MemberTable::view_share(const Row& row) const {
  if (!row.used || !is_up(row.verdict) || row.incarnation == 0) return 0;
  base::Hasher hash;
  hash.add(interner_->text(row.name));
  hash.add(row.incarnation);
  return hash.value();
}

void MemberTable::count_address(const Row& row, bool present) {
  const Address address = Address::from_ip(interner_->view(row.addr), row.port);
  if (!address.valid()) return;
  // A counted address is in the interner.
  const auto ip = present ? interner_->acquire(address.ip_view()) : interner_->find(address.ip_view());
  if (rows_at_ip_.size() <= ip) rows_at_ip_.resize(ip + std::size_t{1});
  Rows& there = addresses_[place(ip, row.port)];
  there.indexes ^= static_cast<std::uint32_t>(&row - rows_.data());
  if (present) {
    ++there.count;
    ++rows_at_ip_[ip];
    return;
  }
  if (--there.count == 0) addresses_.erase(place(ip, row.port));
  --rows_at_ip_[ip];
  interner_->release(ip);
}

bool MemberTable::is_known_address(const Address& address) const {
  const auto ip = interner_->find(address.ip_view());
  if (address.scope != 0 || ip >= rows_at_ip_.size() || rows_at_ip_[ip] == 0) return false;
  return address.port == 0 || addresses_.contains(place(ip, address.port));
}

MemberId MemberTable::only_at(const Address& address) const {
  const auto found = addresses_.find(place(interner_->find(address.ip_view()), address.port));
  if (found == addresses_.end() || found->second.count > 1) return {};
  return {found->second.indexes, rows_[found->second.indexes].reuse};
}

bool MemberTable::shares_place(MemberId id) const { return !only_at(address(id)).valid(); }

Outcome MemberTable::outcome(Kind kind, const Claim& claim, MemberId id) const {
  Outcome result;
  result.kind = kind;
  result.claim = &claim;
  result.member = id;
  if (!contains(id)) return result;
  finish(result);
  result.before = result.after;
  return result;
}

Outcome MemberTable::absurd(const Claim& claim, MemberId id) const {
  Outcome result = outcome(Kind::refused, claim, id);
  result.absurd = true;
  return result;
}

void MemberTable::finish(Outcome& result) const {
  const Row& held = row(result.member);
  result.held = Incarnation{held.incarnation};
  result.after = status_of(held);
  result.verdict = held.verdict;
}

Outcome MemberTable::appear(Now now, const Claim& claim, const AliveClaim& alive) {
  if (size() >= members_max_) return outcome(Kind::refused, claim, MemberId{});
  // Names are shown in terminals and logs.
  if (!base::is_printable(alive.name)) return outcome(Kind::refused, claim, MemberId{});
  const MemberId id = make_row(alive.name);
  if (alive.name == self_name_) self_ = id;
  Row& row = rows_[id.index];
  store_facts(row, alive);
  const bool is_missed = claim.kind == Claim::Kind::missed;
  if (is_missed) row.verdict = Verdict::dead;
  row.verdict_since = now.steady;
  row.status_since = now.steady - claim.down_for;
  ++counts_[static_cast<std::size_t>(status_of(row))];
  count_up(id, true);
  view_hash_ += view_share(row);
  if (latest_life_ != 1) begin_life(id);  // a member of this name may have been forgotten before
  Outcome result = outcome(Kind::accepted, claim, id);
  result.appeared = true;
  result.what = is_missed ? What::failed : What::joined;
  if (is_missed) result.before = Status::alive;
  return result;
}

Outcome MemberTable::apply(Now now, const Claim& claim, const AliveClaim& alive) {
  const MemberId known = find(alive.name);
  const bool about_self = alive.name == self_name_;
  const bool is_own = claim.kind == Claim::Kind::own;
  const bool is_former = claim.is_from_last_run();
  const Incarnation held_incarnation{known.valid() ? row(known).incarnation : 0};
  const bool valid = (alive.incarnation.value > 0 || is_former) && versions_fit(alive.vsn, ours_) &&
                     !alive.name.empty() && alive.name.size() <= kNameBytesMax &&
                     Address::from_ip(alive.addr, alive.port).valid() && alive.meta.size() <= meta_bytes_max_;
  if (!is_own && !believable(alive.incarnation, held_incarnation, claim.authority)) return absurd(claim, known);
  if (!valid) return outcome(Kind::refused, claim, known);
  CHECK(!about_self || is_own || known.valid());
  const bool is_pruned = !known.valid() && prunes_.time_of(alive.name).has_value();
  if (is_former && (known.valid() || is_pruned)) return outcome(Kind::stale, claim, known);
  if (!known.valid()) {
    // A peer that has missed the prune may also have missed the failure.
    const bool is_believed = is_pruned ? claim.answered : claim.trust != Trust::stranger;
    return is_believed ? appear(now, claim, alive) : outcome(Kind::unverified, claim, known);
  }

  Row& row = rows_[known.index];
  auto ruling = this->ruling(now.steady, known, alive.addr, alive.port);
  if (claim.kind == Claim::Kind::moved && ruling == AddressRuling::conflict) ruling = AddressRuling::take;
  // A rumor of an earlier run may come late, as from a process that was paused. So the address is asked first,
  // unless it is in another zone and could not answer.
  if (ruling == AddressRuling::take && family_ == Family::swim && !is_far(known) &&
      may_be_of_earlier_run(claim, row))
    ruling = AddressRuling::conflict;
  const bool same_facts = ruling == AddressRuling::same && same_bytes(interner_->view(row.meta), alive.meta) &&
                          same_bytes(row.versions, alive.vsn);
  if (is_own) {
    // In the heartbeat protocol, a member may change its facts within a generation.
    CHECK(alive.incarnation.value > row.incarnation ||
          (family_ == Family::heartbeat && alive.incarnation.value == row.incarnation && is_up(row.verdict)));
  } else {
    if (ruling == AddressRuling::conflict) return outcome(Kind::conflict, claim, known);
    if (about_self) {
      const bool harmless =
          alive.incarnation.value < row.incarnation || (alive.incarnation.value == row.incarnation && same_facts);
      return outcome(harmless ? Kind::stale : Kind::about_self, claim, known);
    }
    const Standing held{row.verdict, Incarnation{row.incarnation}};
    if (ruling == AddressRuling::same && !supersedes(family_, {Verdict::alive, alive.incarnation}, held)) {
      return outcome(Kind::stale, claim, known);
    }
    // It was forced to leave while we only remembered it, so that leave is about the run that we now hear of. If
    // the member runs, it refutes the leave.
    if (ruling == AddressRuling::same && family_ == Family::swim && row.verdict == Verdict::left &&
        row.incarnation == 0) {
      view_hash_ -= view_share(row);
      row.incarnation = alive.incarnation.value;
      view_hash_ += view_share(row);
      return outcome(Kind::stale, claim, known);
    }
  }

  Outcome result = outcome(Kind::accepted, claim, known);
  result.raised = alive.incarnation.value > row.incarnation;
  const Verdict before = row.verdict;
  drop_accusers(known);
  view_hash_ -= view_share(row);
  if (ruling != AddressRuling::same) row.named_cluster = false;
  if (!is_own) row.speaks_hearsay = row.tells_evidence = row.keeps_state = row.is_plain = false;
  row.refuses = false;
  store_facts(row, alive);
  view_hash_ += view_share(row);
  set_standing(now, known, Verdict::alive, is_up(before) ? row.intent : Intent::none);
  finish(result);
  if (!is_up(before)) {
    begin_life(known);
    result.what = What::joined;
  } else if (before == Verdict::suspect) {
    result.what = What::refuted;
  } else if (!same_facts || held_incarnation.value == 0) {
    result.what = What::updated;
  }
  return result;
}

bool MemberTable::is_echo(const AliveClaim& alive) const {
  const MemberId known = find(alive.name);
  if (!known.valid()) return false;
  const Row& row = rows_[known.index];
  return is_up(row.verdict) && alive.incarnation.value > 0 && alive.incarnation.value <= row.incarnation &&
         alive.port == row.port && same_bytes(interner_->view(row.addr), alive.addr) &&
         same_bytes(interner_->view(row.meta), alive.meta) && same_bytes(row.versions, alive.vsn);
}

Outcome MemberTable::apply(Now now, const Claim& claim, const SuspectClaim& suspect) {
  const MemberId id = find(suspect.name);
  if (!id.valid() || suspect.from.size() > kNameBytesMax) return outcome(Kind::refused, claim, id);
  Row& row = rows_[id.index];
  if (!believable(suspect.incarnation, Incarnation{row.incarnation}, claim.authority)) return absurd(claim, id);
  if (suspect.incarnation.value < row.incarnation) return outcome(Kind::stale, claim, id);
  if (id == self_) return outcome(is_up(row.verdict) ? Kind::about_self : Kind::stale, claim, id);

  if (row.verdict == Verdict::suspect) {
    Accusers& list = accusers_[id.index];
    const bool known =
        std::ranges::any_of(list, [&](auto handle) { return interner_->text(handle) == suspect.from; });
    if (known || list.size() >= kAccusersMax) return outcome(Kind::stale, claim, id);
    list.push_back(interner_->acquire(suspect.from));
    Outcome result = outcome(Kind::confirmed, claim, id);
    result.accusers = static_cast<std::uint8_t>(list.size());
    return result;
  }
  const Standing held{row.verdict, Incarnation{row.incarnation}};
  if (!supersedes(family_, {Verdict::suspect, suspect.incarnation}, held)) return outcome(Kind::stale, claim, id);

  Outcome result = outcome(Kind::accepted, claim, id);
  view_hash_ -= view_share(row);
  if (row.incarnation != suspect.incarnation.value) end_excuse(id);
  row.incarnation = suspect.incarnation.value;
  view_hash_ += view_share(row);
  accusers_[id.index].push_back(interner_->acquire(suspect.from));
  set_standing(now, id, Verdict::suspect, row.intent);
  finish(result);
  result.accusers = 1;
  result.what = What::suspected;
  return result;
}

Outcome MemberTable::apply(Now now, const Claim& claim, const DeadClaim& dead) {
  const MemberId id = find(dead.name);
  if (!id.valid() || dead.from.size() > kNameBytesMax) return outcome(Kind::refused, claim, id);
  Row& row = rows_[id.index];
  if (!believable(dead.incarnation, Incarnation{row.incarnation}, claim.authority)) return absurd(claim, id);
  const Verdict verdict = dead.from == dead.name ? Verdict::left : Verdict::dead;
  const Standing held{row.verdict, Incarnation{row.incarnation}};
  if (!supersedes(family_, {verdict, dead.incarnation}, held)) return outcome(Kind::stale, claim, id);
  if (id == self_ && claim.kind != Claim::Kind::own) return outcome(Kind::about_self, claim, id);

  Outcome result = outcome(Kind::accepted, claim, id);
  drop_accusers(id);
  view_hash_ -= view_share(row);
  row.incarnation = dead.incarnation.value;
  view_hash_ += view_share(row);
  set_standing(now, id, verdict, row.intent);
  finish(result);
  // A member that was forced to leave has been reported already.
  if (result.after != result.before) result.what = result.after == Status::left ? What::left : What::failed;
  return result;
}

Outcome MemberTable::apply(Now now, const Claim& claim, const IntentClaim& intent) {
  const MemberId id = find(intent.name);
  if (!id.valid()) return outcome(Kind::refused, claim, id);
  Row& row = rows_[id.index];
  if (!intent_supersedes(intent.time, row.intent_time)) return outcome(Kind::stale, claim, id);
  if (id == self_ && claim.kind != Claim::Kind::own && intent.intent == Intent::leaving && is_up(row.verdict) &&
      row.intent != Intent::leaving) {
    return outcome(Kind::about_self, claim, id);
  }

  Outcome result = outcome(Kind::accepted, claim, id);
  row.intent_time = intent.time;
  // A member that is down and intended to leave has left. A late join intent does not bring it back.
  const bool takes = intent.intent == Intent::leaving || is_up(row.verdict);
  set_standing(now, id, row.verdict, takes ? intent.intent : row.intent);
  finish(result);
  if (result.after == result.before) return result;
  switch (result.after) {
    case Status::leaving:
      result.what = What::leaving;
      break;
    case Status::left:
      result.what = What::left;
      break;
    case Status::alive:
      result.what = What::refuted;
      break;
    default:  // it intends to stay, but is still suspect
      result.what = What::updated;
      break;
  }
  return result;
}

Outcome MemberTable::apply(Now now, const Claim& claim, const ExcuseClaim& excuse) {
  const MemberId id = find(excuse.name);
  if (!id.valid() || id == self_) return outcome(Kind::refused, claim, id);
  const Row& row = rows_[id.index];
  const auto held = excuses_.find(id.index);
  const bool echo = held != excuses_.end() && now.steady - held->second.heard < kExcuseEchoes;
  if (!is_up(row.verdict) || row.incarnation != excuse.incarnation.value || echo)
    return outcome(Kind::stale, claim, id);
  excuses_[id.index] = {now.steady, claim.evidence.source == Evidence::Source::restarts};
  Outcome result = outcome(Kind::accepted, claim, id);
  result.what = What::excused;
  return result;
}

Time MemberTable::excused_until(MemberId id) const {
  const auto found = contains(id) ? excuses_.find(id.index) : excuses_.end();
  if (found == excuses_.end() || rows_[id.index].verdict != Verdict::suspect) return {};
  const Time since = rows_[id.index].verdict_since;
  // An excuse older than pause_max_ was for an earlier silence.
  return since - found->second.heard > pause_max_ ? Time{} : later(since, pause_max_);
}

bool MemberTable::is_excused(Time now, MemberId id) const {
  const auto found = contains(id) ? excuses_.find(id.index) : excuses_.end();
  return excused_until(id) > now || (found != excuses_.end() && now - found->second.heard < pause_max_);
}

bool MemberTable::is_paused(Time now, MemberId id) const {
  if (!is_excused(now, id)) return false;
  const HeldExcuse& excuse = excuses_.find(id.index)->second;
  return !excuse.restarts && (!excuse.counter_rose || rows_[id.index].verdict == Verdict::suspect);
}

bool MemberTable::has_stood_still(MemberId id) const {
  const auto found = contains(id) ? excuses_.find(id.index) : excuses_.end();
  return found != excuses_.end() && !found->second.restarts && !found->second.counter_rose;
}

bool MemberTable::has_said_farewell(MemberId id) const {
  const auto found = contains(id) ? excuses_.find(id.index) : excuses_.end();
  return found != excuses_.end() && found->second.restarts;
}

void MemberTable::counter_rose(MemberId id, Time sent_after) {
  const auto found = excuses_.find(id.index);
  if (found != excuses_.end() && sent_after >= found->second.heard) found->second.counter_rose = true;
}

Outcome MemberTable::apply(Now now, const Claim& claim, const DoubtClaim& doubt) {
  const MemberId id = find(doubt.name);
  if (!id.valid() || id == self_) return outcome(Kind::refused, claim, id);
  const Row& row = rows_[id.index];
  const auto held = doubted_.find(id.index);
  const bool echo = held != doubted_.end() && now.steady - held->second < kDoubtEchoes;
  if (!is_up(row.verdict) || row.incarnation != doubt.incarnation.value || echo)
    return outcome(Kind::stale, claim, id);
  doubted_[id.index] = now.steady;
  return outcome(Kind::accepted, claim, id);
}

Outcome MemberTable::apply(Now /*now*/, const Claim& claim, const NewLifeClaim& life) {
  const MemberId id = find(life.name);
  if (!id.valid() || id == self_) return outcome(Kind::refused, claim, id);
  if (!is_up(rows_[id.index].verdict)) return outcome(Kind::stale, claim, id);
  begin_life(id);
  Outcome result = outcome(Kind::accepted, claim, id);
  result.what = What::restarted;
  return result;
}

Outcome MemberTable::apply(Now /*now*/, const Claim& claim, const ForgetClaim& forget) {
  const MemberId id = find(forget.name);
  if (!id.valid() || id == self_) return outcome(Kind::refused, claim, id);
  Outcome result = outcome(Kind::accepted, claim, id);
  result.what = What::forgotten;
  result.verdict = Verdict::left;  // also if it was up, so that nobody waits for it
  forgotten_.emplace(forget.name, describe(id));
  drop_accusers(id);
  Row& row = rows_[id.index];
  --counts_[static_cast<std::size_t>(status_of(row))];
  view_hash_ -= view_share(row);
  count_up(id, false);
  zones_.remove(id);
  order_.erase(place_of(forget.name));
  by_name_[row.name] = 0;
  count_address(row, false);
  // Claims that wait for their turn may still point to the name, so take_forgotten() releases it.
  for (const auto handle : {row.addr, row.meta}) interner_->release(handle);
  lives_.erase(id.index);
  doubted_.erase(id.index);
  serving_.erase(id.index);
  ++latest_life_;
  const std::uint32_t reuse = row.reuse + 1;
  row = Row{};
  row.reuse = reuse;
  free_.push_back(id.index);
  return result;
}

Member MemberTable::take_forgotten(std::string_view name) {
  const auto found = forgotten_.lower_bound(name);
  CHECK(found != forgotten_.end() && found->first == name);
  interner_->release(interner_->find(name));
  return std::move(forgotten_.extract(found).mapped());
}

std::vector<MemberId>::const_iterator MemberTable::place_of(std::string_view name) const {
  return std::ranges::lower_bound(order_, name, {}, [&](MemberId id) { return this->name(id); });
}

MemberId MemberTable::make_row(std::string_view name) {
  std::uint32_t index = 0;
  if (free_.empty()) {
    index = static_cast<std::uint32_t>(rows_.size());
    rows_.emplace_back();
  } else {
    index = free_.back();
    free_.pop_back();
  }
  Row& row = rows_[index];
  row.used = true;
  row.name = interner_->acquire(name);
  const MemberId id{index, row.reuse};
  if (by_name_.size() <= row.name) by_name_.resize(row.name + std::size_t{1});
  by_name_[row.name] = index + 1;
  order_.insert(place_of(name), id);
  return id;
}

void MemberTable::store_facts(Row& row, const AliveClaim& alive) {
  const auto addr = interner_->acquire(alive.addr);
  const auto meta = interner_->acquire(alive.meta);
  count_address(row, false);
  interner_->release(row.addr);
  interner_->release(row.meta);
  row.addr = addr;
  row.meta = meta;
  row.port = alive.port;
  count_address(row, true);
  row.incarnation = alive.incarnation.value;
  std::copy_n(alive.vsn.begin(), std::min(alive.vsn.size(), row.versions.size()), row.versions.begin());
}

void MemberTable::set_standing(Now now, MemberId id, Verdict verdict, Intent intent) {
  Row& row = rows_[id.index];
  const Status before = status_of(row);
  view_hash_ -= view_share(row);
  count_up(id, false);
  if (row.verdict != verdict) row.verdict_since = now.steady;
  row.verdict = verdict;
  count_up(id, true);
  row.intent = intent;
  view_hash_ += view_share(row);
  const Status after = status_of(row);
  if (before == after) return;
  row.status_since = now.steady;
  --counts_[static_cast<std::size_t>(before)];
  ++counts_[static_cast<std::size_t>(after)];
}

void MemberTable::drop_accusers(MemberId id) {
  excuses_.erase(id.index);
  const auto found = accusers_.find(id.index);
  if (found == accusers_.end()) return;
  for (const auto handle : found->second) interner_->release(handle);
  accusers_.erase(found);
}

void MemberTable::count_up(MemberId id, bool present) {
  const Row& row = rows_[id.index];
  if (!is_up(row.verdict)) return;
  const auto count = [present](std::uint32_t& number) { present ? ++number : --number; };
  count(up_);
  if (is_far(id)) return;
  count(near_up_);
  if (row.last_contact != Time{}) count(heard_);
}

void MemberTable::set_zone(MemberId id, const std::string& zone, bool gateway,
                           const std::optional<Address>& outside) {
  count_up(id, false);
  zones_.place(id, zone, gateway, outside);
  count_up(id, true);
}

void MemberTable::set_cut_off(std::string_view zone, std::optional<Time> since) {
  if (ZoneTable::Zone* found = zones_.find(zone)) found->cut_off_since = since;
  ++version_;
}

void MemberTable::heard_from(MemberId id, Time at) {
  if (!contains(id)) return;
  count_up(id, false);
  rows_[id.index].last_contact = at;
  count_up(id, true);
  rows_[id.index].failed_probes = 0;
  rows_[id.index].refuses = false;
}

void MemberTable::refused(MemberId id) {
  if (contains(id)) rows_[id.index].refuses = true;
}

void MemberTable::probe_failed(MemberId id) {
  if (!contains(id)) return;
  auto& count = rows_[id.index].failed_probes;
  if (count < UINT8_MAX) ++count;
}

void MemberTable::heard_extension(MemberId id, bool tells_evidence, bool keeps_state, bool answers_queries) {
  if (!contains(id)) return;
  rows_[id.index].speaks_hearsay = true;
  rows_[id.index].tells_evidence = tells_evidence;
  rows_[id.index].keeps_state = keeps_state;
  rows_[id.index].is_plain = !answers_queries;
  if (rows_[id.index].was_plain) ++version_;  // Member::life is shown from now on
  rows_[id.index].was_plain = false;
}

void MemberTable::heard_no_extension(MemberId id) {
  if (!contains(id)) return;
  // Serf may have taken its place at the same incarnation.
  rows_[id.index].speaks_hearsay = rows_[id.index].tells_evidence = rows_[id.index].keeps_state = false;
  rows_[id.index].is_plain = true;
  if (!rows_[id.index].was_plain) ++version_;
  rows_[id.index].was_plain = true;
}

AddressRuling MemberTable::ruling(Time now, MemberId id, ByteView addr, std::uint16_t port) const {
  const Row& held = row(id);
  const bool same = held.port == port && same_bytes(interner_->view(held.addr), addr);
  // We know our own address, whatever others say.
  const Verdict verdict = id == self_ ? Verdict::alive : held.verdict;
  // Peers accept another address of a member that left at once.
  const Duration reclaim_after =
      verdict == Verdict::dead ? reclaim_time(reclaim_after_, probe_interval_, size()) : reclaim_after_;
  return judge_address(same, verdict, now - held.verdict_since, reclaim_after);
}

MemberId MemberTable::find(std::string_view name) const {
  const auto handle = interner_->find(name);
  if (handle >= by_name_.size() || by_name_[handle] == 0) return {};
  const std::uint32_t index = by_name_[handle] - 1;
  return {index, rows_[index].reuse};
}

std::vector<std::string> MemberTable::accusers(MemberId id) const {
  std::vector<std::string> names;
  const auto found = accusers_.find(id.index);
  if (!contains(id) || found == accusers_.end()) return names;
  for (const auto handle : found->second) names.emplace_back(interner_->text(handle));
  return names;
}

std::optional<std::uint32_t> MemberTable::life_of(MemberId id) const {
  if (id == self_) return 1;
  if (!hears_of_lives_ || row(id).was_plain) return std::nullopt;
  const auto found = lives_.find(id.index);
  return found == lives_.end() ? 1 : found->second;
}

Member MemberTable::describe(MemberId id) const {
  const Row& held = row(id);
  Member member;
  member.name = std::string(name(id));
  member.address = address(id);
  member.status = status_of(held);
  member.incarnation = Incarnation{held.incarnation};
  member.intent_time = held.intent_time;
  member.meta = to_bytes(meta(id));
  member.versions = held.versions;
  member.status_since = held.status_since;
  member.last_contact = held.last_contact;
  if (const Time until = excused_until(id); until != Time{})
    member.excuse = Excuse{excuses_.find(id.index)->second.restarts, until};
  member.life = life_of(id);
  if (is_unreachable(id)) member.unreachable_since = zones_.of(id)->cut_off_since.value_or(held.status_since);
  member.is_self = id == self_;
  return member;
}

}  // namespace hearsay::table
