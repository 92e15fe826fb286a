#include "cli/service/file.h"

#include <algorithm>

#include "agent/checks/saved_services.h"
#include "agent/config/service_files.h"

namespace hearsay::cli {
namespace {

Result<Registrations> as_registrations(const Result<agent::ServiceFiles>& files) {
  if (!files) return Failure(files.error());
  if (!files->member_checks.empty()) {
    return fail(Errc::invalid_argument,
                "the check \"" + files->member_checks.front().id +
                    "\" has no \"service_id\", so it is one of the whole machine",
                "let the agent read the file, with the setting service_files");
  }
  Registrations registrations{{}, files->warnings};
  for (const agent::ServiceDefinition& service : files->services) {
    if (std::ranges::count(service.checks, agent::CheckDefinition::Kind::command, &agent::CheckDefinition::kind) !=
        0) {
      return fail(Errc::invalid_argument,
                  "service \"" + service.instance.id +
                      "\": commands come only from the configuration, so that nobody can run programs here over "
                      "the network",
                  "let the agent read the file, with the setting service_files");
    }
    for (const agent::CheckDefinition& check : service.checks) {
      if (agent::is_placeholder(check))
        return fail(Errc::invalid_argument, "service \"" + service.instance.id + "\": " + check.notes);
    }
    if (auto error = fault_of(service.instance)) return Failure(*std::move(error));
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
  auto found = as_registrations(agent::read_service_files(path));
  if (found && found->bodies.empty())
    return fail(Errc::invalid_argument, "no file in " + path + " defines a service",
                "only *.json and *.hcl are read");
  return found;
}

}  // namespace hearsay::cli
