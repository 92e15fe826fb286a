"""A stream of events reaches the members of the last release, although they pass on only a part of it."""
import random
import re
import subprocess
import sys
import urllib.error

import pytest

from support.cluster import ROOT, wait_until


@pytest.mark.alone
@pytest.mark.parametrize("count, size, changes_tags", [(900, 1000, False), (150, 2000, False), (12, 60_000, False), (12, 60_000, True)])
def test_each_event_that_was_accepted_reaches_old_and_new_members(cluster, count, size, changes_tags):
    sender, *others = [cluster.hearsay(f"new{number}", profile="lan").start() for number in range(2)]
    others += [cluster.hearsay(f"old{number}", profile="lan", program=ROOT / "build/released/hearsay").start() for number in range(4)]
    for agent in others:
        agent.join(sender)
    cluster.agree({agent.name: "alive" for agent in (sender, *others)})
    wait_until("all know the clock", lambda: sender.ask("event", "first", "--wait", "all", check=False).returncode == 0)
    if changes_tags:  # then the others do not know what these members run, until they have heard them again
        for agent in others:
            agent.ask("tags", "--set", "deployed=2")
        wait_until("the sender knows the tags", lambda: all("deployed" in sender.members()[agent.name]["tags"] for agent in others))

    expect_stream_arrives(sender, others, count, size)


@pytest.mark.long
@pytest.mark.parametrize("count, size", [(600, 20), (300, 1000), (150, 2000), (8, 60_000)])
def test_a_stream_reaches_a_zone_that_is_not_upgraded_yet(cluster, count, size):
    sender, *others = [cluster.hearsay(f"new{number}", "--zone", "a", profile="lan").start() for number in range(3)]
    others += [cluster.hearsay(f"old{number}", "--zone", "b", profile="lan", program=ROOT / "build/released/hearsay").start()
               for number in range(12)]
    for agent in others:
        agent.join(sender)
    cluster.agree({agent.name: "alive" for agent in (sender, *others)})
    wait_until("all know the clock", lambda: sender.ask("event", "first", "--wait", "all", check=False).returncode == 0)
    expect_stream_arrives(sender, others, count, size)


def expect_stream_arrives(sender, others, count, size):
    before = [agent.info()["counters"]["user_events"] for agent in others]
    rng = random.Random(1)
    for number in range(count):
        def is_accepted():
            try:
                return sender.api("POST", "/v1/events", {"name": "stream", "payload": rng.randbytes(size // 2).hex()})
            except urllib.error.HTTPError as refusal:
                assert refusal.code == 409
        wait_until(f"event {number} is accepted", is_accepted)

    def have_all():
        received = [agent.info()["counters"]["user_events"] - first for agent, first in zip(others, before)]
        if received != [count] * len(others):
            raise ValueError(received, {agent.name: {name: times for name, times in agent.info()["counters"].items() if times}
                                        for agent in (sender, *others)})
        return True
    wait_until("all have them", have_all, within=30)


FIRE_A_STREAM = """
import json, os, sys, time, urllib.error, urllib.request
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
for number in range(int(sys.argv[2])):
    event = json.dumps({"name": f"stream-{number}", "payload": os.urandom(500).hex()}).encode()
    while True:
        try:
            opener.open(f"http://{sys.argv[1]}/v1/events", event).close()
            break
        except urllib.error.HTTPError as refusal:
            assert refusal.code == 409
            time.sleep(0.1)
"""


@pytest.mark.alone
def test_a_stream_reaches_serf_and_old_members_that_lose_packets(network_cluster):
    count = 900
    sender = network_cluster.hearsay("new", profile="lan").start()
    old = network_cluster.hearsay("old", profile="lan", program=ROOT / "build/released/hearsay").start()
    serf = network_cluster.serf("serf", profile="lan").start()
    for agent in (old, serf):
        agent.join(sender)
    network_cluster.agree({"new": "alive", "old": "alive", "serf": "alive"})
    for agent in (old, serf):
        agent.machine.receive(udp_loss=40)

    subprocess.run([*sender.prefix, sys.executable, "-c", FIRE_A_STREAM, sender.http, str(count)], check=True, timeout=180)
    network_cluster.heal()

    expected = {str(number) for number in range(count)}
    wait_until("Serf has them", lambda: expected <= set(re.findall(r"user-event: stream-(\d+)", serf.log_text())), within=30)
    wait_until("release 0.4 has them", lambda: old.info()["counters"]["user_events"] == count, within=30)
