#include "agent/log/notices.h"

#include "agent/handlers/notices.h"
#include "agent/log/log.h"
#include "hearsay/leader.h"

namespace hearsay::agent {
namespace {

// The member or program, and what it did, for notices that can be very frequent. Empty for all others.
std::string deed_of(const Notice& notice) {
  if (const auto* change = notice.as<MemberChange>()) return change->member.name + " changed";
  if (const auto* ended = notice.as<HandlerEnded>()) return ended->program + " ran";
  if (notice.as<LeaderChanged>() != nullptr) return "leaders changed";
  return {};
}

}  // namespace

void NoticeLog::write(const Notice& notice) {
  const LogLevel level = level_of(notice);
  std::string line = describe(notice);
  if (std::string deed = deed_of(notice); !deed.empty()) {
    RecentChanges& deeds = deeds_[{std::move(deed), level}];
    if (++deeds.count > kToldMax) {
      deeds.last = std::move(line);
      return;
    }
  }
  write_(level, line);
}

void NoticeLog::sum_up() {
  for (const auto& [deed, deeds] : std::exchange(deeds_, {})) {
    if (deeds.count <= kToldMax) continue;
    write_(deed.second, deed.first + " " + std::to_string(deeds.count - kToldMax) + " more times within " +
                            std::to_string(kPeriod.count()) + " s, at last: " + deeds.last);
  }
}

}  // namespace hearsay::agent
