"""Kills agents again and again while clients write the shared configuration, and checks what is left.

An agent acknowledges a write only after it is on its disk. So after any kills, all members must have the latest
acknowledged write of each key.
"""
import http.client
import itertools
import random
import threading
import time
import urllib.error
from concurrent.futures import ThreadPoolExecutor

from support.cluster import wait_until

KEYS = 2000
LATER_THAN_ALL = (float("inf"),)


class Write:
    def __init__(self, key, value, version):
        self.key, self.value = key, value  # None: a deletion
        self.version = version  # None: no acknowledgement because of a kill, so the write may have happened or not


class Writer:
    """Writes to one agent while it runs, and records the order."""

    def __init__(self, agent, seed):
        self.agent, self.chance = agent, random.Random(seed)
        self.numbers = itertools.count()
        self.writes = []

    def run(self, is_over):
        while not is_over.wait(0.005):  # leaves some processor time for the agents
            # Some keys are written all the time, others keep an old value.
            keys = [f"k{int(KEYS ** self.chance.random())}"]
            if keys == ["k1"]:
                keys.append("twin of k1")  # always written together
            value = None if self.chance.random() < 0.3 else f"{next(self.numbers)} of {self.agent.name}"
            try:
                version = self.write(keys, value)
            except urllib.error.HTTPError as error:
                # The key to delete did not exist, or the agent has lost its peer before it could find out.
                if error.code not in ((404, 503) if value is None else (404,)):
                    raise AssertionError(f"{self.agent.name} refuses {keys}: {error.read()}") from error
                continue
            except urllib.error.URLError:  # the agent is down
                continue
            except (OSError, http.client.HTTPException):
                version = None
            self.writes += [Write(key, value, version) for key in keys]

    def write(self, keys, value):
        """Returns the version, in a form that compares like the order of writes."""
        what = {"delete": True} if value is None else {"value": value}
        answer = self.agent.api("POST", "/v1/kv", {"changes": [{"key": key, **what} for key in keys]})
        written, _, writer = answer["version"].partition("@")
        return (*map(int, written.split(".")), writer)


def possible_values(writers):
    """The possible final values of each key: the latest acknowledged one, and unacknowledged ones that may be later."""
    latest = {}
    for write in (write for writer in writers for write in writer.writes if write.version):
        latest[write.key] = max(latest.get(write.key, write.version), write.version)
    possible = {}
    for writer in writers:
        next_one = LATER_THAN_ALL
        for write in reversed(writer.writes):
            assert (write.version or next_one) <= next_one, f"{write.version} of {write.key} came before {next_one}"
            next_one = write.version or next_one
            if next_one >= latest.get(write.key, ()):
                possible.setdefault(write.key, set() if write.key in latest else {None}).add(write.value)
    return possible


def entries(agent):
    return {entry["key"]: entry["value"] for entry in agent.api("GET", "/v1/kv?most=10000")["entries"]}


class KvCrashes:
    """Five agents with data directories, each with a writer. kill_some() kills them."""

    def __init__(self, cluster, seed=1, agents=5):
        self.chance = random.Random(seed)
        self.kills = 0
        self.agents = [cluster.hearsay(f"n{i}", "--data-dir", cluster.directory / f"n{i}").start() for i in range(1, agents + 1)]
        for agent in self.agents[1:]:
            agent.join(self.agents[0])
        self.everybody_is_there()
        self.writers = [Writer(agent, f"{seed} {agent.name}") for agent in self.agents]

    def everybody_is_there(self):
        self.agents[0].cluster.agree({agent.name: "alive" for agent in self.agents}, self.agents)

    def run(self, seconds):
        """Kills some of the agents, at times all, and restarts them, until the time is over."""
        is_over = threading.Event()
        with ThreadPoolExecutor(len(self.writers)) as pool:
            running = [pool.submit(writer.run, is_over) for writer in self.writers]
            try:
                until = time.monotonic() + seconds
                while time.monotonic() < until:
                    self.kill_some()
            finally:
                is_over.set()
        for writer in running:
            writer.result()

    def kill_some(self):
        time.sleep(self.chance.uniform(0, 1))  # kills at a random moment
        killed = self.chance.sample(self.agents, self.chance.choice([1, 1, 2, 3, len(self.agents)]))
        for agent in killed:
            agent.kill()
        self.kills += len(killed)
        time.sleep(self.chance.uniform(0, 1))
        for agent in killed:
            agent.launch()
        for agent in killed:
            wait_until(f"{agent.name} answers", agent.answers)

    def look(self):
        """Fails unless all agents have the same entries, none lost and none returned."""
        self.everybody_is_there()
        for agent in self.agents:
            wait_until(f"all have the same as {agent.name}", lambda: agent.ask("kv", "status", check=False).returncode == 0)
        found = entries(self.agents[0])
        for agent in self.agents:
            assert entries(agent) == found, agent.name
        for key, possible in possible_values(self.writers).items():
            assert found.get(key) in possible, f"{key} is {found.get(key)!r}, and not one of {possible}"
        assert found.get("k1") == found.get("twin of k1"), found

    def __str__(self):
        writes = [write for writer in self.writers for write in writer.writes]
        safe = sum(write.version is not None for write in writes)
        return f"{self.kills} kills, {safe} writes acknowledged, {len(writes) - safe} in doubt"
