"""The OpenAPI description, judged by public tools (tests/openapi), and the checker that compares answers with it."""
import http.client
import json
import shutil
import subprocess

from support import openapi
from support.cluster import ANSWER_SECONDS, ROOT


def test_a_validator_accepts_it_and_a_generated_client_works(cluster):
    agent = cluster.started(2)[0]
    folder = shutil.copytree(ROOT / "tests/openapi", cluster.directory / "tools")
    served = agent.api("GET", "/v1/openapi.json")
    assert served == openapi.description()
    (folder / "openapi.json").write_text(json.dumps(served))

    def run(command):
        done = subprocess.run(command, shell=True, cwd=folder, capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    run("npm ci --ignore-scripts --prefer-offline --no-audit --no-fund")
    assert '"valid": true' in run("npx validate-api openapi.json")
    run("npx openapi-ts -i ./openapi.json -o client")
    run("npx tsc --noEmit --strict --skipLibCheck --target es2022 --module preserve use_client.ts")
    run("npx esbuild use_client.ts --bundle --format=cjs --outfile=program.cjs")
    assert run(f"""node -e 'require("./program.cjs").run("http://{agent.http}")'""").splitlines() == [
        "found web1", "held by 2", "read 250", "watched app/limit 250", "watched app/limit 300"]


def test_every_route_of_the_table_has_a_handler(cluster):
    agent = cluster.started(1)[0]
    for path, methods in openapi.description()["paths"].items():
        connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
        connection.request("OPTIONS", path.replace("{", "").replace("}", ""))
        allowed = connection.getresponse().getheader("Allow", "GET" if "/go/" in path else "")
        assert set(allowed.lower().split(", ")) == set(methods), path


def test_the_notices_of_features_have_the_fields_that_are_described(cluster):
    config = cluster.directory / "agent.toml"
    config.write_text('[[on]]\nquery = "load"\nrun = ["/bin/echo", "1"]\n')
    agent = cluster.hearsay("n1", "--config", config, "--data-dir", cluster.directory / "data").start()
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    connection.request("GET", "/v1/monitor?last=9")
    stream = connection.getresponse()
    for command in ("event deploy", "query load", "state set a 1", "service register web", "kv put a 1", f"file put {config}",
                    "leader jobs --take 10.0.0.1:80 --epoch 1"):
        agent.ask(*command.split())
    missing = {"joined", "event", "query", "handler", "state", "service", "kv", "file", "leader"}
    while missing:
        line = stream.readline()
        assert line and not line.startswith(b":"), missing
        if line.startswith(b"data: "):
            notice = json.loads(line[6:])
            assert not openapi.faults_of("GET", "/v1/monitor", 200, notice, "notice")
            missing.discard(notice["kind"])


def test_a_value_has_the_media_types_and_headers_that_are_described(cluster):
    connection = http.client.HTTPConnection(cluster.started(1)[0].http, timeout=ANSWER_SECONDS)
    described = openapi.operations()["GET /v1/kv/{key}"]["responses"]["200"]
    for value in b"text", b"\xff":
        for request in ("PUT", "/v1/kv/a?ttl=1h", value), ("GET", "/v1/kv/a"):
            connection.request(*request)
            (response := connection.getresponse()).read()
        assert response.headers.get_content_type() in described["content"]
        assert [name for name in described["headers"] if name not in response.headers] == ["Hearsay-Siblings"]


def test_an_answer_names_what_was_skipped_and_an_etag_is_a_version(cluster):
    agent = cluster.started(1)[0]
    etag = '"' + agent.api("PUT", "/v1/kv/a", 1)["version"] + '"'
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    connection.request("POST", "/v1/kv?colour=red&a%0D%0Ab", json.dumps({"changes": [{"key": "a", "value": "", "if_version": etag}]}),
                       {"If-Match": etag})
    response = connection.getresponse()
    assert (response.status, response.getheader("Hearsay-Ignored")) == (200, "colour, a%0D%0Ab")


def test_the_checker_finds_answers_that_differ():
    assert not openapi.faults_of("GET", "/v1/ready", 503, {"ready": False, "why": "it has left"})
    for status, answer in (200, {}), (200, {"ready": 1}), (200, {"ready": True, "new": 1}), (201, {"ready": True}):
        assert openapi.faults_of("GET", "/v1/ready", status, answer)


def test_a_command_appends_its_answers_to_the_trace(cluster, monkeypatch):
    agent, trace = cluster.started(1)[0], cluster.directory / "trace"
    monkeypatch.setenv("HEARSAY_HTTP_TRACE", str(trace))
    agent.ask("tags")
    assert json.loads(trace.read_text()) == {"method": "GET", "target": "/v1/tags", "status": 200, "answer": {"tags": {}}}
    assert trace.stat().st_mode & 0o077 == 0
