#include "hearsay/config.h"

#include <algorithm>

namespace hearsay {

Config Config::of(Profile profile) {
  using std::chrono::milliseconds;
  using std::chrono::seconds;
  Config config;
  SwimConfig& swim = config.swim;
  switch (profile) {
    case Profile::lan:
      break;  // the members' defaults
    case Profile::local:
      swim.probe_timeout = milliseconds(200);
      swim.indirect_probes = 1;
      swim.suspicion_mult = 3;
      swim.gossip_interval = milliseconds(100);
      swim.retransmit_mult = 2;
      swim.gossip_to_the_dead = seconds(15);
      swim.push_pull_interval = seconds(15);
      swim.stream_timeout = seconds(1);
      config.contact.reconnect_interval = seconds(5);
      break;
    case Profile::wan:
      swim.probe_interval = seconds(5);
      swim.probe_timeout = seconds(3);
      swim.suspicion_mult = 6;
      swim.gossip_interval = milliseconds(500);
      swim.gossip_fanout = 4;
      swim.gossip_to_the_dead = seconds(60);
      swim.push_pull_interval = seconds(60);
      swim.stream_timeout = seconds(30);
      config.contact.reconnect_interval = seconds(30);
      config.state.sync_interval = seconds(5);
      config.heartbeat.interval = seconds(2);
      config.heartbeat.suspect_after = seconds(30);
      config.heartbeat.failed_after = seconds(60);
      config.heartbeat.phi_min_deviation = seconds(1);
      config.heartbeat.phi_pause = seconds(5);
      break;
  }
  return config;
}

std::size_t encoded_bytes(const Tags& tags) {
  // The leading 0xff, the map's header, and a header of one or three bytes for each text (old msgpack).
  const auto text_bytes = [](const std::string& text) { return text.size() + (text.size() > 31 ? 3 : 1); };
  std::size_t bytes = 1 + (tags.size() > 15 ? 3 : 1);
  for (const auto& [key, value] : tags) bytes += text_bytes(key) + text_bytes(value);
  return bytes;
}

Tags with_changes(Tags tags, const Tags& set, const std::vector<std::string>& remove) {
  for (const auto& key : remove) tags.erase(key);
  for (const auto& [key, value] : set) tags[key] = value;
  return tags;
}

std::string tags_complaint(const Tags& tags) {
  const std::size_t bytes = encoded_bytes(tags);
  if (bytes <= kMetaBytesMax) return {};
  const auto largest =
      std::ranges::max_element(tags, {}, [](const auto& tag) { return tag.first.size() + tag.second.size(); });
  return "the tags take " + std::to_string(bytes) + " bytes, the largest of them, \"" +
         largest->first.substr(0, 64) + "\", " + std::to_string(largest->first.size() + largest->second.size());
}

}  // namespace hearsay
