// Plays back a simulated run that the file itself contains (src/experiments/cluster/playback.cc). It sets the same signals as
// the stream of an agent does, so the views cannot tell the difference. The run's clock begins at 00:00:00.
import { batch, effect, signal } from "@preact/signals";
import { adjust, chosen } from "./address";
import type { Member, Notice, NoticeGroup, Sample, Status } from "./agent/answers";
import { now } from "./agent/clock";
import { agentName, connection, members, notices, samples } from "./agent/live";

interface Run {
  seen_by: string;
  command: string;
  duration_ms: number;
  is_cut: boolean;
  members: { name: string; addr: string; zone: string; status: Status | null }[];
  notices: (Omit<Notice, "id" | "at" | "group"> & { ms: number; since_ms?: number })[];
  traffic: { bytes_in: number; bytes_out: number }[]; // one for each second
}

const STEP_MS = 200;
const SAMPLES_MAX = 600;

/** Null in the page of an agent. */
export const run = JSON.parse(document.getElementById("run")?.textContent ?? "null") as Run | null;
/** Simulated seconds in a real one; 0: paused. */
export const speed = signal(0);
export const positionMs = () => Math.max(0, Math.min(run?.duration_ms ?? 0, 1000 * Number(chosen("second")) || 0));

const timeOf = (ms: number) => new Date(ms).toISOString();

function groupOf(kind: string): NoticeGroup {
  if (kind === "fault") return "events";
  if (kind === "updated") return "changes";
  return ["joined", "leaving", "left", "restarted", "forgotten"].includes(kind) ? "joins" : "verdicts";
}

const statusAfter = (notice: { kind: string; status?: Status }) => (notice.kind === "forgotten" ? null : notice.status);

function samplesOf(run: Run): Sample[] {
  const seconds = Math.ceil(run.duration_ms / 1000 / SAMPLES_MAX) || 1;
  const statuses = new Map(run.members.map((member) => [member.name, member.status]));
  const all: Sample[] = [];
  let next = 0;
  for (let end = seconds; end * 1000 <= run.duration_ms; end += seconds) {
    const sample = { id: "", at: timeOf(end * 1000), span_ms: seconds * 1000, alive: 0, suspect: 0, failed: 0, bytes_in: 0, bytes_out: 0, joins: 0, verdicts: 0, events: 0, changes: 0 };
    for (let notice = run.notices[next]; notice && notice.ms < end * 1000; notice = run.notices[++next]) {
      sample[groupOf(notice.kind)]++;
      if (notice.member) statuses.set(notice.member, statusAfter(notice) ?? null);
    }
    for (const status of statuses.values()) {
      if (status === "alive" || status === "suspect" || status === "failed") sample[status]++;
    }
    for (const second of run.traffic.slice(end - seconds, end)) {
      sample.bytes_in += second.bytes_in;
      sample.bytes_out += second.bytes_out;
    }
    all.push(sample);
  }
  return all;
}

function membersAfter(run: Run, news: Notice[]): Member[] {
  const latest = new Map(news.filter((notice) => statusAfter(notice) !== notice.before).map((notice) => [notice.member, notice]));
  return run.members.flatMap((member) => {
    const notice = latest.get(member.name);
    const status = notice ? statusAfter(notice) : member.status;
    return status ? [{ ...member, status, status_since: notice?.at ?? null, tags: {}, incarnation: 0, self: member.name === run.seen_by }] : [];
  });
}

export function play(run: Run): void {
  const allNotices = run.notices.map((notice, i) => ({
    ...notice, id: String(i), at: timeOf(notice.ms), group: groupOf(notice.kind),
    ...(notice.since_ms !== undefined && { since: timeOf(notice.since_ms) }),
  }));
  const allSamples = samplesOf(run);
  connection.value = { state: "simulated" };
  agentName.value = run.seen_by;
  effect(() => batch(() => {
    const ms = positionMs();
    const news = allNotices.filter((notice) => notice.ms <= ms);
    now.value = ms;
    samples.value = allSamples.filter((sample) => Date.parse(sample.at) <= ms);
    if (members.peek() && news.length === notices.peek().length) return;
    notices.value = news;
    members.value = membersAfter(run, news);
  }));
  setInterval(() => {
    if (speed.value === 0 || document.hidden) return;
    adjust({ second: String(Math.min(run.duration_ms, Math.round(positionMs() + speed.value * STEP_MS)) / 1000) });
    if (positionMs() === run.duration_ms) speed.value = 0;
  }, STEP_MS);
}
