#include "api/route.h"

#include <algorithm>
#include <utility>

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
    auto number = base::to_number<Count>(text);
    if (const auto real = base::to_number<double>(text); !number && real && *real >= 0 && is_exactly_whole(*real))
      number = static_cast<Count>(*real);
    if (!number) return wrong("not a whole number");
    if (rule.most != 0 && (std::cmp_less(*number, rule.least) || std::cmp_greater(*number, rule.most)))
      return wrong("out of range: it is " + std::to_string(rule.least) + " to " + std::to_string(rule.most));
    read_json(*number, shape, place);
  }
  return std::nullopt;
}

// Every write takes these parameters alike. Where it has a body of JSON, they stand for these fields of it.
struct BodyParameter {
  std::string_view parameter;
  std::string_view field;
};
constexpr BodyParameter kBodyParameters[] = {
    {"wait", "wait"}, {"timeout", "timeout_ms"}, {"ttl", "ttl_ms"}, {"ttl", "lasts_ms"}};

constexpr std::size_t kIgnoredNamesMax = 16;
constexpr std::size_t kIgnoredNameBytesMax = 64;

class RequestReader {
 public:
  RequestReader(const AnyRoute& route, const http::Request& from, void* request)
      : route_(route), from_(from), request_(request) {}

  std::optional<Error> read() {
    if (auto error = check_preconditions()) return error;
    if (auto error = check_unused_body()) return error;
    if (takes_json_) {
      if (auto error = read_body(*route_.request, request_)) return error;
    }
    if (auto error = read_parameters()) return error;
    return read_other_places();
  }
  std::string ignored() const { return list_ignored(ignored_); }

 private:
  void ignore(std::string_view name) { ignored_.emplace_back(name); }
  std::optional<Error> ignore_if(bool may_ignore, std::string_view name, Error otherwise) {
    if (!may_ignore) return otherwise;
    ignore(name);
    return std::nullopt;
  }
  const RequestField* find(std::string_view name) const {
    const auto found = std::ranges::find_if(fields_, [&](const auto& entry) { return entry.field.name == name; });
    return found == fields_.end() ? nullptr : &*found;
  }

  // A write is refused if it cannot check its precondition, because it might destroy what that is to protect.
  std::optional<Error> check_preconditions() {
    for (const std::string name : kPreconditionFields) {
      const auto value = from_.field(base::lower_case(name));
      const auto takes = [&](const auto& entry) {
        return entry.field.is(kInHeader) && header_name(entry.field) == name;
      };
      if (!value || std::ranges::any_of(fields_, takes)) continue;
      const bool holds_anyway = name == "If-Match" && value == "*" && !route_.options.may_create;
      const bool is_of_a_cache = is_read_ && name == "If-None-Match";  // browsers and proxies add it
      if (!is_of_a_cache && (is_strict_ || !(is_read_ || holds_anyway))) {
        return Error{Errc::invalid_argument,
                     std::string(route_.method) + " " + std::string(route_.path) + " cannot check " + name,
                     "leave out this header"};
      }
      ignore(name);
    }
    return std::nullopt;
  }

  std::optional<Error> check_unused_body() {
    const auto is_body = [](const RequestField& entry) { return entry.field.is(kWholeBody); };
    if (from_.body.empty() || takes_json_ || std::ranges::any_of(fields_, is_body)) return std::nullopt;
    return ignore_if(!is_strict_ && (is_read_ || !fields_.empty()), "body",
                     {Errc::invalid_argument, from_.path + " takes no body", "send none"});
  }

  std::optional<Error> read_body(const Shape& shape, void* place) const {
    const auto parsed = http::parse_body(from_.body.empty() ? "{}" : std::string_view(from_.body));
    if (!parsed) return unknown_name(parsed.error().cause, "", JsonFields(shape).names());
    if (auto error = check_json(*parsed, shape)) return error;
    read_json(*parsed, shape, place);
    return std::nullopt;
  }

  std::optional<Error> read_parameters() {
    const JsonFields own(takes_json_ ? kShape<Nothing> : *route_.request);
    std::vector<std::string_view> known = own.names();
    for (const auto& [parameter, field] : kBodyParameters) {
      if (takes_json_ && find(field) != nullptr) known.push_back(parameter);
    }
    std::vector<std::string_view> seen;
    for (const auto& [name, text] : from_.query) {
      const bool is_known = std::ranges::count(known, name) > 0;
      const bool is_repeated = std::ranges::count(seen, name) > 0;
      if (is_lenient_ && (!is_known || is_repeated || asks_for_nothing(name, text))) {
        ignore(name);
        continue;
      }
      if (!is_known) return unknown_name("there is no parameter " + base::in_quotes(name), name, known);
      if (!is_repeated) seen.push_back(name);
      if (auto error = takes_json_ ? read_body_parameter(name, text) : read_own_parameter(name, text, is_repeated))
        return error;
    }
    for (const Field* field : own.required) {
      if (std::ranges::count(seen, field->name) == 0)
        return wrong_field("the parameter " + std::string(field->name) + " is missing", *field);
    }
    return std::nullopt;
  }

  // Releases accepted these, and did what the client wanted.
  bool asks_for_nothing(std::string_view name, std::string_view text) const {
    if (name == "ttl") return text.empty() || text == "0" || base::parse_duration(text) == Duration{};
    if (name != "timeout") return name == "wait" && text.empty();
    const RequestField* wait = find("wait");
    return !base::parse_duration(text) || (wait != nullptr && is_empty(*wait->field.shape, wait->place) &&
                                           from_.parameter("wait").value_or("").empty());
  }

  std::optional<Error> read_own_parameter(const std::string& name, std::string_view text, bool is_repeated) {
    const auto& [field, place] = *find(name);
    if (is_repeated && (field.is(kOnce) || (is_strict_ && field.shape->kind != Shape::list)))
      return wrong_field(name + " is given twice", field);
    const auto error = read_parameter(text, field, *field.shape, place);
    return error ? ignore_if(is_lenient_ && field.shape->kind == Shape::flag, name, *error) : std::nullopt;
  }

  std::optional<Error> read_body_parameter(const std::string& name, std::string_view text) {
    const auto row = std::ranges::find_if(kBodyParameters, [&](const BodyParameter& parameter) {
      return parameter.parameter == name && find(parameter.field) != nullptr;
    });
    const auto& [field, place] = *find(row->field);
    if (!is_empty(*field.shape, place))
      return ignore_if(is_lenient_, name, wrong_field(name + " is given twice", field));
    if (!field.name.ends_with("_ms")) return read_parameter(text, field, *field.shape, place);
    Field parameter = field;
    parameter.name = name;
    Duration duration{};
    if (auto error = read_parameter(text, parameter, kShape<Duration>, &duration)) return error;
    read_json(std::chrono::ceil<std::chrono::milliseconds>(duration).count(), *field.shape, place);
    return std::nullopt;
  }

  std::optional<Error> read_other_places() const {
    for (const auto& [field, place] : fields_) {
      std::optional<std::string_view> text;
      if (field.is(kInPath)) text = std::string_view(from_.path).substr(route_.prefix().size());
      if (field.is(kInHeader)) text = from_.field(base::lower_case(header_name(field)));
      if (field.is(kWholeBody)) text = from_.body;
      if (!text) continue;
      const auto error = field.is(kWholeBody) && field.shape->kind != Shape::text
                             ? read_body(*field.shape, place)
                             : read_parameter(*text, field, *field.shape, place);
      if (error) return wrong_field(error->cause, field);
    }
    return std::nullopt;
  }

  const AnyRoute& route_;
  const http::Request& from_;
  void* const request_;
  const std::vector<RequestField> fields_ = request_fields(*route_.request, request_);
  const bool takes_json_ = route_.takes_json();
  const bool is_read_ = route_.method == "GET";
  const bool is_strict_ = asks_for_strictness(from_);
  const bool is_lenient_ = route_.options.lenient && !is_strict_;
  std::vector<std::string> ignored_;
};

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
         std::ranges::none_of(request->fields,
                              [](const Field& field) { return field.is(kWholeBody) || field.is(kInQuery); });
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

std::string list_ignored(const std::vector<std::string>& names) {
  std::string list;
  for (std::size_t i = 0; i < std::min(names.size(), kIgnoredNamesMax); ++i)
    list += (i == 0 ? "" : ", ") + http::percent_encode(names[i].substr(0, kIgnoredNameBytesMax));
  return names.size() > kIgnoredNamesMax ? list + ", ..." : list;
}

bool asks_for_strictness(const http::Request& request) {
  for (const auto& [name, value] : request.fields) {
    if (name != "prefer") continue;
    for (std::string preference : base::split_at(base::lower_case(value), ",")) {
      std::erase_if(preference, [](char letter) { return letter == ' ' || letter == '\t' || letter == '"'; });
      if (preference.starts_with("handling=")) return preference.substr(0, preference.find(';')) == kStrictHandling;
    }
  }
  return false;
}

std::optional<Error> read_request(const AnyRoute& route, const http::Request& from, void* request,
                                  std::string* ignored) {
  RequestReader reader(route, from, request);
  auto error = reader.read();
  if (ignored != nullptr) *ignored = reader.ignored();
  return error;
}

http::Call write_request(const AnyRoute& route, const void* request) {
  const bool takes_json = route.takes_json();
  http::Call call{std::string(route.method), std::string(route.path),
                  takes_json ? write_text(*route.request, request) : ""};
  call.fields.emplace_back("Prefer", kStrictHandling);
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
