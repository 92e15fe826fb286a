// Finds wrong clocks on this machine and on others, and warns of them.
#pragma once

#include <optional>
#include <vector>

#include "membership/component/context.h"
#include "services/kv/clock.h"
#include "wire/kv.h"

namespace hearsay::services::kv {

// Warns of clocks that differ by more than this.
inline constexpr std::uint64_t kApartMs = 600'000;

// Why others would refuse our next write; none: they would accept it.
std::optional<Error> validate_time(const component::Context& context, const Clock& clock);

// Warns of wrong clocks, at most once in ten minutes.
class ClockWarnings {
 public:
  void on_view(component::Context& context, const Clock& clock, const wire::KvView& theirs);
  // Some entries were refused because their time is too far ahead.
  void on_records(component::Context& context, const Clock& clock, const std::vector<wire::KvRecord>& records);

 private:
  void warn(component::Context& context, std::string text);
  bool has_warned(const component::Context& context) const;

  Time warned_{};
};

}  // namespace hearsay::services::kv
