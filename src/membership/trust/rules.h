// The rules of trust, as pure functions: which records are accepted, what each one does, and which role follows
// from a member's certificates (docs/decisions/0075).
//
// All of them depend only on the set of records, not on the order of their arrival. And no record lifts a
// restriction that its issuer did not know of.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "wire/identity_record.h"

namespace hearsay::trust {

using wire::KeyId;
using wire::Record;

// From the least to the most.
enum class Effect : std::uint8_t {
  none,            // it can be dropped
  restricts_here,  // its issuer was stolen; we had it before we knew that, and others refuse it
  restricts,       // its issuer has lost its authority: it takes away, but gives nothing
  full,
};
inline bool is_passed_on(Effect effect) { return effect >= Effect::restricts; }

enum class Authority : std::uint8_t { none, admitter, owner };

// What the other records say about one.
struct Circumstances {
  Authority issuer = Authority::none;  // what its issuer is, or was
  Effect appointment = Effect::full;   // of the record that made it so
  bool is_kept = true;                 // by every revocation of its issuer
  bool is_kept_after_theft = true;     // by every one that calls its issuer stolen
  bool is_cancelled = false;           // a cancellation of its invitation does not keep it
  bool is_retired = false;
  bool is_superseded = false;  // it is a retirement, and another one says all that it says
  // Records have been retired, and what it builds on is not here: the first certificate of its subject, or its
  // invitation. That may have gone together with a revocation, so this one must not count either.
  bool lacks_basis = false;
};
Effect effect_of(const Record& record, const Circumstances& circumstances);

// Who has brought a record.
enum class Source : std::uint8_t {
  member,    // one that is valid, and so vouches that it got the record before it knew of the issuer's revocation
  stranger,  // anybody
};
enum class Refusal : std::uint8_t {
  known,
  malformed,
  unknown_issuer,
  needs_owner,
  subject_is_owner,
  id_is_taken,
  issuer_revoked,
  issuer_stolen,
  cancelled,
  retired,
  lacks_basis,
  no_room,
  bad_signature,
};
const char* name_of(Refusal refusal);
// None: it is accepted, if its signature is valid and there is room.
std::optional<Refusal> refusal_of(const Record& record, const Circumstances& circumstances, Source source);

// An admitter gives these in any number, so they can be retired: invitations, and first certificates.
bool can_be_retired(const Record& record);
// REQUIRES: the issuer of `record` is the subject of the retirement.
bool retires(const wire::Retirement& retirement, const Record& record);
// Whether `later` retires all that `earlier` does.
bool includes(const wire::Retirement& later, const wire::Retirement& earlier);

// A record with what is known about it.
struct Entry {
  Record record;
  Bytes bytes{};  // with the signature
  IdentityKey hash{};
  Effect effect = Effect::none;
  std::uint64_t sequence = 0;      // rises in the order of arrival
  bool suits_old_release = false;  // release 0.4 accepts it after those of its kind that came earlier
};
using Entries = std::vector<const Entry*>;

// Of one key's certificates, those that have an effect and are not replaced. They are several if issuers did not
// know of each other's change.
Entries current_certificates(const Entries& certificates);
// Whether an owner has made this key an admitter, and knew of all other changes of its role: the effect of that.
Effect appointment_of(const Entries& certificates);
// The role of one certificate. The first format has no words for rollouts and for removing members, and allowed
// both.
MemberRole role_of(const Record& certificate);
// What all of these allow. REQUIRES: there is one.
MemberRole common_role(const Entries& certificates);

}  // namespace hearsay::trust
