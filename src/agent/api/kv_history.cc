// /v1/kv-history, /v1/kv-siblings: former values of keys, and concurrent ones.
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/json_list.h"
#include "agent/api/kv_views.h"
#include "agent/api/route_group.h"
#include "agent/text.h"
#include "hearsay/kv.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

json::object past_value_view(const KvUpdate& one) {
  json::object view;
  if (one.value) {
    put_value(*one.value, view);
  } else if (one.ended) {
    view["ended"] = time_text(*one.ended);
  } else {
    view["deleted"] = true;
  }
  put_version(one.version, view);
  return view;
}

json::object past_view(const KvPasts::Past& past) {
  json::array out;
  for (const KvUpdate& one : past.values) out.push_back(past_value_view(one));
  return {{"key", http::clean_text(past.key)}, {"values", std::move(out)}};
}

http::BodyWriter values_writer(const std::string& key, NextItem values) {
  return json_with_list(json::object{{"key", http::clean_text(key)}}, "values", std::move(values));
}

class KvHistoryApi final : public RouteGroup {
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
    reply->respond_in_slices("", [this, list] {
      KvPasts found = cluster_.read(list);
      json::object after;
      if (found.after) after["after"] = http::clean_text(*found.after);
      return json_with_list(json::object{{"since", time_text(list.since)}}, "keys",
                            views_of(std::move(found.keys), &past_view), after);
    });
  }

  void one(const std::string& key, const Reply& reply) {
    if (cluster_.read(ReadKvHistory{key}).empty()) return reply->respond(http::error_response(no_key(key)));
    reply->respond_in_slices("", [this, key] {
      return values_writer(key, views_of(cluster_.read(ReadKvHistory{key}), &past_value_view));
    });
  }

  void siblings(const std::string& key, const Reply& reply) {
    if (cluster_.read(ReadKvSiblings{key}).empty()) return reply->respond(http::error_response(no_key(key)));
    reply->respond_in_slices("", [this, key] {
      const auto view = [](const KvEntry& entry) { return entry_view(entry, true); };
      return values_writer(key, views_of(cluster_.read(ReadKvSiblings{key}), view));
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_kv_history_api(Cluster& cluster) {
  return std::make_unique<KvHistoryApi>(cluster);
}

}  // namespace hearsay::agent
