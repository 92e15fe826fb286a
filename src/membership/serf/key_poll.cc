#include "membership/serf/key_poll.h"

#include <algorithm>

#include "wire/refusal.h"

namespace hearsay::serf {

using component::Context;
using component::Origin;
using Said = KeyAnswer::Result;

namespace {

constexpr unsigned kKeyAttempts = 3;  // the first by gossip
constexpr unsigned kKeyRepeatsMax = 4;
constexpr Duration kKeyRepeatPause = std::chrono::milliseconds(500);
constexpr Duration kOwnDisk = std::chrono::seconds(30);

}  // namespace

void KeyPoll::begin(Context& context, KeyStep step, Self self, const KeyAnswers* checked) {
  cancel();
  self_ = self;
  result_.step = std::move(step);
  for (const MemberId id : context.members.order()) {
    const std::string name(context.members.name(id));
    if (!context.members.is_self(id)) {
      if (!table::is_up(context.members.row(id).verdict)) continue;
      if (checked != nullptr && !(checked->contains(name) && tells_keys(checked->at(name)))) continue;
      ++silent_;
    }
    result_.answers.emplace(name, silent_answer(name));
  }
  if (self == Self::first) return ask_self(context);
  ask_others(context);
}

void KeyPoll::cancel() {
  phase_ = Phase::none;
  deadline_ = kNever;
  result_ = {};
  sent_.clear();
  attempt_ = repeats_ = 0;
  silent_ = 0;
}

void KeyPoll::ask_self(Context& context) {
  phase_ = Phase::asking_self;
  deadline_ = context.after(kOwnDisk);
  keys_->change_own(context, result_.step.action, result_.step.key);
  on_own_keys(context);
}

void KeyPoll::on_own_keys(Context& context) {
  auto response = keys_->take_own();
  if (!response || phase_ != Phase::asking_self) return;
  KeyAnswer& own = result_.answers.at(context.config.name);
  take(own, *std::move(response));
  if (self_ == Self::last) return end();
  if (own.result == Said::done) return ask_others(context);
  for (auto& [name, answer] : result_.answers) {
    if (answer.result == Said::silent)
      answer = silent_answer(name, KeySilence::lasting, "not asked, because it failed here");
  }
  end();
}

void KeyPoll::ask_others(Context& context) {
  phase_ = Phase::asking_others;
  if (silent_ == 0) return on_others_done(context);
  send(context);
}

// The first attempt is gossiped, as Serf does. Later ones go directly to members that have not answered.
void KeyPoll::send(Context& context) {
  Bytes payload;
  base::ByteWriter inside(payload);
  wire::encode(inside, wire::KeyRequest{result_.step.key});
  wire::Query query;
  query.id = static_cast<std::uint32_t>(rng_.bounded(std::uint64_t{1} << 31));
  query.flags = attempt_ == 0 ? 0 : wire::kDoNotTellOn;
  query.name = key_query_name(result_.step.action);
  query.payload = payload;
  const Bytes message = queries_->begin(context, query);
  if (attempt_ == 0 && !sent_.empty()) ++repeats_;
  sent_.push_back({query.time, query.id});
  deadline_ = context.after(Duration(query.timeout_ns));
  if (attempt_++ == 0) return component::gossip(context, broadcast::RumorClass::query, message);
  std::size_t asked = 0;
  for (const auto& [name, answer] : result_.answers) {
    const MemberId id = context.members.find(name);
    if (answer.result != Said::silent || !id.valid() || context.members.is_self(id)) continue;
    if (asked++ == kAskedDirectlyMax) break;
    context.out.send_bare(component::peer_of(context.members, id), wire::User{message});
  }
}

bool KeyPoll::repeat_soon(const Context& context) {
  if (repeats_ == kKeyRepeatsMax) return false;
  attempt_ = 0;
  deadline_ = std::min(deadline_, context.after(kKeyRepeatPause));
  return true;
}

void KeyPoll::take(KeyAnswer& answer, wire::KeyResponse response) {
  answer.result = response.result ? Said::done : Said::failed;
  answer.message = std::move(response.message);
  answer.keys = std::move(response.keys);
  // Serf agents name the primary key separately. In other answers it comes first.
  const auto primary = std::ranges::find(answer.keys, response.primary);
  if (primary != answer.keys.end()) std::rotate(answer.keys.begin(), primary, primary + 1);
  if (response.standing) result_.standings[answer.member] = *std::move(response.standing);
}

void KeyPoll::on_message(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  const auto ours = [&](const Sent& sent) { return sent.time == response.time && sent.id == response.id; };
  const auto found = result_.answers.find(response.from);
  if (std::ranges::none_of(sent_, ours) || found == result_.answers.end() || !origin.sealed ||
      response.from == context.config.name || (response.flags & component::kIsAck) != 0) {
    context.counters.add(Count::dropped_unexpected);
    return;
  }
  KeyAnswer& answer = found->second;
  if (phase_ != Phase::asking_others || answer.result != Said::silent) return;  // answers may come more than once
  if ((response.flags & component::kTooOld) != 0) {
    queries_->learn(context, origin, LamportTime{base::ByteReader(response.payload).u64().value_or(0)});
    repeat_soon(context);
    return;
  }
  auto read = wire::decode_key_response(response.payload);
  if (!read) {
    answer.result = Said::failed;
    answer.message = std::string("its answer cannot be read: ") + wire::name_of(read.error());
  } else {
    if (read->standing) queries_->learn(context, origin, read->standing->clock);
    const bool is_too_old = !read->result && wire::decode_key_refusal(read->message) == wire::KeyRefusal::old_query;
    if (is_too_old && repeat_soon(context)) return;
    take(answer, *std::move(read));
  }
  if (--silent_ == 0) on_others_done(context);
}

void KeyPoll::on_outcome(Context& context, const component::Outcome& outcome) {
  if (silent_ == 0 || !context.members.contains(outcome.member) || context.members.is_self(outcome.member)) return;
  if (table::is_up(context.members.row(outcome.member).verdict)) return;
  const auto found = result_.answers.find(context.members.name(outcome.member));
  if (found == result_.answers.end() || found->second.result != Said::silent) return;
  result_.answers.erase(found);
  if (--silent_ == 0 && phase_ == Phase::asking_others) on_others_done(context);
}

void KeyPoll::on_time(Context& context) {
  if (context.now.steady < deadline_) return;
  if (phase_ == Phase::asking_self) {
    take(result_.answers.at(context.config.name), {false, "its keyring was not saved in time", {}, {}});
    return end();
  }
  if (attempt_ < kKeyAttempts) return send(context);
  on_others_done(context);
}

void KeyPoll::on_others_done(Context& context) {
  for (auto& [name, answer] : result_.answers) {
    if (answer.result == Said::silent) answer = explain_silence(context, name);
  }
  if (self_ == Self::last) return ask_self(context);
  end();
}

void KeyPoll::end() {
  phase_ = Phase::ended;
  deadline_ = kNever;
}

std::optional<KeyPoll::Ended> KeyPoll::take_ended() {
  if (phase_ != Phase::ended) return std::nullopt;
  Ended ended = std::move(result_);
  cancel();
  return ended;
}

}  // namespace hearsay::serf
