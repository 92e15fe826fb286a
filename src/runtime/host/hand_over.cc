// The part of runtime/host/core that passes on what only this node has, before it stops or leaves.
#include "hearsay/hand_over.h"

#include <algorithm>
#include <string>
#include <utility>

#include "hearsay/events.h"
#include "hearsay/identity.h"
#include "hearsay/zones.h"
#include "runtime/host/core.h"
#include "runtime/host/on_loop.h"

namespace hearsay::host {
namespace {

constexpr Duration kHandOverWithin = HandOverWrites{}.timeout;
constexpr Duration kLookPause = std::chrono::milliseconds(50);

std::string describe_last_copy(std::uint64_t keys) {
  return "no other member keeps running, and this one has no data directory, so its copy of " +
         (keys == 1 ? "1 key" : std::to_string(keys) + " keys") +
         " ends with it: to keep keys while all members are down, give them a data directory";
}

}  // namespace

// Collects the results of the parts, which run at once because a supervisor waits only some seconds.
class Core::Ending {
 public:
  Ending(Core& core, Host::Done done) : core_(core), done_(std::move(done)) {}

  // Reports a loss again that was logged before.
  void repeat(const std::optional<Error>& loss) { first_loss_ = loss; }
  void begin_part() { ++open_; }
  void end_part(std::optional<Error> loss = {}) {
    if (loss) core_.callbacks().log(LogLevel::warning, describe(*loss));
    if (!first_loss_) first_loss_ = std::move(loss);
    if (--open_ > 0 || !done_) return;
    first_loss_ ? done_(Failure(*first_loss_)) : done_(0u);
  }

  const std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::now() + kHandOverWithin;

 private:
  Core& core_;
  Host::Done done_;
  unsigned open_ = 0;
  std::optional<Error> first_loss_;
};

bool Core::has_left() const { return !lifetime_.is_stopping() && !defunct_ && pooled_->node().info().has_left; }

void Core::hand_over(Host::Done done, bool is_leaving) {
  const auto ending = std::make_shared<Ending>(*this, std::move(done));
  ending->begin_part();  // so that it does not end before all parts have begun
  if (has_left()) {
    ending->repeat(lost_at_leave_);
  } else if (!lifetime_.is_stopping() && !defunct_) {
    hand_over_events(ending);
    hand_over_rollouts(ending, is_leaving);  // it may write records
    hand_over_writes(ending);
    ending->begin_part();
    hand_over_verdicts(ending);
    hand_over_identities(ending);
    ending->begin_part();
    hand_over_files(ending);
  }
  ending->end_part();
}

void Core::hand_over_writes(const std::shared_ptr<Ending>& ending) {
  const auto on_end = [this, ending](const CommandDone& done) {
    const auto* answer = std::any_cast<HandOverWrites::Answer>(&done.answer);
    if (answer != nullptr && answer->keys_ending_here > 0)
      callbacks().log(LogLevel::warning, describe_last_copy(answer->keys_ending_here));
    // Other errors say that the node has stopped meanwhile.
    const bool is_lost = done.error && done.error->code == Errc::unreachable;
    ending->end_part(is_lost ? done.error : std::nullopt);
  };
  ending->begin_part();
  command([](CommandId id) { return Ask(id, HandOverWrites{}); }, Waiting{on_end, nullptr});
}

// Only this node can find out which members of its zone have failed. If each member of a zone ended sooner, the
// zone would stay cut off, and all of them would stay alive.
void Core::hand_over_verdicts(const std::shared_ptr<Ending>& ending) {
  const bool is_checking = !lifetime_.is_stopping() && !defunct_ &&
                           std::ranges::any_of(pooled_->node().read(ReadZones{}), &ZoneInfo::is_being_checked);
  if (!is_checking || std::chrono::steady_clock::now() >= ending->deadline) return ending->end_part();
  repeat_soon(&Core::hand_over_verdicts, ending);
}

// Serf agents confirm nothing, so a loss is only logged.
void Core::hand_over_events(const std::shared_ptr<Ending>& ending) {
  ending->begin_part();
  command([](CommandId id) { return Ask(id, HandOverEvents{}); },
          [this, ending](const Result<std::uint32_t>& end) {
            if (!end && (end.error().code == Errc::timed_out || end.error().code == Errc::too_large))
              callbacks().log(LogLevel::warning, describe(end.error()));
            ending->end_part();
          });
}

// No data is lost, so a failure is only logged.
void Core::hand_over_rollouts(const std::shared_ptr<Ending>& ending, bool is_leaving) {
  ending->begin_part();
  command([is_leaving](CommandId id) { return Ask(id, HandOverRollouts{is_leaving}); },
          [this, ending](const Result<std::uint32_t>& end) {
            if (!end && end.error().code == Errc::unreachable)
              callbacks().log(LogLevel::warning, describe(end.error()));
            ending->end_part();
          });
}

void Core::hand_over_identities(const std::shared_ptr<Ending>& ending) {
  const bool misses_members = pooled_->node().info().members[static_cast<std::size_t>(Status::failed)] > 0;
  for (const std::string& change : pooled_->node().read(ListOwnIdentityChanges{})) {
    const auto on_end = [ending, change, misses_members](const CommandDone& done) {
      const auto* end = std::any_cast<QueryEnd>(&done.answer);
      if (end == nullptr || end->answered >= 2 || (end->asked < 2 && !misses_members)) return ending->end_part();
      ending->end_part(Error{Errc::unreachable,
                             "no other member has confirmed the change " + change + " of the identities",
                             "start this member again, or repeat the change at another admitter"});
    };
    ending->begin_part();
    command([&](CommandId id) { return Ask(id, WatchIdentityChange{change, {false, 2}, kHandOverWithin}); },
            Waiting{on_end, nullptr});
  }
}

void Core::hand_over_only_files(Host::Done done) {
  const auto ending = std::make_shared<Ending>(*this, std::move(done));
  ending->begin_part();
  if (lifetime_.is_stopping() || defunct_ || has_left()) return ending->end_part();
  hand_over_files(ending);
}

void Core::hand_over_files(const std::shared_ptr<Ending>& ending) {
  const auto companion = lifetime_.is_stopping() ? nullptr : companion_.lock();
  if (companion == nullptr) return ending->end_part();
  Companion::OnlyHere files;
  use([&](Node& node, Now now) { files = companion->find_only_here(node, now); });
  if (!files.is_wanted_now || std::chrono::steady_clock::now() >= ending->deadline)
    return ending->end_part(files.loss);
  repeat_soon(&Core::hand_over_files, ending);
}

void Core::repeat_soon(void (Core::*part)(const std::shared_ptr<Ending>&), const std::shared_ptr<Ending>& ending) {
  const auto timer = std::make_shared<asio::steady_timer>(loop_, kLookPause);
  timer->async_wait([self = shared_from_this(), part, ending, timer](const boost::system::error_code&) {
    ((*self).*part)(ending);
  });
}

void Core::leave(Host::Done done) {
  const auto announce = [this, done = std::move(done)](const Result<std::uint32_t>& handed) {
    const bool had_left = has_left();
    if (!had_left) lost_at_leave_ = handed ? std::nullopt : std::optional(handed.error());
    command([](CommandId id) { return Leave{id}; },
            [done, handed, had_left](const Result<std::uint32_t>& left) {
              // A lost write matters more than a leave that nobody has heard.
              const bool is_gone = left || left.error().code == Errc::unreachable;
              if (done) done(is_gone && !handed && !had_left ? handed : left);
            });
  };
  hand_over(announce, /*is_leaving=*/true);
}

}  // namespace hearsay::host
