// The part of the service that says what a node hands over, and what the receiver believes (hand_over.h).
#include <algorithm>
#include <iterator>

#include "services/rollout/permission.h"
#include "services/rollout/service.h"
#include "services/rollout/witnesses.h"
#include "wire/encoded.h"

namespace hearsay::services::rollout {
namespace {

// Of all prefixes together, which makes about 30 kB. Each has its share, and the latest ends come first.
constexpr std::size_t kEndsHandedOver = 1024;

std::vector<wire::RolloutHandOver::Prefix> latest_ends(const EndsByPrefix& ends, const std::string& self) {
  std::vector<wire::RolloutHandOver::Prefix> prefixes;
  const std::size_t count = std::min(ends.size(), wire::RolloutHandOver::kPrefixesMax);
  for (const auto& [prefix, by_name] : ends) {
    if (prefixes.size() == count) break;
    std::vector<wire::RolloutEnds::Member> members;
    for (const auto& [name, end] : by_name) members.push_back(to_wire(name, end));
    std::ranges::stable_sort(members, {},
                             [&](const auto& end) { return std::pair(end.name != self, end.seconds_ago); });
    members.resize(std::min(members.size(), kEndsHandedOver / count));
    prefixes.push_back({prefix, std::move(members)});
  }
  return prefixes;
}

void add_failed_run(std::vector<wire::RolloutHandOver::Prefix>& prefixes, std::string_view prefix,
                    std::uint64_t run) {
  const auto found = std::ranges::find(prefixes, prefix, &wire::RolloutHandOver::Prefix::prefix);
  if (found != prefixes.end()) {
    found->failed_run = run;
  } else if (prefixes.size() < wire::RolloutHandOver::kPrefixesMax) {
    prefixes.push_back({.prefix = prefix, .failed_run = run});
  }
}

// Serf agents know nothing of rollouts.
bool is_last_running(const Context& context, const Departures& departures) {
  const table::MemberTable& members = context.members;
  return std::ranges::none_of(members.order(), [&](MemberId id) {
    return !members.is_self(id) && seems_running(members, id) && !members.row(id).is_plain &&
           !departures.has_left(members.name(id));
  });
}

bool may_pass_on(const Context& context, const wire::RolloutHandOver& message) {
  return message.prefixes.empty() || std::ranges::any_of(message.prefixes, [&](const auto& ends) {
           return permission_of(context, context.config.name, std::string(ends.prefix)) != Permission::barred;
         });
}

// Such a member may return with this one on its saved list.
bool is_any_member_expected_back(const table::MemberTable& members) {
  return std::ranges::any_of(members.order(), [&](MemberId id) {
    return !members.is_self(id) && !seems_running(members, id) && !table::is_leaving_or_left(members.row(id));
  });
}

}  // namespace

void Rollouts::on_command(Context& context, CommandId id, const HandOverRollouts& command) {
  life_ = command.is_leaving ? Life::leaving : std::max(life_, Life::shutting_down);
  if (trackers_.empty() && former_.ends().recent(context.now).empty())
    return done<HandOverRollouts>(context, id, {});
  for (auto& [key, tracker] : trackers_) tracker.maybe_count_returned_members(context);
  maybe_save_ends(context);
  if (command.is_leaving) {
    for (auto& [key, tracker] : trackers_) tracker.maybe_add_newcomers_to_plan(context);
  } else {
    for (const auto& [prefix, session] : sessions_) publish(context, session);
  }
  hand_over_.begin(context, id, command, command.is_leaving ? error_of_unheard_leave(context) : std::nullopt);
  continue_hand_over(context);
}

// A node may join again after its leave. The end that it has handed over must not explain a later silence.
void Rollouts::begin_new_run(Context& context) {
  life_ = Life::running;
  for (auto& [prefix, session] : sessions_) {
    session.on_start(context.now.wall);
    publish(context, session);
  }
}

// A member that shuts down reports again when it returns, but one that has left never does.
std::optional<Error> Rollouts::error_of_unheard_leave(const Context& context) {
  const std::string& self = context.config.name;
  for (auto& [key, tracker] : trackers_) {
    tracker.refresh(context);
    const Facts& facts = tracker.facts();
    const std::string& prefix = facts.prefix;
    const bool is_running = !facts.present.version.empty() && !facts.is_present_good() && !facts.present.halt;
    const bool is_expected = is_any_member_expected_back(context.members);
    // Only a fleet that has been down as a whole waits for an agent without a sync (bystanders.h).
    const bool may_be_awaited = sessions_.contains(prefix) ? is_running || is_expected
                                                           : is_running && is_expected && !context.config.ephemeral;
    if (!may_be_awaited) continue;
    return Error{Errc::unreachable,
                 std::string("no member that keeps running has confirmed that this one leaves ") +
                     (is_running ? "during the rollout of " : "the rollouts of ") + prefix,
                 "if a rollout waits for it later, run `hearsay rollout skip " + prefix + " " + self +
                     "`, and the same for those that have left just before it"};
  }
  return std::nullopt;
}

// Without a witness that keeps running, only its own disk can tell the next run how the others have ended. Members
// that stop at the same moment learn that from each other during their shutdowns.
void Rollouts::maybe_save_ends(Context& context) {
  if (life_ != Life::shutting_down || !context.config.kv.keep) return;
  EndsByPrefix ends = ends_of_others(context);
  if (is_last_running(context, departures_)) return write_last_records(context, std::move(ends));
  // A barred member cannot report when it returns, so its witnesses would forget the end, and learn nothing new.
  for (auto& [key, tracker] : trackers_) {
    const Facts& facts = tracker.facts();
    EndsByName& of_barred = ends[facts.prefix];
    std::erase_if(of_barred, [&](const auto& entry) { return !facts.member(entry.first).is_barred; });
    if (!of_barred.empty()) tracker.write_last_records(context, of_barred);
  }
}

void Rollouts::write_last_records(Context& context, EndsByPrefix ends) {
  for (auto& [key, tracker] : trackers_) tracker.write_last_records(context, ends[tracker.facts().prefix]);
}

EndsByPrefix Rollouts::ends_of_others(const Context& context) {
  EndsByPrefix ends = former_.ends().recent(context.now);
  for (auto& [key, tracker] : trackers_) tracker.update_with_own_view(context, ends[tracker.facts().prefix]);
  return ends;
}

EndsByPrefix Rollouts::ends_to_hand_over(const Context& context) {
  EndsByPrefix ends = ends_of_others(context);
  for (const auto& [prefix, end] : own_ends_.all(context.now.steady)) {
    if (!sessions_.contains(prefix)) ends[prefix][context.config.name] = end;
  }
  for (const auto& [prefix, session] : sessions_) {
    if (!session.can_vouch_for_end(trackers_.at(report_key(prefix)).facts()) || own_ends_.doubt(prefix)) continue;
    ends[prefix][context.config.name] = {
        .run = session.report().started,
        .has_left = life_ == Life::leaving,
        .is_announced = true,
        .run_before = session.orderly_run_before(),
        .was_trying = is_trying(session.report().phase) || session.report().interruptions > 0};
  }
  std::erase_if(ends, [](const auto& entry) { return entry.second.empty(); });
  return ends;
}

// The message is made again each time, because other members may have handed over to this one meanwhile.
void Rollouts::continue_hand_over(Context& context) {
  const EndsByPrefix ends = ends_to_hand_over(context);
  const std::string& self = context.config.name;
  wire::RolloutHandOver message{
      .sender = self, .departures = departures_.latest(context.now.steady), .prefixes = latest_ends(ends, self)};
  for (const auto& [prefix, session] : sessions_) {
    if (session.has_failed_while_barred()) add_failed_run(message.prefixes, prefix, session.report().started);
  }
  const Facts without_reports{ends.empty() ? "" : ends.begin()->first};
  const auto is_witness = [&](MemberId id) {
    const auto is_witness_for = [&](const auto& entry) {
      const Facts& facts = entry.second.facts();
      return (sessions_.empty() || sessions_.contains(facts.prefix)) && can_bear_witness(context, facts, id);
    };
    return trackers_.empty() ? can_bear_witness(context, without_reports, id)
                             : std::ranges::any_of(trackers_, is_witness_for);
  };
  const auto unprobed = members_by_last_contact(context, [&](MemberId id) {
    return is_unprobed(context, id) && seems_running(context.members, id) && !is_witness(id);
  });
  if (!unprobed.empty()) registry_->request_probe(unprobed.front());
  HandOver::Witnesses witnesses{members_by_last_contact(context, is_witness), !unprobed.empty()};
  const auto is_listener = [&](MemberId id) {
    const auto is_listener_for = [&](const auto& entry) { return can_only_listen(context, entry.first, id); };
    return !is_witness(id) && std::ranges::any_of(ends, is_listener_for);
  };
  std::ranges::copy(members_by_last_contact(context, is_listener), std::back_inserter(witnesses.members));
  if (hand_over_.proceed(context, witnesses, wire::encoded(message)) == HandOver::Next::write_records)
    write_last_records(context, ends);
}

bool Rollouts::on_hand_over(Context& context, const Origin& origin, ByteView body) {
  const auto message = wire::decode_rollout_hand_over(body);
  if (readable(context, message) == nullptr) return false;
  if (origin.answers_us()) {
    hand_over_.on_answer(context, origin.stream, message->is_witness);
    return true;
  }
  const std::string sender(message->sender);
  if (sender == context.config.name || !origin.may_be_from(sender)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  former_.expire(context.now.wall);
  // The witnesses of this node's own hand-over lack these ends. Only the first message counts, or two members that
  // end would answer each other for ever.
  if (life_ != Life::running && !departures_.has_left(sender)) hand_over_.on_new_member(context);
  departures_.on_hand_over(context, *message);
  for (const auto& ends : message->prefixes) take_over_ends(context, sender, ends);
  for (auto& [key, tracker] : trackers_) tracker.note_change(context);
  maybe_save_ends(context);
  // If this node hears of the sender only later, it takes that for a return, and forgets the end.
  const bool is_witness =
      life_ == Life::running && context.members.find(sender).valid() && may_pass_on(context, *message);
  send_answer(context, origin.stream, wire::encoded(wire::RolloutHandOver{context.config.name, is_witness}));
  return true;
}

void Rollouts::take_over_ends(const Context& context, const std::string& sender,
                              const wire::RolloutHandOver::Prefix& ends) {
  const std::string prefix(ends.prefix);
  if (fault_of(StepRollout{prefix, "1"})) return;
  const Permission permission = permission_of(context, sender, prefix);
  const auto tracker = trackers_.find(report_key(prefix));
  // This node may not have heard yet that it is barred.
  if (ends.failed_run != 0 && tracker != trackers_.end()) tracker->second.on_failed_run(sender, ends.failed_run);
  // It may have been barred during its trial. Its reports no longer count, so nothing else tells its end from a
  // crash.
  if (permission == Permission::barred && tracker != trackers_.end() &&
      tracker->second.facts().members.contains(sender))
    tracker->second.on_ends(context, only_end_of(sender, ends.members));
  if (permission != Permission::allowed) return;
  if (tracker != trackers_.end()) return tracker->second.on_ends(context, ends.members);
  for (const auto& told : ends.members) {
    if (told.name != context.config.name)
      former_.ends().remember(prefix, std::string(told.name), from_wire(told), context.now);
  }
}

}  // namespace hearsay::services::rollout
