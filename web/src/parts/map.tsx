// All members at a glance, in groups. Few are tiles with names. Many are dots, and those with problems are named below.
import { useMemo } from "preact/hooks";
import { go } from "../address";
import type { Member } from "../agent/answers";
import { fieldOf, grouped, labelOf, standingOf } from "../fields";
import { count } from "../words";
import { Marked, MemberLinks } from "./basics";

export interface Paint {
  tone: string; // the class of its colour
  label: string;
  hasProblem: boolean;
  differs?: boolean;
}

const TILES_MAX = 60;
const GROUPS_MAX = 200;

export function paintStanding(member: Member): Paint {
  const standing = standingOf(member);
  return { tone: standing, label: standing, hasProblem: standing !== "alive" && standing !== "left" };
}

// One handler for the whole map: thousands of links would have to be drawn again whenever the address changes.
function open(event: MouseEvent): void {
  const name = (event.target as Element).closest<HTMLElement>("[data-member]")?.dataset.member;
  if (name !== undefined) go({ member: name });
}

function Group({ title, members, paint, tiles }: { title: string; members: Member[]; paint: (member: Member) => Paint; tiles: boolean }) {
  const painted = members.map((member) => ({ name: member.name, ...paint(member) }));
  const problems = grouped(painted.filter((mark) => mark.hasProblem), (mark) => mark.label);
  const classOf = (mark: Paint) => `${mark.tone}${mark.differs ? " differs" : ""}`;
  return (
    <div class="group">
      <h3>{title} <span class="quiet">{count(members.length)}</span></h3>
      {tiles ? (
        <div class="tiles">
          {painted.map((mark) => (
            <button key={mark.name} class={`tile ${classOf(mark)}`} data-member={mark.name} title={mark.name}>
              <b class="name">{mark.name}</b> <Marked as={mark.tone}>{mark.label}</Marked>
            </button>
          ))}
        </div>
      ) : (
        <>
          <div class="dots" aria-hidden>
            {painted.map((mark) => <i class={`mark ${classOf(mark)}`} data-member={mark.name} title={`${mark.name}: ${mark.label}`} />)}
          </div>
          {problems.map(([label, some]) => (
            <p key={label}><Marked as={some[0]?.tone ?? ""}>{label}:</Marked> <MemberLinks names={some.map((mark) => mark.name)} most={5} /></p>
          ))}
        </>
      )}
    </div>
  );
}

/** `members` come in the order in which they are drawn. */
export function MemberMap({ members, groupBy, paint }: { members: Member[]; groupBy: string; paint: (member: Member) => Paint }) {
  return useMemo(() => {
    const groups = grouped(members, (member) => fieldOf(member, groupBy));
    const rest = groups.splice(GROUPS_MAX).flatMap(([, some]) => some);
    const tiles = members.length <= TILES_MAX;
    return (
      <div class={`map ${members.length > 2000 ? "dense" : ""}`} onClick={open}>
        {groups.map(([name, some]) => (
          <Group key={name} title={name || (groupBy === "none" ? "all" : `no ${labelOf(groupBy)}`)} members={some} paint={paint} tiles={tiles} />
        ))}
        {rest.length > 0 && <Group title="all other groups" members={rest} paint={paint} tiles={tiles} />}
      </div>
    );
  }, [members, groupBy, paint]);
}
