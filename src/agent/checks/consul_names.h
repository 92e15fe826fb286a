// Consul allows any name for a service, but members drop instances whose name is no DNS label. So "web.eu" is
// published under a substitute such as "web-eu-0123456789ab", with the original in its metadata, and Consul's API
// translates in both directions. Members of earlier releases see an ordinary service.
//
// The hash keeps "web.eu" apart from "web-eu" and "web/eu". Every agent computes it, so it must never change.
#pragma once

#include <string>
#include <string_view>

#include "hearsay/catalogue.h"

namespace hearsay::agent {

inline constexpr const char* kConsulNameMeta = "hearsay-consul-name";

// The name in the catalogue. A valid or empty name stays as it is.
std::string catalogue_name_of(const std::string& consul_name);
// False: no instance of this service has another name in Consul's API.
bool may_be_substitute(std::string_view service);
// Metadata counts only if it belongs to the instance's name, so that no instance can pose as another service.
const std::string& consul_name_of(const ServiceInstance& instance);

}  // namespace hearsay::agent
