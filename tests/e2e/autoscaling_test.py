"""Members that live for a moment: they are ready only with the cluster's data, and what they have written stays."""
import signal

import pytest


def job(cluster, name, server):
    agent = cluster.hearsay(name, "--join", server.address, profile="lan").start()
    agent.ask("wait", "--members", "2")
    return agent


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGINT], ids=["stop", "leave"])
def test_the_last_writes_of_a_short_job_are_handed_over(cluster, how):
    server = cluster.hearsay("server", profile="lan").start()
    agent = job(cluster, "job", server)
    agent.ask("kv", "put", "result/large", "x" * 100_000)
    agent.ask("kv", "put", "result/small", "done")
    assert agent.end(how) == 0, agent.log_text()
    assert server.ask("kv", "get", "result/small").stdout == "done"
    assert len(server.ask("kv", "get", "result/large").stdout) == 100_000


def test_a_job_whose_writes_nobody_takes_says_so_and_fails(cluster):
    server = cluster.hearsay("server", profile="lan").start()
    agent = job(cluster, "job", server)
    server.kill()
    agent.ask("kv", "put", "result/7", "done")
    assert agent.end(signal.SIGTERM) == 1
    assert "no other member has confirmed the last writes of this member, such as result/7" in agent.log_text()


@pytest.mark.parametrize("waits", [True, False], ids=["after_wait", "at_once"])
def test_the_first_answers_of_a_new_agent_are_complete(cluster, waits):
    server = cluster.hearsay("server", profile="lan").start()
    server.ask("kv", "put", "app/limit", "250")
    server.ask("service", "register", "web", "--port", "80")
    server.api("PUT", "/v1/leader/jobs", {"epoch": 7, "address": "10.0.0.5:9000"})
    agent = cluster.hearsay("pod", "--join", server.address, profile="lan").start()
    if waits:
        agent.ask("wait")
    assert agent.ask("kv", "get", "app/limit").stdout == "250"
    assert len(agent.api("GET", "/v1/services/web")["instances"]) == 1
    assert agent.api("GET", "/v1/leader/jobs")["epoch"] == 7
