"""How a cluster learns that a process has crashed, hangs or restarts, or that its machine is gone, with real kernels.

Each agent is on its own machine. Time limits are generous: these tests check the reasons that agents give for their
verdicts. The logs have a line for each, such as "failed n3 ... by refused".
"""
import os
import re
import signal
import subprocess
import sys
import time

import pytest

from support.cluster import ROOT, wait_for_lifelines, wait_until
from support.loss import all_alive, started
from support.marks import Marks

RESTARTS = ["--join", "10.77.0.11"]  # the first machine, so that restarted agents find the others

both_families = pytest.mark.parametrize("family", ["swim", "heartbeat"])


@pytest.fixture
def cluster(network_cluster):
    return network_cluster


def watched(cluster, count, *flags):
    """Starts agents and waits until each has its lifelines."""
    agents = started(cluster, count, flags=flags)
    wait_for_lifelines(agents)
    return agents


def reasons(marks, what="deaths"):
    """The reasons of those members that found out by themselves. Waits for one, because the log is written after the API
    shows the verdict."""
    return wait_until(f"{what} are logged", lambda: {
        re.search(r" by (\w+)", line)[1] for line in marks.lines(what)} - {"gossip", "push_pull"})


def everybody_is_alive(agents, marks):
    """REQUIRES: the fault is over, and its effects have had enough time."""
    agents[0].cluster.agree(all_alive(agents), within=30)
    assert not marks.deaths()


@both_families
def test_a_killed_process_is_found_gone_by_its_kernels_word(cluster, family):
    agents = watched(cluster, 5, "--family", family)
    marks = Marks(agents)
    agents[2].kill()
    cluster.agree({**all_alive(agents), "n3": "failed"}, within=30)
    assert reasons(marks) == {"refused"}


@both_families
def test_a_process_that_stands_still_is_excused(cluster, family):
    agents = watched(cluster, 5, "--family", family)
    marks = Marks(agents)
    agents[2].process.send_signal(signal.SIGSTOP)
    time.sleep(12)
    agents[2].process.send_signal(signal.SIGCONT)
    everybody_is_alive(agents, marks)
    assert reasons(marks, "excuses") == {"stands_still"}


@both_families
def test_a_machine_without_its_cable_is_found_silent(cluster, family):
    agents = watched(cluster, 5, "--family", family)
    others = [a for a in agents if a is not agents[2]]
    marks = Marks(others)
    agents[2].machine.run("ip", "link", "set", "eth0", "down")
    cluster.agree({**all_alive(agents), "n3": "failed"}, among=others, within=60)
    # With these settings the protocol's own timeout is not much longer than the crash detector's, and may end first.
    assert reasons(marks) & {"unreachable", "own_timer", "silence"}
    agents[2].machine.run("ip", "link", "set", "eth0", "up")
    cluster.agree(all_alive(agents), within=60)


@both_families
def test_a_process_that_is_ended_and_started_again_has_not_failed(cluster, family):
    agents = watched(cluster, 5, "--family", family, *RESTARTS)
    marks = Marks(agents)
    agents[2].end(signal.SIGTERM)
    time.sleep(3)
    agents[2].start()
    everybody_is_alive(agents, marks)
    assert reasons(marks, "excuses") == {"restarts"}


def test_the_services_of_a_stopped_agent_are_out_while_the_member_is_still_awaited(cluster):
    stopped, other = watched(cluster, 2)
    stopped.ask("service", "register", "web", "--port", "80")

    def health():
        return [instance["health"] for instance in other.json("services", "web")["instances"]]

    wait_until("the instance is known", lambda: "passing" in other.ask("services", "web", check=False).stdout)
    stopped.end(signal.SIGTERM)
    wait_until("the instance is out", lambda: health() == ["critical"], 25)
    assert other.status_of("n1") != "failed"


def test_a_killed_process_that_is_started_at_once_is_a_member_at_once(cluster):
    """The death often goes unnoticed, because watchers look a second time before they believe it."""
    agents = watched(cluster, 5, *RESTARTS)
    agents[2].kill()
    agents[2].start()
    cluster.agree(all_alive(agents), within=10)


@pytest.mark.parametrize("refused", ["one watcher", "everybody"])
def test_a_firewall_that_refuses_speaks_for_nobody(cluster, refused):
    """The firewall resets lifelines and refuses new ones, as the kernel would for a dead process. Datagrams still
    pass."""
    agents = watched(cluster, 5)
    marks = Marks(agents)
    machine = agents[2].machine
    whom = f"ip saddr {agents[0].ip}" if refused == "one watcher" else "iif eth0"
    machine.run("nft", "-f", "-", text=f"""table inet firewall {{ chain received {{
        type filter hook input priority -5;
        {whom} meta l4proto tcp reject with tcp reset
    }}
    }}
    """)
    machine.run("ss", "--kill", "sport", "=", "7946")
    time.sleep(8)
    everybody_is_alive(agents, marks)


def test_a_member_that_is_hidden_by_a_forwarder_is_found_failed_by_silence(cluster):
    """The forwarder accepts connections whether the agent lives or not. So no lifeline goes through it, and its
    accepting does not count as an answer."""
    agents = [cluster.hearsay(f"n{i + 1}", profile="lan") for i in range(5)]
    hidden = agents[2]
    machine = hidden.machine
    hidden.flags = ["--advertise", hidden.address]
    hidden.port = 17946
    machine.run("nft", "-f", "-", text="""table ip forwarder { chain arriving {
        type nat hook prerouting priority -100;
        udp dport 7946 redirect to :17946
    }
    }
    """)
    forwarder = subprocess.Popen([*machine.prefix, sys.executable, ROOT / "tests/support/forwarder.py", "7946", hidden.ip, "17946"])
    try:
        for agent in agents:
            agent.start()
        for agent in agents[1:]:
            agent.join(agents[0])
        cluster.agree(all_alive(agents))
        marks = Marks(agents)
        time.sleep(10)
        assert not marks.deaths()
        hidden.kill()
        cluster.agree({**all_alive(agents), "n3": "failed"}, within=60)
        assert reasons(marks) == {"own_timer"}
    finally:
        forwarder.kill()
        forwarder.wait()


def test_of_two_that_are_alone_the_survivor_finds_the_other_failed(cluster):
    """No third member can confirm the death, so the survivor must not believe it at once."""
    agents = watched(cluster, 2)
    marks = Marks(agents)
    agents[1].kill()
    cluster.agree({"n1": "alive", "n2": "failed"}, within=60)
    assert reasons(marks) == {"own_timer"}


def test_a_member_that_has_no_descriptors_left_accuses_nobody(cluster):
    agents = watched(cluster, 5)
    marks = Marks(agents)
    pid = agents[0].process.pid
    in_use = len(os.listdir(f"/proc/{pid}/fd"))
    subprocess.run(["prlimit", f"--pid={pid}", f"--nofile={in_use}:"], check=True)
    agents[2].process.send_signal(signal.SIGSTOP)  # n1 must now probe n3 over TCP, which needs a descriptor
    time.sleep(12)
    agents[2].process.send_signal(signal.SIGCONT)
    subprocess.run(["prlimit", f"--pid={pid}", "--nofile=1024:"], check=True)
    everybody_is_alive(agents, marks)
    assert "has lost" not in agents[0].log_text()
