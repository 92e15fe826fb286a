#include "services/identity/retiring.h"

#include <algorithm>

#include "membership/trust/changes.h"
#include "services/identity/invitations.h"

namespace hearsay::services::identity {
namespace {

constexpr Duration kRetiringPause = std::chrono::seconds(2);

}  // namespace

void Retiring::plan_review(const Context& context) {
  const wire::Record* own = keys_.own_certificate();
  if (own == nullptr || !own->admits || !keys_.is_required() || due_ != kNever) return;
  const trust::Records& records = keys_.records;
  if (records.log().size() <= context.config.limits.past_identities_max && records.bytes() <= kCrowdedRecordBytes)
    return;
  // At random, so that usually one admitter does it for all.
  due_ = context.after(kRetiringPause + rng_.within(2 * kRetiringPause));
}

// An admitter of release 0.4 gives no numbers, so a retirement would cover its future certificates, too.
bool Retiring::can_retire_records_of(const IdentityKey& admitter) const {
  return keys_.records.last_number_of(admitter) > 0 || keys_.records.certificate(wire::key_id(admitter)) == nullptr;
}

std::optional<Retiring::Candidate> Retiring::candidate_of(const Context& context, wire::KeyId key,
                                                          const trust::Holder& holder) const {
  if (holder.appointment) return std::nullopt;  // the records of an admitter need its certificate
  Candidate candidate{.sequence = holder.best->sequence, .subject = key};
  bool is_ephemeral = false;
  for (const trust::Entry* entry : holder.certificates) {
    if (trust::can_be_retired(entry->record) && !can_retire_records_of(entry->record.issuer)) return std::nullopt;
    candidate.bytes += entry->bytes.size();
    is_ephemeral = is_ephemeral || entry->record.is_ephemeral;
  }
  if (!holder.is_valid()) {
    // The latest revocations stay the longest, so that operators can see them.
    for (const trust::Entry* revocation : keys_.records.revocations_of(key))
      candidate.sequence = revocation->sequence;
    return candidate;
  }
  const auto absence = absences_.of(context, holder.certificate.name);
  if (!absence) return std::nullopt;
  const bool has_left = absence->cause == Absences::Absence::Cause::left;
  candidate.may_return = !is_ephemeral || (!has_left && context.now.steady - absence->since < kEphemeralAwaited);
  if (candidate.may_return) candidate.gone_since = absence->since;
  return candidate;
}

std::vector<Retiring::Candidate> Retiring::candidates(const Context& context,
                                                      const std::set<wire::KeyId>& needed) const {
  const trust::Records& records = keys_.records;
  std::vector<Candidate> all;
  for (const auto& [key, holder] : records.holders()) {
    if (const auto candidate = needed.contains(key) ? std::nullopt : candidate_of(context, key, holder))
      all.push_back(*candidate);
  }
  for (const wire::KeyId id : records.invitations()) {
    const trust::Entry& invitation = *records.invitation(id);
    // Its certificates build on it, so it goes after them.
    if (records.admitted_by(id).empty() && can_retire_records_of(invitation.record.issuer) &&
        error_of_use(records, invitation, context.now.wall))
      all.push_back({.sequence = invitation.sequence, .subject = id, .bytes = invitation.bytes.size()});
  }
  std::ranges::sort(all);
  return all;
}

void Retiring::review(Context& context, const std::set<wire::KeyId>& needed) {
  due_ = kNever;
  const std::vector<Candidate> all = candidates(context, needed);
  const auto past = static_cast<std::size_t>(std::ranges::count(all, false, &Candidate::may_return));
  // Many at once, because each retirement lists all that remain.
  const std::size_t most = context.config.limits.past_identities_max;
  const std::size_t count = past > most ? past - most / 2 : 0;
  const std::size_t bytes = keys_.records.bytes();
  const std::size_t bytes_to_free = bytes > kCrowdedRecordBytes ? bytes - kCrowdedRecordBytes / 10 * 9 : 0;
  std::set<wire::KeyId> subjects;
  std::size_t freed = 0;
  for (const Candidate& candidate : all) {
    if (subjects.size() >= count && freed >= bytes_to_free) break;
    subjects.insert(candidate.subject);
    freed += candidate.bytes;
  }
  for (wire::Record& retirement : trust::retirements_for(keys_.records, subjects)) {
    if (const auto entry = keys_.issue(std::move(retirement))) spreading_.tell(context, **entry);
  }
}

}  // namespace hearsay::services::identity
