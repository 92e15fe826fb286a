// /v1/kv: the shared configuration, by key and by prefix, and whether all members have it.
#include <algorithm>
#include <boost/json/value.hpp>
#include <deque>
#include <functional>

#include "agent/api/body.h"
#include "agent/api/json_list.h"
#include "agent/api/kv_polls.h"
#include "agent/api/kv_stream.h"
#include "agent/api/kv_views.h"
#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "hearsay/kv.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kWriteExample =
    R"(send {"changes":[{"key":"app/limit","value":"250"},{"key":"app/old","delete":true}]}, with "base64" in place of "value", "ttl_ms":60000, "if_version" or "replaces" in a change, or "wait":"95%" and "timeout_ms":10000 if need be)";
constexpr std::uint32_t kListedMax = 10'000;
// Room for base64, which takes a third more, and for the other fields of the changes.
constexpr std::size_t kWriteBodyMax = 2 * kKvWriteBytesMax;
// At most this many questions of /v1/kv-status at a time: a quarter of a node's queries.
constexpr std::size_t kAskedMax = 16;
constexpr Duration kPollMax = std::chrono::minutes(10);

Result<Duration> duration_of(const std::string& text, Duration most) {
  const auto duration = parse_duration(text);
  if (duration && *duration >= std::chrono::milliseconds(1) && *duration <= most) return *duration;
  return fail(Errc::invalid_argument, in_quotes(text) + " is not a duration from 1ms to " + duration_text(most),
              "");
}

Result<bool> take_waiting(std::string_view name, const std::string& value, Wait& wait) {
  if (name == "wait") {
    const auto wanted = parse_holders(value);
    if (!wanted) return Failure(wanted.error());
    wait.wanted = *wanted;
  } else if (name == "timeout") {
    const auto timeout = duration_of(value, kQueryTimeoutMax);
    if (!timeout) return Failure(timeout.error());
    wait.timeout = *timeout;
  } else {
    return false;
  }
  return true;
}

struct Write {
  std::vector<KvChange> changes;
  Wait wait;
};

Result<KvChange> read_change(const json::value& value) {
  const auto wrong = [](std::string cause) { return fail(Errc::invalid_argument, std::move(cause), ""); };
  if (!value.is_object()) return wrong("a change is not an object");
  KvChange change;
  bool deletes = false;
  for (const auto& entry : value.get_object()) {
    const std::string_view name(entry.key().data(), entry.key().size());
    const json::value& what = entry.value();
    if (name == "key" && what.is_string()) {
      change.key = what.get_string();
    } else if (name == "delete" && what.is_bool()) {
      deletes = what.get_bool();
    } else if (name == "ttl_ms" && what.is_int64() && what.get_int64() >= 0 &&
               what.get_int64() < INT64_MAX / 1'000'000) {
      change.ttl = std::chrono::milliseconds(what.get_int64());
    } else if (name == "if_version" && what.is_string()) {
      change.if_version = std::string(what.get_string());
    } else if (name == "replaces" && what.is_array()) {
      change.replaces.emplace();
      for (const auto& version : what.get_array()) {
        if (!version.is_string()) return wrong("\"replaces\" is not a list of versions");
        change.replaces->emplace_back(version.get_string());
      }
    } else {
      const auto taken = name == "payload" ? Result<bool>(false)
                                           : take_payload(name == "value" ? "payload" : name, what, change.value);
      if (!taken) return wrong(taken.error().cause);
      if (!*taken) return wrong("a change does not accept this " + in_quotes(name));
    }
  }
  if (deletes == change.value.has_value())
    return wrong("the change of " + in_quotes(change.key) + " has neither \"value\" nor \"delete\", or both");
  return change;
}

Result<Write> read_write(const std::string& body) {
  Write write;
  const auto read = read_entries(body, kWriteExample, [&](auto key, const auto& value) -> Result<bool> {
    if (key != "changes" || !value.is_array()) return write.wait.take(key, value);
    for (const auto& one : value.get_array()) {
      auto change = read_change(one);
      if (!change) return Failure(change.error());
      write.changes.push_back(*std::move(change));
    }
    return true;
  });
  if (!read) return Failure(read.error());
  if (const auto fault = write.wait.fault()) return fail(Errc::invalid_argument, *fault, kWriteExample);
  return write;
}

// Removes the quotes, if there are any.
std::string tag_of(std::string_view field) {
  if (field.size() >= 2 && field.front() == '"' && field.back() == '"') field = field.substr(1, field.size() - 2);
  return std::string(field);
}

class KvApi final : public RouteGroup {
 public:
  explicit KvApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    const auto run = [this](void (KvApi::*method)(const http::Request&, const std::string&, const Reply&)) {
      return [this, method](const http::Request& request, const std::string& name, const Reply& reply) {
        (this->*method)(request, name, reply);
      };
    };
    return {{"GET", "/v1/kv", run(&KvApi::list)},
            {"POST", "/v1/kv", run(&KvApi::change), &right_of_method, kWriteBodyMax},
            {"GET", "/v1/kv/", run(&KvApi::show)},
            {"PUT", "/v1/kv/", run(&KvApi::put)},
            {"DELETE", "/v1/kv/", run(&KvApi::put)},
            {"GET", "/v1/kv-status", run(&KvApi::status)},
            {"POST", "/v1/kv-repair", run(&KvApi::repair)}};
  }

 private:
  void list(const http::Request& request, const std::string&, const Reply& reply) {
    ListKv list;
    bool watch = false;
    bool raw = false;
    const auto read = read_parameters(
        request, "ask for example for /v1/kv?prefix=app/&after=app/limit&most=100&values=false, or with watch=true",
        [&](auto name, const auto& value) -> Result<bool> {
          const auto most = to_number<std::uint32_t>(value);
          if (name == "prefix") {
            list.prefix = value;
          } else if (name == "after") {
            list.after = value;
          } else if (name == "most" && most && *most > 0) {
            list.most = std::min(*most, kListedMax);
          } else if ((name == "values" || name == "watch" || name == "raw") &&
                     (value == "true" || value == "false")) {
            (name == "watch" ? watch : name == "raw" ? raw : list.values) = value == "true";
          } else {
            return name == "most" ? fail(Errc::invalid_argument, in_quotes(value) + " is not a number of keys", "")
                                  : Result<bool>(false);
          }
          return true;
        });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (watch) return KvStream::start(cluster_, list.prefix, raw, reply);
    if (raw) return reply->respond(bad_request("a list has no raw values", "add watch=true to raw=true"));
    reply->respond_in_slices("", [this, list] {
      auto entries = cluster_.read(list);
      const bool more =
          !entries.empty() && !cluster_.read(ListKv{list.prefix, entries.back().key, 1, false}).empty();
      const auto view = [values = list.values](const KvEntry& entry) { return entry_view(entry, values); };
      return json_with_list({}, "entries", views_of(std::move(entries), view), json::object{{"more", more}});
    });
  }

  void show(const http::Request& request, const std::string& key, const Reply& reply) {
    std::optional<std::string> known;
    Duration timeout = std::chrono::minutes(1);
    const auto read = read_parameters(request, "ask for /v1/kv/KEY, or with ?wait_change=VERSION&timeout=60s",
                                      [&](auto name, const auto& value) -> Result<bool> {
                                        if (name == "wait_change") {
                                          known = tag_of(value);
                                          return true;
                                        }
                                        if (name != "timeout") return false;
                                        const auto given = duration_of(value, kPollMax);
                                        if (!given) return Failure(given.error());
                                        timeout = *given;
                                        return true;
                                      });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (known) return polls_->add(key, *known, timeout, reply);
    reply->respond(key_response(cluster_, key));
  }

  void put(const http::Request& request, const std::string& key, const Reply& reply) {
    const bool deletes = request.method == "DELETE";
    Write write{{KvChange{key, std::nullopt, {}, {}}}, {}};
    KvChange& change = write.changes.front();
    if (!deletes) change.value = request.body;
    const auto read = read_parameters(request, "ask for example for /v1/kv/KEY?ttl=1h&wait=95%25&timeout=10s",
                                      [&](auto name, const auto& value) -> Result<bool> {
                                        if (name != "ttl" || deletes) return take_waiting(name, value, write.wait);
                                        const auto ttl = parse_duration(value);
                                        if (!ttl)
                                          return fail(Errc::invalid_argument,
                                                      in_quotes(value) + " is not a valid time to live", "");
                                        change.ttl = *ttl;
                                        return true;
                                      });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (write.wait.timeout && !write.wait.wanted)
      return reply->respond(
          bad_request("there is nothing to wait for", "add for example wait=95%25 to timeout=10s"));
    if (const auto match = request.field("if-match")) change.if_version = tag_of(*match);
    if (const auto none = request.field("if-none-match")) {
      if (*none != "*" || change.if_version) {
        return reply->respond(
            bad_request("this condition is not supported", "send If-Match: \"VERSION\" or If-None-Match: *"));
      }
      change.if_version = "";
    }
    const bool conditional = change.if_version && *change.if_version != "*";
    if (change.if_version == "*") {  // any version, but the key must exist
      const auto entry = cluster_.read(ReadKv{key});
      if (!entry) return reply->respond(http::error_response(412, "wrong_state", no_key(key).cause, ""));
      change.if_version = to_string(entry->version);
    } else if (conditional && *change.if_version != present_version(cluster_, key)) {
      const std::string present = present_version(cluster_, key);
      return reply->respond(http::error_response(
          412, "wrong_state", present.empty() ? no_key(key).cause : in_quotes(key) + " has the version " + present,
          "read it again"));
    }
    const bool has_condition = change.if_version.has_value();
    apply(std::move(write), reply, has_condition);
  }

  void change(const http::Request& request, const std::string&, const Reply& reply) {
    auto write = read_write(request.body);
    if (!write) return reply->respond(http::error_response(write.error()));
    apply(*std::move(write), reply);
  }

  // `has_condition`: the request has one change with If-Match or If-None-Match. If the condition no longer holds,
  // the status is 412.
  void apply(Write write, const Reply& reply, bool has_condition = false) {
    for (KvChange& change : write.changes) {
      const auto entry = change.if_version ? cluster_.read(ReadKv{change.key}) : std::nullopt;
      if (entry && *change.if_version == version_text(entry->version))
        change.if_version = to_string(entry->version);
      if (!change.replaces) continue;
      for (const KvEntry& one : cluster_.read(ReadKvSiblings{change.key}))
        std::ranges::replace(*change.replaces, version_text(one.version), to_string(one.version));
    }
    const KvChange first =
        has_condition ? KvChange{write.changes.front().key, {}, {}, write.changes.front().if_version} : KvChange();
    cluster_.ask(WriteKv{std::move(write.changes)},
                 [this, reply, first, wait = write.wait](const Result<KvVersion>& written) {
                   if (!written) {
                     auto response = http::error_response(written.error());
                     const auto entry = first.if_version ? cluster_.read(ReadKv{first.key}) : std::nullopt;
                     if (first.if_version && *first.if_version != (entry ? to_string(entry->version) : ""))
                       response.status = 412;
                     return reply->respond(std::move(response));
                   }
                   json::object out;
                   put_version(*written, out);
                   if (!wait.wanted) return reply->respond(http::ok_json(out));
                   // The write was done, so the status is 200 whatever happens now. "wait" has the result of
                   // waiting.
                   FindKvHolders find{*written, *wait.wanted};
                   if (wait.timeout) find.timeout = *wait.timeout;
                   tell_holders(find, "wait", std::move(out), reply);
                 });
  }

  // Returns a function that stops waiting.
  template <class Question>
  std::function<void()> tell_holders(Question question, const char* name, json::object out, const Reply& reply) {
    auto withdraw = cluster_.ask(
        std::move(question),
        [reply, name, out = std::move(out)](const Result<QueryEnd>& end) mutable {
          out[name] = end ? wait_view(*end, "it") : json::object{{"error", error_view(end.error())}};
          reply->respond(http::ok_json(out));
        },
        nullptr);
    reply->on_gone(withdraw);
    return withdraw;
  }

  // Which members have this version of a key. Without a key, whether all have the same entries.
  void status(const http::Request& request, const std::string&, const Reply& reply) {
    std::optional<std::string> key;
    Wait wait;
    const auto read = read_parameters(request, "ask for /v1/kv-status, or with ?key=KEY&timeout=2s",
                                      [&](auto name, const auto& value) -> Result<bool> {
                                        if (name == "timeout") return take_waiting(name, value, wait);
                                        if (name == "key") key = value;
                                        return name == "key";
                                      });
    if (!read) return reply->respond(http::error_response(read.error()));
    const Duration timeout = wait.timeout.value_or(std::chrono::seconds(2));
    const auto entry = key ? cluster_.read(ReadKv{*key}) : std::nullopt;
    if (key && !entry) return reply->respond(http::error_response(no_key(*key)));
    cluster_.info([this, reply, timeout, entry](const NodeInfo& info, const SocketCounters&, Now) {
      json::object out;
      if (entry) {
        out = entry_view(*entry, false);
      } else {
        add_fields(info.of<KvFigures>(), out);
      }
      // Failed members are not asked.
      out["failed"] = info.members[static_cast<std::size_t>(Status::failed)];
      out["refused"] = refusals();
      // Everybody may ask, so the oldest question ends. Nothing happens if it was answered.
      if (asked_.size() >= kAskedMax) {
        asked_.front()();
        asked_.pop_front();
      }
      asked_.push_back(
          entry ? tell_holders(FindKvHolders{entry->version, {}, timeout}, "holders", std::move(out), reply)
                : tell_holders(CompareKv{{}, timeout}, "holders", std::move(out), reply));
    });
  }

  // Members whose `hearsay kv sync --check` refuses the present version.
  json::array refusals() const {
    json::array out;
    for (const NodeState& state : cluster_.read(ReadStates{{std::string(state_keys::kKvRefused)}})) {
      for (const StateItem& item : state.items)
        out.push_back(
            json::object{{"member", http::clean_text(state.member)}, {"why", http::clean_text(item.value)}});
    }
    return out;
  }

  void repair(const http::Request& request, const std::string&, const Reply& reply) {
    RepairKv repair;
    const auto read = request.body.empty() ? Result<void>()
                                           : read_entries(request.body, R"(send {"peer":"n7"}, or nothing)",
                                                          [&](auto key, const auto& value) -> Result<bool> {
                                                            if (key != "peer" || !value.is_string()) return false;
                                                            repair.peer = value.get_string();
                                                            return true;
                                                          });
    if (!read) return reply->respond(http::error_response(read.error()));
    cluster_.ask(repair, [reply](const Result<KvRepair>& done) {
      if (!done) return reply->respond(http::error_response(done.error()));
      reply->respond(http::ok_json(json::object{{"peer", http::clean_text(done->peer)},
                                                {"received", done->received},
                                                {"sent", done->sent},
                                                {"dropped", done->dropped},
                                                {"not_signed", done->not_signed},
                                                {"differs", done->differs},
                                                {"bytes", done->bytes},
                                                {"round_trips", done->round_trips},
                                                {"took_ms", done->took / std::chrono::milliseconds(1)}}));
    });
  }

  Cluster& cluster_;
  const std::shared_ptr<KvPolls> polls_ = std::make_shared<KvPolls>(cluster_);
  std::deque<std::function<void()>> asked_;  // functions that end the latest questions of status()
};

}  // namespace

std::unique_ptr<RouteGroup> make_kv_api(Cluster& cluster) { return std::make_unique<KvApi>(cluster); }

}  // namespace hearsay::agent
