#include "agent/api/filter_notes.h"

#include <algorithm>
#include <set>
#include <vector>

#include "agent/api/tag_pattern.h"
#include "base/listed.h"
#include "base/pattern.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

using DistinctTexts = std::set<std::string_view>;

std::string some_of(const DistinctTexts& texts) { return base::listed(std::vector(texts.begin(), texts.end())); }

DistinctTexts values_of_tag(std::span<const Member> members, std::string_view key) {
  DistinctTexts values;
  for (const Member& member : members) {
    if (const auto tag = member.tags.find(key); tag != member.tags.end()) values.insert(tag->second);
  }
  return values;
}

std::string nobody_has_tag(std::span<const Member> members, std::string_view key, const std::string& nobody) {
  DistinctTexts keys;
  for (const Member& member : members) {
    for (const auto& [name, value] : member.tags) keys.insert(name);
  }
  const std::string note = nobody + " has the tag \"" + std::string(key) + "\"";
  const std::string_view near = base::closest(key, std::vector(keys.begin(), keys.end()));
  if (!near.empty()) return note + "; did you mean " + std::string(near) + "?";
  return keys.empty() ? note : note + "; there are: " + some_of(keys);
}

bool takes_any(std::string_view pattern, const DistinctTexts& values) {
  const auto read = TagPattern::read(pattern);
  return read && std::ranges::any_of(values, [&](std::string_view value) { return read->takes(value); });
}

std::optional<std::string> note_on_values(const std::string& what, std::string_view pattern,
                                          const DistinctTexts& values) {
  if (takes_any(pattern, values)) return std::nullopt;
  const std::string note = "no member has " + what + " like \"" + std::string(pattern) + "\"; ";
  const std::string anchored = "^" + std::string(pattern) + "$";
  return note + (takes_any(anchored, values) ? "as a regular expression, write " + anchored
                                             : "there are: " + some_of(values));
}

}  // namespace

std::optional<std::string> note_on_name(std::span<const Member> members, std::string_view pattern) {
  DistinctTexts names;
  for (const Member& member : members) names.insert(member.name);
  return note_on_values("a name", pattern, names);
}

std::optional<std::string> note_on_tag(std::span<const Member> members, std::string_view key,
                                       std::string_view pattern) {
  const DistinctTexts values = values_of_tag(members, key);
  if (values.empty()) return nobody_has_tag(members, key, "no member");
  return note_on_values("a tag " + std::string(key), pattern, values);
}

std::optional<std::string> note_on_query_tag(std::span<const Member> members, std::string_view key,
                                             std::string_view expression) {
  std::vector<Member> up(members.begin(), members.end());
  std::erase_if(
      up, [](const Member& member) { return member.status == Status::left || member.status == Status::failed; });
  DistinctTexts values = values_of_tag(up, key);
  const auto regular = base::Pattern::compile(expression);
  const auto pattern = TagPattern::read(expression);
  // A missing tag counts as an empty one, and the rest of a query checks its expression.
  if (!regular || !pattern || regular->found_in("")) return std::nullopt;
  if (values.empty()) return nobody_has_tag(up, key, "no member that is up");
  const std::string filter = std::string(key) + "=" + std::string(expression);
  if (std::ranges::none_of(values, [&](std::string_view value) { return regular->found_in(value); }))
    return "no member that is up matches " + filter + "; there are: " + some_of(values);
  if (expression.contains(".*")) return std::nullopt;  // it is meant as an expression
  std::erase_if(values, [&](std::string_view value) { return !regular->found_in(value) || pattern->takes(value); });
  if (values.empty()) return std::nullopt;
  return filter + " is a regular expression in a query, and also matches " + some_of(values) +
         "; between ^ and $ it must match the whole value";
}

}  // namespace hearsay::agent
