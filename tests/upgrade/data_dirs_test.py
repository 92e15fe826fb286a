"""This version opens the data directory of every release, and finds all that was stored. make_data_dir.py makes them."""
import json
import re
import signal
import subprocess

import pytest

from support.cluster import ROOT, wait_until
from upgrade.make_data_dir import ARCHIVES, FILE_TEXT, INVALID, NEXT_KEY, add_agents, consul, release_of, rollout_states

VERSIONS = re.findall(r"^## (\d+\.\d+\.\d+)", (ROOT / "CHANGELOG.md").read_text(), re.M)


def assert_contains(now, then, place):
    """Later versions may add fields."""
    if isinstance(then, dict):
        for key in then:
            assert_contains(now.get(key), then[key], f"{place}: {key}")
    elif isinstance(then, list):
        for one, other in zip(now, then, strict=True):
            assert_contains(one, other, place)
    else:
        assert now == then, place


def check_services(agent, definitions):
    def checks_of(name):
        return next(one["checks"] for one in agent.api("GET", "/v1/instances")["instances"] if one["id"] == name)

    assert {name: agent.api("GET", f"/v1/instances/{name}") for name in definitions} == definitions
    assert "backup" in [check["id"] for check in checks_of("db")]
    for name in INVALID.keys() & definitions.keys():
        wait_until(f"{name} has its reason", lambda: INVALID[name][1] in checks_of(name)[0]["output"])
        published, = wait_until(f"{name} is published", lambda: consul(agent, "GET", f"health/service/{name}"))
        assert "critical" in [check["Status"] for check in published["Checks"]]


def check_rollout(agent, directory):
    with subprocess.Popen([agent.program, "kv", "sync", directory, "--prefix", "site/", "--stages", "1"], env=agent.environment()) as sync:
        try:
            wait_until("it is still halted", lambda: rollout_states(agent) == ["halted"] and (directory / "conf").read_text() == "good")
        finally:
            sync.terminate()


@pytest.mark.parametrize("version", VERSIONS)
def test_the_data_directory_of_a_release_opens_whole(cluster, version):
    home, release = cluster.directory, release_of(version)
    subprocess.run(["tar", "-xzf", ARCHIVES / f"{version}.tar.gz", "-C", home], check=True)
    then = json.loads((home / "answers.json").read_text())
    agent, peer = add_agents(cluster, release, NEXT_KEY)
    for run in (1, 2):  # the second one reads what this version has written back
        peer.start()  # it has no data, only the new key, and does not know the agent
        agent.start()
        cluster.agree({"a": "alive", "peer": "alive"})
        agent.ask("wait")
        own = agent.members()["a"]
        assert own["tags"] == {"role": "web"} and own["incarnation"] > then["incarnation"]
        assert agent.info()["node"]["state"]["generation"] == then["generation"] + run
        for command, answer in then["commands"].items():
            assert_contains(agent.json(*command.split()), answer, command)
        if release >= (0, 3):
            check_services(agent, then["services"])
            assert agent.ask("file", "get", "model", "--to", "-").stdout == FILE_TEXT
            assert agent.json("leader", "jobs", "--wait")["epoch"] > then["epoch"]
            wait_until("the waiting event is handled once", lambda: (home / "handled").read_text().split() == ["waiting"])
        if release >= (0, 4):
            assert consul(agent, "GET", "kv/flagged")[0]["Flags"] == 42
            check_rollout(agent, home / f"site{run}")
            (home / "token").write_text(then["token"])
            assert "role web" in agent.ask("kv", "put", "other", "1", "--token-file", str(home / "token"), check=False).stderr
        assert agent.end(signal.SIGTERM) == 0
        peer.kill()
    assert not list(home.glob("data/*damaged*"))
    assert not re.search(r"^\S+ error |damaged|not registered again", agent.log_text(), re.M)
