#!/usr/bin/python3
"""User events and queries, hearsay beside Serf: as many agents of each on this machine, measured in turn.

    script/bench news                    50 agents of each: until everybody has heard an event, and until a query has ended
    script/bench news flood              1,000 events a second into 20 hearsay agents for a minute: who is called failed, what arrives
"""
import argparse
import http.client
import json
import os
import selectors
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from support.cluster import SERF, Cluster, wait_until  # noqa: E402


def joined(cluster, kind, count):
    """Starts `count` agents of one kind, each of which answers the query "load"."""
    if kind == "serf":
        agents = [cluster.serf(f"s{i}", "-event-handler=query:load=echo 1", profile="lan") for i in range(count)]
    else:
        config = cluster.directory / "handler.toml"
        config.write_text('[[on]]\nquery = "load"\nrun = ["/bin/echo", "1"]\n')
        agents = [cluster.hearsay(f"h{i}", "--config", config, profile="lan") for i in range(count)]
    for agent in agents:
        agent.start()
    for agent in agents[1:]:
        agent.join(agents[0])
    wait_until("all know all", lambda: all(len(agent.members()) == count for agent in agents), 120)
    return agents


def monitors(agents, kind):
    """One selector for the event output of all agents."""
    ready = selectors.DefaultSelector()
    processes = []
    for agent in agents:
        words = [SERF, "monitor", f"-rpc-addr={agent.rpc}"] if kind == "serf" else \
            [agent.program, "monitor", "--last", "0", "--http", agent.http]
        process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        os.set_blocking(process.stdout.fileno(), False)
        ready.register(process.stdout, selectors.EVENT_READ, agent.name)
        processes.append(process)
    return ready, processes


def heard_by_all(agents, ready, name, patience=30):
    """For each agent, the time from sending this event until the agent reported it."""
    began = time.monotonic()
    agents[0].ask("event", name)
    moments = {}
    while len(moments) < len(agents) and time.monotonic() < began + patience:
        for key, _ in ready.select(0.1):
            if name in (key.fileobj.read() or b"").decode(errors="replace"):
                moments.setdefault(key.data, time.monotonic() - began)
    return sorted(moments.values())


def compare(count, rounds):
    for kind in ("serf", "hearsay"):
        with tempfile.TemporaryDirectory() as directory:
            cluster = Cluster(directory)
            try:
                agents = joined(cluster, kind, count)
                ready, processes = monitors(agents, kind)
                time.sleep(5)  # until the rumors of the joins have ended
                all_heard, half_heard, missing, query = [], [], 0, []
                for number in range(rounds):
                    moments = heard_by_all(agents, ready, f"event-{number}-")
                    missing += count - len(moments)
                    all_heard.append(moments[-1])
                    half_heard.append(moments[len(moments) // 2])
                    began = time.monotonic()
                    agents[0].ask("query", "load")
                    query.append(time.monotonic() - began)
                for process in processes:
                    process.kill()
                print(f"{kind:8} {count} agents: an event is heard by half after {statistics.median(half_heard):.2f} s, by all after "
                      f"{statistics.median(all_heard):.2f} s ({missing} never); a query ends after {statistics.median(query):.2f} s",
                      flush=True)
            finally:
                cluster.close()


def flood(count, per_second, seconds):
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(directory)
        try:
            agents = joined(cluster, "hearsay", count)
            time.sleep(5)
            told, refused = [0] * count, [0] * count
            end = time.monotonic() + seconds

            def fire(index):
                connection = http.client.HTTPConnection(agents[index].http, timeout=30)
                pause = count / per_second
                due = time.monotonic()
                while time.monotonic() < end:
                    connection.request("POST", "/v1/events", json.dumps({"name": "tick", "payload": f"{index}-{told[index]}"}))
                    answer = connection.getresponse()
                    answer.read()
                    (told if answer.status == 200 else refused)[index] += 1
                    due += pause
                    time.sleep(max(0, due - time.monotonic()))
            threads = [threading.Thread(target=fire, args=(index,)) for index in range(count)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            time.sleep(10)
            infos = [agent.info() for agent in agents]
            failed = sum(1 for agent in agents for member in agent.members().values() if member["status"] != "alive")
            heard = [info["counters"]["user_events"] for info in infos]
            calls = sum(json.dumps(agent.api("GET", "/v1/history")).count('"failed"') for agent in agents)
            print(f"{sum(told)} events told in {seconds} s, {sum(refused)} refused; heard of those of others: {min(heard)} to {max(heard)}; "
                  f"members not alive now: {failed}; called failed meanwhile: {calls}")
        finally:
            cluster.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", nargs="?", choices=["compare", "flood"], default="compare")
    parser.add_argument("--agents", type=int, help="how many of each (50; flood: 20)")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--rate", type=int, default=1000, help="events a second")
    parser.add_argument("--seconds", type=int, default=60)
    words = parser.parse_args()
    if words.what == "compare":
        compare(words.agents or 50, words.rounds)
    else:
        flood(words.agents or 20, words.rate, words.seconds)


main()
