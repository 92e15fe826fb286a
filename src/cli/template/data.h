// What templates can ask about a cluster, and the names under which they see it (docs/templates.md).
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"

namespace hearsay::cli {

struct TemplateQuestion {
  enum class Kind : std::uint8_t { service, members, self, key, keys };
  Kind kind = Kind::self;
  std::string name{};  // of the service, the key or the prefix
  auto operator<=>(const TemplateQuestion&) const = default;
};

// An instance, a member or a key.
struct TemplateItem {
  std::string label;                          // for messages
  std::map<std::string, std::string> fields;  // such as "port" and "meta.version"
  std::set<std::string> tags{};               // that select it: "v2" of an instance, "role=web" of a member
};

struct TemplateAnswer {
  std::vector<TemplateItem> items;  // in an order that is the same on all members
  bool is_known = true;             // false: the service has no instances, not even unhealthy ones
};
using SharedTemplateAnswer = std::shared_ptr<const TemplateAnswer>;
using AskCluster = std::function<Result<SharedTemplateAnswer>(const TemplateQuestion&)>;

// A name that does not depend on the section in which it stands.
struct GlobalName {
  TemplateQuestion question;
  std::string field{};  // of the only item; empty: the name stands for the list
  std::string tag{};    // only items with this tag
};
std::optional<GlobalName> parse_global_name(std::string_view name);

// The fields of such items. One that ends with a dot is followed by any key.
std::vector<std::string_view> fields_of_items(TemplateQuestion::Kind kind);
bool is_field_of(TemplateQuestion::Kind kind, std::string_view name);
// False for folders, as Consul's clients write them, and for lists of modes.
bool is_listed_key(const std::string& key);
TemplateItem item_of_key(const std::string& key, const std::string& prefix, std::string value);

}  // namespace hearsay::cli
