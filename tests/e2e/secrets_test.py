"""Keys, tokens and passwords reach nobody who may only read."""
import base64
import http.client
import http.server
import json
import re
import subprocess
import threading

import pytest

from support.cluster import ANSWER_SECONDS, HEARSAY, ROOT, free_port, wait_until
from support.openapi import operations

# With this header, the tests' user has no more rights than any other.
READER = {"Hearsay-On-Behalf": "test"}


def keygen():
    return subprocess.run([HEARSAY, "keygen"], capture_output=True, text=True, check=True).stdout.strip()


def get(address, path, headers=READER, method="GET"):
    """Sends the request, and returns its connection."""
    connection = http.client.HTTPConnection(address, timeout=ANSWER_SECONDS)
    connection.request(method, path, headers=headers)
    return connection


class Page(http.server.BaseHTTPRequestHandler):
    """/to/URL redirects to the URL. Every other page repeats the request, as many error pages do."""

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.startswith("/to/"):
            self.send_response(307)
            self.send_header("Location", self.path.removeprefix("/to/"))
        else:
            self.send_response(500)
        self.end_headers()
        self.wfile.write(f"{self.path}\n{self.headers}".encode() + body)

    do_POST = do_PUT = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def page(cluster):
    server = http.server.ThreadingHTTPServer((f"{cluster.network}.2", 0), Page)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    yield "{}:{}".format(*server.server_address)
    server.shutdown()
    server.server_close()


def outputs(agent, count):
    """The output of each service's check, once all have run."""
    def found():
        checks = {one["id"]: one["checks"][0] for one in agent.api("GET", "/v1/instances")["instances"]}
        return len(checks) == count and all(check["checked"] for check in checks.values()) and checks
    return {name: check["output"] for name, check in wait_until("all checks have run", found).items()}


def test_a_check_has_no_rights_at_any_agent(cluster, page):
    key = keygen()
    consul = f"{cluster.network}.11:{free_port(f'{cluster.network}.11')}"
    a = cluster.hearsay("a", "--set", f"consul={consul}", encrypt=key).start()
    b = cluster.hearsay("b", encrypt=key).start()
    refused = {
        "redirect": {"http": f"http://{page}/to/http://{a.http}/v1/keys"},
        "neighbour": {"http": f"http://{page}/to/http://{b.http}/v1/keys"},
        "direct": {"http": f"http://{a.http}/v1/keys", "header": {"Hearsay-On-Behalf": [""], "Connection": ["keep-alive"]}},
        "leave": {"http": f"http://{page}/to/http://{a.http}/v1/leave", "method": "POST"},
        "consul": {"http": f"http://{consul}/v1/kv/a", "method": "PUT", "body": "1"},
    }
    allowed = {"health": {"http": f"http://{page}/to/http://{a.http}/v1/health"}}
    for name, check in (refused | allowed).items():
        a.api("PUT", f"/v1/instances/{name}", {"name": name, "check": check})
    found = outputs(a, len(refused) + 1)
    assert "200 OK" in found.pop("health")
    assert all("403 Forbidden" in output for output in found.values()), found
    assert key not in json.dumps(found) + a.log_text()


def test_a_check_with_the_write_token_reads_no_keys(cluster):
    key, token = keygen(), cluster.directory / "token"
    token.write_text(keygen())
    a = cluster.hearsay("a", "--set", f"http_write_token_file={token}", encrypt=key).start()
    check = {"http": f"http://{a.http}/v1/keys", "header": {"Authorization": [f"Bearer {token.read_text()}"]}}
    a.api("PUT", "/v1/instances/keys", {"name": "keys", "check": check})
    output = outputs(a, 1)["keys"]
    assert "403 Forbidden" in output and key not in output


def test_a_replaced_token_ends_its_streams_and_waiting_reads(cluster):
    read, write = cluster.directory / "read", cluster.directory / "write"
    read.write_text(keygen())
    write.write_text(keygen())
    reader, writer = (READER | {"Authorization": f"Bearer {file.read_text()}"} for file in (read, write))
    consul = f"{cluster.network}.11:{free_port(f'{cluster.network}.11')}"
    a = cluster.hearsay("a", "--set", f"consul={consul}", "--set", f"http_read_token_file={read}",
                        "--set", f"http_write_token_file={write}").start()
    streams = [get(a.http, path, reader).getresponse() for path in ("/v1/monitor", "/v1/timeline?watch=true")]
    stays = get(a.http, "/v1/monitor", writer).getresponse()
    assert [stream.status for stream in (*streams, stays)] == [200, 200, 200]
    index = get(consul, "/v1/catalog/services", reader).getresponse().headers["X-Consul-Index"]
    waiting = get(consul, f"/v1/catalog/services?index={index}&wait=5m", reader)
    wait_until("the read waits", lambda: a.info()["node"]["consul"]["waiting"] == 1)

    read.write_text(keygen())
    a.ask("reload")
    assert waiting.getresponse().status == 403
    assert a.info()["node"]["consul"]["waiting"] == 0
    a.ask("event", "afterwards")
    assert all(b"afterwards" not in stream.read() for stream in streams)
    assert any(b"afterwards" in line for line in stays)

    write.write_text(keygen())
    assert get(a.http, "/v1/reload", writer, "POST").getresponse().status == 200
    stays.read()


def with_names(paths):
    return sorted({path + name for path in paths for name in (("a", "web", "service:web", "any") if path.endswith("/") else ("",))})


def test_no_reader_sees_a_password(cluster, page):
    key, config = keygen(), cluster.directory / "agent.toml"
    consul = f"{cluster.network}.11:{free_port(f'{cluster.network}.11')}"
    tell = cluster.directory / "tell"
    tell.write_text('#!/bin/sh\necho "$@" "$WORD" >&2\nexit 2\n')
    tell.chmod(0o755)
    text = f"""
        encrypt = "{key}"
        serf_rpc_auth = "PLANTED-rpc"
        consul = "{consul}"
        log_level = "debug"
        [[service]]
        name = "web"
        [service.check]
        http = "http://ann:PLANTED-user@{page}/health?token=PLANTED-query"
        method = "POST"
        header = {{ X-Key = "Bearer PLANTED-header" }}
        body = '{{"password": "PLANTED-body"}}'
        [[service]]
        name = "malformed"
        check = {{ http = "http://ann:PLANTED/slash@{page}/" }}
        [[service]]
        name = "command"
        check = {{ run = ["{tell}", "--password=PLANTED-flag", "PLANTED-argument"] }}
        [[service]]
        name = "one-text"
        check = {{ run = "{tell} PLANTED-text" }}
        [[on]]
        event = "go"
        run = ["/usr/bin/env", "WORD=PLANTED-environment", "{tell}", "-pPLANTED-handler"]
        [[on]]
        event = "go"
        run = ["/bin/sh", "-c", "{tell} PLANTED-shell"]
    """
    config.write_text(text)
    a = cluster.hearsay("a", "--config", config).start()
    a.api("PUT", "/v1/instances/late", {"name": "late", "check": {"http": f"http://{page}/?key=PLANTED-registered"}})
    assert "X-Key: <hidden>" in outputs(a, 5)["web"]
    monitor = get(a.http, "/v1/monitor?last=100").getresponse()
    a.ask("event", "go")
    wait_until("both handlers have ended", lambda: a.log_text().count("exited with status 2") == 2)

    seen = {}
    config.write_text(text.replace("PLANTED", "PLANTED2"))
    seen["reload"] = a.ask("reload").stdout
    assert "service" in seen["reload"], "a new password is a change"
    config.write_text(text + f'[[leader]]\nname = "x"\netcd = "http://ann:PLANTED-etcd@{page}"')
    reloaded = a.ask("reload")
    seen["warning"] = reloaded.stdout + reloaded.stderr
    a.says("username and password_file")
    seen["info"] = a.ask("info", "--settings").stdout

    sources = "".join(file.read_text() for file in (ROOT / "src/agent/consul").glob("*.cc") if not file.name.endswith("_test.cc"))
    of_consul = re.findall(r'"GET",\s*"(/[^"]*)"', sources)
    own = with_names(route[4:].partition("{")[0] for route in operations() if route.startswith("GET "))
    assert "/v1/settings" in own
    for address, paths in ((a.http, ["/", *own]), (consul, with_names(of_consul))):
        for path in paths:
            if path != "/v1/monitor":
                seen[address + path] = get(address, path).getresponse().read().decode(errors="replace")
    a.leave()
    seen["monitor"] = monitor.read().decode()
    a.process.wait(ANSWER_SECONDS)
    seen["log"] = a.log_text()
    basic = base64.b64encode(b"ann:PLANTED").decode()[:12]
    assert {where: said for where, said in seen.items() if any(word in said for word in ("PLANTED", basic, key))} == {}


def test_no_key_becomes_a_tag(cluster):
    first, second = keygen(), keygen()
    a = cluster.hearsay("a", encrypt=first).start()
    a.ask("keys", "install", second)
    for tag in (f"note={first}", f"note={second}", second, f"note=key:{second}", f"encrypt={keygen()}"):
        assert "others would read it" in a.ask("tags", "--set", tag, check=False).stderr
    assert "others would read it" in a.ask("state", "set", "note", second, check=False).stderr
    assert "others would read it" in a.ask("service", "register", "web", "--tag", second, check=False).stderr
    assert not a.api("GET", "/v1/instances")["instances"]
    a.ask("tags", "--set", f"checksum={keygen()}")
    assert list(a.api("GET", "/v1/tags")["tags"]) == ["checksum"]

    serf = cluster.directory / "serf.json"
    serf.write_text(json.dumps({"tags": {"encrypt_key": first}}))
    done = subprocess.run([HEARSAY, "agent", "--check", "--serf-config", serf], capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "others would read it" in done.stderr and first not in done.stderr
