#!/usr/bin/python3
"""Files that spread between real agents on this machine.

    script/bench files            100 MiB to 10 and to 20 members, beside libtorrent (Debian's python3-libtorrent),
                                  and then `changes`
    script/bench files changes    a file with 1 % changed, into the directories of 3 and of 20 members, beside rsync;
                                  needs 23 GB of disk, or less with --mebibytes
    script/bench files gossip     how long events take at rest, and while a file fills lines of 100 Mbit/s; needs root
    script/bench files memory     the agents' peak memory with 100 MB and with 20 GB; needs 45 GB of disk

The copies are written below $TMPDIR.
"""
import argparse
import importlib
import json
import os
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.cluster import Cluster, free_network, wait_until  # noqa: E402
from support.namespaces import NetworkCluster  # noqa: E402

MIB = 1 << 20
SIZE = 100 * MIB
Figures = tuple[float, float, float]  # seconds, CPU seconds, copies sent by the origin


def started(cluster: Any, count: int, *flags: str) -> list[Any]:
    agents = [cluster.hearsay(f"n{i}", "--data-dir", cluster.directory / f"n{i}", *flags, profile="lan").start()
              for i in range(count)]
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents})
    time.sleep(5)  # until the joins are told
    return agents


def put(agent: Any, path: Path, *flags: str) -> dict[str, Any]:
    command = [*agent.prefix, agent.program, "file", "put", path, "--format", "json", *flags]
    answer: dict[str, Any] = json.loads(subprocess.run(command, env=agent.environment(), check=True, stdout=subprocess.PIPE).stdout)
    return answer


def cpu_of(processes: list[subprocess.Popen[bytes]]) -> float:
    """Of these, and of the commands that have ended."""
    ticks = sum(sum(map(int, Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]))
                for process in processes)
    return ticks / os.sysconf("SC_CLK_TCK") + sum(os.times()[2:4])


def with_hearsay(directory: Path, source: Path, members: int) -> Figures:
    """From the start of `file put` until it has heard that all have synced the file to their disks."""
    cluster = Cluster(directory)
    try:
        agents = started(cluster, members + 1)
        processes = [agent.process for agent in agents]
        began, cpu = time.monotonic(), cpu_of(processes)
        status = put(agents[0], source, "--wait", "all")
        assert status["held"] == members + 1
        return time.monotonic() - began, cpu_of(processes) - cpu, status["file"]["bytes_sent"] / SIZE
    finally:
        cluster.close()


def with_libtorrent(directory: Path, source: Path, members: int) -> Figures:
    """From the first connection until all have checked the file; making the torrent and syncing do not count. All
    know each other, use TCP without encryption, and send to all who ask."""
    lt = importlib.import_module("libtorrent")
    storage = lt.file_storage()
    lt.add_files(storage, str(source))
    made = lt.create_torrent(storage, MIB, lt.create_torrent.v1_only)
    lt.set_piece_hashes(made, str(source.parent))
    info = lt.torrent_info(made.generate())
    network, claim = free_network()
    places = [f"{network}.{i + 1}" for i in range(members + 1)]
    off = dict.fromkeys(["enable_dht", "enable_lsd", "enable_upnp", "enable_natpmp", "enable_outgoing_utp", "enable_incoming_utp"], False)
    sessions = [lt.session({"listen_interfaces": f"{ip}:6881", "outgoing_interfaces": ip, "unchoke_slots_limit": -1,
                            "out_enc_policy": 2, **off}) for ip in places]
    flags = lt.torrent_flags.default_flags & ~(lt.torrent_flags.paused | lt.torrent_flags.auto_managed)
    torrents = [session.add_torrent({"ti": info, "flags": flags, "save_path": str(directory / str(i) if i else source.parent)})
                for i, session in enumerate(sessions)]
    wait_until("all have started", lambda: torrents[0].status().is_seeding and all(
        torrent.status().state == lt.torrent_status.downloading for torrent in torrents[1:]))
    began, cpu = time.monotonic(), time.process_time()
    for i, torrent in enumerate(torrents):
        for ip in places[:i]:
            torrent.connect_peer((ip, 6881))
    wait_until("all have it", lambda: all(torrent.status().is_seeding for torrent in torrents), 300)
    took, cpu = time.monotonic() - began, time.process_time() - cpu
    time.sleep(1.5)  # it sums up its counters once a second
    claim.close()
    return took, cpu, torrents[0].status().total_payload_upload / SIZE


def only_writing(directory: Path, source: Path, members: int) -> Figures:
    """What this machine needs to write and sync all copies, without sending or checking anything."""
    data = source.read_bytes()
    began, cpu = time.monotonic(), time.process_time()
    for number in range(members + 1):
        with open(directory / str(number), "wb") as file:
            file.write(data)
            os.fsync(file.fileno())
    return time.monotonic() - began, time.process_time() - cpu, 0


def speed(source: Path, rounds: int) -> None:
    try:
        importlib.import_module("libtorrent")
    except ImportError:
        sys.exit("libtorrent is missing: apt-get install python3-libtorrent")
    print(f"{'100 MiB; medians of ' + str(rounds):<28}{'seconds':>9}{'CPU s/GiB':>11}{'copies of the origin':>22}")
    for members in (10, 20):
        runs: dict[str, list[Figures]] = {}
        for _ in range(rounds):
            for name, run in (("hearsay", with_hearsay), ("libtorrent", with_libtorrent), ("only writing", only_writing)):
                os.sync()
                with tempfile.TemporaryDirectory() as directory:
                    runs.setdefault(name, []).append(run(Path(directory), source, members))
        for name, figures in runs.items():
            took, cpu, copies = (statistics.median(column) for column in zip(*figures))
            print(f"{f'{name}, {members} members':<28}{took:>9.1f}{cpu / (members * SIZE / (1 << 30)):>11.1f}{copies:>22.2f}", flush=True)


def write_versions(directory: Path, size: int) -> tuple[Path, Path]:
    """In the second, 1 % is new, in 100 places. In every other place it is inserted, and otherwise it overwrites."""
    rng = random.Random(1)
    old, new = directory / "old.bin", directory / "new.bin"
    with open(old, "wb") as first, open(new, "wb") as second:
        for place in range(100):
            part, change = rng.randbytes(size // 100), rng.randbytes(size // 10_000)
            at = rng.randrange(len(part) - len(change))
            first.write(part)
            second.write(part[:at] + change + part[at + place % 2 * len(change):])
    return old, new


class ChangeCost(NamedTuple):
    seconds: float
    cpu_seconds: float
    received: int  # the most bytes of any member
    sent: int      # by the origin


def change_with_hearsay(directory: Path, old: Path, new: Path, members: int) -> ChangeCost:
    """Until `file sync` has put the new version into a directory on each member."""
    cluster, syncs = Cluster(directory), []

    def spread(version: Path) -> dict[str, Any]:
        for mark in directory.glob("*.applied"):
            mark.unlink()
        status = put(agents[0], version, "--as", "app", "--wait", "all")
        wait_until("all have applied it", lambda: len(list(directory.glob("*.applied"))) == members, 600)
        return status

    try:
        agents = started(cluster, members + 1)
        for agent in agents[1:]:
            folder = directory / f"{agent.name}-files"
            syncs.append(subprocess.Popen(
                [agent.program, "file", "sync", folder, "--then", f"test ! -e {folder}/app || touch {folder}.applied"],
                env=agent.environment(), stdout=subprocess.DEVNULL))
        spread(old)
        before = [agent.info()["node"]["files"]["bytes_received_total"] for agent in agents]
        processes = [agent.process for agent in agents] + syncs
        began, cpu = time.monotonic(), cpu_of(processes)
        status = spread(new)
        took, cpu = time.monotonic() - began, cpu_of(processes) - cpu
        received = [agent.info()["node"]["files"]["bytes_received_total"] - first for agent, first in zip(agents, before)]
        return ChangeCost(took, cpu, max(received), status["file"]["bytes_sent"])
    finally:
        for sync in syncs:
            sync.terminate()
            sync.wait()
        cluster.close()


def change_with_rsync(directory: Path, old: Path, new: Path, members: int) -> ChangeCost:
    """One rsync for each member, all at once, over local sockets instead of ssh. They sync their copies, as agents do."""
    copies = [shutil.copy(old, directory / str(number)) for number in range(members)]
    os.sync()
    began, cpu = time.monotonic(), cpu_of([])
    running = [subprocess.Popen(["rsync", "--no-whole-file", "--fsync", "--stats", "--no-h", new, copy], stdout=subprocess.PIPE, text=True)
               for copy in copies]
    sent = [int(re.findall(r"Total bytes sent: (\d+)", one.communicate()[0])[0]) for one in running]
    assert all(one.returncode == 0 for one in running)
    return ChangeCost(time.monotonic() - began, cpu_of([]) - cpu, max(sent), sum(sent))


def changes(directory: Path, mebibytes: int, counts: list[int]) -> None:
    if not shutil.which("rsync"):
        sys.exit("rsync is missing: apt-get install rsync")
    disk, needed = shutil.disk_usage(directory), 4 * (max(counts) + 1) * mebibytes * MIB
    if needed + disk.total // 20 > disk.free:
        sys.exit(f"the copies need {needed / 1e9:.0f} GB, and agents leave 5 % of the disk free: choose fewer --mebibytes")
    old, new = write_versions(directory, mebibytes * MIB)
    size = new.stat().st_size
    print(f"{f'{mebibytes} MiB, 1 % changed':<28}{'seconds':>9}{'CPU seconds':>14}{'a member receives':>20}{'the origin sends':>19}")
    for members in counts:
        for name, run in (("hearsay", change_with_hearsay), ("rsync", change_with_rsync)):
            os.sync()
            with tempfile.TemporaryDirectory() as copies:
                took, cpu, received, sent = run(Path(copies), old, new, members)
            print(f"{f'{name}, {members} members':<28}{took:>9.1f}{cpu:>14.1f}{received / size:>20.1%}{sent / size:>19.1%}", flush=True)


def gossip(directory: Path, source: Path) -> None:
    cluster = NetworkCluster(directory)
    try:
        agents = started(cluster, 8)
        for agent in agents:
            agent.machine.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "100mbit", "burst", "64kb", "latency", "50ms")

        def measure(what: str) -> None:
            took: list[int] = []
            while len(took) < 12:
                took.append(agents[len(took) % 8].json("event", "ping", "--wait", "all")["wait"]["took_ms"])
                time.sleep(0.2)
            alarms = sum(agent.log_text().count("suspected") for agent in agents)
            print(f"{what:<34} an event reaches all: median {statistics.median(took):.0f} ms, worst {max(took)} ms; {alarms} suspicions")

        measure("at rest")
        for rate in ("0", "10MB"):
            for agent in agents:
                agent.end(15)
                agent.flags += ["--set", f"files.rate={rate}"]
                agent.start()
            time.sleep(5)
            source.write_bytes(random.randbytes(SIZE))
            put(agents[0], source)
            measure(f"with a file, files.rate = {rate}")
            assert agents[0].ask("file", "status", source.name, check=False).returncode == 3, "the file was too quick"
            agents[0].ask("file", "status", source.name, "--wait", "all")
    finally:
        cluster.close()


def memory(largest: int) -> None:
    for size in (100_000_000, largest):
        with tempfile.TemporaryDirectory() as directory:
            cluster = Cluster(directory)
            try:
                agents = started(cluster, 2, "--set", f"files.bytes_max={size}")
                source = Path(directory) / "zeros"
                with open(source, "wb") as file:
                    file.truncate(size)
                began = time.monotonic()
                put(agents[0], source, "--wait", "all")
                peaks = [int(Path(f"/proc/{a.process.pid}/status").read_text().partition("VmHWM:")[2].split()[0]) // 1000 for a in agents]
                print(f"{size / 1e9:>5.1f} GB in {time.monotonic() - began:.1f} s: the origin {peaks[0]} MB, the receiver {peaks[1]} MB", flush=True)
            finally:
                cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", nargs="?", choices=["speed", "changes", "gossip", "memory"])
    parser.add_argument("--rounds", type=int, default=3, help="of speed (default 3)")
    parser.add_argument("--gigabytes", type=int, default=20, help="of the larger file of memory (default 20)")
    parser.add_argument("--mebibytes", type=int, default=256, help="of the file of changes (default 256)")
    parser.add_argument("--members", type=int, nargs="+", default=[3, 20], help="that receive the changes (default 3 20)")
    options = parser.parse_args()
    if options.what == "memory":
        return memory(options.gigabytes * 10**9)
    with tempfile.TemporaryDirectory() as directory:
        source = Path(directory) / "release.bin"
        source.write_bytes(random.randbytes(SIZE))
        if options.what == "gossip":
            return gossip(Path(directory), source)
        if options.what != "changes":
            speed(source, options.rounds)
        if options.what != "speed":
            changes(Path(directory), options.mebibytes, options.members)


if __name__ == "__main__":
    main()
