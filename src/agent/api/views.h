// Converts members and notices to the structs of the API.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/live_settings.h"
#include "api/types/evidence.h"
#include "hearsay/host.h"

namespace hearsay::agent {

api::Member member_view(const Member& member, Now now);
api::Notice notice_view(const Notice& notice);
// The fields of a service's notice or figures. Bytes that are no text are also added in base64.
boost::json::object fields_of(const ServiceReport& report);
api::Link link_view(const Link& link, Now now);
api::Claims claims_view(const NameConflict& conflict);
api::CatchUp catch_up_view(const CatchUp& catch_up);
api::Heartbeat heartbeat_view(const HeartbeatView& view);
// A steady time as a readable wall time, and its age in milliseconds; none for "never".
std::optional<std::string> time_view(Time time, Now now);
std::optional<std::int64_t> age_view(Time time, Now now);
api::Why why_view(const std::vector<Member>& members, const std::vector<Notice>& history, const Explanation& told,
                  const std::optional<CutOff>& cut_off, Now now);
api::ErrorDetail error_view(const Error& error);
Error unknown_member(std::string_view name);

inline std::int64_t whole_ms(Duration duration) { return duration / std::chrono::milliseconds(1); }
inline std::int64_t whole_us(Duration duration) { return duration / std::chrono::microseconds(1); }

// `view(item, more...)` for each item.
template <class Items, class View, class... More>
auto list_view(const Items& items, View view, const More&... more) {
  std::vector<decltype(view(*std::begin(items), more...))> out;
  for (const auto& item : items) out.push_back(view(item, more...));
  return out;
}

// The "kind" of a notice: the change's name, or conflict, link, evidence, command, keys, warning, defunct, or the
// kind of a service's notice.
std::string_view kind_of(const Notice& notice);

}  // namespace hearsay::agent
