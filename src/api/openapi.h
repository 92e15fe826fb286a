// Describes all routes in OpenAPI 3.1.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

namespace hearsay::api {

// `schemas`: those of the named Objects, by name.
boost::json::object openapi(std::string_view version, boost::json::object schemas);

}  // namespace hearsay::api
