"""Agents and syncs of the last release and of the present program roll out together, on the records of the former."""
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.cluster import HEARSAY, ROOT, wait_until
from support.fleet import FAILS_IF_BAD, has, names_up, rollout, run

RELEASED = ROOT / "build/released/hearsay"


def test_a_halt_survives_an_upgrade_and_every_pair_of_agent_and_sync_takes_its_turn(cluster, request):
    agents = []
    for number in range(4):
        home = cluster.directory / f"home{number}"
        home.mkdir()
        seeds = ["--join", agents[0].address] if agents else []
        agents.append(cluster.hearsay(f"n{number}", "--data-dir", home / "data", *seeds, program=RELEASED, profile="lan").start())
        agents[-1].home = home

    def start_sync(agent, program):
        words = ["kv", "sync", agent.home / "web", "--prefix", "web/", "--stages", "1,2", "--soak", "1s", "--then", FAILS_IF_BAD]
        agent.sync = subprocess.Popen([*agent.prefix, program, *words], env=agent.environment())
        request.addfinalizer(agent.sync.kill)

    def all_show(state):
        shown = [agent.json("rollout", "status", "web")["rollouts"][0] for agent in agents]
        return all(now["state"] == state and [row["version"] for row in now["members"] if row["state"] != "down"] == [now["good"]] * 4
                   for now in shown)

    def roll_out(writer, value, state):
        writer.ask("kv", "put", "web/conf", value, "--wait", "4")
        wait_until(f"{value} is {state}", lambda: all_show(state), 90)
        assert sum(value in (agent.home / "seen").read_text() for agent in agents) == (4 if state == "done" else 1)

    agents[0].ask("kv", "put", "web/conf", "first", "--wait", "4")
    for agent in agents:
        start_sync(agent, RELEASED)
    wait_until("all have the first version", lambda: all_show("done"), 60)
    roll_out(agents[0], "second", "done")
    roll_out(agents[0], "bad1", "halted")

    for agent in agents[2:]:
        agent.end(signal.SIGTERM)
        agent.program = HEARSAY
        agent.start()
    for agent in agents[1::2]:
        agent.sync.terminate()
        agent.sync.wait()
        start_sync(agent, HEARSAY)
    wait_until("it is still halted", lambda: all_show("halted"), 60)
    assert [past["state"] for past in agents[3].json("rollout", "status", "web")["rollouts"][0]["history"]] == ["halted", "done"]
    for writer in (agents[0], agents[3]):
        roll_out(writer, f"good-{writer.name}", "done")
        roll_out(writer, f"bad-{writer.name}", "halted")


@pytest.mark.parametrize("how", ["leave", "shutdown"])
def test_an_orderly_end_during_a_soak_does_not_hold_up_an_old_member(fleet, how):
    first, writer, old = fleet.in_order(3, soak="4s")
    old.end(signal.SIGTERM)
    old.program = RELEASED
    old.start()
    wait_until("its sync is back", lambda: len(names_up(old)) == len(names_up(writer)) == 3, 60)
    run(writer, "kv put web/conf 3")
    wait_until("the first one soaks", lambda: (first.name, "soaking") in [(row["name"], row["state"]) for row in rollout(old)["members"]])
    if how == "leave":
        run(first, "leave")
    else:
        first.end(signal.SIGTERM)
    run(writer, "rollout status web/ --wait --timeout 80s")
    assert has(old) == "3"


@pytest.mark.long
def test_a_fleet_can_be_replaced_while_only_an_old_seed_keeps_running(fleet):
    workers = fleet.in_order(2, soak="20s", stages="1")
    seed = fleet.cluster.hearsay("n3", "--join", workers[0].address, program=RELEASED, profile="lan").start()
    run(workers[0], "kv put web/conf 3 --wait 3")
    wait_until("the first has it", lambda: rollout(seed)["members"][0]["state"] == "soaking")
    for one in workers:
        one.sync.terminate()
        one.sync.wait()
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda one: one.leave(), workers))
    newcomers = [fleet.add() for _ in workers]
    for one in newcomers:
        fleet.sync(one)
    wait_until("they have it", lambda: rollout(newcomers[0])["state"] == "done" and all(has(one) == "3" for one in newcomers), 90)


def test_commands_warn_that_an_old_agent_cannot_ask_whether_they_have_arrived(fleet):
    (member,) = fleet.in_order(1, soak="4s")
    old = fleet.cluster.hearsay("n2", "--join", member.address, program=RELEASED, profile="lan").start()
    wait_until("it sees the member", lambda: old.json("rollout", "status")["rollouts"] and names_up(old) == {member.name})
    run(old, "kv put web/conf 3 --wait 2")
    assert "too old to ask" in run(old, "rollout abort web")
    wait_until("the abort has arrived", lambda: rollout(member)["state"] == "aborted")
    assert "too old to ask" not in run(member, "rollout resume web")
