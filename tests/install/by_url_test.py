"""An unrelated project takes hearsay from a git URL with FetchContent, and chooses no build type."""
import json
import os
import shutil
from pathlib import Path

import pytest

from building import BUILDS, has_left, installed, member, run
from support.cluster import ROOT, Cluster

pytestmark = BUILDS

PROJECT = ROOT / "tests/install/by_url"
PLACE = ROOT / "build/by_url"  # the compiler's cache does not find what was built in a temporary directory


@pytest.fixture(scope="module")
def build() -> Path:
    shutil.rmtree(PLACE, ignore_errors=True)
    origin, build = PLACE / "origin.git", PLACE / "build"
    # A repository of the files as they are now, committed or not.
    run("git", "init", "--bare", "--initial-branch=main", origin)
    git = ["git", f"--git-dir={origin}", f"--work-tree={ROOT}", "-c", "user.name=test", "-c", "user.email=test@example.org",
           "-c", "commit.gpgsign=false"]
    run(*git, "add", "CMakeLists.txt", "cmake", "include", "src", cwd=ROOT)
    run(*git, "commit", "--no-verify", "-m", "all", cwd=ROOT)
    missing = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("CLI11", "tomlplusplus", "GTest")]
    run("cmake", "-S", PROJECT, "-B", build, "-G", "Unix Makefiles", f"-DURL={origin.as_uri()}", "-DHEARSAY_SHARED=ON", *missing)
    run("cmake", "--build", build, "-j", os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", 2))
    return build


@pytest.fixture(scope="module")
def built_at_first(build: Path) -> set[str]:
    return {path.name for path in (build / "_deps/hearsay-build").rglob("*.a")}


def test_only_core_and_host_are_built(built_at_first: set[str]) -> None:
    assert built_at_first == {"libhearsay_core.a", "libhearsay_host.a"}


def test_the_libraries_are_optimised_and_the_project_keeps_its_own_flags(build: Path) -> None:
    units = json.loads((build / "compile_commands.json").read_text())
    ours = [unit["command"].split() for unit in units if "hearsay_core.dir" in unit["command"] or "hearsay_host.dir" in unit["command"]]
    assert ours and all([word for word in command if word.startswith("-O")] == ["-O2"] for command in ours)
    theirs = (build / "CMakeFiles/visitor.dir/flags.make").read_text()
    assert "hearsay-src/include" in theirs and not any(flag in theirs for flag in ("-O", "-W", "NDEBUG"))


def test_the_core_and_the_shared_library_run(build: Path) -> None:
    assert "solo knows itself" in run(build / "with_core", timeout=60)
    assert "second" in run(build / "with_shared", timeout=60)


def test_a_c_program_joins_and_leaves(build: Path, cluster: Cluster) -> None:
    ada = cluster.hearsay("ada").start()
    with member(ada, "cleo", 4, build / "in_c") as cleo:
        cleo.process.terminate()
        has_left(ada, "cleo", cleo)


def test_the_project_exports_a_library_with_which_a_third_one_joins_and_leaves(
        build: Path, cluster: Cluster, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    prefix = installed(build, tmp_path_factory)
    run("cmake", "-S", PROJECT / "downstream", "-B", tmp_path / "build", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={prefix}")
    run("cmake", "--build", tmp_path / "build")
    ada = cluster.hearsay("ada").start()
    with member(ada, "cleo", 4, tmp_path / "build/downstream") as cleo:
        cleo.process.communicate(b"\n")
        has_left(ada, "cleo", cleo)


def test_virtual_time_is_built_for_a_target_that_links_it(build: Path, built_at_first: set[str]) -> None:
    run("cmake", "--build", build, "--target", "with_testing")
    assert "bob leads" in run(build / "with_testing", timeout=60)
