// The types of settings, and the one reader of each. Every reader accepts a string, because flags and variables
// have nothing else. It gives what was meant, or names the cause. Where a release has given a doubtful spelling a
// meaning, it keeps that meaning and warns.
#pragma once

#include <algorithm>
#include <limits>

#include "settings/setting.h"

namespace hearsay::settings {

// ---- readers, also for options of commands and for plans of the simulator ----

Read read_boolean(const Value& value, bool& to);
Read read_number(const Value& value, std::uint64_t& to);
Read read_fraction(const Value& value, double& to);
Read read_size(const Value& value, std::uint64_t& to);
Read read_duration(const Value& value, Duration& to);
Read read_choice(const Value& value, const Words& choices, std::size_t& index);
Read read_text(const Input& in, std::string& to);
Read read_secret(const Input& in, std::string& to);
// Adds entries that cannot contain separators, such as names and addresses.
Read read_names(const Input& in, Texts& to);
// Adds entries from a table, or from strings of the form KEY=VALUE.
Read read_map(const Input& in, Tags& to);
// Why KEY=VALUE may not be what was meant, without repeating it. Empty: there is no doubt.
std::string_view doubt_about_pair(std::string_view pair);

// ---- types for rows ----

Field boolean(bool& place);
Field fraction(double& place, Range range);
Field duration(Duration& place, Duration least = {}, Duration most = Duration::max(), bool or_zero = false);
Field text(std::string& place, std::uint64_t bytes_max = UINT64_MAX);
Field path(std::string& place);
// It is not shown, and no message repeats it.
Field secret(std::string& place);
Field names(Texts& place, std::string_view what, Words (*choices)() = nullptr);
// A list whose entries may contain anything. A string is one entry.
Field texts(Texts& place, std::uint64_t count_max = UINT64_MAX);
inline constexpr Type kMap{Kind::map, "a table of strings, such as { role = \"web\" }"};
Field map(Tags& place);

template <class T>
Read read_unsigned(const Input& in, T& to) {
  std::uint64_t wide = 0;
  if (auto wrong = (in.type.kind == Kind::size ? read_size : read_number)(in.given.value, wide)) return wrong;
  if (static_cast<T>(wide) != wide) return check_range(in.type, wide);
  to = static_cast<T>(wide);
  return std::nullopt;
}
std::string show_unsigned(std::uint64_t number);

template <class T>
Field number(T& place, Range range = {}, Kind kind = Kind::number) {
  range.most = std::min<std::uint64_t>(range.most, std::numeric_limits<T>::max());
  return field<read_unsigned<T>, show_unsigned>(place, {kind, "", range});
}
template <class T>
Field bytes(T& place, Range range) {
  return number(place, range, Kind::size);
}
// Bytes per second: "50MB/s".
Field rate(std::uint64_t& place, Range range);

template <auto last>
Words names_up_to() {
  Words all;
  for (int i = 0; i <= static_cast<int>(last); ++i) all.emplace_back(name_of(static_cast<decltype(last)>(i)));
  return all;
}
template <class Enum>
Read read_enum(const Input& in, Enum& to) {
  auto index = static_cast<std::size_t>(to);
  Read wrong = read_choice(in.given.value, in.type.choices(), index);
  to = static_cast<Enum>(index);
  return wrong;
}
template <class Enum>
std::string show_enum(Enum value) {
  return toml_text(name_of(value));
}

// An enum with name_of(), of which this is the last value.
template <auto last, class Enum>
Field choice(Enum& place) {
  return field<read_enum<Enum>, show_enum<Enum>>(place, {Kind::choice, "", {}, names_up_to<last>});
}
Field choice(std::string& place, Words (*choices)());

}  // namespace hearsay::settings
