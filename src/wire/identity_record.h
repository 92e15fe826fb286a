// What owners and admitters sign: certificates, revocations and the like (docs/protocol/identity.md).
//
// Release 0.4 knows the first three kinds. What they have gained since is encoded so that it reads them unchanged.
#pragma once

#include <string>
#include <vector>

#include "wire/identity.h"

namespace hearsay::wire {

struct InvitationTerms {
  std::uint32_t uses = 0;
  WallTime expires{};
  bool replaces_member = false;
  // Both follow from the secret, and are zero if its admitter no longer knew that.
  IdentityKey key{};     // verifies that a newcomer has the secret
  IdentityKey anchor{};  // shows a newcomer that the root is the right one
};

// Of the subject's first certificates and invitations up to a number, only those that are listed remain.
struct Retirement {
  using Numbered = std::pair<std::uint64_t, KeyId>;  // a record's number, and the ID of its subject
  std::uint64_t until = 0;
  std::vector<Numbered> kept{};  // sorted
  // How many certificates up to that number the subject has given for each invitation.
  std::vector<std::pair<KeyId, std::uint32_t>> uses{};
};

struct Record {
  enum class Kind : std::uint8_t {
    certificate = 1,
    revocation = 2,   // of a member; of an invitation, it is the cancellation
    requirement = 3,  // ends the use of the shared key
    invitation = 4,
    retirement = 5,
    owner_added = 6,
    owner_removed = 7,
  };
  Kind kind = Kind::certificate;
  IdentityKey issuer{};
  // Only a certificate has an exchange key. The subject of an invitation is the hash of its secret.
  PublicKeys subject{};

  // ---- certificates and invitations ----
  std::string name{};  // of an invitation: a pattern
  MemberRole role{};
  bool admits = false;
  std::uint64_t serial = 0;             // 0: the first certificate of its key
  KeyId invitation = 0;                 // that a first certificate was given for
  std::uint64_t number = 0;             // rises with each of these by one admitter, or a later certificate's nonce
  bool is_ephemeral = false;            // the member has said that it never returns
  std::vector<IdentityKey> replaces{};  // the hashes of the certificates that its issuer meant to replace
  InvitationTerms terms{};

  // ---- revocations and removals of owners ----
  // The sorted hashes of the records that stay valid: those that the subject has signed, or was used for.
  std::vector<IdentityKey> kept{};
  bool is_stolen = false;  // not even the subject's other restrictions are accepted any more
  // The member's signature still proves its earlier writes. Release 0.4 could not say whether a key was stolen, so
  // this needs a word of its own. Never together with is_stolen.
  bool keeps_writes = false;

  Retirement retirement{};
};

// Whether release 0.4 could have made this certificate. It then says nothing about the permissions and fields that
// came later.
bool has_first_format(const Record& certificate);
// Whether release 0.4 knows this kind of permission.
bool is_first_format_permission(std::string_view permission);

// The signature follows these bytes.
Bytes unsigned_bytes(const Record& record);
// Accepts only the one encoding of each record.
Decoded<Record> decode_record(ByteView with_signature);

// A member's request for a certificate, signed with its own key.
struct CertificateRequest {
  std::string name;
  PublicKeys keys;
};
Bytes unsigned_bytes(const CertificateRequest& request);
Decoded<CertificateRequest> decode_certificate_request(ByteView with_signature);

// Also for the saved file.
void write_role(ByteWriter& out, const MemberRole& role);
MemberRole read_role(CheckedReader& in);

}  // namespace hearsay::wire
