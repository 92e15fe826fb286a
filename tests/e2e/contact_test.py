"""Clusters that started apart become one, and clusters that must not meet stay apart."""
import signal
import subprocess

import pytest

from support.cluster import HEARSAY, wait_until

HEAL_SECONDS = 60
MOVE_SECONDS = 10  # usually one to four
FAMILIES = {
    "swim": [],
    "heartbeat": ["--family", "heartbeat", "--set", "heartbeat.interval=200ms", "--set", "heartbeat.phi_pause=1s",
                  "--set", "heartbeat.expected_members=50"],
}
both_families = pytest.mark.parametrize("family", FAMILIES)


@pytest.fixture
def cluster(network_cluster):
    return network_cluster


@both_families
def test_two_halves_that_started_apart_become_one(cluster, family):
    """Each agent has the addresses of all four, so that each half has seeds that are up."""
    agents = [cluster.hearsay(f"n{number}", profile="lan") for number in range(1, 5)]
    for agent in agents:
        agent.flags += FAMILIES[family] + [word for other in agents for word in ("--join", other.address)]
    halves = agents[:2], agents[2:]
    cluster.part(*halves)
    for agent in agents:
        agent.start()
    for half in halves:
        cluster.agree({agent.name: "alive" for agent in half}, half)
    cluster.heal()
    cluster.agree({agent.name: "alive" for agent in agents}, within=HEAL_SECONDS)


@both_families
def test_a_member_that_has_a_dead_members_address_is_not_taken_for_it(cluster, family):
    prod = [cluster.hearsay(f"prod{number}", *FAMILIES[family]).start() for number in (1, 2)]
    prod[1].join(prod[0])
    cluster.agree({"prod1": "alive", "prod2": "alive"})
    prod[1].kill()
    cluster.agree({"prod1": "alive", "prod2": "failed"})
    test1 = cluster.hearsay("test1", *FAMILIES[family]).start()
    test2 = cluster.hearsay("test2", *FAMILIES[family])
    test2.machine, test2.prefix, test2.ip = prod[1].machine, prod[1].prefix, prod[1].ip
    test2.start()
    test2.join(test1)
    # prod1 tries to contact prod2 by name again and again, but another node answers.
    counter = "reconnects"
    before = prod[0].info()["counters"][counter]
    wait_until("prod1 looks for prod2", lambda: prod[0].info()["counters"][counter] >= before + 3)
    assert prod[0].members().keys() == {"prod1", "prod2"}
    assert test1.members().keys() == {"test1", "test2"}


@both_families
def test_clusters_with_other_names_do_not_merge_by_a_wrong_seed(cluster, family):
    prod = cluster.hearsay("p1", *FAMILIES[family], "--cluster", "prod").start()
    test = cluster.hearsay("t1", *FAMILIES[family], "--cluster", "test", "--join", prod.address).start()
    wait_until("both names are in the log", lambda: '"prod", not of "test"' in prod.log_text() and
               '"prod", not of "test"' in test.log_text())
    assert prod.members().keys() == {"p1"} and test.members().keys() == {"t1"}
    nameless = cluster.hearsay("x1", *FAMILIES[family]).start()
    nameless.join(prod)
    cluster.agree({"p1": "alive", "x1": "alive"}, [prod, nameless])


@both_families
@pytest.mark.parametrize("name", ["prod2", "test2"])
def test_a_member_replaced_by_one_of_another_cluster_merges_nothing(cluster, family, name):
    """The replacement starts at once, at the same address, before the others notice; also under the same name."""
    prod = [cluster.hearsay(f"prod{number}", *FAMILIES[family], "--cluster", "prod").start() for number in (1, 2, 3)]
    test1 = cluster.hearsay("test1", *FAMILIES[family], "--cluster", "test").start()
    for agent in prod[1:]:
        agent.join(prod[0])
    cluster.agree({"prod1": "alive", "prod2": "alive", "prod3": "alive"}, prod)
    # A node must have got the cluster's name from a member. Otherwise it cannot know that it belonged to the cluster,
    # and forgets it.
    wait_until("all have heard each other", lambda: all(agent.info()["counters"]["datagrams_in"] >= 60 for agent in prod))
    other = cluster.hearsay(name, *FAMILIES[family], "--cluster", "test", "--join", test1.address)
    prod[1].kill()
    other.machine, other.prefix, other.ip = prod[1].machine, prod[1].prefix, prod[1].ip
    other.start()
    cluster.agree({"prod1": "alive", "prod2": "failed", "prod3": "alive"}, [prod[0], prod[2]])
    cluster.agree({"test1": "alive", name: "alive"}, [test1, other])


@both_families
def test_a_renamed_agent_leaves_no_failed_member_behind(cluster, family):
    agents = [cluster.hearsay(f"n{number}", *FAMILIES[family]).start() for number in (1, 2, 3)]
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "alive"})
    agents[2].kill()
    agents[2].name = "renamed"
    agents[2].flags += ["--join", agents[0].address]
    agents[2].start()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "left", "renamed": "alive"}, agents[:2])
    for agent in agents[:2]:
        assert agent.info()["node"]["links"] == []


@both_families
@pytest.mark.parametrize("old_machine", ["runs on", "is gone"])
def test_a_killed_member_comes_back_at_another_address_at_once(cluster, family, old_machine):
    """As with every restarted container. The old address refuses connections, or is silent."""
    agents = [cluster.hearsay(f"n{number}", *FAMILIES[family]).start() for number in range(1, 6)]
    for agent in agents[1:]:
        agent.join(agents[0])
    everybody = {agent.name: "alive" for agent in agents}
    cluster.agree(everybody)
    mover = agents[2]
    old = mover.ip
    mover.kill()
    cluster.move(mover, old_stays=old_machine == "runs on")
    assert mover.ip != old
    mover.start()
    mover.join(agents[0])
    # The node that it joined already has its new address.
    assert agents[0].members()[mover.name]["addr"] == mover.address
    wait_until("everybody has it at its new place", lambda: all(
        agent.members()[mover.name]["addr"] == mover.address and agent.status_of(mover.name) == "alive"
        for agent in agents), MOVE_SECONDS)
    cluster.agree(everybody)
    assert "name conflict" not in "".join(agent.log_text() for agent in agents)


@both_families
def test_an_agent_whose_machine_gets_another_address_is_found_there(cluster, family):
    """As after a new DHCP lease. No address is configured, so the agent finds the new one and tells the others."""
    agents = [cluster.hearsay(f"n{number}", *FAMILIES[family]) for number in range(1, 4)]
    agents[0].flags += ["--set", "bind=0.0.0.0"]
    for agent in agents:
        agent.start()
    for agent in agents[1:]:
        agent.join(agents[0])
    everybody = {agent.name: "alive" for agent in agents}
    cluster.agree(everybody)
    machine, new = agents[0].machine, "10.77.0.99"
    machine.run("ip", "address", "del", f"{agents[0].ip}/24", "dev", "eth0")
    machine.run("ip", "address", "add", f"{new}/24", "dev", "eth0")
    wait_until("it advertises the new address", lambda: agents[0].members()["n1"]["addr"] == f"{new}:7946")
    assert agents[0].info()["agent"]["advertise_addr"] == f"{new}:7946"
    wait_until("the others have it there", lambda: all(
        agent.members()["n1"]["addr"] == f"{new}:7946" for agent in agents[1:]), 2 * HEAL_SECONDS)
    cluster.agree(everybody, within=HEAL_SECONDS)


@both_families
def test_an_agent_that_advertises_a_host_name_is_found_where_the_name_points_to(cluster, family, tmp_path):
    """As behind a router whose public address changes, with a dynamic DNS name."""
    agents = [cluster.hearsay(f"n{number}", *FAMILIES[family]) for number in range(1, 4)]
    mover, new = agents[0], "10.77.0.99"
    hosts = tmp_path / "hosts"
    hosts.write_text(f"{mover.ip} home.test\n")
    # Gives the agent its own /etc/hosts. If / is not a mount point (in a chroot), its propagation cannot be changed.
    own_mounts = ["unshare", "--mount"]
    if subprocess.run([*own_mounts, "true"], capture_output=True, check=False).returncode != 0:
        own_mounts += ["--propagation", "unchanged"]
    mover.prefix = [*mover.prefix, *own_mounts, "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]
    mover.flags += ["--set", "bind=0.0.0.0", "--advertise", "home.test"]
    for agent in agents:
        agent.start()
    for agent in agents[1:]:
        agent.join(mover)
    everybody = {agent.name: "alive" for agent in agents}
    cluster.agree(everybody)
    mover.machine.run("ip", "address", "add", f"{new}/24", "dev", "eth0")
    mover.machine.run("ip", "address", "del", f"{mover.ip}/24", "dev", "eth0")
    mover.machine.run("ip", "address", "replace", f"{new}/24", "dev", "eth0")
    hosts.write_text(f"{new} home.test\n")
    wait_until("everybody has it at the new address", lambda: all(
        agent.members()["n1"]["addr"] == f"{new}:7946" for agent in agents), 30 + 2 * HEAL_SECONDS)
    cluster.agree(everybody, within=HEAL_SECONDS)


def test_an_agent_that_starts_before_its_network_is_found_once_there_is_one(cluster):
    early, late = cluster.hearsay("early"), cluster.hearsay("late")
    late.flags += ["--set", "bind=0.0.0.0", "--join", early.address]
    early.start()
    late.machine.run("ip", "address", "flush", "dev", "eth0")
    late.start()
    late.says("no address yet that others can reach")
    late.machine.run("ip", "address", "add", f"{late.ip}/24", "dev", "eth0")
    cluster.agree({"early": "alive", "late": "alive"})
    assert early.members()["late"]["addr"] == late.address


def test_the_first_node_of_a_name_that_means_all_is_ready_and_does_not_complain(cluster):
    """As behind a headless service of Kubernetes, whose name has only this node's address when the node starts."""
    first, second = (cluster.hearsay(name, "--set", "bind=0.0.0.0", "--join", "localhost") for name in ("n1", "n2"))
    first.start()
    assert first.ask("wait").stdout == "ready: 1 member is alive\n"
    first.says("is this node itself; others may join it")
    assert first.ask("join", "localhost", first.address, check=False).returncode == 1
    # The name now also resolves to the first node's address.
    second.flags += ["--join", first.address]
    second.start()
    second.ask("wait", "--members", "2")
    assert "could not join" not in first.log_text() + second.log_text()
    second.says("joined the cluster: 1 of 2 peers answered")


def test_a_start_script_waits_until_the_agent_is_in(cluster):
    alone = cluster.hearsay("n1", "--join", "10.77.0.200")
    nobody = subprocess.run([*alone.prefix, str(HEARSAY), "wait", "--timeout", "100ms"], capture_output=True, text=True)
    assert nobody.returncode == 1 and "no agent answers" in nobody.stderr
    alone.start()
    seeking = alone.ask("wait", "--timeout", "100ms", check=False)
    assert seeking.returncode == 1 and "none of the peers to join has answered" in seeking.stderr
    other = cluster.hearsay("n2").start()
    other.join(alone)
    alone.ask("wait", "--timeout", "4s")
    few = alone.ask("wait", "--members", "3", "--timeout", "1s", check=False)
    assert few.returncode == 1 and "2 of 3 members are alive" in few.stderr


# ---- machines that are still booting

def test_an_agent_that_started_before_dhcp_moves_to_the_address_that_its_peers_reach(cluster):
    """IPv6 and a VPN are up at once. But the others listen only on IPv4, and are not in the VPN."""
    early = [cluster.hearsay(name, "--set", "bind=0.0.0.0").start() for name in ("n1", "n2")]
    late = cluster.hearsay("late", "--set", "bind=[::]", "--join", early[0].address)
    machine = late.machine
    machine.run("ip", "address", "flush", "dev", "eth0")
    machine.run("ip", "link", "add", "tun0", "type", "veth", "peer", "name", "far")
    machine.run("ip", "address", "add", "10.8.0.3/24", "dev", "tun0")
    machine.run("ip", "address", "add", "fd77::3/64", "dev", "eth0", "nodad")
    for interface in ("tun0", "far"):
        machine.run("ip", "link", "set", interface, "up")
    early[1].join(early[0])
    late.start()
    assert late.info()["agent"]["advertise_addr"] == "10.8.0.3:7946"
    machine.run("ip", "address", "add", f"{late.ip}/24", "dev", "eth0")
    cluster.agree({"n1": "alive", "n2": "alive", "late": "alive"})
    assert early[1].members()["late"]["addr"] == late.address
    late.says(f"a better address to reach this node: advertising {late.address} instead of 10.8.0.3:7946")


def test_a_machine_with_both_families_joins_a_peer_that_has_ipv6_only(cluster):
    six, dual = cluster.hearsay("six"), cluster.hearsay("dual")
    six.machine.run("ip", "address", "flush", "dev", "eth0")
    for number, agent in enumerate((six, dual), 1):
        agent.machine.run("ip", "address", "add", f"fd77::{number}/64", "dev", "eth0", "nodad")
    six.flags += ["--set", "bind=[::]"]
    dual.flags += ["--set", "bind=[::]", "--join", "[fd77::1]"]
    six.start()
    dual.start()
    cluster.agree({"six": "alive", "dual": "alive"})
    assert six.members()["dual"]["addr"] == "[fd77::2]:7946"


@pytest.mark.parametrize("place", ["bind=eth0", "bind={ip}", "advertise=eth0", "bind=home.test", "http=wg0"])
def test_an_agent_waits_for_an_address_that_its_machine_does_not_have_yet(cluster, place):
    early, late = cluster.hearsay("early"), cluster.hearsay("late")
    early.start()
    late.flags += ["--set", "bind=0.0.0.0", "--join", early.address, "--set", place.format(ip=late.ip)]
    machine = late.machine
    machine.run("ip", "address", "flush", "dev", "eth0")
    late.launch()
    wait_until("it says what it waits for", lambda: "which may still be booting: " + place.split("=")[0] in late.log_text())
    if place not in ("bind=home.test", "http=wg0"):
        machine.run("ip", "address", "add", f"{late.ip}/24", "dev", "eth0")
        wait_until("the others have it", lambda: early.status_of("late") == "alive")
    assert late.is_running()
    assert late.end(signal.SIGTERM) == 0
