// The description of a C++ type at run time. The code that reads, writes and documents the API works on shapes, so
// it is compiled once and not for each type. api/struct.h makes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

namespace hearsay::api {

// What holds for a field beyond its type.
struct Rule {
  unsigned flags = 0;
  const char* words = "";
  std::int64_t least = 0;
  std::int64_t most = 0;  // 0: there is no range
};

// It is left out if it is none, empty, false or 0, and a request need not have it. Without this, none is null.
inline constexpr Rule kOmitEmpty{1};
// The fields of this struct stand among those of its owner. An inline Object takes all unknown fields.
inline constexpr Rule kInline{2};
// Where a request has the field. All others are in the JSON body or, if the route takes none, in the query.
inline constexpr Rule kInPath{4};
inline constexpr Rule kInHeader{8};  // if_match is If-Match
inline constexpr Rule kWholeBody{16};
inline constexpr Rule kInQuery{256};  // the route then takes no JSON, whatever its method
// A parameter that must not be repeated. Of others that are no lists, one value counts.
inline constexpr Rule kOnce{32};
// Its texts, or the keys of its map, are the names for which a request needs the route's permission.
inline constexpr Rule kSubject{64};
inline constexpr Rule kSubjectPrefix{128};  // the same for all names that begin with it
// The values of a text, separated by spaces. They are only documented: readers take others, too.
constexpr Rule one_of(const char* words) { return {0, words}; }
// Requests with a number outside of it are refused. For a duration it is in milliseconds.
constexpr Rule range(std::int64_t least, std::int64_t most) { return {0, "", least, most}; }

struct Shape;

struct Field {
  std::string_view name;
  const Shape* shape;
  void* (*locate)(void* owner);
  const char* help;
  Rule rule;

  bool is(const Rule& flag) const { return (rule.flags & flag.flags) != 0; }
  const void* in(const void* owner) const { return locate(const_cast<void*>(owner)); }
};

struct Shape {
  enum Kind : std::uint8_t {
    text,
    flag,
    count,
    integer,
    real,
    duration,
    optional,
    list,
    map,
    record,
    object,
    bytes
  };
  using Visit = std::function<void(std::string_view key, const void* item)>;

  Kind kind;
  const char* name = "";  // of a record or an object; for bytes, the media type
  const char* help = "";
  std::span<const Field> fields{};
  // For an optional, a list and a map.
  const Shape* item = nullptr;
  void (*each)(const void* place, const Visit& visit) = nullptr;
  void* (*add)(void* place, std::string_view key) = nullptr;

  const Shape& without_optional() const { return kind == optional ? *item : *this; }
};

}  // namespace hearsay::api
