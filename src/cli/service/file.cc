#include "cli/service/file.h"

#include <algorithm>

#include "agent/checks/saved_services.h"
#include "agent/config/service_files.h"

namespace hearsay::cli {
namespace {

constexpr const char* kUseServiceFiles = "let the agent read the file, with the setting service_files";

agent::CheckDefinition make_failing_check(const std::string& id, std::string reason) {
  agent::CheckDefinition check;
  check.id = std::string(agent::kUnusableCheckId) + id;
  check.name = "Definition";
  check.notes = std::move(reason);
  return check;
}

void replace_unusable_values(agent::ServiceDefinition& service, std::vector<std::string>& warnings) {
  for (agent::CheckDefinition& check : service.checks) {
    if (agent::is_placeholder(check)) check = make_failing_check(check.id, check.notes);
  }
  // Reading the file has checked everything but the address.
  if (const auto error = fault_of(service.instance)) {
    warnings.push_back("the service \"" + service.instance.id + "\" is always critical: " + describe(*error));
    service.instance.address.clear();
    service.checks.push_back(make_failing_check("address:" + service.instance.id, describe(*error)));
  }
}

// `consul services register` skips these, too.
std::vector<std::string> describe_skipped_checks(const agent::ServiceFiles& files) {
  std::vector<std::string> texts;
  for (const agent::CheckDefinition& check : files.member_checks)
    texts.push_back("the check \"" + check.id +
                    "\" is not registered, because without \"service_id\" it is one of the whole machine");
  for (const auto& [service, check] : files.checks_of_others)
    texts.push_back("the check \"" + check.id +
                    "\" is not registered, because these files do not define its service \"" + service + "\"");
  return texts;
}

Result<Registrations> as_registrations(Result<agent::ServiceFiles> files) {
  if (!files) return Failure(files.error());
  Registrations registrations{{}, files->warnings};
  for (const std::string& skipped : describe_skipped_checks(*files)) {
    if (files->services.empty()) return fail(Errc::invalid_argument, skipped, kUseServiceFiles);
    registrations.warnings.push_back(skipped + "; " + kUseServiceFiles);
  }
  for (agent::ServiceDefinition& service : files->services) {
    if (std::ranges::count(service.checks, agent::CheckDefinition::Kind::command, &agent::CheckDefinition::kind) !=
        0) {
      return fail(Errc::invalid_argument,
                  "service \"" + service.instance.id +
                      "\": commands come only from the configuration, so that nobody can run programs here over "
                      "the network",
                  kUseServiceFiles);
    }
    replace_unusable_values(service, registrations.warnings);
    registrations.bodies.push_back(agent::definition_view(service));
    registrations.bodies.back()["id"] = service.instance.id;
  }
  return registrations;
}

}  // namespace

Result<Registrations> read_service_file(std::string_view text) {
  return as_registrations(agent::parse_service_file(text));
}

Result<Registrations> read_service_path(const std::string& path) {
  auto found = as_registrations(agent::read_service_files(path, agent::FilesFor::command));
  if (found && found->bodies.empty())
    return fail(Errc::invalid_argument, "no file in " + path + " defines a service",
                "only *.json and *.hcl are read");
  return found;
}

}  // namespace hearsay::cli
