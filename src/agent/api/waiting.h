// Requests that wait until other members have a change.
#pragma once

#include <functional>
#include <optional>

#include "agent/api/reply.h"
#include "agent/member/cluster.h"
#include "api/types/common.h"
#include "hearsay/kv.h"
#include "hearsay/queries.h"
#include "hearsay/state.h"

namespace hearsay::agent {

struct Wait {
  std::optional<Holders> wanted;  // none: the request does not wait
  Duration timeout;
};
// Errors: invalid_argument.
Result<Wait> read_wait(const api::WaitParameters& given);
Result<Wait> read_wait(const api::WaitFor& given);

// The change was made, so this comes with the status 200 even if it is an error. `did`: what the members did, such
// as "heard it".
api::WaitResult wait_view(const Result<QueryEnd>& result, std::string_view did);

// Gets the field `wait` of the answer; none, and at once, if the request does not wait.
using Waited = std::function<void(const std::optional<api::WaitResult>&)>;
template <class Answer>
Waited then_send(Answer answer, const ReplyWith<Answer>& reply) {
  return [answer, reply](const std::optional<api::WaitResult>& result) mutable {
    answer.wait = result;
    reply.send(answer);
  };
}

void wait_for_keys(Cluster& cluster, const KvVersion& version, const Wait& wait, const Reply& reply, Waited then);
// For what this member publishes, which includes its instances. Version 0 is the latest.
void wait_for_state(Cluster& cluster, std::uint64_t version, const Wait& wait, const Reply& reply, Waited then);

}  // namespace hearsay::agent
