"""The move of docs/serf.md: seven Serf agents are replaced one at a time, and one is moved back. Their files, their
handler and their clients stay as they are, and are used all the while."""
import collections
import itertools
import json
import os
import re
import threading
import urllib.request

import pytest

from support import foreign
from support.cluster import HEARSAY, ROOT, SERF, wait_until
from support.serf_rpc import serf
from support.services import Program

HANDLER = """#!/bin/sh
input=$(cat)
case $SERF_EVENT in
  user) echo "$SERF_SELF_NAME $SERF_USER_EVENT" >>"${0%/*}/heard" ;;
  member-failed) echo "$SERF_SELF_NAME $input" >>"${0%/*}/failed" ;;
  query) [ "$SERF_QUERY_NAME" = load ] && echo "$SERF_TAG_ROLE" ;;
esac
"""


class Machine:
    def __init__(self, cluster, number):
        self.cluster, self.name, self.ip = cluster, f"m{number}", f"{cluster.network}.{10 + number}"
        self.rpc = f"{self.ip}:7373"
        self.config = cluster.directory / f"{self.name}.json"
        self.config.write_text(json.dumps({
            "node_name": self.name, "bind": f"{self.ip}:7946", "rpc_addr": self.rpc, "tags": {"role": "web"},
            "encrypt_key": "AAECAwQFBgcICQoLDA0ODw==", "snapshot_path": f"{cluster.directory}/{self.name}.snapshot",
            "retry_join": [f"{cluster.network}.{peer}" for peer in (11, 12) if peer != 10 + number], "retry_interval": "1s",
            "event_handlers": [f"{cluster.directory}/handler"]}))

    def start(self, kind):
        self.kind = kind
        command = {"serf": [SERF, "agent", f"-config-file={self.config}"],
                   "hearsay": [HEARSAY, "agent", "--serf-config", self.config, "--http", ""]}[kind]
        self.agent = Program(self.cluster, f"{self.name}-{kind}", *command)
        self.agent.log.unlink(missing_ok=True)
        self.agent.launch()

    def has_joined(self):
        """Others may reach a Serf agent before its own join ends. With that end it drops all earlier events."""
        return self.kind != "serf" or "Join completed" in self.agent.log_text()

    def alive(self):
        return serf(self, "members", "-status=alive").stdout.count("role=web")


class Ticks(threading.Thread):
    """Sends events with the `serf` command through all machines that are in service, in turn."""

    def __init__(self, machines):
        super().__init__(daemon=True)
        self.in_service, self.lock, self.ended = list(machines), threading.Lock(), threading.Event()
        self.owed, self.refused = set(), []  # owed: "MACHINE EVENT" for each machine that was in service

    def run(self):
        for number in itertools.count():
            with self.lock:
                done = serf(self.in_service[number % len(self.in_service)], "event", "-coalesce=false", f"tick{number}")
                self.refused += [done.stdout] if done.returncode else []
                self.owed |= {f"{machine.name} tick{number}" for machine in self.in_service}
            if self.ended.wait(0.3):
                return


@pytest.mark.long
@pytest.mark.timeout(600)  # a Serf agent that misses an event waits up to 30 s for it
def test_seven_agents_move_under_their_clients_without_a_false_failure_or_a_lost_or_doubled_event(cluster):
    folder = cluster.directory
    (folder / "handler").write_text(HANDLER)
    os.chmod(folder / "handler", 0o755)
    (folder / "heard").touch()
    (folder / "failed").touch()
    modules, chef_server = foreign.npm("serf-rpc", "0.2.1"), foreign.program("goiardi")
    machines = [Machine(cluster, number) for number in range(1, 8)]
    first = machines[0]
    for machine in machines:
        machine.start("serf")
    wait_until("all know all", lambda: all(machine.has_joined() and machine.alive() == 7 for machine in machines))

    def heard():
        return (folder / "heard").read_text().splitlines()

    def start_npm():
        return Program(cluster, "npm", "env", f"NODE_PATH={modules}", "node", ROOT / "tests/interop/npm_serf.js", first.ip).launch()

    roles = itertools.count()

    def chef_announces():
        before = heard().count("m7 log-event")
        request = urllib.request.Request(f"http://{first.ip}:14545/roles", json.dumps({"name": f"r{next(roles)}"}).encode(),
                                         {"Accept": "application/json", "Content-Type": "application/json", "X-Ops-Userid": "admin"})
        urllib.request.urlopen(request, timeout=30).close()
        ticks.ended.wait(1.5)  # Serf passes on the last event of a name after a second without one
        return heard().count("m7 log-event") > before

    npm = start_npm()
    chef = Program(cluster, "goiardi", chef_server, "-I", first.ip, "-P", 14545, f"--conf-root={folder}", "--use-serf", "--log-events",
                   "--serf-event-announce", f"--serf-addr={first.rpc}", "--disable-webui", "-VVVVV").launch()
    ticks = Ticks(machines)
    ticks.start()

    between_serfs = set()  # now and then, a Serf agent misses the leave of another, and calls it failed
    # Serf's snapshot ends with its leave. No successor, Serf included, can tell which events it has handled since.
    after_leave = set()

    def move(machine, kind):
        between_serfs.update((other.name, machine.name) for other in machines if other.kind == machine.kind == "serf")
        with ticks.lock:
            ticks.in_service.remove(machine)
            owed = set(ticks.owed)
        wait_until("all have the events so far", lambda: owed <= set(heard()), 90)
        assert serf(machine, "leave").returncode == 0
        assert machine.agent.process.wait(timeout=30) == 0
        if machine.kind == "serf":
            last_words = machine.agent.log_text().partition("requesting graceful leave")[2]
            after_leave.update(f"{machine.name} {tick}" for tick in re.findall(r"user-event: (tick\d+)", last_words))
        machine.start(kind)
        wait_until("all know all", lambda: all(one.has_joined() and one.alive() == 7 for one in machines), 90)
        with ticks.lock:
            ticks.in_service.append(machine)

    try:
        wait_until("goiardi uses Serf", chef_announces)
        npm.says("members m1 m2 m3 m4 m5 m6 m7", "event tick")
        move(first, "hearsay")
        npm.process.wait(timeout=30)
        npm.log.unlink()
        npm = start_npm()
        for machine in machines[1:]:
            move(machine, "hearsay")
        wait_until("goiardi has a new stream", lambda: "Name:tick" in chef.log_text().partition("reconnected to serf")[2])
        chef.kill()  # the connection on which it sends is never made again, with Serf neither
        chef.launch()
        wait_until("goiardi sends through hearsay", chef_announces)
        wait_until("all answer", lambda: "Total Acks: 7\nTotal Responses: 7" in serf(first, "query", "load").stdout)
        wait_until("npm answers", lambda: "Response from 'm1': node" in serf(machines[3], "query", "npm").stdout)
        move(machines[2], "serf")
    finally:
        ticks.ended.set()
        ticks.join()
    wait_until("all have all events", lambda: ticks.owed <= set(heard()), 90)
    assert not ticks.refused
    handled = collections.Counter(heard()) - collections.Counter(after_leave)
    assert not [line for line, count in handled.items() if count > 1 and "tick" in line]
    failed = [tuple(line.split()[:2]) for line in (folder / "failed").read_text().splitlines()]
    assert set(failed) <= between_serfs and len(failed) == len(set(failed))
    # This client drops all but the last of the records that it reads at once.
    streamed = [line for line in npm.log_text().splitlines() if line.startswith("event tick")]
    assert len(streamed) == len(set(streamed)) > 10
