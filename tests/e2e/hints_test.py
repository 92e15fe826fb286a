"""What commands say when their result covers less than it seems, or when an operator has guessed their usage."""
import signal

import pytest

from support.cluster import wait_until
from support.fleet import run, write_files
from support.identities import closed_cluster

ALONE = "warning: this covers only this agent, because "


def warnings_of_commands(agent, directory):
    checkout = write_files(directory / "checkout", {"conf": "1"})
    lines = ["kv put a 1 --wait all", "kv delete a --wait 1", f"kv deploy {checkout} --prefix web --wait all", "state set a 1 --wait all",
             "event go --wait all", f"file put {checkout}/conf --wait 1", f"snapshot save {directory}/snapshot",
             f"snapshot restore {directory}/snapshot", "summary", "summary --format json"]
    return [agent.ask(*line.split()).stderr for line in lines]


@pytest.mark.long
@pytest.mark.parametrize("has_left", [True, False])
def test_commands_warn_on_an_agent_that_has_restarted_without_its_cluster(cluster, tmp_path, has_left):
    peer, agent = cluster.hearsay("peer").start(), cluster.hearsay("agent", "--data-dir", tmp_path / "data").start()
    agent.join(peer)
    run(agent, "kv put a 0 --wait 2")
    if has_left:
        agent.leave()
        agent.process.wait(timeout=30)
    else:
        agent.end(signal.SIGTERM)
    peer.kill()
    agent.start()
    if not has_left:
        run(agent, "wait")
    warning = ALONE + ("it left its cluster" if has_left else "it has joined none of its saved peers")
    for text in warnings_of_commands(agent, tmp_path):
        assert text.count(warning) == 1
    if not has_left:
        wait_until("the peer counts as failed", lambda: agent.status_of("peer") == "failed", 60)
        assert warning in agent.ask("summary").stderr
    agent.join(peer.start())
    wait_until("the warning ends", lambda: ALONE not in agent.ask("summary").stderr)


def test_agents_that_restart_together_warn_of_the_peers_that_they_miss(cluster, tmp_path):
    agents = [cluster.hearsay(name, "--data-dir", tmp_path / name, "--set", "crash.pause_max=2m").start() for name in ("a", "b", "c")]
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents})
    for agent in agents:
        agent.end(signal.SIGTERM)
    for agent in agents[:2]:
        agent.start()
    run(agents[1], "wait --members 2")
    assert "has not heard 1 of its peers" in run(agents[1], "kv put a 1 --wait all")
    agents[2].start()
    wait_until("the warning ends", lambda: "has not heard" not in agents[1].ask("summary").stderr)


def test_a_wait_that_fails_warns_that_the_agent_is_alone(cluster, tmp_path):
    n1, n2 = closed_cluster(cluster, "full")
    n1.leave()
    n1.process.wait(timeout=30)
    n2.kill()
    n1.start()
    checkout = write_files(tmp_path / "checkout", {"conf": "1"})
    for line in ("kv put a 1", f"file put {checkout}/conf", f"identity certify n2 --admitter {n1.owner}"):
        done = n1.ask(*line.split(), "--wait", "2", "--timeout", "1s", check=False)
        assert done.returncode != 0 and done.stderr.count(ALONE) == 1, done


def test_a_cluster_of_one_machine_gets_no_warning(cluster, tmp_path):
    agent = cluster.hearsay("agent", "--data-dir", tmp_path / "data")
    for _ in range(2):
        assert "warning" not in "".join(warnings_of_commands(agent.start(), tmp_path))
        agent.leave()
        agent.process.wait(timeout=30)


def test_a_restore_writes_nothing_unless_the_member_may_write_all_of_it(cluster, tmp_path):
    n1, n2 = closed_cluster(cluster, "web")
    restore = f"snapshot restore {tmp_path}/snapshot --replace"
    for line in ("kv put web/a 1", "kv put db/a 1", f"snapshot save {tmp_path}/snapshot", "kv put web/a 2 --wait all", "kv put db/a 2 --wait all"):
        run(n1, line)
    for line in (restore + " --dry-run", restore):
        assert "n2 has the role web, which may not write db/a, so nothing was written" in run(n2, line, 1)
    assert run(n2, "kv get web/a") == "2"
    run(n1, "kv put db/a 1 --wait all")
    run(n2, restore)
    assert run(n2, "kv get web/a") == "1"


def test_a_revocation_names_the_invitations_that_stay_open(cluster):
    n1, n2 = closed_cluster(cluster, "full")
    run(n1, f"identity certify n2 --admitter {n1.owner} --wait all")
    run(n2, "invite --name web-* --role web --uses 5")
    invitation = wait_until("it arrives", lambda: n1.json("identity", "list")["invitations"])[0]
    assert f"hearsay identity cancel {invitation['id']}" in run(n1, f"revoke n2 {n1.owner}")
    assert "reusable" in run(n1, "why n2")


def test_guesses_are_led_to_the_right_command(cluster):
    agent = cluster.hearsay("n1").start()
    run(agent, "state set a 1")
    for line, status, hint in [
        ("kv deploy . --prefix web --stages 1", 2, "kv sync --stages"),
        ("snapshot restore file --wait applied", 2, "rollout status PREFIX --wait"),
        ("invite n2", 2, "invite --name n2 --role"),
        ("leave n2", 2, "force-leave n2"),
        ("file delete a --wait all", 2, "kv status"),
        ("rollout undo web", 2, "earlier checkout"),
        ("kv rollback", 2, "earlier checkout"),
        ("kv delete web/", 1, "--prefix web/"),
        ("state delete a --ttl 1s", 0, "--ttl has no effect"),
        ("state get n1 --ttl 1s", 0, "--ttl has no effect"),
        ("state get n1 --wait all", 0, "--wait has no effect"),
    ]:
        assert hint in run(agent, line, status)


def test_two_dashes_may_stand_between_arguments(cluster):
    agent = cluster.hearsay("n1").start()
    pairs = {"a=1", "-b=2", "c=3"}
    run(agent, "state publish a=1 --ttl 1h c=3 -- -b=2")
    assert pairs <= set(run(agent, "state get n1").split())
    run(agent, "state delete a --wrong -- -b", 2)
    run(agent, "state delete a -- -b")
    assert pairs & set(run(agent, "state get n1").split()) == {"c=3"}
