// Encryption keys: how to replace those of a cluster, their fingerprints, and what a node knows about them.
//
// A fingerprint identifies a key without revealing it, so it may appear in logs and messages. To list the keys of
// the whole cluster, or to do a single step of a rotation, see Host::manage_keys.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/notice.h"
#include "hearsay/service.h"

namespace hearsay {

// The first eight hex digits of the key's SHA-256, for example "8d9f3a01". `base64 -d < new.key | sha256sum` prints
// the same.
std::string key_fingerprint(ByteView key);
// Whether a text has the form of a fingerprint. A key in base64 is always longer.
bool is_key_fingerprint(std::string_view text);

// A member that a change of the keys may lock out.
struct LeftOutMember {
  std::string name;
  std::string reason;  // "it has failed"
};

// Makes `key` the only key of the cluster: installs it, lets all members use it, and removes all others. Before
// each step, every known member must say which keys it has (see ManageKeys). Members that restart or join are
// waited for, up to a minute for each step. Wherever the rotation stops, the members can still read each other, and
// the same command on any member finishes it.
//
// Errors: invalid_argument (the key); wrong_state (encryption is off, a member could be locked out, or another key
// command runs in the cluster); refused (a member could not change its keys); timed_out.
struct RotateKeys {
  // A step that has ended.
  struct Part {
    KeyAction action = KeyAction::install;
    std::string fingerprint;
    std::vector<KeyAnswer> answers;  // members that were left out are `silent`
  };
  struct Answer {
    std::vector<LeftOutMember> left_out;  // only with `force`: members that may lack the key
  };
  Bytes key;           // 16, 24 or 32 bytes
  bool force = false;  // continue without the members that do not answer
};

// A key command of this node is about to make a change that may lock these members out. Either it was forced, or
// they have left the cluster, or they do not save their keys. Each command names a member once, and logs a Warning,
// too.
struct MembersLeftOut {
  static constexpr std::string_view kKind = "members_left_out";
  void fields(Fields& to) const;
  std::string line() const;
  std::vector<LeftOutMember> members;
};

// Replaces the keys of this node; the first one encrypts. Nothing is saved, and no other member is asked. Agents
// use it to reload their keyring file. Errors: invalid_argument (no keys, too many, or one of a wrong length),
// wrong_state (this node was started without keys).
struct TakeKeys {
  struct Answer {
    bool changed = false;
  };
  std::vector<Bytes> keys;
};

// Figures about the keys of this node (NodeInfo::of).
struct KeyFigures {
  static constexpr std::string_view kKind = "keys";
  void fields(Fields& to) const;
  std::string line() const;
  std::vector<std::string> held;  // fingerprints; the first key encrypts
  // Nodes heard within the last minutes that encrypt with a key that this node does not have, or do not encrypt;
  // and members that do not answer and still use an old key.
  std::uint32_t differ = 0;
  std::string trouble;  // their names, and what to do; empty if there are none
  // This node has more than one key: a rotation is running, or was interrupted.
  bool rotation_unfinished = false;
};

}  // namespace hearsay
