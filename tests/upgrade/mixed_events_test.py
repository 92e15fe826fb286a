"""A stream of events reaches the members of the last release, although they pass on only a part of it."""
import random
import urllib.error

import pytest

from support.cluster import ROOT, wait_until


@pytest.mark.alone
@pytest.mark.parametrize("count, size", [(900, 1000), (150, 2000), (12, 60_000)])
def test_each_event_that_was_accepted_reaches_old_and_new_members(cluster, count, size):
    sender, *others = [cluster.hearsay(f"new{number}", profile="lan").start() for number in range(2)]
    others += [cluster.hearsay(f"old{number}", profile="lan", program=ROOT / "build/released/hearsay").start() for number in range(4)]
    for agent in others:
        agent.join(sender)
    cluster.agree({agent.name: "alive" for agent in (sender, *others)})
    wait_until("all know the clock", lambda: sender.ask("event", "first", "--wait", "all", check=False).returncode == 0)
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
