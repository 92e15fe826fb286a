"""Programs that take part in rollouts through the HTTP API."""
import json
import subprocess
import sys
from urllib.error import HTTPError

from support.cluster import ROOT, wait_until
from support.fleet import names_up, rollout, run


def test_a_mistake_in_a_step_is_refused_or_warned_of(fleet):
    one = fleet.add()
    run(one, "kv put web/conf 1")
    state = {}

    def send(**fields):
        body = {"prefix": "web/", "stages": "1", "soak_ms": 0, "holder": "shop", **fields}
        try:
            return one.api("POST", "/v1/rollouts/steps", body)
        except HTTPError as refusal:
            return json.load(refusal)

    def step():
        task = send(**state)
        assert "warning" not in task
        state["memory"] = task["memory"]
        if task["id"] and not task["trial"]:
            state["done"] = task["id"]
        return task

    wait_until("the first version is good", lambda: step().get("good"))
    wait_until("its trial is over", lambda: "phase" not in step()["memory"])
    assert "`gone_back` is true" in send(**state, gone_back=True)["warning"]
    run(one, "kv put web/conf 2")
    trial = wait_until("its turn has come", lambda: (task := step())["trial"] and task)
    assert "not its version" in send(memory=state["memory"], done=trial["version"])["warning"]
    assert "`fault` is ignored" in send(**state, fault="no room")["warning"]
    assert "`memory` is ignored" in send(memory="junk", done=state["done"])["warning"]
    assert "`fault` is ignored" in send(memory=state["memory"], fault="no room")["warning"]
    assert "`stuck` is ignored" in send(**state, stuck=True)["warning"]
    assert "takes part in web/ already" in json.dumps(send(heartbeat=True, holder="other"))
    assert "a heartbeat cannot report" in json.dumps(send(heartbeat=True, done=trial["id"], fault="no room"))
    assert "a heartbeat cannot report" in json.dumps(send(heartbeat=True, stopping=True))
    assert "a heartbeat cannot report" in json.dumps(send(heartbeat=True, unhealthy="HTTP 502"))
    assert "error" not in send(heartbeat=True)


def start_example(fleet, one, soak_ms):
    with (one.home / "log").open("a") as log:
        words = [sys.executable, ROOT / "examples/rollout_member.py", "web/", one.home / "state.json", "--soak-ms", str(soak_ms)]
        one.sync = subprocess.Popen(words, env=one.environment(), stdout=log)
    fleet.processes.append(one.sync)


def used_by(one):
    lines = (one.home / "log").read_text().splitlines()
    return [json.loads(line.removeprefix("using "))["conf"] for line in lines if line.startswith("using ")]


def fleet_of_examples(fleet, soak_ms):
    agents = [fleet.add() for _ in range(3)]
    run(agents[0], "kv put web/conf 1 --wait 3")
    for one in agents:
        start_example(fleet, one, soak_ms)
    fleet.settle()
    return agents


def test_the_example_stops_a_bad_version_and_passes_a_good_one(fleet):
    agents = fleet_of_examples(fleet, soak_ms=1000)
    assert "a value is not JSON" in run(agents[0], "kv put web/conf bad --wait applied", status=1)
    assert sum(bool(row["note"]) for row in rollout(agents[0])["members"]) == 1
    run(agents[0], "kv put web/conf 2 --wait applied")
    assert [used_by(one)[-1] for one in agents] == [2, 2, 2]


def test_the_example_goes_back_when_it_ends_or_loses_its_agent(fleet):
    agents = fleet_of_examples(fleet, soak_ms=15_000)
    run(agents[0], "kv put web/conf 2")

    def next_on_trial():
        return wait_until("one has the version", lambda: next((one for one in agents if used_by(one)[-1] == 2), None), 40)

    first = next_on_trial()
    first.sync.terminate()
    assert first.sync.wait() == 0 and used_by(first)[-1] == 1
    second = next_on_trial()
    wait_until("the first one no longer counts", lambda: first.name not in names_up(second))
    second.kill()
    wait_until("it has gone back", lambda: used_by(second)[-1] == 1, 20)
    assert json.loads((second.home / "state.json").read_text())["gone_back"]
