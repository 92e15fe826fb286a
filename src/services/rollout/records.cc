#include "services/rollout/records.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/hash.h"
#include "base/shorten.h"
#include "wire/identity.h"

namespace hearsay::services::rollout {
namespace {

using NumbersByName = std::map<std::string, std::uint64_t>;

// Released reports have no field for a failed rollback, so this is a part of their format and must not be reworded.
constexpr const char* kFailedRollbackMark = "going back has failed, too: ";
constexpr std::string_view kEarlierNoteMark = "; before: ";

}  // namespace

std::string version_of(const std::map<std::string, std::string>& values) {
  base::Hasher hasher;
  for (const auto& [name, value] : values) {
    hasher.add(name);
    hasher.add(value);
  }
  return values.empty() ? "" : wire::id_text(hasher.value());
}

std::string id_of(std::initializer_list<std::string_view> texts) {
  base::Hasher hasher;
  for (const std::string_view text : texts) hasher.add(text);
  return wire::id_text(hasher.value());
}

void note_failed_rollback(Report& report, const std::string& error) {
  if (!report.note.starts_with(kFailedRollbackMark))
    report.note = kFailedRollbackMark + base::with_ellipsis(error, kReasonBytesMax / 2).append(kEarlierNoteMark) +
                  report.note;
}

void forget_failed_rollback(Report& report) {
  const std::size_t mark = report.note.find(kEarlierNoteMark);
  if (report.note.starts_with(kFailedRollbackMark) && mark != std::string::npos)
    report.note.erase(0, mark + kEarlierNoteMark.size());
}

const char* name_of(Phase phase) {
  constexpr std::array kNames{"waiting", "announced", "applying", "soaking", "passed", "failed"};
  return kNames[static_cast<std::size_t>(phase)];
}

bool do_group_names_fit(const std::vector<std::string>& names) {
  std::size_t bytes = 0;
  for (const std::string& name : names) {
    if (name.size() > kRolloutGroupNameBytesMax || name.contains('\n')) return false;
    bytes += name.size();
  }
  return names.size() <= kRolloutGroupsMax && bytes <= kRolloutGroupNamesBytesMax;
}

// To the others, a member is waiting in every trial that its report does not name.
bool is_news(const Report& published, Report present) {
  const bool only_waits = present.phase == Phase::waiting && present.lost.empty() && present.failure.empty() &&
                          present.interruptions == 0;
  // Without a version, its trial is the only sign that the next one is not the first.
  if (only_waits && !present.passed.empty()) present.trial = published.trial;
  return present != published;
}

template <class Record>
std::string encode(Record record) {
  std::string text;
  record.each([&]<class T>(const std::string& field, const T& value) {
    const auto add = [&](std::string line) {
      std::ranges::replace(line, '\n', ' ');
      text += field + " " + line + "\n";
    };
    if (value == T{}) return;
    if constexpr (std::is_same_v<T, std::string>) {
      add(value);
    } else if constexpr (std::is_same_v<T, Phase>) {
      add(name_of(value));
    } else if constexpr (std::is_integral_v<T>) {
      add(std::to_string(value));
    } else if constexpr (std::is_same_v<T, NumbersByName>) {
      for (const auto& entry : value) add(std::to_string(entry.second) + " " + entry.first);
    } else {
      std::ranges::for_each(value, add);
    }
  });
  return text;
}

template <class Record>
Record decode(std::string_view text) {
  Record record;
  for (std::size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1)) {
    const std::size_t space = text.substr(0, end).find(' ');
    if (space == std::string_view::npos) continue;
    const std::string_view given = text.substr(space + 1, std::min(end - space - 1, 2 * kReasonBytesMax));
    record.each([&]<class T>(std::string_view field, T& value) {
      if (field != text.substr(0, space)) return;
      if constexpr (std::is_same_v<T, std::string>) {
        value = given;
      } else if constexpr (std::is_same_v<T, Phase>) {
        for (const Phase phase :
             {Phase::announced, Phase::applying, Phase::soaking, Phase::passed, Phase::failed}) {
          if (given == name_of(phase)) value = phase;
        }
      } else if constexpr (std::is_same_v<T, bool>) {
        value = given == "1";
      } else if constexpr (std::is_integral_v<T>) {
        std::from_chars(given.data(), given.data() + given.size(), value);
      } else if constexpr (std::is_same_v<T, NumbersByName>) {
        if (const std::size_t gap = given.find(' '); gap != std::string_view::npos)
          std::from_chars(given.data(), given.data() + gap, value[std::string(given.substr(gap + 1))]);
      } else {
        value.insert(value.end(), std::string(given));
      }
    });
  }
  return record;
}

template std::string encode(Report);
template Report decode(std::string_view);
template std::string encode(GoodVersion);
template GoodVersion decode(std::string_view);
template std::string encode(Plan);
template Plan decode(std::string_view);
template std::string encode(Orders);
template Orders decode(std::string_view);
template std::string encode(GroupList);
template GroupList decode(std::string_view);
template std::string encode(LateEnd);
template LateEnd decode(std::string_view);
template std::string encode(End);
template End decode(std::string_view);

}  // namespace hearsay::services::rollout
