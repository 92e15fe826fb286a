"""Keys, tokens and passwords reach nobody who may only read."""
import http.server
import json
import subprocess
import threading

import pytest

from cluster import HEARSAY, free_port, wait_until


def keygen():
    return subprocess.run([HEARSAY, "keygen"], capture_output=True, text=True, check=True).stdout.strip()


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
