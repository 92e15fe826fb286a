// The fields that ?filter may name, for each kind of object. They include those that Consul has and that are always
// empty here, such as the settings of a proxy.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>

namespace hearsay::agent::consul {

enum class Shape : std::uint8_t { node, service, check, health_row, catalogue_row, member, coordinate, event };

// An object with all fields and their empty values. A list has one example, and a map has one under the key "*".
const boost::json::value& example_of(Shape shape);

}  // namespace hearsay::agent::consul
