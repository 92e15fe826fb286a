#include "agent/dns/answers.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/ascii.h"
#include "base/hash.h"
#include "dns/name.h"

namespace hearsay::agent {
namespace {

using dns::Section;
using dns::Type;

constexpr std::string_view kNameServer("\2ns", 3);
constexpr std::string_view kHostmaster("\12hostmaster", 11);
constexpr std::size_t kOtherNameServers = 2;
constexpr std::size_t kTextBytesMax = 255;

template <std::size_t count>
std::array<char, 2 * count> big_endian(const std::array<std::uint16_t, count>& numbers) {
  std::array<char, 2 * count> out{};
  for (std::size_t i = 0; i < count; ++i) {
    out[2 * i] = static_cast<char>(numbers[i] >> 8);
    out[2 * i + 1] = static_cast<char>(numbers[i]);
  }
  return out;
}

std::string big_endian_text(std::initializer_list<std::uint32_t> numbers) {
  std::string out;
  for (const std::uint32_t number : numbers) {
    for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(number >> shift);
  }
  return out;
}

Type type_of(const Address& address) { return address.is_v4() ? Type::a : Type::aaaa; }

// "key=value" as RFC 1464 writes it, cut into texts of at most 255 bytes.
std::string text_data(std::string_view key, std::string_view value) {
  std::string text;
  for (const char c : key) {
    if (c == '=' || c == '`') text += '`';
    text += c;
  }
  text += '=';
  text += value;
  std::string out;
  for (std::size_t at = 0; at < text.size(); at += kTextBytesMax) {
    const std::string part = text.substr(at, kTextBytesMax);
    out += static_cast<char>(part.size());
    out += part;
  }
  return out;
}

class DnsAnswering {
 public:
  DnsAnswering(const dns::Question& question, const DnsZone& zone, DnsDirectory& directory, base::Rng& rng,
               std::uint32_t unix_seconds, dns::Answer& answer)
      : question_(question),
        zone_(zone),
        directory_(directory),
        rng_(rng),
        unix_seconds_(unix_seconds),
        answer_(answer),
        lookup_(read_dns_name(question.name, zone)) {}

  void run() {
    switch (lookup_.kind) {
      case DnsLookup::Kind::foreign:
        return answer_.set_code(dns::Code::refused);
      case DnsLookup::Kind::domain:
        tell_domain();
        break;
      case DnsLookup::Kind::name_server:
        for (const Member* self : directory_.some_members(0)) tell_address(self->address);
        break;
      case DnsLookup::Kind::member:
        tell_member();
        break;
      case DnsLookup::Kind::service:
        tell_service();
        break;
      case DnsLookup::Kind::address:
        tell_address(lookup_.address);
        break;
      case DnsLookup::Kind::owner:
        tell_owner();
        break;
      case DnsLookup::Kind::branch:
        break;
      case DnsLookup::Kind::missing:
        answer_.set_code(dns::Code::name_error);
        break;
    }
    if (answer_.count(Section::answer) == 0 && !answer_.truncated())
      tell_authority(Section::authority, zone_.negative_ttl);
  }

 private:
  using Picked = std::vector<const InstanceRecord*>;

  bool wants(Type type) const { return question_.type == type || question_.type == Type::any; }
  // One that does not fit makes the answer incomplete.
  bool add(Type type, dns::Answer::Parts data) {
    const bool fits = answer_.add(Section::answer, dns::Answer::kQuestion, type, zone_.ttl, data);
    if (!fits) answer_.set_truncated();
    return fits;
  }
  bool tell_address(const Address& address) {
    const Type type = type_of(address);
    return !address.valid() || !wants(type) || add(type, {as_text(address.ip_view())});
  }
  void tell_authority(Section section, std::uint32_t ttl);
  void tell_domain();
  void tell_member();
  void tell_owner();
  void tell_service();
  void tell_addresses(const Picked& picked, std::size_t instances);
  void tell_alias(const std::string& target);
  void tell_places(Picked picked, std::size_t instances);
  void sort_for_client(Picked& picked);
  // Replaces what was told. False: not all fit. `with_addresses`: leaves room for the address of each.
  using Told = std::vector<std::pair<const InstanceRecord*, dns::Answer::Place>>;
  bool tell_targets(const Picked& picked, bool with_addresses, Told& told);
  Picked pick_instances(const ServiceRecords& service);

  const dns::Question& question_;
  const DnsZone& zone_;
  DnsDirectory& directory_;
  base::Rng& rng_;
  std::uint32_t unix_seconds_;
  dns::Answer& answer_;
  DnsLookup lookup_;
};

void DnsAnswering::tell_authority(Section section, std::uint32_t ttl) {
  const std::string numbers = big_endian_text({unix_seconds_, 3600, 600, 86400, zone_.negative_ttl});
  answer_.add(section, lookup_.domain, Type::soa, ttl,
              {kNameServer, lookup_.domain, kHostmaster, lookup_.domain, numbers});
}

void DnsAnswering::tell_domain() {
  if (wants(Type::soa)) tell_authority(Section::answer, zone_.ttl);
  if (!wants(Type::ns)) return;
  std::vector<std::pair<std::string, Address>> servers;
  for (const Member* member : directory_.some_members(kOtherNameServers)) {
    std::string name = dns::make_name(dns_name_of(member->name, member->address, zone_));
    name.pop_back();
    name += lookup_.domain;
    if (add(Type::ns, {name})) servers.emplace_back(std::move(name), member->address);
  }
  for (const auto& [name, address] : servers) {
    answer_.add(Section::additional, name, type_of(address), zone_.ttl, {as_text(address.ip_view())});
  }
}

void DnsAnswering::tell_member() {
  const Member* member = directory_.member(lookup_.name);
  if (member == nullptr || member->status == Status::left) return answer_.set_code(dns::Code::name_error);
  tell_address(member->address);
  if (!wants(Type::txt)) return;
  for (const auto& [key, value] : member->tags) {
    if (!add(Type::txt, {text_data(key, value)})) return;
  }
}

void DnsAnswering::tell_owner() {
  const std::string_view domain = zone_.domains.back();
  const Member* member = directory_.member_at(lookup_.address);
  std::string name;
  if (member != nullptr) {
    name = dns_name_of(member->name, member->address, zone_);
  } else if (const std::string service = directory_.service_at(lookup_.address); !service.empty()) {
    name = service + ".service." + zone_.datacenter;
  }
  name = dns::make_name(name);
  if (name.empty()) return answer_.set_code(dns::Code::name_error);
  name.pop_back();
  if (wants(Type::ptr)) add(Type::ptr, {name, domain});
}

void DnsAnswering::tell_service() {
  const auto service = directory_.service(lookup_.name);
  const Picked picked = service ? pick_instances(*service) : Picked();
  if (picked.empty()) {
    // Below "_tcp.DOMAIN" are names such as "_web._tcp.DOMAIN".
    const bool is_branch = !service && lookup_.tag.empty() && lookup_.name.starts_with('_');
    if (!is_branch) answer_.set_code(dns::Code::name_error);
  } else if (question_.type == Type::srv) {
    tell_places(picked, service->instances.size());
  } else {
    tell_addresses(picked, service->instances.size());
  }
}

DnsAnswering::Picked DnsAnswering::pick_instances(const ServiceRecords& service) {
  Picked picked;
  picked.reserve(service.instances.size());
  for (const InstanceRecord& instance : service.instances) {
    if (lookup_.tag.empty() || std::ranges::find(instance.tags, lookup_.tag) != instance.tags.end()) {
      picked.push_back(&instance);
    }
  }
  rng_.shuffle(std::span(picked));
  return picked;
}

void DnsAnswering::tell_addresses(const Picked& picked, std::size_t instances) {
  std::vector<bool> told(instances);
  const InstanceRecord* elsewhere = nullptr;
  for (const InstanceRecord* instance : picked) {
    if (!instance->address.valid()) {
      elsewhere = instance;
    } else if (!told[instance->same_address]) {
      told[instance->same_address] = true;
      if (!tell_address(instance->address)) return;
    }
  }
  // An alias must be the only record of its name.
  const bool only_elsewhere =
      std::ranges::none_of(picked, [](auto* instance) { return instance->address.valid(); });
  if (only_elsewhere && (wants(Type::a) || wants(Type::aaaa) || wants(Type::cname))) {
    tell_alias(elsewhere->target);
  }
}

// Forwarders do not ask again for the target of an alias, so the address of a member comes with it.
void DnsAnswering::tell_alias(const std::string& target) {
  if (!add(Type::cname, {target})) return;
  const std::string name = base::lower_case(target);
  const DnsLookup there = read_dns_name(name, zone_);
  const Member* member = there.kind == DnsLookup::Kind::member ? directory_.member(there.name) : nullptr;
  if (member == nullptr || member->status == Status::left || !wants(type_of(member->address))) return;
  answer_.add(Section::answer, target, type_of(member->address), zone_.ttl, {as_text(member->address.ip_view())});
}

// An order that differs between machines, and is the same whichever agent they ask.
void DnsAnswering::sort_for_client(Picked& picked) {
  Address client = question_.client.machine();
  if (!client.valid() || client.is_loopback()) {
    for (const Member* self : directory_.some_members(0)) client = self->address.machine();
  }
  std::vector<std::pair<std::uint64_t, const InstanceRecord*>> order;
  order.reserve(picked.size());
  for (const InstanceRecord* instance : picked) {
    base::Hasher hasher;
    hasher.add(client.ip_view());
    hasher.add(instance->target);
    hasher.add(instance->port);
    order.emplace_back(hasher.value(), instance);
  }
  std::ranges::sort(order, {}, &decltype(order)::value_type::first);
  std::ranges::transform(order, picked.begin(), &decltype(order)::value_type::second);
}

void DnsAnswering::tell_places(Picked picked, std::size_t instances) {
  std::vector<bool> seen(instances);
  std::erase_if(picked, [&](const InstanceRecord* instance) {
    const bool is_again = seen[instance->same_place];
    seen[instance->same_place] = true;
    return is_again;
  });
  Told told;
  if (!tell_targets(picked, false, told)) {
    answer_.set_truncated();
    // HAProxy takes its servers from a cut answer, too. A random part would replace them with each answer.
    sort_for_client(picked);
    tell_targets(picked, true, told);
    picked.resize(told.size());
    rng_.shuffle(std::span(picked));
    tell_targets(picked, true, told);
  }
  std::vector<bool> has_address(instances);
  for (const auto& [instance, target] : told) {
    if (!instance->address.valid() || has_address[instance->same_target]) continue;
    has_address[instance->same_target] = true;
    if (!answer_.add(Section::additional, target, type_of(instance->address), zone_.ttl,
                     {as_text(instance->address.ip_view())})) {
      return;
    }
  }
}

bool DnsAnswering::tell_targets(const Picked& picked, bool with_addresses, Told& told) {
  constexpr std::size_t kOwnerBytes = 12;  // a pointer, type, class, time to live, and length
  constexpr std::uint16_t kPriority = 1;
  constexpr std::size_t kNumberBytes = 6;
  std::size_t address_bytes = 0;
  answer_.clear();
  told.clear();
  told.reserve(picked.size());
  for (const InstanceRecord* instance : picked) {
    const auto numbers = big_endian<3>({kPriority, instance->weight, instance->port});
    const std::string_view domain = instance->inside ? lookup_.domain : std::string_view();
    if (with_addresses) {
      address_bytes += kOwnerBytes + instance->address.ip_bytes;
      const std::size_t bytes = kOwnerBytes + kNumberBytes + instance->target.size() + domain.size();
      if (bytes + address_bytes > answer_.bytes_left()) return false;
    }
    if (!answer_.add(Section::answer, dns::Answer::kQuestion, Type::srv, zone_.ttl,
                     {{numbers.data(), numbers.size()}, instance->target, domain})) {
      return false;
    }
    told.emplace_back(instance, answer_.data_place() + kNumberBytes);
  }
  return true;
}

}  // namespace

void answer_dns(const dns::Question& question, const DnsZone& zone, DnsDirectory& directory, base::Rng& rng,
                std::uint32_t unix_seconds, dns::Answer& answer) {
  DnsAnswering(question, zone, directory, rng, unix_seconds, answer).run();
}

}  // namespace hearsay::agent
