#include "membership/component/admission.h"

#include <algorithm>

#include "base/utf8.h"
#include "membership/component/zone_rules.h"
#include "wire/serf.h"

namespace hearsay::component {

std::optional<std::string> Admission::refuses(const AdmissionConfig& policy, const table::MemberTable& table,
                                              const table::AliveClaim& alive) const {
  const MemberId known = table.find(alive.name);
  if (!known.valid()) {
    // In a list of members, such a name could look like another one.
    if (!base::is_printable(alive.name) || alive.name.starts_with(' ') || alive.name.ends_with(' '))
      return "its name has characters that cannot be seen";
  }
  const Address address = Address::from_ip(alive.addr, alive.port);
  if (address.valid() && !address.is_unicast()) return "no machine has that address";
  if (table.zones().is_full()) {
    if (const std::string zone = zone_tags_in(alive.meta).zone; !zone.empty() && !table.zones().has(zone)) {
      return "its zone " + zone + " would be one more than the limit of " + std::to_string(kZonesMax) +
             "; a zone counts while it has a member that has neither left nor failed";
    }
  }
  if (policy.admits_all()) return std::nullopt;
  if (known.valid()) {
    const bool same = table.row(known).port == alive.port && same_bytes(table.addr(known), alive.addr) &&
                      same_bytes(table.meta(known), alive.meta);
    if (same || table.is_self(known)) return std::nullopt;
  }
  const bool asks_tags = std::ranges::any_of(policy.rules, [](const auto& rule) { return !rule.tag.empty(); });
  return hearsay::refuses(policy, alive.name, Address::from_ip(alive.addr, alive.port),
                          asks_tags ? wire::decode_tags(alive.meta) : Tags{});
}

void Admission::refused(const Now& now, Outbox& out, const table::AliveClaim& alive, const Address& heard_from,
                        std::string reason) {
  const std::string_view name = alive.name.substr(0, kNameBytesMax);
  auto entry = std::ranges::find_if(entries_, [&](const Entry& held) { return held.refusal.name == name; });
  if (entry == entries_.end()) {
    if (entries_.size() >= kRefusalsKept) {
      entries_.erase(std::ranges::min_element(entries_, {}, [](const Entry& held) { return held.refusal.last; }));
    }
    entry = entries_.insert(entries_.end(), Entry{});
    entry->refusal.name = name;
  }
  Refusal& refusal = entry->refusal;
  refusal.address = Address::from_ip(alive.addr, alive.port);
  refusal.heard_from = heard_from;
  refusal.reason = std::move(reason);
  refusal.last = now.steady;
  ++refusal.count;
  if (now.steady - interval_since_ >= kRefusalInterval) {
    interval_since_ = now.steady;
    warnings_ = 0;
  }
  const bool lately = entry->warned != Time{} && now.steady - entry->warned < kRefusalInterval;
  if (lately || warnings_ >= kRefusalWarningsMax) return;
  ++warnings_;
  entry->warned = now.steady;
  out.notify({now, Warning{"not admitted: " + refusal.name + " at " + to_string(refusal.address) + ": " +
                           refusal.reason}});
}

void Admission::unreached(const Now& now, Outbox& out, std::string_view name, const Address& claimed,
                          const Address& heard_from) {
  const std::string elsewhere =
      same_ip(claimed, heard_from) ? "" : "; what it sends comes from " + ip_to_string(heard_from);
  refused(now, out, {name, {}, claimed.ip_view(), claimed.port, {}, {}}, heard_from,
          "it wants to join but does not answer there" + elsewhere +
              ": check the address that it advertises, and the firewalls");
}

std::vector<Refusal> Admission::latest() const {
  std::vector<Refusal> all;
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) all.push_back(entry->refusal);
  std::ranges::stable_sort(all, [](const Refusal& a, const Refusal& b) { return a.last > b.last; });
  return all;
}

}  // namespace hearsay::component
