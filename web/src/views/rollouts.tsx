// How far the versions are that members apply in stages, and how the earlier ones have ended.
import type { Rollout, RolloutList } from "../agent/api";
import { useAnswer } from "../agent/use_answer";
import { Card, Marked, MemberLink, Table } from "../parts/basics";

const TONES = new Map([["halted", "failed"], ["failed", "failed"], ["blocked", "suspect"], ["down", "suspect"], ["done", "good"], ["passed", "good"]]);

const State = ({ state }: { state: string }) => <Marked as={TONES.get(state) ?? "left"}>{state}</Marked>;

function OneRollout({ rollout }: { rollout: Rollout }) {
  const notable = rollout.members.filter((one) => one.note || !["waiting", "passed"].includes(one.state));
  const have = rollout.members.filter((one) => one.version === rollout.version).length;
  return (
    <Card title={`Rollout of ${rollout.prefix}`} command={["rollout", "status", rollout.prefix]}>
      <p class={["halted", "blocked"].includes(rollout.state) ? "note warn" : "note"}>
        {rollout.line}. {have} of {rollout.members.length} members have this version.
      </p>
      {rollout.other_stages.length > 0 && <p class="note warn">These ask for other stages: {rollout.other_stages.join(", ")}</p>}
      {notable.length > 0 && (
        <Table heads={["member", "stage", "state", "note"]} items={notable} cells={(one) => [
          <MemberLink name={one.name} />, one.stage || "", <State state={one.state} />, one.note,
        ]} />
      )}
      {rollout.history.length > 0 && (
        <details>
          <summary>History</summary>
          <Table heads={["began", "version", "state", "reason"]} items={rollout.history} cells={(past) => [
            new Date(past.began).toLocaleString(), past.version, <State state={past.state} />, past.reason,
          ]} />
        </details>
      )}
    </Card>
  );
}

export function Rollouts() {
  const rollouts = useAnswer<RolloutList>("/v1/rollouts", { everyMs: 3000 }).data?.rollouts ?? [];
  return <>{rollouts.map((rollout) => <OneRollout key={rollout.prefix} rollout={rollout} />)}</>;
}
