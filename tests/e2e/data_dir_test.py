"""Data directories in trouble: full, damaged, copied, in use during a kill, or made by another user."""
import os
import shutil
import signal
import subprocess

import pytest

from support.cluster import wait_until
from support.disks import fill


def test_a_full_disk_keeps_no_agent_down_and_is_written_to_again_when_there_is_room(cluster, small_disk):
    a = cluster.hearsay("a", "--data-dir", str(small_disk / "data")).start()
    a.ask("tags", "--set", "role=db")
    fill(small_disk)
    refused = a.ask("tags", "--set", "role=web", check=False)
    assert refused.returncode == 1 and "not kept" in refused.stderr and "free some space" in refused.stderr
    a.kill()
    a.start()
    a.says("a restart now would use older state")
    assert a.ask("tags").stdout == "role=db\n"
    (small_disk / "filler").unlink()
    a.ask("tags", "--set", "role=cache")
    a.kill()
    assert a.start().ask("tags").stdout == "role=cache\n"


def test_a_disk_that_turned_read_only_keeps_no_agent_down(cluster, small_disk):
    a = cluster.hearsay("a", "--data-dir", str(small_disk / "data")).start()
    a.ask("tags", "--set", "role=db")
    a.kill()
    subprocess.run(["mount", "-o", "remount,ro", str(small_disk)], check=True)
    assert a.start().ask("tags").stdout == "role=db\n"
    a.says("mounted read-only")


@pytest.mark.parametrize("damage", [lambda whole: b"", lambda whole: whole[:40], lambda whole: bytes(len(whole))],
                         ids=["empty", "cut off", "zeros"])
def test_a_damaged_state_file_is_put_aside(cluster, damage):
    data = cluster.directory / "data"
    a = cluster.hearsay("a", "--data-dir", str(data)).start()
    a.kill()
    damaged = damage((data / "state.json").read_bytes())
    (data / "state.json").write_bytes(damaged)
    a.start()
    assert [file.read_bytes() for file in data.glob("state.damaged-*")] == [damaged]
    a.says("continues without its saved state")
    assert a.log_text().count("continues without its saved state") == 1
    a.kill()
    a.start()
    assert a.log_text().count("continues without its saved state") == 1


def test_a_damaged_keyring_is_no_reason_to_talk_in_the_clear(cluster):
    keyring = cluster.directory / "keys.json"
    for number, damaged in enumerate((b"", bytes(60), b'["AAECAwQF')):
        keyring.write_bytes(damaged)
        a = cluster.hearsay(f"a{number}", "--keyring-file", str(keyring)).launch()
        assert a.process.wait(timeout=30) != 0
        a.says("copy the keyring file of a member")


def test_tags_are_on_the_disk_before_the_answer(cluster):
    a = cluster.hearsay("a", "--data-dir", str(cluster.directory / "data")).start()
    for number in range(3):
        a.ask("tags", "--set", f"number={number}")
        a.kill()
        assert a.start().ask("tags").stdout == f"number={number}\n"


def test_a_directory_that_somebody_else_made_is_refused(cluster):
    precious = cluster.directory / "precious"
    precious.write_text("root's")
    data = cluster.directory / "data"
    data.mkdir()
    (data / "lock").symlink_to(precious)
    os.chown(data, 65534, 65534)
    a = cluster.hearsay("a", "--data-dir", str(data)).launch()
    assert a.process.wait(timeout=30) == 1
    a.says("belongs to another user (65534)", "--data-dir")
    assert precious.read_text() == "root's"


def test_a_copied_directory_brings_the_peers_and_not_the_identity(cluster):
    seed = cluster.hearsay("seed").start()
    a = cluster.hearsay("a", "--data-dir", str(cluster.directory / "a")).start()
    a.join(seed)
    wait_until("the peer is on the disk", lambda: "seed" in (cluster.directory / "a" / "state.json").read_text())
    a.ask("tags", "--set", "role=primary")
    shutil.copytree(cluster.directory / "a", cluster.directory / "b")
    b = cluster.hearsay("b", "--data-dir", str(cluster.directory / "b")).start()
    assert b.ask("tags").stdout == ""
    b.says('the data directory is of "a", and this is "b"')
    wait_until("it found the cluster", lambda: seed.status_of("b") == "alive")
    assert seed.members()["b"]["tags"] == {}


def test_a_limit_on_file_sizes_is_a_full_disk_and_ends_no_agent(cluster):
    a = cluster.hearsay("a", "--data-dir", str(cluster.directory / "data"))
    a.prefix = ["prlimit", f"--fsize={256 << 10}"]
    a.start()
    large = a.ask("kv", "put", "app/large", "x" * 100_000, check=False)
    for number in range(5):
        large = a.ask("kv", "put", f"app/{number}", "x" * 100_000, check=False)
    assert large.returncode == 1 and a.is_running(), large
    assert a.ask("members").returncode == 0


# ---- members after a restart

@pytest.fixture
def after_power_cut(cluster, request):
    """Agents n1 to n4 with data directories, all killed at the same time."""
    flags = ["--family", request.param, "--set", "crash.pause_max=6s"]
    agents = [cluster.hearsay(f"n{number}", *flags, "--data-dir", str(cluster.directory / f"n{number}")) for number in range(1, 5)]
    for agent in agents:
        agent.start()
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents})
    for agent in agents:
        file = cluster.directory / agent.name / "state.json"
        wait_until("the peers are on the disk", lambda file=file, own=agent.name: all(
            other.name == own or f'"{other.name}"' in file.read_text() for other in agents))
    for agent in agents:
        agent.kill()
    return agents


both_families = pytest.mark.parametrize("after_power_cut", ["swim", "heartbeat"], indirect=True)


@both_families
def test_members_that_do_not_return_after_a_power_cut_are_failed_and_can_be_forced_to_leave(cluster, after_power_cut):
    n1, n2, n3, n4 = after_power_cut
    ran = cluster.directory / "ran"
    script = cluster.directory / "on.sh"
    script.write_text(f'#!/bin/sh\ncat >> {ran}\n')
    script.chmod(0o755)
    config = cluster.directory / "n1.toml"
    config.write_text(f'[[on]]\nmember = "failed"\nrun = ["{script}"]\n')
    n1.flags += ["--config", str(config)]
    n1.start()
    n2.start()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "failed", "n4": "failed"})
    assert "was a member before this agent restarted" in n1.ask("why", "n3").stdout
    wait_until("a program ran on it", lambda: "n3" in ran.read_text() and "n4" in ran.read_text())
    n1.ask("force-leave", "n4", "--prune")
    n3.start()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "alive"})
    # n4, which was removed, does not come back.
    n2.end(signal.SIGTERM)
    n2.start()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "alive"})


@both_families
def test_an_agent_whose_peers_are_all_down_is_ready(after_power_cut):
    """Otherwise a supervisor that waits for the agent would stop it because of its peers."""
    n1 = after_power_cut[0]
    n1.flags += ["--join", after_power_cut[1].address]
    n1.start()
    assert n1.ask("wait", "--timeout", "20s").stdout == "ready: 1 member is alive\n"
