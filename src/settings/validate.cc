// validate() of hearsay/config.h: the ranges from the table, and the rules that a range cannot express.
#include <algorithm>

#include "base/base64.h"
#include "base/duration_text.h"
#include "base/types/ephemeral.h"
#include "base/types/zone_tags.h"
#include "base/utf8.h"
#include "hearsay/config.h"
#include "hearsay/state.h"
#include "settings/node_settings.h"

namespace hearsay {
namespace {

std::string whole_seconds(Duration time) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count()) + "s";
}

class Errors {
 public:
  void add(std::string_view key, std::string cause, std::string cure) {
    errors_.push_back({std::string(key), std::move(cause), std::move(cure)});
  }
  void add(std::string_view key, const settings::Read& wrong) {
    if (wrong) add(key, wrong->cause, wrong->cure);
  }
  std::vector<ConfigFault> take() { return std::move(errors_); }

 private:
  std::vector<ConfigFault> errors_;
};

bool printable(std::string_view name) { return base::is_printable(name) && name.find(' ') == name.npos; }

void validate_zones(const Config& config, Errors& errors) {
  const ZonesConfig& zones = config.zones;
  if (zones.advertise && (!zones.advertise->is_unicast() || zones.advertise->port == 0)) {
    errors.add("zones.advertise", "\"" + to_string(*zones.advertise) + "\" is not an address that others can dial",
               "give the IP address and the port that are forwarded to this node");
  }
  if (config.zone.empty()) return;
  if (!is_zone_name(config.zone)) {
    return errors.add(
        "zone", "\"" + config.zone.substr(0, 2 * kZoneBytesMax) + "\" is not a valid zone name",
        "use 1 to " + std::to_string(kZoneBytesMax) + " letters, digits, '-', '_' and '.', as in \"eu-west\"");
  }
  if (config.family != Family::swim)
    errors.add("zone", "the heartbeat family has no zones", "use family = \"swim\", or leave the zone out");
  if (const auto tag = config.tags.find(kZoneTag); tag != config.tags.end() && tag->second != config.zone) {
    errors.add("tags", "the tag zone differs from this node's zone, \"" + config.zone + "\"",
               "leave the tag out; to move the node, change the setting zone and restart it");
  }
  if (zones.timeout / 6 < zones.interval)
    errors.add("zones.timeout", "it is shorter than six times zones.interval", "raise it, or lower the interval");
  if (zones.advertise && !zones.gateway)
    errors.add("zones.advertise", "only gateways use it, and zones.gateway is off", "remove one of the two");
}

void validate_swim(const SwimConfig& swim, Errors& errors) {
  if (swim.probe_timeout >= swim.probe_interval) {
    errors.add("swim.probe_timeout", "it is not shorter than swim.probe_interval",
               "leave time for the indirect probes: choose at most half of the interval");
  }
}

void validate_heartbeat(const Config& config, Errors& errors) {
  const HeartbeatConfig& heartbeat = config.heartbeat;
  if (heartbeat.interval_max != Duration::zero() && heartbeat.interval_max < heartbeat.interval)
    errors.add("heartbeat.interval_max", "it is shorter than heartbeat.interval", "raise it, or choose 0");
  if (heartbeat.failed_after < heartbeat.suspect_after) {
    errors.add("heartbeat.failed_after", "it is shorter than heartbeat.suspect_after",
               "choose about twice heartbeat.suspect_after");
  }
  if (heartbeat.phi_failed < heartbeat.phi_suspect)
    errors.add("heartbeat.phi_failed", "it is lower than heartbeat.phi_suspect", "raise it");
  // phi adapts to the pace of the news. Only if rounds back off does suspect_after limit it, and need this check.
  const bool phi_used = heartbeat.detector == DetectorKind::phi;
  if (config.family != Family::heartbeat || (phi_used && !backs_off(heartbeat))) return;
  if (heartbeat.fanout == 0) return;  // no news at all
  // Otherwise healthy members would be suspected while their news is still on its way.
  const Duration age = age_of_news(heartbeat, heartbeat.expected_members, config.packet_bytes);
  const int times = phi_used ? kPhiAtMost : 1;
  if (times * heartbeat.suspect_after >= age) return;
  errors.add("heartbeat.suspect_after",
             base::duration_text(heartbeat.suspect_after) + " is too short for mode " + name_of(heartbeat.mode) +
                 " with fanout " + std::to_string(heartbeat.fanout) + " and " +
                 std::to_string(heartbeat.expected_members) + " members: updates are up to " + whole_seconds(age) +
                 " old there" + (phi_used ? ", and phi ends at four times this" : ""),
             "choose at least " + whole_seconds(age / times) + ", or a shorter heartbeat." +
                 (backs_off(heartbeat) ? "interval_max" : "interval") +
                 ", a larger fanout, or fewer heartbeat.expected_members");
}

void validate_contact(const ContactConfig& contact, Errors& errors) {
  if (contact.seeds.size() > kSeedsMax) {
    errors.add("contact.seeds", std::to_string(contact.seeds.size()) + " seeds are too many",
               "name at most " + std::to_string(kSeedsMax) + "; a few are enough");
  }
  for (const auto& seed : contact.seeds) {
    if (const auto parts = split_host_port(seed, 1); !parts) {
      errors.add("contact.seeds", parts.error().cause, "write HOST, HOST:PORT, IP:PORT or [IPv6]:PORT");
    }
  }
}

void validate_kv(const KvConfig& kv, Errors& errors) {
  for (const KvSigners& signers : kv.signers) {
    const bool good = !signers.keys.empty() && std::ranges::all_of(signers.keys, [](const std::string& key) {
      const auto bytes = base::from_base64(key);
      return bytes && bytes->size() == 32;
    });
    if (!good) {
      errors.add("kv.signers", "a public key for " + signers.prefix + " is missing or invalid",
                 "`hearsay kv sign --public --key FILE` prints them");
    }
  }
}

void validate_admission(const AdmissionConfig& admission, Errors& errors) {
  for (const auto& rule : admission.rules) {
    if (rule.reason.size() <= kReasonBytesMax) continue;
    errors.add("admit", "a reason is " + std::to_string(rule.reason.size()) + " bytes long",
               "use at most " + std::to_string(kReasonBytesMax) + " bytes");
  }
}

}  // namespace

std::vector<ConfigFault> validate(const Config& config) {
  Errors errors;
  if (config.name.empty()) {
    errors.add("name", "the name is empty", "give every node a name that is unique in its cluster");
  } else if (!printable(config.name)) {
    errors.add("name", "the name holds spaces or control characters", "use letters, digits, '-' and '.'");
  }
  if (!config.advertise.valid() || config.advertise.is_unspecified()) {
    errors.add("advertise", "\"" + to_string(config.advertise) + "\" is not an address that others can dial",
               "advertise an address of this machine that the other nodes reach");
  } else if (config.advertise.port == 0) {
    errors.add("advertise", "the advertised port is 0", "advertise the port that this node is reached at");
  }
  if (is_ephemeral(config.tags) && !config.ephemeral)
    errors.add("tags", "the tag _ephemeral follows the setting ephemeral", "use ephemeral = true in its place");
  const Tags published = with_zone_tags(with_ephemeral_tag(config.tags, config), config.zone, config.zones,
                                        std::string(kRunBytes, '-'));
  if (auto error = tags_complaint(published); !error.empty()) {
    errors.add("tags", std::move(error),
               "they are sent with every update: use at most " + std::to_string(kMetaBytesMax) + " bytes");
  }
  // Peers never accept a member at incarnation 0. At the end of the 32 bits, a member could not refute any more.
  errors.add("first_incarnation", settings::check_range({settings::Kind::number, "", {1, kFirstIncarnationMax}},
                                                        std::uint64_t{config.first_incarnation.value}));
  errors.add("first_generation", settings::check_range({settings::Kind::number, "", {1, kFirstGenerationMax}},
                                                       std::uint64_t{config.first_generation}));
  for (const auto& [key, time] :
       {std::pair{"first_lamport", config.first_lamport}, std::pair{"first_event_time", config.first_event_time},
        std::pair{"first_query_time", config.first_query_time}}) {
    if (time.value == 0) errors.add(key, "it is 0", "start at 1");
  }
  Config copy = config;  // rows need an object that they could change
  for (const settings::Setting& row : settings::node_settings(copy)) errors.add(row.key, row.check());
  validate_swim(config.swim, errors);
  validate_heartbeat(config, errors);
  validate_contact(config.contact, errors);
  validate_zones(config, errors);
  validate_kv(config.kv, errors);
  validate_admission(config.admission, errors);
  for (const auto& key : config.crypto.keys) {
    if (key.size() == 16 || key.size() == 24 || key.size() == 32) continue;
    errors.add("crypto.keys", "a key is " + std::to_string(key.size()) + " bytes long",
               "keys are 16, 24 or 32 bytes (AES-128, 192, 256); `hearsay keygen` makes one");
  }
  return errors.take();
}

}  // namespace hearsay
