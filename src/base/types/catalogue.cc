#include "hearsay/catalogue.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/listed.h"
#include "base/utf8.h"

namespace hearsay {
namespace {

// Without control characters, and with at least one character.
bool is_word(std::string_view text, std::size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max && base::is_printable(text) &&
         text.find_first_of(" =") == std::string_view::npos;
}

bool is_label(std::string_view name) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  };
  return !name.empty() && name.size() <= kServiceNameBytesMax && std::ranges::all_of(name, fits) &&
         name.front() != '-' && name.back() != '-';
}

// An IP address or a host name. Clients add the port, so "10.0.0.1:80" would become "10.0.0.1:80:80".
bool is_machine(std::string_view text) {
  if (!is_word(text, 255) || text.find_first_of("/[]*@?#,") != std::string_view::npos) return false;
  if (std::ranges::count(text, ':') == 1) return false;
  if (const auto ip = parse_address(text.substr(0, text.find('%'))))
    return ip->is_unspecified() || ip->is_unicast();
  if (text.ends_with('.')) text.remove_suffix(1);
  if (text.starts_with('.') || text.contains("..") || text.contains(':')) return false;
  // The last label of a host name is never a number (RFC 3696, section 2), so "10.0.0.256" is a mistake.
  return text.substr(text.rfind('.') + 1).find_first_not_of("0123456789") != std::string_view::npos;
}

std::size_t bytes_of(const ServiceInstance& instance) {
  std::size_t bytes = instance.address.size();
  for (const std::string& tag : instance.tags) bytes += tag.size() + 8;
  for (const auto& [key, value] : instance.meta) bytes += key.size() + value.size() + 8;
  for (const auto& [tag, place] : instance.tagged_addresses) bytes += tag.size() + place.address.size() + 16;
  for (const CheckResult& check : instance.checks)
    bytes += check.id.size() + check.name.size() + check.kind.size() + check.notes.size() + 32;
  return bytes;
}

}  // namespace

std::string service_key(std::string_view service) { return base::lower_case(service); }

std::optional<Error> fault_of(const ServiceInstance& instance) {
  if (!is_label(instance.service)) {
    return Error{Errc::invalid_argument,
                 instance.service.empty()
                     ? "the service has no name"
                     : "\"" + instance.service.substr(0, 128) + "\" is not a valid name for a service",
                 "use 1 to 63 letters, digits, '-' and '_', as in \"web-frontend\": DNS carries nothing else"};
  }
  if (!instance.id.empty() && (instance.id.size() > kInstanceIdBytesMax || !base::is_printable(instance.id))) {
    return Error{
        Errc::invalid_argument, "\"" + instance.id.substr(0, 128) + "\" is not a valid id for an instance",
        "use 1 to " + std::to_string(kInstanceIdBytesMax) + " bytes without control characters, as in \"web-1\""};
  }
  if (!instance.address.empty() && !is_machine(instance.address)) {
    return Error{
        Errc::invalid_argument,
        "\"" + instance.address.substr(0, 128) + "\" is not an address at which clients can reach \"" +
            instance.service + "\"",
        "write an IP address or a host name, as in \"10.0.0.1\" or \"fd00::1\"; the port has its own field"};
  }
  if (const std::size_t bytes = bytes_of(instance); bytes > kInstanceBytesMax) {
    return Error{Errc::too_large,
                 "\"" + instance.service + "\" says " + std::to_string(bytes) + " bytes about itself, of which " +
                     std::to_string(kInstanceBytesMax) + " are allowed",
                 "shorten its tags and metadata; larger things belong into the shared configuration (hearsay kv)"};
  }
  return std::nullopt;
}

std::string FoundInstance::host() const {
  if (!address.empty()) return address;
  Address ip = member_address;
  ip.port = 0;
  std::string text = to_string(ip);  // "10.0.0.1:0", "[fe80::1]:0"
  text.resize(text.rfind(':'));
  return text.starts_with('[') ? text.substr(1, text.size() - 2) : text;
}

std::uint16_t FoundInstance::weight_now() const {
  const Health now = overall();
  return now == Health::passing ? weight : now == Health::warning ? weight_warning : std::uint16_t{0};
}

void ServiceChanged::fields(Fields& to) const {
  to.text("service", service);
  to.number("version", version);
  to.number("passing", passing);
  to.number("warning", warning);
  to.number("critical", critical);
  to.list("healthy", healthy);
}

std::string ServiceChanged::line() const {
  const std::uint32_t up = passing + warning;
  if (up + critical == 0) return "service " + service + " has no instances any more";
  return "service " + service + ": " + std::to_string(up) + " of " + std::to_string(up + critical) +
         " instances are healthy" + (healthy.empty() ? "" : ": " + base::listed(healthy));
}

void ChecksAsked::fields(Fields& to) const { to.text("from", from); }

std::string ChecksAsked::line() const { return from + " asks for the results of checks"; }

void CatalogueFigures::fields(Fields& to) const {
  to.number("services", services, "services that have instances");
  to.number("passing", passing, "instances that are healthy");
  to.number("warning", warning, "instances with a warning");
  to.number("critical", critical, "instances that get no requests");
  to.number("changes_total", changes, "changes of services that this node has heard of");
}

std::string CatalogueFigures::line() const {
  return std::to_string(services) + " services, " + std::to_string(passing + warning) + " of " +
         std::to_string(passing + warning + critical) + " instances healthy";
}

}  // namespace hearsay
