#!/usr/bin/python3
"""The checks of `script/lint --tidy` that need a compiler. Prints the errors, and exits with 1 if there are any.

  compiled.py tidy BUILD     runs clang-tidy on each library as one source, so that headers are read only once
  compiled.py alone BUILD    parses each source alone, which finds the missing includes that other builds do not notice

BUILD is a directory that CMake has configured for clang: with HEARSAY_UNITY for `tidy`, and without it for `alone`.
"""
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
JOBS = int(os.environ.get("HEARSAY_JOBS") or os.cpu_count() or 1)
PACKAGES = Path("/var/lib/dpkg/status")

Includes = frozenset[str]  # as in include lines: <vector>, "base/rng.h"


class Unit(NamedTuple):
    file: Path
    compiler: str  # the command, without input and output


@cache
def file_of(include: str) -> Path | None:
    """The file of this checkout that an include line names. None for a header of the system."""
    name = re.sub(r"^(\.\./)+", "", include[1:-1])
    return next((path for folder in ("src", "include", "") if (path := ROOT / folder / name).is_file()), None)


@cache
def include_lines(file: Path) -> list[str]:
    return re.findall(r'^\s*#\s*include\s*([<"].+?[>"])', file.read_text(encoding="utf-8"), re.M)


@cache
def includes_of(file: Path) -> Includes:
    """Everything that the file includes, also through other files of this checkout."""
    found: set[str] = set()
    files = [file]
    while files:
        new = set(include_lines(files.pop())) - found
        found |= new
        files += filter(None, map(file_of, new))
    return frozenset(found)


@cache
def hash_of(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


class Passed:
    """Remembers for 30 days which units have passed a check. A unit is checked again if its command, its source, a
    header that it includes, .clang-tidy, this script or an installed package has changed."""

    def __init__(self, check: str) -> None:
        self.check = check
        self.folder = Path.home() / ".cache/hearsay/passed"
        self.folder.mkdir(parents=True, exist_ok=True)
        for old in self.folder.iterdir():
            if time.time() - old.stat().st_mtime > 30 * 86400:
                old.unlink(missing_ok=True)

    def mark_of(self, unit: Unit) -> Path:
        files = [unit.file, ROOT / ".clang-tidy", Path(__file__), *[PACKAGES] * PACKAGES.exists(),
                 *filter(None, map(file_of, sorted(includes_of(unit.file))))]
        words = [self.check, unit.compiler.replace(str(ROOT), ""), *map(hash_of, files)]
        return self.folder / hashlib.sha256("\n".join(words).encode()).hexdigest()

    def __contains__(self, unit: Unit) -> bool:
        return self.mark_of(unit).exists()

    def record(self, unit: Unit, error: str) -> str:
        if not error:
            self.mark_of(unit).touch()
        return error


def error_of(command: str, build: Path) -> str:
    """The output of a command that fails; empty if it succeeds."""
    done = subprocess.run(command, shell=True, cwd=build, capture_output=True, text=True, errors="replace")
    if done.returncode == 0:
        return ""
    return done.stdout.strip() or done.stderr.strip() or f"{command}: status {done.returncode}"


def units_of(build: Path) -> list[Unit]:
    """The sources of the libraries and of the program. Tests are left out."""
    entries = json.loads((build / "compile_commands.json").read_text())
    units = [Unit(Path(entry["file"]).resolve(), entry["command"].rpartition(" -o ")[0]) for entry in entries]
    return [unit for unit in units if not re.search(r"_test\.cc|_tests[-_]", unit.file.name)
            and (unit.file.is_relative_to(ROOT / "src") or unit.file.parent.name == "unity")]


def tidy(build: Path) -> list[str]:
    passed = Passed("tidy")

    def check(unit: Unit) -> str:
        command = f"clang-tidy-22 --quiet '--warnings-as-errors=*' -p . {shlex.quote(str(unit.file))}"
        return passed.record(unit, error_of(command, build))

    with ThreadPoolExecutor(JOBS) as pool:
        return list(pool.map(check, [unit for unit in units_of(build) if unit not in passed]))


def shared_by(units: Iterable[Unit]) -> Includes:
    """Without tables such as routes.inc, which compile only inside the header that includes them."""
    shared = frozenset.intersection(*(includes_of(unit.file) for unit in units))
    return frozenset(include for include in shared if not include.endswith('.inc"'))


def cost_of(includes: Includes) -> int:
    """Roughly how long these take to parse. A header of a library such as Boost includes many others."""
    return sum(10 if include.startswith("<") and include.endswith(".hpp>") else 1 for include in includes)


def groups_of(units: list[Unit]) -> Iterator[list[Unit]]:
    """Splits units of one command in two, again and again, as long as a part shares so many more headers that
    precompiling them saves time."""
    common = cost_of(shared_by(units))

    def saving(part: list[Unit]) -> float:
        cost = cost_of(shared_by(part))
        return len(part) * (cost - common) - 2 * cost - 30

    counts = Counter(include for unit in units for include in includes_of(unit.file))
    parts = [[unit for unit in units if include in includes_of(unit.file)]
             for include in sorted(counts) if 2 < counts[include] < len(units)]
    best = max(parts, key=saving, default=None)
    if best is None or saving(best) <= 0:
        yield units
    else:
        yield from groups_of(best)
        yield from groups_of([unit for unit in units if unit not in best])


def own_header(source: Unit) -> Unit | None:
    """The header that a source includes first if both have one name. Such a header must compile alone."""
    header = source.file.with_suffix(".h")
    first = [file_of(include) for include in include_lines(source.file)[:1]]
    return Unit(header, source.compiler) if first == [header] else None


def plan(sources: list[Unit]) -> list[tuple[Includes, list[Unit]]]:
    """Groups of units, each with the headers to precompile. Every unit includes all of those itself, so they hide no
    missing include. But they come before a source's own header, which is therefore a unit too if it lacks one of them."""
    headers = {source: header for source in sources if (header := own_header(source))}
    by_command = defaultdict(list)
    for unit in [*sources, *headers.values()]:
        by_command[unit.compiler].append(unit)
    groups = [(shared_by(group), group) for units in by_command.values() for group in groups_of(units)]
    covered = {headers[unit] for shared, group in groups for unit in group
               if unit in headers and shared <= includes_of(headers[unit].file)}
    return [(shared, [unit for unit in group if unit not in covered]) for shared, group in groups]


def parse(unit: Unit, build: Path, options: str = "") -> str:
    file = shlex.quote(str(unit.file))
    source = f"-include {file} -x c++ /dev/null" if unit.file.suffix == ".h" else file
    return error_of(f"{unit.compiler} {options} -fsyntax-only {source}", build)


def doubtful_among(shared: Includes, units: list[Unit], build: Path) -> list[Unit]:
    """The units that do not compile after these precompiled headers."""
    with tempfile.TemporaryDirectory(dir=build) as folder:
        header = Path(folder, "shared.h")
        header.write_text("".join(f"#include {include}\n" for include in sorted(shared, reverse=True)))
        name = shlex.quote(str(header))
        precompiled = len(units) > 1 and not error_of(
            f"{units[0].compiler} -fpch-instantiate-templates -x c++-header {name} -o {name}.pch", build)
        return [unit for unit in units if parse(unit, build, f"-include-pch {name}.pch" if precompiled else "")]


def alone(build: Path) -> list[str]:
    """Precompiled headers only save time. If a source fails with them, it is parsed as it is, and that decides."""
    passed = Passed("alone")
    sources = [unit for unit in units_of(build) if unit not in passed]
    groups = sorted(plan(sources), key=lambda group: -len(group[1]))
    unchecked = {unit for _, units in groups for unit in units}
    doubtful: set[Unit] = set()
    errors = []
    with ThreadPoolExecutor(JOBS) as pool:
        results = pool.map(lambda group: doubtful_among(group[0], group[1], build), groups)
        for (_, units), failed in zip(groups, results):
            unchecked -= set(units)
            doubtful.update(failed)
            # Results are recorded as they come, so that a run that is interrupted is not in vain.
            for source in [source for source in sources if not unchecked & {source, own_header(source)}]:
                sources.remove(source)
                errors.append(passed.record(source, parse(source, build) if doubtful & {source, own_header(source)} else ""))
    return errors


def main(arguments: list[str]) -> int:
    checks = {"tidy": tidy, "alone": alone}
    if len(arguments) != 2 or arguments[0] not in checks:
        print(__doc__, end="", file=sys.stderr)
        return 2
    errors = list(filter(None, checks[arguments[0]](Path(arguments[1]).resolve())))
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
