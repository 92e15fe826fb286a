#include "cli/service_body.h"

#include <boost/json/value.hpp>
#include <boost/json/value_from.hpp>
#include <set>
#include <utility>

#include "agent/checks/definition.h"
#include "base/ascii.h"
#include "cli/api_client.h"
#include "dns/name.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

// "tcp://10.0.0.1:80" is {"tcp": "10.0.0.1:80"}, and a URL of HTTP stays whole.
Result<json::object> check_of(const std::string& url) {
  const std::size_t mark = url.find("://");
  const std::string kind = mark == std::string::npos ? "" : base::lower_case(url.substr(0, mark));
  const std::string rest = mark == std::string::npos ? "" : url.substr(mark + 3);
  if (!rest.empty() && (kind == "http" || kind == "https")) return json::object{{"http", http::clean_text(url)}};
  if (!rest.empty() && (kind == "tcp" || kind == "grpc")) return json::object{{kind, http::clean_text(rest)}};
  return fail(Errc::invalid_argument, "\"" + url + "\" is not a check",
              "write for example http://127.0.0.1:8080/health, tcp://127.0.0.1:5432 or grpc://127.0.0.1:9000; "
              "programs are run as checks only from the agent's configuration");
}

std::string cure_for_no_json(std::string_view text) {
  if (http::clean_text(text) != text) return "save it as UTF-8";
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  if (begin != std::string_view::npos && text[begin] != '{' && text[begin] != '[')
    return R"(write it in JSON, such as {"name":"web","port":8080}: HCL is not read)";
  return "";
}

// The registrations in a file of Consul's agent, whose keys may have any letter case, or the file itself.
Result<json::array> registrations_in(const json::value& file) {
  json::array all;
  bool has_checks = false;
  if (const auto* object = file.if_object()) {
    for (const auto& [key, value] : *object) {
      const std::string name = base::lower_case({key.data(), key.size()});
      has_checks = has_checks || name == "check" || name == "checks";
      if (name != "service" && name != "services") continue;
      if (value.is_object()) all.push_back(value);  // a text is the name, in a registration of our own
      if (const auto* list = value.if_array()) all.insert(all.end(), list->begin(), list->end());
    }
  }
  if (all.empty()) return json::array{file};
  if (!has_checks) return all;
  return fail(Errc::invalid_argument, "the file has checks beside its services",
              "write each into the service that it checks: without it, the service would look healthy");
}

}  // namespace

Result<json::object> service_body(const ServiceWords& words) {
  if ((words.interval || words.timeout) && words.checks.empty())
    return fail(Errc::invalid_argument, "there is nothing to check every so often", "add --check URL");
  json::array checks;
  for (const std::string& url : words.checks) {
    auto check = check_of(url);
    if (!check) return check;
    if (words.interval) (*check)["interval"] = http::clean_text(*words.interval);
    if (words.timeout) (*check)["timeout"] = http::clean_text(*words.timeout);
    checks.push_back(*std::move(check));
  }
  if (words.ttl) checks.push_back(json::object{{"ttl", http::clean_text(*words.ttl)}});
  auto meta = pairs_of(words.meta, "--meta version=7");
  if (!meta) return meta;
  json::array tags;
  for (const std::string& tag : words.tags) tags.push_back(json::string(http::clean_text(tag)));
  json::object body{{"name", http::clean_text(words.name)},
                    {"id", http::clean_text(words.id.empty() ? words.name : words.id)}};
  if (!words.address.empty()) body["address"] = http::clean_text(words.address);
  if (words.port != 0) body["port"] = words.port;
  if (!tags.empty()) body["tags"] = std::move(tags);
  if (!meta->empty()) body["meta"] = *std::move(meta);
  if (words.weight) body["weights"] = json::object{{"passing", *words.weight}};
  if (!checks.empty()) body["checks"] = std::move(checks);
  return body;
}

Result<std::vector<json::object>> read_service_file(std::string_view text) {
  const auto parsed = http::parse_json(text);
  if (!parsed) return fail(Errc::invalid_argument, "the file is " + parsed.error().cause, cure_for_no_json(text));
  const auto all = registrations_in(*parsed);
  if (!all) return Failure(all.error());
  std::vector<json::object> out;
  std::set<std::string> ids;
  for (const json::value& one : *all) {
    if (!one.is_object()) {
      return fail(Errc::invalid_argument, "the file describes no service",
                  R"(write for example {"name":"web","port":8080}, as for Consul)");
    }
    const auto service = agent::read_service(one.get_object(), agent::Source::consul_file);
    if (!service) return Failure(service.error());
    if (!ids.insert(service->instance.id).second) {
      return fail(Errc::invalid_argument, "two services have the id \"" + service->instance.id + "\"",
                  "give each an \"id\" of its own");
    }
    json::object body = agent::definition_view(*service);
    body["id"] = service->instance.id;
    out.push_back(std::move(body));
  }
  return out;
}

}  // namespace hearsay::cli
