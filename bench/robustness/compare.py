#!/usr/bin/python3
"""Shows how long a write takes to reach the last of 100 simulated members, under load, loss and deaths.

    script/bench robustness                     this checkout
    script/bench robustness --against COMMIT    with the ratios to that commit

The time is virtual, so the figures do not depend on the machine. Bytes are for each write and member. The exit status is 1
if, with loss or deaths, the median or the 90th percentile is more than a fifth above that of the other commit.
"""
import argparse
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RATIO_MAX = 1.2
TIMES = ("median_ms", "p90_ms")
FIGURES = (*TIMES, "bytes")
Case = dict[str, float]


def simulate(checkout: Path) -> Iterator[Case]:
    build = checkout / "build/release"
    program = build / "robustness"
    subprocess.run(["g++", "-std=c++23", "-O1", "-DNDEBUG", f"-I{checkout}/src", f"-I{checkout}/include", "-o", program,
                    Path(__file__).with_name("cases.cc"), f"-L{build}", "-lhearsay_testing", "-lhearsay_core", "-lz"], check=True)
    with subprocess.Popen(program, stdout=subprocess.PIPE) as process:
        yield from map(json.loads, process.stdout or ())
    if process.returncode != 0:
        sys.exit(f"{program} has ended with status {process.returncode}")


def is_too_slow(case: Case, earlier: Case) -> bool:
    return bool(case["loss"] or case["third_dies"]) and any(case[time] > RATIO_MAX * earlier[time] for time in TIMES)


def main() -> int:
    parser = argparse.ArgumentParser(prog="script/bench robustness", description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--earlier-checkout", type=Path, help="compare with this one; --against builds it")
    checkout = parser.parse_args().earlier_checkout
    earlier_cases = simulate(checkout) if checkout else None
    status = 0
    print(f"writes/s  loss  deaths{'median, ms':>16}{'90 %, ms':>16}{'bytes':>16}")
    for case in simulate(ROOT):
        earlier = next(earlier_cases) if earlier_cases else None
        cells = [f"{case[figure]}" + (f" ({case[figure] / earlier[figure]:.2f})" if earlier else "") for figure in FIGURES]
        if earlier and is_too_slow(case, earlier):
            cells.append("TOO SLOW")
            status = 1
        print(f"{case['rate']:8}{case['loss']:4} %{'a third' if case['third_dies'] else 'none':>8}"
              + "".join(cell.rjust(16) for cell in cells), flush=True)
    return status


if __name__ == "__main__":
    sys.exit(main())
