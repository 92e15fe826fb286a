// /v1/state: the published values of all nodes, and changes of this node's.
#include <algorithm>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/json_list.h"
#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "base/base64.h"
#include "hearsay/state.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kStateExample =
    R"({"set":{"load":"0.7"},"delete":["old"]}, with "ttl_ms":60000, "if_version":{"load":7}, or "wait":"95%" and "timeout_ms":10000 if need be)";

std::string text_of(const json::string& text) { return {text.data(), text.size()}; }

struct Writes {
  std::vector<StateWrite> writes;
  std::optional<WatchState> watch;  // set: wait until others have them
};

Result<Writes> read_writes(const std::string& body) {
  const std::string cure = std::string("send ") + kStateExample;
  const auto wrong = [&](const std::string& cause) { return fail(Errc::invalid_argument, cause, cure); };
  Writes out;
  std::vector<StateWrite>& writes = out.writes;
  Wait wait;
  std::int64_t ttl_ms = 0;
  json::object versions;
  const auto read = read_entries(body, cure, [&](auto name, const auto& value) -> Result<bool> {
    if (name == "set" && value.is_object()) {
      for (const auto& [key, text] : value.get_object()) {
        if (!text.is_string()) return wrong("the value of \"" + std::string(key) + "\" is not a string");
        writes.push_back({std::string(key), text_of(text.get_string()), {}, {}});
      }
    } else if (name == "delete" && value.is_array()) {
      for (const auto& key : value.get_array()) {
        if (!key.is_string()) return wrong("\"delete\" is not a list of keys");
        writes.push_back({text_of(key.get_string()), std::nullopt, {}, {}});
      }
    } else if (name == "ttl_ms" && value.is_int64()) {
      ttl_ms = value.get_int64();
      if (ttl_ms < 1 || ttl_ms > UINT32_MAX) return wrong("\"ttl_ms\" is out of range");
    } else if (name == "if_version" && value.is_object()) {
      versions = value.get_object();
    } else {
      return wait.take(name, value);
    }
    return true;
  });
  if (!read) return Failure(read.error());
  for (StateWrite& write : writes) {
    if (write.value) write.ttl = std::chrono::milliseconds(ttl_ms);
    const auto* version = versions.if_contains(write.key);
    if (version == nullptr) continue;
    if (!version->is_int64() || version->get_int64() < 0) return wrong("a version is not a whole number");
    write.if_version = static_cast<std::uint64_t>(version->get_int64());
    versions.erase(write.key);
  }
  if (!versions.empty()) return wrong("\"if_version\" names a key that is not written");
  if (writes.empty()) return wrong("the body writes nothing");
  if (const auto fault = wait.fault()) return wrong(*fault);
  if (wait.wanted) out.watch.emplace().wanted = *wait.wanted;
  if (wait.timeout) out.watch->timeout = *wait.timeout;
  return out;
}

json::object item_view(const StateItem& item) {
  json::object out;
  out["value"] = http::clean_text(item.value);
  if (out["value"].get_string() != json::string_view(item.value)) {
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(item.value.data());
    out["base64"] = base::to_base64(ByteView(bytes, item.value.size()));
  }
  out["version"] = item.version;
  if (item.ttl != Duration::zero()) out["ttl_ms"] = std::chrono::ceil<std::chrono::milliseconds>(item.ttl).count();
  return out;
}

json::object state_view(const NodeState& state) {
  json::object items;
  for (const StateItem& item : state.items) items[item.key] = item_view(item);
  json::object out;
  out["member"] = http::clean_text(state.member);
  out["generation"] = state.generation;
  out["version"] = state.version;
  out["keys"] = std::move(items);
  return out;
}

// The latest version among these writes. If a write changed nothing, it counts with the version of the earlier
// write.
std::uint64_t version_of(const std::vector<StateWrite>& writes, const NodeState& after) {
  std::uint64_t latest = 0;
  for (const StateWrite& write : writes) {
    if (!write.value) return after.version;  // a deletion always changes the state
    const auto item = std::ranges::find(after.items, write.key, &StateItem::key);
    if (item != after.items.end()) latest = std::max(latest, item->version);
  }
  return latest;
}

json::object written_view(const NodeState& after, std::uint64_t version) {
  return {{"member", http::clean_text(after.member)}, {"generation", after.generation}, {"version", version}};
}

json::object watch_view(const StateHolders& holders, const std::optional<Error>& error) {
  json::array missing;
  for (const auto& name : holders.missing) missing.push_back(json::string(http::clean_text(name)));
  return {{"needed", holders.needed},
          {"held", holders.held},
          {"members", holders.members},
          {"others", holders.others},
          {"missing", std::move(missing)},
          {"more", holders.more},
          {"took_ms", holders.took / std::chrono::milliseconds(1)},
          {"questions", holders.questions},
          {"question_bytes", holders.question_bytes},
          {"answers", holders.answers},
          {"answer_bytes", holders.answer_bytes},
          {"error", error ? json::value(error_view(*error)) : json::value()}};
}

class StateApi final : public RouteGroup {
 public:
  explicit StateApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {
        {"GET", "/v1/state", [this](const auto& request, const auto&, Reply reply) { list(request, reply); }},
        {"PATCH", "/v1/state", [this](const auto& request, const auto&, Reply reply) { write(request, reply); }},
        {"GET", "/v1/state/", [this](const auto&, const std::string& name, Reply reply) { show(name, reply); }},
    };
  }

  // Adds the changed values.
  void add_to(const ServiceReport& notice, json::object& out) override {
    const auto* changed = notice.as<StateChanged>();
    if (changed == nullptr) return;
    // Leaves out large values; the reader can ask for them.
    constexpr std::size_t kShownMax = 256;
    json::object values;
    for (const auto& key : changed->keys) values[key] = nullptr;  // deleted or large
    if (const auto state = cluster_.read(ReadState{changed->member})) {
      for (const StateItem& item : state->items) {
        if (values.contains(item.key) && item.value.size() <= kShownMax)
          values[item.key] = http::clean_text(item.value);
      }
    }
    out["values"] = std::move(values);
  }

 private:
  void list(const http::Request& request, const Reply& reply) {
    std::vector<std::string> keys;
    for (const auto& [name, value] : request.query) {
      if (name != "key") {
        return reply->respond(http::error_response(Error{Errc::invalid_argument, "the only parameter is key=KEY",
                                                         "ask for example for /v1/state?key=dc&key=load"}));
      }
      keys.push_back(value);
    }
    reply->respond_in_slices("", [this, keys] {
      if (!keys.empty())
        return json_with_list({}, "states", views_of(cluster_.read(ReadStates{keys}), &state_view));
      // A copy of everything would take too long. No key is empty, so this reads only who has a state.
      const auto view = [this](const NodeState& owner) {
        const auto state = cluster_.read(ReadState{owner.member});
        return state ? json::value(state_view(*state)) : json::value();
      };
      return json_with_list({}, "states", views_of(cluster_.read(ReadStates{{std::string()}}), view));
    });
  }

  void show(const std::string& name, const Reply& reply) {
    if (const auto state = cluster_.read(ReadState{name})) return reply->respond(http::ok_json(state_view(*state)));
    // A member that has published nothing has an empty state.
    cluster_.members([reply, name](const Cluster::Members& members, Now) {
      if (std::ranges::find(*members, name, &Member::name) != members->end())
        return reply->respond(http::ok_json(state_view(NodeState{name, 0, 0, {}})));
      reply->respond(http::error_response(Error{Errc::not_found, "no member is called \"" + name + "\"",
                                                "`hearsay members` lists those that this agent knows"}));
    });
  }

  void write(const http::Request& request, const Reply& reply) {
    auto writes = read_writes(request.body);
    if (!writes) return reply->respond(http::error_response(writes.error()));
    if (writes->watch) return write_and_wait(std::move(writes->writes), *writes->watch, reply);
    cluster_.ask(WriteState{writes->writes}, [reply, writes = writes->writes](const Result<NodeState>& after) {
      if (!after) return reply->respond(http::error_response(after.error()));
      reply->respond(http::ok_json(written_view(*after, version_of(writes, *after))));
    });
  }

  void write_and_wait(std::vector<StateWrite> writes, const WatchState& watch, const Reply& reply) {
    // Checks everything that could prevent waiting before it writes.
    const auto refuse = [reply](std::string cause, std::string cure) {
      reply->respond(http::error_response(
          Error{Errc::wrong_state, std::move(cause) + "; nothing was written", std::move(cure)}));
    };
    if (*waits_ >= kStateWatchesMax) {
      return refuse(std::to_string(kStateWatchesMax) + " requests wait already",
                    "wait until one of them ends, or write without waiting");
    }
    ++*waits_;
    const std::shared_ptr<void> turn(nullptr, [waits = waits_](void*) { --*waits; });
    cluster_.info([this, refuse, reply, watch, writes = std::move(writes), turn](const NodeInfo& now,
                                                                                 const SocketCounters&, Now) {
      if (now.has_left) return refuse("this node has left: nobody is told of its state", "join again first");
      cluster_.ask(WriteState{writes}, [this, reply, watch, turn, writes](const Result<NodeState>& after) {
        if (!after) return reply->respond(http::error_response(after.error()));
        wait(watch, written_view(*after, version_of(writes, *after)), reply, turn);
      });
    });
  }

  // The write was done, so the status is 200 whatever happens now. "wait" has the result of waiting.
  void wait(WatchState watch, json::object written, const Reply& reply, const std::shared_ptr<void>& turn) {
    watch.version = written.at("version").to_number<std::uint64_t>();
    // The latest progress, in case waiting ends with an error.
    const auto holders = std::make_shared<StateHolders>();
    auto withdraw = cluster_.ask(
        watch,
        [reply, turn, holders, out = std::move(written)](const Result<StateHolders>& end) {
          json::object answer = out;
          answer["wait"] = end ? watch_view(*end, {}) : watch_view(*holders, end.error());
          reply->respond(http::ok_json(std::move(answer)));
        },
        [holders](const StateHolders& told) { *holders = told; });
    reply->on_gone(std::move(withdraw));
  }

  Cluster& cluster_;
  // Requests that wait, or will wait after their write. Shared, because some may outlive this object.
  std::shared_ptr<std::size_t> waits_ = std::make_shared<std::size_t>(0);
};

}  // namespace

std::unique_ptr<RouteGroup> make_state_api(Cluster& cluster) { return std::make_unique<StateApi>(cluster); }

}  // namespace hearsay::agent
