"""Tries every request of the three APIs with a role for each single permission, and compares with docs/roles.md."""
import http.client
import json
import re
import subprocess

import pytest

from support import openapi
from support.cluster import ANSWER_SECONDS, ROOT, SERF, Cluster

NAMED = ["service", "kv", "event", "query", "file", "leader", "state", "rollout"]
SCOPES = [f"{resource}:{name}" for resource in NAMED for name in ("a", "a*", "b", "*")] + ["members", "agent", "*"]
GRANTS = [f"{mode} {scope}" for mode in ("read", "write") for scope in SCOPES if (mode, scope) != ("write", "members")]

# What is needed: its requests. The instance i1 is of the service a. Requests that would end the agent are malformed.
HTTP = {
    "": ["GET health", "GET ready", "GET version", "GET access", "GET openapi.json"],
    "read members": ["GET members", "GET members/n1", "GET zones", "GET why/n1", "GET history", "GET tags", "GET summary", "GET reach",
                     "GET views/n1", "GET prometheus/agents", "GET ring/owners?key=a", "GET ring/status", "GET rtt", "GET identity",
                     "GET identity/records"],
    "read agent": ["GET info", "GET /metrics", "GET settings", "GET tokens"],
    "write agent": ['POST join {"peers":[]}', "POST leave now", 'POST force-leave {"name":"a"}', 'PUT tags {"tags":{}}', "POST reload",
                    'PATCH tags {"delete":["a"]}', "POST kv-repair", 'PATCH instances {"maintenance":null}'],
    "read *": ["GET monitor", "GET timeline", "GET spread?key=a"],
    "write *": ["GET keys", "POST keys {}", 'POST tokens {"role":"a"}', "DELETE tokens/a", 'POST events {"name":"_a"}',
                "POST identity/init {}", "POST identity/adopt", "POST identity/require {}", 'POST identity/certify {"member":"a"}',
                'POST identity/revoke {"member":"a"}', 'POST identity/join {"invitation":"a"}', 'POST identity/owners {"key":"a"}',
                'POST invitations {"name":"a","role":"a"}', "DELETE invitations/a",
                'POST queries {"name":"_serf_list-keys","timeout_ms":1}', 'PATCH state {"delete":["service:a"]}',
                'PATCH state {"delete":["health:a"]}', 'PATCH state {"delete":["_a"]}'],
    "write event:a": ['POST events {"name":"a"}'],
    "read event:*": ["GET events"],
    "read rollout:a*": ["GET rollouts?prefix=a", "GET rollouts/holders?prefix=a"],
    "write rollout:a": ['POST rollouts/steps {"prefix":"a","stages":"1","soak_ms":0}', "GET rollouts/values?prefix=a&version=1"],
    "write kv:a*": ['POST rollouts/orders {"prefix":"a","action":"abort"}'],
    "write file:a///last": ["DELETE kv/_rollouts/_files/a///last"],
    "write query:a": ['POST queries {"name":"a","timeout_ms":1}'],
    "read state:a": ["GET state?key=a", "GET aggregates/a"],
    "read state:a state:b": ["GET state?key=a&key=b", "GET aggregates/a?where=b=1"],
    "read state:*": ["GET state", "GET state/a"],
    "write state:a": ['PATCH state {"set":{"a":"b"}}'],
    "write state:a state:b": ['PATCH state {"set":{"a":"1"},"delete":["b"]}'],
    "read kv:a": ["GET kv/a", "GET kv/%61", "GET kv-history/a", "GET kv-siblings/a", "GET kv-status?key=a"],
    "read kv:a*": ["GET kv?prefix=a", "GET kv?prefix=b&prefix=a&watch=true", "GET kv-history?prefix=a"],
    "read kv:*": ["GET kv", "GET kv?after=a", "GET kv-history"],
    "write kv:a": ["PUT kv/a b", "DELETE kv/a", 'POST kv {"changes":[{"key":"b","key":"a","value":""}]}'],
    "write kv:a kv:b": ['POST kv {"changes":[{"key":"a","value":""},{"key":"b","value":""}]}'],
    "read file:a": ["GET files/a", "GET file-contents/CONTENTS", "GET file-history/a"],
    "read file:a*": ["GET files?prefix=a"],
    "write file:a": ["PUT files/a 1", "DELETE files/a", "DELETE kv/_files/a", 'POST file-uploads {"name":"a","mode":"wrong"}',
                     "PUT file-uploads/UPLOAD?offset=0 1", "POST file-uploads/UPLOAD", "DELETE file-uploads/UPLOAD",
                     'POST file-rollback {"name":"a"}'],
    "read service:a": ["GET services/a", "GET services/A?watch=true", "GET prometheus/targets?service=a"],
    "read service:*": ["GET services", "GET services?watch=true", "GET instances", "GET prometheus/targets"],
    "write service:a": ['PUT instances/b {"Name":"A"}', "GET instances/i1", 'PATCH instances/i1 {"maintenance":null}',
                        'PUT checks/service:i1 {"health":"passing"}', "DELETE instances/i1"],
    "write service:a service:b": ['PUT instances/i1 {"name":"b"}'],
    "read leader:a": ["GET leader/a", "POST leader/a/go/b"],
    "read leader:*": ["GET leader", "GET elections"],
    "write leader:a": ['PUT leader/a {"epoch":1,"address":"10.0.0.1:80"}', "DELETE leader/a?epoch=1"],
}
CONSUL = {
    "": ["GET agent/self", "GET session/list"],
    "read members": ["GET agent/members", "GET catalog/nodes", "GET coordinate/nodes", "GET coordinate/node/n1"],
    "write agent": ["PUT agent/join/", "PUT agent/force-leave/a", "PUT agent/leave?ns=refused", "PUT agent/maintenance?enable=false",
                    'PUT agent/check/register {"Name":"a","TTL":"1h"}', "PUT agent/check/pass/a",
                    "PUT agent/check/deregister/_node_maintenance"],
    "read kv:a": ["GET kv/a"],
    "read kv:a*": ["GET kv/a?recurse", "GET kv/a?keys"],
    "write kv:a": ["PUT kv/a?flags=7 1", "DELETE kv/a"],
    "write kv:a*": ["DELETE kv/a?recurse"],
    "write kv:* file:*": ["DELETE kv/?recurse"],
    "write file:a": ["DELETE kv/_files/a"],
    "read event:a": ["GET event/list?name=a"],
    "read event:*": ["GET event/list"],
    "write event:a": ["PUT event/fire/a"],
    "read service:a": ["GET catalog/service/a", "GET health/service/A", "GET health/checks/a", "GET agent/service/i1",
                       "GET agent/health/service/name/a", "GET agent/health/service/id/i1"],
    "read service:*": ["GET catalog/services?stale", "GET catalog/node/a", "GET catalog/node-services/a", "GET health/node/a",
                       "GET health/state/any", "GET agent/services", "GET agent/checks"],
    "write service:a": ['PUT agent/service/register {"Name":"a"}', "PUT agent/service/maintenance/i1?enable=false",
                        'PUT agent/check/register {"Name":"more","ServiceID":"i1","TTL":"1h"}', "PUT agent/service/deregister/i1",
                        "PUT agent/check/deregister/_service_maintenance:i1",
                        *(f"PUT agent/check/{verb}/service:i1" for verb in ("pass", "warn", "fail", "update", "deregister"))],
    "write service:a service:b": ['PUT agent/service/register {"ID":"i1","Name":"b"}'],
}
SERF_COMMANDS = {
    "read members": ["members", "rtt n1 n1"],
    "write agent": ["tags -set a=b", "force-leave a"],
    "write event:a": ["event a"],
    "write query:a": ["query -timeout=10ms a"],
    "write *": ["keys -list", "info", "query -timeout=10ms _serf_list-keys"],
}


def allows(grant, needed):
    (has_mode, has), (mode, *scopes) = grant.split(), needed.split() or ["read"]
    return has_mode in (mode, "write") and all(one == has or (has.endswith("*") and one.startswith(has[:-1])) for one in scopes)


@pytest.fixture(scope="module")
def agent(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("permissions"))
    try:
        config, read_token = cluster.directory / "agent.toml", cluster.directory / "read"
        one = cluster.hearsay("n1", "--config", config, "--data-dir", cluster.directory / "data")
        read_token.write_text("r" * 20)
        config.write_text(f'http_read_token_file = "{read_token}"\nconsul = "{one.ip}"\nserf_rpc = "{one.ip}"\nserf_rpc_auth = "key"\n'
                          + "".join('[[access_role]]\nname = "r{}"\n{} = ["{}"]\n'.format(i, *grant.split()) for i, grant in enumerate(GRANTS)))
        one.start()
        one.tokens = {grant: one.api("POST", "/v1/tokens", {"role": f"r{i}"})["token"] for i, grant in enumerate(GRANTS)}
        yield one
    finally:
        cluster.close()


def parts_of(request):
    method, target, *body = request.split(" ", 2)
    return method, target if target.startswith("/") else "/v1/" + target, "".join(body)


def prepared(agent, request):
    """Makes what the request is about."""
    if "i1" in request:
        agent.api("PUT", "/v1/instances/i1", {"name": "a", "check": {"ttl": "1h"}})
    if "CONTENTS" in request:
        return request.replace("CONTENTS", agent.api("PUT", "/v1/files/a", "contents")["file"]["id"])
    return request.replace("UPLOAD", agent.api("POST", "/v1/file-uploads", {"name": "a"})["upload"]) if "UPLOAD" in request else request


@pytest.mark.parametrize(("port", "table"), [(7980, HTTP), (8500, CONSUL)], ids=["hearsay", "consul"])
def test_a_request_needs_exactly_its_permission(agent, port, table):
    faults = []
    for needed, request in ((needed, request) for needed, requests in table.items() for request in requests):
        ready = prepared(agent, request)
        for grant, token in [*agent.tokens.items(), (None, "")]:
            connection = http.client.HTTPConnection(agent.ip, port, timeout=ANSWER_SECONDS)
            connection.request(*parts_of(ready), {"Authorization": f"Bearer {token}"} if grant else {"Hearsay-On-Behalf": "nobody"})
            with connection.getresponse() as response:
                refusal = response.read().decode() if response.status == 403 else ""
            connection.close()
            if bool(refusal) == bool(grant and allows(grant, needed)):
                faults.append(f"{request} with {grant}: {response.status} {refusal}")
            if refusal and grant and not any(scope in refusal for scope in needed.split()[1:]) and "CONTENTS" not in request:
                faults.append(f"{request} with {grant} does not name {needed}: {refusal}")
            ready = ready if refusal else prepared(agent, request)
    assert not faults, "\n".join(faults)


def test_a_command_of_serf_needs_exactly_its_permission(agent):
    for needed, commands in SERF_COMMANDS.items():
        for word, *rest in map(str.split, commands):
            for grant, token in agent.tokens.items():
                done = subprocess.run([SERF, word, f"-rpc-addr={agent.ip}:7373", f"-rpc-auth={token}", *rest], capture_output=True,
                                      text=True, timeout=ANSWER_SECONDS)
                assert ("Permission denied" in done.stdout + done.stderr) != allows(grant, needed), (grant, done)


def test_the_tables_have_every_route():
    assert {openapi.route_of(*parts_of(one)[:2]) for some in HTTP.values() for one in some} == set(openapi.operations())
    sources = "".join(file.read_text() for file in (ROOT / "src/agent/consul").glob("*.cc") if not file.name.endswith("_test.cc"))
    endpoints = re.findall(r'\{"([A-Z]+)",\s*"/v1/([^"]*)"', sources)
    assert len(endpoints) > 30
    public = [one for one in endpoints if '"' + " ".join(one) not in json.dumps(CONSUL)]
    assert sorted(public) == [("GET", "catalog/datacenters"), ("GET", "status/leader"), ("GET", "status/peers")]
