// `hearsay service`: the services of one agent, their checks, and maintenance.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
#include <iostream>
#include <iterator>

#include "base/shorten.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/service/body.h"
#include "cli/service/file.h"
#include "cli/service/text.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct ServiceOptions : ClientOptions {
  ServiceWords words;
  std::string file;
  std::string id;
  std::optional<std::string> reason;
  bool end = false;
  std::string health;
  std::string output;
  std::string member;
};

// ---- register, deregister ----

void declare_service_register(CLI::App& app, ServiceOptions& options) {
  add_client_options(app, options);
  ServiceWords& words = options.words;
  app.add_option("NAME", words.name, "what it offers, such as web")->type_name("");
  app.add_option("--file", options.file,
                 "instead of the other options: a file for Consul in JSON or HCL, or a directory of them; - reads "
                 "standard input")
      ->type_name("FILE");
  count_from(app.add_option("--port", words.port, "where it answers"), 1, "PORT");
  app.add_option("--address", words.address, "if it is not that of the member: an IP address or a host name")
      ->type_name("HOST");
  app.add_option("--id", words.id, "to tell several on this machine apart (default: NAME)")->type_name("ID");
  repeatable(app.add_option("--tag", words.tags, "others can choose by it; repeatable"), "TAG");
  repeatable(app.add_option("--meta", words.meta, "anything that others should know; repeatable"), "KEY=VALUE");
  count_from(
      app.add_option("--weight", words.weight, "its share of the requests, compared with others (default: 1)"), 0,
      "N");
  repeatable(app.add_option("--check", words.checks,
                            "healthy while this answers: http://..., https://..., tcp://HOST:PORT or "
                            "grpc://HOST:PORT; repeatable"),
             "URL");
  app.add_option("--interval", words.interval, "between two checks (default: 10s)")->type_name("TIME");
  app.add_option("--timeout", words.timeout, "of a check (default: 10s)")->type_name("TIME");
  app.add_option("--ttl", words.ttl, "healthy while it says so at least this often with `hearsay service report`")
      ->type_name("TIME");
}

Result<Registrations> registrations_of(const ServiceOptions& options) {
  if (options.file.empty()) {
    auto body = service_body(options.words);
    if (!body) return Failure(body.error());
    return Registrations{std::vector{*std::move(body)}};
  }
  if (options.file == "-") return read_service_file(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  return read_service_path(options.file);
}

void print_registered(const api::LocalInstance& instance, Terminal& terminal) {
  const std::string health = printable(instance.health);
  terminal.out(printable(instance.id) + " is registered, now " + terminal.paint(health_style(health), health) +
               "\n");
  for (const auto& check : instance.checks) {
    if (check.kind == "ttl")
      terminal.out("report its health with: hearsay service report " + printable(check.id) + " passing\n");
    const bool is_probe = check.kind == "http" || check.kind == "tcp" || check.kind == "udp" ||
                          check.kind == "grpc" || check.kind == "h2ping";
    if (is_probe && !check.checked)
      terminal.out("the first result of the check " + printable(check.id) + " is still pending\n");
  }
  if (const std::string& warning = instance.warning; !warning.empty())
    terminal.err("warning: " + printable(warning) + "\n");
}

// `printed` counts the services that were shown, so that a second attempt does not show them again.
Result<void> register_all(const ApiClient& client, const std::vector<json::object>& bodies,
                          const ServiceOptions& options, Terminal& terminal, std::size_t& printed) {
  for (std::size_t place = 0; place < bodies.size(); ++place) {
    const std::string id = api::from_json<api::InstanceId>(bodies[place]).id;
    const auto answer = client.call(api::kRegisterInstance, {id, {{bodies[place]}}});
    if (!answer) {
      Error error = answer.error();
      if (bodies.size() > 1) error.cause = "stopped at the service \"" + printable(id) + "\": " + error.cause;
      return Failure(error);
    }
    if (place < printed) continue;
    ++printed;
    if (options.json) {
      print_json(terminal, answer->json);
    } else {
      print_registered(*answer, terminal);
    }
  }
  return {};
}

int run_service_register(const ApiClient& client, const ServiceOptions& options, Terminal& terminal) {
  const char* command = "service register";
  if (options.words.name.empty() == options.file.empty()) {
    return wrong_usage(terminal, command, options.file.empty() ? "which service?" : "there is a name and a file",
                       "write: hearsay service register web --port 8080, or --file web.json");
  }
  const auto found = registrations_of(options);
  if (!found) {
    report(terminal, command, found.error());
    return found.error().code == Errc::invalid_argument ? kUsage : kFailed;
  }
  if (!options.file.empty() && options.words != ServiceWords{})
    terminal.err(
        "warning: options such as --port and --tag have no effect with --file; write them into the file\n");
  for (const std::string& warning : found->warnings) terminal.err("warning: " + printable(warning) + "\n");
  std::size_t printed = 0;
  Result<void> done = register_all(client, found->bodies, options, terminal, printed);
  const bool has_notes = !options.file.empty() && found->without_notes != found->bodies;
  if (!done && done.error().code == Errc::too_large && has_notes) {
    done = register_all(client, found->without_notes, options, terminal, printed);
    terminal.err(
        "warning: the notes of these checks are left out to make room for the services; to keep them, "
        "raise state.node_bytes_max on all members\n");
  }
  return done ? kDone : report(terminal, command, done.error());
}

void declare_service_deregister(CLI::App& app, ServiceOptions& options) {
  add_client_options(app, options);
  app.add_option("ID", options.id, "as `hearsay service list` shows it")->required()->type_name("");
}

int run_service_deregister(const ApiClient& client, const ServiceOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kDeregisterInstance, {options.id});
  if (!answer) return report(terminal, "service deregister", answer.error());
  terminal.out(options.json ? http::pretty(answer->json) + "\n" : printable(options.id) + " is deregistered\n");
  return kDone;
}

// ---- maintenance, report ----

void declare_service_maintenance(CLI::App& app, ServiceOptions& options) {
  add_client_options(app, options);
  app.add_option("ID", options.id, "an instance; without it, everything on this member")->type_name("");
  app.add_option("--reason", options.reason, "begin it: it gets no new requests, and others see why")
      ->type_name("TEXT");
  app.add_flag("--end", options.end, "end it");
}

int run_service_maintenance(const ApiClient& client, const ServiceOptions& options, Terminal& terminal) {
  if (options.end == options.reason.has_value()) {
    return wrong_usage(terminal, "service maintenance", "it needs either --reason or --end",
                       "write --reason \"new disk\" to begin it, and --end to end it");
  }
  const auto print = [&](const auto& answer, const std::string& what) {
    if (!answer || options.json) return error_or_json(terminal, "service maintenance", answer);
    terminal.out(what + (options.end ? " is not" : " is") + " in maintenance\n");
    return kDone;
  };
  if (options.id.empty()) return print(client.call(api::kSetMemberMaintenance, {options.reason}), "this member");
  return print(client.call(api::kSetInstanceMaintenance, {options.id, options.reason}), printable(options.id));
}

void declare_service_report(CLI::App& app, ServiceOptions& options) {
  add_client_options(app, options);
  app.add_option("CHECK", options.id, "of an instance that was registered with --ttl: service:web")
      ->required()
      ->type_name("");
  one_of(app.add_option("HEALTH", options.health, "passing, warning or critical"),
         {"passing", "warning", "critical"})
      ->required()
      ->type_name("");
  app.add_option("OUTPUT", options.output, "why, for people")->type_name("");
}

int run_service_report(const ApiClient& client, const ServiceOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kReportCheck, {options.id, options.health, options.output});
  if (!answer) return report(terminal, "service report", answer.error());
  if (options.json) print_json(terminal, answer->json);
  return kDone;
}

// ---- list ----

void declare_service_list(CLI::App& app, ServiceOptions& options) {
  add_client_options(app, options);
  app.add_option("--member,--node", options.member, "of this member (default: that of the agent)")
      ->type_name("NAME");
}

// The first line, shortened.
std::string short_output(const std::string& output) {
  constexpr std::size_t kMost = 160;
  const std::size_t end = std::min(output.find('\n'), base::whole_characters(output, kMost).size());
  return printable(output.substr(0, end)) + (end < output.size() ? "..." : "");
}

int run_service_list(const ApiClient& client, const ServiceOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListInstances, {if_given(options.member)});
  if (!answer || options.json) return error_or_json(terminal, "service list", answer);
  Table table({"Instance", "Service", "Port", "Check", "Health", "Output"});
  // The first check stands beside the instance, the others below.
  const auto add = [&](const std::vector<Cell>& head, const std::string& health,
                       const std::vector<api::LocalCheck>& checks) {
    if (checks.empty()) table.add({head[0], head[1], head[2], {"-"}, {health, health_style(health)}, {}});
    for (std::size_t i = 0; i < checks.size(); ++i) {
      std::vector<Cell> row = i == 0 ? head : std::vector<Cell>(3);
      const std::string found = printable(checks[i].health);
      row.push_back({printable(checks[i].id)});
      row.push_back({found, health_style(found)});
      const bool is_only_shown = checks[i].counts == false && found != "passing";
      row.push_back({short_output(checks[i].output) + (is_only_shown ? " (does not affect services)" : "")});
      table.add(std::move(row));
    }
  };
  for (const auto& instance : answer->instances) {
    const auto port = instance.port;
    add({{printable(instance.id)}, {printable(instance.service)}, {port == 0 ? "-" : std::to_string(port)}},
        printable(instance.health), instance.checks);
  }
  if (const std::vector<api::LocalCheck>& checks = answer->checks; !checks.empty())
    add({{options.member.empty() ? "(this member)" : "(" + printable(options.member) + ")", Style::dim}, {}, {}},
        "", checks);
  terminal.out(table.render(terminal));
  return kDone;
}

}  // namespace

Command service_register_command() {
  return {"service register", "Register a service on this agent, with its checks", &declare_service_register,
          &run_service_register};
}
Command service_deregister_command() {
  return {"service deregister", "Deregister a service", &declare_service_deregister, &run_service_deregister};
}
Command service_maintenance_command() {
  return {"service maintenance", "Take a service, or all of this member, out of the answers for a while",
          &declare_service_maintenance, &run_service_maintenance};
}
Command service_report_command() {
  return {"service report", "Report the health of a service that was registered with --ttl",
          &declare_service_report, &run_service_report};
}
Command service_list_command() {
  return {"service list", "List the services of a member, and what their checks found", &declare_service_list,
          &run_service_list};
}

}  // namespace hearsay::cli
