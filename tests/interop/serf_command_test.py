"""Debian's `serf` command against a hearsay agent, beside the same command against a Serf agent."""
import concurrent.futures
import json
import re
import signal
import subprocess

import pytest

from support.cluster import SERF, wait_until
from support.serf_rpc import serf, with_rpc

KEY = "AAECAwQFBgcICQoLDA0ODw=="
NEW_KEY = "EBESExQVFhcYGRobHB0eHw=="


class Twins:
    """Two clusters with the members a and b. In one of them a is a hearsay agent; all others are Serf agents."""

    def __init__(self, cluster):
        def keyring(number):
            path = cluster.directory / f"keyring{number}"
            path.write_text(json.dumps([KEY]))
            return path

        config = cluster.directory / "agent.toml"
        config.write_text('[[on]]\nquery = "load"\nrun = ["/bin/sh", "-c", "cat; echo a"]\n')
        web = {"tags": {"role": "web", "dc": "eu"}, "profile": "lan"}
        self.agents = [cluster.serf("a", f"-keyring-file={keyring(0)}", "-event-handler=query:load=cat; echo a", **web),
                       with_rpc(cluster, "a", "--keyring-file", keyring(1), "--config", config, **web)]
        self.peers = [cluster.serf("b", f"-keyring-file={keyring(number)}", "-event-handler=query:load=cat >/dev/null; echo b",
                                   tags={"role": "db"}, profile="lan") for number in (2, 3)]
        for agent in self.agents + self.peers:
            agent.start()
        self.same("join", "PEER")

    def run(self, side, words):
        agent, peer = self.agents[side], self.peers[side]
        done = serf(agent, *[peer.address if word == "PEER" else word for word in words])
        text = (done.stdout + done.stderr).replace(agent.ip, "A").replace(peer.ip, "B")
        # Serf's members, tags and answers come in random order.
        return done.returncode, sorted(sorted(re.split(r"[ ,]", line.rstrip(","))) for line in text.splitlines()), text

    def both(self, *words):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda side: self.run(side, words), (0, 1)))

    def same(self, *words, status=0):
        theirs, ours = self.both(*words)
        assert ours[:2] == theirs[:2] and ours[0] == status, f"serf {words}\n{theirs[2]}\n{ours[2]}"
        return ours[2]

    def soon_same(self, *words, shows):
        """For what changes with time, or may be late on a busy machine."""
        def compare():
            theirs, ours = self.both(*words)
            if ours[:2] != theirs[:2] or not re.search(shows, ours[2], re.S):
                raise ValueError(f"{theirs[2]}\n{ours[2]}")
            return True
        wait_until(f"serf {words} prints the same", compare)

    def both_fail(self, *words, says):
        theirs, ours = self.both(*words)
        assert (theirs[0], ours[0]) == (1, 1) and says in ours[2], f"{theirs[2]}\n{ours[2]}"


@pytest.fixture
def twins(cluster):
    return Twins(cluster)


def test_members_tags_and_events(twins):
    assert "B:7946  alive  role=db" in twins.same("members")
    for flags in (["-format=json"], ["-detailed"], ["-status=alive"], ["-status=failed", "-format=json"], ["-name=a|b"], ["-name=."],
                  ["-tag", "role=web|db"], ["-tag", "role=we"], ["-tag", "dc="], ["-role=db"], ["-tag", "dc=.*", "-tag", "role=w.b"]):
        twins.same("members", *flags)
    twins.both_fail("members", "-name=(", says="not a supported regular expression")
    twins.same("tags", "-set", "role=db", "-set", "x=1", "-delete", "dc", "-delete", "x", "-delete", "unknown")
    twins.soon_same("members", "-name=a", shows="x=1")
    twins.both_fail("tags", "-set", "big=" + "x" * 600, says="512")
    twins.same("event", "deploy", "v7")
    twins.same("event", "-coalesce=false", "restart")
    twins.peers[1].says("user-event: deploy", "user-event: restart")
    twins.both_fail("event", "deploy", "x" * 100_000, says="bytes")
    twins.both_fail("join", twins.peers[0].ip + ":1", says="refused")


def test_queries_and_reachability(twins):
    twins.soon_same("query", "-timeout=1s", "load", "x", shows="Total Acks: 2\nTotal Responses: 2")
    twins.soon_same("query", "-timeout=1s", "-format=json", "-relay-factor=9", "load", shows='"b": "b')
    twins.soon_same("query", "-timeout=1s", "-no-ack", "-tag", "role=w", "load", shows="Total Responses: 1")
    twins.soon_same("query", "-timeout=1s", "-node=b", "-node=nobody", "quiet", shows="Total Acks: 1\nTotal Responses: 0")
    twins.same("query", "-timeout=100ms", "-node=nobody", "load")
    twins.same("query", "_serf_conflict", status=1)
    assert "regular expression" in serf(twins.agents[1], "query", "-tag", "role=(", "load").stdout  # Serf asks nobody, and is silent
    twins.soon_same("reachability", shows="Successfully contacted all live nodes")


def test_keys(twins):
    assert f"{KEY}  [2/2]" in twins.same("keys", "-list")
    twins.both_fail("keys", "-use", NEW_KEY, says="Error changing primary key")
    twins.both_fail("keys", "-install", "abc", says="base64")
    twins.both_fail("keys", "-install", "YWJj", says="bytes")
    twins.same("keys", "-install", NEW_KEY)
    twins.same("keys", "-use", NEW_KEY)
    twins.both_fail("keys", "-remove", NEW_KEY, says="Error removing key")
    twins.same("keys", "-remove", KEY)
    assert KEY not in twins.same("keys", "-list")


def test_info_rtt_and_the_ways_out(twins):
    theirs, ours = (json.loads(serf(agent, "info", "-format=json").stdout) for agent in twins.agents)
    assert {group: sorted(keys) for group, keys in ours.items()} == {group: sorted(keys) for group, keys in theirs.items()}
    for group in ("agent", "tags", "event_handlers"):
        assert ours[group] == theirs[group]
    for key in ("members", "failed", "left", "encrypted"):
        assert ours["serf"][key] == theirs["serf"][key]
    wait_until("b was probed", lambda: re.fullmatch(r"Estimated b <-> a rtt: \d+\.\d{3} ms\n", serf(twins.agents[1], "rtt", "b").stdout))
    twins.same("rtt", "nobody", status=1)
    twins.same("force-leave", "nobody")
    for peer in twins.peers:
        peer.kill()
    twins.same("force-leave", "b")  # before anybody knows that it is dead
    twins.soon_same("members", shows=r"B:7946  left")
    twins.same("force-leave", "-prune", "b")
    twins.soon_same("members", shows=r"\Aa [^\n]*\n\Z")
    twins.same("leave")
    assert [agent.process.wait(timeout=30) for agent in twins.agents] == [0, 0]


def test_reachability_names_a_member_that_does_not_answer_and_a_suspect_is_alive(cluster):
    agent = with_rpc(cluster, "a").start()
    paused = cluster.hearsay("b", "--join", agent.address).start()
    wait_until("a watches b", lambda: agent.info()["node"]["lifelines"] == 1)
    paused.process.send_signal(signal.SIGSTOP)
    done = serf(agent, "reachability")
    assert done.returncode == 1 and "Missing acks from:\n\tb" in done.stdout
    wait_until("b is suspected", lambda: agent.status_of("b") == "suspect")
    assert paused.address in serf(agent, "members", "-status=alive").stdout


def test_monitor_prints_earlier_lines_new_lines_and_events(cluster):
    agent = with_rpc(cluster, "a").start()
    cluster.hearsay("early", "--join", agent.address).start()
    agent.says("early")
    out = cluster.directory / "monitor"
    with open(out, "w") as file, subprocess.Popen([SERF, "monitor", f"-rpc-addr={agent.rpc}"], stdout=file) as monitor:
        try:
            wait_until("the earlier line", lambda: re.search(r"\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[INFO\] agent: .*early", out.read_text()))
            serf(agent, "event", "deploy", "v7")
            cluster.hearsay("late", "--join", agent.address).start()
            wait_until("the news", lambda: all(text in out.read_text() for text in ('Name: "deploy"', "[]byte{0x76, 0x37}", '"member-join"')))
            wait_until("the new line", lambda: re.search(r"agent: .*late", out.read_text()))
        finally:
            monitor.kill()


@pytest.mark.parametrize("kind", ["serf", "hearsay"])
def test_only_a_join_with_replay_brings_earlier_events(cluster, kind):
    first = (cluster.serf("first") if kind == "serf" else with_rpc(cluster, "first")).start()
    serf(first, "event", "-coalesce=false", "earlier")
    heard = {}
    for name, flag in (("plain", "-replay=false"), ("replay", "-replay")):
        heard[name] = cluster.directory / f"{name}.heard"
        config = cluster.directory / f"{name}.toml"
        config.write_text(f'[[on]]\nevent = "*"\nrun = ["/bin/sh", "-c", "echo $SERF_USER_EVENT >>{heard[name]}"]\n')
        assert serf(with_rpc(cluster, name, "--config", config).start(), "join", flag, first.address).returncode == 0
    serf(first, "event", "-coalesce=false", "later")
    wait_until("both events", lambda: sorted(heard["replay"].read_text().split()) == ["earlier", "later"])
    wait_until("one event", lambda: heard["plain"].read_text().split() == ["later"])


def test_the_key_is_asked_for(cluster):
    config = cluster.directory / "agent.toml"
    config.write_text('serf_rpc_auth = "secret"\n')
    agent = with_rpc(cluster, "a", "--config", config).start()
    assert "Authentication required" in serf(agent, "members").stdout
    assert "Invalid authentication token" in serf(agent, "members", "-rpc-auth=wrong").stdout
    assert serf(agent, "members", "-rpc-auth=secret").returncode == 0
