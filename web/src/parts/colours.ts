// Colours for a value of each member: five steps for numbers, and one colour each for the most common texts.
import type { Member } from "../agent/answers";
import { fieldOf, grouped, numberOf, type States } from "../fields";
import { paintStanding, type Paint } from "./map";

const STEPS = 5;
const KINDS = 6;

export interface Colouring {
  paint: (member: Member) => Paint;
  legend: [tone: string, label: string][];
}

const short = (n: number) => String(Number(n.toPrecision(3)));

function scaleOf(values: string[]): { toneOf: (value: string) => string; legend: Colouring["legend"] } {
  const kinds = grouped(values, String).sort(([, a], [, b]) => b.length - a.length).map(([value]) => value);
  const numbers = kinds.map(numberOf).filter((n) => n !== null);
  if (numbers.length < 2 || numbers.length < kinds.length) {
    const common = kinds.slice(0, KINDS);
    const toneOf = (value: string) => (common.includes(value) ? `kind${common.indexOf(value)}` : "rare");
    const legend = common.map((value): [string, string] => [toneOf(value), value]);
    return { toneOf, legend: kinds.length > KINDS ? [...legend, ["rare", "others"]] : legend };
  }
  const low = Math.min(...numbers);
  const step = (Math.max(...numbers) - low) / STEPS || 1;
  return {
    toneOf: (value) => `step${Math.min(STEPS - 1, Math.floor((Number(value) - low) / step))}`,
    legend: Array.from({ length: STEPS }, (_, i) => [`step${i}`, `from ${short(low + i * step)}`]),
  };
}

/** A member that is not alive keeps the colour of its status, whatever the field is. */
export function colouring(members: Member[], field: string, states: States): Colouring {
  if (field === "status") return { paint: paintStanding, legend: [] };
  const { toneOf, legend } = scaleOf(members.map((member) => fieldOf(member, field, states)).filter(Boolean));
  const paint = (member: Member): Paint => {
    const standing = paintStanding(member);
    if (standing.tone !== "alive") return standing;
    const value = fieldOf(member, field, states);
    return { tone: value ? toneOf(value) : "unknown", label: value || "no value", hasProblem: false };
  };
  return { paint, legend };
}
