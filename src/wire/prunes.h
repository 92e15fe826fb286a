// The prunes that a hearsay node appends to Serf's part of a push/pull: a msgpack array of [name, Lamport time,
// seconds for which to keep it]. Serf and earlier releases stop reading before it.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/byte_io.h"
#include "hearsay/ids.h"

namespace hearsay::wire {

struct Prune {
  std::string_view name;
  LamportTime time;
  std::uint32_t keep_seconds = 0;
};

// Writes nothing if there are none.
void append_prunes(base::ByteWriter& out, std::span<const Prune> prunes);
// The first `max` prunes that follow the Serf message in `state`; none if they cannot be read.
std::vector<Prune> prunes_in(ByteView state, std::size_t max);

}  // namespace hearsay::wire
