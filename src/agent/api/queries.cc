// /v1/queries: asks members, and returns their answers, one by one or all at the end.
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/filter_notes.h"
#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "hearsay/queries.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kQueryExample =
    R"(send {"name":"load"}, with "payload" or "base64", "nodes":["n1"], "tags":{"role":"^web$"}, "relays":2, "timeout_ms":5000 or "stream":true if need be)";

struct Question {
  Query query;
  bool stream = false;
};

// The value as a whole number; none if it is not one in this range.
std::optional<std::int64_t> number_of(const json::value& value, std::int64_t least, std::int64_t most) {
  if (!value.is_int64() || value.get_int64() < least || value.get_int64() > most) return std::nullopt;
  return value.get_int64();
}

// False if it is no list of names.
bool take_names(const json::value& value, std::vector<std::string>& names) {
  if (!value.is_array()) return false;
  for (const auto& name : value.get_array()) {
    if (!name.is_string()) return false;
    names.emplace_back(name.get_string());
  }
  return true;
}
bool take_tags(const json::value& value, Tags& tags) {
  if (!value.is_object()) return false;
  for (const auto& [tag, expression] : value.get_object()) {
    if (!expression.is_string()) return false;
    tags.emplace(tag, expression.get_string());
  }
  return true;
}

Result<Question> read_question(const std::string& body) {
  const auto wrong = [](const char* cause) { return fail(Errc::invalid_argument, cause, ""); };
  Question out;
  std::optional<std::string> payload;
  const auto read = read_entries(body, kQueryExample, [&](auto key, const auto& value) -> Result<bool> {
    if (key == "name" && value.is_string()) {
      out.query.name = value.get_string();
    } else if (key == "nodes") {
      if (!take_names(value, out.query.nodes)) return wrong("\"nodes\" is not a list of names");
    } else if (key == "tags") {
      if (!take_tags(value, out.query.tags)) return wrong("\"tags\" is not an object of regular expressions");
    } else if (key == "relays") {
      const auto relays = number_of(value, 0, 255);
      if (!relays) return wrong("\"relays\" is out of range: it is 0 to 5");
      out.query.relays = static_cast<std::uint8_t>(*relays);
    } else if (key == "timeout_ms") {
      const auto timeout = number_of(value, 1, kQueryTimeoutMax / std::chrono::milliseconds(1));
      if (!timeout) return wrong("\"timeout_ms\" is out of range: it is 1 ms to 10 minutes");
      out.query.timeout = std::chrono::milliseconds(*timeout);
    } else if (key == "stream" && value.is_bool()) {
      out.stream = value.get_bool();
    } else {
      return take_payload(key, value, payload);
    }
    return true;
  });
  if (!read) return Failure(read.error());
  out.query.payload = payload.value_or("");
  return out;
}

template <class T>
json::object view_of(const T& what) {
  json::object out;
  add_fields(what, out);
  out["line"] = http::clean_text(what.line());
  return out;
}

json::array notes_on_tags(const Tags& tags, const std::vector<Member>& members, const QueryEnd& end) {
  json::array notes;
  for (const auto& [key, expression] : tags) {
    if (const auto note = note_on_query_tag(members, key, expression)) notes.emplace_back(http::clean_text(*note));
  }
  if (notes.empty() && end.asked == 0) notes.emplace_back("no member that is up passes all these filters");
  return notes;
}

// Collects the answers, or passes each on at once.
class Listener {
 public:
  Listener(Reply reply, bool streams) : reply_(std::move(reply)), streams_(streams) {}

  void take(const QueryReply& said) {
    if (!streams_) {
      said_.push_back(view_of(said));
    } else if (open()) {
      stream_->deliver("reply", json::serialize(view_of(said)));
    }
  }
  void fail(const Error& error) {
    // A reader that already got answers sees the end of the stream instead.
    if (!stream_) reply_->respond(http::error_response(error));
    stream_ = nullptr;
  }
  void end(const QueryEnd& end, json::array notes = {}) {
    json::object out = view_of(end);
    if (!notes.empty()) out["notes"] = std::move(notes);
    if (!streams_) {
      out["replies"] = std::move(said_);
      reply_->respond(http::ok_json(out));
    } else if (open()) {
      stream_->deliver("end", json::serialize(out));
    }
    stream_ = nullptr;
  }

 private:
  bool open() {
    if (!stream_) stream_ = reply_->stream();
    return stream_ != nullptr;
  }
  Reply reply_;
  bool streams_;
  std::shared_ptr<http::EventStream> stream_;
  json::array said_;
};

class QueriesApi final : public RouteGroup {
 public:
  explicit QueriesApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {
        {"POST", "/v1/queries", [this](const auto& request, const auto&, Reply reply) { ask(request, reply); }}};
  }

 private:
  void ask(const http::Request& request, const Reply& reply) {
    const auto question = read_question(request.body);
    if (!question) return reply->respond(http::error_response(question.error()));
    const auto listener = std::make_shared<Listener>(reply, question->stream);
    const auto on_end = [this, listener, tags = question->query.tags](const Result<QueryEnd>& end) {
      if (!end) return listener->fail(end.error());
      if (tags.empty()) return listener->end(*end);
      cluster_.members([listener, tags, ended = *end](const Cluster::Members& members, Now) {
        listener->end(ended, notes_on_tags(tags, *members, ended));
      });
    };
    auto withdraw =
        cluster_.ask(question->query, on_end, [listener](const QueryReply& said) { listener->take(said); });
    reply->on_gone(std::move(withdraw));
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_queries_api(Cluster& cluster) { return std::make_unique<QueriesApi>(cluster); }

}  // namespace hearsay::agent
