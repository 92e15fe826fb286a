#include "agent/serf/config/files.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <cmath>
#include <filesystem>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>

#include "agent/config/settings.h"
#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/listed.h"
#include "base/words.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

enum class SerfKind : std::uint8_t { text, duration, number, flag, list, tags, object };

struct SerfKey {
  std::string_view name;
  SerfKind kind;
};

constexpr SerfKey kSerfKeys[] = {
    {"advertise", SerfKind::text},
    {"bind", SerfKind::text},
    {"broadcast_timeout", SerfKind::duration},
    {"disable_coordinates", SerfKind::flag},
    {"disable_name_resolution", SerfKind::flag},
    {"discover", SerfKind::text},
    {"enable_compression", SerfKind::flag},
    {"enable_syslog", SerfKind::flag},
    {"encrypt_key", SerfKind::text},
    {"event_handlers", SerfKind::list},
    {"interface", SerfKind::text},
    {"keyring_file", SerfKind::text},
    {"leave_on_terminate", SerfKind::flag},
    {"log_level", SerfKind::text},
    {"mdns", SerfKind::object},
    {"mdns.disable_ipv4", SerfKind::flag},
    {"mdns.disable_ipv6", SerfKind::flag},
    {"mdns.interface", SerfKind::text},
    {"node_name", SerfKind::text},
    {"profile", SerfKind::text},
    {"protocol", SerfKind::number},
    {"query_response_size_limit", SerfKind::number},
    {"query_size_limit", SerfKind::number},
    {"reconnect_interval", SerfKind::duration},
    {"reconnect_timeout", SerfKind::duration},
    {"rejoin_after_leave", SerfKind::flag},
    {"replay_on_join", SerfKind::flag},
    {"retry_interval", SerfKind::duration},
    {"retry_join", SerfKind::list},
    {"retry_max_attempts", SerfKind::number},
    {"role", SerfKind::text},
    {"rpc_addr", SerfKind::text},
    {"rpc_auth", SerfKind::text},
    {"skip_leave_on_interrupt", SerfKind::flag},
    {"snapshot_path", SerfKind::text},
    {"start_join", SerfKind::list},
    {"statsd_addr", SerfKind::text},
    {"statsite_addr", SerfKind::text},
    {"syslog_facility", SerfKind::text},
    {"tags", SerfKind::tags},
    {"tags_file", SerfKind::text},
    {"tombstone_timeout", SerfKind::duration},
    {"user_event_size_limit", SerfKind::number},
    {"validate_node_names", SerfKind::flag},
};

// Serf's flags whose keys have other names.
constexpr std::pair<std::string_view, std::string_view> kSerfFlagKeys[] = {
    {"node", "node_name"},         {"iface", "interface"},       {"encrypt", "encrypt_key"},
    {"join", "start_join"},        {"replay", "replay_on_join"}, {"rejoin", "rejoin_after_leave"},
    {"snapshot", "snapshot_path"}, {"syslog", "enable_syslog"},  {"retry_max", "retry_max_attempts"},
};

std::string cure_for_serf_key(const std::string& key) {
  std::vector<std::string_view> names;
  for (const SerfKey& known : kSerfKeys) names.push_back(known.name);
  std::string_view near = base::closest(key, names);
  for (const auto& [flag, name] : kSerfFlagKeys) {
    if (flag == key) near = name;
  }
  if (!near.empty()) return "did you mean " + std::string(near) + "?";
  if (find_setting(key) != nullptr) return "it is a setting of hearsay: write it into the file of --config";
  return "remove it; Serf refuses it, too";
}

const char* json_kind_text(const boost::json::value& value) {
  return value.is_string()   ? "a text"
         : value.is_bool()   ? "true or false"
         : value.is_number() ? "a number"
         : value.is_array()  ? "a list"
         : value.is_object() ? "an object"
                             : "null";
}

std::string json_string(const boost::json::value& value) {
  return {value.get_string().data(), value.get_string().size()};
}

class SerfReader {
 public:
  SerfFiles read(const std::vector<std::string>& paths) {
    for (const std::string& path : paths) {
      std::error_code error;
      if (std::filesystem::is_directory(path, error)) {
        read_directory(path);
      } else {
        read_file(path);
      }
    }
    return std::move(out_);
  }

 private:
  void add_error(std::string where, std::string key, std::string cause, std::string cure) {
    out_.written.errors.push_back({std::move(where), std::move(key), std::move(cause), std::move(cure)});
  }

  void read_directory(const std::string& path) {
    std::vector<std::string> names;
    std::vector<std::string> others;
    std::error_code error;
    std::error_code gone;  // a link to nothing is no directory; read_file reports it
    for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
         entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (!entry->is_directory(gone)) (name.ends_with(".json") ? names : others).push_back(name);
    }
    if (error) {
      return add_error(path, "", "cannot read the directory: " + error.message(),
                       "check the path and who may read it");
    }
    std::ranges::sort(names);
    std::ranges::sort(others);
    for (const std::string& name : names) read_file((std::filesystem::path(path) / name).string());
    if (!others.empty()) {
      out_.written.notes.push_back(path +
                                   ": not read, since only names that end in .json are: " + base::listed(others));
    }
    if (!names.empty()) return;
    out_.written.warnings.push_back(path + " has no file whose name ends in .json");
    out_.written.empty_files.push_back(
        {EmptyFile::Why::empty,
         {path, "", "no file in it ends in .json any more: its disk may be away",
          "put the files back and reload again; one with {} takes all settings back"}});
  }

  void read_file(const std::string& path) {
    out_.written.files.push_back(path);
    const auto text = disk::read_text_file(path);
    if (!text) return add_error(path, "", text.error().cause, text.error().cure);
    if (text->empty()) return refuse_empty(path);
    const auto parsed = disk::parse_json(*text);
    if (!parsed) {
      return add_error(path, "", parsed.error().cause,
                       !parsed.error().cure.empty() ? parsed.error().cure
                       : path.ends_with(".toml")    ? "hearsay's own files are read with --config"
                                                    : "JSON has no comments, and no comma before } or ]");
    }
    if (!parsed->is_object()) {
      return add_error(path, "", std::string("it holds ") + json_kind_text(*parsed) + ", not an object",
                       "a configuration looks like {\"node_name\": \"n1\"}; keep other files elsewhere");
    }
    if (const std::string repeated = disk::describe_repeated_key(*text); !repeated.empty())
      out_.written.warnings.push_back(path + ": " + repeated + "; only its last value counts");
    std::map<std::string_view, std::size_t> lines;
    for (const disk::JsonKey& key : disk::keys_in_json(*text)) {
      if (key.depth == 1) lines[key.name] = key.line;
    }
    for (const auto& entry : parsed->get_object()) {
      const std::string key(entry.key().data(), entry.key().size());
      const auto line = lines.find(key);
      read_key(path + ":" + std::to_string(line == lines.end() ? 1 : line->second), key, entry.value());
    }
  }

  void refuse_empty(const std::string& path) {
    std::error_code error;
    if (!std::filesystem::is_fifo(path, error))
      return add_error(path, "", "it is empty", "write {} into it, or remove it");
    const ConfigError empty_pipe{path, "", "this is a pipe, and it is empty or was read before",
                                 "write the configuration to a file"};
    out_.written.errors.push_back(empty_pipe);
    out_.written.empty_files.push_back({EmptyFile::Why::read_before, empty_pipe});
  }

  void read_key(const std::string& where, const std::string& written, const boost::json::value& value) {
    const std::string key = base::lower_case(written);
    const auto known = std::ranges::find(kSerfKeys, key, &SerfKey::name);
    if (known == std::end(kSerfKeys))
      return add_error(where, written, "Serf has no such key", cure_for_serf_key(key));
    if (value.is_null()) return;
    const Given at{key, where, std::string()};
    switch (known->kind) {
      case SerfKind::text:
        if (!value.is_string()) return refuse(at, value, "a text", "put it in quotes");
        if (!value.get_string().empty()) replace(at, json_string(value));
        return;
      case SerfKind::duration:
        return read_duration(at, value);
      case SerfKind::number:
        return read_number(at, value);
      case SerfKind::flag:
        if (!value.is_bool()) return refuse(at, value, "true or false", "write it without quotes");
        // The only one that is true by default.
        if (value.get_bool() || key == "enable_compression") replace(at, value.get_bool());
        return;
      case SerfKind::list:
        return read_list(at, value);
      case SerfKind::tags:
        return read_tags(at, value);
      case SerfKind::object:
        if (!value.is_object()) return refuse(at, value, "an object", "write {\"interface\": \"eth0\"}");
        for (const auto& entry : value.get_object())
          read_key(where, key + "." + std::string(entry.key().data(), entry.key().size()), entry.value());
        return;
    }
  }

  // Does not repeat the value, because it may be secret.
  void refuse(const Given& at, const boost::json::value& value, std::string_view wanted, std::string cure) {
    add_error(at.where, at.key, std::string("it is ") + json_kind_text(value) + ", not " + std::string(wanted),
              std::move(cure));
  }

  void replace(const Given& at, decltype(Given::value) value) {
    out_.values[at.key] = {Given{at.key, at.where, std::move(value)}};
  }

  void read_duration(const Given& at, const boost::json::value& value) {
    const std::string cure = "write a number with a unit in quotes, such as \"30s\" or \"24h\"";
    if (!value.is_string()) return refuse(at, value, "a duration", cure);
    const std::string text = json_string(value);
    if (text.empty()) return;
    const auto duration = base::parse_duration(text);
    if (!duration) return add_error(at.where, at.key, "\"" + text + "\" is not a duration", cure);
    if (*duration != Duration::zero()) replace(at, text);
  }

  void read_number(const Given& at, const boost::json::value& value) {
    if (!value.is_number()) return refuse(at, value, "a number", "write it without quotes");
    const auto number = value.to_number<double>();
    if (std::abs(number) > 1e15)
      return add_error(at.where, at.key, "the number is too large", "choose a smaller one");
    if (const auto whole = static_cast<std::int64_t>(number); whole != 0) replace(at, whole);
  }

  void read_list(const Given& at, const boost::json::value& value) {
    if (!value.is_array()) return refuse(at, value, "a list", "write [\"...\"], also for one entry");
    std::vector<std::string> texts;
    for (const auto& entry : value.get_array()) {
      if (!entry.is_string()) {
        return add_error(at.where, at.key, std::string("an entry is ") + json_kind_text(entry) + ", not a string",
                         "put it in quotes");
      }
      // Templates leave empty entries, which mean nothing to Serf.
      if (!entry.get_string().empty()) texts.push_back(json_string(entry));
    }
    if (!texts.empty()) out_.values[at.key].push_back({at.key, at.where, std::move(texts)});
  }

  void read_tags(const Given& at, const boost::json::value& value) {
    if (!value.is_object()) return refuse(at, value, "an object", "write {\"role\": \"web\"}");
    Tags tags;
    for (const auto& entry : value.get_object()) {
      const std::string name(entry.key().data(), entry.key().size());
      if (entry.value().is_string() || entry.value().is_null()) {
        tags[name] = entry.value().is_null() ? std::string() : json_string(entry.value());
      } else {
        refuse({at.key + "." + name, at.where, std::string()}, entry.value(), "a text", "put it in quotes");
      }
    }
    if (!tags.empty()) out_.values[at.key].push_back({at.key, at.where, std::move(tags)});
  }

  SerfFiles out_;
};

}  // namespace

SerfFiles read_serf_files(const std::vector<std::string>& paths) { return SerfReader().read(paths); }

}  // namespace hearsay::agent
