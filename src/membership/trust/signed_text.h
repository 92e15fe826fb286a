// The texts that keys of an identity sign.
#pragma once

#include "wire/identity.h"

namespace hearsay::trust {

// It is part of every signed text, so that no signature fits another kind of message.
enum class Purpose : std::uint8_t {
  record = 1,
  application,
  facts,
  state,
  event,
  query,
  kv,
  leader,
  pair,
  invitation,
  invitation_key,
  anchor,
  redemption,
  kv_write,
  link_key,
  session,
  leave,
};

inline Bytes text_for(Purpose purpose, const IdentityKey& cluster, ByteView bytes) {
  Bytes text = to_bytes(as_bytes(kIdentityTextMark));
  base::ByteWriter out(text);
  out.u8(static_cast<std::uint8_t>(purpose));
  out.raw(cluster);
  out.raw(bytes);
  return text;
}

// Whether these bytes end with this key's signature of the rest. REQUIRES: they are at least that long.
inline bool is_signed_by(const IdentityCrypto& crypto, const IdentityKey& key, Purpose purpose,
                         const IdentityKey& cluster, ByteView bytes) {
  return crypto.verify(key, text_for(purpose, cluster, bytes.first(bytes.size() - sizeof(Signature))),
                       bytes.last(sizeof(Signature)));
}

}  // namespace hearsay::trust
