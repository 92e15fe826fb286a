// The narrower role that this member is about to get (identity/narrowing.h). A write that it forbids is refused
// already, because other members may have the restriction before they get the write.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/utf8.h"
#include "hearsay/result.h"
#include "hearsay/time.h"
#include "membership/trust/permissions.h"

namespace hearsay::services::kv {

class ComingRole {
 public:
  // By then the restriction has arrived, or its command has failed.
  static constexpr Duration kExpectedFor = std::chrono::seconds(5);

  void expect(Time now, MemberRole role) {
    role_ = std::move(role);
    until_ = later(now, kExpectedFor);
  }

  std::optional<Error> refusal_of(Time now, std::string_view key) const {
    if (now >= until_ || trust::allows(role_, trust::kv_subject(key))) return std::nullopt;
    Error error{
        Errc::wrong_state,
        "this member is being revoked or given a narrower role, and may no longer write " + base::in_quotes(key),
        "write it on a member that may; `hearsay identity list` shows the roles"};
    error.is_forbidden = true;
    return error;
  }

 private:
  MemberRole role_;
  Time until_{};
};

}  // namespace hearsay::services::kv
