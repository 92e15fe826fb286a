#include "services/catalogue/catalogue.h"

#include <algorithm>
#include <utility>

#include "hearsay/coordinates.h"
#include "membership/component/suspicion_bounds.h"
#include "membership/component/zone_rules.h"
#include "services/catalogue/codec.h"
#include "wire/crash.h"
#include "wire/serf.h"

namespace hearsay::services {

using catalogue::kFactsPrefix;
using catalogue::kHealthPrefix;
using component::Outcome;

namespace {

constexpr Duration kDirectAnswerWait = std::chrono::milliseconds(250);

std::string facts_key(std::string_view id) { return std::string(kFactsPrefix) + std::string(id); }
std::string health_key(std::string_view id) { return std::string(kHealthPrefix) + std::string(id); }

const std::string* value_of(const NodeState& state, std::string_view key) {
  const auto item = std::ranges::lower_bound(state.items, key, {}, &StateItem::key);
  return item == state.items.end() || item->key != key ? nullptr : &item->value;
}

bool is_about_member(std::string_view key) {
  return key == state_keys::kHealth || key == state_keys::kDc || key == kHealthPrefix;
}

std::set<std::string> instance_ids_in(const std::vector<std::string>& keys) {
  std::set<std::string> ids;
  for (const std::string& key : keys) {
    if (is_about_member(key)) continue;
    const bool facts = key.starts_with(kFactsPrefix);
    if (facts || key.starts_with(kHealthPrefix))
      ids.insert(key.substr((facts ? kFactsPrefix : kHealthPrefix).size()));
  }
  return ids;
}

MemberFacts facts_in(const NodeState& state) {
  MemberFacts facts;
  if (const std::string* dc = value_of(state, state_keys::kDc)) facts.datacenter = *dc;
  if (const std::string* health = value_of(state, state_keys::kHealth))
    facts.health = read_health(*health).value_or(Health::passing);
  ServiceInstance whole;
  if (const std::string* checks = value_of(state, kHealthPrefix)) catalogue::decode_health(*checks, whole);
  facts.checks = std::move(whole.checks);
  // Applications may overwrite the value "health", but that must not end a maintenance.
  for (const CheckResult& check : facts.checks) facts.health = std::max(facts.health, check.health);
  return facts;
}

// Whether the checks only have other results, or say why something is out of service.
bool only_reports(const std::vector<CheckResult>& before, const std::vector<CheckResult>& after) {
  std::set<std::string_view> known;
  for (const CheckResult& check : before) known.insert(check.id);
  return std::ranges::all_of(after, [&](const CheckResult& check) {
    return check.kind == kMaintenanceCheck || check.kind == kProcessCheck || known.contains(check.id);
  });
}

// Without a new result, longer names or notes are a change of the definition.
bool only_adds_text(const std::vector<CheckResult>& before, const std::vector<CheckResult>& after) {
  const auto has_same_result = [](const CheckResult& old, const CheckResult& check) {
    return old.id == check.id && old.health == check.health;
  };
  const auto needs_no_room = [](const CheckResult& old, const CheckResult& check) {
    return check.kind == kMaintenanceCheck || check.kind == kProcessCheck ||
           check.name.size() + check.notes.size() <= old.name.size() + old.notes.size();
  };
  return std::ranges::equal(before, after, has_same_result) && !std::ranges::equal(before, after, needs_no_room);
}

// With heartbeats, the excuse may come long before the suspicion.
bool shows_pause(const component::Context& context, const Outcome& outcome) {
  if (outcome.what == MemberChange::What::excused)
    return outcome.claim->evidence.source == Evidence::Source::stands_still;
  if (outcome.what != MemberChange::What::suspected) return false;
  const auto excuse = context.members.describe(outcome.member).excuse;
  return excuse && !excuse->restarts;
}

// With heartbeats, others pass on the start of a member for several rounds, in which it may crash again.
bool may_be_outdated(const component::Context& context, const Outcome& outcome) {
  return context.config.family == Family::heartbeat && outcome.claim->evidence.source == Evidence::Source::gossip &&
         context.now.steady - context.members.row(outcome.member).last_contact >= context.config.heartbeat.interval;
}

// Adds the check that the agent of the instance would add if it ran.
void mark_refused(ServiceInstance& instance) {
  const std::string port = std::to_string(instance.port);
  instance.health = Health::critical;
  instance.checks.push_back({"process:" + instance.id, "Port " + port, std::string(kProcessCheck), Health::critical,
                             "port " + port + " refuses connections while its member restarts"});
}

std::string run_tag_of(const table::MemberTable& members, MemberId id) {
  return wire::decode_tags(members.meta(id))[kRunTag];
}

bool has_tags(const ServiceInstance& instance, const std::vector<std::string>& tags) {
  return std::ranges::all_of(tags,
                             [&](const std::string& tag) { return std::ranges::contains(instance.tags, tag); });
}

}  // namespace

void Catalogue::on_command(Context& context, CommandId id, const RegisterService& command) {
  ServiceInstance instance = command.instance;
  if (instance.id.empty()) instance.id = instance.service;
  for (const CheckResult& check : instance.checks) instance.health = std::max(instance.health, check.health);
  if (auto error = fault_of(instance)) return refuse(context, id, *std::move(error));
  if (catalogue::is_any_address(instance.address)) instance.address.clear();
  const std::string key = catalogue::key_of_id(instance.id);
  const std::string facts = catalogue::encode_facts(instance);
  const auto before = index_.find(self_, key);
  const bool is_urgent = before && catalogue::encode_facts(*before) == facts &&
                         only_reports(before->checks, instance.checks) &&
                         (before->health != instance.health || !only_adds_text(before->checks, instance.checks));
  // What has not changed gets no new version, and is not sent.
  const std::vector<StateWrite> writes{{facts_key(key), facts},
                                       {health_key(key), catalogue::encode_health(instance)}};
  registry_->on_command(context, Ask{id, WriteState{writes, command.brief, is_urgent}});
}

void Catalogue::on_command(Context& context, CommandId id, const PublishMemberChecks& command) {
  const MemberFacts before = index_.facts_of(self_);
  if (before.checks == command.checks) return done<PublishMemberChecks>(context, id, {});
  ServiceInstance whole;
  whole.checks = command.checks;
  for (const CheckResult& check : whole.checks) whole.health = std::max(whole.health, check.health);
  StateWrite write{std::string(kHealthPrefix)};
  if (!whole.checks.empty()) write.value = catalogue::encode_health(whole);
  const std::vector<StateWrite> writes{std::move(write)};
  registry_->on_command(context, Ask{id, WriteState{writes, true, only_reports(before.checks, whole.checks)}});
}

void Catalogue::on_command(Context& context, CommandId id, const DeregisterService& command) {
  const std::string key = catalogue::key_of_id(command.id);
  // The index lacks an instance that this member's role forbids.
  const auto published =
      answer_in<ReadState>(registry_->read(ReadState{self_, {facts_key(key)}}, context.now.steady));
  if (!published || value_of(*published, facts_key(key)) == nullptr) {
    return refuse(context, id,
                  {Errc::not_found, "this member has no instance \"" + command.id.substr(0, 128) + "\"",
                   "`hearsay service list` shows its instances; others are deregistered at their own member"});
  }
  const std::vector<StateWrite> writes{{facts_key(key), std::nullopt}, {health_key(key), std::nullopt}};
  registry_->on_command(context, Ask{id, WriteState{writes, command.brief, true}});
}

std::vector<FoundInstance> Catalogue::read(const FindInstances& question, Time now) const {
  std::vector<FoundInstance> out;
  const auto view = index_.view(question.service);
  if (view == nullptr) return out;
  for (const FoundInstance& instance : view->instances) {
    if (instance.overall() <= question.worst && has_tags(instance, question.tags)) out.push_back(instance);
  }
  if (question.near.empty()) return out;
  const std::string& near = question.near == "self" ? self_ : question.near;
  std::map<std::string, std::size_t> ranks{{near, 0}};
  const auto nearest = answer_in<ReadNearest>(registry_->read(ReadNearest{near}, now));
  for (const Distance& distance : nearest) ranks.emplace(distance.member, ranks.size());
  std::ranges::stable_sort(out, {}, [&](const FoundInstance& instance) {
    const auto rank = ranks.find(instance.member);
    return rank == ranks.end() ? ranks.size() : rank->second;
  });
  return out;
}

ServiceRegistry::Reply Catalogue::on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                               std::string_view name, ByteView /*payload*/) {
  if (name != kChecksQuery) return ServiceRegistry::Reply::none;
  context.out.notify({context.now, ChecksAsked{ticket, std::string(asker)}});
  return ServiceRegistry::Reply::later;
}

void Catalogue::on_published(Context& context, std::string_view member, const std::vector<std::string>& keys) {
  const auto concerns = [](const std::string& key) {
    return key.starts_with(kFactsPrefix) || key.starts_with(kHealthPrefix) || is_about_member(key);
  };
  const auto doubt = doubts_.find(member);
  const bool has_returned = doubt != doubts_.end() && doubt->second.cause == Doubt::Cause::returned;
  if (has_returned) {
    doubts_.erase(doubt);
    // Others may pass the values on after the member has crashed again. Then only its refutation ends the doubt.
    const MemberId id = context.members.find(member);
    if (id.valid() && context.members.row(id).verdict == table::Verdict::suspect)
      begin_doubt(context, member, Doubt::Cause::suspected);
  }
  if (const auto ended = ended_runs_.find(member); ended != ended_runs_.end()) ended_runs_.erase(ended);
  absences_.on_published(context, member);
  if (has_returned || std::ranges::any_of(keys, concerns)) update(context, std::string(member), keys);
  review_absences(context);
}

// A forbidden instance stays among the published values, so it appears once the role allows it.
void Catalogue::on_identities_changed(Context& context) {
  if (context.keys == nullptr) return;
  const trust::Records& records = context.keys->records;
  std::set<std::string> members;
  for (const trust::Records::Change& change : records.changes())
    members.insert(records.holder(change.key)->certificate.name);
  if (!std::exchange(has_applied_roles_, true)) {
    for (const MemberId id : context.members.order()) members.emplace(context.members.name(id));
  }
  for (const std::string& member : members) {
    const auto state = answer_in<ReadState>(registry_->read(ReadState{member}, context.now.steady));
    if (!state) continue;
    std::vector<std::string> keys;
    for (const StateItem& item : state->items) keys.push_back(item.key);
    update(context, member, keys);
  }
  review_absences(context);
}

void Catalogue::on_first_values(Context& context, std::string_view member, MemberId peer) {
  const table::MemberTable& members = context.members;
  const MemberId id = members.find(member);
  if (!id.valid() || id == peer || !index_.has_instances(member)) return;
  const Incarnation incarnation{members.row(id).incarnation};
  if (absences_.is_overdue(member)) {
    context.out.send_bare(component::peer_of(members, peer), wire::Doubt{self_, member, incarnation, true});
  } else if (doubts_.contains(member) && members.is_paused(context.now.steady, id)) {
    context.out.send_bare(component::peer_of(members, peer), wire::Excuse{self_, member, incarnation, false});
  } else if (const auto doubt = doubts_.find(member);
             doubt != doubts_.end() && is_worth_telling(context, id, doubt->second)) {
    context.out.send_bare(component::peer_of(members, peer), wire::Doubt{self_, member, incarnation, false});
  }
}

// The newcomer gossips the doubt, which renews it everywhere. So it must be one that a running member ends.
bool Catalogue::is_worth_telling(const Context& context, MemberId id, const Doubt& doubt) {
  const table::Row& row = context.members.row(id);
  return doubt.cause == Doubt::Cause::refused &&
         (context.members.is_far(id) || row.refuses || row.verdict == table::Verdict::suspect);
}

void Catalogue::update(Context& context, const std::string& member, const std::vector<std::string>& keys) {
  const MemberId id = context.members.find(member);
  if (!id.valid()) return;
  const wire::Record* certificate =
      context.keys != nullptr ? context.keys->records.certificate(context.key_of(id)) : nullptr;
  const std::set<std::string> ids = instance_ids_in(keys);
  // An instance is built from both of its keys, even if only one has changed.
  std::vector<std::string> wanted{std::string(state_keys::kHealth), std::string(state_keys::kDc),
                                  std::string(kHealthPrefix)};
  for (const std::string& instance_id : ids) {
    wanted.push_back(facts_key(instance_id));
    wanted.push_back(health_key(instance_id));
  }
  // The member may have fallen silent before its first instances arrived here.
  if (!ids.empty() && !index_.has_instances(member)) {
    if (context.members.is_paused(context.now.steady, id)) begin_doubt(context, member, Doubt::Cause::paused);
    absences_.on_first_instances(context, id);
  }
  const auto state = answer_in<ReadState>(registry_->read(ReadState{member, wanted}, context.now.steady));
  index_.set_standing(context.now.wall, member, standing_of(context, id, state ? facts_in(*state) : MemberFacts{}));
  for (const std::string& instance_id : ids) {
    const std::string* facts = state ? value_of(*state, facts_key(instance_id)) : nullptr;
    const std::string* health = state ? value_of(*state, health_key(instance_id)) : nullptr;
    ServiceInstance instance;
    instance.id = instance_id;
    if (facts == nullptr || !catalogue::decode_facts(*facts, instance) ||
        !admit_instance(context, member, certificate, instance_id, instance.service)) {
      index_.remove(context.now.wall, member, instance_id);
      continue;
    }
    catalogue::decode_health(health == nullptr ? std::string_view() : *health, instance);
    // A refused connection counts for more than the health that the member has last published.
    if (instance.listens && instance.health != Health::critical && absences_.is_refused(member, instance.port))
      mark_refused(instance);
    index_.put(context.now.wall, member, std::move(instance));
  }
  context.members.serves(id, index_.has_instances(member));
}

// A member can publish anything, so every reader checks its role. Only the member itself warns about it.
bool Catalogue::admit_instance(Context& context, const std::string& member, const wire::Record* certificate,
                               const std::string& instance_id, const std::string& service) const {
  if (certificate == nullptr || context.keys->permits(*certificate, {trust::Resource::service, service}))
    return true;
  if (member == self_ && index_.find(self_, instance_id))
    context.out.notify(
        {context.now, Warning{"the service " + service + " is no longer listed: this member's role " +
                              certificate->role.name + " may not write it"}});
  return false;
}

catalogue::Standing Catalogue::standing_of(const Context& context, MemberId id, MemberFacts facts) const {
  const table::MemberTable& members = context.members;
  const table::Row& row = members.row(id);
  const bool is_replaced = !members.is_self(id) && same_place(members.address(id), members.address(members.self()));
  const bool is_up = table::is_up(row.verdict) && !is_replaced && !doubts_.contains(members.name(id)) &&
                     !absences_.is_out(members.name(id)) && !members.is_unreachable(id);
  return {members.address(id), table::status_of(row) != Status::left, is_up,
          component::zone_tags_in(members.meta(id)).zone, std::move(facts)};
}

void Catalogue::on_outcome(Context& context, const Outcome& outcome) {
  absences_.on_outcome(context, outcome);
  if (outcome.accepted()) on_accepted(context, outcome);
  review_absences(context);
}

void Catalogue::on_accepted(Context& context, const Outcome& outcome) {
  if (const auto* forget = std::get_if<table::ForgetClaim>(&outcome.claim->body)) {
    index_.forget(context.now.wall, forget->name);
    doubts_.erase(forget->name);
    ended_runs_.erase(forget->name);
    return spread(context);
  }
  if (!context.members.contains(outcome.member)) return;
  const std::string_view member = context.members.name(outcome.member);
  const bool is_doubt = std::holds_alternative<table::DoubtClaim>(outcome.claim->body);
  const bool is_alive = catalogue::is_sign_of_life(outcome);
  if (outcome.what == MemberChange::What::joined) doubt_former_owners(context, outcome);
  if (!index_.has_instances(member)) {
    // A newcomer may hear the doubt before it has the instances.
    if (is_doubt) begin_doubt(context, member, Doubt::Cause::refused);
    if (const auto doubt = doubts_.find(member); is_alive && doubt != doubts_.end()) doubts_.erase(doubt);
    return;
  }
  if (is_doubt) {
    begin_doubt(context, member, Doubt::Cause::refused);
  } else if (shows_pause(context, outcome)) {
    begin_doubt(context, member, Doubt::Cause::paused);
  } else if (outcome.what == MemberChange::What::joined && member != self_) {
    doubt_returned(context, outcome);
  } else if (!table::is_up(outcome.verdict) && context.members.is_far(outcome.member)) {
    ended_runs_.try_emplace(std::string(member), run_tag_of(context.members, outcome.member));
  } else if (const auto doubt = doubts_.find(member); is_alive && doubt != doubts_.end()) {
    if (outcome.raised) doubt->second.awaits_new_run = false;
    if (doubt->second.cause == Doubt::Cause::refused && may_be_outdated(context, outcome)) {
      doubt->second = {Doubt::Cause::refused, context.now.steady, context.after(kDirectAnswerWait)};
      registry_->request_probe(outcome.member);
    } else if (doubt->second.cause != Doubt::Cause::returned) {
      doubts_.erase(doubt);
    }
  }
  review(context, outcome.member);
}

// It may have crashed again. Then it must be suspected before the doubt ends.
void Catalogue::doubt_returned(Context& context, const Outcome& joined) {
  const table::MemberTable& members = context.members;
  const std::string member(members.name(joined.member));
  begin_doubt(context, member, Doubt::Cause::returned);
  // In another zone nobody finds that out, but a new run that lives sends its values.
  const auto ended = ended_runs_.extract(member);
  doubts_[member].awaits_new_run = !ended.empty() && ended.mapped() != run_tag_of(members, joined.member);
  // In its own zone, the members that it has told find out.
  if (!members.is_far(joined.member) && same_ip(joined.claim->evidence.heard_from, members.address(joined.member)))
    registry_->request_probe(joined.member);
}

// A member that ends before anybody watches it is only missed by probes, and its address refuses nothing once it
// has a new owner.
void Catalogue::doubt_former_owners(Context& context, const Outcome& joined) {
  const table::MemberTable& members = context.members;
  if (members.is_far(joined.member)) return;
  members.for_each_at(members.address(joined.member), [&](MemberId id) {
    const std::string_view former = members.name(id);
    if (id == joined.member || members.is_self(id) || members.is_far(id) ||
        !table::is_up(members.row(id).verdict) || !index_.has_instances(former) || doubts_.contains(former))
      return;
    begin_doubt(context, former, Doubt::Cause::replaced);
    registry_->request_probe(id);
    review(context, id);
  });
}

void Catalogue::begin_doubt(const Context& context, std::string_view member, Doubt::Cause cause) {
  doubts_[std::string(member)] = {cause, context.now.steady, context.after(kDoubted)};
}

// Its machine may have gone silent after the first refusal, so that no further one comes.
bool Catalogue::is_unanswered(const table::Row& row, const Doubt& doubt) {
  return doubt.cause == Doubt::Cause::refused && row.last_contact < doubt.since;
}

bool Catalogue::lasts(const Context& context, MemberId id, const Doubt& doubt) {
  const table::Row& row = context.members.row(id);
  if (!table::is_up(row.verdict)) return false;
  if (doubt.cause == Doubt::Cause::replaced && row.last_contact < doubt.since &&
      context.now.steady - doubt.since < kUnconfirmedMax)
    return true;
  return context.members.is_far(id) ? lasts_in_other_zone(context, id, doubt)
                                    : lasts_in_own_zone(context, id, doubt);
}

bool Catalogue::lasts_in_own_zone(const Context& context, MemberId id, const Doubt& doubt) {
  const table::Row& row = context.members.row(id);
  // A suspect stays out until it is heard again, or has failed.
  if (row.verdict == table::Verdict::suspect) return true;
  const bool is_paused = context.members.is_paused(context.now.steady, id);
  const Duration age = context.now.steady - doubt.since;
  // Heartbeats may take longer than kUnconfirmedMax to suspect it, and longer than its excuse lasts.
  if (context.config.family == Family::heartbeat) {
    const Duration pause_max = context.config.crash.pause_max;
    return is_paused || row.refuses || (is_unanswered(row, doubt) && age < kUnconfirmedMax + pause_max) ||
           (context.members.has_stood_still(id) && age < kUnconfirmedMax + 2 * pause_max);
  }
  // With probes, the suspicion may come a little later than kDoubted, and nobody confirms a crash in a cluster of
  // two.
  const bool stands_still = doubt.cause == Doubt::Cause::paused && is_paused && row.last_contact < doubt.since;
  return (stands_still || row.refuses || is_unanswered(row, doubt)) && age < kUnconfirmedMax;
}

// Only its own zone suspects it, so the doubt lasts until that zone's verdict is due here. A member that runs
// refutes the doubt earlier, unless it is of an earlier release.
bool Catalogue::lasts_in_other_zone(const Context& context, MemberId id, const Doubt& doubt) {
  const table::MemberTable& members = context.members;
  const Time now = context.now.steady;
  if (members.is_excused(now, id)) return true;
  if (doubt.cause == Doubt::Cause::paused)
    return now - doubt.since < context.config.crash.pause_max + kUnconfirmedMax;
  if (doubt.cause != Doubt::Cause::refused && !doubt.awaits_new_run) return false;
  // In a zone of two, the verdict takes the longest time.
  return now - doubt.since < kUnconfirmedMax + component::suspicion_bounds(context.config.swim, members.up()).most;
}

void Catalogue::on_zone_changed(Context& context) {
  for (const MemberId id : context.members.order()) {
    if (!context.members.is_far(id) || !context.members.is_serving(id)) continue;
    const std::string member(context.members.name(id));
    index_.set_standing(context.now.wall, member, standing_of(context, id, index_.facts_of(member)));
  }
  spread(context);
}

void Catalogue::review(Context& context, MemberId id) {
  const std::string member(context.members.name(id));
  index_.set_standing(context.now.wall, member, standing_of(context, id, index_.facts_of(member)));
  spread(context);
}

void Catalogue::review_absences(Context& context) {
  for (const std::string& member : absences_.take_changed()) {
    std::vector<std::string> keys;
    for (const std::string& id : index_.listening_ids(member)) keys.push_back(health_key(id));
    update(context, member, keys);
  }
  spread(context);
}

void Catalogue::on_connect_end(Context& context, StreamId stream, component::StreamEnd how) {
  absences_.on_connect_end(context, stream, how);
  review_absences(context);
}

// A member that runs ends the doubt with its answer. It may never have heard of it, or the values of its new run
// may have come before the news of its failure.
void Catalogue::maybe_ask(Context& context, MemberId id, const Doubt& doubt) {
  const table::Row& row = context.members.row(id);
  if (row.verdict != table::Verdict::alive || !(is_unanswered(row, doubt) || doubt.awaits_new_run)) return;
  // Gateways carry these questions, and gossip brings the answer to all, so a few members ask for the rest.
  constexpr std::uint32_t kFarAskers = 16;
  if (context.members.is_far(id) && rng_.bounded(context.members.up()) >= kFarAskers) return;
  catalogue::ask_for_sign_of_life(context, id, Incarnation{row.incarnation});
}

void Catalogue::on_time(Context& context) {
  absences_.on_time(context);
  review_absences(context);
  for (auto doubt = doubts_.begin(); doubt != doubts_.end();) {
    if (context.now.steady < doubt->second.review) {
      ++doubt;
      continue;
    }
    const MemberId id = context.members.find(doubt->first);
    if (id.valid() && lasts(context, id, doubt->second)) {
      maybe_ask(context, id, doubt->second);
      doubt->second.review = context.after(kDoubted);
      ++doubt;
      continue;
    }
    doubt = doubts_.erase(doubt);
    if (id.valid()) review(context, id);
  }
  if (context.now.steady >= tell_) tell_at_once(context);
  if (context.now.steady >= notice_) tell_application(context);
}

Time Catalogue::next_deadline() const {
  Time next = first_of(tell_, notice_, absences_.next_deadline());
  for (const auto& [member, doubt] : doubts_) next = first_of(next, doubt.review);
  return next;
}

void Catalogue::spread(Context& context) {
  catalogue::Index::Changes changes = index_.take_changes();
  if (changes.services.empty()) return;
  changed_.merge(changes.services);
  if (changes.lost) tell_at_once(context);
  tell_application(context);
}

void Catalogue::tell_at_once(Context& context) {
  if (told_ != Time{} && context.now.steady - told_ < kLossPause) {
    tell_ = std::min(tell_, told_ + kLossPause);
    return;
  }
  told_ = context.now.steady;
  tell_ = kNever;
  pick_hearsay_peers(context, rng_, kLossToldAtOnce, picked_);
  // Some of these members may be silent, so these transmissions do not count.
  for (const MemberId peer : picked_) context.out.send_rumors(component::peer_of(context.members, peer), true);
}

void Catalogue::tell_application(Context& context) {
  if (noticed_ != Time{} && context.now.steady - noticed_ < kChangesPause) {
    notice_ = std::min(notice_, noticed_ + kChangesPause);
    return;
  }
  noticed_ = context.now.steady;
  notice_ = kNever;
  for (const std::string& service : std::exchange(changed_, {})) {
    ++changes_;
    context.out.notify({context.now, index_.summary(service)});
  }
}

void Catalogue::fill(NodeInfo& info) const {
  CatalogueFigures figures = index_.figures();
  figures.changes = changes_;
  info.services.emplace_back(figures);
}

}  // namespace hearsay::services
