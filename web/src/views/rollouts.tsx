// How far the versions are that members apply in stages, and how the earlier ones have ended.
import type { Rollout, RolloutList } from "../agent/api";
import { useAnswer } from "../agent/use_answer";
import { Card, Empty, Loaded, Marked, MemberLink, Table } from "../parts/basics";

const TONES = new Map([["halted", "failed"], ["failed", "failed"], ["blocked", "suspect"], ["down", "suspect"], ["done", "good"], ["passed", "good"]]);

const State = ({ state }: { state: string }) => <Marked as={TONES.get(state) ?? "left"}>{state}</Marked>;

function RolloutCard({ rollout }: { rollout: Rollout }) {
  const notable = rollout.members.filter((member) => member.note || !["waiting", "passed"].includes(member.state));
  const have = rollout.members.filter((member) => member.version === rollout.version).length;
  return (
    <Card title={`Rollout of ${rollout.prefix}`} command={["rollout", "status", rollout.prefix]}>
      <p class={["halted", "blocked"].includes(rollout.state) ? "note warn" : "note"}>
        {rollout.line}. {have} of {rollout.members.length} members have this version.
      </p>
      {rollout.other_stages.length > 0 && <p class="note warn">These ask for other stages: {rollout.other_stages.join(", ")}</p>}
      {rollout.ended_in_trial && (
        <p class="note warn">Shut down or left while trying this version: {rollout.ended_in_trial.join(", ")}</p>
      )}
      {notable.length > 0 && (
        <Table heads={["member", "stage", "state", "note"]} items={notable} cells={(member) => [
          <MemberLink name={member.name} />, member.stage || "", <State state={member.state} />, member.note,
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

export function RolloutsView() {
  const answer = useAnswer<RolloutList>("/v1/rollouts", { everyMs: 3000 });
  return (
    <Loaded answer={answer}>{({ rollouts }) => rollouts.length === 0 ? (
      <Card title="Rollouts" command={["rollout", "status"]}>
        <Empty>
          There are no rollouts. Members that run <code>hearsay kv sync DIR --prefix web/ --stages 1,50%</code> apply
          each change in stages, and roll it back if it fails.
        </Empty>
      </Card>
    ) : rollouts.map((rollout) => <RolloutCard key={rollout.prefix} rollout={rollout} />)}</Loaded>
  );
}
