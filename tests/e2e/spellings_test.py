"""Command lines that released versions accepted keep their output and exit status, and guesses work or point the way.

The tests of released spellings also pass with HEARSAY_PROGRAM=build/released/hearsay.
"""
import re
from itertools import product

from support.cluster import Cluster, HearsayAgent

KEY, OTHER_KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", "AAECAwQFBgcICQoLDA0ODw=="


def expect(agent: HearsayAgent, line: str, output: str, status: int = 0) -> str:
    """Runs a command, matches its standard output with a pattern, and returns its standard error."""
    done = agent.ask(*line.split(), check=False)
    assert done.returncode == status and re.fullmatch(output, done.stdout.strip(), re.S), done
    return done.stderr


def test_released_spellings_of_state_and_keys_take_options_anywhere(cluster: Cluster) -> None:
    agent = cluster.hearsay("ada", encrypt=KEY).start()
    for line, options, output, status in [
        ("state set offset -5", "--ttl 1h", r"version \d+", 0),
        ("state get ada offset", "--ttl 1h --if-version=3 --wait all --timeout 1s", "-5", 0),
        ("state GET ada offset", "-format json", r'\{.*"value": "-5".*', 0),
        ("state set get watch", "--no-color", r"version \d+", 0),
        ("state get ada get", "--ttl set", "watch", 0),
        ("state publish a=1 b=[2,3] c=", "--wait all", r"version \d+\nheld by 1 of 1.*", 0),
        ("state get ada b", "", r"\[2,3\]", 0),
        ("state delete a -5", "--ttl=1h", "", 1),
        ("state get ada missing", "", "", 1),
        ("state set a", "", "", 2),
        ("state watch a b", "", "", 2),
        ("state", "", "", 2),
        (f"keys install {OTHER_KEY}", "--show-keys", "installed on 1 of 1 members.*", 0),
        (f"keys use {KEY}", "--force", "used by 1 of 1 members.*", 0),
        ("keys list", "--force --show-keys", "KEY +HELD BY.*be45cb26.*", 0),
        (f"keys remove {OTHER_KEY}", "--format=json", r'\{.*"action": "remove".*', 0),
        (f"keys rotate {KEY}", "--show-keys", f"changing to key.*{KEY}", 0),
        ("keys list", "--key-file list", "", 2),
        ("keys use", "", "", 2),
    ]:
        words = line.split()
        for place in range(1, len(words) + 1):
            expect(agent, " ".join([*words[:place], options, "--http", agent.http, *words[place:]]), output, status)
    expect(agent, "state --ttl 1h delete a b c", r"version \d+")
    expect(agent, "state get ada c", "", 1)
    for line in ("keys -- list", "keys list --"):
        expect(agent, line, "KEY +HELD BY.*")


def test_released_names_of_options_work_and_list_is_still_a_name(cluster: Cluster) -> None:
    agent = cluster.hearsay("ada", "--data-dir", cluster.directory / "data", tags={"role": "web"}).start()
    expect(agent, "leader --lasts 1h jobs --take a:1 --epoch 1", "")
    expect(agent, f"file put --where role=web {__file__} --as app", ".*")
    expect(agent, "file status app", ".*for role=web.*")
    expect(agent, "event list", r"on its way to all members, time \d+")
    expect(agent, "services list", "", 3)
    agent.ask("service", "register", "list", "--port", "80")
    assert expect(agent, "services list", "Address.*passing +ada +list") == ""


def test_guesses_work_or_point_the_way(cluster: Cluster) -> None:
    agent = cluster.hearsay("ada", "--data-dir", cluster.directory / "data", tags={"role": "web"}).start()
    assert 'sent an event named "list"' in expect(agent, "event list", "on its way.*")
    assert expect(agent, "event deploy", "on its way.*") == ""
    assert "`hearsay service list`" in expect(agent, "services list", "", 3)
    assert "`hearsay leader` lists all" in expect(agent, "leader list", "", 3)
    expect(agent, "leader jobs --take a:1 --epoch 1 --ttl 1h", "")
    expect(agent, f"file put --tag role=web {__file__} --as app", ".*")
    expect(agent, "file status app", ".*for role=web.*")
    for line, option in product(("query load --timeout 200ms", "service list"), ("--member", "--node")):
        assert agent.ask(*line.split(), option, "ada", check=False).returncode != 2
    agent.ask("identity", "init", "--key", str(cluster.directory / "owner.pem"))
    agent.ask("identity", "require")
    expect(agent, "identity invite --name bob --role full", "hearsay join --invitation .*")
    assert expect(agent, "identity revoke cleo", "", 1) == expect(agent, "revoke cleo", "", 1)


def test_what_is_missing_is_not_blamed_on_the_version_of_the_agent(cluster: Cluster) -> None:
    agent = cluster.hearsay("ada", "--data-dir", cluster.directory / "data").start()
    for line in ("kv get x", "why x", "state get x", "file status x", "file get x --to -", "service deregister x"):
        assert "older" not in expect(agent, line, "", 1)
