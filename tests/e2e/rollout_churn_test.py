"""Rollouts on real agents that leave, shut down, restart and are replaced."""
import json
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.cluster import HEARSAY, wait_until
from support.fleet import FAILS_IF_BAD, has, names_up, rollout, run, seen


def test_a_new_machine_that_leaves_in_its_soak_says_so_in_its_report(fleet):
    first, _ = fleet.in_order(2)
    fleet.sync(new := fleet.add(), soak="5m")
    wait_until("it soaks", lambda: "soaking" in [row["state"] for row in rollout(first)["members"]])
    run(new, "leave")
    wait_until("its own word has arrived", lambda: "ended" in json.dumps(first.api("GET", f"/v1/state/{new.name}")))
    assert rollout(first)["state"] == "done"


def test_a_sync_that_is_killed_in_its_very_first_task_halts_the_version(fleet, tmp_path):
    one = fleet.add()
    then = f"[ -e {tmp_path}/began ] || {{ touch {tmp_path}/began; sleep 60; }}"
    fleet.sync(one, then=then)
    wait_until("it takes part", lambda: names_up(one) == {one.name})
    run(one, "kv put web/conf 1")
    wait_until("it applies the version", (tmp_path / "began").exists, 60)
    one.sync.kill()
    one.sync.wait()
    fleet.sync(one, then=then)
    assert "halted in stage 1" in run(one, "rollout status web --wait", 1)


def test_going_back_names_a_member_whose_killed_sync_has_left_it_with_the_version(fleet):
    first, second, _ = fleet.in_order(3, soak="5s", stages="1")
    run(second, "kv put web/conf 3")
    wait_until("it soaks", lambda: rollout(second)["members"][0]["state"] == "soaking")
    first.sync.kill()
    said = run(second, "kv put web/conf 2 --wait applied")
    assert has(first) == "3" and f"until their sync has gone back: {first.name}" in said


def test_a_halt_names_a_member_whose_sync_was_killed_while_it_applied_the_version(fleet):
    first, second, _ = fleet.in_order(3, then="if grep -q 3 $HEARSAY_DIR/conf; then sleep 20; fi", stages="1")
    run(second, "kv put web/conf 3")
    wait_until("it has switched its files", lambda: has(first) == "3")
    first.sync.kill()
    assert f"these may keep a halted version until their sync has gone back: {first.name}" in run(second, "rollout status web --wait", 1)


def test_writing_the_same_values_again_does_not_end_the_wait_for_an_agent_that_may_have_a_halt(fleet):
    workers = first, second = fleet.in_order(2)
    deployer = fleet.add()
    wait_until("it sees them", lambda: len(names_up(deployer)) == 2)
    for one in workers:
        one.sync.terminate()
        one.sync.wait()
    run(deployer, "kv put web/conf 3 --wait 3")
    for one in (*workers, deployer):
        one.end(signal.SIGTERM)
    for one in workers:
        one.start()
    for one in workers:
        fleet.sync(one)
    wait_until("they wait for it", lambda: deployer.name in rollout(first)["line"])
    run(first, "kv put web/conf 2")
    wait_until("they have the last good values", lambda: rollout(first)["state"] == "done")
    assert deployer.name in run(first, "kv put web/conf 3 --wait applied --timeout 8s", 1)
    assert "3" not in seen(first) + seen(second)


def test_a_wait_ends_once_a_member_that_hangs_in_another_version_is_skipped(fleet):
    first, second, _ = fleet.in_order(3, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done", stages="1")
    run(second, "kv put web/conf 3")
    wait_until("it has switched its files", lambda: has(first) == "3")
    run(second, "kv put web/conf 2")
    run(second, f"rollout skip web {first.name}")
    assert f"skipped or down: {first.name}" in run(second, "rollout status web --wait --timeout 15s")


def test_an_abort_does_not_wait_for_members_that_have_shut_down(fleet):
    first, *others = fleet.in_order(3, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done")
    run(first, "kv put web/conf 3 --wait 3")
    wait_until("there is a plan", lambda: rollout(first)["stage"])
    for one in others:
        one.end(signal.SIGTERM)
    wait_until("it knows", lambda: {row["name"] for row in rollout(first)["members"] if row.get("departed")} == {one.name for one in others})
    assert "confirmed" not in run(first, "rollout abort web")


def test_a_success_names_the_members_that_have_shut_down_in_their_trial(fleet):
    first, second = fleet.in_order(2, soak="4s", stages="1")
    run(first, "kv put web/conf 3")
    wait_until("the last stage has it", lambda: has(second) == "3", 30)
    second.sync.terminate()
    second.sync.wait()
    wait_until("the first knows", lambda: second.name not in names_up(first))
    second.end(signal.SIGTERM)
    wait_until("it knows the end", lambda: any(row.get("departed") for row in rollout(first)["members"]))
    assert f"so check that it was not the cause: {second.name}" in run(first, "rollout status web --wait")


def test_a_write_after_a_halt_warns_of_the_halted_changes_that_it_keeps(fleet):
    first, _ = fleet.in_order(2)
    run(first, "kv put web/conf bad --wait applied", 1)
    assert "changes of the one that was stopped: web/conf\n" in run(first, "kv put web/other 1 --wait applied", 1)
    run(first, "kv delete web/other")
    assert "warning" not in run(first, "kv put web/conf 3 --wait applied")


def test_a_success_names_a_member_that_has_left_in_its_trial(fleet):
    first, second = fleet.in_order(2, soak="4s", stages="1")
    run(first, "kv put web/conf 3")
    wait_until("the last stage has it", lambda: has(second) == "3", 30)
    run(second, "leave")
    assert f"so check that it was not the cause: {second.name}" in run(first, "rollout status web --wait")
    assert rollout(first)["ended_in_trial"] == [second.name]
    run(first, "kv put web/conf bad --wait applied", 1)
    assert "not the cause" not in run(first, "kv put web/conf 3 --wait applied")


def test_a_version_is_halted_if_most_members_turn_unhealthy_and_are_then_shut_down(fleet):
    agents = []
    for number in range(3):
        home = fleet.cluster.directory / f"home{number}"
        config = fleet.cluster.directory / f"config{number}.toml"
        check = f"! grep -qs sick {home}/web/conf || test -e {home}/immune || exit 2"
        config.write_text(f'[[service]]\nname = "web"\ncheck = {{ run = ["sh", "-c", "{check}"], interval = "1s" }}\n')
        agents.append(fleet.add("--config", config, home=home))
    run(agents[0], "kv put web/conf 1 --wait 3")
    for one in agents:
        fleet.sync(one, "--healthy", "web", soak="10s", stages="1")
    fleet.settle()
    for one in agents:
        (one.home / "immune").touch()
    run(agents[0], "kv put web/conf sick")
    (first,) = wait_until("one tries it", lambda: [one for one in agents if has(one) == "sick"])
    others = [one for one in agents if one is not first]
    for one in others:
        (one.home / "immune").unlink()
    wait_until("the others are unhealthy", lambda: sum("critical" in row["note"] for row in rollout(first)["members"]) == 2, 60)
    for one in others:
        one.sync.terminate()
        one.end(signal.SIGTERM)
    assert "turned unhealthy with the version before a shutdown or a skip" in run(first, "rollout status web --wait", 1)
    assert has(first) == "1"


def test_going_back_succeeds_although_the_crash_of_a_new_machine_has_halted_the_late_members(fleet):
    first, _ = fleet.in_order(2)
    run(first, "kv put web/conf bad --wait applied", 1)
    fleet.sync(new := fleet.add(), soak="5m")
    wait_until("it soaks", lambda: any("last good version" in row["note"] for row in rollout(first)["members"]))
    new.sync.kill()
    new.kill()
    wait_until("that is recorded", lambda: any("went down" in past["reason"] for past in rollout(first)["history"]), 60)
    assert [past["state"] for past in rollout(first)["history"]] == ["halted", "done"]
    said = run(first, "kv put web/conf 2 --wait applied")
    assert "2 members have this version" in said and f"hearsay rollout skip web/ {new.name}" in said
    run(first, "rollout status web --wait", 1)


def test_a_resume_takes_back_the_skip_of_the_only_member(fleet):
    (worker,) = fleet.in_order(1, soak="4s")
    run(worker, "kv put web/conf 3")
    wait_until("it has it", lambda: has(worker) == "3", 30)
    run(worker, f"rollout skip web {worker.name}")
    wait_until("it names the way out", lambda: "`hearsay rollout resume`" in rollout(worker)["reason"])
    run(worker, "rollout resume web")
    assert "done: 1 member has applied it" in run(worker, "rollout status web --wait")
    assert has(worker) == "3"


def test_a_command_does_not_wait_for_members_that_have_all_left(fleet):
    (worker,) = fleet.in_order(1)
    deployer = fleet.add()
    wait_until("it knows the worker", lambda: names_up(deployer) == {"n1"})
    worker.sync.terminate()
    run(worker, "leave")
    wait_until("it is not listed", lambda: deployer.json("rollout", "status")["rollouts"] == [])
    assert "nothing was written" in run(deployer, "kv put web/conf 2 --wait applied", 1)


def test_stopped_syncs_and_killed_ephemeral_members_count_until_they_are_replaced(fleet):
    first, stopped = fleet.in_order(2)
    jobs = [fleet.add("--set", "ephemeral=true") for _ in range(2)]
    for job in jobs:
        fleet.sync(job)
    fleet.settle()
    stopped.sync.terminate()
    for job in jobs:
        job.kill()
    wait_until("they are forgotten", lambda: len(first.members()) == 2, 60)
    assert "it needs 2 of 4 members" in run(first, "kv put web/conf 3 --wait applied --timeout 5s", 1)
    fleet.sync(new := fleet.add())
    wait_until("it takes part", lambda: new.name in [row["name"] for row in rollout(first)["members"]])
    assert "done: 2 members" in run(first, "kv put web/conf 4 --wait applied")


def test_a_rollout_outlasts_its_writer_and_all_of_its_members(fleet):
    jobs = fleet.in_order(2, "--set", "ephemeral=true", then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done")
    server = fleet.add()
    wait_until("the server sees them", lambda: len(names_up(server)) == 2)
    run(jobs[0], "kv put web/conf 3 --wait 3")
    wait_until("the first stage has begun", lambda: has(jobs[0]) == "3")
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda job: job.end(signal.SIGTERM), jobs))
    wait_until("they are forgotten", lambda: len(server.members()) == 1)
    fleet.sync(new := fleet.add())
    wait_until("it takes part", lambda: names_up(server) == {new.name})
    assert "done: 1 member" in run(server, "rollout status web/ --wait --timeout 60s")


def test_machines_that_are_killed_and_replaced_during_a_rollout_do_not_pile_up(fleet):
    then = "while [ -e $HEARSAY_DIR/../hold ]; do sleep 0.1; done"
    first, *others = fleet.in_order(3, then=then)
    (first.home / "hold").touch()
    run(first, "kv put web/conf 3")
    wait_until("the first stage has begun", lambda: has(first) == "3")
    for _ in range(2):
        for one in others:
            one.kill()
        wait_until("they are down", lambda: all(first.status_of(one.name) == "failed" for one in others), 60)
        others = [fleet.add() for _ in others]
        for one in others:
            fleet.sync(one, then=then)
        for one in others:
            wait_until("it has passed with the old version", lambda: "\npassed " in (one.home / "web/..rollout").read_text())
        wait_until("only the living count", lambda: rollout(first)["needed"] == 2)
    (first.home / "hold").unlink()
    assert "done: 3 members" in run(first, "rollout status web/ --wait --timeout 60s")


def test_ephemeral_members_that_left_while_the_other_participants_were_off_block_nothing(fleet):
    rack = fleet.in_order(2)
    bystander = fleet.add()
    jobs = [fleet.add("--set", "ephemeral=true") for _ in range(3)]
    for job in jobs:
        fleet.sync(job)
    wait_until("they take part", lambda: all(len(rollout(agent)["members"]) == 5 for agent in rack), 60)
    for agent in (*rack, *jobs):
        agent.end(signal.SIGTERM)
    wait_until("they are forgotten", lambda: len(bystander.members()) == 3, 60)
    for agent in rack:
        agent.start()
    wait_until("the syncs are back", lambda: rack[0].ask("rollout", "status", "web", check=False).stdout.count("passed") >= 2, 60)
    run(rack[0], "kv put web/conf 3")
    wait_until("it is applied", lambda: all(has(agent) == "3" for agent in rack), 90)


def test_leaves_block_nothing_if_their_only_witness_has_restarted(fleet):
    (server,) = fleet.in_order(1)
    witness, *workers = [fleet.add() for _ in range(4)]
    for worker in workers:
        fleet.sync(worker)
    wait_until("all count the workers", lambda: all(len(names_up(one)) == 4 for one in (server, witness)))
    server.sync.terminate()
    server.sync.wait()
    server.end(signal.SIGTERM)
    for worker in workers:
        worker.sync.terminate()
        worker.sync.wait()
        run(worker, "leave")
    wait_until("it has seen them leave", lambda: witness.json("rollout", "status")["rollouts"][0]["needed"] == 1)
    witness.end(signal.SIGTERM)
    for one in (witness, server):
        one.start()
    fleet.sync(server)
    wait_until("it takes part", lambda: server.name in names_up(server))
    # After so short a run, its saved list does not count as whole. So it first gives its saved peers 30 s to return.
    assert "done: 1 member has" in run(server, "kv put web/conf 3 --wait applied --timeout 100s")


@pytest.mark.parametrize("own_end", ["leave", "shutdown"])
def test_members_that_shut_down_for_good_do_not_block_one_that_was_away_meanwhile(fleet, own_end):
    (first,) = fleet.in_order(1)
    witness, *workers, returning = [fleet.add() for _ in range(4)]
    for one in (*workers, returning):
        fleet.sync(one)
    wait_until("all count each other", lambda: all(len(names_up(one)) == 4 for one in (witness, returning)))
    returning.sync.terminate()
    returning.sync.wait()
    if own_end == "leave":
        run(returning, "leave")
    returning.end(signal.SIGTERM)
    for one in (first, *workers):
        one.sync.terminate()
        one.sync.wait()
        one.end(signal.SIGTERM)
    run(witness, "kv put web/conf 3")
    returning.start()
    fleet.sync(returning)
    wait_until("it has applied it", lambda: has(returning) == "3" and rollout(witness)["state"] == "done", 90)


def test_the_last_member_is_not_cut_off_when_an_agent_that_has_shut_down_is_declared_failed(fleet):
    (worker,) = fleet.in_order(1, "--set", "crash.pause_max=10s", soak="25s")
    other = fleet.add()
    wait_until("it counts the worker", lambda: worker.name in names_up(other))
    run(worker, "kv put web/conf 3")
    wait_until("it soaks", lambda: rollout(worker)["members"][0]["state"] == "soaking")
    other.end(signal.SIGTERM)
    assert "done: 1 member has" in run(worker, "rollout status web --wait")
    worker.says(f"failed {other.name}")


def test_a_shutdown_in_the_middle_of_a_trial_neither_halts_nor_blocks(fleet):
    first, second, third = fleet.in_order(3, soak="5s", stages="1")
    run(second, "kv put web/conf 3")
    wait_until("the first has it", lambda: seen(first) == "123")
    first.sync.terminate()
    first.end(signal.SIGTERM)
    third.end(signal.SIGTERM)
    assert "done: 1 member has" in run(second, "rollout status web --wait")
    assert seen(first) == "1232"


def test_a_shutdown_that_no_watcher_hears_is_handed_over(fleet):
    first, second, third = fleet.in_order(3, "--set", "crash.watch=false", soak="5s", stages="1")
    run(second, "kv put web/conf 3")
    wait_until("all know that the first has it", lambda: all(rollout(one)["members"][0]["state"] == "soaking" for one in (second, third)))
    first.end(signal.SIGTERM)
    assert "done: 2 members have" in run(second, "rollout status web --wait")
    assert seen(first) == "1232"


@pytest.mark.parametrize("is_running", [True, False])
def test_a_leave_that_nobody_confirms_says_how_to_continue_the_rollout(fleet, is_running):
    first, second = fleet.in_order(2, soak="5s", stages="1")
    second.end(signal.SIGTERM)
    if is_running:
        run(first, "kv put web/conf 3")
    first.ask("leave", check=False)
    wait_until("it warns", lambda: f"`hearsay rollout skip web/ {first.name}`" in first.log_text())


def test_an_agent_without_a_sync_warns_if_it_leaves_while_the_fleet_is_down_in_a_rollout(fleet):
    workers = fleet.in_order(2, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done", stages="1")
    deployer = fleet.add()
    wait_until("it sees them", lambda: len(names_up(deployer)) == 2)
    run(deployer, "kv put web/conf 3 --wait 3")
    wait_until("there is a plan", lambda: rollout(deployer)["stage"])
    for one in workers:
        one.end(signal.SIGTERM)
    deployer.ask("leave", check=False)
    deployer.says(f"`hearsay rollout skip web/ {deployer.name}`")


def begin_long_command(fleet, tmp_path):
    """Returns the member that runs it, and the one that has the next turn."""
    held = tmp_path / "held"
    first, second, _ = fleet.in_order(3, then=f"{FAILS_IF_BAD}; while grep -q slow $HEARSAY_DIR/conf && test -e {held}; do sleep 0.1; done")
    held.touch()
    run(second, "kv put web/conf slow")
    wait_until("the command runs", lambda: "slow" in seen(first), 60)
    return first, second


def test_a_member_keeps_its_turn_if_its_agent_restarts_during_a_long_command(fleet, tmp_path):
    first, second = begin_long_command(fleet, tmp_path)
    first.end(signal.SIGTERM)
    wait_until("it is missed", lambda: first.name not in names_up(second))
    first.start()
    wait_until("it reports again", lambda: rollout(second)["reason"] == f"{first.name} is applying it", 30)
    assert "slow" not in seen(second)
    (tmp_path / "held").unlink()
    run(second, "rollout status web --wait")
    assert seen(first).count("slow") == 1


def test_a_long_command_is_ended_and_undone_if_the_agent_stays_away(fleet, tmp_path):
    first, second = begin_long_command(fleet, tmp_path)
    first.end(signal.SIGTERM)
    wait_until("it has gone back", lambda: seen(first).endswith("slow2"), 30)
    wait_until("the next one has its turn", lambda: "slow" in seen(second), 60)
    (tmp_path / "held").unlink()
    first.start()
    wait_until("it takes part again", lambda: first.name in names_up(second), 30)
    run(second, "rollout status web --wait")
    assert has(first) == "slow"


def test_a_member_whose_command_ends_without_its_agent_has_gone_back_before_the_next_one_begins(fleet, tmp_path):
    first, second = begin_long_command(fleet, tmp_path)
    first.end(signal.SIGTERM)
    time.sleep(8)  # so the command ends by itself, just before the sync would end it
    (tmp_path / "held").unlink()
    wait_until("the next one has its turn", lambda: "slow" in seen(second), 60)
    assert has(first) == "2"


def test_a_long_command_is_ended_and_undone_if_the_agent_leaves_and_starts_alone(fleet, tmp_path):
    first, second = begin_long_command(fleet, tmp_path)
    run(first, "leave")
    first.process.wait()
    first.flags = ["--data-dir", first.home / "data"]
    first.port += 1  # or the others would find it again, because it is one of their seeds
    first.start()
    wait_until("it has gone back", lambda: seen(first).endswith("slow2"), 30)
    wait_until("the next one has its turn", lambda: "slow" in seen(second), 60)


def test_a_member_whose_agent_returns_late_and_alone_has_gone_back_before_the_next_one_begins(fleet, tmp_path):
    order = tmp_path / "order"
    first, second, _ = fleet.in_order(3, soak="40s", then=f"{FAILS_IF_BAD}; cat $HEARSAY_DIR/conf >> {order}")
    run(second, "kv put web/conf 3")
    wait_until("it is watched", lambda: "is being watched" in rollout(second)["reason"], 60)
    run(first, "leave")
    first.process.wait()
    first.flags = ["--data-dir", first.home / "data"]
    first.port += 1
    time.sleep(8)  # so it is back just before the sync gives up on it
    first.start()
    wait_until("the next one has its turn", lambda: has(second) == "3", 60)
    assert order.read_text().partition("3")[2].startswith("2")


def test_a_new_machine_is_watched_again_if_its_agent_restarts_during_its_first_command(fleet, tmp_path):
    [old] = fleet.in_order(1)
    new = fleet.add()
    fleet.sync(new, then=f"{FAILS_IF_BAD}; sleep 100")
    wait_until("the command runs", lambda: (new.home / "seen").exists(), 60)
    new.end(signal.SIGTERM)
    wait_until("it is missed", lambda: new.name not in names_up(old))
    new.start()
    wait_until("it reports again", lambda: new.name in names_up(old), 20)
    new.sync.kill()
    wait_until("its end counts", lambda: rollout(old)["state"] == "halted", 60)


def test_a_wait_for_a_new_machine_outlasts_a_restart_of_its_agent(fleet):
    [old] = fleet.in_order(1)
    new = fleet.add()
    fleet.sync(new, then=f"{FAILS_IF_BAD}; sleep 100")
    wait_until("it reports", lambda: (new.home / "seen").exists() and new.name in names_up(old), 60)
    waiting = subprocess.Popen([HEARSAY, "rollout", "status", "web", "--wait"], env=old.environment(), stdout=subprocess.PIPE, text=True)
    fleet.processes.append(waiting)
    assert waiting.stdout.readline() == f"waiting for {new.name}\n"
    new.end(signal.SIGTERM)
    assert "only their agents are restarting" in waiting.stdout.readline()
    new.start()
    wait_until("it reports again", lambda: new.name in names_up(old), 20)
    new.sync.kill()
    assert waiting.wait(60) == 1


def test_a_wait_that_begins_just_after_the_restart_of_an_agent_gives_its_sync_time_to_report(fleet):
    [old] = fleet.in_order(1)
    new = fleet.add()
    fleet.sync(new, then=f"{FAILS_IF_BAD}; sleep 100")
    wait_until("it reports", lambda: (new.home / "seen").exists() and new.name in names_up(old), 60)
    new.sync.send_signal(signal.SIGSTOP)
    try:
        new.end(signal.SIGTERM)
        new.start()
        wait_until("its agent is back", lambda: new.name in rollout(old)["not_taking_part"])
        assert "the time is over" in run(old, "rollout status web --wait --timeout 1s", 1)
    finally:
        new.sync.kill()


@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
def test_a_wait_that_begins_while_the_agent_of_a_new_machine_is_down_gives_it_time_to_return(fleet, end):
    old, _ = fleet.in_order(2)
    new = fleet.add()
    fleet.sync(new, then=f"{FAILS_IF_BAD}; sleep 100")
    wait_until("it reports", lambda: (new.home / "seen").exists() and new.name in names_up(old), 60)
    new.end(end)
    wait_until("it is missed", lambda: rollout(old).get("may_return") == [new.name])
    printed = run(old, "rollout status web --wait --timeout 1s", 1)
    # A crash halts the version as soon as the others are sure of it, which may be before the command begins.
    is_halted = end == signal.SIGKILL and f"{new.name} went down after it had begun" in printed
    assert is_halted or "only their agents are restarting" in printed
    wait_until("its time is over", lambda: "may_return" not in rollout(old), 30)


def test_a_sync_that_is_killed_while_its_agent_restarts_passes_no_turn_on(fleet, tmp_path):
    first, second = begin_long_command(fleet, tmp_path)
    first.end(signal.SIGTERM)
    first.sync.kill()
    first.start()
    wait_until("it is blocked", lambda: rollout(second).get("cause") == "member_silent", 60)
    assert "slow" not in seen(second)
    assert "its agent is up, but its sync has not reported" in run(second, "rollout status web")


@pytest.mark.parametrize("going_back, status", [("sleep 12", 0), ("false", 1)], ids=["slow", "failing"])
def test_a_sync_that_is_stopped_in_its_soak_finishes_going_back_or_says_so(fleet, tmp_path, going_back, status):
    stopping = tmp_path / "stopping"
    first, second, _ = fleet.in_order(3, soak="40s", then=f"! test -e {stopping} || grep -q 3 $HEARSAY_DIR/conf || {going_back}")
    run(second, "kv put web/conf 3")
    wait_until("it is watched", lambda: "is being watched" in rollout(second)["reason"], 60)
    stopping.touch()
    first.sync.terminate()
    assert first.sync.wait(60) == status
    stopping.unlink()
    assert has(first) == "2"


def test_a_member_whose_agent_has_restarted_is_listed_only_once(fleet):
    first, second = fleet.in_order(2)
    first.sync.kill()
    first.kill()
    wait_until("it is missed", lambda: second.status_of(first.name) == "failed")
    first.start()
    wait_until("it is back", lambda: second.status_of(first.name) == "alive")
    wait_until("it has lost its report", lambda: first.name not in names_up(second))
    status = rollout(second)
    assert first.name in [row["name"] for row in status["members"]] and not status["not_taking_part"]


def test_a_shutdown_right_after_the_reboot_does_not_hide_a_crash(fleet):
    first, second, third = fleet.in_order(3, soak="5s", stages="1")
    run(second, "kv put web/conf 3")
    wait_until("all know that the first has it", lambda: all(rollout(one)["members"][0]["state"] == "soaking" for one in (second, third)))
    first.sync.kill()
    first.kill()
    wait_until("it is missed", lambda: first.name not in names_up(second))
    first.start()
    first.end(signal.SIGTERM)
    assert "went down after it had begun" in run(second, "rollout status web --wait", 1)
    assert seen(second) == seen(third) == "12"


@pytest.mark.long
def test_shutdowns_block_nothing_if_their_only_witness_restarts_at_once(fleet):
    workers = fleet.in_order(2, soak="5s", stages="1")
    witness = fleet.add()
    wait_until("it counts the workers", lambda: len(names_up(witness)) == 2)
    run(witness, "kv put web/conf 3")
    wait_until("the first has it", lambda: rollout(witness)["members"][0]["state"] == "soaking")
    for one in (*workers, witness):
        one.end(signal.SIGTERM)
    witness.start()
    newcomers = [fleet.add() for _ in workers]
    for one in newcomers:
        fleet.sync(one)
    wait_until("they have it", lambda: rollout(witness)["state"] == "done" and all(has(one) == "3" for one in newcomers), 120)


def test_no_skip_is_advised_for_a_member_that_has_left_after_its_failure(fleet):
    first, second = fleet.in_order(2)
    run(second, "kv put web/conf bad --wait applied", 1)
    first.leave()
    wait_until("it is missed", lambda: first.name not in names_up(second))
    status = run(second, "rollout status web")
    assert "rollout resume" in status and "rollout skip" not in status


def test_a_pause_of_the_agent_is_not_taken_for_the_silence_of_its_sync(fleet):
    (only,) = fleet.in_order(1, soak="5s")
    run(only, "kv put web/conf 3")
    wait_until("it soaks", lambda: rollout(only)["members"][0]["state"] == "soaking")
    for process in (only.sync, only.process):
        process.send_signal(signal.SIGSTOP)
    time.sleep(10.2)  # just beyond the time for the next step
    only.process.send_signal(signal.SIGCONT)
    time.sleep(1)
    only.sync.send_signal(signal.SIGCONT)
    assert "done: 1 member has" in run(only, "rollout status web --wait")
