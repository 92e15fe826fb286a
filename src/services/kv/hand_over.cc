#include "services/kv/hand_over.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <tuple>
#include <utility>

#include "base/listed.h"
#include "hearsay/rollouts.h"
#include "membership/component/ephemeral.h"
#include "services/kv/authors.h"
#include "services/kv/siblings.h"
#include "services/service.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

constexpr Duration kHeardLately = std::chrono::seconds(10);
constexpr Duration kQuestionPause = std::chrono::milliseconds(50);
// A member that hangs must leave time to ask others.
constexpr Duration kFirstByteWithin = std::chrono::seconds(1);
// A member that has not taken the writes after this many questions may refuse them, so another one is picked.
constexpr unsigned kQuestionsForOne = 10;
// After the hand-over, a leave takes at most this long. A program may also decide to go on.
constexpr Duration kEndsWithin = std::chrono::seconds(15);
constexpr std::size_t kKeysNamed = 10;
constexpr std::size_t kNamesMax = 16;

// Whether no member will ever miss the writes, because all others leave, or run Serf. An ephemeral member writes
// for a cluster that outlives it, even if that has no member at the moment.
bool is_last_store(const Context& context) {
  if (is_still_joining(context) || context.config.ephemeral) return false;
  return std::ranges::all_of(context.members.order(), [&](MemberId id) {
    const table::Row& row = context.members.row(id);
    return context.members.is_self(id) || table::is_leaving_or_left(row) || row.is_plain || row.was_plain;
  });
}

// What to do if this member's identity is why the others have not confirmed these keys; empty: it is not.
std::string advice_on_identity(const Context& context, std::vector<std::string_view> keys) {
  if (context.keys == nullptr) return {};
  const wire::Record* own = context.keys->own_certificate();
  if (own == nullptr)
    return "this member is revoked, so it cannot ask them; the others keep what they got before the revocation, "
           "which `hearsay kv history KEY` shows there";
  std::erase_if(keys, [&](std::string_view key) { return trust::allows(own->role, trust::kv_subject(key)); });
  if (keys.empty()) return {};
  return "its role " + own->role.name + " may not write " + base::listed(keys, kKeysNamed) +
         ": write that again on a member that may, with any keys that were written together with it (and delete it "
         "there, if it is not wanted); `hearsay kv history KEY` there shows whether the rest has arrived";
}

// The same for records of rollouts, as the beginning of the advice.
std::string why_records_are_refused(const Context& context, const std::vector<std::string_view>& records) {
  if (context.keys == nullptr) return {};
  const wire::Record* own = context.keys->own_certificate();
  if (own == nullptr) return "this member is revoked, so it cannot ask the others; ";
  const auto may_write = [&](std::string_view key) { return trust::allows(own->role, trust::kv_subject(key)); };
  return std::ranges::all_of(records, may_write) ? ""
                                                 : "its role " + own->role.name + " may no longer write them; ";
}

}  // namespace

void HandOver::on_write() {
  if (replica_->store.known.lives_of(replica_->self).empty()) return;
  owes_ = true;
  witnesses_.clear();
  missing_.reset();
}

void HandOver::take_over(std::string_view giver) {
  owes_ = true;
  witnesses_.clear();
  if (givers_.contains(giver)) return;
  if (givers_.size() >= kNamesMax) givers_.erase(givers_.begin());
  givers_[std::string(giver)];
}

void HandOver::on_copied(std::string_view member, const std::vector<KnownKv>& claims) {
  if (const auto giver = givers_.find(member); giver != givers_.end()) giver->second = claims;
}

std::span<const KnownKv> HandOver::copied_from(std::string_view member) const {
  const auto giver = givers_.find(member);
  return giver == givers_.end() ? std::span<const KnownKv>() : giver->second;
}

void HandOver::on_view(const Context& context, const wire::KvView& theirs) {
  const Store& store = replica_->store;
  const table::MemberTable& members = context.members;
  if (!owes_ || theirs.hash != store.tree().all().hash || theirs.known != store.known.hash()) return;
  if (witnesses_.contains(theirs.sender)) return;
  std::erase_if(witnesses_, [&](const std::string& name) {
    return !members.find(name).valid() || table::is_leaving_or_left(members.row(members.find(name)));
  });
  if (witnesses_.size() < kNamesMax && !component::is_ephemeral(members, members.find(theirs.sender)))
    witnesses_.emplace(theirs.sender);
}

bool HandOver::ends_in_order(const Context& context, MemberId member) const {
  return table::is_leaving_or_left(context.members.row(member)) || context.members.has_said_farewell(member) ||
         std::ranges::count(ending_, member) > 0;
}

HandOver::Fate HandOver::fate_of_writes(const Context& context) const {
  const table::MemberTable& members = context.members;
  if (!owes_) return Fate::safe;
  if (is_last_store(context)) return Fate::end_with_cluster;
  const bool witness_stays = std::ranges::any_of(witnesses_, [&](const std::string& name) {
    const MemberId id = members.find(name);
    return id.valid() && !ends_in_order(context, id);
  });
  if (witness_stays) return Fate::safe;
  // If the whole cluster ends, together or in turn, nobody misses the writes.
  const bool is_one_away = std::ranges::any_of(members.order(), [&](MemberId id) {
    const Status status = table::status_of(members.row(id));
    const bool is_silent =
        status == Status::failed || status == Status::suspect || std::ranges::count(unfit_, id) > 0;
    return is_silent && !ends_in_order(context, id);
  });
  return witnesses_.empty() || is_one_away ? Fate::may_be_lost : Fate::end_with_cluster;
}

void HandOver::on_command(const Context& context, CommandId id, const HandOverWrites& command) {
  commands_.push_back(id);
  deadline_ = std::min(deadline_, context.after(std::max(command.timeout, Duration{})));
  due_ = context.now.steady;
}

void HandOver::on_time(Context& context, bool is_writing) {
  if (context.now.steady < due_) return;
  const bool is_needed = owes_ && !is_last_store(context);
  if ((!is_needed && !is_writing) || context.now.steady >= deadline_) return finish(context);
  due_ = std::min(deadline_, context.after(kQuestionPause));
  if (!is_needed || stream_.value != 0) return;
  if (!context.members.contains(peer_) || questions_ % kQuestionsForOne == 0) {
    const MemberId former = std::exchange(peer_, pick_peer(context));
    if (peer_ != former) missing_.reset();
  }
  if (peer_.valid()) return ask(context);
  if (!is_writing && !is_still_joining(context) && !has_unprobed_member(context)) finish(context);
}

MemberId HandOver::pick_peer(const Context& context) {
  const table::MemberTable& members = context.members;
  const auto may_take = [&](MemberId id) {
    return !members.is_self(id) && table::is_up(members.row(id).verdict) && !members.is_unreachable(id) &&
           component::speaks_hearsay(context, id) && !std::ranges::contains(unfit_, id);
  };
  // A member that is leaving is the last choice. Where members come and go, many that still count as alive have
  // ended.
  const auto merit = [&](MemberId id) {
    const table::Row& row = members.row(id);
    const bool was_heard = row.last_contact != Time{} && context.now.steady - row.last_contact < kHeardLately;
    return std::tuple(table::status_of(row) == Status::alive && !row.refuses, !component::is_ephemeral(members, id),
                      !members.is_far(id), was_heard);
  };
  std::vector<MemberId> best;
  for (const MemberId id : members.order()) {
    if (!may_take(id)) continue;
    if (!best.empty() && merit(id) > merit(best.front())) best.clear();
    if (best.empty() || merit(id) == merit(best.front())) best.push_back(id);
  }
  return best.empty() ? MemberId{} : best[rng_.bounded(best.size())];
}

void HandOver::ask(Context& context) {
  wire::KvAsk question;
  question.sender = replica_->self;
  question.known = true;
  question.writer_hashes = replica_->store.known.group_hashes();
  question.hands_over = true;
  if (!missing_) missing_ = replica_->store.known.all();
  Bytes message;
  base::ByteWriter writer(message);
  encode(writer, question);
  ++questions_;
  stream_ = context.out.request(context.members.address(peer_), deadline_,
                                wire::OnStream{ByteView(message).subspan(1)}, context.after(kFirstByteWithin));
}

void HandOver::on_answer(Context& context, const wire::KvAnswer& answer) {
  if (answer.is_ending) {
    ending_.push_back(peer_);
    return on_stream_end(context);
  }
  stream_ = {};
  if (!missing_) return;
  const Known& ours = replica_->store.known;
  confirmed_ = Known();
  confirmed_.merge(answer.known, UINT64_MAX);
  confirmed_.merge(ours.all(answer.same_writers), UINT64_MAX);
  std::erase_if(*missing_, [&](const KnownKv& row) {
    const Known::Writer writer = ours.find(row.writer, row.life);
    return writer == Known::kNobody || ours.is_behind(writer, answer.horizon) ||
           answer.same_writers[ours.group_of(writer)] || confirmed_.has_all_of(row);
  });
  if (missing_->empty() && !answer.with_proofs && context.members.contains(peer_) &&
      !is_full_writer(context, peer_)) {
    // It has them now, but release 0.4 keeps no proofs, so the others would not take them from it.
    on_stream_end(context);
  } else if (missing_->empty()) {
    owes_ = false;
    due_ = context.now.steady;
    // Makes us its witness, in case it is the last member to stop: our disk has the same entries.
    if (context.config.kv.keep && context.members.contains(peer_)) replica_->tell_view(context, peer_, false);
  } else if (context.members.contains(peer_)) {
    replica_->tell_view(context, peer_, true);
  }
}

void HandOver::on_stream_end(const Context& context) {
  stream_ = {};
  confirmed_ = Known();  // the word of a member that is gone, or ends, no longer counts
  unfit_.push_back(std::exchange(peer_, {}));
  due_ = context.now.steady;
}

std::vector<std::string_view> HandOver::keys_owed(const Context& context) const {
  const Store& store = replica_->store;
  // A giver may have taken writes over in turn, from any member that has ended before it.
  const auto is_owed = [&](const std::string& writer) {
    if (writer == replica_->self || givers_.contains(writer)) return true;
    const MemberId member = context.members.find(writer);
    return !givers_.empty() && (!member.valid() || ends_in_order(context, member));
  };
  std::vector<std::pair<std::uint64_t, std::string_view>> written;
  for (const auto& [key, entry] : store.entries()) {
    const Known::Writer there = confirmed_.find(store.known.name(entry.writer), store.known.life(entry.writer));
    if (there != Known::kNobody && confirmed_.has(there, entry.time)) continue;
    if (is_owed(store.known.name(entry.writer))) written.emplace_back(entry.time, key_of_people(key));
  }
  std::ranges::sort(written, std::greater());
  std::vector<std::string_view> latest;
  for (const auto& [time, key] : written) latest.push_back(key);
  return latest;
}

Error HandOver::unconfirmed(const Context& context) const {
  std::vector<std::string_view> keys = keys_owed(context);
  // People must not write these.
  std::vector<std::string_view> records;
  std::ranges::copy_if(keys, std::back_inserter(records), is_rollout_key);
  std::erase_if(keys, is_rollout_key);
  std::string cause = "no other member has confirmed the last writes of this member";
  std::vector<std::string> givers;
  for (const auto& [name, copied] : givers_) givers.push_back(name);
  if (!givers.empty()) cause += " or of those that have handed over to it (" + base::listed(givers) + ")";
  if (!keys.empty()) cause += ", such as " + base::listed(keys, kKeysNamed);
  if (keys.empty() && !records.empty()) {
    return {Errc::unreachable, cause + ", which are records of rollouts",
            why_records_are_refused(context, records) +
                "see `hearsay rollout status` on a member that runs, and repeat an order that is missing there"};
  }
  if (std::string advice = advice_on_identity(context, keys); !advice.empty())
    return {Errc::unreachable, cause, std::move(advice)};
  const bool is_last = !is_still_joining(context) && std::ranges::all_of(context.members.order(), [&](MemberId id) {
    return context.members.is_self(id) || ends_in_order(context, id);
  });
  if (is_last) {
    return {Errc::unreachable, cause,
            "all others have stopped or left, so only members with a data directory still have keys; after their "
            "start, write again what is missing"};
  }
  return {Errc::unreachable, cause,
          "look for them on another member (`hearsay kv history KEY`); if they are missing, write them there, or "
          "start this member again if it has a data directory"};
}

void HandOver::finish(Context& context) {
  const Fate fate = fate_of_writes(context);
  const auto error = fate == Fate::may_be_lost ? std::optional(unconfirmed(context)) : std::nullopt;
  HandOverWrites::Answer answer;
  if (fate == Fate::end_with_cluster && !context.config.kv.keep)
    answer.keys_ending_here = replica_->store.tree().all().count;
  ending_until_ = context.after(kEndsWithin);
  confirmed_ = Known();
  missing_.reset();
  if (stream_.value != 0) context.out.close(std::exchange(stream_, {}));
  due_ = deadline_ = kNever;
  peer_ = {};
  unfit_.clear();
  ending_.clear();
  questions_ = 0;
  for (const CommandId command : std::exchange(commands_, {})) {
    if (error) {
      refuse(context, command, *error);
    } else {
      done<HandOverWrites>(context, command, answer);
    }
  }
}

}  // namespace hearsay::services::kv
