"""Programs for released versions still compile, and their flags, settings, JSON fields and metrics still exist."""
import re
import subprocess
import urllib.request

import pytest

from support.cluster import ANSWER_SECONDS, HEARSAY, ROOT

RELEASED = ROOT / "build/released/hearsay"
RELEASES = re.findall(r"^Commit ([0-9a-f]{7,40})", (ROOT / "CHANGELOG.md").read_text(), re.M)
KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="


def git(*words):
    return subprocess.run(["git", *words], cwd=ROOT, check=True, capture_output=True, text=True).stdout


def programs_of(release):
    """{name: source} of the release's examples and of the programs in its documents, without those that are
    unchanged."""
    found = {}
    for path in git("ls-tree", "-r", "--name-only", release, "README.md", "docs", "examples").splitlines():
        if path.endswith(".cc"):
            found[path.split("/")[-1]] = git("show", f"{release}:{path}")
        elif path.endswith(".md"):
            blocks = re.findall(r"^```cpp\n(.*?)^```$", git("show", f"{release}:{path}"), re.M | re.S)
            found |= {f"{path}:{number}": block for number, block in enumerate(blocks) if "int main(" in block}
    present = [path.read_text() for path in (*ROOT.glob("examples/*.cc"), ROOT / "README.md", *ROOT.glob("docs/*.md"))]
    return {name: source for name, source in found.items() if not any(source in text for text in present)}


def test_the_releases_are_known():
    assert len(RELEASES) >= 2 and programs_of(RELEASES[-1])


@pytest.mark.parametrize("release, name", [(release, name) for release in RELEASES for name in programs_of(release)])
def test_a_program_of_a_release_compiles_against_the_present_headers(release, name):
    done = subprocess.run(["g++", "-std=c++20", "-fsyntax-only", f"-I{ROOT}/include", "-x", "c++", "-"],
                          input=programs_of(release)[name], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def test_the_public_headers_need_only_the_language_and_the_compiler_of_the_releases():
    source = "".join(f"#include <hearsay/{header.name}>\n" for header in sorted(ROOT.glob("include/hearsay/*.h")))
    debians_compiler = "/usr/bin/g++"
    subprocess.run([debians_compiler, "-std=c++20", "-pedantic-errors", "-fsyntax-only", f"-I{ROOT}/include", "-x", "c++", "-"],
                   input=source, text=True, check=True)


def test_a_driver_of_its_own_still_names_the_memory_that_nodes_share():
    source = """#include <hearsay/node.h>
    struct Driver {
      std::shared_ptr<hearsay::node::Scratch> scratch = hearsay::make_scratch();
      hearsay::Resources resources() const { return {.scratch = scratch}; }
    };"""
    done = subprocess.run(["g++", "-std=c++20", "-fsyntax-only", f"-I{ROOT}/include", "-x", "c++", "-"],
                          input=source, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def test_the_functions_and_counters_of_the_first_release_still_exist():
    source = """#include <hearsay/host.h>
    auto use(hearsay::Host& host) {
      host.write_state({{"dc", "eu"}});
      host.watch_state({}, [](auto, const auto&) {});
      return host.state("n1") ? host.socket_counters().streams_refused : host.info().states_known;
    }"""
    subprocess.run(["g++", "-std=c++20", "-fsyntax-only", f"-I{ROOT}/include", "-x", "c++", "-"], input=source, text=True, check=True)


def test_the_drivers_of_every_release_are_asked_to_save_each_write_once(tmp_path):
    subprocess.run(["g++", "-std=c++20", f"-I{ROOT}/include", ROOT / "tests/upgrade/kv_drivers.cc",
                    ROOT / "build/release/libhearsay_core.a", "-lz", "-o", tmp_path / "drivers"], check=True)
    assert subprocess.check_output([tmp_path / "drivers"], text=True).splitlines() == ["saved ab, ended 2"] * 3


def fields(value, place=""):
    """The paths of all fields, such as "node.state.version". Of a list, only the first element counts."""
    if isinstance(value, list):
        return fields(value[0], place) if value else set()
    if not isinstance(value, dict):
        return set()
    return set().union(*({f"{place}{key}"} | fields(inner, f"{place}{key}.") for key, inner in value.items()))


def test_the_api_still_has_each_field_and_metric_of_the_release(cluster):
    seen = {}
    for name, program in (("old", RELEASED), ("new", HEARSAY)):
        agent = cluster.hearsay(name, program=program, tags={"role": "db"}, encrypt=KEY).start()
        agent.ask("kv", "put", "app/limit", "250")
        agent.ask("service", "register", "web")
        agent.ask("state", "publish", "dc=eu")
        answers = {path: agent.api("GET", path) for path in ("/v1/info", "/v1/members", f"/v1/why/{name}", "/v1/settings",
                                                             "/v1/health", f"/v1/state/{name}", "/v1/keys", "/v1/kv",
                                                             "/v1/kv-status", "/v1/services/web", "/v1/instances", "/v1/summary")}
        with urllib.request.urlopen(f"http://{agent.http}/metrics", timeout=ANSWER_SECONDS) as answer:
            metrics = re.findall(r"^(hearsay_\w+)", answer.read().decode(), re.M)
        seen[name] = set(metrics) | {f"{path} {field}" for path, answer in answers.items() for field in fields(answer)}
        seen[name] |= {setting["key"] for setting in answers["/v1/settings"]["settings"]}
    gone = {place.replace("/old", "/new") for place in seen["old"]} - seen["new"]
    assert len(seen["old"]) > 200 and not gone


def commands_of(program):
    """{command: its flags}, read from the manual page."""
    manual = subprocess.run([program, "help", "--man"], check=True, capture_output=True, text=True).stdout
    found, command = {}, None
    for line in manual.splitlines():
        if line.startswith(".SS"):
            command = re.match(r'.SS "([a-z -]+)', line.replace("\\-", "-")).group(1).strip()
            found[command] = set()
        elif command:
            found[command] |= set(re.findall(r"--[a-z][a-z-]+", line.replace("\\-", "-")))
    return found


# The manual page now lists their flags with each subcommand, and only those that have an effect there.
FORMER_ACTIONS = {
    "state": [["get", "n1"], ["get", "n1", ""], ["set", "a", "1"], ["publish", "a=1"], ["delete", "a"], ["watch"]],
    "keys": [["list"], ["rotate"], *([action, *key] for action in ("install", "use", "remove") for key in ([], [KEY]))],
}


def test_each_command_still_has_its_flags():
    present = commands_of(HEARSAY)
    for command, flags in commands_of(RELEASED).items():
        if command.removeprefix("hearsay ") not in FORMER_ACTIONS:
            assert flags <= present.get(command, set()), command


@pytest.mark.parametrize("command", FORMER_ACTIONS)
def test_an_action_that_became_a_subcommand_takes_each_flag_as_the_release_does(command, tmp_path):
    (tmp_path / "key").write_text(KEY)
    no_agent = f"unix:{tmp_path}/none"
    values = {"--http": [no_agent], "--token-file": [tmp_path / "key"], "--ca-file": [tmp_path / "key"],
              "--key-file": [tmp_path / "key"], "--format": ["json"], "--ttl": ["1m"], "--if-version": ["1"],
              "--wait": ["all"], "--timeout": ["1s", "--wait", "all"]}

    def is_wrong_usage(program, words):
        done = subprocess.run([program, command, *words], env={"HEARSAY_HTTP_ADDR": no_agent}, capture_output=True,
                              timeout=ANSWER_SECONDS, check=False)
        return done.returncode == 2

    for flag in commands_of(RELEASED)[f"hearsay {command}"]:
        option = [flag, *values.get(flag, [])]
        lines = [line for action in FORMER_ACTIONS[command] for line in (action + option, option + action)]
        accepted = [line for line in lines if not is_wrong_usage(RELEASED, line)]
        assert accepted, flag
        assert [line for line in accepted if is_wrong_usage(HEARSAY, line)] == []
