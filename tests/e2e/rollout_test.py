"""`kv sync --stages` on real agents, with real nginx under load."""
import http.client
import json
import os
import signal
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

import pytest

from support import foreign
from support.cluster import HEARSAY, wait_until
from support.disks import fill, small_disk_for
from support.fleet import FAILS_IF_BAD, has, names_up, rollout, run, seen, write_files

NGINX_CONF = """pid nginx.pid; master_process on; events {}
http { access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
       server { include ../listen.conf; location / { %s; } } }"""


@pytest.mark.long
def test_a_valid_configuration_that_answers_502_touches_one_nginx_of_twelve(fleet):
    agents = [fleet.add() for _ in range(12)]

    def put(location, more, status=0):
        return run(agents[0], f"kv put web/conf '{NGINX_CONF % location}' {more}", status)

    put("return 200 one", "--wait 12")
    for one in agents:
        run(one, f"kv sync {one.home}/web --prefix web/ --once")
        for folder in (one.home, one.home / "web"):
            (folder / "listen.conf").write_text(f"listen {one.ip}:8080;")
        nginx = f"{foreign.debian('nginx')}/usr/sbin/nginx -e error.log -p {one.home}"
        fleet.processes.append(subprocess.Popen([*nginx.split(), "-c", "web/conf", "-g", "daemon off;"]))
        run(one, f"service register web --port 8080 --check http://{one.ip}:8080/ --interval 1s")
        wait_until("nginx runs", (one.home / "nginx.pid").exists)
        fleet.sync(one, "--healthy", "web", "--check", f"{nginx} -t -c $HEARSAY_DIR/conf", then=f"{nginx} -c web/conf -s reload", soak="4s")
    fleet.settle()
    broken, latest, stop = set(), {}, threading.Event()

    def load():
        while not stop.wait(0.02):
            for one in agents:
                with suppress(OSError), closing(http.client.HTTPConnection(one.ip, 8080, timeout=5)) as client:
                    client.request("GET", "/")
                    answer = client.getresponse()
                    latest[one.name] = answer.read()
                    broken.update([one.name] * (answer.status != 200))

    threading.Thread(target=load, daemon=True).start()
    try:
        said = put(f"proxy_pass http://{agents[0].ip}:9", "--wait applied", 1)
        assert "halted in stage 1 of 3" in said and "502" in said and "12 members have the version before" in said
        wait_until("all serve the old one", lambda: list(latest.values()) == [b"one"] * 12)
        assert "done: 12 members" in put("return 200 two", "--wait applied")
        assert list(latest.values()) == [b"two"] * 12
    finally:
        stop.set()
    assert len(broken) == 1
    assert [past["state"] for past in rollout(agents[0])["history"]] == ["done", "halted"]


def test_a_halt_outlasts_restarts_and_a_newcomer_gets_the_last_good_version(fleet, tmp_path):
    config = tmp_path / "on.toml"
    config.write_text(f'[[on]]\nrollout = "web/"\nrun = ["/bin/sh", "-c", "echo $HEARSAY_ROLLOUT_STATE >> {tmp_path}/states"]\n')
    first, *others = agents = fleet.in_order(3, "--config", config)
    for value in ("bad1", "bad2"):
        assert "exited with status 1" in run(others[0], f"kv put web/conf {value} --wait applied", 1)
    wait_until("the handlers have run", lambda: (tmp_path / "states").read_text().count("halted") == 6)
    for one in agents:
        one.kill()
    for one in agents:
        one.start()
    fleet.sync(new := fleet.add(), stages="2")
    wait_until("the newcomer has a version", lambda: seen(new) == "2", 60)
    assert (rollout(new)["state"], rollout(new)["other_stages"]) == ("halted", ["n4"])
    assert new.info()["node"]["rollouts"]["halted"] == 1
    assert [seen(one) for one in agents] == ["12bad12bad22", "12", "12"]
    # A member whose sync has not yet found its restarted agent gets no place in the new plan.
    wait_until("all syncs are back", lambda: all(names_up(one) == {"n1", "n2", "n3", "n4"} for one in (*agents, new)))
    run(new, "rollout resume web --wait", 1)
    assert seen(first).count("bad2") == 2
    assert "done: 4 members" in run(new, "kv put web/conf 2 --wait applied")


def test_a_halt_stays_in_sight_when_the_fleet_is_scaled_to_zero(fleet):
    (server,) = fleet.in_order(1)
    operator = fleet.add()
    wait_until("the operator sees the server", lambda: rollout(operator)["members"])
    run(operator, "kv put web/conf bad --wait applied", 1)
    server.sync.terminate()
    server.sync.wait()
    run(server, "leave")
    wait_until("the server has left", lambda: operator.status_of(server.name) == "left")
    run(operator, f"force-leave {server.name} --prune")
    assert rollout(operator)["state"] == "halted"
    operator.end(signal.SIGTERM)
    for one in (operator.start(), fleet.add()):
        wait_until("the metric counts it", lambda: one.info()["node"]["rollouts"]["halted"] == 1)
        assert "exited with status 1" in run(one, "rollout status web/")
        assert "1 rollout halted" in run(one, "summary")
    assert "fewer than half" not in run(operator, "rollout resume web/")
    run(operator, "kv put web/conf 3")
    wait_until("a new version ends it", lambda: operator.json("rollout", "status")["rollouts"] == [])


def test_a_sync_goes_back_by_itself_if_the_records_are_deleted(fleet):
    first, second = fleet.in_order(2)
    wait_until("the trial is over", lambda: "phase" not in (first.home / "web/..rollout").read_text())
    deletions = [{"key": f"_rollouts/web///{key}", "delete": True} for key in ("last", "good/conf")]
    second.api("POST", "/v1/kv", {"changes": [*deletions, {"key": "web/conf", "value": "bad"}]})
    wait_until("it has gone back", lambda: seen(first) == "12bad2")
    run(second, "rollout status web --wait", 1)
    assert seen(second) == "12"


def test_a_member_that_dies_halts_it_and_one_that_was_down_is_skipped(fleet):
    first, second, *others = fleet.in_order(4, soak="4s")
    run(second, "kv put web/conf 3")
    wait_until("the first has it", lambda: has(first) == "3")
    first.kill()
    assert f"{first.name} went down after" in run(second, "rollout status web --wait", 1)
    run(second, f"force-leave {first.name}")
    assert rollout(second)["state"] == "halted"
    run(second, f"rollout skip web {first.name}")
    wait_until("the second takes its place", lambda: has(second) == "3")
    run(second, "rollout abort web")
    wait_until("it goes back", lambda: has(second) == "2")
    assert "done: 3 members" in run(second, "kv put web/conf 4 --wait applied")
    assert [seen(one) for one in others] == ["124"] * 2
    first.start()
    wait_until("the first catches up", lambda: has(first) == "4")


@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
@pytest.mark.parametrize("line", ["rollout abort web", "kv put web/conf 2 --wait applied --timeout 3s", "kv delete web/new --wait applied --timeout 3s"])
def test_going_back_does_not_succeed_on_an_agent_that_has_just_been_cut_off(fleet, line):
    servers = fleet.in_order(3)
    deployer = fleet.add()
    wait_until("it sees them", lambda: len(names_up(deployer)) == 3)
    assert "done: 3 members" in run(deployer, "kv put web/conf 2 --wait applied")
    fleet.cluster.part(servers, [deployer])
    # No report has changed, so only a question to the members shows the cut.
    run(deployer, "kv put web/new 3" if "delete" in line else "kv put web/conf 3")
    said = run(deployer, line, 1)
    assert "too few members have confirmed" in said and all(one.name in said for one in servers)
    assert "web/ continues" not in said, "the timeout must say what the command has waited for"


@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
def test_of_two_halves_only_that_of_the_writer_can_abort(fleet):
    writer, other = fleet.in_order(2, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done")
    run(writer, "kv put web/conf 3 --wait 2")
    wait_until("both know the plan", lambda: rollout(writer)["stage"] and rollout(other)["stage"])
    fleet.cluster.part([writer], [other])
    assert f"missing are {writer.name}" in run(other, "rollout abort web", 1)
    run(writer, "rollout abort web")


@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
def test_a_write_on_the_half_without_the_writer_does_not_give_it_the_last_word(fleet):
    writer, other = fleet.in_order(2, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done")
    run(writer, "kv put web/conf 3 --wait 2")
    wait_until("both know the plan", lambda: rollout(writer)["stage"] and rollout(other)["stage"])
    fleet.cluster.part([writer], [other])
    run(other, "kv put web/conf 3")
    assert f"missing are {writer.name}" in run(other, "rollout abort web", 1)
    wait_until("it misses the writer", lambda: names_up(other) == {other.name}, 60)
    assert "hearsay rollout skip web/" in run(other, "kv put web/conf 2 --wait applied --timeout 6s", 1)
    run(other, f"rollout skip web {writer.name}")
    run(other, "kv put web/conf 2 --wait applied --timeout 30s")


@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
def test_a_writer_that_has_left_may_be_back_on_the_other_half(fleet):
    far, near = fleet.in_order(2, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done")
    deployer = fleet.add()
    run(deployer, "kv put web/conf 3 --wait 3")
    wait_until("both know the plan", lambda: rollout(far)["stage"] and rollout(near)["stage"])
    run(deployer, "leave")
    fleet.cluster.part([far], [near])
    wait_until("it misses the other", lambda: names_up(near) == {near.name}, 60)
    assert "hearsay rollout skip" in run(near, "rollout abort web", 1)
    assert f"missing are {far.name}" in run(near, "kv put web/conf 2 --wait applied --timeout 6s", 1)


@pytest.mark.long
@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
def test_orders_that_are_given_on_both_sides_of_a_partition_all_count(fleet):
    first, *others = fleet.in_order(4, then="while grep -q 3 $HEARSAY_DIR/conf; do sleep 0.1; done")
    deployer = fleet.add()
    wait_until("it sees them", lambda: len(names_up(deployer)) == 4)
    run(deployer, "kv put web/conf 3")
    wait_until("the first has it", lambda: has(first) == "3" and rollout(deployer)["members"][0].get("tried"))
    first.kill()
    wait_until("all know of the halt", lambda: all(rollout(one)["state"] == "halted" for one in [deployer, *others]), 60)
    fleet.cluster.part(others, [deployer])
    run(others[0], "rollout abort web")
    run(others[0], f"rollout skip web {others[2].name}")
    run(deployer, f"rollout skip web {first.name}")  # it has not heard of the abort, so this ends the halt there
    fleet.cluster.heal()

    def skipped(one):
        return {row["name"] for row in rollout(one)["members"] if row["state"] == "skipped"}

    wait_until("both skips count", lambda: all(skipped(one) == {first.name, others[2].name} for one in [deployer, *others]), 120)
    assert {rollout(one)["state"] for one in [deployer, *others]} == {"aborted"}
    assert [has(one) for one in others] == ["2"] * 3
    run(deployer, "rollout resume web")
    wait_until("it is tried again", lambda: "3" in [has(one) for one in others], 60)


@pytest.mark.long
@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
def test_a_rack_that_is_cut_off_reports_no_success_and_the_halt_outlasts_the_partition(fleet):
    agents = fleet.in_order(5, soak="3s")
    near, far = [agents[0], agents[4]], agents[1:4]
    run(far[0], "kv put web/conf 3 --wait all")
    wait_until("the first has it", lambda: has(near[0]) == "3")
    fleet.cluster.part(near, far)
    wait_until("the far side has lost it", lambda: far[0].status_of(near[0].name) == "failed", 60)
    wait_until("the rack is blocked", lambda: rollout(near[1]).get("cause") in ("too_few_members", "member_silent"), 60)
    wait_until("the others have halted it", lambda: rollout(far[0])["state"] == "halted", 60)
    fleet.cluster.heal()
    wait_until("all have gone back", lambda: [has(one) for one in agents] == ["2"] * 5, 120)
    assert [seen(one) for one in far] == ["12"] * 3
    wait_until("all have met", lambda: all(row["state"] != "down" for one in agents for row in rollout(one)["members"]), 120)
    run(far[0], "rollout resume web")
    wait_until("all have it", lambda: [has(one) for one in agents] == ["3"] * 5, 120)


@pytest.mark.parametrize("write, revert", [("put web/extra x", "delete web/extra"), ("delete web/extra", "put web/extra x")])
def test_resume_all_does_not_outlast_its_write(fleet, write, revert):
    agents = [fleet.add() for _ in range(3)]
    run(agents[0], "kv put web/conf 1 --wait 3")
    run(agents[0], "kv put web/extra x --wait 3")
    run(agents[0], f"kv {revert} --wait 3")
    for one in agents:
        fleet.sync(one, soak="60s")
    wait_until("the first version is done", lambda: rollout(agents[0])["state"] == "done" and len(names_up(agents[0])) == 3)
    run(agents[0], f"kv {write}")
    wait_until("it has stages", lambda: rollout(agents[0])["stages"] == 3)
    assert "stage 1 of 1" in run(agents[0], "rollout resume web --all")
    run(agents[0], f"kv {revert} --wait 3")
    run(agents[0], f"kv {write} --wait 3")
    assert [rollout(one)["stages"] for one in agents] == [3, 3, 3]


def test_repeating_a_command_or_an_unset_prefix_does_not_hide_a_halt(fleet):
    one = fleet.add()
    run(one, "kv put web/conf 1")
    run(one, "kv put web/sub/a 1")
    fleet.sync(one, then="test -e $HEARSAY_DIR/sub/a")
    fleet.settle()
    for line in ("kv delete --prefix web/sub/ --wait applied", "kv delete --prefix web/sub/ --wait applied", "rollout status '' --wait"):
        assert "the rollout of web/ is halted" in run(one, line, 1)
    assert "no member applies wbe/" in run(one, "kv delete --prefix wbe/ --wait applied", 1)


def test_the_copy_of_the_last_good_version_is_no_way_around_signatures(fleet, tmp_path):
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key := tmp_path / "key"], check=True)

    def sign(*words):
        return subprocess.run([HEARSAY, "kv", "sign", *words, "--key", key], check=True, capture_output=True, text=True).stdout

    one = fleet.add("--set", "kv.signers=web/=" + sign("--public").strip())
    one.ask("kv", "put", "web/conf", sign("web/conf", "1"))
    fleet.sync(one)
    fleet.settle()
    run(one, f"kv put web/conf '{sign('web/conf', 'bad')}' --wait applied", 1)
    assert seen(one) == "1bad1"
    run(one, "kv put _rollouts/web///good/conf 1")
    with pytest.raises(OSError, match="404"):
        one.api("GET", f"/v1/rollouts/values?prefix=web/&version={rollout(one)['good']}")


def test_late_members_take_turns_and_a_failure_stops_the_others(fleet):
    first, _, *late = fleet.in_order(4, then=f"{FAILS_IF_BAD} && ! grep -qsf $HEARSAY_DIR/conf $HEARSAY_DIR/../refuses")
    for one in late:
        one.sync.terminate()
        one.sync.wait()
    assert "done: 2 members" in run(first, "kv put web/conf 3 --wait applied")
    for one in late:
        (one.home / "refuses").write_text("3")
        fleet.processes.append(subprocess.Popen(one.sync.args, env=one.environment()))
    wait_until("it is halted", lambda: rollout(first)["state"] == "halted", 60)
    assert "late members wait" in run(first, "rollout status web --wait", 1)
    assert sorted(seen(one) for one in (first, *late)) == ["12", "123", "1232"]
    for one in late:
        (one.home / "refuses").unlink()
    assert "done: 4 members" in run(first, "rollout resume web --wait")


def test_a_crash_that_is_noticed_only_during_the_members_turn_does_not_block_it(fleet):
    first, second, third = fleet.in_order(3)
    second.sync.send_signal(signal.SIGSTOP)
    run(first, "kv put web/conf 3")
    wait_until("its turn has come", lambda: rollout(first)["stage"] > 1 or has(third) == "3")
    second.kill()
    second.sync.kill()
    assert "done: 2 members" in run(first, "rollout status web/ --wait --timeout 90s")


@pytest.mark.parametrize("is_cut_first", [False, True])
@pytest.mark.parametrize("fleet", ["network_cluster"], indirect=True)
def test_a_rack_that_restarts_without_the_ephemeral_members_reports_no_success(fleet, is_cut_first):
    rack = fleet.in_order(2)
    jobs = [fleet.add("--set", "ephemeral=true") for _ in range(3)]
    for job in jobs:
        fleet.sync(job)
    fleet.settle()
    if is_cut_first:
        fleet.cluster.part(rack, jobs)
        wait_until("they are forgotten", lambda: all(len(agent.members()) == 2 for agent in rack), 90)
    for _ in range(2):
        for agent in rack:
            agent.end(signal.SIGTERM)
        fleet.cluster.part(rack, jobs)
        for agent in rack:
            agent.start()
    wait_until("the syncs are back", lambda: rack[0].ask("rollout", "status", "web", check=False).stdout.count("passed") >= 2, 60)
    run(rack[0], "wait")
    assert "misses half of its cluster or more (n3, n4, n5)" in run(rack[0], "kv put web/conf 3 --wait applied --timeout 8s", 1)
    assert [has(agent) for agent in rack] == ["2", "2"]
    if is_cut_first:
        for job in jobs[:2]:
            run(rack[0], f"rollout skip web {job.name}")
    else:
        fleet.cluster.heal()
    wait_until("it continues", lambda: all(has(agent) == "3" for agent in rack), 120)


def test_a_sync_goes_back_without_its_agent_and_without_room_on_its_disk(fleet):
    one = fleet.add()
    (one.home / "web").mkdir()
    run(one, "kv put web/conf 1")
    fills = "cd $HEARSAY_DIR; cat conf >> ../seen; if grep -q bad ../seen; then cat /dev/zero > log; seq 99 | xargs touch; touch ../full; fi"
    mounts = f'mount -t tmpfs -o size=1m,nr_inodes=30,mode=755 none {one.home}/web && exec "$@"'
    fleet.processes.append(subprocess.Popen(
        [*one.prefix, "unshare", "-rm", "sh", "-c", mounts, "sh", HEARSAY, "kv", "sync", one.home / "web", "--prefix", "web/", "--stages", "1",
         "--then", fills], env=one.environment()))
    fleet.settle()
    run(one, "kv put web/conf bad")
    wait_until("the disk is full", (one.home / "full").exists)
    one.kill()
    wait_until("it has gone back", lambda: seen(one) == "1bad1", 60)
    one.start()
    run(one, "kv put web/conf 2")
    wait_until("it tries nothing that it cannot save", lambda: rollout(one).get("cause") == "member_stuck", 60)
    wait_until("the metric says so", lambda: one.info()["node"]["rollouts"]["blocked_member_stuck"] == 1)
    assert "2" not in seen(one)


@pytest.fixture
def disk(fleet):
    for path in small_disk_for(fleet.cluster, "8m"):
        yield path
        fleet.end_processes()


def test_an_agent_with_a_full_disk_records_an_abort(fleet, disk):
    one = fleet.add(home=disk)
    run(one, "kv put web/conf 1")
    fleet.sync(one, soak="1h")
    wait_until("the first version is done", lambda: one.json("rollout", "status")["rollouts"][:1] and rollout(one)["state"] == "done")
    run(one, "kv put web/conf 2")
    wait_until("it is being watched", lambda: has(one) == "2" and rollout(one)["members"][0]["state"] == "soaking")
    fill(disk)
    assert "No space left" in run(one, "kv put web/conf " + "x" * 100_000, 1), "other writes do not get the reserve"
    run(one, "rollout abort web")
    wait_until("it has gone back", lambda: has(one) == "1")
    one.kill()
    one.start()
    wait_until("the abort has outlasted the crash", lambda: rollout(one)["state"] == "aborted")
    fill(disk)
    run(one, "rollout abort web")


def test_an_unfinished_rollout_stays_in_sight_when_its_ephemeral_members_are_gone(fleet):
    server, worker = fleet.add(), fleet.add("--set", "ephemeral=true")
    run(server, "kv put web/conf 1 --wait 2")
    fleet.sync(worker, soak="60s")
    wait_until("the first version is done", lambda: rollout(server)["good"])
    run(server, "kv put web/conf 2")
    wait_until("it tries it", lambda: has(worker) == "2")
    worker.sync.terminate()
    worker.sync.wait()
    worker.end(signal.SIGTERM)
    wait_until("it is forgotten", lambda: len(server.json("members")["members"]) == 1)
    server.end(signal.SIGTERM)
    server.start()
    wait_until("it is blocked", lambda: rollout(server)["cause"] == "too_few_members")
    assert "aborted" in run(server, "rollout abort web")


def test_the_command_fails_if_one_of_its_prefixes_is_halted_and_replaced(fleet, tmp_path):
    one = fleet.add()
    for name, soak, value in (("api", "8s", "2"), ("web", "1s", "bad")):
        run(one, f"kv put prod/{name}/conf 1")
        (tmp_path / "repo" / name).mkdir(parents=True)
        (tmp_path / "repo" / name / "conf").write_text(value)
        words = ["kv", "sync", one.home / name, "--prefix", f"prod/{name}/", "--stages", "1", "--soak", soak, "--then", FAILS_IF_BAD]
        fleet.processes.append(subprocess.Popen([*one.prefix, HEARSAY, *words], env=one.environment()))
    wait_until("both have a good version", lambda: run(one, "rollout status").count("done") == 2)
    with ThreadPoolExecutor() as pool:
        said = pool.submit(run, one, f"kv put prod/ --dir {tmp_path}/repo --wait applied --format json", 1)
        wait_until("it is halted", lambda: "halted" in run(one, "rollout status"))
        run(one, "kv put prod/web/conf 1")
    assert "halted" in said.result() and "done: 1 member" in said.result()
    answer, _ = json.JSONDecoder().raw_decode(said.result())
    assert [result["outcome"] for result in answer["results"]] in (["applied", "halted"], ["applied", "replaced"])
    assert [now["version"] == now["good"] for now in answer["rollouts"]] == [True, True], "it has the latest status"


def test_the_reason_of_a_halt_has_the_output_of_a_long_command_in_whole_characters(fleet):
    (one,) = fleet.in_order(1, then=f": {'x' * 500}; cat $HEARSAY_DIR/conf; ! grep -q bad $HEARSAY_DIR/conf")
    for start in ("bad", "bad!"):
        run(one, f"kv put web/conf {start}{'ж' * 400}{start} --wait applied", 1)
        reason = rollout(one)["reason"]
        assert f"exited with status 1 ({start}ж" in reason and "ж...ж" in reason and reason.endswith(f"ж{start})")


def test_the_json_says_what_became_of_the_own_write(fleet):
    (one,) = fleet.in_order(1, then=f"while grep -q slow $HEARSAY_DIR/conf; do sleep 0.1; done; {FAILS_IF_BAD}")

    def result(value, status):
        said = run(one, f"kv put web/conf {value} --wait applied --format json", status)
        return json.JSONDecoder().raw_decode(said)[0]["results"][0]

    assert result("3", 0) == {"prefix": "web/", "version": rollout(one)["good"], "outcome": "applied"}
    assert result("bad", 1)["outcome"] == "halted"
    with ThreadPoolExecutor() as pool:
        slow = pool.submit(result, "slow", 1)
        wait_until("it is being applied", lambda: has(one) == "slow")
        run(one, "kv put web/conf 3")
    assert slow.result()["outcome"] == "replaced" and slow.result()["version"] != rollout(one)["version"]
    assert result("slower --timeout 1s", 1)["outcome"] == "unfinished"


def test_a_check_that_began_before_the_command_ended_does_not_pass_a_version(fleet):
    one = fleet.add()
    run(one, "kv put web/conf 1")
    run(one, "service register web --ttl 1h")
    run(one, "service report service:web passing")
    fleet.sync(one, "--healthy", "web", soak="0s")
    wait_until("the first version is watched", lambda: rollout(one)["members"][0]["state"] == "soaking")
    run(one, "service report service:web passing")
    fleet.settle()
    said = run(one, "kv put web/conf 2 --wait applied --timeout 25s", 1)
    assert "is being watched" in said and said.count("its soak has not begun") == 1
    run(one, "service report service:web passing")
    run(one, "rollout status web --wait")


def test_a_sync_warns_of_checks_that_are_too_slow_for_its_soak(fleet, capfd):
    one = fleet.add()
    run(one, "kv put web/conf 1")
    run(one, "service register web --ttl 1h")
    run(one, f"service register quick --check tcp://{one.address} --interval 1s")
    fleet.sync(one, "--healthy", "web", "--healthy", "quick", soak="30s")
    wait_until("it has applied the first version", (one.home / "seen").exists)
    said = capfd.readouterr().err
    assert 'warning: the check "service:web" has a TTL of 1h, so a version can pass --soak 30s' in said
    assert "service:quick" not in said


@pytest.mark.parametrize("broken, threshold", [("sleep 60", 1), ("exit 2", 12)], ids=["hangs", "is held back by a threshold"])
def test_a_check_whose_failure_counts_only_after_the_soak_halts_the_first_stage(fleet, broken, threshold):
    agents = []
    for number in range(2):
        home = fleet.cluster.directory / f"home{number}"
        # The bad version works for its first two seconds.
        script = f"if grep -q slow {home}/web/conf && [ -n \"$(find {home}/seen ! -newermt '2 seconds ago')\" ]; then {broken}; fi"
        check = f'run = ["/bin/sh", "-c", {json.dumps(script)}], interval = "1s", timeout = "10s", failures_before_critical = {threshold}'
        config = write_files(home, {"agent.toml": f'[[service]]\nname = "web"\ncheck = {{ {check} }}\n'}) / "agent.toml"
        agents.append(fleet.add("--config", config, home=home))
    run(agents[0], "kv put web/conf 1 --wait 2")
    for one in agents:
        fleet.sync(one, "--healthy", "web", soak="4s")
    fleet.settle()
    assert "halted in stage 1" in run(agents[0], "kv put web/conf slow --wait applied", 1)
    assert sum("slow" in seen(one) for one in agents) == 1


def test_a_daemon_that_the_command_starts_keeps_running_and_may_write(fleet):
    one = fleet.add()
    run(one, "kv put web/conf 1")
    daemon = f"(cd {one.home}; for i in $(seq 600); do [ -e go ] && break; sleep 0.1; done; seq 100000 && touch lives) &"
    run(one, f"kv sync {one.home}/web --prefix web/ --once --then '{daemon}'")
    (one.home / "go").touch()
    wait_until("it has written", (one.home / "lives").exists)


def test_options_that_make_no_sense_are_refused(fleet):
    one = fleet.add()
    sync = f"kv sync {one.home}/web --prefix web/"
    for line, status, cause in [
            (f"{sync} --stages 50%,10%", 2, "not larger"), (f"{sync} --soak 1s", 2, "--stages"), (f"{sync} --stages 1 --once", 2, "--once"),
            (f"kv sync {one.home}/web --stages 1", 2, "needs a prefix"), (f"{sync} --stages 1 --healthy wbe", 1, 'no service "wbe"'),
            ("kv put web/conf 1 --wait aplied", 2, "applied follows a rollout"), ("kv put web/conf 1 --wait applied --timeout 5", 2, "30m"),
            ("kv put web/conf 1 --wait applied", 1, "nothing was written"), ("rollout abort web", 1, "no member applies")]:
        assert cause in run(one, line, status)
    assert os.listdir(one.home / "web") == ["..lock"]


@pytest.mark.long
def test_a_slow_command_is_no_failure_but_a_sync_that_is_killed_in_it_is(fleet):
    first, second = fleet.in_order(2, then=f"{FAILS_IF_BAD} || sleep 40")
    run(second, "kv put web/conf bad")
    wait_until("the command runs", lambda: "bad" in seen(first))
    time.sleep(13)
    assert rollout(second)["state"] == "running"
    first.sync.kill()
    assert "its sync has stopped" in run(second, "rollout status web --wait --timeout 60s", 1)


def test_the_command_of_a_killed_sync_does_not_finish_later(fleet):
    then = "grep -q bad $HEARSAY_DIR/conf && { sleep 600 & echo $! > $HEARSAY_DIR/../pid; wait; }; true"
    (one,) = fleet.in_order(1, then=then)
    run(one, "kv put web/conf bad")
    child = wait_until("the command runs", lambda: int((one.home / "pid").read_text()))
    one.sync.kill()

    def has_ended():
        with suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{child}/stat") as stat:
            return stat.read().split()[2] == "Z"
        return True
    wait_until("its child is killed", has_ended)


def test_a_member_keeps_the_version_if_its_agent_stops_right_after_the_command(fleet):
    agents = fleet.in_order(3)
    run(agents[0], "kv put web/conf 3 --wait applied")
    for agent in agents:
        agent.process.terminate()
    time.sleep(13)
    assert list(map(has, agents)) == ["3"] * 3


def test_a_first_version_is_watched_and_a_machine_with_earlier_files_goes_back(fleet):
    empty, earlier = fleet.add(), fleet.add()
    run(earlier, "kv put web/conf earlier")
    run(earlier, f"kv sync {earlier.home}/web --prefix web/ --once")
    run(earlier, "kv put web/conf first --wait 2")
    with socket.create_server((empty.ip, 8080)):
        run(empty, f"service register web --port 8080 --check tcp://{empty.ip}:8080 --interval 1s")
        fleet.sync(empty, "--healthy", "web", soak="10m")
        wait_until("it is applied", (empty.home / "seen").exists)
        assert "during their soak: n1" in run(empty, "rollout status web/ --wait")
        fleet.sync(earlier, soak="10m")
        wait_until("both have it", lambda: has(earlier) == "first")
        time.sleep(3)  # for a check that begins after the version, and ends the time that a new machine has to become healthy
    wait_until("it is halted", lambda: rollout(earlier)["state"] == "halted")
    wait_until("one has gone back", lambda: (has(empty), has(earlier)) == ("first", "earlier"))
    assert "it is the first version" in run(empty, "rollout status web/ --wait", 1)
