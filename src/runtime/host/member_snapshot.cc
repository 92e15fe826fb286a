#include "runtime/host/member_snapshot.h"

#include <utility>

namespace hearsay::host {

MemberSnapshot::Members MemberSnapshot::get() const {
  const std::lock_guard lock(mutex_);
  return members_;
}

bool MemberSnapshot::is_fresh() const {
  const std::uint64_t version = node_version_.load(std::memory_order_acquire);
  const std::lock_guard lock(mutex_);
  return version_ == version || std::chrono::steady_clock::now() - built_at_ < kAgeMax;
}

void MemberSnapshot::expire() {
  const std::lock_guard lock(mutex_);
  built_at_ = {};
}

void MemberSnapshot::build(const Node& node) {
  const std::uint64_t version = node.members_version();
  auto members = std::make_shared<const std::vector<Member>>(node.members());
  const std::lock_guard lock(mutex_);
  members_ = std::move(members);
  version_ = version;
  built_at_ = std::chrono::steady_clock::now();
}

}  // namespace hearsay::host
