"""A program that takes Result for tl::expected, as it was in the first release, still builds and works."""
import subprocess

from support.cluster import ROOT


def test_result_converts_to_and_from_the_type_of_the_first_release(tmp_path):
    sources = ["tests/upgrade/result_of_first_release.cc", "src/base/types/names.cc"]
    subprocess.run(["g++", "-std=c++23", "-Iinclude", "-Isrc", *sources, "-o", tmp_path / "program"], cwd=ROOT, check=True)
    assert subprocess.run([tmp_path / "program"]).returncode == 0
