// The shared configuration in the structs of the API.
#pragma once

#include <string>
#include <string_view>

#include "api/types/kv.h"
#include "hearsay/kv.h"
#include "hearsay/result.h"

namespace hearsay::agent {

// "1766208941123.0@n7", with characters that are allowed in a header field.
std::string version_text(const KvVersion& version);
// Whether it is valid UTF-8.
bool is_text(std::string_view value);
api::KvStamp stamp_view(const KvVersion& version);
api::KvEntry entry_view(const KvEntry& entry, bool with_value);
Error no_key(const std::string& key);

}  // namespace hearsay::agent
