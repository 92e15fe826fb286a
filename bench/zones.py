#!/usr/bin/python3
"""Three data centres in the simulator: a flat cluster, a flat one with long timeouts, and one with zones.

    bench/zones.py                   all three, some minutes
    bench/zones.py --only zones      one of them

They are 40, 80 and 120 ms apart, one way, and the lines lose up to 1 % of the datagrams.
"""
from __future__ import annotations

import argparse
import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "tests"))
from support.cluster import HEARSAY  # noqa: E402

Report = dict[str, Any]
DESIGNS = {
    "flat": "",
    "patient": "--set crash.silence_max=90s --set swim.suspicion_mult=40",
    "zones": "--zoned",
}
LINES = ((0, 1, "latency=40ms,loss=0.005"), (1, 2, "latency=80ms,loss=0.01"), (0, 2, "latency=120ms,loss=0.01"))


def mistakes(report: Report) -> str:
    notices = report["zones"]["notices"] / report["nodes"]
    return (f"{report['false_deaths']} false deaths, {report['false_suspicions']} false suspicions, {notices:.0f} notices per "
            f"node, {report['bytes_per_node_s']:.0f} B/s per node, peak {report['peak_bytes_per_node_s']:.0f}")


def cut(report: Report) -> str:
    zones = report["zones"]
    return f"{mistakes(report)}; all say cut off at {zones['last_cut_off_s']}, back at {zones['last_back_s']}"


def detection(report: Report) -> str:
    return f"first {report['detection']['first_s']} s, all {report['detection']['all_s']} s"


def update(report: Report) -> str:
    return f"all {report['dissemination']['all_s']} s, {report['counters']['zone_rumors']} copies by gateways"


# What happens, the members of each zone, the faults, and what to show.
CASES: list[tuple[str, int, str, Callable[[Report], str]]] = [
    ("at rest", 100, "--for 300s", lambda report: f"{report['zones']['bytes_across_per_s']:.0f} B/s between zones"),
    ("a zone is cut off from 20 s to 80 s", 100, "--for 120s --cut 0-99@20s+60s", cut),
    ("... for 5 s", 100, "--for 50s --cut 0-99@20s+5s", mistakes),
    ("its line flaps for a minute", 100, "--for 100s --flap 0-99@20s+60s/2s", mistakes),
    ("a crash", 100, "--for 40s --crash 7@20s", detection),
    ("... 10 s before a cut ends", 100, "--for 70s --cut 0-99@20s+30s --crash 7@40s", detection),
    ("a machine loses its power", 100, "--for 140s --power-off 7@20s", detection),
    ("a tag changes", 100, "--for 30s --tags 5@20s", update),
    ("hub and spoke", 10, "--for 180s --cut 10-19:20-29@0s+180s", mistakes),
    ("... and a crash in a spoke", 10, "--for 40s --cut 10-19:20-29@0s+40s --crash 15@20s", detection),
    ("a zone splits, both halves reach the others", 10, "--for 100s --cut 0-4:5-9@20s+60s", mistakes),
]


def simulate(size: int, words: str) -> Report:
    nodes = [f"{zone * size}-{zone * size + size - 1}" for zone in range(3)]
    command = [str(HEARSAY), "sim", "cluster", "--joined", "--nodes", str(3 * size), "--latency", "300us", "--format", "json"]
    command += ["--set", "measure.from=10s"]  # until then, the nodes open their lifelines
    for name in "abc":
        command += ["--zone", f"{name}:{size}"]
    for one, other, path in LINES:
        command += ["--link", f"{nodes[one]}:{nodes[other]} {path}", "--link", f"{nodes[other]}:{nodes[one]} {path}"]
    report: Report = json.loads(subprocess.run(command + words.split(), stdout=subprocess.PIPE, check=False).stdout)
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=DESIGNS)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    for what, size, faults, show in CASES:
        print(f"{what} (3 x {size})")
        for design in [options.only] if options.only else DESIGNS:
            print(f"  {design:<8} {show(simulate(size, f'{faults} {DESIGNS[design]} --seed {options.seed}'))}", flush=True)


if __name__ == "__main__":
    main()
