"""Queries and events between two Serf agents and two hearsay agents, in both directions."""
import signal
import subprocess
import time

import pytest

from support.cluster import SERF, wait_until
from support.mixed import Mixed


def test_each_side_asks_and_filters_as_the_other_understands(cluster):
    mixed = Mixed(cluster, None, "-event-handler=query:load=echo busy on $SERF_SELF_NAME")
    mixed.join_all()

    def replies(asker, *words):
        return {reply["from"]: reply["payload"] for reply in asker.json("query", "load", *words)["replies"]}

    answer = mixed.h1.json("query", "load")
    assert replies(mixed.h1) == {"s1": "busy on s1\n", "s2": "busy on s2\n"}
    assert answer["asked"] == 4 and answer["quiet"] == 2 and answer["silent"] == [], answer
    assert replies(mixed.h2, "--tag", "role=^db$") == {"s1": "busy on s1\n"}
    assert replies(mixed.h2, "--node", "s2") == {"s2": "busy on s2\n"}
    done = mixed.h1.ask("query", "load", "--relays", "2")
    assert sorted(done.stdout.splitlines()) == ["s1: busy on s1", "s2: busy on s2"]
    assert done.stderr.startswith("2 of 4 answered in ")

    def acks(*words):
        return subprocess.run([SERF, "query", f"-rpc-addr={mixed.s1.rpc}", "-timeout=2s", *words, "quiet"],
                              capture_output=True, text=True, timeout=60, check=True).stdout
    assert "Total Acks: 2" in acks("-tag=role=^db$")
    assert "Total Acks: 1" in acks("-node=h2")
    assert not mixed.complaints(), "Serf complains about us"


def test_a_tenth_of_all_datagrams_is_lost_and_nobody_misses_an_event(network_cluster):
    heard = network_cluster.directory / "heard"
    note = f"cat >/dev/null; echo $SERF_SELF_NAME $SERF_USER_EVENT >>{heard}"
    config = network_cluster.directory / "on.toml"
    config.write_text(f'[[on]]\nevent = "*"\nrun = ["/bin/sh", "-c", "{note}"]\n')
    mixed = Mixed(network_cluster, None, f"-event-handler=user={note}", "-event-handler=query:load=cat >/dev/null; echo busy",
                  hearsay_flags=("--config", config))
    mixed.join_all()
    mixed.ended = True  # lost packets cause the same lines in Serf's log
    for machine in network_cluster.machines:
        machine.receive(udp_loss=10)
    names = []
    for number in range(3):
        for agent in network_cluster.agents:
            names.append(f"{agent.name}-{number}")
            agent.ask("event", names[-1])

    def told():
        return sorted(heard.read_text().split("\n")[:-1])
    wait_until("each hears each once", lambda: told() == sorted(f"{who} {name}" for who in ("s1", "s2", "h1", "h2") for name in names))
    wait_until("all answer us", lambda: mixed.h1.json("query", "load", "--relays", "3")["answered"] == 2)
    wait_until("all answer Serf", lambda: "Total Acks: 4" in mixed.s1.ask("query", "-relay-factor=3", "-timeout=2s", "quiet"))
    assert not mixed.complaints(), "Serf complains about us"


def test_a_serf_agent_among_busy_members_misses_no_event(cluster):
    """Among themselves, these members would announce the events by their ids."""
    heard = cluster.directory / "heard"
    agents = cluster.started(4)
    serf = cluster.serf("s1", f"-event-handler=user=cat >/dev/null; echo $SERF_USER_EVENT >>{heard}").start()
    serf.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in [*agents, serf]})
    names = [f"e{number}" for number in range(80)]
    for number, name in enumerate(names):
        agents[number % len(agents)].api("POST", "/v1/events", {"name": name, "payload": "x" * 400})
    wait_until("it hears each once", lambda: sorted(heard.read_text().splitlines()) == sorted(names))


def test_the_last_events_of_an_agent_reach_a_cluster_of_serf_agents(cluster):
    heard = cluster.directory / "heard"
    s1, s2 = (cluster.serf(name, f"-event-handler=user=cat >/dev/null; echo $SERF_SELF_NAME $SERF_USER_EVENT >>{heard}").start()
              for name in ("s1", "s2"))
    s2.join(s1)
    agent = cluster.hearsay("h1").start()
    agent.join(s1)
    cluster.agree({"s1": "alive", "s2": "alive", "h1": "alive"})
    names = [f"e{number}" for number in range(20)]
    for name in names:
        agent.api("POST", "/v1/events", {"name": name, "payload": "x" * 400})
    assert agent.end(signal.SIGTERM) == 0
    wait_until("each hears each once", lambda: sorted(heard.read_text().splitlines()) ==
               sorted(f"{who} {name}" for who in ("s1", "s2") for name in names))


@pytest.mark.alone
def test_a_stream_of_events_that_must_be_sent_whole_reaches_both_kinds(cluster):
    """It is longer than the 512 events that members remember, and more than the usual rounds carry."""
    serf = cluster.serf("s1", profile="lan").start()
    sender, receiver = (cluster.hearsay(name, profile="lan").start() for name in ("h1", "h2"))
    for agent in (sender, receiver):
        agent.join(serf)
    cluster.agree(dict.fromkeys(("s1", "h1", "h2"), "alive"))
    for number in range(1000):
        sender.api("POST", "/v1/events", {"name": f"stream-{number}", "payload": "x" * 200})
        time.sleep(0.01)
    wait_until("hearsay has all", lambda: receiver.info()["counters"]["user_events"] == 1000)
    wait_until("Serf has all", lambda: serf.log_text().count("Received event: user-event: stream-") == 1000)


@pytest.mark.long
def test_serf_gets_more_large_events_than_the_list_of_recent_ones_holds(cluster):
    serf, sender = cluster.serf("s1").start(), cluster.hearsay("h1").start()
    sender.join(serf)
    cluster.agree({"s1": "alive", "h1": "alive"})
    for number in range(50):
        sender.api("POST", "/v1/events", {"name": f"large-{number}", "payload": "x" * 8000})
    wait_until("Serf has all", lambda: serf.log_text().count("Received event: user-event: large-") == 50)
