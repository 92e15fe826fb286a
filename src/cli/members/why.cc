// `hearsay why NAME`: prints an agent's view of a member in one sentence, then the history: each verdict with its
// evidence, oldest first.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/leader/notes.h"
#include "cli/options.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct WhyOptions : ClientOptions {
  std::string member;
};

void declare_why(CLI::App& app, WhyOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.member, "the member to explain")->required()->type_name("");
}

std::string seconds_text(std::int64_t ms) {
  const std::string tenths = std::to_string(ms % 1000 / 100);
  return std::to_string(ms / 1000) + "." + tenths + " s";
}

std::string names_text(const json::value& names) {
  std::string out;
  if (!names.is_array()) return out;
  for (const auto& name : names.get_array()) {
    if (name.is_string()) out += (out.empty() ? "" : ", ") + printable(std::string_view(name.get_string()));
  }
  return out;
}

// Shorter times are left out, because "0.0 s" says nothing.
constexpr std::int64_t kMomentMs = 100;

// The result of the indirect probes: "3 helpers asked (n3, n4, n5), 2 of them got no answer either".
std::string helpers_text(const json::value& evidence) {
  const std::int64_t helpers = number_at(evidence, "indirect_probes");
  if (helpers == 0) return "there was nobody else to ask";
  const std::string names = names_text(at(evidence, "helpers"));
  const std::int64_t nacks = number_at(evidence, "nacks");
  const std::string asked =
      counted(helpers, "helper", "helpers") + " asked" + (names.empty() ? "" : " (" + names + ")");
  if (nacks == 0) return asked + ", who said nothing";
  return asked + ", " + (nacks >= helpers ? "who" : std::to_string(nacks) + " of them") + " got no answer either";
}

// How this agent learned of it.
std::string source_text(const json::value& evidence) {
  if (const auto options = text_at(evidence, "words"); !options.empty()) return printable(options);
  const std::string source(text_at(evidence, "source"));
  const std::string accuser = printable(text_at(evidence, "accuser"));
  const std::string from = printable(text_at(evidence, "heard_from"));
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
std::string explain(const json::value& change) {
  const auto& evidence = at(change, "evidence");
  if (text_at(change, "kind") == "restarted") return "it is back: its process ended and was started again";
  std::string text = source_text(evidence);
  const bool told = !text_at(evidence, "words").empty();
  if (const auto confirmers = names_text(at(evidence, "confirmers")); !confirmers.empty() && !told) {
    text += "; confirmed by " + confirmers;
  }
  if (const std::int64_t direct = number_at(evidence, "direct_probes"); direct > 0) {
    text += "; " + (direct == 1 ? "" : std::to_string(direct) + " probes in a row, ") + helpers_text(evidence);
    const auto& tcp = at(evidence, "stream_probe_failed");
    if (tcp.is_bool() && tcp.get_bool()) text += "; TCP failed too";
    const std::int64_t health = number_at(evidence, "local_health");
    text +=
        health == 0 ? "; we were healthy" : "; our own health was " + std::to_string(health) + " (0 is healthy)";
  }
  if (const std::int64_t silent = number_at(evidence, "silent_for_ms"); silent >= kMomentMs) {
    text += "; silent for " + seconds_text(silent);
  }
  return text;
}

// Prints the same line as `hearsay monitor` and the log, and an explanation below it.
void print_change(Terminal& terminal, const json::value& change) {
  const std::string when = printable(text_at(change, "at"));
  terminal.out(when + "  " +
               terminal.paint(style_of(text_at(change, "status")), printable(text_at(change, "line"))) + "\n" +
               std::string(when.size() + 2, ' ') + terminal.paint(Style::dim, explain(change)) + "\n");
}

void print_testimony(Terminal& terminal, const json::value& said) {
  const std::string witness = printable(text_at(said, "witness"));
  const auto& available = at(said, "available");
  if (!available.is_bool() || !available.get_bool()) {
    terminal.out("\nEvidence of " + witness +
                 ", the first accuser, is not available: " + printable(text_at(said, "missing")) + "\n");
    return;
  }
  const std::int64_t age = number_at(said, "age_ms");
  terminal.out("\nAsked for its evidence, " + witness + " says:\n  " + printable(text_at(said, "what")) + " " +
               (age < kMomentMs ? "just now" : seconds_text(age) + " ago") + ", incarnation " +
               std::to_string(number_at(said, "incarnation")) + ", " + printable(text_at(said, "line")) + "\n");
  if (const auto options = text_at(at(said, "evidence"), "words"); !options.empty())
    terminal.out("  " + printable(options) + "\n");
}

std::string probe_text(const json::value& probe) {
  const std::string answer = text_at(probe, "answer");
  const std::int64_t us = number_at(probe, "took_us");
  const std::string took = us < 100'000 ? std::to_string(us / 1000) + "." + std::to_string(us % 1000 / 100) + " ms"
                                        : seconds_text(us / 1000);
  if (answer == "direct") return "answered in " + took;
  const std::string through = printable(text_at(probe, "through"));
  std::string text = answer == "none" ? "no answer within " + took : "no direct answer";
  if (answer == "relayed") text += ", but one through " + (through.empty() ? "a helper" : through) + " in " + took;
  if (answer == "stream") text += ", but one over TCP";
  const std::int64_t helpers = number_at(probe, "helpers");
  if (answer != "relayed" && helpers > 0) {
    const std::int64_t nacks = number_at(probe, "nacks");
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

int run_why(const WhyOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "why", client.error());
  const std::string notes = options.json ? "" : leader_notes_text(*client, options.member);
  // The agent may ask the accuser, which takes a probe interval: by default 5 s on a WAN.
  const auto answer =
      client->call("GET", "/v1/why/" + http::percent_encode(options.member), {}, std::chrono::seconds(60));
  if (!answer) return report(terminal, "why", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  const std::string name = printable(options.member);
  const auto& member = at(*answer, "member");
  if (const auto cut_off = text_at(*answer, "cut_off"); !cut_off.empty()) {
    terminal.out(terminal.paint(Style::bad, "Careful: " + printable(cut_off) + ".") +
                 "\nThen what it says of others is old or wrong: ask an agent on another machine, too.\n\n");
  }
  if (const auto cause = text_at(*answer, "cause"); !cause.empty())
    terminal.out(terminal.paint(Style::bold, printable(cause) + ".") + "\n\n");
  if (member.is_object()) {
    const std::string status = printable(text_at(member, "status"));
    terminal.out(terminal.paint(Style::bold, name) + " at " + printable(text_at(member, "addr")) + " is " +
                 terminal.paint(style_of(status), status) + " since " + printable(text_at(member, "status_since")) +
                 ", incarnation " + std::to_string(number_at(member, "incarnation")) + "\n");
    const auto contact = text_at(member, "last_contact");
    const auto& self = at(member, "self");
    if (self.is_bool() && self.get_bool()) {
      terminal.out("It is this agent itself.\n");
    } else {
      terminal.out(contact.empty() ? "It has never answered this agent directly.\n"
                                   : "It last answered this agent directly at " + printable(contact) + ".\n");
    }
    if (const auto& excuse = at(member, "excuse"); excuse.is_object()) {
      terminal.out(
          std::string(text_at(excuse, "reason") == "restarts" ? "It restarts" : "Its process hangs or is paused") +
          ": nobody calls it failed before " + printable(text_at(excuse, "until")) + ".\n");
    }
    if (const auto successor = text_at(*answer, "address_taken_by"); !successor.empty())
      terminal.out("At its address is " + printable(successor) + " now.\n");
  } else {
    terminal.out(terminal.paint(Style::bold, name) + " is forgotten\n");
  }
  if (at(*answer, "link").is_object()) {
    terminal.out(terminal.paint(Style::warn, "The link: " + printable(text_at(at(*answer, "link"), "line"))) +
                 "\n");
  }
  terminal.out("\n");
  const auto list = [&](std::string_view key) {
    return at(*answer, key).is_array() ? at(*answer, key).get_array() : json::array();
  };
  const json::array changes = list("changes");
  if (changes.empty()) terminal.out("Nothing is remembered of how it came to be so.\n");
  for (const auto& change : changes) print_change(terminal, change);
  if (at(*answer, "testimony").is_object()) print_testimony(terminal, at(*answer, "testimony"));
  if (const auto& beat = at(*answer, "heartbeat"); beat.is_object()) {
    const bool own = number_at(beat, "suspect_at_ms") == 0;
    terminal.out((own ? "\nIts counter: " : "\nThe detector: ") + printable(text_at(beat, "line")) + "\n");
  }
  const json::array probes = list("probes");
  if (!probes.empty()) terminal.out("\nThis agent's last probes of it:\n");
  for (const auto& probe : probes)
    terminal.out("  " + printable(text_at(probe, "at")) + "  " + probe_text(probe) + "\n");
  terminal.out(notes);
  return kDone;
}

}  // namespace

Command why_command() {
  return {"why", "Explain why an agent believes what it believes of a member", &declare_why, &run_why};
}

}  // namespace hearsay::cli
