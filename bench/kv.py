#!/usr/bin/python3
"""The shared configuration at real agents; needs root, for two network namespaces.

    script/bench kv-agents                    one agent: writes, reads and memory; then 50: until all hold a write, and until all are
                                              equal after a quarter was cut off for a minute
    script/bench kv-agents one                the first half
    script/bench kv-agents many --agents 200
"""
import argparse
import json
import selectors
import socket
import statistics
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.cluster import Cluster, wait_until  # noqa: E402
from support.loss import memory_kib  # noqa: E402
from support.namespaces import NETWORK, Machine, Namespace  # noqa: E402


class Client:
    """A connection to an agent that stays open. It parses as little HTTP as possible, because Python's time would be
    measured, too."""

    def __init__(self, agent, path=None):
        if path:
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.connect(path)
        else:
            host, port = agent.http.split(":")
            self.socket = socket.create_connection((host, int(port)))
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def send(self, method, path, body=""):
        self.socket.sendall(f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def receive(self):
        got = self.socket.recv(65536)
        while b"\r\n\r\n" not in got:
            got += self.socket.recv(65536)
        head, _, body = got.partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200"), got
        length = int(head.lower().partition(b"content-length:")[2].split()[0])
        while len(body) < length:
            body += self.socket.recv(65536)
        return body

    def ask(self, *request):
        self.send(*request)
        return self.receive()


def row(what, figure):
    print(f"{what:<66} {figure}", flush=True)


def writes_per_second(agent, writers, seconds):
    """Each writer sends the next write after the answer to the last one."""
    ready, sent, done = selectors.DefaultSelector(), 0, 0
    clients = [Client(agent) for _ in range(writers)]
    for client in clients:
        ready.register(client.socket, selectors.EVENT_READ, client)
    began = time.monotonic()
    waiting = clients
    while time.monotonic() < began + seconds:
        for client in waiting:
            client.send("PUT", f"/v1/kv/key{sent % 1000}", str(sent))
            sent += 1
        waiting = [key.data for key, _ in ready.select()]
        for client in waiting:
            client.receive()
        done += len(waiting)
    return done / (time.monotonic() - began)


def read_times(agent, count=20_000):
    """The times of one client's reads, in microseconds."""
    client = Client(agent)
    client.ask("PUT", "/v1/kv/app/limit", "250")
    times = []
    for _ in range(count):
        began = time.perf_counter()
        client.ask("GET", "/v1/kv/app/limit")
        times.append((time.perf_counter() - began) * 1e6)
    return sorted(times)


def bytes_per_entry(agent, entries=200_000):
    client = Client(agent)
    before = memory_kib(agent)
    for first in range(0, entries, 1000):
        changes = [{"key": f"app/{number:06}", "value": str(number)} for number in range(first, first + 1000)]
        client.ask("POST", "/v1/kv", json.dumps({"changes": changes}))
    return (memory_kib(agent) - before) * 1024 / entries


def one(cluster, seconds):
    on_disk = cluster.hearsay("disk", "--data-dir", cluster.directory / "disk").start()
    in_memory = cluster.hearsay("memory").start()
    for where, agent in (("with a data directory", on_disk), ("in memory alone", in_memory)):
        for writers in (1, 64):
            row(f"writes a second, {where}, {writers} at once", f"{writes_per_second(agent, writers, seconds):.0f}")
    times = read_times(in_memory)
    row("a read takes, median and 99th percentile",
        f"{statistics.median(times):.0f} us, {times[len(times) * 99 // 100]:.0f} us")
    row("memory per entry, of 200,000 with keys of 10 bytes and values of 6",
        f"{bytes_per_entry(cluster.hearsay('large').start()):.0f} bytes")


class TwoSides(Cluster):
    """Every fourth agent is on a second machine, which can be cut off. Commands use Unix sockets."""

    def __init__(self, directory):
        super().__init__(directory)
        self.switch = Namespace()
        self.switch.run("ip", "link", "add", "switch", "type", "bridge")
        self.switch.run("ip", "link", "set", "switch", "up")
        self.machines = [Machine(self.switch, number) for number in (1, 2)]

    def agent(self, number, *flags):
        machine = self.machines[number % 4 == 3]
        ip = f"{NETWORK}.{number + 11}"
        machine.run("ip", "address", "add", f"{ip}/24", "dev", "eth0")
        return self.hearsay(f"n{number}", *flags, "--http-socket", self.socket_of(number), ip=ip, prefix=machine.prefix,
                            profile="lan")

    def socket_of(self, number):
        return f"{self.directory}/n{number}.sock"

    def clients(self):
        return [Client(agent, self.socket_of(number)) for number, agent in enumerate(self.agents)]

    def close(self):
        super().close()
        for machine in self.machines:
            machine.close()
        self.switch.close()


def seconds_until_all_hold(clients, value):
    """The time since the write at the first agent. Each agent answers when its version has changed."""
    version = json.loads(clients[0].ask("GET", "/v1/kv?prefix=app/speed"))["entries"][0]["version"]
    ready = selectors.DefaultSelector()
    for client in clients[1:]:
        client.send("GET", f"/v1/kv/app/speed?wait_change={version}&timeout=60s")
        ready.register(client.socket, selectors.EVENT_READ, client)
    began = time.monotonic()
    clients[0].ask("PUT", "/v1/kv/app/speed", value)
    while ready.get_map():
        for key, _ in ready.select():
            assert key.data.receive() == value.encode()
            ready.unregister(key.fileobj)
    return time.monotonic() - began


def hash_of(client):
    return json.loads(client.ask("GET", "/v1/info"))["node"]["kv"]["hash"]


def many(cluster, count, rounds, cut_off):
    agents = [cluster.agent(0).start()]
    agents += [cluster.agent(number, "--join", agents[0].address).launch() for number in range(1, count)]
    cluster.agree({agent.name: "alive" for agent in agents}, within=300)
    clients = cluster.clients()
    clients[0].ask("PUT", "/v1/kv/app/speed?wait=all&timeout=60s", "begin")
    times = [seconds_until_all_hold(clients, str(number)) for number in range(rounds)]
    row(f"until all {count} hold a write, median and worst of {rounds}", f"{statistics.median(times):.2f} s, {max(times):.2f} s")

    for machine in cluster.machines:
        machine.receive(nothing_from=[f"{NETWORK}.0/24"])
    for number in range(100):
        clients[0].ask("PUT", f"/v1/kv/app/{number}", "written meanwhile")
        time.sleep(cut_off / 100)
    for machine in cluster.machines:
        machine.receive()
    began = time.monotonic()
    clients = cluster.clients()  # agents have closed the idle connections
    for client in clients:
        wait_until("it has all", lambda: hash_of(client) == hash_of(clients[0]), 300)
    row(f"until all are equal after {count // 4} were cut off for {cut_off} s, and 100 writes",
        f"{time.monotonic() - began:.1f} s")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", nargs="?", choices=["one", "many", "all"], default="all")
    parser.add_argument("--agents", type=int, default=50, help="how many (50; at most 240)")
    parser.add_argument("--rounds", type=int, default=10, help="writes that are waited for (10)")
    parser.add_argument("--seconds", type=int, default=5, help="of each measurement of writes (5)")
    parser.add_argument("--cut-off", type=int, default=60, help="seconds (60)")
    words = parser.parse_args()
    for what in ("one", "many"):
        if words.what not in (what, "all"):
            continue
        with tempfile.TemporaryDirectory() as directory:
            cluster = Cluster(directory) if what == "one" else TwoSides(directory)
            try:
                if what == "one":
                    one(cluster, words.seconds)
                else:
                    many(cluster, words.agents, words.rounds, words.cut_off)
            finally:
                cluster.close()


main()
