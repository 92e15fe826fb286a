"""Real agents in three data centres, 20 ms apart."""
import re
import signal
import subprocess

import pytest

from support.cluster import HEARSAY, wait_until
from support.sites import DELAY_MS, see, start_all, zones_of

KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="


def statuses(sites, **others):
    return {**{agent.name: "alive" for agent in sites.agents}, **others}


def test_a_cut_is_one_sentence_and_the_heal_brings_what_was_missed(sites, tmp_path):
    a, b, c = sites.zone("a", 4), sites.zone("b", 3), sites.zone("c", 2)
    told, config = tmp_path / "told", tmp_path / "on.toml"
    config.write_text(f'[[on]]\nzone = "*"\nrun = ["/bin/sh", "-c", "echo $HEARSAY_ZONE_NAME $HEARSAY_ZONE_STATE >>{told}"]\n')
    a[0].flags += ["--config", config]
    start_all(sites, a[0])
    see(a + c, "b", "direct")
    assert zones_of(a[0])["b"]["rtt_us"] >= 2000 * DELAY_MS
    sites.cut("ab", "bc")
    b[2].kill()
    b[0].ask("kv", "put", "limit", "7")
    see(a + c, "b", "cut_off")
    assert a[0].ask("members", "--zone", "b").stdout.count("alive (unreachable)") == 3
    assert "its zone b is cut off since" in a[0].ask("why", "b1").stdout
    assert a[0].info()["node"]["zones"]["unreachable_members"] == 3
    wait_until("it is in the log", lambda: "3 members as last known" in a[0].log_text())
    sites.cut()
    sites.agree(statuses(sites, b3="failed"))
    wait_until("c has the write", lambda: c[1].ask("kv", "get", "limit", check=False).stdout.strip() == "7")
    wait_until("the program has run", lambda: told.read_text() == "b cut_off\nb back\n")
    assert all(re.findall(r"warning +failed (\w+)", agent.log_text()) == ["b3"] for agent in a + c)


def test_spokes_know_each_other_through_the_hub(sites):
    a, b, c = sites.zone("a", 2, encrypt=KEY), sites.zone("b", 4, encrypt=KEY), sites.zone("c", 4, encrypt=KEY)
    sites.cut("bc")
    start_all(sites, a[0])
    see(c, "b", "relayed")
    see(b, "c", "relayed")
    assert "through a" in c[0].ask("zones").stdout
    for command in (["kv", "put", "limit", "7"], ["event", "deploy"], ["state", "publish", "load=1"]):
        b[0].ask(*command, "--wait", "all")
    b[0].ask("keys", "list")
    b[1].kill()
    b[2].leave()
    sites.agree(statuses(sites, b2="failed", b3="left"), a + c)


@pytest.mark.long
@pytest.mark.parametrize("disks", ["kept", "lost"])
def test_a_zone_restarts_on_other_machines_during_a_cut(sites, tmp_path, disks):
    a, b, c = sites.zone("a", 2), sites.zone("b", 3, "--set", "crash.pause_max=1s"), sites.zone("c", 2)
    for agent in b if disks == "kept" else []:
        agent.flags += ["--data-dir", tmp_path / agent.name]
    sites.cut("bc")
    start_all(sites, a[0])
    sites.cut("ab", "bc")
    see(a + c, "b", "cut_off")
    for agent in b:
        agent.kill()
        sites.move(agent)
    for agent in b:
        agent.flags += ["--join", b[0].address]
        agent.start()
    sites.agree({agent.name: "alive" for agent in b}, b)
    sites.cut("bc")
    places = {agent.name: agent.address for agent in sites.agents}
    wait_until("all have the new addresses", lambda: all(
        {name: member["addr"] for name, member in agent.members().items()} == places for agent in a + b + c), 90)
    see(c, "b", "relayed")
    sites.agree(statuses(sites))
    assert not any(" failed a" in agent.log_text() for agent in b)


def test_a_lost_zone_is_forced_to_leave_and_returns_if_it_was_not_lost(sites):
    a, b = sites.zone("a", 2), sites.zone("b", 2)
    start_all(sites, a[0])
    assert "nothing was done" in a[0].ask("force-leave", "--zone", "b", check=False).stderr
    sites.cut("ab")
    see(a, "b", "cut_off")
    a[0].ask("force-leave", "--zone", "b")
    sites.agree(statuses(sites, b1="left", b2="left"), a)
    see(a, "b", "empty")
    sites.cut()
    sites.agree(statuses(sites), within=60)
    see(b, "a", "direct")


@pytest.mark.parametrize("key", [KEY, None], ids=["encrypted", "plain"])
def test_zones_behind_nat_speak_through_their_forwarded_ports(sites, key):
    a, b = sites.zone("a", 3, encrypt=key), sites.zone("b", 3, encrypt=key)
    for site, agents in ((sites.sites["a"], a), (sites.sites["b"], b)):
        forwarded = {8001: agents[0], 8002: agents[1]}
        site.hide(forwarded)
        for port, agent in forwarded.items():
            agent.flags += ["--set", f"zones.advertise={site.outside}:{port}"]
        for agent in agents:
            agent.flags += ["--join", agents[0].address]
            agent.start()
    b[0].join(sites.sites["a"].outside + ":8001")
    sites.agree(statuses(sites), within=60)
    see(a, "b", "direct")
    see(b, "a", "direct")
    assert zones_of(a[2])["b"]["gateways"] == ["b1", "b2"]
    a[2].ask("kv", "put", "large", "x" * 5000, "--wait", "all")
    b[0].kill()
    sites.agree(statuses(sites, b1="failed"))


def test_members_that_cannot_get_out_are_no_gateways(cluster):
    agents = [cluster.hearsay(f"n{i}", "--zone", "eu", "--set", f"zones.gateway={str(i == 2).lower()}") for i in (1, 2, 3)]
    start_all(cluster, agents[0])
    assert zones_of(agents[0])["eu"]["gateways"] == ["n2"]


@pytest.mark.long
def test_a_wrong_zone_and_a_shared_outside_address_are_warned_of(sites):
    a, b = sites.zone("a", 2), sites.zone("b", 2)
    stray = sites.hearsay("b9", "--zone", "a", profile="lan")
    for agent in b:
        agent.flags += ["--set", f"zones.advertise={b[0].address}"]
    stray.flags += ["--set", "zones.gateway=false"]
    start_all(sites, a[0])
    wait_until("it warns", lambda: "as far from the members of its zone a" in stray.log_text(), 120)
    wait_until("it warns", lambda: "have the same zones.advertise" in a[0].log_text(), 60)


def test_a_zone_changes_only_with_a_restart(cluster, tmp_path):
    config = tmp_path / "agent.toml"
    config.write_text('zone = "eu"\n')
    mover, other = cluster.hearsay("n1", "--config", config), cluster.hearsay("n2", "--zone", "eu")
    start_all(cluster, other)
    assert "change the setting zone and restart" in mover.ask("tags", "--set", "zone=us", check=False).stderr
    config.write_text('zone = "us"\n')
    assert mover.api("POST", "/v1/reload")["needs_restart"] == ["zone"]
    mover.end(signal.SIGTERM)
    mover.start()
    see([other], "us", "direct")


@pytest.mark.parametrize("words, said", [
    (["--zone", "eu west"], "no name for a zone"),
    (["--zone", "x" * 33], "1 to 32 letters"),
    (["--zone", "eu", "--tag", "zone=us"], "differs from this node's zone"),
    (["--zone", "eu", "--family", "heartbeat"], "heartbeat family has no zones"),
    (["--zone", "eu", "--set", "zones.timeout=2s"], "six times zones.interval"),
    (["--zone", "eu", "--set", "zones.advertise=0.0.0.0"], "not an address that others can dial"),
])
def test_wrong_settings_are_refused_with_their_cause(words, said):
    done = subprocess.run([HEARSAY, "agent", "--check", "--bind", "127.0.0.1", *words], capture_output=True, text=True, timeout=30)
    assert done.returncode != 0 and said in done.stderr
