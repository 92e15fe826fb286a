// Certificates, revocations and the messages that carry them (docs/protocol/identity.md).
#pragma once

#include <string>
#include <vector>

#include "hearsay/identity.h"
#include "hearsay/identity_driver.h"
#include "wire/checked_reader.h"
#include "wire/extension.h"

namespace hearsay::wire {

// The first 8 bytes of a signing key. 0: none.
using KeyId = std::uint64_t;
inline KeyId key_id(const IdentityKey& key) { return base::load_big<KeyId>(key.data()); }
std::string id_text(std::uint64_t id);

// A proof is a KeyId and a signature. A member's meta ends with a mark and the proof of its facts.
inline constexpr std::size_t kProofBytes = 72;
inline constexpr std::string_view kFactsMark = "\xc1hs1";
ByteView proof_in_meta(ByteView meta);  // empty: it has none
ByteView meta_without_proof(ByteView meta);

struct PublicKeys {
  IdentityKey signing{};
  IdentityKey exchange{};
};

// What an owner or an admitter has signed.
struct Record {
  enum class Kind : std::uint8_t { certificate = 1, revocation = 2, requirement = 3 };
  Kind kind = Kind::certificate;
  IdentityKey issuer{};
  PublicKeys subject{};  // a revocation has only the signing key
  std::string name{};
  MemberRole role{};
  bool admits = false;
  std::uint64_t serial = 0;  // of a key's certificates, the highest counts
  std::uint64_t invitation = 0;
  std::vector<IdentityKey> kept{};  // of a revocation: the sorted hashes of its subject's records that stay valid
};
// The signature follows these bytes.
Bytes unsigned_bytes(const Record& record);
Decoded<Record> decode_record(ByteView with_signature);

// A member's wish for a certificate, signed with its own key.
struct Application {
  std::string name;
  PublicKeys keys;
};
Bytes unsigned_bytes(const Application& application);
Decoded<Application> decode_application(ByteView with_signature);

// All messages about identities have this form. Their type says which fields are used.
struct IdentityMessage {
  std::vector<std::uint64_t> numbers{};
  std::vector<ByteView> records{};
  ByteView root{};  // the key of the first admitter, then those of the owners
  ByteView data{};
  std::string_view cause{};  // of a refusal
  std::string_view cure{};
};
void encode(ByteWriter& out, const IdentityMessage& message);
// The payload of a user message.
Bytes payload_of(HearsayType type, const IdentityMessage& message);
Decoded<IdentityMessage> decode_identity_message(ByteView body);

// What the text "hs1-..." holds.
struct InvitationSecret {
  Address admitter;
  IdentityKey exchange{};
  std::array<std::uint8_t, 16> secret{};
};
std::string invitation_text(const InvitationSecret& invitation);
// Skips what comes before "hs1-", as well as quotes and line breaks. Errors: invalid_argument.
Result<InvitationSecret> read_invitation(std::string_view text);

// Parts of the above, for the saved file.
void write_block(ByteWriter& out, ByteView bytes);
inline ByteView read_block(CheckedReader& in) { return in.raw(in.u32()); }
IdentityKey read_identity_key(CheckedReader& in);
void write_role(ByteWriter& out, const MemberRole& role);
MemberRole read_role(CheckedReader& in);

}  // namespace hearsay::wire
