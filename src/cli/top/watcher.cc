#include "cli/top/watcher.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <chrono>
#include <utility>

#include "http/message.h"

namespace hearsay::cli::top {
namespace {

constexpr std::chrono::milliseconds kRefreshPause{500};
constexpr std::chrono::seconds kRefreshTimeout{3};
constexpr std::size_t kNoticesKept = 100;
// Without news, only the members' ages change.
constexpr unsigned kMembersReusedMax = 3;

}  // namespace

Result<void> refresh(const ApiClient& client, Picture& picture, bool wait) {
  const Duration timeout = wait ? kPatience : kRefreshTimeout;
  auto summary = client.call(api::kGetSummary, {wait}, timeout);
  if (!summary) return Failure(summary.error());
  const auto timeline = client.call(api::kGetTimeline, {picture.last_id}, timeout);
  if (!timeline) return Failure(timeline.error());
  const auto& news = timeline->notices;
  if (!picture.members || !news.empty() || summary->line != picture.summary.line ||
      ++picture.members_reused > kMembersReusedMax) {
    auto members = client.call(api::kListMembers, {}, timeout);
    if (!members) return Failure(members.error());
    picture.members = std::make_shared<const api::MemberList>(std::move(members.answer));
    picture.members_reused = 0;
  }
  picture.summary = std::move(summary.answer);
  picture.last_id = timeline->last_id;
  auto& notices = picture.notices;
  notices.insert(notices.end(), news.begin(), news.end());
  if (notices.size() > kNoticesKept) notices.erase(notices.begin(), notices.end() - kNoticesKept);
  return {};
}

Watcher::Watcher(const ApiClient& client, Picture first)
    : client_(client),
      fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      latest_(std::make_shared<const Picture>(first)),
      thread_(&Watcher::run, this, std::move(first)) {}

Watcher::~Watcher() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  wake_.notify_one();
  thread_.join();
  ::close(fd_);
}

std::shared_ptr<const Picture> Watcher::picture() {
  eventfd_t count = 0;
  ::eventfd_read(fd_, &count);
  const std::lock_guard lock(mutex_);
  return latest_;
}

void Watcher::explain(std::string member) {
  const std::lock_guard lock(mutex_);
  to_explain_ = std::move(member);
  wake_.notify_one();
}

void Watcher::run(Picture picture) {
  std::unique_lock lock(mutex_);
  for (;;) {
    wake_.wait_for(lock, kRefreshPause, [this] { return ending_ || !to_explain_.empty(); });
    if (ending_) return;
    const std::string member = std::exchange(to_explain_, {});
    lock.unlock();
    if (member.empty()) {
      const auto done = refresh(client_, picture, false);
      picture.error = done ? std::nullopt : std::optional(done.error());
    } else {
      const auto why = client_.call(api::kExplainMember, {member});
      picture.explained = member;
      picture.cause = why ? why->cause : why.error().cause;
    }
    lock.lock();
    latest_ = std::make_shared<const Picture>(picture);
    ::eventfd_write(fd_, 1);
  }
}

}  // namespace hearsay::cli::top
