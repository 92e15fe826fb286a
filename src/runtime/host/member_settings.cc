#include "runtime/host/member_settings.h"

#include "base/base64.h"
#include "base/words.h"
#include "runtime/disk/file.h"
#include "runtime/host/address_types.h"
#include "settings/node_settings.h"
#include "settings/types.h"

namespace hearsay::host {
namespace {

settings::Read read_bind(const settings::Input& in, Address& to) {
  net::Place place;
  settings::Read wrong = read_place(in, kGossipPort, place);
  to = place.address;
  return wrong;
}

std::string show_bind(const Address& address) {
  return address.valid() ? settings::toml_text(to_string(address)) : "";
}

// Port 0 stands for the bound port, which the host knows later.
settings::Read read_advertise(const settings::Input& in, MemberConfig& c) {
  net::Place place;
  settings::Read wrong = read_place(in, 0, place);
  c.node.advertise = place.address;
  c.advertise_interface = place.interface;
  c.advertise_host = place.host;
  return wrong;
}

std::string show_advertise(const MemberConfig& c) {
  const std::string& name = c.advertise_interface.empty() ? c.advertise_host : c.advertise_interface;
  if (name.empty()) return show_bind(c.node.advertise);
  return settings::toml_text(name +
                             (c.node.advertise.port == 0 ? "" : ":" + std::to_string(c.node.advertise.port)));
}

settings::Read read_encrypt(const settings::Input& in, MemberConfig& c) {
  const auto* word = std::get_if<std::string>(&in.given.value);
  if (word == nullptr) return settings::ValueError{"the value is not a string", "put it in quotes"};
  const auto key = base::from_base64(base::unquote(*word));
  if (!key) return settings::ValueError{"the key is not base64", "use the output of `hearsay keygen` as it is"};
  if (key->size() != 16 && key->size() != 24 && key->size() != 32) {
    return settings::ValueError{"the key is " + std::to_string(key->size()) + " bytes long, not 16, 24 or 32",
                                "use the output of `hearsay keygen`"};
  }
  c.node.crypto.keys = {*key};
  return std::nullopt;
}

// Keys from a keyring file are not a setting.
std::string show_encrypt(const MemberConfig& c) {
  return c.node.crypto.keys.empty() || !c.keyring_file.empty() ? "" : base::to_base64(c.node.crypto.keys.front());
}

settings::Read take_invitation(std::string text, MemberConfig& c) {
  if (const auto error = fault_of_invitation(text)) return settings::ValueError{error->cause, error->cure};
  c.node.invitation = std::move(text);
  return std::nullopt;
}

settings::Read read_invitation(const settings::Input& in, MemberConfig& c) {
  std::string text;
  if (auto wrong = settings::read_secret(in, text)) return wrong;
  c.invitation_file.clear();
  return take_invitation(std::move(text), c);
}

settings::Read read_invitation_file(const settings::Input& in, MemberConfig& c) {
  if (auto wrong = settings::read_text(in, c.invitation_file)) return wrong;
  auto text = disk::read_file(c.invitation_file);
  if (text && !base::trim(*text).empty()) return take_invitation(*std::move(text), c);
  // With a blank invitation, a node starts only if it has its identity.
  in.warn((text ? c.invitation_file + " is empty" : text.error().cause) +
          "; only a member that has its identity starts without it");
  c.node.invitation = " ";
  return std::nullopt;
}

std::string show_invitation(const MemberConfig& c) { return c.invitation_file.empty() ? c.node.invitation : ""; }

std::string show_invitation_file(const MemberConfig& c) {
  return c.invitation_file.empty() ? "" : settings::toml_text(c.invitation_file);
}

}  // namespace

settings::Settings member_settings(MemberConfig& c) {
  using namespace settings;
  const Settings own{
      {"bind", field<read_bind, show_bind>(c.bind, kPlace),
       "Where to listen for gossip, UDP and TCP: an IP address, an interface (`eth0`: its first address that "
       "others reach, IPv4 before IPv6) or a host name, with or without a port. Port 0: the system chooses. "
       "Default: all addresses (`0.0.0.0`, or `[::]` on a machine that is reached over IPv6 only), port 7946."},
      {"advertise", field<read_advertise, show_advertise>(c, kPlace),
       "The address that other members dial, written like `bind`. Default: the bound address, or, when that is "
       "0.0.0.0 or ::, an address of this machine (private before public, but never a container bridge). When an "
       "address that was found, or that of an interface or a host name (looked up every 30 s), changes, the others "
       "are told. Behind NAT give the outer address, or a name that has it."},
      {"join", field<read_peers, toml_list>(c.join, kPeers),
       "Peers to contact, `HOST[:PORT]`. Each is tried at the start, and then at increasing intervals up to "
       "`contact.reconnect_interval`, until a member is at its address; names are resolved each time, and mean all "
       "their addresses. All nodes can have the same list: a node skips its own address.",
       kReloads},
      {"data_dir", path(c.data_dir),
       "A directory for data that survives a restart: incarnation, Lamport clocks, known peers, tags and keys that "
       "were changed at run time, and the configuration of the cluster. One for each agent, writable for its user "
       "only. Default: nothing is kept."},
      {"rejoin", boolean(c.rejoin),
       "Contact the peers that `data_dir` remembers as well, unless this agent left on purpose."},
      {"encrypt", field<read_encrypt, show_encrypt>(c, {Kind::secret, ""}),
       "The key of the cluster, from `hearsay keygen`: 16, 24 or 32 bytes in base64. A flag shows in `ps`: prefer "
       "`keyring_file`."},
      {"keyring_file", path(c.keyring_file),
       "A JSON list of keys, as Serf keeps it: the first one encrypts, all decrypt. `hearsay keys` and `serf keys` "
       "change it: the agent replaces the file, so it needs permission to write to its directory. Not together "
       "with `encrypt`."},
      {"invitation", field<read_invitation, show_invitation>(c, {Kind::secret, ""}),
       "The text from `hearsay invite`. A member without an identity gets one with it, and hears nobody until "
       "then. It needs `data_dir`. A flag shows in `ps`: prefer the variable, or `invitation_file`."},
      {"invitation_file", field<read_invitation_file, show_invitation_file>(c, path(c.invitation_file).type),
       "A file with that text, such as a secret of Kubernetes. It is read again until the member has an "
       "identity."},
      {"profile", choice<Profile::wan>(c.profile),
       "The distance between the nodes: it sets the defaults of the timings below.", kReloads},
      {"zones.advertise", address_or_off<kGossipPort>(c.node.zones.advertise),
       "The address at which other zones reach this agent, if they cannot reach `advertise` (NAT). Forward UDP and "
       "TCP from there to the gossip port. If some members of a zone have one, only they become gateways."},
      {"kv.on_disk", boolean(c.kv_on_disk),
       "Keep the entries in `data_dir` as well (`kv.db`); a write completes when it is safe there. Off, or without "
       "`data_dir`: they are in memory only, and after a restart other members bring them."},
  };
  Settings all = node_settings(c.node);
  all.insert(all.begin() + 1, own.begin(), own.end());  // people expect them right after the name
  return all;
}

void apply_profile(const std::vector<settings::Given>& values, MemberConfig& config) {
  const settings::Settings rows = member_settings(config);
  settings::Texts unused;  // a mistake is reported when all values are read
  for (const settings::Given& given : values) {
    if (given.key == "profile") find_key(rows, given.key)->read(given, unused);
  }
  config.node = Config::of(config.profile);
}

std::vector<ConfigFault> idle_settings(MemberConfig config) {
  MemberConfig usual;
  usual.node = Config::of(config.profile);
  const settings::Settings defaults = member_settings(usual);
  std::vector<ConfigFault> idle;
  for (const settings::Setting& row : member_settings(config)) {
    if (row.show() == find_key(defaults, row.key)->show()) continue;
    if (row.key.starts_with("zones.") && config.node.zone.empty())
      idle.push_back({std::string(row.key), "has no effect without a zone", "set zone, too"});
    if (row.key.starts_with("heartbeat.") && config.node.family != Family::heartbeat)
      idle.push_back(
          {std::string(row.key), "has no effect in the swim family", "set family = \"heartbeat\", or remove it"});
  }
  return idle;
}

HostOptions host_options(const MemberConfig& config) {
  return {.config = config.node,
          .advertise_interface = config.advertise_interface,
          .advertise_host = config.advertise_host,
          .bind = config.bind,
          .seeds = config.join,
          .data_dir = config.data_dir,
          .kv_on_disk = config.kv_on_disk,
          .rejoin = config.rejoin,
          .keyring_file = config.keyring_file,
          .invitation_file = config.invitation_file};
}

}  // namespace hearsay::host
