"""Reads the JUnit files of the test runners, for script/test.

  results.py counts FILE         "TESTS FAULTS": how many ran, and how many of them failed or were skipped
  results.py faults FILE         each failed test, and the first line of its message
  results.py slowest DIRECTORY   the ten slowest tests of all files in the directory
"""
import sys
import xml.etree.ElementTree as xml
from pathlib import Path

SLOWEST = 10


def cases(file: Path) -> list[xml.Element]:
    try:
        return list(xml.parse(file).iter("testcase"))
    except (OSError, xml.ParseError):  # the runner was killed
        return []


def fault_of(case: xml.Element) -> xml.Element | None:
    """The failure of a test. A skipped test counts as failed, because it could not run."""
    return next((part for part in case if part.tag in ("failure", "error", "skipped")), None)


def name_of(case: xml.Element) -> str:
    return f"{case.get('classname')}.{case.get('name')}"


def counts(file: Path) -> str:
    found = cases(file)
    # googletest reports disabled tests as "notrun".
    faults = [case for case in found if fault_of(case) is not None or case.get("status") == "notrun"]
    return f"{len(found)} {len(faults)}"


def faults(file: Path) -> str:
    lines = []
    for case in cases(file):
        fault = fault_of(case)
        if fault is not None:
            why = (fault.get("message") or "").strip().split("\n")[0][:300]
            lines.append(f"  {name_of(case)}: {why}")
    return "\n".join(lines)


def slowest(directory: Path) -> str:
    times = [(float(case.get("time", 0)), name_of(case)) for file in directory.rglob("*.xml") for case in cases(file)]
    return "\n".join(f"  {seconds:6.1f} s  {name}" for seconds, name in sorted(times, reverse=True)[:SLOWEST])


if __name__ == "__main__":
    print({"counts": counts, "faults": faults, "slowest": slowest}[sys.argv[1]](Path(sys.argv[2])))
