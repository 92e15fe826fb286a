"""The agents of `script/soak all`: their machines and settings, what this round has done to them, and the journal.

Only the main thread may start agents, because a process in a namespace ends with the thread that started it.
"""
import base64
import http.client
import json
import os
import signal
import socket
import subprocess
import tempfile
import time
from collections import Counter
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from support.namespaces import NetworkCluster

# How long an agent or the cluster may take. It allows for a loaded machine; waits end as soon as they can.
PATIENCE_SECONDS = 120
VOTERS = ["n1", "n2", "n3"]
STEADY = ["n1", "n4"]  # only a power cut ends them, so that a leak can show

SETTINGS = """\
[tags]
reloads = "{reloads}"
[swim]
push_pull_interval = "10s"
[contact]
reconnect_interval = "3s"
[heartbeat]
expected_members = 50
[[service]]
name = "web"
check = {{ tcp = "127.0.0.1:7980", interval = "5s" }}
[[on]]
event = "soak"
run = ["/bin/sh", "-c", 'read -r event && echo "$event" >>"$0"', {events}]
[[on]]
query = "soak"
run = ["/bin/cat"]
[[on]]
leader = "soak"
run = ["/bin/sh", "-c", 'echo "$PPID $HEARSAY_LEADER_EPOCH $HEARSAY_LEADER_MEMBER" >>"$0"', {leaders}]
"""
ELECTION = f'[[leader]]\nname = "soak"\nvoters = {json.dumps(VOTERS)}\nlease = "3s"\naddress = ":9000"\n'


def new_key() -> str:
    return base64.b64encode(os.urandom(32)).decode()


class Journal:
    """What was done and found, with times in UTC like those of the agents' logs."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.counts: Counter[str] = Counter()
        self.findings: list[str] = []

    def note(self, kind: str, text: str) -> None:
        self.counts[kind] += 1
        with self.path.open("a") as file:
            file.write(f"{datetime.now(timezone.utc):%H:%M:%S.%f} {kind}: {text}\n")

    def find(self, text: str) -> None:
        self.findings.append(text)
        self.note("FINDING", text)
        print(f"FINDING: {text}", flush=True)


class Member:
    """An agent with its files. It is asked over its Unix socket, which can be reached from outside its namespace."""

    def __init__(self, fleet: "Fleet", name: str, zone: str, family: str) -> None:
        self.name, self.zone, self.journal = name, zone, fleet.journal
        self.data, self.keyring, self.config, self.events, self.leaders = (
            fleet.cluster.directory / f"{name}.{kind}" for kind in ("data", "keyring", "toml", "events", "leaders"))
        self.socket = f"{fleet.sockets.name}/{name}"
        self.agent = fleet.cluster.hearsay(
            name, "--config", self.config, "--data-dir", self.data, "--keyring-file", self.keyring, "--http-socket", self.socket,
            "--family", family, *(["--zone", zone] if zone else []), profile="lan")
        self.up = self.paused = False
        self.pids: set[int] = set()
        self.reloads = 0
        self.events.touch()
        self.leaders.touch()
        self.configure()

    def __repr__(self) -> str:
        return self.name

    def configure(self) -> None:
        self.config.write_text(SETTINGS.format(reloads=self.reloads, events=json.dumps(str(self.events)),
                                               leaders=json.dumps(str(self.leaders))) + (ELECTION if self.name in VOTERS else ""))

    def keys(self) -> list[str]:
        """The first one encrypts."""
        return json.loads(self.keyring.read_text())

    def give_keys(self, keys: list[str]) -> None:
        fresh = self.keyring.with_suffix(".new")
        fresh.touch(0o600)
        fresh.write_text(json.dumps(keys))
        fresh.replace(self.keyring)
        if self.up:
            self.call("POST", "/v1/reload")

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """The answer, or None if the agent refuses or does not answer. In that case a change may still have been made."""
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(20)
        try:
            connection.sock.connect(self.socket)
            connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body).encode())
            answer = connection.getresponse()
            text = answer.read()
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()
        if answer.status in (400, 500):
            self.journal.find(f"{self} answers {method} {path} with {answer.status}: {text!r}")
        return json.loads(text) if answer.status == 200 else None


class Fleet:
    def __init__(self, cluster: NetworkCluster, nodes: int, zones: bool, family: str) -> None:
        self.cluster = cluster
        self.journal = Journal(cluster.directory / "journal")
        self.sockets = tempfile.TemporaryDirectory(prefix="soak")  # the path of a socket must be short
        self.members = [Member(self, f"n{i + 1}", "abc"[i % 3] if zones else "", family) for i in range(nodes)]
        self.steady = [member for member in self.members if member.name in STEADY]
        keys = [new_key()]
        for member in self.members:
            member.give_keys(keys)
            member.agent.flags += [word for seed in self.members[:3] for word in ("--join", seed.agent.address)]
        self.pruned: Member | None = None  # stays away until the next round
        self.begin_round()

    def begin_round(self) -> None:
        self.restarted: set[Member] = set()
        self.killed: set[Member] = set()
        # Members that leave, are pruned, return or are wiped in this round. They and the cluster may not know each other.
        self.outsiders: set[Member] = set()
        self.lost_disks: set[Member] = set()  # those of them whose data the checks cannot count on

    def running(self) -> list[Member]:
        return [member for member in self.members if member.up]

    def responsive(self) -> list[Member]:
        return [member for member in self.members if member.up and not member.paused]

    def insiders(self) -> list[Member]:
        return [member for member in self.responsive() if member not in self.outsiders]

    def start(self, *members: Member) -> None:
        for member in members:
            self.journal.note("start", member.name)
            member.pids.add(member.agent.launch().process.pid)
        deadline = time.monotonic() + PATIENCE_SECONDS
        for member in members:
            while not member.call("GET", "/v1/health"):
                if not member.agent.is_running() or time.monotonic() > deadline:
                    raise AssertionError(f"{member} does not start: {member.agent.log_text()[-500:]}")
                time.sleep(0.1)
            member.up = True

    def end(self, member: Member, how: signal.Signals) -> None:
        """SIGKILL is a crash, SIGTERM an orderly end, and SIGINT a leave."""
        self.notice_ends()
        if not member.up:
            return
        member.up = member.paused = False
        self.restarted.add(member)
        if how == signal.SIGKILL:
            self.killed.add(member)
        member.agent.process.send_signal(how)
        try:
            status = member.agent.process.wait(PATIENCE_SECONDS)
        except subprocess.TimeoutExpired:
            member.agent.kill()
            status = None
        # A leave ends with 1 if no other member heard of it.
        if status not in {signal.SIGKILL: [-how], signal.SIGTERM: [0], signal.SIGINT: [0, 1]}[how]:
            self.journal.find(f"after {how.name}, {member} " + ("did not end" if status is None else f"ended with {status}"))
            self.killed.add(member)

    def notice_ends(self) -> None:
        for member in self.running():
            if not member.agent.is_running():
                self.journal.find(f"{member} ended by itself with status {member.agent.process.returncode}")
                member.up = member.paused = False
                self.restarted.add(member)
                self.killed.add(member)
