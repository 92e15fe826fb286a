#include "services/kv/service.h"

#include <algorithm>

#include "services/kv/authors.h"
#include "services/kv/siblings.h"
#include "services/readiness/questions.h"

namespace hearsay::services::kv {

using component::Context;
using wire::HearsayType;

namespace {

// A first copy from this peer is to be repeated if one of the two has yet to reach its cluster.
Copy judge_copy(const Context& context, const ServiceRegistry* registry, const wire::KvAnswer& answer, Copy copy) {
  if (lacks_seed(context) && copy == Copy::partial) return Copy::failed;  // the peer may be complete in a moment
  if (!answer.lacks_seed || registry == nullptr) return copy;
  // A node that is a complete cluster by itself may have joined the peer to be its cluster. Then each would wait
  // for the other.
  const CopyState own = answer_in<ReadCopyState>(registry->read(ReadCopyState{}, context.now.steady));
  return own == CopyState::complete ? copy : Copy::lacks_seed;
}

// Null: it has not just changed, or is no longer valid.
const wire::Record* changed_own_certificate(const component::Context& context) {
  if (context.keys == nullptr) return nullptr;
  const auto& changes = context.keys->records.changes();
  const bool has_changed = std::ranges::count(changes, context.keys->own_id(), &trust::Records::Change::key) > 0;
  return has_changed ? context.keys->own_certificate() : nullptr;
}

}  // namespace

// ---- writes of this node ----

void Kv::on_command(Context& context, CommandId id, const WriteKv& write) {
  if (auto error = writing_.add(context, id, write)) return refuse(context, id, *std::move(error));
  write_waiting(context);
}

void Kv::write_waiting(Context& context) {
  if (saving_.has_disk()) return save(context);
  for (auto next = writing_.take(context, 1); !next.empty(); next = writing_.take(context, 1))
    finish(context, next.front());
}

void Kv::save(Context& context) {
  replica_.forget_past_writers(context);
  if (!saving_.has_disk() || saving_.is_busy()) return;
  std::vector<Write> writes = writing_.take(context, kGroupMax);
  saving_.save(context, replica_.store, writing_.life(), std::move(writes));
}

void Kv::on_command(Context& context, CommandId id, const KvKept& kept) {
  if (kept.number == 0) saving_.on_probe_answered(context);
  if (saving_.waits_for(kept.number)) {
    const std::vector<Write> writes = saving_.on_saved(context, replica_.store, kept.fault);
    if (!kept.fault.empty()) writing_.forget(writes);
    for (const Write& write : writes) {
      if (kept.fault.empty()) {
        finish(context, write);
      } else {
        refuse(context, write.id, {Errc::io, "the disk does not take it: " + kept.fault, "nothing was written"});
      }
    }
    save(context);
    holders_.answer(context);
  }
  done<KvKept>(context, id, {});
}

void Kv::finish(Context& context, const Write& write) {
  const std::vector<wire::KvRecord> records = records_of(write);
  std::vector<std::string> keys;
  replica_.store.take(records, write.before, replica_.now_ms(context), keys, Store::From::us);
  ++writes_;
  hand_over_.on_write();
  spreading_.tell(context, write.before, records);
  on_changed(context, keys);
  done<WriteKv>(context, write.id, write.entries.front().version);
}

void Kv::on_changed(Context& context, std::vector<std::string> keys) {
  for (std::string& key : keys) key.resize(key_of_people(key).size());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  ends_ = replica_.next_end(context);
  saving_.note_known(context);
  watches_.tell(context, replica_.store, keys);
  for (const std::string& key : keys) changed_.add(key);
  changes_ += keys.size();
  if (registry_ != nullptr) registry_->on_kv_changed(context, keys);
  if (!keys.empty() && notice_ == kNever) notice_ = context.after(kNoticePause);
  holders_.answer(context);
  spreading_.on_changed(context);
}

void Kv::tell_application(Context& context) {
  notice_ = kNever;
  context.out.notify({context.now, ServiceReport(KvChanged{changed_.take(), std::exchange(changes_, 0)})});
}

// ---- other commands ----

void Kv::on_command(Context& context, CommandId id, const RestoreKv& restored) {
  replica_.restore(context, *restored.what);
  writing_.restore(*restored.what);
  replica_.forget_past_writers(context);
  late_signing_.plan(context, replica_.store);
  hand_over_.on_write();
  ends_ = replica_.next_end(context);
  spreading_.wake(context);
  std::vector<std::string> keys;
  for (const KeptKv& entry : restored.what->entries) keys.emplace_back(key_of_people(entry.key));
  if (registry_ != nullptr) registry_->on_kv_changed(context, keys);
  done<RestoreKv>(context, id, {});
}

void Kv::on_command(Context& context, CommandId id, const ResumeKvOverflow& /*command*/) {
  replica_.store.overflow.begin(replica_.now_ms(context));
  done<ResumeKvOverflow>(context, id, {});
}

void Kv::on_command(Context& context, CommandId id, const RepairKv& repair) {
  const auto peer = spreading_.pick_for_repair(context, repair.peer);
  if (!peer) return refuse(context, id, peer.error());
  // Nobody waits for the running comparison, and it will be repeated by itself.
  if (spreading_.repair().runs()) end_repair(context, std::nullopt);
  if (auto error = validate_time(context, replica_.clock)) {
    if (replica_.now_ms(context) << 16 > replica_.clock.latest_of_most(context.now))
      return refuse(context, id, *std::move(error));
    writing_.take_back(context);
    ends_ = replica_.next_end(context);
  }
  spreading_.begin_repair(context, *peer, id);
}

bool Kv::on_withdraw(Context& context, CommandId command) {
  if (watches_.withdraw(command)) return true;
  const Repair& repair = spreading_.repair();
  if (repair.runs() && repair.command() == command && command.value != 0) {
    end_repair(context, std::nullopt);
    return true;
  }
  return writing_.withdraw(command);
}

ServiceRegistry::Reply Kv::on_own_query(Context& context, std::string_view /*asker*/, std::uint64_t ticket,
                                        std::string_view name, ByteView payload) {
  const auto reply = holders_.on_own_query(ticket, name, payload);
  if (reply == ServiceRegistry::Reply::later) spreading_.wait_for_rumors(context);
  return reply;
}

std::optional<KvEntry> Kv::read(const ReadKv& question, Time /*now*/) const {
  const Store::Seen seen = replica_.store.see(question.key);
  return seen.is_there() ? std::optional(replica_.store.read(seen)) : std::nullopt;
}

bool Kv::read(const IsSavingForbiddenWrites& /*question*/, Time now) const {
  const auto is_forbidden = [&](const KeptKv& entry) {
    return writing_.coming_role.refusal_of(now, entry.key).has_value();
  };
  return std::ranges::any_of(saving_.writes(),
                             [&](const Write& write) { return std::ranges::any_of(write.entries, is_forbidden); });
}

std::set<wire::KeyId> Kv::read(const ListProvers& /*question*/, Time /*now*/) const {
  return replica_.store.present_provers();
}

// ---- messages of other nodes ----

bool Kv::on_message(Context& context, const Origin& origin, HearsayType type, ByteView body) {
  const bool has_refused = replica_.store.overflow.has_refused();
  const bool takes_on = hear(context, origin, type, body);
  if (!has_refused && replica_.store.overflow.has_refused()) {
    context.out.notify({context.now, Warning{"this member has no room for a write of another, so its keys are "
                                             "incomplete: raise kv.bytes_max and reload, or delete keys"}});
  }
  // Also for invisible changes, such as the deletion of an entry that was not here.
  save(context);
  if (type != HearsayType::kv_view) ends_ = replica_.next_end(context);
  late_signing_.plan(context, replica_.store);
  // A write can become known although no entry changes: a comparison may have brought it before its rumor.
  holders_.answer(context);
  return takes_on;
}

bool Kv::has_first_copy(const Context& context) const {
  return registry_ == nullptr || answer_in<HasFirstCopy>(registry_->read(HasFirstCopy{}, context.now.steady));
}

bool Kv::may_lack_entries(const Context& context) const {
  // An asker may find this node before this node has found anybody.
  if (is_still_joining(context) || replica_.newcomer.is_behind() || replica_.store.overflow.lasts()) return true;
  if (!has_first_copy(context)) return true;
  // A new member judges its whole copy by this answer, so published values count too.
  return registry_ != nullptr &&
         answer_in<ReadStateOverflow>(registry_->read(ReadStateOverflow{}, context.now.steady));
}

bool Kv::hear(Context& context, const Origin& origin, HearsayType type, ByteView body) {
  if (type == HearsayType::kv_view) {
    hear_view(context, origin, body);
    return false;
  }
  // The other messages read or change entries, which strangers may not do.
  if (!component::vouches(context, origin)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  if (type == HearsayType::kv_news) {
    hear_news(context, origin, body);
    return false;
  }
  return type == HearsayType::kv_ask ? hear_ask(context, origin, body) : hear_answer(context, origin, body);
}

void Kv::hear_view(Context& context, const Origin& origin, ByteView body) {
  const auto view = wire::decode_kv_view(body);
  if (readable(context, view) == nullptr) return;
  const MemberId sender = sender_of(context, origin, view->sender);
  if (!sender.valid()) return;
  // Old readings would set our clock back, and with it the dates of our writes and the ends of deletions.
  if (!context.is_backlog) replica_.on_clock(context, *view);
  replica_.shared_settings.on_view(context, *view);
  if (!context.is_backlog && writing_.on_clock()) write_waiting(context);
  spreading_.on_view(context, sender, *view);
  hand_over_.on_view(context, *view);
}

void Kv::hear_news(Context& context, const Origin& origin, ByteView body) {
  auto news = wire::decode_kv_news(body);
  if (readable(context, news) == nullptr) return;
  // Each rumor comes several times, and is verified once.
  if (context.keys != nullptr && replica_.store.has_applied(news->records)) return;
  const auto proofs = proofs_of_news(context, body, *news);
  if (!proofs) return;
  for (std::size_t i = 0; i < proofs->size(); ++i) news->records[i].proof = (*proofs)[i];
  std::vector<std::string> keys;
  if (!spreading_.on_news(context, origin, *news, keys)) return;
  ++writes_;
  on_changed(context, keys);
}

bool Kv::hear_ask(Context& context, const Origin& origin, ByteView body) {
  const auto ask = wire::decode_kv_ask(body);
  if (readable(context, ask) == nullptr) return false;
  Standing standing{may_lack_entries(context), hand_over_.is_ending(context.now.steady),
                    lacks_seed(context) && !has_first_copy(context)};
  if (ask->hands_over && origin.may_be_from(ask->sender)) standing.copied = hand_over_.copied_from(ask->sender);
  std::vector<std::string> keys;
  if (!spreading_.on_ask(context, origin, *ask, standing, keys)) return false;
  // A member that is ending itself cannot take on the duty to spread these writes.
  if (ask->hands_over && !standing.is_ending) hand_over_.take_over(ask->sender);
  writes_ += keys.size();
  if (!keys.empty()) on_changed(context, keys);
  return true;
}

bool Kv::hear_answer(Context& context, const Origin& origin, ByteView body) {
  if (!spreading_.repair().owns(origin.stream) && !hand_over_.owns(origin.stream)) return false;
  auto answer = wire::decode_kv_answer(body);
  if (readable(context, answer) == nullptr) return false;
  if (hand_over_.owns(origin.stream)) {
    hand_over_.on_answer(context, *answer);
    return true;
  }
  // A command must not report success on the word of a member that may have been revoked.
  if (spreading_.repair().command().value != 0 && origin.sender != nullptr &&
      !is_confirmed_sender(context, origin)) {
    end_repair(context, Error{Errc::wrong_state,
                              "this member does not know yet whether " + spreading_.repair().peer() +
                                  " was revoked while it was away",
                              "try again in five seconds"});
    return true;
  }
  on_answer(context, origin, *answer, body.size());
  return true;
}

void Kv::on_answer(Context& context, const Origin& origin, wire::KvAnswer& answer, std::size_t bytes) {
  std::vector<std::string> keys;
  const bool was_last = spreading_.on_answer(context, origin, answer, bytes, keys);
  if (!spreading_.repair().is_peer_limited()) writing_.on_known(answer.known);
  writes_ += keys.size();
  if (!keys.empty()) on_changed(context, keys);
  if (!was_last) return;
  const Repair& repair = spreading_.repair();
  if (repair.took_all()) hand_over_.on_copied(repair.found().peer, repair.claims());
  if (repair.copy() != Copy::failed) replica_.compared_at = context.now.steady;
  last_copy_.set(repair.address(), judge_copy(context, registry_, answer, repair.copy()));
  Overflow& overflow = replica_.store.overflow;
  if (answer.overflows && !has_first_copy(context)) {
    if (!overflow.lasts()) {
      context.out.notify({context.now, Warning{"this member has copied its keys from " + repair.found().peer +
                                               ", which has no room for all of them (kv.bytes_max)"}});
    }
    overflow.begin(replica_.now_ms(context));
  }
  const bool lacks_nothing_of_peer = repair.took_all() || !repair.found().differs;
  if (lacks_nothing_of_peer && repair.copy() == Copy::complete) overflow.end();
  end_repair(context, std::nullopt);
}

Copy Kv::copy_from(Context& context, MemberId peer) {
  if (const auto result = last_copy_.take(context.members.address(peer))) return *result;
  if (!spreading_.repair().runs()) spreading_.begin_repair(context, peer, {});
  return Copy::running;
}

void Kv::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  if (hand_over_.owns(stream)) return hand_over_.on_stream_end(context);
  const Repair& repair = spreading_.repair();
  if (!repair.owns(stream)) return;
  last_copy_.set(repair.address(), Copy::failed);
  end_repair(context, Error{Errc::unreachable, "the comparison with " + repair.peer() + " has ended: " + why,
                            "what had come by then stays; try another member"});
}

void Kv::end_repair(Context& context, std::optional<Error> error) {
  spreading_.end_repair(context, !error);
  holders_.answer(context);
  const Repair& repair = spreading_.repair();
  if (error) {
    refuse(context, repair.command(), *std::move(error));
    return spreading_.hurry_after_failure(context);
  }
  if (writing_.write_again(context)) write_waiting(context);
  done<RepairKv>(context, repair.command(), repair.found());
  saving_.note_known(context);
  spreading_.after_repair(context);
}

void Kv::on_outcome(Context& context, const component::Outcome& outcome) {
  if (replica_.newcomer.on_outcome(context, outcome, replica_.is_empty())) spreading_.hurry(context);
  if (!outcome.accepted() || context.members.is_self(outcome.member)) return;
  if (context.members.contains(outcome.member) && !table::is_up(outcome.verdict))
    replica_.forget_clock(context.members.name(outcome.member));
  using What = MemberChange::What;
  // A member that has restarted may have no entries.
  const bool may_lack_all =
      outcome.what == What::joined || outcome.what == What::refuted || outcome.what == What::restarted;
  if (may_lack_all && !replica_.is_empty() && !context.members.is_far(outcome.member))
    spreading_.greet(context, outcome.member);
}

void Kv::on_identities_changed(Context& context) {
  // The role has come. Writes that still wait for the disk were checked against the former one.
  if (const wire::Record* own = changed_own_certificate(context))
    writing_.coming_role.expect(context.now.steady, own->role);
  replica_.on_identities_changed(context);
  spreading_.on_identities_changed(context);
  ends_ = replica_.next_end(context);
  late_signing_.plan(context, replica_.store);
}

void Kv::compare_with(Context& context, MemberId peer) {
  if (!replica_.is_empty()) replica_.tell_view(context, peer, false, replica_.newcomer.is_behind());
}

// ---- time ----

Time Kv::next_deadline() const {
  return first_of(notice_, ends_, spreading_.next_deadline(), replica_.newcomer.next_deadline(),
                  writing_.next_deadline(), saving_.next_deadline(replica_.store), hand_over_.next_deadline(),
                  late_signing_.next_deadline());
}

void Kv::on_time(Context& context) {
  const Time now = context.now.steady;
  if (now >= notice_) tell_application(context);
  if (now >= ends_) {
    const std::vector<std::string> ended = replica_.expire(context);
    ends_ = replica_.next_end(context);
    if (!ended.empty()) on_changed(context, ended);
  }
  spreading_.continue_repair(context);
  replica_.newcomer.on_time(context);
  if (late_signing_.on_time(context, replica_.store)) spreading_.hurry(context);       // others want the proofs
  if (now >= writing_.next_deadline() && writing_.on_clock()) write_waiting(context);  // nobody has sent its clock
  save(context);
  spreading_.on_time(context);
  continue_hand_over(context);
}

// ---- figures ----

void Kv::fill(NodeInfo& info) const {
  if (replica_.is_empty() && !saving_.has_disk()) return;
  const Store& store = replica_.store;
  KvFigures figures;
  figures.behind = replica_.newcomer.is_behind();
  figures.entries = store.tree().all().count;
  figures.bytes = store.bytes();
  figures.deleted = store.deleted();
  figures.hash = store.tree().all().hash;
  figures.writes = writes_;
  figures.repairs = spreading_.repairs();
  figures.watches = static_cast<std::uint32_t>(watches_.size());
  figures.unsaved = static_cast<std::uint32_t>(store.unsaved() + saving_.entries_of_others());
  figures.progress = spreading_.repair().progress();
  figures.clock_ms = -replica_.clock.wrong_by_ms();
  figures.fault = saving_.error();
  figures.writers = static_cast<std::uint32_t>(store.known.with_values());
  figures.past_writers = static_cast<std::uint32_t>(store.known.past());
  info.limits.push_back({"kv_bytes", store.bytes(), store.bytes_max()});
  info.limits.push_back({"kv_writers", figures.writers, kKvWritersMax});
  info.services.emplace_back(std::move(figures));
}

void Kv::hash(component::HashArchive& archive) {
  if (replica_.is_empty()) return;
  std::uint64_t entries = replica_.store.tree().all().hash;
  std::uint64_t known = replica_.store.known.hash();
  Time behind = replica_.newcomer.next_deadline();
  archive(replica_.rng, replica_.clock, entries, known, behind, writing_, saving_, spreading_, ends_, notice_);
  if (hand_over_.next_deadline() != kNever) archive(hand_over_);
}

}  // namespace hearsay::services::kv
