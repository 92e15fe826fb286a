#include "api/openapi.h"

#include <algorithm>
#include <sstream>

#include "api/routes.h"
#include "base/ascii.h"
#include "base/duration_text.h"
#include "http/json.h"

namespace hearsay::api {
namespace {

namespace json = boost::json;

constexpr std::string_view kOpenApiHead = R"({
  "openapi": "3.1.0",
  "info": {
    "title": "hearsay",
    "description": "The HTTP API of a hearsay agent. Later versions may add fields, kinds of notices and other values, so ignore those that you do not know. Times are in UTC, as in RFC 3339. In a request, null stands for an absent optional field. With the header `Prefer: handling=strict`, every route refuses parameters that it does not know.",
    "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"}
  },
  "servers": [{"url": "http://127.0.0.1:7980"}],
  "security": [{}, {"token": []}],
  "paths": {},
  "components": {"securitySchemes": {"token": {
    "type": "http",
    "scheme": "bearer",
    "description": "The token of a role, or the contents of http_read_token_file or http_write_token_file. x-permission and x-resource say what a route needs. The agent's own user and root need no token on its machine."
  }}}
})";

// The object under this key, which is added if it is missing.
json::object& child(json::object& parent, std::string_view key) {
  json::value& value = parent[key];
  return value.is_object() ? value.get_object() : value.emplace_object();
}

// A schema has no place for the limit of a duration.
std::string parameter_help(const Field& field) {
  const bool has_limit = field.shape->without_optional().kind == Shape::duration && field.rule.least > 0;
  return field.help +
         (has_limit ? " At most " + base::duration_text(std::chrono::milliseconds(field.rule.most)) + "." : "");
}

class OpenApiWriter {
 public:
  explicit OpenApiWriter(json::object& schemas) : schemas_(schemas) {}

  json::object operation(const AnyRoute& route) {
    json::object out;
    out["operationId"] = base::lower_case(route.name.substr(0, 1)) + std::string(route.name.substr(1));
    out["summary"] = route.options.summary;
    out["x-permission"] = name_of(route.permission.mode);
    if (route.permission.resource != Resource::anything) out["x-resource"] = name_of(route.permission.resource);
    if (route.options.lenient) out["x-skips-unknown-parameters"] = true;
    add_request(route, out);
    json::object& responses = child(out, "responses");
    json::object answer{{"description", *route.answer->help != 0 && route.answer != &kShape<Nothing>
                                            ? route.answer->help
                                            : "The answer."}};
    if (route.answer != &kShape<Nothing>) add_content(*route.answer, answer);
    // Beside JSON in `content`, generators would mix the events into the type of the ordinary answer.
    if (!route.options.events.empty())
      child(answer, answer.contains("content") ? "x-stream-content" : "content")["text/event-stream"] =
          stream(route.options.events);
    if (route.options.other_type != nullptr) add_content(*route.options.other_type, answer);
    for (const Field& field :
         (route.options.headers != nullptr ? *route.options.headers : kShape<Nothing>).fields) {
      child(answer, "headers")[header_name(field)] = json::object{
          {"description", field.help}, {"required", !field.is(kOmitEmpty)}, {"schema", schema(*field.shape)}};
    }
    responses["200"] = answer;
    if (route.options.other_status != 0) responses[std::to_string(route.options.other_status)] = answer;
    child(responses, "default")["description"] = "An error.";
    add_content(kShape<ErrorAnswer>, child(responses, "default"));
    return out;
  }

 private:
  void add_content(const Shape& shape, json::object& out) {
    const char* type = shape.kind == Shape::bytes ? shape.name : "application/json";
    child(child(out, "content"), type)["schema"] = schema(shape);
  }

  void add_request(const AnyRoute& route, json::object& out) {
    json::array parameters;
    for (const auto& [field, unused] : request_fields(*route.request, nullptr)) {
      if (field.is(kWholeBody)) {
        out["requestBody"] = {{"description", field.help}, {"required", true}};
        add_content(field.shape->kind == Shape::text ? kShape<Binary> : *field.shape, child(out, "requestBody"));
      } else if (field.is(kInPath) || field.is(kInHeader) || !route.takes_json()) {
        parameters.push_back(
            json::object{{"name", field.is(kInHeader) ? header_name(field) : std::string(field.name)},
                         {"in", field.is(kInPath)     ? "path"
                                : field.is(kInHeader) ? "header"
                                                      : "query"},
                         {"description", parameter_help(field)},
                         {"required", !field.is(kOmitEmpty)},
                         {"schema", schema(field.shape->without_optional(), field.rule)}});
      }
    }
    if (!parameters.empty()) out["parameters"] = std::move(parameters);
    if (!route.takes_json()) return;
    child(out, "requestBody")["required"] = !JsonFields(*route.request).required.empty();
    add_content(*route.request, child(out, "requestBody"));
  }

  // OpenAPI 3.1 cannot describe events. Generators take the schema for that of each event's data.
  json::object stream(std::span<const StreamEvent> events) {
    json::array data;
    json::array named;
    for (const StreamEvent& event : events) {
      const json::value event_schema = schema(*event.data);
      if (!std::ranges::contains(data, event_schema)) data.push_back(event_schema);
      named.push_back(json::object{{"event", event.name}, {"schema", event_schema}});
    }
    return {{"schema", json::object{{"anyOf", data}}}, {"x-events", named}};
  }

  json::object record(const Shape& shape) {
    const JsonFields fields(shape);
    json::object out{{"type", "object"}, {"description", shape.help}, {"properties", json::object()}};
    for (const Field* field : fields.all) {
      json::object property =
          schema(field->is(kOmitEmpty) ? field->shape->without_optional() : *field->shape, field->rule);
      property["description"] = field->help;
      child(out, "properties")[field->name] = std::move(property);
    }
    json::array required;
    for (const Field* field : fields.required) required.emplace_back(field->name);
    if (!required.empty()) out["required"] = std::move(required);
    if (fields.is_open) out["additionalProperties"] = true;
    return out;
  }

  json::object schema(const Shape& shape, const Rule& rule = {}) {
    json::object out;
    switch (shape.kind) {
      case Shape::text:
      case Shape::duration:
      case Shape::bytes: {
        out["type"] = "string";
        if (&shape == &kShape<Binary>) out["format"] = "binary";
        json::array words;
        std::istringstream all(rule.words);
        for (std::string word; all >> word;) words.emplace_back(word);
        if (!words.empty()) out["enum"] = std::move(words);
        return out;
      }
      case Shape::flag:
        return {{"type", "boolean"}};
      case Shape::real:
        return {{"type", "number"}, {"format", "double"}};
      case Shape::count:
      case Shape::integer:
        out = {{"type", "integer"}, {"format", "int64"}};
        if (rule.most != 0 || shape.kind == Shape::count) out["minimum"] = rule.least;
        if (rule.most != 0 && rule.most != INT64_MAX) out["maximum"] = rule.most;
        return out;
      case Shape::optional:
        return {{"anyOf", json::array{schema(*shape.item, rule), json::object{{"type", "null"}}}}};
      case Shape::list:
        return {{"type", "array"}, {"items", schema(*shape.item, rule)}};
      case Shape::map:
        return {{"type", "object"}, {"additionalProperties", schema(*shape.item, rule)}};
      default:
        if (*shape.name == 0) return {{"type", "object"}, {"additionalProperties", true}};
        if (!schemas_.contains(shape.name)) schemas_.emplace(shape.name, record(shape));
        return {{"$ref", std::string("#/components/schemas/") + shape.name}};
    }
  }

  json::object& schemas_;
};

}  // namespace

json::object openapi(std::string_view version, json::object schemas) {
  json::object out = http::parse_json(kOpenApiHead)->get_object();
  child(out, "info")["version"] = version;
  OpenApiWriter writer(schemas);
  for (const AnyRoute* route : all_routes())
    child(child(out, "paths"), route->path)[base::lower_case(route->method)] = writer.operation(*route);
  child(out, "components")["schemas"] = std::move(schemas);
  return out;
}

}  // namespace hearsay::api
