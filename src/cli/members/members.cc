// `hearsay members`: prints the members as an agent sees them.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
#include <map>

#include "base/glob.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct MembersOptions : ClientOptions {
  MemberFilter who;
  std::vector<std::string> columns;  // keys of the members' published values
  std::vector<std::string> where;    // KEY=PATTERN
  bool detailed = false;
  std::string seen_by;
};

void declare_members(CLI::App& app, MembersOptions& options) {
  add_client_options(app, options);
  app.add_option("--status", options.who.status,
                 "only these: alive, suspect, leaving, left, failed, unreachable; for a balancer alive,suspect")
      ->type_name("STATUS")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--name", options.who.name,
                 "only names that match; * and ? stand for any text, and ^web[0-9]$ is a regular expression")
      ->type_name("PATTERN");
  app.add_option("--zone", options.who.zone, "only members of this zone")->type_name("PATTERN");
  repeatable(
      app.add_option(
          "--tag", options.who.tags,
          "only with this tag; * and ? stand for any text, and ^web[0-9]$ is a regular expression; repeatable"),
      "KEY=PATTERN");
  app.add_option("--state", options.columns, "show these keys of the members' own states as columns")
      ->type_name("KEY[,KEY]")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--where", options.where, "only with these values in their own state; * and ? stand for any text")
      ->type_name("KEY=PATTERN[,...]")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_flag("--detailed", options.detailed, "incarnation, last contact and protocol versions as well");
  app.add_option("--as-seen-by", options.seen_by, "the view of this member, and where it differs from the agent's")
      ->type_name("NAME")
      ->excludes("--status", "--name", "--zone", "--tag");
}

std::string versions_text(const json::value& member, std::string_view key) {
  const auto& v = at(member, key);
  return std::to_string(number_at(v, "version")) + " (" + std::to_string(number_at(v, "min")) + " to " +
         std::to_string(number_at(v, "max")) + ")";
}

// A published value may be a hundred kilobytes long, and would widen every line of the table.
std::string short_value(const std::string& value) {
  constexpr std::size_t kMost = 60;
  if (value.size() <= kMost) return or_dash(value);
  std::size_t end = kMost;
  while (end > 0 && (static_cast<unsigned char>(value[end]) & 0xc0) == 0x80) --end;  // does not cut a character
  return printable(value.substr(0, end)) + "... (" + std::to_string(value.size()) + " bytes)";
}

// Adds the published values as "state", and removes members without the required ones.
std::optional<Error> add_states(const ApiClient& client, const MembersOptions& options, json::array& members) {
  std::vector<std::pair<std::string, std::string>> wanted;
  std::vector<std::string> keys = options.columns;
  for (const auto& pair : options.where) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return Error{Errc::invalid_argument, "\"" + pair + "\" is not of the form KEY=PATTERN",
                   "write for example --where dc=eu,health=passing"};
    }
    wanted.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
    keys.push_back(wanted.back().first);
  }
  if (keys.empty()) return std::nullopt;
  std::string target = "/v1/state";
  for (const auto& key : keys) target += (&key == &keys[0] ? "?key=" : "&key=") + http::percent_encode(key);
  const auto answer = client.call("GET", target);
  if (!answer) return answer.error();
  std::map<std::string, json::object> states;
  if (at(*answer, "states").is_array()) {
    for (const auto& state : at(*answer, "states").get_array()) {
      json::object& said = states[text_at(state, "member")];
      if (!at(state, "keys").is_object()) continue;
      for (const auto& entry : at(state, "keys").get_object()) said[entry.key()] = text_at(entry.value(), "value");
    }
  }
  json::array kept;
  for (auto& member : members) {
    json::value said = states[text_at(member, "name")];
    const bool suits = std::all_of(wanted.begin(), wanted.end(), [&](const auto& one) {
      return at(said, one.first).is_string() && base::matches(one.second, text_at(said, one.first));
    });
    if (!suits) continue;
    member.as_object()["state"] = std::move(said);
    kept.push_back(std::move(member));
  }
  members = std::move(kept);
  return std::nullopt;
}

std::string differences_text(const json::value& view) {
  const auto standing = [](const json::value& difference, const char* side) {
    return at(difference, side).is_null() ? "unknown" : printable(text_at(difference, side));
  };
  std::string out = at(view, "more") == true ? "\nit knows more members than fit its answer\n" : "\n";
  for (const auto& one : list_at(view, "differences")) {
    out += printable(text_at(one, "member")) + " is " + standing(one, "there") + " there, and " +
           standing(one, "here") + " here\n";
  }
  return list_at(view, "differences").empty() ? out + "this agent sees the same\n" : out;
}

int run_members(const MembersOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "members", client.error());
  auto answer = client->call("GET", options.seen_by.empty() ? members_target(options.who)
                                                            : "/v1/views/" + http::percent_encode(options.seen_by));
  if (!answer) return report(terminal, "members", answer.error());
  json::array members = at(*answer, "members").is_array() ? at(*answer, "members").get_array() : json::array();
  std::stable_sort(members.begin(), members.end(), [](const json::value& a, const json::value& b) {
    return text_at(a, "name") < text_at(b, "name");
  });
  const bool had_members = !members.empty();
  if (const auto fault = add_states(*client, options, members)) {
    report(terminal, "members", *fault);
    return fault->code == Errc::invalid_argument ? kUsage : kFailed;
  }
  print_notes(terminal, *answer);
  if (members.empty() && had_members)
    terminal.err("no member has published such values; in --where, only * and ? stand for other text\n");
  if (members.empty() && !options.who.zone.empty())
    terminal.err("no such member in zone " + printable(options.who.zone) + "; `hearsay zones` lists the zones\n");
  if (options.json) {
    json::object out = options.seen_by.empty() || !answer->is_object() ? json::object() : answer->get_object();
    out["members"] = std::move(members);
    terminal.out(http::pretty(out) + "\n");
    return kDone;
  }
  std::vector<std::string> head{"Name", "Address", "Status", "Since"};
  if (options.detailed) head.insert(head.end(), {"Incarnation", "Last contact", "memberlist", "Serf"});
  head.insert(head.end(), options.columns.begin(), options.columns.end());
  head.emplace_back("Tags");
  Table table(head);
  for (const auto& member : members) {
    const bool self = at(member, "self").is_bool() && at(member, "self").get_bool();
    std::vector<Cell> row{{printable(text_at(member, "name")), self ? Style::bold : Style::plain},
                          {printable(text_at(member, "addr"))},
                          status_cell(member),
                          {age_text(at(member, "status_age_ms"))}};
    if (const auto& age = at(member, "unreachable_age_ms"); !age.is_null()) row[3] = {age_text(age)};
    if (options.detailed) {
      row.push_back({std::to_string(number_at(member, "incarnation"))});
      row.push_back({self ? "self" : age_text(at(member, "last_contact_age_ms"))});
      row.push_back({versions_text(member, "protocol")});
      row.push_back({versions_text(member, "delegate")});
    }
    for (const auto& key : options.columns) row.push_back({short_value(text_at(at(member, "state"), key))});
    row.push_back({tags_text(at(member, "tags"))});
    table.add(std::move(row));
  }
  terminal.out(table.render(terminal));
  if (!options.seen_by.empty()) terminal.out(differences_text(*answer));
  return kDone;
}

}  // namespace

Command members_command() {
  return {"members", "List the members as an agent sees them", &declare_members, &run_members};
}

}  // namespace hearsay::cli
