"""Two Serf agents and two hearsay agents form one cluster, and both kinds report the same members.

Uses Debian's serf, unmodified. Every test runs plain and encrypted, and checks Serf's log at the end: it may have no
warnings about us.
"""
import base64
import os
import re
import signal
import subprocess
import time

import pytest

from support.cluster import wait_until
from support.mixed import Mixed

KEY = base64.b64encode(bytes(range(32))).decode()


@pytest.fixture(params=["plain", "encrypted"])
def key(request):
    return None if request.param == "plain" else KEY


@pytest.fixture
def mixed(cluster, key):
    mixed = Mixed(cluster, key)
    mixed.join_all()
    yield mixed
    assert not mixed.complaints(), "Serf complains about us"


def test_all_agree_on_addresses_and_tags(mixed):
    agents = [mixed.s1, mixed.s2, mixed.h1, mixed.h2]
    expected = {a.name: (a.address, a.tags) for a in agents}
    for agent in agents:
        wait_until(f"{agent.name} sees all tags",
                   lambda agent=agent: {n: (m["addr"], m["tags"]) for n, m in agent.members().items()} == expected)
    wait_until("Serf agents are known as those who do not tell of their lives",
               lambda: {name for name, m in mixed.h1.members().items() if m["life"] is None} == {"s1", "s2"})


def test_a_cluster_at_rest_stays_at_rest(mixed):
    before = {a.name: len(a.log_text()) for a in (mixed.s1, mixed.s2)}
    # Enough for each agent to probe every other ten times, and for a hundred gossip rounds.
    time.sleep(10)
    mixed.agree()
    for agent in (mixed.s1, mixed.s2):
        tail = agent.log_text()[before[agent.name]:]
        assert "Suspect" not in tail and "suspect" not in tail, tail


@pytest.mark.parametrize("who", ["s2", "h2"])
def test_a_graceful_leave_is_seen_as_left_by_all(mixed, who):
    mixed.ended = True
    agent = getattr(mixed, who)
    agent.leave()
    wait_until(f"{who} ends", lambda: not agent.is_running())
    mixed.agree(**{who: "left"})


@pytest.mark.parametrize("who", ["s2", "h2"])
def test_a_killed_member_is_failed_for_all_and_comes_back(mixed, who):
    mixed.ended = True
    agent = getattr(mixed, who)
    agent.kill()
    mixed.agree(**{who: "failed"})
    agent.start()
    agent.join(mixed.h1 if who == "s2" else mixed.s1)
    mixed.agree()


def test_a_member_that_left_comes_back(mixed):
    mixed.ended = True
    for agent, contact in ((mixed.h2, mixed.s1), (mixed.s2, mixed.h1)):
        assert agent.end(signal.SIGINT) == 0
        mixed.agree(**{agent.name: "left"})
        agent.start()
        agent.join(contact)
        mixed.agree()


@pytest.mark.parametrize("who, asked", [("h2", "s1"), ("s2", "h1")])
def test_force_leave_turns_a_failed_member_into_left(mixed, who, asked):
    mixed.ended = True
    getattr(mixed, who).kill()
    mixed.agree(**{who: "failed"})
    getattr(mixed, asked).ask("force-leave", who)
    mixed.agree(**{who: "left"})


def test_changed_tags_reach_everybody(mixed):
    mixed.s1.ask("tags", "-set", "version=2", "-delete", "made-by")
    for agent in (mixed.s2, mixed.h1, mixed.h2):
        wait_until(f"{agent.name} sees the new tags",
                   lambda agent=agent: agent.members()["s1"]["tags"] == {"role": "db", "version": "2"})


def test_changed_tags_of_ours_reach_everybody(mixed):
    tags = {"role": "db", "version": "2"}
    mixed.h1.put_tags(tags)
    for agent in (mixed.s1, mixed.s2, mixed.h1, mixed.h2):
        wait_until(f"{agent.name} sees the new tags", lambda agent=agent: agent.members()["h1"]["tags"] == tags)


def test_serf_reaches_everybody(mixed):
    """`serf reachability` sends a query that every member must acknowledge, hearsay's too."""
    def reached():
        # Serf sends a query only a few times, so it may miss a member of either kind. Then we repeat it.
        try:
            return "Successfully contacted all live nodes" in mixed.s1.ask("reachability")
        except subprocess.CalledProcessError:
            return False

    wait_until("all members acknowledge Serf's ping", reached, within=30)


def test_both_kinds_hear_each_others_events(mixed):
    def known(agent):
        return {(event["name"], event["payload"]) for event in agent.api("GET", "/v1/events")["events"]}

    mixed.s1.ask("event", "-coalesce=false", "deploy", "7")
    mixed.h1.ask("event", "rollback", "6")
    for agent in (mixed.h1, mixed.h2):
        wait_until(f"{agent.name} hears both", lambda agent=agent: {("deploy", "7"), ("rollback", "6")} <= known(agent))
    for agent in (mixed.s1, mixed.s2):
        wait_until(f"{agent.name} hears both", lambda agent=agent: all(
            f"Received event: user-event: {event}" in agent.log_text() for event in ("deploy", "rollback")))


def test_both_kinds_know_how_far_the_other_is(mixed):
    """`serf rtt` asks its own agent, which knows our coordinates from our answers to its probes. `hearsay rtt` works
    likewise."""
    def estimate(agent, *names):
        if agent in (mixed.h1, mixed.h2):
            return agent.json("rtt", *names)["rtt_us"] / 1000
        return float(re.search(r"([0-9.]+) ms", agent.ask("rtt", *names)).group(1))

    for agent, names in [(mixed.s1, ("h1",)), (mixed.s1, ("h1", "h2")), (mixed.s2, ("s1", "h2")),
                         (mixed.h1, ("s1",)), (mixed.h1, ("s1", "s2")), (mixed.h2, ("h1", "s2"))]:
        rtt = wait_until(f"{agent.name} knows {names}", lambda agent=agent, names=names: estimate(agent, *names))
        assert 0 < rtt < 500, (agent.name, names, rtt)
    for agent in (mixed.h1, mixed.h2):
        wait_until("all are known", lambda agent=agent: len(agent.json("rtt")["members"]) == 3)
        assert agent.info()["counters"]["dropped_coordinates"] == 0


@pytest.fixture
def no_datagrams_between():
    """Drops all datagrams between two addresses, both ways, until the test ends."""
    table = f"hearsay_test_{os.getpid()}"

    def block(a, b):
        rules = "".join(f"ip saddr {x} ip daddr {y} udp dport 7946 drop\n" for x, y in ((a, b), (b, a)))
        text = f"table inet {table} {{\nchain out {{\ntype filter hook output priority 0;\n{rules}}}\n}}\n"
        subprocess.run(["nft", "-f", "-"], input=text, text=True, check=True)

    yield block
    subprocess.run(["nft", "delete", "table", "inet", table], check=False)


def test_user_events_pass_through_us(cluster, no_datagrams_between):
    """Two Serf agents that cannot exchange datagrams get each other's events through a hearsay agent."""
    s1 = cluster.serf("s1").start()
    s2 = cluster.serf("s2").start()
    h1 = cluster.hearsay("h1").start()
    no_datagrams_between(s1.ip, s2.ip)
    s1.join(h1)
    s2.join(h1)
    cluster.agree({"s1": "alive", "s2": "alive", "h1": "alive"})
    number = iter(range(100))

    def heard(teller, listener, event):
        # The local profile sends a rumor only twice, perhaps both times on the blocked link. Then we repeat the event.
        teller.ask("event", "-coalesce=false", event, f"try {next(number)}")
        time.sleep(0.5)
        return f"Received event: user-event: {event}" in listener.log_text()

    wait_until("s2 hears s1's event", lambda: heard(s1, s2, "deploy"), within=10)
    wait_until("s1 hears s2's event", lambda: heard(s2, s1, "rollback"), within=10)
    assert h1.info()["counters"]["user_events"] >= 2


def test_states_travel_between_ours_and_serf_notices_nothing(mixed):
    mixed.h1.ask("state", "publish", "dc=eu", "load=0.7")
    mixed.h2.ask("state", "set", "services", "s" * 100_000)

    def said(agent, of):
        return {key: item["value"] for key, item in agent.json("state", "get", of)["keys"].items()
                if key not in ("addresses", "release")}
    for agent in (mixed.h1, mixed.h2):
        wait_until("the small state", lambda agent=agent: said(agent, mixed.h1.name) == {"dc": "eu", "load": "0.7"})
        wait_until("the large state", lambda agent=agent: said(agent, mixed.h2.name) == {"services": "s" * 100_000})
        assert said(agent, mixed.s1.name) == {}

    def waited():
        """How many members the wait reports. Serf agents count apart after they have answered a ping of our own."""
        told = mixed.h1.json("state", "set", "rack", str(time.time()), "--wait", "2", "--timeout", "20s")["wait"]
        return (told["held"], told["members"], told["others"])
    wait_until("ours are waited for, and Serf's are counted apart", lambda: waited() == (2, 2, 2))
    done = mixed.h1.ask("state", "delete", "rack", "--wait", "all", "--timeout", "20s")
    assert "held by 2 of 2 members after " in done.stdout and "2 more cannot hold it: they run no hearsay" in done.stdout, done
    time.sleep(5)  # comparisons between nodes continue


def test_a_serf_agent_hears_through_us_what_it_missed(cluster):
    """The event was sent before s2 joined, by an agent that has left."""
    s1 = cluster.serf("s1").start()
    h1 = cluster.hearsay("h1").start()
    s1.join(h1)
    s1.ask("event", "-coalesce=false", "deploy", "7")
    wait_until("h1 hears it", lambda: h1.info()["counters"]["user_events"] == 1)
    s1.leave()
    wait_until("s1 ends", lambda: not s1.is_running())
    s2 = cluster.serf("s2").start()
    s2.ask("join", "-replay", h1.address)
    wait_until("s2 hears it, too", lambda: "Received event: user-event: deploy" in s2.log_text())
