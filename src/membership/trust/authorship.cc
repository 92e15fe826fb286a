#include "membership/trust/authorship.h"

#include <algorithm>
#include <set>

namespace hearsay::trust {
namespace {

// Release 0.4 took permissions away for good, and its operators could not say whether a key was stolen.
bool was_replaced_by_old_release(const Entry& certificate, const Holder& holder) {
  return std::ranges::any_of(holder.certificates, [&](const Entry* later) {
    return later->effect != Effect::none && wire::has_first_format(later->record) &&
           later->record.serial > certificate.record.serial;
  });
}

bool allows_all_keys_ever_given_to(const MemberRole& role, const Holder& holder) {
  return std::ranges::all_of(holder.certificates, [&](const Entry* entry) {
    return entry->effect == Effect::none || allows_keys_of(role, entry->record.role);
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

std::map<std::string, std::uint32_t> narrowed_writers(const Records& records) {
  std::set<KeyId> narrowed;
  for (const KeyId key : records.limited()) {
    const Holder& holder = *records.holder(key);
    if (!allows_all_keys_ever_given_to(holder.certificate.role, holder)) narrowed.insert(key);
  }
  // Writes name their writer, and not its key. So a new machine could speak for the one that had its name.
  for (const auto& [former_key, former] : records.holders()) {
    for (const KeyId key : records.keys_of(former.certificate.name)) {
      if (key != former_key && !allows_all_keys_ever_given_to(records.certificate(key)->role, former))
        narrowed.insert(key);
    }
  }
  std::map<std::string, std::uint32_t> writers;
  for (const KeyId key : narrowed) {
    const Holder& holder = *records.holder(key);
    for (const Entry* entry : holder.certificates) {
      if (is_passed_on(entry->effect))
        writers[holder.certificate.name] ^= static_cast<std::uint32_t>(wire::key_id(entry->hash));
    }
  }
  return writers;
}

}  // namespace hearsay::trust
