#include "services/kv/clock_warnings.h"

#include <algorithm>
#include <string>
#include <utility>

namespace hearsay::services::kv {

using component::Context;

namespace {

constexpr Duration kWarningPause = std::chrono::minutes(10);

std::string text_of(std::uint64_t ms) {
  const std::uint64_t hours = ms / 3'600'000;
  return hours >= 48  ? std::to_string(hours / 24) + " days"
         : hours >= 2 ? std::to_string(hours) + " hours"
                      : std::to_string(ms / 60'000) + " minutes";
}

}  // namespace

std::optional<Error> validate_time(const Context& context, const Clock& clock) {
  const std::uint64_t latest = clock.latest_of_most(context.now);
  const std::uint64_t next = clock.next(context.now);
  if (context.members.up() < 2 || next <= latest) return std::nullopt;
  const std::string ahead = text_of((next >> 16) - (latest >> 16) + kAheadMaxMs);
  if (clock.now_ms(context.now) << 16 > latest) {
    return Error{Errc::wrong_state, "this machine's clock is " + ahead + " ahead, and others take nothing dated so",
                 "set it, or theirs; then write again"};
  }
  return Error{Errc::wrong_state,
               "entries here are dated " + ahead + " ahead, and others take nothing that is later than these",
               "`hearsay kv repair` on this machine puts it right"};
}

void ClockWarnings::on_view(Context& context, const Clock& clock, const wire::KvView& theirs) {
  if (has_warned(context)) return;
  const auto apart = [](std::uint64_t a, std::uint64_t b) { return std::max(a, b) - std::min(a, b); };
  const std::uint64_t now = clock.now_ms(context.now);
  const std::int64_t wrong_by = clock.wrong_by_ms();
  std::string wrong;
  if (const auto by = static_cast<std::uint64_t>(std::abs(wrong_by)); by >= kApartMs) {
    wrong = "this machine's clock is " + text_of(by) + (wrong_by < 0 ? " ahead of" : " behind") + " most others'";
  } else if (const std::uint64_t difference = apart(now, theirs.clock_ms); difference >= kApartMs) {
    wrong = "the clock of " + std::string(theirs.sender) + " is " + text_of(difference) +
            (theirs.clock_ms > now ? " ahead of" : " behind") + " this machine's";
  } else {
    return;
  }
  warn(context, wrong +
                    ": set the clock that is wrong. Writes of the shared configuration are dated by it, and later "
                    "ones are dated after them");
}

void ClockWarnings::on_records(Context& context, const Clock& clock, const std::vector<wire::KvRecord>& records) {
  const std::uint64_t latest = clock.latest(context.now);
  const auto ahead = std::ranges::find_if(records, [&](const auto& record) { return record.time > latest; });
  if (ahead == records.end() || has_warned(context)) return;
  warn(context,
       "configuration that " + std::string(ahead->writer) +
           " has written is dated more than a day ahead, and is not taken: set the clock of that machine, or "
           "of this one; then run `hearsay kv repair` there");
}

bool ClockWarnings::has_warned(const Context& context) const {
  return warned_ != Time{} && context.now.steady - warned_ < kWarningPause;
}

void ClockWarnings::warn(Context& context, std::string text) {
  warned_ = context.now.steady;
  context.out.notify({context.now, Warning{std::move(text)}});
}

}  // namespace hearsay::services::kv
