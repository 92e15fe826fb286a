#include "cli/rollout/progress.h"

#include <sstream>

namespace hearsay::cli {
namespace {

std::string line_without_names(const RolloutProgress& progress) {
  std::istringstream words(progress.line);
  std::string line;
  for (std::string word; words >> word;) {
    if (word.ends_with(',')) word.pop_back();
    if (!progress.states.contains(word)) line += word;
    line += ' ';
  }
  return line;
}

}  // namespace

bool is_same_progress(const RolloutProgress& before, const RolloutProgress& now) {
  return before.line == now.line ||
         (before.states == now.states && line_without_names(before) == line_without_names(now));
}

}  // namespace hearsay::cli
