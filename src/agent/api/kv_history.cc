// /v1/kv-history, /v1/kv-siblings: former values of keys, and concurrent ones.
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/kv_views.h"
#include "agent/api/service_api.h"
#include "agent/text.h"
#include "hearsay/kv.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

json::object past_view(const std::string& key, const std::vector<KvUpdate>& values) {
  json::array out;
  for (const KvUpdate& one : values) {
    json::object& view = out.emplace_back(json::object()).get_object();
    if (one.value) {
      put_value(*one.value, view);
    } else if (one.ended) {
      view["ended"] = time_text(*one.ended);
    } else {
      view["deleted"] = true;
    }
    put_version(one.version, view);
  }
  return {{"key", http::clean_text(key)}, {"values", std::move(out)}};
}

class KvHistoryApi final : public ServiceApi {
 public:
  explicit KvHistoryApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {
        {"GET", "/v1/kv-history", [this](const auto& request, const auto&, Reply reply) { all(request, reply); }},
        {"GET", "/v1/kv-history/", [this](const auto&, const auto& key, Reply reply) { one(key, reply); }},
        {"GET", "/v1/kv-siblings/", [this](const auto&, const auto& key, Reply reply) { siblings(key, reply); }}};
  }

 private:
  void all(const http::Request& request, const Reply& reply) {
    ListKvHistory list;
    const auto read =
        read_parameters(request, "ask for example for /v1/kv-history?since=12h&prefix=app/&after=app/limit",
                        [&](auto name, const auto& value) -> Result<bool> {
                          if (name == "since") {
                            const auto ago = parse_duration(value);
                            if (!ago || *ago < Duration{})
                              return fail(Errc::invalid_argument, in_quotes(value) + " is not a duration", "");
                            list.since = wall_now() - *ago;
                          } else if (name == "prefix") {
                            list.prefix = value;
                          } else if (name == "after") {
                            list.after = value;
                          } else {
                            return false;
                          }
                          return true;
                        });
    if (!read) return reply->respond(http::error_response(read.error()));
    const KvPasts found = cluster_.read(list);
    json::array keys;
    for (const auto& [key, values] : found.keys) keys.push_back(past_view(key, values));
    json::object out{{"since", time_text(list.since)}, {"keys", std::move(keys)}};
    if (found.after) out["after"] = http::clean_text(*found.after);
    reply->respond(http::ok_json(out));
  }

  void one(const std::string& key, const Reply& reply) {
    const auto values = cluster_.read(ReadKvHistory{key});
    reply->respond(values.empty() ? http::error_response(no_key(key)) : http::ok_json(past_view(key, values)));
  }

  void siblings(const std::string& key, const Reply& reply) {
    json::array out;
    for (const KvEntry& entry : cluster_.read(ReadKvSiblings{key})) out.push_back(entry_view(entry, true));
    if (out.empty()) return reply->respond(http::error_response(no_key(key)));
    reply->respond(http::ok_json(json::object{{"key", http::clean_text(key)}, {"values", std::move(out)}}));
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<ServiceApi> make_kv_history_api(Cluster& cluster) {
  return std::make_unique<KvHistoryApi>(cluster);
}

}  // namespace hearsay::agent
