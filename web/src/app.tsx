// The frame of the page: the sentence, the tabs, the chosen view, and the chosen member beside it.
import type { ComponentType } from "preact";
import { adjust, chosen, href } from "./address";
import type { View } from "./agent/answers";
import { path } from "./agent/client";
import { changed, connection, members } from "./agent/live";
import { useAnswer } from "./agent/use_answer";
import { showHelp } from "./keys";
import { Banners, TokenForm } from "./parts/banners";
import { Player } from "./parts/player";
import { SeenBy, Sentence } from "./parts/sentence";
import { run } from "./playback";
import { AgentView } from "./views/agent";
import { ConfigurationView } from "./views/configuration";
import { IdentitiesView } from "./views/identities";
import { MemberPanel } from "./views/member";
import { MembersView } from "./views/members";
import { ReachView } from "./views/reach";
import { RolesView } from "./views/roles";
import { RolloutsView } from "./views/rollouts";
import { ServicesView } from "./views/services";
import { SpreadView } from "./views/spread";
import { TimeView } from "./views/time";

// The first name is in people's links, so it stays when a label changes.
const TABS: [string, string, ComponentType | null][] = [
  ["members", "Members", null],
  ["services", "Services", ServicesView],
  ["configuration", "Key-value store", ConfigurationView],
  ["rollouts", "Rollouts", RolloutsView],
  ["identities", "Identities", IdentitiesView],
  ["roles", "Leaders & topology", RolesView],
  ["reach", "Connectivity", ReachView],
  ["spread", "Propagation", SpreadView],
  ["time", "Timeline", TimeView],
  ["agent", "This agent", AgentView],
];

// The other views ask the agent, and a playback has none.
const OFFERED = TABS.filter(([view]) => !run || view === "members" || view === "time");

const KEYS = [
  ["/", "search"],
  ["j k", "next and previous row"],
  ["Enter", "open the row"],
  ["Esc", "leave a field, close the member"],
  ["?", "this help"],
];

function Help() {
  return (
    <dialog aria-labelledby="help">
      <h2 id="help">Keys</h2>
      <dl>{KEYS.map(([key, meaning]) => <><dt><kbd>{key}</kbd></dt><dd>{meaning}</dd></>)}</dl>
      <p class="quiet">Times are UTC, by the agent's clock. The address holds all that you have chosen: send it to a colleague. This page only reads.</p>
      <button onClick={(event) => event.currentTarget.closest("dialog")?.close()}>Close</button>
    </dialog>
  );
}

function switchTheme(): void {
  const usual = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const next = (chosen("theme") || usual) === "dark" ? "light" : "dark";
  adjust({ theme: next === usual ? "" : next });
}

function Tabs({ current }: { current: string }) {
  return (
    <nav aria-label="Views">
      {OFFERED.map(([view, label]) => <a href={href({ view })} aria-current={view === current ? "page" : undefined}>{label}</a>)}
    </nav>
  );
}

export function App() {
  const { state } = connection.value;
  const [view, , Chosen] = OFFERED.find(([name]) => name === chosen("view")) ?? ["members", "", null];
  const other = view === "members" && !run ? chosen("as") : "";
  const otherView = useAnswer<View>(other ? path`/v1/views/${other}` : null, {
    on: [changed.members],
    everyMs: (data) => Math.max(2000, 2 * data.members.length),
    pauseMs: 1000,
  });
  const member = chosen("member");
  return (
    <div class={`page ${state}`}>
      <header>
        <a class="brand" href={href({ view: "members" })}>hearsay</a>
        {members.value && <SeenBy other={other} />}
        <span class="connection">{state === "lost" ? "not live" : state}</span>
        <button aria-label="Switch between dark and light" onClick={switchTheme}><i class="half" /></button>
        <button aria-label="Help" onClick={showHelp}>?</button>
      </header>
      <Banners />
      <Player />
      {state === "refused" ? <TokenForm /> : members.value && (
        <>
          <Sentence other={other ? otherView : undefined} />
          <Tabs current={view} />
          <div class="beside">
            <main>{Chosen ? <Chosen /> : <MembersView other={other ? otherView : undefined} />}</main>
            {member && <MemberPanel key={member} name={member} />}
          </div>
        </>
      )}
      <Help />
    </div>
  );
}
