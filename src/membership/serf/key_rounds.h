// Runs the key commands of this node, one at a time: ManageKeys and RotateKeys.
//
//   list, install:  ask ----> end
//   use, remove:    check ----> change ----> end
//   rotation:       check ----> change ----> check ----> ... ----> end, when a check finds nothing left to do
//
// Members can talk as long as each has the keys that the others encrypt with. Three rules keep it so
// (docs/decisions/0055):
// 1. A change needs the keys of every known member (serf/key_check). A forced one names the others before it
//    begins.
// 2. From its first check to its end, a command shows in this node's answers to other checks. So of two commands
//    that overlap, at least one sees the other, and they take turns.
// 3. This node saves a change before it asks the others. If it then crashes while its query is still on the way,
//    later checks find the change here.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/rng.h"
#include "hearsay/command.h"
#include "hearsay/keys.h"
#include "membership/serf/key_check.h"
#include "membership/serf/key_poll.h"
#include "membership/serf/keys.h"
#include "services/queries/queries.h"

namespace hearsay::serf {

// How long a command waits for members that restart or join, and for a rival that is to give up.
inline constexpr Duration kKeyPatience = std::chrono::seconds(60);

class KeyRounds {
 public:
  KeyRounds(base::Rng rng, services::Queries& queries, Keys& keys) : keys_(&keys), poll_(rng, queries, keys) {}

  void on_command(component::Context& context, const ManageKeys& command) { start(context, command, false); }
  void on_command(component::Context& context, CommandId id, const RotateKeys& command) {
    start(context, {id, KeyAction::install, command.key, command.force}, true);
  }
  // Ends this rotation where it is. Returns false if it is not running.
  bool on_withdraw(component::Context& context, CommandId id);

  void on_message(component::Context& context, const component::Origin& origin,
                  const wire::QueryResponse& response);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // Call this after anything that may have answered a change of our own keyring.
  void on_own_keys(component::Context& context);
  void on_time(component::Context& context);
  Time next_deadline() const { return run_ ? first_of(poll_.next_deadline(), run_->check_again) : kNever; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(poll_, run_);
  }

 private:
  struct Run {
    ManageKeys command;
    bool rotates = false;
    Time waits_until{};
    Time check_again = kNever;
    unsigned changes = 0;
    KeyAnswers checked{};              // the check that allowed the latest change
    std::set<std::string> unsaved{};   // members that lose changes when they restart
    std::set<std::string> known{};     // at any time since the command began
    std::set<std::string> named{};     // in a MembersLeftOut
    std::set<std::string> finished{};  // members that have done the latest change, if that was a removal
    template <class Archive>
    void fields(Archive& archive) {
      archive(command.action, command.key, rotates, waits_until, check_again, changes);
    }
  };

  std::optional<Error> validate_command(const component::Context& context, const ManageKeys& command,
                                        bool rotates) const;
  void start(component::Context& context, const ManageKeys& command, bool rotates);
  void note_known(const component::Context& context, MemberId member);
  // Handles the end of polls, until one has to be waited for.
  void advance(component::Context& context);
  void check(component::Context& context);
  // Plans another check. Returns false if the command has waited long enough.
  bool wait(const component::Context& context);
  void on_checked(component::Context& context, KeyAnswers answers, const KeyStandings& standings);
  bool is_worth_waiting(const KeyAnswers& judged) const;
  void end_rotation(component::Context& context, const KeyAnswers& judged);
  void begin_change(component::Context& context, const KeyStep& step);
  void name_left_out(component::Context& context, const KeyStep& step, const KeyAnswers& judged);
  void on_asked(component::Context& context, const KeyStep& step, KeyAnswers answers);
  void end(component::Context& context, std::uint32_t value, std::optional<Error> error, std::any answer = {});

  Keys* keys_;
  KeyPoll poll_;
  std::optional<Run> run_;
};

}  // namespace hearsay::serf
