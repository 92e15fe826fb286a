// The embedder's functions that receive a host's notices.
//
// They run through runtime/host/callbacks, perhaps later and on another thread. Each notice goes to those that were
// listening when it occurred. If too many notices wait, new ones are dropped, and the listeners get one warning
// instead.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "hearsay/notice.h"
#include "runtime/host/callbacks.h"
#include "runtime/host/lifetime.h"

namespace hearsay::host {

struct Listener {
  std::function<void(const Notice&)> hear;
  std::function<void()> on_missed{};  // called when notices were missed; may be null
  bool removed = false;               // changed and read where callbacks run
};
using Listening = std::shared_ptr<Listener>;

// Belongs to the loop's thread.
class Listeners {
 public:
  Listeners(const Lifetime& lifetime, Callbacks& callbacks) : lifetime_(lifetime), callbacks_(callbacks) {}

  void add(Listening listener) { listeners_.push_back(std::move(listener)); }
  void remove(const Listening& listener) { std::erase(listeners_, listener); }
  void deliver(const Notice& notice);

 private:
  void report_missed(const Notice& notice);
  // Runs where callbacks run.
  void call_each(const std::vector<Listening>& listeners, const std::function<void(const Listener&)>& call);

  const Lifetime& lifetime_;
  Callbacks& callbacks_;
  std::vector<Listening> listeners_;
  std::atomic<std::uint64_t> missed_ = 0;  // notices that were dropped, and not yet reported
};

}  // namespace hearsay::host
