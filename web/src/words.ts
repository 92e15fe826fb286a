// Numbers, times and evidence as text.
import type { Change, Evidence, Notice } from "./agent/answers";

export const count = (n: number) => n.toLocaleString("en-US");
export const counted = (n: number, word: string) => `${count(n)} ${word}${n === 1 ? "" : "s"}`;
export const percent = (share: number) => `${(share * 100).toFixed(share > 0 && share < 0.01 ? 2 : 1)} %`;
export const compareText = new Intl.Collator("en", { numeric: true }).compare;

/** The time of day in UTC, as in the agent's log. */
export const timeOfDay = (at: number | string) => new Date(at).toISOString().slice(-13, -5);

/** The time of day, and the date unless it is that of `now`. */
export function moment(at: number, now: number): string {
  const [day, today] = [at, now].map((time) => new Date(time).toISOString().slice(0, 10));
  return day === today ? timeOfDay(at) : `${day ?? ""} ${timeOfDay(at)}`;
}

export function duration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`;
}

export const millis = (us: number) => (us / 1000).toFixed(us < 10_000 ? 1 : 0);
export const roundTrip = (us: number) => `${millis(us)} ms`;

export function byteRate(bytes: number): string {
  if (bytes < 1000) return `${Math.round(bytes)} B/s`;
  return bytes < 1e6 ? `${(bytes / 1000).toFixed(1)} kB/s` : `${(bytes / 1e6).toFixed(1)} MB/s`;
}

export const listed = (names: string[]) => new Intl.ListFormat("en-GB").format(names);

/** A word as a shell reads it, so that a member's name cannot add to a command that somebody pastes. */
export function shellWord(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  return `'${word.replace(/\p{C}/gu, "?").replaceAll("'", "'\\''")}'`;
}

/** The last word of a command, which must not be taken for an option. */
export const operand = (word: string) => (word.startsWith("-") ? ["--", word] : [word]);
export const option = (flag: string, value: string) => (value.startsWith("-") ? [`${flag}=${value}`] : [flag, value]);

const HAPPENED = new Map([
  ["joined", "joined"],
  ["updated", "changed its tags or address"],
  ["suspected", "was suspected"],
  ["confirmed", "was suspected by one more"],
  ["excused", "was excused"],
  ["refuted", "objected, and is alive"],
  ["failed", "failed"],
  ["restarted", "restarted"],
  ["leaving", "began to leave"],
  ["left", "left"],
  ["forgotten", "was forgotten"],
]);

const REASONS = new Map([
  ["own_probe", "it did not answer a probe"],
  ["own_timer", "it did not object in time"],
  ["gossip", "heard by gossip"],
  ["push_pull", "learned from another member's list"],
  ["first_hand", "it said so itself"],
  ["command", "an operator gave the command"],
  ["silence", "its heartbeat stopped"],
  ["moved", "it has another address"],
  ["refused", "its machine refused the connection"],
  ["unreachable", "its machine is silent"],
  ["stands_still", "its process hangs or is paused"],
  ["restarts", "it restarts"],
  ["missed", "it was there before this agent restarted"],
]);

/** What a notice says of its member, without the name; undefined for other notices. */
export const happened = (notice: Notice | Change) => HAPPENED.get(notice.kind);

export function evidenceWords(evidence: Evidence): string {
  if (evidence.words) return evidence.words;
  const witnesses = [...new Set([evidence.accuser ?? "", ...(evidence.confirmers ?? [])])].filter(Boolean);
  return [
    REASONS.get(evidence.source),
    witnesses.length > 0 && `${witnesses.length === 1 ? "says" : "say"} ${listed(witnesses)}`,
    evidence.helpers?.length && `${listed(evidence.helpers)} tried as well`,
    evidence.silent_for_ms && `silent for ${duration(evidence.silent_for_ms)}`,
  ].filter(Boolean).join(", ");
}
