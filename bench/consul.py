#!/usr/bin/python3
"""Ten agents beside ten of Consul, three of them servers, on the same work through Consul's API. Both have a data
directory and their default timing for a LAN, and run one after the other on loopback addresses.

$CONSUL or the PATH names Consul's program. Reads and writes are counted with wrk if it is installed; otherwise with a
client in Python, which is slower than either agent.
"""
from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from services import Http, question_bytes

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "tests"))
from support.cluster import Agent, Cluster  # noqa: E402
from support.loss import memory_kib  # noqa: E402
from support.services import CONSUL_PORT, DNS_PORT, Program, configure  # noqa: E402

SERVERS = 3
CONNECTIONS = 16


def hearsay_agent(cluster: Cluster, name: str, ips: list[str], number: int) -> Agent:
    seeds = ["--join", f"{ips[0]}:7946"] if number else []
    return configure(cluster.hearsay(name, "--data-dir", name, *seeds, ip=ips[number], profile="lan"))


def consul_agent(program: str, cluster: Cluster, name: str, ips: list[str], number: int) -> Agent:
    config = {"node_name": name, "data_dir": str(cluster.directory / name), "bind_addr": ips[number],
              "client_addr": ips[number], "disable_update_check": True, "retry_interval": "200ms",
              "retry_join": ips[:1] if number else []}
    if number < SERVERS:
        config |= {"server": True, "bootstrap_expect": SERVERS, "ports": {"serf_wan": -1}}
    path = cluster.directory / f"{name}.json"
    path.write_text(json.dumps(config))
    return Program(cluster, name, program, "agent", "-config-file", path)


def seconds_until(what: str, condition: Callable[[], object]) -> float:
    began = time.monotonic()
    last: object = None
    while time.monotonic() < began + 60:
        try:
            if condition():
                return time.monotonic() - began
        except (OSError, ValueError) as error:
            last = error
        time.sleep(0.005)
    sys.exit(f"after a minute still not: {what}; the last error was {last!r}")


def until_seen(writer: Http, reader: Http, path: str, change: Callable[[str], tuple[str, object]], rounds: int) -> str:
    """The median time from a change at one agent until a blocking read of `path` at another has it."""
    times = []
    for number in range(rounds + 1):
        target, body = change(f"round{number}x")
        index, before = reader.index_of(path), reader.ask("GET", path)
        reader.send("GET", f"{path}?index={index}&wait=30s")
        time.sleep(0.2 + 0.037 * (number % 7))  # out of step with the agents' timers
        began = time.monotonic()
        writer.send("PUT", target, body)
        while reader.receive() == before:
            reader.send("GET", f"{path}?index={reader.headers['X-Consul-Index']}&wait=30s")
        times.append(time.monotonic() - began)
        writer.receive()
        assert writer.status == 200 and reader.status == 200, (writer.status, reader.status)
    return f"{statistics.median(times[1:]) * 1000:.1f} ms"


def count_answers(ip: str, method: str, path: str, seconds: int) -> int:
    clients, count = [Http(ip, CONSUL_PORT) for _ in range(CONNECTIONS // 2)], 0
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        for client in clients:
            count += 1
            client.send(method, path.format(count % 1000), count if method == "PUT" else None)
        for client in clients:
            client.receive()
            assert client.status == 200, client.status
    return count


def rate(directory: Path, ip: str, method: str, path: str, seconds: int) -> str:
    """Answers a second. `{}` in the path stands for a thousand different numbers, and each write has a new value."""
    wrk = shutil.which("wrk")
    if not wrk:
        with ProcessPoolExecutor(2) as pool:
            counts = [pool.submit(count_answers, ip, method, path, seconds) for _ in range(2)]
            return f"{sum(count.result() for count in counts) / seconds:.0f}"
    script = directory / "requests.lua"
    body = "tostring(n)" if method == "PUT" else "nil"
    script.write_text(f'n = 0\nrequest = function() n = n + 1\n'
                      f'return wrk.format("{method}", string.format("{path.format("%d")}", n % 1000), nil, {body}) end\n')
    said = subprocess.run([wrk, "-t1", f"-c{CONNECTIONS}", f"-d{seconds}s", "-s", script, f"http://{ip}:{CONSUL_PORT}"],
                          capture_output=True, text=True, timeout=seconds + 60, check=True).stdout
    found = re.search(r"Requests/sec:\s+([\d.]+)", said)
    assert found and "Non-2xx" not in said, said
    return f"{float(found[1]):.0f}"


def addresses_in_dns(ip: str) -> int:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(1)
        client.sendto(question_bytes(), (ip, DNS_PORT))
        answer = client.recv(4096)
    if answer[3] & 15 not in (0, 3):
        raise ValueError(f"DNS answers with the error {answer[3] & 15}")
    return int.from_bytes(answer[6:8], "big")


def measure(cluster: Cluster, make: Callable[[Cluster, str, list[str], int], Agent], words: argparse.Namespace) -> dict[str, str]:
    ips = [f"{cluster.network}.{number + 11}" for number in range(words.agents)]
    agents = [make(cluster, f"n{number}", ips, number) for number in range(words.agents)]
    rows = {}
    began = time.monotonic()
    for agent in agents:
        agent.launch()
    for ip in ips:
        seconds_until(f"{ip} lists all nodes",
                      lambda: len(json.loads(Http(ip, CONSUL_PORT).ask("GET", "/v1/catalog/nodes"))) == len(ips))
    rows["start until every agent lists all nodes"] = f"{time.monotonic() - began:.2f} s"
    time.sleep(3)

    # Neither is a server of Consul: applications talk to the agent of their own machine.
    here, there = ips[-1], ips[-2]
    writer, reader = Http(here, CONSUL_PORT), Http(there, CONSUL_PORT)
    rows[f"register until seen at another agent, median of {words.rounds}"] = until_seen(
        writer, reader, "/v1/health/service/web",
        lambda mark: ("/v1/agent/service/register", {"Name": "web", "Port": 80, "Address": "127.1.0.1", "Tags": [mark]}),
        words.rounds)
    rows[f"write until read at another agent, median of {words.rounds}"] = until_seen(
        writer, reader, "/v1/kv/probe", lambda mark: ("/v1/kv/probe", mark), words.rounds)
    rows["memory of all agents"] = f"{sum(map(memory_kib, agents)) / 1024:.0f} MiB"
    rows["reads of health a second"] = rate(cluster.directory, there, "GET", "/v1/health/service/web", words.seconds)
    rows["writes of keys a second"] = rate(cluster.directory, here, "PUT", "/v1/kv/load/{}", words.seconds)
    time.sleep(3)
    rows["memory of all agents after that"] = f"{sum(map(memory_kib, agents)) / 1024:.0f} MiB"

    seconds_until("DNS has the service", lambda: addresses_in_dns(there) == 1)
    began = time.monotonic()
    agents[-1].kill()
    seconds_until("DNS no longer has the service", lambda: addresses_in_dns(there) == 0)
    rows["kill -9 of an agent until its service is out of another's DNS"] = f"{time.monotonic() - began:.2f} s"
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agents", type=int, default=10, help="of each kind, at least 5 (10)")
    parser.add_argument("--rounds", type=int, default=24, help="registrations and writes that are timed (24)")
    parser.add_argument("--seconds", type=int, default=4, help="of counting reads, and writes (4)")
    words = parser.parse_args()
    if words.agents < SERVERS + 2 or words.rounds < 1 or words.seconds < 1:
        parser.error(f"it takes at least {SERVERS + 2} agents, one round and one second")
    program = shutil.which(os.environ.get("CONSUL", "consul"))
    if not program:
        sys.exit("Consul's program was not found: put it on the PATH, or name it in $CONSUL. It is a package of conda-forge "
                 "(`micromamba create -n consul -c conda-forge consul`), and is at https://releases.hashicorp.com/consul/")
    consul = os.path.abspath(program)
    makers: list[Callable[[Cluster, str, list[str], int], Agent]] = [hearsay_agent, lambda *given: consul_agent(consul, *given)]
    columns = []
    for make in makers:
        with tempfile.TemporaryDirectory() as directory:
            cluster = Cluster(directory)
            try:
                columns.append(measure(cluster, make, words))
            except BaseException:
                cluster.dump_logs(5)
                raise
            finally:
                cluster.close()
    print(f"{f'{words.agents} agents':<64} {'hearsay':>10} {'Consul':>10}")
    for what in columns[0]:
        print(f"{what:<64} {columns[0][what]:>10} {columns[1][what]:>10}")


if __name__ == "__main__":
    main()
