"""User events with real agents and both protocols. Each member gets each event once. A newcomer gets no old events,
and the others do not take its first event for an old one."""
import signal
import time

import pytest

from support.cluster import wait_until


@pytest.fixture(params=["swim", "heartbeat"])
def agents(cluster, request):
    """Three agents, and a function that starts one more with the same protocol."""
    flags = ["--family", request.param]

    def more(name):
        return cluster.hearsay(name, *flags).start()

    started = [more(f"n{i}") for i in (1, 2, 3)]
    for agent in started[1:]:
        agent.join(started[0])
    cluster.agree({a.name: "alive" for a in started}, started)
    return started, more


def known(agent):
    return sorted((event["name"], event["payload"]) for event in agent.api("GET", "/v1/events")["events"])


def test_everybody_hears_each_event_once(agents):
    (n1, n2, n3), _ = agents
    assert n1.ask("event", "deploy", "v7").stdout.startswith("on its way to all members, time ")
    n2.ask("event", "rollback")
    for agent in (n1, n2, n3):
        wait_until("both are known", lambda agent=agent: known(agent) == [("deploy", "v7"), ("rollback", "")])
    assert n3.info()["node"]["events"]["recent"] == 2


def test_a_newcomer_knows_the_time(agents):
    (n1, n2, n3), more = agents
    for number in range(600):  # more than the 512 Lamport times whose events are remembered
        n1.api("POST", "/v1/events", {"name": "tick", "payload": str(number)})
        time.sleep(0.004)  # slow enough that the others can tell new events from old ones
    n4 = more("n4")
    n4.join(n1)
    assert n4.json("event", "first")["time"] > 500, "from the time of the others on"
    for agent in (n1, n2, n3):
        wait_until("they hear it", lambda agent=agent: ("first", "") in known(agent))


def test_what_nobody_could_hear_is_refused(agents):
    (n1, _, _), _ = agents
    for words, status, parts in [(("deploy", "x" * 70000), 1, ("70006 bytes", "65536 fit")),
                                 (("",), 2, ("NAME is empty",)), (("n" * 200,), 1, ("200 bytes long",))]:
        done = n1.ask("event", *words, check=False)
        assert done.returncode == status and all(part in done.stderr for part in parts), done
    assert known(n1) == []


def test_a_large_one_reaches_all_and_who_waits_for_that_is_told(agents):
    (n1, n2, n3), _ = agents
    payload = "x" * 60000
    for agent in (n1, n2, n3):
        agent.ask("event", "ready")  # returns when it knows the cluster's clock; it skips events from before that
    done = n1.ask("event", "config", payload, "--wait", "all", "--timeout", "29s")
    assert "heard by 3 of 3 members after " in done.stdout, done
    for agent in (n1, n2, n3):
        assert ("config", payload) in known(agent)


@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGINT, "leave"])
def test_what_an_agent_has_accepted_outlives_it(agents, end):
    (n1, n2, n3), _ = agents
    wait_until("it knows the others as hearsay nodes", lambda: n1.info()["node"]["lifelines"] == 2)
    # More packets than gossip sends until the agent has left, and an event that must be fetched.
    events = [(f"e{number:03}", "x" * 1000) for number in range(120)] + [("large", "x" * 20000), ("small", "")]
    for name, payload in events:
        n1.api("POST", "/v1/events", {"name": name, "payload": payload})
    if end == "leave":
        n1.leave()
    else:
        assert n1.end(end) == 0
    for agent in (n2, n3):
        wait_until("all have arrived", lambda agent=agent: known(agent) == events)


def test_an_agent_says_when_nobody_has_confirmed_its_last_event(cluster):
    n1, n2 = (cluster.hearsay(name, "--family", "heartbeat", profile="wan").start() for name in ("n1", "n2"))
    n2.join(n1)
    cluster.agree({"n1": "alive", "n2": "alive"})
    n2.ask("event", "ready")  # returns when it knows the cluster's clock
    n1.ask("event", "first", "--wait", "all", "--timeout", "29s")
    n2.process.send_signal(signal.SIGSTOP)
    n1.ask("event", "last")
    assert n1.end(signal.SIGTERM) == 0
    n1.says("no member has confirmed the last events that this node has fired or heard")
