#include "membership/table/history.h"

#include <algorithm>
#include <optional>
#include <type_traits>

namespace hearsay::table {

namespace {

// Joins and updates are facts, not verdicts: the pool may drop them.
bool is_verdict(MemberChange::What what) {
  using What = MemberChange::What;
  return what == What::suspected || what == What::failed || what == What::left || what == What::leaving ||
         what == What::refuted;
}

std::size_t bytes_of(const MemberChange& change) {
  std::size_t bytes = sizeof(Notice) + change.member.name.size() + change.evidence.accuser.size();
  for (const auto& name : change.evidence.confirmers) bytes += sizeof name + name.size();
  return bytes;
}

// Calls visit with each field that the history keeps: all but tags and meta. A new field in one of these structs
// does not compile until it is named here.
template <class Visit>
void each_kept(Now& at, MemberChange& change, Visit& visit) {
  auto& [what, member, evidence] = change;
  auto& [name, address, status, incarnation, intent_time, tags, meta, versions, status_since, last_contact, excuse,
         life, is_self, zone, unreachable_since] = member;
  auto& [source, accuser, confirmers, heard_from, direct_probes, indirect_probes, helpers, nacks,
         stream_probe_failed, local_health, silent_for] = evidence;
  visit.all(name, at.steady, at.wall, what, address, status, incarnation.value, intent_time.value, status_since,
            last_contact, excuse, life, is_self, zone, unreachable_since);
  for (std::uint8_t& version : versions) visit.all(version);
  visit.all(source, accuser, confirmers, heard_from, direct_probes, indirect_probes, helpers, nacks,
            stream_probe_failed, local_health, silent_for);
}

// Reduces fields to numbers. `Number` writes the number that it gets, or reads it, and returns it. So one piece of
// code packs and unpacks.
template <class Number>
struct AsNumbers {
  Number number;

  template <class... Field>
  void all(Field&... fields) {
    (field(fields), ...);
  }
  template <class T>
    requires std::is_scalar_v<T>
  void field(T& value) {
    value = static_cast<T>(number(static_cast<std::uint64_t>(value)));
  }
  void field(Duration& duration) {
    auto count = duration.count();
    field(count);
    duration = Duration(count);
  }
  template <class Clock>
  void field(std::chrono::time_point<Clock, Duration>& time) {
    Duration since = time.time_since_epoch();
    field(since);
    time = std::chrono::time_point<Clock, Duration>(since);
  }
  void field(Address& address) {
    all(address.ip_bytes, address.port, address.scope);
    for (std::size_t i = 0; i < address.ip_bytes && i < address.ip.size(); ++i) field(address.ip[i]);
  }
  void field(Excuse& excuse) {
    auto& [restarts, until] = excuse;
    all(restarts, until);
  }
  template <class T>
  void field(std::optional<T>& value) {
    if (number(std::uint64_t{value.has_value()}) == 0) return;
    if (!value) value = T{};
    field(*value);
  }
  void field(std::string& text) { list(text); }
  void field(std::vector<std::string>& texts) { list(texts); }
  template <class List>
  void list(List& items) {
    items.resize(number(items.size()));
    for (auto& item : items) field(item);
  }
};

// Seven bits in each byte, the lowest first. The eighth says that more follow.
struct PackNumber {
  Bytes out;
  std::uint64_t operator()(std::uint64_t value) {
    std::uint64_t rest = value;
    for (; rest >= 0x80; rest >>= 7) out.push_back(static_cast<std::uint8_t>(rest | 0x80));
    out.push_back(static_cast<std::uint8_t>(rest));
    return value;
  }
};
struct UnpackNumber {
  const std::uint8_t* next = nullptr;
  std::uint64_t operator()(std::uint64_t /*unset*/) {
    std::uint64_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
      const std::uint8_t byte = *next++;
      value |= std::uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return value;
    }
  }
};

Bytes pack_change(Now at, MemberChange change) {
  AsNumbers<PackNumber> packer;
  packer.number.out.reserve(256);
  each_kept(at, change, packer);
  return std::move(packer.number.out);
}

Notice unpack_change(const Bytes& packed) {
  AsNumbers<UnpackNumber> unpacker{{packed.data()}};
  Now at;
  MemberChange change;
  each_kept(at, change, unpacker);
  return {at, std::move(change)};
}

// The member's name is packed first.
std::string packed_name(const Bytes& packed) {
  AsNumbers<UnpackNumber> unpacker{{packed.data()}};
  std::string name;
  unpacker.field(name);
  return name;
}

}  // namespace

void History::add(const Now& at, const MemberChange& change) {
  ++numbers_;
  const std::string& name = change.member.name;
  if (change.what == MemberChange::What::forgotten) {
    kept_.erase(name);
    verdict_.erase(name);
  } else if (is_verdict(change.what)) {
    kept_.erase(name);
    verdict_[name] = numbers_;
  }
  const Bytes packed = pack_change(at, change);
  packed_.insert(packed_.end(), packed.begin(), packed.end());
  recent_.push_back({static_cast<std::uint32_t>(packed.size()), static_cast<std::uint32_t>(bytes_of(change))});
  bytes_ += recent_.back().unpacked;
  shrink();
}

void History::shrink() {
  while (bytes_ > bytes_max_ && recent_.size() > 1) {
    const auto end = packed_.begin() + recent_.front().packed;
    if (!verdict_.empty()) {
      Kept oldest{numbers_ + 1 - recent_.size(), Bytes(packed_.begin(), end)};
      const std::string name = packed_name(oldest.packed);
      const auto last = verdict_.find(name);
      if (last != verdict_.end() && last->second == oldest.number) kept_[name] = std::move(oldest);
    }
    packed_.erase(packed_.begin(), end);
    bytes_ -= recent_.front().unpacked;
    recent_.pop_front();
  }
}

std::vector<Notice> History::all() const {
  std::vector<const Kept*> older;
  older.reserve(kept_.size());
  for (const auto& [name, kept] : kept_) older.push_back(&kept);
  std::ranges::sort(older, {}, &Kept::number);
  std::vector<Notice> notices;
  notices.reserve(older.size() + recent_.size());
  for (const Kept* kept : older) notices.push_back(unpack_change(kept->packed));
  auto next = packed_.begin();
  for (const Sizes& sizes : recent_) {
    notices.push_back(unpack_change(Bytes(next, next + sizes.packed)));
    next += sizes.packed;
  }
  return notices;
}

}  // namespace hearsay::table
