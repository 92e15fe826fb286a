#include "http/json.h"

#include <boost/json/value.hpp>

namespace hearsay::http {

Result<boost::json::value> parse_body(std::string_view body) {
  auto parsed = parse_json(body);
  if (!parsed) return fail(Errc::invalid_argument, "the body is " + parsed.error().cause);
  if (!parsed->is_object()) return fail(Errc::invalid_argument, "the body is not a JSON object");
  return parsed;
}

}  // namespace hearsay::http
