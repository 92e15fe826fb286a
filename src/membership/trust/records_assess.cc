// Applies the rules (rules.h) to the stored records: gathers the circumstances of each, and updates the holders.
#include <algorithm>
#include <tuple>

#include "membership/trust/records.h"

namespace hearsay::trust {
namespace {

bool keeps(const Entry* revocation, const Entry& entry) {
  return std::ranges::binary_search(revocation->record.kept, entry.hash);
}

bool has_effect(const Entry* entry) { return entry->effect != Effect::none; }

bool supersedes(const Entry& later, const Entry& earlier) {
  const wire::Retirement& ours = later.record.retirement;
  const wire::Retirement& theirs = earlier.record.retirement;
  // Of two that say the same, one must stay.
  return includes(ours, theirs) && (!includes(theirs, ours) || later.hash > earlier.hash);
}

// The certificate that gives a holder its name and keys. All nodes choose the same.
const Entry* best_of(const Entries& certificates) {
  return *std::ranges::max_element(certificates, {}, [](const Entry* entry) {
    return std::tie(entry->effect, entry->record.admits, entry->record.serial, entry->hash);
  });
}

}  // namespace

bool Records::is_retired(const Record& record) const {
  return std::ranges::any_of(entries_at(retirements_, record.issuer),
                             [&](const Entry* entry) { return retires(entry->record.retirement, record); });
}

bool Records::lacks_basis(const Record& record) const {
  if (retirements_.empty()) return false;
  const KeyId subject = wire::key_id(record.subject.signing);
  const auto has_invitation = [this](KeyId id) {
    return std::ranges::any_of(entries_at(invitations_, id),
                               [this](const Entry* entry) { return !is_retired(entry->record); });
  };
  const Holder* known = holder(subject);
  const bool has_first_certificate =
      known != nullptr && std::ranges::any_of(known->certificates, [](const Entry* entry) {
        return entry->record.serial == 0 && has_effect(entry);
      });
  if (record.kind == Record::Kind::revocation) {
    // That of an admitter says which of its records are valid.
    const bool is_of_admitter = known != nullptr && known->appointment;
    return !is_of_admitter && !has_first_certificate && !has_invitation(subject);
  }
  if (record.kind != Record::Kind::certificate) return false;
  if (record.serial != 0) return !has_first_certificate;
  // The invitations of release 0.4 are no records, and its certificates have no numbers.
  return record.number != 0 && !has_invitation(record.invitation);
}

Circumstances Records::circumstances_of(const Entry& entry) const {
  const Record& record = entry.record;
  Circumstances circumstances;
  const Holder* admitter = holder(wire::key_id(record.issuer));
  if (const auto owner = owners_.find(record.issuer); owner != owners_.end()) {
    circumstances = {Authority::owner, owner->second};
  } else if (admitter != nullptr && admitter->appointment &&
             admitter->best->record.subject.signing == record.issuer) {
    circumstances = {Authority::admitter, *admitter->appointment};
  } else {
    circumstances.appointment = Effect::restricts_here;
  }
  // An admitter can revoke any key, so for an owner only a removal counts.
  const auto ending =
      circumstances.issuer == Authority::owner ? Record::Kind::owner_removed : Record::Kind::revocation;
  for (const Entry* revocation : revocations_of(wire::key_id(record.issuer))) {
    if (revocation->record.kind != ending || keeps(revocation, entry)) continue;
    circumstances.is_kept = false;
    if (revocation->record.is_stolen) circumstances.is_kept_after_theft = false;
  }
  if (record.invitation != 0)
    circumstances.is_cancelled = !std::ranges::all_of(
        revocations_of(record.invitation), [&](const Entry* cancellation) { return keeps(cancellation, entry); });
  if (record.kind == Record::Kind::retirement)
    circumstances.is_superseded =
        std::ranges::any_of(entries_at(retirements_, record.subject.signing),
                            [&](const Entry* other) { return supersedes(*other, entry); });
  circumstances.is_retired = is_retired(record);
  circumstances.lacks_basis = lacks_basis(record);
  return circumstances;
}

void Records::count_in_digests(const Entry& entry, bool is_added) {
  const auto count = [&](Digests& digests) {
    const auto share = base::load_big<std::uint32_t>(entry.hash.data());
    is_added ? digests.add(share) : digests.remove(share);
  };
  if (is_passed_on(entry.effect)) count(digests_);
  if (entry.effect == Effect::full && entry.suits_old_release) count(old_digests_);
}

void Records::assess(const Entry& entry) {
  const Effect effect = effect_of(entry.record, circumstances_of(entry));
  if (effect == entry.effect) return;
  count_in_digests(entry, false);
  log_.at(entry.sequence).effect = effect;
  count_in_digests(entry, true);
}

// Owners add owners, so this begins with the first ones, and repeats until nothing rises.
void Records::assess_owners() {
  owners_.clear();
  for (const auto& [key, addition] : additions_) owners_[key] = Effect::restricts_here;
  for (const IdentityKey& key : first_owners_) owners_[key] = Effect::full;
  for (bool has_risen = true; has_risen;) {
    has_risen = false;
    for (const auto& [key, addition] : additions_) {
      assess(*addition);
      if (addition->effect <= owners_[key]) continue;
      owners_[key] = addition->effect;
      has_risen = true;
    }
  }
}

// First certificates come first, because the other records build on them.
void Records::assess_records_of(KeyId key, Holder& holder) {
  for (const bool first : {true, false}) {
    for (const Entry* entry : holder.certificates) {
      if ((entry->record.serial == 0) == first) assess(*entry);
    }
  }
  if (std::ranges::any_of(holder.certificates, [](const Entry* entry) { return entry->record.admits; }))
    holder.appointment = appointment_of(holder.certificates);
  if (holder.best == nullptr) holder.best = holder.certificates.front();
  for (const Entry* revocation : revocations_of(key)) assess(*revocation);
}

void Records::update_holder(KeyId key, const Entry* cause) {
  Holder& holder = holders_.at(key);
  assess_records_of(key, holder);
  const bool is_new = holder.certificate.name.empty();
  by_name_.erase({holder.certificate.name, key});
  const auto before = std::tuple(holder.standing, holder.certificate.admits, holder.certificate.role);

  Entries current = current_certificates(holder.certificates);
  // In an order that is the same on all nodes.
  std::ranges::sort(current, {}, &Entry::hash);
  const bool is_certified = !current.empty() && best_of(current)->effect == Effect::full;
  holder.best = best_of(is_certified ? current : holder.certificates);
  holder.certificate = holder.best->record;
  holder.certificate.role = current.empty() ? role_of(holder.certificate) : common_role(current);
  holder.certificate.admits = holder.certificate.admits && holder.appointment == Effect::full;

  const bool is_revoked = std::ranges::any_of(
      revocations_of(key), [](const Entry* entry) { return entry->record.kind == Record::Kind::revocation; });
  const bool was_retired =
      std::ranges::any_of(holder.certificates, [this](const Entry* entry) { return is_retired(entry->record); });
  holder.standing = is_revoked     ? Holder::Standing::revoked
                    : is_certified ? Holder::Standing::valid
                    : was_retired  ? Holder::Standing::retired
                                   : Holder::Standing::revoked;
  if (holder.is_valid()) by_name_.emplace(holder.certificate.name, key);
  limited_.erase(key);
  if (std::ranges::count(holder.certificate.role.write, "*") == 0) limited_.insert(key);

  const bool is_subject = cause != nullptr && cause->record.kind != Record::Kind::retirement &&
                          cause->record.subject.signing == holder.certificate.subject.signing;
  if (is_new || is_subject ||
      before != std::tuple(holder.standing, holder.certificate.admits, holder.certificate.role))
    changes_.push_back({key, cause != nullptr ? cause->record.issuer : holder.certificate.issuer, is_new});
}

// Each step needs only the results of the earlier ones.
void Records::assess_all(const Entry* cause) {
  assess_owners();
  for (auto& [key, holder] : holders_) {
    if (std::ranges::any_of(holder.certificates, [](const Entry* entry) { return entry->record.admits; }))
      assess_records_of(key, holder);
  }
  for (const auto& [key, holder] : holders_) update_holder(key, cause);
  for (const auto& [sequence, entry] : log_) {
    if (entry.record.kind != Record::Kind::certificate) assess(entry);
  }
}

void Records::assess_after(const Entry& added) {
  const Record& record = added.record;
  const KeyId subject = wire::key_id(record.subject.signing);
  const Holder* known = holder(subject);
  const bool concerns_issuer =
      record.admits || record.kind >= Record::Kind::retirement || (known != nullptr && known->appointment);
  if (concerns_issuer) return assess_all(&added);
  assess(added);
  if (known != nullptr) update_holder(subject, &added);
  for (const Entry* admitted : admitted_by(subject))
    update_holder(wire::key_id(admitted->record.subject.signing), &added);
}

}  // namespace hearsay::trust
