"""Boot scripts that fetch the last good version of a rollout, on real agents."""
import signal

from support.cluster import wait_until
from support.fleet import FAILS_IF_BAD, has, rollout, run


def test_a_boot_script_gets_the_last_good_version_and_lists_hide_the_records(fleet):
    (one,) = fleet.in_order(1)
    run(one, "kv put web/conf bad --wait applied", 1)
    one.sync.kill()
    one.kill()
    one.start()
    run(one, f"kv sync {one.home}/boot --prefix web/ --once --last-good")
    assert (one.home / "boot/conf").read_text() == "2"
    run(one, "kv put web/sub/conf untried")
    for prefix in ("wbe/", "web/sub/"):
        assert "no good version" in run(one, f"kv sync {one.home}/boot --prefix {prefix} --once --last-good", 1)
    assert "_rollouts" not in run(one, "kv list") + run(one, "kv history")
    assert "_rollouts/web///last" in run(one, "kv list _rollouts/")
    assert [entry["key"] for entry in one.api("GET", "/v1/kv?hide_rollouts=true&most=1")["entries"]] == ["web/conf"]


def test_a_boot_script_gives_a_late_member_no_version_out_of_turn(fleet):
    first, late = fleet.in_order(2)
    late.sync.terminate()
    late.sync.wait()
    late.end(signal.SIGTERM)
    run(first, "kv put web/conf 3 --wait applied")
    late.start()
    run(late, "wait")
    (late.home / "web/conf").unlink()
    assert "keeps its files" in run(late, f"kv sync {late.home}/web --prefix web/ --once --last-good")
    assert has(late) == "2"
    fleet.sync(late)
    wait_until("it has had its turn", lambda: has(late) == "3")


def test_a_boot_script_goes_back_from_a_trial_without_the_agent(fleet):
    (one,) = fleet.in_order(1, soak="8s")
    run(one, "kv put web/conf 3")
    wait_until("it tries it", lambda: has(one) == "3")
    one.sync.kill()
    one.kill()
    assert "going back" in run(one, f"kv sync {one.home}/web --prefix web/ --once --last-good")
    assert has(one) == "2"


def test_files_that_a_boot_script_has_fetched_are_checked_too(fleet):
    one, other = fleet.add(), fleet.add()
    run(other, "kv put web/conf earlier")
    run(other, f"kv sync {other.home}/web --prefix web/ --once")
    run(other, "kv put web/conf bad --wait 2")
    run(one, f"kv sync {one.home}/web --prefix web/ --once --last-good")
    fleet.sync(one, "--check", FAILS_IF_BAD, then="true", soak="5s")
    wait_until("it is checked", (one.home / "seen").exists)
    assert "exited with status 1" in run(one, "rollout status web/ --wait", 1)
    assert not rollout(one)["good"]
    assert "keeps its files" in run(other, f"kv sync {other.home}/web --prefix web/ --once --last-good")
    wait_until("it is halted", lambda: rollout(other)["state"] == "halted", 60)
    assert "keeps its files" in run(other, f"kv sync {other.home}/web --prefix web/ --once --last-good")
    assert has(other) == "earlier"


def test_a_return_to_the_last_good_values_succeeds_although_a_new_machine_is_unhealthy(fleet):
    n1, = fleet.in_order(1)
    run(n1, "kv put web/conf bad --wait applied", 1)
    new = fleet.add()
    run(new, f"service register web --check tcp://{new.ip}:9 --interval 1s")
    fleet.sync(new, "--healthy", "web")
    wait_until("it has the last good version", (new.home / "seen").exists)
    said = run(n1, "kv put web/conf 2 --wait applied")
    assert "halted: n2: " in said and "2 members have this version" in said
    assert (has(n1), has(new)) == ("2", "2")


def test_a_boot_script_waits_for_an_agent_that_has_not_got_the_keys_yet(fleet, capfd, tmp_path):
    seed = fleet.add()
    (tmp_path / "conf").write_text("1")
    run(seed, f"file put {tmp_path}/conf --as web/conf")
    fleet.sync(seed, kind="file")
    fleet.settle()
    seed.process.send_signal(signal.SIGSTOP)
    new = fleet.add()
    script = fleet.start(new, "file", "sync", new.home / "web", "--prefix", "web/", "--once", "--last-good")
    try:
        wait_until("it says why it waits", lambda: "hearsay file sync: " in capfd.readouterr().err, 20)
    finally:
        seed.process.send_signal(signal.SIGCONT)
    assert script.wait(60) == 0 and has(new) == "1"
