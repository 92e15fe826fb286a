#!/usr/bin/python3
"""A job that only the leader does, and that a former leader cannot spoil.

  leader.py DATABASE NAME ADDRESS      does a job every second while the program at ADDRESS leads NAME

The agent on this machine knows who leads (HEARSAY_HTTP_ADDR, else 127.0.0.1:7980). But between its answer and the write
below this process may be paused for minutes, and another one may lead meanwhile. So each write brings along the epoch
under which it was decided, and the store refuses an epoch that is older than the newest one it has seen: a fence. Here it
is SQLite; with any store that has transactions it is the same few lines.
"""
import argparse
import json
import os
import sqlite3
import sys
import time
import urllib.error
import urllib.request


def epoch_of(name, address):
    """The epoch under which this address leads; None if it does not lead."""
    agent = os.environ.get("HEARSAY_HTTP_ADDR", "127.0.0.1:7980")
    try:
        with urllib.request.urlopen(f"http://{agent}/v1/leader/{name}", timeout=5) as answer:
            leader = json.load(answer)
    except urllib.error.HTTPError:  # there has never been a leader
        return None
    return leader["epoch"] if leader["leads"] and leader["address"] == address else None


def write(store, epoch, job):
    """False: a newer leader has written, so this one no longer leads."""
    with store:  # one transaction: both statements or none
        passed = store.execute("UPDATE fence SET epoch = ? WHERE epoch <= ?", (epoch, epoch)).rowcount
        if passed:
            store.execute("INSERT INTO jobs VALUES (?, ?)", (epoch, job))
    return bool(passed)


def main():
    words = argparse.ArgumentParser(description="Does a job every second while ADDRESS leads NAME.")
    words.add_argument("database")
    words.add_argument("name")
    words.add_argument("address")
    words.add_argument("--once", action="store_true")
    words.add_argument("--epoch", type=int, help="act under this epoch, no matter who leads: to see the fence at work")
    given = words.parse_args()

    store = sqlite3.connect(given.database)
    with store:
        store.execute("CREATE TABLE IF NOT EXISTS jobs (epoch INTEGER, job TEXT)")
        store.execute("CREATE TABLE IF NOT EXISTS fence (id INTEGER PRIMARY KEY CHECK (id = 1), epoch INTEGER)")
        store.execute("INSERT OR IGNORE INTO fence VALUES (1, 0)")
    while True:
        epoch = given.epoch or epoch_of(given.name, given.address)
        if epoch is None:
            print("another one leads, or nobody", flush=True)
        elif write(store, epoch, "sweep the floor"):
            print(f"epoch {epoch}: done", flush=True)
        else:
            sys.exit(f"epoch {epoch} is over: a newer leader has written")
        if given.once:
            return
        time.sleep(1)


if __name__ == "__main__":
    main()
