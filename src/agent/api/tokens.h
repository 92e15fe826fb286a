// /v1/tokens and /v1/access: creates and revokes tokens, and tells a caller what it may do.
#pragma once

#include "agent/access/token_store.h"
#include "agent/api/router.h"
#include "agent/config/config.h"
#include "agent/log/log.h"

namespace hearsay::agent {

// `config` is the one in force. All must outlive the router.
void add_token_routes(Router& router, TokenStore& store, const AgentConfig& config, Log& log);

}  // namespace hearsay::agent
