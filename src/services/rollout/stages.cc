#include "services/rollout/stages.h"

#include <algorithm>
#include <charconv>

#include "base/utf8.h"

namespace hearsay::services::rollout {

Result<std::vector<Holders>> parse_stages(std::string_view text) {
  constexpr std::size_t kStagesMax = 32;
  const auto wrong = [](const std::string& cause) {
    return fail(Errc::invalid_argument, cause,
                "give how many members have a version after each stage, such as 1,10%,50%; the rest follow");
  };
  std::vector<Holders> stages;
  for (std::size_t first = 0, end = 0; first <= text.size(); first = end + 1) {
    end = std::min(text.find(',', first), text.size());
    std::string_view word = text.substr(first, end - first);
    while (word.starts_with(' ')) word.remove_prefix(1);
    Holders stage{false, 0};
    std::string rest(std::from_chars(word.data(), word.data() + word.size(), stage.value).ptr,
                     word.data() + word.size());
    std::erase(rest, ' ');
    stage.percent = rest == "%";
    if (stage.value == 0 || (stage.percent ? stage.value > 100 : !rest.empty()))
      return wrong("the stage " + base::in_quotes(word) +
                   " is neither a whole number above 0 nor a share from 1% to 100%");
    for (const Holders& earlier : stages) {
      if ((earlier.percent && earlier.value == 100) ||
          (earlier.percent == stage.percent && earlier.value >= stage.value))
        return wrong("the stage " + base::in_quotes(word) + " is not larger than one before it");
    }
    if (stages.size() == kStagesMax) return wrong("there are more than " + std::to_string(kStagesMax) + " stages");
    stages.push_back(stage);
  }
  return stages;
}

std::string normal_stages(std::string_view text) {
  const auto stages = parse_stages(text);
  std::string normal;
  for (const Holders& stage : *stages) normal += "," + std::to_string(stage.value) + (stage.percent ? "%" : "");
  if (stages->size() > 1 && normal.ends_with(",100%")) normal.resize(normal.rfind(','));
  return normal.substr(1);
}

std::vector<std::size_t> stage_ends(std::string_view text, std::size_t members) {
  const auto stages = parse_stages(text);
  if (!stages) return stage_ends("1", members);
  std::vector<std::size_t> ends;
  for (const Holders& stage : *stages) {
    const std::size_t end = stage.percent ? (members * stage.value + 99) / 100 : stage.value;
    if (end < members && (ends.empty() || end > ends.back())) ends.push_back(end);
  }
  ends.push_back(members);
  return ends;
}

}  // namespace hearsay::services::rollout
