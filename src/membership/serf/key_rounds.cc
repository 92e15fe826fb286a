#include "membership/serf/key_rounds.h"

#include <algorithm>

#include "base/base64.h"
#include "base/listed.h"

namespace hearsay::serf {

using component::Context;
using component::Origin;
using Said = KeyAnswer::Result;

namespace {

constexpr unsigned kAttempts = 3;  // the first by gossip
constexpr Duration kOwnDisk = std::chrono::seconds(30);

template <class Suits>
std::vector<std::string_view> names_of(const KeyAnswers& answers, Suits suits) {
  std::vector<std::string_view> names;
  for (const auto& [name, answer] : answers) {
    if (suits(answer)) names.push_back(name);
  }
  return names;
}

constexpr std::string_view kNoAnswer = "no answer came";
// "n3 (it restarts)".
template <class Suits>
std::vector<std::string> with_reasons(const KeyAnswers& answers, Suits suits) {
  std::vector<std::string> names;
  for (const auto& [name, answer] : answers) {
    if (!suits(answer)) continue;
    const bool known = !answer.message.empty() && answer.message != kNoAnswer;
    names.push_back(name + (known ? " (" + answer.message + ")" : ""));
  }
  return names;
}

constexpr std::string_view kRestarts = "it restarts";

// What is known of a member that does not answer; empty: nothing.
std::string silence_of(const Context& context, std::string_view name) {
  const MemberId id = context.members.find(name);
  if (!id.valid()) return {};
  if (context.members.is_unreachable(id)) return "its zone " + context.members.zones().of(id)->name + " is cut off";
  const auto excuse = context.members.describe(id).excuse;
  return std::string(!excuse ? "" : excuse->restarts ? kRestarts : "its process stands still");
}

KeyAnswer read_answer(std::string_view member, ByteView payload) {
  KeyAnswer answer{{}, std::string(member), Said::failed, {}, {}};
  auto response = wire::decode_key_response(payload);
  if (!response) {
    answer.message = std::string("its answer cannot be read: ") + wire::name_of(response.error());
    return answer;
  }
  if (response->result) answer.result = Said::done;
  answer.message = std::move(response->message);
  answer.keys = std::move(response->keys);
  // Serf agents name the primary key separately. In other answers it comes first.
  const auto primary = std::ranges::find(answer.keys, response->primary);
  if (primary != answer.keys.end()) std::rotate(answer.keys.begin(), primary, primary + 1);
  return answer;
}

}  // namespace

std::optional<Error> unsafe_key_change(KeyAction action, ByteView key, const KeyAnswers& answers) {
  const std::string text = base::to_base64(key);
  const auto is_unknown = [](const KeyAnswer& a) { return a.result != Said::done || a.keys.empty(); };
  if (const auto unknown = names_of(answers, is_unknown); !unknown.empty()) {
    return Error{Errc::wrong_state,
                 "nothing was changed, for these did not say which keys they have: " +
                     base::listed(with_reasons(answers, is_unknown)),
                 "wait until they answer or have failed, or force it; `hearsay why " +
                     std::string(unknown.front()) + "` tells what is known of them"};
  }
  if (action == KeyAction::use) {
    const auto without =
        names_of(answers, [&](const auto& a) { return std::ranges::find(a.keys, text) == a.keys.end(); });
    if (without.empty()) return std::nullopt;
    return Error{Errc::wrong_state,
                 "the key is not held by all, and these could not read the others: " + base::listed(without),
                 "install it everywhere first, or force it"};
  }
  const auto users = names_of(answers, [&](const auto& a) { return a.keys.front() == text; });
  if (users.empty()) return std::nullopt;
  return Error{Errc::wrong_state, "the key still encrypts what these send: " + base::listed(users),
               "let all use another key first, or force it"};
}

std::optional<Error> KeyRounds::fault_of(const Context& context, const ManageKeys& command) const {
  if (phase_ != Phase::none) {
    return Error{Errc::wrong_state,
                 std::string("another key command is running (") + name_of(command_.action) + ")",
                 "wait for its end"};
  }
  if (const std::string why = keys_->why_not(); !why.empty()) {
    return Error{Errc::wrong_state, why,
                 keys_->keyring().empty()
                     ? "start all members with keys (crypto.keys; an agent's are in its keyring_file)"
                     : "switch crypto.verify_outgoing on, everywhere"};
  }
  if (!table::is_up(context.members.self_row().verdict)) {
    return Error{Errc::wrong_state, "this node has left its cluster", "join again first"};
  }
  if (command.action == KeyAction::list ? !command.key.empty() : !wire::Keyring::valid_key(command.key)) {
    return Error{Errc::invalid_argument,
                 command.action == KeyAction::list
                     ? "a key was given to list"
                     : "the key is " + std::to_string(command.key.size()) + " bytes long, not 16, 24 or 32",
                 "take 32 random bytes (`hearsay keygen` makes them)"};
  }
  return std::nullopt;
}

void KeyRounds::on_command(Context& context, const ManageKeys& command) {
  if (auto fault = fault_of(context, command)) {
    context.out.notify({context.now, CommandDone{command.id, 0, std::move(fault)}});
    return;
  }
  // If our own keyring refuses the change, the others are not asked.
  if (command.action != KeyAction::list) {
    if (auto plan = plan_key_change(keys_->keyring(), command.action, command.key); !plan.refusal.empty()) {
      context.out.notify({context.now, CommandDone{command.id, 0,
                                                   Error{Errc::wrong_state, std::move(plan.refusal),
                                                         "`hearsay keys list` shows who holds what"}}});
      return;
    }
  }
  command_ = command;
  const bool look_first = command.action == KeyAction::use || command.action == KeyAction::remove;
  if (look_first && !command.force) {
    begin(context, Phase::checking, KeyAction::list);
  } else {
    begin(context, Phase::asking, command.action);
  }
}

// Asks all members that are up.
void KeyRounds::begin(Context& context, Phase phase, KeyAction action) {
  phase_ = phase;
  asked_ = action;
  sent_.clear();
  attempt_ = 0;
  told_ = false;
  silent_ = 0;
  answers_.clear();
  for (const MemberId id : context.members.order()) {
    if (!table::is_up(context.members.row(id).verdict)) continue;
    const std::string name(context.members.name(id));
    answers_.emplace(name, KeyAnswer{command_.id, name, Said::silent, std::string(kNoAnswer), {}});
    if (!context.members.is_self(id)) ++silent_;
  }
  if (action == KeyAction::install || action == KeyAction::list) return ask_self(context);
  told_ = true;
  if (silent_ == 0) return ask_self(context);
  tell(context);
}

void KeyRounds::ask_self(Context& context) {
  if (phase_ == Phase::asking) phase_ = Phase::asking_self;
  deadline_ = context.after(kOwnDisk);
  keys_->change_own(context, asked_, command_.key);
  on_own_keys(context);
}

void KeyRounds::on_own_keys(Context& context) {
  auto response = keys_->take_own();
  if (!response || phase_ == Phase::none) return;
  KeyAnswer& own = answers_.find(context.config.name)->second;
  own.result = response->result ? Said::done : Said::failed;
  own.message = std::move(response->message);
  own.keys = std::move(response->keys);
  if (phase_ == Phase::asking_self) phase_ = Phase::asking;
  if (told_ || silent_ == 0) return on_all_answers(context);
  if (own.result == Said::failed) {
    for (auto& [name, answer] : answers_) {
      if (answer.result == Said::silent) answer.message = "not asked, because it failed here";
    }
    return on_all_answers(context);
  }
  told_ = true;
  tell(context);
}

// The first attempt is gossiped, as Serf does. Later ones go directly to members that have not answered.
void KeyRounds::tell(Context& context) {
  Bytes payload;
  base::ByteWriter inside(payload);
  wire::encode(inside, wire::KeyRequest{asked_ == KeyAction::list ? ByteView() : ByteView(command_.key)});
  wire::Query query;
  query.id = static_cast<std::uint32_t>(rng_.bounded(std::uint64_t{1} << 31));
  query.flags = attempt_ == 0 ? 0 : wire::kDoNotTellOn;
  query.name = key_query_name(asked_);
  query.payload = payload;
  const Bytes message = queries_->begin(context, query);
  sent_.push_back({query.time, query.id});
  deadline_ = context.after(Duration(query.timeout_ns));
  if (attempt_++ == 0) return component::gossip(context, broadcast::RumorClass::query, message);
  std::size_t asked = 0;
  for (const auto& [name, answer] : answers_) {
    const MemberId id = context.members.find(name);
    if (answer.result != Said::silent || !id.valid() || context.members.is_self(id)) continue;
    if (asked++ == kAskedDirectlyMax) break;
    context.out.send_bare(component::peer_of(context.members, id), wire::User{message});
  }
}

void KeyRounds::on_message(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  const auto ours = [&](const Sent& sent) { return sent.time == response.time && sent.id == response.id; };
  const auto found = answers_.find(response.from);
  if (phase_ == Phase::none || std::ranges::none_of(sent_, ours) || found == answers_.end() || !origin.sealed ||
      response.from == context.config.name || (response.flags & component::kIsAck) != 0) {
    context.counters.add(Count::dropped_unexpected);
    return;
  }
  KeyAnswer& answer = found->second;
  if (answer.result != Said::silent) return;  // relayed answers come more than once
  answer = read_answer(response.from, response.payload);
  answer.id = command_.id;
  if (--silent_ == 0 && phase_ != Phase::asking_self) on_all_answers(context);
}

// A member that leaves or fails during a command counts like one that was down before: it is not part of the
// result.
void KeyRounds::on_outcome(Context& context, const component::Outcome& outcome) {
  if (phase_ == Phase::none || !context.members.contains(outcome.member)) return;
  if (table::is_up(context.members.row(outcome.member).verdict)) return;
  const auto found = answers_.find(context.members.name(outcome.member));
  if (found == answers_.end() || found->second.result != Said::silent || context.members.is_self(outcome.member))
    return;
  answers_.erase(found);
  if (--silent_ == 0 && phase_ != Phase::asking_self) on_all_answers(context);
}

void KeyRounds::on_time(Context& context) {
  if (context.now.steady < deadline_) return;
  if (phase_ == Phase::asking_self) {
    answers_.find(context.config.name)->second = {
        command_.id, context.config.name, Said::failed, "its keyring was not saved in time", {}};
    return finish(context);
  }
  if (attempt_ < kAttempts) return tell(context);
  on_all_answers(context);
}

// No further answers will come.
void KeyRounds::on_all_answers(Context& context) {
  for (auto& [name, answer] : answers_) {
    if (answer.result != Said::silent || !told_) continue;
    if (const auto why = silence_of(context, name); !why.empty()) answer.message = why;
  }
  if (phase_ == Phase::checking) {
    // A member that restarts and has installed the key comes back with it.
    if (command_.action == KeyAction::use && installed_ == command_.key) {
      std::erase_if(answers_, [&](const auto& entry) {
        return entry.second.message == kRestarts && holders_.contains(entry.first);
      });
    }
    if (auto error = unsafe_key_change(command_.action, command_.key, answers_))
      return end(context, 0, std::move(error));
    return begin(context, Phase::asking, command_.action);
  }
  const bool own_last = command_.action == KeyAction::use || command_.action == KeyAction::remove;
  if (own_last && answers_.find(context.config.name)->second.result == Said::silent) return ask_self(context);
  finish(context);
}

void KeyRounds::finish(Context& context) {
  if (command_.action == KeyAction::install) {
    if (installed_ != command_.key) holders_.clear();
    installed_ = command_.key;
    for (const auto& [name, answer] : answers_) {
      if (answer.result == Said::done) holders_.insert(name);
    }
  }
  const auto failed = names_of(answers_, [](const auto& a) { return a.result == Said::failed; });
  const auto silent = with_reasons(answers_, [](const auto& a) { return a.result == Said::silent; });
  std::optional<Error> error;
  const std::string of_all = " of " + std::to_string(answers_.size()) + " members ";
  if (!failed.empty()) {
    error = Error{Errc::refused, std::to_string(failed.size()) + of_all + "failed: " + base::listed(failed),
                  "mend what they say, then give the same command again"};
  } else if (!silent.empty()) {
    error =
        Error{Errc::timed_out, std::to_string(silent.size()) + of_all + "did not answer: " + base::listed(silent),
              "see whether they are reachable, then give the same command again"};
  }
  const auto done = static_cast<std::uint32_t>(answers_.size() - failed.size() - silent.size());
  for (auto& [name, answer] : answers_) context.out.notify({context.now, std::move(answer)});
  end(context, done, std::move(error));
}

void KeyRounds::end(Context& context, std::uint32_t value, std::optional<Error> error) {
  const CommandId id = command_.id;
  phase_ = Phase::none;
  deadline_ = kNever;
  command_ = {};
  answers_.clear();
  sent_.clear();
  silent_ = 0;
  context.out.notify({context.now, CommandDone{id, value, std::move(error)}});
}

}  // namespace hearsay::serf
