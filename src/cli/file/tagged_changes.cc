#include "cli/file/tagged_changes.h"

#include <set>

#include "services/files/record.h"

namespace hearsay::cli {
namespace {

Files own_announcements(Files announcements, const Tags& tags) {
  std::erase_if(announcements, [&](const auto& file) {
    const auto record = services::files::decode_record(file.second);
    return record && !is_wanted(*record, tags);
  });
  return announcements;
}

// Such as "role=db,zone=a,". Empty: the file is for all members.
std::string receivers_of(const std::string& announcement) {
  std::string text;
  if (const auto record = services::files::decode_record(announcement)) {
    for (const auto& [name, value] : record->where) text += name + "=" + value + ",";
  }
  return text;
}

}  // namespace

bool is_for_others(const Files& next, const Files& good, const Tags& tags) {
  const Files own = own_announcements(next, tags);
  return next != good && (own.empty() || own == own_announcements(good, tags));
}

std::vector<std::string> groups_of_changes(const Files& next, const Files& good, const Tags& tags) {
  const Files after = own_announcements(next, tags);
  const Files before = next == good ? Files{} : own_announcements(good, tags);
  std::set<std::string> groups;
  for (const auto& [name, announcement] : after) {
    const auto earlier = before.find(name);
    if (earlier != before.end() && earlier->second == announcement) continue;
    const std::string receivers = receivers_of(announcement);
    // A wider --tag brings the file to members that have never had it.
    const bool is_widened = earlier == before.end() && good.contains(name) && next != good;
    if (!receivers.empty()) groups.insert("gets " + receivers);
    if (is_widened) groups.insert("gains " + receivers + " beyond " + receivers_of(good.at(name)));
  }
  for (const auto& [name, announcement] : before) {
    if (after.contains(name)) continue;
    // A deleted file is lost by all that had it, and one with a narrower --tag only by some of them.
    const std::string left_to = next.contains(name) ? receivers_of(next.at(name)) : "";
    const std::string receivers = receivers_of(announcement);
    if (!receivers.empty() || !left_to.empty()) groups.insert("loses " + receivers + " outside " + left_to);
  }
  return {groups.begin(), groups.end()};
}

}  // namespace hearsay::cli
