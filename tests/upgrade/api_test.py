"""Sends the same requests to the last release and to this program: a valid one for each route, and many variations of
it. The status must be the same, and each field of the release must still have its type and value."""
import http.client
import json
import re
from urllib.parse import parse_qsl, urlencode

from support import openapi
from support.cluster import ANSWER_SECONDS, ROOT, wait_until

RELEASED = ROOT / "build/released/hearsay"
KEY, OTHER_KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", "AAECAwQFBgcICQoLDA0ODw=="
WAIT = {"wait": "all", "timeout_ms": 500}
# In this order, so that reads find something. UPLOAD and CONTENTS stand for IDs from earlier answers.
REQUESTS = [
    ("PUT /v1/tags", {"tags": {"role": "web"}}), ("PATCH /v1/tags", {"set": {"rack": "7"}, "delete": ["old"]}),
    "GET /v1/tags", "GET /v1/members?status=alive&name=n*&zone=*&tag=role=web", "GET /v1/members/n1", "GET /v1/zones",
    "GET /v1/why/n1", "GET /v1/history?member=n1", ("POST /v1/join", {"peers": []}),
    ("POST /v1/force-leave", {"name": "n9", "prune": True}), "GET /v1/health", "GET /v1/ready", "GET /v1/version",
    "GET /v1/info", "GET /v1/monitor?last=1", "GET /metrics", "GET /v1/access", "GET /v1/settings?meanings=true", "POST /v1/reload",
    ("POST /v1/keys", {"install": OTHER_KEY, "force": False}), "GET /v1/keys", ("POST /v1/keys", {"remove": OTHER_KEY}),
    ("POST /v1/events", {"name": "deploy", "payload": "v7", "coalesce": False, **WAIT}),
    ("POST /v1/events", {"name": "bytes", "base64": "/wA="}), "GET /v1/events",
    ("POST /v1/queries", {"name": "load", "payload": "p", "nodes": ["n1"], "tags": {"role": "web"}, "relays": 1,
                          "timeout_ms": 500, "stream": False}),
    ("PATCH /v1/state", {"set": {"load": "0.7"}, **WAIT}),
    ("PATCH /v1/state", {"set": {"mood": "fine"}, "ttl_ms": 600000}),
    ("PATCH /v1/state", {"set": {"old": "1"}, "if_version": {"old": 0}}), ("PATCH /v1/state", {"delete": ["old"]}),
    "GET /v1/state?key=load", "GET /v1/state/n1", "GET /v1/aggregates/load?where=mood=f*&quantile=0.9&gossip=false",
    ("PUT /v1/kv/app/a?ttl=1h&wait=all&timeout=1s", b"\xff1"), "DELETE /v1/kv/app/gone?wait=all&timeout=1s",
    ("POST /v1/kv", {"changes": [{"key": "app/b", "value": "2", "ttl_ms": 600000}], **WAIT}),
    ("POST /v1/kv", {"changes": [{"key": "app/c", "delete": True, "if_version": ""}]}),
    "GET /v1/kv/app/a?wait_change=1&timeout=1s", "GET /v1/kv?prefix=app/&after=a&most=5&values=true&watch=false&raw=false",
    "GET /v1/kv-history/app/b", "GET /v1/kv-history?since=1h&prefix=app/&after=a", "GET /v1/kv-siblings/app/a",
    "GET /v1/kv-status?key=app/a&timeout=1s", ("POST /v1/kv-repair", {"peer": "n9"}),
    "GET /v1/summary?wait=true", "GET /v1/timeline?after=x&watch=false", "GET /v1/views/n1", "GET /v1/reach",
    "GET /v1/spread?event=deploy&time=1",
    ("PUT /v1/files/etc/motd?mode=600&where=role=web", b"hello"), "GET /v1/files?prefix=etc/&count=true",
    "GET /v1/files/etc/motd", "GET /v1/file-contents/CONTENTS?offset=1", "DELETE /v1/files/etc/motd",
    ("POST /v1/file-uploads", {"name": "big", "size": 2, "mode": "755", "where": {"role": "web"}, "signed": False}),
    ("PUT /v1/file-uploads/UPLOAD?offset=0", b"ab"), "POST /v1/file-uploads/UPLOAD", "DELETE /v1/file-uploads/UPLOAD",
    ("PUT /v1/instances/web", {"name": "web", "tags": ["eu"], "check": {"ttl": "1h"}}),
    ("PUT /v1/checks/service:web", {"health": "passing", "output": "well"}), ("PATCH /v1/instances/web", {"maintenance": None}),
    ("PATCH /v1/instances", {"maintenance": None}), "GET /v1/instances", "GET /v1/instances/web", "GET /v1/services?watch=false",
    "GET /v1/services/web?passing=false&tag=eu&near=self&wait_change=1&timeout=1s", "GET /v1/prometheus/targets?service=web&tag=eu",
    "GET /v1/prometheus/agents", "DELETE /v1/instances/web",
    ("PUT /v1/leader/jobs", {"epoch": 7, "address": "10.0.0.5:9000"}), "GET /v1/leader", "GET /v1/leader/jobs",
    "GET /v1/leader/jobs/go/a", "POST /v1/leader/jobs/go", "POST /v1/leader/jobs", "DELETE /v1/leader/jobs?epoch=7", "GET /v1/elections",
    "GET /v1/ring/owners?key=k&replicas=2&slots=16&tokens=8&tag=role=web&zone_tag=z&rack_tag=r", "GET /v1/ring/status?key=k",
    "GET /v1/openapi.json", "GET /v1/tokens", ("POST /v1/tokens", {"role": "web", "description": "shop"}), "DELETE /v1/tokens/0123abcd",
    "GET /v1/identity", ("POST /v1/identity/init", {"owner": OTHER_KEY, "other_owners": [OTHER_KEY], "replace": False}),
    "POST /v1/identity/adopt", ("POST /v1/identity/require", WAIT), ("POST /v1/identity/join", {"invitation": "hs1-x"}),
    ("POST /v1/identity/certify", {"member": "n9", "role": "full", **WAIT}), ("POST /v1/identity/revoke", {"member": "n9", **WAIT}),
    ("POST /v1/invitations", {"name": "n*", "role": "full", "uses": 2, "ttl_ms": 60000, "replace": False}),
    "DELETE /v1/invitations/0123abcd", "GET /v1/file-history/big", ("POST /v1/file-rollback", {"name": "none"}),
    "GET /v1/rollouts?prefix=app/", ("POST /v1/rollouts/orders", {"prefix": "app/", "action": "skip", "member": "n9"}),
    "GET /v1/rollouts/values?prefix=app/&version=0",
    ("POST /v1/rollouts/steps", {"prefix": "web/", "stages": "1,50%", "soak_ms": 1000, "holder": "sync", "task_max_ms": 1000}),
    "GET /v1/rtt?from=n1&to=n1", ("POST /v1/leave", b"now"),
]
# Values that differ between two agents: times, addresses, versions, and sentences for people.
VARYING = re.compile(r"\.(\w+_(ms|us)|\w*(at|since|addr|id)|started|written|version|checked|line|cause|cure|upload|hash|store|life"
                     r"|address|targets|notes|bytes|unsaved|(release|addresses)\.value|checks\[\]\.(name|output))(\[\])?$")
# The description of the API has sentences for people, too. They must say what is true today.
PROSE = re.compile(r"^\.(info\.description|paths\..*\.(summary|parameters\[\]\.description)|components\..*\.description)$")
# Of these only the types are compared, and the first item of each list.
BUSY = re.compile(r"/v1/(info|settings|timeline)")


def changed(value):
    """The value with one part of it missing, of another type, or unknown."""
    if isinstance(value, dict):
        yield {**value, "surprise": 1}
        for key, one in value.items():
            yield {other: value[other] for other in value if other != key}
            yield from ({**value, key: variation} for variation in changed(one))
    elif isinstance(value, list) and value:
        yield from ([variation] for variation in changed(value[0]))
    yield from (None, "", -1, 0, 1.5, 2**63, True, [], {})


def variations(target, body):
    """The valid request comes first, and once more at the end."""
    path, _, query = target.partition("?")
    pairs = parse_qsl(query)
    yield target, body
    yield f"{path}?{urlencode([*pairs, ('surprise', 1)])}", body
    for at, (name, _) in enumerate(pairs):
        for instead in [], [pairs[at], (name, "x")], *([(name, text)] for text in ("", "x", "0", "-1", "TRUE", "4294967296", "11m")):
            yield f"{path}?{urlencode(pairs[:at] + instead + pairs[at + 1:])}", body
    if not isinstance(body, bytes):
        yield from ((target, other) for other in (b"{", b"", *(changed(body) if body else [])))
    yield target, body


def send(agent, ids, method, target, body):
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    connection.request(method, re.sub("UPLOAD|CONTENTS", lambda word: ids[word[0]], target),
                       body if body is None or isinstance(body, bytes) else json.dumps(body))
    with connection.getresponse() as response:
        answer = json.load(response) if response.getheader("Content-Type") == "application/json" else {}
    connection.close()
    if "upload" in answer:
        ids["UPLOAD"] = answer["upload"]
    if "file" in answer:
        ids["CONTENTS"] = answer["file"]["id"]
    return response.status, answer


def without_nulls(value):
    if isinstance(value, dict):
        return {key: without_nulls(inner) for key, inner in value.items() if inner is not None}
    return [without_nulls(inner) for inner in value] if isinstance(value, list) else value


def without_additions(old, new, place):
    """Like further fields, these break no caller: an optional parameter, and a line in the text that a sync hands back."""
    if place.endswith(".parameters") and isinstance(new, list):
        names = {parameter["name"] for parameter in old}
        return [parameter for parameter in new if parameter["name"] in names or parameter["required"]]
    if place == ".memory" and isinstance(new, str):
        return "".join(line for line in new.splitlines(True) if line in old.splitlines(True))
    return new


def differences(old, new, is_busy, place=""):
    new = without_additions(old, new, place)
    if isinstance(old, dict) and isinstance(new, dict):
        return [one for key in old for one in differences(old[key], new.get(key, ...), is_busy, f"{place}.{key}")]
    if isinstance(old, list) and isinstance(new, list) and (is_busy or len(old) == len(new)):
        return [one for pair in list(zip(old, new))[:1 if is_busy else None] for one in differences(*pair, is_busy, place + "[]")]
    is_same = type(old) is type(new) and (old == new or is_busy or VARYING.search(place) or PROSE.search(place))
    return [] if is_same else [f"{place} was {old!r:.150}, is {new!r:.150}"]


def test_every_released_route_answers_as_before(cluster):
    agents = [cluster.hearsay("n1", "--data-dir", cluster.directory / folder, "--zone", "eu", encrypt=KEY, **options).start()
              for folder, options in (("old", {"program": RELEASED}), ("new", {}))]
    for agent in agents:
        wait_until("it is ready", lambda agent=agent: agent.api("GET", "/v1/ready"))
    ids, faults, asked = [{}, {}], [], set()
    for line, valid in (one if isinstance(one, tuple) else (one, None) for one in REQUESTS):
        method, first = line.split()
        asked.add(openapi.route_of(method, first))
        for target, body in variations(first, valid):
            (was, old), (status, new) = (send(agent, known, method, target, body) for agent, known in zip(agents, ids))
            if was == 400 != status and without_nulls(body) != body:  # null now means what leaving the field out meant
                was, old = send(agents[0], ids[0], method, target, without_nulls(body))
            found = differences(old, new, BUSY.match(target)) if was == status else [f"was {was} {old!r:.150}, is {status} {new!r:.150}"]
            faults += [f"{method} {target} {body}: {one}" for one in found[:2]]
            faults += openapi.faults_of(method, target, status, new) if new else []
    assert not faults, "\n".join(faults)
    for route in set(openapi.operations()) - asked:
        assert send(agents[0], {}, *route.split(), None)[0] in (404, 405), f"{route} is released: add it to REQUESTS"
