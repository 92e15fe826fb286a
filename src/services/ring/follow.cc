// A ring that follows a membership. This is the only object of the core that other threads may read while it
// changes, so it has a lock. Nodes do not use it.
#include <mutex>
#include <utility>

#include "hearsay/ring.h"

namespace hearsay {

struct Ring::Impl {
  Impl(const MemberList& members, RingOptions given, OnChange listener)
      : options(std::move(given)), on_change(std::move(listener)), map(members, options) {}

  void hear(const MemberList& members) {
    if (last_heard && last_heard->same_as(members)) return;  // several changes may come with the same list
    last_heard = members;
    RingMap next(members, options, map);  // only this thread changes `map`, so it reads it without the lock
    {
      const std::lock_guard lock(mutex);
      map = next;
    }
    const RingMap before = std::exchange(told, std::move(next));
    if (on_change && !before.same_owners(told)) on_change(before, told);
  }

  const RingOptions options;
  const OnChange on_change;
  std::optional<MemberList> last_heard;  // this and `told` are only used where callbacks run
  RingMap told;
  mutable std::mutex mutex;  // guards the members below
  RingMap map;
  std::function<void()> end;
};

Ring::Ring(Membership& membership, RingOptions options, OnChange on_change)
    : impl_(std::make_unique<Impl>(membership.members(), std::move(options), std::move(on_change))) {
  impl_->end = membership.subscribe(
      [impl = impl_.get()](const MemberList& members, const MemberChange*) { impl->hear(members); });
}

Ring::~Ring() { impl_->end(); }

RingMap Ring::map() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->map;
}

}  // namespace hearsay
