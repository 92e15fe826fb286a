"""Builds libhearsay.so with CMake, and puts it into the package. It needs the whole repository around this folder.

HEARSAY_BUILD_DIR names a CMake build directory to use and to keep, so that the next installation compiles nothing.
"""
import os
import re
import shutil
import subprocess
from pathlib import Path

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext

ROOT = Path(__file__).resolve().parent.parent.parent
NEEDED = ("It needs GCC 16 and CMake 4.4. For the rest, on Debian 12:\n"
          "apt-get install make libboost1.81-dev libssl-dev libsqlite3-dev zlib1g-dev")


def version() -> str:
    header = ROOT / "include/hearsay/version.h"
    if not header.exists():
        raise SystemExit("hearsay's C++ sources are missing: install from bindings/python of a whole checkout")
    return ".".join(re.findall(r"define HEARSAY_VERSION_[A-Z]+ (\d+)", header.read_text()))


def cmake(*words: object) -> None:
    try:
        subprocess.run(["cmake", *map(str, words)], check=True)
    except (OSError, subprocess.CalledProcessError) as error:
        raise SystemExit(f"libhearsay.so was not built: {error}\n{NEEDED}") from None


class BuildLibrary(build_ext):
    def get_ext_filename(self, name: str) -> str:
        return os.path.join(*name.split(".")) + ".so"  # ctypes loads it, so it fits every Python

    def build_extension(self, extension: Extension) -> None:
        build = Path(os.environ.get("HEARSAY_BUILD_DIR") or self.build_temp).resolve()
        jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or min(os.cpu_count() or 1, 4)
        cmake("-S", ROOT, "-B", build, "-DHEARSAY_PROGRAM=OFF", "-DHEARSAY_SHARED=ON")
        cmake("--build", build, "--target", "hearsay_shared", "--parallel", jobs)
        target = Path(self.get_ext_fullpath(extension.name))
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(build / "libhearsay.so", target)


setup(version=version(), ext_modules=[Extension("hearsay.libhearsay", [])], cmdclass={"build_ext": BuildLibrary})
