// Members and notices as JSON for the API. Field names are part of the API: only add new ones.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/live_settings.h"
#include "hearsay/host.h"

namespace hearsay::agent {

boost::json::object member_view(const Member& member, Now now);
// The same for the stream of notices: {"at","kind","member","line",...}.
boost::json::object notice_view(const Notice& notice);
// Adds the fields of a service's notice. Bytes that are no text are also added in base64.
void add_fields(const ServiceReport& told, boost::json::object& out);
boost::json::object link_view(const Link& link, Now now);
boost::json::object conflict_view(const NameConflict& conflict);
boost::json::object catch_up_view(const CatchUp& catch_up);
boost::json::object heartbeat_view(const HeartbeatView& view);
// A steady time as a readable wall time, and its age in milliseconds; null for "never".
boost::json::value time_view(Time time, Now now);
boost::json::value age_view(Time time, Now now);
// Everything about a member: {"cause","cut_off","member","address_taken_by","link","changes","testimony","probes"};
// `member` is null if it was forgotten, `cut_off` unless this agent may be cut off.
boost::json::object why_view(const std::vector<Member>& members, const std::vector<Notice>& history,
                             const Explanation& told, const std::optional<CutOff>& cut_off, Now now);
boost::json::object tags_view(const Tags& tags);
boost::json::object error_view(const Error& error);
boost::json::object setting_view(const SettingInForce& setting);
boost::json::array list_view(const std::vector<std::string>& texts);
inline boost::json::string_view text_view(std::string_view text) { return {text.data(), text.size()}; }
// The "kind" of a notice: the change's name, or conflict, link, evidence, command, keys, warning, defunct, or the
// kind of a service's notice.
std::string_view kind_of(const Notice& notice);

}  // namespace hearsay::agent
