#include "services/rollout/service.h"

#include <algorithm>
#include <iterator>

#include "base/utf8.h"
#include "hearsay/state.h"
#include "membership/component/ephemeral.h"
#include "services/kv/questions.h"
#include "services/rollout/member_rows.h"
#include "services/rollout/orders.h"
#include "services/rollout/own_view.h"
#include "services/rollout/permission.h"
#include "services/rollout/saved_list.h"
#include "services/rollout/witnesses.h"
#include "wire/encoded.h"

namespace hearsay::services::rollout {
namespace {

constexpr Duration kStoppedShown = std::chrono::hours(24);

// Otherwise any member could be the first stage, and pass every version.
bool may_take_part(const component::Context& context, std::string_view member, const std::string& prefix) {
  if (context.keys == nullptr) return true;
  const MemberId id = context.members.find(member);
  const wire::Record* certificate = id.valid() ? context.keys->records.certificate(context.key_of(id)) : nullptr;
  return certificate != nullptr && context.keys->permits(*certificate, {trust::Resource::rollout, prefix});
}

bool may_have_started(const component::Outcome& outcome) {
  return outcome.after == Status::alive && (outcome.appeared || outcome.raised || outcome.before != Status::alive ||
                                            outcome.what == MemberChange::What::restarted);
}

Error error_of_other_holder(const std::string& prefix, const std::string& holder) {
  return {Errc::wrong_state, "this member takes part in " + prefix + " already, as " + base::in_quotes(holder),
          "stop that, and wait 10 s; if it has died during a task, start it again under the same name"};
}

Error error_of_unwatched_trial() {
  return {Errc::unreachable, "this agent has not found the other members since its restart",
          "if it had left, use `hearsay join`; a version on trial is taken back after 10 s without them"};
}

Error error_of_ending_in_trial() {
  return {Errc::unreachable, "this agent is leaving or shutting down",
          "a version on trial is taken back unless it is in the cluster again within 10 s"};
}

// A participant whose agent restarts has no report for a moment, but it keeps its row. A suspect may be one that
// has shut down before this node started.
std::vector<std::string> members_not_taking_part(const component::Context& context, const Facts& facts,
                                                 const Rollout& rollout) {
  std::set<std::string_view> with_row;
  for (const Rollout::Member& row : rollout.members) with_row.insert(row.name);
  std::vector<std::string> names;
  for (const MemberId id : context.members.order()) {
    std::string name(context.members.name(id));
    const Participant& member = facts.member(name);
    const bool takes_part = member.is_reporting || (with_row.contains(name) && !member.is_barred);
    if (is_seen(context.members, id) && !takes_part) names.push_back(std::move(name));
  }
  return names;
}

}  // namespace

Tracker* Rollouts::track(const std::string& prefix) {
  const std::string key = report_key(prefix);
  if (trackers_.size() >= kRolloutsMax && !trackers_.contains(key)) return nullptr;
  return &trackers_.try_emplace(key, *registry_, prefix, former_).first->second;
}

void Rollouts::track_recorded_prefixes(const std::vector<std::string>& changed_keys) {
  for (const std::string& key : changed_keys) {
    const std::string prefix = prefix_of_run(key);
    if (prefix.empty() || fault_of(StepRollout{prefix, "1"})) continue;
    recorded_.erase(prefix);
    if (recorded_.size() < kRolloutsMax && Ledger(*registry_, prefix).has_open_run()) recorded_.insert(prefix);
  }
  for (const std::string& prefix : recorded_) {
    const Ledger ledger(*registry_, prefix);
    if (std::ranges::any_of(changed_keys, [&](const std::string& key) { return ledger.has_key(key); }))
      track(prefix);
  }
}

// Anybody can declare that a member has left, but only the member can say so in its report. A shutdown stands
// there, too, because a new member may get that report from others, and meet no witness of the hand-over.
Report Rollouts::report_to_publish(const Context& context, const Session& session) const {
  Report report = session.report();
  const bool shuts_down =
      life_ == Life::shutting_down &&
      (report.phase == Phase::failed || session.can_vouch_for_end(trackers_.at(report_key(report.prefix)).facts()));
  report.has_ended = report.has_ended || shuts_down || table::is_leaving_or_left(context.members.self_row());
  return report;
}

void Rollouts::publish(Context& context, const Session& session) {
  publish(context, own_ends_.with_doubt(report_to_publish(context, session)));
}

void Rollouts::publish(Context& context, const Report& report) {
  const StateWrite write{report_key(report.prefix), encode(report), report.is_stopped ? kStoppedShown : Duration{}};
  registry_->on_command(context, Ask(CommandId{}, WriteState{{write}, true, true}));
}

void Rollouts::maybe_continue_trial(Context& context, const StepRollout& heartbeat) {
  auto continued = Session::continue_by_heartbeat(context.config.name, context.now.steady, heartbeat);
  Tracker* tracker = continued ? track(heartbeat.prefix) : nullptr;
  if (!continued || tracker == nullptr) return;
  Session& session = sessions_.emplace(heartbeat.prefix, *std::move(continued)).first->second;
  session.on_start(context.now.wall);
  tracker->on_report(context, context.config.name, session.report());
  publish(context, session);
}

std::optional<Error> Rollouts::error_of_unwatched_step(const StepRollout& step) const {
  const Session& session = sessions_.at(step.prefix);
  const Facts& facts = trackers_.at(report_key(step.prefix)).facts();
  // The others count from the beginning of a leave or a shutdown, however long that takes.
  if (life_ != Life::running && session.would_prolong_turn(step, facts)) return error_of_ending_in_trial();
  if (session.must_refuse(step, facts)) return error_of_unwatched_trial();
  return std::nullopt;
}

// Its answer has no task, so only a refusal can make the program go back.
void Rollouts::on_heartbeat(Context& context, CommandId id, const StepRollout& heartbeat) {
  if (!sessions_.contains(heartbeat.prefix)) maybe_continue_trial(context, heartbeat);
  if (const auto found = sessions_.find(heartbeat.prefix); found != sessions_.end()) {
    found->second.on_heartbeat(context.now.steady);
    trackers_.at(report_key(heartbeat.prefix)).refresh(context);
    if (auto error = error_of_unwatched_step(heartbeat)) return refuse(context, id, *std::move(error));
  }
  done<StepRollout>(context, id, RolloutTask{});
}

void Rollouts::on_command(Context& context, CommandId id, const StepRollout& step) {
  if (auto error = fault_of(step)) return refuse(context, id, *std::move(error));
  const auto running = sessions_.find(step.prefix);
  if (running != sessions_.end() && !running->second.report().is_stopped && running->second.holder() != step.holder)
    return refuse(context, id, error_of_other_holder(step.prefix, running->second.holder()));
  const std::string records = Ledger(*registry_, step.prefix).key("");
  if (!answer_in<kv::IsPermitted>(registry_->read(kv::IsPermitted{records, ""}, {})))
    return refuse(
        context, id,
        {Errc::wrong_state, "kv.signers require signatures for " + records + ", where members write their records",
         "name narrower prefixes there"});
  if (step.is_heartbeat) return on_heartbeat(context, id, step);
  Tracker* tracker = track(step.prefix);
  if (tracker == nullptr)
    return refuse(context, id,
                  {Errc::too_large,
                   "the cluster has rollouts for " + std::to_string(kRolloutsMax) + " prefixes already", ""});
  own_ends_.on_accepted_step(step.prefix);
  if (running != sessions_.end()) running->second.on_allowed();
  share_own_result(context, step.prefix);
  const std::string& self = context.config.name;
  const auto [place, is_new] = sessions_.try_emplace(step.prefix, self, step);
  Session& session = place->second;
  if (is_new || (session.report().is_stopped && !step.is_stopping)) session.on_start(context.now.wall);
  if (is_new) tracker->on_report(context, self, session.report());
  tracker->refresh(context);
  const RolloutTask task = session.step(context.now.steady, step, tracker->facts(), tracker->verdicts());
  const auto own = tracker->facts().members.find(self);
  if (is_new || own == tracker->facts().members.end() || !own->second.is_reporting ||
      is_news(own->second.report, report_to_publish(context, session)))
    publish(context, session);
  if (auto error = error_of_unwatched_step(step)) return refuse(context, id, *std::move(error));
  done<StepRollout>(context, id, task);
}

void Rollouts::on_command(Context& context, CommandId id, const NoteRefusedStep& refused) {
  const std::string& prefix = refused.step.prefix;
  const auto doubt_before = own_ends_.doubt(prefix);
  own_ends_.on_refused_step(context.now.steady, refused.step);
  const bool has_new_doubt = own_ends_.doubt(prefix) != doubt_before;
  if (const auto found = sessions_.find(prefix); found != sessions_.end()) {
    Session& session = found->second;
    const Tracker& tracker = trackers_.at(report_key(prefix));
    const bool was_going_back = session.is_going_back();
    const bool had_failed = session.has_failed_while_barred();
    session.on_refused_step(context.now.steady, refused.step, tracker.facts(), tracker.verdicts());
    if (has_new_doubt || was_going_back != session.is_going_back() ||
        had_failed != session.has_failed_while_barred())
      publish(context, session);
  } else if (const auto report = own_ends_.report_to_pass_on(refused.step)) {
    publish(context, *report);
  }
  share_own_result(context, prefix);
  done<NoteRefusedStep>(context, id, {});
}

void Rollouts::on_command(Context& context, CommandId id, const ControlRollout& control) {
  const auto found = trackers_.find(report_key(control.prefix));
  if (found == trackers_.end())
    return refuse(context, id,
                  {Errc::not_found, "no member applies " + base::in_quotes(control.prefix) + " in stages",
                   "`hearsay rollout status` lists the prefixes"});
  Tracker& tracker = found->second;
  tracker.refresh(context);
  tracker.read_zones(context);
  const auto run = run_after(control, tracker.facts(), tracker.shown());
  if (!run) return refuse(context, id, run.error());
  registry_->on_command(context, Ask(id, tracker.ledger.write_for(tracker.facts().shown(), *run)));
}

void Rollouts::on_command(Context& context, CommandId id, const ListRollouts& list) {
  std::vector<Rollout> all;
  for (auto& [key, tracker] : trackers_) {
    if (!tracker.facts().prefix.starts_with(list.prefix)) continue;
    tracker.refresh(context);
    if (!tracker.is_listed()) continue;
    Rollout& rollout = all.emplace_back(tracker.as_told(with_member_rows(tracker.facts(), tracker.shown())));
    rollout.history = tracker.ledger.history(tracker.facts(), rollout);
    rollout.not_taking_part = members_not_taking_part(context, tracker.facts(), rollout);
    // Only its sync knows that this member takes part.
    const std::string& self = context.config.name;
    if (uptime_of(context) < kFirstStepMax && !tracker.facts().member(self).is_known())
      rollout.may_return.push_back(self);
  }
  std::ranges::sort(all, {}, &Rollout::prefix);
  done<ListRollouts>(context, id, std::move(all));
}

void Rollouts::on_command(Context& context, CommandId id, const ResumeRolloutParticipants& last) {
  former_.resume(last.participants, context.now.wall);
  departures_.resume(context.now, last.participants);
  done<ResumeRolloutParticipants>(context, id, {});
}

std::vector<RolloutParticipant> Rollouts::read(const ReadRolloutParticipants& question, Time now) const {
  std::vector<RolloutParticipant> all = former_.counted_and_unheard(question.now);
  for (const auto& [key, tracker] : trackers_)
    append_to_saved_list(tracker.facts(), now - tracker.refreshed_at(), question.now, all);
  for (const auto& [key, tracker] : trackers_) append_unheard_peers(tracker.facts(), all);
  // They come last, so that they are the first to go if not all can be saved.
  std::ranges::copy(former_.ends().saved_leaves(question.now), std::back_inserter(all));
  std::ranges::copy(departures_.saved_bystanders(question.now), std::back_inserter(all));
  return all;
}

ReadRolloutVersion::Answer Rollouts::read(const ReadRolloutVersion& question, Time /*now*/) const {
  if (fault_of(StepRollout{question.prefix, "1"})) return std::nullopt;
  // Only a prefix with a rollout has the empty version. Otherwise every unknown prefix would have it.
  if (question.version.empty() && !trackers_.contains(report_key(question.prefix))) return std::nullopt;
  if (question.version == kEmptyVersion && trackers_.contains(report_key(question.prefix)))
    return std::map<std::string, std::string>{};
  // Not through a tracker, because the versions are there while no member takes part, too.
  const Ledger ledger(*registry_, question.prefix);
  if (question.version == kLastGoodVersion) return ledger.last_good();
  for (const auto source : {&Ledger::present, &Ledger::good}) {
    if (auto values = (ledger.*source)(); values.version() == question.version) return std::move(values.all);
  }
  return std::nullopt;
}

ReadUntriedGroups::Answer Rollouts::read(const ReadUntriedGroups& question, Time /*now*/) const {
  if (fault_of(StepRollout{question.prefix, "1"})) return {};
  ReadUntriedGroups::Answer answer = Ledger(*registry_, question.prefix).untried_groups();
  // A snapshot restores no plan.
  const auto tracker = trackers_.find(report_key(question.prefix));
  if (answer.stages.empty() && tracker != trackers_.end()) answer.stages = common_stages(tracker->second.facts());
  return answer;
}

void Rollouts::on_published(Context& context, std::string_view member, const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    if (!key.starts_with(kRolloutReportPrefix)) continue;
    if (key.ends_with(kDoubtsSuffix)) {
      const auto found = trackers_.find(key.substr(0, key.size() - kDoubtsSuffix.size()));
      if (found != trackers_.end()) found->second.on_doubts(context);
      continue;
    }
    const std::string name(member);
    const auto state = answer_in<ReadState>(registry_->read(ReadState{name, {key}}, context.now.steady));
    const Report report = decode<Report>(state && !state->items.empty() ? state->items.front().value : "");
    const bool is_report = key == report_key(report.prefix) && !fault_of(StepRollout{report.prefix, "1"});
    if (is_report && may_take_part(context, member, report.prefix)) {
      if (Tracker* tracker = track(report.prefix)) tracker->on_report(context, name, report);
    } else if (const auto found = trackers_.find(key); found != trackers_.end()) {
      Tracker& tracker = found->second;
      is_report ? tracker.on_barred_report(context, name, report) : tracker.on_report(context, name, std::nullopt);
    }
  }
}

// The steps of their syncs are refused from now on. That silence must not count as a failure of the version.
void Rollouts::end_barred_sessions(Context& context) {
  const wire::Record* own = context.keys->own_certificate();
  for (auto& [prefix, session] : sessions_) {
    const bool is_allowed = own != nullptr && trust::allows(own->role, {trust::Resource::rollout, prefix});
    if (is_allowed || session.report().is_stopped) continue;
    own_ends_.on_barred(context.now.steady, session.report());
    session.on_barred();
    share_own_result(context, prefix);
    publish(context, session);
  }
}

void Rollouts::share_own_result(const Context& context, const std::string& prefix) {
  if (const auto found = trackers_.find(report_key(prefix)); found != trackers_.end())
    found->second.set_lacks_own_result(context, lacks_orderly_end(prefix));
}

bool Rollouts::lacks_orderly_end(const std::string& prefix) const {
  if (own_ends_.doubt(prefix)) return true;
  const auto found = sessions_.find(prefix);
  return found != sessions_.end() && (found->second.is_going_back() || found->second.has_failed_while_barred());
}

// A forbidden report stays among the published values, so it counts once the role allows it.
void Rollouts::on_identities_changed(Context& context) {
  if (context.keys == nullptr) return;
  end_barred_sessions(context);
  for (auto& [key, tracker] : trackers_) tracker.note_change(context);
  const trust::Records& records = context.keys->records;
  for (const trust::Records::Change& change : records.changes()) {
    const std::string& member = records.holder(change.key)->certificate.name;
    const auto state = answer_in<ReadState>(registry_->read(ReadState{member}, context.now.steady));
    if (!state) continue;
    std::vector<std::string> keys;
    for (const StateItem& item : state->items) keys.push_back(item.key);
    on_published(context, member, keys);
  }
}

void Rollouts::on_kv_changed(Context& context, const std::vector<std::string>& keys) {
  track_recorded_prefixes(keys);
  for (auto& [name, tracker] : trackers_) {
    for (const std::string& key : keys) tracker.on_key(context, key);
  }
}

void Rollouts::note_departure(const Context& context, const component::Outcome& outcome) {
  if (!context.members.contains(outcome.member)) return;
  const std::string_view name = context.members.name(outcome.member);
  if (may_have_started(outcome)) departures_.on_back(name);
  const bool has_left = outcome.after == Status::left && !is_only_forgotten(context.members, outcome.member);
  if (has_left || context.members.has_said_farewell(outcome.member))
    departures_.on_left(context.now.steady, std::string(name));
  // It hands over while it is leaving, and this node may end before the leave is complete.
  if ((has_left || outcome.after == Status::leaving) && is_permanent_bystander(context, outcome.member))
    departures_.on_bystander_left(context.now.wall, std::string(name));
}

bool Rollouts::is_permanent_bystander(const Context& context, MemberId id) const {
  if (trackers_.empty() || context.members.is_self(id)) return false;
  const std::string name(context.members.name(id));
  const auto has_it = [&](const auto& entry) { return entry.second.facts().member(name).is_known(); };
  return std::ranges::none_of(trackers_, has_it) && !component::is_ephemeral(context.members, id);
}

// Those for which a leave would end a wait.
std::vector<RolloutParticipant> Rollouts::missed_members(const Context& context) const {
  std::vector<RolloutParticipant> missed = former_.counted(context.now.wall);
  for (const auto& [key, tracker] : trackers_) {
    const Facts& facts = tracker.facts();
    // After a leave from before the write, it may have joined again, and have tried the version on new machines.
    const WallTime written = context.now.wall - facts.written_ago;
    std::set<std::string> names(facts.own_unheard.begin(), facts.own_unheard.end());
    const std::vector<std::string>& bystanders = tracker.verdicts().present.queue.missed_bystanders;
    names.insert(bystanders.begin(), bystanders.end());
    for (const std::string& name : names) {
      if (!facts.former.contains(name))
        missed.push_back({facts.prefix, name, written, RolloutParticipant::Kind::unheard});
    }
    for (const std::string& name : facts.missed) {
      if (!facts.former.contains(name) && !names.contains(name))
        missed.push_back(
            {facts.prefix, name, context.now.wall - kAbsenceCounted, RolloutParticipant::Kind::unheard});
    }
  }
  return missed;
}

void Rollouts::ask_for_departures(Context& context) {
  const auto misses_former = [](const auto& entry) {
    const Facts& tracked = entry.second.facts();
    const Verdicts& verdicts = entry.second.verdicts();
    const bool lacks_members = verdicts.present.lacks_members() || verdicts.late.lacks_members();
    // The only node that may write the plan does not add a member whose leave it knows of.
    const bool awaits_revision = tracked.present.plan && verdicts.present.due == Verdict::Due::plan;
    return ((lacks_members || awaits_revision) && !tracked.former.empty()) || tracked.misses_members ||
           !tracked.own_unheard.empty() || !verdicts.present.queue.missed_bystanders.empty();
  };
  if (std::ranges::none_of(trackers_, misses_former)) return departures_.stop_asking();
  const std::vector<RolloutParticipant> missed = missed_members(context);
  if (missed.empty()) return departures_.stop_asking();
  // A participant that has kept running would have answered the census, so the others are asked first.
  std::vector<MemberId> witnesses;
  for (const MemberId id : context.members.order()) {
    const table::Row& row = context.members.row(id);
    if (!context.members.is_self(id) && table::is_up(row.verdict) &&
        (context.members.is_far(id) || component::speaks_hearsay(context, id)))
      witnesses.push_back(id);
  }
  const Facts& facts = std::ranges::find_if(trackers_, misses_former)->second.facts();
  std::stable_partition(witnesses.begin(), witnesses.end(), [&](MemberId id) {
    return !facts.member(std::string(context.members.name(id))).is_known();
  });
  departures_.ask_next(context, witnesses, missed);
}

bool Rollouts::on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) {
  if (!origin.is_stream() || !component::vouches(context, origin)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  if (type == wire::HearsayType::rollout_census) return on_census(context, origin, body);
  if (type == wire::HearsayType::rollout_ends) return on_ends(context, origin, body);
  if (type == wire::HearsayType::rollout_hand_over) return on_hand_over(context, origin, body);
  return on_departures(context, origin, body);
}

bool Rollouts::on_census(Context& context, const Origin& origin, ByteView body) {
  const auto message = wire::decode_rollout_census(body);
  if (readable(context, message) == nullptr) return false;
  const auto tracker = trackers_.find(std::string(message->key));
  if (origin.answers_us()) {
    if (tracker != trackers_.end()) tracker->second.on_census(context, origin.stream, *message);
    return true;
  }
  wire::RolloutCensus answer;
  if (tracker != trackers_.end()) answer = tracker->second.answer_census(context);
  answer.key = message->key;
  send_answer(context, origin.stream, wire::encoded(answer));
  return true;
}

bool Rollouts::on_ends(Context& context, const Origin& origin, ByteView body) {
  const auto message = wire::decode_rollout_ends(body);
  if (readable(context, message) == nullptr) return false;
  const auto tracker = trackers_.find(std::string(message->key));
  if (origin.answers_us()) {
    if (tracker == trackers_.end()) return true;
    const std::string& prefix = tracker->second.facts().prefix;
    const bool is_allowed =
        origin.sender == nullptr || permission_of(context, origin.sender->name, prefix) == Permission::allowed;
    tracker->second.on_ends(context,
                            is_allowed ? message->members : only_end_of(origin.sender->name, message->members));
    return true;
  }
  wire::RolloutEnds answer =
      tracker == trackers_.end() ? wire::RolloutEnds{message->key} : tracker->second.answer_ends(context, *message);
  for (const auto& [prefix, end] : own_ends_.all(context.now.steady)) {
    // Nobody believes what a barred member says about others.
    if (report_key(prefix) == message->key && !lacks_orderly_end(prefix))
      answer.members = {to_wire(context.config.name, end)};
  }
  send_answer(context, origin.stream, wire::encoded(answer));
  return true;
}

bool Rollouts::on_departures(Context& context, const Origin& origin, ByteView body) {
  const auto message = wire::decode_rollout_departures(body);
  if (readable(context, message) == nullptr) return false;
  if (!origin.answers_us()) {
    departures_.on_request(context, origin.stream, *message);
    return true;
  }
  departures_.on_answer(*message);
  for (auto& [name, tracker] : trackers_) tracker.note_change(context);
  return true;
}

void Rollouts::on_outcome(Context& context, const component::Outcome& outcome) {
  if (!outcome.accepted()) return;
  note_departure(context, outcome);
  if (context.members.is_self(outcome.member) && outcome.before == Status::alive &&
      outcome.after != Status::alive) {
    for (const auto& [prefix, session] : sessions_) publish(context, session);
  }
  const bool has_joined_again = outcome.before != Status::alive && outcome.after == Status::alive;
  if (context.members.is_self(outcome.member) && has_joined_again && life_ != Life::running) begin_new_run(context);
  // An end takes a while, in which a member may start, and get this node's reports without the ends behind them.
  if (life_ != Life::running && (outcome.appeared || may_have_started(outcome))) hand_over_.on_new_member(context);
  for (auto& [name, tracker] : trackers_) tracker.on_outcome(context, outcome);
}

void Rollouts::on_zone_changed(Context& context) {
  for (auto& [name, tracker] : trackers_) tracker.note_change(context);
}

void Rollouts::end_deserted_trackers(const Context& context) {
  std::erase_if(trackers_, [&](const auto& entry) {
    if (!entry.second.is_deserted()) return false;
    const Facts& facts = entry.second.facts();
    if (lacks_orderly_end(facts.prefix)) return false;  // only its session knows that
    sessions_.erase(facts.prefix);
    // They may only be cut off, and a sync may yet start on this side.
    for (const auto& [name, member] : facts.members) {
      if (is_in_fleet(facts, name)) former_.of(facts.prefix)[name] = context.now.wall - member.absent_for;
    }
    return true;
  });
}

void Rollouts::on_time(Context& context) {
  // Any late timer shows a pause, also one that has ended just at the deadline of a session.
  const bool was_paused = context.now.steady - context.config.contact.pause_min > next_deadline();
  for (auto& [prefix, session] : sessions_) {
    if (was_paused) session.extend(context.now.steady);
    if (context.now.steady < session.deadline()) continue;
    session.on_silence(trackers_.at(report_key(prefix)).facts().good.version);
    publish(context, session);
  }
  for (auto& [name, tracker] : trackers_) tracker.on_time(context);
  end_deserted_trackers(context);
  ask_for_departures(context);
  if (context.now.steady >= hand_over_.next_deadline()) continue_hand_over(context);
}

Time Rollouts::next_deadline() const {
  Time next = std::min(departures_.next_deadline(), hand_over_.next_deadline());
  for (const auto& [prefix, session] : sessions_) next = std::min(next, session.deadline());
  for (const auto& [name, tracker] : trackers_) next = std::min(next, tracker.next_deadline());
  return next;
}

void Rollouts::fill(NodeInfo& info) const {
  if (trackers_.empty()) return;
  RolloutFigures figures;
  for (const auto& [key, tracker] : trackers_) {
    const Rollout rollout = tracker.as_told(tracker.shown().rollout);
    if (rollout.state == Rollout::State::running) ++figures.running;
    if (rollout.state == Rollout::State::halted) ++figures.halted;
    if (rollout.state != Rollout::State::blocked) continue;
    ++figures.blocked;
    ++figures.blocked_by[rollout.cause];
  }
  info.limits.push_back({"rollouts", trackers_.size(), kRolloutsMax});
  info.services.emplace_back(std::move(figures));
}

// All else follows from the published values and the store.
void Rollouts::hash(component::HashArchive& archive) {
  if (Time next = next_deadline(); next != kNever) archive(next);
}

}  // namespace hearsay::services::rollout
