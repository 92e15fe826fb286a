#include "experiments/plan/plan_read.h"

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
  for (const auto& one : *list) out += (out.empty() ? "" : ",") + one;
  return out;
}

Complaint not_a(const Given& given, std::string_view kind) { return settings::not_a(given.value, kind); }

Complaint read_duration(const Given& given, Duration& into) { return settings::read_duration(given.value, into); }

Complaint read_flag(const Given& given, bool& into) { return settings::read_boolean(given.value, into); }

Complaint read_number(const Given& given, double& into) { return settings::read_fraction(given.value, into); }

Complaint read_share(const Given& given, double& into) {
  double value = 0;
  if (read_number(given, value) || !(value >= 0 && value <= 1)) return not_a(given, kShareKind);
  into = value;
  return std::nullopt;
}

std::string trimmed(std::string_view text) {
  const auto first = text.find_first_not_of(' ');
  if (first == std::string_view::npos) return {};
  return std::string(text.substr(first, text.find_last_not_of(' ') - first + 1));
}

std::vector<std::string> split(std::string_view text, char by) {
  std::vector<std::string> parts;
  for (;;) {
    const auto end = text.find(by);
    parts.push_back(trimmed(text.substr(0, end)));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

}  // namespace hearsay::experiments
