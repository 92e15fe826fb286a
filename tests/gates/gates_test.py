"""Plants a mistake for each check of script/test, and expects that the check fails and names it.

A check that cannot fail looks like one that passes. So the real scripts, presets and compilers run here, in a copy of
the checkout that has almost no sources, and builds in seconds.
"""
import os
import re
import shutil
import subprocess

import pytest

from support.cluster import ROOT

pytestmark = pytest.mark.timeout(3600)  # in continuous integration, these tests get only idle time

# The libraries, each with a folder that belongs to it.
LIBRARIES = {"core": "services", "sim": "sim", "host": "runtime", "agent": "agent", "experiments": "experiments", "cli": "cli"}
SANITIZED = ["core", "sim", "host", "agent"]
PROGRAM = "int main() { return 0; }\n"


class Checkout:
    def __init__(self, root):
        self.root = root
        listed = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard"], cwd=ROOT, text=True).splitlines()
        build_files = "".join(path.read_text() for path in (ROOT / "CMakeLists.txt", *ROOT.glob("cmake/*.cmake")))
        named_sources = tuple(re.findall(r"\w+/[\w/]+\.cc", build_files))
        for name in listed:
            if name.startswith(("bench/", "bindings/", "docs/", "fuzz/corpus/", "tests/data/")) or not (ROOT / name).is_file():
                continue
            if not name.endswith(".cc") or name.startswith(("tests/purity/", "tests/support/")):
                (root / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, root / name)
            elif name.startswith(("examples/", "tests/load/", "src/cli/main.cc")):
                self.write(name, PROGRAM)
            elif name.startswith("fuzz/") or name.endswith(named_sources):
                self.write(name, "")
        for folder in LIBRARIES.values():
            self.write(f"src/{folder}/planted.cc", "")
            self.write(f"src/{folder}/planted_test.cc", "")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def failure_of(self, *command):
        """Runs a script that must fail, and returns its output."""
        # Warnings are no errors here, because the check must find the mistake, and not the compiler.
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith(("PYTEST_", "CCACHE_BASEDIR", "HEARSAY_RESULTS", "HEARSAY_PROGRAM")) and name != "CI"}
        done = subprocess.run(command, cwd=self.root, env={**inherited, "HEARSAY_BOOTSTRAP": "off"}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
        assert done.returncode == 1, done.stdout
        return done.stdout


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


@pytest.mark.parametrize("mistake, report", [
    ("int* volatile numbers = new int[4](); const int found = numbers[four]; delete[] numbers; return found;",
     "AddressSanitizer: heap-buffer-overflow"),
    ("return 2147483647 + four;", "AddressSanitizer: ILL"),
    ("int* volatile lost = nullptr; for (int i = 0; i < 25 * four; ++i) lost = new int[4](); return *lost;",
     "LeakSanitizer: detected memory leaks"),
], ids=["address", "undefined", "leak"])
def test_the_sanitizers_find_a_mistake_in_each_library(checkout, mistake, report):
    for library in SANITIZED:
        folder = LIBRARIES[library]
        checkout.write(f"src/{folder}/planted.cc", f"int planted_in_{library}(int four) {{ {mistake} }}\n")
        # Without GoogleTest's headers, which would take most of the time. It runs before main().
        checkout.write(f"src/{folder}/planted_test.cc", f"int planted_in_{library}(int);\nint result = planted_in_{library}(4);\n")
    output = checkout.failure_of("script/test", "sanitized")
    for library in SANITIZED:
        log = (checkout.root / f"build/results/fuzz-{library}_tests-0.log").read_text()
        assert report in log and f"planted_in_{library}" in log, output
        assert f"FAILED: {library}_tests (fuzz): ended with status 1" in output, output


def test_the_fuzzer_finds_a_mistake_that_only_the_coverage_of_the_library_leads_to(checkout):
    for target in checkout.root.glob("fuzz/*_fuzz.cc"):
        target.write_text('extern "C" int LLVMFuzzerTestOneInput(const unsigned char*, unsigned long) { return 0; }\n')
    checkout.write("src/wire/planted.cc", """
        int decode(const unsigned char* bytes, unsigned long size) {
          volatile const unsigned char* next = bytes;
          if (size < 6 || *next++ != 'p' || *next++ != 'l' || *next++ != 'a' || *next++ != 'n' || *next++ != 't') return 0;
          return bytes[size];
        }""")
    checkout.write("fuzz/planted_fuzz.cc", """
        int decode(const unsigned char*, unsigned long);
        extern "C" int LLVMFuzzerTestOneInput(const unsigned char* bytes, unsigned long size) { return decode(bytes, size) * 0; }""")
    checkout.write("fuzz/corpus/planted/seed", "some seed")
    output = checkout.failure_of("script/fuzz", "--seconds", "300", "planted")
    assert "fuzz: planted: FAULT" in output and output.endswith("fuzz: 0 passed, 1 failed\n"), output
    assert "heap-buffer-overflow" in (checkout.root / "build/fuzz/planted.log").read_text()


def test_the_slow_linters_each_find_a_mistake(checkout):
    for library, folder in LIBRARIES.items():
        checkout.write(f"src/{folder}/planted.cc", f"int half_in_{library}(int number) {{ return number > 0.5 * (number / 2); }}\n")
    checkout.write("src/base/planted.h", "#pragma once\ninline int BadName() { return 1; }\n")
    checkout.write("src/base/first.cc", '#include "base/planted.h"\n')
    checkout.write("src/base/second.cc", "int second() { return BadName(); }\n")
    checkout.write("examples/planted.py", 'def count() -> int:\n    return "one"\n')
    checkout.write("web/src/planted.ts", 'export const count: number = "one";\n')
    output = checkout.failure_of("script/test", "tidy")
    assert "lint: 0 passed, 4 failed" in output, output
    for folder in LIBRARIES.values():
        assert re.search(rf"src/{folder}/planted.cc:.*bugprone-integer-division", output), output
    assert re.search(r"src/base/planted.h:.*readability-identifier-naming", output), output
    assert re.search(r"src/base/second.cc:.*undeclared identifier 'BadName'", output), output
    assert re.search(r"examples/planted.py:2: error: Incompatible return value", output), output
    assert re.search(r"src/planted.ts.*TS2322", output), output


def test_an_include_from_a_higher_layer_is_found(checkout):
    checkout.write("src/wire/planted.cc", '#include "agent/agent.h"\n')
    assert "src/wire/planted.cc:1: must not include agent/agent.h" in checkout.failure_of("script/lint")


def test_another_word_for_error_and_a_variable_called_one_are_found(checkout):
    for name in ("src/settings/node_settings.cc", "src/runtime/host/member_settings.cc"):  # an earlier check reads them
        checkout.write(name, "")
    checkout.write("src/wire/planted.cc", "int last_fault;\nint one;\n")
    output = checkout.failure_of("script/lint")
    assert "src/wire/planted.cc:1: last_fault: say error" in output and "src/wire/planted.cc:2: one: name it" in output, output


def test_a_core_that_reads_the_clock_or_keeps_a_global_is_found(checkout):
    checkout.write("src/services/planted.cc", """
        extern "C" long clock();
        long planted() { static long calls; return ++calls + clock(); }""")
    output = checkout.failure_of("script/test", "purity")
    assert "core_0.cc.o: clock" in output and "planted()::calls" in output, output


def test_a_trace_that_depends_on_the_optimisation_is_found(checkout):
    checkout.write("src/services/planted.cc", "#ifdef __OPTIMIZE__\nint hash() { return 1; }\n#else\nint hash() { return 0; }\n#endif\n")
    checkout.write("src/sim/tests/trace_hash_test.cc", "int hash();\nint main() { return hash(); }\n")
    output = checkout.failure_of("script/trace-hash")
    for compiler in ("g++", "clang++-22"):
        assert f"{compiler} -O0: as recorded" in output and f"{compiler} -O3: FAILED" in output, output


def test_the_traces_are_refused_if_a_later_flag_changes_the_optimisation(checkout):
    checkout.write("src/sim/tests/trace_hash_test.cc", PROGRAM)
    with open(checkout.root / "CMakeLists.txt", "a") as build_file:
        build_file.write("target_compile_options(hearsay_sim PRIVATE -O2)\n")
    assert "this command does not use g++ -O0" in checkout.failure_of("script/trace-hash", "g++", "-O0")
