// Answers newcomers. Every member tells them who accepts their invitation, and an admitter gives them their
// certificate.
#pragma once

#include "membership/component/source_budget.h"
#include "services/identity/invitations.h"
#include "services/identity/spreading.h"

namespace hearsay::services::identity {

class Admitting {
 public:
  Admitting(trust::Keys& keys, const Invitations& invitations, Saving& saving, Spreading& spreading)
      : keys_(keys), invitations_(invitations), saving_(saving), spreading_(spreading) {}

  void on_request(Context& context, const Origin& origin, const wire::NewcomerRequest& request);

 private:
  void give_directions(Context& context, StreamId stream, wire::KeyId invitation) const;
  void redeem(Context& context, StreamId stream, ByteView request);
  // Null: it is unknown, or the newcomer has not shown that it has the secret.
  const trust::Entry* proven_invitation(const wire::Redemption& redemption) const;
  // Errors: outdated (it needs other keys), refused, and those of the name.
  std::optional<Error> admit(Context& context, const wire::CertificateRequest& newcomer,
                             const wire::Redemption& redemption);
  std::optional<Error> certify(Context& context, const wire::CertificateRequest& newcomer,
                               const wire::Record& invitation, bool is_ephemeral);

  trust::Keys& keys_;
  const Invitations& invitations_;
  Saving& saving_;
  Spreading& spreading_;
  component::SourceBudget requests_{400, 40};  // a newcomer needs two
};

}  // namespace hearsay::services::identity
