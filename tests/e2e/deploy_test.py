"""`kv deploy`, templates and `hearsay sync` on real agents."""
import json
import os
import shutil
import socket
import time

import pytest

from support.cluster import wait_until
from support.fleet import has, rollout, run, seen, write_files

PORTS = "{{#services.app}}{{port}} {{/services.app}}"


def keys(one):
    return run(one, "kv list --keys").split()


def test_a_prefix_becomes_equal_to_a_checkout_with_one_write(fleet):
    one = fleet.add()
    repo = write_files(one.home / "repo", {".git/config": "secret", "sub/.git": "", "old": "1", "conf": "a\nb\nc\n", "a.md": ""})
    run(one, "kv put web-dev/a 1")
    deploy = f"kv deploy {repo} --prefix web --exclude *.md"
    run(one, deploy)
    (repo / "old").rename(repo / "sub/new")
    write_files(repo, {"conf": "a\nB\nc\n"})
    assert run(one, f"{deploy} --dry-run").splitlines()[:-1] == [
        "changed  conf", "      2 - b", "      2 + B", "deleted  old", "added    sub/new"]
    assert keys(one) == ["web-dev/a", "web/conf", "web/old"]
    version = json.loads(run(one, f"{deploy} --format json"))["version"]
    assert {entry["key"]: entry["version"] for entry in one.json("kv", "list", "web/")["entries"]} == {"web/conf": version, "web/sub/new": version}
    assert "already equal" in run(one, deploy)

    assert "--exclude repo/conf matches nothing" in run(one, f"{deploy} --exclude repo/conf")
    assert "no file to deploy" in run(one, f"{deploy} --exclude *", 1)
    assert "empty part" in run(one, f"kv deploy {repo} --prefix /", 2)
    for target, why in (("../data", "not among"), (".git/config", "not among"), (".", "circle"), ("gone", "nowhere")):
        (repo / "link").symlink_to(target)
        assert why in run(one, deploy, 1)
        (repo / "link").unlink()
    assert keys(one) == ["web-dev/a", "web/conf", "web/sub/new"]


def test_the_older_commands_say_where_they_do_otherwise(fleet):
    one = fleet.add()
    repo = write_files(one.home / "repo", {".git/config": "", "start": ""})
    (repo / "start").chmod(0o755)
    for key in ("web/old", "web-dev/a"):
        run(one, f"kv put {key} 1")
    said = run(one, f"kv put web --dir {repo}")
    assert all(text in said for text in ("every member: .git/config", "modes: start", "no such file: web/old"))
    assert "outside of web/: web-dev/a" in run(one, "kv delete --prefix web")


@pytest.mark.parametrize("further_files", [0, 1010])
def test_modes_follow_the_checkout_also_in_a_large_directory(fleet, further_files):
    one = fleet.add()
    repo = write_files(one.home / "repo", {"bin/start": "1", "key": "secret"} | {f"more/{n}": "" for n in range(further_files)})
    fleet.start(one, "kv", "sync", one.home / "web", "--prefix", "web")
    for modes in ({"bin/start": 0o755, "key": 0o600}, {"bin/start": 0o700, "key": 0o644}, {"bin/start": 0o644, "key": 0o640}):
        for name, mode in modes.items():
            (repo / name).chmod(mode)
        run(one, f"kv deploy {repo} --prefix web")
        wait_until("it has the modes", lambda: {name: (one.home / "web" / name).stat().st_mode & 0o777 for name in modes} == modes)
    write_files(repo, {"key": "other secret"})
    assert "secret" not in run(one, f"kv deploy {repo} --prefix web --dry-run")


def test_commands_run_only_for_a_new_output_and_errors_leave_the_last_good_file(fleet):
    one = fleet.add()
    run(one, f"kv put web/conf.mustache '{PORTS}'")
    fleet.start(one, "kv", "sync", one.home / "web", "--prefix", "web", "--templates", "--then", f"cd {one.home}; echo $(cat web/conf) >>seen")
    wait_until("the cause is named", lambda: "no member has registered the service app" in run(one, "kv status"))
    run(one, "service register app --id a --port 1")
    wait_until("it is rendered", lambda: seen(one) == "1\n")
    run(one, "service register app --id a --port 1 --tag unused")
    run(one, "kv put web/conf.mustache '{{! a comment }}" + PORTS + "'")
    wait_until("it has the template", lambda: "comment" in (one.home / "web/.hearsay-templates").read_text())

    run(one, "kv put web/conf.mustache {{prot}}")
    wait_until("the cause is named", lambda: 'conf.mustache:1: the name "prot" is unknown' in run(one, "kv status"))
    run(one, "service register app --id b --port 2")
    wait_until("the former template follows", lambda: seen(one) == "1\n1 2\n")
    one.kill()
    time.sleep(3)
    one.start()
    run(one, "service deregister a")
    wait_until("it follows again", lambda: seen(one) == "1\n1 2\n2\n")


def test_a_flapping_service_runs_the_command_at_a_bounded_rate(fleet):
    one = fleet.add()
    run(one, f"kv put web/conf.mustache '{PORTS}'")
    run(one, "service register app --port 1")
    fleet.start(one, "kv", "sync", one.home / "web", "--prefix", "web", "--templates", "--then", f"date +%s.%N >>{one.home}/seen")
    wait_until("it is rendered", lambda: seen(one))
    for port in range(2, 41):
        one.api("PUT", "/v1/instances/app", {"name": "app", "port": port})
        time.sleep(0.1)
    wait_until("it has the last one", lambda: has(one) == "40 ")
    times = [float(line) for line in seen(one).split()[1:]]
    assert all(later - earlier >= 1 for earlier, later in zip(times, times[1:]))


@pytest.mark.long
def test_a_template_takes_the_stages_and_health_does_not(fleet):
    agents = [fleet.add() for _ in range(3)]

    def deploy(word, wait, status=0):
        repo = write_files(agents[0].home / "repo", {"conf.mustache": "{{keys.web/word}} " + PORTS, "word": word})
        return run(agents[0], f"kv deploy {repo} --prefix web --wait {wait}", status)

    def all_have(*texts):
        wait_until(f"they have {texts}", lambda: sorted(map(has, agents)) == sorted(texts))

    run(agents[0], "service register app --port 1")
    deploy("good", 3)
    for one in agents:
        fleet.sync(one, "--templates", soak="1h")
    all_have(*["good 1 "] * 3)
    wait_until("it is good", lambda: all(rollout(one)["good"] for one in agents))
    deploy("slow", "all")
    all_have("slow 1 ", "good 1 ", "good 1 ")
    run(agents[0], "service register app --port 2")
    all_have("slow 2 ", "good 2 ", "good 2 ")
    for _ in range(2):
        assert "halted in stage 1" in deploy("bad", "applied", 1)
    run(agents[0], "service register app --port 3")
    all_have(*["good 3 "] * 3)
    assert sum("bad" in seen(one) for one in agents) == 1
    assert not any("slow 2 good 1" in seen(one) for one in agents), "going back brings back no former instance"


def test_a_template_that_fails_holds_up_no_other_and_a_wiped_agent_empties_no_list(fleet):
    one = fleet.add()
    repo = write_files(one.home / "repo", {"a.mustache": "{{keys.limit}}", "conf.mustache": PORTS + "{{^services.app}}none{{/services.app}}"})
    for line in ("kv put limit 7", "service register app --port 1", f"kv deploy {repo} --prefix web"):
        run(one, line)
    fleet.sync(one, "--templates")
    fleet.settle()
    run(one, "kv delete limit")
    wait_until("the cause is named", lambda: "keys.limit is missing" in run(one, "kv status"))
    run(one, "service register app --port 2")
    wait_until("the other one follows", lambda: has(one) == "2 ")
    one.kill()
    shutil.rmtree(one.home / "data")
    one.start()
    wait_until("the cause is named", lambda: "may have lost its cluster" in run(one, "kv status"))
    assert (has(one), (one.home / "web/a").read_text()) == ("2 ", "7")


@pytest.mark.long
def test_a_new_machine_waits_for_a_service_of_the_good_version_without_halting_it(fleet):
    first = fleet.add()
    run(first, "service register app --port 1")
    run(first, f"kv put web/conf.mustache '{PORTS}'")
    fleet.sync(first, "--templates")
    fleet.settle()
    run(first, "service deregister app")
    second = fleet.add()
    fleet.sync(second, "--templates")
    time.sleep(25)  # a failure would be a halt after the soak time and 15 s
    run(first, "service register app --port 2")
    fleet.settle()
    assert has(second) == "2 "


def test_a_preview_has_members_tags_and_the_keys_of_a_checkout(fleet):
    one = fleet.add("--tag", "role=db")
    repo = write_files(one.home / "repo", {"t": "{{#members:role=db}}{{name}}={{host}}{{/members:role=db}} {{self.tags.role}} {{keys.web/a}}", "a": "7"})
    assert run(one, f"render {repo}/t --dir {repo} --prefix web") == f"n1={one.ip} db 7"
    assert "keys.web/a is missing or empty" in run(one, f"render {repo}/t", 1)


@pytest.mark.parametrize("source", ["keys", "files"])
def test_a_configured_sync_is_ready_when_its_directory_is(fleet, source):
    one = fleet.add()
    write_files(one.home, {"web.toml": f'dir = "{one.home}/web"\nprefix = "web"\nsource = "{source}"\nthen = "sleep 1000 # $A"', "conf": "1"})
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0hearsay-test-{one.ip}")
        sync = fleet.start(one, "sync", one.home / "web.toml", NOTIFY_SOCKET=f"@hearsay-test-{one.ip}")
        systemd.settimeout(2)
        pytest.raises(TimeoutError, systemd.recv, 100)
        run(one, "kv put web/conf 1" if source == "keys" else f"file put {one.home}/conf --as web/conf")
        systemd.settimeout(60)
        assert (systemd.recv(100), has(one)) == (b"READY=1", "1")
        sync.terminate()
        sync.wait()
        one.kill()
        fleet.start(one, "sync", one.home / "web.toml", NOTIFY_SOCKET=f"@hearsay-test-{one.ip}")
        assert systemd.recv(100) == b"READY=1"


def test_mistakes_in_the_file_of_a_sync_are_named(fleet):
    one = fleet.add()

    def check(lines, status=2):
        write_files(one.home, {"web.toml": '\ufeffdir = "/srv/web"\r\nprefix = "web"\r\n' + lines})
        return run(one, f"sync {one.home}/web.toml --check", status)

    assert check('stages = [1, "50%"]', 0) == check('stages = "1, 50%"', 0)
    assert one.json("sync", str(one.home / "web.toml"), "--check")["stages"] == ["1", "50%"]
    for lines, said in (('than = "a"', "did you mean then?"), ('soak = "1m"', "only with stages"), ("then = a", "web.toml:3: not valid TOML"),
                        ('source = "files"\ntemplates = true', "only with source"), ('stages = "many"', "stage"), ("[sync]", "no tables")):
        assert said in check(lines)
    (one.home / "web.toml").chmod(0o666)
    assert "another user may change" in run(one, f"sync {one.home}/web.toml", 2)
    os.mkfifo(one.home / "pipe.toml")
    (one.home / "pipe.toml").chmod(0o666)
    assert "another user may change" in run(one, f"sync {one.home}/pipe.toml", 2)


def test_a_wiped_agent_that_finds_its_cluster_again_empties_no_list(fleet):
    seed, other = fleet.add(), fleet.add()
    run(other, "service register app --port 1")
    run(other, "kv put web/conf.mustache '" + PORTS + "{{^services.app}}none{{/services.app}}' --wait 2")
    wait_until("it knows the service", lambda: seed.json("services", "app")["instances"])
    fleet.start(seed, "kv", "sync", seed.home / "web", "--prefix", "web", "--templates", "--then", f"cd {seed.home}; cat web/conf >>seen")
    wait_until("it is rendered", lambda: seen(seed))
    seed.kill()
    shutil.rmtree(seed.home / "data")
    seed.start()
    time.sleep(3)
    run(other, "service register app --port 2")
    other.join(seed)
    wait_until("it follows again", lambda: seen(seed).endswith("2 "))
    assert seen(seed) == "1 2 "
