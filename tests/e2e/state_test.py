"""Published values with real agents. They reach everybody, even large ones. Deleted values do not return. An agent
that lost its disk can publish again."""
import json
import shutil
import signal

from support.cluster import wait_until


AUTOMATIC = ("addresses", "release", "_files")


def everything(agent, of):
    keys = agent.json("state", "get", of)["keys"]
    return {key: item["value"] for key, item in keys.items()}


def said(agent, of):
    """Values that were published by hand or from a file, without the automatic ones."""
    return {key: value for key, value in everything(agent, of).items() if key not in AUTOMATIC}


def version(agent):
    return agent.info()["node"]["state"]["version"]


def until_all_say(agents, of, expected):
    wait_until(f"all know {expected} of {of}", lambda: all(said(a, of) == expected for a in agents))


def test_keys_are_written_read_watched_and_shown_as_columns(cluster):
    agents = n1, n2, n3 = cluster.started(3)
    assert said(n1, "n2") == {}
    before = version(n2)
    assert n2.ask("state", "publish", "dc=eu", "load=0.7").stdout == f"version {before + 2}\n"
    until_all_say(agents, "n2", {"dc": "eu", "load": "0.7"})
    assert n3.ask("state", "get", "n2", "dc").stdout == "eu\n"
    assert "\ndc=eu\nload=0.7\nrelease=" in n3.ask("state", "get", "n2").stdout
    n1.ask("state", "set", "dc", "us")
    n2.ask("state", "delete", "load")
    until_all_say(agents, "n1", {"dc": "us"})
    until_all_say(agents, "n2", {"dc": "eu"})
    rows = n3.ask("members", "--state", "dc").stdout.splitlines()
    assert [row.split()[4] for row in rows] == ["dc", "us", "eu", "-"], rows
    assert [m["name"] for m in n3.json("members", "--where", "dc=e*")["members"]] == ["n2"]
    n1.ask("state", "set", "lease", "mine", "--ttl", "2s", "--if-version", "0")
    until_all_say(agents, "n1", {"dc": "us", "lease": "mine"})
    until_all_say(agents, "n1", {"dc": "us"})
    assert n1.info()["node"]["state"]["members"] == 3


def test_refusals_name_cause_and_cure_and_change_nothing(cluster):
    n1, = cluster.started(1)
    n1.ask("state", "set", "dc", "eu")
    latest = version(n1)
    for words, parts in [
        (("set", "a b", "1"), ("spaces", "letters")),
        (("set", "k" * 200, "1"), ("200 bytes long", "at most 128")),
        (("set", "dc", "us", "--if-version", "7000"), (f"has the version {latest}, not 7000", "read it again")),
        (("publish", "dc=us", "load=high"), ('load: "high" is not a number', "0.7")),
        (("set", "health", "fine"), ("is not a health status", "passing, warning or critical")),
        (("delete", "none"), ('no key "none"', "lists the keys")),
        (("get", "n9"), ('no member is called "n9"', "hearsay members")),
        (("get", "n1", "none"), ('has no key "none"', "lists its keys")),
    ]:
        done = n1.ask("state", *words, check=False)
        assert done.returncode == 1 and all(part in done.stderr for part in parts), done
    assert n1.ask("state", "publish", "dc", check=False).returncode == 2
    assert said(n1, "n1") == {"dc": "eu"}


def test_a_member_that_waits_learns_whom_it_has_reached_and_who_is_missing(cluster):
    n1, n2, n3 = cluster.started(3, profile="lan")  # the local profile would notice a stopped agent too soon
    before = version(n1)
    done = n1.ask("state", "publish", "load=0.7", "--wait", "95%", "--timeout", "30s")
    assert done.stdout.startswith(f"version {before + 1}\nheld by 3 of 3 members after "), done
    assert " answers to this agent" in done.stdout
    assert said(n3, "n1") == {"load": "0.7"}
    told = n2.json("state", "set", "dc", "eu", "--wait", "2", "--timeout", "5s")["wait"]
    assert told["held"] >= 2 and told["needed"] == 2 and told["error"] is None
    n3.process.send_signal(signal.SIGSTOP)
    late = n1.ask("state", "delete", "load", "--wait", "all", "--timeout", "2s", check=False)
    assert late.returncode == 1 and "not known to hold it: n3\n" in late.stdout, late
    assert f"2 of 3 members are known to hold version {before + 2}, 3 were wanted" in late.stderr, late
    n3.process.send_signal(signal.SIGCONT)
    for words in (("--wait", "0%"), ("--wait", "many"), ("--timeout", "5s"), ("--wait", "all", "--timeout", "1h")):
        assert n1.ask("state", "set", "a", "b", *words, check=False).returncode == 2
    assert said(n1, "n1") == {}


def test_large_values_arrive_and_a_newcomer_catches_up(cluster):
    agents = cluster.started(3)
    services = json.dumps([f"service-{number}" for number in range(7000)])
    assert len(services) > 100_000
    agents[0].ask("state", "set", "services", services)
    until_all_say(agents, "n1", {"services": services})
    late = cluster.hearsay("late")
    late.start()
    late.join(agents[2])
    until_all_say([late], "n1", {"services": services})


def test_a_newcomer_says_how_far_it_is_when_there_is_more_than_a_megabyte(cluster):
    agents = cluster.started(3)
    large = "x" * 100_000
    for agent in agents:
        for key in "abcdefg":
            agent.ask("state", "set", key, large)
    for agent in agents:
        until_all_say(agents, agent.name, dict.fromkeys("abcdefg", large))
    late = cluster.hearsay("late")
    late.start()
    late.join(agents[0])
    for agent in agents:
        until_all_say([late], agent.name, dict.fromkeys("abcdefg", large))
    wait_until("it has caught up", lambda: "caught up: 3 of 3 members' states, 2.1 of 2.1 MB" in late.log_text())
    late.says("catching up: 2 of 3 members' states, 1.4 of 2.1 MB, from ")
    info = late.info()
    assert info["counters"]["catch_ups"] == 1 and info["node"]["catch_ups"] == []


def test_each_start_is_a_new_generation_and_a_lost_disk_is_outbid(cluster):
    n1, n2 = cluster.started(2)
    data = cluster.directory / "data"
    file = cluster.directory / "a.toml"
    file.write_text('[state.keys]\ndc = "eu"\nrack = "r1"\n')
    a = cluster.hearsay("a", "--config", str(file), "--data-dir", str(data))
    a.start()
    a.join(n1)
    until_all_say([a, n1, n2], "a", {"dc": "eu", "rack": "r1"})
    a.ask("state", "set", "load", "0.7")
    until_all_say([a, n1, n2], "a", {"dc": "eu", "rack": "r1", "load": "0.7"})
    before = a.info()["node"]["state"]["generation"]
    a.kill()
    a.start()
    until_all_say([a, n1, n2], "a", {"dc": "eu", "rack": "r1"})
    assert a.info()["node"]["state"]["generation"] == before + 1
    a.kill()
    shutil.rmtree(data)
    file.write_text('[state.keys]\ndc = "us"\n')
    a.start()
    a.join(n2)
    until_all_say([a, n1, n2], "a", {"dc": "us"})
    assert a.info()["node"]["state"]["generation"] > before + 1


def test_agents_say_their_release_and_where_they_are_reached_unless_the_file_says_otherwise(cluster):
    n1, = cluster.started(1)
    release = n1.info()["agent"]["version"]
    here = "http=" + n1.info()["agent"]["http_addr"]
    file = cluster.directory / "a.toml"
    file.write_text('[state]\nload = true\n[state.keys]\nrelease = "mine"\n')
    a = cluster.hearsay("a", "--config", str(file))
    a.start()
    a.join(n1)
    wait_until("both know of n1", lambda: [everything(x, "n1") for x in (a, n1)] ==
               [{"release": release, "addresses": here}] * 2)
    wait_until("a says its load", lambda: float(everything(n1, "a")["load"]) >= 0)
    assert everything(n1, "a")["release"] == "mine"
    file.write_text('[state]\nautomatic = false\nload = false\n[state.keys]\ndc = "eu"\n')
    a.ask("reload")
    wait_until("all of it is gone", lambda: everything(n1, "a") == {"dc": "eu"})


def test_a_reload_publishes_what_changed_in_the_file(cluster):
    n1, = cluster.started(1)
    file = cluster.directory / "a.toml"
    file.write_text('[state.keys]\ndc = "eu"\nrack = "r1"\nzone = "z1"\n')
    a = cluster.hearsay("a", "--config", str(file))
    a.start()
    a.join(n1)
    until_all_say([a, n1], "a", {"dc": "eu", "rack": "r1", "zone": "z1"})
    a.ask("state", "set", "zone", "z2")
    a.ask("state", "set", "load", "1")
    file.write_text('[state.keys]\ndc = "us"\nzone = "z1"\n')
    assert "state.keys" in a.ask("reload").stdout
    until_all_say([a, n1], "a", {"dc": "us", "zone": "z2", "load": "1"})
