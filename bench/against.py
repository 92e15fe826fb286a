#!/usr/bin/python3
"""Runs two builds of the cluster benchmark in turn, and prints their figures with the ratios.

    script/bench cluster --against COMMIT [--runs N] [options of script/bench cluster]

Ends with status 1 if a member at rest costs a quarter more than it did.
"""
import argparse
import json
import statistics
import subprocess
import sys
from collections import defaultdict

HEAVIER = 1.25

# By number of nodes and driver, then by figure: its value in each run.
Figures = dict[tuple[int, str], dict[str, list[float]]]


def measure(program: str, options: list[str], figures: Figures) -> None:
    ran = subprocess.run([program, *options, "--format", "json"], stdout=subprocess.PIPE, text=True)
    if ran.returncode != 0:
        sys.exit(f"{program} ended with status {ran.returncode}")
    for run in json.loads(ran.stdout)["runs"]:
        for key, value in run["figures"].items():
            figures.setdefault((run["nodes"], run["subject"]), defaultdict(list))[key].append(value)


def is_heavier(key: str, before: float, now: float) -> bool:
    # A single exchange of tables can double a figure near zero.
    return key.startswith(("rest_", "memory_")) and now > before * HEAVIER and now > before + 1


def compare(name: str, before: Figures, now: Figures) -> bool:
    """Prints the medians. False if something has become heavier."""
    light = True
    for (nodes, driver), figures in now.items():
        print(f"{f'{nodes} nodes, {driver}':<34}{name:>12}{'now':>12}{'ratio':>8}")
        for key, values in figures.items():
            new = statistics.median(values)
            if key not in before[nodes, driver]:
                print(f"  {key:<32}{'-':>12}{new:>12.2f}")
                continue
            old = statistics.median(before[nodes, driver][key])
            heavier = is_heavier(key, old, new)
            light = light and not heavier
            ratio = f"{new / old:.2f}" if old else "-"
            print(f"  {key:<32}{old:>12.2f}{new:>12.2f}{ratio:>8}{'  heavier' if heavier else ''}")
    return light


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     allow_abbrev=False)
    parser.add_argument("name", help="of the earlier commit")
    parser.add_argument("before", help="its benchmark")
    parser.add_argument("now", help="the benchmark of this checkout")
    parser.add_argument("--runs", type=int, default=1, help="of each; figures are medians")
    given, options = parser.parse_known_args()
    before: Figures = {}
    now: Figures = {}
    for _ in range(given.runs):
        measure(given.before, options, before)
        measure(given.now, options, now)
    return 0 if compare(given.name, before, now) else 1


if __name__ == "__main__":
    sys.exit(main())
