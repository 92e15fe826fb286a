// Requests to the agent that served the page. All of them are GET, so the page cannot change anything.

/** An error that the agent explains. */
export class Refusal extends Error {
  constructor(cause: string, readonly cure: string) {
    super(cause);
  }
}

const TOKEN_KEY = "hearsay-token";
const ANSWER_MS = 20_000;

// The token stays in this tab, and never enters the address. Some browsers forbid all storage.
let token = "";
try {
  token = sessionStorage.getItem(TOKEN_KEY) ?? "";
} catch { /* it is asked for again */ }

export const hasToken = () => token !== "";

export function setToken(text: string): void {
  token = text;
  try {
    sessionStorage.setItem(TOKEN_KEY, text);
  } catch { /* it lasts until the page is loaded again */ }
}

/** A template tag that percent-encodes what it inserts. */
export function path(texts: TemplateStringsArray, ...values: string[]): string {
  return String.raw({ raw: texts }, ...values.map(encodeURIComponent));
}

let onRefused: ((cause: string) => void) | undefined;

/** `listener` is called whenever the agent wants a token, or another one. */
export function whenRefused(listener: (cause: string) => void): void {
  onRefused = listener;
}

// The API is below the page, which a proxy may serve as /prefix/ or as /prefix.
const BASE = location.origin + location.pathname.replace(/\/$/, "");

async function request(target: string, signal: AbortSignal): Promise<Response> {
  if (/^[^?]*\/\.\.?(\?|$)/.test(target)) {
    throw new Refusal('a browser cannot ask for the names "." and ".."', "use the command above in a terminal");
  }
  const sent = token;
  const headers = { Prefer: "handling=strict", ...(token ? { Authorization: `Bearer ${token}` } : {}) };
  const response = await fetch(BASE + target, { signal, headers });
  if (response.ok) return response;
  const body = (await response.json().catch(() => ({}))) as { error?: { code: string; cause: string; cure: string } };
  const error = body.error ?? { code: "", cause: `the answer has the status ${response.status}`, cure: "" };
  if (response.status === 403 && error.code === "refused" && sent === token) onRefused?.(error.cause);
  throw new Refusal(error.cause, error.cure);
}

export async function get<T>(target: string, abort = new AbortController()): Promise<T> {
  const timer = setTimeout(() => abort.abort(), ANSWER_MS);
  try {
    return (await (await request(target, abort.signal)).json()) as T;
  } finally {
    clearTimeout(timer);
  }
}

export interface StreamEvent { event: string; id: string; data: unknown }

/** Reads server-sent events until the stream ends. EventSource can neither send a token nor tell why it was refused. */
export async function follow(target: string, signal: AbortSignal, take: (event: StreamEvent) => void): Promise<void> {
  const reader = (await request(target, signal)).body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  while (reader) {
    const { done, value } = await reader.read();
    if (done) return;
    const blocks = (rest + value).split("\n\n");
    rest = blocks.pop() ?? "";
    for (const block of blocks) {
      const lines = block.split("\n");
      const field = (name: string) => lines.find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2) ?? "";
      if (field("data")) take({ event: field("event"), id: field("id"), data: JSON.parse(field("data")) });
    }
  }
}

export const sleep = (ms: number) => new Promise<void>((done) => setTimeout(done, ms));

/** Returns a function that runs `work` soon. Runs never overlap, and calls during a run or its pause cause one more. */
export function throttled(work: () => Promise<void>, pauseMs: () => number): () => void {
  let running = false;
  let wanted = false;
  const run = async () => {
    running = true;
    while (wanted) {
      wanted = false;
      await work();
      await sleep(pauseMs());
    }
    running = false;
  };
  return () => {
    wanted = true;
    if (!running) void run();
  };
}
