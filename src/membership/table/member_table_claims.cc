// Decides what each kind of claim changes in the table. member_table.cc keeps the rows and their indexes.
#include <algorithm>
#include <variant>

#include "base/check.h"
#include "base/utf8.h"
#include "membership/table/member_table.h"

namespace hearsay::table {

using Kind = Outcome::Kind;
using What = MemberChange::What;

namespace {
// For this long, the same excuse may still arrive from others.
constexpr Duration kExcuseEchoes = std::chrono::seconds(10);
constexpr Duration kDoubtEchoes = std::chrono::seconds(3);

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

Outcome MemberTable::apply(Now now, const Claim& claim) {
  const Outcome result = std::visit([&](const auto& body) { return apply(now, claim, body); }, claim.body);
  if (result.accepted()) ++version_;
  return result;
}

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
  const bool is_own = claim.kind == Claim::Kind::own;
  const Incarnation held{known.valid() ? row(known).incarnation : 0};
  if (!is_own && !believable(alive.incarnation, held, claim.authority)) return absurd(claim, known);
  if (!is_well_formed(claim, alive)) return outcome(Kind::refused, claim, known);
  if (!known.valid()) return apply_to_unknown(now, claim, alive);
  // Whatever we have heard in this run is newer than what our last run has saved.
  if (claim.is_from_last_run()) return outcome(Kind::stale, claim, known);

  Row& row = rows_[known.index];
  const AddressRuling address = judge_claimed_address(now.steady, claim, alive, known);
  const bool same_facts = address == AddressRuling::same && same_bytes(interner_->view(row.meta), alive.meta) &&
                          same_bytes(row.versions, alive.vsn);
  if (is_own) {
    // In the heartbeat protocol, a member may change its facts within a generation.
    CHECK(alive.incarnation.value > row.incarnation ||
          (family_ == Family::heartbeat && alive.incarnation.value == row.incarnation && is_up(row.verdict)));
  } else if (const auto rejection = maybe_reject(alive, row, address, same_facts)) {
    return outcome(*rejection, claim, known);
  }
  return accept_alive(now, claim, alive, known, address, same_facts);
}

bool MemberTable::is_well_formed(const Claim& claim, const AliveClaim& alive) const {
  // The incarnation 0 is reserved for members that are only remembered from the last run.
  return (alive.incarnation.value > 0 || claim.is_from_last_run()) && versions_fit(alive.vsn, ours_) &&
         !alive.name.empty() && alive.name.size() <= kNameBytesMax &&
         Address::from_ip(alive.addr, alive.port).valid() && alive.meta.size() <= meta_bytes_max_;
}

Outcome MemberTable::apply_to_unknown(Now now, const Claim& claim, const AliveClaim& alive) {
  CHECK(alive.name != self_name_ || claim.kind == Claim::Kind::own);
  const bool is_pruned = prunes_.time_of(alive.name).has_value();
  if (is_pruned && claim.is_from_last_run()) return outcome(Kind::stale, claim, MemberId{});
  // A peer that has missed the prune may also have missed the failure, so the member itself must answer.
  const bool is_believed = is_pruned ? claim.answered : claim.trust != Trust::stranger;
  return is_believed ? appear(now, claim, alive) : outcome(Kind::unverified, claim, MemberId{});
}

AddressRuling MemberTable::judge_claimed_address(Time now, const Claim& claim, const AliveClaim& alive,
                                                 MemberId id) const {
  const AddressRuling address = ruling(now, id, alive.addr, alive.port);
  // The conflict has been settled already, by asking at the addresses (join/moves).
  if (claim.kind == Claim::Kind::moved && address == AddressRuling::conflict) return AddressRuling::take;
  // A rumor of an earlier run may come late, as from a process that was paused. So the address is asked first,
  // unless it is in another zone and could not answer.
  if (address == AddressRuling::take && family_ == Family::swim && !is_far(id) &&
      may_be_of_earlier_run(claim, rows_[id.index]))
    return AddressRuling::conflict;
  return address;
}

// Returns why another node's claim does not replace the row, if there is a reason.
std::optional<Outcome::Kind> MemberTable::maybe_reject(const AliveClaim& alive, Row& row, AddressRuling address,
                                                       bool same_facts) {
  if (address == AddressRuling::conflict) return Kind::conflict;
  if (alive.name == self_name_) {
    // Only we change our own row. A claim that could replace it on other nodes must be refuted.
    const bool harmless =
        alive.incarnation.value < row.incarnation || (alive.incarnation.value == row.incarnation && same_facts);
    return harmless ? Kind::stale : Kind::about_self;
  }
  // A member that returns at another address may begin its incarnations again.
  if (address != AddressRuling::same) return std::nullopt;
  const Standing held{row.verdict, Incarnation{row.incarnation}};
  if (!supersedes(family_, {Verdict::alive, alive.incarnation}, held)) return Kind::stale;
  // It was forced to leave while we only remembered it, so that leave is about the run that we now hear of. If
  // the member runs, it refutes the leave.
  if (family_ == Family::swim && row.verdict == Verdict::left && row.incarnation == 0) {
    view_hash_ -= view_share(row);
    row.incarnation = alive.incarnation.value;
    view_hash_ += view_share(row);
    return Kind::stale;
  }
  return std::nullopt;
}

Outcome MemberTable::accept_alive(Now now, const Claim& claim, const AliveClaim& alive, MemberId known,
                                  AddressRuling address, bool same_facts) {
  Row& row = rows_[known.index];
  const bool was_only_remembered = row.incarnation == 0;
  Outcome result = outcome(Kind::accepted, claim, known);
  result.raised = alive.incarnation.value > row.incarnation;
  const Verdict before = row.verdict;
  drop_accusers(known);
  view_hash_ -= view_share(row);
  // Another program may run under this name now, so it must show again what it supports.
  if (address != AddressRuling::same) row.named_cluster = false;
  if (claim.kind != Claim::Kind::own)
    row.speaks_hearsay = row.tells_evidence = row.keeps_state = row.is_plain = false;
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
  } else if (!same_facts || was_only_remembered) {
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
  const Time heard = now.steady - claim.evidence.silent_for;  // only an answer to a join dates it back
  excuses_[id.index] = {heard, claim.evidence.source == Evidence::Source::restarts};
  Outcome result = outcome(Kind::accepted, claim, id);
  result.what = What::excused;
  return result;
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

}  // namespace hearsay::table
