"""Snapshots and exports of real agents. HEARSAY_SNAPSHOT_SEEDS=100 tries more random stores."""
import base64
import json
import os
import random
import shutil
import subprocess
import urllib.request

import pytest

from support.cluster import wait_until
from support.files import MIB, got, holder, put
from support.fleet import has, rollout, run, seen, write_files


@pytest.fixture
def lone(cluster):
    """Makes agents that are each a cluster of their own, with siblings, signers and Consul's API."""
    signer = cluster.directory / "signer.pem"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", signer], check=True)

    def start(name, more=""):
        config = cluster.directory / f"{name}.toml"
        one = holder(cluster, name, "--config", config)
        public = run(one, f"kv sign --public --key {signer}").split()[0]
        config.write_text(f'consul = "{one.ip}:8500"\n[kv]\nsiblings = ["many/"]\nsigners = {{ "signed/" = "{public}" }}\n{more}')
        one.signer = signer
        return one.start()
    return start


def consul(one, path, value=None):
    request = urllib.request.Request(f"http://{one.ip}:8500/v1/kv/{path}", value, method="GET" if value is None else "PUT")
    with urllib.request.urlopen(request, timeout=60) as answer:
        return json.load(answer)


def flags_of(one):
    return {entry["Key"]: entry["Flags"] for entry in consul(one, "?recurse")}


def write(one, key, value, **more):
    one.api("POST", "/v1/kv", {"changes": [{"key": key, "base64": base64.b64encode(value).decode(), **more}]})


def fill_at_random(one, rng, signs=True):
    for _ in range(120):
        key = rng.choice(["", "a/", "many/"]) + str(rng.randrange(25))
        value = rng.choice([b"", b"\n\n", b"=", "grüß".encode(), rng.randbytes(rng.randrange(3000))])
        rng.choice([
            lambda: write(one, key + rng.choice(["", " ü//\"\\", "k" * 500]), value),
            lambda: write(one, key, value, ttl_ms=rng.randrange(10**6, 10**10)),
            lambda: write(one, f"many/{rng.randrange(5)}", value, replaces=[]),
            lambda: consul(one, f"{key}?flags={rng.choice([0, 7, 2**64 - 1])}", value),
        ])()
    write(one, "largest", rng.choice([b"\0", b'"', b"\xff"]) * MIB)
    for _ in range(6 * signs):
        key = f"signed/{rng.randrange(4)}"
        write(one, key, run(one, f"kv sign {key} {rng.choice(['1', '2', '--delete'])} --key {one.signer}").encode())
    for _ in range(3):
        put(one, rng.randbytes(rng.choice([0, 10, 5 * MIB])), "--mode", rng.choice(["600", "755"]), name=f"f/{rng.randrange(4)}")


def assert_equal(one, other):
    def entries(agent):
        lines = map(json.loads, agent.ask("kv", "export").stdout.split("\n")[:-1])
        return [line for line in lines if not line["key"].startswith("_consul_flags/")]

    for ours, theirs in zip(entries(one), entries(other), strict=True):
        assert all(ours.get(field) == theirs.get(field) for field in ("key", "value", "base64", "siblings")), ours["key"]
        assert abs(ours.get("ends_ms", 0) - theirs.get("ends_ms", 0)) < 60_000
    assert flags_of(one) == flags_of(other)
    assert all(got(one, file["name"]) == got(other, file["name"]) for file in one.json("file", "list")["files"])


@pytest.mark.parametrize("seed", range(int(os.environ.get("HEARSAY_SNAPSHOT_SEEDS", 3))))
def test_any_store_equals_itself_after_saving_and_restoring(cluster, lone, seed):
    rng, path = random.Random(seed), cluster.directory / "snapshot"
    saved, restored = lone("saved"), lone("restored")
    fill_at_random(saved, rng)
    assert run(saved, f"snapshot save {path}") == run(saved, f"snapshot inspect {path}")
    assert path.stat().st_mode & 0o777 == 0o600
    run(restored, f"snapshot restore {path}")
    assert_equal(saved, restored)
    assert not any(restored.json("snapshot", "restore", str(path)).values()), "a second restore has nothing to do"

    fill_at_random(restored, rng, signs=False)
    assert "nothing was written" in run(restored, f"snapshot restore {path}", 1)
    run(restored, f"snapshot restore {path} --replace")
    assert_equal(saved, restored)


def test_a_damaged_snapshot_writes_nothing_and_a_failed_restore_can_be_repeated(cluster, lone):
    saved, small, path = lone("saved"), lone("small", 'bytes_max = "4MiB"'), cluster.directory / "snapshot"
    for number in range(6):
        write(saved, f"k{number}", b"x" * MIB)
    run(saved, f"snapshot save {path}")
    assert "is not replaced" in run(small, f"snapshot save {path}", 1)
    for damaged, said in ((path.read_bytes()[:-100], "truncated"), (path.read_bytes().replace(b"k5", b"k6"), "damaged")):
        path.with_name("damaged").write_bytes(damaged)
        assert said in run(small, f"snapshot restore {path.with_name('damaged')}", 1)
    assert run(small, "kv list --keys") == ""
    assert "repeat the command" in run(small, f"snapshot restore {path}", 1)
    small.kill()
    larger = lone("small")
    assert 0 < len(larger.json("snapshot", "restore", str(path))["added"]) < 6
    assert_equal(saved, larger)


def test_a_value_that_was_signed_later_stays_and_is_named(cluster, lone):
    one, path = lone("one"), cluster.directory / "snapshot"
    deploy = f"kv deploy {write_files(cluster.directory / 'repo', {'a': '1', 'b': '1'})} --prefix signed --key {one.signer}"
    run(one, deploy)
    run(one, f"snapshot save {path}")
    run(one, f"{deploy} --exclude b")
    assert "can change them: signed/b" in run(one, f"snapshot restore {path} --replace", 3)


@pytest.mark.parametrize("prefix", ["", "app/"])
def test_an_export_keeps_flags(cluster, lone, prefix):
    saved, restored, path = lone("saved"), lone("restored"), cluster.directory / "export"
    path.write_text(json.dumps([{"key": f"app/{number}", "flags": 2**64 - 1, "value": "MQ=="} for number in range(700)]))
    run(saved, f"kv import {path}")
    run(saved, "kv put app/0 without-flags")
    path.write_text(run(saved, f"kv export {prefix}"))
    for more in ("", "--replace ''"):
        run(restored, f"kv import {path} {more}")
        assert flags_of(restored) == {f"app/{number}": number and 2**64 - 1 for number in range(700)}


def roll_out(one, kind, text, wait, status=0):
    path = write_files(one.home, {"next": text}) / "next"
    return run(one, (f"kv put web/conf --file {path}" if kind == "kv" else f"file put {path} --as web/conf") + f" --wait {wait}", status)


@pytest.mark.long
@pytest.mark.parametrize("kind, backup", [("kv", "snapshot"), ("file", "snapshot"), ("kv", "export")])
def test_new_machines_get_the_last_good_version_and_the_halt_stays(fleet, kind, backup):
    agents, path = [fleet.add() for _ in range(3)], fleet.cluster.directory / "backup"
    first = agents[0]
    roll_out(first, kind, "good", "3 --timeout 60s")
    for one in agents:
        fleet.sync(one, kind=kind)
    fleet.settle()
    roll_out(first, kind, "bad", "applied", 1)
    if backup == "export":
        path.write_text(run(first, "kv export"))
    else:
        assert "is halted" in run(first, f"snapshot save {path}")
    for one in agents:
        one.sync.kill()
        one.sync.wait()
        one.kill()
        shutil.rmtree(one.home)
    for one in agents:
        one.home.mkdir()
        fleet.sync(one.start(), kind=kind)
    run(first, "wait --members 3")

    run(first, f"kv import {path}" if backup == "export" else f"snapshot restore {path}")
    wait_until("all have the good one", lambda: [seen(one) for one in agents] == ["good"] * 3)
    assert rollout(first)["state"] == "halted"
    roll_out(first, kind, "later", "applied")
    if backup == "snapshot":
        said = run(first, f"snapshot restore {path} --replace")
        assert "gets the snapshot's last good version" in said and "web/ --wait` follows its rollout" in said
        wait_until("all are back", lambda: [has(one) for one in agents] == ["good"] * 3)
    assert not any("bad" in seen(one) for one in agents)


def test_no_sync_tries_what_an_interrupted_restore_has_left_of_a_large_version(fleet):
    one, path = fleet.add(), fleet.cluster.directory / "snapshot"
    roll_out(one, "kv", "good", "all")
    fleet.sync(one)
    fleet.settle()
    roll_out(one, "kv", "bad", "applied", 1)
    for number in range(5):
        write(one, f"web/large{number}", b"x" * MIB)
    run(one, "rollout status web --wait", 1)
    run(one, f"snapshot save {path}")
    one.sync.kill()
    one.kill()
    fleet.cluster.agents.remove(one)
    shutil.rmtree(one.home)

    small = fleet.add("--set", "kv.bytes_max=4MiB")
    assert "not complete" in run(small, f"snapshot restore {path}", 1)
    fleet.sync(small)
    wait_until("it has the good one", lambda: seen(small) == "good")
    assert (rollout(small)["state"], run(small, "kv get web/conf")) == ("halted", "bad")
    assert "restored only in part" in run(small, "rollout resume web", 1)
    assert rollout(small)["reason"] == "a snapshot is restored only in part; repeat `hearsay snapshot restore`", "a stored format"
    write(small, "web/conf", b"corrected")
    wait_until("another part of a version is halted, too", lambda: rollout(small)["state"] == "halted")
    assert "///restoring" in run(small, "rollout resume web", 1) and seen(small) == "good"
    assert "stop them on n1" in run(small, f"snapshot restore {path} --replace", 1)
