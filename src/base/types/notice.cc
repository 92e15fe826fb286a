// Describes a notice in one line of text, for logs, scenarios and `hearsay monitor`.
#include "hearsay/notice.h"

#include "base/duration_text.h"
#include "base/listed.h"

namespace hearsay {

namespace {

std::string listed(const std::vector<std::string>& names) {
  std::string line;
  for (const auto& name : names) line += (line.empty() ? "" : ",") + name;
  return line;
}

// ", says n2" or ", say n2, n5 and n9".
std::string witnesses_of(const Evidence& evidence) {
  std::vector<std::string> names = evidence.confirmers;
  if (!evidence.accuser.empty()) names.insert(names.begin(), evidence.accuser);
  if (names.empty()) return {};
  return (names.size() == 1 ? ", says " : ", say ") + base::in_words(names);
}

void describe_evidence(const Evidence& evidence, std::string& line) {
  line += std::string("by ") + name_of(evidence.source);
  if (!evidence.accuser.empty()) line += " accuser=" + evidence.accuser;
  if (!evidence.confirmers.empty()) line += " confirmed=" + listed(evidence.confirmers);
  if (evidence.direct_probes > 0) {
    line += " probes=" + std::to_string(evidence.direct_probes) + "+" + std::to_string(evidence.indirect_probes);
    if (!evidence.helpers.empty()) line += " helpers=" + listed(evidence.helpers);
    line += " nacks=" + std::to_string(evidence.nacks);
    if (evidence.stream_probe_failed) line += " stream=failed";
    line += " health=" + std::to_string(evidence.local_health);
  }
  if (evidence.silent_for > Duration::zero())
    line += " silent=" + base::decimal_seconds(evidence.silent_for, 3) + "s";
  if (evidence.heard_from.valid()) line += " from=" + to_string(evidence.heard_from);
}

struct Describer {
  std::string operator()(const MemberChange& change) const {
    std::string line = std::string(name_of(change.what)) + " " + change.member.name + " " +
                       to_string(change.member.address) + " inc=" + std::to_string(change.member.incarnation.value);
    line += ' ';
    describe_evidence(change.evidence, line);
    return line;
  }
  std::string operator()(const NameConflict& conflict) const {
    return "name conflict " + conflict.name + " known=" + to_string(conflict.known) +
           " claimed=" + to_string(conflict.claimed) + (conflict.own ? " own" : "") +
           (conflict.join_refused ? " join refused" : "");
  }
  std::string operator()(const LinkChange& change) const {
    if (change.what == LinkChange::What::broken) return "link " + describe(change.link);
    const std::string ends = "link " + change.link.self + " -> " + change.link.member;
    return change.what == LinkChange::What::restored ? ends + " carries UDP again"
                                                     : ends + " is not known any more";
  }
  std::string operator()(const Explanation& explanation) const {
    const std::string head = "why " + explanation.member + ": ";
    if (explanation.heartbeat && !explanation.testimony) return head + describe(*explanation.heartbeat);
    if (!explanation.testimony) return head + "nobody else to ask";
    const Testimony& said = *explanation.testimony;
    if (!said.missing.empty()) return head + "evidence of " + said.witness + " not available: " + said.missing;
    std::string line = head + said.witness + " says " + name_of(said.what) +
                       " inc=" + std::to_string(said.incarnation.value) +
                       " age=" + base::decimal_seconds(said.age, 3) + "s ";
    describe_evidence(said.evidence, line);
    return line;
  }
  std::string operator()(const CommandDone& done) const {
    const std::string head = "command " + std::to_string(done.id.value) + " ";
    if (!done.error) return head + "done value=" + std::to_string(done.value);
    return head + "failed " + name_of(done.error->code) + ": " + done.error->cause;
  }
  std::string operator()(const ServiceReport& told) const { return told.line(); }
  std::string operator()(const PartOfAnswer& part) const {
    return "command " + std::to_string(part.id.value) + " has a part of its answer";
  }
  std::string operator()(const CatchUp& catch_up) const { return describe(catch_up); }
  std::string operator()(const Warning& warning) const { return "warning " + warning.text; }
  std::string operator()(const Defunct& defunct) const { return "defunct " + defunct.why; }
  std::string operator()(const KeyAnswer& answer) const {
    std::string line = "key answer of " + answer.member + ": " + name_of(answer.result);
    if (!answer.keys.empty()) line += " keys=" + std::to_string(answer.keys.size());
    if (!answer.message.empty()) line += " (" + answer.message + ")";
    return line;
  }
  std::string operator()(const KeysChanged& changed) const {
    return std::string("keys changed: ") + name_of(changed.action) + " asked by " + changed.asked_by +
           " held=" + std::to_string(changed.held);
  }
};

}  // namespace

std::string describe(const Link& link) {
  const std::string there = link.self + " -> " + link.member + " does not carry UDP";
  const std::string back = link.member + " -> " + link.self;
  if (link.fault == Link::Fault::outgoing) {
    return there + " (our probes go unanswered, " + link.member + "'s packets arrive)";
  }
  return back + " or both directions do not carry UDP (our probes go unanswered, nothing arrives from " +
         to_string(link.address) + ", it answers " +
         (link.answer == OwnProbe::Answer::stream ? "over TCP" : "through others") + ")";
}

std::string describe(const Evidence& evidence) {
  std::string line;
  describe_evidence(evidence, line);
  return line;
}

std::string explain(const Evidence& evidence, const Address& there) {
  const std::string port = there.port == 0 ? "" : " to port " + std::to_string(there.port);
  switch (evidence.source) {
    case Evidence::Source::refused:
      return "its machine refuses connections" + port + ": the process is gone" + witnesses_of(evidence);
    case Evidence::Source::unreachable:
      return "nothing comes back from its machine: it is down or cut off" + witnesses_of(evidence);
    case Evidence::Source::stands_still:
      return "its process hangs or is paused: its machine accepts connections" + port + ", but it does not answer" +
             witnesses_of(evidence);
    case Evidence::Source::restarts:
      return "it said that it restarts" + witnesses_of(evidence);
    case Evidence::Source::missed:
      return "it was a member before this agent restarted, and nothing has been heard of it since";
    default:
      return {};
  }
}

std::string describe(const Notice& notice) { return std::visit(Describer{}, notice.body); }

const char* name_of(CatchUp::What what) { return what == CatchUp::What::states ? "states" : "heartbeats"; }

const char* name_of(CatchUp::Stage stage) {
  switch (stage) {
    case CatchUp::Stage::running:
      return "running";
    case CatchUp::Stage::ended:
      return "ended";
    case CatchUp::Stage::given_up:
      return "given_up";
  }
  return "?";
}

std::string describe(const CatchUp& catch_up) {
  const auto megabytes = [](std::uint64_t bytes) {
    const std::uint64_t tenths = (bytes + 50'000) / 100'000;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
  };
  std::string line = catch_up.stage == CatchUp::Stage::running ? "catching up: "
                     : catch_up.stage == CatchUp::Stage::ended ? "caught up: "
                                                               : "catching up was given up: ";
  line += std::to_string(catch_up.members) + " of " + std::to_string(catch_up.members_total) + " members' " +
          name_of(catch_up.what);
  if (catch_up.bytes_total > 0)
    line += ", " + megabytes(catch_up.bytes) + " of " + megabytes(catch_up.bytes_total) + " MB";
  if (catch_up.stage != CatchUp::Stage::running)
    return line + ", in " + base::decimal_seconds(catch_up.took, 3) + "s";
  return line + ", from " + to_string(catch_up.peer);
}

}  // namespace hearsay
