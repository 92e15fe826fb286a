// Memory that one input uses and the next one uses again: of the same node, or of another one on this thread.
//
// Most of what a node needs for an input is buffers. If thousands of nodes in one process had their own, they
// would push each other out of the processor's caches.
#pragma once

#include <vector>

#include "base/scratch.h"
#include "hearsay/action.h"
#include "hearsay/bytes.h"
#include "membership/component/outbox.h"
#include "wire/envelope.h"

namespace hearsay::engine {

// Buffers for the bytes of one input's actions. The bytes do not move and the buffers keep their capacity, so that
// nothing is allocated in steady state.
class Buffers {
 public:
  // The reference is valid until the next call.
  Bytes& next() {
    if (used_ == buffers_.size()) buffers_.emplace_back();
    Bytes& buffer = buffers_[used_++];
    buffer.clear();
    return buffer;
  }
  void recycle() {
    for (; used_ > 0; --used_) {
      base::recycle(buffers_[used_ - 1]);
    }
    if (buffers_.size() <= kKept) return;
    buffers_.resize(kKept);
    buffers_.shrink_to_fit();
  }

 private:
  static constexpr std::size_t kKept = 8;
  std::vector<Bytes> buffers_;
  std::size_t used_ = 0;
};

struct Scratch {
  std::vector<Action> actions;
  Buffers buffers;  // for the bytes of the actions
  wire::OpenedDatagram opened;
  component::Outbox::Memory outbox;
  std::vector<ByteView> parts;  // of one packet
  wire::SealScratch seal;

  void recycle() {
    base::recycle(actions);
    buffers.recycle();
    base::recycle(seal.packed);
  }
};

}  // namespace hearsay::engine
