// What a hearsay node appends to Serf's part of a push/pull. Serf and earlier releases stop reading before it.
// - Its prunes: a msgpack array of [name, Lamport time, seconds for which to keep it].
// - With limited roles, its signed leaves: a second array, of [name, Lamport time, prune, proof].
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/byte_io.h"
#include "hearsay/ids.h"
#include "wire/messages.h"

namespace hearsay::wire {

struct Prune {
  std::string_view name;
  LamportTime time;
  std::uint32_t keep_seconds = 0;
};

// Writes nothing if both are empty.
void append_prunes(base::ByteWriter& out, std::span<const Prune> prunes,
                   std::span<const LeaveIntent> signed_leaves = {});
// The first `max` of those that follow the Serf message in `state`; none if they cannot be read.
std::vector<Prune> prunes_in(ByteView state, std::size_t max);
std::vector<LeaveIntent> signed_leaves_in(ByteView state, std::size_t max);

}  // namespace hearsay::wire
