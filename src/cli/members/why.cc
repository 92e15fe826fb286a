// `hearsay why NAME`: prints an agent's view of a member in one sentence, then the history: each verdict with its
// evidence, oldest first.
#include <CLI/CLI.hpp>

#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/leader/notes.h"
#include "cli/options.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

struct WhyOptions : ClientOptions {
  std::string member;
};

void declare_why(CLI::App& app, WhyOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.member, "the member to explain")->required()->type_name("");
}

std::string seconds_text(std::int64_t ms) { return base::decimal_seconds(std::chrono::milliseconds(ms), 1) + " s"; }

// Shorter times are left out, because "0.0 s" says nothing.
constexpr std::int64_t kMomentMs = 100;

// The result of the indirect probes: "3 helpers asked (n3, n4, n5), 2 of them got no answer either".
std::string helpers_text(const api::FailedProbes& evidence) {
  const auto helpers = evidence.indirect_probes;
  if (helpers == 0) return "there was nobody else to ask";
  const std::string names = printable(listed(evidence.helpers));
  const auto nacks = evidence.nacks;
  const std::string asked =
      counted(helpers, "helper", "helpers") + " asked" + (names.empty() ? "" : " (" + names + ")");
  if (nacks == 0) return asked + ", who said nothing";
  return asked + ", " + (nacks >= helpers ? "who" : std::to_string(nacks) + " of them") + " got no answer either";
}

// How this agent learned of it.
std::string source_text(const api::Evidence& evidence) {
  if (const auto options = evidence.words; !options.empty()) return printable(options);
  const std::string source(evidence.source);
  const std::string accuser = printable(evidence.accuser);
  const std::string from = printable(evidence.heard_from);
  if (source == "own_probe") return "our own probe got no answer";
  if (source == "own_timer") {
    return accuser.empty() ? "our timer ran out" : "our suspicion timer ran out; first accused by " + accuser;
  }
  if (source == "silence") return "its heartbeat stopped" + (accuser.empty() ? "" : " for " + accuser);
  if (source == "moved") return "another node answers there now, or it answers elsewhere: its former life is over";
  if (source == "command") return "we were told to";
  if (source == "self") return "by ourselves";
  if (source == "first_hand") return "the member itself told us";
  const std::string how = source == "push_pull" ? "in a table exchange" : "by gossip";
  return how + (from.empty() ? "" : " from " + from) + (accuser.empty() ? "" : ", accused by " + accuser);
}

// Explains a change in one sentence.
std::string explain(const api::Notice& change) {
  const auto evidence = change.evidence.value_or(api::Evidence{});
  if (change.kind == "restarted") return "it is back: its process ended and was started again";
  std::string text = source_text(evidence);
  const bool told = !evidence.words.empty();
  if (const auto confirmers = printable(listed(evidence.confirmers)); !confirmers.empty() && !told) {
    text += "; confirmed by " + confirmers;
  }
  if (const auto direct = evidence.probes ? evidence.probes->direct_probes : 0; direct > 0) {
    text +=
        "; " + (direct == 1 ? "" : std::to_string(direct) + " probes in a row, ") + helpers_text(*evidence.probes);
    if (evidence.probes->stream_probe_failed) text += "; TCP failed too";
    const auto health = evidence.local_health;
    text +=
        health == 0 ? "; we were healthy" : "; our own health was " + std::to_string(health) + " (0 is healthy)";
  }
  if (const auto silent = evidence.silent_for_ms.value_or(0); silent >= kMomentMs) {
    text += "; silent for " + seconds_text(silent);
  }
  return text;
}

// Prints the same line as `hearsay monitor` and the log, and an explanation below it.
void print_change(Terminal& terminal, const api::Notice& change) {
  const std::string when = printable(change.at);
  terminal.out(when + "  " + terminal.paint(style_of(change.status), printable(change.line)) + "\n" +
               std::string(when.size() + 2, ' ') + terminal.paint(Style::dim, explain(change)) + "\n");
}

void print_testimony(Terminal& terminal, const api::Testimony& said) {
  const std::string witness = printable(said.witness);
  if (!said.verdict) {
    terminal.out("\nEvidence of " + witness + ", the first accuser, is not available: " + printable(said.missing) +
                 "\n");
    return;
  }
  const auto age = said.verdict->age_ms;
  terminal.out("\nAsked for its evidence, " + witness + " says:\n  " + printable(said.verdict->what) + " " +
               (age < kMomentMs ? "just now" : seconds_text(age) + " ago") + ", incarnation " +
               std::to_string(said.verdict->incarnation) + ", " + printable(said.verdict->line) + "\n");
  if (const auto options = said.verdict->evidence.words; !options.empty())
    terminal.out("  " + printable(options) + "\n");
}

std::string probe_text(const api::Probe& probe) {
  const std::string& answer = probe.answer;
  const auto us = probe.took_us;
  const std::string took = us < 100'000 ? std::to_string(us / 1000) + "." + std::to_string(us % 1000 / 100) + " ms"
                                        : seconds_text(us / 1000);
  if (answer == "direct") return "answered in " + took;
  const std::string through = printable(probe.through);
  std::string text = answer == "none" ? "no answer within " + took : "no direct answer";
  if (answer == "relayed") text += ", but one through " + (through.empty() ? "a helper" : through) + " in " + took;
  if (answer == "stream") text += ", but one over TCP";
  const auto helpers = probe.helpers;
  if (answer != "relayed" && helpers > 0) {
    const auto nacks = probe.nacks;
    text += ", and none through " + counted(helpers, "helper", "helpers") + " (" +
            (nacks == 0 ? "none reported back" : std::to_string(nacks) + " reported back") + ")";
  }
  return text;
}

constexpr std::size_t kLeaderNotesShown = 5;

// The last notes of each leader's history in which the member appears. Empty: there are none.
std::string leader_notes_text(const ApiClient& client, const std::string& member) {
  auto notes = read_leader_history(client, "");
  if (!notes) return "";
  std::erase_if(*notes, [&](const LeaderNote& note) { return !mentions(note, member); });
  std::string text;
  for (std::size_t i = 0; i < notes->size(); ++i) {
    const LeaderNote& note = (*notes)[i];
    if (i + kLeaderNotesShown >= notes->size() || (*notes)[i + kLeaderNotesShown].name != note.name)
      text += "  " + printable(note.name) + ", " + line_of(note) + "\n";
  }
  return text.empty() ? "" : "\nIn the history of leaders:\n" + text;
}

int run_why(const ApiClient& client, const WhyOptions& options, Terminal& terminal) {
  const std::string notes = options.json ? "" : leader_notes_text(client, options.member);
  // The agent may ask the accuser, which takes a probe interval: by default 5 s on a WAN.
  const auto answer = client.call(api::kExplainMember, {options.member}, std::chrono::seconds(60));
  if (!answer || options.json) return error_or_json(terminal, "why", answer);
  const std::string name = printable(options.member);
  const auto& member = answer->member;
  if (const auto cut_off = answer->cut_off.value_or(""); !cut_off.empty()) {
    terminal.out(terminal.paint(Style::bad, "Careful: " + printable(cut_off) + ".") +
                 "\nThen what it says of others is old or wrong: ask an agent on another machine, too.\n\n");
  }
  if (const auto cause = answer->cause; !cause.empty())
    terminal.out(terminal.paint(Style::bold, printable(cause) + ".") + "\n\n");
  if (member) {
    const std::string status = printable(member->status);
    terminal.out(terminal.paint(Style::bold, name) + " at " + printable(member->addr) + " is " +
                 terminal.paint(style_of(status), status) + " since " +
                 printable(member->status_since.value_or("")) + ", incarnation " +
                 std::to_string(member->incarnation) + "\n");
    const auto contact = member->last_contact.value_or("");
    if (member->self) {
      terminal.out("It is this agent itself.\n");
    } else {
      terminal.out(contact.empty() ? "It has never answered this agent directly.\n"
                                   : "It last answered this agent directly at " + printable(contact) + ".\n");
    }
    if (const auto& excuse = member->excuse; excuse) {
      terminal.out(std::string(excuse->reason == "restarts" ? "It restarts" : "Its process hangs or is paused") +
                   ": nobody calls it failed before " + printable(excuse->until.value_or("")) + ".\n");
    }
    if (const auto successor = answer->address_taken_by.value_or(""); !successor.empty())
      terminal.out("At its address is " + printable(successor) + " now.\n");
  } else {
    terminal.out(terminal.paint(Style::bold, name) + " is forgotten\n");
  }
  if (answer->link) {
    terminal.out(terminal.paint(Style::warn, "The link: " + printable(answer->link->line)) + "\n");
  }
  terminal.out("\n");
  const auto& changes = answer->changes;
  if (changes.empty()) terminal.out("Nothing is remembered of how it came to be so.\n");
  for (const auto& change : changes) print_change(terminal, change);
  if (answer->testimony) print_testimony(terminal, *answer->testimony);
  if (const auto& beat = answer->heartbeat; beat) {
    const bool own = beat->suspect_at_ms == 0;
    terminal.out((own ? "\nIts counter: " : "\nThe detector: ") + printable(beat->line) + "\n");
  }
  const auto& probes = answer->probes;
  if (!probes.empty()) terminal.out("\nThis agent's last probes of it:\n");
  for (const auto& probe : probes)
    terminal.out("  " + printable(probe.at.value_or("")) + "  " + probe_text(probe) + "\n");
  terminal.out(notes);
  return kDone;
}

}  // namespace

Command why_command() {
  return {"why", "Explain why an agent believes what it believes of a member", &declare_why, &run_why};
}

}  // namespace hearsay::cli
