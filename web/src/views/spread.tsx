// How one event, key or state has spread: who has it, who lacks it, and a playback of its way.
import { useEffect, useMemo, useState } from "preact/hooks";
import { chosen, href } from "../address";
import type { EventList, Holder, KvEntries, Member, Spread } from "../agent/answers";
import { path } from "../agent/client";
import { changed, members } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { placeFields, sortedBy, usualGrouping } from "../fields";
import { Bar, Card, Empty, Loaded, MemberLinks, Search } from "../parts/basics";
import { MemberMap, type Paint } from "../parts/map";
import { Steps } from "../parts/steps";
import { count, option } from "../words";

const OFFERED = 8;
const PLAY_STEPS = 60;
const PLAY_STEP_MS = 70;
const TOPICS = new Map([["event", changed.event], ["key", changed.kv], ["state", changed.state]]);

function Offers({ title, of, names }: { title: string; of: string; names: string[] }) {
  const search = chosen("search").toLowerCase();
  const found = [...new Set(names)].filter((name) => name.toLowerCase().includes(search));
  const isChosen = (name: string) => of === chosen("of") && name === chosen("name");
  return (
    <>
      <h3>{title}</h3>
      {found.length === 0 && <Empty>None.</Empty>}
      <ul class="picks">
        {found.slice(0, OFFERED).map((name) => <li key={name}><a class="name" href={href({ of, name })} aria-current={isChosen(name)} data-row>{name}</a></li>)}
      </ul>
      {found.length > OFFERED && <Empty>and {count(found.length - OFFERED)} more</Empty>}
    </>
  );
}

function paintAt(holder: Holder | undefined, ms: number): Paint {
  if (holder?.answer === "lacks") return { tone: "suspect", label: "lacks it", hasProblem: true };
  if (holder?.answer === "silent") return { tone: "unknown", label: "did not answer", hasProblem: true };
  if (holder?.answer !== "has") return { tone: "unknown", label: "cannot say", hasProblem: false };
  if (typeof holder.after_ms !== "number") return { tone: "news", label: "has it", hasProblem: false };
  return holder.after_ms <= ms ? { tone: "news", label: `after ${count(holder.after_ms)} ms`, hasProblem: false } : { tone: "unknown", label: "not yet", hasProblem: false };
}

function Progress({ spread }: { spread: Spread }) {
  const [step, setStep] = useState(PLAY_STEPS);
  const [playing, setPlaying] = useState(false);
  useEffect(() => {
    if (!playing) return;
    const timer = setTimeout(() => (step < PLAY_STEPS ? setStep(step + 1) : setPlaying(false)), PLAY_STEP_MS);
    return () => clearTimeout(timer);
  }, [playing, step]);

  const holders = useMemo(() => new Map(spread.members.map((holder) => [holder.name, holder])), [spread]);
  const asked = useMemo(() => sortedBy((members.value ?? []).filter((member) => holders.has(member.name)), "name", false), [holders, members.value]);
  const groupBy = useMemo(() => usualGrouping(placeFields(asked)), [asked]);
  const took = spread.took_ms ?? 0;
  const msAt = (at: number) => (took * at) / PLAY_STEPS;
  const reached = useMemo(() => Array.from({ length: PLAY_STEPS + 1 }, (_, at) =>
    spread.members.filter((holder) => holder.answer === "has" && (holder.after_ms ?? 0) <= msAt(at)).length), [spread]);
  const paint = useMemo(() => (member: Member) => paintAt(holders.get(member.name), msAt(step)), [holders, step]);
  const lacking = spread.members.filter((holder) => holder.answer === "lacks").map((holder) => holder.name);
  const total = spread.members.filter((holder) => holder.answer !== "unable").length;
  const have = reached[step] ?? 0;
  const readout = `${count(have)} of ${count(total)} after ${count(Math.round(msAt(step)))} ms`;
  const play = () => {
    if (!playing && step === PLAY_STEPS) setStep(0);
    setPlaying(!playing);
  };
  return (
    <>
      <p class="lead" role="status">{spread.line}</p>
      <Bar shares={[["news", have], ["unknown", total - have - lacking.length], ["suspect", lacking.length]]} />
      {lacking.length > 0 && <p class="note warn">Still without it: <MemberLinks names={lacking} most={30} /></p>}
      {took > 0 && (
        <>
          <svg class="curve" viewBox={`0 0 ${PLAY_STEPS + 1} ${total}`} preserveAspectRatio="none" aria-hidden>
            <Steps points={reached.map((n, at) => [at, total - n])} end={PLAY_STEPS + 1} floor={total} tone="news" />
            <path class="cursor" d={`M${step} 0V${total}`} />
          </svg>
          <input type="range" aria-label="Time since the first member had it" aria-valuetext={readout} max={PLAY_STEPS} value={step}
            onInput={(event) => setStep(event.currentTarget.valueAsNumber)} />
          <div class="controls"><button onClick={play}>{playing ? "Pause" : "Play it back"}</button><span class="quiet">{readout}</span></div>
        </>
      )}
      <MemberMap members={asked} groupBy={groupBy} paint={paint} />
    </>
  );
}

function Followed({ of, name }: { of: string; name: string }) {
  const answer = useAnswer<Spread>(path`/v1/spread?${of}=${name}`, {
    on: [TOPICS.get(of) ?? changed.event, changed.members],
    // Answers are shared for a while, so even a complete one may be about an earlier version.
    everyMs: (spread) => spread.interval_ms * (spread.members.some((holder) => holder.answer === "lacks" || holder.answer === "silent") ? 1 : 10),
    pauseMs: 1000,
  });
  return <Card title={`${of} ${name}`} command={["spread", ...option(`--${of}`, name)]}><Loaded answer={answer}>{(spread) => <Progress spread={spread} />}</Loaded></Card>;
}

export function SpreadView() {
  const events = useAnswer<EventList>("/v1/events", { on: [changed.event] }).data?.events ?? [];
  const entries = useAnswer<KvEntries>("/v1/kv?values=false&hide_rollouts=true", { on: [changed.kv], pauseMs: 2000 }).data?.entries ?? [];
  const [of, name] = [chosen("of"), chosen("name")];
  return (
    <div class="pair picker">
      <Card title="Choose an update">
        <div class="controls"><Search label="Search" /></div>
        <Offers title="Events" of="event" names={events.map((event) => event.name).reverse()} />
        <Offers title="Keys" of="key" names={[...entries].sort((a, b) => Date.parse(b.written) - Date.parse(a.written)).map((entry) => entry.key)} />
        <Offers title="States of members" of="state" names={(members.value ?? []).filter((member) => member.status === "alive").map((member) => member.name)} />
      </Card>
      {TOPICS.has(of) && name
        ? <Followed key={`${of} ${name}`} of={of} name={name} />
        : <Card title="How updates spread" command={["spread", "--help"]}><Empty>Choose an event, a key or a member's state to see who has it, and how long it took.</Empty></Card>}
    </div>
  );
}
