"""Compares docs/reference with the program: its settings, commands and metrics, and the answers of a live agent.

HEARSAY_UPDATE=1 (script/reference) writes what the program says into the pages instead.
"""
import json
import os
import re
import shlex
import subprocess

import pytest

from support import openapi, typescript
from support.cluster import HEARSAY, ROOT, Cluster, wait_until
from support.http_page import EXAMPLE, beginning, laid_out, types_page, with_routes

PAGES = ROOT / "docs" / "reference"
HTTP = PAGES / "http.md"
METRICS = re.compile(r"(?<=<!-- written by script/reference -->\n).*\Z", re.S)
KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
CONFIG = """
[state.keys]
dc = "eu"
load = "0.{number}"

[kv]
siblings = ["notes/"]

[[on]]
query = "load"
run = ["/bin/echo", "0.{number}"]

[[leader]]
name = "jobs"
voters = ["ada", "bob", "cleo"]
lease = "1h"
"""


def keep(path, text, what):
    """Compares the page with the program's output, or writes it."""
    if os.environ.get("HEARSAY_UPDATE"):
        path.write_text(text)
    assert path.read_text() == text, f"{what}: run script/reference"


@pytest.mark.parametrize("page", ["settings", "commands"])
def test_a_page_is_what_the_program_prints(page):
    printed = subprocess.run([str(HEARSAY), "help", "--reference", page], capture_output=True, text=True, check=True).stdout
    keep(PAGES / f"{page}.md", printed, f"the {page} of the program are others")


@pytest.fixture(scope="module")
def agents(tmp_path_factory):
    """The agents ada, bob and cleo. cleo has crashed, and the others know it."""
    cluster = Cluster(tmp_path_factory.mktemp("reference"))
    try:
        for number, name in enumerate(["ada", "bob", "cleo"], 1):
            config = cluster.directory / f"{name}.toml"
            config.write_text(CONFIG.format(number=number))
            cluster.hearsay(name, "--config", config, "--data-dir", cluster.directory / name, tags={"role": "web"},
                            encrypt=KEY).start()
        ada, bob, cleo = cluster.agents
        for other in (bob, cleo):
            other.join(ada)
        cluster.agree({"ada": "alive", "bob": "alive", "cleo": "alive"})
        wait_until("all are near", lambda: len(ada.api("GET", "/v1/rtt")["members"]) == 2)
        ada.api("PUT", "/v1/leader/scheduler", {"epoch": 1, "address": "10.0.0.4:9000"})  # for metrics about leaders
        cleo.kill()
        wait_until("cleo is failed", lambda: ada.status_of("cleo") == "failed")
        yield cluster.agents
    finally:
        cluster.close()


def typed(command, agents):
    """Runs a command of the page. Returns its output with the addresses that the page uses."""
    command = command.replace("localhost:7980", agents[0].http).replace("127.0.0.2", agents[1].ip)
    done = subprocess.run(shlex.split(command), capture_output=True, text=True, timeout=60)
    printed = done.stdout.replace("\r", "").replace(str(agents[0].cluster.directory), "/var/lib/hearsay")
    for number, agent in enumerate(agents, 1):
        printed = re.sub(rf"\b{re.escape(agent.ip)}\b", f"127.0.0.{number}", printed)
    return printed


def test_the_metrics_are_those_of_an_agent(agents):
    text = typed("curl -s localhost:7980/metrics", agents)
    rows = "".join(f"| `{name}` | {meaning} |\n" for name, meaning in re.findall(r"^# HELP (\w+) (.*)$", text, re.M))
    page = METRICS.sub(lambda _: "\n| metric | meaning |\n|---|---|\n" + rows, HTTP.read_text())
    keep(HTTP, page, "the metrics of an agent are others")


def test_the_routes_and_their_types_are_those_of_the_description():
    keep(HTTP, with_routes(HTTP.read_text()), "the routes are others")
    keep(PAGES / "http-types.md", types_page(), "the types are others")
    keep(ROOT / "web/src/agent/api.ts", typescript.declarations(), "the types are others")


def test_the_examples_work_and_fit_the_description(agents):
    faults = []
    for example in sorted(EXAMPLE.findall(HTTP.read_text()), key=lambda one: "/v1/leave" in one):  # that ends the agent
        command, shown = example.split("\n", 1)
        printed = typed(command[2:], agents)
        method = command.partition("-X ")[2].partition(" ")[0] or ("POST" if " -d " in command else "GET")
        for event, answer in [("", json.loads(printed))] if printed.startswith(("{", "[")) else openapi.events_in(printed):
            status = 400 if shown.startswith('{"error"') else 200
            faults += openapi.faults_of(method, re.search(r"7980([^ ']+)", command)[1], status, answer, event)
        if shown and beginning(shown) == beginning(printed):
            continue
        if os.environ.get("HEARSAY_UPDATE"):
            HTTP.write_text(HTTP.read_text().replace(example, f"{command}\n{laid_out(printed)}"))
        else:
            faults.append(f"{command}\n  prints something else: {printed}")
    assert not faults, "\n".join(faults)
