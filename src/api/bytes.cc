#include "api/bytes.h"

#include <boost/json/serialize.hpp>

#include "base/base64.h"
#include "base/utf8.h"

namespace hearsay::api {
namespace {

Result<std::string> either_form(const std::string& name, const Optional<Text>& text, const Optional<Text>& base64) {
  if (!base64) return text.value_or("");
  if (text)
    return fail(Errc::invalid_argument, "the body has both " + name + " and \"base64\"", "send one of them");
  const auto bytes = base::from_base64(*base64);
  if (!bytes) return fail(Errc::invalid_argument, "\"base64\" is not valid base64", "send a text as " + name);
  return std::string(as_text(*bytes));
}

}  // namespace

Text base64_unless_text(std::string_view bytes) {
  return base::clean_text(bytes) == bytes ? "" : base::to_base64(as_bytes(bytes));
}

Payload payload_of(std::string_view bytes) {
  if (Text base64 = base64_unless_text(bytes); !base64.empty()) return {.base64 = std::move(base64)};
  return {.payload = Text(bytes)};
}

KvValue kv_value_of(std::string_view bytes) {
  // A control character takes six bytes in JSON. The largest value, if full of them, would exceed the limits of a
  // request and of a stream's line.
  constexpr std::size_t kSmall = 128u << 10;
  if (base::clean_text(bytes) == bytes &&
      (bytes.size() < kSmall || boost::json::serialize(boost::json::string(bytes)).size() < bytes.size() * 4 / 3))
    return {.value = Text(bytes)};
  return {.base64 = base::to_base64(as_bytes(bytes))};
}

Result<std::string> bytes_of(const Payload& payload) {
  return either_form("\"payload\"", payload.payload, payload.base64);
}
Result<std::string> bytes_of(const KvValue& value) { return either_form("\"value\"", value.value, value.base64); }

}  // namespace hearsay::api
