// The members that were pruned, each with the Lamport time of its prune. While a name is here, the table takes it
// back only if the member itself answers. serf/intents fills the list; in the heartbeat protocol it stays empty.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/timers.h"
#include "hearsay/ids.h"
#include "hearsay/time.h"

namespace hearsay::table {

inline constexpr std::size_t kPrunesMax = 1024;  // the one that would expire first is dropped

class Prunes {
 public:
  // Returns false if this prune, or a later one, is known already.
  bool add(const std::string& name, LamportTime time, Time until) {
    if (const auto known = time_of(name); known && *known >= time) return false;
    times_[name] = time;
    expiry_.set(name, until);
    if (times_.size() > kPrunesMax) {
      if (const auto first = expiry_.take_due(expiry_.next_deadline())) times_.erase(*first);
    }
    return true;
  }
  void erase(const std::string& name) {
    times_.erase(name);
    expiry_.cancel(name);
  }
  void expire(Time now) {
    while (const auto due = expiry_.take_due(now)) times_.erase(*due);
  }

  std::optional<LamportTime> time_of(std::string_view name) const {
    const auto found = times_.find(name);
    return found == times_.end() ? std::nullopt : std::optional(found->second);
  }
  const std::map<std::string, LamportTime, std::less<>>& all() const { return times_; }
  Time until(const std::string& name) const { return expiry_.at(name); }
  Time next_deadline() const { return expiry_.next_deadline(); }

 private:
  std::map<std::string, LamportTime, std::less<>> times_;
  base::Timers<std::string> expiry_;
};

}  // namespace hearsay::table
