// A question (Node::read) for drivers that encrypt connections of their own with the cluster's keys.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/identity_driver.h"

namespace hearsay::engine {

// What takes the place of the keys in a cluster with identities.
struct PairSecrets {
  const IdentityCrypto* crypto = nullptr;
  IdentityKey cluster{};
  std::uint64_t own = 0;
  IdentityKey secret{};
  bool requires_forward_secrecy = false;
  std::map<std::uint64_t, IdentityKey> peers{};  // the exchange keys of all valid identities
};

struct Secrets {
  std::vector<Bytes> keys;  // the first one encrypts
  std::string label;
  bool verify_incoming = true;
  bool verify_outgoing = true;
  std::shared_ptr<const PairSecrets> pairs{};
};
struct ReadSecrets {
  static constexpr bool kIsQuestion = true;
  using Answer = Secrets;
};

// The public key to which others start sessions with this node. None: it announces none.
struct ReadLinkKey {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<IdentityKey>;
};

}  // namespace hearsay::engine
