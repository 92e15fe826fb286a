"""Clients write as fast as the agents let them, which is far more than gossip carries."""
import http.client
import json
import os
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from support.cluster import ANSWER_SECONDS, wait_until

CLIENTS_PER_AGENT, WRITES_PER_CLIENT = 4, 1000
RUMORS_MAX = 1024


def flood(agent, client):
    """Returns the keys that were accepted, and the errors of what was refused."""
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    accepted, errors = [], set()

    def post(path, body):
        connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read().decode()
        if answer.status != 200:
            errors.add((answer.status, text))
        return answer.status == 200

    for number in range(WRITES_PER_CLIENT):
        key = f"flood/{agent.name}/{client}/{number}"
        if post("/v1/kv", {"changes": [{"key": key, "value": os.urandom(100).hex()}]}):
            accepted.append(key)
        if number % 4 == 0:
            post("/v1/events", {"name": "flood", "payload": key})
    connection.close()
    return accepted, errors


@pytest.mark.alone
def test_a_flood_of_writes_loses_none_fills_no_queue_and_accuses_nobody(cluster):
    agents = [cluster.hearsay(f"n{number}", "--data-dir", f"data{number}", "--set", f"limits.rumors_max={RUMORS_MAX}", profile="lan").start()
              for number in range(4)]
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents})
    queued = []
    with ThreadPoolExecutor(len(agents) * CLIENTS_PER_AGENT) as pool:
        clients = [pool.submit(flood, agent, client) for agent in agents for client in range(CLIENTS_PER_AGENT)]
        while wait(clients, timeout=0.2).not_done:
            queued += [agent.info()["node"]["rumors_queued"] for agent in agents]
    accepted = {key for client in clients for key in client.result()[0]}
    assert len(accepted) == len(clients) * WRITES_PER_CLIENT, "clients that wait for their answers are slowed down, not refused"
    for status, text in {error for client in clients for error in client.result()[1]}:
        assert status == 409 and "wait a moment" in text
    assert 0 < max(queued) < RUMORS_MAX * 3 / 4, "news of the membership must always find room"
    for agent in agents:
        wait_until(f"{agent.name} has all keys",
                   lambda: {json.loads(line)["key"] for line in agent.ask("kv", "export").stdout.splitlines()} == accepted)
        assert all(member["status"] == "alive" and member["incarnation"] == 1 for member in agent.members().values())
