#include "agent/checks/saved_services.h"

#include <unistd.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "agent/checks/object_reader.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"
#include "runtime/net/thread.h"

namespace hearsay::agent {
namespace {

constexpr std::int64_t kServicesFormat = 1;
constexpr std::chrono::seconds kSaveAgainAfter{10};

std::int64_t unix_ms(WallTime time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

std::optional<SavedReport> read_report(const boost::json::value& from) {
  const auto* object = from.if_object();
  const auto* health = object == nullptr ? nullptr : object->if_contains("health");
  const auto* output = object == nullptr ? nullptr : object->if_contains("output");
  const auto* until = object == nullptr ? nullptr : object->if_contains("until");
  if (health == nullptr || !health->is_string() || output == nullptr || !output->is_string() || until == nullptr ||
      !until->is_int64() || until->get_int64() < 0 || until->get_int64() > std::int64_t{1} << 42) {
    return std::nullopt;
  }
  const auto read = read_health(std::string_view(health->get_string()));
  if (!read) return std::nullopt;
  return SavedReport{*read, std::string(std::string_view(output->get_string())),
                     WallTime(std::chrono::milliseconds(until->get_int64()))};
}

// Reads the keys that version 0.3 does not write.
void read_additions(const boost::json::object& all, SavedServices& to) {
  if (const auto* boot = all.if_contains("boot"); boot != nullptr && boot->is_string())
    to.boot = std::string_view(boot->get_string());
  if (const auto* listeners = all.if_contains("listeners"); listeners != nullptr && listeners->is_object()) {
    for (const auto& [id, entry] : listeners->get_object()) {
      if (!entry.is_object()) continue;
      ObjectReader from(entry.get_object(), Source::api);
      const auto port = static_cast<std::uint16_t>(from.number({"port"}, 0, 1, 65535));
      if (port != 0) to.listeners[id] = {port, from.flag({"gone"})};
    }
  }
  if (const auto* ids = all.if_contains("enable_tag_override"); ids != nullptr && ids->is_object()) {
    for (ServiceDefinition& service : to.services)
      service.instance.enable_tag_override = ids->get_object().contains(service.instance.id);
  }
}

bool runs_command(const CheckDefinition& check) { return check.kind == CheckDefinition::Kind::command; }

// These two are as lenient as the configuration, but a user who may write to this file still cannot run commands.
Result<ServiceDefinition> read_saved_service(const boost::json::object& entry) {
  auto service = read_service(entry, Source::file);
  if (service && std::ranges::any_of(service->checks, runs_command)) return read_service(entry, Source::api);
  return service;
}
Result<std::pair<std::string, CheckDefinition>> read_saved_check(const boost::json::object& entry) {
  auto check = read_check(entry, Source::file);
  if (check && runs_command(check->second)) return read_check(entry, Source::api);
  return check;
}

CheckDefinition make_placeholder(std::string id, const Error& error) {
  CheckDefinition check;
  check.id = std::move(id);
  check.name = "Saved definition";
  check.notes = "this version cannot use what was saved, so register it again: " + describe(error);
  return check;
}

// Leaves out each key that is refused, and all checks, because one of them could deregister the service.
Result<ServiceDefinition> readable_part_of(const boost::json::object& entry) {
  boost::json::object part;
  for (const char* key : {"name", "id"}) {
    if (entry.contains(key)) part[key] = entry.at(key);
  }
  for (const auto& [key, value] : entry) {
    if (part.emplace(key, value).second && !read_saved_service(part)) part.erase(key);
  }
  auto service = read_saved_service(part);
  if (service) service->checks.clear();
  return service;
}

Result<void> add_saved_service(const boost::json::object& entry, SavedServices& to) {
  auto service = read_saved_service(entry);
  if (!service) {
    const Error error = service.error();
    service = readable_part_of(entry);
    if (!service) return Failure(error);
    service->checks = {make_placeholder("_saved:" + service->instance.id, error)};
    to.unread[service->checks.front().id] = entry;
  }
  to.services.push_back(*std::move(service));
  return {};
}

Result<void> add_saved_check(const boost::json::object& entry, SavedServices& to) {
  auto check = read_saved_check(entry);
  if (check) {
    to.checks.push_back(*std::move(check));
    return {};
  }
  ObjectReader from(entry, Source::api);
  const std::string id = from.text({"id"}, kCheckIdBytesMax);
  if (id.empty()) return Failure(check.error());
  to.checks.emplace_back(from.text({"service_id"}, kInstanceIdBytesMax), make_placeholder(id, check.error()));
  to.unread[id] = entry;
  return {};
}

// Null: it is an ordinary check.
const boost::json::object* unread_entry_of(const CheckDefinition& check, const SavedServices& saved) {
  const auto entry = saved.unread.find(check.id);
  return is_placeholder(check) && entry != saved.unread.end() ? &entry->second : nullptr;
}

// Earlier releases drop a whole service if they do not know the kind of one check. So such a check is saved under
// this top-level key, by its id. In its usual place is a ttl check, which they show as critical.
constexpr const char* kNewerChecksKey = "newer_checks";
// They drop that key when they save, but keep notes. So the notes of the ttl check have the definition, too.
constexpr std::string_view kStandInNotes = "this check needs a later version of hearsay: ";
constexpr std::size_t kOldNotesBytesMax = 4096;  // what they accept

std::string make_stand_in_notes(boost::json::object check) {
  // Notes are published, and a header or a body may have a password. The newer kinds use neither.
  for (const char* key : {"id", "service_id", "header", "body"}) check.erase(key);
  const auto notes = [&] { return std::string(kStandInNotes) + boost::json::serialize(check); };
  if (notes().size() > kOldNotesBytesMax) check.erase("notes");
  return notes().size() <= kOldNotesBytesMax ? notes() : "a downgrade has lost this check, so register it again";
}

std::optional<boost::json::object> read_stand_in_notes(const boost::json::object& check) {
  const auto* notes = check.if_contains("notes");
  if (notes == nullptr || !notes->is_string()) return std::nullopt;
  const std::string_view text(notes->get_string());
  if (!text.starts_with(kStandInNotes)) return std::nullopt;
  const auto parsed = disk::parse_json(text.substr(kStandInNotes.size()));
  if (!parsed || !parsed->is_object()) return std::nullopt;
  boost::json::object real = parsed->get_object();
  for (const char* key : {"id", "service_id"}) {
    real.erase(key);
    if (check.contains(key)) real[key] = check.at(key);
  }
  return real;
}

template <class Visit>
void for_each_saved_check(boost::json::object& all, const Visit& visit) {
  const auto visit_checks_of = [&](boost::json::object& owner) {
    auto* checks = owner.if_contains("checks");
    if (checks == nullptr || !checks->is_array()) return;
    for (auto& check : checks->get_array()) {
      const auto* id = check.is_object() ? check.get_object().if_contains("id") : nullptr;
      if (id != nullptr && id->is_string())
        visit(std::string(std::string_view(id->get_string())), check.get_object());
    }
  };
  visit_checks_of(all);
  for (auto& service : all.at("services").get_array()) {
    if (service.is_object()) visit_checks_of(service.get_object());
  }
}

void set_newer_checks_aside(boost::json::object& all) {
  static constexpr const char* kNewerKeys[] = {"udp", "alias_node", "h2ping", "tcp_use_tls", "unusable"};
  boost::json::object newer;
  for_each_saved_check(all, [&](const std::string& id, boost::json::object& check) {
    const bool is_newer = std::ranges::any_of(kNewerKeys, [&](const char* key) { return check.contains(key); });
    if (!is_newer && !read_stand_in_notes(check)) return;  // a client's notes must not become a definition
    boost::json::object stand_in{{"id", id}, {"ttl", "1s"}, {"notes", make_stand_in_notes(check)}};
    if (const auto* service = check.if_contains("service_id")) stand_in["service_id"] = *service;
    newer[id] = std::exchange(check, std::move(stand_in));
  });
  if (!newer.empty()) all[kNewerChecksKey] = std::move(newer);
}

void put_newer_checks_back(boost::json::object& all) {
  const auto* newer = all.if_contains(kNewerChecksKey);
  for_each_saved_check(all, [&](const std::string& id, boost::json::object& check) {
    const auto* real = newer != nullptr && newer->is_object() ? newer->get_object().if_contains(id) : nullptr;
    if (real != nullptr && real->is_object()) {
      check = real->get_object();
    } else if (auto noted = read_stand_in_notes(check)) {
      check = *std::move(noted);
    }
  });
}

// The whole file: with many services it is longer than those that people write.
Result<std::string> read_saved(const std::string& path) { return disk::read_file(path, SIZE_MAX); }

std::string cure_for_unreadable(const std::string& path, const Error& error) {
  if (::access(path.c_str(), R_OK) == 0 || errno != EACCES) return error.cure;
  const std::string user = std::to_string(::geteuid());
  return "let the user of this agent read it (`chown " + user + " " + path + "`)";
}

}  // namespace

std::string encode_services(const SavedServices& saved) {
  boost::json::array services;
  boost::json::object tag_overrides;
  for (const ServiceDefinition& service : saved.services) {
    boost::json::object view = definition_view(service);
    if (view.erase("enable_tag_override") != 0) tag_overrides[service.instance.id] = true;
    if (const auto* unread = service.checks.empty() ? nullptr : unread_entry_of(service.checks.front(), saved))
      view = *unread;
    services.emplace_back(std::move(view));
  }
  boost::json::array checks;
  for (const auto& [service, check] : saved.checks) {
    boost::json::object view = definition_view(check);
    if (!service.empty()) view["service_id"] = service;
    if (const auto* unread = unread_entry_of(check, saved)) view = *unread;
    checks.emplace_back(std::move(view));
  }
  boost::json::object maintenance;
  for (const auto& [id, reason] : saved.maintenance) maintenance[id] = disk::clean_text(reason);
  boost::json::object reports;
  for (const auto& [id, report] : saved.reports) {
    reports[id] = boost::json::object{
        {"health", name_of(report.health)}, {"output", report.output}, {"until", unix_ms(report.until)}};
  }
  boost::json::object listeners;
  for (const auto& [id, listener] : saved.listeners)
    listeners[id] = boost::json::object{{"port", listener.port}, {"gone", listener.is_gone}};
  boost::json::object all{{"version", kServicesFormat},
                          {"services", std::move(services)},
                          {"checks", std::move(checks)},
                          {"maintenance", std::move(maintenance)},
                          {"reports", std::move(reports)}};
  if (!listeners.empty()) all["listeners"] = std::move(listeners);
  if (!saved.boot.empty()) all["boot"] = saved.boot;
  if (!tag_overrides.empty()) all["enable_tag_override"] = std::move(tag_overrides);
  set_newer_checks_aside(all);
  return disk::pretty(all) + "\n";
}

Result<SavedServices> decode_services(std::string_view text, std::vector<std::string>& errors) {
  auto parsed = disk::parse_json(text);
  if (!parsed) return Failure(parsed.error());
  const auto damaged = [](const char* how) { return fail(Errc::invalid_argument, how); };
  auto* all = parsed->if_object();
  if (all == nullptr) return damaged("it is not a JSON object");
  const auto* version = all->if_contains("version");
  if (version == nullptr || *version != kServicesFormat) return damaged("its version is unknown");
  const auto* services = all->if_contains("services");
  const auto* checks = all->if_contains("checks");
  const auto* maintenance = all->if_contains("maintenance");
  const auto* reports = all->if_contains("reports");
  if (services == nullptr || !services->is_array() || checks == nullptr || !checks->is_array() ||
      maintenance == nullptr || !maintenance->is_object() || reports == nullptr || !reports->is_object()) {
    return damaged("a part of it is missing");
  }
  put_newer_checks_back(*all);
  SavedServices saved;
  const auto take = [&](const boost::json::value& entry, auto* add) {
    const boost::json::object none;
    if (const auto added = add(entry.is_object() ? entry.get_object() : none, saved); !added)
      errors.push_back(describe(added.error()));
  };
  for (const auto& entry : services->get_array()) take(entry, add_saved_service);
  for (const auto& entry : checks->get_array()) take(entry, add_saved_check);
  for (const auto& [id, reason] : maintenance->get_object()) {
    if (reason.is_string()) saved.maintenance[id] = std::string_view(reason.get_string());
  }
  for (const auto& [id, entry] : reports->get_object()) {
    if (auto report = read_report(entry)) saved.reports[id] = *std::move(report);
  }
  read_additions(*all, saved);
  return saved;
}

ServicesFile::~ServicesFile() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

SavedServices ServicesFile::load() {
  std::error_code error;
  if (!std::filesystem::exists(path_, error) && !error) return {};
  const auto text = read_saved(path_);
  if (!text) {
    keeps_file_ = true;
    const std::string cause =
        text.error().cause + "; " + cure_for_unreadable(path_, text.error()) + ", and restart the agent";
    log_.error(
        "the registered services are not restored, and new ones are not saved, so that the file stays as it "
        "is: " +
        cause);
    const std::lock_guard lock(mutex_);
    error_ = cause;
    return {};
  }
  std::vector<std::string> errors;
  auto saved = decode_services(*text, errors);
  if (!saved) {
    const std::string aside = path_ + ".damaged";
    const bool moved = std::rename(path_.c_str(), aside.c_str()) == 0;
    log_.error("the registered services are lost, because " + path_ + " is damaged (" + saved.error().cause + ")" +
               (moved ? "; it is now " + aside : ""));
    return {};
  }
  for (const std::string& reason : errors) log_.warning("not registered again: " + reason);
  latest_ = *text;
  return *std::move(saved);
}

std::string ServicesFile::error() const {
  const std::lock_guard lock(mutex_);
  return error_;
}

void ServicesFile::save(SavedServices services) {
  if (keeps_file_) return;
  {
    const std::lock_guard lock(mutex_);
    waiting_ = std::move(services);
  }
  wake_.notify_one();
  if (thread_.joinable()) return;
  try {
    thread_ = net::start_thread("hearsay save", [this] { run(); });
  } catch (const std::system_error& error) {
    log_.error(std::string("the registered services are not saved: no thread: ") + error.what());
  }
}

void ServicesFile::run() {
  std::optional<std::string> text;  // not written yet
  std::unique_lock lock(mutex_);
  for (;;) {
    const auto has_work = [this] { return waiting_ || ending_; };
    if (text) {
      wake_.wait_for(lock, kSaveAgainAfter, has_work);
    } else {
      wake_.wait(lock, has_work);
    }
    const std::optional<SavedServices> services = std::exchange(waiting_, std::nullopt);
    const bool last = ending_;
    std::string error = error_;
    lock.unlock();
    if (services) {
      if (std::string encoded = encode_services(*services); encoded != latest_) text = latest_ = std::move(encoded);
    }
    if (text) {
      const auto written = disk::replace_file(path_, *text, "--data-dir");
      if (!written && error.empty())
        log_.error("the registered services are not saved: " + describe(written.error()));
      if (written && !error.empty()) log_.info("the registered services are saved again");
      error = written ? "" : describe(written.error());
      if (written) text.reset();
    }
    lock.lock();
    error_ = std::move(error);
    if (last) return;
  }
}

}  // namespace hearsay::agent
