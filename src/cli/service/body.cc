#include "cli/service/body.h"

#include <boost/json/value.hpp>
#include <boost/json/value_from.hpp>
#include <utility>

#include "base/ascii.h"
#include "cli/client/api_client.h"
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
  if (!meta) return Failure(meta.error());
  json::array tags;
  for (const std::string& tag : words.tags) tags.push_back(json::string(http::clean_text(tag)));
  json::object body{{"name", http::clean_text(words.name)},
                    {"id", http::clean_text(words.id.empty() ? words.name : words.id)}};
  if (!words.address.empty()) body["address"] = http::clean_text(words.address);
  if (words.port != 0) body["port"] = words.port;
  if (!tags.empty()) body["tags"] = std::move(tags);
  if (!meta->empty()) body["meta"] = api::to_json(*meta);
  if (words.weight) body["weights"] = json::object{{"passing", *words.weight}};
  if (!checks.empty()) body["checks"] = std::move(checks);
  return body;
}

}  // namespace hearsay::cli
