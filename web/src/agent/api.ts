// The types of src/api, written by script/reference. docs/reference/http-types.md explains each field.
export interface AbsentMember {
  name: string;
  addr: string;
  status: string;
}
export interface Access {
  change: boolean;
  roles: string[];
  read: string[];
  write: string[];
  token_id?: string;
}
export interface AddressFigures {
  unseen: number;
  line?: string;
}
export interface Adopted {
  missing: string[];
}
export interface AgentFacts {
  version: string;
  gossip_addr: string;
  advertise_addr: string;
  http_addr: string;
  https_addr: string;
  http_socket: string;
  data_dir: string;
  label: string;
  profile: string;
  encrypted: boolean;
  started: string;
}
export interface AgentHealth {
  status: string;
  local_health: number;
  why?: string;
}
export interface Aggregate {
  of: string;
  count: number;
  sum: number;
  avg: number;
  min: Extreme;
  max: Extreme;
  median: number;
  quantile: number;
  error: AggregateErrors;
  oldest_ms: number;
  left_out: Uncounted[];
  left_out_count: number;
}
export interface AggregateErrors {
  count: number;
  sum: number;
  avg: number;
  median: number;
  quantile: number;
}
export interface BrokenLink {
  from: string;
  to: string;
  one_way: boolean;
  said_by: string[];
  since: string;
  line: string;
}
export interface Bye {
  reason: string;
}
export interface CatchUp {
  what: string;
  stage: string;
  peer: string;
  members: number;
  members_total: number;
  bytes?: number;
  bytes_total?: number;
  took_ms: number;
  line: string;
}
export interface CertifyRequest {
  member: string;
  role?: string;
  admitter?: boolean;
  owner?: string;
  signature?: string;
  wait?: string;
  timeout_ms?: number;
  write?: string[];
  nonce?: number;
}
export interface CheckDefinition {
  id?: string;
  name?: string;
  notes?: string;
  ttl?: string;
  http?: string;
  tcp?: string;
  udp?: string;
  grpc?: string;
  h2ping?: string;
  alias_service?: string;
  alias_node?: string;
  run?: string[];
  unusable?: boolean;
  method?: string;
  header?: Record<string, unknown>;
  body?: string;
  disable_redirects?: boolean;
  grpc_use_tls?: boolean;
  tcp_use_tls?: boolean;
  h2ping_use_tls?: boolean;
  tls_skip_verify?: boolean;
  tls_server_name?: string;
  interval?: string;
  timeout?: string;
  success_before_passing?: number;
  failures_before_warning?: number;
  failures_before_critical?: number;
  status?: string;
  deregister_critical_service_after?: string;
}
export interface CheckReport {
  health: "passing" | "warning" | "critical";
  output?: string;
  wait?: string;
  timeout_ms?: number;
}
export interface CheckReported {
  id: string;
  health: "passing" | "warning" | "critical";
  wait?: WaitResult;
}
export interface CheckResult {
  id: string;
  name: string;
  kind: string;
  health: "passing" | "warning" | "critical";
}
export interface ClusterKey {
  key: string;
  fingerprint: string;
  held_by: number;
  encrypts_for: number;
  holders: string[];
  lacking: string[];
}
export interface Conflict {
  member: string;
  known: string;
  claimed: string;
  own: boolean;
  join_refused: boolean;
}
export interface Coordinate {
  position: number[];
  height: number;
  adjustment: number;
}
export interface CutOff {
  since: string | null;
  lost: number;
  line: string;
}
export interface Deleted {
  deleted: boolean;
  wait?: WaitResult;
}
export interface Deregistered {
  id: string;
  deregistered: boolean;
  wait?: WaitResult;
}
export interface Difference {
  member: string;
  here: string | null;
  there: string | null;
}
export interface Distance {
  name: string;
  rtt_us: number;
}
export interface Dropped {
  dropped: number;
}
export interface Election {
  name: string;
  voters: string[];
  voters_number: number;
  lease_ms: number;
  stands: boolean;
  leads: boolean;
  epoch: number;
  voted_for: string;
  support: string[];
  troubles: string[];
}
export interface ElectionList {
  elections: Election[];
}
export interface ErrorAnswer {
  error: ErrorDetail;
}
export interface ErrorDetail {
  code: string;
  cause: string;
  cure: string;
}
export interface EventList {
  events: UserEvent[];
}
export interface EventNotice {
  kind: "event";
  at: string;
  line: string;
  name: string;
  name_base64?: string;
  time: number;
  payload: string;
  payload_base64?: string;
  coalesce: boolean;
  late?: boolean;
  from?: string;
}
export interface EventRequest {
  name: string;
  payload?: string;
  base64?: string;
  coalesce?: boolean;
  wait?: string;
  timeout_ms?: number;
}
export interface EventSent {
  time: number;
  crowded: boolean;
  wait?: WaitResult;
}
export interface Evidence {
  source: string;
  accuser?: string;
  confirmers?: string[];
  heard_from?: string;
  direct_probes?: number;
  indirect_probes?: number;
  helpers?: string[];
  nacks?: number;
  stream_probe_failed?: boolean;
  local_health: number;
  silent_for_ms?: number;
  words?: string;
}
export interface Excuse {
  reason: string;
  until: string | null;
}
export interface Extreme {
  value: number;
  member: string;
}
export interface FileHistory {
  versions: FileInfo[];
}
export interface FileInfo {
  name: string;
  size: number;
  mode: string;
  sha256: string;
  id: string;
  origin: string;
  where: Record<string, string>;
  put_at: string;
  state: string;
  bytes_here: number;
  bytes_sent: number;
  trouble: string;
  held?: number;
  members?: number;
  version?: string;
}
export interface FileList {
  files: FileInfo[];
}
export interface FileNotice {
  kind: "file";
  at: string;
  line: string;
  name: string;
  size: number;
  sha256: string;
  origin: string;
}
export interface FileRollback {
  name: string;
  signed?: boolean;
  to?: string;
  wait?: string;
  timeout_ms?: number;
  ttl_ms?: number;
}
export interface FileStatus {
  file: FileInfo;
  members: number;
  held: number;
  lacking: Lacking[];
  others: number;
  failed: number;
  line: string;
}
export interface FileStored {
  file?: FileInfo;
  key?: string;
  value?: string;
  wait?: WaitResult;
}
export interface ForceLeaveRequest {
  name: string;
  prune?: boolean;
}
export interface HandlerFigures {
  running: number;
  ended_total: number;
  failures_total: number;
  dropped_total: number;
}
export interface HandlerNotice {
  kind: "handler";
  at: string;
  line: string;
  program: string;
  warning?: string;
  news?: string;
  well?: boolean;
  status?: number;
  signal?: number;
  late?: boolean;
  took_ms?: number;
  last_words?: string;
  fault?: string;
}
export interface Heartbeat {
  heartbeat: number;
  silent_for_ms: number;
  increases: number;
  mean_ms: number;
  deviation_ms: number;
  phi: number;
  suspect_at_ms: number;
  failed_at_ms: number;
  suspected_by: string[];
  line: string;
  member?: string;
}
export interface HeartbeatFigures {
  heartbeat: number;
  age_of_news_ms: number;
  highest_phi: number;
  highest_phi_member: string;
  watched: Heartbeat[];
}
export interface Hello {
  seen_by: string;
  at: string;
  started: string;
  resumed: boolean;
  gap: string | null;
}
export interface History {
  history: Notice[];
}
export interface Holder {
  name: string;
  zone: string;
  after_ms: number | null;
  answer: "has" | "lacks" | "silent" | "unable";
}
export interface HttpFigures {
  connections: number;
  connections_open: number;
  streams_open: number;
}
export interface Identity {
  name: string;
  key: string;
  role: string;
  write: string[];
  admitter: boolean;
  revoked: boolean;
  issuer: string;
  invitation: string;
  retired?: boolean;
  stolen?: boolean;
}
export interface IdentityChange {
  to_sign?: string;
  wait?: WaitResult;
}
export interface IdentityInit {
  owner?: string;
  signature?: string;
  other_owners?: string[];
  replace?: boolean;
}
export interface IdentityList {
  required: boolean;
  own_key: string;
  owners: string[];
  members: Identity[];
  invitations: Invitation[];
  warnings: string[];
  outdated?: string[];
  waiting_protections?: string[];
}
export interface IdentityNotice {
  kind: "identity";
  at: string;
  line: string;
  name: string;
  key: string;
  role: string;
  admitter: boolean;
  revoked: boolean;
  by: string;
}
export interface IdentityRecords {
  root: string;
  records: string[];
  application: string;
}
export interface Info {
  self: Member;
  agent: AgentFacts;
  members: MemberCounts;
  node: NodeFigures;
  refused: RefusedNode[];
  counters: Record<string, number>;
  sockets: Record<string, number>;
  http: HttpFigures;
}
export interface Instance {
  member: string;
  id: string;
  address: string;
  port: number;
  health: "passing" | "warning" | "critical";
  member_health: "passing" | "warning" | "critical";
  tags: string[];
  meta: Record<string, string>;
  weight: number;
  checks: CheckResult[];
}
export interface InstanceChange {
  service: string;
  member: string;
  id: string;
  deleted?: boolean;
  address?: string;
  port?: number;
  health?: "passing" | "warning" | "critical";
  member_health?: "passing" | "warning" | "critical";
  tags?: string[];
  meta?: Record<string, string>;
  weight?: number;
  checks?: CheckResult[];
}
export interface InstanceList {
  service: string;
  version: number;
  instances: Instance[];
}
export interface InstanceMaintenance {
  maintenance: string | null;
  wait?: string;
  timeout_ms?: number;
}
export interface Invitation {
  id: string;
  name: string;
  role: string;
  write: string[];
  uses_left: number;
  expires: string;
  invitation?: string;
  issuer?: string;
}
export interface InviteRequest {
  name: string;
  role: string;
  uses?: number;
  ttl_ms?: number;
  replace?: boolean;
  address?: string;
}
export interface InvitedJoin {
  invitation: string;
}
export interface JoinRequest {
  peers: string[];
}
export interface Joined {
  joined: number;
}
export interface KeyAnswer {
  name: string;
  result: "done" | "failed" | "silent";
  message: string;
  keys?: string[];
  restarts?: boolean;
}
export interface KeyChange {
  rotate?: string;
  install?: string;
  use?: string;
  remove?: string;
  force?: boolean;
}
export interface KeyFigures {
  held: string[];
  differ: number;
  trouble: string;
  rotation_unfinished: number;
}
export interface KeyList {
  action: string;
  asked: number;
  done: number;
  failed: number;
  silent: number;
  members: KeyAnswer[];
  rotation_unfinished?: boolean;
  keys: ClusterKey[];
  absent: AbsentMember[];
  error: ErrorDetail | null;
}
export interface KeysChanged {
  action: string;
  asked?: number;
  done?: number;
  failed?: number;
  silent?: number;
  members?: KeyAnswer[];
  fingerprint?: string;
  steps?: RotationStep[];
  left_out?: LeftOutMember[];
  absent: AbsentMember[];
  error: ErrorDetail | null;
}
export interface KvChange {
  key: string;
  value?: string;
  base64?: string;
  delete?: boolean;
  replaces?: string[];
  ttl_ms?: number;
  if_version?: string;
}
export interface KvEntries {
  entries: KvEntry[];
  more: boolean;
}
export interface KvEntry {
  key: string;
  value?: string;
  base64?: string;
  deleted?: boolean;
  version: string;
  written: string;
  writer: string;
  ends_ms?: number;
  siblings?: number;
  skipped?: number;
}
export interface KvFigures {
  entries: number;
  bytes: number;
  deleted: number;
  hash: string;
  writes_total: number;
  repairs_total: number;
  watches: number;
  unsaved: number;
  progress: number;
  clock_ms: string;
  fault: string;
  behind: boolean;
  writers?: number;
  past_writers?: number;
}
export interface KvHistories {
  since: string;
  keys: KvHistory[];
  after?: string;
}
export interface KvHistory {
  key: string;
  values: KvPastValue[];
}
export interface KvNotice {
  kind: "kv";
  at: string;
  line: string;
  keys: string[];
  count: number;
}
export interface KvPastValue {
  value?: string;
  base64?: string;
  ended?: string;
  deleted?: boolean;
  version: string;
  written: string;
  writer: string;
  proven?: boolean;
}
export interface KvRefusal {
  member: string;
  why: string;
}
export interface KvRepairRequest {
  peer?: string;
}
export interface KvRepaired {
  peer: string;
  received: number;
  sent: number;
  dropped: number;
  not_signed: number;
  differs: boolean;
  bytes: number;
  round_trips: number;
  took_ms: number;
  unproven?: number;
  first_unproven?: string;
}
export interface KvSiblings {
  key: string;
  values: KvEntry[];
}
export interface KvStamp {
  version: string;
  written: string;
  writer: string;
}
export interface KvStatus {
  entries?: number;
  bytes?: number;
  deleted?: number;
  hash?: string;
  writes_total?: number;
  repairs_total?: number;
  watches?: number;
  unsaved?: number;
  progress?: number;
  clock_ms?: string;
  fault?: string;
  behind?: boolean;
  writers?: number;
  past_writers?: number;
  key?: string;
  version?: string;
  written?: string;
  writer?: string;
  ends_ms?: number;
  siblings?: number;
  failed: number;
  refused: KvRefusal[];
  holders: WaitResult;
}
export interface KvValue {
  value?: string;
  base64?: string;
}
export interface KvWrite {
  changes: KvChange[];
  wait?: string;
  timeout_ms?: number;
  ttl_ms?: number;
}
export interface KvWritten {
  version: string;
  written: string;
  writer: string;
  wait?: WaitResult;
}
export interface Lacking {
  member: string;
  percent: number;
  trouble: string;
}
export interface Leader {
  name: string;
  address: string;
  epoch: number;
  member: string;
  state: string;
  rival?: string;
  leads: boolean;
}
export interface LeaderClaim {
  epoch: number;
  address: string;
  lasts_ms?: number;
}
export interface LeaderList {
  leaders: Leader[];
}
export interface LeaderNotice {
  kind: "leader";
  at: string;
  line: string;
  name: string;
  address: string;
  epoch: number;
  member: string;
  state: string;
  rival?: string;
}
export interface Left {
  left: boolean;
}
export interface LeftOutMember {
  name: string;
  reason: string;
}
export interface LeftOutNotice {
  kind: "members_left_out";
  at: string;
  line: string;
  members: string[];
  reasons: string[];
}
export interface Link {
  member: string;
  addr: string;
  fault: string;
  since: string | null;
  failed_probes: number;
  line: string;
}
export interface LocalCheck {
  id: string;
  name: string;
  kind: string;
  health: "passing" | "warning" | "critical";
  output: string;
  flaps: number;
  checked: string | null;
  counts?: boolean;
  age_ms?: number;
  alias_of?: string;
  pending_ms?: number;
  period_ms?: number;
}
export interface LocalInstance {
  id: string;
  service: string;
  address: string;
  port: number;
  tags: string[];
  meta: Record<string, string>;
  health: "passing" | "warning" | "critical";
  maintenance: string | null;
  configured: boolean;
  checks: LocalCheck[];
  warning?: string;
  wait?: WaitResult;
}
export interface LocalInstances {
  instances: LocalInstance[];
  checks: LocalCheck[];
  wait?: WaitResult;
}
export interface Maintenance {
  maintenance: string | null;
  wait?: string;
  timeout_ms?: number;
}
export interface Member {
  name: string;
  addr: string;
  status: "alive" | "suspect" | "leaving" | "left" | "failed";
  tags: Record<string, string>;
  incarnation: number;
  life: number | null;
  status_since: string | null;
  status_age_ms: number | null;
  last_contact: string | null;
  last_contact_age_ms: number | null;
  intent_time: number;
  excuse?: Excuse;
  zone: string;
  unreachable_since: string | null;
  unreachable_age_ms: number | null;
  self: boolean;
  protocol: ProtocolVersions;
  delegate: ProtocolVersions;
}
export interface MemberCounts {
  alive: number;
  suspect: number;
  leaving: number;
  left: number;
  failed: number;
}
export interface MemberList {
  members: Member[];
  notes?: string[];
}
export interface NodeFigures {
  family: string;
  local_health: number;
  lamport: number;
  rumors_queued: number;
  rumor_bytes_queued: number;
  suspicions_running: number;
  streams_open: number;
  relays_pending: number;
  intents_kept: number;
  lifelines: number;
  watchers: number;
  links: Link[];
  conflicts: Conflict[];
  kv?: KvFigures;
  keys?: KeyFigures;
  zones?: ZoneFigures;
  address?: AddressFigures;
  handlers?: HandlerFigures;
  heartbeat?: HeartbeatFigures;
  catch_ups: CatchUp[];
  cut_off: CutOff | null;
  has_left: boolean;
  defunct: boolean;
}
export interface Notice {
  at: string;
  kind: "joined" | "updated" | "suspected" | "confirmed" | "excused" | "refuted" | "failed" | "restarted" | "leaving" | "left" | "forgotten" | "link" | "conflict" | "catch_up" | "keys" | "evidence" | "command" | "warning" | "defunct";
  member?: string;
  line: string;
  addr?: string;
  status?: "alive" | "suspect" | "leaving" | "left" | "failed";
  incarnation?: number;
  evidence?: Evidence;
  known?: string;
  claimed?: string;
  own?: boolean;
  join_refused?: boolean;
  change?: string;
  link?: Link;
  catch_up?: CatchUp;
}
export interface Owner {
  name: string;
  addr: string;
  status: "alive" | "suspect" | "leaving" | "left" | "failed";
  in_place_of?: string;
}
export interface OwnerChange {
  key: string;
  remove?: boolean;
  stolen?: boolean;
  owner?: string;
  signature?: string;
  wait?: string;
  timeout_ms?: number;
}
export interface Owners {
  key: string;
  hash: number;
  slot?: number;
  owners: Owner[];
  home: string[];
}
export interface PastRollout {
  version: string;
  began: string;
  state: string;
  reason: string;
}
export interface Probe {
  at: string | null;
  answer: "direct" | "relayed" | "stream" | "none";
  took_us: number;
  through?: string;
  helpers: number;
  nacks: number;
}
export interface PrometheusTarget {
  targets: string[];
  labels: Record<string, string>;
}
export interface ProtocolVersions {
  min: number;
  max: number;
  version: number;
}
export interface Publishers {
  members: string[];
  more: boolean;
}
export interface QueryEnd {
  asked: number;
  needed: number;
  answered: number;
  quiet: number;
  gone: number;
  silent: string[];
  more: boolean;
  others: number;
  took_ms: number;
  line: string;
  notes?: string[];
}
export interface QueryNotice {
  kind: "query";
  at: string;
  line: string;
  name: string;
  from: string;
  payload: string;
  payload_base64?: string;
  ticket: number;
  time: number;
  patience_ms: number;
}
export interface QueryReply {
  from: string;
  from_base64?: string;
  payload: string;
  payload_base64?: string;
  line: string;
}
export interface QueryRequest {
  name: string;
  payload?: string;
  base64?: string;
  nodes?: string[];
  tags?: Record<string, string>;
  relays?: number;
  timeout_ms?: number;
  stream?: boolean;
}
export interface QueryResult {
  asked: number;
  needed: number;
  answered: number;
  quiet: number;
  gone: number;
  silent: string[];
  more: boolean;
  others: number;
  took_ms: number;
  line: string;
  notes?: string[];
  replies: QueryReply[];
}
export interface Reach {
  seen_by: string;
  at: string;
  interval_ms: number;
  answered: number;
  silent: number;
  unable: number;
  members: Surveyed[];
  lines: BrokenLink[];
  more_lines: boolean;
  stores: Stores;
}
export interface Readiness {
  ready: boolean;
  why?: string;
  incomplete?: string;
}
export interface RefusedNode {
  name: string;
  addr: string;
  reason: string;
  count: number;
  last: string | null;
  last_age_ms: number | null;
  heard_from?: string;
}
export interface Reloaded {
  changed: string[];
  needs_restart: string[];
  warnings: string[];
}
export interface Resigned {
  resigned: boolean;
}
export interface RevokeRequest {
  member: string;
  owner?: string;
  signature?: string;
  wait?: string;
  timeout_ms?: number;
  stolen?: boolean;
}
export interface RingShare {
  name: string;
  addr: string;
  status: "alive" | "suspect" | "leaving" | "left" | "failed";
  weight: number;
  due: number;
  owns: number;
  answers: number;
  note?: string;
}
export interface RingStatus {
  members: RingShare[];
}
export interface Role {
  name: string;
  read: string[];
  write: string[];
  users: string[];
  groups: string[];
  token_files: string[];
}
export interface Rollout {
  prefix: string;
  version: string;
  state: "running" | "blocked" | "halted" | "aborted" | "done";
  stage: number;
  stages: number;
  reason: string;
  line: string;
  good: string;
  members: RolloutMember[];
  other_stages: string[];
  not_taking_part: string[];
  history: PastRollout[];
  cause?: "incomplete" | "too_large" | "too_few_members" | "member_silent" | "member_stuck" | "records";
  needed?: number;
  restored_in_part?: boolean;
  ended_in_trial?: string[];
  untried_groups?: string[];
  may_return?: string[];
}
export interface RolloutFiles {
  tagged?: string[];
  kept?: string[];
}
export interface RolloutHolders {
  members: string[];
  writers: string[];
}
export interface RolloutList {
  rollouts: Rollout[];
}
export interface RolloutMember {
  name: string;
  stage: number;
  state: "waiting" | "applying" | "soaking" | "passed" | "failed" | "down" | "skipped";
  version: string;
  note: string;
  tried?: boolean;
  on_trial?: boolean;
  excluded?: boolean;
  departed?: boolean;
  last_tried?: string;
  files?: RolloutFiles;
}
export interface RolloutNotice {
  kind: "rollout";
  at: string;
  line: string;
  prefix: string;
  version: string;
  state: "running" | "blocked" | "halted" | "aborted" | "done";
  stage: number;
  stages: number;
  reason: string;
}
export interface RolloutOrder {
  prefix: string;
  action: string;
  member?: string;
}
export interface RolloutStep {
  prefix: string;
  stages: string;
  soak_ms: number;
  holder?: string;
  memory?: string;
  done?: string;
  fault?: string;
  unhealthy?: string;
  not_ready?: string;
  task_max_ms?: number;
  stopping?: boolean;
  stuck?: boolean;
  health_age_ms?: number;
  prepared?: string;
  excluded?: boolean;
  unchanged?: boolean;
  keeps_fallback?: boolean;
  heartbeat?: boolean;
  gone_back?: boolean;
  health_pending_ms?: number;
  process?: string;
  groups?: string[];
  files?: RolloutFiles;
  all_groups?: string[];
}
export interface RolloutTask {
  id: string;
  version: string;
  trial: boolean;
  memory: string;
  next?: string;
  good?: string;
  own_copy?: boolean;
  fallback?: string;
  warning?: string;
  untried_groups?: string[];
}
export interface RolloutValues {
  values: Record<string, KvValue>;
  untried_groups?: string[];
  stages?: string;
}
export interface RotationStep {
  action: string;
  asked: number;
  done: number;
  failed: number;
  silent: number;
  members: KeyAnswer[];
  absent: AbsentMember[];
  error: ErrorDetail | null;
  fingerprint: string;
}
export interface RoundTrips {
  members?: Distance[];
  rtt_us?: number;
}
export interface Sample {
  id: string;
  at: string;
  span_ms: number;
  alive: number;
  suspect: number;
  failed: number;
  local_health: number;
  bytes_in: number;
  bytes_out: number;
  packets_in: number;
  packets_out: number;
  probes_failed: number;
  joins: number;
  verdicts: number;
  events: number;
  changes: number;
}
export interface Service {
  service: string;
  tags: string[];
  passing: number;
  warning: number;
  critical: number;
  version: number;
}
export interface ServiceDefinition {
  name: string;
  id?: string;
  address?: string;
  port?: number;
  tags?: string[];
  meta?: Record<string, string>;
  weights?: Record<string, unknown>;
  maintenance?: string | boolean;
  enable_tag_override?: boolean;
  tagged_addresses?: Record<string, Record<string, unknown>>;
  check?: CheckDefinition;
  checks?: CheckDefinition[];
}
export interface ServiceList {
  version: number;
  services: Service[];
}
export interface ServiceNotice {
  kind: "service";
  at: string;
  line: string;
  service: string;
  version: number;
  passing: number;
  warning: number;
  critical: number;
  healthy: string[];
}
export interface Setting {
  key: string;
  value: string;
  source: string;
  where: string;
  reload: boolean;
  meaning?: string;
  default?: string;
}
export interface SettingList {
  settings: Setting[];
}
export interface Spread {
  kind: string;
  name: string;
  version: string;
  at: string;
  interval_ms: number;
  has: number;
  lacks: number;
  silent: number;
  unable: number;
  took_ms: number | null;
  line: string;
  members: Holder[];
}
export interface State {
  member: string;
  generation: number;
  version: number;
  keys: Record<string, StateItem>;
}
export interface StateChange {
  set?: Record<string, string>;
  delete?: string[];
  ttl_ms?: number;
  if_version?: Record<string, number>;
  wait?: string;
  timeout_ms?: number;
}
export interface StateItem {
  value: string;
  base64?: string;
  version: number;
  ttl_ms?: number;
}
export interface StateList {
  states: State[];
}
export interface StateNotice {
  kind: "state";
  at: string;
  line: string;
  member: string;
  generation: number;
  version: number;
  keys: string[];
  more: boolean;
  values: Record<string, string | null>;
}
export interface StateWritten {
  member: string;
  generation: number;
  version: number;
  wait?: WaitResult;
}
export interface Stores {
  equal: boolean;
  equal_since: string | null;
  differing: string[];
}
export interface Summary {
  seen_by: string;
  level: "good" | "warn" | "bad";
  line: string;
  parts: SummaryPart[];
  at?: string;
}
export interface SummaryPart {
  kind: string;
  level: "good" | "warn" | "bad";
  count: number;
  text: string;
  members: string[];
}
export interface Surveyed {
  name: string;
  zone: string;
  status: "alive" | "suspect" | "leaving" | "left" | "failed";
  answer: "answered" | "silent" | "unable" | "down";
  knows?: number;
  local_health?: number;
  store?: string;
  suspects?: string[];
  failed?: string[];
  more?: boolean;
  coordinate?: Coordinate | null;
}
export interface TagChange {
  set?: Record<string, string>;
  delete?: string[];
}
export interface TagSet {
  tags: Record<string, string>;
}
export interface TagsChanged {
  updated: boolean;
  tags: Record<string, string>;
  kept: boolean;
  error: ErrorDetail | null;
}
export interface Testimony {
  witness: string;
  available: boolean;
  missing?: string;
  what?: string;
  incarnation?: number;
  age_ms?: number;
  line?: string;
  evidence?: Evidence;
}
export interface Timeline {
  at: string;
  started: string;
  complete_since: string;
  last_id: string;
  gap: string | null;
  notices: TimelineNotice[];
  samples: Sample[];
}
export interface TimelineNotice {
  id: string;
  at: string;
  kind: string;
  group: "joins" | "verdicts" | "events" | "changes";
  line: string;
  member?: string;
  status?: "alive" | "suspect" | "leaving" | "left" | "failed";
  before?: "alive" | "suspect" | "leaving" | "left" | "failed" | null;
  words?: string;
  name?: string;
  time?: number;
  keys?: string[];
  cut_off?: boolean;
  since?: string;
}
export interface Token {
  id: string;
  role: string;
  description: string;
  created: string;
}
export interface TokenCreated {
  token: string;
  id: string;
  role: string;
  description: string;
  created: string;
  warnings: string[];
}
export interface TokenList {
  roles: Role[];
  tokens: Token[];
  warnings: string[];
}
export interface TokenRequest {
  role: string;
  description?: string;
}
export interface Uncounted {
  member: string;
  why: string;
}
export interface UploadBegun {
  upload: string;
}
export interface UploadProgress {
  received: number;
}
export interface UploadRequest {
  name: string;
  size?: number;
  mode?: string;
  where?: Record<string, string>;
  signed?: boolean;
  wait?: string;
  timeout_ms?: number;
  ttl_ms?: number;
}
export interface UserEvent {
  name: string;
  name_base64?: string;
  time: number;
  payload: string;
  payload_base64?: string;
  coalesce: boolean;
  late?: boolean;
  from?: string;
}
export interface Version {
  version: string;
  memberlist: ProtocolVersions;
  serf: ProtocolVersions;
}
export interface View {
  seen_by: string;
  at: string;
  summary: Summary;
  members: Member[];
  more: boolean;
  differences: Difference[];
}
export interface WaitFor {
  wait?: string;
  timeout_ms?: number;
}
export interface WaitResult {
  needed?: number;
  held?: number;
  members?: number;
  others?: number;
  missing?: string[];
  more?: boolean;
  took_ms?: number;
  questions?: number;
  question_bytes?: number;
  answers?: number;
  answer_bytes?: number;
  error: ErrorDetail | null;
}
export interface Why {
  cause: string;
  cut_off: string | null;
  member: Member | null;
  address_taken_by: string | null;
  link: Link | null;
  changes: Notice[];
  testimony: Testimony | null;
  heartbeat?: Heartbeat;
  probes: Probe[];
}
export interface Zone {
  name: string;
  state: string;
  through: string;
  since: string | null;
  since_age_ms: number | null;
  members: number;
  failed: number;
  gateways: string[];
  rtt_us: number | null;
  bytes_per_second: number;
  fault: string;
  fault_line: string;
}
export interface ZoneFigures {
  known: number;
  cut_off: number;
  unreachable_members: number;
  gateway: number;
}
export interface ZoneList {
  zones: Zone[];
  without_zone: number;
}
export interface ZoneNotice {
  kind: "zone";
  at: string;
  line: string;
  zone: string;
  cut_off: boolean;
  since_unix_ms: number;
  members: number;
}
