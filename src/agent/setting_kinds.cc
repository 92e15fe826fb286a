#include "agent/setting_kinds.h"

namespace hearsay::agent {

Read to_complaint(const std::optional<Error>& error) {
  if (!error) return std::nullopt;
  return Complaint{error->cause, error->cure};
}

std::string given_text(const Given& given) {
  if (const auto* text = std::get_if<std::string>(&given.value)) return "\"" + *text + "\"";
  if (const auto* number = std::get_if<std::int64_t>(&given.value)) return std::to_string(*number);
  if (const auto* flag = std::get_if<bool>(&given.value)) return *flag ? "true" : "false";
  if (std::holds_alternative<double>(given.value)) return "a number with a fraction";
  if (std::holds_alternative<Tags>(given.value)) return "a table";
  return "a list";
}

Setting as_secret(Setting setting, std::function<std::string(const AgentConfig&)> value) {
  setting.read = [read = std::move(setting.read)](AgentConfig& config, const Given& given) -> Read {
    if (std::holds_alternative<std::string>(given.value)) return read(config, given);
    return Complaint{"the value is not a string", "put it in quotes"};
  };
  setting.show = [](const AgentConfig&) { return std::string(); };
  setting.secret = std::move(value);
  return setting;
}

Read not_a(const Given& given, std::string_view kind) {
  return Complaint{given_text(given) + " is not " + std::string(kind.substr(0, kind.find(','))),
                   "write " + std::string(kind)};
}

}  // namespace hearsay::agent
