// Serves the page at "/" (docs/page.md). The page contains nothing about the cluster, so it needs no token.
#pragma once

#include "http/message.h"

namespace hearsay::agent {

// The answer to a request for "/": the page, 304 if the browser has it, or 404 if the program was built without it.
http::Response web_page(const http::Request& request);

}  // namespace hearsay::agent
