#include "runtime/c/queue.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "hearsay/result.h"
#include "runtime/c/copy.h"

namespace hearsay::c {

Queue::Queue() : fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  if (fd_ >= 0) return;
  const std::string why = std::generic_category().message(errno);
  throw_no_value({Errc::io, "no descriptor for the watch: " + why, "raise the limit of open files"});
}

Queue::~Queue() { ::close(fd_); }

void Queue::put(hearsay_kind kind, std::string_view what, std::string_view name,
                std::optional<std::string_view> value, const Member* member, std::uint64_t ticket) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() >= kWaitingNoticesMax || bytes_ >= kWaitingNoticeBytesMax) {
    if (waiting_.back().notice->kind == HEARSAY_MISSED) return;
    kind = HEARSAY_MISSED;
    what = name = "";
    value = "notices were dropped, because the watch was not read in time";
    member = nullptr;
    ticket = 0;
  }
  Copy copy;
  hearsay_notice notice{kind, copy.text(what), copy.text(name), nullptr, 0, nullptr, ticket};
  if (value) {
    notice.value = copy.text(*value);
    notice.value_bytes = value->size();
  }
  if (member != nullptr) notice.member = &(*copy.array<hearsay_member>(1) = copy.member(*member));
  waiting_.push_back({{copy.release(notice), &Copy::destroy}, copy.bytes()});
  bytes_ += copy.bytes();
  ::eventfd_write(fd_, 1);
}

const hearsay_notice* Queue::take() {
  const std::lock_guard lock(mutex_);
  if (waiting_.empty()) return nullptr;
  const hearsay_notice* notice = waiting_.front().notice.release();
  bytes_ -= waiting_.front().bytes;
  waiting_.pop_front();
  eventfd_t count = 0;
  if (waiting_.empty()) ::eventfd_read(fd_, &count);
  return notice;
}

}  // namespace hearsay::c
