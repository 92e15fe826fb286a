"""The core is pure: libhearsay_core.a uses only outside symbols of an allow-list, and has no global state.

A list of forbidden functions would miss new ones, so this is an allow-list. It checks the release build. impure.cc is a
control that must be refused.
"""
import re
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.xdist_group("purity")  # one process compiles impure.cc, once

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
CORE = ROOT / "build/release/libhearsay_core.a"
DRIVER = ROOT / "build/release/libhearsay_host.a"
# Functions that only programs may call: signals, exit, and output to the terminal. Lines on stderr are counted below.
THE_PROGRAMS = re.compile(r"(signal|sigaction|raise|kill|abort|_?exit|_Exit|quick_exit|v?printf|__v?printf_chk|puts|"
                          r"putchar|perror|v?syslog|stdout|std::(cout|cerr|clog))(@.*)?")


def output_of(*command):
    return subprocess.run([str(c) for c in command], check=True, capture_output=True, text=True).stdout


def allow_list():
    """Reads allowed_symbols.txt: (object or None, pattern of the demangled symbol)."""
    rules = []
    for line in (HERE / "allowed_symbols.txt").read_text().splitlines():
        line = line.strip()
        if line and not line.startswith("#"):
            where, found, pattern = line.partition(" only: ")
            rules.append((where, re.compile(pattern)) if found else (None, re.compile(line)))
    return rules


def foreign_symbols(archive):
    """{(object, demangled symbol)} of all symbols that the archive uses but does not define."""
    defined, used = set(), set()
    for line in output_of("nm", "-A", archive).splitlines():
        place, kind, symbol = re.match(r"(.*?):\s*[0-9a-f]*\s+(\S) (.*)", line).groups()
        if kind in "Uw":
            used.add((place.split(":")[-1], symbol))
        else:
            defined.add(symbol)
    foreign = sorted((place, symbol) for place, symbol in used if symbol not in defined)
    names = subprocess.run(["c++filt"], input="\n".join(symbol for _, symbol in foreign), check=True,
                           capture_output=True, text=True).stdout.splitlines()
    return {(place, name) for (place, _), name in zip(foreign, names)}


def not_allowed(archive):
    rules = allow_list()
    return {(place, symbol) for place, symbol in foreign_symbols(archive)
            if not any(where in (None, place) and rule.fullmatch(symbol) for where, rule in rules)}


def mutable_objects(archive):
    """Names of objects in writable sections. Vtables and similar objects are in .data.rel.ro, which is read-only
    after relocation. DW.ref.* is the linker's pointer to the exception personality."""
    found = set()
    for line in output_of("objdump", "-t", "-C", archive).splitlines():
        symbol = re.match(r"[0-9a-f]+ (.{7}) (\.(?:data|bss|tdata|tbss)\S*)\s+([0-9a-f]+)\s+(.*)", line)
        if not symbol or symbol.group(2).startswith(".data.rel.ro") or int(symbol.group(3), 16) == 0:
            continue
        name = re.sub(r"^\.hidden ", "", symbol.group(4))
        if not name.startswith("DW.ref."):
            found.add(name)
    return found


@pytest.fixture(scope="module")
def impure(tmp_path_factory):
    """An archive of impure.cc, compiled like the core."""
    where = tmp_path_factory.mktemp("impure")
    output_of("g++", "-std=c++23", "-O2", "-fPIC", "-c", HERE / "impure.cc", "-o", where / "impure.cc.o")
    output_of("ar", "rcs", where / "libimpure.a", where / "impure.cc.o")
    return where / "libimpure.a"


def test_the_core_takes_from_outside_only_what_is_allowed():
    faults = sorted(not_allowed(CORE))
    assert not faults, "not on tests/purity/allowed_symbols.txt:\n" + "\n".join(f"  {p}: {s}" for p, s in faults)


def test_the_core_holds_no_mutable_statics():
    assert not mutable_objects(CORE)


def test_the_driver_leaves_signals_the_end_and_the_terminal_to_the_program():
    assert not [(place, symbol) for place, symbol in foreign_symbols(DRIVER) if THE_PROGRAMS.fullmatch(symbol)]
    writers = [path.name for folder in ("net", "host") for path in (ROOT / "src/runtime" / folder).glob("*.cc")
               if "(stderr" in path.read_text()]
    assert writers == ["callbacks.cc"], "one line when a callback throws, and nothing else"


def test_the_core_is_really_there():
    symbols = output_of("nm", "-C", "--defined-only", CORE)
    assert "hearsay::Node::on_datagram(" in symbols and "hearsay::base::Rng::bounded(" in symbols


@pytest.mark.parametrize("symbol", ["clock_gettime", "getenv", "puts", "std::thread::.*"])
def test_an_impure_object_is_refused(impure, symbol):
    assert [s for _, s in not_allowed(impure) if re.fullmatch(symbol + r"(@.*)?", s)]


@pytest.mark.parametrize("symbol", ["exit", "puts", "signal"])
def test_what_is_the_programs_is_found(impure, symbol):
    assert [s for _, s in foreign_symbols(impure) if re.match(symbol, s) and THE_PROGRAMS.fullmatch(s)]


@pytest.mark.parametrize("variable", ["calls", "last"])
def test_a_mutable_static_is_refused(impure, variable):
    assert [name for name in mutable_objects(impure) if variable in name]
