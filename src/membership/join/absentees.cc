#include "membership/join/absentees.h"

#include <algorithm>

#include "hearsay/admission.h"
#include "membership/component/ephemeral.h"
#include "membership/component/join_target.h"
#include "wire/absent_members.h"

namespace hearsay::join {

using component::Context;

namespace {

// Rounds down, so that passing a name on never makes it last longer.
void add_if_sought(std::vector<wire::AbsentMember>& members, std::string_view name, const Address& address,
                   Duration time_left) {
  const std::int64_t seconds = std::min<std::int64_t>(time_left / std::chrono::seconds(1), UINT32_MAX);
  if (seconds > 0) members.push_back({name, address, static_cast<std::uint32_t>(seconds)});
}

void add_down_members(const Context& context, std::vector<wire::AbsentMember>& absent) {
  const table::MemberTable& members = context.members;
  if (members.count(Status::failed) + members.count(Status::suspect) == 0) return;
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    const Status status = table::status_of(row);
    if ((status != Status::failed && status != Status::suspect) || component::is_ephemeral(members, id)) continue;
    add_if_sought(absent, members.name(id), members.address(id),
                  context.config.serf.forget_after - (context.now.steady - row.status_since));
  }
}

}  // namespace

Bytes Absentees::encode(const Context& context) const {
  std::vector<wire::AbsentMember> absent;
  add_down_members(context, absent);
  for (const FormerMember& former : former_->missed())
    add_if_sought(absent, former.name, former.address,
                  context.config.serf.forget_after - former_->down_for(context, former));
  for (const Absentee& absentee : sought_) {
    if (!absentee.is_ephemeral && !is_pruned(context, absentee))
      add_if_sought(absent, absentee.name, absentee.address, absentee.until - context.now.steady);
  }
  // Those that went down last are the most likely to return.
  std::ranges::stable_sort(absent, std::greater(), &wire::AbsentMember::seek_seconds);
  absent.resize(std::min(absent.size(), wire::kAbsentMembersMax));
  return wire::encode_absent_members(absent);
}

void Absentees::on_join_answer(const Context& context, ByteView encoded) {
  expire(context);
  for (const wire::AbsentMember& told : wire::decode_absent_members(encoded)) {
    const bool is_known =
        context.members.find(told.name).valid() || std::ranges::count(sought_, told.name, &Absentee::name) > 0;
    if (is_known || refuses(context.config.admission, told.name, told.address, {})) continue;
    const Duration time_left = std::chrono::seconds(told.seek_seconds);
    add({std::string(told.name), told.address,
         context.after(std::min(time_left, context.config.serf.forget_after))});
  }
}

void Absentees::add(Absentee absentee) {
  sought_.push_back(std::move(absentee));
  if (sought_.size() > wire::kAbsentMembersMax)
    sought_.erase(std::ranges::min_element(sought_, {}, &Absentee::until));
}

void Absentees::on_outcome(const Context& context, const component::Outcome& outcome) {
  const table::MemberTable& members = context.members;
  const bool has_changed = outcome.appeared || outcome.before != outcome.after;
  if (!outcome.accepted() || !has_changed || !members.contains(outcome.member)) return;
  const std::string_view name = members.name(outcome.member);
  // From now on the rules for the table apply to it.
  if (outcome.appeared || table::is_up(outcome.verdict))
    std::erase_if(sought_, [&](const Absentee& absentee) { return absentee.name == name; });
  if (!outcome.appeared && outcome.after == Status::failed && component::is_ephemeral(members, outcome.member))
    add({std::string(name), members.address(outcome.member), context.after(kEphemeralSought), true});
}

void Absentees::forget(std::string_view name) {
  std::erase_if(sought_, [&](const Absentee& absentee) { return !absentee.is_ephemeral && absentee.name == name; });
}

void Absentees::expire(const Context& context) {
  std::erase_if(sought_, [&](const Absentee& absentee) {
    return context.now.steady >= absentee.until || is_pruned(context, absentee);
  });
}

std::string Absentees::next_join_target() {
  std::rotate(sought_.begin(), sought_.begin() + 1, sought_.end());
  return component::join_target(sought_.back().name, sought_.back().address);
}

}  // namespace hearsay::join
