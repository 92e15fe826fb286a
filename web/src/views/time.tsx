// The last hour on one line. All charts share one cursor; the sentence, the map and the news follow it.
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { adjust, chosen, chosenTime, href } from "../address";
import type { NoticeGroup } from "../agent/answers";
import { now } from "../agent/clock";
import { completeSince, knownSince, members, notices, samples } from "../agent/live";
import { placeFields, sortedBy, usualGrouping } from "../fields";
import { Card, Choice } from "../parts/basics";
import { MemberMap, paintStanding } from "../parts/map";
import { News, toneOf } from "../parts/news";
import { Steps } from "../parts/steps";
import { countsOver, membersAt, unreachableOver, without, type Point } from "../past";
import { run } from "../playback";
import { byteRate, count, counted, moment, timeOfDay } from "../words";

const WIDTH = 1000;
const HEIGHT = 40;
const MINUTES = ["1", "5", "15", "60"];
const GROUPS: [NoticeGroup, string][] = [["joins", "Joins, leaves"], ["verdicts", "Verdicts"], ["events", "Events"], ["changes", "Changes"]];

interface Series { label: string; tone: string; points: Point[]; text: (value: number) => string }

function allSeries(): Series[] {
  const having = (...statuses: ("alive" | "suspect" | "failed")[]) =>
    countsOver(statuses, members.value ?? [], notices.value, samples.value, completeSince.value);
  const rates = (field: "bytes_in" | "bytes_out") =>
    samples.value.map((sample) => ({ at: Date.parse(sample.at) - sample.span_ms, value: (1000 * sample[field]) / Math.max(1, sample.span_ms) }));
  const unreachable = unreachableOver(members.value ?? [], notices.value, completeSince.value);
  return [
    { label: "Alive", tone: "alive", points: without(having("alive"), unreachable), text: count },
    ...(unreachable.length > 0 ? [{ label: "Unreachable", tone: "unreachable", points: unreachable, text: count }] : []),
    { label: "Suspect, failed", tone: "failed", points: having("suspect", "failed"), text: count },
    { label: "Received", tone: "news", points: rates("bytes_in"), text: byteRate },
    { label: "Sent", tone: "news", points: rates("bytes_out"), text: byteRate },
  ];
}

function Lane({ label, value, thin, children }: { label: string; value: string; thin?: boolean; children: ComponentChildren }) {
  return (
    <div class={thin ? "lane thin" : "lane"}>
      <span>{label} <b>{value}</b></span>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden>{children}</svg>
    </div>
  );
}

// The shortest span that contains the chosen time and all that is remembered.
function usualMinutes(time: number | null): string {
  const oldest = Math.min(time ?? Infinity, Date.parse(samples.value[0]?.at ?? "") || Infinity);
  return MINUTES.find((minutes) => now.value - oldest <= Number(minutes) * 60_000) ?? "60";
}

function Charts() {
  const [pointed, setPointed] = useState<number | null>(null);
  const time = chosenTime();
  const minutes = MINUTES.includes(chosen("minutes")) ? chosen("minutes") : usualMinutes(time);
  const span = Number(minutes) * 60_000;
  const end = now.value;
  const begin = Math.max(0, end - span); // a simulated run begins at 0
  const cursor = pointed === null ? (time ?? end) : begin + pointed * span;
  const x = (at: number) => Math.round((10 * WIDTH * (at - begin)) / span) / 10;
  const shown = samples.value.filter((sample) => Date.parse(sample.at) >= begin);
  const current = shown.find((sample) => Date.parse(sample.at) >= cursor && Date.parse(sample.at) - sample.span_ms <= cursor);
  const line = <path class="cursor" d={`M${x(cursor)} 0V${HEIGHT}`} />;

  const choose = (at: number) => adjust({ at: at >= end - span / 300 ? "" : new Date(at).toISOString() });
  const point = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).querySelector("svg")?.getBoundingClientRect();
    const share = box && event.clientX >= box.left ? Math.min(1, (event.clientX - box.left) / box.width) : null;
    setPointed(share);
    if (share !== null && event.buttons === 1) choose(begin + share * span);
  };

  const series = useMemo(allSeries, [members.value, notices.value, samples.value, completeSince.value]).map(({ label, tone, points, text }) => {
    const inView = points.filter((_, i) => (points[i + 1]?.at ?? Infinity) > begin);
    const top = inView.reduce((most, point) => Math.max(most, point.value), 1);
    const atCursor = inView.filter((point) => point.at <= cursor).at(-1);
    return (
      <Lane label={label} value={atCursor ? text(atCursor.value) : ""}>
        <Steps points={inView.map((point) => [Math.max(0, x(point.at)), HEIGHT - 1 - ((HEIGHT - 4) * point.value) / top])} end={x(end)} floor={HEIGHT} tone={tone} />
        {line}
      </Lane>
    );
  });
  const marks = GROUPS.map(([group, label]) => {
    const places = new Map<string, Set<number>>();
    for (const notice of notices.value) {
      if (notice.group === group) places.set(toneOf(notice), (places.get(toneOf(notice)) ?? new Set<number>()).add(Math.round(x(Date.parse(notice.at)))));
    }
    // Samples still count the notices that the agent has forgotten.
    const counts = shown.filter((sample) => sample[group] > 0 && Date.parse(sample.at) - sample.span_ms < completeSince.value - 1000)
      .map((sample) => `M${x(Date.parse(sample.at) - sample.span_ms)} 0H${x(Date.parse(sample.at))}V${HEIGHT}H${x(Date.parse(sample.at) - sample.span_ms)}`);
    return (
      <Lane label={run && group === "events" ? "Faults" : label} value={current?.[group] ? count(current[group]) : ""} thin>
        <path class="busy" d={counts.join("")} />
        {[...places].map(([tone, xs]) => <path class={`ticks ${tone}`} d={[...xs].map((at) => `M${at} 6V${HEIGHT - 6}`).join("")} />)}
        {line}
      </Lane>
    );
  });
  return (
    <Card title={`${moment(cursor, end)} UTC`} command={["timeline"]}>
      <div class="controls">
        <Choice label="Show the last" name="minutes" value={minutes} options={MINUTES} labelOf={(option) => counted(Number(option), "minute")} />
        <span class="quiet">Click or drag to go back in time.</span>
      </div>
      <div class="lanes" onPointerMove={point} onPointerDown={point} onPointerLeave={() => setPointed(null)}>
        {series.slice(0, -2)}{marks}{series.slice(-2)}
      </div>
      <div class="axis">
        <input type="range" aria-label="Time" aria-valuetext={time === null ? "now" : timeOfDay(time)} max={300}
          value={Math.round((300 * ((time ?? end) - begin)) / span)} onInput={(event) => choose(begin + (span * event.currentTarget.valueAsNumber) / 300)} />
        <div aria-hidden>{[0, 1, 2, 3].map((i) => <span>{timeOfDay(begin + (span * i) / 4)}</span>)}<span>{begin > 0 ? "now" : timeOfDay(span)}</span></div>
      </div>
    </Card>
  );
}

export function TimeView() {
  const time = chosenTime();
  const [present, news] = [members.value, notices.value];
  const then = useMemo(
    () => sortedBy(time === null ? (present ?? []) : membersAt(time, present ?? [], news), "name", false).filter((member) => member.status !== "left"),
    [time, present, time !== null && news]);
  const groupBy = useMemo(() => usualGrouping(placeFields(present ?? [])), [present]);
  if (time !== null && time < knownSince.value) return <Charts />; // the sentence says why
  return (
    <>
      <Charts />
      <div class="pair">
        <Card title={time === null ? "Members now" : `Members at ${timeOfDay(time)}`}>
          <MemberMap members={then} groupBy={groupBy} paint={paintStanding} />
          {time !== null && <p><a href={href({ view: "members", at: chosen("at") })}>Show them in the table</a></p>}
        </Card>
        <Card title={time === null ? "Latest updates" : `Updates until ${timeOfDay(time)}`}>
          <News notices={news.filter((notice) => Date.parse(notice.at) <= (time ?? Infinity))} most={40} />
        </Card>
      </div>
    </>
  );
}
