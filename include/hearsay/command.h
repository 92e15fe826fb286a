// Commands of the application to a node.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/config.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

// Contacts each of the peers, and exchanges the whole table with it. Succeeds if at least one answers. The value of
// its CommandDone is how many did; a name counts once, however many addresses it has. After leave(), join() brings
// the same node back with a new incarnation. Errors: invalid_argument, also if all peers are this node itself;
// unreachable; refused.
struct Join {
  CommandId id;
  // "host", "host:port", "ip:port", or "NODE/host:port", which accepts only that node at this address. 1 ..
  // kJoinPeersMax of them. The default port is 7946.
  std::vector<std::string> peers;
};
inline constexpr std::size_t kJoinPeersMax = 256;

// Leaves the cluster. CommandDone comes after the others were told often enough (Serf: first the intent, then the
// dead message, then the propagation delay). The node keeps answering afterwards. Errors: unreachable: it has left,
// but no other member was heard from during the leave.
struct Leave {
  CommandId id;
};

// Announces that this process ends on purpose, and will soon be back. The members that watch it are told, so that
// they do not report a crash. The others wait for CrashConfig::pause_max. The node itself continues.
struct Goodbye {
  CommandId id;
};

// Replaces all tags. Errors: too_large, if their encoding exceeds 512 bytes.
struct SetTags {
  CommandId id;
  Tags tags;
};

// Changes some tags, and keeps the others (with_changes). Errors: as with SetTags.
struct ChangeTags {
  CommandId id;
  Tags set;
  std::vector<std::string> remove;
};

// Operations on the cluster's encryption keys (Serf's key queries).
enum class KeyAction : std::uint8_t {
  list,     // list the keys of each member
  install,  // add this key, so that messages encrypted with it can be read
  use,      // encrypt with this key from now on
  remove,   // delete this key
};
const char* name_of(KeyAction action);

// Asks every up member, this one included, to change or list its keyring. Each member's answer comes as a KeyAnswer
// notice; there is also one for each silent member. Then CommandDone comes; its value is the number of members that
// did it.
//
// Some steps could make members unable to read each other: using a key that not all have, or removing one that a
// member encrypts with. Such a step is refused after a check of all keyrings, unless `force` is set.
//
// Errors: invalid_argument (the key), wrong_state (encryption is off, another ManageKeys runs, the step is unsafe):
// nothing changed, and there is no KeyAnswer. refused, timed_out: some members failed or stayed silent, the others
// did it; repeat the same command.
struct ManageKeys {
  CommandId id;
  KeyAction action = KeyAction::list;
  Bytes key;  // 16, 24 or 32 bytes; none for list
  bool force = false;
};

// Explains this node's view of a member. If the first accuser is another hearsay node, it is asked once for its
// evidence. An Explanation comes within about a probe interval, then CommandDone. Errors: not_found, if nothing is
// known of such a member.
struct Why {
  CommandId id;
  std::string member;
};

// Declares that a failed or unreachable (zones.h) member has left. It is no longer contacted, and is forgotten like
// other members that left. All members are told (Serf's force-leave: a leave intent in its name). With `prune` it
// is forgotten at once. Errors: not_found (no such member), invalid_argument (ourselves), wrong_state (it is up and
// would refute, or we are leaving).
struct ForceLeave {
  CommandId id;
  std::string name;
  bool prune = false;
};

// Applies contact.seeds and the settings that docs/reference/settings.md marks for reload, and ignores the rest of
// `config`. Intervals that have begun keep their length. Members that the new admission policy refuses are
// forgotten. All or nothing.
// Errors: invalid_config (all errors in the cause), wrong_state (other tags while leaving).
struct Reconfigure {
  CommandId id;
  Config config;
};

// Changes the addresses of this node (Config::advertise and also_at), and tells the others. Errors: invalid_config;
// wrong_state, if no higher incarnation is left.
struct ChangeAddress {
  CommandId id;
  Address advertise;
  std::vector<Address> also_at;
};

using Command = std::variant<Join, Leave, Goodbye, SetTags, ChangeTags, ManageKeys, Why, ForceLeave, Reconfigure,
                             ChangeAddress, Ask, Withdraw>;

}  // namespace hearsay
