// /v1/agent/service and /v1/agent/check: registers services and checks of this agent, and takes reports about them.
#include "agent/checks/definition.h"
#include "agent/checks/local_services.h"
#include "agent/checks/object_reader.h"
#include "agent/consul/endpoint.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

// What is wrong with a registration stays wrong, so clients must not repeat it.
http::Response registration_answer(const Result<void>& done) {
  if (done) return text_answer(200, "");
  http::Response response = error_answer(done.error());
  if (done.error().code == Errc::wrong_state && !done.error().is_forbidden) response.status = 400;
  return response;
}

LocalServices::Done answer_when_published(const Reply& reply) {
  return [reply](const Result<void>& done) { reply->respond(registration_answer(done)); };
}

// Answers with the error if the body is no object.
std::optional<json::object> read_object(const Call& call, const Reply& reply) {
  auto body = http::parse_body(call.request.body);
  if (body) return std::move(body->get_object());
  reply->respond(text_answer(400, "Request decode failed: " + body.error().cause));
  return std::nullopt;
}

// As IgnoredParts::report.
bool report_skipped(const Context& context, const Call& call, std::string_view endpoint, const SkippedKeys& skipped,
                    const Reply& reply) {
  std::vector<std::string> names;
  for (const SkippedKey& key : skipped) names.push_back(key.name);
  return context.ignored.report(call.request, endpoint, names, *reply);
}

void register_service(const Context& context, const Call& call, const Reply& reply) {
  const auto body = read_object(call, reply);
  if (!body) return;
  const bool replaces = read_switch(call.request, "replace-existing-checks") == true;
  SkippedKeys skipped;
  auto service = read_service(*body, Source::consul, &skipped);
  if (!service) return reply->respond(error_answer(service.error()));
  if (!report_skipped(context, call, "/v1/agent/service/register", skipped, reply)) return;
  context.services.add(*std::move(service), replaces ? OtherChecks::remove : OtherChecks::keep,
                       answer_when_published(reply));
}

void register_check(const Context& context, const Call& call, const Reply& reply) {
  const auto body = read_object(call, reply);
  if (!body) return;
  SkippedKeys skipped;
  auto check = read_check(*body, Source::consul, &skipped);
  if (!check) return reply->respond(error_answer(check.error()));
  if (!report_skipped(context, call, "/v1/agent/check/register", skipped, reply)) return;
  context.services.add_check(check->first, std::move(check->second), answer_when_published(reply));
}

void deregister_service(const Context& context, const Call& call, const Reply& reply) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing service ID"));
  reply->respond(registration_answer(context.services.remove(call.name)));
}

void deregister_check(const Context& context, const Call& call, const Reply& reply) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing check ID"));
  reply->respond(registration_answer(context.services.remove_check(call.name)));
}

// Clients register again after a 404, or if they find the words of their version of Consul.
void report_health(const Context& context, const Call& call, const Reply& reply, Health health,
                   std::string output) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing check ID"));
  const auto reported = context.services.report(call.name, health, std::move(output));
  if (!reported && reported.error().code == Errc::not_found) {
    const std::string id = "\"" + http::clean_text(call.name) + "\"";
    return reply->respond(
        text_answer(404, "Unknown check ID " + id + ". CheckID " + id + " does not have associated TTL"));
  }
  reply->respond(registration_answer(reported));
}

template <Health health>
void report_note(const Context& context, const Call& call, const Reply& reply) {
  report_health(context, call, reply, health, value_of(call.request, "note"));
}

void update_check(const Context& context, const Call& call, const Reply& reply) {
  const auto body = read_object(call, reply);
  if (!body) return;
  ObjectReader from(*body, Source::consul);
  const std::string status = from.text({"status"});
  // An output may have any length and any characters, because it is cut and cleaned.
  const json::value* given = from.find({"output"});
  if (given != nullptr && !given->is_string()) from.refuse("\"output\" is not a text", "put it into quotes");
  if (const auto error = from.error()) return reply->respond(error_answer(*error));
  std::string output(given == nullptr ? std::string_view() : std::string_view(given->get_string()));
  const auto health = read_health(status);
  if (!health) {
    return reply->respond(text_answer(
        400, "Invalid check status \"" + http::clean_text(status) + "\": it is passing, warning or critical"));
  }
  if (!report_skipped(context, call, "/v1/agent/check/update/", from.skipped(), reply)) return;
  report_health(context, call, reply, *health, std::move(output));
}

void set_maintenance(const Context& context, const Call& call, const Reply& reply, const std::string& id) {
  const auto enable = read_switch(call.request, "enable");
  if (value_of(call.request, "enable").empty())
    return reply->respond(text_answer(400, "Missing value for enable: it is true or false"));
  if (!enable) return reply->respond(text_answer(400, "Invalid value for enable: it is true or false"));
  // As in Consul, a maintenance keeps its first reason.
  const std::string reason = context.services.maintenance(id).value_or(value_of(call.request, "reason"));
  context.services.set_maintenance(id, *enable ? std::optional(reason) : std::nullopt,
                                   answer_when_published(reply));
}

void maintain_service(const Context& context, const Call& call, const Reply& reply) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing service ID"));
  set_maintenance(context, call, reply, call.name);
}
void maintain_node(const Context& context, const Call& call, const Reply& reply) {
  set_maintenance(context, call, reply, "");
}

}  // namespace

std::vector<Endpoint> registration_endpoints() {
  return {{"PUT", "/v1/agent/service/register", &register_service, "replace-existing-checks"},
          {"PUT", "/v1/agent/service/deregister/", &deregister_service},
          {"PUT", "/v1/agent/service/maintenance/", &maintain_service, "enable reason"},
          {"PUT", "/v1/agent/maintenance", &maintain_node, "enable reason"},
          {"PUT", "/v1/agent/check/register", &register_check},
          {"PUT", "/v1/agent/check/deregister/", &deregister_check},
          {"PUT", "/v1/agent/check/pass/", &report_note<Health::passing>, "note"},
          {"PUT", "/v1/agent/check/warn/", &report_note<Health::warning>, "note"},
          {"PUT", "/v1/agent/check/fail/", &report_note<Health::critical>, "note"},
          {"PUT", "/v1/agent/check/update/", &update_check}};
}

}  // namespace hearsay::agent::consul
