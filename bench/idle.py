#!/usr/bin/python3
"""What an idle agent costs: real agents with a data directory, the HTTP API, DNS, Consul's API and Serf's RPC.

    script/bench idle                  20 agents for a minute
    script/bench idle --peer serf      and as many Serf agents after them

PSS divides the pages that processes share among them, so it falls with the number of agents.
"""
import argparse
import statistics
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.cluster import Agent, Cluster, HearsayAgent, SerfAgent  # noqa: E402

SETTLE_SECONDS = 10


def memory_mb(agent: Agent, field: str) -> float:
    lines = Path(f"/proc/{agent.process.pid}/smaps_rollup").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field + ":")) * 1024 / 1e6


def cpu_ms(agent: Agent) -> float:
    threads = Path(f"/proc/{agent.process.pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e6


def start(cluster: Cluster, kind: str, name: str) -> HearsayAgent | SerfAgent:
    if kind == "serf":
        return cluster.serf(name, profile="lan").start()
    agent = cluster.hearsay(name, "--data-dir", cluster.directory / name, profile="lan")
    for server in ("dns", "consul", "serf_rpc"):
        agent.flags += ["--set", f"{server}={agent.ip}"]
    return agent.start()


def measure(kind: str, count: int, seconds: float) -> None:
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(directory)
        try:
            agents = [start(cluster, kind, f"n{number}") for number in range(count)]
            for agent in agents[1:]:
                agent.join(agents[0])
            time.sleep(SETTLE_SECONDS)
            before = sum(map(cpu_ms, agents))
            time.sleep(seconds)
            cpu = (sum(map(cpu_ms, agents)) - before) / count / seconds * 60
            pss, own = (statistics.median(memory_mb(agent, field) for agent in agents) for field in ("Pss", "Pss_Anon"))
            print(f"{kind:<8} PSS {pss:.2f} MB, of which {own:.2f} MB are not files; CPU {cpu:.1f} ms a minute", flush=True)
        finally:
            cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(prog="script/bench idle", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agents", type=int, default=20)
    parser.add_argument("--for", dest="seconds", type=float, default=60, help="seconds at rest")
    parser.add_argument("--peer", choices=["serf"])
    given = parser.parse_args()
    if not 1 <= given.agents <= 200 or given.seconds <= 0:
        parser.error("take 1 to 200 agents, and more than 0 seconds")
    for kind in filter(None, ("hearsay", given.peer)):
        measure(kind, given.agents, given.seconds)


if __name__ == "__main__":
    main()
