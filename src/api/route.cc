#include "api/route.h"

#include <algorithm>

#include "api/json.h"
#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/utf8.h"
#include "base/words.h"
#include "http/json.h"

namespace hearsay::api {
namespace {

std::optional<Error> read_parameter(std::string_view text, const Field& field, const Shape& shape, void* place) {
  using std::chrono::milliseconds;
  if (shape.item != nullptr) return read_parameter(text, field, *shape.item, shape.add(place, {}));
  const auto wrong = [&](const std::string& what) {
    return wrong_field(std::string(field.name) + " is " + what, field);
  };
  const Rule& rule = field.rule;
  if (shape.kind == Shape::text) {
    *static_cast<Text*>(place) = text;
  } else if (shape.kind == Shape::flag) {
    if (text != "true" && text != "false") return wrong("neither true nor false, in lower case");
    *static_cast<bool*>(place) = text == "true";
  } else if (shape.kind == Shape::duration) {
    const auto duration = base::parse_duration(text);
    if (!duration) return wrong("not a duration such as 30s");
    if (rule.most != 0 && (*duration < milliseconds(rule.least) || *duration > milliseconds(rule.most))) {
      return wrong("not a duration from " + base::duration_text(milliseconds(rule.least)) + " to " +
                   base::duration_text(milliseconds(rule.most)));
    }
    *static_cast<Duration*>(place) = *duration;
  } else {
    const auto number = base::to_number<Count>(text);
    if (!number) return wrong("not a whole number");
    if (rule.most != 0 && (std::cmp_less(*number, rule.least) || std::cmp_greater(*number, rule.most)))
      return wrong("out of range: it is " + std::to_string(rule.least) + " to " + std::to_string(rule.most));
    read_json(*number, shape, place);
  }
  return std::nullopt;
}

std::optional<Error> read_parameters(const AnyRoute& route, const http::Request& from,
                                     const std::vector<RequestField>& fields) {
  const JsonFields known(route.takes_json() ? kShape<Nothing> : *route.request);
  const bool lenient = route.options.lenient;
  std::vector<const Field*> seen;
  for (const auto& [name, text] : from.query) {
    const Field* field = known.find(name);
    const bool is_repeated = std::ranges::find(seen, field) != seen.end();
    if (lenient && (field == nullptr || is_repeated)) continue;
    if (field == nullptr)
      return unknown_name("there is no parameter " + base::in_quotes(name), name, known.names());
    if (is_repeated && field->is(kOnce)) return wrong_field(name + " is given twice", *field);
    if (!is_repeated) seen.push_back(field);
    const auto found = std::ranges::find_if(fields, [&](const RequestField& one) { return &one.field == field; });
    auto error = read_parameter(text, *field, *field->shape, found->place);
    if (error && !(lenient && field->shape->kind == Shape::flag)) return error;
  }
  for (const Field* field : known.required) {
    if (std::ranges::find(seen, field) == seen.end())
      return wrong_field("the parameter " + std::string(field->name) + " is missing", *field);
  }
  return std::nullopt;
}

std::optional<Error> read_body(std::string_view body, const Shape& shape, void* place) {
  const auto parsed = http::parse_body(body.empty() ? "{}" : body);
  if (!parsed) return unknown_name(parsed.error().cause, "", JsonFields(shape).names());
  if (auto error = check_json(*parsed, shape)) return error;
  read_json(*parsed, shape, place);
  return std::nullopt;
}

// One text for each item. A text stays as it is, even if it is not UTF-8.
std::vector<std::string> texts_of(const Shape& shape, const void* place) {
  if (shape.kind == Shape::text) return {*static_cast<const Text*>(place)};
  if (shape.kind == Shape::duration) return {base::duration_text(*static_cast<const Duration*>(place))};
  if (shape.item == nullptr) return {write_text(shape, place)};
  std::vector<std::string> out;
  shape.each(place,
             [&](std::string_view, const void* item) { out.push_back(texts_of(*shape.item, item).front()); });
  return out;
}

}  // namespace

bool AnyRoute::matches(std::string_view requested) const {
  return path.back() == '}' ? requested.starts_with(prefix()) && requested != prefix() : requested == path;
}

bool AnyRoute::takes_json() const {
  return method != "GET" && method != "DELETE" && !JsonFields(*request).all.empty() &&
         std::ranges::none_of(request->fields, [](const Field& field) { return field.is(kWholeBody); });
}

std::vector<RequestField> request_fields(const Shape& shape, void* request) {
  std::vector<RequestField> out;
  for (const Field& field : shape.fields) {
    void* const place = request == nullptr ? nullptr : field.locate(request);
    if (field.is(kInline)) {
      for (const RequestField& inner : request_fields(*field.shape, place)) out.push_back(inner);
    } else {
      out.push_back({field, place});
    }
  }
  return out;
}

std::string header_name(const Field& field) {
  std::string name;
  for (const char letter : field.name)
    name += letter == '_'                        ? '-'
            : name.empty() || name.back() == '-' ? static_cast<char>(letter - 'a' + 'A')
                                                 : letter;
  return name;
}

std::optional<Error> read_request(const AnyRoute& route, const http::Request& from, void* request) {
  const auto fields = request_fields(*route.request, request);
  if (fields.empty() && route.method != "GET" && !from.body.empty())
    return Error{Errc::invalid_argument, from.path + " takes no body", "send none"};
  if (auto error = read_parameters(route, from, fields)) return error;
  for (const auto& [field, place] : fields) {
    std::optional<std::string_view> text;
    if (field.is(kInPath)) text = std::string_view(from.path).substr(route.prefix().size());
    if (field.is(kInHeader)) text = from.field(base::lower_case(header_name(field)));
    if (field.is(kWholeBody)) text = from.body;
    if (!text) continue;
    const auto error = field.is(kWholeBody) && field.shape->kind != Shape::text
                           ? read_body(*text, *field.shape, place)
                           : read_parameter(*text, field, *field.shape, place);
    if (error) return wrong_field(error->cause, field);
  }
  return route.takes_json() ? read_body(from.body, *route.request, request) : std::nullopt;
}

std::string unused_parts(const AnyRoute& route, const http::Request& from) {
  std::string out;
  if (route.options.lenient && !from.query.empty()) {
    const JsonFields known(route.takes_json() ? kShape<Nothing> : *route.request);
    for (const auto& [name, text] : from.query) {
      if (known.find(name) == nullptr && out.size() < 200) out += ", " + http::percent_encode(name.substr(0, 64));
    }
  }
  for (const std::string condition : {"If-Match", "If-None-Match"}) {
    const auto takes = [&](const RequestField& one) {
      return one.field.is(kInHeader) && header_name(one.field) == condition;
    };
    if (from.field(base::lower_case(condition)) &&
        std::ranges::none_of(request_fields(*route.request, nullptr), takes))
      out += ", " + condition;
  }
  return out.erase(0, 2);
}

http::Call write_request(const AnyRoute& route, const void* request) {
  const bool takes_json = route.takes_json();
  http::Call call{std::string(route.method), std::string(route.path),
                  takes_json ? write_text(*route.request, request) : ""};
  std::string query;
  for (const auto& [field, place] : request_fields(*route.request, const_cast<void*>(request))) {
    if (takes_json && !field.is(kInPath) && !field.is(kInHeader)) continue;
    if (field.is(kOmitEmpty) && is_empty(*field.shape, place)) continue;
    for (std::string& text : texts_of(*field.shape, place)) {
      if (field.is(kInPath)) {
        call.target.replace(call.target.find('{'), field.name.size() + 2, http::percent_encode(text));
      } else if (field.is(kInHeader)) {
        call.fields.emplace_back(header_name(field), std::move(text));
      } else if (field.is(kWholeBody)) {
        call.body = std::move(text);
      } else {
        query += (query.empty() ? "?" : "&") + std::string(field.name) + "=" + http::percent_encode(text);
      }
    }
  }
  call.target += query;
  return call;
}

}  // namespace hearsay::api
