#include "api/routes.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <set>

#include "base/ascii.h"
#include "base/rng.h"
#include "http/json.h"

namespace hearsay::api {
namespace {

// Gives each field a value that its rule allows.
void fill_at_random(const Shape& shape, void* place, const Rule& rule, base::Rng& rng) {
  constexpr const char* kTexts[] = {"a", "a b/c?d=e&f%2B+{id}", "\"\\\xc3\xa4"};
  const std::int64_t number = rule.least + static_cast<std::int64_t>(rng.next() % 3);
  if (shape.kind == Shape::text) *static_cast<Text*>(place) = kTexts[rng.next() % 3];
  if (shape.kind == Shape::flag) *static_cast<bool*>(place) = rng.next() % 2 == 0;
  if (shape.kind == Shape::duration) *static_cast<Duration*>(place) = std::chrono::milliseconds(number * 1234);
  read_json(number, shape.item == nullptr ? shape : kShape<Nothing>, place);
  for (auto count = shape.item == nullptr ? 0 : rng.next() % 3; count > 0; --count)
    fill_at_random(*shape.item, shape.add(place, kTexts[count]), rule, rng);
  for (const Field& field : shape.fields) fill_at_random(*field.shape, field.locate(place), field.rule, rng);
}

http::Request as_received(const http::Call& call) {
  http::Request request;
  EXPECT_TRUE(http::split_target(call.target, request.path, request.query));
  for (const auto& [name, value] : call.fields) request.fields.emplace_back(base::lower_case(name), value);
  request.body = call.body;
  return request;
}

// Each kind of place has a struct for the sender, and one for the receiver.
void expect_round_trip(const AnyRoute& route, std::array<void*, 2> requests, std::array<void*, 2> answers,
                       base::Rng& rng) {
  SCOPED_TRACE(std::string(route.name));
  fill_at_random(*route.answer, answers[0], {}, rng);
  read_text(write_text(*route.answer, answers[0]), *route.answer, answers[1]);
  EXPECT_EQ(write_text(*route.answer, answers[1]), write_text(*route.answer, answers[0]));
  if (&route == &kRedirectToLeader) return;  // its request is passed on, and not read
  fill_at_random(*route.request, requests[0], {}, rng);
  const http::Call sent = write_request(route, requests[0]);
  EXPECT_TRUE(route.matches(as_received(sent).path));
  EXPECT_EQ(read_request(route, as_received(sent), requests[1]).value_or(Error{}).cause, "");
  const http::Call again = write_request(route, requests[1]);
  EXPECT_EQ(std::tie(again.target, again.body, again.fields), std::tie(sent.target, sent.body, sent.fields));
}

template <class Request, class Answer>
void expect_round_trip(const Route<Request, Answer>& route, base::Rng& rng) {
  Request requests[2];
  Answer answers[2];
  expect_round_trip(route, {requests, requests + 1}, {answers, answers + 1}, rng);
}

TEST(Routes, every_request_and_answer_arrives_as_it_was_sent) {
  base::Rng rng(1);
  for (int round = 0; round < 30 && !HasFailure(); ++round) {
#define ROUTE(name, ...) expect_round_trip(k##name, rng);
#include "api/routes.inc"
#undef ROUTE
  }
}

void expect_distinct_names(const Shape& shape) {
  if (shape.item != nullptr) expect_distinct_names(*shape.item);
  const auto names = JsonFields(shape).names();
  EXPECT_EQ(std::set(names.begin(), names.end()).size(), names.size()) << shape.name;
  for (const Field& field : shape.fields) expect_distinct_names(*field.shape);
}

TEST(Routes, no_route_and_no_field_hides_another) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const AnyRoute* route : all_routes()) {
    EXPECT_TRUE(seen.emplace(route->method, route->path).second) << route->name;
    expect_distinct_names(*route->request);
    expect_distinct_names(*route->answer);
  }
}

TEST(Routes, only_a_get_does_with_read_permission) {
  for (const AnyRoute* route : all_routes())
    EXPECT_TRUE(route->method == "GET" || route->permission.mode != Mode::read) << route->name;
}

TEST(Routes, an_answer_of_another_version_is_read_as_far_as_it_fits) {
  const auto member =
      parse<Member>(R"({"name":"n1","colour":[1],"incarnation":"high","life":-1,"excuse":null,"self":true})");
  EXPECT_EQ(serialize(member), serialize(Member{.name = "n1", .self = true}));
}

TEST(Routes, a_number_is_read_whether_it_was_made_with_a_sign_or_without) {
  EXPECT_EQ(from_json<Int>(to_json(Count{49})), 49);
  EXPECT_EQ(from_json<Count>(to_json(Int{49})), 49u);
  EXPECT_EQ(from_json<Int>(to_json(Count{UINT64_MAX})), 0);
}

TEST(Routes, a_read_says_what_it_needs_of_the_cluster_unless_it_shows_only_this_agent) {
  std::string local;
  for (const AnyRoute* route : all_routes()) {
    if (route->permission.mode == Mode::read && !route->options.needs_copy &&
        route->options.shows == Shows::this_agent)
      local += std::string(route->name) + " ";
  }
  EXPECT_EQ(local,
            "GetHealth GetReadiness GetVersion GetInfo GetMetrics GetOpenApi GetAccess GetTags ListSettings "
            "ListTokens GetIdentityRecords ListEvents GetFileContents ListElections ");
}

TEST(Routes, a_wrong_body_is_refused_with_the_place_and_without_the_value) {
  const auto refusal = [](const char* body) {
    KvWrite request;
    const Error error = read_request(kWriteKv, as_received({"POST", "/v1/kv", body}), &request).value();
    return error.cause + "; " + error.cure.substr(0, error.cure.find(':'));
  };
  EXPECT_EQ(refusal(R"({"changes":[{"key":"a"},{"key":"b","value":4711}]})"),
            R"("changes[1].value" is not a string: put it in quotes; value)");
  EXPECT_EQ(refusal(R"({"changes":[{"key":"a","valeu":""}]})"),
            R"("changes[0].valeu" in the body is unknown; did you mean value?)");
  EXPECT_EQ(refusal(R"({"changes":[{}]})"), R"(the body has no "changes[0].key"; key)");
  EXPECT_EQ(refusal(R"({"changes":[],"timeout_ms":0})"),
            R"("timeout_ms" is out of range: it is 1 to 600000; timeout_ms)");
}

// What becomes of a part that is added to a valid request.
enum class Fate { taken, refused, named, lost };
using Addition = std::function<void(http::Request&)>;

Fate fate_of(const AnyRoute& route, void* plain, void* changed, const Addition& add) {
  base::Rng rng(1);
  for (const auto& [field, place] : request_fields(*route.request, plain)) {
    if (!field.is(kOmitEmpty)) fill_at_random(*field.shape, place, field.rule, rng);
  }
  const http::Call before = write_request(route, plain);
  http::Request request = as_received(before);
  request.fields.clear();
  add(request);
  std::string ignored;
  if (read_request(route, request, changed, &ignored)) return Fate::refused;
  if (!ignored.empty()) return Fate::named;
  const http::Call after = write_request(route, changed);
  const bool is_same = after.target == before.target && after.body == before.body && after.fields == before.fields;
  return is_same ? Fate::lost : Fate::taken;
}

template <class Request, class Answer>
Fate fate_of(const Route<Request, Answer>& route, const Addition& add) {
  Request requests[2];
  return fate_of(route, requests, requests + 1, add);
}

// The names of all writes, by what becomes of these parameters and header fields.
std::map<Fate, std::string> fates_in_writes(const http::Fields& query, const http::Fields& fields) {
  const Addition add = [&](http::Request& request) {
    request.query.insert(request.query.end(), query.begin(), query.end());
    request.fields = fields;
  };
  std::map<Fate, std::string> out;
  const auto try_route = [&](const auto& route) {
    if (route.method != "GET") out[fate_of(route, add)] += std::string(route.name) + " ";
  };
#define ROUTE(name, ...) try_route(k##name);
#include "api/routes.inc"
#undef ROUTE
  return out;
}

TEST(Routes, a_write_takes_a_precondition_or_is_refused) {
  for (const auto& field : http::Fields{{"if-match", "\"7\""}, {"if-none-match", "*"}}) {
    auto fates = fates_in_writes({}, {field});
    EXPECT_EQ(fates[Fate::named] + fates[Fate::lost], "");
    EXPECT_EQ(fates[Fate::taken],
              "ChangeState PutKv DeleteKv WriteKv PutFile DeleteFile RollBackFile BeginUpload FinishUpload "
              "RegisterInstance ");
  }
  EXPECT_EQ(fates_in_writes({}, {{"if-match", "*"}})[Fate::refused], "AnnounceLeader ");
}

TEST(Routes, only_released_writes_that_cannot_wait_or_expire_ignore_it) {
  EXPECT_EQ(fates_in_writes({{"wait", "all"}}, {})[Fate::named],
            "Join Leave ForceLeave SetTags ChangeTags Reload ChangeKeys SendQuery RepairKv AppendUpload "
            "CancelUpload AnnounceLeader ResignLeader ");
  EXPECT_EQ(fates_in_writes({{"ttl", "1h"}}, {})[Fate::taken],
            "Invite ChangeState PutKv WriteKv PutFile RollBackFile BeginUpload FinishUpload AnnounceLeader ");
}

TEST(Routes, no_parameter_of_a_write_is_lost_and_none_is_ignored_for_a_strict_client) {
  for (const auto& parameter : http::Fields{{"wait", "all"}, {"timeout", "5s"}, {"ttl", "1h"}, {"colour", "red"}}) {
    EXPECT_EQ(fates_in_writes({parameter}, {})[Fate::lost], "");
    auto strict = fates_in_writes({parameter}, {{"prefer", "respond-async, Handling = \"strict\"; a=b"}});
    EXPECT_EQ(strict[Fate::named] + strict[Fate::lost], "");
  }
}

}  // namespace
}  // namespace hearsay::api
