// Tells the parts of a host whether it still runs.
//
// Timers, the disk's thread and the embedder's loop may call back after the host has stopped, or after it was
// destroyed. So a part wraps each such callback with guard(), and may then use `this` in it.
#pragma once

#include <atomic>
#include <memory>
#include <utility>

namespace hearsay::host {

class Lifetime {
 public:
  // `owner` holds this object and all parts that use it. REQUIRES: called before guard().
  void set_owner(std::weak_ptr<const void> owner) { owner_ = std::move(owner); }

  // ---- on any thread ----

  void stop() { stopping_ = true; }
  bool is_stopping() const { return stopping_; }
  // Returns a function that calls `work`, unless the host is stopping or gone. It keeps the owner alive only during
  // the call.
  template <class Work>
  auto guard(Work work) const {
    return [this, owner = owner_, work = std::move(work)](const auto&... arguments) {
      if (const auto held = owner.lock(); held != nullptr && !is_stopping()) work(arguments...);
    };
  }

 private:
  std::weak_ptr<const void> owner_;
  std::atomic<bool> stopping_ = false;
};

}  // namespace hearsay::host
