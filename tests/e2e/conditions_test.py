"""The conditions of writes over HTTP, and strict requests (docs/reference/http.md#conditions-of-writes)."""
import http.client
import json
import re
import signal
from concurrent.futures import ThreadPoolExecutor

from support import openapi
from support.cluster import ANSWER_SECONDS, wait_until
from support.files import holder, holders

NEW, STRICT = {"If-None-Match": "*"}, {"Prefer": "handling=strict"}
BATCH = {"changes": [{"key": "b1", "value": "1"}, {"key": "b2", "value": "2"}]}
CREATIONS = {"PUT /v1/kv/a": 1, "POST /v1/kv": BATCH, "PUT /v1/files/a": 1, "PATCH /v1/state": {"set": {"a": "1"}},
             "PUT /v1/instances/a": {"name": "web"}}


def send(agent, line, body=None, headers=None):
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    connection.request(*line.split(), None if body is None else json.dumps(body), headers or {})
    response = connection.getresponse()
    response.json = json.loads(response.read())
    connection.close()
    return response


def uploaded(agent, name, query="", headers=None):
    """The request that finishes the upload."""
    path = "/v1/file-uploads/" + send(agent, f"POST /v1/file-uploads{query}", {"name": name}, headers).json["upload"]
    agent.api("PUT", f"{path}?offset=0", name)
    return f"POST {path}"


def test_every_write_that_describes_a_precondition_checks_it(cluster):
    agent, = holders(cluster, 1)
    agent.api("PUT", "/v1/files/a", "earlier")
    for line, body in CREATIONS.items():
        agent.api(*line.split(), body)
    for stale in NEW, {"If-Match": '"1.0@n9"'}:
        writes = CREATIONS | {"DELETE /v1/kv/a": None, "DELETE /v1/files/a": None, "POST /v1/file-rollback": {"name": "a"},
                              "POST /v1/file-uploads": {"name": "a"}, uploaded(agent, "a"): None}
        before = agent.api("GET", "/v1/kv")
        assert {line: send(agent, line, body, stale).status for line, body in writes.items()} == dict.fromkeys(writes, 412)
        assert agent.api("GET", "/v1/kv") == before
    assert {openapi.route_of(*line.split()) for line in writes} == {
        route for route, one in openapi.operations().items() if "If-Match" in str(one.get("parameters"))}
    assert send(agent, "PUT /v1/tags", {"tags": {"a": "1"}}, NEW).status == 400
    assert agent.api("GET", "/v1/tags") == {"tags": {}}


def test_one_of_several_creators_wins_and_its_version_matches(cluster):
    agent, = holders(cluster, 1)
    for line, body in CREATIONS.items():
        assert send(agent, line, body, {"If-Match": "*"}).status == 412
        with ThreadPoolExecutor(8) as pool:
            racing = [pool.submit(send, agent, line, body, NEW) for _ in range(8)]
        won, = [one.result().json for one in racing if one.result().status == 200]
        version = won.get("file", won).get("version", "*")
        assert send(agent, line, body, {"If-Match": f'"{version}"'}).status == 200
    version = agent.api("GET", "/v1/files/a")["file"]["version"]
    assert send(agent, "DELETE /v1/files/a", None, {"If-Match": version}).status == 200


def test_the_precondition_of_an_upload_must_still_hold_at_its_end(cluster):
    agent, = holders(cluster, 1)
    finish = uploaded(agent, "a", headers=NEW)
    agent.api("PUT", "/v1/files/a", "faster")
    assert send(agent, finish, None, {"If-Match": "*"}).status == 400
    assert send(agent, finish).status == 412
    assert send(agent, "POST /v1/file-uploads", {"name": "b", "signed": True}, NEW).status == 400


def test_an_agent_without_the_keys_of_its_cluster_does_not_take_a_file_for_new(cluster):
    agent = holder(cluster, "n1", "--join", cluster.hearsay("absent").address).start()
    assert send(agent, "PUT /v1/files/a", 1, NEW).status == 503


def test_writes_wait_for_members(cluster):
    n1, n2 = holders(cluster, 2)
    n1.api("PUT", "/v1/instances/b", {"name": "db", "check": {"ttl": "1h"}})
    writes = CREATIONS | {uploaded(n1, "a"): None, "POST /v1/file-rollback": {"name": "a"}, "DELETE /v1/files/a": None,
                          "DELETE /v1/kv/a": None, "POST /v1/events": {"name": "deploy"},
                          "PUT /v1/checks/service:b": {"health": "passing"}, "PATCH /v1/instances/a": {"maintenance": "disk"},
                          "PATCH /v1/instances": {"maintenance": "disk"}, "DELETE /v1/instances/a": None}
    for line, body in writes.items():
        answer = send(n1, f"{line}?wait=all&timeout=20s", body, STRICT).json
        assert (answer["wait"]["held"], answer["wait"]["error"]) == (2, None), line
        assert not openapi.faults_of(*line.split(), 200, answer)
    assert n2.api("GET", "/v1/services/web")["instances"] == []
    send(n1, uploaded(n1, "b", "?wait=2"))
    assert n2.api("GET", "/v1/files/b")["file"]["state"] == "held"
    n2.process.send_signal(signal.SIGSTOP)
    late = n1.api("PUT", "/v1/files/c?wait=2&timeout=200ms", "c")["wait"]
    n2.process.send_signal(signal.SIGCONT)
    assert (late["held"], late["error"]["code"]) == (1, "timed_out")


def test_writes_expire(cluster):
    agent, other = holders(cluster, 2)
    agent.api("PUT", "/v1/kv/old", 1)
    more = [{"key": "own", "value": "", "ttl_ms": 3_600_000}, {"key": "old", "delete": True}]
    agent.api("POST", "/v1/kv?ttl=1s", {"changes": BATCH["changes"] + more})
    agent.api("PATCH", "/v1/state?ttl=1s", {"set": {"a": "1"}})
    agent.api("PUT", "/v1/leader/a?ttl=1s", {"epoch": 1, "address": "10.0.0.1:80"})
    agent.api("PUT", "/v1/files/a?ttl=2s&wait=all", 1)
    for finish in uploaded(agent, "b", "?ttl=1s"), uploaded(agent, "c") + "?ttl=1s":
        assert send(agent, finish).status == 200
    wait_until("one key is left", lambda: [entry["key"] for entry in agent.api("GET", "/v1/kv")["entries"]] == ["own"])
    wait_until("the copies are gone", lambda: not list(cluster.directory.glob(f"{other.name}/files/*")))
    assert "a" not in agent.api("GET", "/v1/state/n1")["keys"]
    wait_until("nobody leads", lambda: not agent.api("GET", "/v1/leader/a")["leads"])


def test_every_route_refuses_an_unknown_parameter_of_a_strict_client(cluster):
    agent, = holders(cluster, 1)
    for route in openapi.operations().keys() - {"GET /v1/leader/{name}/go/{path}"}:
        response = send(agent, re.sub("[{}]", "", route) + "?colour=red", None, STRICT)
        assert (response.status, response.getheader("Preference-Applied")) == (400, "handling=strict"), route


def test_what_a_release_rightly_ignored_is_named_unless_the_client_is_strict(cluster):
    agent, = holders(cluster, 1)
    for line, body, named in (("POST /v1/kv?timeout=5s&ttl=", BATCH, "timeout, ttl"), ("GET /v1/access?a", None, "a"),
                              ("POST /v1/kv?wait=all", BATCH | {"wait": "1"}, "wait"), ("DELETE /v1/kv/b1", {"wait": "1"}, "body")):
        assert send(agent, line, body, STRICT).status == 400
        response = send(agent, line, body)
        assert (response.status, response.getheader("Hearsay-Ignored")) == (200, named)
    assert send(agent, "GET /v1/kv/b2", None, STRICT | {"If-None-Match": '"cached"'}).status == 200


def test_a_client_with_nulls_and_doubles_registers_and_waits(cluster):
    agent, = holders(cluster, 1)
    nulls = dict.fromkeys(openapi.description()["components"]["schemas"]["ServiceDefinition"]["properties"])
    agent.api("PUT", "/v1/instances/a", nulls | {"name": "web", "check": {"ttl": "1h", "http": None}})
    version = agent.api("GET", "/v1/services/web")["version"]
    assert f"{version:.14g}" == str(version)
    as_java_prints = f"{version:.12E}".replace("+", "")
    assert agent.api("GET", f"/v1/services/web?wait_change={as_java_prints}&timeout=10ms")["version"] == version


def test_a_change_can_decline_the_ttl_of_its_batch_and_a_precondition_can_list_versions(cluster):
    agent, = holders(cluster, 1)
    changes = [{"key": "stays", "value": "1", "ttl_ms": 0}, {"key": "goes", "value": "1"}]
    version = send(agent, "POST /v1/kv?ttl=1s", {"changes": changes}).json["version"]
    wait_until("one has expired", lambda: [entry["key"] for entry in agent.api("GET", "/v1/kv")["entries"]] == ["stays"])
    listed = {"If-Match": f'"1", "{version}"'}
    assert [send(agent, "PUT /v1/kv/stays", 2, listed).status for _ in range(2)] == [200, 412]
