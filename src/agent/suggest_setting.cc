// What an unknown key was meant to be: a name of Serf or Consul, the wrong table, or a typing error.
#include <string>
#include <string_view>
#include <vector>

#include "agent/foreign_names.h"
#include "agent/settings.h"
#include "agent/text.h"

namespace hearsay::agent {
std::string suggest_setting(std::string_view key) {
  if (const ForeignName* foreign = find_foreign_name(key)) {
    const std::string ours =
        foreign->ours.empty() ? "" : "Serf or Consul calls it so: here it is " + std::string(foreign->ours);
    return ours + (ours.empty() || foreign->note.empty() ? "" : "; ") + std::string(foreign->note);
  }
  std::vector<std::string_view> keys;
  for (const Setting& setting : settings()) {
    keys.push_back(setting.key);
    // A known name under the wrong table (or none) is the likeliest mistake after a typing error.
    const std::string_view leaf = setting.key.substr(setting.key.rfind('.') + 1);
    if (key.substr(key.rfind('.') + 1) == leaf && setting.key != key) {
      const bool is_at_top = leaf == setting.key;
      return "did you mean " + std::string(setting.key) + "?" +
             (is_at_top ? " It belongs above the first table" : "");
    }
  }
  const std::string_view near = closest(key, keys);
  if (!near.empty()) return "did you mean " + std::string(near) + "?";
  return "`hearsay help --reference settings` lists all keys";
}

}  // namespace hearsay::agent
