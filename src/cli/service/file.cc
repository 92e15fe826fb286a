#include "cli/service/file.h"

#include <boost/json/value.hpp>
#include <filesystem>
#include <set>
#include <utility>

#include "agent/checks/object_reader.h"
#include "base/ascii.h"
#include "base/listed.h"
#include "cli/service/hcl.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

Result<json::value> parse_json_or_hcl(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  if (text.find_first_not_of(" \t\r\n") != text.find_first_of("{[") || text.empty()) return parse_hcl(text);
  auto parsed = disk::parse_json(text);
  if (!parsed) return fail(Errc::invalid_argument, "the file is " + parsed.error().cause, parsed.error().cure);
  const std::string repeated = disk::describe_repeated_key(text);
  if (!repeated.empty()) return fail(Errc::invalid_argument, repeated, "keep one of them, or write a list");
  return parsed;
}

bool has_key_in_any_case(const json::object& object, std::string_view name) {
  for (const auto& entry : object) {
    if (base::lower_case(entry.key()) == name && !entry.value().is_null()) return true;
  }
  return false;
}

class ServiceFileReader {
 public:
  // `may_have_none`: it may be a file with other settings of Consul's agent.
  Result<void> read(std::string_view text, const std::string& path, bool may_have_none) {
    place_ = path.empty() ? "" : path + ": ";
    const auto file = parse_json_or_hcl(text);
    const Result<void> done = file ? add_file(*file, may_have_none) : Failure(file.error());
    if (!done) return fail(Errc::invalid_argument, place_ + done.error().cause, done.error().cure);
    return {};
  }

  Registrations found;

 private:
  Result<void> add_file(const json::value& file, bool may_have_none) {
    const json::object* object = file.if_object();
    if (object == nullptr) return add_service(file);
    json::array services;
    std::vector<std::string> others;
    bool has_name = false;
    for (const auto& [key, value] : *object) {
      const std::string name = base::lower_case(key);
      has_name = has_name || name == "name" || (name == "service" && value.is_string());
      if (name != "service" && name != "services") {
        others.emplace_back(key);
      } else if (const auto* list = value.if_array()) {
        services.insert(services.end(), list->begin(), list->end());
      } else if (value.is_object()) {
        services.push_back(value);
      }
    }
    // Consul's configuration entries, such as service-defaults, have a name and a kind.
    has_name = has_name && !agent::ObjectReader(*object, agent::Source::consul_file).has("kind");
    if (services.empty() && (has_name || !may_have_none)) return add_service(file);
    if (has_key_in_any_case(*object, "check") || has_key_in_any_case(*object, "checks")) {
      return fail(Errc::invalid_argument, "the file has checks beside its services",
                  "write each into the service that it checks: without it, the service would look healthy");
    }
    if (!others.empty())
      found.warnings.push_back(place_ + "these keys define no service, and are skipped: " + base::listed(others));
    for (const json::value& service : services) {
      if (auto added = add_service(service); !added) return added;
    }
    return {};
  }

  Result<void> add_service(const json::value& definition) {
    if (!definition.is_object() || definition.get_object().empty()) {
      return fail(Errc::invalid_argument, "the file describes no service",
                  R"(write for example {"name":"web","port":8080}, as for Consul)");
    }
    const auto service = agent::read_service(definition.get_object(), agent::Source::consul_file);
    if (!service) return Failure(service.error());
    const std::string& id = service->instance.id;
    if (!ids_.insert(id).second)
      return fail(Errc::invalid_argument, "two services have the id \"" + id + "\"",
                  "give each an \"id\" of its own");
    if (ids_.size() > agent::kInstancesMax)
      return fail(Errc::invalid_argument,
                  "an agent has at most " + std::to_string(agent::kInstancesMax) + " services");
    for (const agent::CheckDefinition& check : service->checks) {
      if (!check.id.empty() && !check_ids_.insert(check.id).second)
        return fail(Errc::invalid_argument, "two checks have the id \"" + check.id + "\"", "give each its own");
    }
    for (const char* key : {"connect", "token", "namespace", "partition", "locality"}) {
      if (has_key_in_any_case(definition.get_object(), key))
        found.warnings.push_back(place_ + "service \"" + id + "\": \"" + key + "\" has no effect in hearsay");
    }
    for (const std::string& doubt : agent::doubts_about_service(definition.get_object()))
      found.warnings.push_back(place_ + "service \"" + id + "\": " + doubt);
    found.bodies.push_back(agent::definition_view(*service));
    found.bodies.back()["id"] = id;
    return {};
  }

  std::string place_;  // begins each message
  std::set<std::string> ids_;
  std::set<std::string> check_ids_;
};

Result<std::set<std::string>> service_files_in(const std::string& directory) {
  std::set<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = base::lower_case(entry->path().filename().string());
    if (!name.starts_with('.') && (name.ends_with(".json") || name.ends_with(".hcl")))
      files.insert(entry->path().string());
  }
  if (error) return fail(Errc::io, "cannot read " + directory + ": " + error.message(), "check its permissions");
  return files;
}

}  // namespace

Result<Registrations> read_service_file(std::string_view text) {
  ServiceFileReader reader;
  if (const auto read = reader.read(text, "", false); !read) return Failure(read.error());
  return std::move(reader.found);
}

Result<Registrations> read_service_path(const std::string& path) {
  std::error_code unreadable;  // reading it says why
  const bool is_directory = std::filesystem::is_directory(path, unreadable);
  const auto files = is_directory ? service_files_in(path) : std::set{path};
  if (!files) return Failure(files.error());
  ServiceFileReader reader;
  for (const std::string& file : *files) {
    const auto text = disk::read_file(file);
    if (!text) return Failure(text.error());
    if (const auto read = reader.read(*text, file, is_directory); !read) return Failure(read.error());
  }
  if (reader.found.bodies.empty())
    return fail(Errc::invalid_argument, "no file in " + path + " defines a service",
                "only *.json and *.hcl are read");
  return std::move(reader.found);
}

}  // namespace hearsay::cli
