// Who leads what, how the zones are connected, and who owns how much of the ring.
import type { ElectionList, LeaderList, RingStatus, ZoneList } from "../agent/answers";
import { changed } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { Bar, Card, Empty, Loaded, Marked, MemberLink, Table } from "../parts/basics";
import { percent, roundTrip } from "../words";

const ZONE_TONES = new Map([["cut_off", "failed"], ["silent", "suspect"], ["relayed", "suspect"], ["empty", "left"]]);

function Leaders() {
  const answer = useAnswer<LeaderList>("/v1/leader", { on: [changed.leader], everyMs: 10_000 });
  const elections = useAnswer<ElectionList>("/v1/elections", { on: [changed.leader], everyMs: 10_000 }).data?.elections;
  return (
    <Card title="Leaders" command={["leader"]}>
      <Loaded answer={answer}>{({ leaders }) => leaders.length === 0 ? <Empty>Nobody has announced a leader.</Empty> : (
        <Table heads={["name", "state", "member", "address", "epoch"]} items={leaders} cells={(leader) => [
          leader.name, <Marked as={leader.leads ? "good" : "failed"}>{leader.state}</Marked>, <MemberLink name={leader.member} row />, leader.address, leader.epoch,
        ]} />
      )}</Loaded>
      {elections?.map((election) => election.troubles.map((problem) => <p class="note warn">{election.name}: {problem}</p>))}
    </Card>
  );
}

function Zones() {
  const zones = useAnswer<ZoneList>("/v1/zones", { on: [changed.members], everyMs: 10_000 }).data?.zones ?? [];
  if (zones.length === 0) return null;
  return (
    <Card title="Zones" command={["zones"]}>
      <Table heads={["zone", "line", "up", "failed", "round trip"]} items={zones} cells={(zone) => [
        zone.name,
        <Marked as={ZONE_TONES.get(zone.state) ?? "good"}>{zone.state.replace("_", " ")}{zone.through && ` through ${zone.through}`}</Marked>,
        zone.members, zone.failed, zone.rtt_us !== null && roundTrip(zone.rtt_us),
      ]} />
      {zones.map((zone) => zone.fault_line && <p class="note warn">{zone.fault_line}</p>)}
    </Card>
  );
}

function Ring() {
  const answer = useAnswer<RingStatus>("/v1/ring/status", { on: [changed.members], pauseMs: 5000 });
  return (
    <Card title="Shares of the ring" command={["ring", "status"]}>
      <Loaded answer={answer}>{({ members }) => {
        const sorted = [...members].sort((a, b) => b.answers - a.answers);
        return (
          <Table heads={["member", "due", "owns", "has now", "share"]} items={sorted} cells={(share) => [
            <MemberLink name={share.name} row />, percent(share.due), percent(share.owns), percent(share.answers),
            <Bar shares={[["news", share.answers], ["nothing", (sorted[0]?.answers ?? 0) - share.answers]]} />,
          ]} />
        );
      }}</Loaded>
    </Card>
  );
}

export const RolesView = () => <div class="pair even"><div><Leaders /><Zones /></div><Ring /></div>;
