"""A cluster survives a minute of hostile traffic at full speed, and several single attacks.

The same program attacks two clusters, one with keys and one without. Meanwhile a member changes its tags, one joins and
one leaves, and all members learn it. No member may be declared dead, no invented one may enter a table, and memory must
not grow. Counters must show what was dropped.
"""
import http.client
import json
import selectors
import socket
import struct
import subprocess
import threading
import time

import pytest

from support.cluster import HEARSAY, wait_until

HOSTILE = HEARSAY.parent / "load" / "hostile"
KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
PLAIN_PUSH_PULL = b"\x06"  # the first byte of one, for which an agent with a key tells why it refuses
ATTACK_SECONDS = 60
HEARD_WITHIN = 90  # if a newcomer's pings are lost in the flood, the next push/pull brings it in
# Limits for an agent's memory, and for its growth after the first third of the attack.
RSS_MAX_KB = 150_000
RSS_GROWTH_KB = 10_000


def rss_kb(agent):
    with open(f"/proc/{agent.process.pid}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS"))


def set_tags(agent, tags):
    host, port = agent.http.rsplit(":", 1)
    connection = http.client.HTTPConnection(host, int(port), timeout=30)
    connection.request("PUT", "/v1/tags", json.dumps({"tags": tags}), {"Content-Type": "application/json"})
    assert connection.getresponse().status == 200


class Watch(threading.Thread):
    """Records the memory of the agents every second."""

    def __init__(self, agents):
        super().__init__(daemon=True)
        self.agents, self.seen, self.over = agents, {a.name: [] for a in agents}, threading.Event()

    def run(self):
        while not self.over.wait(1):
            for agent in self.agents:
                if agent.is_running():
                    self.seen[agent.name].append(rss_kb(agent))


@pytest.fixture
def attack(cluster):
    """Returns a function that attacks the given agents. The attack ends with the test."""
    running = []

    def start(agents, seconds):
        command = [str(HOSTILE), "--seconds", str(seconds), "--source", f"{cluster.network}.200"]
        for agent in agents:
            command += ["--target", agent.address]
        running.append(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        return running[-1]

    yield start
    for process in running:
        if process.poll() is None:
            process.kill()
            process.wait()


@pytest.mark.long
def test_a_minute_of_hostile_input(cluster, attack):
    def grown(prefix, **options):
        agents = [cluster.hearsay(f"{prefix}{i}", profile="lan", **options).start() for i in (1, 2, 3)]
        for agent in agents[1:]:
            agent.join(agents[0])
        cluster.agree({a.name: "alive" for a in agents}, agents)
        return agents

    clusters = {"plain": grown("p"), "sealed": grown("s", encrypt=KEY)}
    everybody = [agent for agents in clusters.values() for agent in agents]
    program = attack(everybody, ATTACK_SECONDS)
    watch = Watch(everybody)
    watch.start()
    began = time.monotonic()
    time.sleep(10)

    for prefix, agents in (("p", clusters["plain"]), ("s", clusters["sealed"])):
        set_tags(agents[0], {"role": "attacked"})
        newcomer = cluster.hearsay(f"{prefix}4", "--join", agents[1].address, profile="lan",
                                   encrypt=KEY if prefix == "s" else None).start()
        wait_until("all see the tags", lambda agents=agents: all(
            a.members()[agents[0].name]["tags"] == {"role": "attacked"} for a in agents), HEARD_WITHIN)
        expected = {a.name: "alive" for a in [*agents, newcomer]}
        cluster.agree(expected, [*agents, newcomer], within=HEARD_WITHIN)
        newcomer.leave()
        cluster.agree({**expected, newcomer.name: "left"}, agents, within=HEARD_WITHIN)
    print(f"tags, join and leave in both clusters after {time.monotonic() - began:.1f} s of the attack")

    said, complaint = program.communicate(timeout=ATTACK_SECONDS + 60)
    watch.over.set()
    watch.join()
    assert program.returncode == 0, complaint
    sent = json.loads(said)
    print("sent:", sent)
    assert sent["datagrams"] > 100_000 and sent["streams"] > 100 and sent["recorded_datagrams"] > 0, sent

    for kind, agents in clusters.items():
        newcomer = agents[0].name[0] + "4"
        cluster.agree({**{a.name: "alive" for a in agents}, newcomer: "left"}, agents)
        for agent in agents:
            info = agent.info()
            counters = {name: value for name, value in info["counters"].items() if value}
            memory = watch.seen[agent.name]
            third = len(memory) // 3
            print(agent.name, "rss kB", memory[0], max(memory[:third]), max(memory), "counters", counters)
            assert max(memory) < RSS_MAX_KB, memory
            assert max(memory[2 * third:]) < max(memory[:third]) + RSS_GROWTH_KB, memory
            assert counters.get("dropped_label") and counters.get("streams_in"), counters
            if kind == "plain":
                for name in ("dropped_malformed", "dropped_unknown_ack", "dropped_newcomers", "dropped_unexpected"):
                    assert counters.get(name), (name, counters)
            else:
                assert counters.get("dropped_sealed") or counters.get("dropped_plaintext"), counters
            for line in agent.log_text().splitlines():
                assert "invented" not in line or "joined" not in line.split(), line
                assert not any(f"failed {a.name} " in line for a in agents), line


class SilentConnections(threading.Thread):
    """Keeps one silent connection open from each of `count` addresses."""

    def __init__(self, target, count):
        super().__init__(daemon=True)
        self.target, self.count, self.over = target, count, threading.Event()
        self.open = selectors.DefaultSelector()

    def dial(self, number):
        connection = socket.socket()
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.setblocking(False)
        connection.bind((f"127.97.{number // 250}.{number % 250 + 1}", 0))
        connection.connect_ex(self.target)
        self.open.register(connection, selectors.EVENT_READ, number)

    def run(self):
        for number in range(self.count):
            self.dial(number)
        while not self.over.is_set():
            for key, _ in self.open.select(0.1):
                self.open.unregister(key.fileobj)
                key.fileobj.close()
                self.dial(key.data)
        for key in list(self.open.get_map().values()):
            key.fileobj.close()


def test_silent_connections_from_everywhere_keep_nobody_out(cluster):
    agent = cluster.hearsay("a", encrypt=KEY).start()
    host, port = agent.address.rsplit(":", 1)
    silent = SilentConnections((host, int(port)), 900)
    silent.start()
    try:
        wait_until("all places are taken", lambda: agent.info()["counters"]["dropped_stream_limit"] > 0)
        with socket.create_connection((host, int(port)), 10) as slow:
            time.sleep(0.5)  # as on a busy machine, between connect and write
            slow.sendall(PLAIN_PUSH_PULL)
            assert slow.recv(1), "the agent answers"
        newcomers = [cluster.hearsay(f"n{i}", encrypt=KEY).start() for i in range(3)]
        for newcomer in newcomers:
            newcomer.join(agent)
    finally:
        silent.over.set()
        silent.join()
    cluster.agree({a.name: "alive" for a in [agent, *newcomers]})
