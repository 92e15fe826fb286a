#include "membership/trust/rules.h"

#include <algorithm>
#include <set>

#include "membership/trust/permissions.h"

namespace hearsay::trust {
namespace {

bool needs_owner(const Record& record) {
  return record.admits || record.kind == Record::Kind::owner_added || record.kind == Record::Kind::owner_removed;
}

// It takes nothing away, and no other record builds on it.
bool only_admits(const Record& record) {
  return record.kind == Record::Kind::certificate && can_be_retired(record);
}

bool replaces_directly(const Entry& later, const Entry& earlier) {
  // A first certificate took nothing away, so no issuer needs to have known it.
  if (earlier.record.serial == 0 && !earlier.record.admits && later.record.serial > 0) return true;
  if (!wire::has_first_format(later.record)) return std::ranges::count(later.record.replaces, earlier.hash) > 0;
  // The first format does not say what its issuer knew. It keeps the meaning that it had in release 0.4.
  return std::pair(later.record.admits, later.record.serial) >
         std::pair(earlier.record.admits, earlier.record.serial);
}

// The hashes of the certificates that `replacing` replace, directly or through others.
std::set<IdentityKey> replaced_by(Entries replacing, const Entries& certificates) {
  std::set<IdentityKey> replaced;
  while (!replacing.empty()) {
    const Entry* later = replacing.back();
    replacing.pop_back();
    for (const Entry* earlier : certificates) {
      if (earlier != later && replaces_directly(*later, *earlier) && replaced.insert(earlier->hash).second)
        replacing.push_back(earlier);
    }
  }
  return replaced;
}

template <class Predicate>
Entries entries_with(Entries entries, Predicate holds) {
  std::erase_if(entries, [&](const Entry* entry) { return !holds(*entry); });
  return entries;
}

}  // namespace

const char* name_of(Refusal refusal) {
  switch (refusal) {
    case Refusal::known:
      return "it is known already";
    case Refusal::malformed:
      return "it is malformed or too large";
    case Refusal::unknown_issuer:
      return "its issuer is neither an owner nor an admitter";
    case Refusal::needs_owner:
      return "only an owner can sign it";
    case Refusal::subject_is_owner:
      return "its subject is the key of an owner";
    case Refusal::id_is_taken:
      return "another key begins with the same digits";
    case Refusal::issuer_revoked:
      return "its issuer is revoked";
    case Refusal::issuer_stolen:
      return "its issuer is revoked as stolen";
    case Refusal::cancelled:
      return "its invitation was cancelled";
    case Refusal::retired:
      return "it is retired";
    case Refusal::lacks_basis:
      return "the record that it builds on is retired or unknown";
    case Refusal::no_room:
      return "the cluster has as many certificates as it can keep";
    case Refusal::bad_signature:
      break;
  }
  return "its signature does not fit";
}

Effect effect_of(const Record& record, const Circumstances& circumstances) {
  // A cluster never stops requiring identities, and its first admitter may be long gone.
  if (record.kind == Record::Kind::requirement) return Effect::full;
  if (circumstances.is_cancelled || circumstances.is_retired || circumstances.is_superseded ||
      circumstances.lacks_basis)
    return Effect::none;
  if (circumstances.is_kept) return circumstances.appointment;
  // The issuer may have signed it before its revocation, in a part of the cluster that the revoker could not reach.
  if (only_admits(record)) return Effect::none;
  return std::min(circumstances.appointment,
                  circumstances.is_kept_after_theft ? Effect::restricts : Effect::restricts_here);
}

std::optional<Refusal> refusal_of(const Record& record, const Circumstances& circumstances, Source source) {
  if (circumstances.issuer == Authority::none) return Refusal::unknown_issuer;
  if (circumstances.issuer != Authority::owner && needs_owner(record)) return Refusal::needs_owner;
  if (circumstances.is_retired || circumstances.is_superseded) return Refusal::retired;
  if (circumstances.is_cancelled) return Refusal::cancelled;
  if (circumstances.lacks_basis) return Refusal::lacks_basis;
  const Effect effect = effect_of(record, circumstances);
  if (effect == Effect::restricts_here) return Refusal::issuer_stolen;
  // Its issuer could have signed it just now. Only a valid member's word says that it is older.
  const bool lacks_witness = effect == Effect::restricts && source != Source::member;
  if (effect == Effect::none || lacks_witness) return Refusal::issuer_revoked;
  return std::nullopt;
}

bool can_be_retired(const Record& record) {
  return record.kind == Record::Kind::invitation ||
         (record.kind == Record::Kind::certificate && record.serial == 0 && !record.admits);
}

bool retires(const wire::Retirement& retirement, const Record& record) {
  const wire::Retirement::Numbered numbered{record.number, wire::key_id(record.subject.signing)};
  return can_be_retired(record) && record.number <= retirement.until &&
         !std::ranges::binary_search(retirement.kept, numbered);
}

bool includes(const wire::Retirement& later, const wire::Retirement& earlier) {
  return later.until >= earlier.until && std::ranges::all_of(later.kept, [&](const auto& kept) {
           return kept.first > earlier.until || std::ranges::binary_search(earlier.kept, kept);
         });
}

Entries current_certificates(const Entries& certificates) {
  const auto replaced = replaced_by(
      entries_with(certificates, [](const Entry& entry) { return entry.effect == Effect::full; }), certificates);
  return entries_with(certificates, [&](const Entry& entry) {
    return entry.effect != Effect::none && !replaced.contains(entry.hash);
  });
}

// It does not depend on whether an admitter's certificate has its full effect, because that depends on this.
Effect appointment_of(const Entries& certificates) {
  const Entries by_owners = entries_with(
      certificates, [](const Entry& entry) { return entry.record.admits && entry.effect == Effect::full; });
  const auto replaced = replaced_by(by_owners, certificates);
  const bool is_contested = std::ranges::any_of(certificates, [&](const Entry* entry) {
    return !entry->record.admits && entry->effect != Effect::none && !replaced.contains(entry->hash);
  });
  if (!by_owners.empty() && !is_contested) return Effect::full;
  const bool is_known_to_all = std::ranges::any_of(
      certificates, [](const Entry* entry) { return entry->record.admits && is_passed_on(entry->effect); });
  return is_known_to_all ? Effect::restricts : Effect::restricts_here;
}

MemberRole role_of(const Record& certificate) {
  return wire::has_first_format(certificate) ? with_implied_permissions(certificate.role) : certificate.role;
}

MemberRole common_role(const Entries& certificates) {
  MemberRole role = role_of(certificates.front()->record);
  for (const Entry* other : std::span(certificates).subspan(1)) role = intersection(role, role_of(other->record));
  return role;
}

}  // namespace hearsay::trust
