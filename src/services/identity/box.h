// Encrypts what a newcomer and its admitter say before the newcomer has a certificate. As in NaCl's box, the keys
// come from the X25519 keys of both. The invitation tells the newcomer the admitter's.
#pragma once

#include <optional>

#include "membership/trust/keys.h"

namespace hearsay::services::identity {

struct Box {
  static constexpr std::size_t kRequest = 0;
  static constexpr std::size_t kAnswer = 1;

  Box(trust::Keys& own, const IdentityKey& peer)
      : keys(own),
        agreed(
            own.crypto.agree(own.secrets().exchange, peer, trust::text_for(trust::Purpose::invitation, {}, {}))) {}

  // Both are empty if they fail. An answer has its request as `associated`.
  Bytes seal(std::size_t direction, ByteView associated, ByteView plain) const {
    Bytes sealed(kNonceBytes + plain.size() + kTagBytes);
    const std::span nonce(sealed.data(), kNonceBytes);
    keys.random.fill(nonce);
    if (!agreed || !keys.aead.seal((*agreed)[direction], nonce, associated, plain, sealed.data() + kNonceBytes))
      sealed.clear();
    return sealed;
  }
  Bytes open(std::size_t direction, ByteView associated, ByteView sealed) const {
    if (!agreed || sealed.size() <= kNonceBytes + kTagBytes) return {};
    Bytes plain(sealed.size() - kNonceBytes - kTagBytes);
    if (!keys.aead.open((*agreed)[direction], sealed.first(kNonceBytes), associated, sealed.subspan(kNonceBytes),
                        plain.data()))
      plain.clear();
    return plain;
  }

  trust::Keys& keys;
  std::optional<IdentityCrypto::Agreed> agreed;
};

}  // namespace hearsay::services::identity
