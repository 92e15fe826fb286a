#include "cli/leader/notes.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <tuple>

#include "base/words.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

constexpr std::string_view kNotesFolder = "leaders/";
constexpr std::string_view kHistoryFolder = "/history/";
// Notes are an addition to other answers, so they must not hold these up for long.
constexpr std::chrono::seconds kNotesPatience{3};

}  // namespace

Result<std::vector<LeaderNote>> read_leader_history(const ApiClient& client, const std::string& name) {
  const std::string prefix = std::string(kNotesFolder) + (name.empty() ? "" : name + std::string(kHistoryFolder));
  const auto answer = client.call(api::kListKv, {.prefix = prefix, .most = 10'000}, kNotesPatience);
  if (!answer) return Failure(answer.error());
  std::vector<LeaderNote> notes;
  for (const auto& entry : answer->entries) {
    const std::string& key = entry.key;
    const std::size_t end = key.find('/', kNotesFolder.size());
    if (end == std::string::npos || key.compare(end, kHistoryFolder.size(), kHistoryFolder) != 0) continue;
    if (const auto epoch = base::to_number<std::uint64_t>(key.substr(end + kHistoryFolder.size())))
      notes.push_back(
          {key.substr(kNotesFolder.size(), end - kNotesFolder.size()), *epoch, entry.content.value.value_or("")});
  }
  std::ranges::sort(notes, {}, [](const LeaderNote& note) { return std::tie(note.name, note.epoch); });
  return notes;
}

std::string read_leader_status(const ApiClient& client, const std::string& name) {
  const std::string key = std::string(kNotesFolder) + name + "/status";
  const auto answer = client.call(api::kListKv, {.prefix = key, .most = 1}, kNotesPatience);
  if (!answer) return "";
  const auto& entries = answer->entries;
  return !entries.empty() && entries.front().key == key ? entries.front().content.value.value_or("") : "";
}

bool mentions(const LeaderNote& note, const std::string& member) {
  std::string words = " " + note.text + " ";
  std::ranges::replace_if(words, [](char letter) { return letter == ',' || letter == ';'; }, ' ');
  return words.contains(" " + member + " ");
}

std::string line_of(const LeaderNote& note) {
  return "epoch " + std::to_string(note.epoch) + ": " + printable(note.text);
}

}  // namespace hearsay::cli
