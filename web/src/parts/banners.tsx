// Sentences about the page itself: a lost agent, a wrong clock, a missing token.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { hasToken, setToken } from "../agent/client";
import { now, skewMs } from "../agent/clock";
import { agentName, connect, connection, members } from "../agent/live";
import { duration, moment } from "../words";

const SKEW_MS_MAX = 30_000;

export function Banners() {
  const link = connection.value;
  const skew = skewMs.value;
  const agent = agentName.value ? `The agent ${agentName.value}` : "The agent";
  return (
    <div role="alert">
      {link.state === "lost" && (
        <p class="note bad">
          {link.cause ? `${agent} refuses: ${link.cause}.` : `${agent} ${link.stopped ? "has stopped" : "does not answer"}.`}
          {members.value && ` You see what it knew at ${moment(link.since, now.value)} UTC.`} The page keeps trying; every other agent has the same page.
        </p>
      )}
      {Math.abs(skew) > SKEW_MS_MAX && (
        <p class="note">
          This browser's clock is {duration(Math.abs(skew) + 5000)} {skew > 0 ? "ahead of" : "behind"} the agent's. All times and ages here follow the agent's clock.
        </p>
      )}
    </div>
  );
}

export function TokenForm() {
  const [text, setText] = useState("");
  const [malformed, setMalformed] = useState(false);
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.focus(), []);
  const link = connection.value;
  const refusal = link.state === "refused" && link.wasAccepted
    ? "The agent's token has changed. Enter the new one."
    : hasToken() && "The agent does not accept this token.";
  const submit = (event: Event) => {
    event.preventDefault();
    const isToken = /^[!-~]{16,512}$/.test(text.trim());
    setMalformed(!isToken);
    if (!isToken) return;
    setToken(text.trim());
    connection.value = { state: "connecting" };
    connect();
  };
  return (
    <main>
      <form class="card token" onSubmit={submit}>
        <h1>This agent needs a token</h1>
        <p>You may not read here without one. It is in the file that the agent's <code>http_read_token_file</code> names, and stays in this tab. The token of a role works if the role may read <code>*</code>.</p>
        {link.state === "refused" && <p class="quiet">The agent says: {link.cause}.</p>}
        {(malformed || refusal) && (
          <p class="note bad" role="alert">
            {malformed ? "That is not a token: a token is one word of 16 to 512 characters." : refusal}
          </p>
        )}
        <div class="controls">
          <input type="password" aria-label="Token" autocomplete="off" ref={input} value={text} onInput={(event) => setText(event.currentTarget.value)} />
          <button>Open</button>
        </div>
      </form>
    </main>
  );
}
