// /v1/instances and /v1/checks: the services of this agent, with the output of their checks.
#include "agent/access/service_needs.h"
#include "agent/api/services.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "base/ascii.h"
#include "hearsay/queries.h"
#include "http/json.h"
#include "runtime/net/clock.h"

namespace hearsay::agent {
namespace {

// Other members get at most this much of each check, so that all fits into one answer.
constexpr std::size_t kSharedOutputMax = 512;

api::LocalCheck check_view(const CheckStatus& check, std::size_t output_max) {
  api::LocalCheck out{check.definition.id, check.definition.name, check.kind, name_of(check.health)};
  out.output = check.output.substr(0, output_max);
  out.flaps = check.flaps;
  if (check.checked) out.checked = time_text(*check.checked);
  out.counts = check.counts;
  if (check.observed_at)
    out.age_ms = (net::SystemClock().now().steady - *check.observed_at) / std::chrono::milliseconds(1);
  if (check.definition.kind == CheckDefinition::Kind::alias) out.alias_of = check.definition.target;
  return out;
}

api::LocalInstance local_view(const LocalInstance& instance, std::size_t output_max) {
  const ServiceInstance& it = instance.definition.instance;
  api::LocalInstance out{it.id, it.service, it.address, it.port, it.tags, it.meta, name_of(instance.health)};
  out.maintenance = instance.definition.maintenance;
  out.configured = instance.configured;
  out.checks = list_view(instance.checks, &check_view, output_max);
  return out;
}

api::LocalInstances all_instances(const LocalServices& local, std::size_t output_max = SIZE_MAX) {
  std::vector<CheckStatus> checks = local.member_checks();
  std::erase_if(checks, [](const CheckStatus& check) { return check.kind == "machine"; });
  const std::vector<CheckStatus> of_machine = local.machine_checks();
  checks.insert(checks.begin() + (local.maintenance("") ? 1 : 0), of_machine.begin(), of_machine.end());
  return {list_view(local.instances(), &local_view, output_max), list_view(checks, &check_view, output_max)};
}

Error no_local_instance(const std::string& id) {
  return {Errc::not_found, "this agent has no instance " + in_quotes(id),
          "`hearsay service list` names those that it has"};
}

// The output of checks stays with its member, so it is asked.
void ask_member(Cluster& cluster, const std::string& member, const ReplyWith<api::LocalInstances>& reply) {
  Query query{std::string(kChecksQuery), "", {member}};
  query.timeout = std::chrono::seconds(5);
  const auto answered = std::make_shared<bool>(false);
  reply->on_gone(cluster.ask(
      std::move(query),
      [reply, answered, member](const Result<QueryEnd>& end) {
        if (*answered) return;
        if (!end) return reply.fail(end.error());
        reply.fail({Errc::timed_out, in_quotes(member) + " did not say what its checks found",
                    "it may be too busy, run an older version, or be a program that embeds the library"});
      },
      [reply, answered](const QueryReply& told) {
        const auto body = http::parse_json(told.payload);
        if (!body || std::exchange(*answered, true)) return;
        reply.send(api::from_json<api::LocalInstances>(*body));
      }));
}

void get_instance(LocalServices& local, const api::InstanceId& request,
                  const ReplyWith<api::ServiceDefinition>& reply) {
  const auto found = local.instance(request.id);
  found ? reply.send({{definition_view(found->definition)}}) : reply.fail(no_local_instance(request.id));
}

LocalServices::Done show_when_done(const LocalServices& local, const std::string& id,
                                   const ReplyWith<api::LocalInstance>& reply) {
  return [&local, id, reply](const Result<void>& done) {
    if (!done) return reply.fail(local.or_elsewhere(done.error(), id));
    const auto found = local.instance(id);
    if (!found) return reply.fail(no_local_instance(id));
    api::LocalInstance view = local_view(*found, SIZE_MAX);
    if (const std::string fault = local.saving_fault(); !fault.empty())
      view.warning = "changes are lost when the agent exits, because they are not saved: " + fault;
    reply.send(view);
  };
}

Result<ServiceDefinition> read_registration(const api::Registration& request) {
  boost::json::object body;
  for (const auto& [key, value] : request.definition.fields) {
    if (base::lower_case(key) != "id") {
      body[key] = value;
    } else if (value != boost::json::string(request.id)) {
      return fail(Errc::invalid_argument, "the body has another id than the path, " + in_quotes(request.id),
                  "leave it out of the body");
    }
  }
  body["id"] = http::clean_text(request.id);
  return read_service(body, Source::api);
}

void register_instance(LocalServices& local, const api::Registration& request,
                       const ReplyWith<api::LocalInstance>& reply) {
  auto service = read_registration(request);
  if (!service) return reply.fail(service.error());
  local.add(*std::move(service), OtherChecks::keep_added, show_when_done(local, request.id, reply));
}

void deregister_instance(LocalServices& local, const api::InstanceId& request,
                         const ReplyWith<api::Deregistered>& reply) {
  const auto removed = local.remove(request.id);
  removed ? reply.send({request.id, true}) : reply.fail(local.or_elsewhere(removed.error(), request.id));
}

void set_instance_maintenance(LocalServices& local, const api::InstanceMaintenance& request,
                              const ReplyWith<api::LocalInstance>& reply) {
  local.set_maintenance(request.id, request.maintenance, show_when_done(local, request.id, reply));
}

void set_member_maintenance(LocalServices& local, const api::Maintenance& request,
                            const ReplyWith<api::LocalInstances>& reply) {
  local.set_maintenance("", request.maintenance, [&local, reply](const Result<void>& done) {
    done ? reply.send(all_instances(local)) : reply.fail(done.error());
  });
}

void report_check(LocalServices& local, const api::CheckReport& request,
                  const ReplyWith<api::CheckReported>& reply) {
  const auto health = read_health(request.health);
  if (!health) return reply.reject(health.error().cause, "use passing, warning or critical");
  const auto done = local.report(request.id, *health, request.output);
  done ? reply.send({request.id, name_of(*health)}) : reply.fail(done.error());
}

}  // namespace

void answer_checks(Cluster& cluster, const LocalServices& local, const ChecksAsked& asked) {
  std::string text = api::serialize(all_instances(local, kSharedOutputMax));
  if (text.size() > kQueryStreamBytesMax) text = api::serialize(all_instances(local, 0));
  cluster.ask(AnswerQuery{asked.ticket, std::move(text)});
}

void add_instance_routes(Router& router, Cluster& cluster, LocalServices& local) {
  const auto list = [&cluster](LocalServices& own, const api::LocalInstancesQuery& request, const auto& reply) {
    request.member ? ask_member(cluster, *request.member, reply) : reply.send(all_instances(own));
  };
  const auto of_instance = [](const auto& own, const auto& request) { return needs_of_instance(own, request.id); };
  const auto of_check = [](const auto& own, const auto& request) { return needs_of_check(own, request.id); };
  const auto of_registration = [](const auto& own, const auto& request) {
    return needs_of_registration(own, read_registration(request));
  };
  router.serve(api::kListInstances, list, local);
  router.serve(api::kSetMemberMaintenance, &set_member_maintenance, local);
  router.serve(api::kGetInstance, &get_instance, local, of_instance);
  router.serve(api::kRegisterInstance, &register_instance, local, of_registration);
  router.serve(api::kDeregisterInstance, &deregister_instance, local, of_instance);
  router.serve(api::kSetInstanceMaintenance, &set_instance_maintenance, local, of_instance);
  router.serve(api::kReportCheck, &report_check, local, of_check);
}

}  // namespace hearsay::agent
