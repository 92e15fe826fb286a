#include "agent/config.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "agent/api_settings.h"
#include "agent/config_file.h"
#include "agent/handlers/read.h"
#include "agent/leader/read.h"
#include "agent/published.h"
#include "agent/secrets.h"
#include "agent/serf_config/settings.h"
#include "agent/serf_config/translate.h"
#include "agent/service_settings.h"
#include "agent/settings.h"
#include "agent/text.h"
#include "agent/words.h"
#include "hearsay/state.h"
#include "runtime/disk/file.h"
#include "runtime/disk/keyring_file.h"

namespace hearsay::agent {
namespace {

constexpr std::string_view kOffIfEmpty[] = {"http",         "https",    "http_socket",   "dns",     "consul",
                                            "consul_https", "serf_rpc", "serf_snapshot", "discover"};
constexpr std::string_view kUnset = "is a variable not set?";

bool is_empty(const Given& given) {
  const auto* text = std::get_if<std::string>(&given.value);
  const auto* list = std::get_if<std::vector<std::string>>(&given.value);
  return (text != nullptr && text->empty()) || (list != nullptr && list->size() == 1 && list->front().empty());
}

bool is_pipe(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 && S_ISFIFO(status.st_mode);
}

// A complaint about a handler may quote its program, and arguments that were written into the same text.
Secrets secrets_given(const Given& given) {
  Secrets secrets;
  if (const auto* entries = std::get_if<std::vector<Entry>>(&given.value)) {
    for (Entry entry : *entries) {
      std::vector<std::string>& run = entry["run"];
      run.resize(1);
      secrets.take_from(run);
    }
  }
  return secrets;
}

class Loader {
 public:
  explicit Loader(Written written) : files_(std::move(written.files)), given_(std::move(written.given)) {
    loaded_.faults = std::move(written.faults);
    loaded_.warnings = std::move(written.warnings);
    loaded_.notes = std::move(written.notes);
    loaded_.spent = std::move(written.spent);
  }

  Loaded finish(const std::vector<Given>& flags) {
    for (Given& given : given_) split_entries(given);
    for (const Given& flag : flags) take_flag(flag);
    AgentConfig& config = loaded_.config;
    // The last profile counts. It comes first, because other settings override it.
    for (const Given& given : given_) {
      if (given.key == "profile") apply(given);
    }
    config.node = Config::of(config.profile);
    config.http = parse_address("127.0.0.1", kHttpPort).value();
    for (const Given& given : given_) {
      if (given.key != "profile") apply(given);
    }
    if (config.node.name.empty() && places_.count("name") == 0) config.node.name = host_name();
    read_keyring();
    config.places = places_;
    check_api_settings(loaded_, wall_now());
    check_settings_from_serf(loaded_);
    refuse_published_keys(loaded_);
    warn_of_zones_without_zone();
    check_elections(loaded_);
    warn_of_idle_handlers(loaded_);
    warn_about_services(loaded_);
    check();
    return std::move(loaded_);
  }

 private:
  void warn_of_zones_without_zone() {
    if (!loaded_.config.node.zone.empty()) return;
    for (const auto& [key, place] : places_) {
      if (key.starts_with("zones."))
        loaded_.warnings.push_back(place + ": " + key +
                                   " has no effect, because this agent has no zone; set zone, too");
    }
  }

  void add_fault(std::string place, std::string key, std::string cause, std::string cure) {
    loaded_.faults.push_back({std::move(place), std::move(key), std::move(cause), std::move(cure)});
  }

  void warn_of_retired(const std::string& place) {
    loaded_.warnings.push_back(place + ": " + std::string(kRetired) +
                               " has no effect any more: peers are looked for at increasing intervals, up to "
                               "contact.reconnect_interval; remove it");
  }

  // Turns the value of a list setting into a list, however its entries were separated.
  void split_entries(Given& given) {
    const Setting* setting = find_setting(given.key);
    if (setting == nullptr || !is_list(*setting)) return;
    const auto* one = std::get_if<std::string>(&given.value);
    const auto* many = std::get_if<std::vector<std::string>>(&given.value);
    // Unlike names and addresses, the prefix of a key may contain separators.
    const bool are_prefixes = given.key == "kv.siblings";
    if (one == nullptr && (many == nullptr || are_prefixes)) return;
    std::vector<std::string> entries;
    for (const std::string& text : one != nullptr ? std::vector{*one} : *many) {
      std::vector<std::string> parts = split_list(text);
      const bool is_unclear =
          are_prefixes && !std::ranges::all_of(parts, [](const auto& part) { return part.ends_with('/'); });
      if (!is_written_list(text) && (parts.empty() || is_unclear)) {
        if (parts.size() > 1) {
          loaded_.warnings.push_back(given.where + ": " + toml_text(text) +
                                     " is read as one prefix; for several, write a list such as [\"a\", \"b\"]");
        }
        parts = {text};
      }
      std::ranges::move(parts, std::back_inserter(entries));
    }
    given.value = std::move(entries);
  }

  // --set KEY=ENTRY adds to the entries of the same flag before it.
  void take_flag(Given flag) {
    split_entries(flag);
    if (auto* entries = std::get_if<std::vector<std::string>>(&flag.value)) {
      for (Given& before : given_) {
        auto* list = std::get_if<std::vector<std::string>>(&before.value);
        if (list == nullptr || before.key != flag.key || before.where != flag.where) continue;
        std::ranges::move(*entries, std::back_inserter(*list));
        return;
      }
    }
    given_.push_back(std::move(flag));
  }

  void apply(const Given& given) {
    if (given.key == kRetired) return warn_of_retired(given.where);
    const Setting* setting = find_setting(given.key);
    if (setting == nullptr) {
      return add_fault(given.where, given.key, "there is no such key", suggest_setting(given.key));
    }
    places_[given.key] = given.where;
    const auto complaint = setting->read(loaded_.config, given);
    const bool is_unset = origin_of(given.where) == Origin::flag && is_empty(given);
    if (complaint) {
      broken_.insert(given.key);
      // Above a limit, each further table has the same fault.
      if (given.tables_before > 0 && !loaded_.faults.empty() && loaded_.faults.back().cause == complaint->cause)
        return;
      const std::string cure = (is_unset ? std::string(kUnset) + " Else " : "") + complaint->cure;
      const Secrets secrets = secrets_given(given);
      loaded_.faults.push_back(
          {given.where, given.key, secrets.hide(complaint->cause), secrets.hide(cure), complaint->may_pass});
    } else if (is_unset && std::ranges::count(kOffIfEmpty, given.key) == 0) {
      loaded_.warnings.push_back(given.where + " is empty; " + std::string(kUnset));
    }
  }

  static std::string host_name() {
    char buffer[256] = {};
    if (::gethostname(buffer, sizeof buffer - 1) != 0) return {};
    return buffer;
  }

  // Reads a JSON list of base64 keys, as in Serf; the first one encrypts.
  void read_keyring() {
    AgentConfig& config = loaded_.config;
    if (config.keyring_file.empty()) return;
    const std::string place = places_["keyring_file"];
    if (places_.count("encrypt") != 0) {
      return add_fault(place, "keyring_file", "encrypt is given as well", "give one of the two");
    }
    const auto text = disk::read_text_file(config.keyring_file);
    if (!text) return add_fault(place, "keyring_file", text.error().cause, text.error().cure);
    if (text->empty() && is_pipe(config.keyring_file)) {
      return add_fault(place, "keyring_file", config.keyring_file + " is a pipe, and can be read only once",
                       "keep the keys in a file");
    }
    auto keyring = disk::decode_keyring(*text);
    for (const auto& fault : keyring.faults) {
      add_fault(place, "keyring_file", config.keyring_file + ": " + fault,
                "copy the keyring file of a member that is up; it is a list of keys from `hearsay keygen`: "
                "[\"...\", \"...\"]");
    }
    config.node.crypto.keys = std::move(keyring.keys);
    struct stat status {};
    if (::stat(config.keyring_file.c_str(), &status) == 0 && (status.st_mode & (S_IRGRP | S_IROTH)) != 0) {
      loaded_.warnings.push_back(config.keyring_file + " holds keys and can be read by others: chmod 600 it");
    }
  }

  void split_join() {
    std::vector<std::string> peers;
    for (const std::string& text : std::exchange(loaded_.config.join, {})) {
      auto some = split_peers(text);
      if (some.empty()) add_fault(places_["join"], "join", "\"" + text + "\" names no peer", std::string(kUnset));
      std::ranges::move(some, std::back_inserter(peers));
    }
    loaded_.config.join = std::move(peers);
  }

  void check() {
    AgentConfig& config = loaded_.config;
    split_join();
    if (config.join.size() > kJoinPeersMax) {
      add_fault(places_["join"], "join", std::to_string(config.join.size()) + " peers are too many",
                "a few are enough: use at most " + std::to_string(kJoinPeersMax));
    }
    for (const auto& peer : config.join) {
      if (peer.find("://") != std::string::npos) {
        add_fault(places_["join"], "join", "\"" + public_url(peer) + "\" is a URL",
                  "write HOST or HOST:PORT, without http://");
      } else if (peer.starts_with("dnssrv+") || peer.starts_with("dnssrvnoa+")) {
        add_fault(places_["join"], "join", "\"" + peer + "\" asks for SRV records, which are not looked up",
                  "write HOST:PORT, which stands for all addresses of that name");
      } else if (const auto split = split_host_port(peer, kGossipPort); !split) {
        add_fault(places_["join"], "join", split.error().cause, "write for example \"10.0.0.1:7946\" or \"node1\"");
      }
    }
    if (const auto fault = config.dns ? fault_of(dns_options(config)) : std::nullopt) {
      const std::string key = fault->cause.find("datacenter") == std::string::npos ? "dns_domain" : "state.keys";
      add_fault(places_[key], key, fault->cause, fault->cure);
    }
    if (config.handlers_max == 0) {
      add_fault(places_["limits.handlers_max"], "limits.handlers_max", "no handler could run",
                "choose 1 or more, or remove the [[on]] tables");
    }
    std::size_t state_bytes = 0;
    for (const auto& [key, value] : config.state_keys) state_bytes += kStateEntryBytes + key.size() + value.size();
    if (state_bytes > config.node.state.node_bytes_max) {
      add_fault(places_["state.keys"], "state.keys",
                "they take " + std::to_string(state_bytes) + " bytes, of which " +
                    std::to_string(config.node.state.node_bytes_max) + " are allowed",
                "shorten them, or raise state.node_bytes_max");
    }
    // The host finds missing addresses after it is bound.
    Config whole = config.node;
    if (!whole.advertise.valid()) whole.advertise = parse_address("127.0.0.1", kGossipPort).value();
    if (whole.advertise.port == 0) whole.advertise.port = kGossipPort;
    for (auto& fault : validate(whole)) {
      if (broken_.count(fault.key) != 0) continue;  // this key already has a fault
      const auto place = places_.find(fault.key);
      add_fault(place == places_.end() ? "" : place->second, fault.key, std::move(fault.cause),
                std::move(fault.cure));
    }
    std::stable_sort(loaded_.faults.begin(), loaded_.faults.end(),
                     [this](const Fault& a, const Fault& b) { return order_of(a) < order_of(b); });
  }

  // Sorts by the order of the files and their lines, then flags and defaults.
  std::pair<std::size_t, std::uint64_t> order_of(const Fault& fault) const {
    for (std::size_t i = 0; i < files_.size(); ++i) {
      const std::string place = files_[i] + ":";
      if (fault.where.starts_with(place))
        return {i, std::strtoull(fault.where.c_str() + place.size(), nullptr, 10)};
    }
    return {files_.size(), 0};
  }

  std::vector<std::string> files_;
  std::vector<Given> given_;
  std::map<std::string, std::string> places_;
  std::set<std::string> broken_;
  Loaded loaded_;
};

Loaded load_over_serf(const std::vector<std::string>& serf_paths, Written ours, const std::vector<Given>& flags) {
  std::vector<Given> later = ours.given;
  later.insert(later.end(), flags.begin(), flags.end());
  FromSerf serf = translate_serf_config(serf_paths, later);
  const auto prepend = [](auto& to, const auto& from) { to.insert(to.begin(), from.begin(), from.end()); };
  prepend(ours.files, serf.written.files);
  prepend(ours.given, serf.written.given);
  prepend(ours.faults, serf.written.faults);
  prepend(ours.warnings, serf.not_taken_over);
  prepend(ours.warnings, serf.written.warnings);
  prepend(ours.notes, serf.written.notes);
  prepend(ours.spent, serf.written.spent);
  Loaded loaded = Loader(std::move(ours)).finish(flags);
  for (Fault& fault : loaded.faults) {
    const auto theirs = serf.serf_keys.find({fault.where, fault.key});
    if (theirs != serf.serf_keys.end()) fault.key = theirs->second;
  }
  loaded.not_taken_over = std::move(serf.not_taken_over);
  return loaded;
}

}  // namespace

std::vector<std::string> seeds_of(const AgentConfig& config) {
  std::vector<std::string> seeds = config.join;
  seeds.resize(std::min(seeds.size(), kSeedsMax));
  return seeds;
}

Origin origin_of(std::string_view place) {
  if (place.starts_with("--")) return Origin::flag;
  // Places in files have a line number.
  return place.starts_with("HEARSAY_") && place.find(':') == std::string_view::npos ? Origin::environment
                                                                                    : Origin::file;
}

const char* name_of(LogFormat format) { return format == LogFormat::json ? "json" : "text"; }

std::string describe(const Fault& fault) {
  std::string out = fault.where;
  if (!fault.key.empty() && origin_of(fault.where) == Origin::file) out += (out.empty() ? "" : ": ") + fault.key;
  out += ": " + fault.cause;
  if (!fault.cure.empty()) out += "; " + fault.cure;
  return out;
}

Loaded load_config(const std::optional<std::string>& path, const std::vector<Given>& flags,
                   const std::vector<std::string>& serf_paths) {
  Written ours = path ? read_config_path(*path) : Written();
  Loaded loaded = serf_paths.empty() ? Loader(std::move(ours)).finish(flags)
                                     : load_over_serf(serf_paths, std::move(ours), flags);
  loaded.config.file = path.value_or(serf_paths.empty() ? "" : serf_paths.front());
  return loaded;
}

Loaded load_config_text(std::string_view toml, std::string_view name, const std::vector<Given>& flags) {
  return Loader(read_config_text(toml, name)).finish(flags);
}

std::string print_config(const AgentConfig& in_force, ShowSecrets secrets) {
  AgentConfig config = in_force;
  // As settings, they would override later changes of their file.
  for (const std::string& key : config.tags_of_file) config.node.tags.erase(key);
  std::string out;
  std::string_view table;
  for (const Setting& setting : settings()) {
    const std::size_t dot = setting.key.find('.');
    const std::string_view head = dot == std::string_view::npos ? std::string_view() : setting.key.substr(0, dot);
    if (head != table) out += "\n[" + std::string(head) + "]\n";
    table = head;
    const std::string value = setting.show(config);
    const std::string_view leaf = dot == std::string_view::npos ? setting.key : setting.key.substr(dot + 1);
    if (const std::string secret = secret_of(setting, config); !secret.empty()) {
      out += secrets == ShowSecrets::yes ? std::string(leaf) + " = " + toml_text(secret) + "\n"
                                         : "# " + std::string(leaf) + " is set, and not shown\n";
    } else if (!value.empty()) {
      out += std::string(leaf) + " = " + value + "\n";
    }
  }
  return out;
}

}  // namespace hearsay::agent
