"""Runs the last release beside the present program, in one cluster and in turn on one data directory.

script/released builds the release. CHANGELOG.md names its commit.
"""
import json
import re
import signal

import pytest

from support.cluster import HEARSAY, ROOT, wait_until
from support.sites import see, start_all

RELEASED = ROOT / "build/released/hearsay"
PROGRAMS = {"old": RELEASED, "new": HEARSAY}
FIRST_KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
NEXT_KEY = "/v38+/r5+Pf29fTz8vHw7+7t7Ovq6ejn5uXk4+Lh4N8="
FAMILIES = {
    "swim": [],
    "heartbeat": ["--family", "heartbeat", "--set", "heartbeat.interval=200ms", "--set", "heartbeat.phi_pause=1s",
                  "--set", "heartbeat.expected_members=50"],
}
both_orders = pytest.mark.parametrize("first, second", [("old", "new"), ("new", "old")])


def mixed(cluster, first, second, *flags, **options):
    """Four agents that run the two programs in turn. Each joins the one before it."""
    agents = []
    for number, age in enumerate((first, second, first, second), 1):
        agents.append(cluster.hearsay(f"n{number}", *flags, program=PROGRAMS[age], tags={"program": age}, **options).start())
        if number > 1:
            agents[-1].join(agents[-2])
    cluster.agree({agent.name: "alive" for agent in agents})
    return agents


def tags_as_seen(agent):
    return {name: member["tags"] for name, member in agent.members().items()}


def state_of(agent, name):
    return agent.json("state", "get", name)["keys"].get("dc", {}).get("value")


@both_orders
@pytest.mark.parametrize("family", FAMILIES)
def test_a_mixed_cluster_agrees_on_tags_states_a_crash_and_a_leave(cluster, family, first, second):
    encrypt = FIRST_KEY if family == "heartbeat" else None  # another test covers the swim protocol's keys
    agents = n1, n2, n3, n4 = mixed(cluster, first, second, *FAMILIES[family], encrypt=encrypt)
    for agent in agents[:2]:
        agent.ask("tags", "--set", "changed=yes")
    for agent in agents:
        agent.ask("state", "publish", f"dc={agent.name}")
    expected = {agent.name: {**agent.tags, **({"changed": "yes"} if agent in agents[:2] else {})} for agent in agents}
    for agent in agents:
        wait_until(f"{agent.name} sees all tags", lambda: tags_as_seen(agent) == expected)
        wait_until(f"{agent.name} knows all states", lambda: all(state_of(agent, a.name) == a.name for a in agents))
    n4.kill()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "alive", "n4": "failed"})
    n3.leave()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "left", "n4": "failed"}, [n1, n2])


@both_orders
def test_a_mixed_cluster_changes_its_keys(cluster, first, second):
    agents = n1, n2, n3, n4 = mixed(cluster, first, second, encrypt=FIRST_KEY)
    assert "installed on 4 of 4" in n1.ask("keys", "install", NEXT_KEY).stdout
    assert "used by 4 of 4" in n2.ask("keys", "use", NEXT_KEY).stdout
    assert "removed from 4 of 4" in n3.ask("keys", "remove", FIRST_KEY).stdout
    for agent in agents:
        table = agent.ask("keys", "list").stdout
        assert NEXT_KEY in table and FIRST_KEY not in table, table


@both_orders
@pytest.mark.parametrize("family", FAMILIES)
def test_a_mixed_cluster_shares_one_configuration(cluster, family, first, second):
    agents = n1, n2, _, _ = mixed(cluster, first, second, *FAMILIES[family])
    n1.ask("kv", "put", "app/limit", "250", "--wait", "all")
    n2.ask("kv", "put", "app/large", "x" * 100_000)  # too large for a packet, so it is sent by comparisons
    for agent in agents:
        assert agent.ask("kv", "get", "app/limit").stdout == "250"
        wait_until(f"{agent.name} has it", lambda: agent.ask("kv", "get", "app/large", check=False).stdout == "x" * 100_000)
    for agent in agents:
        wait_until(f"{agent.name} finds no difference", lambda: agent.ask("kv", "status", check=False).stdout.startswith(
            "all 4 members have the same configuration\n"))
    cluster.agree({agent.name: "alive" for agent in agents})
    complaints = [line for agent in agents for line in agent.log_text().splitlines() if re.search(r"^\S+ (warning|error) (?!Load: )", line)]
    assert not complaints


def test_each_program_asks_agents_of_the_other(cluster):
    old = cluster.hearsay("old", program=RELEASED).start()
    new = cluster.hearsay("new").start()
    old.program, new.program = HEARSAY, RELEASED
    new.join(old)
    cluster.agree({"old": "alive", "new": "alive"})
    for agent in (old, new):
        agent.ask("state", "publish", "dc=eu")
        agent.ask("tags", "--set", "role=db")
        assert "dc=eu" in agent.ask("state", "get", agent.name).stdout and agent.ask("tags").stdout == "role=db\n"
        assert agent.name in agent.ask("info").stdout and "old" in agent.ask("why", "old").stdout
        assert agent.ask("info", "--settings").stdout


@both_orders
def test_an_agent_keeps_its_identity_on_the_data_directory_of_the_other(cluster, first, second):
    """Old before new is an upgrade. New before old is a downgrade, which may be refused if the agent says why."""
    keyring = cluster.directory / "keyring"
    keyring.write_text(json.dumps([FIRST_KEY]))
    keyring.chmod(0o600)
    peer = cluster.hearsay("peer", encrypt=FIRST_KEY).start()
    agent = cluster.hearsay("a", "--data-dir", str(cluster.directory / "data"), "--keyring-file", str(keyring),
                            program=PROGRAMS[first], tags={"role": "db"}).start()
    agent.join(peer)
    agent.ask("tags", "--set", "role=web")
    agent.ask("kv", "put", "app/limit", "250")
    agent.ask("keys", "install", NEXT_KEY)
    agent.ask("keys", "use", NEXT_KEY)
    cluster.agree({"peer": "alive", "a": "alive"})
    before = agent.members()["a"]
    generation = agent.info()["node"]["state"]["generation"]

    agent.end(signal.SIGKILL)
    agent.program = PROGRAMS[second]
    agent.launch()
    wait_until("it answers or gives up", lambda: not agent.is_running() or agent.members())
    if second == "old" and not agent.is_running():
        assert "is not known to this version" in agent.log_text()
        return
    cluster.agree({"peer": "alive", "a": "alive"})  # it remembered its peer
    after = agent.members()["a"]
    assert after["incarnation"] > before["incarnation"] and after["tags"] == {"role": "web"}
    assert agent.info()["node"]["state"]["generation"] == generation + 1
    assert NEXT_KEY in agent.ask("keys", "list").stdout
    assert agent.ask("kv", "get", "app/limit").stdout == "250"
    wait_until("its peer believes it", lambda: peer.members()["a"]["tags"] == {"role": "web"})


@pytest.mark.long
def test_a_released_cluster_gets_zones_one_agent_at_a_time(sites, tmp_path):
    agents = [sites.hearsay(name, "--data-dir", tmp_path / name, program=RELEASED, profile="lan", tags={"zone": name[0]})
              for name in ("a1", "b1", "c1", "a2", "b2", "c2")]
    start_all(sites, agents[0])
    for agent in agents:
        agent.end(signal.SIGTERM)
        agent.program = HEARSAY
        agent.flags += ["--zone", agent.name[0]]
        agent.start()
        sites.agree({other.name: "alive" for other in agents})
        agent.ask("event", agent.name, "--wait", "all")
    see(agents[::3], "b", "direct")


def test_the_overview_works_between_both_programs_and_runs_no_handler(cluster):
    config = cluster.directory / "on.toml"
    asked = cluster.directory / "asked"
    config.write_text(f'[[on]]\nquery = "*"\nrun = ["/usr/bin/touch", "{asked}"]\n')
    n1, n2, _, _ = mixed(cluster, "new", "old", "--config", config)
    for agent, other in ((n1, n2), (n2, n1)):
        wait_until(f"all answer {agent.name}", lambda: [member["answer"] for member in agent.json("reach")["members"]] == ["answered"] * 4)
        wait_until(f"{other.name} sees the same", lambda: agent.json("members", "--as-seen-by", other.name)["differences"] == [])
    assert not asked.exists()


def test_a_released_member_gets_every_change_of_a_busy_cluster(cluster):
    """The new members would announce these by their ids, which the old one cannot read."""
    agents = [cluster.hearsay(f"n{number}", program=PROGRAMS[age]).start() for number, age in enumerate(["old", *["new"] * 4])]
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents})
    old, *new = agents
    for number in range(120):
        writer = new[number % len(new)]
        writer.api("POST", "/v1/kv", {"changes": [{"key": f"busy/{number}", "value": "x" * 200}]})
        writer.api("PUT", f"/v1/instances/job{number}", {"name": "job", "port": 9000 + number})
        writer.api("POST", "/v1/events", {"name": f"e{number}", "payload": "x" * 200})
    wait_until("it has all keys", lambda: len(old.api("GET", "/v1/kv?prefix=busy/")["entries"]) == 120)
    wait_until("it has all instances", lambda: len(old.api("GET", "/v1/services/job")["instances"]) == 120)
    wait_until("it has had all events", lambda: old.info()["counters"]["user_events"] == 120)
