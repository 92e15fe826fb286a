// Reads service definitions as they are written for Consul, in JSON or HCL.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "agent/checks/definition.h"
#include "hearsay/result.h"

namespace hearsay::agent {

struct ServiceFiles {
  std::vector<ServiceDefinition> services;     // their checks may run programs
  std::vector<CheckDefinition> member_checks;  // of the whole machine
  SeparateChecks checks_of_others;             // of services that the files do not define
  std::vector<std::string> warnings;           // about parts that have no effect
};

// The setting service_files, or `hearsay service register --file`.
enum class FilesFor : std::uint8_t { agent, command };

// For the command. The text is {"Name": ...}, or has "service" or "services". Errors: invalid_argument.
Result<ServiceFiles> parse_service_file(std::string_view text);
// A file, or all *.json and *.hcl files of a directory in the order of their names. Errors: also io, too_large.
Result<ServiceFiles> read_service_files(const std::string& path, FilesFor user);

}  // namespace hearsay::agent
