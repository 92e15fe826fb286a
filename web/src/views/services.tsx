// Services with their health, and the instances of one. An instance's member shows the output of its checks.
import { chosen, href } from "../address";
import type { Instance, InstanceList, ServiceList } from "../agent/answers";
import { path } from "../agent/client";
import { changed } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { Bar, Card, Empty, Loaded, Marked, MemberLink, Search, Table } from "../parts/basics";
import { operand } from "../words";

const WORST_FIRST = ["critical", "warning", "passing"];

function problemOf(instance: Instance): string {
  const checks = instance.checks.filter((check) => check.health !== "passing").map((check) => check.name);
  return [...(instance.member_health === "passing" ? [] : ["its member"]), ...checks].join(", ");
}

function Instances({ service }: { service: string }) {
  const answer = useAnswer<InstanceList>(path`/v1/services/${service}`, { on: [changed.service, changed.members] });
  return (
    <Card title={service} command={["services", ...operand(service)]}>
      <Loaded answer={answer}>{({ instances }) => instances.length === 0 ? <Empty>It has no instances.</Empty> : (
        <Table heads={["member", "health", "what fails", "address"]}
          items={[...instances].sort((a, b) => WORST_FIRST.indexOf(a.health) - WORST_FIRST.indexOf(b.health))}
          cells={(instance) => [
            <MemberLink name={instance.member} row />,
            <Marked as={instance.health} />,
            problemOf(instance) && <a href={href({ member: instance.member })}>{problemOf(instance)}</a>,
            instance.port ? `${instance.address.includes(":") ? `[${instance.address}]` : instance.address}:${instance.port}` : instance.address,
          ]} />
      )}</Loaded>
    </Card>
  );
}

export function ServicesView() {
  const answer = useAnswer<ServiceList>("/v1/services", { on: [changed.service, changed.members] });
  const search = chosen("search").toLowerCase();
  const found = (answer.data?.services ?? [])
    .filter((entry) => [entry.service, ...entry.tags].some((text) => text.toLowerCase().includes(search)))
    .sort((a, b) => Number(b.critical > 0) - Number(a.critical > 0));
  const service = chosen("service") || found[0]?.service;
  return (
    <div class="pair">
      <Card title="Services" command={["services"]}>
        <div class="controls"><Search label="Search name, tag" /></div>
        <Loaded answer={answer}>{() => found.length === 0 ? <Empty>There are none. <code>hearsay service register</code> adds one.</Empty> : (
          <Table heads={["service", "passing", "health"]} items={found} cells={(entry) => [
            <a class="name" href={href({ service: entry.service })} aria-current={entry.service === service} data-row>{entry.service}</a>,
            `${entry.passing} of ${entry.passing + entry.warning + entry.critical}`,
            <Bar shares={[["passing", entry.passing], ["warning", entry.warning], ["critical", entry.critical]]} />,
          ]} />
        )}</Loaded>
      </Card>
      {service && <Instances service={service} />}
    </div>
  );
}
