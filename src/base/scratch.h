// Memory that is reused from one input to the next.
#pragma once

#include <cstddef>

namespace hearsay::base {

// The bytes that a buffer keeps for the next input: enough for probes and gossip. The memory of whole tables is
// released, because they are rare, large in a large cluster, and many nodes may run in one process.
inline constexpr std::size_t kScratchBytesKept = std::size_t{4} << 10;

// Empties a vector, and releases its memory if it is too large to keep.
template <class Vector>
void recycle(Vector& scratch) {
  scratch.clear();
  if (scratch.capacity() * sizeof(typename Vector::value_type) > kScratchBytesKept) Vector().swap(scratch);
}

}  // namespace hearsay::base
