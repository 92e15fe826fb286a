"""Earlier versions of files: history, rollback and what rollouts keep (docs/files.md)."""
import urllib.request

from support.cluster import wait_until
from support.files import MIB, figures, got, holder, holders, made, put, status


def copies(agent):
    return [version["held"] for version in agent.json("file", "history", "app.bin")["versions"]]


def on_disk(agent, file):
    return (agent.cluster.directory / agent.name / "files" / file["id"]).exists()


def keep(agent, *files):
    entry = "hearsay-file 1\nsize {size}\nmode {mode}\nsha256 {sha256}\nid {id}\n"
    for number, file in enumerate(files):
        agent.ask("kv", "put", f"_rollouts/_files///good/{number}", entry.format(**file), "--wait", "all")


def contents(agent, file):
    try:
        with urllib.request.urlopen(f"http://{agent.http}/v1/file-contents/{file['id']}", timeout=30) as answer:
            return answer.read()
    except OSError:
        return None


def test_a_rollback_needs_no_transfer_even_after_a_restart(cluster):
    n1, n2 = holders(cluster, 2)
    first = put(n1, b"one")
    assert "knows no earlier version" in n2.ask("file", "rollback", "app.bin", check=False).stderr
    put(n1, b"two", "--mode", "700")
    put(n1, b"three")
    put(n1, b"three")
    n2.end(15)
    n2.start()
    wait_until("two versions are left", lambda: copies(n2) == [2, 2, 2, 0])
    assert not on_disk(n2, first) and first["sha256"][:12] in n2.ask("file", "history", "app.bin").stdout
    n3 = holder(cluster, "n3", "--join", n1.address).start()
    assert got(n3) == b"three"
    assert n2.json("file", "rollback", "app.bin", "--wait", "3", "--timeout", "25s")["file"]["mode"] == "700"
    assert got(n1) == got(n3) == b"two" and figures(n2)["bytes_received_total"] == 0
    n1.ask("file", "rollback", "app.bin", "--wait", "all")
    assert got(n2) == b"three"
    n1.ask("file", "delete", "app.bin")
    wait_until("the disks are empty", lambda: not list(cluster.directory.glob("n*/files/*")))
    for command in ("history", "rollback"):
        assert 'no file "app.bin"' in n1.ask("file", command, "app.bin", check=False).stderr


def test_the_version_before_gives_way_when_that_makes_enough_room(cluster):
    n1, n2 = holders(cluster, 2, "--set", "files.bytes_max=2500kB")
    first = put(n1, b"1" * MIB)
    put(n1, b"2" * MIB)
    assert "over files.bytes_max" in n1.ask("file", "put", str(made(cluster, 2 * MIB, "huge")), check=False).stderr
    assert on_disk(n1, first) and on_disk(n2, first)
    put(n1, b"3" * MIB, name="other")
    wait_until("it is gone", lambda: copies(n1) == [2, 0])
    assert "still has an earlier version" in n1.ask("file", "rollback", "app.bin", check=False).stderr


def test_a_kept_file_outlives_the_name_and_reaches_new_members(cluster):
    n1, n2 = holders(cluster, 2)
    good = put(n1, b"good")
    keep(n1, good)
    put(n1, b"bad")
    last = put(n1, b"worse")
    n1.ask("file", "delete", "app.bin")
    wait_until("the others are gone", lambda: not on_disk(n2, last))
    n3 = holder(cluster, "n3", "--join", n1.address).start()
    wait_until("all have it", lambda: all(contents(agent, good) == b"good" for agent in (n1, n2, n3)))
    assert n3.json("file", "list")["files"] == []
    n1.ask("kv", "delete", "--prefix", "_rollouts/")
    wait_until("the disks are empty", lambda: not list(cluster.directory.glob("n*/files/*")))


def test_a_wrong_copy_of_a_rollout_harms_no_file(cluster):
    n1, n2 = holders(cluster, 2)
    old, new = put(n1, b"old"), put(n1, b"new")
    keep(n1, {**old, "size": 1}, {**new, "size": 1}, {**new, "id": "a" * 64})
    put(n1, b"later", name="other")
    assert status(n2)["file"]["id"] == new["id"] and figures(n2)["lacking"] == 0
    assert (contents(n2, old), contents(n2, new)) == (b"old", b"new")
