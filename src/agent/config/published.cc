#include "agent/config/published.h"

#include <algorithm>

#include "agent/access/token.h"
#include "agent/config/foreign_names.h"
#include "agent/config/services.h"
#include "agent/config/settings.h"
#include "base/ascii.h"
#include "base/base64.h"
#include "hearsay/catalogue.h"
#include "hearsay/state.h"
#include "membership/engine/secrets.h"

namespace hearsay::agent {
namespace {

// A shorter serf_rpc_auth may equal a tag by chance.
constexpr std::size_t kDistinctAuthBytesMin = 12;

// Also by its name in Serf's files. Null: there is none.
const settings::Description* find_secret_setting(std::string_view name) {
  const std::string key = base::lower_case(name);
  const ForeignName* foreign = find_foreign_name(key);
  const settings::Description* setting = find_setting(foreign == nullptr ? std::string_view(key) : foreign->ours);
  return setting != nullptr && setting->type.kind == settings::Kind::secret ? setting : nullptr;
}

bool has_one_of(const std::vector<Bytes>& keys, std::string_view text) {
  return std::ranges::any_of(keys, [&](const Bytes& key) {
    const std::string coded = base::to_base64(key);
    // Without the padding, at which `--tag KEY` is split.
    return !key.empty() && text.find(coded.substr(0, coded.find('='))) != std::string_view::npos;
  });
}

bool has_own_secret(std::string_view text, const AgentConfig& config) {
  const std::string& auth = config.serf_rpc_auth;
  const std::string hash = config.roles.empty() ? "" : hash_of_token(text);
  const auto is_of_role = [&](const Role& role) {
    return is_created_token(text) || role.token_hashes.contains(hash);
  };
  return has_one_of(config.node.crypto.keys, text) || std::ranges::any_of(config.roles, is_of_role) ||
         config.access.is_token(text) || (auth.size() >= kDistinctAuthBytesMin && text.contains(auth));
}

bool looks_like_key(std::string_view text) {
  const auto key = base::from_base64(text);
  return key && (key->size() == 16 || key->size() == 24 || key->size() == 32);
}

std::optional<Error> validate_texts(const std::vector<std::string_view>& texts, const Services& node) {
  if (texts.empty()) return std::nullopt;
  const std::vector<Bytes> keys = node.read(engine::ReadSecrets{}).keys;
  if (std::ranges::none_of(texts, [&](std::string_view text) { return has_one_of(keys, text); }))
    return std::nullopt;
  return Error{Errc::invalid_argument, "an entry has a key of this agent, and others would read it there",
               "remove it"};
}

std::vector<std::string_view> texts_in(const Tags& tags) {
  std::vector<std::string_view> texts;
  for (const auto& [name, value] : tags) texts.insert(texts.end(), {name, value});
  return texts;
}

void add_texts(const std::vector<CheckResult>& checks, std::vector<std::string_view>& to) {
  for (const CheckResult& check : checks) to.insert(to.end(), {check.id, check.name, check.notes});
}

}  // namespace

std::optional<Error> validate_published(const Tags& tags, const Services& node) {
  return validate_texts(texts_in(tags), node);
}

std::optional<Error> validate_published(const std::any& command, const Services& node) {
  std::vector<std::string_view> texts;
  if (const auto* service = std::any_cast<RegisterService>(&command)) {
    texts = texts_in(service->instance.meta);
    texts.insert(texts.end(), service->instance.tags.begin(), service->instance.tags.end());
    for (const auto& [tag, place] : service->instance.tagged_addresses)
      texts.insert(texts.end(), {tag, place.address});
    add_texts(service->instance.checks, texts);
  } else if (const auto* member = std::any_cast<PublishMemberChecks>(&command)) {
    add_texts(member->checks, texts);
  } else if (const auto* state = std::any_cast<WriteState>(&command)) {
    for (const StateWrite& write : state->writes) {
      if (write.value) texts.insert(texts.end(), {write.key, *write.value});
    }
  }
  return validate_texts(texts, node);
}

std::optional<Error> validate_published(std::string_view name, std::string_view value, const AgentConfig& config) {
  const settings::Description* setting = find_secret_setting(name);
  // `encrypt = "true"` is a harmless tag, but any text can be the key of Serf's RPC.
  if (setting != nullptr && (setting->key == "encrypt" ? looks_like_key(value) : !value.empty())) {
    return Error{Errc::invalid_argument,
                 "the entry \"" + std::string(name) + "\" is a secret setting, and others would read it here",
                 "remove it; in a file, write " + std::string(setting->key) + " above the first table"};
  }
  const bool is_in_name = has_own_secret(name, config);
  if (!is_in_name && !has_own_secret(value, config)) return std::nullopt;
  return Error{Errc::invalid_argument,
               (is_in_name || name.empty() ? "an entry" : "the entry \"" + std::string(name) + "\"") +
                   " has a key or token of this agent, and others would read it here",
               "remove it"};
}

void refuse_published_keys(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  const auto look = [&](const std::string& key, std::string_view name, std::string_view value) {
    if (const auto error = validate_published(name, value, config)) loaded.refuse(key, error->cause, error->cure);
  };
  for (const auto& [name, value] : config.node.tags)
    look(std::ranges::count(config.tags_of_file, name) == 0 ? "tags" : "tags_file", name, value);
  for (const auto& [name, value] : config.state_keys) look("state.keys", name, value);
  for (const KvSigners& signers : config.node.kv.signers) {
    for (const std::string& key : signers.keys) look("kv.signers", signers.prefix, key);
  }
  for (const ServiceDefinition& service : all_services(config)) {
    for (const auto& [name, value] : service.instance.meta) look("service", name, value);
    for (const std::string& tag : service.instance.tags) look("service", "", tag);
    for (const auto& [tag, place] : service.instance.tagged_addresses) look("service", tag, place.address);
    if (service.maintenance) look("service", "maintenance", *service.maintenance);
    for (const CheckDefinition& check : service.checks) {
      look("service", "id", check.id);
      look("service", "name", check.name);
      look("service", "notes", check.notes);
      for (const auto& [name, value] : check.header) {
        if (find_secret_setting(name) != nullptr) look("service", name, value);  // others may have tokens
      }
    }
  }
}

}  // namespace hearsay::agent
