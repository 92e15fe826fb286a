#include "agent/config/elections.h"

#include <algorithm>

#include "agent/leader/etcd.h"
#include "base/listed.h"
#include "base/words.h"
#include "hearsay/leader.h"
#include "settings/tables.h"
#include "settings/types.h"

namespace hearsay::agent {
namespace {

using settings::Read;
using settings::to_value_error;

// Limited, because each election has a thread.
constexpr std::size_t kElectionsMax = 16;
constexpr std::size_t kPlacesMax = 16;
constexpr std::string_view kKeysWithVoters[] = {"name",   "address",       "lease", "first_epoch",
                                                "voters", "voters_number", "stand"};

Read split_etcd(Election& election, const settings::Input& in) {
  std::vector<std::string> texts;
  for (const std::string& text : election.etcd) {
    for (const std::string& part :
         text.starts_with("unix:") || text.contains('@') ? std::vector{text} : settings::split_list(text))
      texts.push_back(part);
  }
  static const std::string kCure = "write for example etcd = [\"http://10.0.0.1:2379\"]";
  if (texts.empty() || texts.size() > kPlacesMax)
    return ValueError{"\"etcd\" names " + std::to_string(texts.size()) + " places", kCure};
  election.etcd.clear();
  for (const std::string& text : texts) {
    if (!text.starts_with("unix:") && text.find_first_of("@?") != std::string::npos) {
      in.warn(
          "an address in \"etcd\" is ignored, because it has a user or a query; for a login, give username and "
          "password_file");
      continue;
    }
    if (const auto place = parse_etcd_place(text, {}); !place)
      return ValueError{"\"" + text + "\" is not an address: " + place.error().cause, kCure};
    election.etcd.push_back(text);
  }
  return std::nullopt;
}

// Checks that the keys for TLS and the login are complete.
Read validate_access(const Election& election) {
  const http::TlsFiles& tls = election.tls;
  if (tls.cert_file.empty() != tls.key_file.empty())
    return ValueError{"it has only one of cert_file and key_file", "give both"};
  if (election.username.empty() != election.password_file.empty())
    return ValueError{"it has only one of username and password_file", "give both"};
  const bool has_files = !tls.ca_file.empty() || !tls.cert_file.empty();
  if (has_files && !election.etcd.empty() && std::ranges::none_of(election.etcd, http::is_https))
    return ValueError{"it has certificates, and speaks plaintext with etcd",
                      "write https:// before the places in \"etcd\""};
  return std::nullopt;
}

struct ElectionForm {
  static constexpr std::string_view kNoun = "leader";
  Election election{
      .name = {}, .etcd = {}, .key = {}, .address = {}, .lease = {}};  // the default lease depends on who elects
  std::map<Election::Of, std::string> keys{};

  static ElectionForm of(const Election& election) { return {election, {{election.of, election.key}}}; }

  settings::Settings rows() {
    using settings::path;
    using settings::text;
    return {
        {"name", text(election.name),
         "The name of the role that the election fills: 1 to 64 bytes, without spaces or slashes."},
        {"voters", settings::names(election.voters.names, "a list of members"),
         "The members that elect the leader, as an alternative to `etcd`. List either one member or 3 to 9, and "
         "use the same list on every participant. Each voter needs a `data_dir`."},
        {"voters_number", settings::number(election.voters.number, {1}),
         "The version of that list. Increase it by one each time you change the voters."},
        {"stand", settings::choice<Election::Stand::while_listening>(election.stand),
         "With `voters`, this decides when the agent is a candidate. With `\"never\"` it only votes. With "
         "`\"while_listening\"` it is a candidate while a local program listens on the port of `address`."},
        {"etcd", settings::texts(election.etcd),
         "The client URL of etcd (3.4 or later), or a list of URLs. Use `https://` for TLS. One member of the etcd "
         "cluster is enough."},
        {"election", text(keys[Election::Of::election]),
         "The etcd election in which the agent takes part. Default: the value of `name`."},
        {"watch", text(keys[Election::Of::watch]),
         "Instead of taking part, announce the winner of this etcd election, which others hold with `etcdctl "
         "elect` or etcd's client libraries."},
        {"patroni", text(keys[Election::Of::patroni]),
         "Instead of taking part, announce Patroni's leader for this scope. A value that begins with a slash is "
         "the full path, and any other is relative to `/service/`."},
        {"address", text(election.address),
         "Where others can reach the leader if this agent wins. `\":9000\"` means that port at this node's "
         "address. Default: this node's IP address."},
        {"lease", settings::duration(election.lease, kVoteLeaseMin, kVoteLeaseMax),
         "A leader that cannot reach the voters or etcd steps down within this time, after which another candidate "
         "can win. etcd itself grants at least 2s. If the lease is too short, a slow disk or network causes "
         "changes of leader. Default: 5s with voters, 10s with etcd."},
        {"first_epoch", settings::number(election.first_epoch, {0, kEpochMax / 2 - 1}),
         "A number that is added to etcd's revisions, for use after etcd has been rebuilt. With voters, epochs "
         "begin above this number."},
        {"ca_file", path(election.tls.ca_file), "The authority that signed etcd's certificate."},
        {"cert_file", path(election.tls.cert_file), "The agent's own certificate for etcd."},
        {"key_file", path(election.tls.key_file), "The private key of `cert_file`."},
        {"username", text(election.username), "The user for an etcd that requires a login."},
        {"password_file", path(election.password_file), "A file with the password of that user."},
    };
  }

  Read finish_with_voters(const settings::Table& table) const {
    for (const Given& given : table) {
      if (std::ranges::count(kKeysWithVoters, given.key) == 0)
        return ValueError{"\"" + given.key + "\" does not go with \"voters\"",
                          "either etcd elects or the voters do: remove one"};
    }
    if (election.stand == Election::Stand::while_listening &&
        listening_places(election, parse_address("127.0.0.1").value()).empty())
      return ValueError{"it stands while its service listens, and \"address\" has no port",
                        "write for example address = \":6379\""};
    return to_value_error(fault_of_voters(election.voters));
  }

  Read finish_with_etcd(const settings::Table& table, const settings::Input& in) {
    if (find_key(table, "etcd") == nullptr)
      return ValueError{"it does not say who elects",
                        "add etcd = [\"http://127.0.0.1:2379\"], or voters = [\"n1\", \"n2\", \"n3\"]"};
    for (const std::string key : {"voters_number", "stand"}) {
      if (find_key(table, key) != nullptr)
        return ValueError{"\"" + key + "\" does not go with \"etcd\"", "remove it: it is for \"voters\""};
    }
    if (auto wrong = split_etcd(election, in)) return wrong;
    election.key = election.name;
    settings::Texts kinds;
    for (const auto& [kind, key] : keys) {
      if (find_key(table, name_of(kind)) == nullptr) continue;
      kinds.emplace_back(name_of(kind));
      if (key.empty()) return ValueError{"\"" + kinds.back() + "\" is empty", "say what it is called in etcd"};
      election.of = kind;
      // Patroni's default namespace, if only the scope is given.
      election.key = (kind == Election::Of::patroni && key.front() != '/' ? "/service/" : "") + key;
    }
    if (kinds.size() > 1)
      return ValueError{"it has " + base::in_words(kinds), "one name has one election: keep one of them"};
    if (election.of != Election::Of::election && !election.address.empty())
      return ValueError{"\"address\" does not go with \"" + kinds.front() + "\"",
                        "remove it: the address is in etcd"};
    return validate_access(election);
  }

  Read add_to(std::vector<Election>& elections, const settings::Table& table, const settings::Input& in) {
    if (election.name.empty()) return ValueError{"it has no name", "say what is led: name = \"scheduler\""};
    if (std::ranges::count(elections, election.name, &Election::name) != 0)
      return ValueError{"there are two of the name \"" + election.name + "\"", "one name has one election"};
    const bool has_voters = find_key(table, "voters") != nullptr;
    if (election.lease == Duration::zero()) election.lease = has_voters ? kVoteLeaseDefault : Election().lease;
    Read wrong = to_value_error(fault_of_leader_name(election.name));
    if (!wrong && find_key(table, "address") != nullptr)
      wrong = to_value_error(fault_of_leader_address(election.address));
    if (!wrong) wrong = has_voters ? finish_with_voters(table) : finish_with_etcd(table, in);
    if (wrong) return wrong;
    if (has_voters || !election.etcd.empty()) {
      elections.push_back(election);
    } else {
      in.warn("the election " + election.name + " is ignored, because it has no usable address of etcd");
    }
    return std::nullopt;
  }
};

}  // namespace

settings::Field election_tables(std::vector<Election>& place) {
  return settings::tables<ElectionForm>(place, kElectionsMax);
}

void check_elections(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  for (const Election& election : config.elections) {
    const std::string& place = config.places.at("leader");
    if (base::to_number<std::uint16_t>(election.address)) {
      loaded.warnings.push_back(
          place + ": the address of " + election.name + " is only a number, so clients cannot " +
          "connect to it; for that port of this machine, write \":" + election.address + "\"");
    }
    if (!election.has_voters()) continue;
    const auto& names = election.voters.names;
    if (config.data_dir.empty() && std::ranges::contains(names, config.node.name)) {
      loaded.errors.push_back({place, "leader",
                               "this agent is a voter of " + election.name + ", and has no disk for its votes",
                               "give it --data-dir; without one it may lead, but not vote"});
    }
    if (config.node.ephemeral && std::ranges::contains(names, config.node.name)) {
      loaded.errors.push_back({place, "leader", "this agent is a voter of " + election.name + ", and is ephemeral",
                               "a voter must return with its votes: remove `ephemeral`, or choose other voters"});
    }
    if (names.size() % 2 == 0) {
      loaded.warnings.push_back(place + ": " + election.name + " has " + std::to_string(names.size()) +
                                " voters, which survive no more failures than " + std::to_string(names.size() - 1) +
                                "; use an even number only while you replace a voter");
    }
  }
}

}  // namespace hearsay::agent
