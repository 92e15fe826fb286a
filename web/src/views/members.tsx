// The first view: map and table of the members, now, earlier, or as another member sees them.
import { useMemo } from "preact/hooks";
import { adjust, chosen, chosenTime, href } from "../address";
import type { Member, State, StateList, View } from "../agent/answers";
import { path } from "../agent/client";
import { agentName, changed, knownSince, members, notices } from "../agent/live";
import { useAnswer, type Answer } from "../agent/use_answer";
import { longLabelOf, matching, placeFields, sortedBy, standingOf, STANDINGS, usualGrouping, type States } from "../fields";
import { Card, Choice, Empty, Loaded, Marked, MemberLink, Search } from "../parts/basics";
import { colouring } from "../parts/colours";
import { MemberMap } from "../parts/map";
import { MemberTable } from "../parts/member_table";
import { News } from "../parts/news";
import { membersAt } from "../past";
import { compareText, count, counted, option } from "../words";

const ALL_STATES_MAX = 100;
const DIFFERENCES_NAMED = 8;

// A small cluster's states are fetched whole. In a large one, only the keys in use are, and this agent's own are offered.
function useStates(size: number, inUse: string[]): { states: States; fields: string[] } {
  const keys = inUse.filter((field) => field.startsWith("state:")).map((field) => path`key=${field.slice(6)}`);
  const small = size <= ALL_STATES_MAX;
  const all = useAnswer<StateList>(small ? "/v1/state" : keys.length > 0 ? `/v1/state?${[...new Set(keys)].join("&")}` : null,
    { on: [changed.state], pauseMs: Math.max(1000, size) }).data;
  const own = useAnswer<State>(small ? null : path`/v1/state/${agentName.value}`).data;
  return useMemo(() => {
    const known = [...(all?.states ?? []), ...(own ? [own] : [])];
    return {
      states: new Map(all?.states.map((state) => [state.member, state.keys])),
      fields: [...new Set(known.flatMap((state) => Object.keys(state.keys)))].sort(compareText).map((key) => `state:${key}`),
    };
  }, [all, own]);
}

function Differences({ view }: { view: View }) {
  const { differences, seen_by: there } = view;
  const here = agentName.value;
  return (
    <p class={differences.length > 0 ? "note warn" : "note"}>
      {differences.length === 0 ? `${there} sees the same as ${here}. ` : `${there} and ${here} differ about ${counted(differences.length, "member")}. `}
      {differences.slice(0, DIFFERENCES_NAMED).map((difference) => (
        <><MemberLink name={difference.member} /> is {difference.there ?? "unknown"} for {there}, and {difference.here ?? "unknown"} for {here}. </>
      ))}
      {view.more && "Its answer was cut short. "}
      <a href={href({ as: "" })}>Back to the view of {here}</a>
    </p>
  );
}

function StatusFilter({ all }: { all: Member[] }) {
  const current = chosen("status");
  const counts = useMemo(() => STANDINGS.map((standing) => [standing, all.filter((member) => standingOf(member) === standing).length] as const), [all]);
  return (
    <div class="chips" role="group" aria-label="Only these">
      {counts.filter(([standing, n]) => n > 0 || standing === current).map(([standing, n]) => (
        <button key={standing} aria-pressed={standing === current} onClick={() => adjust({ status: standing === current ? "" : standing })}>
          <Marked as={standing}>{count(n)} {standing}</Marked>
        </button>
      ))}
    </div>
  );
}

// A tag's key may contain a comma.
const packed = (fields: string[]) => fields.map((field) => field.replace(/[%,]/g, encodeURIComponent)).join(",") || ",";
const unpacked = (text: string) => text.split(",").filter(Boolean).map((field) => field.replace(/%2[5C]/g, decodeURIComponent));

function Columns({ offered, columns }: { offered: string[]; columns: string[] }) {
  const toggle = (field: string) => adjust({ columns: packed(columns.includes(field) ? columns.filter((column) => column !== field) : [...columns, field]) });
  return (
    <details class="menu">
      <summary>Columns</summary>
      <div>
        {[...new Set([...offered, ...columns])].map((field) => (
          <label key={field}><input type="checkbox" value={field} checked={columns.includes(field)} onChange={() => toggle(field)} />{longLabelOf(field)}</label>
        ))}
      </div>
    </details>
  );
}

function MapAndTable({ all, view }: { all: Member[]; view?: View }) {
  const [search, status] = [chosen("search"), chosen("status")];
  const places = useMemo(() => placeFields(all), [all]);
  const groupBy = chosen("group") || usualGrouping(places);
  const colourBy = chosen("colour") || "status";
  const sort = chosen("sort") || "status";
  const columns = chosen("columns") ? unpacked(chosen("columns")) : ["since", "address", ...places.filter((field) => field === "zone"), ...(places.some((field) => field !== "zone") ? ["tags"] : [])];
  const { states, fields } = useStates(all.length, [colourBy, ...columns]);

  const byName = useMemo(() => sortedBy(all, "name", false), [all]);
  const shown = useMemo(
    () => matching(byName, search).filter((member) => (status ? standingOf(member) === status : search !== "" || member.status !== "left")),
    [byName, search, status]);
  const rows = useMemo(() => sortedBy(shown, sort.replace(/^-/, ""), sort.startsWith("-"), states), [shown, sort, states]);
  const differences = useMemo(() => new Map(view?.differences.map((difference) => [difference.member, difference])), [view]);
  const { paint, legend } = useMemo(() => {
    const colours = colouring(all, colourBy, states);
    return { ...colours, paint: (member: Member) => ({ ...colours.paint(member), differs: differences.has(member.name) }) };
  }, [all, colourBy, colourBy === "status" || states, differences]);

  const stateKeys = columns.filter((field) => field.startsWith("state:")).map((field) => field.slice(6));
  const command = view
    ? ["members", ...option("--as-seen-by", view.seen_by)]
    : status === "silent" ? ["reach"]
    : ["members", ...(status ? ["--status", status] : []), ...(stateKeys.length > 0 ? option("--state", stateKeys.join(",")) : [])];
  return (
    <>
      <div class="controls">
        <Search label="Search name, address, tag" />
        <StatusFilter all={all} />
      </div>
      <div class="pair">
        <Card title="Map">
          <div class="controls">
            <Choice label="Group by" name="group" value={groupBy} options={["none", ...places, "status"]} labelOf={longLabelOf} />
            <Choice label="Colour by" name="colour" value={colourBy} options={["status", ...fields, ...places]} labelOf={longLabelOf} />
          </div>
          {legend.length > 0 && <p class="legend">{legend.map(([tone, label]) => <Marked as={tone}>{label}</Marked>)}</p>}
          <MemberMap members={shown} groupBy={groupBy} paint={paint} />
        </Card>
        <Card title={shown.length === all.length ? counted(all.length, "member") : `${count(shown.length)} of ${counted(all.length, "member")}`} command={command}>
          <div class="controls"><Columns offered={["since", "address", "tags", "incarnation", ...places, ...fields]} columns={columns} /></div>
          <MemberTable members={rows} columns={[...new Set(["name", "status", ...columns])]} sort={sort} states={states} differences={differences} />
          {rows.length === 0 && <Empty>No member matches. <a href={href({ search: "", status: "" })}>Show all</a></Empty>}
        </Card>
      </div>
    </>
  );
}

function LatestNews() {
  const time = chosenTime() ?? Infinity;
  return <Card title="Latest updates" command={["timeline"]}><News notices={notices.value.filter((notice) => Date.parse(notice.at) <= time)} most={8} /></Card>;
}

export function MembersView({ other }: { other?: Answer<View> }) {
  const time = chosenTime();
  const present = members.value;
  const past = time === null ? null : notices.value;
  const all = useMemo(() => (past && time !== null ? membersAt(time, present ?? [], past) : (present ?? [])), [time, present, past]);
  if (other) return <Loaded answer={other}>{(view) => <><Differences view={view} /><MapAndTable all={view.members} view={view} /></>}</Loaded>;
  if (time !== null && time < knownSince.value) return null; // the sentence says why
  return <><MapAndTable all={all} /><LatestNews /></>;
}
