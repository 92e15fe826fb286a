"""Members that live for a moment: they are ready only with the cluster's data, and what they have written stays."""
import base64
import json
import signal
import sqlite3
import subprocess
import time
import urllib.error
import urllib.request

import pytest

from support.cluster import HEARSAY, wait_until


def job(cluster, name, server, *flags):
    agent = cluster.hearsay(name, "--join", server.address, *flags, profile="lan").start()
    agent.ask("wait", "--members", "2")
    return agent


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGINT], ids=["stop", "leave"])
def test_the_last_writes_of_a_short_job_are_handed_over(cluster, how):
    server = cluster.hearsay("server", profile="lan").start()
    agent = job(cluster, "job", server)
    agent.ask("kv", "put", "result/large", "x" * 100_000)
    agent.ask("kv", "put", "result/small", "done")
    assert agent.end(how) == 0, agent.log_text()
    assert server.ask("kv", "get", "result/small").stdout == "done"
    assert len(server.ask("kv", "get", "result/large").stdout) == 100_000


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGINT], ids=["stop", "leave"])
def test_a_job_whose_writes_nobody_takes_says_so_and_fails(cluster, how):
    server = cluster.hearsay("server", profile="lan").start()
    agent = job(cluster, "job", server)
    server.kill()
    agent.ask("kv", "put", "result/7", "done")
    assert agent.end(how) == 1
    assert "no other member has confirmed the last writes of this member, such as result/7" in agent.log_text()


def test_servers_that_stop_in_turn_warn_of_no_write_that_all_of_them_have(cluster):
    first = cluster.hearsay("s1", "--data-dir", cluster.directory / "s1", profile="lan").start()
    servers = [first, *(job(cluster, name, first, "--data-dir", cluster.directory / name) for name in ("s2", "s3"))]
    cluster.agree({"s1": "alive", "s2": "alive", "s3": "alive"})
    for number, server in enumerate(servers):
        server.ask("kv", "put", f"app/{number}", "1", "--wait", "all")
    for server in servers:
        assert server.end(signal.SIGTERM) == 0
        assert "no other member has confirmed" not in server.log_text()


@pytest.mark.parametrize("waits", [True, False], ids=["after_wait", "at_once"])
def test_the_first_answers_of_a_new_agent_are_complete(cluster, waits):
    server = cluster.hearsay("server", profile="lan").start()
    server.ask("kv", "put", "app/limit", "250")
    server.ask("service", "register", "web", "--port", "80")
    server.api("PUT", "/v1/leader/jobs", {"epoch": 7, "address": "10.0.0.5:9000"})
    agent = cluster.hearsay("pod", "--join", server.address, profile="lan").start()
    if waits:
        agent.ask("wait")
    assert agent.ask("kv", "get", "app/limit").stdout == "250"
    assert len(agent.api("GET", "/v1/services/web")["instances"]) == 1
    assert agent.api("GET", "/v1/leader/jobs")["epoch"] == 7


def test_a_deletion_at_the_very_start_finds_its_key(cluster):
    server = cluster.hearsay("server", profile="lan").start()
    server.ask("kv", "put", "lock", "1")
    cluster.hearsay("pod", "--join", server.address, profile="lan").start().ask("kv", "delete", "lock")
    wait_until("it is gone", lambda: server.ask("kv", "get", "lock", check=False).returncode != 0)


def statuses(agent):
    return {member["name"]: member["status"] for member in agent.json("members")["members"]}


def test_the_file_of_a_short_job_is_handed_over_or_named(cluster):
    server = cluster.hearsay("server", "--data-dir", cluster.directory / "server", profile="lan").start()
    source = cluster.directory / "result"
    source.write_bytes(b"x" * 3_000_000)
    first = job(cluster, "first", server, "--data-dir", cluster.directory / "first")
    first.ask("file", "put", source)
    assert first.end(signal.SIGINT) == 0, first.log_text()
    server.ask("file", "get", "result", "--to", cluster.directory / "copy")
    assert (cluster.directory / "copy").read_bytes() == source.read_bytes()

    second = job(cluster, "second", server, "--data-dir", cluster.directory / "second")
    server.kill()
    source.write_bytes(b"y")
    second.ask("file", "put", source)
    second.end(signal.SIGTERM)
    assert "no other member that is up has the contents of result" in second.log_text()


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
def test_an_ephemeral_member_is_forgotten_at_once(cluster, how):
    server = cluster.hearsay("server").start()
    pod = cluster.hearsay("pod", "--join", server.address, "--set", "ephemeral=true").start()
    cluster.agree({"server": "alive", "pod": "alive"})
    pod.end(how)
    wait_until("it is forgotten", lambda: statuses(server) == {"server": "alive"}, 60)


def test_a_restart_does_not_begin_the_time_until_forgetting_again(cluster):
    server = cluster.hearsay("server", "--data-dir", cluster.directory / "server", "--set", "crash.pause_max=1s").start()
    worker = cluster.hearsay("worker", "--join", server.address).start()
    cluster.agree({"server": "alive", "worker": "alive"})
    worker.kill()
    wait_until("it has failed", lambda: statuses(server)["worker"] == "failed", 60)
    failed = time.monotonic()
    server.end(signal.SIGTERM)
    down_for = time.monotonic() - failed
    server.start()
    wait_until("it is listed again", lambda: "worker" in statuses(server), 60)
    (listed,) = [member for member in server.json("members")["members"] if member["name"] == "worker"]
    assert listed["status_age_ms"] >= 1000 * (down_for + 4)


def test_past_writers_are_forgotten_also_on_the_disk(cluster):
    data = cluster.directory / "server"
    server = cluster.hearsay("server", "--data-dir", data, "--set", "kv.past_writers_max=8").start()
    for number in range(12):
        pod = cluster.hearsay(f"pod{number}", "--join", server.address).start()
        pod.ask("wait", "--members", "2")
        pod.ask("kv", "put", "last", str(number))
        assert pod.end(signal.SIGTERM) == 0, pod.log_text()
    assert server.ask("kv", "get", "last").stdout == "11"
    server.end(signal.SIGTERM)
    with sqlite3.connect(data / "kv.db") as saved:
        assert saved.execute("SELECT count(*) FROM known").fetchone()[0] <= 9
    server.start()
    assert server.ask("kv", "get", "last").stdout == "11"


def test_a_limit_that_is_near_has_a_warning_and_a_metric(cluster):
    agent = cluster.hearsay("a", "--set", "kv.bytes_max=64KiB").start()
    agent.ask("kv", "put", "large", "x" * 55_000)
    wait_until("it warns", lambda: "the limit kv_bytes is near: 55069 of 65536 are used" in agent.log_text(), 60)
    with urllib.request.urlopen(f"http://{agent.http}/metrics", timeout=30) as metrics:
        assert b'hearsay_limit_used{name="kv_bytes"} 55069' in metrics.read()


def test_an_agent_that_has_reached_no_peer_does_not_deny_what_it_cannot_know(cluster):
    server = cluster.hearsay("server").start()
    server.ask("kv", "put", "app/limit", "250")
    server.process.send_signal(signal.SIGSTOP)
    pod = cluster.hearsay("pod", "--join", server.address).start()
    pod.ask("kv", "put", "own", "1")
    listed = pod.ask("kv", "list")
    assert "own" in listed.stdout.split()
    assert "the answer may be incomplete: this agent has not reached any of its peers" in listed.stderr
    assert "it was not found here, but may exist" in pod.ask("kv", "get", "app/limit", check=False).stderr
    for command in ("members", "summary", "kv status", "zones", "query ping --timeout 100ms"):
        assert "the answer may be incomplete" in pod.ask(*command.split(), check=False).stderr, command
    for command in ("why server", "members --as-seen-by server", "force-leave server", "rtt server", "kv repair server",
                    "query ping --node server", "service list --member server"):
        assert "may exist" in pod.ask(*command.split(), check=False).stderr, command
    assert pod.ask("services", "web", check=False).returncode == 1
    for command in ("kv put own 1", "event deploy", "state set load 1"):
        waited = pod.ask(*command.split(), "--wait", "all", check=False)
        assert waited.returncode == 1 and "only this agent has it" in waited.stderr, command
    pod.ask("kv", "put", "own", "1", "--wait", "1")
    with pytest.raises(urllib.error.HTTPError, match="503"):
        urllib.request.urlopen(f"http://{pod.http}/v1/members/server", timeout=30)
    assert "it was not found here, but may exist" in pod.ask("kv", "delete", "app/limit", check=False).stderr
    exported = pod.ask("kv", "export", check=False)
    assert exported.returncode == 1 and "own" in exported.stdout and "there may be more" in exported.stderr
    assert pod.ask("kv", "delete", "--prefix", "app/", check=False).returncode == 1
    assert "may exist" in pod.ask("kv", "put", "app/limit", "1", "--if-version", "", check=False).stderr
    server.process.send_signal(signal.SIGCONT)
    pod.ask("wait", "--timeout", "90s")
    answer = pod.ask("kv", "get", "app/limit")
    assert (answer.stdout, answer.stderr) == ("250", "")


def test_new_agents_that_have_only_met_each_other_do_not_take_themselves_for_the_cluster(cluster):
    server = cluster.hearsay("server").start()
    server.process.send_signal(signal.SIGSTOP)
    first = cluster.hearsay("first", "--join", server.address).start()
    second = cluster.hearsay("second", "--join", first.address).start()
    assert "the answer may be incomplete" in second.ask("members").stderr
    second.ask("wait", "--timeout", "90s")
    for command in ("members", "event deploy --wait all"):
        assert "may not know the whole cluster" in second.ask(*command.split()).stderr, command
    server.process.send_signal(signal.SIGCONT)


def test_an_agent_that_never_had_a_copy_is_not_complete_after_its_restart(cluster):
    server = cluster.hearsay("server").start()
    pod = cluster.hearsay("pod", "--join", server.address, "--data-dir", cluster.directory / "pod")
    server.process.send_signal(signal.SIGSTOP)
    pod.start().end(signal.SIGTERM)
    # As if the server had fallen silent between the join and the copy.
    state = cluster.directory / "pod/state.json"
    state.write_text(json.dumps({**json.loads(state.read_text()), "peers": [{"name": "server", "addr": server.address}]}))
    assert "warning: this agent has not reached any of its peers" in pod.start().ask("wait").stderr
    assert "may exist" in pod.ask("kv", "get", "app/limit", check=False).stderr


def test_an_event_that_a_job_has_taken_over_is_named_if_it_is_lost(cluster):
    server = cluster.hearsay("server", profile="lan").start()
    first, second = job(cluster, "first", server), job(cluster, "second", server)
    first.ask("wait", "--members", "3")
    server.kill()
    first.ask("event", "job-done", "--wait", "2")
    first.end(signal.SIGINT)
    second.end(signal.SIGINT)
    assert "no member has confirmed the last events that this node has fired or heard: job-done" in second.log_text()


def test_a_lost_event_is_named(cluster):
    server = cluster.hearsay("server", profile="lan").start()
    agent = job(cluster, "job", server)
    server.process.send_signal(signal.SIGSTOP)
    agent.ask("event", "job-done")
    agent.end(signal.SIGTERM)
    assert "no member has confirmed the last events that this node has fired or heard: job-done" in agent.log_text()


def test_the_leave_command_fails_and_so_does_the_agent_if_writes_are_lost(cluster):
    server = cluster.hearsay("server", profile="lan").start()
    agent = job(cluster, "job", server)
    server.kill()
    agent.ask("kv", "put", "result/7", "done")
    told = agent.ask("leave", check=False).stderr
    assert "such as result/7" in told and "this agent is exiting now" in told
    assert agent.process.wait(60) == 1


def test_only_the_setting_makes_a_member_ephemeral(cluster):
    server = cluster.hearsay("server").start()
    pod = cluster.hearsay("pod", "--set", "ephemeral=true").start()
    assert "follows the setting" in server.ask("tags", "--set", "_ephemeral=yes", check=False).stderr
    assert "follows the setting" in pod.ask("tags", "--delete", "_ephemeral", check=False).stderr


def test_an_ephemeral_member_names_its_file_although_no_member_misses_it_yet(cluster):
    server = cluster.hearsay("server", "--data-dir", cluster.directory / "server", profile="lan").start()
    pod = job(cluster, "pod", server, "--data-dir", cluster.directory / "pod", "--set", "ephemeral=true")
    server.ask("leave")
    (cluster.directory / "result").write_text("done")
    pod.ask("file", "put", cluster.directory / "result")
    assert pod.end(signal.SIGTERM) == 1
    assert "has the contents of result" in pod.log_text()


def test_the_last_ephemeral_member_of_a_zone_is_forgotten_when_it_is_killed(cluster):
    server = cluster.hearsay("server", "--set", "zone=home").start()
    pod = cluster.hearsay("pod", "--join", server.address, "--set", "zone=spot", "--set", "ephemeral=true").start()
    cluster.agree({"server": "alive", "pod": "alive"})
    pod.kill()
    wait_until("it is forgotten", lambda: statuses(server) == {"server": "alive"}, 120)


@pytest.mark.long
def test_a_short_job_does_not_end_before_it_has_checked_its_zone(cluster):
    server = cluster.hearsay("server", "--set", "zone=home", profile="lan").start()
    earlier = job(cluster, "earlier", server, "--set", "zone=jobs")
    earlier.kill()
    wait_until("the zone is cut off", lambda: "zone jobs is cut off" in server.log_text(), 60)
    later = cluster.hearsay("later", "--join", server.address, "--set", "zone=jobs", profile="lan").start()
    later.ask("wait")
    time.sleep(0.3)
    assert later.end(signal.SIGTERM) == 0
    wait_until("the server has the verdict", lambda: statuses(server)["earlier"] == "failed")


@pytest.mark.parametrize("has_disk", [True, False], ids=["data_dir", "memory"])
def test_the_last_member_says_that_its_keys_end_with_it(cluster, has_disk):
    first = cluster.hearsay("first", profile="lan").start()
    last = job(cluster, "last", first, *(["--data-dir", cluster.directory / "last"] if has_disk else []))
    assert first.end(signal.SIGINT) == 0
    last.ask("kv", "put", "result", "1")
    assert last.end(signal.SIGTERM) == 0
    assert ("its copy of 1 key ends with it" in last.log_text()) != has_disk


def test_a_voter_cannot_be_ephemeral(cluster):
    config = cluster.directory / "voter.toml"
    config.write_text(f'name = "a"\nephemeral = true\ndata_dir = "{cluster.directory}/a"\n[[leader]]\nname = "jobs"\nvoters = ["a"]\n')
    checked = cluster.hearsay("a").ask("agent", "--config", config, "--check", check=False)
    assert checked.returncode != 0 and "is a voter of jobs, and is ephemeral" in checked.stderr


def test_the_tag_of_ephemeral_members_is_refused_at_the_start(cluster):
    checked = cluster.hearsay("a").ask("agent", "--tag", "_ephemeral=yes", "--check", check=False)
    assert checked.returncode != 0 and "follows the setting ephemeral" in checked.stderr


def test_an_agent_without_room_for_all_keys_does_not_deny_them(cluster):
    server = cluster.hearsay("server").start()
    server.ask("kv", "put", "small", "1")
    server.ask("kv", "put", "large", "x" * 100_000)
    pod = cluster.hearsay("pod", "--join", server.address, "--set", "kv.bytes_max=64KiB").start()
    assert "no room for all keys of the cluster (kv.bytes_max)" in pod.ask("wait").stderr
    assert pod.ask("kv", "get", "small").stdout == "1"
    assert "may exist" in pod.ask("kv", "get", "large", check=False).stderr
    assert "incomplete" not in pod.ask("services").stderr
    server.ask("kv", "delete", "large")
    wait_until("it is complete", lambda: pod.ask("wait").stderr == "", 60)
    assert "may exist" not in pod.ask("kv", "get", "large", check=False).stderr


@pytest.mark.parametrize("limits, write, path", [
    (["kv.bytes_max=64KiB"], ["kv", "put"], "/v1/kv"),
    (["state.total_bytes_max=64KiB", "state.node_bytes_max=32KiB"], ["state", "set"], "/v1/services/web"),
], ids=["keys", "services"])
def test_a_watch_ends_when_its_agent_runs_out_of_room(cluster, limits, write, path):
    server = cluster.hearsay("server").start()
    server.ask("service", "register", "web", "--port", "80")
    pod = job(cluster, "pod", server, *(f"--set={limit}" for limit in limits))
    with urllib.request.urlopen(f"http://{pod.http}{path}?watch=true", timeout=60) as watch:
        assert "Hearsay-Incomplete" not in watch.headers
        server.ask(*write, "large", "x" * 100_000)
        watch.read()
    with urllib.request.urlopen(f"http://{pod.http}{path}?watch=true", timeout=60) as watch:
        assert "no room" in watch.headers["Hearsay-Incomplete"]


def test_waiting_for_all_names_the_members_that_it_does_not_count(cluster):
    server = cluster.hearsay("server").start()
    pod = cluster.hearsay("pod", "--join", server.address, "--data-dir", cluster.directory / "pod").start()
    pod.ask("wait", "--members", "2")
    assert pod.ask("kv", "put", "a", "1", "--wait", "all").stderr == ""
    server.kill()
    wait_until("the server has failed", lambda: statuses(pod).get("server") == "failed", 60)
    for command in (["kv", "put", "a", "2"], ["state", "set", "a", "2"], ["event", "go"], ["file", "put", __file__]):
        assert "were not counted: server" in pod.ask(*command, "--wait", "all").stderr


def test_a_full_agent_logs_that_it_is_full_and_fetches_the_rest_when_it_gets_room(cluster):
    server = cluster.hearsay("server").start()
    server.ask("kv", "put", "large", "x" * 100_000)
    config = cluster.directory / "pod.toml"
    config.write_text('[kv]\nbytes_max = "64KiB"\n')
    pod = job(cluster, "pod", server, "--config", config, "--set", "state.sync_interval=1h")
    wait_until("it warns", lambda: "has no room for a write of another" in pod.log_text(), 60)
    config.write_text('[kv]\nbytes_max = "1MiB"\n')
    pod.ask("reload")
    wait_until("it is complete", lambda: pod.ask("wait").stderr == "", 60)
    assert len(pod.ask("kv", "get", "large").stdout) == 100_000


def test_an_agent_without_room_is_no_complete_source_also_after_its_restart(cluster):
    server = cluster.hearsay("server").start()
    server.ask("kv", "put", "large", "x" * 100_000)
    pod = job(cluster, "pod", server, "--set", "kv.bytes_max=64KiB", "--data-dir", cluster.directory / "pod")
    pod.end(signal.SIGTERM)
    server.process.send_signal(signal.SIGSTOP)
    pod.start()
    newcomer = job(cluster, "newcomer", pod)
    for agent in (pod, newcomer):
        assert "may exist" in agent.ask("kv", "get", "large", check=False).stderr
    assert "has copied its keys from pod," in newcomer.log_text()
    server.process.send_signal(signal.SIGCONT)
    wait_until("it is complete", lambda: newcomer.ask("wait").stderr == "", 90)
    assert len(newcomer.ask("kv", "get", "large").stdout) == 100_000


def test_a_rotation_waits_for_a_killed_ephemeral_member_to_be_forgotten(cluster):
    key = ["--encrypt", base64.b64encode(bytes(range(32))).decode()]
    server = cluster.hearsay("server", *key, "--data-dir", cluster.directory / "server", profile="lan").start()
    job(cluster, "pod", server, *key, "--set", "ephemeral=true").kill()
    wait_until("it is down", lambda: statuses(server).get("pod") in ("failed", None), 60)
    server.ask("keys", "rotate")


def test_consul_does_not_confirm_a_deletion_that_it_cannot_make(cluster):
    server = cluster.hearsay("server").start()
    server.ask("kv", "put", "large", "x" * 100_000)
    server.ask("kv", "put", "small", "1")
    consul = server.address.split(":")[0] + ":18500"
    job(cluster, "pod", server, "--set", "kv.bytes_max=64KiB", "--set", f"consul={consul}")

    def status_of(method, key):
        try:
            with urllib.request.urlopen(urllib.request.Request(f"http://{consul}/v1/kv/{key}", method=method), timeout=30) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code
    assert [status_of("GET", "small"), status_of("GET", "large"), status_of("DELETE", "large")] == [200, 503, 503]


def test_an_agent_without_room_for_all_services_does_not_deny_them(cluster):
    server = cluster.hearsay("server").start()
    server.ask("state", "set", "notes", "x" * 100_000)
    server.ask("service", "register", "web", "--port", "80")
    limits = ["--set", "state.total_bytes_max=64KiB", "--set", "state.node_bytes_max=32KiB"]
    pod = cluster.hearsay("pod", "--join", server.address, *limits).start()
    assert "(state.total_bytes_max)" in pod.ask("wait").stderr
    assert "the answer may be incomplete" in pod.ask("services").stderr
    assert "may exist" not in pod.ask("kv", "get", "missing", check=False).stderr
    server.ask("leave")
    wait_until("it is complete", lambda: pod.ask("wait").stderr == "", 60)


def test_a_sync_keeps_its_files_if_its_incomplete_agent_ends(cluster):
    server = cluster.hearsay("server").start()
    server.ask("kv", "put", "app/limit", "250")
    server.process.send_signal(signal.SIGSTOP)
    folder = cluster.directory / "app"
    pod = cluster.hearsay("pod", "--join", server.address).start()
    pod.ask("kv", "put", "app/own", "1")
    log = cluster.directory / "sync.log"
    with log.open("w") as errors:
        sync = subprocess.Popen([HEARSAY, "kv", "sync", folder, "--prefix", "app/", "--http", pod.http], stderr=errors)
    try:
        wait_until("it waits", lambda: "waiting until the agent has the whole" in log.read_text(), 60)
        pod.kill()
        time.sleep(2)  # in which it would have written the partial copy
        assert not (folder / "own").exists()
        server.process.send_signal(signal.SIGCONT)
        pod.start()
        wait_until("it is written", (folder / "limit").exists, 90)
    finally:
        sync.terminate()
        sync.wait()
