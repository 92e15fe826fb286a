// One member: why the agent believes what it does, round trips, what the member publishes, and its checks.
import { useComputed } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";
import { href } from "../address";
import type { Change, History, LocalCheck, LocalInstances, Probe, RoundTrips, State, Why } from "../agent/answers";
import { path } from "../agent/client";
import { agentName, changed, membersByName, notices } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { fieldOf, sinceOf, standingOf } from "../fields";
import { Age, Card, Empty, Facts, Loaded, Marked } from "../parts/basics";
import { News, toneOf } from "../parts/news";
import { run } from "../playback";
import { evidenceWords, happened, operand, option, roundTrip, timeOfDay } from "../words";

const CHANGES_MAX = 30;
const PROBE_WORDS = { direct: "answered", relayed: "answered through another member", stream: "answered over TCP only", none: "no answer" };

function Changes({ changes }: { changes: Change[] }) {
  return (
    <ol class="news">
      {changes.filter(happened).slice(-CHANGES_MAX).reverse().map((change) => {
        const words = change.evidence && evidenceWords(change.evidence);
        return (
          <li>
            <time class="when" title={change.at}>{timeOfDay(change.at)}</time>
            <i class={`mark ${toneOf(change)}`} />
            <span>{happened(change)}{words && <span class="quiet">: {words}</span>}</span>
          </li>
        );
      })}
    </ol>
  );
}

function Probes({ probes }: { probes: Probe[] }) {
  const longest = Math.max(1, ...probes.filter((probe) => probe.answer !== "none").map((probe) => probe.took_us));
  return (
    <ol class="probes" aria-label="The last probes">
      {probes.slice(-8).reverse().map((probe) => (
        <li>
          {probe.at && <time class="when" title={probe.at}>{timeOfDay(probe.at)}</time>}
          {probe.answer === "direct"
            ? <><i class="length" style={{ width: `${(50 * probe.took_us) / longest}%` }} />{roundTrip(probe.took_us)}</>
            : <Marked as={probe.answer === "none" ? "failed" : "suspect"}>{PROBE_WORDS[probe.answer]}</Marked>}
        </li>
      ))}
    </ol>
  );
}

function Checks({ checks }: { checks: LocalCheck[] }) {
  return <>{checks.filter((check) => check.health !== "passing").map((check) => (
    <div class="check"><Marked as={check.health}>{check.name}: {check.health}</Marked>{check.output && <pre>{check.output}</pre>}</div>
  ))}</>;
}

function Services({ name }: { name: string }) {
  const answer = useAnswer<LocalInstances>(
    name === agentName.value ? "/v1/instances" : path`/v1/instances?member=${name}`, { on: [changed.service], everyMs: 15_000, pauseMs: 2000 });
  return (
    <Card title="Services" command={["service", "list", ...option("--member", name)]}>
      <Loaded answer={answer}>{({ instances, checks }) => (
        <>
          <Checks checks={checks} />
          {instances.length === 0 && <Empty>It offers none.</Empty>}
          {instances.map((instance) => (
            <div key={instance.id} class="instance">
              <a class="name" href={href({ view: "services", service: instance.service })}>{instance.service}</a>
              {instance.port > 0 && <span class="quiet"> port {instance.port}</span>} <Marked as={instance.health} />
              {instance.maintenance !== null && <p>In maintenance: {instance.maintenance}</p>}
              <Checks checks={instance.checks} />
            </div>
          ))}
        </>
      )}</Loaded>
    </Card>
  );
}

function Published({ name }: { name: string }) {
  const keys = Object.entries(useAnswer<State>(path`/v1/state/${name}`, { on: [changed.state], pauseMs: 1000 }).data?.keys ?? {});
  if (keys.length === 0) return null;
  return (
    <Card title="What it publishes" command={["state", "get", ...operand(name)]}>
      <Facts facts={keys.map(([key, { value, base64 }]) => [key, base64 === undefined ? value : `base64 ${base64}`])} />
      <p><a href={href({ view: "spread", of: "state", name })}>Who has this?</a></p>
    </Card>
  );
}

function Answers({ name }: { name: string }) {
  const member = membersByName.value.get(name);
  const isUp = member?.status === "alive";
  const isOther = isUp && !member.self;
  const lastNews = useComputed(() => notices.value.filter((notice) => notice.member === name).at(-1)?.id);
  const why = useAnswer<Why>(path`/v1/why/${name}`, { on: [lastNews], everyMs: 10_000 });
  const history = useAnswer<History>(path`/v1/history?member=${name}`, { on: [lastNews] }).data?.history;
  const rtt = useAnswer<RoundTrips>(isOther ? path`/v1/rtt?to=${name}` : null, { everyMs: 10_000 }).data;
  const probes = why.data?.probes ?? [];
  return (
    <>
      {isOther && <p><a href={href({ view: "members", as: name })}>See the cluster as it does</a></p>}
      <Card title={`What ${agentName.value} knows`} command={["why", ...operand(name)]}>
        <Loaded answer={why}>{({ cause, link, testimony }) => (
          <>
            <p class={`note ${member ? standingOf(member) : ""}`}>{cause}</p>
            {link && <p class="note warn">{link.line}</p>}
            {testimony && <p class="quiet">From its accuser {testimony.witness}: {testimony.evidence ? evidenceWords(testimony.evidence) : testimony.missing}</p>}
          </>
        )}</Loaded>
        {history && <Changes changes={history} />}
      </Card>
      {isUp && <Services name={name} />}
      {(rtt ?? probes.length > 0) && (
        <Card title="Round trips" command={["rtt", ...operand(name)]}>
          {rtt?.rtt_us !== undefined && <p>About {roundTrip(rtt.rtt_us)}, by its network coordinate.</p>}
          <Probes probes={probes} />
        </Card>
      )}
      <Published name={name} />
    </>
  );
}

export function MemberPanel({ name }: { name: string }) {
  const member = membersByName.value.get(name);
  const since = member && sinceOf(member);
  const panel = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const before = document.activeElement;
    panel.current?.focus({ preventScroll: true });
    return () => {
      const isLost = document.activeElement === document.body || document.activeElement?.closest("aside");
      if (isLost && before instanceof HTMLElement) before.focus({ preventScroll: true });
    };
  }, []);
  return (
    <aside ref={panel} tabIndex={-1} aria-label={`Member ${name}`}>
      <div class="card-head">
        <h2 class="name">{name}</h2>
        <a class="button" href={href({ member: "" })}>Close</a>
      </div>
      {member && (
        <Facts facts={[
          ["status", <><Marked as={standingOf(member)} />{since && <> for <Age at={since} /></>}</>],
          ["address", member.addr],
          ["zone", member.zone || undefined],
          ["tags", fieldOf(member, "tags") || undefined],
        ]} />
      )}
      {run ? <News notices={notices.value.filter((notice) => notice.member === name)} most={CHANGES_MAX} /> : <Answers name={name} />}
    </aside>
  );
}
