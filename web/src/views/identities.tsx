// Who may be a member, and what each may write.
import type { Identity, IdentityList } from "../agent/answers";
import { changed } from "../agent/live";
import { useAnswer } from "../agent/use_answer";
import { Card, Empty, Loaded, Marked, Table } from "../parts/basics";

const Validity = ({ identity }: { identity: Identity }) =>
  identity.revoked ? <Marked as="failed">revoked</Marked> : <Marked as="good">{identity.admitter ? "admitter" : "valid"}</Marked>;

export function IdentitiesView() {
  const answer = useAnswer<IdentityList>("/v1/identity", { on: [changed.members], everyMs: 10_000 });
  return (
    <Card title="Identities" command={["identity", "list"]}>
      <Loaded answer={answer}>{({ members, warnings }) => members.length === 0 ? (
        <Empty>
          This agent knows no identities. They give each member its own key and role, so that you can invite and revoke
          members one by one. <code>hearsay identity init --key owner.pem</code> sets them up.
        </Empty>
      ) : (
        <>
          {warnings.map((warning) => <p class="note warn">{warning}</p>)}
          <Table heads={["member", "state", "role", "may write", "key"]} items={members} cells={(identity) => [
            identity.name, <Validity identity={identity} />, identity.role, identity.write.join(", "), identity.key,
          ]} />
        </>
      )}</Loaded>
    </Card>
  );
}
