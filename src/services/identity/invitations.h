// Makes and cancels invitations. Each is a record, and each certificate names the one that it was given for. So all
// admitters know their terms and uses, and a restored backup learns them again from the other members.
#pragma once

#include "services/identity/absences.h"
#include "services/identity/file.h"
#include "services/identity/saving.h"

namespace hearsay::services::identity {

inline constexpr std::size_t kInvitationsMax = 10'000;

// ---- what follows from the secret ----
inline IdentityKey invitation_signing_secret(const IdentityCrypto& crypto, ByteView secret) {
  return crypto.hash(trust::text_for(trust::Purpose::invitation_key, {}, secret));
}
inline IdentityKey invitation_anchor(const IdentityCrypto& crypto, const IdentityKey& cluster, ByteView secret) {
  return crypto.hash(trust::text_for(trust::Purpose::anchor, cluster, secret));
}
// The invitation with its key, its anchor and a new number, ready to be issued by this member.
wire::Record with_secret(const trust::Keys& keys, WallTime now, wire::Record invitation, ByteView secret);
// For this member's next certificate or invitation. It follows the clock, so that it rises after a restore, too.
std::uint64_t next_number(const trust::Keys& keys, WallTime now);

// Why it can no longer be used; none: it is open.
std::optional<Error> error_of_use(const trust::Records& records, const trust::Entry& invitation, WallTime now);
// Admitters cannot agree on who gets a single use, so only the one that has made it accepts it.
bool may_accept(const wire::Record& invitation, const wire::Record& certificate);
// Those that are up, and may accept it, except this member.
std::vector<Address> other_admitters(const Context& context, const trust::Keys& keys,
                                     const wire::Record& invitation);
std::vector<Invitation> open_invitations(const trust::Records& records, WallTime now);

class Invitations {
 public:
  Invitations(trust::Keys& keys, const Absences& absences) : keys_(keys), absences_(absences) {}

  struct Made {
    const trust::Entry* entry = nullptr;
    Invitation answer;
  };
  Result<Made> make(const Context& context, const Invite& invite);
  Result<const trust::Entry*> cancel(const CancelInvitation& cancel);
  // Turns those of release 0.4 into records.
  void migrate(const std::vector<OldInvitation>& old);
  // Why a newcomer cannot have this name with this invitation.
  std::optional<Error> error_of_name(const Context& context, const std::string& name,
                                     const wire::Record& invitation) const;

 private:
  std::optional<Error> error_of(const Context& context, const Invite& invite) const;

  trust::Keys& keys_;
  const Absences& absences_;
};

}  // namespace hearsay::services::identity
