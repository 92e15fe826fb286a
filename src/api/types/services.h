// Services, their instances and their checks.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

// Its keys are also those of [[service]] in the configuration, and are described in agent/checks/definition_keys.
struct ServiceDefinition : Object {
  static constexpr const char* kName = "ServiceDefinition";
};

HEARSAY_STRUCT(InstanceFilter, "Selects instances.",
  (bool, passing, "Only instances that are `passing`.", kOmitEmpty),
  (List<Text>, tag, "Only instances with these tags.", kOmitEmpty),
  (bool, watch, "Answer with a stream.", kOmitEmpty));

HEARSAY_STRUCT(Service, "A service that has instances.",
  (Text, service, "Its name."),
  (List<Text>, tags, "The tags of all its instances."),
  (Count, passing, "How many instances are healthy."),
  (Count, warning, "How many have a warning."),
  (Count, critical, "How many get no requests."),
  (Count, version, "Grows with each change of its instances. Each agent has its own numbers."));

HEARSAY_STRUCT(ServiceList, "All services.",
  (Count, version, "Grows when a service or a tag appears or disappears. Each agent has its own numbers."),
  (List<Service>, services, "Sorted by name."));

HEARSAY_STRUCT(ServiceQuery, "Selects instances of one service.",
  (Text, name, "The name of a service.", kInPath, kSubject),
  (InstanceFilter, filter, "", kInline),
  (Text, near, "List those first that are nearest to this member. `self`: to this agent.", kOmitEmpty),
  (Optional<Count>, wait_change, "Answer when the service has another version than this.", kOmitEmpty),
  (Optional<Duration>, timeout,
   "Answer after this time at the latest. Default: 1m.", kOmitEmpty, range(1, kWaitMsMax)));

HEARSAY_STRUCT(CheckResult, "The result of a check. Its output stays at its member: see `/v1/instances`.",
  (Text, id, "Its ID."),
  (Text, name, "Its name."),
  (Text, kind, "Such as `http`, `ttl` or `maintenance`."),
  (Text, health, "What it found.", kHealthWords));

HEARSAY_STRUCT(InstanceDetails, "Where an instance is, and how it is.",
  (Text, address, "Where to connect."),
  (Count, port, "Its port. 0: it has none."),
  (Text, health, "The worst of its checks and its member.", kHealthWords),
  (Text, member_health, "The health of its member alone.", kHealthWords),
  (List<Text>, tags, "Its tags."),
  (Map<Text>, meta, "What it says about itself."),
  (Count, weight, "Its share of the requests, with its present health. 0 while it is `critical`."),
  (List<CheckResult>, checks, "Its checks."));

HEARSAY_STRUCT(Instance, "An instance of a service.",
  (Text, member, "The member that has registered it."),
  (Text, id, "Its ID there."),
  (InstanceDetails, details, "", kInline));

HEARSAY_STRUCT(InstanceList, "The instances of a service.",
  (Text, service, "Its name."),
  (Count, version, "Grows with each change of its instances. Each agent has its own numbers. 0: it is unknown."),
  (List<Instance>, instances, "The instances."));

HEARSAY_STRUCT(InstanceChange, "An instance has appeared, changed or disappeared.",
  (Text, service, "Its service."),
  (Text, member, "The member that has registered it."),
  (Text, id, "Its ID there."),
  (bool, deleted, "It is gone, or no longer passes the filter. Then the following fields are missing.", kOmitEmpty),
  (Optional<InstanceDetails>, details, "", kInline));

HEARSAY_STRUCT(InstanceId, "Selects an instance of this agent.",
  (Text, id, "The ID of an instance.", kInPath));

HEARSAY_STRUCT(Registration, "An instance for this agent.",
  (Text, id, "The ID of the instance.", kInPath),
  (ServiceDefinition, definition,
   "Such as `{\"name\":\"web\",\"port\":8080,\"check\":{\"ttl\":\"30s\"}}`.", kWholeBody),
  (WaitParameters, waiting, "", kInline),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(LocalCheck, "A check, as its own agent sees it.",
  (Text, id, "Its ID."),
  (Text, name, "Its name."),
  (Text, kind, "Such as `http`, `ttl` or `maintenance`."),
  (Text, health, "What it found.", kHealthWords),
  (Text, output, "The text that came with the result."),
  (Count, flaps, "How often its health has changed."),
  (Optional<Text>, checked, "When it last ran. Null: not yet."),
  (Optional<bool>, counts,
   "False for a check of the machine that is only shown, and does not change any health.", kOmitEmpty),
  (Optional<Int>, age_ms, "How long ago the last run began that found this health. Absent: it is always up to date.", kOmitEmpty),
  (Text, alias_of, "The ID of the instance that a check of the kind `alias` follows.", kOmitEmpty),
  (Optional<Int>, pending_ms, "How long ago the first run began that may still change the health, because it has not ended, or a threshold holds its result back.", kOmitEmpty),
  (Optional<Int>, period_ms, "Its interval or TTL, for which a failure may go unnoticed. Absent: it has neither.", kOmitEmpty));

HEARSAY_STRUCT(LocalInstance, "An instance, as its own agent sees it.",
  (Text, id, "Its ID."),
  (Text, service, "The service that it offers."),
  (Text, address, "As it was registered. Empty: the address of its member."),
  (Count, port, "Its port. 0: it has none."),
  (List<Text>, tags, "Its tags."),
  (Map<Text>, meta, "What it says about itself."),
  (Text, health, "The worst of its checks.", kHealthWords),
  (Optional<Text>, maintenance, "Why it is in maintenance."),
  (bool, configured, "Whether it is in the configuration, and can only be changed there."),
  (List<LocalCheck>, checks, "Its checks."),
  (Text, warning, "After a change: why it could not be saved.", kOmitEmpty),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(LocalInstancesQuery, "Selects whose instances to list.",
  (Optional<Text>, member, "Ask this member for its own, with the first 512 bytes of each output.", kOmitEmpty));

HEARSAY_STRUCT(LocalInstances, "The instances of one agent.",
  (List<LocalInstance>, instances, "Its instances."),
  (List<LocalCheck>, checks, "The checks of the whole member."),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(Maintenance, "Begins or ends maintenance.",
  (Optional<Text>, maintenance, "The reason, or null to end it."),
  (WaitFor, waiting, "", kInline));

HEARSAY_STRUCT(InstanceMaintenance, "Begins or ends the maintenance of one instance.",
  (Text, id, "The ID of an instance.", kInPath),
  (Optional<Text>, maintenance, "The reason, or null to end it."),
  (WaitFor, waiting, "", kInline));

HEARSAY_STRUCT(Deregistration, "An instance to remove from this agent.",
  (Text, id, "The ID of an instance.", kInPath),
  (WaitParameters, waiting, "", kInline));

HEARSAY_STRUCT(Deregistered, "An instance is gone.",
  (Text, id, "Its ID."),
  (bool, deregistered, "Always true."),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(CheckReport, "The health that a service reports of itself.",
  (Text, id, "The ID of a check with `ttl`, such as `service:web`.", kInPath),
  (Text, health, "Its health.", kHealthWords),
  (Text, output, "Why, for people.", kOmitEmpty),
  (WaitFor, waiting, "", kInline));

HEARSAY_STRUCT(CheckReported, "A report was taken.",
  (Text, id, "The check."),
  (Text, health, "What was reported.", kHealthWords),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(TargetFilter, "Selects instances for Prometheus.",
  (List<Text>, service, "Only instances of these services.", kOmitEmpty, kSubject),
  (List<Text>, tag, "Only instances with these tags.", kOmitEmpty));

HEARSAY_STRUCT(PrometheusTarget, "A target for Prometheus' `http_sd_configs`.",
  (List<Text>, targets, "One `HOST:PORT`."),
  (Map<Text>, labels, "Its labels."));

}  // namespace hearsay::api
