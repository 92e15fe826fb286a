// The table of the HTTP API. Each row makes a constant such as api::kListMembers, with which the agent serves the
// route and the command line calls it. The OpenAPI description, the reference and the page's types come from here.
//
//   ROUTE(name, method, path, mode, resource, request, answer,
//         summary, further fields of RouteOptions in their order)
//
// Mode and resource are its Permission.

// ---- Members ----
ROUTE(ListMembers, "GET", "/v1/members", read, members, MemberFilter, MemberList,
      "List the members that this agent knows.", .shows = Shows::members)
ROUTE(GetMember, "GET", "/v1/members/{name}", read, members, MemberName, Member,
      "Show one member.", .lenient = true, .shows = Shows::members)
ROUTE(ListZones, "GET", "/v1/zones", read, members, Nothing, ZoneList,
      "List the zones, and how each is reached.", .shows = Shows::members)
ROUTE(ExplainMember, "GET", "/v1/why/{name}", read, members, MemberName, Why,
      "Explain the status of a member.", .lenient = true, .shows = Shows::members)
ROUTE(GetHistory, "GET", "/v1/history", read, members, HistoryQuery, History,
      "List the recent changes of members.", .shows = Shows::members)
ROUTE(Join, "POST", "/v1/join", write, agent, JoinRequest, Joined,
      "Join a cluster.", .lenient = true)
ROUTE(Leave, "POST", "/v1/leave", write, agent, Nothing, Left,
      "Leave the cluster, and stop the agent.", .lenient = true)
ROUTE(ForceLeave, "POST", "/v1/force-leave", write, agent, ForceLeaveRequest, Left,
      "Mark a failed member as left.", .lenient = true, .shows = Shows::members)

// ---- The agent ----
ROUTE(GetHealth, "GET", "/v1/health", read, anything, Nothing, AgentHealth,
      "Check whether the agent works.", .lenient = true, .other_status = 503)
ROUTE(GetReadiness, "GET", "/v1/ready", read, anything, Nothing, Readiness,
      "Check whether the agent has joined its cluster.", .lenient = true, .other_status = 503)
ROUTE(GetVersion, "GET", "/v1/version", read, anything, Nothing, Version,
      "Show the versions of the agent and its protocols.", .lenient = true)
ROUTE(GetInfo, "GET", "/v1/info", read, agent, Nothing, Info,
      "Show the agent's health, queues, faulty links and counters.", .lenient = true)
ROUTE(Monitor, "GET", "/v1/monitor", read, everything, MonitorQuery, Nothing,
      "Follow everything that happens.", .shows = Shows::members, .events = kMonitorEvents)
ROUTE(GetMetrics, "GET", "/metrics", read, agent, Nothing, PlainText,
      "Return the metrics in Prometheus' text format.", .lenient = true)
ROUTE(GetOpenApi, "GET", "/v1/openapi.json", read, anything, Nothing, Object,
      "Describe this API in OpenAPI 3.1.")
ROUTE(GetAccess, "GET", "/v1/access", read, anything, Nothing, Access,
      "Show what the caller may do.", .lenient = true)
ROUTE(GetTags, "GET", "/v1/tags", read, members, Nothing, TagSet,
      "Show this member's tags.", .lenient = true)
ROUTE(SetTags, "PUT", "/v1/tags", write, agent, TagSet, TagsChanged,
      "Replace all tags.", .lenient = true)
ROUTE(ChangeTags, "PATCH", "/v1/tags", write, agent, TagChange, TagsChanged,
      "Change some tags.", .lenient = true)
ROUTE(ListSettings, "GET", "/v1/settings", read, agent, SettingsQuery, SettingList,
      "List the settings in force.", .lenient = true)
ROUTE(Reload, "POST", "/v1/reload", write, agent, Nothing, Reloaded,
      "Read the configuration again.", .lenient = true)
// With a key, anybody can become a member and change anything. So reading keys needs write permission.
ROUTE(ListKeys, "GET", "/v1/keys", write, everything, Nothing, KeyList,
      "List the encryption keys of all members.", .lenient = true)
ROUTE(ChangeKeys, "POST", "/v1/keys", write, everything, KeyChange, KeysChanged,
      "Change the encryption keys of all members.", .lenient = true)

// ---- Roles and tokens ----
ROUTE(ListTokens, "GET", "/v1/tokens", read, agent, Nothing, TokenList,
      "List this agent's roles and tokens, without the secrets.")
ROUTE(CreateToken, "POST", "/v1/tokens", write, everything, TokenRequest, TokenCreated,
      "Create a token with a role, for this agent.")
ROUTE(RevokeToken, "DELETE", "/v1/tokens/{id}", write, everything, TokenId, Deleted,
      "Revoke a token, and end its streams.")

// ---- Identities ----

ROUTE(ListIdentities, "GET", "/v1/identity", read, members, Nothing, IdentityList,
      "List the identities of all members, and the open invitations.", .shows = Shows::members)
ROUTE(GetIdentityRecords, "GET", "/v1/identity/records", read, members, Nothing, IdentityRecords,
      "Get the signed records, from which an owner builds what it signs.")
ROUTE(InitIdentities, "POST", "/v1/identity/init", write, everything, IdentityInit, IdentityChange,
      "Name the owners, and make this agent the first admitter.")
ROUTE(AdoptMembers, "POST", "/v1/identity/adopt", write, everything, Nothing, Adopted,
      "Give an identity to each member that has the shared key.")
ROUTE(RequireIdentities, "POST", "/v1/identity/require", write, everything, WaitFor, IdentityChange,
      "End the use of the shared key for good.")
ROUTE(Certify, "POST", "/v1/identity/certify", write, everything, CertifyRequest, IdentityChange,
      "Give a member another role, or make it an admitter.")
ROUTE(Revoke, "POST", "/v1/identity/revoke", write, everything, RevokeRequest, IdentityChange,
      "Shut a member out.")
ROUTE(ChangeOwner, "POST", "/v1/identity/owners", write, everything, OwnerChange, IdentityChange,
      "Add or remove an owner.")
ROUTE(JoinByInvitation, "POST", "/v1/identity/join", write, everything, InvitedJoin, Identity,
      "Get an identity with an invitation, and join the cluster.")
ROUTE(Invite, "POST", "/v1/invitations", write, everything, InviteRequest, Invitation,
      "Make an invitation.")
ROUTE(CancelInvitation, "DELETE", "/v1/invitations/{id}", write, everything, InvitationId, Deleted,
      "Cancel an invitation.")

// ---- Overview ----
ROUTE(GetSummary, "GET", "/v1/summary", read, members, SummaryQuery, Summary,
      "Summarize the cluster in one sentence.", .shows = Shows::all_data)
ROUTE(GetTimeline, "GET", "/v1/timeline", read, everything, TimelineQuery, Timeline,
      "Show what happened in the last hour.", .shows = Shows::members, .events = kTimelineEvents)
ROUTE(GetView, "GET", "/v1/views/{name}", read, members, MemberName, View,
      "List the members as another member sees them.", .shows = Shows::members)
ROUTE(GetReach, "GET", "/v1/reach", read, members, Nothing, Reach,
      "Ask all members whom they reach.", .shows = Shows::members)
ROUTE(GetSpread, "GET", "/v1/spread", read, everything, SpreadQuery, Spread,
      "Show who has an event, a key or a member's state.", .shows = Shows::all_data)

// ---- Events and queries ----
ROUTE(SendEvent, "POST", "/v1/events", write, event, EventRequest, EventSent,
      "Send an event to all members.", .lenient = true, .shows = Shows::members)
ROUTE(ListEvents, "GET", "/v1/events", read, event, Nothing, EventList,
      "List the recent user events.", .lenient = true)
ROUTE(SendQuery, "POST", "/v1/queries", write, query, QueryRequest, QueryResult,
      "Ask members, and collect their answers.", .lenient = true, .shows = Shows::members, .events = kQueryEvents)

// ---- What members publish ----
ROUTE(ListStates, "GET", "/v1/state", read, state, StateQuery, StateList,
      "List what all members publish.", .needs_copy = true)
ROUTE(GetState, "GET", "/v1/state/{name}", read, state, MemberName, State,
      "Show what one member publishes.", .lenient = true, .needs_copy = true)
ROUTE(ChangeState, "PATCH", "/v1/state", write, state, StateChange, StateWritten,
      "Change what this member publishes, atomically.", .lenient = true, .shows = Shows::members)
ROUTE(GetAggregate, "GET", "/v1/aggregates/{key}", read, state, AggregateQuery, Aggregate,
      "Aggregate a value that members publish.", .needs_copy = true)

// ---- The key-value store ----
ROUTE(GetKv, "GET", "/v1/kv/{key}", read, kv, KvRead, Binary,
      "Read the value of a key, as it is stored.", .needs_copy = true,
      .other_type = &kShape<PlainText>, .headers = &kShape<KvHeaders>)
ROUTE(PutKv, "PUT", "/v1/kv/{key}", write, kv, KvPut, KvWritten,
      "Write a key.", .shows = Shows::members)
ROUTE(DeleteKv, "DELETE", "/v1/kv/{key}", write, kv, KvTarget, KvWritten,
      "Delete a key.", .needs_copy = true)
ROUTE(ListKv, "GET", "/v1/kv", read, kv, KvQuery, KvEntries,
      "List keys with their values.", .needs_copy = true, .events = kKvEvents)
ROUTE(WriteKv, "POST", "/v1/kv", write, kv, KvWrite, KvWritten,
      "Write several keys atomically, with one version.", .lenient = true, .needs_copy = true,
      .body_bytes_max = kKvWriteBodyMax)
ROUTE(GetKvHistory, "GET", "/v1/kv-history/{key}", read, kv, KvKey, KvHistory,
      "List the values that a key had.", .lenient = true, .needs_copy = true)
ROUTE(ListKvHistory, "GET", "/v1/kv-history", read, kv, KvHistoryQuery, KvHistories,
      "List the history of all keys that have changed.", .needs_copy = true)
ROUTE(GetKvSiblings, "GET", "/v1/kv-siblings/{key}", read, kv, KvKey, KvSiblings,
      "List the concurrent values of a key.", .lenient = true, .needs_copy = true)
ROUTE(GetKvStatus, "GET", "/v1/kv-status", read, kv, KvStatusQuery, KvStatus,
      "Check whether all members have the same entries.", .shows = Shows::keys)
ROUTE(RepairKv, "POST", "/v1/kv-repair", write, agent, KvRepairRequest, KvRepaired,
      "Compare all entries with another member now.", .lenient = true, .shows = Shows::members)

// ---- Files ----
ROUTE(ListFiles, "GET", "/v1/files", read, file, FileQuery, FileList,
      "List the files of the cluster.", .needs_copy = true)
ROUTE(GetFile, "GET", "/v1/files/{name}", read, file, FileName, FileStatus,
      "Show who has a file.", .lenient = true, .needs_copy = true)
ROUTE(PutFile, "PUT", "/v1/files/{name}", write, file, FilePut, FileStored,
      "Store a small file.", .shows = Shows::members, .body_bytes_max = kFilePartBytes)
ROUTE(DeleteFile, "DELETE", "/v1/files/{name}", write, file, FileDeletion, Deleted,
      "Delete a file on all members.", .lenient = true, .needs_copy = true)
ROUTE(GetFileHistory, "GET", "/v1/file-history/{name}", read, file, FileName, FileHistory,
      "List the versions of a file.", .needs_copy = true)
ROUTE(RollBackFile, "POST", "/v1/file-rollback", write, file, FileRollback, FileStored,
      "Announce the previous version of a file again.", .needs_copy = true)
ROUTE(GetFileContents, "GET", "/v1/file-contents/{id}", read, file, FileRange, Binary,
      "Read up to 4 MiB of a file that this agent holds.", .lenient = true)
ROUTE(BeginUpload, "POST", "/v1/file-uploads", write, file, UploadRequest, UploadBegun,
      "Begin the upload of a large file.", .lenient = true)
ROUTE(AppendUpload, "PUT", "/v1/file-uploads/{id}", write, file, UploadPart, UploadProgress,
      "Upload the next part.", .lenient = true, .body_bytes_max = kFilePartBytes)
ROUTE(FinishUpload, "POST", "/v1/file-uploads/{id}", write, file, UploadEnd, FileStored,
      "Finish an upload, and announce the file.", .lenient = true)
ROUTE(CancelUpload, "DELETE", "/v1/file-uploads/{id}", write, file, UploadId, Deleted,
      "Drop an upload.", .lenient = true)

// ---- Rollouts ----
ROUTE(ListRollouts, "GET", "/v1/rollouts", read, rollout, RolloutQuery, RolloutList,
      "Show how far each rollout is, and its history.", .needs_copy = true)
ROUTE(ControlRollout, "POST", "/v1/rollouts/orders", write, kv, RolloutOrder, KvStamp,
      "Resume or abort a rollout, or skip a member.")
ROUTE(FindRolloutHolders, "GET", "/v1/rollouts/holders", read, rollout, RolloutPrefix, RolloutHolders,
      "Ask the members whether they have the latest write or order of a prefix.", .needs_copy = true)
ROUTE(StepRollout, "POST", "/v1/rollouts/steps", write, rollout, RolloutStep, RolloutTask,
      "Take part in a rollout, and ask what to apply.")
// It shows values, which those who may only see the status must not get.
ROUTE(GetRolloutValues, "GET", "/v1/rollouts/values", write, rollout, RolloutVersion, RolloutValues,
      "Read the version that this member is to apply.")

// ---- Services ----
ROUTE(ListServices, "GET", "/v1/services", read, service, InstanceFilter, ServiceList,
      "List the services that have instances.", .needs_copy = true, .events = kServiceEvents)
ROUTE(GetService, "GET", "/v1/services/{name}", read, service, ServiceQuery, InstanceList,
      "List the instances of a service.", .needs_copy = true, .events = kServiceEvents)
ROUTE(ListInstances, "GET", "/v1/instances", read, service, LocalInstancesQuery, LocalInstances,
      "List the instances of one agent, with the output of their checks.", .lenient = true, .shows = Shows::members)
ROUTE(SetMemberMaintenance, "PATCH", "/v1/instances", write, agent, Maintenance, LocalInstances,
      "Begin or end the maintenance of all instances of this member.", .lenient = true)
// Checks may contain passwords, so reading them needs write permission.
ROUTE(GetInstance, "GET", "/v1/instances/{id}", write, service, InstanceId, ServiceDefinition,
      "Return a registration in a form that can be sent again.", .lenient = true)
ROUTE(RegisterInstance, "PUT", "/v1/instances/{id}", write, service, Registration, LocalInstance,
      "Register an instance on this agent, or replace it.", .lenient = true)
ROUTE(DeregisterInstance, "DELETE", "/v1/instances/{id}", write, service, Deregistration, Deregistered,
      "Deregister an instance of this agent.", .lenient = true)
ROUTE(SetInstanceMaintenance, "PATCH", "/v1/instances/{id}", write, service, InstanceMaintenance, LocalInstance,
      "Begin or end the maintenance of an instance.", .lenient = true)
ROUTE(ReportCheck, "PUT", "/v1/checks/{id}", write, service, CheckReport, CheckReported,
      "Report the health of an instance that has a check with `ttl`.", .lenient = true)
ROUTE(ListServiceTargets, "GET", "/v1/prometheus/targets", read, service, TargetFilter, List<PrometheusTarget>,
      "List all instances with a port, for Prometheus.", .needs_copy = true)
ROUTE(ListAgentTargets, "GET", "/v1/prometheus/agents", read, members, Nothing, List<PrometheusTarget>,
      "List the agents that other machines can reach, for Prometheus.", .lenient = true, .needs_copy = true)

// ---- Leaders, owners, distances ----
ROUTE(ListLeaders, "GET", "/v1/leader", read, leader, Nothing, LeaderList,
      "List all leaders.", .lenient = true, .needs_copy = true)
ROUTE(GetLeader, "GET", "/v1/leader/{name}", read, leader, LeaderName, Leader,
      "Show who leads.", .lenient = true, .needs_copy = true)
ROUTE(AnnounceLeader, "PUT", "/v1/leader/{name}", write, leader, LeaderClaim, Leader,
      "Announce a leader.", .lenient = true, .may_create = true)
ROUTE(ResignLeader, "DELETE", "/v1/leader/{name}", write, leader, Resignation, Resigned,
      "Announce that a leader has resigned.", .lenient = true)
ROUTE(RedirectToLeader, "GET", "/v1/leader/{name}/go/{path}", read, leader, LeaderPath, Leader,
      "Redirect a request of any method to the leader.", .lenient = true, .needs_copy = true, .other_status = 307)
ROUTE(ListElections, "GET", "/v1/elections", read, leader, Nothing, ElectionList,
      "List the elections by voters in which this agent takes part.", .lenient = true)
ROUTE(GetOwners, "GET", "/v1/ring/owners", read, members, RingQuery, Owners,
      "Show who owns a key.", .needs_copy = true)
ROUTE(GetRingStatus, "GET", "/v1/ring/status", read, members, RingQuery, RingStatus,
      "Show each member's share of the ring.", .needs_copy = true)
ROUTE(GetRoundTrips, "GET", "/v1/rtt", read, members, RoundTripQuery, RoundTrips,
      "Estimate round trips between members.", .shows = Shows::members)
