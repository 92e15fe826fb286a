"""Compares docs/reference with the program: its settings, commands and metrics, and the answers of a live agent.

HEARSAY_UPDATE=1 (script/reference) writes what the program says into the pages instead.
"""
import os
import re
import shlex
import subprocess

import pytest

from support.cluster import HEARSAY, ROOT, Cluster, wait_until
from support.http_page import Page, answers_in, beginning, laid_out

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


def source(*patterns):
    return "".join(path.read_text() for pattern in patterns for path in (ROOT / "src").rglob(pattern)
                   if not path.name.endswith("_test.cc"))


def test_every_route_is_in_the_page():
    routes = {" ".join(route) for route in re.findall(r'\{"([A-Z]+)", "(/v1/[^"]+)"', source("agent/api/*.cc", "agent/overview/*.cc"))}
    assert len(routes) > 30
    assert not routes - Page(HTTP.read_text()).routes()


def test_fields_that_seldom_appear_are_in_the_page_as_well():
    names = re.findall(r'(?:\w\["|\{")([a-z]\w*)"(?:\] =|, )', source("agent/api/*.cc"))
    names += re.findall(r'\bto\.(?:text|number|flag|list)\("(\w+)"', source("base/types/*.cc", "agent/handlers/*.cc"))
    assert len(names) > 200
    page = re.sub("```.*?```", "", HTTP.read_text(), flags=re.S)
    assert not {name for name in names if not re.search(rf"(?<![a-z]){name}(?![a-z])", page)}


def test_the_examples_work_and_every_field_is_explained(agents):
    page = Page(HTTP.read_text())
    examples = [(example, section) for section in page.sections.values() for example in section.examples()]
    examples.sort(key=lambda pair: "/v1/leave" in pair[0])  # last, because it ends the agent
    faults = []
    for example, section in examples:
        command, shown = example.split("\n", 1)
        printed = typed(command[2:], agents)
        for answer in answers_in(printed) + ([] if "..." in shown else answers_in(shown)):
            faults += [f"{section.heading}: the page does not explain {name}" for name in page.unknown(answer, section)]
        if shown and beginning(shown) == beginning(printed):
            continue
        if os.environ.get("HEARSAY_UPDATE"):
            HTTP.write_text(HTTP.read_text().replace(example, f"{command}\n{laid_out(printed)}"))
        else:
            faults.append(f"{command}\n  prints something else: {printed}")
    assert not faults, "\n".join(faults)
