"""`discover` and `serf agent -discover` find each other by multicast DNS. Each agent has its own machine."""
import pytest

from support.cluster import Agent, wait_until
from support.namespaces import NetworkCluster
from support.serf_config import from_serf_config

BOTH = {"ours": "alive", "serf": "alive"}


def with_routes(agent: Agent) -> Agent:
    """Serf needs a route for multicast, and fails to ask while its IPv6 address is still being checked."""
    agent.machine.run("ip", "route", "add", "default", "dev", "eth0")
    if agent.machine.run("ip", "-6", "address", "show", "dev", "lo"):
        wait_until("eth0 has its IPv6 address", lambda: agent.machine.run("ip", "-6", "address", "show", "dev", "eth0", "-tentative"))
    return agent


def keep_from_asking(agent: Agent) -> None:
    agent.machine.run("nft", "-f", "-", text="table inet quiet {\nchain sent {\ntype filter hook output priority 0;\n"
                                             "udp dport 5353 drop\n}\n}\n")


def test_we_find_serf_and_no_other_cluster(network_cluster: NetworkCluster) -> None:
    serf = with_routes(network_cluster.serf("serf", "-discover=Prod"))
    keep_from_asking(serf)
    other = with_routes(network_cluster.serf("other", "-discover=test"))
    ours = from_serf_config(network_cluster.hearsay("ours"), discover="Prod", rpc_addr="127.0.0.1:7373")
    for agent in (serf, other, ours):
        agent.start()
    network_cluster.agree(BOTH, among=[serf, ours], within=150)


@pytest.mark.long
def test_serf_finds_us_and_no_other_cluster(network_cluster: NetworkCluster) -> None:
    ours = network_cluster.hearsay("ours", "--set", "discover=Prod")
    keep_from_asking(ours)
    other = network_cluster.hearsay("other", "--set", "discover=test")
    for agent in (ours, other):
        agent.start().says("by mDNS on eth0 (IPv4)")
    serf = with_routes(network_cluster.serf("serf", "-discover=Prod"))
    # Serf waits a second for answers, and asks again after a minute.
    serf.start()
    network_cluster.agree(BOTH, among=[serf, ours], within=150)


def test_a_firewall_needs_to_admit_only_the_ports_of_mdns_and_gossip(network_cluster: NetworkCluster) -> None:
    for name in ("n1", "n2"):
        agent = network_cluster.hearsay(name, "--set", "discover=a")
        agent.machine.run("nft", "-f", "-", text="table inet wall {\nchain received {\ntype filter hook input priority 0;\n"
                                                 "udp dport != { 5353, 7946 } drop\n}\n}\n")
        agent.start()
    network_cluster.agree({"n1": "alive", "n2": "alive"}, within=150)


def test_an_interface_may_come_late(network_cluster: NetworkCluster) -> None:
    first = network_cluster.hearsay("n1", "--set", "discover=a").start()
    keep_from_asking(first)
    late = network_cluster.hearsay("n2", "--set", "discover=a", "--set", "discover_interface=lan0")
    late.start().says("mDNS has no interface lan0")
    for words in (("eth0", "down"), ("eth0", "name", "lan0"), ("lan0", "up")):
        late.machine.run("ip", "link", "set", *words)
    network_cluster.agree({"n1": "alive", "n2": "alive"}, within=150)
