#include "agent/serf_config/settings.h"

#include <string>
#include <utility>

#include "agent/serf_config/tags_file.h"
#include "agent/setting_kinds.h"
#include "agent/syslog.h"
#include "dns/multicast.h"

namespace hearsay::agent {

void add_settings_from_serf(std::vector<Setting>& all) {
  all.push_back(flag(
      "syslog", [](auto& c) -> auto& { return c.syslog; }));
  all.push_back(text(
      "syslog_facility", "a facility such as \"daemon\"", [](auto& c) -> auto& { return c.syslog_facility; }));
  all.push_back(text(
      "syslog_tag", "a word", [](auto& c) -> auto& { return c.syslog_tag; }));
  all.push_back(text(
      "discover", "a name", [](auto& c) -> auto& { return c.discover.name; }));
  all.push_back(text(
      "discover_interface", "the name of an interface", [](auto& c) -> auto& { return c.discover.interface; }));
  all.push_back(flag(
      "discover_ipv4", [](auto& c) -> auto& { return c.discover.ipv4; }));
  all.push_back(flag(
      "discover_ipv6", [](auto& c) -> auto& { return c.discover.ipv6; }));
  all.push_back(text(
      "tags_file", "the path of a file", [](auto& c) -> auto& { return c.tags_file; }));
  all.push_back(text(
      "serf_snapshot", "the path of a file", [](auto& c) -> auto& { return c.serf_snapshot; }));
  all.push_back(flag(
      "rejoin_after_leave", [](auto& c) -> auto& { return c.rejoin_after_leave; }));
}

void check_settings_from_serf(Loaded& loaded) {
  AgentConfig& config = loaded.config;
  const auto refuse = [&](const std::string& key, std::string cause, std::string cure) {
    const auto place = config.places.find(key);
    loaded.faults.push_back(
        {place == config.places.end() ? "" : place->second, key, std::move(cause), std::move(cure)});
  };
  if (config.syslog && !syslog_facility_of(config.syslog_facility)) {
    refuse("syslog_facility", "\"" + config.syslog_facility + "\" is not a syslog facility",
           "write for example daemon, user, or local0 to local7");
  }
  if (config.syslog && !is_syslog_tag(config.syslog_tag)) {
    refuse("syslog_tag", "\"" + config.syslog_tag + "\" is not a valid syslog tag",
           "use 1 to 32 letters, digits, '-', '_' and '.'");
  }
  if (const DiscoverConfig& discover = config.discover; !discover.name.empty()) {
    if (dns::serf_service_name(discover.name).empty())
      refuse("discover", "\"" + discover.name + "\" does not fit into a name of DNS",
             "use at most 57 letters and digits");
    if (!discover.ipv4 && !discover.ipv6)
      refuse("discover", "both IPv4 and IPv6 are switched off for it", "allow one of them");
  }
  if (!config.serf_snapshot.empty() && config.data_dir.empty()) {
    refuse("serf_snapshot", "without a data directory, every start would read it and run the same events again",
           "set data_dir, or set serf_snapshot to \"\"");
  }
  if (config.tags_file.empty()) return;
  const auto tags = read_tags_file(config.tags_file, loaded.warnings);
  if (!tags) return refuse("tags_file", tags.error().cause, tags.error().cure);
  for (const auto& [key, value] : *tags) {
    if (config.node.tags.emplace(key, value).second) config.tags_of_file.push_back(key);
  }
}

}  // namespace hearsay::agent
