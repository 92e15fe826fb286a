"""Agents with syncs of the prefix web/. The fixture `fleet` makes them."""
import shlex
import subprocess

from support.cluster import HEARSAY, wait_until

FAILS_IF_BAD = 'cat $HEARSAY_DIR/conf >> $HEARSAY_DIR/../seen; ! grep -q bad $HEARSAY_DIR/conf'


def run(one, line, status=0):
    done = subprocess.run([*one.prefix, HEARSAY, *shlex.split(line)], env=one.environment(), capture_output=True, text=True, timeout=120)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def rollout(one):
    return one.json("rollout", "status", "web")["rollouts"][0]


def names_up(one):
    return {member["name"] for member in rollout(one)["members"] if member["state"] != "down"}


def has(one):
    return (one.home / "web/conf").read_text()


def seen(one):
    return (one.home / "seen").read_text()


class Fleet:
    def __init__(self, cluster):
        self.cluster, self.processes = cluster, []

    def add(self, *flags, home=None):
        name = f"n{len(self.cluster.agents) + 1}"
        home = home or self.cluster.directory / f"home-{name}"
        home.mkdir(exist_ok=True)
        seeds = [word for other in self.cluster.agents[:3] for word in ("--join", other.address)]
        one = self.cluster.hearsay(name, "--data-dir", home / "data", *seeds, *flags, profile="lan").start()
        one.home = home
        return one

    def start(self, one, *words, **variables):
        self.processes.append(subprocess.Popen([*one.prefix, HEARSAY, *words], env=one.environment() | variables))
        return self.processes[-1]

    def end_processes(self):
        for process in self.processes:
            process.terminate()
            process.wait()

    def sync(self, one, *flags, kind="kv", then=FAILS_IF_BAD, soak="1s", stages="1,50%"):
        one.sync = self.start(one, kind, "sync", one.home / "web", "--prefix", "web/", "--stages", stages, "--soak", soak, "--then", then, *flags)

    def settle(self):
        def is_done(now):
            return now["state"] == "done" and [row["state"] for row in now["members"]] == ["passed"] * len(self.cluster.agents)
        wait_until("all have the first version", lambda: all(is_done(rollout(one)) for one in self.cluster.agents), 60)

    def in_order(self, count, *flags, **options):
        """Agents that have rolled out "2", in the order of their stages."""
        agents = {one.name: one for one in [self.add(*flags) for _ in range(count)]}
        run(agents["n1"], f"kv put web/conf 1 --wait {count}")
        for one in agents.values():
            self.sync(one, **options)
        self.settle()
        run(agents["n1"], "kv put web/conf 2")
        plan = wait_until("there is a plan", lambda: [row["name"] for row in rollout(agents["n1"])["members"] if row["stage"]])
        assert f"done: {count} member" in run(agents["n1"], "rollout resume web --all --wait")
        return [agents[name] for name in plan]


def write_files(directory, texts):
    for name, text in texts.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    return directory
