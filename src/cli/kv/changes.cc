#include "cli/kv/changes.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "api/bytes.h"
#include "api/text.h"
#include "base/base64.h"
#include "base/types/scope.h"
#include "base/words.h"
#include "cli/client/api_client.h"
#include "cli/kv/copy.h"
#include "hearsay/kv.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

constexpr std::string_view kMark = "\xef\xbb\xbf";  // byte order mark, which Windows writes before UTF-8
constexpr std::string_view kBlank = " \t\r\n";

Failure<Error> wrong(std::string cause) { return fail(Errc::invalid_argument, std::move(cause)); }

// Null if it is missing.
const json::value& at(const json::value& object, std::string_view key) {
  static const json::value kMissing;
  return object.is_object() && object.get_object().contains(key) ? object.at(key) : kMissing;
}

// Converts an entry of Consul to ours. Leaves others unchanged.
Result<json::value> ours(json::value entry) {
  if (!entry.is_object()) return wrong("it is not an entry, {\"key\": ..., \"value\": ...}");
  const bool is_capital = entry.get_object().contains("Flags");  // Consul's HTTP API uses capitals
  if (!is_capital && !entry.get_object().contains("flags")) return entry;
  const json::value& value = at(entry, is_capital ? "Value" : "value");
  json::object out{{"key", api::from_json<std::string>(at(entry, is_capital ? "Key" : "key"))}};
  if (!value.is_null() && !(value.is_string() && base::from_base64(std::string_view(value.get_string()))))
    return wrong("its value is not base64, and entries with \"flags\" have that from Consul");
  out["base64"] = value.is_null() ? json::value("") : value;
  out["consul_flags"] = at(entry, is_capital ? "Flags" : "flags");
  return json::value(std::move(out));
}

// The change that an entry describes; none: the entry has expired.
Result<std::optional<api::KvChange>> change_of(const json::value& entry) {
  if (!at(entry, "key").is_string())
    return wrong(R"(it has no "key"; an entry looks like {"key": "a", "value": "1"})");
  const auto read = api::from_json<api::KvEntry>(entry);
  if (const auto error = fault_of_kv_key(read.key)) return Failure(*error);
  const auto& base64 = at(entry, "base64");
  if (!at(entry, "value").is_string() && !at(entry, "value").is_null() && base64.is_null())
    return wrong("its \"value\" is not a string, and needs quotes");
  if (!at(entry, "value").is_string() && !(base64.is_string() && base::from_base64(*read.content.base64)))
    return wrong("it has no \"value\" and no \"base64\"");
  if (at(entry, "value").is_string() && base64.is_string()) return wrong("it has a \"value\" and a \"base64\"");
  const std::string value = value_of(read.content);
  if (value.size() > kKvValueBytesMax) return wrong("the value is " + std::to_string(value.size()) + " bytes long");
  api::KvChange change{read.key, api::kv_value_of(value)};
  if (read.siblings > 0) change.replaces.emplace();
  if (read.ends_ms) {
    const auto now = api::wall_now().time_since_epoch() / std::chrono::milliseconds(1);
    const std::int64_t left = std::max<std::int64_t>(*read.ends_ms, 0) - now;
    if (left < 1000) return std::optional<api::KvChange>();
    if (left > kKvTtlMax / std::chrono::milliseconds(1)) return wrong("its time to live is over ten years");
    change.ttl_ms = left;
  }
  return std::optional(std::move(change));
}

class Reader {
 public:
  // `where`: the place for error messages, such as "line 7".
  Result<void> add(Result<json::value> entry, const std::string& where) {
    if (entry) entry = ours(*std::move(entry));
    auto change = entry.and_then(&change_of);
    if (!change) {
      return fail(Errc::invalid_argument, where + ": " + change.error().cause,
                  "nothing was written; correct it, or take it out");
    }
    if (!*change) {
      ++changes.expired;
      return {};
    }
    api::KvChange& object = **change;
    const std::string key = object.key;
    const auto [before, is_new] = seen_.emplace(key, where);
    if (!is_new && !object.replaces) {
      return fail(Errc::invalid_argument,
                  where + ": the key \"" + key + "\" appears in " + before->second + " already",
                  "nothing was written; take one of the two out");
    }
    if (is_new) object.replaces.reset();  // the first value replaces the present ones, later ones become siblings
    changes.all.push_back(std::move(object));
    note_unknown_fields(entry->as_object());
    versions_[key] = api::from_json<std::string>(at(*entry, "version"));
    const json::value& flags = at(*entry, "consul_flags");
    if (!flags.is_null())
      set_flags(key, flags.is_string() ? std::string(flags.get_string()) : json::serialize(flags));
    return {};
  }
  Result<void> add_all(const json::array& entries) {
    for (std::size_t i = 0; i < entries.size(); ++i) {
      if (auto added = add(entries[i], "entry " + std::to_string(i + 1)); !added) return added;
    }
    return {};
  }

  // A whole export also has the keys that hold the flags. Those count only if they have their key's version.
  KvChanges finish() {
    std::erase_if(changes.all, [this](const api::KvChange& change) {
      if (!change.key.starts_with(base::kConsulFlagsPrefix)) return false;
      const auto owner = versions_.find(change.key.substr(base::kConsulFlagsPrefix.size()));
      if (owner == versions_.end()) return false;
      if (owner->second == versions_.at(change.key)) set_flags(owner->first, value_of(change.content));
      return true;
    });
    return std::move(changes);
  }

  KvChanges changes;

 private:
  void note_unknown_fields(const json::object& entry) {
    constexpr std::string_view kKnown[] = {"key",      "value",   "base64",  "ends_ms", "consul_flags",
                                           "siblings", "skipped", "version", "written", "writer"};
    for (const auto& field : entry) {
      if (std::ranges::count(kKnown, std::string_view(field.key())) == 0)
        changes.unknown_fields.emplace(field.key());
    }
  }

  void set_flags(const std::string& key, const std::string& number) {
    if (number == "0") return;
    const bool fits =
        base::to_number<std::uint64_t>(number) && key.size() + base::kConsulFlagsPrefix.size() <= kKvKeyBytesMax;
    if (fits) changes.flags[key] = number;
    if (!fits) changes.unusable_flags.push_back(key);
  }

  std::map<std::string, std::string> versions_;
  std::map<std::string, std::string> seen_;  // where each key was found
};

// The entries of a text that is one JSON document. Fails if it is lines of JSON.
Result<json::array> entries_of(std::string_view text) {
  auto document = http::parse_json(text);
  if (!document) return Failure(document.error());
  if (document->is_array()) return std::move(document->get_array());
  const json::value& listed = at(*document, "entries");
  return listed.is_array() ? listed.get_array() : json::array{*document};
}

}  // namespace

Result<KvChanges> read_kv_changes(std::istream& text) {
  Reader reader;
  std::string line;
  bool is_first = true;
  for (std::size_t number = 1; std::getline(text, line); ++number) {
    if (number == 1 && line.starts_with(kMark)) line.erase(0, kMark.size());
    if (number == 1 &&
        (line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff") || line.substr(0, 2).contains('\0'))) {
      return fail(Errc::invalid_argument, "this is UTF-16, as PowerShell writes it, and not UTF-8",
                  "`iconv -f UTF-16 -t UTF-8 FILE | hearsay kv import`, or save it as UTF-8");
    }
    if (number == 1 && line.starts_with("hearsay-snapshot "))
      return fail(Errc::invalid_argument, "this is a snapshot", "`hearsay snapshot restore` reads it");
    const std::size_t begin = line.find_first_not_of(kBlank);
    if (begin == std::string::npos) continue;
    auto entry = http::parse_json(line);
    if (!entry && http::clean_text(line) != line) {
      return fail(Errc::invalid_argument, "line " + std::to_string(number) + " is not UTF-8",
                  "save the file as UTF-8, or `iconv -f CP1252 -t UTF-8 FILE | hearsay kv import`");
    }
    if (std::exchange(is_first, false) && (line[begin] == '[' || !entry)) {
      std::string all = line + "\n";
      all.append(std::istreambuf_iterator<char>(text), {});
      auto entries = entries_of(all);
      if (entries) {
        if (const std::string repeated = disk::describe_repeated_key(all); !repeated.empty())
          return wrong(repeated);
        if (auto added = reader.add_all(*entries); !added) return Failure(added.error());
        return reader.finish();
      }
      if (line[begin] == '[') {
        return fail(Errc::invalid_argument, entries.error().cause, "nothing was written; is the file whole?");
      }
      if (line[begin] == '{' && line.find_last_not_of(kBlank) == begin) {
        return fail(
            Errc::invalid_argument, entries.error().cause,
            "nothing was written; several entries must be in a list, or each on one line, as `jq -c` prints them");
      }
    }
    if (const std::string repeated = entry ? disk::describe_repeated_key(line) : ""; !repeated.empty())
      entry = wrong(repeated);
    if (auto added = reader.add(std::move(entry), "line " + std::to_string(number)); !added)
      return Failure(added.error());
  }
  if (text.bad()) return fail(Errc::io, "it cannot be read to its end", "is it a file?");
  return reader.finish();
}

}  // namespace hearsay::cli
