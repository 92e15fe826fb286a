// The form of an instance in the published values of its member: lines of text, which `hearsay state` shows.
//
//   service:web-1   service web           health:web-1   critical
//                   port 8080                            check critical http service:web-1 Service 'web' check
//                   weight 10 1
//                   tag v1
//                   meta rack 7
//
// What describes the instance is apart from its health, so that a change of health is a small rumor. In each word,
// a backslash comes before a space, a backslash and an 'n' that stands for a new line. Unknown lines are ignored,
// so that later versions can add some.
//
// If an id cannot be a part of a key, the key has a short form of it, and a line "id" has the whole. The key
// "health:" has the checks of the member itself.
#pragma once

#include <string>
#include <string_view>

#include "base/types/service_keys.h"
#include "hearsay/catalogue.h"

namespace hearsay::catalogue {

using base::kFactsPrefix;
using base::kHealthPrefix;

// "0.0.0.0" or "::": a process listens there, but no client can connect there.
bool is_any_address(std::string_view text);
// What follows the prefix in the keys of this instance.
std::string key_of_id(std::string_view id);

std::string encode_facts(const ServiceInstance& instance);
std::string encode_health(const ServiceInstance& instance);
// Fills in what the text says. `instance.id` must be that of the key. False: it does not describe a valid instance.
bool decode_facts(std::string_view text, ServiceInstance& instance);
// Without a valid health, the instance is critical.
void decode_health(std::string_view text, ServiceInstance& instance);

}  // namespace hearsay::catalogue
