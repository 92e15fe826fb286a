// /v1/instances and /v1/checks: the services of this agent, with the output of their checks.
#include <set>

#include "agent/access/service_needs.h"
#include "agent/api/preconditions.h"
#include "agent/api/services.h"
#include "agent/api/views.h"
#include "agent/api/waiting.h"
#include "api/text.h"
#include "base/ascii.h"
#include "hearsay/queries.h"
#include "http/json.h"
#include "runtime/net/clock.h"

namespace hearsay::agent {
namespace {

// Other members get at most this much of each check, so that all fits into one answer.
constexpr std::size_t kSharedOutputMax = 512;

std::optional<Duration> period_of(const CheckDefinition& check) {
  using Kind = CheckDefinition::Kind;
  if (check.kind == Kind::none || check.kind == Kind::alias || check.kind == Kind::member_alias)
    return std::nullopt;
  return check.kind == Kind::ttl ? check.ttl : check.interval;
}

api::LocalCheck check_view(const CheckStatus& check, std::size_t output_max) {
  api::LocalCheck out{check.definition.id, check.definition.name, check.kind, name_of(check.health)};
  out.output = check.output.substr(0, output_max);
  out.flaps = check.flaps;
  if (check.checked) out.checked = api::time_text(*check.checked);
  out.counts = check.counts;
  const Time now = net::SystemClock().now().steady;
  if (check.observed_at) out.age_ms = (now - *check.observed_at) / std::chrono::milliseconds(1);
  if (check.pending_since) out.pending_ms = (now - *check.pending_since) / std::chrono::milliseconds(1);
  if (const auto period = period_of(check.definition)) out.period_ms = *period / std::chrono::milliseconds(1);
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

Result<ServiceDefinition> read_registration(const api::Registration& request) {
  boost::json::object body;
  for (const auto& [key, value] : request.definition.fields) {
    if (base::lower_case(key) != "id") {
      body[key] = value;
    } else if (!value.is_null() && value != boost::json::string(request.id)) {
      return fail(Errc::invalid_argument, "the body has another id than the path, " + in_quotes(request.id),
                  "leave it out of the body");
    }
  }
  body["id"] = http::clean_text(request.id);
  return read_service(body, Source::api);
}

class InstanceWriter {
 public:
  InstanceWriter(Router& router, Cluster& cluster, LocalServices& local) : cluster_(cluster), local_(local) {
    const auto of_instance = [&local](auto&, const auto& request) { return needs_of_instance(local, request.id); };
    const auto of_check = [&local](auto&, const auto& request) { return needs_of_check(local, request.id); };
    const auto of_registration = [&local](auto&, const auto& request) {
      return needs_of_registration(local, read_registration(request));
    };
    router.serve(api::kSetMemberMaintenance, &InstanceWriter::set_member_maintenance, *this);
    router.serve(api::kRegisterInstance, &InstanceWriter::add, *this, of_registration);
    router.serve(api::kDeregisterInstance, &InstanceWriter::remove, *this, of_instance);
    router.serve(api::kSetInstanceMaintenance, &InstanceWriter::set_maintenance, *this, of_instance);
    router.serve(api::kReportCheck, &InstanceWriter::report, *this, of_check);
  }

 private:
  template <class Answer>
  void send_after(const Wait& wait, const Answer& answer, const ReplyWith<Answer>& reply) {
    wait_for_state(cluster_, 0, wait, reply, then_send(answer, reply));
  }

  void show(const std::string& id, const Result<void>& done, const Wait& wait,
            const ReplyWith<api::LocalInstance>& reply) {
    if (!done) return reply.fail(local_.or_elsewhere(done.error(), id));
    const auto found = local_.instance(id);
    if (!found) return reply.fail(no_local_instance(id));
    api::LocalInstance view = local_view(*found, SIZE_MAX);
    if (const std::string error = local_.saving_error(); !error.empty())
      view.warning = "changes are lost when the agent exits, because they are not saved: " + error;
    send_after(wait, view, reply);
  }

  void add(const api::Registration& request, const ReplyWith<api::LocalInstance>& reply) {
    auto service = read_registration(request);
    const auto wait = read_wait(request.waiting);
    if (!service || !wait) return reply.fail(service ? wait.error() : service.error());
    const bool exists = coming_.contains(request.id) || local_.instance(request.id);
    if (!check_preconditions(request.only_if, request.id, exists ? std::optional<std::string>("") : std::nullopt,
                             reply))
      return;
    local_.add(*std::move(service), OtherChecks::keep_added,
               [this, id = coming_.insert(request.id), wait, reply](const Result<void>& done) {
                 show(coming_.extract(id).value(), done, *wait, reply);
               });
  }

  void remove(const api::Deregistration& request, const ReplyWith<api::Deregistered>& reply) {
    const auto wait = read_wait(request.waiting);
    if (!wait) return reply.fail(wait.error());
    const auto removed = local_.remove(request.id);
    if (!removed) return reply.fail(local_.or_elsewhere(removed.error(), request.id));
    send_after(*wait, {request.id, true}, reply);
  }

  void set_maintenance(const api::InstanceMaintenance& request, const ReplyWith<api::LocalInstance>& reply) {
    const auto wait = read_wait(request.waiting);
    if (!wait) return reply.fail(wait.error());
    local_.set_maintenance(
        request.id, request.maintenance,
        [this, id = request.id, wait, reply](const Result<void>& done) { show(id, done, *wait, reply); });
  }

  void set_member_maintenance(const api::Maintenance& request, const ReplyWith<api::LocalInstances>& reply) {
    const auto wait = read_wait(request.waiting);
    if (!wait) return reply.fail(wait.error());
    local_.set_maintenance("", request.maintenance, [this, wait, reply](const Result<void>& done) {
      done ? send_after(*wait, all_instances(local_), reply) : reply.fail(done.error());
    });
  }

  void report(const api::CheckReport& request, const ReplyWith<api::CheckReported>& reply) {
    const auto wait = read_wait(request.waiting);
    if (!wait) return reply.fail(wait.error());
    const auto health = read_health(request.health);
    if (!health) return reply.reject(health.error().cause, "use passing, warning or critical");
    const auto done = local_.report(request.id, *health, request.output);
    done ? send_after(*wait, {request.id, name_of(*health)}, reply) : reply.fail(done.error());
  }

  Cluster& cluster_;
  LocalServices& local_;
  std::multiset<std::string> coming_;  // the IDs of registrations that have no answer yet
};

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
  router.serve(api::kListInstances, list, local);
  router.serve(api::kGetInstance, &get_instance, local, of_instance);
  router.own<InstanceWriter>(router, cluster, local);
}

}  // namespace hearsay::agent
