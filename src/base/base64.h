// Base64 (RFC 4648, with padding): keys in configuration, on the command line and in Serf's key answers.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "hearsay/bytes.h"

namespace hearsay::base {

std::string to_base64(ByteView bytes);
// Nothing if the text is no base64: wrong letters, wrong length, or leftover bits that no encoder writes.
std::optional<Bytes> from_base64(std::string_view text);

}  // namespace hearsay::base
