#include "agent/api/kv_views.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/text.h"
#include "base/base64.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::agent {

std::string version_text(const KvVersion& version) {
  return to_string(KvVersion{version.time, http::percent_encode(version.writer), version.life});
}

bool is_text(std::string_view value) { return http::clean_text(value) == value; }

void put_value(std::string_view value, boost::json::object& out) {
  // A control character takes six bytes in JSON. The largest value, if full of them, would exceed the limits of a
  // request and of a stream's line.
  constexpr std::size_t kSmall = 128u << 10;
  if (is_text(value) &&
      (value.size() < kSmall || boost::json::serialize(boost::json::string(value)).size() < value.size() * 4 / 3)) {
    out["value"] = value;
  } else {
    out["base64"] = base::to_base64(as_bytes(value));
  }
}

void put_version(const KvVersion& version, boost::json::object& out) {
  out["version"] = version_text(version);
  out["written"] = time_text(version.written());
  out["writer"] = http::clean_text(version.writer);
}

boost::json::object entry_view(const KvEntry& entry, bool with_value) {
  boost::json::object out;
  out["key"] = http::clean_text(entry.key);
  if (with_value) put_value(entry.value, out);
  put_version(entry.version, out);
  if (entry.ends) {
    out["ends_ms"] = std::chrono::duration_cast<std::chrono::milliseconds>(entry.ends->time_since_epoch()).count();
  }
  if (entry.siblings > 0) out["siblings"] = entry.siblings;
  return out;
}

Error no_key(const std::string& key) {
  return {Errc::not_found, "there is no key " + in_quotes(key), "`hearsay kv list` shows those that there are"};
}

}  // namespace hearsay::agent
