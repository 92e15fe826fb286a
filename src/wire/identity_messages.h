// The messages about identities. All of them use one layout on the wire (docs/protocol/identity.md). A root is the
// key of the first admitter, followed by those of the first owners.
#pragma once

#include <vector>

#include "hearsay/identity.h"
#include "wire/identity.h"

namespace hearsay::wire {

// Each with its signature.
using SignedRecords = std::vector<ByteView>;

// A rumor. Without a record, the digest of its packet makes the receiver ask.
struct IdentityNews {
  static constexpr HearsayType kType = HearsayType::identity_news;
  ByteView record{};
};

struct RecordsRequest {
  static constexpr HearsayType kType = HearsayType::identity_pull;
  std::vector<std::uint64_t> digests{};  // that the sender has had
};
struct RecordsAnswer {
  static constexpr HearsayType kType = HearsayType::identity_pull;
  SignedRecords records{};
};

struct AdoptionVisit {
  static constexpr HearsayType kType = HearsayType::identity_adopt;
  ByteView root{};
  SignedRecords records{};
};
struct AdoptionAnswer {
  static constexpr HearsayType kType = HearsayType::identity_adopt;
  ByteView application{};
  std::string_view refusal{};
};

// "Which nonces have you offered owners for a certificate of this member?"
struct OffersRequest {
  static constexpr HearsayType kType = HearsayType::identity_offers;
  KeyId subject = 0;
};
struct OffersAnswer {
  static constexpr HearsayType kType = HearsayType::identity_offers;
  static constexpr std::size_t kNoncesMax = 255;
  std::vector<std::uint64_t> nonces{};
};

// "You are about to get this role, so refuse the writes of keys that it forbids."
struct ComingRole {
  static constexpr HearsayType kType = HearsayType::identity_coming_role;
  MemberRole role{};
  // If an owner has signed the command: what the receiver needs to verify that.
  OwnerSignature owner{};
  std::uint64_t nonce = 0;
  bool is_revocation = false;
};
struct ComingRoleAnswer {
  static constexpr HearsayType kType = HearsayType::identity_coming_role;
  bool is_still_saving = false;  // such a write had begun, and is on its way to the disk
};

// Introduces the sender's certificate, or tells the receiver that its own is no longer valid.
struct IdentityHello {
  static constexpr HearsayType kType = HearsayType::identity_hello;
  static constexpr std::size_t kRecordsMax = 64;
  KeyId sender = 0;
  SignedRecords records{};  // the last one is the subject, and the others prove it
  std::string_view refusal{};
  ByteView proven_link_key{};  // empty: the sender runs release 0.4
};

// From a newcomer, in the clear. It has one of the two fields.
struct NewcomerRequest {
  static constexpr HearsayType kType = HearsayType::identity_redeem;
  KeyId directions_for = 0;  // "who accepts this invitation?"
  ByteView box{};            // the newcomer's exchange key, and an encrypted Redemption
};
struct Directions {
  ByteView root{};
  IdentityKey anchor{};             // InvitationTerms::anchor
  SignedRecords own_certificate{};  // as in IdentityHello; empty: the sender cannot accept the invitation
  std::vector<Address> admitters{};
};
struct NewcomerAnswer {
  static constexpr HearsayType kType = HearsayType::identity_redeem;
  std::optional<Directions> directions{};
  ByteView box{};  // an encrypted RedemptionAnswer
  std::string_view cause{};
  std::string_view cure{};
};

struct Redemption {
  ByteView application{};
  ByteView root{};       // of the identity that the newcomer has already
  KeyId invitation = 0;  // 0: `proof` is the secret itself, as release 0.4 needs it
  ByteView proof{};      // a signature of the application with InvitationTerms::key
  bool is_ephemeral = false;
  bool is_shut_out = false;  // it knows that its keys are revoked or retired
};
struct RedemptionAnswer {
  ByteView root{};
  SignedRecords records{};
  bool needs_new_keys = false;
  std::string_view cause{};  // of a refusal
  std::string_view cure{};
};

// Both exist for each of the messages above.
template <class Message>
Bytes identity_body(const Message& message);
template <class Message>
Decoded<Message> decode_identity(ByteView body);

// The payload of a user message.
template <class Message>
Bytes identity_payload(const Message& message) {
  Bytes payload{kHearsayUserType, static_cast<std::uint8_t>(Message::kType)};
  ByteWriter(payload).raw(identity_body(message));
  return payload;
}

}  // namespace hearsay::wire
