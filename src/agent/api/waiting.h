// Requests that wait until other members have a change.
#pragma once

#include <optional>

#include "api/types/common.h"
#include "hearsay/queries.h"
#include "hearsay/state.h"

namespace hearsay::agent {

struct Wait {
  std::optional<Holders> wanted;  // none: the request does not wait
  Duration timeout;
};
// Errors: invalid_argument.
Result<Wait> read_wait(const std::optional<std::string>& wanted, std::optional<Duration> timeout);
Result<Wait> read_wait(const api::WaitFor& given);

// The change was made, so this comes with the status 200 even if it is an error. `did`: what the members did, such
// as "heard it".
api::WaitResult wait_view(const Result<QueryEnd>& result, std::string_view did);

}  // namespace hearsay::agent
