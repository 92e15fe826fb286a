// The shared configuration as JSON of the API.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "hearsay/kv.h"
#include "hearsay/result.h"

namespace hearsay::agent {

// "1766208941123.0@n7", with characters that are allowed in a header field.
std::string version_text(const KvVersion& version);
// Whether it is valid UTF-8.
bool is_text(std::string_view value);
// Adds "value", or "base64" if the value is no text, or is long and shorter in base64.
void put_value(std::string_view value, boost::json::object& out);
// "version", "written", "writer".
void put_version(const KvVersion& version, boost::json::object& out);
boost::json::object entry_view(const KvEntry& entry, bool with_value);

Error no_key(const std::string& key);

}  // namespace hearsay::agent
