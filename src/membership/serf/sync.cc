#include "membership/serf/sync.h"

#include <algorithm>

#include "base/hash.h"

namespace hearsay::serf {

using component::Context;
using component::Origin;

namespace {

// Readers of a table take a status time for that of a join, unless the member is listed as left. Then they date its
// leave one later. So we list a leave in progress as complete, and date it one earlier. A reader that took its time
// for that of a join would ignore the leave itself, and see a failure.
LamportTime just_before(LamportTime leave) { return {leave.value - std::min<std::uint64_t>(leave.value, 1)}; }

// The prunes of members that we have forgotten. One that is still in our table may be about to refute its prune.
std::vector<wire::Prune> prunes_to_tell(const Context& context) {
  std::vector<wire::Prune> told;
  const table::Prunes& prunes = context.members.prunes();
  for (const auto& [name, time] : prunes.all()) {
    const std::int64_t left = (prunes.until(name) - context.now.steady) / std::chrono::seconds(1);
    if (left > 0 && !context.members.find(name).valid())
      told.push_back({name, time, static_cast<std::uint32_t>(std::min<std::int64_t>(left, UINT32_MAX))});
  }
  return told;
}

}  // namespace

void Sync::write(Context& context, Bytes& out) {
  wire::SerfPushPull state;
  state.time = clock_->reading();
  state.event_time = services_->events().reading();
  state.query_time = services_->queries().reading();
  state.status_times.reserve(context.members.size());
  for (const MemberId id : context.members.order()) {
    const auto& row = context.members.row(id);
    const Status status = table::status_of(row);
    state.status_times.push_back(
        {context.members.name(id), status == Status::leaving ? just_before(row.intent_time) : row.intent_time});
    if (table::is_leaving_or_left(row)) state.left_members.push_back(context.members.name(id));
  }
  if (missed_ != nullptr) {
    for (const FormerMember& former : *missed_) state.status_times.push_back({former.name, {}});
  }
  state.events = services_->events().for_push_pull(context);
  base::ByteWriter writer(out);
  wire::encode(writer, state);
  const std::vector<wire::Prune> prunes = prunes_to_tell(context);
  wire::append_prunes(writer, prunes, intents_->signed_leaves().for_table(context, prunes));
}

std::uint64_t Sync::hash(const Context& context) const {
  base::Hasher all;
  all.add(clock_->reading().value);
  all.add(services_->events().reading().value);
  all.add(services_->queries().reading().value);
  for (const MemberId id : context.members.order()) {
    const auto& row = context.members.row(id);
    if (!table::is_up(row.verdict) || row.intent_time.value == 0) continue;
    all.add(context.members.name(id));
    all.add(row.intent_time.value);
    all.add(std::uint64_t{row.intent == table::Intent::leaving});
  }
  for (const auto& slot : services_->events().recent()) {
    for (const auto& event : slot.events) {
      all.add(slot.time.value);
      all.add(event.name);
      all.add(event.payload);
    }
  }
  for (const wire::Prune& prune : prunes_to_tell(context)) {
    all.add(prune.name);
    all.add(prune.time.value);
  }
  return all.value();
}

void Sync::merge(Context& context, const Origin& origin, ByteView state, bool joined,
                 std::span<const std::string_view> returned) {
  const auto decoded = wire::decode_serf(state);
  const auto* sync = decoded ? std::get_if<wire::SerfPushPull>(&*decoded) : nullptr;
  if (sync == nullptr) {
    context.counters.add(Count::dropped_malformed);
    return;
  }
  clock_->learn(context.now.steady, sync->time, origin.answers_us());
  services_->queries().learn(context, origin, sync->query_time);
  Origin quiet = origin;
  quiet.verbatim = {};  // what comes in a table is not gossiped
  std::vector<std::string_view> left = sync->left_members;
  std::ranges::sort(left);
  const auto has_left = [&](std::string_view name) { return std::ranges::binary_search(left, name); };
  for (const auto& status : sync->status_times) {
    // A join intent may reach the peer before the member's return. Then the peer lists the old leave with the
    // time of the new join, and it would win.
    if (has_left(status.name) && !std::ranges::binary_search(returned, status.name))
      intents_->on_left(context, quiet, status.name, status.time);
  }
  // If a peer has a later time for us than we ever sent, that time comes from an older leave. Only a join with a
  // still later time corrects it.
  const LamportTime told = context.members.self_row().intent_time;
  for (const auto& status : sync->status_times) {
    if (!has_left(status.name) && status.time.value > 0) {
      intents_->on_message(context, quiet, wire::JoinIntent{status.time, status.name});
    }
  }
  for (const wire::Prune& prune : wire::prunes_in(state, table::kPrunesMax))
    intents_->on_pruned(context, quiet, prune);
  const auto& self = context.members.self_row();
  const bool outdated = self.intent_time > told;
  if ((joined || outdated || intents_->must_end_earlier_leave(context)) && table::is_up(self.verdict) &&
      self.intent != table::Intent::leaving)
    intents_->announce_join(context);
  services_->merge_events(context, quiet, sync->event_time, sync->events);
}

}  // namespace hearsay::serf
