// Fingerprints of encryption keys, and what a node knows about the keys of its cluster.
//
// A fingerprint identifies a key without revealing it, so it may appear in logs and messages. To list or change the
// keys of the whole cluster, see Host::manage_keys.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/service.h"

namespace hearsay {

// The first eight hex digits of the key's SHA-256, for example "8d9f3a01". `base64 -d < new.key | sha256sum` prints
// the same.
std::string key_fingerprint(ByteView key);
// Whether a text has the form of a fingerprint. A key in base64 is always longer.
bool is_key_fingerprint(std::string_view text);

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
};

}  // namespace hearsay
