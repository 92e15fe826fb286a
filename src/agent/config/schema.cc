#include "agent/config/schema.h"

#include <boost/json/value.hpp>

#include "agent/checks/definition_keys.h"
#include "agent/config/settings.h"
#include "base/words.h"
#include "runtime/disk/json.h"
#include "settings/tables.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

json::object table_schema(const settings::Descriptions& rows);

json::object of_type(json::value type) {
  json::object schema;
  schema["type"] = std::move(type);
  return schema;
}

json::object word_schema(const settings::Type& type) {
  json::object schema = of_type("string");
  if (type.choices == nullptr) return schema;
  json::array& choices = schema["enum"].emplace_array();
  for (const std::string_view word : type.choices()) choices.emplace_back(word);
  return schema;
}

json::object number_schema(json::value type, const settings::Range& range) {
  json::object schema = of_type(std::move(type));
  schema["minimum"] = range.or_zero ? 0 : range.least;
  if (range.most <= UINT32_MAX) schema["maximum"] = range.most;
  return schema;
}

json::object type_schema(const settings::Description& row) {
  using settings::Kind;
  const settings::Type& type = row.type;
  json::object inner = type.keys == nullptr ? word_schema(type) : table_schema(type.keys());
  switch (type.kind) {
    case Kind::boolean:
      return of_type("boolean");
    case Kind::number:
      return number_schema("integer", type.range);
    case Kind::fraction:
      return number_schema("number", type.range);
    case Kind::size:
      inner = number_schema(json::array{"integer", "string"}, type.range);
      inner["pattern"] = "^[0-9.]+ ?([kKmMgGtT]i?)?[bB]?(/s)?$";
      return inner;
    case Kind::duration:
      return {{"type", "string"}, {"pattern", "^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$"}};
    case Kind::list:
      return {{"type", json::array{"array", "string"}}, {"items", inner}};
    case Kind::map:
      return {{"type", "object"}, {"additionalProperties", inner}};
    case Kind::table:
      return type.keys == nullptr ? of_type("object") : inner;
    case Kind::tables:
      return {{"type", "array"}, {"items", inner}};
    default:
      return inner;
  }
}

json::object row_schema(const settings::Description& row) {
  json::object schema = type_schema(row);
  // Two keys of a service have a second form.
  if (row.key == "maintenance") schema["type"] = json::array{"string", "boolean"};
  if (row.key == "check") {
    json::array forms{schema, schema.at("items")};
    schema.clear();
    schema["anyOf"] = std::move(forms);
  }
  const std::string range = row.type.choices == nullptr ? range_text(row.type) : "";
  schema["description"] = std::string(row.help) + (range.empty() ? "" : " Values: " + range + ".");
  if (const auto initial = disk::parse_json(fixed_default(row))) schema["default"] = *initial;
  return schema;
}

json::object table_schema(const settings::Descriptions& rows) {
  json::object properties;
  for (const settings::Description& row : rows) {
    const std::string name = split_key(row.key).second;
    for (const std::string& key : base::split_at(name + " " + std::string(row.aliases), " "))
      properties[key] = row_schema(row);
  }
  return {{"type", "object"}, {"additionalProperties", false}, {"properties", std::move(properties)}};
}

json::object section_schema(std::string_view section, std::string_view help) {
  settings::Descriptions rows = all_settings();
  std::erase_if(rows, [&](const auto& row) { return split_key(row.key).first != section; });
  json::object schema = table_schema(rows);
  schema["description"] = help;
  return schema;
}

}  // namespace

std::string config_schema() {
  json::object schema = section_schema("", "The configuration of a hearsay agent.");
  schema["$schema"] = "http://json-schema.org/draft-07/schema#";
  for (const ConfigSection& section : config_sections())
    schema["properties"].get_object()[section.key] = section_schema(section.key, section.help);
  return disk::pretty(schema) + "\n";
}

json::object definition_schemas() {
  // Generated clients would send defaults, and offer every alias. So they get one plain form of each key.
  const auto plain = [](settings::Descriptions rows, const char* help) {
    for (settings::Description& row : rows) row.aliases = {};
    json::object schema = table_schema(rows);
    schema["description"] = help;
    schema.erase("additionalProperties");
    for (auto& property : schema["properties"].get_object()) {
      json::object& definition = property.value().get_object();
      definition.erase("default");
      if (definition.contains("items")) definition["type"] = "array";
    }
    return schema;
  };
  json::object service = plain(settings::keys_of<ServiceForm>(),
                               "The registration of an instance. Consul's spellings of the keys work, too.");
  service["required"].emplace_array().emplace_back("name");
  constexpr const char* kCheck = "#/components/schemas/CheckDefinition";
  json::object& keys = service["properties"].get_object();
  keys["check"] = json::object{{"$ref", kCheck}, {"description", "Its health check, if it has only one."}};
  keys["checks"] = json::object{
      {"type", "array"}, {"items", json::object{{"$ref", kCheck}}}, {"description", "Its health checks."}};
  return {{"ServiceDefinition", service},
          {"CheckDefinition", plain(settings::keys_of<CheckForm>(),
                                    "A health check. It has one of `ttl`, `http`, `tcp`, `grpc` and "
                                    "`alias_service`. `run` is allowed only in the configuration.")}};
}

std::string fixed_default(const settings::Description& row) {
  const bool is_unset_time = row.value == "\"0s\"" && row.type.range.least > 0 && !row.type.range.or_zero;
  return is_unset_time || row.value == "\"\"" || row.value == "[]" || row.value == "{}" ? "" : row.value;
}

}  // namespace hearsay::agent
