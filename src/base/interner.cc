#include "base/interner.h"

#include <cstring>

#include "base/check.h"

namespace hearsay::base {

Interner::Interner() : by_bytes_(0, ByBytes{this}, ByBytes{this}) { new_handle(); }

Interner::~Interner() {
  for (Handle handle = 0; handle < handles_; ++handle) {
    if (!at(handle).is_inside()) delete[] at(handle).outside;
  }
}

Interner::Handle Interner::new_handle() {
  if (free_.empty()) {
    if (handles_ % kChunk == 0) chunks_.push_back(std::make_unique<Chunk>());
    return handles_++;
  }
  const Handle handle = free_.back();
  free_.pop_back();
  return handle;
}

Interner::Handle Interner::acquire(ByteView bytes) {
  if (bytes.empty()) return 0;
  if (const Handle found = find(bytes); found != 0) return retain(found);
  const Handle handle = new_handle();
  Record& record = at(handle);
  std::uint8_t* place = record.inside.data();
  if (bytes.size() > kInsideMax) place = record.outside = new std::uint8_t[bytes.size()];
  record.length = static_cast<std::uint32_t>(bytes.size());
  record.users = 1;
  std::memcpy(place, bytes.data(), bytes.size());
  by_bytes_.insert(handle);
  return handle;
}

Interner::Handle Interner::find(ByteView bytes) const {
  const auto found = by_bytes_.find(bytes);
  return found == by_bytes_.end() ? 0 : *found;
}

Interner::Handle Interner::retain(Handle handle) {
  if (handle == 0) return 0;
  CHECK(handle < handles_ && at(handle).users > 0);
  ++at(handle).users;
  return handle;
}

void Interner::release(Handle handle) {
  if (handle == 0) return;
  CHECK(handle < handles_ && at(handle).users > 0);
  Record& record = at(handle);
  if (--record.users > 0) return;
  by_bytes_.erase(handle);
  if (!record.is_inside()) delete[] record.outside;
  record = Record{};
  free_.push_back(handle);
}

}  // namespace hearsay::base
