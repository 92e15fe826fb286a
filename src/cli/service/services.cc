// `hearsay services`: who offers what in the whole cluster, and which instances are healthy.
#include <CLI/CLI.hpp>
#include <set>

#include "agent/checks/consul_names.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/client/incomplete.h"
#include "cli/command.h"
#include "cli/help/suggestions.h"
#include "cli/options.h"
#include "cli/service/text.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

struct ServicesOptions : ClientOptions {
  std::string name;
  bool passing = false;
  std::vector<std::string> tags;
  std::string near;
  bool watch = false;
};

void declare_services(CLI::App& app, ServicesOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "show the instances of this service; without it, list all services")
      ->type_name("");
  app.add_flag("--passing", options.passing, "only instances whose checks all pass");
  repeatable(app.add_option("--tag", options.tags, "only instances with this tag; repeatable"), "TAG");
  app.add_option("--near", options.near, "the nearest to this member first; self: to the agent that is asked")
      ->type_name("MEMBER");
  app.add_flag("--watch", options.watch, "show the current entries, and each change, until Ctrl-C");
  app.footer("Exit status: 0 there are such instances, 1 failed, 2 wrong usage, 3 there are none.");
}

api::ServiceQuery service_query(const ServicesOptions& options) {
  return {agent::catalogue_name_of(options.name), {options.passing, options.tags, options.watch}, options.near};
}

// What keeps an instance from passing: "service:web", "its member".
std::string failing_text(const api::InstanceDetails& instance) {
  std::vector<std::string> out;
  if (instance.member_health != "passing") out.emplace_back("its member");
  for (const auto& check : instance.checks) {
    if (check.health == "passing") continue;
    out.push_back(check.kind == "maintenance" ? "maintenance" : printable(check.id));
  }
  return listed(out);
}

// The output of checks stays on their member. Empty: no check fails.
std::string where_output_is(const std::vector<api::Instance>& instances) {
  std::set<std::string> members;
  for (const auto& instance : instances) {
    for (const auto& check : instance.details.checks) {
      if (check.health != "passing") members.insert(printable(instance.member));
    }
  }
  if (members.empty()) return "";
  return "`hearsay service list --member " + (members.size() == 1 ? *members.begin() : "NAME") + "` tells why\n";
}

// Empty: no instance is critical because of its member.
std::string where_verdict_is(const std::vector<api::Instance>& instances) {
  std::set<std::string> members;
  for (const auto& instance : instances) {
    if (instance.details.member_health != "passing") members.insert(printable(instance.member));
  }
  if (members.empty()) return "";
  return "`hearsay why " + (members.size() == 1 ? *members.begin() : "NAME") +
         "` tells what is wrong with a member\n";
}

int list_services(const ApiClient& client, const ServicesOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListServices);
  if (!answer || options.json) return error_or_json(terminal, "services", answer);
  Table table({"Service", "Passing", "Warning", "Critical", "Tags"});
  for (const auto& service : answer->services) {
    const auto count = [&](const char* health, std::uint64_t number) {
      return Cell{std::to_string(number), number == 0 ? Style::plain : health_style(health)};
    };
    table.add({{printable(service.service)},
               count("passing", service.passing),
               count("warning", service.warning),
               count("critical", service.critical),
               {printable(listed(service.tags))}});
  }
  terminal.out(table.render(terminal));
  return kDone;
}

int list_found(const ApiClient& client, const ServicesOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetService, service_query(options));
  if (!answer) return report(terminal, "services", answer.error());
  const std::vector<api::Instance>& instances = answer->instances;
  if (options.json) {
    print_json(terminal, answer->json);
  } else if (instances.empty()) {
    const bool filtered = options.passing || !options.tags.empty();
    report(
        terminal, "services",
        {Errc::not_found,
         std::string("no ") + (filtered ? "such " : "") + "instance of \"" + options.name + "\" is known",
         filtered ? "`hearsay services " + options.name + "` shows all" : "`hearsay services` lists all services"});
  } else {
    Table table({"Address", "Health", "Member", "Instance", "Tags", "Failing"});
    for (const auto& instance : instances) {
      const std::string health = printable(instance.details.health);
      table.add({{place_text(instance.details.address, instance.details.port)},
                 {health, health_style(health)},
                 {printable(instance.member)},
                 {printable(instance.id)},
                 {printable(listed(instance.details.tags))},
                 {failing_text(instance.details)}});
    }
    terminal.out(table.render(terminal));
    if (const std::string hint = where_output_is(instances) + where_verdict_is(instances); !hint.empty())
      terminal.err(hint);
  }
  if (!instances.empty()) return kDone;
  if (looks_like_subcommand(options.name)) {
    terminal.err("note: \"" + options.name +
                 "\" was read as the name of a service. Plain `hearsay services` lists those of the cluster; "
                 "`hearsay service list`, `register` and `deregister` manage those of this agent.\n");
  }
  return was_incomplete() ? kFailed : kUnmet;  // such an agent cannot say that there is none
}

int watch_services(const ServicesOptions& options, Terminal& terminal) {
  const auto take = [&](const http::Client::Event& event) {
    if (event.name != "change") return true;
    const auto change = api::parse<api::InstanceChange>(event.data);
    std::string line = printable(change.service + "  " + change.id + " on " + change.member + "  ");
    if (const auto& it = change.details) {
      line += place_text(it->address, it->port) + "  " +
              terminal.paint(health_style(it->health), printable(it->health));
      if (const std::string failing = failing_text(*it); !failing.empty()) line += "  " + failing;
    } else {
      line += terminal.paint(Style::dim, "gone");
    }
    terminal.out((options.json ? event.data : line) + "\n");
    return true;
  };
  const auto request = [query = service_query(options)](bool) {
    return query.name.empty() ? api::call_of(api::kListServices, query.filter)
                              : api::call_of(api::kGetService, query);
  };
  return follow(options, {"services", request, take, "; everything is shown again"}, terminal);
}

int run_services(const ApiClient& client, const ServicesOptions& options, Terminal& terminal) {
  if (options.watch && !options.near.empty()) {
    return wrong_usage(terminal, "services", "changes come in no order of distance", "leave out --near or --watch");
  }
  if (options.watch) return watch_services(options, terminal);
  if (options.name.empty() && (options.passing || !options.tags.empty() || !options.near.empty())) {
    return wrong_usage(terminal, "services", "--passing, --tag and --near choose instances, but of which service?",
                       "write for example: hearsay services web --near self");
  }
  return options.name.empty() ? list_services(client, options, terminal) : list_found(client, options, terminal);
}

}  // namespace

Command services_command() {
  return {"services", "Show who offers a service, and which instances are healthy", &declare_services,
          &run_services};
}

}  // namespace hearsay::cli
