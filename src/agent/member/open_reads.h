// A watch or a blocking query that began while the agent's copy was whole has no mark of an incomplete answer. So
// it ends when the copy stops being whole, and its client asks again.
#pragma once

#include <utility>

#include "agent/member/completeness.h"
#include "http/server.h"

namespace hearsay::agent {

// Whether it is time for http::Server::check_again. The node warns when it has no room, and when it is revoked.
inline bool may_end_completeness(const Notice& notice) { return notice.as<Warning>() != nullptr; }

// Adds that reason for an end to the guard of a read. `find` must outlive it.
inline http::Guard while_whole(http::Guard guard, const FindCompleteness& find, SharedData data,
                               http::Response (*refusal_for)(const Completeness&)) {
  if (!find || find(data).level != Completeness::Level::whole) return guard;
  return [guard = std::move(guard), &find, data, refusal_for](const auto& find_user) {
    const Completeness copy = find(data);
    return copy.level == Completeness::Level::whole ? guard(find_user) : refusal_for(copy);
  };
}

}  // namespace hearsay::agent
