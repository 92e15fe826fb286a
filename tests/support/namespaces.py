"""Gives each agent its own machine: a network namespace. A switch connects them, and the network can have faults.

Nothing is named, and nothing appears in the network of the test machine. A namespace exists as long as the process that
holds it, and that process always ends with this one. So a killed test leaves nothing to clean up, and tests can run at
the same time although all use the same addresses.

Faults are nft rules on what a machine receives, because senders must not notice lost packets. So a loss of P percent on
all machines means P percent per direction.
"""
import json
import subprocess

from support.cluster import Cluster

NETWORK = "10.77.0"


def end_with_me(*command):
    return ["setpriv", "--pdeathsig", "KILL", *command]


class Namespace:
    """A network namespace, and the process that holds it."""

    def __init__(self):
        self.holder = subprocess.Popen(
            end_with_me("unshare", "--net", "sh", "-c", "ip link set lo up && echo up && exec sleep infinity"),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        if self.holder.stdout.readline() != "up\n":
            why = self.holder.communicate()[1].strip()
            raise AssertionError(f"cannot make a network namespace ({why}). This test needs root (or CAP_SYS_ADMIN and "
                                 "CAP_NET_ADMIN), and the packages iproute2, nftables and util-linux")
        self.enter = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net", "--"]

    def run(self, *command, text=None):
        done = subprocess.run([*self.enter, *command], input=text, capture_output=True, text=True, timeout=30)
        if done.returncode:
            raise AssertionError(f"{' '.join(command)} ended with {done.returncode}: {done.stderr.strip()}")
        return done.stdout

    def close(self):
        self.holder.kill()
        self.holder.communicate()


class Machine(Namespace):
    """A namespace with one address. Its faults affect everything that it receives, on any port."""

    def __init__(self, switch, number, network=NETWORK):
        super().__init__()
        self.ip = f"{network}.{number}"
        switch.run("ip", "link", "add", f"port{number}", "type", "veth", "peer", "name", "eth0", "netns",
                   str(self.holder.pid))
        switch.run("ip", "link", "set", f"port{number}", "master", "switch", "up")
        self.run("ip", "address", "add", f"{self.ip}/24", "dev", "eth0")
        self.run("ip", "link", "set", "eth0", "up")
        self.prefix = end_with_me(*self.enter)

    def receive(self, udp_loss=0, tcp_loss=0, nothing_from=(), no_datagrams_from=(), resets_to=()):
        """Replaces all faults by these. Losses are in percent. Without arguments: no faults."""
        rules = ["iif lo accept"]
        for ip in resets_to:
            rules += [f"ip saddr {ip} tcp flags & rst == rst accept", f"ip saddr {ip} meta l4proto tcp reject with tcp reset"]
        rules += [f"ip saddr {ip} counter drop" for ip in nothing_from]
        rules += [f"ip saddr {ip} meta l4proto udp counter drop" for ip in no_datagrams_from]
        rules += [f"meta l4proto {kind} numgen random mod 100 < {percent} counter drop"
                  for kind, percent in (("udp", udp_loss), ("tcp", tcp_loss)) if percent]
        chain = "chain received {\ntype filter hook input priority 0;\n" + "\n".join(rules) + "\n}"
        # One transaction, so that there is no moment without rules.
        self.run("nft", "-f", "-", text=f"table inet faults\ndelete table inet faults\ntable inet faults {{\n{chain}\n}}\n")

    def dropped(self):
        """How many packets the present faults have dropped."""
        rules = json.loads(self.run("nft", "-j", "list", "table", "inet", "faults"))["nftables"]
        return sum(part["counter"]["packets"] for entry in rules for part in entry.get("rule", {}).get("expr", ())
                   if "counter" in part)


class NetworkCluster(Cluster):
    """A cluster in which each agent has its own machine. Commands run on that machine over loopback, which has no
    faults."""

    def __init__(self, directory):
        super().__init__(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.switch = Namespace()
        self.switch.run("ip", "link", "add", "switch", "type", "bridge")
        self.switch.run("ip", "link", "set", "switch", "up")
        self.machines = []

    def _add(self, kind, name, *flags, **options):
        machine = Machine(self.switch, len(self.machines) + 11)
        self.machines.append(machine)
        agent = super()._add(kind, name, *flags, ip=machine.ip, api_ip="127.0.0.1", prefix=machine.prefix, **options)
        agent.machine = machine
        return agent

    def move(self, agent, old_stays=False):
        """Gives a stopped agent another machine with a new address. The old machine is gone, or refuses connections."""
        if not old_stays:
            agent.machine.close()
        agent.machine = Machine(self.switch, len(self.machines) + 11)
        self.machines.append(agent.machine)
        agent.ip, agent.prefix = agent.machine.ip, agent.machine.prefix

    def part(self, *sides, resets=False):
        """Splits the network, so that nothing passes between the sides. With `resets`, connections are refused at once."""
        for side in sides:
            others = [agent.ip for other in sides if other is not side for agent in other]
            for agent in side:
                agent.machine.receive(nothing_from=others, resets_to=others if resets else ())

    def heal(self):
        for agent in self.agents:
            agent.machine.receive()

    def close(self):
        super().close()
        for machine in self.machines:
            machine.close()
        self.switch.close()
