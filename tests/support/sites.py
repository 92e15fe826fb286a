"""Data centres in network namespaces. Each site has a switch that is also its router, and a slow backbone connects them.

Site number N has the machines 10.77.N.0/24, and the address 10.78.N.2 on the backbone.
"""
import subprocess
import sys
from pathlib import Path

from support.cluster import GOSSIP_PORT, Cluster, wait_until
from support.namespaces import Machine, Namespace, end_with_me

DELAY_MS = 20  # one way


class Router(Namespace):
    def __init__(self):
        super().__init__()
        self.run("sh", "-ec", "cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/all/rp_filter conf/default/rp_filter")

    def ip(self, *commands):
        self.run("ip", "-batch", "-", text="\n".join(commands) + "\n")

    def rules(self, *chains):
        """Replaces all rules. A chain is its type and its rules."""
        text = "".join(f"chain c{i} {{\ntype {kind};\n" + "\n".join(rules) + "\n}\n" for i, (kind, rules) in enumerate(chains))
        self.run("nft", "-f", "-", text=f"table ip t\ndelete table ip t\ntable ip t {{\n{text}}}\n")


class Site(Router):
    def __init__(self, backbone, number):
        super().__init__()
        self.network, self.line, self.outside = f"10.77.{number}", f"line{number}", f"10.78.{number}.2"
        backbone.ip(f"link add {self.line} type veth peer name uplink netns {self.holder.pid}",
                    f"address add 10.78.{number}.1/24 dev {self.line}", f"link set {self.line} up",
                    f"route add {self.network}.0/24 via {self.outside}", f"rule add iif {self.line} table 7")
        # A bridge without an address of its own takes another one when a machine comes or goes.
        self.ip("link add switch address 02:00:00:00:00:01 type bridge", f"address add {self.network}.1/24 dev switch",
                "link set switch up", f"address add {self.outside}/24 dev uplink", "link set uplink up",
                f"route add default via 10.78.{number}.1")

    def hide(self, forwarded):
        """Puts the site behind NAT, which changes source ports. Linux does that for datagrams that come in, too, if the inside
        has spoken first. `forwarded`: the agent for each outside port."""
        self.rules(("nat hook prerouting priority -100", [f"iif uplink {kind} dport {port} dnat to {agent.ip}:{GOSSIP_PORT}"
                                                          for port, agent in forwarded.items() for kind in ("udp", "tcp")]),
                   ("nat hook postrouting priority 100", ["oif uplink masquerade random", "oif switch iif uplink meta l4proto udp snat to :40000-50000"]),
                   ("filter hook forward priority 0", ["ct status dnat accept", "iif uplink ct state new drop"]))


class SitesCluster(Cluster):
    """The first letter of an agent's name is its site."""

    def __init__(self, directory):
        super().__init__(directory)
        self.backbone = Router()
        self.delay = subprocess.Popen(
            end_with_me(*self.backbone.enter, sys.executable, Path(__file__).with_name("delay.py"), str(DELAY_MS)),
            stdout=subprocess.PIPE, text=True)
        assert self.delay.stdout.readline() == "up\n", "this test needs /dev/net/tun"
        self.backbone.ip("link set delay up", "route add default dev delay table 7")
        self.sites = {name: Site(self.backbone, number) for number, name in enumerate("abc", 1)}
        self.machines = []

    def _add(self, kind, name, *flags, **options):
        agent = super()._add(kind, name, *flags, api_ip="127.0.0.1", **options)
        self.move(agent)
        return agent

    def move(self, agent):
        """Gives a stopped agent a new machine at its site."""
        site = self.sites[agent.name[0]]
        machine = Machine(site, len(self.machines) + 11, site.network)
        machine.run("ip", "route", "add", "default", "via", f"{site.network}.1")
        self.machines.append(machine)
        agent.ip, agent.prefix = machine.ip, machine.prefix

    def zone(self, name, count, *flags, **options):
        """Adds agents with this zone at the site of the same name, without starting them."""
        return [self.hearsay(f"{name}{i + 1}", "--zone", name, *flags, profile="lan", **options) for i in range(count)]

    def cut(self, *pairs, only=None):
        """Replaces all cuts by these: "ab" is the line between a and b. `only`: "udp" or "tcp"."""
        drop = f"meta l4proto {only} drop" if only else "drop"
        ways = [(self.sites[one], self.sites[other]) for pair in pairs for one, other in (pair, pair[::-1])]
        self.backbone.rules(("filter hook forward priority 0",
                             [f"iif {one.line} ip daddr {{ {other.network}.0/24, {other.outside} }} {drop}" for one, other in ways]))

    def close(self):
        super().close()
        self.delay.kill()
        self.delay.communicate()
        for namespace in (*self.machines, *self.sites.values(), self.backbone):
            namespace.close()


def zones_of(agent):
    return {zone["name"]: zone for zone in agent.json("zones")["zones"]}


def see(agents, zone, state):
    wait_until(f"zone {zone} is {state}", lambda: all(zones_of(agent)[zone]["state"] == state for agent in agents), 60)


def start_all(cluster, seed):
    """Starts all agents with this seed, and waits until they agree."""
    for agent in cluster.agents:
        agent.flags += ["--join", seed.address]
        agent.start()
    cluster.agree({agent.name: "alive" for agent in cluster.agents}, within=60)
