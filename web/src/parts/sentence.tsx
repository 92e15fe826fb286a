// The cluster in one sentence, and whose view it is.
import { useMemo, useState } from "preact/hooks";
import { askedTime, chosen, chosenTime, go, href, type Choices } from "../address";
import type { SummaryPart, View } from "../agent/answers";
import { now } from "../agent/clock";
import { agentName, completeSince, knownSince, members, membersByName, notices, summary } from "../agent/live";
import type { Answer } from "../agent/use_answer";
import { standingOf, type Standing } from "../fields";
import { membersAt } from "../past";
import { run } from "../playback";
import { compareText, count, moment } from "../words";

const OFFERED_MAX = 200;

function targetOf(part: SummaryPart): Choices {
  const members = { view: "members", as: chosen("as"), at: chosen("at") };
  switch (part.kind) {
    case "alive": return members;
    case "suspect": case "failed": case "leaving": case "unreachable":
      return { ...members, status: part.kind, member: part.members.length === 1 ? (part.members[0] ?? "") : "" };
    case "stores": return { view: "configuration" };
    case "rollouts_halted": case "rollouts_blocked": return { view: "rollouts" };
    case "services": return { view: "services" };
    case "cut_off": return { view: "agent" };
    default: return { view: "reach" };
  }
}

function partsAt(time: number): SummaryPart[] {
  const then = membersAt(time, members.value ?? [], notices.value).map(standingOf).filter((standing) => standing !== "left");
  const number = (kind: Standing) => then.filter((standing) => standing === kind).length;
  const problems = (["suspect", "failed", "leaving", "unreachable"] as const).filter(number);
  return [
    { kind: "alive", level: "good", count: number("alive"), text: `${count(number("alive"))} of ${count(then.length)} alive`, members: [] },
    ...problems.map((kind): SummaryPart => ({ kind, level: kind === "failed" || kind === "unreachable" ? "bad" : "warn", count: number(kind), text: `${count(number(kind))} ${kind}`, members: [] })),
  ];
}

function timeWords(): string {
  const time = askedTime();
  const when = (at: number) => `${moment(at, now.value)} UTC`;
  if (Number.isNaN(time)) return `The time in the address cannot be read, so you see the present. Write it like at=${new Date(now.peek()).toISOString().slice(0, 10)}T03:15:00Z.`;
  if (chosenTime() === null) return `${when(time)} is in the future, so you see the present.`;
  if (time < knownSince.value) return `You asked for ${when(time)}, but ${agentName.value} runs since ${when(knownSince.value)}. Another agent may remember it: each keeps its last hour.`;
  const incomplete = time < completeSince.value ? ` The agent remembers changes since ${when(completeSince.value)} only, so this may be incomplete.` : "";
  return `This is the past: ${when(time)}.${incomplete}`;
}

const TimeWords = () => <>{timeWords()}</>; // only this is drawn again each second

export function Sentence({ other }: { other?: Answer<View> }) {
  const time = other ? null : chosenTime();
  const isUnknown = time !== null && time < knownSince.value;
  const parts = isUnknown ? undefined : time === null && !run ? (other ? other.data?.summary : summary.value)?.parts : partsAt(time ?? Infinity);
  return (
    <div class="sentence">
      <h1 aria-live={time === null ? "polite" : "off"} aria-atomic>
        {parts?.map((part, i) => <span key={part.kind}><a class={`${part.level} of-${part.kind}`} href={href(targetOf(part))}>{part.text}</a>{i + 1 < parts.length && ", "}</span>) ??
          <span class="quiet">{isUnknown ? "This agent knows nothing of that time" : other?.error ? `No view from ${chosen("as")}` : "Asking…"}</span>}
      </h1>
      {!other && chosen("at") && <p class="note past"><TimeWords /> <a href={href({ at: "" })}>Back to now</a></p>}
    </div>
  );
}

/** Switches to another member's view. In a large cluster, typing narrows the names that are offered. */
export function SeenBy({ other }: { other: string }) {
  const [typed, setTyped] = useState<string | null>(null);
  const all = members.value;
  const offered = useMemo(
    () => (typed === null ? [] : (all ?? []))
      .filter((member) => member.status === "alive" && member.name.includes(typed ?? ""))
      .map((member) => member.name).sort(compareText).slice(0, OFFERED_MAX),
    [all, typed]);
  const choose = (input: HTMLInputElement) => {
    if (!membersByName.value.has(input.value)) return;
    go({ view: "members", as: input.value === agentName.value ? "" : input.value });
    input.blur();
  };
  const current = other || agentName.value;
  return (
    <label class={other ? "seen-by other" : "seen-by"}>
      as seen by
      <input name="as" disabled={run !== null} list="viewers" autocomplete="off" spellcheck={false} placeholder={current} value={typed ?? current}
        onFocus={() => setTyped("")} onBlur={() => setTyped(null)}
        onInput={(event) => setTyped(event.currentTarget.value)} onChange={(event) => choose(event.currentTarget)} />
      <datalist id="viewers">{offered.map((name) => <option key={name} value={name} />)}</datalist>
    </label>
  );
}
