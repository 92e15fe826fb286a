#include "cli/sync/modes.h"

#include <format>

#include "base/words.h"

namespace hearsay::cli {

constexpr std::string_view kModesHead = "hearsay-modes 1\n";

std::string encode_modes(const ModeList& modes) {
  std::string text(kModesHead);
  for (const auto& [name, mode] : modes) text += std::format("{:03o} {}\n", mode, name);
  return text;
}

ModeList decode_modes(std::string_view text) {
  constexpr std::size_t kDigits = 3;
  ModeList modes;
  if (!text.starts_with(kModesHead)) return modes;
  for (const std::string& line : base::split_at(text.substr(kModesHead.size()), "\n")) {
    if (line.find_first_not_of("01234567") != kDigits || line[kDigits] != ' ') continue;
    // The sync must be able to read its files, and nobody else may change them.
    modes[line.substr(kDigits + 1)] = static_cast<mode_t>((std::stoul(line, nullptr, 8) & 0755) | 0600);
  }
  return modes;
}

std::string modes_path_for(const std::string& path) {
  return path.substr(0, path.rfind('/') + 1) + std::string(kModesFile);
}

ListedModes::ListedModes(const std::map<std::string, std::string>& files)
    : ListedModes([&files](const std::string& path) { return files.contains(path) ? files.at(path) : ""; }) {}

std::optional<mode_t> ListedModes::of(const std::string& path) {
  const auto [list, is_new] = lists_.try_emplace(modes_path_for(path));
  if (is_new) list->second = decode_modes(read_(list->first));
  const auto found = list->second.find(last_part(path));
  return found == list->second.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace hearsay::cli
