// Gives proofs to the entries that have none: those from before identities or from release 0.4, and those whose
// signer was retired or stolen. Their writer signs them if it still may, and a full writer countersigns them. Other
// members fetch the proofs in a comparison.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "membership/component/context.h"
#include "services/kv/store.h"

namespace hearsay::services::kv {

// False without identities. Deletions do not count, because they are forgotten anyway.
bool has_all_proofs(const component::Context& context, const Store& store);
// The ids of values without a proof, one for each write.
std::vector<std::uint64_t> ids_without_proof(const component::Context& context, const Store& store);
// Copies the verified proofs of these records to the same entries, if they have none, or need a witness. True:
// there was one.
bool fill_in_proofs(const component::Context& context, Store& store, std::span<const wire::KvRecord> records);

// Goes through the store in short steps, and signs what this node may.
class LateSigning {
 public:
  // Call when entries or identities may have changed.
  void plan(const component::Context& context, const Store& store);
  // True: it has reached the end, and has signed something.
  bool on_time(const component::Context& context, Store& store);
  Time next_deadline() const { return due_; }

 private:
  // The versions of the identities and of the entries without a proof, when the last pass began.
  std::pair<std::uint64_t, std::uint64_t> reviewed_{};
  std::string next_key_;
  bool has_signed_ = false;
  Time due_ = kNever;
};

}  // namespace hearsay::services::kv
