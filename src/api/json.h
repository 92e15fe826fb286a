// Converts the structs of the API to and from JSON.
#pragma once

#include "api/struct.h"
#include "hearsay/result.h"

namespace hearsay::api {

boost::json::value write_json(const Shape& shape, const void* place);
std::string write_text(const Shape& shape, const void* place);
// For answers, because versions mix: a field that is missing or has another type keeps its value, and unknown ones
// are skipped.
void read_json(const boost::json::value& value, const Shape& shape, void* place);
// What is not JSON leaves all fields as they are.
void read_text(std::string_view text, const Shape& shape, void* place);
// For requests: the first field that is unknown, missing, of another type or out of range. An optional field that
// is null is absent.
std::optional<Error> check_json(const boost::json::value& value, const Shape& shape);

template <class T>
boost::json::value to_json(const T& value) {
  return write_json(kShape<T>, &value);
}
// On one line.
template <class T>
std::string serialize(const T& value) {
  return write_text(kShape<T>, &value);
}
template <class T>
T from_json(const boost::json::value& json) {
  T value{};
  read_json(json, kShape<T>, &value);
  return value;
}
template <class T>
T parse(std::string_view text) {
  T value{};
  read_text(text, kShape<T>, &value);
  return value;
}

// Whether a number such as 7.0 or 1.797801617662e+12 counts as a whole one. Clients that have only doubles write
// them so. Lua prints 14 digits, so a longer number may have been rounded.
bool is_exactly_whole(double number);

// Whether kOmitEmpty leaves this value out.
bool is_empty(const Shape& shape, const void* place);

// The fields of a record as JSON has them: with those of inline structs, without those in a path or a header.
struct JsonFields {
  explicit JsonFields(const Shape& record);
  const Field* find(std::string_view name) const;
  std::vector<std::string_view> names() const;

  std::vector<const Field*> all;
  std::vector<const Field*> required;
  bool is_open = false;  // it has an inline Object
};

// The errors of a request.
Error wrong_field(std::string cause, const Field& field);
Error unknown_name(std::string cause, std::string_view name, const std::vector<std::string_view>& known);

}  // namespace hearsay::api
