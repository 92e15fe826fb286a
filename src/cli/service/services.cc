// `hearsay services`: who offers what in the whole cluster, and which instances are healthy.
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <set>

#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/service/text.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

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
      ->type_name("NODE");
  app.add_flag("--watch", options.watch, "show the current entries, and each change, until Ctrl-C");
  app.footer("Exit status: 0 there are such instances, 1 failed, 2 wrong usage, 3 there are none.");
}

std::string services_target(const ServicesOptions& options) {
  std::string target = "/v1/services";
  if (!options.name.empty()) target += "/" + http::percent_encode(options.name);
  char separator = '?';
  const auto add = [&](const std::string& parameter) {
    target += separator + parameter;
    separator = '&';
  };
  if (options.passing) add("passing=true");
  if (options.watch) add("watch=true");
  if (!options.near.empty()) add("near=" + http::percent_encode(options.near));
  for (const std::string& tag : options.tags) add("tag=" + http::percent_encode(tag));
  return target;
}

std::string texts_in(const json::array& texts) {
  std::vector<std::string> out;
  for (const json::value& text : texts) {
    if (text.is_string()) out.push_back(printable(std::string_view(text.get_string())));
  }
  return listed(out);
}

// What keeps an instance from passing: "service:web", "its member".
std::string failing_text(const json::value& instance) {
  std::vector<std::string> out;
  if (text_at(instance, "member_health") != "passing") out.emplace_back("its member");
  for (const json::value& check : list_at(instance, "checks")) {
    if (text_at(check, "health") == "passing") continue;
    out.push_back(text_at(check, "kind") == "maintenance" ? "maintenance" : printable(text_at(check, "id")));
  }
  return listed(out);
}

// The output of checks stays on their member. Empty: no check fails.
std::string where_output_is(const json::array& instances) {
  std::set<std::string> members;
  for (const json::value& instance : instances) {
    for (const json::value& check : list_at(instance, "checks")) {
      if (text_at(check, "health") != "passing") members.insert(printable(text_at(instance, "member")));
    }
  }
  if (members.empty()) return "";
  return "`hearsay service list --member " + (members.size() == 1 ? *members.begin() : "NAME") + "` tells why\n";
}

// Empty: no instance is critical because of its member.
std::string where_verdict_is(const json::array& instances) {
  std::set<std::string> members;
  for (const json::value& instance : instances) {
    if (text_at(instance, "member_health") != "passing") members.insert(printable(text_at(instance, "member")));
  }
  if (members.empty()) return "";
  return "`hearsay why " + (members.size() == 1 ? *members.begin() : "NAME") +
         "` tells what is wrong with a member\n";
}

int list_services(const ServicesOptions& options, const json::value& answer, Terminal& terminal) {
  if (options.json) {
    terminal.out(http::pretty(answer) + "\n");
    return kDone;
  }
  Table table({"Service", "Passing", "Warning", "Critical", "Tags"});
  for (const json::value& service : list_at(answer, "services")) {
    const auto count = [&](const char* health) {
      const std::int64_t number = number_at(service, health);
      return Cell{std::to_string(number), number == 0 ? Style::plain : health_style(health)};
    };
    table.add({{printable(text_at(service, "service"))},
               count("passing"),
               count("warning"),
               count("critical"),
               {texts_in(list_at(service, "tags"))}});
  }
  terminal.out(table.render(terminal));
  return kDone;
}

int list_found(const ServicesOptions& options, const json::value& answer, Terminal& terminal) {
  const json::array& instances = list_at(answer, "instances");
  if (options.json) {
    terminal.out(http::pretty(answer) + "\n");
  } else if (instances.empty()) {
    const bool filtered = options.passing || !options.tags.empty();
    report(
        terminal, "services",
        {Errc::not_found,
         std::string("no ") + (filtered ? "such " : "") + "instance of \"" + options.name + "\" is known",
         filtered ? "`hearsay services " + options.name + "` shows all" : "`hearsay services` lists all services"});
  } else {
    Table table({"Address", "Health", "Member", "Instance", "Tags", "Failing"});
    for (const json::value& instance : instances) {
      const std::string health = printable(text_at(instance, "health"));
      table.add({{place_text(text_at(instance, "address"), number_at(instance, "port"))},
                 {health, health_style(health)},
                 {printable(text_at(instance, "member"))},
                 {printable(text_at(instance, "id"))},
                 {texts_in(list_at(instance, "tags"))},
                 {failing_text(instance)}});
    }
    terminal.out(table.render(terminal));
    if (const std::string hint = where_output_is(instances) + where_verdict_is(instances); !hint.empty())
      terminal.err(hint);
  }
  return instances.empty() ? kUnmet : kDone;
}

int watch_services(const ServicesOptions& options, Terminal& terminal) {
  const auto take = [&](const http::Client::Event& event) {
    const auto change = http::parse_json(event.data);
    if (event.name == "error" && change)
      terminal.err("hearsay services: " + printable(text_at(*change, "cause")) + "\n");
    if (event.name != "change" || !change) return true;
    if (options.json) {
      terminal.out(json::serialize(*change) + "\n");
      return true;
    }
    const bool deleted = at(*change, "deleted").is_bool();
    const std::string health = printable(text_at(*change, "health"));
    std::string line = printable(text_at(*change, "service")) + "  " + printable(text_at(*change, "id")) + " on " +
                       printable(text_at(*change, "member")) + "  ";
    if (deleted) {
      line += terminal.paint(Style::dim, "gone");
    } else {
      line += place_text(text_at(*change, "address"), number_at(*change, "port")) + "  " +
              terminal.paint(health_style(health), health);
      if (const std::string failing = failing_text(*change); !failing.empty()) line += "  " + failing;
    }
    terminal.out(line + "\n");
    return true;
  };
  return follow(options,
                {"services", [&](bool) { return services_target(options); }, take, "; everything is shown again"},
                terminal);
}

int run_services(const ServicesOptions& options, Terminal& terminal) {
  if (options.watch && !options.near.empty()) {
    return wrong_usage(terminal, "services", "changes come in no order of distance", "leave out --near or --watch");
  }
  if (options.watch) return watch_services(options, terminal);
  if (options.name.empty() && (options.passing || !options.tags.empty() || !options.near.empty())) {
    return wrong_usage(terminal, "services", "--passing, --tag and --near choose instances, but of which service?",
                       "write for example: hearsay services web --near self");
  }
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "services", client.error());
  const auto answer = client->call("GET", services_target(options));
  if (!answer) return report(terminal, "services", answer.error());
  return options.name.empty() ? list_services(options, *answer, terminal) : list_found(options, *answer, terminal);
}

}  // namespace

Command services_command() {
  return {"services", "Show who offers a service, and which instances are healthy", &declare_services,
          &run_services};
}

}  // namespace hearsay::cli
