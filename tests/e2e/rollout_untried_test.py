"""New machines of a group whose change became good while it had no member, on real agents."""
import hashlib
import signal

import pytest

from support.cluster import wait_until
from support.fleet import FAILS_IF_BAD, has, names_up, rollout, run, seen


def put(one, tmp_path, text, flags, status=0):
    (tmp_path / "file").write_text(text)
    return run(one, f"file put {tmp_path}/file {flags}", status)


def pass_without_group(fleet, tmp_path, text):
    """Returns the only member. The last good version has this file for role=db."""
    n1 = fleet.add()
    put(n1, tmp_path, "1", "--as web/site --wait all")
    fleet.sync(n1, kind="file", then="true")
    fleet.settle()
    assert "none can try" in put(n1, tmp_path, text, "--as web/conf --tag role=db")
    put(n1, tmp_path, "2", "--as web/site --wait applied")
    return n1


def start_machines(fleet, count, **options):
    machines = [fleet.add("--tag", "role=db") for _ in range(count)]
    for one in machines:
        fleet.sync(one, kind="file", **options)
    return machines


def have_file(machines):
    return [one for one in machines if (one.home / "web/conf").exists()]


def have_run_it(machines):
    return [one for one in machines if (one.home / "seen").exists() and seen(one)]


def boot(fleet, one):
    return fleet.start(one, "file", "sync", one.home / "web", "--prefix", "web/", "--once", "--last-good")


def test_a_bad_file_reaches_one_new_machine_and_a_fix_reaches_all(fleet, tmp_path, capfd):
    n1 = pass_without_group(fleet, tmp_path, "bad")
    put(n1, tmp_path, "3", "--as web/site --wait applied")
    assert "untried: web/conf, for role=db" in run(n1, "rollout status web")
    machines = start_machines(fleet, 3)
    wait_until("it is halted", lambda: rollout(n1)["state"] == "halted", 90)
    wait_until("the first has gone back", lambda: not have_file(machines))
    assert len(have_run_it(machines)) == 1
    assert "no files" in run(n1, "rollout status web")
    fleet.sync(other := fleet.add(), kind="file", then="true")
    wait_until("a machine outside the group gets its files", (other.home / "web/site").exists, 30)
    put(n1, tmp_path, "fixed", "--as web/conf --tag role=db --wait applied")
    assert [has(one) for one in machines] == ["fixed"] * 3
    assert sum("bad" in seen(one) for one in machines) == 1
    printed = "".join(capfd.readouterr())
    assert "going back to the files" in printed and "if it shall be empty" not in printed


def test_the_other_new_machines_need_no_turn_once_one_has_passed(fleet, tmp_path):
    n1 = pass_without_group(fleet, tmp_path, "good")
    held = tmp_path / "held"
    held.touch()
    machines = start_machines(fleet, 3, then=f"{FAILS_IF_BAD}; while test -e {held}; do sleep 0.1; done")
    wait_until("two wait", lambda: sum("waits for a turn" in row["note"] for row in rollout(n1)["members"]) == 2 and have_file(machines), 60)
    assert len(have_file(machines)) == 1
    held.unlink()
    wait_until("all have it", lambda: len(have_file(machines)) == 3, 60)
    wait_until("that is recorded", lambda: "untried_groups" not in n1.api("GET", "/v1/rollouts/values?prefix=_files/web/&version=good"))
    later = fleet.add("--tag", "role=db")
    run(later, "wait")
    assert "take turns" not in run(later, f"file sync {later.home}/web --prefix web/ --once --last-good")
    assert has(later) == "good"


@pytest.mark.parametrize("text", ["good", "bad"])
def test_boot_scripts_take_turns_and_their_syncs_continue(fleet, tmp_path, text):
    n1 = pass_without_group(fleet, tmp_path, text)
    machines = [fleet.add("--tag", "role=db") for _ in range(2)]
    scripts = {one.name: boot(fleet, one) for one in machines}
    (first,) = wait_until("a script ends", lambda: [one for one in machines if scripts[one.name].poll() == 0], 60)
    (second,) = [one for one in machines if one is not first]
    wait_until("it is shown", lambda: "its sync has not started yet" in rollout(n1)["reason"])
    assert have_file(machines) == [first]
    fleet.sync(first, kind="file")
    if text == "bad":
        wait_until("it is halted", lambda: rollout(n1)["state"] == "halted", 90)
        assert scripts[second.name].poll() is None and not have_file([second])
        put(n1, tmp_path, "good", "--as web/conf --tag role=db")
    assert scripts[second.name].wait(90) == 0
    fleet.sync(second, kind="file")
    run(n1, "rollout status web --wait")
    assert [has(one) for one in machines] == ["good", "good"]


def test_a_boot_script_that_runs_twice_keeps_the_way_back_and_the_halt_outlasts_its_machine(fleet, tmp_path):
    n1 = pass_without_group(fleet, tmp_path, "bad")
    new = fleet.add("--tag", "role=db")
    assert [boot(fleet, new).wait(60) for _ in range(2)] == [0, 0]
    fleet.sync(new, kind="file")
    wait_until("it is halted", lambda: rollout(n1)["state"] == "halted", 90)
    wait_until("it has gone back", lambda: not have_file([new]))
    new.sync.terminate()
    new.sync.wait()
    run(new, "leave")
    put(n1, tmp_path, "3", "--as web/site")
    wait_until("it is blocked", lambda: "take that change back" in rollout(n1)["reason"], 60)
    run(n1, "file rollback web/site --wait applied --timeout 60s")


def test_a_machine_that_keeps_rebooting_before_its_sync_halts_the_change(fleet, tmp_path):
    n1 = pass_without_group(fleet, tmp_path, "bad")
    new = fleet.add("--tag", "role=db")
    for _ in range(3):
        assert boot(fleet, new).wait(90) == 0
        new.end(signal.SIGTERM)
        new.start()
    boot(fleet, new)
    wait_until("it is halted", lambda: "has ended 3 times" in rollout(n1)["reason"], 60)
    assert not have_file([new])


def test_shutdowns_in_the_turn_halt_the_change_even_if_no_agent_remembers_them(fleet, tmp_path):
    n1 = pass_without_group(fleet, tmp_path, "good")
    for ended in range(1, 4):
        (new,) = start_machines(fleet, 1, soak="10m")
        wait_until("it has its turn", lambda: have_run_it([new]), 90)
        new.sync.terminate()
        new.sync.wait()
        run(new, "leave")
        if ended < 3:
            wait_until("that is recorded", lambda: run(n1, "kv list _rollouts/").count("late-end/") == ended, 30)
            n1.end(signal.SIGTERM)
            n1.start()
    wait_until("it is halted", lambda: rollout(n1)["state"] == "halted", 60)
    assert "3 machines have shut down while they tried the version (n2, n3 and n4)" in rollout(n1)["reason"]


@pytest.mark.parametrize("has_sync", [True, False])
def test_a_machine_keeps_its_turn_while_only_its_agent_restarts(fleet, tmp_path, has_sync):
    n1 = pass_without_group(fleet, tmp_path, "good")
    first = fleet.add("--tag", "role=db")
    fleet.sync(first, kind="file", soak="10m") if has_sync else boot(fleet, first).wait(60)
    wait_until("it has its turn", lambda: have_file([first]), 60)
    (second,) = start_machines(fleet, 1, soak="10m")
    wait_until("the other one waits", lambda: second.name in names_up(n1))
    first.end(signal.SIGTERM)
    wait_until("its place is kept", lambda: "has had time to go back" in rollout(n1)["reason"])
    first.start()
    shown = f"{first.name} has applied it" if has_sync else f"{first.name} does not report"
    wait_until("it still has its turn", lambda: shown in rollout(n1)["reason"], 60)
    if not has_sync:
        wait_until("that is a block", lambda: rollout(n1).get("cause") == "member_silent", 60)
    assert have_file([first, second]) == [first]


def test_an_untried_file_and_a_bad_fix_do_not_displace_the_file_that_has_worked(fleet, tmp_path):
    n1 = pass_without_group(fleet, tmp_path, "good")
    (old,) = start_machines(fleet, 1)
    wait_until("it has passed", lambda: not rollout(n1).get("untried_groups"), 60)
    old.sync.terminate()
    old.sync.wait()
    run(old, "leave")
    put(n1, tmp_path, "bad", "--as web/conf --tag role=db")
    put(n1, tmp_path, "3", "--as web/site --wait applied")
    put(n1, tmp_path, "bad fix", "--as web/conf --tag role=db")
    (new,) = start_machines(fleet, 1)
    wait_until("it is halted", lambda: rollout(n1)["state"] == "halted", 120)
    run(n1, f"file rollback web/conf --to {hashlib.sha256(b'good').hexdigest()} --wait applied")
    assert has(new) == "good"


def test_a_boot_script_gets_a_newer_file_if_the_untried_one_is_lost(fleet, tmp_path):
    n1, writer = fleet.add(), fleet.add()
    put(n1, tmp_path, "1", "--as web/site --wait all")
    fleet.sync(n1, kind="file", then="true")
    wait_until("it has the first version", (n1.home / "web/site").exists)
    wait_until("that is good", lambda: rollout(n1)["good"])
    put(writer, tmp_path, "lost", "--as web/conf --tag role=db")
    put(writer, tmp_path, "2", "--as web/site --wait applied")
    writer.kill()
    new = fleet.add("--tag", "role=db")
    script = boot(fleet, new)
    wait_until("it takes part", lambda: new.name in names_up(n1), 30)
    put(n1, tmp_path, "newer", "--as web/conf --tag role=db")
    assert script.wait(90) == 0
    assert has(new) == "newer"
