// An admitter retires identities and invitations that are no longer needed. So the records follow the living
// members, and not the cluster's history.
#pragma once

#include <set>

#include "services/identity/absences.h"
#include "services/identity/last_writes.h"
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
  // `needed`: keys whose signatures must remain verifiable. `has_all_entries`: the store is not catching up.
  void review(Context& context, const std::set<wire::KeyId>& needed, bool has_all_entries);

 private:
  struct Candidate {
    // All but the first are retired only when the records need the room.
    // A missing holder goes before the writers that wait for it, so no member is left with a write that it cannot
    // prove.
    enum class State : std::uint8_t { past, missing_holder, writes_may_come, may_return };
    State state = State::past;
    Time gone_since{};
    std::uint64_t sequence = 0;
    wire::KeyId subject = 0;
    std::size_t bytes = 0;
    auto operator<=>(const Candidate&) const = default;
  };
  bool can_retire_records_of(const IdentityKey& admitter) const;
  std::optional<Candidate> candidate_of(const Context& context, wire::KeyId key, const trust::Holder& holder) const;
  bool is_away(const Context& context, const std::string& name) const;
  // Returns false if all members are believed without signatures, so that no write needs one.
  bool review_limited_members(const Context& context);
  bool have_writes_arrived(const Context& context, wire::KeyId key, const trust::Holder& writer);
  void warn_of_missing_holders(Context& context, std::size_t waiting);
  // Those that go first come first.
  std::vector<Candidate> candidates(const Context& context, const std::set<wire::KeyId>& needed);

  trust::Keys& keys_;
  const Absences& absences_;
  Spreading& spreading_;
  base::Rng rng_;
  // The permanent members with limited roles that are gone without a leave, and for longer than is_away() waits.
  std::set<wire::KeyId> missing_holders_;
  Time all_missing_since_{};
  LastWrites last_writes_;        // from the members that are away
  LastWrites writes_of_missing_;  // from the missing holders, too
  bool has_warned_ = false;
  Time due_ = kNever;
};

}  // namespace hearsay::services::identity
