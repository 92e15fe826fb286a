#!/usr/bin/python3
"""Services at real agents; needs root, for a network of its own. Programs that are not installed are named and left out.

    bench/services.py            `one` and `many`
    bench/services.py many       100 agents with 1,000 services: traffic at rest and with three changes a second, and the
                                 time from the end of a process until no agent answers with it
    bench/services.py one        one agent: DNS answers a second beside dnsmasq's and unbound's, reads of health over
                                 Consul's API, and the memory of a thousand that wait
    bench/services.py readers    one agent with 200,000 keys and very many readers: what they cost, and how long DNS waits
                                 (needs curl, and no root)
"""
from __future__ import annotations

import argparse
import http.client
import json
import re
import resource
import selectors
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.cluster import HEARSAY, Agent, Cluster, HearsayAgent, free_port, wait_until  # noqa: E402
from support.loss import cpu_seconds, memory_kib  # noqa: E402
from support.namespaces import Namespace  # noqa: E402
from support.services import CONSUL_PORT, DNS_PORT, Program, configure  # noqa: E402

QUESTION = "web.service.consul"
PLACES = ("127.1.0.1", "127.1.0.2", "127.1.0.3")


def row(what: str, figure: str) -> None:
    print(f"{what:<78} {figure}", flush=True)


# ---- many agents ----

class Client:
    """A connection to an agent's Unix socket that stays open, and which does not count as traffic."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.connect()

    def connect(self) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(self.path)

    def send(self, method: str, path: str, body: object = None) -> None:
        text = "" if body is None else json.dumps(body)
        self.socket.sendall(f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    def receive(self) -> dict:
        got = self.socket.recv(65536)
        if not got:
            raise BrokenPipeError("the agent has closed an idle connection")
        while b"\r\n\r\n" not in got:
            got += self.socket.recv(65536)
        head, _, body = got.partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200"), got
        length = int(head.lower().partition(b"content-length:")[2].split()[0])
        while len(body) < length:
            body += self.socket.recv(65536)
        return json.loads(body)

    def ask(self, method: str, path: str, body: object = None) -> dict:
        try:
            self.send(method, path, body)
            return self.receive()
        except (BrokenPipeError, ConnectionResetError):
            self.connect()
            self.send(method, path, body)
            return self.receive()


class OneNetwork(Cluster):
    """All agents are in a network that nobody else uses, so its loopback device counts their traffic."""

    def __init__(self, directory: str) -> None:
        super().__init__(directory)
        self.space = Namespace()
        self.prefix = ["setpriv", "--pdeathsig", "KILL", *self.space.enter]

    def bytes(self) -> int:
        """All that was sent so far, with the headers of IP."""
        line = next(line for line in self.space.run("cat", "/proc/net/dev").splitlines() if line.strip().startswith("lo:"))
        return int(line.partition(":")[2].split()[0])

    def close(self) -> None:
        super().close()
        self.space.close()


def traffic(cluster: OneNetwork, clients: list[Client], seconds: int, changes_per_second: int = 0) -> str:
    """Bytes per agent and second, while services change their health."""
    began, before, done = time.monotonic(), cluster.bytes(), 0
    while (now := time.monotonic()) < began + seconds:
        if done < (now - began) * changes_per_second:
            health = ("warning", "passing")[done // len(clients) % 2]
            clients[done % len(clients)].ask("PUT", f"/v1/checks/service:s{done % len(clients)}-0", {"health": health})
            done += 1
        time.sleep(0.01)
    return f"{(cluster.bytes() - before) / len(clients) / (time.monotonic() - began):.0f}"


def is_healthy(answer: dict) -> bool:
    return any(instance["health"] != "critical" for instance in answer["instances"])


def seconds_until_out(clients: list[Client], server: Program) -> list[float]:
    """For each agent, the time from the end of the process until the agent no longer answers with its service."""
    ready = selectors.DefaultSelector()

    def wait_for_change(client: Client, answer: dict) -> None:
        client.send("GET", f"/v1/services/web?wait_change={answer['version']}&timeout=60s")

    for client in clients:
        answer = wait_until("it is healthy", lambda: (found := client.ask("GET", "/v1/services/web")) and is_healthy(found) and found)
        wait_for_change(client, answer)
        ready.register(client.socket, selectors.EVENT_READ, client)
    server.process.kill()
    began, times = time.monotonic(), []
    while ready.get_map():
        for key, _ in ready.select():
            answer = key.data.receive()
            if is_healthy(answer):
                wait_for_change(key.data, answer)
                continue
            times.append(time.monotonic() - began)
            ready.unregister(key.fileobj)
    server.process.wait()
    return sorted(times)


def many(cluster: OneNetwork, count: int, services: int, seconds: int, rounds: int) -> None:
    sockets = [f"{cluster.directory}/{number}.sock" for number in range(count)]
    for number, path in enumerate(sockets):
        seeds = ["--join", cluster.agents[0].address] if number else []
        agent = cluster.hearsay(f"n{number}", "--http-socket", path, *seeds, ip=f"127.0.{1 + number // 200}.{1 + number % 200}",
                                prefix=cluster.prefix, profile="lan")
        agent.launch()
        wait_until("its socket is there", lambda: Path(path).exists(), 60)
    agents = list(cluster.agents)
    clients = [Client(path) for path in sockets]
    wait_until("all know all", lambda: all(len(client.ask("GET", "/v1/members")["members"]) == count for client in clients), 300)
    time.sleep(30)  # until the rumors of the joins have ended
    row(f"{count} agents without services: bytes per agent and second", traffic(cluster, clients, seconds))

    for number in range(services):
        owner, which = number % count, number // count
        check = {"ttl": "1h", "status": "passing"}
        clients[owner].ask("PUT", f"/v1/instances/s{owner}-{which}", {"name": f"s{number}", "port": 80, "check": check})
    began = time.monotonic()
    wait_until("all know all services",
               lambda: all(len(client.ask("GET", "/v1/services")["services"]) == services for client in clients), 300)
    row(f"until all know {services} new services", f"{time.monotonic() - began:.1f} s")
    time.sleep(30)
    row(f"with {services} services at rest", traffic(cluster, clients, seconds))
    row("with three changes of health a second", traffic(cluster, clients, seconds, 3))
    row("memory of an agent, median", f"{statistics.median(map(memory_kib, agents)) / 1024:.1f} MiB")

    port, ip = free_port("0.0.0.0"), agents[-1].ip
    server = Program(cluster, "web", *cluster.prefix, sys.executable, ROOT / "tests/support/backend.py", ip, port, "web")
    server.launch()
    time.sleep(1)
    clients[-1].ask("PUT", "/v1/instances/web", {"name": "web", "port": port})
    times = []
    for _ in range(rounds):
        times.append(seconds_until_out(clients, server))
        server.launch()
    halves, lasts = [each[len(each) // 2] for each in times], [each[-1] for each in times]
    row(f"from the end of a process until half of all agents no longer answer with it, median of {rounds}",
        f"{statistics.median(halves):.2f} s")
    row("... until no agent does, median and worst", f"{statistics.median(lasts):.2f} s, {max(lasts):.2f} s")


# ---- one agent ----

def tool(name: str) -> str | None:
    found = shutil.which(name) or shutil.which(f"/usr/sbin/{name}")
    if not found:
        row(f"{name} is not installed", "left out")
    return found


def dnsmasq(directory: Path, ip: str, port: int) -> list[str]:
    places = [f"--host-record={QUESTION},{place}" for place in PLACES]
    return ["--keep-in-foreground", "--conf-file=/dev/null", "--pid-file=", "--user=root", "--no-resolv", "--no-hosts",
            f"--listen-address={ip}", "--bind-interfaces", f"--port={port}", *places]


def unbound(directory: Path, ip: str, port: int) -> list[str]:
    config = directory / "unbound.conf"
    places = "\n".join(f'local-data: "{QUESTION}. 0 IN A {place}"' for place in PLACES)
    config.write_text(f"""server:
interface: {ip}@{port}
directory: "{directory}"
chroot: ""
username: ""
pidfile: ""
do-daemonize: no
use-syslog: no
local-zone: "consul." static
{places}
remote-control:
control-enable: no
""")
    return ["-d", "-c", str(config)]


def question_bytes() -> bytes:
    labels = b"".join(bytes([len(label)]) + label.encode() for label in QUESTION.split("."))
    return b"\x12\x34\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00" + labels + b"\x00\x00\x01\x00\x01"


def answer_times(ip: str, port: int, seconds: float, timeout: float = 1) -> list[float]:
    """The times of one client's questions, 500 a second, in milliseconds. A lost one counts as the timeout."""
    times: list[float] = []
    question = question_bytes()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.connect((ip, port))
        client.settimeout(timeout)
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            began = time.perf_counter()
            try:
                client.send(question)
                client.recv(4096)
            except TimeoutError:
                pass
            times.append((time.perf_counter() - began) * 1000)
            time.sleep(0.002)
    return sorted(times)


def measure_dns(what: str, dnsperf: str, directory: Path, ip: str, port: int, seconds: int) -> None:
    """A flood for the number, and beside it a client that asks calmly, for the times."""
    questions = directory / "questions"
    questions.write_text(f"{QUESTION} A\n")
    times: list[float] = []
    calm = threading.Thread(target=lambda: times.extend(answer_times(ip, port, seconds)))
    calm.start()
    said = subprocess.run([dnsperf, "-s", ip, "-p", str(port), "-d", questions, "-l", str(seconds), "-q", "100"],
                          capture_output=True, text=True, timeout=seconds + 60, check=True).stdout
    calm.join()
    rate = re.search(r"Queries per second:\s+([\d.]+)", said)
    lost = re.search(r"Queries lost:\s+(\d+)", said)
    assert rate and lost, said
    row(f"{what}: DNS answers a second; lost; another client's median and 99th percentile",
        f"{float(rate[1]):.0f}; {lost[1]}; {statistics.median(times):.2f} ms, {times[len(times) * 99 // 100]:.2f} ms")


def dns(cluster: Cluster, agent: Agent, ip: str, seconds: int) -> None:
    dnsperf = tool("dnsperf")
    if not dnsperf:
        return
    measure_dns("hearsay", dnsperf, cluster.directory, ip, DNS_PORT, seconds)
    for name, arguments in (("dnsmasq", dnsmasq), ("unbound", unbound)):
        program = tool(name)
        if not program:
            continue
        port = free_port(ip)
        peer = Program(cluster, name, program, *arguments(cluster.directory, ip, port),
                       is_ready=lambda: answer_times(ip, port, 0.01)[0] < 1000).start()
        measure_dns(name, dnsperf, cluster.directory, ip, port, seconds)
        peer.kill()


def waiting_reads(agent: HearsayAgent, ip: str, count: int = 1000) -> None:
    path = "/v1/health/service/web"
    request = f"GET {path}{{}} HTTP/1.1\r\nHost: {ip}\r\n\r\n"

    def open_with(words: str) -> socket.socket:
        client = socket.create_connection((ip, CONSUL_PORT))
        client.sendall(request.format(words).encode())
        return client

    with open_with("") as first:
        found = re.search(rb"(?i)x-consul-index: (\d+)", first.recv(65536))
    assert found
    before = memory_kib(agent)
    clients = [open_with(f"?index={found[1].decode()}&wait=5m") for _ in range(count)]
    time.sleep(2)
    row(f"memory of {count} reads that wait", f"{(memory_kib(agent) - before) / 1024:.1f} MiB")
    agent.api("PUT", "/v1/instances/web0", {"name": "web", "port": 81, "address": PLACES[0]})
    began = time.monotonic()
    for client in clients:
        assert client.recv(65536).startswith(b"HTTP/1.1 200")
        client.close()
    row("until all have the change", f"{time.monotonic() - began:.2f} s")


def one(cluster: Cluster, seconds: int) -> None:
    agent = configure(cluster.hearsay("a")).start()
    ip = agent.api_ip
    for number, place in enumerate(PLACES):
        agent.api("PUT", f"/v1/instances/web{number}", {"name": "web", "port": 80, "address": place})
    wait_until("it has all", lambda: len(agent.api("GET", "/v1/services/web")["instances"]) == len(PLACES))
    dns(cluster, agent, ip, seconds)
    if wrk := tool("wrk"):
        said = subprocess.run([wrk, "-t1", "-c32", f"-d{seconds}s", "--latency", f"http://{ip}:{CONSUL_PORT}/v1/health/service/web"],
                              capture_output=True, text=True, timeout=seconds + 60, check=True).stdout
        rate, slow = re.search(r"Requests/sec:\s+([\d.]+)", said), re.search(r"99%\s+(\S+)", said)
        assert rate and slow and "Non-2xx" not in said, said
        row("reads of health a second, 32 connections; 99th percentile", f"{float(rate[1]):.0f}; {slow[1]}")
    waiting_reads(agent, ip)


# ---- readers ----

class Http:
    """A connection to an HTTP port that stays open."""

    def __init__(self, ip: str, port: int) -> None:
        self.connection = http.client.HTTPConnection(ip, port, timeout=120)
        self.status = 0
        self.headers = http.client.HTTPMessage()

    def send(self, method: str, path: str, body: object = None) -> None:
        self.connection.request(method, path, None if body is None else json.dumps(body).encode())

    def receive(self) -> bytes:
        answer = self.connection.getresponse()
        self.status, self.headers = answer.status, answer.headers
        return answer.read()

    def ask(self, method: str, path: str, body: object = None) -> bytes:
        self.send(method, path, body)
        answer = self.receive()
        if self.status not in (200, 404):
            raise ValueError(f"{method} {path}: {self.status} {answer!r}")
        return answer

    def index_of(self, path: str) -> str:
        """The index with which a blocking read of Consul's API waits for the next change."""
        self.ask("GET", path)
        return self.headers["X-Consul-Index"]


def add_keys(agent: HearsayAgent, first: int, end: int) -> None:
    for start in range(first, end, 250):
        changes = [{"key": f"app/{number // 1000}/key{number}", "value": "0123456789" * 7}
                   for number in range(start, min(start + 250, end))]
        agent.api("POST", "/v1/kv", {"changes": changes})


def wake_watchers(agent: HearsayAgent, count: int) -> tuple[float, int, int, int]:
    """Lets watchers of all keys wait, and changes one. Returns DNS's longest wait in milliseconds, the most memory in KiB,
    and how many answers were cut and refused."""
    client = Http(agent.ip, CONSUL_PORT)
    url = f"http://{agent.ip}:{CONSUL_PORT}/v1/kv/app/?recurse&index={client.index_of('/v1/kv/app/?recurse')}"
    curls = [subprocess.Popen(["curl", "-s", "-m", "100", "-o", "/dev/null", "-w", "%{http_code}", url], stdout=subprocess.PIPE)
             for _ in range(count)]
    time.sleep(2)
    longest, memory, written = 0.0, 0, False
    with ProcessPoolExecutor(1) as beside:
        while any(curl.poll() is None for curl in curls):
            times = beside.submit(answer_times, agent.ip, DNS_PORT, 1, 60)
            if not written:
                time.sleep(0.2)
                client.ask("PUT", "/v1/kv/app/changed", time.time())
                written = True
            while not times.done():
                memory = max(memory, memory_kib(agent))
                time.sleep(0.01)
            longest = max(longest, times.result()[-1])
    refused = sum(curl.communicate()[0] == b"503" for curl in curls)
    return longest, memory, sum(curl.returncode != 0 for curl in curls), refused


def registrations(cluster: Cluster, count: int) -> None:
    agent = cluster.hearsay(f"r{count}", "--data-dir", f"r{count}").start()
    client, seconds = Http(agent.ip, 7980), [cpu_seconds(agent)]
    for method in ("PUT", "DELETE"):
        for number in range(count):
            body = {"name": f"s{number}", "port": 8000 + number, "check": {"ttl": "1h", "status": "passing"}}
            client.ask(method, f"/v1/instances/w{number}", body if method == "PUT" else None)
        time.sleep(0.5)  # for what is published and saved after the answer
        seconds.append(cpu_seconds(agent))
    row(f"CPU time of {count} registrations; of their removal", f"{seconds[1] - seconds[0]:.2f} s; {seconds[2] - seconds[1]:.2f} s")
    agent.kill()


def status_of(client: socket.socket) -> bytes:
    try:
        return client.recv(65536)[9:12]
    except OSError:
        return b""


def many_waiting(agent: HearsayAgent, port: int, count: int) -> None:
    if port == CONSUL_PORT:
        path = f"/v1/health/service/web?wait=5m&index={Http(agent.ip, port).index_of('/v1/health/service/web')}"
    else:
        path = f"/v1/services/web?timeout=5m&wait_change={agent.api('GET', '/v1/services/web')['version']}"
    before, clients = memory_kib(agent), []
    for _ in range(count):
        clients.append(socket.create_connection((agent.ip, port), 30))
        clients[-1].sendall(f"GET {path} HTTP/1.1\r\nHost: {agent.ip}\r\n\r\n".encode())
    time.sleep(2)
    memory = memory_kib(agent) - before
    with ProcessPoolExecutor(1) as beside:
        times = beside.submit(answer_times, agent.ip, DNS_PORT, 3, 60)
        time.sleep(0.5)
        began = time.monotonic()
        agent.api("PUT", "/v1/instances/web", {"name": "web", "port": port, "address": PLACES[0]})
        answered = sum(status_of(client) == b"200" for client in clients)
        took = time.monotonic() - began
        row(f"{count} reads wait on port {port}: answered; within; memory; DNS's longest wait",
            f"{answered}; {took:.2f} s; {memory / 1024:.0f} MiB; {times.result()[-1]:.0f} ms")
    for client in clients:
        client.close()
    time.sleep(1)


def sync_one_key(cluster: Cluster, agent: HearsayAgent, keys: int) -> None:
    file = cluster.directory / "synced/probe"
    client = Http(agent.ip, CONSUL_PORT)
    sync = Program(cluster, "sync", HEARSAY, "kv", "sync", file.parent, "--prefix", "app/", "--http", agent.http)

    def seconds_until_there(value: int) -> float:
        began = time.monotonic()
        client.connection.close()  # it may have been idle for too long
        client.ask("PUT", "/v1/kv/app/probe", value)
        while not (file.exists() and file.read_text() == str(value)):
            assert sync.is_running(), sync.log_text()
            time.sleep(0.005)
        return time.monotonic() - began

    sync.launch()
    seconds = []
    for value in range(3):
        seconds.append(seconds_until_there(value))
        time.sleep(1)
    row(f"kv sync of {keys} keys: the first time; one changed key, twice", "; ".join(f"{each:.2f} s" for each in seconds))
    sync.kill()


def readers(cluster: Cluster, keys: int, waiting: int, services: int) -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    registrations(cluster, services // 10)
    registrations(cluster, services)
    agent = configure(cluster.hearsay("a")).start()
    agent.api("PUT", "/v1/instances/web", {"name": "web", "port": 80, "address": PLACES[0]})
    wait_until("it has the service", lambda: agent.api("GET", "/v1/services/web")["instances"])
    for port in (7980, CONSUL_PORT):
        many_waiting(agent, port, waiting)
    if not tool("curl"):
        return
    add_keys(agent, 0, keys // 10)
    _, _, cut, refused = wake_watchers(agent, 20)
    row(f"20 watchers of {keys // 10} keys: answers that were cut; refused", f"{cut}; {refused}")
    add_keys(agent, keys // 10, keys // 2)
    row(f"20 watchers of {keys // 2} keys and one write: DNS's longest wait", f"{wake_watchers(agent, 20)[0]:.0f} ms")
    add_keys(agent, keys // 2, keys)
    time.sleep(6)  # the agent returns free memory every five seconds
    before = memory_kib(agent)
    peak = wake_watchers(agent, 10)[1]
    time.sleep(15)
    row(f"10 watchers of {keys} keys: memory before; at most; 15 s later",
        "; ".join(f"{kib / 1024:.0f} MiB" for kib in (before, peak, memory_kib(agent))))
    sync_one_key(cluster, agent, keys)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", nargs="?", choices=["one", "many", "readers", "all"], default="all")
    parser.add_argument("--agents", type=int, default=100, help="how many (100)")
    parser.add_argument("--services", type=int, default=1000, help="how many (1000)")
    parser.add_argument("--seconds", type=int, default=30, help="of each measurement of traffic (30)")
    parser.add_argument("--rounds", type=int, default=10, help="processes that are killed (10)")
    parser.add_argument("--keys", type=int, default=200_000, help="for `readers` (200000)")
    parser.add_argument("--waiting", type=int, default=10_000, help="reads that wait, for `readers` (10000)")
    words = parser.parse_args()
    for what in ("one", "many") if words.what == "all" else (words.what,):
        with tempfile.TemporaryDirectory() as directory:
            cluster = OneNetwork(directory) if what == "many" else Cluster(directory)
            try:
                if isinstance(cluster, OneNetwork):
                    many(cluster, words.agents, words.services, words.seconds, words.rounds)
                elif what == "readers":
                    readers(cluster, words.keys, words.waiting, words.services)
                else:
                    one(cluster, seconds=5)
            finally:
                cluster.close()


if __name__ == "__main__":
    main()
