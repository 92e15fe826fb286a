#include "membership/serf/key_check.h"

#include <algorithm>

#include "base/base64.h"
#include "base/hash.h"
#include "base/listed.h"
#include "membership/component/ephemeral.h"

namespace hearsay::serf {

using component::Context;
using table::MemberTable;

namespace {

constexpr std::string_view kSoonForgotten = "it is ephemeral, and will soon be forgotten";
// More names do not fit into an answer.
constexpr std::size_t kKnownListedMax = wire::kKeysListedMax;

bool has_left(const MemberTable& members, MemberId id) {
  return id.valid() && table::status_of(members.row(id)) == Status::left;
}

}  // namespace

Bytes hash_of_known(const MemberTable& members, std::span<const FormerMember> missed) {
  std::uint64_t sum = 0;
  const auto add = [&sum](std::string_view name) {
    base::Hasher hasher;
    hasher.add(name);
    sum += hasher.value();
  };
  for (const MemberId id : members.order()) {
    if (!has_left(members, id)) add(members.name(id));
  }
  for (const FormerMember& former : missed) add(former.name);
  Bytes hash;
  base::ByteWriter(hash).u64(sum);
  return hash;
}

void list_known(const MemberTable& members, std::span<const FormerMember> missed, wire::KeyStanding& standing) {
  std::vector<MemberId> known(members.order().begin(), members.order().end());
  std::erase_if(known, [&](MemberId id) { return has_left(members, id); });
  std::ranges::stable_sort(known, std::greater(), [&](MemberId id) { return members.row(id).status_since; });
  const auto add = [](std::vector<std::string>& names, std::string_view name) {
    if (names.size() < kKnownListedMax) names.emplace_back(name);
  };
  for (const FormerMember& former : missed) add(standing.down, former.name);
  for (const MemberId id : known)
    add(table::is_up(members.row(id).verdict) ? standing.up : standing.down, members.name(id));
  standing.known = static_cast<std::uint32_t>(known.size() + missed.size());
}

PolledAnswer silent_answer(std::string_view member, KeySilence silence, std::string_view message) {
  return {{{}, std::string(member), KeyAnswer::Result::silent, std::string(message), {}}, silence};
}

PolledAnswer explain_silence(const Context& context, std::string_view name) {
  const MemberId id = context.members.find(name);
  if (!id.valid()) return silent_answer(name);
  if (context.members.is_unreachable(id)) {
    if (component::is_ephemeral(context.members, id)) return silent_answer(name, KeySilence::brief, kSoonForgotten);
    return silent_answer(name, KeySilence::lasting,
                         "its zone " + context.members.zones().of(id)->name + " is cut off");
  }
  if (const auto excuse = context.members.describe(id).excuse) {
    return excuse->restarts ? silent_answer(name, KeySilence::brief, "it restarts")
                            : silent_answer(name, KeySilence::lasting, "its process is paused");
  }
  if (context.config.family == Family::heartbeat)
    return silent_answer(name, KeySilence::lasting,
                         "no answer came; in the heartbeat protocol, hearsay 0.3 and older never answer");
  return silent_answer(name);
}

void add_absent(const Context& context, std::span<const FormerMember> missed, const KeyStandings& standings,
                KeyAnswers& answers) {
  const MemberTable& members = context.members;
  const auto add = [&answers](std::string_view name, KeySilence silence, std::string_view why) {
    if (!answers.contains(name)) answers.emplace(name, silent_answer(name, silence, why));
  };
  for (const MemberId id : members.order()) {
    if (has_left(members, id)) continue;
    if (table::is_up(members.row(id).verdict)) {
      add(members.name(id), KeySilence::brief, "it has just joined");
    } else if (component::is_ephemeral(members, id)) {
      add(members.name(id), KeySilence::brief, kSoonForgotten);
    } else {
      add(members.name(id), KeySilence::lasting, "it has failed");
    }
  }
  for (const FormerMember& former : missed)
    add(former.name, KeySilence::brief, "it is not back since this node restarted");
  for (const auto& [witness, standing] : standings) {
    for (const std::string& name : standing.up)
      add(name, KeySilence::brief, "it is up, but known only to " + witness);
    for (const std::string& name : standing.down) {
      if (!has_left(members, members.find(name)))
        add(name, KeySilence::lasting, "it is down, and known only to " + witness);
    }
  }
}

KeyAnswers with_doubts(const MemberTable& members, const KeyStandings& standings, KeyAnswers answers) {
  const std::size_t known = answers.size() + members.count(Status::left);
  for (const auto& [witness, standing] : standings) {
    if (standing.known > known)
      answers[witness] = silent_answer(witness, KeySilence::brief, "it knows more members than this node");
  }
  return answers;
}

std::optional<KeyRival> find_rival(std::string_view self, wire::KeyTurn own, const KeyStandings& standings) {
  std::optional<KeyRival> rival;
  for (const auto& [name, standing] : standings) {
    if (name == self || standing.turn == wire::KeyTurn::none) continue;
    rival = {name, standing.turn > own || (standing.turn == own && name < self)};
    if (rival->has_priority) break;
  }
  return rival;
}

bool is_cut_off_by(const KeyStep& step, const KeyAnswer& answer) {
  if (!tells_keys(answer)) return false;
  const std::string text = base::to_base64(step.key);
  if (step.action == KeyAction::use) return !std::ranges::contains(answer.keys, text);
  return step.action == KeyAction::remove && answer.keys.front() == text;
}

std::optional<KeyStep> next_rotation_step(ByteView key, const KeyAnswers& answers) {
  const std::string text = base::to_base64(key);
  bool all_use_it = true;
  std::optional<Bytes> other;
  for (const auto& [name, answer] : answers) {
    if (!tells_keys(answer)) continue;
    if (!std::ranges::contains(answer.keys, text)) return KeyStep{KeyAction::install, to_bytes(key)};
    all_use_it = all_use_it && answer.keys.front() == text;
    for (const std::string& held : answer.keys) {
      if (!other && held != text) other = base::from_base64(held);
    }
  }
  if (!all_use_it) return KeyStep{KeyAction::use, to_bytes(key)};
  if (other) return KeyStep{KeyAction::remove, *std::move(other)};
  return std::nullopt;
}

std::optional<Error> unsafe_key_change(const KeyStep& step, const KeyAnswers& answers) {
  const auto is_unknown = [](const KeyAnswer& answer) { return !tells_keys(answer); };
  const auto unknown = std::ranges::find_if(answers, [&](const auto& entry) { return is_unknown(entry.second); });
  if (unknown != answers.end()) {
    const std::string& name = unknown->first;
    return Error{Errc::wrong_state,
                 "members could be locked out, because they did not say which keys they have: " +
                     base::listed(with_reasons(answers, is_unknown)),
                 "wait until they answer (`hearsay why " + name +
                     "`), remove those that will not return (`hearsay force-leave --prune " + name +
                     "` on a member that lists it), or force it and give them the keys by hand"};
  }
  const auto cut_off = with_reasons(answers, [&](const KeyAnswer& answer) { return is_cut_off_by(step, answer); });
  if (cut_off.empty()) return std::nullopt;
  if (step.action == KeyAction::use) {
    return Error{Errc::wrong_state,
                 "the key is not held by all, and these could not read the others: " + base::listed(cut_off),
                 "install it everywhere first, or force it"};
  }
  return Error{Errc::wrong_state, "the key still encrypts what these send: " + base::listed(cut_off),
               "let all use another key first, or force it"};
}

}  // namespace hearsay::serf
