// Finds the token in a request of a Consul client: ?token, X-Consul-Token or "Authorization: Bearer".
#pragma once

#include <vector>

#include "http/message.h"

namespace hearsay::agent::consul {

// Returns requests as Access reads them, of which one must be permitted. There are two if the tokens differ,
// because Consul uses ?token before the headers, and hearsay's releases used it after them. Without a token, there
// is one request without fields.
std::vector<http::Request> credentials_of(const http::Request& request);

}  // namespace hearsay::agent::consul
