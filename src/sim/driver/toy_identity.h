// Signatures and key agreement for the simulator. They are not secure: a public key is its secret with all bits
// flipped. They only decide what fits which key, at little cost.
#pragma once

#include "base/hash.h"
#include "base/rng.h"
#include "hearsay/identity_driver.h"

namespace hearsay::sim {

// The secret of the owner of simulated clusters.
inline constexpr IdentityKey kToyOwner{1};

class ToyIdentity : public IdentityCrypto {
 public:
  IdentityKey signing_key(const IdentityKey& secret) const override {
    IdentityKey key = secret;
    for (std::uint8_t& byte : key) byte = static_cast<std::uint8_t>(~byte);
    return key;
  }
  IdentityKey exchange_key(const IdentityKey& secret) const override { return signing_key(secret); }
  Signature sign(const IdentityKey& secret, ByteView text) const override {
    return mix<Signature>(signing_key(secret), text);
  }
  bool verify(const IdentityKey& key, ByteView text, ByteView signature) const override {
    return same_bytes(mix<Signature>(key, text), signature);
  }
  std::optional<Agreed> agree(const IdentityKey& secret, const IdentityKey& key, ByteView info) const override {
    IdentityKey shared = secret;
    for (std::size_t i = 0; i < shared.size(); ++i) shared[i] ^= key[i];
    return Agreed{mix<IdentityKey>(shared, info), mix<IdentityKey>(info, shared)};
  }
  bool has_sessions() const override { return true; }
  std::optional<SessionStart> start_session(const KeyPair& sender, const IdentityKey& new_secret,
                                            const IdentityKey& receiver, ByteView info) const override {
    const IdentityKey encapsulated = exchange_key(new_secret);
    return SessionStart{encapsulated, *agree(sender.secret, receiver, mix<IdentityKey>(encapsulated, info))};
  }
  std::optional<Agreed> accept_session(const KeyPair& receiver, const IdentityKey& encapsulated,
                                       const IdentityKey& sender, ByteView info) const override {
    return agree(receiver.secret, sender, mix<IdentityKey>(encapsulated, info));
  }
  IdentityKey hash(ByteView bytes) const override { return mix<IdentityKey>({}, bytes); }

 private:
  template <class Out>
  static Out mix(ByteView first, ByteView second) {
    base::Hasher hasher;
    hasher.add(first);
    hasher.add(second);
    base::Rng stream(hasher.value());
    Out out{};
    for (std::uint8_t& byte : out) byte = static_cast<std::uint8_t>(stream.next());
    return out;
  }
};

}  // namespace hearsay::sim
