#include "agent/api/kv_views.h"

#include "agent/api/views.h"
#include "api/bytes.h"
#include "api/text.h"
#include "base/utf8.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::agent {

std::string version_text(const KvVersion& version) {
  return to_string(KvVersion{version.time, http::percent_encode(version.writer), version.life});
}

bool is_text(std::string_view value) { return http::clean_text(value) == value; }

api::KvStamp stamp_view(const KvVersion& version) {
  return {version_text(version), api::time_text(version.written()), version.writer};
}

api::KvEntry entry_view(const KvEntry& entry, bool with_value) {
  api::KvEntry out{.key = entry.key, .stamp = stamp_view(entry.version), .siblings = entry.siblings};
  if (with_value) out.content = api::kv_value_of(entry.value);
  if (entry.ends) out.ends_ms = whole_ms(entry.ends->time_since_epoch());
  return out;
}

Error no_key(const std::string& key) {
  return {Errc::not_found, "there is no key " + base::in_quotes(key),
          "`hearsay kv list` shows those that there are"};
}

}  // namespace hearsay::agent
