#include "agent/config/config.h"

#include <unistd.h>

#include <algorithm>

#include "agent/config/consistency.h"
#include "agent/config/file.h"
#include "agent/config/secrets.h"
#include "agent/config/settings.h"
#include "agent/serf/config/translate.h"

namespace hearsay::agent {
namespace {

constexpr std::string_view kOffIfEmpty[] = {"http",         "https",    "http_socket",   "dns",     "consul",
                                            "consul_https", "serf_rpc", "serf_snapshot", "discover"};
constexpr std::string_view kUnset = "is a variable not set?";

std::string first_text(const Given& given) {
  const auto* text = std::get_if<std::string>(&given.value);
  const auto* list = std::get_if<settings::Texts>(&given.value);
  return text != nullptr ? *text : list != nullptr && !list->empty() ? list->front() : "";
}

// An error about a handler may quote its program, and arguments that were written into the same text.
Secrets secrets_given(const Given& given) {
  Secrets secrets;
  const settings::Value value = settings::parse_written(first_text(given)).value_or(given.value);
  const auto* tables = std::get_if<std::vector<settings::Table>>(&value);
  if (tables == nullptr) return secrets;
  for (const settings::Table& table : *tables) {
    const Given* run = find_key(table, "run");
    settings::Texts program{run == nullptr ? "" : first_text(*run)};
    secrets.take_from(program);
  }
  return secrets;
}

void read_given(const settings::Settings& rows, const Given& given, Loaded& loaded) {
  if (given.key == kRetired) {
    return loaded.warnings.push_back(given.where + ": " + given.key +
                                     " has no effect any more: peers are looked for at increasing intervals, up to "
                                     "contact.reconnect_interval; remove it");
  }
  const settings::Setting* row = find_key(rows, given.key);
  if (row == nullptr)
    return loaded.errors.push_back({given.where, given.key, "there is no such key", suggest_setting(given.key)});
  const bool is_repeated = std::exchange(loaded.config.places[given.key], given.where) == given.where;
  // `--join $A,$B` leaves a comma.
  const bool is_unset =
      origin_of(given.where) == Origin::flag && first_text(given).find_first_not_of(", ") == std::string::npos;
  if (const auto wrong = row->read(given, loaded.warnings, is_repeated)) {
    const std::string cure = (is_unset ? std::string(kUnset) + " Else " : "") + wrong->cure;
    const Secrets secrets = secrets_given(given);
    loaded.errors.push_back(
        {given.where, given.key, secrets.hide(wrong->cause), secrets.hide(cure), wrong->may_pass});
  } else if (is_unset && std::ranges::count(kOffIfEmpty, given.key) == 0) {
    loaded.warnings.push_back(given.where + " is empty; " + std::string(kUnset));
  } else if (origin_of(given.where) != Origin::file && settings::split_list(first_text(given)).empty() &&
             row->field.type.kind == settings::Kind::list && row->show() != "[]") {
    loaded.warnings.push_back(
        given.where + " adds to the earlier entries, so [] has no effect; remove them where they are given");
  }
}

// By the order of the files and their lines, then flags and defaults.
void sort_errors(std::vector<ConfigError>& errors, const settings::Texts& files) {
  std::ranges::stable_sort(errors, {}, [&files](const ConfigError& error) {
    const auto file =
        std::ranges::find_if(files, [&](const std::string& name) { return error.where.starts_with(name + ":"); });
    return std::pair(file - files.begin(),
                     file == files.end() ? 0 : std::strtoull(error.where.c_str() + file->size() + 1, nullptr, 10));
  });
}

Loaded load_written(Written written, const std::vector<Given>& flags) {
  Loaded loaded{default_config(), std::move(written.errors), std::move(written.warnings), std::move(written.notes),
                std::move(written.empty_files)};
  written.given.insert(written.given.end(), flags.begin(), flags.end());
  host::apply_profile(written.given, loaded.config);
  char host_name[256] = {};
  if (::gethostname(host_name, sizeof host_name - 1) == 0) loaded.config.node.name = host_name;
  const settings::Settings rows = agent_settings(loaded.config);
  for (const Given& given : written.given) read_given(rows, given, loaded);
  for (const settings::Setting& row : rows) {
    if (const auto wrong = row.check()) loaded.refuse(std::string(row.key), wrong->cause, wrong->cure);
  }
  check_consistency(loaded);
  sort_errors(loaded.errors, written.files);
  return loaded;
}

Loaded load_over_serf(const std::vector<std::string>& serf_paths, Written ours, const std::vector<Given>& flags) {
  std::vector<Given> later = ours.given;
  later.insert(later.end(), flags.begin(), flags.end());
  FromSerf serf = translate_serf_config(serf_paths, later);
  const auto prepend = [](auto& to, const auto& from) { to.insert(to.begin(), from.begin(), from.end()); };
  prepend(ours.files, serf.written.files);
  prepend(ours.given, serf.written.given);
  prepend(ours.errors, serf.written.errors);
  prepend(ours.warnings, serf.not_taken_over);
  prepend(ours.warnings, serf.written.warnings);
  prepend(ours.notes, serf.written.notes);
  prepend(ours.empty_files, serf.written.empty_files);
  Loaded loaded = load_written(std::move(ours), flags);
  for (ConfigError& error : loaded.errors) {
    const auto theirs = serf.serf_keys.find({error.where, error.key});
    if (theirs != serf.serf_keys.end()) error.key = theirs->second;
  }
  loaded.not_taken_over = std::move(serf.not_taken_over);
  return loaded;
}

}  // namespace

std::vector<std::string> seeds_of(const AgentConfig& config) {
  std::vector<std::string> seeds = config.join;
  seeds.resize(std::min(seeds.size(), kSeedsMax));
  return seeds;
}

Origin origin_of(std::string_view place) {
  if (place.starts_with("--")) return Origin::flag;
  // Places in files have a line number.
  return place.starts_with("HEARSAY_") && !place.contains(':') ? Origin::environment : Origin::file;
}

const char* name_of(LogFormat format) { return format == LogFormat::json ? "json" : "text"; }

std::string describe(const ConfigError& error) {
  std::string out = error.where;
  if (!error.key.empty() && origin_of(error.where) == Origin::file) out += (out.empty() ? "" : ": ") + error.key;
  out += ": " + error.cause;
  if (!error.cure.empty()) out += "; " + error.cure;
  return out;
}

Loaded load_config(const std::optional<std::string>& path, const std::vector<Given>& flags,
                   const std::vector<std::string>& serf_paths) {
  Written ours = path ? read_config_path(*path) : Written();
  Loaded loaded = serf_paths.empty() ? load_written(std::move(ours), flags)
                                     : load_over_serf(serf_paths, std::move(ours), flags);
  loaded.config.file = path.value_or(serf_paths.empty() ? "" : serf_paths.front());
  return loaded;
}

Loaded load_config_text(std::string_view toml, std::string_view name, const std::vector<Given>& flags) {
  return load_written(read_config_text(toml, name), flags);
}

void Loaded::refuse(const std::string& key, std::string cause, std::string cure) {
  const auto place = config.places.find(key);
  errors.push_back({place == config.places.end() ? "" : place->second, key, std::move(cause), std::move(cure)});
}

}  // namespace hearsay::agent
