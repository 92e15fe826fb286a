#include "agent/dns/answers.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "agent/dns/resolution.h"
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
constexpr std::size_t kOwnerBytes = 12;  // a pointer, type, class, time to live, and length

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
        lookup_(read_dns_name(question.name, zone)),
        resolution_(directory, rng, outside()) {}

  void run() {
    if (lookup_.kind == DnsLookup::Kind::foreign) return answer_.set_code(dns::Code::refused);
    if (!answer_question()) answer_.set_code(dns::Code::name_error);
    if (answer_.count(Section::answer) == aliases_without_address_ && !answer_.truncated())
      write_soa(Section::authority, zone_.negative_ttl);
  }

 private:
  using Picked = DnsResolution::Instances;

  DnsResolution::Outside outside() const {
    if (!question_.recursion_desired || !(wants(Type::a) || wants(Type::aaaa))) return DnsResolution::Outside::stop;
    return question_.may_wait ? DnsResolution::Outside::look_up : DnsResolution::Outside::use_known;
  }
  bool wants(Type type) const { return question_.type == type || question_.type == Type::any; }
  // One that does not fit makes the answer incomplete.
  bool add(Type type, dns::Answer::Parts data) {
    const bool fits = answer_.add(Section::answer, dns::Answer::kQuestion, type, zone_.ttl, data);
    if (!fits) answer_.set_truncated();
    return fits;
  }
  void write_soa(Section section, std::uint32_t ttl);
  void answer_domain();
  // These return whether the name exists.
  bool answer_question();
  bool answer_member(const std::string& datacenter);
  bool answer_reverse();
  bool answer_service();
  bool answer_addresses();
  bool answer_srv();
  std::string name_of_service_at(const Address& machine);
  void sort_for_client(Picked& picked);
  // Replaces what was written. False: not all fit. `with_addresses`: leaves room for the address of each.
  using SrvTargets = std::vector<std::pair<const InstanceRecord*, dns::Answer::Place>>;
  bool write_srv_records(const Picked& picked, const DnsWeights& weights, bool with_addresses, SrvTargets& written);
  // `owners`: the names that are in the additional section already.
  void add_addresses_of_alias(const DnsAddresses& alias, dns::Answer::Place owner, std::set<std::string>& owners);

  const dns::Question& question_;
  const DnsZone& zone_;
  DnsDirectory& directory_;
  base::Rng& rng_;
  std::uint32_t unix_seconds_;
  dns::Answer& answer_;
  DnsLookup lookup_;
  DnsResolution resolution_;
  std::size_t aliases_without_address_ = 0;  // in the answer section; their addresses have another type
};

bool DnsAnswering::answer_question() {
  const auto datacenter = directory_.pick_datacenter(lookup_.datacenter);
  if (!datacenter) return false;
  switch (lookup_.kind) {
    case DnsLookup::Kind::domain:
      answer_domain();
      return true;
    case DnsLookup::Kind::name_server:
    case DnsLookup::Kind::address:
      answer_addresses();
      return true;
    case DnsLookup::Kind::member:
      return answer_member(*datacenter) || directory_.has_member_below(lookup_.name, *datacenter);
    case DnsLookup::Kind::service:
      return answer_service();
    case DnsLookup::Kind::owner:
      return answer_reverse();
    case DnsLookup::Kind::datacenter:
      return directory_.pick_datacenter(lookup_.name).has_value() || directory_.has_datacenter_below(lookup_.name);
    case DnsLookup::Kind::branch:
      return true;
    case DnsLookup::Kind::missing:
    case DnsLookup::Kind::foreign:
      break;
  }
  return false;
}

void DnsAnswering::write_soa(Section section, std::uint32_t ttl) {
  const std::string numbers = big_endian_text({unix_seconds_, 3600, 600, 86400, zone_.negative_ttl});
  answer_.add(section, lookup_.domain, Type::soa, ttl,
              {kNameServer, lookup_.domain, kHostmaster, lookup_.domain, numbers});
}

void DnsAnswering::answer_domain() {
  if (wants(Type::soa)) write_soa(Section::answer, zone_.ttl);
  if (!wants(Type::ns)) return;
  std::vector<std::pair<std::string, Address>> servers;
  for (const DnsMember* member : directory_.some_members(kOtherNameServers)) {
    std::string name = directory_.name_of(member->name, member->address, member->datacenter);
    name += lookup_.domain;
    if (add(Type::ns, {name})) servers.emplace_back(std::move(name), member->address);
  }
  for (const auto& [name, address] : servers) {
    answer_.add(Section::additional, name, type_of(address), zone_.ttl, {as_text(address.ip_view())});
  }
}

bool DnsAnswering::answer_member(const std::string& datacenter) {
  const DnsMember* member = directory_.member(lookup_.name, datacenter);
  if (member == nullptr) return false;
  answer_addresses();
  if (!wants(Type::txt)) return true;
  for (const auto& [key, value] : member->tags) {
    if (!add(Type::txt, {text_data(key, value)})) break;
  }
  return true;
}

bool DnsAnswering::answer_reverse() {
  const DnsMember* member = directory_.member_at(lookup_.address);
  const std::string name = member != nullptr ? directory_.name_of(member->name, member->address, member->datacenter)
                                             : name_of_service_at(lookup_.address);
  if (!name.empty() && wants(Type::ptr)) add(Type::ptr, {name, zone_.domains.back()});
  return !name.empty();
}

// The name of a service leads to this address only while the instance is healthy. That of the address always does.
std::string DnsAnswering::name_of_service_at(const Address& machine) {
  const auto services = directory_.services_at(machine);
  for (const auto& service : services) {
    const auto records = directory_.service(service_key(service.service));
    if (!records) continue;
    const auto healthy = std::ranges::find(records->instances, machine, &InstanceRecord::address);
    if (healthy != records->instances.end()) return dns_name_of(service.service, "service", healthy->datacenter);
  }
  return services.empty() ? "" : dns_name_of(machine, services.front().datacenter);
}

bool DnsAnswering::answer_service() {
  if (question_.type == Type::srv ? answer_srv() : answer_addresses()) return true;
  // Below "_tcp.DOMAIN" are names such as "_web._tcp.DOMAIN".
  return (lookup_.tag.empty() && lookup_.name.starts_with('_')) || resolution_.has_tag_below(lookup_);
}

bool DnsAnswering::answer_addresses() {
  const auto found = resolution_.resolve(lookup_);
  if (!found) return false;
  if (found->wait) {
    answer_.postpone(found->wait);
    return true;
  }
  if (!wants(Type::a) && !wants(Type::aaaa)) {
    if (wants(Type::cname) && !found->aliases.empty()) add(Type::cname, {found->aliases.front()});
    return true;
  }
  dns::Answer::Place owner = dns::Answer::kQuestion;
  bool fits = true;
  for (const std::string_view alias : found->aliases) {
    fits = fits && answer_.add(Section::answer, owner, Type::cname, zone_.ttl, {alias});
    owner = answer_.data_place();
  }
  for (const Address& address : found->addresses) {
    if (!fits || !address.valid() || !wants(type_of(address))) continue;
    fits = answer_.add(Section::answer, owner, type_of(address), zone_.ttl, {as_text(address.ip_view())});
  }
  if (!fits) answer_.set_truncated();
  if (!found->addresses.empty()) aliases_without_address_ = found->aliases.size();
  return true;
}

// An order that differs between machines, and is the same whichever agent they ask.
void DnsAnswering::sort_for_client(Picked& picked) {
  Address client = question_.client.machine();
  if (!client.valid() || client.is_loopback()) {
    for (const DnsMember* self : directory_.some_members(0)) client = self->address.machine();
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

bool DnsAnswering::answer_srv() {
  Picked picked = resolution_.pick_instances(lookup_);
  std::size_t numbers = 0;
  for (const InstanceRecord* instance : picked) {
    numbers = std::max({numbers, std::size_t{instance->same_place} + 1, std::size_t{instance->same_target} + 1});
  }
  std::vector<bool> seen(numbers);
  std::map<std::uint32_t, std::optional<DnsAddresses>> aliases;  // by same_target
  std::erase_if(picked, [&](const InstanceRecord* instance) {
    if (seen[instance->same_place]) return true;
    seen[instance->same_place] = true;
    if (!instance->alias) return false;
    const auto [alias, is_new] = aliases.try_emplace(instance->same_target);
    if (is_new) alias->second = resolution_.follow(*instance);
    return !alias->second;
  });
  if (picked.empty()) return false;
  const DnsWeights weights(picked);
  SrvTargets written;
  if (!write_srv_records(picked, weights, false, written)) {
    answer_.set_truncated();
    // HAProxy takes its servers from a cut answer, too. A random part would replace them with each answer.
    sort_for_client(picked);
    write_srv_records(picked, weights, true, written);
    picked.resize(written.size());
    rng_.shuffle(std::span(picked));
    write_srv_records(picked, weights, true, written);
  }
  std::vector<bool> has_address(numbers);
  for (const auto& [instance, target] : written) {
    if (!instance->address.valid() || has_address[instance->same_target]) continue;
    has_address[instance->same_target] = true;
    answer_.add(Section::additional, target, type_of(instance->address), zone_.ttl,
                {as_text(instance->address.ip_view())});
  }
  std::set<std::string> owners;
  for (const auto& [instance, target] : written) {
    if (instance->alias) add_addresses_of_alias(*aliases[instance->same_target], target, owners);
  }
  return true;
}

void DnsAnswering::add_addresses_of_alias(const DnsAddresses& alias, dns::Answer::Place owner,
                                          std::set<std::string>& owners) {
  for (std::size_t i = 0; i < alias.aliases.size(); ++i) {
    if (!owners.insert(base::lower_case(alias.aliases[i])).second) return;
    if (i + 1 == alias.aliases.size()) break;
    if (!answer_.add(Section::additional, owner, Type::cname, zone_.ttl, {alias.aliases[i + 1]})) return;
    owner = answer_.data_place();
  }
  // Clients would take a part of the addresses for all of them.
  std::size_t bytes = 0;
  for (const Address& address : alias.addresses) bytes += kOwnerBytes + address.ip_bytes;
  if (bytes > answer_.bytes_left()) return;
  for (const Address& address : alias.addresses)
    answer_.add(Section::additional, owner, type_of(address), zone_.ttl, {as_text(address.ip_view())});
}

bool DnsAnswering::write_srv_records(const Picked& picked, const DnsWeights& weights, bool with_addresses,
                                     SrvTargets& written) {
  constexpr std::uint16_t kPriority = 1;
  constexpr std::size_t kNumberBytes = 6;
  std::size_t address_bytes = 0;
  answer_.clear();
  written.clear();
  written.reserve(picked.size());
  for (const InstanceRecord* instance : picked) {
    const auto numbers = big_endian<3>({kPriority, weights.of(*instance), instance->port});
    const std::string_view domain = instance->inside ? lookup_.domain : std::string_view();
    if (with_addresses) {
      address_bytes += kOwnerBytes + (instance->alias ? 4U : instance->address.ip_bytes);
      const std::size_t bytes = kOwnerBytes + kNumberBytes + instance->target.size() + domain.size();
      if (bytes + address_bytes > answer_.bytes_left()) return false;
    }
    if (!answer_.add(Section::answer, dns::Answer::kQuestion, Type::srv, zone_.ttl,
                     {{numbers.data(), numbers.size()}, instance->target, domain})) {
      return false;
    }
    written.emplace_back(instance, answer_.data_place() + kNumberBytes);
  }
  return true;
}

}  // namespace

void answer_dns(const dns::Question& question, const DnsZone& zone, DnsDirectory& directory, base::Rng& rng,
                std::uint32_t unix_seconds, dns::Answer& answer) {
  DnsAnswering(question, zone, directory, rng, unix_seconds, answer).run();
}

}  // namespace hearsay::agent
