// The check that comes before every change of keys that could lock a member out, and the decisions that follow from
// it (docs/decisions/0055).
//
// The check is Serf's list query with a hash of the members that the asker knows. A hearsay node adds its
// wire::KeyStanding to the answer. Serf agents and older hearsay nodes only list their keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/node.h"
#include "membership/component/context.h"
#include "wire/serf_query.h"

namespace hearsay::serf {

// What is known about a member that has not answered.
enum class KeySilence : std::uint8_t {
  lasting,      // there is a reason, and waiting will probably not help
  brief,        // it restarts, has just joined, or will soon be forgotten
  unexplained,  // the message gives no reason
};
// KeyAnswer::message is only for people. Decisions use `silence`, which counts while the result is `silent`.
struct PolledAnswer : KeyAnswer {
  KeySilence silence = KeySilence::lasting;
  bool is_silent(KeySilence kind) const { return result == Result::silent && silence == kind; }
};
PolledAnswer silent_answer(std::string_view member, KeySilence silence = KeySilence::unexplained,
                           std::string_view message = "no answer came");

// Both by the name of the member.
using KeyAnswers = std::map<std::string, PolledAnswer, std::less<>>;
using KeyStandings = std::map<std::string, wire::KeyStanding, std::less<>>;

// Whether the answer to a list query says which keys the member has.
inline bool tells_keys(const KeyAnswer& answer) {
  return answer.result == KeyAnswer::Result::done && !answer.keys.empty();
}

// The names of the members whose answers suit, each with its message: "n3 (it restarts)".
template <class Suits>
std::vector<std::string> with_reasons(const KeyAnswers& answers, Suits suits) {
  std::vector<std::string> names;
  for (const auto& [name, answer] : answers) {
    if (!suits(answer)) continue;
    const bool known = !answer.message.empty() && !answer.is_silent(KeySilence::unexplained);
    names.push_back(name + (known ? " (" + answer.message + ")" : ""));
  }
  return names;
}

// A hash of the names of all known members: those in the table that have not left, and those that are `missed`
// since this node's restart.
Bytes hash_of_known(const table::MemberTable& members, std::span<const FormerMember> missed);
// Writes their names into the standing. Those that the asker is least likely to know come first in each list.
void list_known(const table::MemberTable& members, std::span<const FormerMember> missed,
                wire::KeyStanding& standing);

// What is known about a member that was asked and has not answered.
PolledAnswer explain_silence(const component::Context& context, std::string_view name);

// Adds a silent answer, with the reason, for each member that is known here or to another member and was not asked.
void add_absent(const component::Context& context, std::span<const FormerMember> missed,
                const KeyStandings& standings, KeyAnswers& answers);
// In a large cluster not all names fit into an answer. A member that knows further ones stands for them in the
// result, as a silent one. Use it to judge a step, but not to choose who is asked: that member has answered.
KeyAnswers with_doubts(const table::MemberTable& members, const KeyStandings& standings, KeyAnswers answers);

// Two members must not change keys at the same time. The one that has come further keeps its turn, and among equals
// the one with the lower name.
struct KeyRival {
  std::string name;
  bool has_priority = false;  // this node gives up; otherwise it waits until the rival has given up
};
std::optional<KeyRival> find_rival(std::string_view self, wire::KeyTurn own, const KeyStandings& standings);

struct KeyStep {
  KeyAction action = KeyAction::list;
  Bytes key;
};
// The next step towards a cluster that has only this key, judged by the members that have told their keys. None: it
// is their only key.
std::optional<KeyStep> next_rotation_step(ByteView key, const KeyAnswers& answers);

// Whether the step would cut off a member that has told its keys: it lacks the key that is to be used, or encrypts
// with the one that is to be removed.
bool is_cut_off_by(const KeyStep& step, const KeyAnswer& answer);
// Returns why this step could lock a member out, or nothing if it could not.
std::optional<Error> unsafe_key_change(const KeyStep& step, const KeyAnswers& answers);

}  // namespace hearsay::serf
