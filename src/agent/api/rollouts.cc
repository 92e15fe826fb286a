// /v1/rollouts: versions that members apply in stages.
#include <algorithm>
#include <set>

#include "agent/api/all.h"
#include "agent/api/views.h"
#include "api/bytes.h"
#include "api/text.h"
#include "hearsay/rollouts.h"
#include "services/rollout/records.h"

namespace hearsay::agent {
namespace {

template <class To, class From>
To convert_files(const From& files) {
  return {.tagged = files.tagged, .kept = files.kept};
}

api::Rollout rollout_view(const Rollout& rollout) {
  const auto member = [](const Rollout::Member& row) {
    return api::RolloutMember{.name = row.name,
                              .stage = row.stage,
                              .state = row.state,
                              .version = row.version,
                              .note = row.note,
                              .tried = row.has_tried,
                              .on_trial = row.is_on_trial,
                              .excluded = row.is_excluded,
                              .departed = row.has_departed,
                              .last_tried = row.last_tried,
                              .files = row.files.transform(&convert_files<api::RolloutFiles, RolloutFiles>)};
  };
  const auto past = [](const Rollout::Past& row) {
    return api::PastRollout{.version = row.version,
                            .began = api::time_text(row.began),
                            .state = name_of(row.state),
                            .reason = row.reason};
  };
  return {.now = {.prefix = rollout.prefix,
                  .version = rollout.version,
                  .state = name_of(rollout.state),
                  .stage = rollout.stage,
                  .stages = rollout.stages,
                  .reason = rollout.reason},
          .line = rollout.line(),
          .good = rollout.good,
          .members = list_view(rollout.members, member),
          .other_stages = rollout.other_stages,
          .not_taking_part = rollout.not_taking_part,
          .history = list_view(rollout.history, past),
          .cause = name_of(rollout.cause),
          .needed = rollout.needed,
          .restored_in_part = rollout.is_restored_in_part,
          .ended_in_trial = rollout.ended_in_trial,
          .untried_groups = rollout.untried_groups,
          .may_return = rollout.may_return};
}

void list_rollouts(Cluster& cluster, const api::RolloutQuery& query, const ReplyWith<api::RolloutList>& reply) {
  cluster.ask(ListRollouts{query.prefix},
              reply.with([](const auto& all) { return api::RolloutList{list_view(all, &rollout_view)}; }));
}

void control_rollout(Cluster& cluster, const api::RolloutOrder& order, const ReplyWith<api::KvStamp>& reply) {
  constexpr std::array<std::string_view, 4> kActions{"resume", "resume_all", "abort", "skip"};
  const auto* action = std::ranges::find(kActions, order.action);
  if (action == kActions.end())
    return reply.reject(in_quotes(order.action) + " is not an action", "send resume, resume_all, abort or skip");
  if (order.member.empty() == (order.action == "skip"))
    return reply.reject("skip needs a member, and the other actions take none", "send `member` only with skip");
  cluster.ask(
      ControlRollout{order.prefix, static_cast<ControlRollout::Action>(action - kActions.begin()), order.member},
      reply.with([](const KvVersion& version) {
        return api::KvStamp{to_string(version), api::time_text(version.written()), version.writer};
      }));
}

std::string warning_about_groups(const api::RolloutStep& step, const RolloutTask& task) {
  if (!step.prepared && !step.groups.empty())
    return "without `prepared`, a turn can begin before `groups` is known";
  if (!step.prepared && !task.untried_groups.empty())
    return "a step without `prepared` counts as being in none of `untried_groups`, so a new member waits for no "
           "turn";
  const std::set<std::string_view> all(step.all_groups.begin(), step.all_groups.end());
  if (std::ranges::any_of(step.groups, [&](const std::string& name) { return !all.contains(name); }))
    return "`all_groups` lacks a name in `groups`, so that change does not count as untried if its members go";
  if (step.excluded && !step.groups.empty())
    return "an `excluded` member gets no turn, so it cannot try the changes of its `groups`";
  return "";
}

// Released programs may send such steps, so they are not refused.
std::string warning_about(const api::RolloutStep& step, const RolloutTask& task) {
  using services::rollout::Report;
  const auto saved = services::rollout::decode<Report>(step.memory);
  if (!step.memory.empty() && saved.prefix != step.prefix)
    return "`memory` is ignored, because it is not that of an answer for this prefix";
  if (task.is_trial && step.done == task.version) return "`done` must be the `id` of the task, and not its version";
  // The fault of the task before is still in the step whose answer begins a trial.
  const bool knows_trial = task.is_trial && saved.phase == services::rollout::Phase::applying;
  if (!step.fault.empty() && (step.done.empty() || (knows_trial && step.done != task.id)))
    return "`fault` is ignored, because `done` does not name the present task";
  if (step.stuck && step.not_ready.empty()) return "`stuck` is ignored without `not_ready`";
  if (step.gone_back.value_or(false) && !saved.is_edited && !services::rollout::is_trying(saved.phase))
    return "this member gets no turn while `gone_back` is true; send that only until a step is answered";
  return step.heartbeat ? "" : warning_about_groups(step, task);
}

void step_rollout(Cluster& cluster, const api::RolloutStep& given, const ReplyWith<api::RolloutTask>& reply) {
  StepRollout step{.prefix = given.prefix,
                   .stages = given.stages,
                   .soak = std::chrono::milliseconds(given.soak_ms),
                   .holder = given.holder,
                   .memory = given.memory,
                   .done = given.done,
                   .fault = given.fault,
                   .unhealthy = given.unhealthy,
                   .not_ready = given.not_ready,
                   .is_stopping = given.stopping,
                   .is_stuck = given.stuck,
                   .health_age = std::chrono::milliseconds(given.health_age_ms),
                   .prepared = given.prepared,
                   .is_excluded = given.excluded,
                   .is_unchanged = given.unchanged,
                   .keeps_fallback = given.keeps_fallback,
                   .is_heartbeat = given.heartbeat,
                   .has_gone_back = given.gone_back,
                   .health_pending = std::chrono::milliseconds(given.health_pending_ms),
                   .process = given.process,
                   .groups = given.groups,
                   .files = given.files.transform(&convert_files<RolloutFiles, api::RolloutFiles>),
                   .all_groups = given.all_groups};
  if (given.task_max_ms != 0) step.task_max = std::chrono::milliseconds(given.task_max_ms);
  cluster.ask(std::move(step), reply.with([given](const RolloutTask& task) {
    return api::RolloutTask{task.id,
                            task.version,
                            task.is_trial,
                            task.memory,
                            task.next,
                            task.good,
                            task.is_own_copy,
                            task.fallback,
                            warning_about(given, task),
                            task.untried_groups};
  }));
}

void get_rollout_values(Cluster& cluster, const api::RolloutVersion& wanted,
                        const ReplyWith<api::RolloutValues>& reply) {
  const auto values = cluster.read(ReadRolloutVersion{wanted.prefix, wanted.version});
  if (!values && wanted.version == kLastGoodVersion)
    return reply.fail({Errc::not_found, "this agent knows no good version of " + in_quotes(wanted.prefix),
                       "give exactly the prefix that `hearsay rollout status` lists, once a version has passed"});
  if (!values)
    return reply.fail(
        {Errc::not_found,
         "this agent does not have the version " + in_quotes(wanted.version) + " of " + in_quotes(wanted.prefix),
         "it is replaced, or has not arrived yet"});
  api::RolloutValues answer;
  for (const auto& [key, value] : *values) answer.values[key] = api::kv_value_of(value);
  if (wanted.version == kLastGoodVersion) {
    auto untried = cluster.read(ReadUntriedGroups{wanted.prefix});
    if (!untried.groups.empty()) answer.stages = std::move(untried.stages);
    answer.untried_groups = std::move(untried.groups);
  }
  reply.send(answer);
}

}  // namespace

void add_rollout_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListRollouts, &list_rollouts, cluster);
  router.serve(api::kControlRollout, &control_rollout, cluster);
  router.serve(api::kStepRollout, &step_rollout, cluster);
  router.serve(api::kGetRolloutValues, &get_rollout_values, cluster);
}

}  // namespace hearsay::agent
