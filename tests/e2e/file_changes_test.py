"""Of a new version of a file, only what has changed travels (docs/files.md)."""
import base64
import random

from support.files import MIB, figures, got, holder, holders, put, stored, together

OLD = random.Random(1).randbytes(12 * MIB + 7)
NEW = b"head" + OLD[:3 * MIB] + b"inserted" * 999 + OLD[8 * MIB:] + OLD[3 * MIB + 500:8 * MIB]


def restart(*agents, flags=()):
    """So that they count from zero."""
    for agent in agents:
        agent.end(15)
        agent.flags += flags
    together(agents[0].cluster, *agents)


def test_members_fetch_only_the_changes_and_only_those_count_for_the_rate(cluster):
    agents = holders(cluster, 4, encrypt=base64.b64encode(bytes(32)).decode())
    put(agents[0], OLD)
    restart(*agents, flags=["--set", "files.rate=200kB"])
    put(agents[0], NEW, "--timeout", "25s")
    for agent in agents[1:]:
        assert got(agent) == NEW
        assert figures(agent)["bytes_received_total"] < 0.03 * len(NEW)
        assert 0.97 * len(NEW) < figures(agent)["bytes_reused_total"] < len(NEW)


def test_a_member_that_missed_versions_uses_its_own_even_if_that_is_damaged(cluster):
    n1, n2 = holders(cluster, 2)
    put(n1, OLD)
    with open(stored(n2), "r+b") as file:
        file.write(bytes(50_000))
    n2.end(15)
    for contents in (b"between", NEW):
        put(n1, contents, wait="1")
    n2.start().join(n1)
    n1.ask("file", "status", "app.bin", "--wait", "2", "--timeout", "25s")
    assert got(n2) == NEW and figures(n2)["bytes_received_total"] < 0.03 * len(NEW)
    assert got(holder(cluster, "n3", "--join", n2.address).start()) == NEW


def test_a_sender_with_a_damaged_copy_is_still_named(cluster):
    n1, n2 = holders(cluster, 2)
    put(n1, OLD)
    n2.end(15)
    put(n1, NEW, wait="1")
    with open(stored(n1), "r+b") as file:
        file.write(b"rot")
    n2.start().join(n1)
    n2.says("n1 sent wrong bytes")
    n1.says("the copy on this disk is damaged")


def test_versions_that_have_nothing_in_common(cluster):
    n1, n2 = holders(cluster, 2)
    for contents in (b"", b"x", OLD[:2 * MIB], bytes(3 * MIB), b""):
        put(n1, contents)
        assert got(n2) == contents
    assert figures(n2)["wrong_pieces_total"] == figures(n2)["bytes_reused_total"] == 0
