// The members at earlier times, worked out from the present ones and the notices since.
import type { Member, Notice, Sample, Status } from "./agent/answers";

/** Since when each zone was cut off at that time; null: it was not. A zone without notices is missing. */
function cutsAt(time: number, notices: Notice[]): Map<string, string | null> {
  const cuts = new Map<string, string | null>();
  for (const { kind, name: zone, at, cut_off: isCutOff, since = null } of notices) {
    if (kind !== "zone" || zone === undefined) continue;
    if (Date.parse(at) <= time) cuts.set(zone, isCutOff ? since : null);
    else if (!cuts.has(zone)) cuts.set(zone, isCutOff ? null : since);
  }
  return cuts;
}

/** Tags and addresses are today's. A member that is forgotten by now has none. */
export function membersAt(time: number, present: Member[], notices: Notice[]): Member[] {
  const then = new Map<string, { status: Status | null; since: string | null }>();
  const changedLater = new Set<string>();
  for (const notice of notices) {
    if (notice.member === undefined || !notice.status) continue;
    const known = then.get(notice.member);
    if (Date.parse(notice.at) > time) {
      changedLater.add(notice.member);
      if (!known) then.set(notice.member, { status: notice.before ?? null, since: null });
    } else if (notice.kind === "forgotten") {
      then.set(notice.member, { status: null, since: null });
    } else if (known?.status !== notice.status) {
      then.set(notice.member, { status: notice.status, since: notice.at });
    }
  }
  const members = new Map(present.map((member) => [member.name, member]));
  for (const [name, { status, since }] of then) {
    if (!changedLater.has(name)) continue;
    const member = members.get(name) ?? { name, addr: "", tags: {}, incarnation: 0, self: false };
    if (status) members.set(name, { ...member, status, status_since: since });
    else members.delete(name);
  }
  const cuts = cutsAt(time, notices);
  return [...members.values()].map((member) => {
    const isUp = member.status !== "failed" && member.status !== "left";
    const cut = cuts.get(member.zone ?? "");
    // A member that is only remembered from disk has the incarnation 0, and is unreachable whatever its zone is.
    const since = cut === undefined || (cut === null && member.incarnation === 0) ? member.unreachable_since : cut;
    return { ...member, silent: false, unreachable_since: isUp && since && Date.parse(since) <= time ? since : null };
  });
}

export interface Point { at: number; value: number }

/** How many members had one of these statuses. Exact since `completeSince`; before that, as the samples say. */
export function countsOver(statuses: ("alive" | "suspect" | "failed")[], present: Member[], notices: Notice[], samples: Sample[], completeSince: number): Point[] {
  const counts = (status?: Status | null) => Number(statuses.some((wanted) => wanted === status));
  let value = present.reduce((sum, member) => sum + counts(member.status), 0);
  const exact: Point[] = [];
  for (const notice of [...notices].reverse()) {
    const at = Date.parse(notice.at);
    const change = counts(notice.kind === "forgotten" ? null : notice.status) - counts(notice.before);
    if (at < completeSince || change === 0) continue;
    exact.push({ at, value });
    value = Math.max(0, value - change);
  }
  const sampled = samples.map((sample) => ({ at: Date.parse(sample.at), value: statuses.reduce((sum, status) => sum + sample[status], 0) }));
  return [...sampled.filter((point) => point.at < completeSince), { at: completeSince, value }, ...exact.reverse()];
}

/** How many members counted as alive although their zone was cut off. Empty if none ever did. */
export function unreachableOver(present: Member[], notices: Notice[], completeSince: number): Point[] {
  const changes = notices.filter((notice) => notice.kind === "zone").map((notice) => Date.parse(notice.at));
  const points = [completeSince, ...changes.filter((at) => at > completeSince)].map((at) => ({
    at,
    value: membersAt(at, present, notices).filter((member) => member.status === "alive" && member.unreachable_since).length,
  }));
  return points.some((point) => point.value > 0) ? points : [];
}

/** The first figure less the second. */
export function without(whole: Point[], part: Point[]): Point[] {
  const changes = [...whole.map((point) => ({ ...point, side: 0 })), ...part.map((point) => ({ ...point, side: 1 }))];
  const values: [number, number] = [0, 0];
  return changes.sort((a, b) => a.at - b.at).map(({ at, value, side }) => {
    values[side] = value;
    return { at, value: Math.max(0, values[0] - values[1]) };
  });
}
