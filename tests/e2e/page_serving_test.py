"""How the page gets into the program, and how the agent serves it."""
import gzip
import http.client
import subprocess
from email.message import Message
from pathlib import Path

import pytest

from support.cluster import ANSWER_SECONDS, ROOT, Cluster, HearsayAgent

LINK_ELSEWHERE = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "document"}


def ask(agent: HearsayAgent, fields: dict[str, str], path: str = "/", method: str = "GET") -> tuple[int, Message, bytes]:
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    connection.request(method, path, headers=fields)
    answer = connection.getresponse()
    body = answer.read()
    connection.close()
    return answer.status, answer.headers, body


def test_the_page_is_small_cached_and_confined(cluster: Cluster) -> None:
    agent = cluster.hearsay("ada").start()
    status, plain_fields, plain = ask(agent, {})
    assert status == 200 and plain.startswith(b"<!doctype html>"), plain
    policy = plain_fields["Content-Security-Policy"]
    assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy
    assert plain_fields.get_all("Cache-Control") == ["no-cache"]

    _, fields, packed = ask(agent, {"Accept-Encoding": "br, GZIP;q=0.5"})
    assert gzip.decompress(packed) == plain and len(packed) < 100_000
    assert ask(agent, {"Accept-Encoding": "gzip;q=0.0, br"})[2] == plain
    assert ask(agent, {"Accept-Encoding": "gzip", "If-None-Match": fields["ETag"]})[::2] == (304, b"")
    assert ask(agent, {"If-None-Match": fields["ETag"]})[2] == plain
    assert ask(agent, {}, method="POST")[0] == 405


def test_other_sites_may_link_to_the_page_and_nothing_else(cluster: Cluster) -> None:
    agent = cluster.hearsay("ada").start()
    assert ask(agent, LINK_ELSEWHERE)[0] == 200
    assert ask(agent, LINK_ELSEWHERE, "/v1/members")[0] == 403
    assert ask(agent, LINK_ELSEWHERE | {"Sec-Fetch-Dest": "iframe"})[0] == 403
    assert ask(agent, LINK_ELSEWHERE | {"Host": "elsewhere.example"})[0] == 403
    assert ask(agent, {"Origin": "http://elsewhere.example"})[0] == 403


@pytest.mark.parametrize("npm, reason", [("", "npm was not installed"), ("/bin/false", "npm could not fetch")])
def test_without_a_working_npm_the_build_says_so(tmp_path: Path, npm: str, reason: str) -> None:
    def build(wanted: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["cmake", f"-DWANTED={wanted}", f"-DNPM={npm}", f"-DWEB={ROOT}/web", f"-DWORK={tmp_path}",
                               "-P", ROOT / "cmake/page.cmake"], capture_output=True, text=True)

    assert build("ON").returncode != 0
    done = build("AUTO")
    assert done.returncode == 0 and f"built without its page: {reason}" in done.stderr
    assert reason in (tmp_path / "page_files.cc").read_text()
    subprocess.run(["g++", "-std=c++23", "-fsyntax-only", f"-I{ROOT}/src", tmp_path / "page_files.cc"], check=True)
