// Everything that the reader has chosen is in the address, after "#". So a link shows a colleague the same.
import { computed, signal, type ReadonlySignal } from "@preact/signals";
import { now } from "./agent/clock";

export type Choices = Record<string, string>;

const read = () => new URLSearchParams(location.hash.slice(1));
const address = signal(read());
const watched = new Map<string, ReadonlySignal<string>>();
let pending: number | undefined;
let knownHash = location.hash;

addEventListener("hashchange", () => {
  clearTimeout(pending);
  knownHash = location.hash;
  address.value = read();
});

/** One choice; empty if it was not made. A component that reads it is only drawn again when this one changes. */
export function chosen(name: string): string {
  const choice = watched.get(name) ?? computed(() => address.value.get(name) ?? "");
  watched.set(name, choice);
  return choice.value;
}

// Choosing a view drops all earlier choices but the theme and the position of a playback.
function changed(choices: Choices): URLSearchParams {
  const next = new URLSearchParams("view" in choices ? "" : address.value);
  for (const [name, value] of Object.entries({ theme: chosen("theme"), second: chosen("second"), ...choices })) {
    if (value) next.set(name, value);
    else next.delete(name);
  }
  return next;
}

export const href = (choices: Choices) => `#${changed(choices).toString()}`;

/** Like a click on a link: the browser's back button undoes it. */
export function go(choices: Choices): void {
  location.hash = href(choices);
}

/** For typing and dragging. Browsers limit how often the address may be replaced, so it follows a little later. */
export function adjust(choices: Choices): void {
  address.value = changed(choices);
  clearTimeout(pending);
  pending = setTimeout(() => {
    if (location.hash !== knownHash) return; // a link was followed, and its event is still to come
    history.replaceState(null, "", href({}));
    knownHash = location.hash;
  }, 150);
}

const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[ +-]\d\d:\d\d)?$/;
const AHEAD_MS_MAX = 5000; // the page's clock lags a little

/** The time in the address; NaN if there is none that can be read. Without a zone it is UTC. A "+" arrives as a space. */
export function askedTime(): number {
  const [, day = "", clock = "", zone = "Z"] = TIME.exec(chosen("at").trim().toUpperCase()) ?? [];
  return day ? Date.parse(`${day}T${clock}${zone.replace(" ", "+")}`) : NaN;
}

const pastTime = computed(() => (askedTime() <= now.value + AHEAD_MS_MAX ? askedTime() : null));

/** The moment that the reader has scrolled back to; null: now. */
export const chosenTime = () => pastTime.value;
