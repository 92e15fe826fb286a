#!/usr/bin/python3
"""How soon a template follows a change of health, and what saving and restoring a snapshot cost."""
import argparse
import json
import random
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "tests"))
from support.cluster import HEARSAY, Cluster, HearsayAgent, wait_until  # noqa: E402
from support.files import MIB, holder  # noqa: E402

INSTANCES_PER_AGENT = 250
TEMPLATE = "{{#services.app}}\nserver {{host}}:{{port}};\n{{/services.app}}\n"


def measure_template(cluster: Cluster, instances: int) -> None:
    reader, *backends = cluster.started(1 + instances // INSTANCES_PER_AGENT, profile="lan")
    for agent in backends:
        for port in range(1, INSTANCES_PER_AGENT + 1):
            agent.api("PUT", f"/v1/instances/app-{port}", {"name": "app", "port": port, "check": {"ttl": "1h", "status": "passing"}})
    reader.ask("kv", "put", "web/conf.mustache", TEMPLATE)
    conf = cluster.directory / "web/conf"
    command = [HEARSAY, "kv", "sync", conf.parent, "--prefix", "web/", "--templates", "--stages", "1"]
    sync = subprocess.Popen(command, env=reader.environment(), stdout=subprocess.DEVNULL)
    try:
        wait_until("all are in the file", lambda: conf.read_text().count("\n") == len(backends) * INSTANCES_PER_AGENT)
        times = []
        for port in range(1, 11):
            time.sleep(1.2 + port / 100)
            began = time.monotonic()
            backends[0].api("PUT", f"/v1/checks/service:app-{port}", {"health": "critical"})
            while f" {backends[0].ip}:{port};" in conf.read_text() and time.monotonic() < began + 60:
                time.sleep(0.005)
            times.append(time.monotonic() - began)
    finally:
        sync.terminate()
        sync.wait()
    print(f"a change of health among {instances} instances is in another member's file: median {statistics.median(times):.2f} s, worst {max(times):.2f} s")


def cost_of(agent: HearsayAgent, *words: str | Path) -> str:
    began, peak_kib = time.monotonic(), 0
    process = subprocess.Popen([HEARSAY, *words], env=agent.environment(), stdout=subprocess.DEVNULL)
    while process.poll() is None:
        if peak := Path(f"/proc/{process.pid}/status").read_text().partition("VmHWM:")[2]:
            peak_kib = int(peak.split()[0])
        time.sleep(0.01)
    assert process.returncode == 0, words
    return f"{time.monotonic() - began:.1f} s, {peak_kib // 1024} MiB"


def print_snapshot_costs(what: str, saved: HearsayAgent) -> None:
    path, restored = saved.cluster.directory / "snapshot", holder(saved.cluster, "restored").start()
    print(f"{what}: save {cost_of(saved, 'snapshot', 'save', path)}; restore {cost_of(restored, 'snapshot', 'restore', path)}")


def measure_keys(cluster: Cluster, count: int) -> None:
    agent, export = holder(cluster, "saved").start(), cluster.directory / "export"
    with export.open("w") as lines:
        lines.writelines(json.dumps({"key": f"app/{number:07}", "value": random.randbytes(50).hex()}) + "\n" for number in range(count))
    cost_of(agent, "kv", "import", export)
    print_snapshot_costs(f"{count} keys of 100 bytes", agent)


def measure_file(cluster: Cluster, mebibytes: int) -> None:
    agent, path = holder(cluster, "saved").start(), cluster.directory / "file"
    with path.open("wb") as file:
        file.writelines(random.randbytes(MIB) for _ in range(mebibytes))
    cost_of(agent, "file", "put", path)
    print_snapshot_costs(f"a file of {mebibytes} MiB", agent)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--instances", type=int, nargs="*", default=[1000], help="multiples of 250 (1000)")
    parser.add_argument("--keys", type=int, nargs="*", default=[20_000, 200_000], help="in a snapshot (20000 200000)")
    parser.add_argument("--mebibytes", type=int, nargs="*", default=[100, 1000], help="of a file in a snapshot (100 1000)")
    words = parser.parse_args()
    for measure, sizes in ((measure_template, words.instances), (measure_keys, words.keys), (measure_file, words.mebibytes)):
        for size in sizes:
            with tempfile.TemporaryDirectory() as directory:
                cluster = Cluster(directory)
                try:
                    measure(cluster, size)
                finally:
                    cluster.close()


main()
