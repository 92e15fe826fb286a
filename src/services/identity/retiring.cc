#include "services/identity/retiring.h"

#include <algorithm>

#include "base/listed.h"
#include "membership/component/stopped.h"
#include "membership/trust/changes.h"
#include "services/identity/invitations.h"

namespace hearsay::services::identity {
namespace {

constexpr Duration kRetiringPause = std::chrono::seconds(2);
// Between reviews, while writes may still come.
constexpr Duration kWaitingPause = std::chrono::seconds(10);

bool allows_entries(const std::string& permission) {
  const auto scope = base::scope_from_text(permission);
  return scope && (covers(*scope, {base::Resource::kv, {}, base::Scope::some}) ||
                   covers(*scope, {base::Resource::file, {}, base::Scope::some}));
}

bool may_have_written(const trust::Holder& holder) {
  return std::ranges::any_of(holder.certificates, [](const trust::Entry* certificate) {
    return std::ranges::any_of(certificate->record.role.write, &allows_entries);
  });
}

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
  for (const trust::Entry* entry : holder.certificates) {
    if (trust::can_be_retired(entry->record) && !can_retire_records_of(entry->record.issuer)) return std::nullopt;
    candidate.bytes += entry->bytes.size();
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
  if (!holder.is_ephemeral() || (!has_left && context.now.steady - absence->since < kEphemeralAwaited)) {
    candidate.state = Candidate::State::may_return;
    candidate.gone_since = absence->since;
  }
  return candidate;
}

bool Retiring::is_away(const Context& context, const std::string& name) const {
  const table::MemberTable& members = context.members;
  const Time now = context.now.steady;
  // A member that has left has handed its entries over.
  if (const auto absence = absences_.of(context, name))
    return absence->cause == Absences::Absence::Cause::forgotten && now - absence->since < kEphemeralAwaited;
  const MemberId id = members.find(name);
  return !id.valid() || members.row(id).verdict != table::Verdict::alive || members.is_unreachable(id) ||
         component::seems_stopped(members, now, id);
}

bool Retiring::review_limited_members(const Context& context) {
  const trust::Records& records = keys_.records;
  bool has_any = false;
  std::vector<wire::KeyId> away;
  missing_holders_.clear();
  all_missing_since_ = {};
  for (const wire::KeyId key : records.limited()) {
    const wire::Record* member = records.certificate(key);
    if (member == nullptr || trust::allows_all_keys(member->role)) continue;
    has_any = true;
    const auto absence = absences_.of(context, member->name);
    if (is_away(context, member->name)) {
      away.push_back(key);
    } else if (absence && !keys_.departed.contains(key) && !records.holder(key)->is_ephemeral()) {
      missing_holders_.insert(key);
      all_missing_since_ = std::max(all_missing_since_, absence->since);
    }
  }
  last_writes_.begin_review(context.now.steady, away);
  away.insert(away.end(), missing_holders_.begin(), missing_holders_.end());
  writes_of_missing_.begin_review(context.now.steady, away);
  return has_any;
}

// A missing holder must not hold up the jobs that come later. A writer that has left in this node's sight, and
// after the holder went missing, has handed its writes to the members that are here.
bool Retiring::have_writes_arrived(const Context& context, wire::KeyId key, const trust::Holder& writer) {
  // Both must be asked in each review.
  const bool from_those_away = last_writes_.have_arrived(key);
  const bool from_all = writes_of_missing_.have_arrived(key);
  const auto absence = absences_.of(context, writer.certificate.name);
  const bool has_left_later = writer.is_valid() && absence && absence->cause == Absences::Absence::Cause::left &&
                              absence->since > all_missing_since_;
  return !missing_holders_.empty() && has_left_later ? from_those_away : from_all;
}

void Retiring::warn_of_missing_holders(Context& context, std::size_t waiting) {
  if (missing_holders_.empty()) has_warned_ = false;
  if (missing_holders_.empty() || waiting <= context.config.limits.past_identities_max || has_warned_) return;
  has_warned_ = true;
  std::vector<std::string> names;
  for (const wire::KeyId key : missing_holders_) names.push_back(keys_.records.certificate(key)->name);
  context.out.notify(
      {context.now, Warning{"the identities of " + std::to_string(waiting) +
                            " former members are kept, because their last writes may be on missing members (" +
                            base::listed(names) + "); use `hearsay revoke` for those that are gone for good"}});
}

std::vector<Retiring::Candidate> Retiring::candidates(const Context& context, const std::set<wire::KeyId>& needed) {
  const trust::Records& records = keys_.records;
  const bool needs_signatures = review_limited_members(context);
  std::vector<Candidate> all;
  for (const auto& [key, holder] : records.holders()) {
    auto candidate = needed.contains(key) ? std::nullopt : candidate_of(context, key, holder);
    if (!candidate) continue;
    if (candidate->state == Candidate::State::past && needs_signatures && may_have_written(holder) &&
        !have_writes_arrived(context, key, holder))
      candidate->state = Candidate::State::writes_may_come;
    if (missing_holders_.contains(key)) candidate->state = Candidate::State::missing_holder;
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

void Retiring::review(Context& context, const std::set<wire::KeyId>& needed, bool has_all_entries) {
  // The time in which this node has received nothing does not count.
  const bool was_paused = context.now.steady - due_ > kRetiringPause;
  if (was_paused || !has_all_entries) last_writes_ = writes_of_missing_ = {};
  const std::vector<Candidate> all = candidates(context, needed);
  const auto number_of = [&](Candidate::State state) {
    return static_cast<std::size_t>(std::ranges::count(all, state, &Candidate::state));
  };
  due_ = number_of(Candidate::State::writes_may_come) > 0 ? context.after(kWaitingPause) : kNever;
  warn_of_missing_holders(context, number_of(Candidate::State::writes_may_come));
  const std::size_t past = number_of(Candidate::State::past);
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
