"""The scripts, started in the ways that people start them. Each test has a checkout with nothing else in it."""
import fcntl
import os
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parent.parent.parent
SCRIPTS = sorted(path.name for path in (ROOT / "script").iterdir() if os.access(path, os.X_OK) and path.is_file()
                 and path.read_text().startswith("#!/usr/bin/env bash"))


@pytest.fixture
def checkout(tmp_path):
    shutil.copytree(ROOT / "script", tmp_path / "a checkout/script")
    return tmp_path / "a checkout"


def run(*command, cwd, **variables):
    return subprocess.run(command, cwd=cwd, env=dict(os.environ, HEARSAY_BOOTSTRAP="off", **variables),
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_script_finds_its_checkout_however_it_is_started(checkout, tmp_path, name):
    (tmp_path / "link").symlink_to(checkout / "script" / name)
    for done in (run("./link", "--help", cwd=tmp_path), run(f"./{name}", "--help", cwd=checkout / "script"),
                 run("sh", f"script/{name}", "--help", cwd=checkout),
                 run(f"script/{name}", "--help", cwd=checkout, CDPATH=".:/tmp")):
        assert done.returncode == 0 and f"script/{name}" in done.stdout, done


@pytest.mark.parametrize("name, folder", [("demo", "demo"), ("test", "results")])
def test_a_script_that_was_copied_elsewhere_deletes_nothing(tmp_path, name, folder):
    precious = tmp_path / "build" / folder / "precious"
    precious.parent.mkdir(parents=True)
    precious.touch()
    shutil.copy(ROOT / "script" / name, tmp_path)
    assert run(f"./{name}", cwd=tmp_path).returncode != 0
    assert precious.exists()


def test_scripts_from_a_zip_file_name_the_cure(checkout):
    for path in (checkout / "script").iterdir():
        path.chmod(0o644)
    assert "git clone" in run("bash", "script/demo", cwd=checkout).stdout


@pytest.mark.parametrize("name", ["demo", "test", "build"])
def test_a_build_folder_that_cannot_be_made_is_named(checkout, name):
    (checkout / "build").touch()
    done = run(f"script/{name}", cwd=checkout)
    assert done.returncode == 1 and "may not write" in done.stdout, done


def test_a_checkout_builds_after_it_was_moved(checkout, tmp_path):
    shutil.copy(ROOT / "CMakePresets.json", checkout)
    shutil.copytree(ROOT / "cmake", checkout / "cmake")
    (checkout / "CMakeLists.txt").write_text("cmake_minimum_required(VERSION 4.4)\nproject(empty NONE)\n")
    assert run("script/build", "quick", "all", cwd=checkout).returncode == 0
    done = run("script/build", "quick", "all", cwd=checkout.rename(tmp_path / "moved"))
    assert done.returncode == 0, done


def test_a_second_demo_is_refused(checkout):
    (checkout / "build").mkdir()
    with open(checkout / "build/demo.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "another demo" in run("script/demo", cwd=checkout).stdout


def test_stopping_the_demo_ends_only_its_agents(checkout):
    (checkout / "build/demo").mkdir(parents=True)
    waits = ["sh", "-c", "echo; read line", "--data-dir"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([*waits, "build/demo/ada"], **pipes) as agent, subprocess.Popen(waits, **pipes) as other:
        for name, process in (("ada", agent), ("bob", other)):
            process.stdout.readline()
            (checkout / f"build/demo/{name}.pid").write_text(f"{process.pid}\n")
        assert run("script/demo", "--stop", cwd=checkout).returncode == 0
        assert agent.wait(timeout=60) < 0
        other.communicate(b"\n")
        assert other.returncode == 0


@pytest.mark.parametrize("megabytes, expected", [(1000, "1 ON"), (3900, "2 ON"), (6900, "4 ON"), (7800, "2 OFF"),
                                                 (16000, "8 OFF"), (64000, "16 OFF")])
def test_the_memory_limits_the_compilers(checkout, megabytes, expected):
    done = run("bash", "-c", ". script/lib.sh; echo $jobs $HEARSAY_LITTLE_MEMORY", cwd=checkout,
               HEARSAY_MEMORY_MB=str(megabytes), OMP_NUM_THREADS="16")  # nproc prints this number
    assert done.stdout.strip() == expected, done


def parts_of(checkout, *words, failing="", megabytes=64000):
    """Runs script/test with a stand-in for each part that has tests. Returns what ran, and the result."""
    script = checkout / "script/stand-in"
    script.write_text((checkout / "script/test").read_text().replace("\nif script/bootstrap", """
        for part in $(compgen -A function part_ | grep -vE 'start_|background'); do
          eval "$part() { echo $part >>ran; check $part test $part != part_$FAILING; }"
        done
        part_processes() { printf '%s\\n' "${folders[@]}" >>ran; }
        build_program() { :; }
        read_results() { :; }
        if script/bootstrap"""))
    (checkout / "ran").write_text("")
    done = run("bash", script, *words, cwd=checkout, FAILING=failing, HEARSAY_MEMORY_MB=str(megabytes), OMP_NUM_THREADS="2")
    return set((checkout / "ran").read_text().split()), done


@pytest.mark.parametrize("megabytes", [2000, 64000])
def test_continuous_integration_runs_the_default_and_the_deep_tests(checkout, megabytes):
    default, deep, both = (parts_of(checkout, *words, megabytes=megabytes)[0] for words in ([], ["deep"], ["default", "deep"]))
    assert "part_unit" in default and "part_tidy" in deep and not default & deep
    assert both == (default | deep) - {"part_build_unit", "part_installable"}  # the part "unit" builds these


@pytest.mark.parametrize("failing", ["lint", "tidy", "fuzz"])
def test_a_failure_counts_also_in_the_background(checkout, failing):
    ran, done = parts_of(checkout, "default", "deep", failing=failing)
    parts = [part for part in ran if part.startswith("part_")]
    assert done.returncode == 1 and done.stdout.splitlines()[-1] == f"hearsay: {len(parts) - 1} passed, 1 failed", done


def test_the_quick_tests_refuse_a_part_that_needs_another_build(checkout):
    done = run("script/test", "--quick", "purity", cwd=checkout)
    assert done.returncode == 1 and "leave out --quick" in done.stdout, done


@pytest.mark.parametrize("tool, says, message", [
    ("g++", "12.2.0", "needs GCC 16 or later, but {} is 12.2.0"),
    ("g++", "", "needs GCC 16 or later, but there is no g++ that runs"),
    ("cmake", "cmake version 4.3.10", "needs CMake 4.4 or later, but {} is 4.3.10"),
    ("node", "v8.17.0", "needs Node.js 26 or later, but {} is 8.17.0"),
])
def test_a_tool_that_is_too_old_is_named_before_anything_is_installed(checkout, tool, says, message):
    (checkout / "bin").mkdir()
    for name, text in ((tool, says), ("apt-get", "apt has run")):
        (checkout / "bin" / name).write_text(f"#!/bin/sh\necho {text}\n")
        (checkout / "bin" / name).chmod(0o755)
    done = run("env", "-u", "HEARSAY_BOOTSTRAP", "script/bootstrap", "test", cwd=checkout, PATH=f"{checkout}/bin:{os.environ['PATH']}")
    assert done.returncode == 1 and message.format(checkout / "bin" / tool) in done.stdout, done
    assert len(done.stdout.splitlines()) == 1, done


@pytest.mark.parametrize("status, compiler", [(0, "clang++"), (1, "g++")])
def test_a_quick_build_uses_clang_only_if_that_works(checkout, status, compiler):
    clang = checkout / "bin/clang++"
    clang.parent.mkdir()
    clang.write_text(f"#!/bin/sh\nexit {status}\n")
    clang.chmod(0o755)
    (checkout / "ask.cmake").write_text(f'include("{ROOT}/cmake/quick-compiler.cmake")\nmessage("${{CMAKE_CXX_COMPILER}}")\n')
    done = run(shutil.which("cmake"), "-P", "ask.cmake", cwd=checkout, PATH=str(clang.parent))
    assert Path(done.stdout.strip()).name == compiler, done


def with_progress(checkout, commands):
    return [int(word) for word in run("bash", "-c", f". script/progress.sh; {commands}", cwd=checkout).stdout.split()]


def test_the_expected_time_of_a_build_follows_the_machine(checkout):
    (checkout / "slow").write_text("# ninja log v5\n0\t900\t0\tcheck.cc.o\t0\n1000\t161000\t0\tCMakeFiles/x.dir/unity/core_0.cc.o\t0\n")
    usual, slow, alone, many = with_progress(checkout, "expected_seconds none 2; expected_seconds slow 2; "
                                                       "expected_seconds none 1; expected_seconds none 64")
    assert slow == pytest.approx(2 * usual, abs=2) and alone == pytest.approx(2 * usual, abs=2)
    assert usual / 2 < many < usual, "the largest library takes its time, however many processors there are"


def test_the_progress_moves_evenly_and_never_claims_the_end(checkout):
    shown = with_progress(checkout, "now=0; for ((s = 0; s < 400; ++s)); do now=$(next_progress $now $((160 - s))); echo $now; done")
    assert shown == sorted(shown) and shown[-1] < 10000
    assert [shown[second] for second in (39, 79, 119)] == pytest.approx([2500, 5000, 7500], abs=100)
