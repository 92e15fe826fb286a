// An admitter retires identities and invitations that are no longer needed. So the records follow the living
// members, and not the cluster's history.
#pragma once

#include <set>

#include "services/identity/absences.h"
#include "services/identity/spreading.h"

namespace hearsay::services::identity {

// Above this, even members that might return are retired, those first that have been gone for the longest.
inline constexpr std::size_t kCrowdedRecordBytes = trust::kCertificateBytesMax / 10 * 7;
// An ephemeral member that was forgotten without having left may only be cut off.
inline constexpr Duration kEphemeralAwaited = std::chrono::hours(24);

class Retiring {
 public:
  Retiring(trust::Keys& keys, const Absences& absences, Spreading& spreading, base::Rng rng)
      : keys_(keys), absences_(absences), spreading_(spreading), rng_(rng) {}

  // Call it when there may be more to retire.
  void plan_review(const Context& context);
  Time next_deadline() const { return due_; }
  // `needed`: keys whose signatures must remain verifiable.
  void review(Context& context, const std::set<wire::KeyId>& needed);

 private:
  struct Candidate {
    bool may_return = false;
    Time gone_since{};
    std::uint64_t sequence = 0;
    wire::KeyId subject = 0;
    std::size_t bytes = 0;
    auto operator<=>(const Candidate&) const = default;
  };
  bool can_retire_records_of(const IdentityKey& admitter) const;
  std::optional<Candidate> candidate_of(const Context& context, wire::KeyId key, const trust::Holder& holder) const;
  // Those that go first come first.
  std::vector<Candidate> candidates(const Context& context, const std::set<wire::KeyId>& needed) const;

  trust::Keys& keys_;
  const Absences& absences_;
  Spreading& spreading_;
  base::Rng rng_;
  Time due_ = kNever;
};

}  // namespace hearsay::services::identity
