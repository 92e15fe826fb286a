// The agent that serves the page: its health, its keys, and the settings in force with their meaning.
import { adjust, chosen } from "../address";
import type { Info, Setting, SettingList, TokenList } from "../agent/answers";
import { agentName } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { Age, Card, Empty, Facts, Loaded, Marked, Search, Table } from "../parts/basics";
import { count } from "../words";

function Health({ info: { agent, node, counters } }: { info: Info }) {
  const dropped = Object.entries(counters).filter(([name, n]) => name.startsWith("dropped_") && n > 0);
  return (
    <Card title={agentName.value} command={["info"]}>
      {[node.cut_off?.line, node.address?.line, node.kv?.fault].map((line) => line && <p class="note bad">{line}</p>)}
      <Facts facts={[
        ["version", agent.version],
        ["running for", <Age at={agent.started} />],
        ["address", agent.advertise_addr],
        ["protocol", `${node.family}, profile ${agent.profile}`],
        ["own health", node.local_health === 0 ? <Marked as="good" /> : <Marked as="suspect">slow ({node.local_health})</Marked>],
        ["rumors queued", count(node.rumors_queued)],
        ["dropped", dropped.map(([name, n]) => `${count(n)} ${name.slice(8).replaceAll("_", " ")}`).join(", ") || "nothing"],
      ]} />
    </Card>
  );
}

function Keys({ info: { agent, node } }: { info: Info }) {
  const held = node.keys?.held ?? [];
  return (
    <Card title="Keys of the cluster" command={["info"]}>
      {node.keys?.trouble && <p class="note warn">{node.keys.trouble}</p>}
      {agent.encrypted
        ? <><Facts facts={held.map((key, i) => [i === 0 ? "encrypts with" : "also accepts", <code>{key}</code>])} /><Empty>These are fingerprints. The page never asks for the keys.</Empty></>
        : <p><Marked as="suspect">Gossip is not encrypted.</Marked> <code>hearsay keygen</code> makes a key.</p>}
    </Card>
  );
}

function Tokens() {
  const answer = useAnswer<TokenList>("/v1/tokens", { everyMs: 5000 });
  return (
    <Card title="Roles and tokens" command={["token", "list"]}>
      <Loaded answer={answer}>{({ roles, tokens, warnings }) => (
        <>
          {warnings.map((line) => <p class="note warn">{line}</p>)}
          {roles.length === 0
            ? <Empty>There are no roles. An <code>[[access_role]]</code> gives a program only the permissions that it needs.</Empty>
            : <Facts facts={roles.map((role) => [role.name, (
              <>
                {(["write", "read", "users", "groups"] as const).map((key) => role[key].length > 0 && <div><span class="quiet">{key}</span> {role[key].join(", ")}</div>)}
              </>
            )])} />}
          {tokens.length > 0 && <Table heads={["token", "role", "age", "description"]} items={tokens} cells={(token) => [<code>{token.id}</code>, token.role, <Age at={token.created} />, token.description]} />}
        </>
      )}</Loaded>
    </Card>
  );
}

function Settings() {
  const answer = useAnswer<SettingList>("/v1/settings?meanings=true", { everyMs: 30_000 });
  const search = chosen("search").toLowerCase();
  const all = chosen("all") !== "";
  const isShown = (setting: Setting) => (search ? `${setting.key} ${setting.meaning ?? ""}`.toLowerCase().includes(search) : all || setting.source !== "default");
  return (
    <Card title="Settings in force" command={["info", "--settings"]}>
      <div class="controls">
        <Search label="Search all settings" />
        <label><input type="checkbox" checked={all} onChange={() => adjust({ all: all ? "" : "yes" })} />with defaults</label>
      </div>
      <Loaded answer={answer}>{({ settings }) => (
        <ul class="settings">
          {settings.filter(isShown).map((setting) => (
            <li key={setting.key} tabIndex={-1} data-row>
              <div><code><b>{setting.key}</b>{setting.value && ` = ${setting.value}`}</code> <span class="quiet source">{setting.where || setting.source}</span></div>
              <div class="quiet">{setting.meaning?.split("`").map((text, i) => (i % 2 ? <code>{text}</code> : text))}</div>
            </li>
          ))}
        </ul>
      )}</Loaded>
    </Card>
  );
}

export function AgentView() {
  const answer = useAnswer<Info>("/v1/info", { everyMs: 3000 });
  return (
    <div class="pair">
      <div><Loaded answer={answer}>{(info) => <><Health info={info} /><Keys info={info} /></>}</Loaded><Tokens /></div>
      <Settings />
    </div>
  );
}
