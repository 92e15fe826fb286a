#include "agent/checks/consul_names.h"

#include "base/hex.h"
#include "base/sha256.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kNameHashBytes = 6;
constexpr std::size_t kNameSuffixBytes = 1 + 2 * kNameHashBytes;

}  // namespace

std::string catalogue_name_of(const std::string& consul_name) {
  if (consul_name.empty() || !fault_of(ServiceInstance{.service = consul_name})) return consul_name;
  const std::string key = service_key(consul_name);
  std::string name = key.substr(0, kServiceNameBytesMax - kNameSuffixBytes) + "-";
  for (char& c : name) {
    const bool fits = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
    if (!fits) c = '-';
  }
  if (name.front() == '-') name.front() = 'x';
  const auto hash = base::sha256(as_bytes(key));
  return name + base::to_hex(ByteView(hash).first(kNameHashBytes));
}

bool may_be_substitute(std::string_view service) {
  return service.size() > kNameSuffixBytes && service.rfind('-') == service.size() - kNameSuffixBytes;
}

const std::string& consul_name_of(const ServiceInstance& instance) {
  if (!may_be_substitute(instance.service)) return instance.service;
  const auto original = instance.meta.find(kConsulNameMeta);
  const bool belongs = original != instance.meta.end() && catalogue_name_of(original->second) == instance.service;
  return belongs ? original->second : instance.service;
}

}  // namespace hearsay::agent
