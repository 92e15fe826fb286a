// /v1/instances and /v1/checks: the services of this agent, with the output of their checks.
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <utility>

#include "agent/api/body.h"
#include "agent/api/services.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "base/ascii.h"
#include "hearsay/queries.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kInstanceExample =
    R"(send for example {"name":"web","port":8080,"tags":["eu"],"check":{"http":"http://127.0.0.1:8080/health","interval":"5s"}})";
constexpr const char* kMaintenanceExample = R"(send {"maintenance":"new disk"}, or {"maintenance":null} to end it)";

std::string text_in(const json::string& text) { return {text.data(), text.size()}; }

// Of each check, other members are told at most this much, so that all fits into one answer.
constexpr std::size_t kToldBytesMax = 512;

json::array checks_view(const std::vector<CheckStatus>& checks, std::size_t output_max = SIZE_MAX) {
  json::array out;
  for (const CheckStatus& check : checks) {
    out.push_back(json::object{
        {"id", http::clean_text(check.definition.id)},
        {"name", http::clean_text(check.definition.name)},
        {"kind", http::clean_text(check.kind)},
        {"health", name_of(check.health)},
        {"output", http::clean_text(std::string_view(check.output).substr(0, output_max))},
        {"flaps", check.flaps},
        {"checked", check.checked ? json::value(time_text(*check.checked)) : json::value()},
        {"counts", check.counts},
    });
  }
  return out;
}

json::object local_view(const LocalInstance& instance, std::size_t output_max = SIZE_MAX) {
  const ServiceInstance& it = instance.definition.instance;
  const auto& maintenance = instance.definition.maintenance;
  return {{"id", http::clean_text(it.id)},
          {"service", http::clean_text(it.service)},
          {"address", http::clean_text(it.address)},
          {"port", it.port},
          {"tags", list_view(it.tags)},
          {"meta", tags_view(it.meta)},
          {"health", name_of(instance.health)},
          {"maintenance", maintenance ? json::value(http::clean_text(*maintenance)) : json::value()},
          {"configured", instance.configured},
          {"checks", checks_view(instance.checks, output_max)}};
}

// The body of a registration with the id of the path. Errors: invalid_argument.
Result<json::object> body_with_id(const std::string& body, const std::string& id) {
  auto parsed = http::parse_body(body);
  if (!parsed) return fail(Errc::invalid_argument, parsed.error().cause, kInstanceExample);
  json::object out;
  for (auto& [key, value] : parsed->get_object()) {
    const bool is_id = base::lower_case({key.data(), key.size()}) == "id";
    if (!is_id) {
      out[key] = std::move(value);
    } else if (!value.is_string() || text_in(value.get_string()) != id) {
      return fail(Errc::invalid_argument, "the body has another id than the path, " + in_quotes(id),
                  "leave it out of the body");
    }
  }
  out["id"] = http::clean_text(id);
  return out;
}

void answer_instance(const LocalServices& local, const std::string& id, const Reply& reply) {
  if (const auto found = local.instance(id)) {
    json::object view = local_view(*found);
    if (const std::string fault = local.saving_fault(); !fault.empty())
      view["warning"] =
          http::clean_text("changes are lost when the agent exits, because they are not saved: " + fault);
    return reply->respond(http::ok_json(view));
  }
  reply->respond(http::error_response(Error{Errc::not_found, "this agent has no instance " + in_quotes(id),
                                            "`hearsay service list` names those that it has"}));
}

json::object all_instances(const LocalServices& local, std::size_t output_max = SIZE_MAX) {
  json::array instances;
  for (const LocalInstance& one : local.instances()) instances.push_back(local_view(one, output_max));
  std::vector<CheckStatus> checks = local.member_checks();
  std::erase_if(checks, [](const CheckStatus& check) { return check.kind == "machine"; });
  const std::vector<CheckStatus> of_machine = local.machine_checks();
  checks.insert(checks.begin() + (local.maintenance("") ? 1 : 0), of_machine.begin(), of_machine.end());
  return {{"instances", std::move(instances)}, {"checks", checks_view(checks, output_max)}};
}

void list_instances(LocalServices& local, const http::Request& /*request*/, const std::string& /*id*/,
                    const Reply& reply) {
  reply->respond(http::ok_json(all_instances(local)));
}

// The output of checks stays with its member, so it is asked.
void ask_member(Cluster& cluster, const std::string& member, const Reply& reply) {
  Query query{std::string(kChecksQuery), "", {member}};
  query.timeout = std::chrono::seconds(5);
  const auto answered = std::make_shared<bool>(false);
  reply->on_gone(cluster.ask(
      std::move(query),
      [reply, answered, member](const Result<QueryEnd>& end) {
        if (*answered) return;
        if (!end) return reply->respond(http::error_response(end.error()));
        reply->respond(http::error_response(
            Error{Errc::timed_out, in_quotes(member) + " did not say what its checks found",
                  "it may be too busy, run an older version, or be a program that embeds the library"}));
      },
      [reply, answered](const QueryReply& told) {
        const auto body = http::parse_json(told.payload);
        if (!body || std::exchange(*answered, true)) return;
        reply->respond(http::ok_json(*body));
      }));
}

void show_definition(LocalServices& local, const http::Request& /*request*/, const std::string& id,
                     const Reply& reply) {
  const auto found = local.instance(id);
  if (!found) return answer_instance(local, id, reply);
  reply->respond(http::ok_json(definition_view(found->definition)));
}

// Answers with the instance; without an id, with all.
LocalServices::Done show_when_done(const LocalServices& local, const std::string& id, const Reply& reply) {
  return [&local, id, reply](const Result<void>& done) {
    if (!done) return reply->respond(http::error_response(local.or_elsewhere(done.error(), id)));
    if (id.empty()) return reply->respond(http::ok_json(all_instances(local)));
    answer_instance(local, id, reply);
  };
}

void register_instance(LocalServices& local, const http::Request& request, const std::string& id,
                       const Reply& reply) {
  const auto body = body_with_id(request.body, id);
  if (!body) return reply->respond(http::error_response(body.error()));
  auto service = read_service(*body, Source::api);
  if (!service) return reply->respond(http::error_response(service.error()));
  local.add(*std::move(service), OtherChecks::keep_added, show_when_done(local, id, reply));
}

void deregister_instance(LocalServices& local, const http::Request& /*request*/, const std::string& id,
                         const Reply& reply) {
  const auto removed = local.remove(id);
  if (!removed) return reply->respond(http::error_response(local.or_elsewhere(removed.error(), id)));
  reply->respond(http::ok_json(json::object{{"id", http::clean_text(id)}, {"deregistered", true}}));
}

// Without an id, of the whole member.
void change_maintenance(LocalServices& local, const http::Request& request, const std::string& id,
                        const Reply& reply) {
  bool given = false;
  std::optional<std::string> reason;
  const auto read =
      read_entries(request.body, kMaintenanceExample, [&](auto key, const auto& value) -> Result<bool> {
        given = key == "maintenance" && (value.is_string() || value.is_null());
        if (given && value.is_string()) reason = text_in(value.get_string());
        return given;
      });
  if (!read) return reply->respond(http::error_response(read.error()));
  if (!given) return reply->respond(bad_request("the body has no \"maintenance\"", kMaintenanceExample));
  local.set_maintenance(id, std::move(reason), show_when_done(local, id, reply));
}

void report_check(LocalServices& local, const http::Request& request, const std::string& id, const Reply& reply) {
  const std::string example =
      R"(send {"health":"passing"}, "warning" or "critical", with "output":"TEXT" if need be)";
  std::optional<Health> health;
  std::string output;
  const auto read = read_entries(request.body, example, [&](auto key, const auto& value) -> Result<bool> {
    if ((key != "health" && key != "output") || !value.is_string()) return false;
    if (key == "output") {
      output = text_in(value.get_string());
      return true;
    }
    const auto given = read_health(text_in(value.get_string()));
    if (!given) return Failure(given.error());
    health = *given;
    return true;
  });
  if (!read) return reply->respond(http::error_response(read.error()));
  if (!health) return reply->respond(bad_request("the body has no \"health\"", example));
  const auto done = local.report(id, *health, std::move(output));
  if (!done) return reply->respond(http::error_response(done.error()));
  reply->respond(http::ok_json(json::object{{"id", http::clean_text(id)}, {"health", name_of(*health)}}));
}

}  // namespace

void answer_checks(Cluster& cluster, const LocalServices& local, const ChecksAsked& asked) {
  std::string text = json::serialize(all_instances(local, kToldBytesMax));
  if (text.size() > kQueryStreamBytesMax) text = json::serialize(all_instances(local, 0));
  cluster.ask(AnswerQuery{asked.ticket, std::move(text)});
}

std::vector<Route> instance_routes(Cluster& cluster, LocalServices* local) {
  const auto run = [local](void (*answer)(LocalServices&, const http::Request&, const std::string&, const Reply&)) {
    return [local, answer](const http::Request& request, const std::string& id, const Reply& reply) {
      if (local != nullptr) return answer(*local, request, id, reply);
      reply->respond(http::error_response(
          Error{Errc::wrong_state, "this agent has no services of its own", "ask another agent"}));
    };
  };
  // Headers and URLs of checks may have passwords, so reading them needs the right to change.
  const auto as_for_changes = [](const http::Request&) { return Right::change; };
  const auto list = [&cluster, own = run(&list_instances)](const http::Request& request, const std::string& id,
                                                           const Reply& reply) {
    if (const auto member = request.parameter("member")) return ask_member(cluster, std::string(*member), reply);
    own(request, id, reply);
  };
  return {{"GET", "/v1/instances", list},
          {"PATCH", "/v1/instances", run(&change_maintenance)},
          {"GET", "/v1/instances/", run(&show_definition), as_for_changes},
          {"PUT", "/v1/instances/", run(&register_instance)},
          {"DELETE", "/v1/instances/", run(&deregister_instance)},
          {"PATCH", "/v1/instances/", run(&change_maintenance)},
          {"PUT", "/v1/checks/", run(&report_check)}};
}

}  // namespace hearsay::agent
