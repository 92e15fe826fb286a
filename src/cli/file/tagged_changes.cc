#include "cli/file/tagged_changes.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "services/files/record.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

Files own_announcements(Files announcements, const Tags& tags) {
  std::erase_if(announcements, [&](const auto& file) {
    const auto record = services::files::decode_record(file.second);
    return record && !is_wanted(*record, tags);
  });
  return announcements;
}

using services::files::kGroupThatGets;
using services::files::Record;

std::map<std::string, Record> records_of(const Files& announcements) {
  std::map<std::string, Record> records;
  for (const auto& [name, announcement] : announcements) {
    if (auto record = services::files::decode_record(announcement)) records.emplace(name, *std::move(record));
  }
  return records;
}

// Such as "+1a2b3c4d" for each.
std::vector<std::string> words_of_tags(char sign, const Tags& tags) {
  constexpr std::size_t kDigits = 8;
  std::vector<std::string> words;
  for (const auto& [tag, value] : tags)
    words.push_back(sign + services::rollout::id_of({tag, value}).substr(0, kDigits));
  return words;
}

// The group of those that have all tags in `with`, and not all in `without`. Its name says so, because an untried
// group outlasts the version that its change can be compared with.
std::string name_of_group(std::string_view kind, const std::string& file, const Record& record, const Tags& with,
                          const Tags& without = {}) {
  std::string name = std::string(kind) + " " + services::files::id_of_change(file, record);
  for (const std::string& word : words_of_tags('+', with)) name += word;
  for (const std::string& word : words_of_tags('-', without)) name += word;
  return name;
}

bool is_in_group(const std::string& name, const Tags& tags) {
  const auto has_all = [&](char sign) {
    const auto is_named = [&](const std::string& word) { return name.contains(word); };
    return std::ranges::count_if(words_of_tags(sign, tags), is_named) >= std::ranges::count(name, sign);
  };
  return has_all('+') && !(name.contains('-') && has_all('-'));
}

std::set<std::string> find_groups(const Files& next, const Files& good) {
  const auto after = records_of(next);
  const auto before = records_of(next == good ? Files{} : good);
  std::set<std::string> groups;
  for (const auto& [name, record] : after) {
    const auto earlier = before.find(name);
    if (earlier != before.end() && earlier->second == record) continue;
    if (!record.where.empty()) groups.insert(name_of_group(kGroupThatGets, name, record, record.where));
    if (earlier == before.end()) continue;
    // A wider --tag brings the file to members that have never had it, and a narrower one takes it from some.
    const Tags& had = earlier->second.where;
    if (!std::ranges::includes(record.where, had))
      groups.insert(name_of_group("gains", name, record, record.where, had));
    if (!std::ranges::includes(had, record.where))
      groups.insert(name_of_group("loses", name, record, had, record.where));
  }
  for (const auto& [name, record] : before) {
    if (!after.contains(name) && !record.where.empty())
      groups.insert(name_of_group("deletes", name, record, record.where));
  }
  return groups;
}

// A file that was replaced or deleted needs no trial any more. But nothing tells whether a group that has gained or
// lost a file will ever come, so those stay for as long as there is room.
void add_untried_groups(const Files& next, const std::vector<std::string>& untried, std::set<std::string>& groups) {
  if (untried.empty()) return;
  const std::set<std::string> of_present_files = find_groups(next, next);
  for (const std::string& name : untried) {
    if (of_present_files.contains(name)) groups.insert(name);
  }
  std::size_t bytes = 0;
  for (const std::string& name : groups) bytes += name.size();
  for (const std::string& name : untried) {
    const bool has_room = groups.size() < kRolloutGroupsMax && bytes + name.size() <= kRolloutGroupNamesBytesMax;
    if (has_room && !name.starts_with(kGroupThatGets) && groups.insert(name).second) bytes += name.size();
  }
}

}  // namespace

bool is_for_others(const Files& next, const Files& good, const Tags& tags) {
  const Files own = own_announcements(next, tags);
  return next != good && (own.empty() || own == own_announcements(good, tags));
}

GroupNames groups_of_changes(const Files& next, const Files& good, const Tags& tags,
                             const std::vector<std::string>& untried) {
  std::set<std::string> groups = find_groups(next, good);
  add_untried_groups(next, untried, groups);
  GroupNames names{.all = {std::from_range, groups}};
  std::ranges::copy_if(groups, std::back_inserter(names.own),
                       [&](const std::string& name) { return is_in_group(name, tags); });
  return names;
}

std::map<std::string, Tags> untried_files(const Files& good, const std::vector<std::string>& untried) {
  std::map<std::string, Tags> files;
  for (const auto& [name, record] : records_of(good)) {
    if (std::ranges::contains(untried, name_of_group(kGroupThatGets, name, record, record.where)))
      files[name] = record.where;
  }
  return files;
}

}  // namespace hearsay::cli
