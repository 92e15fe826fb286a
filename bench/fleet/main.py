#!/usr/bin/python3
"""Takes a fleet of real agents through a working day, and shows what each step costs each agent. It needs root and nft.

    script/bench fleet                          200 agents, about ten minutes
    script/bench fleet --against COMMIT         that commit first, and then the ratios
    script/bench fleet --agents 20 --only writes,rollout

The agents share a key, and have their data directories on a tmpfs. 200 of them overload a small machine, so read the
CPU time and the bytes rather than the seconds. The exit status is 1 if a step did not have the right result.
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import astuple
from pathlib import Path

from agents import NAMESPACE, Cost, Fleet, WrongResultError, enter_namespace
from day import PARTS, Day

ROOT = Path(__file__).resolve().parents[2]
NAME_WIDTH = 46


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="script/bench fleet", description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agents", type=int, default=200, help="an even number, at least 10")
    parser.add_argument("--identities", action="store_true", help="in place of the shared key")
    parser.add_argument("--only", type=lambda text: text.split(","), default=list(PARTS), help="some of: " + ",".join(PARTS))
    parser.add_argument("--patience", type=float, default=180, help="seconds for one step")
    parser.add_argument("--logs", type=Path, help="copy the agents' logs to this folder")
    parser.add_argument("--program", type=Path, default=ROOT / "build/release/hearsay")
    parser.add_argument("--earlier-program", type=Path, help="compare with this one; --against builds it")
    parser.add_argument("--inside", nargs=2, type=Path, help=argparse.SUPPRESS)  # the program, and the file for its costs
    options = parser.parse_args()
    if options.agents < 10 or options.agents % 2:
        parser.error("take an even number of agents, and at least 10")
    if unknown := set(options.only) - set(PARTS):
        parser.error(f"--only knows {', '.join(PARTS)}, but not {', '.join(sorted(unknown))}")
    if os.geteuid() != 0 or not shutil.which("nft"):
        parser.error("it counts bytes in a network namespace, so it needs root and the package nftables")
    return options


def run_day(options: argparse.Namespace, program: Path, costs_file: Path) -> int:
    """Runs in the namespace."""
    logs = options.logs and options.logs.resolve()
    directory = costs_file.with_suffix("")
    directory.mkdir()
    enter_namespace(directory)
    fleet, costs, status = Fleet(str(program), options.agents, options.patience), {}, 0
    print(f"{program}: {options.agents} agents, load {os.getloadavg()[0]:.1f}; CPU time, bytes and memory are for each agent")
    for name, step in Day(fleet, options.identities).steps(options.only):
        before, error = fleet.cost(), ""
        try:
            step()
        except WrongResultError as wrong:
            error, status = f"  WRONG: {wrong}", 1
        cost = fleet.cost() - before
        costs[name] = astuple(cost)
        print(f"{name:{NAME_WIDTH}}{cost.seconds:7.1f} s{cost.cpu_ms:8.1f} ms{cost.kilobytes:9.1f} kB"
              f"{fleet.memory_mib():6.1f} MiB{error}", flush=True)
    costs_file.write_text(json.dumps(costs))
    if logs:
        logs.mkdir(parents=True, exist_ok=True)
        for log in Path().glob("*.log"):
            shutil.copy(log, logs)
    return status


def measure(program: Path) -> tuple[dict[str, Cost], int]:
    with tempfile.TemporaryDirectory() as directory:
        costs_file = Path(directory, "day.json")
        status = subprocess.call([*NAMESPACE, sys.executable, *sys.argv, "--inside", program.resolve(), costs_file])
        if not costs_file.exists():
            sys.exit(f"the run of {program} has ended early")
        return {name: Cost(*cost) for name, cost in json.loads(costs_file.read_text()).items()}, status


def print_ratios(earlier: dict[str, Cost], now: dict[str, Cost]) -> None:
    print(f"{'as ratios to the earlier program':{NAME_WIDTH}}{'time':>9}{'CPU time':>11}{'bytes':>12}")
    for name, cost in now.items():
        ratios = (f"{new / old:{width}.2f}" if old else "-".rjust(width)
                  for new, old, width in zip(astuple(cost), astuple(earlier[name]), (9, 11, 12), strict=True))
        print(f"{name:{NAME_WIDTH}}{''.join(ratios)}")


def main() -> int:
    options = parse_options()
    if options.inside:
        return run_day(options, *options.inside)
    earlier = measure(options.earlier_program)[0] if options.earlier_program else None
    now, status = measure(options.program)
    if earlier:
        print_ratios(earlier, now)
    return status


if __name__ == "__main__":
    sys.exit(main())
