#!/usr/bin/python3
"""Shows what one real agent costs in a cluster of 100, 1,000 and 10,000 members with 17.2 instances each. It needs root and nft.

    script/bench capacity                     three minutes
    script/bench capacity --members 2000      other sizes

The agent joins a second real agent, and copies all members and instances from it. The other members are imitated: they answer
pings, and send changes of health, but do not gossip. So the figures leave out answering their probes, and passing on rumors.
"""
import argparse
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from agents import NAMESPACE, Fleet, WrongResultError, cpu_ms_of, enter_namespace, ip_of, memory_mib_of
from crowd import Crowd

ROOT = Path(__file__).resolve().parents[2]
SEED, NEWCOMER = 0, 1
GOSSIP_PORT = 7946
INSTANCES_PER_MEMBER = 17.2
SERVICES = 200
CHANGES, CHANGES_PER_SECOND = 200, 20
REST_SECONDS = 15


def health_of(service: str, health: str) -> dict[str, str]:
    return {f"health:{service}": f"{health}\ncheck {health} http service:{service} Service\\ '{service}'\\ check"}


def values_of(member: int) -> dict[str, str]:
    """Every member has an instance of `web`, so that one service grows with the cluster."""
    first, end = (round(INSTANCES_PER_MEMBER * number) for number in (member, member + 1))
    values = {}
    for service in ["web", *(f"backend-{number % SERVICES}" for number in range(first + 1, end))]:
        values[f"service:{service}"] = f"service {service}\nport {20000 + member}\ntag v1.42.0\ntag production"
        values |= health_of(service, "passing")
    return values


def instances_at(fleet: Fleet, agent: int, health: str) -> int:
    return sum(map(int, fleet.find(agent, "/v1/services", rb'"%b": ?(\d+)' % health.encode())))


def start_until_ready(fleet: Fleet, agent: int, *options: str) -> None:
    fleet.start_with(agent, *options)
    fleet.wait_until(lambda number: fleet.call(number, "GET", "/v1/ready") is not None, [agent])


def fill_seed(fleet: Fleet, crowd: Crowd) -> None:
    """The seed founds the cluster, and gets the crowd's table in its first periodic exchange."""
    start_until_ready(fleet, SEED, "--set", "swim.push_pull_interval=5s")
    crowd.introduce((ip_of(SEED), GOSSIP_PORT))
    fleet.wait_until(lambda number: fleet.count(number, "/v1/members", rb'"status": ?"alive"') > len(crowd.names))
    for member in range(len(crowd.names)):
        crowd.publish(member, values_of(member), (ip_of(SEED), GOSSIP_PORT))
        if member % 10 == 0:  # more would overflow its socket
            crowd.wait_until_read((ip_of(SEED), GOSSIP_PORT))
    crowd.wait_until_read((ip_of(SEED), GOSSIP_PORT))


def change_health(fleet: Fleet, crowd: Crowd) -> float:
    """Returns the newcomer's CPU time in ms."""
    critical: set[int] = set()
    before = cpu_ms_of(fleet.agents[NEWCOMER])
    for member in random.Random(1).choices(range(len(crowd.names)), k=CHANGES):
        critical ^= {member}
        crowd.publish(member, health_of("web", "critical" if member in critical else "passing"), (ip_of(NEWCOMER), GOSSIP_PORT))
        time.sleep(1 / CHANGES_PER_SECOND)
    took = cpu_ms_of(fleet.agents[NEWCOMER]) - before
    fleet.wait_until(lambda number: instances_at(fleet, number, "critical") == len(critical), [NEWCOMER])
    return took


def measure(program: Path, members: int) -> None:
    fleet, crowd = Fleet(str(program), 2, patience=60), Crowd(members)
    fill_seed(fleet, crowd)
    began = time.monotonic()
    start_until_ready(fleet, NEWCOMER, "--join", ip_of(SEED))
    ready = time.monotonic() - began
    instances = round(members * INSTANCES_PER_MEMBER)
    if (listed := instances_at(fleet, NEWCOMER, "passing")) != instances:
        raise WrongResultError(f"the agent is ready after {ready:.1f} s with {listed} of {instances} instances")
    agent = fleet.agents[NEWCOMER]
    time.sleep(REST_SECONDS)
    joining = cpu_ms_of(agent)
    time.sleep(REST_SECONDS)
    at_rest = (cpu_ms_of(agent) - joining) / REST_SECONDS
    fleet.end([SEED])  # it would miss the changes, and ask for them
    for_change = change_health(fleet, crowd) / CHANGES
    print(f"{members:7,}{instances:11,}{ready:7.1f} s{joining / 1000:12.2f} s{memory_mib_of(agent):7.0f} MiB"
          f"{memory_mib_of(agent, 'VmHWM'):7.0f} MiB{at_rest:8.2f} ms/s{for_change:9.2f} ms", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(prog="script/bench capacity", description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--members", type=int, nargs="+", default=[100, 1000, 10_000], help="1 to 40,000")
    parser.add_argument("--program", type=Path, default=ROOT / "build/release/hearsay")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)  # the working directory
    options = parser.parse_args()
    if not all(1 <= members <= 40_000 for members in options.members):
        parser.error("take 1 to 40,000 members")
    if os.geteuid() != 0 or not shutil.which("nft"):
        parser.error("it runs in a network namespace, so it needs root and the package nftables")
    program = options.program.resolve()
    if options.inside:
        enter_namespace(options.inside)
        measure(program, options.members[0])
        return 0
    print("members  instances    ready  CPU, joining     memory       peak      at rest  one change", flush=True)
    for members in options.members:
        with tempfile.TemporaryDirectory() as directory:
            if subprocess.call([*NAMESPACE, sys.executable, __file__, "--program", program, "--members", str(members),
                                "--inside", directory]) != 0:
                return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
