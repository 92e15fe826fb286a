#include "membership/table/member_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"

namespace hearsay::table {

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
