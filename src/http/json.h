// JSON in requests and responses.
#pragma once

#include <boost/json/fwd.hpp>
#include <string_view>

#include "hearsay/result.h"
#include "http/message.h"
#include "runtime/disk/json.h"

namespace hearsay::http {

using disk::clean_text;
using disk::parse_json;
using disk::pretty;

// Parses the body of a request, which must be an object. Errors: invalid_argument, "the body is ..."; callers add
// the cure.
Result<boost::json::value> parse_body(std::string_view body);

}  // namespace hearsay::http
