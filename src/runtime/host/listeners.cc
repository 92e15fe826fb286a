#include "runtime/host/listeners.h"

#include <string>

namespace hearsay::host {

void Listeners::deliver(const Notice& notice) {
  if (listeners_.empty()) return;
  const bool is_accepted = callbacks_.offer(lifetime_.guard([this, listeners = listeners_, notice] {
    call_each(listeners, [&](const Listener& listener) { listener.hear(notice); });
  }));
  if (!is_accepted) report_missed(notice);
}

void Listeners::report_missed(const Notice& notice) {
  // The warning waits behind the notices in the queue. It counts all that are missed until it runs.
  if (missed_++ != 0) return;
  callbacks_.run(lifetime_.guard([this, listeners = listeners_, at = notice.at] {
    const Notice warning{at, Warning{std::to_string(missed_.exchange(0)) +
                                     " notices are missing here: the event loop that runs the callbacks was too "
                                     "slow; Host::members has the present state"}};
    call_each(listeners, [&](const Listener& listener) {
      listener.hear(warning);
      if (listener.on_missed) listener.on_missed();
    });
  }));
}

void Listeners::call_each(const std::vector<Listening>& listeners,
                          const std::function<void(const Listener&)>& call) {
  for (const Listening& listener : listeners) {
    // If a listener ends the host, the others hear nothing more.
    if (lifetime_.is_stopping()) return;
    if (!listener->removed) callbacks_.guarded("a listener", [&] { call(*listener); });
  }
}

}  // namespace hearsay::host
