// The answers to ?recurse and ?keys. They are kept in pages, so that a change costs one page however many keys
// there are, and an answer that took many slices still shows one moment.
#pragma once

#include <memory>

#include "agent/consul/endpoint.h"

namespace hearsay::agent::consul {

std::unique_ptr<Reading> open_kv_listing(const Context& context, Call call);

}  // namespace hearsay::agent::consul
