#include "agent/checks/check.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/duration_text.h"
#include "base/shorten.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {

using CheckKind = CheckDefinition::Kind;

std::string clean_output(std::string_view output) {
  // A few bytes more, so that a character at the end is whole.
  std::string clean = disk::clean_text(output.substr(0, kCheckOutputBytesMax + 4));
  clean.resize(base::whole_characters(clean, kCheckOutputBytesMax).size());
  clean.resize(clean.find_last_not_of(" \t\r\n") + 1);
  return clean;
}

RunningCheck::RunningCheck(CheckDefinition definition, Health start, double spread, Time now)
    : definition_(std::move(definition)),
      spread_(std::clamp(spread, 0.0, 1.0)),
      health_(start),
      critical_since_(start == Health::critical ? now : kNever),
      successes_(definition_.success_before_passing),
      failures_(definition_.failures_before_critical) {
  if (is_probe()) next_ = now;
  if (definition_.kind == CheckKind::ttl) next_ = later(now, definition_.ttl);
}

bool RunningCheck::is_probe() const { return definition_.runs(); }

bool RunningCheck::is_awaited() const { return is_probe() && !is_known_ && !definition_.initial; }

std::optional<Time> RunningCheck::observed_at() const {
  const bool rests_on_report = definition_.kind == CheckKind::ttl && next_ != kNever;
  return is_probe() || rests_on_report ? std::optional(observed_at_) : std::nullopt;
}

void RunningCheck::on_start(Time now) {
  started_at_ = now;
  pending_since_ = pending_since_.value_or(now);
  is_running_ = true;
  const Duration interval = definition_.interval;
  const Duration earlier = std::chrono::duration_cast<Duration>(interval * (spread_ / 2));
  next_ = later(now, std::exchange(has_run_, true) ? interval : interval - earlier);
}

void RunningCheck::run_soon(Time now) {
  if (is_probe()) next_ = std::min(next_, now);
}

// An instance that answers with a warning still answers, so warnings count as successes, as in Consul.
Health RunningCheck::judge(Health found) {
  if (!is_probe()) return found;
  if (found != Health::critical) {
    failures_ = 0;
    return ++successes_ >= definition_.success_before_passing ? found : health_;
  }
  successes_ = 0;
  ++failures_;
  if (failures_ >= definition_.failures_before_critical) return Health::critical;
  const bool warns = definition_.failures_before_warning != 0 && failures_ >= definition_.failures_before_warning;
  return warns ? std::max(health_, Health::warning) : health_;
}

bool RunningCheck::change(Health health, Time now) {
  if (health == health_) return false;
  health_ = health;
  ++flaps_;
  critical_since_ = health == Health::critical ? now : kNever;
  return true;
}

bool RunningCheck::on_result(Health found, std::string_view output, Now now) {
  is_running_ = false;
  const bool is_first = !checked_;
  checked_ = now.wall;
  is_known_ = true;
  output_ = clean_output(output);
  if (definition_.kind == CheckKind::ttl) next_ = later(now.steady, definition_.ttl);
  const Health health = judge(found);
  // While a threshold holds the health back, that still rests on earlier runs.
  if ((health == Health::passing) == (found == Health::passing)) {
    observed_at_ = is_probe() ? started_at_ : now.steady;
    pending_since_.reset();
  }
  return change(health, now.steady) || is_first;
}

bool RunningCheck::maybe_expire(Now now) {
  if (definition_.kind != CheckKind::ttl || next_ > now.steady) return false;
  next_ = kNever;
  is_known_ = true;
  const std::string last = output_.empty() ? "" : "; the last one: " + output_;
  output_ = clean_output("no report for " + base::duration_text(definition_.ttl) + last);
  return change(Health::critical, now.steady);
}

void RunningCheck::continue_with(Health health, std::string output, Time now) {
  is_known_ = true;
  output_ = std::move(output);
  health_ = health;
  critical_since_ = health == Health::critical ? now : kNever;
}

void RunningCheck::restore(Health health, std::string output, Duration left, Time now) {
  continue_with(health, std::move(output), now);
  const bool stays_critical = left <= Duration::zero() && health == Health::critical;
  next_ = stays_critical ? kNever : later(now, std::clamp(left, Duration::zero(), definition_.ttl));
}

}  // namespace hearsay::agent
