// The lines of JSON in a snapshot.
#pragma once

#include "api/types/kv.h"

namespace hearsay::api {

// clang-format off
HEARSAY_STRUCT(SnapshotLine, "It has one of `key`, `saved_at` and `contents`.",
  (Text, key, "A key. Each of its siblings has a line, the latest one last.", kOmitEmpty),
  (KvValue, content, "", kInline),
  (Optional<Int>, ends_ms, "When the value expires, in milliseconds since 1970.", kOmitEmpty),
  (Text, flags, "Consul's flags of the key.", kOmitEmpty),
  (Text, version, "The version of the key's latest value.", kOmitEmpty),
  (Text, saved_at, "When the snapshot was made.", kOmitEmpty),
  (Text, contents, "The id of a file that the snapshot holds.", kOmitEmpty),
  (Count, bytes, "Its size.", kOmitEmpty));
// clang-format on

}  // namespace hearsay::api
