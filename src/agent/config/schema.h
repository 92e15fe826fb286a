// The JSON Schema with which editors complete and check agent.toml. It describes the documented spellings; the
// agent accepts more, such as "LAN" or "yes".
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "settings/setting.h"

namespace hearsay::agent {

// In draft 7, which all editors know.
std::string config_schema();

// As TOML. Empty: the key is not set by default, or its default depends on other keys.
std::string fixed_default(const settings::Description& row);

// The schemas of a service and of its checks for the OpenAPI description, by name.
boost::json::object definition_schemas();

}  // namespace hearsay::agent
