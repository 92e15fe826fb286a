// Runs one call of npm's client "consul" and prints its answer as a line of JSON, or a line for each change:
//   node npm_consul.js 127.0.0.1:8500 kv.get '{"key": "a/b"}'
//   node npm_consul.js 127.0.0.1:8500 watch health.service '{"service": "web"}'
const Consul = require("consul");

const say = (what) =>
  console.log(JSON.stringify(what, (_, value) => (typeof value === "bigint" ? Number(value) : value)));

const [place, ...words] = process.argv.slice(2);
const [host, port] = place.split(":");
const client = new Consul({ host, port });
const options = JSON.parse(words.pop());
const path = words.pop().split(".");
const method = path.pop();
const owner = path.reduce((object, name) => object[name], client);

if (words.pop() === "watch") {
  const watch = client.watch({ method: owner[method], options });
  watch.on("change", (data) => say({ change: data }));
  watch.on("error", (error) => say({ error: error.message }));
} else {
  owner[method](options).then(
    (answer) => say({ answer }),
    (error) => say({ error: error.message }),
  );
}
