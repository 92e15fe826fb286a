// Members with keys of their own, in place of one key that all share (docs/identity.md).
//
//   auto made = admitter->ask(Invite{.name = "n7", .role = {"web", {"service:web*"}}}, 5s);
//   n7->ask(JoinByInvitation{made->text}, 30s);
//   admitter->ask(Revoke{"n7"}, 5s);
//
// A member needs a data directory and the swim protocol. Commands end after their result is on the disk. All can
// fail with wrong_state (this member cannot do it, or not yet) and io (the result is in force, but is not saved
// yet).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/queries.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

// What a member may write for the whole cluster. Every member reads everything.
struct MemberRole {
  std::string name = "full";  // only a label: set `write`, too
  // "*", "agent" (ForceLeave), or KIND:NAME, where a * or / at the end makes the name a prefix. The kinds are
  // service, kv, event, query, file, leader and rollout. Other commands fail with Error::is_forbidden.
  std::vector<std::string> write{"*"};
  bool operator==(const MemberRole&) const = default;
};
inline constexpr std::size_t kRoleBytesMax = 16384;
bool is_member_permission(std::string_view permission);
std::optional<Error> fault_of(const MemberRole& role);

// The private key of an owner stays with its person. So a command in an owner's name is given twice: without a
// signature it changes nothing, and answers with the text to sign.
struct OwnerSignature {
  std::string key{};  // Ed25519, in base64; empty: this member signs, as an admitter
  Bytes signature{};
};
// Every text to sign begins with this.
inline constexpr std::string_view kIdentityTextMark = "hearsay identity 1\n";
struct IdentityChange {
  Bytes to_sign{};   // empty: it is done
  std::string id{};  // for WatchIdentityChange
};

// Makes this member the first admitter. Until RequireIdentities, the cluster works as before, and this can be done
// again with other owners. Errors: invalid_argument (a key), refused (the signature).
struct InitIdentities {
  using Answer = IdentityChange;
  OwnerSignature owner;
  std::vector<std::string> other_owners{};
};
inline constexpr std::size_t kOwnersMax = 8;

// Gives every member that is up an identity with the role "full". This trusts the shared key.
struct AdoptMembers {
  struct Answer {
    std::vector<std::string> missing;  // members without an identity, each with the reason
  };
};
// Ends the use of the shared key on all members, for good. Errors: wrong_state names members without an identity.
struct RequireIdentities {
  using Answer = IdentityChange;
};

struct Invitation {
  std::string id;
  std::string name;
  MemberRole role;
  std::uint32_t uses_left = 0;
  WallTime expires{};
  std::string text{};    // the secret, "hs1-..." or "hs2-..."; only in the answer to Invite
  std::string issuer{};  // the admitter that has made it
};
// Only this member accepts an invitation with one use. Every admitter accepts one with more. The name of a member
// that has left or is forgotten is free. Errors: invalid_argument, wrong_state (the name is taken).
struct Invite {
  using Answer = Invitation;
  std::string name;  // may be a pattern with * and ?
  MemberRole role{};
  std::uint32_t uses = 1;
  Duration lasts = std::chrono::minutes(15);  // by the admitters' clocks
  // Its use revokes the member that has the name. With a pattern, only one that has failed.
  bool replace = false;
  Address address{};                 // where the newcomer reaches this member; invalid: at its advertised address
  std::vector<std::string> hosts{};  // further places at which it finds members: "HOST[:PORT]"
};
// On any admitter. The members that it knows to have used the invitation stay. Errors: not_found.
struct CancelInvitation {
  struct Answer {};
  std::string id;
};
std::optional<Error> fault_of_invitation(std::string_view text);

// Gets an identity from an admitter, and joins it. It looks for one at the places in the invitation, and at the
// seeds. It can be repeated. Errors: invalid_argument (it is mistyped), refused (used, expired, or for another
// name), unreachable.
struct JoinByInvitation {
  struct Answer {};
  std::string invitation;
};

// Gives a member another role, or makes it an admitter. Only an owner can do the latter. Errors: not_found,
// invalid_argument, refused.
struct Certify {
  using Answer = IdentityChange;
  std::string member;  // a name, or Identity::key
  MemberRole role{};
  bool admitter = false;
  OwnerSignature owner{};
  // A random number that an owner gives with both commands. It tells a restriction from an equal one that was
  // lifted. With 0, the member picks it, and must be up for the second command.
  std::uint64_t nonce = 0;
};
// Shuts a member out for good. If it is an admitter, what it has signed stays valid as far as this member knows it.
// Its other revocations and narrower roles stay in force, too. Errors: not_found, invalid_argument (this member
// itself), refused.
struct Revoke {
  using Answer = IdentityChange;
  std::string member;  // a name, or Identity::key
  OwnerSignature owner{};
  // No record that it has signed counts unless this member knows it, and its invitations end. Its signature no
  // longer proves a write of a key.
  bool is_stolen = false;
};
// Only an owner can do this. A removed owner is treated like a revoked admitter. Errors: invalid_argument,
// not_found, outdated (it is an owner already), too_large, refused, wrong_state (a member runs release 0.4).
struct ChangeOwner {
  using Answer = IdentityChange;
  enum class Action : std::uint8_t { add, remove };
  Action action = Action::add;
  std::string key;  // Ed25519, in base64
  OwnerSignature owner{};
  bool is_stolen = false;
};
// Each member that is up answers when it has the change on its disk. Errors: those of Query.
struct WatchIdentityChange {
  using Answer = QueryEnd;
  using Part = QueryReply;
  std::string id;
  Holders wanted{};
  Duration timeout = std::chrono::seconds(10);
};

struct Identity {
  std::string name;
  std::string key;  // the first 16 hexadecimal digits of its public key
  MemberRole role;
  bool admitter = false;
  bool revoked = false;
  std::string issuer{};      // the admitter's name; empty: an owner
  std::string invitation{};  // the ID of the one that it has used
  bool is_retired = false;   // it is shut out because it was gone for long; `revoked` is set, too
  // Its certificate is of release 0.4, which allowed every role "rollout:*" and "agent".
  bool has_implied_permissions = false;
  // The revocation is by an admitter that was stolen, so other members refuse it.
  bool is_revoked_only_here = false;
  bool is_stolen = false;  // it was revoked as stolen, so its signatures prove nothing
};
struct Identities {
  bool required = false;
  std::string own_key{};  // empty: this member has no identity
  std::vector<std::string> owners{};
  std::vector<Identity> members{};        // by name
  std::vector<Invitation> invitations{};  // the open ones
  std::vector<std::string> outdated{};    // members that run release 0.4, and have not left
};
struct ReadIdentities {
  static constexpr bool kIsQuestion = true;
  using Answer = Identities;
};

// The signed records, with which an owner checks what it signs (docs/protocol/identity.md).
struct IdentityRecords {
  Bytes root{};
  std::vector<Bytes> records{};
  Bytes application{};  // this member's name and public keys, signed by itself
};
struct ReadIdentityRecords {
  static constexpr bool kIsQuestion = true;
  using Answer = IdentityRecords;
};

// A member has got an identity or another role, or was revoked.
struct IdentityChanged {
  static constexpr std::string_view kKind = "identity";
  void fields(Fields& to) const;
  std::string line() const;
  Identity identity;
  std::string by;  // an admitter's name; empty: an owner
};

struct IdentityFigures {
  static constexpr std::string_view kKind = "identities";
  void fields(Fields& to) const;
  std::string line() const;
  bool required = false;
  bool shut_out = false;  // they are required, and this member has no valid one
  bool unsaved = false;
  std::uint64_t valid = 0;
  std::uint64_t revoked = 0;
  std::uint64_t admitters = 0;
  std::uint64_t unproven = 0;
  std::uint64_t forbidden = 0;
};

}  // namespace hearsay
