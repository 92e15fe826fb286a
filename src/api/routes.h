// All routes of the HTTP API, with their types. The table is api/routes.inc.
#pragma once

#include "api/json.h"
#include "api/route.h"
#include "api/types/access.h"
#include "api/types/agent.h"
#include "api/types/common.h"
#include "api/types/events.h"
#include "api/types/evidence.h"
#include "api/types/files.h"
#include "api/types/identity.h"
#include "api/types/info.h"
#include "api/types/keys.h"
#include "api/types/kv.h"
#include "api/types/leaders.h"
#include "api/types/members.h"
#include "api/types/notices.h"
#include "api/types/overview.h"
#include "api/types/ring.h"
#include "api/types/services.h"
#include "api/types/state.h"

namespace hearsay::api {

#define ROUTE(name, method, path, mode, resource, Request, Answer, ...) extern const Route<Request, Answer> k##name;
#include "api/routes.inc"
#include "api/types/rollouts.h"
#undef ROUTE

std::span<const AnyRoute* const> all_routes();

}  // namespace hearsay::api
