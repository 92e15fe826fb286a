#include "api/json.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cmath>

#include "base/duration_text.h"
#include "base/utf8.h"
#include "base/words.h"
#include "http/json.h"

namespace hearsay::api {
namespace {

namespace json = boost::json;

bool is_in_json(const Field& field) { return !field.is(kInPath) && !field.is(kInHeader) && !field.is(kWholeBody); }

void write_fields(const Shape& shape, const void* place, json::object& out) {
  if (shape.kind == Shape::optional)
    return shape.each(place, [&](std::string_view, const void* item) { write_fields(*shape.item, item, out); });
  if (shape.kind == Shape::object) {
    for (const auto& field : static_cast<const Object*>(place)->fields) out[field.key()] = field.value();
  }
  for (const Field& field : shape.fields) {
    if (field.is(kInline)) {
      write_fields(*field.shape, field.in(place), out);
    } else if (is_in_json(field) && !(field.is(kOmitEmpty) && is_empty(*field.shape, field.in(place)))) {
      out.emplace(field.name, write_json(*field.shape, field.in(place)));
    }
  }
}

bool stands_for_integer(const json::value& value, const Shape& shape) {
  const Shape::Kind kind = shape.without_optional().kind;
  return (kind == Shape::count || kind == Shape::integer) && value.is_double() &&
         is_exactly_whole(value.get_double());
}

// What the value should have been. Null: it has the right type.
const char* expected_type(const json::value& value, const Shape& shape) {
  switch (shape.kind) {
    case Shape::text:
    case Shape::duration:
    case Shape::bytes:
      return value.is_string() ? nullptr : "a string";
    case Shape::flag:
      return value.is_bool() ? nullptr : "true or false";
    case Shape::count:
      return value.is_uint64() || (value.is_int64() && value.get_int64() >= 0) ? nullptr
             : value.is_int64()                                                ? "0 or more"
                                                                               : "a whole number";
    case Shape::integer:
      return value.is_int64() || (value.is_uint64() && value.get_uint64() <= INT64_MAX) ? nullptr
                                                                                        : "a whole number";
    case Shape::real:
      return value.is_number() ? nullptr : "a number";
    case Shape::optional:
      return value.is_null() ? nullptr : expected_type(value, *shape.item);
    case Shape::list:
      return value.is_array() ? nullptr : "a list";
    default:
      return value.is_object() ? nullptr : "an object";
  }
}

void read_fields(const json::object& object, const Shape& record, void* place) {
  for (const Field& field : record.fields) {
    const Shape& shape = *field.shape;
    void* const inner = field.locate(place);
    if (!field.is(kInline)) {
      if (const auto* value = object.if_contains(field.name)) read_json(*value, shape, inner);
    } else if (shape.kind == Shape::record) {
      read_fields(object, shape, inner);
    } else if (shape.kind == Shape::optional) {
      if (std::ranges::any_of(shape.item->fields, [&](const Field& known) { return object.contains(known.name); }))
        read_fields(object, *shape.item, shape.add(inner, {}));
    } else {
      const JsonFields known(record);
      for (const auto& entry : object) {
        if (known.find(entry.key()) == nullptr) static_cast<Object*>(inner)->fields[entry.key()] = entry.value();
      }
    }
  }
}

void gather_fields(const Shape& record, bool is_required, JsonFields& out) {
  out.is_open |= record.kind == Shape::object;
  for (const Field& field : record.fields) {
    if (field.is(kInline)) {
      gather_fields(field.shape->without_optional(), is_required && field.shape->kind != Shape::optional, out);
    } else if (is_in_json(field)) {
      out.all.push_back(&field);
      if (is_required && !field.is(kOmitEmpty)) out.required.push_back(&field);
    }
  }
}

std::optional<Error> check_fields(const json::object& object, const Shape& record, const std::string& prefix);

// Errors never repeat a value, because it may be a secret.
std::optional<Error> check_value(const json::value& value, const Shape& given, const Field& field,
                                 const std::string& path) {
  if (stands_for_integer(value, given)) return check_value(value.to_number<Int>(), given, field, path);
  if (const char* expected = expected_type(value, given))
    return wrong_field(base::in_quotes(path) + " is not " + expected +
                           (value.is_number() && given.kind == Shape::text ? ": put it in quotes" : ""),
                       field);
  if (value.is_null()) return std::nullopt;
  const Shape& shape = given.without_optional();
  const std::int64_t most = field.rule.most != 0 ? field.rule.most : INT64_MAX;
  if (value.is_uint64() || (value.is_int64() && field.rule.most != 0 &&
                            (value.get_int64() < field.rule.least || value.get_int64() > most))) {
    return wrong_field(base::in_quotes(path) + " is out of range: it is " + std::to_string(field.rule.least) +
                           " to " + std::to_string(most),
                       field);
  }
  if (shape.kind == Shape::record) return check_fields(value.get_object(), shape, path + ".");
  if (shape.kind == Shape::list) {
    for (std::size_t i = 0; i < value.get_array().size(); ++i) {
      if (auto error = check_value(value.get_array()[i], *shape.item, field, path + "[" + std::to_string(i) + "]"))
        return error;
    }
  } else if (shape.kind == Shape::map) {
    for (const auto& entry : value.get_object()) {
      if (auto error = check_value(entry.value(), *shape.item, field, path + "." + std::string(entry.key())))
        return error;
    }
  }
  return std::nullopt;
}

std::optional<Error> check_fields(const json::object& object, const Shape& record, const std::string& prefix) {
  const JsonFields fields(record);
  for (const auto& entry : object) {
    const std::string path = prefix + std::string(entry.key());
    const Field* field = fields.find(entry.key());
    if (field == nullptr && fields.is_open) continue;
    if (field == nullptr)
      return unknown_name(base::in_quotes(path) + " in the body is unknown", entry.key(), fields.names());
    if (entry.value().is_null() && field->is(kOmitEmpty)) continue;
    const Shape& shape = field->is(kOmitEmpty) ? field->shape->without_optional() : *field->shape;
    if (auto error = check_value(entry.value(), shape, *field, path)) return error;
  }
  for (const Field* field : fields.required) {
    if (!object.contains(field->name))
      return wrong_field("the body has no " + base::in_quotes(prefix + std::string(field->name)), *field);
  }
  return std::nullopt;
}

}  // namespace

bool is_exactly_whole(double number) { return std::abs(number) < 1e14 && std::trunc(number) == number; }

bool is_empty(const Shape& shape, const void* place) {
  if (shape.kind == Shape::text) return static_cast<const Text*>(place)->empty();
  if (shape.kind == Shape::flag) return !*static_cast<const bool*>(place);
  if (shape.kind == Shape::count) return *static_cast<const Count*>(place) == 0;
  if (shape.kind == Shape::integer) return *static_cast<const Int*>(place) == 0;
  if (shape.each == nullptr) return false;
  bool has_items = false;
  shape.each(place, [&](std::string_view, const void*) { has_items = true; });
  return !has_items;
}

json::value write_json(const Shape& shape, const void* place) {
  json::value out;
  switch (shape.kind) {
    case Shape::text:
      return json::string(base::clean_text(*static_cast<const Text*>(place)));
    case Shape::flag:
      return *static_cast<const bool*>(place);
    case Shape::count:
      return *static_cast<const Count*>(place);
    case Shape::integer:
      return *static_cast<const Int*>(place);
    case Shape::real:
      return *static_cast<const double*>(place);
    case Shape::duration:
      return json::string(base::duration_text(*static_cast<const Duration*>(place)));
    case Shape::optional:
      shape.each(place, [&](std::string_view, const void* item) { out = write_json(*shape.item, item); });
      return out;
    case Shape::list:
      out.emplace_array();
      shape.each(place, [&](std::string_view, const void* item) {
        out.get_array().push_back(write_json(*shape.item, item));
      });
      return out;
    case Shape::map:
      out.emplace_object();
      shape.each(place, [&](std::string_view key, const void* item) {
        out.get_object()[base::clean_text(key)] = write_json(*shape.item, item);
      });
      return out;
    default:
      out.emplace_object().reserve(shape.fields.size());
      write_fields(shape, place, out.get_object());
      return out;
  }
}

std::string write_text(const Shape& shape, const void* place) { return json::serialize(write_json(shape, place)); }

void read_json(const json::value& value, const Shape& shape, void* place) {
  if (stands_for_integer(value, shape)) return read_json(value.to_number<Int>(), shape, place);
  if (expected_type(value, shape) != nullptr) return;
  switch (shape.kind) {
    case Shape::text:
      *static_cast<Text*>(place) = std::string_view(value.get_string());
      break;
    case Shape::flag:
      *static_cast<bool*>(place) = value.get_bool();
      break;
    case Shape::count:
      *static_cast<Count*>(place) = value.to_number<Count>();
      break;
    case Shape::integer:
      *static_cast<Int*>(place) = value.to_number<Int>();
      break;
    case Shape::real:
      *static_cast<double*>(place) = value.to_number<double>();
      break;
    case Shape::duration:
      *static_cast<Duration*>(place) = base::parse_duration(value.get_string()).value_or(Duration{});
      break;
    case Shape::optional:
      if (!value.is_null() || shape.item->kind == Shape::optional)
        read_json(value, *shape.item, shape.add(place, {}));
      break;
    case Shape::list:
      for (const auto& item : value.get_array()) read_json(item, *shape.item, shape.add(place, {}));
      break;
    case Shape::map:
      for (const auto& entry : value.get_object())
        read_json(entry.value(), *shape.item, shape.add(place, entry.key()));
      break;
    case Shape::record:
      read_fields(value.get_object(), shape, place);
      break;
    case Shape::object:
      static_cast<Object*>(place)->fields = value.get_object();
      break;
    case Shape::bytes:
      break;
  }
}

void read_text(std::string_view text, const Shape& shape, void* place) {
  if (const auto value = http::parse_json(text)) read_json(*value, shape, place);
}

std::optional<Error> check_json(const json::value& value, const Shape& shape) {
  if (!value.is_object()) return Error{Errc::invalid_argument, "the body is not a JSON object", ""};
  return check_fields(value.get_object(), shape, "");
}

JsonFields::JsonFields(const Shape& record) { gather_fields(record, true, *this); }

const Field* JsonFields::find(std::string_view name) const {
  const auto found = std::ranges::find(all, name, &Field::name);
  return found == all.end() ? nullptr : *found;
}

std::vector<std::string_view> JsonFields::names() const {
  std::vector<std::string_view> out;
  for (const Field* field : all) out.push_back(field->name);
  return out;
}

Error wrong_field(std::string cause, const Field& field) {
  return {Errc::invalid_argument, std::move(cause), std::string(field.name) + ": " + field.help};
}

Error unknown_name(std::string cause, std::string_view name, const std::vector<std::string_view>& known) {
  std::string cure;
  for (const std::string_view choice : known) cure += (cure.empty() ? "this takes: " : ", ") + std::string(choice);
  if (const auto near = name.empty() ? name : base::closest(name, known); !near.empty())
    cure = "did you mean " + std::string(near) + "?";
  return {Errc::invalid_argument, std::move(cause), known.empty() ? "send none" : cure};
}

}  // namespace hearsay::api
