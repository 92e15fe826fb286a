#include "agent/leader/read.h"

#include <algorithm>
#include <array>

#include "agent/leader/etcd.h"
#include "agent/setting_kinds.h"
#include "agent/text.h"
#include "agent/words.h"
#include "base/listed.h"
#include "hearsay/leader.h"

namespace hearsay::agent {
namespace {

// Limited, because each election has a thread.
constexpr std::size_t kElectionsMax = 16;
constexpr std::size_t kPlacesMax = 16;
constexpr Duration kLeaseMin = std::chrono::seconds(1);
constexpr Duration kLeaseMax = std::chrono::hours(1);
constexpr std::array<std::string_view, 16> kElectionKeys{
    "name",    "etcd",      "address",  "election", "watch",         "patroni", "lease",         "first_epoch",
    "ca_file", "cert_file", "key_file", "username", "password_file", "voters",  "voters_number", "stand"};
constexpr std::array<std::string_view, 7> kKeysWithVoters{"name",   "address",       "lease", "first_epoch",
                                                          "voters", "voters_number", "stand"};
constexpr std::array<std::string_view, 3> kStands{"always", "never", "while_listening"};

// Returns the field of `election` that stores this key's text unchanged; null for other keys.
template <class AnyElection>
auto plain_text(std::string_view key, AnyElection& election) -> decltype(&election.username) {
  if (key == "ca_file") return &election.tls.ca_file;
  if (key == "cert_file") return &election.tls.cert_file;
  if (key == "key_file") return &election.tls.key_file;
  if (key == "username") return &election.username;
  return key == "password_file" ? &election.password_file : nullptr;
}

Read read_places(const std::vector<std::string>& given, Election& election) {
  std::vector<std::string> texts;
  for (const std::string& text : given) {
    for (const std::string& one :
         text.starts_with("unix:") || text.find('@') != std::string::npos ? std::vector{text} : split_list(text))
      texts.push_back(one);
  }
  static const std::string kCure = "write for example etcd = [\"http://10.0.0.1:2379\"]";
  if (texts.empty() || texts.size() > kPlacesMax)
    return Complaint{"\"etcd\" names " + std::to_string(texts.size()) + " places", kCure};
  for (const std::string& text : texts) {
    if (!text.starts_with("unix:") && text.find_first_of("@?") != std::string::npos) {
      return Complaint{"an address in \"etcd\" has a user or a query",
                       "remove it; for a login, give username and password_file"};
    }
    if (const auto place = parse_etcd_place(text, {}); !place)
      return Complaint{"\"" + text + "\" is not an address: " + place.error().cause, kCure};
  }
  election.etcd = texts;
  return std::nullopt;
}

Read read_one(std::string_view key, const std::string& text, Election& election) {
  if (std::string* plain = plain_text(key, election); plain != nullptr) {
    *plain = text;
    return std::nullopt;
  }
  if (key == "name") {
    election.name = text;
    return to_complaint(fault_of_leader_name(text));
  }
  if (key == "address") {
    election.address = text;
    return to_complaint(fault_of_leader_address(text));
  }
  if (key == "lease") {
    const auto lease = parse_duration(text);
    if (!lease || *lease < kLeaseMin || *lease > kLeaseMax)
      return Complaint{"\"" + text + "\" is not a valid lease duration",
                       "write for example lease = \"10s\"; 1s to 1h"};
    election.lease = *lease;
    return std::nullopt;
  }
  if (key == "first_epoch") {
    const auto epoch = to_number<std::uint64_t>(text);
    if (!epoch || *epoch >= kEpochMax / 2)
      return Complaint{"\"" + text + "\" is not an epoch", "write for example first_epoch = \"1000000\""};
    election.first_epoch = *epoch;
    return std::nullopt;
  }
  if (key == "voters_number") {
    const auto number = to_number<std::uint32_t>(text);
    if (!number || *number == 0)
      return Complaint{"\"" + text + "\" is not a number of a list", "write for example voters_number = \"2\""};
    election.voters.number = *number;
    return std::nullopt;
  }
  if (key == "stand") {
    const auto* const stand = std::ranges::find(kStands, text);
    if (stand == kStands.end())
      return Complaint{"\"" + text + "\" does not say when it stands",
                       "the choices are " + base::in_words(kStands)};
    election.stand = static_cast<Election::Stand>(stand - kStands.begin());
    return std::nullopt;
  }
  if (text.empty()) return Complaint{"\"" + std::string(key) + "\" is empty", "say what it is called in etcd"};
  election.of = key == "watch"     ? Election::Of::watch
                : key == "patroni" ? Election::Of::patroni
                                   : Election::Of::election;
  // Patroni's default namespace, if only the scope is given.
  election.key = (key == "patroni" && text.front() != '/' ? "/service/" : "") + text;
  return std::nullopt;
}

// Checks that the keys for TLS and the login are complete.
Read fault_of_access(const Election& election) {
  const http::TlsFiles& tls = election.tls;
  if (tls.cert_file.empty() != tls.key_file.empty())
    return Complaint{"it has only one of cert_file and key_file", "give both"};
  if (election.username.empty() != election.password_file.empty())
    return Complaint{"it has only one of username and password_file", "give both"};
  const bool has_files = !tls.ca_file.empty() || !tls.cert_file.empty();
  if (has_files && std::ranges::none_of(election.etcd, http::is_https))
    return Complaint{"it has certificates, and speaks plaintext with etcd",
                     "write https:// before the places in \"etcd\""};
  return std::nullopt;
}

// Checks the keys of an election by voters, and sets its defaults.
Read finish_voters(const Entry& entry, Election& election) {
  for (const auto& [key, texts] : entry) {
    if (std::ranges::find(kKeysWithVoters, key) == kKeysWithVoters.end())
      return Complaint{"\"" + key + "\" does not go with \"voters\"",
                       "either etcd elects or the voters do: remove one"};
  }
  for (const std::string& name : election.voters.names) {
    if (name.find_first_of(", ") != std::string::npos)
      return Complaint{"the voter \"" + name + "\" has a comma or a space",
                       "write for example voters = [\"n1\", \"n2\", \"n3\"]"};
  }
  if (auto fault = to_complaint(fault_of_voters(election.voters))) return fault;
  if (!entry.contains("lease")) election.lease = kVoteLeaseDefault;
  if (election.stand == Election::Stand::while_listening &&
      listening_places(election, parse_address("127.0.0.1").value()).empty())
    return Complaint{"it stands while its service listens, and \"address\" has no port",
                     "write for example address = \":6379\""};
  return std::nullopt;
}

std::string toml_texts(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ", ") + toml_text(text);
  return "[" + out + "]";
}

// The keys that say who elects.
std::string show_electorate(const Election& election) {
  if (!election.has_voters())
    return "etcd = " + toml_texts(election.etcd) + ", " + name_of(election.of) + " = " + toml_text(election.key);
  return "voters = " + toml_texts(election.voters.names) +
         ", voters_number = " + toml_text(std::to_string(election.voters.number)) +
         ", stand = " + toml_text(std::string(kStands[static_cast<std::size_t>(election.stand)]));
}

Read read_election(const Entry& entry, Election& election) {
  std::vector<std::string> kinds;
  for (const auto& [key, texts] : entry) {
    if (std::ranges::find(kElectionKeys, key) == kElectionKeys.end()) {
      const auto near = closest(key, kElectionKeys);
      return Complaint{"it has no key \"" + key + "\"", near.empty()
                                                            ? "its keys are " + base::in_words(kElectionKeys)
                                                            : "did you mean " + std::string(near) + "?"};
    }
    if (key == "election" || key == "watch" || key == "patroni") kinds.push_back(key);
    Read fault;
    if (key == "etcd") {
      fault = read_places(texts, election);
    } else if (key == "voters") {
      election.voters.names = texts;
    } else if (texts.size() != 1) {
      fault = Complaint{"\"" + key + "\" is a list", "give one text"};
    } else {
      fault = read_one(key, texts.front(), election);
    }
    if (fault) return fault;
  }
  if (election.name.empty()) return Complaint{"it has no name", "say what is led: name = \"scheduler\""};
  if (entry.contains("voters")) return finish_voters(entry, election);
  if (election.etcd.empty())
    return Complaint{"it does not say who elects",
                     "add etcd = [\"http://127.0.0.1:2379\"], or voters = [\"n1\", \"n2\", \"n3\"]"};
  for (const std::string key : {"voters_number", "stand"}) {
    if (entry.contains(key))
      return Complaint{"\"" + key + "\" does not go with \"etcd\"", "remove it: it is for \"voters\""};
  }
  if (auto fault = fault_of_access(election)) return fault;
  if (kinds.size() > 1)
    return Complaint{"it has " + base::in_words(kinds), "one name has one election: keep one of them"};
  if (election.of != Election::Of::election && !election.address.empty())
    return Complaint{"\"address\" does not go with \"" + kinds.front() + "\"", "remove it: the address is in etcd"};
  if (election.key.empty()) election.key = election.name;
  return std::nullopt;
}

}  // namespace

const char* name_of(Election::Of of) {
  constexpr std::array kNames{"election", "watch", "patroni"};
  return kNames[static_cast<std::size_t>(of)];
}

std::optional<Complaint> read_elections(AgentConfig& config, const Given& given) {
  const auto* none = std::get_if<std::vector<std::string>>(&given.value);
  const auto* entries = std::get_if<std::vector<Entry>>(&given.value);
  if (entries == nullptr && (none == nullptr || !none->empty()))
    return Complaint{"it is not a list of elections", "write [[leader]] tables in the file"};
  std::vector<Election> elections = config.elections;  // of earlier files
  for (const Entry& entry : entries == nullptr ? std::vector<Entry>() : *entries) {
    Election election;
    if (auto complaint = read_election(entry, election)) {
      complaint->cause = "leader " +
                         std::to_string(given.tables_before + elections.size() - config.elections.size() + 1) +
                         ": " + complaint->cause;
      return complaint;
    }
    if (std::ranges::find(elections, election.name, &Election::name) != elections.end())
      return Complaint{"there are two of the name \"" + election.name + "\"", "one name has one election"};
    elections.push_back(std::move(election));
  }
  if (elections.size() > kElectionsMax)
    return Complaint{std::to_string(elections.size()) + " are too many",
                     "an agent has at most " + std::to_string(kElectionsMax)};
  config.elections = std::move(elections);
  return std::nullopt;
}

void check_elections(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  for (const Election& election : config.elections) {
    const std::string& place = config.places.at("leader");
    if (to_number<std::uint16_t>(election.address)) {
      loaded.warnings.push_back(
          place + ": the address of " + election.name + " is only a number, so clients cannot " +
          "connect to it; for that port of this machine, write \":" + election.address + "\"");
    }
    if (!election.has_voters()) continue;
    const auto& names = election.voters.names;
    if (config.data_dir.empty() && std::ranges::find(names, config.node.name) != names.end()) {
      loaded.faults.push_back({place, "leader",
                               "this agent is a voter of " + election.name + ", and has no disk for its votes",
                               "give it --data-dir; without one it may lead, but not vote"});
    }
    if (names.size() % 2 == 0) {
      loaded.warnings.push_back(place + ": " + election.name + " has " + std::to_string(names.size()) +
                                " voters, which survive no more failures than " + std::to_string(names.size() - 1) +
                                "; use an even number only while you replace a voter");
    }
  }
}

std::string show_elections(const AgentConfig& config) {
  std::string out;
  for (const Election& election : config.elections) {
    out += (out.empty() ? "{ " : ", { ") + std::string("name = ") + toml_text(election.name) + ", " +
           show_electorate(election);
    if (!election.address.empty()) out += ", address = " + toml_text(election.address);
    out += ", lease = " + toml_text(duration_text(election.lease));
    if (election.first_epoch != 0) out += ", first_epoch = " + toml_text(std::to_string(election.first_epoch));
    for (const std::string_view key : kElectionKeys) {
      if (const std::string* plain = plain_text(key, election); plain != nullptr && !plain->empty())
        out += ", " + std::string(key) + " = " + toml_text(*plain);
    }
    out += " }";
  }
  return "[" + out + "]";
}

}  // namespace hearsay::agent
