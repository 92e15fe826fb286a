// Who reaches whom, from every member's own view. A large cluster is shown group by group; a cell opens its members.
import { useMemo } from "preact/hooks";
import { chosen, href } from "../address";
import type { Reach, Surveyed } from "../agent/answers";
import { changed, members, membersByName } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { fieldOf, grouped, longLabelOf, placeFields, usualGrouping } from "../fields";
import { Age, Card, Choice, Empty, Loaded, Marked, MemberLink, MemberLinks, Table } from "../parts/basics";
import { compareText, count, counted, millis, roundTrip } from "../words";

const SIDE_MAX = 32;
const SAMPLED = 12;

interface Cell { tone: string; text: string; words: string; link?: string }
interface Side { name: string; group: string }

function estimateUs(a: Surveyed, b: Surveyed): number | null {
  const [p, q] = [a.coordinate, b.coordinate];
  if (!p || !q || a === b) return null;
  const distance = Math.hypot(...p.position.map((x, i) => x - (q.position[i] ?? 0))) + p.height + q.height;
  const adjusted = distance + p.adjustment + q.adjustment;
  return adjusted > 0 ? adjusted : distance;
}

function fine(us: number | null): Cell {
  if (us === null) return { tone: "near", text: "·", words: "no known problem" };
  return { tone: us < 10_000 ? "near" : "far", text: millis(us), words: `about ${roundTrip(us)}` };
}

function memberCell(from: Surveyed, to: Surveyed, reach: Reach): Cell {
  if (from === to) return { tone: "self", text: "", words: "itself" };
  const line = reach.lines.find((link) => link.from === from.name && link.to === to.name);
  if (line) return { tone: "broken", text: "✕", words: line.line };
  if (from.answer !== "answered") return { tone: "unknown", text: "", words: `not known: ${from.name} did not say` };
  if (from.failed?.includes(to.name)) return { tone: "failed", text: "F", words: `${from.name} believes that it has failed` };
  if (from.suspects?.includes(to.name)) return { tone: "suspect", text: "?", words: `${from.name} suspects it` };
  return to.answer === "down" ? { tone: "unknown", text: "", words: "it is down" } : fine(estimateUs(from, to));
}

function groupCell(from: Surveyed[], to: Surveyed[], broken: number): Cell {
  if (broken > 0) return { tone: "broken", text: `✕ ${broken}`, words: counted(broken, "broken link") };
  const [rows, columns] = [from, to].map((side) => side.filter((surveyed) => surveyed.answer === "answered").slice(0, SAMPLED));
  if (!rows?.length || !columns?.length) return { tone: "unknown", text: "", words: "not known: nobody answered" };
  const trips = rows.flatMap((a) => columns.map((b) => estimateUs(a, b))).filter((us) => us !== null).sort((a, b) => a - b);
  return fine(trips[trips.length >> 1] ?? null);
}

function Matrix<T extends Side>({ rows, columns, cell, ofMembers }: { rows: T[]; columns: T[]; cell: (row: T, column: T) => Cell; ofMembers?: boolean }) {
  const begins = (side: T[], i: number) => (ofMembers && i > 0 && side[i - 1]?.group !== side[i]?.group ? "begins" : "");
  const groups = ofMembers && rows.some((row) => row.group);
  return (
    <div class="scrolls">
      <table class={`matrix ${columns.length > 12 ? "dense" : ""}`}>
        <thead>
          <tr>
            <td class="quiet" colSpan={groups ? 2 : 1}>from ↓ to →</td>
            {columns.map((column, i) => <th scope="col" class={begins(columns, i)} title={column.name}><span class="name">{column.name}</span></th>)}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, r) => (
            <tr class={begins(rows, r)}>
              {groups && <td class="quiet">{rows[r - 1]?.group !== row.group && row.group}</td>}
              <th scope="row">{ofMembers ? <MemberLink name={row.name} row /> : row.name}</th>
              {columns.map((column, c) => {
                const { tone, text, words, link } = cell(row, column);
                const label = `${row.name} to ${column.name}: ${words}`;
                return <td class={`cell ${tone} ${begins(columns, c)}`} title={label} aria-label={label}>{link ? <a href={link} aria-label={label}>{text}</a> : text}</td>;
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Matrices({ reach, groupBy }: { reach: Reach; groupBy: string }) {
  const known = membersByName.value;
  const all = useMemo(() => reach.members.map((surveyed) => {
    const member = known.get(surveyed.name);
    return { ...surveyed, group: groupBy === "none" ? "" : (member && fieldOf(member, groupBy)) || "(none)" };
  }).sort((a, b) => compareText(a.group, b.group) || compareText(a.name, b.name)), [reach, known, groupBy]);
  const groups = grouped(all, (surveyed) => surveyed.group).map(([name, some]) => ({ name, group: name, some }));
  const [from, to] = [chosen("from"), chosen("to")];

  if (all.length > SIDE_MAX && groups.length > 1 && groups.length <= SIDE_MAX && !from) {
    const groupOf = new Map(all.map((surveyed) => [surveyed.name, surveyed.group]));
    return (
      <>
        <Matrix rows={groups} columns={groups} cell={(row, column) => ({
          ...groupCell(row.some, column.some, reach.lines.filter((line) => groupOf.get(line.from) === row.name && groupOf.get(line.to) === column.name).length),
          link: href({ from: row.name, to: column.name }),
        })} />
        <Empty>A cell opens the members of its two groups.</Empty>
      </>
    );
  }
  const ends = new Set(reach.lines.flatMap((line) => [line.from, line.to]));
  const rank = (surveyed: Surveyed) => (ends.has(surveyed.name) ? 0 : surveyed.answer === "answered" ? 2 : 1);
  const side = (group: string) => {
    const some = all.filter((surveyed) => !group || surveyed.group === group);
    const cut = some.length > SIDE_MAX;
    return { shown: cut ? some.sort((a, b) => rank(a) - rank(b)).slice(0, SIDE_MAX) : some, cut };
  };
  const [rows, columns] = [side(from), side(to)];
  return (
    <>
      {from && <p>From {from} to {to}. <a href={href({ from: "", to: "" })}>All groups</a></p>}
      <Matrix rows={rows.shown} columns={columns.shown} cell={(row, column) => memberCell(row, column, reach)} ofMembers />
      {(rows.cut || columns.cut) && <Empty>Each side shows {SIDE_MAX} members: those with problems, and then the first by name.</Empty>}
    </>
  );
}

function Lines({ reach }: { reach: Reach }) {
  const named = (answer: string) => reach.members.filter((surveyed) => surveyed.answer === answer).map((surveyed) => surveyed.name);
  const [silent, unable] = [named("silent"), named("unable")];
  return (
    <>
      {reach.lines.length === 0
        ? <p><Marked as="good">{count(reach.answered)} answered, and none knows of a broken link.</Marked></p>
        : <Table heads={["from", "to", "problem", "since"]} items={reach.lines} cells={(line) => [
          <MemberLink name={line.from} row />, <MemberLink name={line.to} />,
          <span title={line.line}><Marked as="failed">{line.one_way ? "loses packets; the way back works" : "loses packets both ways"}</Marked></span>,
          line.since && <Age at={line.since} />,
        ]} />}
      {reach.more_lines && <p class="note warn">There are more broken links than these.</p>}
      {silent.length > 0 && <p class="note warn">No answer from <MemberLinks names={silent} />.</p>}
      {unable.length > 0 && <p class="note">Serf and older releases cannot say: <MemberLinks names={unable} />.</p>}
    </>
  );
}

// An agent that starts anew is not told of members that are down.
function FailedElsewhere({ reach }: { reach: Reach }) {
  const reports = reach.members.flatMap((witness) =>
    (witness.failed ?? []).filter((name) => !membersByName.value.has(name)).map((name) => ({ name, witness: witness.name })));
  if (reports.length === 0) return null;
  return (
    <Card title="Failed members that only others know">
      <Table heads={["member", "who says so", "more"]} items={grouped(reports, (report) => report.name)} cells={([name, some]) => [
        <Marked as="failed"><span class="name">{name}</span></Marked>,
        <MemberLinks names={some.map((report) => report.witness)} most={5} />,
        <a href={href({ view: "members", as: some[0]?.witness ?? "", status: "failed" })} data-row>as seen by {some[0]?.witness}</a>,
      ]} />
      <Empty>This agent does not know them: a member that joins or restarts is not told who has failed.</Empty>
    </Card>
  );
}

export function ReachView() {
  const answer = useAnswer<Reach>("/v1/reach", { on: [changed.members], everyMs: (reach) => reach.interval_ms, pauseMs: 2000 });
  const places = useMemo(() => placeFields(members.value ?? []), [members.value]);
  const groupBy = chosen("group") || usualGrouping(places);
  return (
    <Loaded answer={answer}>{(reach) => (
      <>
        <FailedElsewhere reach={reach} />
        <Card title="Broken links" command={["reach"]}><Lines reach={reach} /></Card>
        <Card title="Who reaches whom">
          {!chosen("from") && <div class="controls"><Choice label="Group by" name="group" value={groupBy} options={["none", ...places]} labelOf={longLabelOf} /></div>}
          <Matrices reach={reach} groupBy={groupBy} />
          <p class="legend">
            <span>Each row is that member's own view. Numbers are estimated round trips in ms.</span>
            <span><b class="cell broken">✕</b> packets are lost</span>
            <span><b class="cell suspect">?</b> suspects</span>
            <span><b class="cell failed">F</b> believes failed</span>
            <span><b class="cell unknown" /> not known</span>
          </p>
        </Card>
      </>
    )}</Loaded>
  );
}
