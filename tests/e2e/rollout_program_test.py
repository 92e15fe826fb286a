"""Programs that take part in rollouts through the HTTP API."""
import json
from urllib.error import HTTPError

from support.cluster import wait_until
from support.fleet import run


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
