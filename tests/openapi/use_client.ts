// Registers a service, writes a key and follows a watch, with a client that was generated from /v1/openapi.json.
import { getKv, getService, registerInstance, reportCheck, writeKv } from "./client";
import type { KvEntry, ListKvData } from "./client";
import { client } from "./client/client.gen";

export async function run(baseUrl: string): Promise<void> {
  client.setConfig({ baseUrl });
  const strict = { throwOnError: true } as const;

  await registerInstance({ ...strict, path: { id: "web1" }, body: { name: "web", tags: ["eu"], check: { ttl: "1h" } } });
  await reportCheck({ ...strict, path: { id: "service:web1" }, body: { health: "passing" } });
  const web = await getService({ ...strict, path: { name: "web" }, query: { tag: ["eu"], wait_change: 0 } });
  console.log("found", web.data.instances.map((one) => one.id).join());

  const write = (value: string) => writeKv({ ...strict, body: { changes: [{ key: "app/limit", value }], wait: "all" } });
  console.log("held by", (await write("250")).data.wait?.held);
  console.log("read", (await getKv({ ...strict, path: { key: "app/limit" }, parseAs: "text" })).data);

  // With `watch`, the route answers with events. `current` has no key.
  const watch: ListKvData = { url: "/v1/kv", query: { prefix: "app/", watch: true } };
  const end = new AbortController();
  const { stream } = await client.sse.get<{ 200: Partial<KvEntry> }>({ ...watch, signal: end.signal });
  for await (const { key, value } of stream) {
    if (key === undefined) continue;
    console.log("watched", key, value);
    if (value === "250") await write("300");
    else end.abort();
  }
}
