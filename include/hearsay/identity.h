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
  // "*", or KIND:NAME, where a * may end the name. The kinds are service, kv, event, query, file and leader.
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
  std::string text{};  // the secret, "hs1-..."; only in the answer to Invite
};
// Errors: invalid_argument, wrong_state (the name is taken).
struct Invite {
  using Answer = Invitation;
  std::string name;  // may be a pattern with * and ?
  MemberRole role{};
  std::uint32_t uses = 1;
  Duration lasts = std::chrono::minutes(15);  // by this member's clock
  bool replace = false;                       // its use revokes the member that has the name
  Address address{};  // where the newcomer reaches this member; invalid: at its advertised address
};
// Errors: not_found.
struct CancelInvitation {
  struct Answer {};
  std::string id;
};
std::optional<Error> fault_of_invitation(std::string_view text);

// Gets an identity from the member that made the invitation, and joins it. It can be repeated. Errors:
// invalid_argument (it is mistyped), refused (used, expired, or for another name), unreachable.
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
};
// Shuts a member out for good. If it is an admitter, what it has signed stays valid as far as this member knows it.
// Errors: not_found, invalid_argument (this member itself), refused.
struct Revoke {
  using Answer = IdentityChange;
  std::string member;  // a name, or Identity::key
  OwnerSignature owner{};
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
};
struct Identities {
  bool required = false;
  std::string own_key{};  // empty: this member has no identity
  std::vector<std::string> owners{};
  std::vector<Identity> members{};        // by name
  std::vector<Invitation> invitations{};  // the open ones that this member has made
};
struct ReadIdentities {
  static constexpr bool kIsQuestion = true;
  using Answer = Identities;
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
