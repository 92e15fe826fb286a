// `hearsay force-leave`: declares failed members as left.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct ForceLeaveOptions : ClientOptions {
  std::string name;
  std::string zone;
  std::vector<std::string> tags;
  bool prune = false;
  bool dry_run = false;
};

void declare_force_leave(CLI::App& app, ForceLeaveOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name,
                 "a member that failed and will not return; * and ? stand for any text, to select all failed "
                 "members that match")
      ->type_name("");
  repeatable(app.add_option("--tag", options.tags, "all failed ones with this tag; * and ? as above; repeatable"),
             "KEY=PATTERN");
  app.add_option("--zone", options.zone, "all failed ones of this zone; all of its members if it is cut off")
      ->type_name("NAME");
  app.add_flag("--prune", options.prune, "forget them at once, everywhere");
  app.add_flag("--dry-run", options.dry_run, "only list the members that would be affected");
}

int run_force_leave(const ApiClient& client, const ForceLeaveOptions& options, Terminal& terminal) {
  if (options.name.empty() && options.tags.empty() && options.zone.empty())
    return wrong_usage(terminal, "force-leave", "which member?", "write: hearsay force-leave NAME");
  std::vector<std::string> names{options.name};
  // A single name is passed on unchanged, so that the agent can say why it refuses.
  if (options.dry_run || !options.tags.empty() || !options.zone.empty() ||
      options.name.find_first_of("*?") != std::string::npos) {
    api::MemberFilter failed{{"failed"}, if_given(options.name), if_given(options.zone), options.tags};
    if (!options.zone.empty()) failed.status.emplace_back("unreachable");
    const auto answer = client.call(api::kListMembers, failed);
    if (!answer) return report(terminal, "force-leave", answer.error());
    names.clear();
    for (const auto& member : answer->members) names.push_back(member.name);
    if (names.empty() && !options.zone.empty()) {
      return report(
          terminal, "force-leave",
          {Errc::not_found, "no member of zone " + options.zone + " has failed or is unreachable; nothing was done",
           "`hearsay zones` shows the zones, and which are cut off"});
    }
    if (names.empty()) {
      return report(terminal, "force-leave",
                    {Errc::not_found, "no member that failed is like this; nothing was done",
                     "`hearsay members --status failed` lists those that did"});
    }
  }
  int status = kDone;
  json::array done;
  for (const std::string& name : names) {
    if (!options.dry_run) {
      const auto answer = client.call(api::kForceLeave, {name, options.prune});
      if (!answer) {
        status = report(terminal, "force-leave", answer.error());
        continue;
      }
    }
    done.emplace_back(http::clean_text(name));
    if (options.json) continue;
    const char* what = options.dry_run ? (options.prune ? " would be forgotten" : " would count as left")
                       : options.prune ? " is forgotten here; the others are being told"
                                       : " counts as left here; the others are being told";
    terminal.out(printable(name) + what + "\n");
  }
  if (options.json && !done.empty()) {
    print_json(terminal, json::object{{"left", !options.dry_run}, {"members", std::move(done)}});
  }
  return status;
}

}  // namespace

Command force_leave_command() {
  return {"force-leave", "Mark a failed member as left, so that nobody waits for it", &declare_force_leave,
          &run_force_leave};
}

}  // namespace hearsay::cli
