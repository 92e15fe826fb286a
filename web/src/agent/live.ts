// What the page knows of the cluster, kept current by one stream. The stream is closed while the tab is hidden, and
// resumes after the last event that it has delivered.
import { batch, computed, signal } from "@preact/signals";
import type { Hello, Member, MemberList, Notice, Sample, Summary, Timeline } from "./answers";
import { follow, get, path, Refusal, throttled, whenRefused, type StreamEvent } from "./client";
import { exactNow, now, setClock, tick } from "./clock";

export type Connection =
  | { state: "connecting" | "live" | "asleep" | "simulated" }
  | { state: "refused"; wasAccepted: boolean; cause: string }
  | { state: "lost"; since: number; stopped: boolean; cause: string };

const HOUR_MS = 3_600_000;
const NOTICES_MAX = 5000;
const SILENCE_MS = 15_000; // the agent sends a sample every 10 s
const RETRY_MS = 1000;
const GATHER_MS = 50;

export const connection = signal<Connection>({ state: "connecting" });
export const isLive = computed(() => connection.value.state === "live");
export const agentName = signal("");
export const summary = signal<Summary | null>(null);
export const members = signal<Member[] | null>(null);
export const membersByName = computed(() => new Map(members.value?.map((member) => [member.name, member])));
export const notices = signal<Notice[]>([]);
export const samples = signal<Sample[]>([]);
/** Notices before this time are forgotten. */
export const completeSince = signal(0);

const startedAt = signal(-Infinity);
/** The agent knows nothing of earlier times. Its first notices may be a little older than its start. */
export const knownSince = computed(() => Math.min(startedAt.value, ...notices.value.slice(0, 2).map((notice) => Date.parse(notice.at))));

/** Counters that grow with each piece of news of their topic. */
export const changed = { members: signal(0), state: signal(0), kv: signal(0), event: signal(0), service: signal(0), leader: signal(0) };

let lastId = "";
let started = "";
let heardAt = 0;
let lacksTimeline = true;
let lacksMembers = true;
let gathered: Notice[] = [];
let stream: AbortController | undefined;
let retry: number | undefined;

const sequenceOf = (id: string) => Number(id.slice(id.lastIndexOf("-") + 1));

function merged<T extends { id: string; at: string }>(known: T[], news: T[]): T[] {
  const oldest = now.peek() - HOUR_MS;
  return [...new Map([...known, ...news].map((notice) => [notice.id, notice])).values()]
    .filter((notice) => Date.parse(notice.at) >= oldest)
    .sort((a, b) => sequenceOf(a.id) - sequenceOf(b.id));
}

function remember(news: Notice[]): void {
  const all = merged(notices.value, news);
  const lastDropped = all.at(-NOTICES_MAX - 1);
  if (lastDropped) completeSince.value = Math.max(completeSince.value, Date.parse(lastDropped.at));
  notices.value = all.slice(-NOTICES_MAX);
}

// Returns the same list if no mark changes, so that nothing is drawn again.
function withSilent(all: Member[]): Member[] {
  const silent = new Set(summary.value?.parts.find((part) => part.kind === "silent")?.members);
  const isRight = (member: Member) => (member.silent ?? false) === silent.has(member.name);
  return all.every(isRight) ? all : all.map((member) => (isRight(member) ? member : { ...member, silent: !member.silent }));
}

// A large cluster's list is fetched less often. Meanwhile the notices keep each status current.
const loadMembers = throttled(async () => {
  if (!isLive.value) return;
  try {
    members.value = withSilent((await get<MemberList>("/v1/members")).members);
    lacksMembers = false;
  } catch {
    lacksMembers = true;
  }
}, () => Math.max(250, members.value?.length ?? 0));

const loadTimeline = throttled(async () => {
  const life = started;
  const timeline = await get<Timeline>("/v1/timeline").catch(() => null);
  if (!timeline || life !== started) return;
  lacksTimeline = false;
  lastId ||= timeline.last_id;
  batch(() => {
    completeSince.value = Date.parse(timeline.complete_since);
    remember(timeline.notices);
    samples.value = merged(samples.value, timeline.samples);
  });
}, () => RETRY_MS);

function applyGathered(): void {
  const news = gathered;
  gathered = [];
  const latest = new Map(news.filter((notice) => notice.status).map((notice) => [notice.member, notice]));
  tick();
  remember(news);
  for (const [topic, counter] of Object.entries(changed)) {
    if (news.some((notice) => notice.kind === topic)) counter.value++;
  }
  if (latest.size === 0 && !news.some((notice) => notice.kind === "zone")) return;
  members.value &&= members.value.map((member) => {
    const notice = latest.get(member.name);
    return notice?.status && notice.status !== member.status ? { ...member, status: notice.status, status_since: notice.at } : member;
  });
  changed.members.value++;
  loadMembers();
}

function greet(hello: Hello): void {
  setClock(hello.at);
  heardAt = exactNow();
  if (hello.started !== started) {
    startedAt.value = Date.parse(hello.started);
    notices.value = merged([], [{ id: "started-0", at: hello.started, kind: "started", group: "joins", line: "this agent started" }]);
    samples.value = [];
    gathered = [];
  }
  if (hello.started !== started || hello.gap || !lastId) lacksTimeline = true;
  started = hello.started;
  agentName.value = hello.seen_by;
  connection.value = { state: "live" };
}

function take({ event, id, data }: StreamEvent): void {
  heardAt = exactNow();
  if (id) lastId = id;
  switch (event) {
    case "hello":
      batch(() => greet(data as Hello));
      loadMembers();
      if (lacksTimeline) loadTimeline();
      break;
    case "summary":
      summary.value = data as Summary;
      members.value &&= withSilent(members.value);
      break;
    case "notice":
      if (gathered.push(data as Notice) === 1) setTimeout(() => batch(applyGathered), GATHER_MS);
      break;
    case "sample":
      samples.value = merged(samples.value, [data as Sample]);
      if (lacksMembers) loadMembers();
      if (lacksTimeline) loadTimeline();
      break;
    case "state":
      changed.state.value++;
      break;
    case "dropped":
      lacksTimeline = true;
      connect();
      break;
    case "bye":
      lose("", true);
      break;
  }
}

function lose(cause: string, stopped = false): void {
  const before = connection.value;
  connection.value = before.state === "lost" ? { ...before, cause } : { state: "lost", since: heardAt, stopped, cause };
}

function disconnect(): void {
  clearTimeout(retry);
  stream?.abort();
  stream = undefined;
}

whenRefused((cause) => {
  disconnect();
  const { state } = connection.value;
  if (state !== "refused") connection.value = { state: "refused", wasAccepted: state !== "connecting" && heardAt > 0, cause };
});

/** Opens the stream, or opens it again. In a hidden tab it only closes it. */
export function connect(): void {
  disconnect();
  if (document.hidden) {
    if (isLive.value) connection.value = { state: "asleep" };
    return;
  }
  const own = (stream = new AbortController());
  let watchdog = setTimeout(() => own.abort(), SILENCE_MS);
  const end = (error?: unknown) => {
    clearTimeout(watchdog);
    if (stream !== own) return;
    own.abort();
    lose(error instanceof Refusal ? error.message : "");
    retry = setTimeout(connect, RETRY_MS);
  };
  follow(`/v1/timeline?watch=true${lastId && path`&after=${lastId}`}`, own.signal, (event) => {
    if (stream !== own) return;
    clearTimeout(watchdog);
    watchdog = setTimeout(() => own.abort(), SILENCE_MS);
    take(event);
  }).then(end, end);
}
