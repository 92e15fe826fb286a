#include "agent/api/cause.h"

#include <algorithm>
#include <utility>

#include "api/text.h"
#include "base/duration_text.h"
#include "base/listed.h"

namespace hearsay::agent {

namespace {

using What = MemberChange::What;
using Reason = Evidence::Source;

std::string accusers_of(const Evidence& evidence) {
  std::vector<std::string> names = evidence.confirmers;
  if (!evidence.accuser.empty()) names.insert(names.begin(), evidence.accuser);
  return base::in_words(names);
}

bool is_hearsay(Reason source) { return source == Reason::gossip || source == Reason::push_pull; }

// The reason for a change. Follows "it has failed: ".
std::string reason(What what, const Evidence& evidence, const Address& there) {
  if (auto found = explain(evidence, there); !found.empty()) return found;
  const std::string who = accusers_of(evidence);
  switch (evidence.source) {
    case Reason::own_probe:
      return "it did not answer " + (who.empty() ? "this agent" : who) +
             (evidence.nacks > 0 ? ", nor others who were asked to try" : "");
    case Reason::own_timer:
      return (who.empty() ? "" : "it did not answer " + who + ", and ") + "it has not objected in time";
    case Reason::gossip:
    case Reason::push_pull:
      if (who.empty()) return "others say so";
      return what == What::failed ? "that is what " + who + " told" : "it did not answer " + who;
    case Reason::silence:
      return "its heartbeat has stopped" + (who.empty() ? "" : " for " + who);
    case Reason::moved:
      return "another node answers at its place, or it answers elsewhere: its former life is over";
    case Reason::command:
      return "an operator ran `hearsay force-leave`";
    default:
      return "it said so itself";
  }
}

struct MemberHistory {
  std::vector<const Notice*> changes;  // of this member, oldest first

  const Notice* last(What what) const {
    const auto found = std::find_if(changes.rbegin(), changes.rend(),
                                    [&](const Notice* notice) { return change_in(*notice).what == what; });
    return found == changes.rend() ? nullptr : *found;
  }
  static const MemberChange& change_in(const Notice& notice) { return std::get<MemberChange>(notice.body); }
};

bool is_farewell_of(Incarnation run, const MemberChange& change) {
  return change.what == What::excused && change.evidence.source == Reason::restarts &&
         change.member.incarnation == run;
}

// When this run of the member said that it stops; none: it has not.
std::optional<WallTime> farewell_time(const MemberHistory& story, Incarnation run) {
  for (const Notice* notice : story.changes) {
    if (is_farewell_of(run, MemberHistory::change_in(*notice))) return notice->at.wall;
  }
  return std::nullopt;
}

// Follows "it is alive".
std::string recent_incident(const MemberHistory& story, Incarnation present) {
  std::string before;
  std::string text;
  unsigned restarts = 0;
  for (const Notice* notice : story.changes) {
    const MemberChange& change = MemberHistory::change_in(*notice);
    const What what = change.what;
    const std::string at = api::time_text(notice->at.wall);
    if (what == What::refuted) text = ": it was suspected, and objected at " + at;
    if (what == What::joined)
      text = (before.empty() ? ": it joined at " : ": it " + before + ", and came back at ") + at;
    if (what == What::restarted) {
      ++restarts;
      text = ": it restarted at " + at + (restarts == 1 ? "" : ", " + std::to_string(restarts) + " times lately");
    }
    // With heartbeats, the suspicion follows only after many seconds.
    if (is_farewell_of(present, change)) text = ", but it said at " + at + " that it restarts, and is not back yet";
    if (what == What::failed) before = "had failed";
    if (what == What::left) before = "had left";
  }
  return text.empty() ? ", and nobody doubts it" : text;
}

}  // namespace

std::string cut_off_text(const CutOff& cut_off, Now now) {
  return std::to_string(cut_off.lost) + " members have failed since " +
         api::time_text(now.wall - (now.steady - cut_off.since)) + ": perhaps it is this node that is cut off";
}

std::string cause_of(const Member* row, const std::vector<Notice>& history, const Explanation& told, Now now) {
  const std::string& name = told.member;
  if (row == nullptr)
    return name + " is forgotten: it was ephemeral or down for long, or somebody had it forgotten";
  MemberHistory story;
  for (const Notice& notice : history) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change != nullptr && change->member.name == name) story.changes.push_back(&notice);
  }
  const auto because = [&](const char* state, std::initializer_list<What> kinds) {
    const Notice* notice = nullptr;
    for (const What kind : kinds) notice = notice == nullptr ? story.last(kind) : notice;
    std::string text = name + state;
    if (notice == nullptr) return text;
    const MemberChange& change = MemberHistory::change_in(*notice);
    // If we only heard of the change, the first accuser's own evidence says more than the message did.
    const bool asked = is_hearsay(change.evidence.source) && told.testimony && told.testimony->missing.empty();
    const Evidence& evidence = asked ? told.testimony->evidence : change.evidence;
    return text + ": " + reason(change.what, evidence, row->address);
  };
  if (told.unreadable && row->status != Status::left) {
    const auto ago = std::chrono::duration_cast<std::chrono::seconds>(now.steady - told.unreadable->last);
    const std::string& old_key = told.unreadable->old_key;
    return name + " is " + name_of(row->status) + ", but its process runs: what it sends is " +
           (told.unreadable->plaintext ? "not encrypted"
            : old_key.empty()          ? "encrypted with a key that this agent does not have"
                                       : "encrypted with an old key, " + old_key) +
           " (the last of it " + base::duration_text(ago) +
           " ago). Give the side that missed the last change of the keys the keyring file of the other, and "
           "restart it";
  }
  if (row->unreachable_since && row->incarnation.value == 0) {
    return name + " is unreachable: it is only remembered from before a restart, and its zone " + row->zone +
           " has not told of it since";
  }
  if (row->unreachable_since) {
    return name + " is unreachable: its zone " + row->zone + " is cut off since " +
           api::time_text(now.wall - (now.steady - *row->unreachable_since)) + ". It was " + name_of(row->status) +
           " then, and only its own zone can find it failed";
  }
  switch (row->status) {
    case Status::failed:
      if (const auto at = farewell_time(story, row->incarnation))
        return name + " has failed: it stopped in order at " + api::time_text(*at) + ", and has not come back";
      return because(" has failed", {What::failed});
    case Status::left:
      return because(" has left", {What::left, What::leaving});
    case Status::leaving:
      return name + " is about to leave: it said so itself";
    case Status::suspect:
      if (row->excuse) {
        const std::string until = api::time_text(now.wall - (now.steady - row->excuse->until));
        return because((" is silent, and nobody calls it failed before " + until).c_str(), {What::excused});
      }
      return because(" is suspected, and may still refute that", {What::suspected});
    case Status::alive:
      break;
  }
  if (row->is_self) return name + " is this agent itself, and alive";
  if (!told.links.empty()) return name + " is alive, but " + describe(told.links.front());
  return name + " is alive" + (row->zone.empty() ? "" : " in zone " + row->zone) +
         recent_incident(story, row->incarnation);
}

}  // namespace hearsay::agent
