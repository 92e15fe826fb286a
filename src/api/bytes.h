// JSON has only UTF-8, so values and payloads travel either as text or in base64.
#pragma once

#include "api/types/events.h"
#include "api/types/kv.h"
#include "hearsay/result.h"

namespace hearsay::api {

// Empty if the bytes are valid UTF-8.
Text base64_unless_text(std::string_view bytes);

Payload payload_of(std::string_view bytes);
// Also uses base64 for a long text that is shorter in it.
KvValue kv_value_of(std::string_view bytes);

// Empty if it has neither form. Errors: invalid_argument, if it has both or the base64 is invalid.
Result<std::string> bytes_of(const Payload& payload);
Result<std::string> bytes_of(const KvValue& value);

}  // namespace hearsay::api
