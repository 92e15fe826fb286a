"""Clusters under network faults. Each agent is on its own machine, with the default lan profile."""
import signal
import time

import pytest

from support.cluster import wait_until
from support.loss import all_alive, started
from support.marks import Marks, counters

RECONNECT_SECONDS = 10  # contact.reconnect_interval of the lan profile
SUSPICION_SECONDS = 24  # the longest in a cluster of up to ten
GOSSIP_TO_THE_DEAD_SECONDS = 30


@pytest.fixture
def cluster(network_cluster):
    return network_cluster


def test_a_stop_of_three_seconds_of_half_of_the_nodes_is_forgiven(cluster):
    agents = started(cluster, 10)
    stopped = agents[::2]
    everybody, the_stopped = Marks(agents), Marks(stopped)
    for agent in stopped:
        agent.process.send_signal(signal.SIGSTOP)
    time.sleep(3)
    for agent in stopped:
        agent.process.send_signal(signal.SIGCONT)
    cluster.agree(all_alive(agents), within=15)
    # No death may come later, either. The last suspicions end within this time.
    time.sleep(5)
    cluster.agree(all_alive(agents), within=5)
    assert not everybody.deaths()
    # The stopped agents suspect nobody. They know that they were paused.
    assert not the_stopped.suspicions()
    assert all(counters(agent)["pauses"] > 0 for agent in stopped)
    assert everybody.refutations() > 0, "if nobody was even suspected, this shows nothing"


@pytest.mark.long
def test_a_partition_heals_by_itself(cluster):
    """The partition outlasts suspicions and gossip to the dead. After that, nodes only contact the other side to
    reconnect."""
    agents = started(cluster, 6)
    here, there = agents[:3], agents[3:]
    marks = Marks(agents)
    cluster.part(here, there)
    parted = time.monotonic()
    for side, other in ((here, there), (there, here)):
        cluster.agree({**all_alive(side), **{a.name: "failed" for a in other}}, among=side,
                      within=SUSPICION_SECONDS + 20)
    wait_until("the logs are written", lambda: len(marks.deaths()) >= 18)
    assert len(marks.deaths()) == 18, "three agents on either side, three dead for each: so deaths are what is counted"
    time.sleep(max(0, parted + SUSPICION_SECONDS + GOSSIP_TO_THE_DEAD_SECONDS - time.monotonic()))
    cluster.heal()
    # Each of the three contacts one node of the other side per interval. One answer is enough; gossip does the rest.
    cluster.agree(all_alive(agents), within=2 * RECONNECT_SECONDS)


def links(agent):
    return {link["member"]: link["fault"] for link in agent.info()["node"]["links"]}


@pytest.mark.long
def test_a_link_that_is_blocked_one_way_kills_nobody_and_is_named(cluster):
    agents = started(cluster, 5)
    marks = Marks(agents)
    mute, deaf = agents[0], agents[2]
    deaf.machine.receive(no_datagrams_from=[mute.ip])
    began = time.monotonic()
    wait_until("the node whose packets do not arrive names the link", lambda: links(mute) == {deaf.name: "outgoing"}, 60)
    wait_until("the node that hears nothing names it, too", lambda: links(deaf) == {mute.name: "unheard"}, 60)
    line = f"{mute.name} -> {deaf.name} does not carry UDP (our probes go unanswered, {deaf.name}'s packets arrive)"
    assert f"The link: {line}" in mute.ask("why", deaf.name).stdout
    assert line in mute.ask("info").stdout
    time.sleep(max(0, began + 30 - time.monotonic()))
    assert deaf.machine.dropped() > 10
    assert not marks.deaths()
    cluster.agree(all_alive(agents), within=5)
    assert not any(links(agent) for agent in agents if agent not in (mute, deaf))
    cluster.heal()
    wait_until("the link is well again", lambda: not links(mute) and not links(deaf), 60)


@pytest.mark.long
def test_a_node_that_hears_nobody_takes_nobody_with_it(cluster):
    """The others receive its accusations and refute them, but it receives nothing."""
    agents = started(cluster, 6)
    deaf, others = agents[0], agents[1:]
    marks = Marks(others)
    deaf.machine.receive(nothing_from=[agent.ip for agent in others])
    # Nobody confirms its suspicions, so each one lasts the longest time.
    wait_until("it declares others dead", lambda: "failed" in [m["status"] for m in deaf.members().values()], 60)
    time.sleep(3)  # its accusations spread
    cluster.agree({**all_alive(others), deaf.name: "failed"}, among=others, within=5)
    assert len(marks.deaths()) == len(others) and all(f" failed {deaf.name} " in line for line in marks.deaths())
    cluster.heal()
    cluster.agree(all_alive(agents), within=2 * RECONNECT_SECONDS)


@pytest.mark.parametrize("memory", ["with data", "without data"])
def test_all_nodes_restart_at_once(cluster, tmp_path, memory):
    with_data = memory == "with data"
    agents = [cluster.hearsay(f"n{i + 1}", profile="lan") for i in range(10)]
    for agent in agents:
        # With data directories, they remember each other. Without, all have the same seeds.
        agent.flags = (["--data-dir", str(tmp_path / agent.name)] if with_data else
                       [word for seed in agents[:2] for word in ("--join", seed.address)])
        agent.launch()
    for agent in agents:
        wait_until(f"{agent.name} answers", agent.answers, 30)
    if with_data:
        for agent in agents[1:]:
            agent.join(agents[0])
    cluster.agree(all_alive(agents))
    if with_data:
        time.sleep(2)  # agents save new peers after a second

    for agent in agents:
        agent.process.kill()
    for agent in agents:
        agent.process.wait(timeout=30)
    marks = Marks(agents)
    for agent in agents:
        agent.launch()
    cluster.agree(all_alive(agents), within=20)
    assert not marks.deaths()
    for agent in agents:
        rows = agent.json("members")["members"]
        assert sorted(row["name"] for row in rows) == sorted(a.name for a in agents)
        assert len({row["addr"] for row in rows}) == len(agents)
