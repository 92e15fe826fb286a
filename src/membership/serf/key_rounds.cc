#include "membership/serf/key_rounds.h"

#include <algorithm>

#include "base/listed.h"
#include "membership/component/ephemeral.h"
#include "services/service.h"

namespace hearsay::serf {

using component::Context;
using component::Origin;
using Said = KeyAnswer::Result;
using wire::KeyTurn;

namespace {

constexpr Duration kCheckPause = std::chrono::seconds(1);
// Enough to remove a full keyring, and to repeat steps for members that join meanwhile.
constexpr unsigned kRotationChangesMax = 2 * wire::Keyring::kKeysMax;
constexpr const char* kUnsaved = "it does not save its keys, and would restart with the old ones";

Error left_cluster() { return {Errc::wrong_state, "this node has left its cluster", "join again first"}; }

// Such a member needs no keys any more, so nobody is told to give it any.
bool is_gone_for_good(const Context& context, MemberId member) {
  return table::status_of(context.members.row(member)) == Status::left &&
         component::is_ephemeral(context.members, member);
}

std::size_t count_of(const KeyAnswers& answers, Said result) {
  return static_cast<std::size_t>(
      std::ranges::count(answers, result, [](const auto& entry) { return entry.second.result; }));
}

std::optional<Error> error_in(const KeyAnswers& answers) {
  const std::string of_all = " of " + std::to_string(answers.size()) + " members ";
  std::vector<std::string_view> failed;
  for (const auto& [name, answer] : answers) {
    if (answer.result == Said::failed) failed.push_back(name);
  }
  if (!failed.empty()) {
    return Error{Errc::refused, std::to_string(failed.size()) + of_all + "failed: " + base::listed(failed),
                 "mend what they say, then give the same command again"};
  }
  const auto silent = with_reasons(answers, [](const KeyAnswer& answer) { return answer.result == Said::silent; });
  if (silent.empty()) return std::nullopt;
  return Error{Errc::timed_out, std::to_string(silent.size()) + of_all + "did not answer: " + base::listed(silent),
               "see whether they are reachable, then give the same command again"};
}

}  // namespace

std::optional<Error> KeyRounds::validate_command(const Context& context, const ManageKeys& command,
                                                 bool rotates) const {
  if (run_) {
    return Error{Errc::wrong_state,
                 std::string("another key command is running (") +
                     (run_->rotates ? "rotate" : name_of(run_->command.action)) + ")",
                 "wait for its end"};
  }
  if (const std::string why = keys_->why_not(); !why.empty()) {
    return Error{Errc::wrong_state, why,
                 keys_->keyring().empty()
                     ? "start all members with keys (crypto.keys; an agent's are in its keyring_file)"
                     : "switch crypto.verify_outgoing on, everywhere"};
  }
  if (!table::is_up(context.members.self_row().verdict)) return left_cluster();
  if (command.action == KeyAction::list ? !command.key.empty() : !wire::Keyring::valid_key(command.key)) {
    return Error{Errc::invalid_argument,
                 command.action == KeyAction::list
                     ? "a key was given to list"
                     : "the key is " + std::to_string(command.key.size()) + " bytes long, not 16, 24 or 32",
                 "take 32 random bytes (`hearsay keygen` makes them)"};
  }
  if (command.action == KeyAction::list) return std::nullopt;
  // If our own keyring refuses the change, the others are not asked.
  if (auto plan = plan_key_change(keys_->keyring(), command.action, command.key); !plan.refusal.empty())
    return Error{Errc::wrong_state, std::move(plan.refusal), "`hearsay keys list` shows who holds what"};
  if ((rotates || command.action != KeyAction::install) && !command.force && keys_->is_outside()) {
    return Error{Errc::wrong_state, "this node has not reached its cluster yet, and would lock itself out",
                 "wait until it has joined, or force it"};
  }
  return std::nullopt;
}

void KeyRounds::start(Context& context, const ManageKeys& command, bool rotates) {
  if (auto error = validate_command(context, command, rotates)) {
    context.out.notify({context.now, CommandDone{command.id, 0, std::move(error)}});
    return;
  }
  run_ = Run{command, rotates, context.after(kKeyPatience)};
  for (const MemberId id : context.members.order()) note_known(context, id);
  for (const FormerMember& missed : keys_->missed()) run_->known.insert(missed.name);
  if (rotates || command.action == KeyAction::use || command.action == KeyAction::remove) {
    keys_->set_turn(KeyTurn::checking);
    check(context);
  } else {
    poll_.begin(context, {command.action, command.key}, KeyPoll::Self::first);
  }
  advance(context);
}

void KeyRounds::note_known(const Context& context, MemberId member) {
  std::string name(context.members.name(member));
  if (is_gone_for_good(context, member)) {
    run_->known.erase(name);
  } else {
    run_->known.insert(std::move(name));
  }
}

bool KeyRounds::on_withdraw(Context& context, CommandId id) {
  if (!run_ || !run_->rotates || run_->command.id != id) return false;
  end(context, 0, Error{Errc::wrong_state, "it was withdrawn", {}});
  return true;
}

void KeyRounds::on_message(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  poll_.on_message(context, origin, response);
  advance(context);
}

void KeyRounds::on_outcome(Context& context, const component::Outcome& outcome) {
  if (!run_) return;
  if (outcome.accepted() && context.members.contains(outcome.member)) note_known(context, outcome.member);
  poll_.on_outcome(context, outcome);
  advance(context);
}

void KeyRounds::on_own_keys(Context& context) {
  poll_.on_own_keys(context);
  advance(context);
}

void KeyRounds::on_time(Context& context) {
  if (run_ && context.now.steady >= run_->check_again) check(context);
  poll_.on_time(context);
  advance(context);
}

void KeyRounds::advance(Context& context) {
  while (auto ended = poll_.take_ended()) {
    if (ended->step.action == KeyAction::list && run_->command.action != KeyAction::list) {
      on_checked(context, std::move(ended->answers), ended->standings);
    } else {
      on_asked(context, ended->step, std::move(ended->answers));
    }
  }
}

void KeyRounds::check(Context& context) {
  run_->check_again = kNever;
  poll_.begin(context, {KeyAction::list, hash_of_known(context.members, keys_->missed())}, KeyPoll::Self::first);
}

bool KeyRounds::wait(const Context& context) {
  if (context.now.steady >= run_->waits_until) return false;
  run_->check_again = context.after(kCheckPause);
  return true;
}

void KeyRounds::on_checked(Context& context, KeyAnswers answers, const KeyStandings& standings) {
  Run& run = *run_;
  const ManageKeys& command = run.command;
  if (!table::is_up(context.members.self_row().verdict)) return end(context, 0, left_cluster());
  if (answers.at(context.config.name).result != Said::done) return end(context, 0, error_in(answers));
  if (const auto rival = find_rival(context.config.name, keys_->turn(), standings)) {
    if (!rival->has_priority && wait(context)) return;
    return end(context, 0, Error{Errc::wrong_state, rival->name + " is changing the keys", "wait for its end"});
  }

  const auto step = run.rotates ? next_rotation_step(command.key, answers) : KeyStep{command.action, command.key};
  add_absent(context, keys_->missed(), standings, answers);
  for (const auto& [name, answer] : answers) {
    if (!context.members.find(name).valid() && !tells_keys(answer)) run.known.insert(name);
  }
  KeyAnswers judged = with_doubts(context.members, standings, answers);
  // A member that has done the last step may go down afterwards.
  if (!step) std::erase_if(judged, [&](const auto& entry) { return run.finished.contains(entry.first); });
  if (is_worth_waiting(judged) && wait(context)) return;
  if (auto error = unsafe_key_change(step.value_or(KeyStep{}), judged); error && !command.force)
    return end(context, 0, std::move(error));

  run.checked = std::move(answers);
  for (const auto& [name, standing] : standings) {
    if (!standing.saves) run.unsaved.insert(name);
  }
  name_left_out(context, step.value_or(KeyStep{KeyAction::use, command.key}), judged);
  if (!step) return end_rotation(context, judged);
  begin_change(context, *step);
}

bool KeyRounds::is_worth_waiting(const KeyAnswers& judged) const {
  std::size_t unknown = 0;
  std::size_t expected = 0;
  for (const auto& [name, answer] : judged) {
    unknown += tells_keys(answer) ? 0u : 1u;
    expected += answer.is_silent(KeySilence::brief) ? 1u : 0u;
  }
  if (expected == 0) return false;
  // Without force, one member that stays silent makes the command fail anyway. A forced rotation waits in order to
  // leave out as few members as possible.
  return run_->command.force ? run_->rotates : expected == unknown;
}

void KeyRounds::end_rotation(Context& context, const KeyAnswers& judged) {
  RotateKeys::Answer answer;
  for (const auto& [name, reply] : judged) {
    if (!tells_keys(reply)) answer.left_out.push_back({name, reply.message});
  }
  end(context, 0, std::nullopt, std::move(answer));
}

void KeyRounds::begin_change(Context& context, const KeyStep& step) {
  Run& run = *run_;
  if (++run.changes > kRotationChangesMax) {
    return end(context, 0,
               Error{Errc::timed_out, "members keep appearing with other keys",
                     "`hearsay keys list` shows who holds what"});
  }
  if (!run.command.force) run.waits_until = context.after(kKeyPatience);
  keys_->set_turn(KeyTurn::changing);
  // A forced step that cuts members off comes last here, so that they can still read the query and answer it.
  const bool cuts_off =
      std::ranges::any_of(run.checked, [&](const auto& entry) { return is_cut_off_by(step, entry.second); });
  poll_.begin(context, step, cuts_off ? KeyPoll::Self::last : KeyPoll::Self::first, &run.checked);
}

void KeyRounds::name_left_out(Context& context, const KeyStep& step, const KeyAnswers& judged) {
  MembersLeftOut notice;
  const auto add = [&](std::string_view name, std::string reason) {
    if (run_->named.emplace(name).second) notice.members.push_back({std::string(name), std::move(reason)});
  };
  for (const auto& [name, answer] : judged) {
    if (!tells_keys(answer)) add(name, answer.message);
    if (is_cut_off_by(step, answer))
      add(name, step.action == KeyAction::use ? "it lacks the key" : "it encrypts with the key");
  }
  for (const MemberId id : context.members.order()) {
    if (table::status_of(context.members.row(id)) == Status::left && !is_gone_for_good(context, id))
      add(context.members.name(id), "it has left");
  }
  for (const std::string& name : run_->known) {
    if (!run_->checked.contains(name) && !run_->finished.contains(name))
      add(name, "it was forgotten during the change");
  }
  for (const std::string& name : run_->unsaved) add(name, kUnsaved);
  if (notice.members.empty()) return;
  context.out.notify({context.now, Warning{notice.line()}});
  context.out.notify({context.now, ServiceReport(std::move(notice))});
}

void KeyRounds::on_asked(Context& context, const KeyStep& step, KeyAnswers answers) {
  Run& run = *run_;
  // A rotation finds members that have joined meanwhile with its next check.
  if (!run.rotates && !run.checked.empty()) {
    for (const MemberId id : context.members.order()) {
      const std::string name(context.members.name(id));
      if (!run.checked.contains(name) && table::status_of(context.members.row(id)) != Status::left)
        answers.emplace(name, silent_answer(name, KeySilence::lasting, "it joined during the change"));
    }
  }
  auto error = error_in(answers);
  const auto done = static_cast<std::uint32_t>(count_of(answers, Said::done));
  for (const auto& [name, answer] : run.checked) {
    if (!tells_keys(answer)) answers.emplace(name, silent_answer(name, answer.silence, answer.message));
  }
  run.finished.clear();
  std::vector<KeyAnswer> all;
  for (auto& [name, answer] : answers) {
    if (step.action == KeyAction::remove && answer.result == Said::done) {
      run.finished.insert(name);
      if (run.unsaved.contains(name)) answer.message = kUnsaved;
    }
    answer.id = run.command.id;
    all.push_back(static_cast<KeyAnswer&&>(answer));
  }
  if (!run.rotates) {
    for (KeyAnswer& answer : all) context.out.notify({context.now, std::move(answer)});
    return end(context, done, std::move(error));
  }
  services::tell_part<RotateKeys>(context, run.command.id,
                                  {step.action, key_fingerprint(step.key), std::move(all)});
  if (error && error->code == Errc::refused) return end(context, 0, std::move(error));
  check(context);
}

void KeyRounds::end(Context& context, std::uint32_t value, std::optional<Error> error, std::any answer) {
  const CommandId id = run_->command.id;
  run_.reset();
  poll_.cancel();
  keys_->set_turn(KeyTurn::none);
  context.out.notify({context.now, CommandDone{id, value, std::move(error), std::move(answer)}});
}

}  // namespace hearsay::serf
