"""Agents that answer over DNS and Consul's API, and services for them to find."""
import sys
import urllib.request

from support.cluster import ROOT, Agent, free_port, wait_until

DNS_PORT, CONSUL_PORT = 8600, 8500


def discovering(cluster, count, more="", **options):
    """Starts n1 .. n<count> with DNS and Consul's API, and waits until they agree. `more`: for all configurations."""
    agents = [cluster.hearsay(f"n{i + 1}", **options) for i in range(count)]
    for agent in agents:
        configure(agent, more).start()
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents}, agents)
    return agents


def configure(agent, more=""):
    """Gives an agent that was not started DNS, Consul's API and this text in its configuration."""
    path = agent.cluster.directory / f"{agent.name}.toml"
    agent.api_ip = agent.http.rpartition(":")[0]
    path.write_text(f'dns = "{agent.api_ip}:{DNS_PORT}"\nconsul = "{agent.api_ip}:{CONSUL_PORT}"\n{more}', encoding="utf-8")
    agent.flags += ["--config", path]
    return agent


def found(agent, service="web"):
    """The ids of the instances that are not critical. Those that pass would be none whenever this machine is busy, because
    then all its members are in the state `warning`."""
    instances = agent.api("GET", f"/v1/services/{service}")["instances"]
    return {instance["id"] for instance in instances if instance["health"] != "critical"}


def all_find(agents, ids, service="web", within=30):
    def differences():
        seen = {agent.name: found(agent, service) for agent in agents}
        if all(ids == view for view in seen.values()):
            return True
        raise ValueError(seen)

    wait_until(f"all find {ids or 'nothing'} as {service}", differences, within)


def fetch(url, timeout=5):
    with urllib.request.urlopen(url, timeout=timeout) as answer:
        return answer.read().decode()


class Program(Agent):
    """Any program beside the agents. It ends with the cluster, which prints its log if the test fails."""

    def __init__(self, cluster, name, *command, is_ready=lambda: True):
        super().__init__(cluster, name, "", command)
        self.is_ready = is_ready
        cluster.agents.append(self)

    def command(self):
        return [str(word) for word in self.flags]

    def answers(self):
        if self.process.poll() is not None:
            raise AssertionError(f"{self.name} exited with status {self.process.returncode}:\n{self.log_text()}")
        return self.is_ready()


class WebServer(Program):
    """A process that offers "web" on the machine of an agent, with a port that nobody has on any address: agents watch
    ports."""

    def __init__(self, agent, ident):
        self.agent, self.id, self.http_port = agent, ident, free_port("0.0.0.0")
        self.url = f"http://{agent.ip}:{self.http_port}"
        super().__init__(agent.cluster, ident, sys.executable, ROOT / "tests/support/backend.py", agent.ip, self.http_port,
                         ident, is_ready=lambda: fetch(self.url) == ident)

    def register(self, **more):
        self.agent.api("PUT", f"/v1/instances/{self.id}", {"name": "web", "port": self.http_port, **more})
        return self
