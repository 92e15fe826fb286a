// `hearsay members`: prints the members as an agent sees them.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
#include <map>

#include "base/glob.h"
#include "base/shorten.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct MembersOptions : ClientOptions {
  std::vector<std::string> status;
  std::string name;
  std::string zone;
  std::vector<std::string> tags;
  std::vector<std::string> columns;  // keys of the members' published values
  std::vector<std::string> where;    // KEY=PATTERN
  bool detailed = false;
  std::string seen_by;
};

void declare_members(CLI::App& app, MembersOptions& options) {
  add_client_options(app, options);
  app.add_option("--status", options.status,
                 "only these: alive, suspect, leaving, left, failed, unreachable; for a balancer alive,suspect")
      ->type_name("STATUS")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--name", options.name,
                 "only names that match; * and ? stand for any text, and ^web[0-9]$ is a regular expression")
      ->type_name("PATTERN");
  app.add_option("--zone", options.zone, "only members of this zone")->type_name("PATTERN");
  repeatable(
      app.add_option(
          "--tag", options.tags,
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

std::string versions_text(const api::ProtocolVersions& v) {
  return std::to_string(v.version) + " (" + std::to_string(v.min) + " to " + std::to_string(v.max) + ")";
}

// A published value may be a hundred kilobytes long, and would widen every line of the table.
std::string short_value(const std::string& value) {
  constexpr std::size_t kMost = 60;
  if (value.size() <= kMost) return or_dash(value);
  return printable(base::whole_characters(value, kMost)) + "... (" + std::to_string(value.size()) + " bytes)";
}

using Published = std::map<std::string, Tags>;  // by member

// Fetches the published values that the options name, and removes members without the required ones.
std::optional<Error> fetch_states(const ApiClient& client, const MembersOptions& options,
                                  std::vector<api::Member>& members, Published& states) {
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
  const auto answer = client.call(api::kListStates, {keys});
  if (!answer) return answer.error();
  for (const api::State& state : answer->states) {
    for (const auto& [key, item] : state.keys) states[state.member][key] = item.value;
  }
  std::erase_if(members, [&](const api::Member& member) {
    const Tags& said = states[member.name];
    return !std::ranges::all_of(wanted, [&](const auto& tag) {
      return said.contains(tag.first) && base::matches(tag.second, said.at(tag.first));
    });
  });
  return std::nullopt;
}

std::string differences_text(const api::View& view) {
  std::string out = view.more ? "\nit knows more members than fit its answer\n" : "\n";
  for (const auto& difference : view.differences) {
    out += printable(difference.member) + " is " + printable(difference.there.value_or("unknown")) +
           " there, and " + printable(difference.here.value_or("unknown")) + " here\n";
  }
  return view.differences.empty() ? out + "this agent sees the same\n" : out;
}

// `out`: the other fields for --format json.
int print_member_list(const ApiClient& client, const MembersOptions& options, std::vector<api::Member> members,
                      json::object out, Terminal& terminal) {
  std::ranges::sort(members, {}, &api::Member::name);
  Published states;
  const bool had_members = !members.empty();
  if (const auto error = fetch_states(client, options, members, states)) {
    report(terminal, "members", *error);
    return error->code == Errc::invalid_argument ? kUsage : kFailed;
  }
  if (members.empty() && had_members)
    terminal.err("no member has published such values; in --where, only * and ? stand for other text\n");
  if (members.empty() && !options.zone.empty())
    terminal.err("no such member in zone " + printable(options.zone) + "; `hearsay zones` lists the zones\n");
  if (options.json) {
    json::array& rows = out["members"].emplace_array();
    for (const api::Member& member : members) {
      rows.push_back(api::to_json(member));
      if (states.contains(member.name)) rows.back().get_object()["state"] = api::to_json(states[member.name]);
    }
    return print_json(terminal, out);
  }
  std::vector<std::string> head{"Name", "Address", "Status", "Since"};
  if (options.detailed) head.insert(head.end(), {"Incarnation", "Last contact", "memberlist", "Serf"});
  head.insert(head.end(), options.columns.begin(), options.columns.end());
  head.emplace_back("Tags");
  Table table(head);
  for (const auto& member : members) {
    const bool self = member.self;
    std::vector<Cell> row{{printable(member.name), self ? Style::bold : Style::plain},
                          {printable(member.addr)},
                          status_cell(member),
                          {age_text(member.status_age_ms)}};
    if (const auto& age = member.unreachable_age_ms; age) row[3] = {age_text(age)};
    if (options.detailed) {
      row.push_back({std::to_string(member.incarnation)});
      row.push_back({self ? "self" : age_text(member.last_contact_age_ms)});
      row.push_back({versions_text(member.protocol)});
      row.push_back({versions_text(member.delegate)});
    }
    for (const auto& key : options.columns) row.push_back({short_value(states[member.name][key])});
    row.push_back({tags_text(member.tags)});
    table.add(std::move(row));
  }
  terminal.out(table.render(terminal));
  return kDone;
}

int run_members(const ApiClient& client, const MembersOptions& options, Terminal& terminal) {
  if (options.seen_by.empty()) {
    const auto answer = client.call(api::kListMembers,
                                    {options.status, if_given(options.name), if_given(options.zone), options.tags});
    if (!answer) return report(terminal, "members", answer.error());
    print_notes(terminal, answer->notes);
    return print_member_list(client, options, answer->members, {}, terminal);
  }
  const auto view = client.call(api::kGetView, {options.seen_by});
  if (!view) return report(terminal, "members", view.error());
  const int status =
      print_member_list(client, options, view->members, api::to_json<api::View>(*view).get_object(), terminal);
  if (status == kDone && !options.json) terminal.out(differences_text(*view));
  return status;
}

}  // namespace

Command members_command() {
  return {"members", "List the members as an agent sees them", &declare_members, &run_members};
}

}  // namespace hearsay::cli
