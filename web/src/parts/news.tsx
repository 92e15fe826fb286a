// Notices as sentences, the latest first.
import { href } from "../address";
import type { Notice } from "../agent/answers";
import { happened, timeOfDay } from "../words";
import { Empty, MemberLink } from "./basics";

export function toneOf(notice: { kind: string; status?: string; group?: string }): string {
  if (notice.kind === "excused") return "warning"; // it counts as alive, but does not answer
  return notice.status ?? (notice.group === "verdicts" ? "suspect" : "news");
}

function Words({ notice }: { notice: Notice }) {
  const { kind, member, name = "", keys } = notice;
  const what = happened(notice);
  if (what && member !== undefined) return <><MemberLink name={member} /> {what}{notice.words && <span class="quiet">: {notice.words}</span>}</>;
  if (kind === "started") return <><b>{notice.line}</b><span class="quiet">: members that were there already appear as joining</span></>;
  if (kind === "event") return <>event <a class="name" href={href({ view: "spread", of: "event", name })}>{name}</a></>;
  if (kind === "kv" && keys?.length) {
    return <>{keys.map((key, i) => <>{i > 0 && ", "}<a class="name" href={href({ view: "configuration", key })}>{key}</a></>)} changed</>;
  }
  return <>{notice.line}</>;
}

const MEETING_MS = 60_000;

// An agent that starts meets all members at once. Its start stays in view for as long as one of those joins does.
function latest(notices: Notice[], most: number): Notice[] {
  const [first] = notices;
  const shown = notices.slice(-most);
  if (first?.kind !== "started" || shown.includes(first)) return shown;
  return shown.some((notice) => notice.kind === "joined" && Date.parse(notice.at) - Date.parse(first.at) < MEETING_MS) ? [first, ...shown] : shown;
}

export function News({ notices, most }: { notices: Notice[]; most: number }) {
  if (notices.length === 0) return <Empty>Nothing has happened.</Empty>;
  return (
    <ol class="news">
      {latest(notices, most).reverse().map((notice) => (
        <li key={notice.id}>
          <a class="when" href={href({ view: "time", at: notice.at })} data-row>{timeOfDay(notice.at)}</a>
          <i class={`mark ${toneOf(notice)}`} />
          <span><Words notice={notice} /></span>
        </li>
      ))}
    </ol>
  );
}
