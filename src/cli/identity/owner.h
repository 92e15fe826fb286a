// Changes that an owner signs. The agent may be a stolen one, so the command builds each text itself: from what was
// typed, and from records whose signatures it has verified back to the owner's own key.
#pragma once

#include "base/base64.h"
#include "cli/client/waiting.h"
#include "cli/identity/owner_key.h"
#include "membership/trust/changes.h"

namespace hearsay::cli {

struct ChangeOptions : ClientOptions {
  OwnerKeyOptions key;
  WaitingOptions waiting;
};

// Errors: those of the agent; wrong_state (it has no identity, or is of release 0.4).
Result<IdentityRecords> fetch_identity_records(const ApiClient& client);

class Owner {
 public:
  // Errors: those of the key and of the agent; refused (the key is not an owner's).
  static Result<Owner> open(const ApiClient& client, const OwnerKeyOptions& key);

  const trust::Records& records() const { return records_; }
  std::string public_key() const { return base::to_base64(signer_.public_key()); }
  // Whether the agent says that it is an admitter.
  bool asks_admitter() const { return asks_admitter_; }
  // Says on standard error what it signs.
  api::OwnerSignature sign(wire::Record record, Terminal& terminal) const;

 private:
  Owner(net::Signer signer, trust::Records records) : signer_(std::move(signer)), records_(std::move(records)) {}

  net::Signer signer_;
  trust::Records records_;
  bool asks_admitter_ = false;
};

// The signature of a record for the cluster with this hash. It fills in the issuer.
api::OwnerSignature sign_as_owner(const net::Signer& signer, const IdentityKey& cluster, wire::Record record);

// Opens the key, and signs the record for a Revoke or ChangeOwner.
template <class Change>
Result<api::OwnerSignature> sign_change(const ApiClient& client, const OwnerKeyOptions& key, Change change,
                                        Terminal& terminal) {
  const auto owner = Owner::open(client, key);
  if (!owner) return Failure(owner.error());
  change.owner.key = owner->public_key();
  const auto record = trust::record_for(owner->records(), change);
  if (!record) return Failure(record.error());
  return owner->sign(*record, terminal);
}

// Prints what was `done` and how the waiting ended. Returns the exit status.
int report_change(Terminal& terminal, std::string_view command, const ChangeOptions& options,
                  const Outcome<api::IdentityChange>& answer, const std::string& done);

}  // namespace hearsay::cli
