"""Programs that others wrote, for tests that cannot have them installed: Debian would start them as servers on ports that
somebody may need (caddy, prometheus, rabbitmq-server), or replaces one by the other (python3-consul, python3-consul2), and
npm's packages are installed nowhere. They are fetched once into build/foreign.
"""
import fcntl
import re
import shutil
import subprocess
from pathlib import Path

from support.cluster import ROOT

FOLDER = ROOT / "build/foreign"
DEBIAN_12 = "VERSION_CODENAME=bookworm" in Path("/etc/os-release").read_text(encoding="utf-8")


def _once(name, fill):
    """The folder that fill(folder) has filled, now or for an earlier test."""
    FOLDER.mkdir(parents=True, exist_ok=True)
    folder = FOLDER / name
    with open(FOLDER / f"{name}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            part = FOLDER / f"{name}.part"
            shutil.rmtree(part, ignore_errors=True)
            part.mkdir()
            fill(part)
            part.rename(folder)
    return folder


def _run(*command, folder):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=180)
    if done.returncode:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def debian(package, with_dependencies=False):
    """The files of a Debian package, and if wanted those of the packages that it needs and that are not installed."""
    def download(folder):
        plan = _run("apt-get", "-s", "--no-install-recommends", "install", package, folder=folder) if with_dependencies else ""
        _run("apt-get", "-q", "download", *{package, *re.findall(r"^Inst (\S+)", plan, re.M)}, folder=folder)

    def fill(folder):
        try:
            download(folder)
        except AssertionError:  # the lists may be old
            _run("apt-get", "-q", "update", folder=folder)
            download(folder)
        for archive in folder.glob("*.deb"):
            _run("dpkg-deb", "-x", archive.name, ".", folder=folder)
            archive.unlink()

    return _once(package, fill)


def program(name):
    """The program of the Debian package with the same name."""
    return shutil.which(name) or debian(name) / "usr/bin" / name


def npm(package, version):
    """The folder node_modules with this package and those that it needs."""
    return _once(f"npm-{package}-{version}", lambda folder: _run(
        "npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "--no-fund", f"{package}@{version}",
        folder=folder)) / "node_modules"
