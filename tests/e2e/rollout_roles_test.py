"""Rollouts on real agents whose roles are limited, or lose the permission to take part."""
import json
import signal
import time

import pytest

from support.cluster import wait_until
from support.fleet import has, rollout, run


def found_cluster_with_roles(fleet, tmp_path):
    """Returns its first member, and a function that adds one with the role "web" or "none"."""
    (tmp_path / "roles.toml").write_text('[[access_role]]\nname = "web"\nwrite = ["rollout:web/", "service:web"]\n'
                                         '[[access_role]]\nname = "none"\nwrite = ["service:web"]\n')
    deployer = fleet.add("--config", tmp_path / "roles.toml")
    run(deployer, f"identity init --key {tmp_path}/owner.pem")
    run(deployer, "identity require")

    def invite(role, *flags):
        invitation = tmp_path / f"invitation{len(fleet.cluster.agents)}"
        invitation.touch(0o600)
        invitation.write_text(deployer.ask("invite", "--name", "*", "--role", role).stdout)
        invited = fleet.add("--set", f"invitation_file={invitation}", *flags)
        wait_until("it is a member", lambda: invited.name in deployer.members())
        return invited
    return deployer, invite


def bar_a_member_in_its_turn(fleet, tmp_path, state=None, **options):
    deployer, invite = found_cluster_with_roles(fleet, tmp_path)
    barred = invite("web")
    run(deployer, "kv put web/conf 1 --wait 2")
    fleet.sync(barred, soak="5m", **options)
    wait_until("the first version is done", lambda: rollout(deployer)["good"])
    run(deployer, "kv put web/conf 2")
    wait_until("it tries the version", lambda: has(barred) == "2" and state in (None, rollout(deployer)["members"][0]["state"]), 60)
    run(deployer, f"identity certify {barred.name} --role none")
    wait_until("the deployer knows", lambda: "its role does not allow" in json.dumps(rollout(deployer)))
    return deployer, invite, barred


def test_a_barred_member_whose_command_hangs_keeps_its_turn_until_it_is_skipped(fleet, tmp_path):
    deployer, invite, barred = bar_a_member_in_its_turn(fleet, tmp_path, then="while grep -q 2 $HEARSAY_DIR/conf; do sleep 0.1; done")
    fleet.sync(successor := invite("web"))
    wait_until("it is blocked", lambda: "has not confirmed" in rollout(deployer)["line"], 60)
    assert has(successor) == "1"
    run(deployer, f"rollout skip web {barred.name}")
    wait_until("the next member has the version", lambda: has(successor) == "2", 60)


@pytest.mark.parametrize("restarts", [False, True])
def test_a_barred_member_that_cannot_go_back_keeps_its_turn_and_is_named_afterwards(fleet, tmp_path, restarts):
    deployer, invite, barred = bar_a_member_in_its_turn(fleet, tmp_path, then=f"test ! -e {tmp_path}/broken", state="soaking")
    (tmp_path / "broken").touch()
    if restarts:
        barred.end(signal.SIGKILL)
        barred.start()
    fleet.sync(successor := invite("web"))
    wait_until("the status says so", lambda: "going back has failed" in rollout(deployer)["line"], 60)
    assert has(successor) == "1"
    assert f"until their sync has gone back: {barred.name}" in run(deployer, "kv put web/conf 1 --wait applied")


def test_a_barred_member_whose_sync_is_killed_halts_the_version(fleet, tmp_path):
    deployer, invite, barred = bar_a_member_in_its_turn(fleet, tmp_path)
    barred.sync.kill()
    fleet.sync(successor := invite("web"))
    said = run(deployer, "rollout status web --wait --timeout 60s", 1)
    assert "halted in stage 1" in said and f"{barred.name}: its sync has stopped" in said
    assert f"may keep a halted version until their sync has gone back: {barred.name}" in said
    assert has(successor) == "1"


def test_a_version_that_turns_a_barred_member_unhealthy_is_halted(fleet, tmp_path):
    deployer, invite = found_cluster_with_roles(fleet, tmp_path)
    check = f"echo >>{tmp_path}/checks; test ! -e {tmp_path}/sick || exit 2"
    (tmp_path / "web.toml").write_text(f'[[service]]\nname = "web"\ncheck = {{ run = ["sh", "-c", "{check}"], interval = "1s" }}\n')
    barred = invite("web", "--config", tmp_path / "web.toml")
    run(deployer, "kv put web/conf 1 --wait 2")
    fleet.sync(barred, "--healthy", "web", soak="5m")
    wait_until("the first version is done", lambda: rollout(deployer)["good"])
    run(deployer, "kv put web/conf 2")
    wait_until("it has the version", lambda: has(barred) == "2" and rollout(deployer)["members"][0]["state"] == "soaking", 60)
    # Otherwise its service would still have the time to recover from the change.
    (tmp_path / "checks").write_text("")
    wait_until("its sync has seen it healthy", lambda: len((tmp_path / "checks").read_text()) >= 4, 30)
    run(deployer, f"identity certify {barred.name} --role none")
    (tmp_path / "sick").touch()
    wait_until("it is halted", lambda: rollout(deployer)["state"] == "halted", 60)
    wait_until("it has gone back", lambda: has(barred) == "1", 30)
    for one in (deployer, barred):
        wait_until("it knows of the rollback", lambda one=one: "may keep" not in run(one, "rollout status web"))
        said = run(one, "rollout status web")
        assert "web is critical" in said and "rollout skip" not in said and "this version  " not in said


@pytest.mark.parametrize("when", ["in its trial", "after its rollback", "while no other agent runs"])
def test_a_barred_member_whose_service_breaks_keeps_its_turn_through_a_restart_of_its_agent(fleet, tmp_path, when):
    deployer, invite = found_cluster_with_roles(fleet, tmp_path)
    (tmp_path / "web.toml").write_text(
        f'[[service]]\nname = "web"\ncheck = {{ run = ["sh", "-c", "test ! -e {tmp_path}/sick || exit 2"], interval = "1s" }}\n')
    barred = invite("web", "--config", tmp_path / "web.toml")
    run(deployer, "kv put web/conf 1 --wait 2")
    fleet.sync(barred, "--healthy", "web", soak="5m", then=f"grep -q 2 $HEARSAY_DIR/conf && touch {tmp_path}/sick; true")
    wait_until("the first version is done", lambda: rollout(deployer)["good"])
    run(deployer, "kv put web/conf 2")
    wait_until("it has the version", lambda: has(barred) == "2" and rollout(deployer)["members"][0]["state"] == "soaking", 60)
    run(deployer, f"identity certify {barred.name} --role none")
    wait_until("it knows", lambda: "its role does not allow" in json.dumps(rollout(deployer)))
    if when == "while no other agent runs":
        deployer.end(signal.SIGTERM)
    if when != "in its trial":
        wait_until("it has gone back", lambda: has(barred) == "1", 30)
        time.sleep(3)  # for its next step
    barred.end(signal.SIGTERM)
    barred.start()
    if when == "while no other agent runs":
        deployer.start()
    fleet.sync(successor := invite("web"))
    time.sleep(20)  # the next turn would have begun by now
    wait_until("it does not continue", lambda: rollout(deployer)["state"] in ("blocked", "halted"), 60)
    assert has(successor) == "1" and barred.name in rollout(deployer)["line"]


@pytest.mark.parametrize("restarts", [False, True])
def test_a_wait_includes_a_member_whose_permission_has_just_returned(fleet, tmp_path, restarts):
    deployer, invite, barred = bar_a_member_in_its_turn(fleet, tmp_path)
    if restarts:
        barred.end(signal.SIGTERM)
        barred.start()
    fleet.sync(invite("web"))
    run(deployer, "rollout status web --wait --timeout 90s")
    barred.sync.send_signal(signal.SIGSTOP)  # so that it cannot report before the command has looked
    try:
        run(deployer, f"identity certify {barred.name} --role web")
        assert f"waiting for {barred.name}" in run(deployer, "rollout status web --wait --timeout 2s", 1)
    finally:
        barred.sync.send_signal(signal.SIGCONT)


@pytest.mark.parametrize("restarts", ["nothing", "its agent", "its machine"])
def test_a_member_that_was_barred_in_its_turn_tells_the_restarted_others_how_that_ended(fleet, tmp_path, restarts):
    deployer, invite, barred = bar_a_member_in_its_turn(fleet, tmp_path)
    deployer.end(signal.SIGTERM)
    wait_until("it has gone back", lambda: has(barred) == "1", 30)
    if restarts == "its machine":
        barred.sync.terminate()
        barred.sync.wait()
    if restarts != "nothing":
        barred.end(signal.SIGTERM)
        barred.start()
    if restarts == "its machine":
        assert "may not write" in run(barred, f"kv sync {barred.home}/web --prefix web/ --stages 1,50%", 1)
    deployer.start()
    fleet.sync(successor := invite("web"))
    wait_until("the next member has the version", lambda: has(successor) == "2", 90)


@pytest.mark.parametrize("role, outcome", [("web", "halted in stage 1"), ("none", "whose role cannot halt the version, has seen it fail")])
def test_an_agent_without_a_sync_tells_the_returning_deployer_of_a_failure(fleet, tmp_path, role, outcome):
    deployer, invite = found_cluster_with_roles(fleet, tmp_path)
    witness, worker = invite(role), invite("web", "--set", "ephemeral=true")
    run(deployer, "kv put web/conf 1 --wait 3")
    fleet.sync(worker, then=f"grep -q bad $HEARSAY_DIR/conf || exit 0; until [ -e {tmp_path}/fail ]; do sleep 0.1; done; exit 1")
    wait_until("the first version is done", lambda: rollout(deployer)["good"])
    run(deployer, "kv put web/conf bad")
    wait_until("the worker tries it", lambda: has(worker) == "bad", 60)
    deployer.end(signal.SIGTERM)
    (tmp_path / "fail").touch()
    wait_until("the witness knows", lambda: "stopping" in rollout(witness)["line"])
    worker.sync.terminate()
    worker.sync.wait()
    worker.end(signal.SIGTERM)
    wait_until("the worker is forgotten", lambda: worker.name not in witness.members(), 60)
    deployer.start()
    wait_until("the deployer knows", lambda: outcome in rollout(deployer)["line"], 60)
