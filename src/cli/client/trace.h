// Appends the agent's answers to the file that HEARSAY_HTTP_TRACE names, one line of JSON each.
#pragma once

#include "http/client.h"

namespace hearsay::cli {

// `event`: its name, if the answer is a stream. `json`: empty if the answer is something else.
void trace_answer(const http::Call& call, unsigned status, std::string_view event, std::string_view json);

}  // namespace hearsay::cli
