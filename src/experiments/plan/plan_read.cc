#include "experiments/plan/plan_read.h"

#include "base/words.h"
#include "experiments/plan/fault_words.h"

namespace hearsay::experiments {

using agent::Given;

std::string value_text(const Given& given) {
  if (const auto* text = std::get_if<std::string>(&given.value)) return "\"" + *text + "\"";
  if (const auto* number = std::get_if<std::int64_t>(&given.value)) return std::to_string(*number);
  if (const auto* number = std::get_if<double>(&given.value)) return number_text(*number);
  if (const auto* flag = std::get_if<bool>(&given.value)) return *flag ? "true" : "false";
  return "a list or a table";
}

std::string plain_text(const Given& given) {
  if (const auto* text = std::get_if<std::string>(&given.value)) return *text;
  const auto* list = std::get_if<std::vector<std::string>>(&given.value);
  if (list == nullptr) return value_text(given);
  std::string out;
  for (const auto& item : *list) out += (out.empty() ? "" : ",") + item;
  return out;
}

MaybeError not_a(const Given& given, std::string_view kind) { return settings::not_a(given.value, kind); }

MaybeError read_duration(const Given& given, Duration& into) { return settings::read_duration(given.value, into); }

MaybeError read_flag(const Given& given, bool& into) { return settings::read_boolean(given.value, into); }

MaybeError read_number(const Given& given, double& into) { return settings::read_fraction(given.value, into); }

MaybeError read_share(const Given& given, double& into) {
  double value = 0;
  if (read_number(given, value) || !(value >= 0 && value <= 1)) return not_a(given, "a share, 0 to 1");
  into = value;
  return std::nullopt;
}

std::vector<std::string> split(std::string_view text, char by) {
  std::vector<std::string> parts;
  for (;;) {
    const auto end = text.find(by);
    parts.emplace_back(base::trim(text.substr(0, end)));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

}  // namespace hearsay::experiments
