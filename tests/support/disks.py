"""Makes a small disk, and fills it."""
import subprocess

import pytest


def small_disk_for(cluster, size="1m"):
    """A file system that exists until the generator ends."""
    disk = cluster.directory / "disk"
    disk.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size},mode=755", "tmpfs", str(disk)], check=True)
    yield disk
    for agent in cluster.agents:
        if agent.is_running():
            agent.kill()
    subprocess.run(["umount", str(disk)], check=True)


def fill(disk):
    with open(disk / "filler", "wb", buffering=0) as file, pytest.raises(OSError):
        while True:
            file.write(bytes(4096))
