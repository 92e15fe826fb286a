#include "cli/service/file.h"

#include <algorithm>

#include "agent/config/published_size.h"
#include "agent/config/service_files.h"
#include "base/hex.h"
#include "base/sha256.h"
#include "base/utf8.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

constexpr const char* kUseServiceFiles = "let the agent read the file, with the setting service_files";
constexpr std::size_t kShortenedBytes = 100;

json::object body_of(const agent::ServiceDefinition& service) {
  json::object body = agent::definition_view(service);
  body["id"] = service.instance.id;
  return body;
}

// Which limit of a registration it exceeds. Consul's files have no such limits.
std::optional<Error> excess_of(const agent::ServiceDefinition& service) {
  if (const auto read = agent::read_service(body_of(service), agent::Source::api); !read) return read.error();
  return fault_of(agent::least_published(service));
}

// The hash at the end keeps texts apart that begin alike.
std::string shortened(const std::string& text) {
  const std::string ending = "-" + base::to_hex(base::sha256(as_bytes(text))).substr(0, 16);
  std::string_view rest = text;
  while (text.size() - rest.size() < kShortenedBytes) base::take_rune(rest);
  return text.substr(0, text.size() - rest.size()) + ending;
}

void shorten_check_names(agent::ServiceDefinition& service, std::vector<std::string>& warnings) {
  const auto shorten = [&](std::string& text, const std::string& what) {
    if (text.size() <= agent::kCheckIdBytesMax) return;
    text = shortened(text);
    warnings.push_back("the " + what + " of a check of the service \"" + service.instance.id + "\" has more than " +
                       std::to_string(agent::kCheckIdBytesMax) + " bytes, so it becomes \"" + text +
                       "\"; to keep it, " + kUseServiceFiles);
  };
  for (agent::CheckDefinition& check : service.checks) {
    shorten(check.id, "id");
    shorten(check.name, "name");
  }
}

// One service that the agent would refuse must not keep the others from being registered.
void make_acceptable(agent::ServiceDefinition& service, std::vector<std::string>& warnings) {
  const std::string& id = service.instance.id;
  const std::string subject = "the service \"" + id + "\"";
  const auto make_critical = [&](const std::string& part, const Error& reason) {
    warnings.push_back(subject + " is always critical: " + describe(reason));
    service.checks.push_back(agent::make_unusable_check("_definition:" + id + ":" + part, "Definition", reason));
  };
  // Reading the file has checked everything but the address and the sizes.
  if (const auto error = fault_of(service.instance)) {
    service.instance.address.clear();
    make_critical("address", *error);
  }
  shorten_check_names(service, warnings);
  if (!excess_of(service)) return;
  if (agent::drop_notes(service))
    warnings.push_back(subject + " is too large with the notes of its checks, so they are left out");
  if (const auto excess = excess_of(service)) {
    service.checks.clear();
    make_critical("size", {excess->code, excess->cause, kUseServiceFiles});
    if (excess_of(service)) service.instance.tags.clear();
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
  for (const std::string& skipped : describe_skipped_checks(*files))
    registrations.warnings.push_back(skipped + "; " + kUseServiceFiles);
  for (agent::ServiceDefinition& service : files->services) {
    if (std::ranges::count(service.checks, agent::CheckDefinition::Kind::command, &agent::CheckDefinition::kind) !=
        0) {
      return fail(Errc::invalid_argument,
                  "service \"" + service.instance.id +
                      "\": commands come only from the configuration, so that nobody can run programs here over "
                      "the network",
                  kUseServiceFiles);
    }
    make_acceptable(service, registrations.warnings);
    registrations.bodies.push_back(body_of(service));
    agent::drop_notes(service);
    registrations.without_notes.push_back(body_of(service));
  }
  if (registrations.bodies.empty())
    registrations.warnings.emplace_back(
        "no service is defined, so nothing is registered; in a directory, only *.json and *.hcl are read");
  return registrations;
}

}  // namespace

Result<Registrations> read_service_file(std::string_view text) {
  return as_registrations(agent::parse_service_file(text));
}

Result<Registrations> read_service_path(const std::string& path) {
  return as_registrations(agent::read_service_files(path, agent::FilesFor::command));
}

}  // namespace hearsay::cli
