#include "agent/admission_settings.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "agent/setting_kinds.h"
#include "agent/text.h"
#include "agent/words.h"

namespace hearsay::agent {
namespace {

// "team=db*" gives key and pattern. A key alone requires the tag with any value.
Read read_rule(const Entry& entry, AdmissionRule& rule) {
  static constexpr std::string_view kKeys[] = {"name", "cidr", "tag", "action", "reason"};
  bool has_action = false;
  for (const auto& [key, values] : entry) {
    if (values.size() != 1) return Complaint{"\"" + key + "\" is not a string", "give one string, not a list"};
    const std::string& value = values.front();
    if (key == "name") {
      rule.name = value;
    } else if (key == "cidr") {
      auto cidr = parse_cidr(value);
      if (!cidr) return Complaint{cidr.error().cause, cidr.error().cure};
      rule.cidr = *cidr;
    } else if (key == "tag") {
      const std::size_t equals = value.find('=');
      rule.tag = value.substr(0, equals);
      if (equals != std::string::npos) rule.value = value.substr(equals + 1);
      if (rule.tag.empty())
        return Complaint{"\"" + value + "\" is not of the form key=value", "write for example team=db*"};
    } else if (key == "action") {
      static constexpr std::string_view kActions[] = {"admit", "refuse"};
      const std::string_view action = find_word(value, kActions);
      if (action.empty()) {
        return Complaint{"the action \"" + value + "\" is neither admit nor refuse", "choose one of them"};
      }
      rule.admit = action == "admit";
      has_action = true;
    } else if (key == "reason") {
      rule.reason = value;
    } else {
      const auto near = closest(key, kKeys);
      return Complaint{"a rule has no key \"" + key + "\"", near.empty()
                                                                ? "its keys are name, cidr, tag, action and reason"
                                                                : "did you mean " + std::string(near) + "?"};
    }
  }
  if (!has_action)
    return Complaint{"a rule does not say what to do", "add action = \"admit\" or action = \"refuse\""};
  return std::nullopt;
}

}  // namespace

Read read_allow(AgentConfig& config, const Given& given) {
  const auto* networks = std::get_if<std::vector<std::string>>(&given.value);
  if (networks == nullptr) return not_a(given, "a list of networks, such as [\"10.0.0.0/8\"]");
  std::vector<Cidr> allow;
  for (const auto& text : *networks) {
    auto cidr = parse_cidr(text);
    if (!cidr) return Complaint{cidr.error().cause, cidr.error().cure};
    allow.push_back(*cidr);
  }
  config.node.admission.allow = std::move(allow);
  return std::nullopt;
}

Read read_rules(AgentConfig& config, const Given& given) {
  const auto* texts = std::get_if<std::vector<std::string>>(&given.value);
  if (texts != nullptr && texts->empty()) return std::nullopt;  // "admit = []"
  const auto* tables = std::get_if<std::vector<Entry>>(&given.value);
  if (tables == nullptr)
    return Complaint{given_text(given) + " is not a list of rules", "write [[admit]] tables in the file"};
  std::vector<AdmissionRule> rules;
  for (const Entry& entry : *tables) {
    AdmissionRule rule;
    if (auto complaint = read_rule(entry, rule)) {
      complaint->cause = "rule " + std::to_string(given.tables_before + rules.size() + 1) + ": " + complaint->cause;
      return complaint;
    }
    rules.push_back(std::move(rule));
  }
  std::ranges::move(rules, std::back_inserter(config.node.admission.rules));  // after those of earlier files
  return std::nullopt;
}

std::string show_allow(const AgentConfig& config) {
  std::string out = "[";
  for (const Cidr& cidr : config.node.admission.allow)
    out += (out.size() > 1 ? ", " : "") + toml_text(to_string(cidr));
  return out + "]";
}

std::string show_rules(const AgentConfig& config) {
  std::string out;
  for (const AdmissionRule& rule : config.node.admission.rules) {
    out += (out.empty() ? "{ " : ", { ") + std::string("name = ") + toml_text(rule.name);
    if (rule.cidr) out += ", cidr = " + toml_text(to_string(*rule.cidr));
    if (!rule.tag.empty()) out += ", tag = " + toml_text(rule.tag + "=" + rule.value);
    out += ", action = " + toml_text(rule.admit ? "admit" : "refuse");
    if (!rule.reason.empty()) out += ", reason = " + toml_text(rule.reason);
    out += " }";
  }
  return "[" + out + "]";
}

}  // namespace hearsay::agent
