#include "agent/config/service_files.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <filesystem>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "agent/checks/object_reader.h"
#include "agent/checks/saved_services.h"
#include "agent/config/go_strings.h"
#include "agent/config/hcl.h"
#include "base/ascii.h"
#include "base/listed.h"
#include "base/words.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

// Enough for all services and checks that an agent can have, even with generous indentation.
constexpr std::size_t kServiceFileBytesMax = std::size_t{32} << 20;

Result<json::value> parse_json_or_hcl(std::string_view text, std::vector<std::string>& warnings) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  // A template writes this for an empty variable.
  if (text.substr(0, text.find_last_not_of(" \t\r\n") + 1) == "null") return json::value(json::object());
  if (text.find_first_not_of(" \t\r\n") != text.find_first_of("{[") || text.empty())
    return parse_hcl(text, &warnings);
  const std::string strict = without_lone_surrogates(std::string(text));
  auto parsed = disk::parse_json(strict);
  if (!parsed) return fail(Errc::invalid_argument, "the file is " + parsed.error().cause, parsed.error().cure);
  const std::string repeated = disk::describe_repeated_key(strict);
  if (!repeated.empty())
    warnings.push_back(repeated + "; as in Consul, the last one counts, so write a list to keep all");
  return parsed;
}

// Converters from HCL to JSON write each block as a list of one table, and Consul reads that as the table.
void unwrap_single_blocks(json::value& value) {
  if (auto* list = value.if_array()) std::ranges::for_each(*list, unwrap_single_blocks);
  if (!value.is_object()) return;
  for (auto& entry : value.get_object()) {
    json::value& inner = entry.value();
    unwrap_single_blocks(inner);
    auto* list = inner.if_array();
    if (list == nullptr || list->size() != 1 || !list->front().is_object() || list->front().get_object().empty())
      continue;
    json::value table = std::move(list->front());
    inner = std::move(table);
  }
}

// One table, or a list of them.
json::array tables_in(const json::value& value) {
  if (const auto* list = value.if_array()) return *list;
  return value.is_object() ? json::array(1, value) : json::array();
}

// Consul reads "services" before "service", and "checks" before "check", wherever they stand.
void add_tables(json::array& to, bool is_plural, const json::value& value) {
  const json::array tables = tables_in(value);
  to.insert(is_plural ? to.begin() : to.end(), tables.begin(), tables.end());
}

// None: the service does not have both "check" and "checks".
std::optional<json::object> with_checks_in_order_of_consul(const json::object& service) {
  ObjectReader from(service, Source::consul_file);
  if (!from.has("check") || !from.has("checks")) return std::nullopt;
  json::object ordered;
  json::array checks;
  for (const auto& [key, value] : service) {
    const std::string name = base::lower_case(key);
    if (name != "check" && name != "checks") {
      ordered[key] = value;
    } else if (value.is_structured()) {
      add_tables(checks, name == "checks", value);
    } else {
      return std::nullopt;  // reading it says what is wrong
    }
  }
  ordered["checks"] = std::move(checks);
  return ordered;
}

// The key that was probably meant; empty: none.
std::string_view meant_key(const std::string& key, const json::value& value) {
  static constexpr std::string_view kOfTables[] = {"service", "services", "check", "checks"};
  static constexpr std::string_view kOfTexts[] = {"name"};
  const std::string_view meant =
      value.is_structured() ? base::closest(key, kOfTables) : base::closest(key, kOfTexts);
  // Similar words of another length are settings, such as `node_name`.
  const bool is_as_long = key.size() <= meant.size() + 1 && meant.size() <= key.size() + 1;
  return is_as_long && meant != key ? meant : std::string_view();
}

// Tells a service without a name from a file that has none, such as one with the settings of Consul's agent.
bool resembles_service(const json::object& file) {
  static constexpr std::string_view kKeysOfServices[] = {"id", "port", "address", "tags", "meta"};
  return std::ranges::any_of(file, [&](const auto& entry) {
    const std::string key = base::lower_case(entry.key());
    if (key == "service" || key == "services") return !entry.value().is_structured() && !entry.value().is_null();
    return std::ranges::count(kKeysOfServices, key) > 0;
  });
}

class ServiceFileReader {
 public:
  explicit ServiceFileReader(FilesFor user) : user_(user) {}

  Result<void> read(std::string_view text, const std::string& path, bool is_in_directory) {
    place_ = path.empty() ? "" : path + ": ";
    std::vector<std::string> warnings;
    auto file = parse_json_or_hcl(text, warnings);
    for (const std::string& warning : warnings) found_.warnings.push_back(place_ + warning);
    if (file) unwrap_single_blocks(*file);
    const Result<void> done = file ? add_file(*file, is_in_directory) : Failure(file.error());
    if (!done) return fail(Errc::invalid_argument, place_ + done.error().cause, done.error().cure);
    return {};
  }

  // After all files, because a check may come before its service.
  ServiceFiles finish() {
    resolve_repeated_ids();
    for (SeparateCheck& separate : separate_checks_) {
      if (separate.service.empty()) {
        found_.member_checks.push_back(std::move(separate.check));
        continue;
      }
      const auto service = places_.find(separate.service);
      if (service != places_.end()) {
        found_.services[service->second].checks.push_back(std::move(separate.check));
        continue;
      }
      found_.checks_of_others.emplace_back(std::move(separate.service), std::move(separate.check));
    }
    return std::move(found_);
  }

 private:
  // A check beside the services, which names its own with "service_id", or else is about the whole machine.
  struct SeparateCheck {
    std::string service;
    CheckDefinition check;
  };

  Result<void> add_file(const json::value& file, bool is_in_directory) {
    const json::object* object = file.if_object();
    if (object == nullptr) return add_service(file);
    json::array services;
    json::array checks;
    std::vector<std::string> others;
    std::string hint;
    bool has_name = false;
    for (const auto& [key, value] : *object) {
      const std::string name = base::lower_case(key);
      has_name = has_name || name == "name" || (name == "service" && value.is_string());
      if (name == "service" || name == "services") {
        add_tables(services, name == "services", value);
      } else if (name == "check" || name == "checks") {
        add_tables(checks, name == "checks", value);
      } else {
        others.emplace_back(key);
        if (const std::string_view meant = meant_key(name, value); !meant.empty())
          hint = "did you mean \"" + std::string(meant) + "\" instead of \"" + std::string(key) + "\"?";
      }
    }
    // Consul's configuration entries, such as service-defaults, have a name and a kind.
    has_name = has_name && !ObjectReader(*object, Source::consul_file).has("kind");
    const bool lacks_name = checks.empty() && !is_in_directory && resembles_service(*object);
    if (services.empty() && (has_name || lacks_name)) return add_service(file);
    if (services.empty() && checks.empty() && !is_in_directory && !hint.empty())
      return fail(Errc::invalid_argument, "the file describes no service", hint);
    for (const json::value& check : checks) {
      if (auto added = add_separate_check(check); !added) return added;
    }
    if (!others.empty())
      found_.warnings.push_back(place_ + "these keys define no service, and are skipped: " + base::listed(others) +
                                (hint.empty() ? "" : "; " + hint));
    for (const json::value& service : services) {
      if (auto added = add_service(service); !added) return added;
    }
    return {};
  }

  Result<void> add_separate_check(const json::value& definition) {
    if (!definition.is_object())
      return fail(Errc::invalid_argument, "a check is not a table", "write its keys and values");
    SkippedKeys skipped;
    const auto read = read_check(definition.get_object(), Source::consul_file, &skipped);
    // Consul's command does not look at separate checks, so none of them may keep a service from being registered.
    if (user_ == FilesFor::command && (!read || read->second.kind == CheckDefinition::Kind::command)) {
      found_.warnings.push_back(
          place_ + "a check is not registered: " +
          (read ? "\"" + read->second.id + "\" runs a program, which needs the setting service_files"
                : describe(read.error())));
      return {};
    }
    if (!read) return Failure(read.error());
    const auto& [service, check] = *read;
    warn_of("check \"" + check.id + "\"", skipped);
    warn_if_unusable(check);
    if (!check_owners_.insert_or_assign(check.id, service).second) {
      separate_checks_.erase(separate_by_id_.at(check.id));
      found_.warnings.push_back(place_ + "two checks have the id \"" + check.id +
                                "\"; as in Consul, the last one counts");
    }
    separate_by_id_[check.id] = separate_checks_.insert(separate_checks_.end(), SeparateCheck{service, check});
    return {};
  }

  // The last check with an id keeps it, and separate checks come after all others. Consul drops the earlier check,
  // but a service must not look healthy because another one took its check.
  void resolve_repeated_ids() {
    for (auto service = found_.services.rbegin(); service != found_.services.rend(); ++service) {
      const std::string& id = service->instance.id;
      for (auto check = service->checks.end(); check != service->checks.begin();) {
        --check;
        const auto [owner, is_new] = check_owners_.emplace(check->id, id);
        if (is_new) continue;
        const std::string cause = "service \"" + id + "\": two checks have the id \"" + check->id + "\"; ";
        if (owner->second == id) {
          found_.warnings.push_back(cause + "as in Consul, the last one counts");
          check = service->checks.erase(check);
        } else {
          check->original_id = check->id;
          while (!check_owners_.emplace(check->id, id).second) check->id += ":" + id;
          found_.warnings.push_back(cause + "the check of this service is renamed to \"" + check->id + "\"");
        }
      }
    }
  }

  void warn_if_unusable(const CheckDefinition& check) {
    if (is_placeholder(check))
      found_.warnings.push_back(place_ + "the check \"" + check.id + "\" is always critical: " + check.notes);
  }

  void warn_of(const std::string& subject, const SkippedKeys& skipped) {
    for (const SkippedKey& key : skipped)
      found_.warnings.push_back(place_ + subject + ": \"" + key.name + "\" " + key.why);
  }

  Result<void> add_service(const json::value& definition) {
    if (!definition.is_object() || definition.get_object().empty()) {
      return fail(Errc::invalid_argument, "the file describes no service",
                  R"(write for example {"service":{"name":"web","port":8080}}, as for Consul)");
    }
    // This is what `service "web" { ... }` becomes.
    if (std::ranges::all_of(definition.get_object(), [](const auto& entry) { return entry.value().is_object(); })) {
      return fail(Errc::invalid_argument, "a service has no name; as in Consul, its block takes no label",
                  R"(write service { name = "web" ... })");
    }
    SkippedKeys skipped;
    // The order decides the ids of checks without one. The command keeps that of release 0.4.
    const auto ordered = with_checks_in_order_of_consul(definition.get_object());
    const bool follows_consul = ordered && user_ == FilesFor::agent;
    const auto service =
        read_service(follows_consul ? *ordered : definition.get_object(), Source::consul_file, &skipped);
    if (!service) return Failure(service.error());
    if (ordered && !follows_consul)
      skipped.push_back(
          {"check", "is numbered before \"checks\" here, but after them in Consul; put all into \"checks\""});
    const std::string& id = service->instance.id;
    const auto [place, is_new] = places_.emplace(id, found_.services.size());
    ServiceDefinition& kept = is_new ? found_.services.emplace_back() : found_.services[place->second];
    if (!is_new)
      found_.warnings.push_back(place_ + "two services have the id \"" + id +
                                "\"; as in Consul, the last one counts");
    if (places_.size() > kInstancesMax)
      return fail(Errc::invalid_argument, "an agent has at most " + std::to_string(kInstancesMax) + " services");
    for (const CheckDefinition& check : service->checks) warn_if_unusable(check);
    warn_of("service \"" + id + "\"", skipped);
    for (const std::string& doubt : doubts_about_service(definition.get_object()))
      found_.warnings.push_back(place_ + "service \"" + id + "\": " + doubt);
    kept = *service;
    return {};
  }

  FilesFor user_;
  std::string place_;  // begins each message
  ServiceFiles found_;
  std::map<std::string, std::size_t> places_;  // in found_.services, by id
  std::list<SeparateCheck> separate_checks_;
  std::map<std::string, std::list<SeparateCheck>::iterator> separate_by_id_;
  std::map<std::string, std::string> check_owners_;  // the id of the instance, by that of the check
};

Result<std::set<std::string>> service_files_in(const std::string& directory) {
  std::set<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = base::lower_case(entry->path().filename().string());
    if (std::error_code unknown; entry->is_directory(unknown)) continue;
    if (!name.starts_with('.') && (name.ends_with(".json") || name.ends_with(".hcl")))
      files.insert(entry->path().string());
  }
  if (error) return fail(Errc::io, "cannot read " + directory + ": " + error.message(), "check its permissions");
  return files;
}

}  // namespace

Result<ServiceFiles> parse_service_file(std::string_view text) {
  ServiceFileReader reader(FilesFor::command);
  if (const auto read = reader.read(text, "", false); !read) return Failure(read.error());
  return reader.finish();
}

Result<ServiceFiles> read_service_files(const std::string& path, FilesFor user) {
  std::error_code unreadable;  // reading it says why
  const bool is_directory = std::filesystem::is_directory(path, unreadable);
  const auto files = is_directory ? service_files_in(path) : std::set{path};
  if (!files) return Failure(files.error());
  ServiceFileReader reader(user);
  for (const std::string& file : *files) {
    const auto text = disk::read_file(file, kServiceFileBytesMax);
    if (!text) return Failure(text.error());
    if (const auto read = reader.read(*text, file, is_directory); !read) return Failure(read.error());
  }
  return reader.finish();
}

}  // namespace hearsay::agent
