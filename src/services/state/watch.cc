#include "services/state/watch.h"

#include <algorithm>
#include <bit>

#include "membership/broadcast/rumor_queue.h"
#include "services/service.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;
using state::Store;

namespace {

constexpr Duration kCheckPause = std::chrono::milliseconds(20);
// Answers are spread over this much time per member of the cluster.
constexpr Duration kAnswerTimeEach = std::chrono::microseconds(250);
constexpr Duration kAnswerTimeMin = std::chrono::milliseconds(20);
constexpr Duration kAnswerTimeMax = std::chrono::seconds(1);
constexpr std::size_t kAskedBitsMin = 64;

Time due_at(Time answer, Time until, Time forget) { return std::min(answer, std::max(until, forget)); }

// Rumors with the same subject replace each other. A delta's subject is the owner's name, so questions need another
// one.
std::string question_subject(std::string_view owner) { return "?" + std::string(owner); }

std::string members_text(std::uint32_t count) {
  return std::to_string(count) + (count == 1 ? " member" : " members");
}

}  // namespace

// ---- waiting ----

void StateWatch::on_command(Context& context, const Store& store, CommandId id, const WatchState& command) {
  const auto refuse = [&](Errc code, std::string cause, std::string cure) {
    services::refuse(context, id, {code, std::move(cause), std::move(cure)});
  };
  const std::uint64_t latest = store.own().version();
  const std::uint64_t version = command.version == 0 ? latest : command.version;
  if (auto error = fault_of(command.wanted)) return services::refuse(context, id, *std::move(error));
  if (command.timeout < std::chrono::milliseconds(1) || command.timeout > kStateWatchMax)
    return refuse(Errc::invalid_argument, "the timeout of the watch is out of range", "use 1 ms to 10 minutes");
  if (version == 0 || version > latest) {
    return refuse(Errc::not_found,
                  version == 0 ? "nothing was ever published"
                               : "there is no version " + std::to_string(version) + " yet: the latest is " +
                                     std::to_string(latest),
                  "publish something first");
  }
  if (!table::is_up(context.members.self_row().verdict))
    return refuse(Errc::wrong_state, "this node has left: nobody is told of its state", "join again first");
  if (watches_.size() == kStateWatchesMax) {
    return refuse(Errc::wrong_state, std::to_string(kStateWatchesMax) + " watches wait already",
                  "wait until one of them ends");
  }
  if (watches_.empty()) {
    held_.clear();
    epoch_ = store.own().epoch();
  }
  watches_.push_back({id, version, command.wanted, context.now.steady, context.after(command.timeout), cost_});
  pause_ = Duration::zero();
  ask_ = context.now.steady;
  check_ = context.now.steady;
  on_time(context, store);
}

bool StateWatch::on_withdraw(CommandId command) {
  return std::erase_if(watches_, [&](const Watch& watch) { return watch.id == command; }) > 0;
}

bool StateWatch::may_hold(const Context& context, const Store& store, MemberId member) const {
  // A member that we have not yet heard from may keep values.
  const auto& row = context.members.row(member);
  return row.keeps_state || !row.is_plain || held_.contains(member) ||
         store.find(context.members.name(member)) != nullptr;
}

bool StateWatch::holds(MemberId member, std::uint64_t version) const {
  const auto found = held_.find(member);
  return found != held_.end() && found->second >= version;
}

void StateWatch::on_held(Context& context, const Store& store, MemberId member, wire::Epoch epoch,
                         std::uint64_t version) {
  if (watches_.empty() || epoch != epoch_ || version > store.own().version()) return;
  auto& held = held_[member];
  if (version <= held) return;
  held = version;
  check_ = std::min(check_, context.after(kCheckPause));
}

void StateWatch::on_message(Context& context, const Store& store, MemberId sender, const wire::StateHeld& held) {
  if (watches_.empty()) return;
  encoded_.clear();
  base::ByteWriter out(encoded_);
  wire::encode(out, held);
  ++cost_.answers;
  cost_.answer_bytes += encoded_.size();
  on_held(context, store, sender, held.epoch, held.version);
}

void StateWatch::on_outcome(const component::Outcome& outcome) {
  // A member that has restarted no longer has them.
  if (outcome.accepted() && outcome.what == MemberChange::What::joined) held_.erase(outcome.member);
}

void StateWatch::check(Context& context, const Store& store) {
  check_ = kNever;
  if (epoch_ != store.own().epoch()) {  // our values have begun a new epoch, with new versions
    epoch_ = store.own().epoch();
    held_.clear();
    for (Watch& watch : watches_) watch.version = store.own().version();
    pause_ = Duration::zero();
    ask_ = context.now.steady;
  }
  std::uint32_t members = 0;
  std::vector<std::uint32_t> held(watches_.size(), 1);
  for (const MemberId id : context.members.order()) {
    if (!table::is_up(context.members.row(id).verdict) || !may_hold(context, store, id)) continue;
    ++members;
    for (std::size_t i = 0; i < watches_.size(); ++i) held[i] += holds(id, watches_[i].version) ? 1u : 0u;
  }
  std::vector<Watch> waiting;
  for (std::size_t i = 0; i < held.size(); ++i) {
    const Watch watch = watches_[i];
    const std::uint32_t wanted = needed(watch.wanted, members);
    if (held[i] >= wanted) {
      done<WatchState>(context, watch.id, holders_of(context, store, watch));
    } else if (context.now.steady >= watch.until) {
      tell_part<WatchState>(context, watch.id, holders_of(context, store, watch));
      refuse(context, watch.id,
             {Errc::timed_out,
              std::to_string(held[i]) + " of " + members_text(members) + " are known to hold version " +
                  std::to_string(watch.version) + ", " + std::to_string(wanted) + " were wanted",
              "look at those that are missing; their state may arrive all the same"});
    } else {
      check_ = std::min(check_, watch.until);
      waiting.push_back(watch);
    }
  }
  watches_ = std::move(waiting);
}

StateHolders StateWatch::holders_of(const Context& context, const Store& store, const Watch& watch) const {
  StateHolders told{watch.version, 0, 1, 0, 0, {}, false, context.now.steady - watch.began};
  for (const MemberId id : context.members.order()) {
    if (!table::is_up(context.members.row(id).verdict)) continue;
    if (!may_hold(context, store, id)) {
      ++told.others;
      continue;
    }
    ++told.members;
    if (context.members.is_self(id)) continue;
    if (holds(id, watch.version)) {
      ++told.held;
    } else {
      told.missing.emplace_back(context.members.name(id));
    }
  }
  std::ranges::sort(told.missing);
  told.more = told.missing.size() > kMissingToldMax;
  if (told.more) told.missing.resize(kMissingToldMax);
  told.needed = needed(watch.wanted, told.members);
  told.questions = cost_.questions - watch.before.questions;
  told.question_bytes = cost_.question_bytes - watch.before.question_bytes;
  told.answers = cost_.answers - watch.before.answers;
  told.answer_bytes = cost_.answer_bytes - watch.before.answer_bytes;
  return told;
}

void StateWatch::ask(Context& context, const Store& store) {
  ask_ = kNever;
  if (watches_.empty()) return;
  wire::StateQuestion question{context.members.name(context.members.self()), epoch_, UINT64_MAX, ++number_, 0, {}};
  std::uint64_t latest = 0;
  Time until{};
  for (const Watch& watch : watches_) {
    question.version = std::min(question.version, watch.version);
    latest = std::max(latest, watch.version);
    until = std::max(until, watch.until);
  }
  std::vector<MemberId> missing;
  for (const MemberId id : context.members.order()) {
    if (table::is_up(context.members.row(id).verdict) && !context.members.is_self(id) && !holds(id, latest) &&
        may_hold(context, store, id))
      missing.push_back(id);
  }
  if (missing.empty()) return;
  question.for_ms = static_cast<std::uint32_t>((until - context.now.steady) / std::chrono::milliseconds(1) + 1);
  Bytes bitmap;
  if (missing.size() * 2 <= context.members.size()) {
    bitmap.resize(
        std::clamp(std::bit_ceil(std::size_t{context.members.size()}), kAskedBitsMin, wire::kAskedBytesMax * 8) /
        8);
    for (const MemberId id : missing) {
      const std::size_t bit = wire::asked_bit(context.members.name(id), number_, bitmap.size() * 8);
      bitmap[bit / 8] = static_cast<std::uint8_t>(bitmap[bit / 8] | 1u << (bit % 8));
    }
  }
  question.asked = bitmap;
  encoded_.clear();
  base::ByteWriter out(encoded_);
  wire::encode(out, question);
  context.rumors.push(broadcast::RumorClass::urgent, broadcast::Audience::hearsay, question_subject(question.owner),
                      encoded_);
  context.counters.add(Count::state_questions);
  ++cost_.questions;
  cost_.question_bytes += encoded_.size();
  // Enough time for the values, the question and the answers.
  if (pause_ == Duration::zero())
    pause_ = context.config.state.sync_interval * broadcast::transmit_limit(1, context.members.up());
  ask_ = context.after(pause_);
  pause_ = std::min(2 * pause_, kAskPauseMax);
}

// ---- answering ----

void StateWatch::on_message(Context& context, const Store& store, const component::Origin& origin,
                            const wire::StateQuestion& question) {
  if (origin.is_stream() || !component::vouches(context, origin)) {
    context.counters.add(Count::dropped_unexpected);
    return;
  }
  const MemberId owner = context.members.find(question.owner);
  if (!owner.valid()) {
    context.counters.add(Count::dropped_state_owner);
    return;
  }
  if (context.members.is_self(owner)) return;
  const std::uint64_t id = state::owner_hash(question.owner);
  auto found = asked_.find(id);
  if (found != asked_.end()) {
    const Asked& known = found->second;
    const bool later_one = static_cast<std::int32_t>(question.number - known.number) > 0;
    if (question.epoch < known.epoch || (question.epoch == known.epoch && !later_one)) return;
  } else if (asked_.size() == kAskersMax) {
    context.counters.add(Count::dropped_questions);
    return;
  } else {
    found = asked_.emplace(id, Asked{}).first;
  }
  Asked& asked = found->second;
  if (asked.epoch != question.epoch || wire::is_asked(question, context.members.name(context.members.self())))
    asked.told = 0;
  asked.epoch = question.epoch;
  asked.version = question.version;
  asked.number = question.number;
  asked.until = context.after(std::min<Duration>(std::chrono::milliseconds(question.for_ms), kStateWatchMax));
  asked.forget = context.after(kQuestionKept);
  context.rumors.push(broadcast::RumorClass::urgent, broadcast::Audience::hearsay, question_subject(question.owner),
                      origin.verbatim);
  if (const auto* state = store.find(question.owner); state != nullptr && asked.told == 0)
    maybe_answer(context, state->state, asked);
  answer_ = std::min(answer_, due_at(asked.answer, asked.until, asked.forget));
}

void StateWatch::on_news(Context& context, const Store& store, std::string_view owner) {
  if (asked_.empty()) return;
  const auto found = asked_.find(state::owner_hash(owner));
  if (found == asked_.end()) return;
  maybe_answer(context, store.find(owner)->state, found->second);
  answer_ = std::min(answer_, found->second.answer);
}

void StateWatch::maybe_answer(Context& context, const state::OwnerState& state, Asked& asked) {
  if (state.epoch() != asked.epoch || state.version() < asked.version || state.version() <= asked.told ||
      asked.answer != kNever || context.now.steady >= asked.until)
    return;
  const Duration spread = std::clamp(kAnswerTimeEach * context.members.up(), kAnswerTimeMin, kAnswerTimeMax);
  asked.answer = context.after(rng_.within(spread));
}

void StateWatch::answer(Context& context, const Store& store) {
  answer_ = kNever;
  for (auto at = asked_.begin(); at != asked_.end();) {
    auto& [id, asked] = *at;
    if (context.now.steady >= asked.answer) {
      asked.answer = kNever;
      const auto* owner = store.find(id);
      const MemberId member = owner == nullptr ? MemberId{} : context.members.find(owner->name);
      if (member.valid() && owner->state.epoch() == asked.epoch) {
        asked.told = owner->state.version();
        context.counters.add(Count::state_answers);
        context.out.send_bare(
            component::peer_of(context.members, member),
            wire::StateHeld{context.members.name(context.members.self()), asked.epoch, owner->state.version()});
      }
    }
    if (context.now.steady >= std::max(asked.until, asked.forget)) {
      at = asked_.erase(at);
      continue;
    }
    answer_ = std::min(answer_, due_at(asked.answer, asked.until, asked.forget));
    ++at;
  }
}

void StateWatch::on_time(Context& context, const Store& store) {
  const Time now = context.now.steady;
  if (now >= check_) check(context, store);
  if (now >= ask_) ask(context, store);
  if (now >= answer_) answer(context, store);
  if (!watches_.empty()) return;
  held_.clear();
  ask_ = kNever;
}

}  // namespace hearsay::services
