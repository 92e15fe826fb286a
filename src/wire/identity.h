// What all parts of identities have in common on the wire: keys, proofs, and the end of a member's meta
// (docs/protocol/identity.md).
#pragma once

#include <string>

#include "hearsay/identity.h"
#include "hearsay/identity_driver.h"
#include "wire/checked_reader.h"
#include "wire/extension.h"

namespace hearsay::wire {

// The first 8 bytes of a signing key or a hash. 0: none.
using KeyId = std::uint64_t;
inline KeyId key_id(const IdentityKey& key) { return base::load_big<KeyId>(key.data()); }
std::string id_text(std::uint64_t id);

struct PublicKeys {
  IdentityKey signing{};
  IdentityKey exchange{};
};

// A proof is a KeyId and a signature.
inline constexpr std::size_t kProofBytes = 72;
// A member's meta has its tags, its link key, kLinkKeyMark, kFactsMark, and the proof of its address and of all
// before that mark. Release 0.4 neither writes nor minds the link key and its mark.
inline constexpr std::string_view kLinkKeyMark = "\xc1\x02";
inline constexpr std::string_view kFactsMark = "\xc1hs1";
inline constexpr std::size_t kMarkedLinkKeyBytes = sizeof(IdentityKey) + kLinkKeyMark.size();
ByteView proof_in_meta(ByteView meta);  // empty: it has none
ByteView signed_part_of_meta(ByteView meta);
std::optional<IdentityKey> link_key_in_meta(ByteView meta);
ByteView tags_in_meta(ByteView meta);
// Both are signed by one key, and have the same tags.
bool differ_only_in_link_key(ByteView meta, ByteView other);

void write_block(ByteWriter& out, ByteView bytes);
inline ByteView read_block(CheckedReader& in) { return in.raw(in.u32()); }
IdentityKey read_identity_key(CheckedReader& in);
void write_plain_address(ByteWriter& out, const Address& address);
Address read_plain_address(CheckedReader& in);
void write_wall_time(ByteWriter& out, WallTime time);
WallTime read_wall_time(CheckedReader& in);

}  // namespace hearsay::wire
