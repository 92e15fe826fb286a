#include "saving/handled.h"

#include <algorithm>
#include <any>
#include <utility>

#include "base/hash.h"
#include "hearsay/queries.h"

namespace hearsay::saving {
namespace {

// A node drops events that are more than this behind its clock, so their records are not needed.
constexpr std::uint64_t kEventTimesKept = 512;

// Queries of hearsay's own start no program, and can be answered any number of times.
bool is_for_application(const QueryAsked& query) {
  return query.ticket != 0 && !query.name.starts_with("_hearsay_");
}

// Without the time, which changes when a query is repeated because it seemed too old.
std::uint64_t hash_of(const QueryAsked& query) {
  base::Hasher hasher;
  hasher.add(std::uint64_t{query.id});
  for (const std::string* text : {&query.from, &query.name, &query.payload}) hasher.add(std::string_view(*text));
  return hasher.value();
}

bool is_answer_to_fire(const Notice& notice) {
  const auto* done = notice.as<CommandDone>();
  return done != nullptr && std::any_cast<FiredEvent>(&done->answer) != nullptr;
}

// Drops those that do not fit. The next run gets them from other members.
void limit_waiting(std::vector<UserEvent>& events) {
  std::vector<UserEvent> kept;
  std::size_t bytes = 0;
  for (UserEvent& event : events) {
    const std::size_t more = event.name.size() + event.payload.size();
    if (kept.size() == kSavedWaitingMax || bytes + more > kSavedWaitingBytesMax) continue;
    bytes += more;
    event.late = false;
    kept.push_back(std::move(event));
  }
  events = std::move(kept);
}

}  // namespace

Handled::Handled(const SavedEvents& last)
    : since_(last.since),
      events_(last.handled.begin(), last.handled.end()),
      queries_(last.queries.begin(), last.queries.end()),
      earlier_events_(events_),
      earlier_queries_(last.queries.begin(), last.queries.end()) {}

bool Handled::admit(const Notice& notice) {
  if (const auto* event = notice.as<UserEvent>()) {
    const EventId id = id_of(*event);
    if (earlier_events_.contains(id)) return false;
    if (is_stopped_) {
      leave_to_next_run(*event);
      return false;
    }
    events_.insert(id);
  } else if (const auto* query = notice.as<QueryAsked>(); query != nullptr && is_for_application(*query)) {
    const std::uint64_t hash = hash_of(*query);
    if (earlier_queries_.contains(hash)) {
      commands_.emplace_back(Ask(CommandId{}, AnswerQuery{query->ticket, std::nullopt}));
      return false;
    }
    if (queries_.size() >= kSavedQueriesMax) queries_.pop_front();
    queries_.push_back(hash);
  } else if (!is_answer_to_fire(notice)) {
    return true;
  }
  held_.push_back({notice});
  return false;
}

void Handled::leave_to_next_run(const UserEvent& event) {
  if (left_.size() < kSavedWaitingMax) left_.push_back(event);
}

void Handled::stop() {
  is_stopped_ = true;
  for (const Held& held : held_) {
    const auto* event = held.notice.as<UserEvent>();
    if (event == nullptr) continue;
    events_.erase(id_of(*event));
    leave_to_next_run(*event);
  }
  std::erase_if(held_, [](const Held& held) { return held.notice.as<UserEvent>() != nullptr; });
}

bool Handled::wants_write() const { return !held_.empty() && held_.back().write == 0 && awaited_ <= written_; }

SavedEvents Handled::take(Time now, std::uint64_t write, EventProgress progress, LamportTime clock) {
  if (wants_write()) {
    awaited_ = write;
    step_ends_ = now + kDiskWaitStep;
    for (Held& held : held_) {
      if (held.write == 0) held.write = write;
    }
  }
  std::erase_if(progress.waiting, [&](const UserEvent& event) { return earlier_events_.contains(id_of(event)); });
  events_.insert(progress.coalesced.begin(), progress.coalesced.end());
  since_ = std::max({since_, progress.since, LamportTime{clock.value - std::min(clock.value, kEventTimesKept)}});
  while (!events_.empty() && (events_.begin()->time < since_ || events_.size() > kSavedHandledMax)) {
    since_.value = std::max(since_.value, events_.begin()->time.value + 1);
    events_.erase(events_.begin());
  }
  SavedEvents saved{
      since_, progress.is_new, {events_.begin(), events_.end()}, left_, {queries_.begin(), queries_.end()}, clock};
  saved.waiting.insert(saved.waiting.end(), progress.waiting.begin(), progress.waiting.end());
  limit_waiting(saved.waiting);
  return saved;
}

void Handled::on_written(std::uint64_t write) {
  written_ = std::max(written_, write);
  if (awaited_ > written_) return;
  steps_ = 0;
  step_ends_ = kNever;
}

Time Handled::next_deadline() const {
  if (!commands_.empty() || held_.size() > kHeldMax) return Time{};
  if (held_.empty()) return kNever;
  return is_written(held_.front()) || steps_ == kDiskWaitSteps ? Time{} : step_ends_;
}

Released Handled::release(Time now) {
  Released released{{}, std::exchange(commands_, {})};
  if (now >= step_ends_ && steps_ < kDiskWaitSteps) {
    ++steps_;
    step_ends_ = now + kDiskWaitStep;
  }
  for (; !held_.empty() && now >= next_deadline(); held_.pop_front()) {
    Notice& notice = held_.front().notice;
    if (const auto* query = notice.as<QueryAsked>()) {
      QueryAsked shortened = *query;
      shortened.patience -= std::clamp<Duration>(now - notice.at.steady, Duration{}, shortened.patience);
      notice.body = ServiceReport(std::move(shortened));
    }
    released.notices.push_back(std::move(notice));
  }
  return released;
}

}  // namespace hearsay::saving
