#include "agent/dns/names.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <span>

#include "base/hex.h"
#include "dns/name.h"

namespace hearsay::agent {
namespace {

using Kind = DnsLookup::Kind;
using LabelSpan = std::span<const std::string_view>;

constexpr std::string_view kV4Owners("\7in-addr\4arpa\0", 14);
constexpr std::string_view kV6Owners("\3ip6\4arpa\0", 10);

std::string joined_labels(LabelSpan labels) {
  std::string out;
  for (const std::string_view label : labels) {
    if (!out.empty()) out += '.';
    out += label;
  }
  return out;
}

template <class Number>
bool read_whole(std::string_view text, Number& number, int base) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size();
}

// "0a000001", or 32 digits.
Address read_hex_address(std::string_view text) {
  std::array<std::uint8_t, 16> ip{};
  if (text.size() != 8 && text.size() != 32) return {};
  for (std::size_t i = 0; i < text.size() / 2; ++i) {
    if (!read_whole(text.substr(2 * i, 2), ip[i], 16)) return {};
  }
  return Address::from_ip({ip.data(), text.size() / 2}, 0);
}

// The address whose parts are written backwards: 4 decimal numbers, or 32 hexadecimal digits.
Address read_reversed(LabelSpan labels, bool v4) {
  std::array<std::uint8_t, 16> ip{};
  const std::size_t bytes = v4 ? 4 : 16;
  if (labels.size() != (v4 ? 4U : 32U)) return {};
  for (std::size_t i = 0; i < labels.size(); ++i) {
    std::uint8_t part = 0;
    if (!read_whole(labels[labels.size() - 1 - i], part, v4 ? 10 : 16) || (!v4 && part > 15)) return {};
    if (v4) {
      ip[i] = part;
    } else {
      ip[i / 2] = static_cast<std::uint8_t>(ip[i / 2] << 4 | part);
    }
  }
  return Address::from_ip({ip.data(), bytes}, 0);
}

// The labels before `domain`, if the name is in it.
std::optional<LabelSpan> labels_below(std::string_view name, const dns::Labels& labels, std::string_view domain) {
  if (!name.ends_with(domain)) return std::nullopt;
  // The same bytes may also be a part of one label.
  const char* begin = name.data() + name.size() - domain.size();
  for (std::size_t i = 0; i < labels.size(); ++i) {
    if (labels[i].data() == begin + 1) return LabelSpan(labels).first(i);
  }
  return std::nullopt;
}

DnsLookup read_service(LabelSpan labels) {
  if (labels.empty()) return {Kind::branch};
  DnsLookup found{Kind::service};
  if (labels.size() == 2 && labels[0].starts_with('_') && labels[1].starts_with('_')) {
    found.name = labels[0].substr(1);
    found.tag = labels[1] == "_tcp" ? "" : labels[1].substr(1);
  } else {
    found.name = labels.back();
    found.tag = joined_labels(labels.first(labels.size() - 1));
  }
  return found;
}

// The label `service` may be missing behind one that begins with '_'.
bool is_kind_label(std::string_view label) {
  return label.starts_with('_') || label == "service" || label == "node" || label == "addr";
}

// REQUIRES: is_kind_label(labels.back())
DnsLookup read_of_kind(LabelSpan labels) {
  const std::string_view kind = labels.back();
  const LabelSpan before = labels.first(labels.size() - 1);
  if (kind.starts_with('_')) return read_service(labels);
  if (kind == "service") return read_service(before);
  if (before.empty()) return {Kind::branch};
  if (kind == "node") return {Kind::member, {}, joined_labels(before)};
  const Address address = before.size() == 1 ? read_hex_address(before[0]) : Address();
  return {address.valid() ? Kind::address : Kind::missing, {}, {}, {}, address};
}

DnsLookup read_below_domain(LabelSpan labels) {
  if (labels.empty()) return {Kind::domain};
  if (labels.size() == 1 && labels[0] == "ns") return {Kind::name_server};
  if (labels.size() == 1 && labels[0] == "dc") return {Kind::branch};
  // The last of these labels counts, because members, services and tags may be called like one.
  std::size_t named = labels.size();
  while (named > 0 && !is_kind_label(labels[named - 1])) --named;
  LabelSpan datacenter = labels.subspan(named);
  if (datacenter.size() > 1 && datacenter.back() == "dc") datacenter = datacenter.first(datacenter.size() - 1);
  if (named == 0) return {Kind::datacenter, {}, joined_labels(datacenter)};
  DnsLookup found = read_of_kind(labels.first(named));
  found.datacenter = joined_labels(datacenter);
  return found;
}

std::string hex_text(const Address& address) { return base::to_hex(address.ip_view()); }

}  // namespace

DnsLookup read_dns_name(std::string_view name, const DnsZone& zone) {
  const dns::Labels labels = dns::labels_of(name);
  for (const std::string_view domain : zone.domains) {
    const auto below = labels_below(name, labels, domain);
    if (!below) continue;
    DnsLookup found = read_below_domain(*below);
    if (domain != zone.domains.front() &&
        labels_below(zone.domains.front(), dns::labels_of(zone.domains.front()), name) &&
        found.kind == Kind::datacenter) {
      found = {Kind::branch};  // a parent of the other domain
    }
    found.domain = domain;
    return found;
  }
  for (const bool v4 : {true, false}) {
    const std::string_view domain = v4 ? kV4Owners : kV6Owners;
    const auto below = labels_below(name, labels, domain);
    if (!below) continue;
    const Address address = read_reversed(*below, v4);
    const Kind none = below->size() < (v4 ? 4U : 32U) ? Kind::branch : Kind::missing;
    return {address.valid() ? Kind::owner : none, domain, {}, {}, address};
  }
  return {};
}

std::string_view dns_label_of(std::string_view datacenter) {
  const bool is_label =
      dns::is_host_name(datacenter) && datacenter.size() <= dns::kLabelBytesMax && !datacenter.contains('.');
  return is_label && !is_kind_label(datacenter) ? datacenter : std::string_view();
}

std::string dns_name_of(const Address& address, std::string_view datacenter) {
  return dns_name_of(hex_text(address), "addr", datacenter);
}

std::string dns_name_of(std::string_view name, std::string_view kind, std::string_view datacenter) {
  std::string text(name);
  text.append(".").append(kind).append(".").append(dns_label_of(datacenter));
  // Leaves 100 bytes for the domain.
  std::string out = dns::is_host_name(name) && text.size() < dns::kNameBytesMax - 100 ? dns::make_name(text) : "";
  if (!out.empty()) out.pop_back();
  return out;
}

}  // namespace hearsay::agent
