// One row of a table of settings. A table is a function that binds its rows to the fields of one object:
//
//   Settings node_settings(Config& c) {
//     return {{"swim.probe_interval", duration(c.swim.probe_interval, 10ms, 1h), "Time between ...", kReloads}};
//   }
//
// The default is the field's initial value. Reading, checking, printing, reloading, the reference and the JSON
// Schema all use these rows. The types are in settings/types.h.
#pragma once

#include <type_traits>

#include "hearsay/time.h"
#include "settings/value.h"

namespace hearsay::settings {

enum class Kind : std::uint8_t {
  text,
  secret,
  boolean,
  number,
  fraction,
  size,
  duration,
  choice,
  list,
  map,
  table,
  tables
};

// For a number; for the nanoseconds of a duration, the bytes of a text, and the entries of a list.
struct Range {
  std::uint64_t least = 0;
  std::uint64_t most = UINT64_MAX;
  bool or_zero = false;
};
inline constexpr bool kOrZero = true;

struct Description;
using Descriptions = std::vector<Description>;
using Words = std::vector<std::string_view>;

struct Type {
  Kind kind;
  std::string_view what;  // for not_a()
  Range range{};
  Words (*choices)() = nullptr;      // of a choice, or of the entries of a list
  Descriptions (*keys)() = nullptr;  // of a table; for a map, of the tables that are its values
};
// "10ms to 1h", "local, lan, wan". Empty: it has no limits.
std::string range_text(const Type& type);

// What the reader of a type gets.
struct Input {
  const Given& given;
  const Type& type;
  Texts& warnings;
  bool is_repeated = false;  // the same flag has given a value before

  ValueError wrong_type() const { return not_a(given.value, type.what); }
  void warn(const std::string& text) const { warnings.push_back(given.where + ": " + text); }
};

// A field with the functions of its type. Made by field().
struct Field {
  Type type;
  void* place = nullptr;
  Read (*read)(const Input&, void*) = nullptr;
  std::string (*show)(const void*) = nullptr;
  Read (*check)(const Type&, const void*) = nullptr;
  void (*copy)(void*, const void*) = nullptr;
};

Read check_range(const Type& type, std::uint64_t amount);
Read check_range(const Type& type, double number);
Read check_range(const Type& type, Duration duration);

template <class T>
Read check_field(const Type& type, const void* place) {
  [[maybe_unused]] const T& value = *static_cast<const T*>(place);
  if constexpr (std::is_integral_v<T>) {
    return check_range(type, std::uint64_t{value});
  } else if constexpr (std::is_same_v<T, double> || std::is_same_v<T, Duration>) {
    return check_range(type, value);
  } else if constexpr (requires { value.size(); }) {
    return check_range(type, std::uint64_t{value.size()});
  } else {
    return std::nullopt;
  }
}

// With the functions `Read read(const Input&, T&)` and `std::string show(const T&)`.
template <auto read, auto show, class T>
Field field(T& place, const Type& type) {
  return {type,
          &place,
          [](const Input& in, void* to) { return read(in, *static_cast<T*>(to)); },
          [](const void* from) { return show(*static_cast<const T*>(from)); },
          check_field<T>,
          [](void* to, const void* from) { *static_cast<T*>(to) = *static_cast<const T*>(from); }};
}

inline constexpr bool kReloads = true;

struct Setting {
  std::string_view key;
  Field field;
  std::string_view help;       // in Markdown
  bool reloads = false;        // false: a change needs a restart
  std::string_view aliases{};  // only for keys of services: other names, separated by spaces

  // Does not check the range, because a later source may override the value.
  Read read(const Given& given, Texts& warnings, bool is_repeated = false) const {
    return field.read({given, field.type, warnings, is_repeated}, field.place);
  }
  Read check() const { return field.check(field.type, field.place); }
  // As TOML. Empty: it is not set, or is secret.
  std::string show() const { return field.type.kind == Kind::secret ? "" : field.show(field.place); }
  // Without quotes. Empty: it is not set, or is not secret.
  std::string secret() const { return field.type.kind == Kind::secret ? field.show(field.place) : ""; }
};
// The object must outlive its rows.
using Settings = std::vector<Setting>;

// REQUIRES: both are the same table, bound to different objects.
void copy_reloadable(const Settings& from, const Settings& to);

// A row without an object.
struct Description {
  std::string_view key;
  Type type;
  std::string_view help;
  bool reloads = false;
  std::string_view aliases;
  std::string value;  // Setting::show()
};
Descriptions describe(const Settings& rows);

// In Settings, Descriptions or a Table. Null: there is no such key.
template <class Row>
const Row* find_key(const std::vector<Row>& rows, std::string_view key) {
  for (const Row& row : rows) {
    if (row.key == key) return &row;
  }
  return nullptr;
}
// The key that was probably meant: the same name in another table, or a similar one. Empty: none.
std::string_view similar_key(const Descriptions& rows, std::string_view key);

}  // namespace hearsay::settings
