#include "services/kv/missing_members.h"

#include <algorithm>
#include <vector>

#include "base/listed.h"

namespace hearsay::services::kv {
namespace {

constexpr Duration kMissingReviewPause = std::chrono::seconds(5);
// Until the entries of a member that has returned have spread, or its next absence is noticed.
constexpr Duration kReturnSettles = std::chrono::seconds(45);

bool is_here_or_has_left(const table::MemberTable& members, MemberId id) {
  const Status status = table::status_of(members.row(id));
  return status == Status::left || (status != Status::failed && !members.is_unreachable(id));
}

}  // namespace

bool MissingMembers::are_all_back(component::Context& context) {
  if (context.now.steady < next_review_) return false;
  next_review_ = context.after(kMissingReviewPause);
  review(context);
  return all_back_since_ != kNever && context.now.steady - all_back_since_ >= kReturnSettles;
}

void MissingMembers::review(component::Context& context) {
  const table::MemberTable& members = context.members;
  std::vector<std::string> missing;
  for (const auto& [key, holder] : context.keys->records.holders()) {
    if (!holder.is_valid() || holder.is_ephemeral() || context.keys->departed.contains(key)) continue;
    const std::string& name = holder.certificate.name;
    const MemberId id = members.find(name);
    // A member that has only failed was here within serf.forget_after. One in a zone that is cut off may not have
    // been.
    const bool needs_return = !id.valid() || members.is_unreachable(id) || awaited_.contains(name);
    if (needs_return && !(id.valid() && is_here_or_has_left(members, id))) missing.push_back(name);
  }
  if (missing.empty() && !awaited_.empty() && all_back_since_ == kNever)
    context.out.notify({context.now, Warning{"no member with an identity is missing any more"}});
  all_back_since_ = missing.empty() ? std::min(all_back_since_, context.now.steady) : kNever;
  if (!missing.empty() && awaited_.empty()) {
    context.out.notify(
        {context.now,
         Warning{"these members have an identity, but are missing: " + base::listed(missing) +
                 "; until they return, the keys that members with a narrowed role delete are protected only by the "
                 "last 65,536 deletions; use `hearsay revoke` for those that are gone for good"}});
  }
  awaited_.insert(missing.begin(), missing.end());
}

}  // namespace hearsay::services::kv
