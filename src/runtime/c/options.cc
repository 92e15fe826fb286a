#include "runtime/c/options.h"

#include <set>

#include "base/base64.h"
#include "base/words.h"
#include "runtime/c/call.h"
#include "runtime/host/member_settings.h"

namespace hearsay::c {
namespace {

using settings::Given;
using settings::Kind;

constexpr const char* kInOptions = "options";
constexpr const char* kInSettings = "settings";

[[noreturn]] void refuse_setting(const std::string& key, const std::string& cause, const std::string& cure) {
  throw_no_value({Errc::invalid_config, key + ": " + cause, cure});
}

std::vector<Given> values_of(const hearsay_options& options, const char* const* pairs) {
  std::vector<Given> values{{"tags", kInOptions, tags_of(options.tags)}};
  const std::pair<const char*, const char*> texts[] = {{"name", required(options.name, "name")},
                                                       {"bind", options.bind},
                                                       {"advertise", options.advertise},
                                                       {"data_dir", options.data_dir},
                                                       {"profile", options.profile},
                                                       {"cluster", options.cluster},
                                                       {"zone", options.zone}};
  for (const auto& [key, text] : texts) {
    if (text != nullptr) values.push_back({key, kInOptions, std::string(text)});
  }
  for (const std::string& pair : texts_of(pairs)) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos)
      refuse_setting(pair.substr(0, pair.find_first_of(": ")), "it has no value", "write KEY=VALUE");
    values.push_back({std::string(base::trim(pair.substr(0, equals))), kInSettings, pair.substr(equals + 1)});
  }
  return values;
}

void read_setting(const settings::Settings& rows, const Given& given, bool is_repeated, settings::Texts& warnings) {
  const settings::Setting* row = find_key(rows, given.key);
  if (row == nullptr) {
    const std::string near(given.key == "seeds" ? "join" : similar_key(describe(rows), given.key));
    refuse_setting(given.key, "the library has no such setting",
                   near.empty() ? "docs/reference/settings.md says which ones only an agent has"
                                : "did you mean " + near + "?");
  }
  const Kind kind = row->field.type.kind;
  if (is_repeated && kind != Kind::list && kind != Kind::map && kind != Kind::tables)
    refuse_setting(given.key, "it is given twice", "remove one");
  settings::Texts doubts;
  if (const auto wrong = row->read(given, given.where == kInOptions ? warnings : doubts, is_repeated))
    refuse_setting(given.key, wrong->cause, wrong->cure);
  if (!doubts.empty()) refuse_setting(given.key, doubts.front().substr(given.where.size() + 2), "");
}

}  // namespace

HostOptions options_of(const hearsay_options& options, const char* const* pairs,
                       std::vector<std::string>& warnings) {
  const std::vector<Given> values = values_of(options, pairs);
  host::MemberConfig config;
  host::apply_profile(values, config);
  const settings::Settings rows = host::member_settings(config);
  // Version 0.3 started with a seed that cannot be resolved, such as a URL, so the host decides about those.
  for (const std::string& seed : texts_of(options.seeds)) {
    if (find_key(rows, "join")->read({"seeds", kInOptions, seed}, warnings)) config.join.push_back(seed);
  }
  std::set<std::string> seen;
  for (const Given& given : values) read_setting(rows, given, !seen.insert(given.key).second, warnings);
  for (const ConfigFault& idle : host::idle_settings(config))
    refuse_setting(idle.key, "it " + idle.cause, idle.cure);
  const std::vector<std::string> keys = texts_of(options.keys);
  if (int{!keys.empty()} + int{seen.contains("encrypt")} + int{!config.keyring_file.empty()} > 1)
    refuse_setting("keys", "they come from more than one place", "give only one of keys, encrypt and keyring_file");
  for (const std::string& text : keys) {
    auto key = base::from_base64(text);
    if (!key) throw_no_value({Errc::invalid_config, "a key is not in base64", "make one with `hearsay keygen`"});
    config.node.crypto.keys.push_back(*std::move(key));
  }
  return host::host_options(config);
}

}  // namespace hearsay::c
