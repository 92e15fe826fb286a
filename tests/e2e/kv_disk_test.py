"""The shared configuration on real disks: after kills, on a full disk, damaged, and read and copied by other
programs."""
import random
import signal
import sqlite3
import subprocess
import threading
import time
import urllib.error

from support.cluster import wait_until
from support.disks import fill


def put(agent, key, value):
    """Returns after the agent has acknowledged the write."""
    agent.api("POST", "/v1/kv", {"changes": [{"key": key, "value": value}]})


def values(agent):
    return {entry["key"]: entry["value"] for entry in agent.api("GET", "/v1/kv?prefix=")["entries"]}


def rows(file):
    """The entries as other programs read them; none if there is no file yet."""
    with sqlite3.connect(file) as database:
        if not database.execute("SELECT 1 FROM sqlite_master WHERE name = 'entries'").fetchall():
            return {}
        return {key: value.decode() for key, value in database.execute("SELECT key, value FROM entries WHERE value IS NOT NULL")}


class Writer(threading.Thread):
    """Writes increasing numbers to ten keys in turn, until the agent is gone."""

    def __init__(self, agent, first):
        super().__init__()
        self.agent, self.number = agent, first
        self.safe = {}  # key -> the last number that was acknowledged
        self.start()

    def run(self):
        try:
            while True:
                put(self.agent, f"k{self.number % 10}", str(self.number))
                self.safe[f"k{self.number % 10}"] = self.number
                self.number += 1
        except (OSError, ValueError, urllib.error.URLError):
            pass


def test_what_was_acknowledged_is_there_after_kill_9(cluster):
    a = cluster.hearsay("a", "--data-dir", str(cluster.directory / "a")).start()
    safe, number, chance = {}, 0, random.Random(7)
    for _ in range(8):
        writer = Writer(a, number)
        wait_until("it writes", lambda: len(writer.safe) >= 3)
        time.sleep(chance.uniform(0, 0.3))  # kills at a random moment
        a.kill()
        writer.join()
        safe.update(writer.safe)
        number = writer.number + 1
        a.start()
        found = values(a)
        # The last write may have been saved without an acknowledgement.
        assert all(int(found[key]) in (value, writer.number) for key, value in safe.items()), (safe, found)
        safe = {key: int(value) for key, value in found.items()}


def test_a_full_disk_refuses_writes_and_nothing_else(cluster, small_disk):
    a = cluster.hearsay("a", "--data-dir", str(small_disk / "a")).start()
    put(a, "before", "1")
    fill(small_disk)
    refused = None
    for number in range(200):  # the agent's files still have some free space
        refused = a.ask("kv", "put", f"n{number}", "x" * 4000, check=False)
        if refused.returncode:
            break
    assert "free some space" in refused.stderr, refused
    assert values(a)["before"] == "1" and f"n{number}" not in values(a)
    written = values(a)
    for how in (signal.SIGKILL, signal.SIGTERM):
        a.end(how)
        assert values(a.start()) == written
    (small_disk / "filler").unlink()
    put(a, "after", "1")
    written["after"] = "1"
    for how in (signal.SIGKILL, signal.SIGTERM):
        a.end(how)
        subprocess.run(["mount", "-o", "remount,ro", str(small_disk)], check=True)
        assert values(a.start()) == written
        assert "mounted read-only" in a.ask("kv", "put", "late", "1", check=False).stderr
        subprocess.run(["mount", "-o", "remount,rw", str(small_disk)], check=True)
        put(a, "late", how.name)
        written["late"] = how.name


def test_a_limit_on_the_size_of_files_refuses_writes_and_nothing_else(cluster):
    a = cluster.hearsay("a", "--data-dir", str(cluster.directory / "a")).start()
    put(a, "before", "1")
    a.kill()
    a.prefix = ["prlimit", "--fsize=100000"]
    a.launch()
    a.prefix = []
    wait_until("it answers", a.answers)
    refused = None
    for number in range(100):
        refused = a.ask("kv", "put", f"n{number}", "x" * 4000, check=False)
        if refused.returncode:
            break
    assert "LimitFSIZE" in refused.stderr, refused
    assert values(a)["before"] == "1" and f"n{number}" not in values(a)
    written = values(a)
    a.kill()
    assert values(a.start()) == written
    put(a, "after", "1")


def test_others_read_and_copy_it_and_a_damaged_one_is_filled_again(cluster):
    file = cluster.directory / "a" / "kv.db"
    a = cluster.hearsay("a", "--data-dir", str(file.parent)).start()
    b = cluster.hearsay("b").start()
    b.join(a)
    put(a, "app/limit", "250")
    assert rows(file) == {"app/limit": "250"}
    with sqlite3.connect(file) as source, sqlite3.connect(cluster.directory / "copy.db") as copy:
        source.backup(copy)
    put(a, "app/limit", "251")
    assert rows(cluster.directory / "copy.db") == {"app/limit": "250"}
    wait_until("b has it", lambda: values(b) == {"app/limit": "251"})
    a.kill()
    for each in file.parent.glob("kv.db*"):
        each.write_bytes(bytes(9000))
    a.start()
    a.says("kv.db is damaged")
    assert len(list(file.parent.glob("kv.damaged-*"))) >= 1
    wait_until("it has it from b", lambda: values(a) == {"app/limit": "251"})
    wait_until("and keeps it", lambda: rows(file) == {"app/limit": "251"})


def test_without_a_disk_nothing_is_written(cluster):
    directory = cluster.directory / "a"
    a = cluster.hearsay("a", "--data-dir", str(directory), "--set", "kv.on_disk=false").start()
    put(a, "app/limit", "250")
    a.kill()
    assert not list(directory.glob("kv*")) and values(a.start()) == {}
