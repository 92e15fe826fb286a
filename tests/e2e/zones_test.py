"""Real agents in three data centres, 20 ms apart."""
import re
import signal
import subprocess

import pytest

from support.cluster import HEARSAY, wait_until
from support.sites import DELAY_MS, see, start_all, zones_of

KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
QUICK = ["--set", "zones.interval=400ms", "--set", "zones.timeout=3s", "--set", "contact.reconnect_interval=1s"]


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
    wait_until("they have met", lambda: all(zones_of(agent)["b"]["members"] == 3 for agent in b))
    sites.cut("bc")
    places = {agent.name: agent.address for agent in sites.agents}
    wait_until("all have the new addresses", lambda: all(
        {name: member["addr"] for name, member in agent.members().items()} == places for agent in a + b + c), 90)
    see(c, "b", "relayed")
    sites.agree(statuses(sites))
    assert not any(" failed a" in agent.log_text() for agent in b)


@pytest.mark.long
def test_a_zone_that_restarts_during_a_cut_remembers_the_others_and_keeps_its_keys(sites, tmp_path):
    a, b = sites.zone("a", 3, *QUICK, encrypt=KEY), sites.zone("b", 2, *QUICK, encrypt=KEY)
    for agent in b:
        agent.flags += ["--data-dir", tmp_path / agent.name]
    a[0].flags += ["--tag", "role=db"]
    start_all(sites, a[0])
    sites.cut("ab")
    see(a, "b", "cut_off")
    a[2].leave()
    sites.agree(statuses(sites, a3="left"), a[:2])
    a[0].ask("force-leave", "--prune", "a3")
    for agent in b:
        agent.end(signal.SIGTERM)
    for agent in b:
        agent.start()
    rotation = b[0].ask("keys", "rotate", check=False)  # at once, before it has stopped waiting for the others
    assert rotation.returncode != 0 and "its zone a is cut off" in rotation.stdout + rotation.stderr
    see(b, "a", "cut_off")
    assert b[1].members()["a1"]["tags"] == {"role": "db", "zone": "a"}
    b += [sites.hearsay("b3", "--zone", "b", *QUICK, "--join", b[1].address, profile="lan", encrypt=KEY).start()]
    see(b, "a", "cut_off")
    assert b[2].ask("members", "--zone", "a").stdout.count("alive (unreachable)") == 3
    sites.cut()
    sites.agree({name: "alive" for name in ("a1", "a2", "b1", "b2", "b3")}, a[:2] + b, within=90)
    assert not any(member["unreachable_since"] for member in b[0].members().values())
    assert b[1].members()["a1"]["life"] == 1, "a1 has not restarted"
    assert not any(re.search(r"warning +failed", agent.log_text()) for agent in a + b)


def test_a_name_in_a_zone_that_is_cut_off_is_not_given_away(sites):
    a, b = sites.zone("a", 2, *QUICK), sites.zone("b", 2, *QUICK)
    start_all(sites, a[0])
    sites.cut("ab")
    see(a, "b", "cut_off")
    twin = sites.hearsay("a9", "--zone", "a", "--join", a[0].address, profile="lan")
    twin.name = "b1"
    twin.launch()
    wait_until("it is refused", lambda: f"b1 is {b[0].address} in zone b" in twin.log_text())
    assert a[0].members()["b1"]["addr"] == b[0].address


@pytest.mark.parametrize("blocked, said", [("udp", "answers on TCP, but not on UDP"), ("tcp", "answers on UDP, but not on TCP")])
def test_a_line_without_udp_or_tcp_is_named(sites, blocked, said):
    a, _ = (sites.zone(name, 2, *QUICK, "--set", "swim.stream_timeout=2s") for name in "ab")
    start_all(sites, a[0])
    sites.cut("ab", only=blocked)
    a[0].ask("kv", "put", "large", "x" * 5000)
    sites.agents[-1].ask("kv", "put", "other", "x" * 5000)
    wait_until("it is named", lambda: any(f"zone b {said}" in agent.ask("zones").stdout for agent in a), 60)
    sites.cut()
    wait_until("it is over", lambda: all(zones_of(agent)["b"]["fault"] == "none" for agent in a), 60)


def test_gateways_without_a_route_answer_through_a_member_that_stands_in(sites):
    a, b = sites.zone("a", 2, *QUICK), sites.zone("b", 4, *QUICK)
    start_all(sites, a[0])
    gateways = wait_until("they are chosen", lambda: len(names := zones_of(b[0])["b"]["gateways"]) == 3 and names)
    for agent in b:
        if agent.name in gateways:
            subprocess.run([*agent.prefix, "ip", "route", "del", "default"], check=True)
    wait_until("the fourth stands in", lambda: len(zones_of(a[0])["b"]["gateways"]) == 4 and any(
        "this node stands in" in agent.log_text() for agent in b))
    for agent in a:
        agent.ask("kv", "put", "limit", agent.name, "--wait", "all")


def test_a_port_that_is_not_forwarded_is_named(sites):
    a, b = sites.zone("a", 2, *QUICK), sites.zone("b", 1, *QUICK)
    start_all(sites, a[0])
    b[0].end(signal.SIGTERM)
    b[0].flags += ["--set", f"zones.advertise={sites.sites['b'].outside}:8001"]
    b[0].start()
    wait_until("it is named", lambda: any("zones.advertise of its gateways" in agent.log_text() for agent in a), 60)


@pytest.mark.long
def test_a_zone_that_was_retired_while_a_member_was_off_does_not_return_with_it(sites, tmp_path):
    a, b = sites.zone("a", 2, *QUICK), sites.zone("b", 1, *QUICK)
    for agent in a:
        agent.flags += ["--data-dir", tmp_path / agent.name]
    start_all(sites, a[0])
    a[1].end(signal.SIGTERM)
    b[0].kill()
    see(a[:1], "b", "cut_off")
    a[0].ask("force-leave", "--zone", "b")
    a[0].end(signal.SIGTERM)
    a[1].start()
    see(a[1:], "b", "cut_off")
    a[0].start()
    sites.agree({"a1": "alive", "a2": "alive"}, within=90)


def test_zones_that_have_pruned_each_other_during_a_cut_are_alive_after_it(sites):
    a, b = sites.zone("a", 2, *QUICK), sites.zone("b", 2, *QUICK)
    start_all(sites, a[0])
    sites.cut("ab")
    for agents, other in ((a, "b"), (b, "a")):
        see(agents, other, "cut_off")
        agents[0].ask("force-leave", "--zone", other, "--prune")
        sites.agree({agent.name: "alive" for agent in agents}, agents)
    wait_until("the leaves have spread", lambda: all(agent.info()["node"]["rumors_queued"] == 0 for agent in a + b))
    sites.cut()
    sites.agree(statuses(sites))
    assert not any(" leaving " in agent.log_text().split("forgotten")[-1] for agent in a + b)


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


def test_a_zone_behind_nat_answers_a_public_one_whose_source_ports_are_changed(sites):
    a, b = sites.zone("a", 2, *QUICK), sites.zone("b", 1, *QUICK)
    sites.sites["b"].hide({8001: b[0]})
    b[0].flags += ["--set", f"zones.advertise={sites.sites['b'].outside}:8001"]
    start_all(sites, a[0])
    see(a, "b", "direct")
    see(b, "a", "direct")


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


def test_the_setting_zone_replaces_a_tag_that_was_set_at_run_time(cluster, tmp_path):
    agent = cluster.hearsay("n1", "--data-dir", tmp_path / "n1")
    agent.start()
    agent.ask("tags", "--set", "zone=old", "--set", "role=web")
    agent.end(signal.SIGTERM)
    agent.flags += ["--zone", "eu"]
    agent.start()
    assert agent.ask("tags").stdout == "role=web\nzone=eu\n"
    assert "`hearsay zones` lists the zones" in agent.ask("members", "--zone", "EU").stderr


@pytest.mark.parametrize("text, said", [
    ('[zone]\nname = "eu"\n', 'write zone = "eu" above the first table'),
    ("[zones]\ngateway = false\n", "zones.gateway has no effect without a zone"),
])
def test_a_zone_that_is_missing_in_the_file_is_named(tmp_path, text, said):
    (tmp_path / "agent.toml").write_text(text)
    done = subprocess.run([HEARSAY, "agent", "--check", "--bind", "127.0.0.1", "--config", tmp_path / "agent.toml"],
                          capture_output=True, text=True, timeout=30)
    assert said in done.stdout + done.stderr


@pytest.mark.parametrize("words, said", [
    (["--zone", "eu west"], "not a valid zone name"),
    (["--zone", "x" * 33], "1 to 32 letters"),
    (["--zone", "eu", "--tag", "zone=us"], "differs from this node's zone"),
    (["--zone", "eu", "--family", "heartbeat"], "heartbeat family has no zones"),
    (["--zone", "eu", "--set", "zones.timeout=2s"], "six times zones.interval"),
    (["--zone", "eu", "--set", "zones.advertise=0.0.0.0"], "not an address that others can dial"),
])
def test_wrong_settings_are_refused_with_their_cause(words, said):
    done = subprocess.run([HEARSAY, "agent", "--check", "--bind", "127.0.0.1", *words], capture_output=True, text=True, timeout=30)
    assert done.returncode != 0 and said in done.stderr
