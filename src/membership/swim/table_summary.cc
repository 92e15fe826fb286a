#include "membership/swim/table_summary.h"

#include <algorithm>

#include "base/hash.h"

namespace hearsay::swim {

using component::Context;
using table::Verdict;

namespace {

std::uint32_t short_hash(std::string_view name) {
  base::Hasher hash;
  hash.add(name);
  return static_cast<std::uint32_t>(hash.value());
}

}  // namespace

std::optional<wire::TableSummary> summarize(const Context& context, component::UserState& user_state) {
  const auto& members = context.members;
  wire::TableSummary summary;
  base::Hasher hash;
  hash.add(user_state.hash(context));
  for (const MemberId id : members.order()) {
    const auto& row = members.row(id);
    if (row.verdict == Verdict::suspect) return std::nullopt;
    if (table::status_of(row) == Status::failed) summary.failed.push_back(short_hash(members.name(id)));
    // Nodes forget members that are down at different times, and newcomers never learn of them.
    if (row.verdict != Verdict::alive || (row.incarnation == 0 && !members.is_unreachable(id))) continue;
    hash.add(members.name(id));
    hash.add(members.addr(id));
    hash.add(members.meta(id));
    hash.add(std::uint64_t{row.incarnation} << 32 | std::uint64_t{row.port} << 1 | members.is_unreachable(id));
  }
  if (summary.failed.size() > wire::kSummaryFailedMax) return std::nullopt;
  summary.hash = hash.value();
  return summary;
}

std::optional<wire::TableSummary> agree(Context& context, component::UserState& user_state, ByteView summary) {
  auto theirs = wire::decode_table_summary(summary);
  if (component::readable(context, theirs) == nullptr) return std::nullopt;
  auto ours = summarize(context, user_state);
  if (!ours || ours->hash != theirs->hash) return std::nullopt;
  std::ranges::sort(theirs->failed);
  const auto missed_its_leave = [&](MemberId id) {
    return table::status_of(context.members.row(id)) == Status::left &&
           std::ranges::binary_search(theirs->failed, short_hash(context.members.name(id)));
  };
  if (std::ranges::any_of(context.members.order(), missed_its_leave)) return std::nullopt;
  return ours;
}

}  // namespace hearsay::swim
