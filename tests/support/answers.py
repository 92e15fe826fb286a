"""Collects what agents answer during a test, to commands and to Python, and checks it against the description."""
import contextlib
import http.client
import json
import tempfile
from pathlib import Path

from support import openapi
from support.cluster import HearsayAgent


def record_python(monkeypatch, responses):
    send, receive = http.client.HTTPConnection.putrequest, http.client.HTTPConnection.getresponse

    def putrequest(connection, method, target, *more, **options):
        connection.asked = method, target
        return send(connection, method, target, *more, **options)

    def getresponse(connection):
        response = receive(connection)
        kind = response.getheader("Content-Type", "")
        if f"{connection.host}:{connection.port}" in HearsayAgent.addresses and ("json" in kind or "event-stream" in kind):
            response.recorded = []
            responses.append((*connection.asked, response.status, response.recorded))
        return response

    def recording(read):
        def recorded(response, *size):
            data = read(response, *size)
            getattr(response, "recorded", []).append(data)
            return data
        return recorded

    monkeypatch.setattr(http.client.HTTPConnection, "putrequest", putrequest)
    monkeypatch.setattr(http.client.HTTPConnection, "getresponse", getresponse)
    for name in ("read", "read1", "readline"):
        monkeypatch.setattr(http.client.HTTPResponse, name, recording(getattr(http.client.HTTPResponse, name)))


def checked_answers(monkeypatch):
    """The body of a fixture. Answers that a test has not read to their end are skipped."""
    responses, faults = [], set()
    with tempfile.TemporaryDirectory() as folder:
        trace = Path(folder, "answers")
        trace.touch()
        trace.chmod(0o666)  # some tests run commands as other users
        trace.parent.chmod(0o755)
        monkeypatch.setenv("HEARSAY_HTTP_TRACE", str(trace))
        record_python(monkeypatch, responses)
        yield
        for line in set(trace.read_bytes().split(b"\n")[:-1]):
            with contextlib.suppress(ValueError):  # a command was killed while it wrote
                if "answer" in (one := json.loads(line)):
                    faults.update(openapi.faults_of(**one))
    for *request, body in {(*request, b"".join(parts)) for *request, parts in responses}:
        with contextlib.suppress(ValueError):
            for event, answer in openapi.events_in(body.decode()) or [("", json.loads(body))]:
                faults.update(openapi.faults_of(*request, answer, event))
    assert not faults, "answers differ from the OpenAPI description:\n" + "\n".join(sorted(faults))
