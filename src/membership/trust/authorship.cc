#include "membership/trust/authorship.h"

#include <algorithm>

namespace hearsay::trust {
namespace {

// Release 0.4 took permissions away for good, and its operators could not say whether a key was stolen.
bool was_replaced_by_old_release(const Entry& certificate, const Holder& holder) {
  return std::ranges::any_of(holder.certificates, [&](const Entry* later) {
    return later->effect != Effect::none && wire::has_first_format(later->record) &&
           later->record.serial > certificate.record.serial;
  });
}

}  // namespace

bool can_have_rights(const Records& records, KeyId signer) {
  const Holder* holder = records.holder(signer);
  if (holder == nullptr) return false;
  if (holder->is_valid()) return true;
  const Entries revocations = records.revocations_of(signer);
  return holder->best->effect == Effect::full && !revocations.empty() &&
         std::ranges::all_of(revocations, [](const Entry* entry) { return entry->record.keeps_writes; });
}

Right right_of(const Records& records, KeyId signer, const std::optional<Subject>& subject) {
  if (!can_have_rights(records, signer)) return Right::none;
  const auto is_allowed_by = [&](const MemberRole& role) {
    return subject ? allows(role, *subject) : allows_all_keys(role);
  };
  const Holder& holder = *records.holder(signer);
  if (holder.is_valid() && is_allowed_by(holder.certificate.role)) return Right::present;
  const bool was_allowed = std::ranges::any_of(holder.certificates, [&](const Entry* entry) {
    return entry->effect == Effect::full && is_allowed_by(role_of(entry->record)) &&
           !was_replaced_by_old_release(*entry, holder);
  });
  return was_allowed ? Right::former : Right::none;
}

}  // namespace hearsay::trust
