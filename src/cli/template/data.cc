#include "cli/template/data.h"

#include <algorithm>

#include "cli/sync/modes.h"

namespace hearsay::cli {

std::optional<GlobalName> parse_global_name(std::string_view name) {
  using Kind = TemplateQuestion::Kind;
  const auto skip = [&name](std::string_view head) {
    const bool has_it = name.size() > head.size() && name.starts_with(head);
    if (has_it) name.remove_prefix(head.size());
    return has_it;
  };
  if (name == "members") return GlobalName{{Kind::members}};
  if (skip("members:")) {
    if (!name.contains('=')) return std::nullopt;
    return GlobalName{{Kind::members}, "", std::string(name)};
  }
  if (skip("services.")) {
    const std::string service(name.substr(0, name.find(':')));
    if (service.empty() || service.find_first_of(". /=") != std::string::npos) return std::nullopt;
    return GlobalName{
        {Kind::service, service}, "", std::string(name.substr(std::min(service.size() + 1, name.size())))};
  }
  if (skip("keys.")) {
    if (name.ends_with('/')) return GlobalName{{Kind::keys, std::string(name)}};
    return GlobalName{{Kind::key, std::string(name)}, "value"};
  }
  if (skip("self.") && is_field_of(Kind::self, name)) return GlobalName{{Kind::self}, std::string(name)};
  return std::nullopt;
}

std::vector<std::string_view> fields_of_items(TemplateQuestion::Kind kind) {
  using Kind = TemplateQuestion::Kind;
  if (kind == Kind::service)
    return {"host", "address", "port", "id", "member", "weight", "health", "meta.", "tags."};
  if (kind == Kind::members || kind == Kind::self) return {"name", "host", "address", "zone", "tags."};
  return {"name", "value"};
}

bool is_field_of(TemplateQuestion::Kind kind, std::string_view name) {
  return std::ranges::any_of(fields_of_items(kind), [&](std::string_view field) {
    return field.ends_with('.') ? name.size() > field.size() && name.starts_with(field) : name == field;
  });
}

bool is_listed_key(const std::string& key) { return !key.ends_with('/') && last_part(key) != kModesFile; }

TemplateItem item_of_key(const std::string& key, const std::string& prefix, std::string value) {
  return {"the key " + key, {{"name", key.substr(prefix.size())}, {"value", std::move(value)}}};
}

}  // namespace hearsay::cli
