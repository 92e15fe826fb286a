#include "cli/kv/difference.h"

#include <sys/stat.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <format>
#include <span>
#include <sstream>

#include "base/utf8.h"
#include "cli/sync/modes.h"

namespace hearsay::cli {
namespace {

struct ChangedFile {
  std::string path;
  const std::string* before = nullptr;
  const std::string* after = nullptr;
  mode_t old_mode = kOrdinaryMode;
  mode_t new_mode = kOrdinaryMode;

  const char* verb() const { return before == nullptr ? "added" : after == nullptr ? "deleted" : "changed"; }
};

std::vector<ChangedFile> changed_files(const Files& before, const Files& after) {
  std::map<std::string, ChangedFile> all;
  for (const auto& [path, contents] : before) all[path].before = &contents;
  for (const auto& [path, contents] : after) all[path].after = &contents;
  ListedModes old_modes(before);
  ListedModes new_modes(after);
  std::vector<ChangedFile> changed;
  for (auto& [path, file] : all) {
    file.path = path;
    file.old_mode = old_modes.of(path).value_or(kOrdinaryMode);
    file.new_mode = new_modes.of(path).value_or(kOrdinaryMode);
    const bool is_same = file.before != nullptr && file.after != nullptr && *file.before == *file.after &&
                         file.old_mode == file.new_mode;
    if (!is_same && last_part(path) != kModesFile) changed.push_back(file);
  }
  return changed;
}

using LineSpan = std::span<const std::string>;

std::vector<std::string> lines_of_file(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  return lines;
}

// How many lines to skip on each side until both have the same one again. If that is far, all of them.
std::pair<std::size_t, std::size_t> next_common_line(LineSpan before, LineSpan after) {
  constexpr std::size_t kSkippedMax = 500;
  for (std::size_t skipped = 0; skipped <= kSkippedMax; ++skipped) {
    for (std::size_t removed = 0; removed <= skipped && removed < before.size(); ++removed) {
      const std::size_t added = skipped - removed;
      if (added < after.size() && before[removed] == after[added]) return {removed, added};
    }
  }
  return {before.size(), after.size()};
}

std::string changed_lines(const ChangedFile& file, const Terminal& terminal) {
  if (file.before == nullptr || file.after == nullptr || *file.before == *file.after) return "";
  if ((file.old_mode & file.new_mode & S_IROTH) == 0) return "  (it is private, so its lines are not shown)\n";
  if (const std::string both = *file.before + *file.after; base::clean_text(both) != both)
    return "  (it is not text)\n";
  const std::vector<std::string> before = lines_of_file(*file.before);
  const std::vector<std::string> after = lines_of_file(*file.after);
  std::string text;
  const auto show = [&](LineSpan lines, std::size_t& at, std::size_t count, char sign, Style style) {
    for (; count > 0; --count, ++at)
      text += terminal.paint(style, std::format("  {:>5} {} {}", at + 1, sign, printable(lines[at]))) + "\n";
    at = std::min(at + 1, lines.size());  // past the common line
  };
  for (std::size_t old_at = 0, new_at = 0; old_at < before.size() || new_at < after.size();) {
    const auto [removed, added] =
        next_common_line(LineSpan(before).subspan(old_at), LineSpan(after).subspan(new_at));
    show(before, old_at, removed, '-', Style::bad);
    show(after, new_at, added, '+', Style::good);
  }
  return text.empty() ? "  (only the end of its last line differs)\n" : text;
}

}  // namespace

std::string difference_text(const Files& before, const Files& after, DifferenceDetail detail,
                            const Terminal& terminal) {
  std::string text;
  for (const ChangedFile& file : changed_files(before, after)) {
    text += std::format("{:<8} {}", file.verb(), printable(file.path));
    if (file.after != nullptr && file.old_mode != file.new_mode) {
      text += file.before == nullptr ? std::format("  (mode {:o})", file.new_mode)
                                     : std::format("  (mode {:o}, was {:o})", file.new_mode, file.old_mode);
    }
    text += "\n" + (detail == DifferenceDetail::lines ? changed_lines(file, terminal) : "");
  }
  return text;
}

boost::json::object difference_json(const Files& before, const Files& after) {
  boost::json::object lists;
  for (const char* verb : {"added", "changed", "deleted"}) lists[verb].emplace_array();
  for (const ChangedFile& file : changed_files(before, after))
    lists[file.verb()].as_array().emplace_back(file.path);
  return lists;
}

}  // namespace hearsay::cli
