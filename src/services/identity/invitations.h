// The admitter's side of invitations. Each certificate names the invitation that it was given for, so the uses are
// counted in the records, and a restored backup learns them again from the other members.
#pragma once

#include "membership/component/source_budget.h"
#include "services/identity/file.h"
#include "services/identity/spreading.h"

namespace hearsay::services::identity {

inline constexpr std::size_t kInvitationsMax = 10'000;

// Why this member cannot sign records; none: it can.
std::optional<Error> fault_as_admitter(const trust::Keys& keys);
Error no_room_for_records();

class Invitations {
 public:
  Invitations(trust::Keys& keys, Saving& saving, Spreading& spreading)
      : keys_(keys), saving_(saving), spreading_(spreading) {}

  void on_command(Context& context, CommandId id, const Invite& invite);
  void on_command(Context& context, CommandId id, const CancelInvitation& cancel);
  void on_request(Context& context, const Origin& origin, const wire::IdentityMessage& request);
  std::vector<Invitation> open(WallTime now) const;

  std::vector<SavedInvitation> saved;

 private:
  std::optional<Error> fault_of(const Invite& invite) const;
  std::optional<Error> fault_of_name(const std::string& name, bool replace) const;
  std::optional<Error> fault_of_use(const SavedInvitation& invitation, WallTime now) const;
  // Errors: outdated (it needs other keys), refused.
  std::optional<Error> admit(Context& context, const wire::Application& newcomer, ByteView secret, ByteView root);
  Invitation describe(const SavedInvitation& invitation) const;

  trust::Keys& keys_;
  Saving& saving_;
  Spreading& spreading_;
  component::SourceBudget requests_{200, 20};
};

}  // namespace hearsay::services::identity
