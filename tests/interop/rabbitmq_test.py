"""RabbitMQ finds its peers through Consul's API and forms a cluster, without the lock that it would like to have."""
import os
import re

import pytest

from support import foreign
from support.cluster import ROOT, wait_until
from support.services import Program, discovering

CONFIG, = re.findall(r"```erlang\n(.*?)```", (ROOT / "docs/consul.md").read_text(encoding="utf-8"), re.S)


class Rabbit(Program):
    """A RabbitMQ server on the machine of an agent."""

    def __init__(self, agent):
        files = foreign.debian("rabbitmq-server", with_dependencies=True)
        self.node = f"rabbit@{agent.ip}"
        self.home = agent.cluster.directory / f"rabbit-{agent.name}"
        self.home.mkdir()
        self.erlang = files / "usr/lib/erlang"
        for script in self.erlang.glob("**/bin/erl"):  # none if Erlang is installed
            script.write_text(re.sub(r"(?m)^(\s*ROOTDIR)=.*", rf'\1="{self.erlang}"', script.read_text()))
        (self.home / "plugins").write_text("[rabbitmq_peer_discovery_consul].")
        (self.home / "advanced.config").write_text(CONFIG.replace("10.0.0.1", agent.ip))
        server, = files.glob("usr/lib/rabbitmq/lib/*/sbin/rabbitmq-server")
        # Erlang starts a daemon, which ends with this namespace of processes. RabbitMQ reads its own entry in /proc.
        super().__init__(agent.cluster, self.home.name, *agent.prefix, "unshare", "--pid", "--mount-proc", "--kill-child", server)

    def environment(self):
        return {"PATH": f"{self.erlang}/bin:{os.environ['PATH']}", "HOME": self.home, "LANG": "C.UTF-8",
                "RABBITMQ_NODENAME": self.node, "RABBITMQ_USE_LONGNAME": "true", "RABBITMQ_LOGS": "-",
                "RABBITMQ_LOG_BASE": self.home, "RABBITMQ_MNESIA_BASE": self.home / "data",
                "RABBITMQ_ADVANCED_CONFIG_FILE": self.home / "advanced.config",
                "RABBITMQ_ENABLED_PLUGINS_FILE": self.home / "plugins",
                "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-setcookie hearsay +S 1"}

    def answers(self):
        return super().answers() and "Server startup complete" in self.log_text()


@pytest.mark.alone  # a server needs so much processor time to start that it starves beside other tests
@pytest.mark.timeout(600)  # on a new machine, it first downloads RabbitMQ and Erlang
def test_rabbitmq_3_forms_a_cluster_and_4_is_refused_its_session(network_cluster):
    a, b = discovering(network_cluster, 2)

    def offered():
        return {one["member"] for one in b.json("services", "rabbitmq")["instances"] if one["health"] != "critical"}

    first = Rabbit(a).launch()
    if not foreign.DEBIAN_12:
        wait_until("it is refused", lambda: re.search("Error while creating a session.*501", first.log_text()), 100)
        return
    wait_until("the first server runs", first.answers, 100)
    wait_until("the other agent offers it", lambda: offered() == {"n1"})
    second = Rabbit(b).launch()
    wait_until("the second server runs", second.answers, 100)
    first.says(f"rabbit on node '{second.node}' up")
    wait_until("both are offered", lambda: offered() == {"n1", "n2"})
    first.kill()
    wait_until("the first one is out", lambda: offered() == {"n2"})
