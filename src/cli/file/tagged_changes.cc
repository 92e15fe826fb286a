#include "cli/file/tagged_changes.h"

#include <algorithm>
#include <map>
#include <optional>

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

using services::files::Record;

// The members that have the tags in `with`, and not those in `without`.
struct GroupOfFile {
  std::string name;
  Tags with;
  std::optional<Tags> without{};
};

std::map<std::string, Record> records_of(const Files& announcements) {
  std::map<std::string, Record> records;
  for (const auto& [name, announcement] : announcements) {
    if (auto record = services::files::decode_record(announcement)) records.emplace(name, *std::move(record));
  }
  return records;
}

// Without the member that has put it, so that the same file gets the same name again.
std::string change_name(const char* kind, const std::string& file, Record record) {
  record.origin = record.zone = "";
  return std::string(kind) + " " + services::rollout::id_of({file, services::files::encode(record)});
}

std::vector<GroupOfFile> find_groups(const Files& next, const Files& good) {
  const auto after = records_of(next);
  const auto before = records_of(next == good ? Files{} : good);
  std::vector<GroupOfFile> groups;
  for (const auto& [name, record] : after) {
    const auto earlier = before.find(name);
    if (earlier != before.end() && earlier->second == record) continue;
    if (!record.where.empty()) groups.push_back({change_name("gets", name, record), record.where});
    if (earlier == before.end()) continue;
    // A wider --tag brings the file to members that have never had it, and a narrower one takes it from some.
    const Tags& had = earlier->second.where;
    if (!std::ranges::includes(record.where, had))
      groups.push_back({change_name("gains", name, record), record.where, had});
    if (!std::ranges::includes(had, record.where))
      groups.push_back({change_name("loses", name, record), had, record.where});
  }
  for (const auto& [name, record] : before) {
    if (!after.contains(name) && !record.where.empty())
      groups.push_back({change_name("deletes", name, record), record.where});
  }
  return groups;
}

}  // namespace

bool is_for_others(const Files& next, const Files& good, const Tags& tags) {
  const Files own = own_announcements(next, tags);
  return next != good && (own.empty() || own == own_announcements(good, tags));
}

GroupNames groups_of_changes(const Files& next, const Files& good, const Tags& tags) {
  GroupNames names;
  for (const GroupOfFile& group : find_groups(next, good)) {
    names.all.push_back(group.name);
    const bool is_left_out = group.without && std::ranges::includes(tags, *group.without);
    if (std::ranges::includes(tags, group.with) && !is_left_out) names.own.push_back(group.name);
  }
  return names;
}

}  // namespace hearsay::cli
