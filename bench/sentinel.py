#!/usr/bin/python3
"""Failover of three real Redis servers: hearsay-failover beside Sentinel, in turn. Needs root, for namespaces.

    script/bench sentinel            five rounds of each: a primary that is killed, lost with its machine, hangs, or pauses
    script/bench sentinel --rounds 9

Both have min-replicas-to-write 1. Sentinel has down-after-milliseconds 1000; hearsay has --silence 1, and for the
primary that hangs also --patience 1. The time runs until another server takes a write.
"""
import argparse
import os
import random
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.cluster import wait_until  # noqa: E402
from support.namespaces import NetworkCluster  # noqa: E402
from support.redis_group import PORT, Client, Group, Node, end, server_program  # noqa: E402

SENTINEL_PORT = 26379
PAUSE_SECONDS = 5


def start_hearsay(group: Group, _: ExitStack) -> Node:
    primary: Node = group.start()
    group.counter.stop()
    return primary


def start_sentinel(group: Group, stack: ExitStack) -> Node:
    primary, *replicas = group.servers
    for node in group.servers:
        node.start_server()
        node.call("REPLICAOF", *(("NO", "ONE") if node is primary else (primary.agent.ip, PORT)))
    wait_until("the replicas follow", lambda: all(node.info()["master_link_status"] == "up" for node in replicas))
    for node in group.servers:
        config = node.directory / "sentinel.conf"
        config.write_text(f"protected-mode no\nsentinel monitor redis {primary.agent.ip} {PORT} 2\n"
                          "sentinel down-after-milliseconds redis 1000\nsentinel failover-timeout redis 5000\n")
        stack.callback(end, node.spawn("sentinel.log", server_program(node.directory), config, "--sentinel"))

    def knows_all(node: Node) -> bool:
        with closing(Client(node.agent, port=SENTINEL_PORT)) as client:
            return "slaves=2,sentinels=3" in client.call("INFO", "sentinel")
    wait_until("the sentinels know each other", lambda: all(map(knows_all, group.servers)))
    return primary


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


def measure(start: Callable[[Group, ExitStack], Node], fault: Callable[[Group, Node], float]) -> float:
    with ExitStack() as stack:
        cluster = stack.enter_context(closing(NetworkCluster(stack.enter_context(tempfile.TemporaryDirectory()))))
        flags = ["--silence", "1", "--sentinel", f"0.0.0.0:{SENTINEL_PORT}", *(("--patience", "1") if fault is hangs else ())]
        group = stack.enter_context(closing(Group(cluster, flags=flags, lease="5s", profile="lan")))
        primary = start(group, stack)
        time.sleep(1 + random.random())  # at any point of their timers
        result = fault(group, primary)
    return result


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("--rounds", type=int, default=5)
    rounds = words.parse_args().rounds
    print("| | hearsay | Sentinel |\n|---|---|---|")
    for what, fault in (("the primary is killed: median, worst", killed), ("its machine is lost: median, worst", lost),
                        ("it hangs: median, worst", hangs), (f"it is paused for {PAUSE_SECONDS} s: replaced", paused)):
        pairs = [(measure(start_hearsay, fault), measure(start_sentinel, fault)) for _ in range(rounds)]
        cells = [f"{sum(all_):.0f} of {rounds}" if fault is paused else f"{statistics.median(all_):.2f} s, {max(all_):.2f} s"
                 for all_ in zip(*pairs)]
        print(f"| {what} | {' | '.join(cells)} |", flush=True)
    print(f"\n{os.cpu_count()} cores, load {os.getloadavg()[1]:.1f}")


if __name__ == "__main__":
    main()
