// The shared configuration: whether all have the same, the tree of keys, and one key's values.
import { useState } from "preact/hooks";
import { chosen, href } from "../address";
import type { KvEntries, KvEntry, KvHistory, KvPastValue, KvSiblings, Reach } from "../agent/answers";
import { path } from "../agent/client";
import { changed } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { grouped } from "../fields";
import { Age, Card, Command, Empty, Loaded, Marked, MemberLink, MemberLinks, Search, Table } from "../parts/basics";
import { count, counted, operand, timeOfDay } from "../words";

const KEYS_MAX = 2000;
const OPEN_MAX = 30;
const CHARACTERS_MAX = 20_000;

function Stores() {
  const answer = useAnswer<Reach>("/v1/reach", { everyMs: (reach) => reach.interval_ms });
  return (
    <Loaded answer={answer}>{({ stores, answered, members }) => (
      <p class={stores.equal ? "note" : "note warn"}>
        {stores.equal
          ? <Marked as="good">All equal{stores.equal_since && ` since ${timeOfDay(stores.equal_since)} UTC or earlier`}.</Marked>
          : <>Not all equal: <MemberLinks names={stores.differing} /> {stores.differing.length === 1 ? "differs" : "differ"} from most.</>}
        {" "}{count(answered)} of {counted(members.length, "member")} compared. <Command words={["kv", "status"]} />
      </p>
    )}</Loaded>
  );
}

function KeyLink({ entry, text }: { entry: KvEntry; text: string }) {
  return (
    <a class="name" href={href({ key: entry.key })} aria-current={entry.key === chosen("key")} data-row>
      {text}{entry.siblings ? <> <Marked as="suspect">{entry.siblings + 1} values</Marked></> : null}
    </a>
  );
}

function Folder({ prefix, name, entries, opened }: { prefix: string; name: string; entries: KvEntry[]; opened: boolean }) {
  const [toggled, setToggled] = useState<boolean | null>(null);
  const open = toggled ?? (opened || chosen("key").startsWith(prefix));
  return (
    <li>
      <button class="folder" aria-expanded={open} onClick={() => setToggled(!open)} data-row>{name} <span class="quiet">{count(entries.length)}</span></button>
      {open && <Tree prefix={prefix} entries={entries} opened={opened} />}
    </li>
  );
}

function Tree({ prefix, entries, opened }: { prefix: string; entries: KvEntry[]; opened: boolean }) {
  const folderOf = (entry: KvEntry) => entry.key.slice(prefix.length, entry.key.indexOf("/", prefix.length) + 1);
  return (
    <ul class="picks">
      {grouped(entries, folderOf).map(([name, some]) => name
        ? <Folder key={name} prefix={prefix + name} name={name} entries={some} opened={opened} />
        : some.map((entry) => <li key={entry.key}><KeyLink entry={entry} text={entry.key.slice(prefix.length) || entry.key} /></li>))}
    </ul>
  );
}

// The agent also sends text in base64, if that is shorter.
function textOf({ value, base64 = "" }: KvPastValue): string {
  if (value !== undefined) return value;
  const bytes = Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0));
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return `(${counted(bytes.length, "byte")}, not text)`;
  }
}

function Version({ value }: { value: KvPastValue }) {
  const text = value.deleted || value.ended ? null : textOf(value);
  return (
    <div class="version">
      <p>
        {value.ended ? "Expired; written" : value.deleted ? "Deleted" : "Written"} by <MemberLink name={value.writer} />, <Age at={value.written} /> ago{" "}
        <code class="quiet">{value.version}</code>
      </p>
      {text !== null && <pre>{text.slice(0, CHARACTERS_MAX)}</pre>}
      {text !== null && text.length > CHARACTERS_MAX && <Empty>The value is longer; <code>hearsay kv get</code> prints all of it.</Empty>}
    </div>
  );
}

function Key({ name }: { name: string }) {
  const history = useAnswer<KvHistory>(path`/v1/kv-history/${name}`, { on: [changed.kv], pauseMs: 1000 });
  const siblings = useAnswer<KvSiblings>(path`/v1/kv-siblings/${name}`, { on: [changed.kv], pauseMs: 1000 }).data?.values ?? [];
  return (
    <Card title={name} command={["kv", "history", ...operand(name)]}>
      <p><a href={href({ view: "spread", of: "key", name })}>Who has the latest version?</a></p>
      {siblings.length > 1 && (
        <>
          <p class="note warn">{siblings.length} values were written apart. The next write replaces them. <Command words={["kv", "siblings", ...operand(name)]} /></p>
          <div class="side-by-side">{siblings.map((value) => <Version key={value.version} value={value} />)}</div>
          <h3>All versions</h3>
        </>
      )}
      <Loaded answer={history}>{({ values }) => values.map((value) => <Version key={value.version} value={value} />)}</Loaded>
    </Card>
  );
}

export function ConfigurationView() {
  const [prefix, key] = [chosen("search"), chosen("key")];
  const answer = useAnswer<KvEntries>(
    path`/v1/kv?values=false&hide_rollouts=true&most=${String(KEYS_MAX)}&prefix=${prefix}`, { on: [changed.kv], pauseMs: 1000 });
  const latest = [...(answer.data?.entries ?? [])].sort((a, b) => Date.parse(b.written) - Date.parse(a.written));
  return (
    <>
      <Stores />
      <div class="pair picker">
        <Card title="Keys" command={["kv", "list", ...(prefix ? operand(prefix) : [])]}>
          <div class="controls"><Search label="Keys that begin with" /></div>
          <Loaded answer={answer}>{({ entries, more }) => (
            <>
              {entries.length === 0 && <Empty>There are none. <code>hearsay kv put KEY VALUE</code> writes one.</Empty>}
              {more && <p class="note">These are the first {count(KEYS_MAX)} keys. Type a prefix to see others.</p>}
              <Tree prefix="" entries={entries} opened={entries.length <= OPEN_MAX} />
            </>
          )}</Loaded>
        </Card>
        {key ? <Key name={key} /> : latest.length > 0 && (
          <Card title="Who wrote what" command={["kv", "history"]}>
            <Table heads={["key", "written by", "age"]} items={latest}
              cells={(entry) => [<KeyLink entry={entry} text={entry.key} />, <MemberLink name={entry.writer} />, <Age at={entry.written} />]} />
          </Card>
        )}
      </div>
    </>
  );
}
