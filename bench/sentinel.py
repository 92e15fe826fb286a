#!/usr/bin/python3
"""Failover of three real Redis servers: hearsay-failover beside Sentinel, in turn. Needs root, for namespaces.

    script/bench sentinel                 a primary that is killed, lost with its machine, hangs or pauses; and the cost at rest
    script/bench sentinel --rounds 9 --against 78b631a7 --only failovers

Sentinel has down-after-milliseconds 1000; hearsay has --silence 1, and for the primary that hangs also --patience 1. The time
runs until another server takes a write. At rest both have 3 s, and the figures are those of the busiest machine.
"""
import argparse
import os
import random
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.namespaces import NetworkCluster  # noqa: E402
from support.redis_group import FAILOVER, PORT, Client, Group, Node, launcher_of, server_program  # noqa: E402

SENTINEL_PORT = 26379
PAUSE_SECONDS = 5
REST_SECONDS = 20


@contextmanager
def machines(launcher: Path | None, wait: int, flags: list[str]) -> Iterator[Group]:
    with tempfile.TemporaryDirectory() as directory, closing(NetworkCluster(directory)) as cluster:
        with closing(Group(cluster, wait=wait, flags=flags, lease="5s", profile="lan")) as group:
            for node in group.servers:
                node.launcher = launcher
            yield group


def until_a_write(nodes: list[Node], fault: Callable[[], Any]) -> float:
    clients = {node: Client(node.agent) for node in nodes}
    began = time.monotonic()
    fault()
    try:
        while time.monotonic() < began + 60:
            for node, client in clients.items():
                try:
                    client.call("INCR", "n")
                    return time.monotonic() - began
                except ValueError:  # not yet
                    pass
                except OSError:  # a change of roles closes connections
                    client.close()
                    clients[node] = Client(node.agent)
            time.sleep(0.005)
        raise AssertionError("no server takes writes after a minute")
    finally:
        for client in clients.values():
            client.close()


def killed(group: Group, primary: Node) -> float:
    return until_a_write(group.others(primary), primary.kill_server)


def lost(group: Group, primary: Node) -> float:
    return until_a_write(group.others(primary), lambda: primary.agent.machine.run("ip", "link", "set", "eth0", "down"))


def hangs(group: Group, primary: Node) -> float:
    return until_a_write(group.others(primary), lambda: primary.server.send_signal(signal.SIGSTOP))


def paused(group: Group, primary: Node) -> float:
    """1 if it was replaced."""
    primary.server.send_signal(signal.SIGSTOP)
    time.sleep(PAUSE_SECONDS)
    primary.server.send_signal(signal.SIGCONT)
    time.sleep(1)
    return float(any(node.info()["role"] == "master" for node in group.others(primary)))


def measure(launcher: Path | None, wait: int, fault: Callable[[Group, Node], float]) -> float:
    """Without a launcher, it measures Sentinel."""
    flags = ["--silence", "1", "--sentinel", f"0.0.0.0:{SENTINEL_PORT}", *(("--patience", "1") if fault is hangs else ())]
    with machines(launcher, wait, flags) as group:
        if launcher:
            primary = group.start()
            group.counter.stop()
        else:
            primary = group.start_replication()
            group.start_sentinels({"redis": (primary.agent.ip, PORT)}, 1)
        time.sleep(3 + random.random())  # at rest, and at any point of their timers
        return fault(group, primary)


def cpu_seconds(pid: int) -> float:
    """Of all its threads and descendants."""
    return sum(int((task / "schedstat").read_text().split()[0]) / 1e9 + sum(map(cpu_seconds, map(int, (task / "children").read_text().split())))
               for task in Path(f"/proc/{pid}/task").iterdir())


def usage(node: Node) -> tuple[float, float, float]:
    """The CPU time of the program and of the agent, and the connections that the machine has opened."""
    names, values = (line.split() for line in Path(f"/proc/{node.program.pid}/net/snmp").read_text().splitlines() if line.startswith("Tcp:"))
    return cpu_seconds(node.program.pid), cpu_seconds(node.agent.process.pid) if node.agent.process else 0, int(values[names.index("ActiveOpens")])


def at_rest(launcher: Path | None, count: int) -> str:
    with machines(launcher, 1, []) as group:
        primaries = {f"group{number}": (group.servers[0].agent.ip, 7000 + number) for number in range(count)}
        for ip, port in primaries.values():
            group.processes += [node.spawn("server.log", server_program(node.directory), FAILOVER / "redis.conf", "--port", port, "--protected-mode", "no",
                                           "--dbfilename", f"{port}.rdb", "--replicaof", *(("no", "one") if node.agent.ip == ip else (ip, port)))
                                for node in group.servers]
        group.start_sentinels(primaries, 3)
        if launcher:
            group.move_from_sentinels(primaries)
        time.sleep(10)  # coordinators move away from the primaries' machine
        before = list(map(usage, group.servers))
        time.sleep(REST_SECONDS)
        program, agent, opened = max([(new - old) / REST_SECONDS for old, new in zip(start, usage(node))] for start, node in zip(before, group.servers))
        return f"{100 * program:.1f} %, {100 * agent:.1f} %, {opened:.0f}"


def print_failovers(launchers: list[Path | None], wait: int, rounds: int) -> None:
    for what, fault in (("the primary is killed: median, worst", killed), ("its machine is lost: median, worst", lost),
                        ("it hangs: median, worst", hangs), (f"it is paused for {PAUSE_SECONDS} s: replaced", paused)):
        results = [[measure(launcher, wait, fault) for launcher in launchers] for _ in range(rounds)]
        cells = [f"{sum(all_):.0f} of {rounds}" if fault is paused else f"{statistics.median(all_):.2f} s, {max(all_):.2f} s"
                 for all_ in zip(*results)]
        print(f"| {what} | {' | '.join(cells)} |", flush=True)


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("--rounds", type=int, default=5)
    words.add_argument("--wait", type=int, choices=(0, 1), default=1, help="min-replicas-to-write in failovers (default: 1)")
    words.add_argument("--against", metavar="COMMIT", help="also measure the failover program of this commit")
    words.add_argument("--only", choices=("failovers", "rest"))
    given = words.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        earlier = {given.against: launcher_of(given.against, Path(directory))} if given.against else {}
        systems = {"hearsay": FAILOVER / "hearsay-failover", **earlier, "Sentinel": None}
        print(f"| | {' | '.join(systems)} |\n|---|{'---|' * len(systems)}")
        if given.only != "rest":
            print_failovers(list(systems.values()), given.wait, given.rounds)
        for count in () if given.only == "failovers" else (1, 10):
            cells = " | ".join(at_rest(launcher, count) for launcher in systems.values())
            print(f"| {count} at rest: CPU of the program, of the agent, new connections a second | {cells} |", flush=True)
    print(f"\n{os.cpu_count()} cores, load {os.getloadavg()[1]:.1f}")


if __name__ == "__main__":
    main()
