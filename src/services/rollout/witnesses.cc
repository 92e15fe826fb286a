#include "services/rollout/witnesses.h"

#include <algorithm>
#include <iterator>

#include "services/rollout/end_witness.h"
#include "services/rollout/own_view.h"
#include "services/rollout/permission.h"
#include "wire/state.h"

namespace hearsay::services::rollout {
namespace {

// A zone whose members have all shut down counts as cut off, also for some seconds after a machine has come there.
bool has_come_to_deserted_zone(const table::MemberTable& members, MemberId id) {
  const table::Row& row = members.row(id);
  if (row.verdict != table::Verdict::alive || !members.is_unreachable(id)) return false;
  const std::optional<Time>& cut_off_since = members.zones().of(id)->cut_off_since;
  // The first table says nothing about when its members came.
  const bool has_appeared = row.status_since != members.arrival().joined_at;
  return cut_off_since && std::max(has_appeared ? row.status_since : Time{}, row.last_contact) > *cut_off_since;
}

}  // namespace

bool can_bear_witness(const Context& context, const Facts& facts, MemberId id) {
  const table::MemberTable& members = context.members;
  if (members.is_self(id) || members.has_said_farewell(id)) return false;
  if (!is_seen(members, id) && !has_come_to_deserted_zone(members, id)) return false;
  const std::string name(members.name(id));
  const Participant& member = facts.member(name);
  const bool is_of_old_release = member.is_known() && member.report.format < kReportFormat;
  // A report shows that before the first probe does.
  const bool runs_hearsay = member.is_reporting || members.is_far(id) || component::speaks_hearsay(context, id);
  return runs_hearsay && !is_of_old_release && permission_of(context, name, facts.prefix) == Permission::allowed;
}

bool can_only_listen(const Context& context, const std::string& prefix, MemberId id) {
  const table::MemberTable& members = context.members;
  return !members.is_self(id) && seems_running(members, id) &&
         (members.is_far(id) || component::speaks_hearsay(context, id)) &&
         permission_of(context, std::string(members.name(id)), prefix) == Permission::barred;
}

std::vector<MemberId> members_by_last_contact(const Context& context,
                                              const std::function<bool(MemberId)>& is_wanted) {
  std::vector<MemberId> wanted;
  std::ranges::copy_if(context.members.order(), std::back_inserter(wanted), is_wanted);
  std::ranges::stable_sort(wanted, std::greater(),
                           [&](MemberId id) { return context.members.row(id).last_contact; });
  return wanted;
}

StreamId send_request(Context& context, MemberId member, ByteView message) {
  return context.out.request(context.members.address(member), context.after(context.config.swim.stream_timeout),
                             wire::OnStream{message.subspan(1)});
}

void send_answer(Context& context, StreamId stream, ByteView message) {
  context.out.answer(stream, wire::OnStream{message.subspan(1)});
}

wire::RolloutEnds::Member to_wire(std::string_view name, const OrderlyEnd& end) {
  const auto seconds = std::clamp<std::int64_t>(end.ago / std::chrono::seconds(1), 0, UINT32_MAX);
  return {name,           end.run,       static_cast<std::uint32_t>(seconds), end.has_left, end.is_announced,
          end.run_before, end.was_trying};
}

std::vector<wire::RolloutEnds::Member> only_end_of(std::string_view name,
                                                   const std::vector<wire::RolloutEnds::Member>& ends) {
  const auto found = std::ranges::find(ends, name, &wire::RolloutEnds::Member::name);
  if (found == ends.end()) return {};
  return {*found};
}

OrderlyEnd from_wire(const wire::RolloutEnds::Member& told) {
  return {told.run,       std::chrono::seconds(told.seconds_ago), told.has_left, told.is_announced, told.run_before,
          told.was_trying};
}

}  // namespace hearsay::services::rollout
