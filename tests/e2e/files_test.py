"""Files that spread between real agents, and what goes wrong meanwhile (docs/files.md)."""
import base64
import hashlib
import json
import os
import shutil
import signal
import subprocess
import threading
import urllib.error
import urllib.request

import pytest

from support.cluster import wait_until
from support.files import MIB, all_have, figures, got, holder, holders, made, status, stored, together

KEY = base64.b64encode(bytes(range(32))).decode()


def slow_origin(cluster, name="n1", rate="300kB"):
    """An agent with a low rate, and a function that lifts it."""
    config = cluster.directory / f"{name}.toml"
    config.write_text(f'[files]\nrate = "{rate}"\n')
    agent = holder(cluster, name, "--config", config)

    def lift():
        config.write_text("[files]\nrate = 0\n")
        agent.ask("reload")

    return agent, lift


def spoil(path, offset):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(b"rot")


@pytest.mark.parametrize("family", ["swim", "heartbeat"])
def test_a_file_reaches_all_and_goes_with_its_key(cluster, family):
    agents = holders(cluster, 5, "--family", family, encrypt=KEY)
    source = made(cluster, 12 * MIB + 1)
    source.chmod(0o751)
    said = agents[0].ask("file", "put", str(source), "--as", "web/app", "--wait", "all").stdout
    assert said.startswith("web/app  13 MB  5 of 5 members after")
    assert got(agents[3], "web/app") == source.read_bytes()
    assert (cluster.directory / "n4.out").stat().st_mode & 0o777 == 0o751
    assert status(agents[2], "web/app")["file"]["sha256"] == hashlib.sha256(source.read_bytes()).hexdigest()
    agents[2].says("the file web/app is here")

    received = figures(agents[1])["bytes_received_total"]
    agents[4].ask("file", "put", str(source), "--as", "web/same", "--wait", "all")
    assert figures(agents[1])["bytes_received_total"] < received + 6 * MIB, "equal contents are kept once"
    agents[1].ask("file", "delete", "web/app")
    wait_until("one name is left", lambda: [file["name"] for file in agents[3].json("file", "list")["files"]] == ["web/same"])
    assert got(agents[3], "web/same") == source.read_bytes()
    agents[1].ask("file", "delete", "web/same")
    wait_until("the disks are empty", lambda: not list(cluster.directory.glob("n*/files/*")))


def test_a_put_right_after_a_deletion_does_not_believe_old_reports(cluster):
    n1, n2 = holders(cluster, 2, profile="lan")
    source = made(cluster, 1000)
    n1.ask("file", "put", str(source), "--wait", "all")
    n2.process.send_signal(signal.SIGSTOP)
    n1.api("DELETE", "/v1/files/app.bin")
    n1.ask("file", "put", str(source))
    held = status(n1)["held"]
    n2.process.send_signal(signal.SIGCONT)
    assert held == 1
    all_have(n1, 2)
    assert stored(n2).exists()


def test_the_origin_is_killed_half_way_and_comes_back(network_cluster):
    cluster = network_cluster
    origin, lift = slow_origin(cluster, rate="1MB")
    _, n2, n3 = together(cluster, origin, holder(cluster, "n2"), holder(cluster, "n3"))
    source = made(cluster, 30 * MIB)
    origin.ask("file", "put", str(source))
    wait_until("something has come", lambda: status(n2)["file"]["bytes_here"] >= 2 * MIB)
    origin.kill()
    wait_until("the status says why", lambda: "n3: nothing from anybody for" in status(n2)["line"])
    target = cluster.directory / "half"
    failed = n2.ask("file", "get", "app.bin", "--to", str(target), "--timeout", "200ms", check=False)
    assert failed.returncode == 1 and "nothing from anybody" in failed.stderr and not target.exists()
    origin.start()
    lift()
    all_have(n2, 3)
    assert got(n3) == source.read_bytes()


def test_a_restart_goes_on_where_it_was_and_a_reload_changes_the_rate(cluster):
    n2, lift = slow_origin(cluster, "n2", "1MB")
    n1, _ = together(cluster, holder(cluster, "n1"), n2)
    source = made(cluster, 60 * MIB)
    n1.ask("file", "put", str(source))
    here = wait_until("something has come", lambda: (bytes := status(n2)["file"]["bytes_here"]) >= 4 * MIB and bytes)
    assert here < 40 * MIB, "the rate limits what a member asks for"
    target = cluster.directory / "target"
    get = subprocess.Popen([n2.program, "file", "get", "app.bin", "--to", target, "--timeout", "90s"], env=n2.environment())
    wait_until("more has come", lambda: status(n2)["file"]["bytes_here"] >= here + 3 * MIB)
    n2.kill()
    n2.start()
    lift()
    assert get.wait(timeout=100) == 0 and target.read_bytes() == source.read_bytes()
    assert figures(n2)["bytes_received_total"] <= 60 * MIB - here


def test_a_full_disk_is_named_and_holds_nobody_back(network_cluster):
    cluster = network_cluster
    disk = cluster.directory / "disk"
    disk.mkdir()
    # The mount is the agent's own, and ends with it.
    n3 = holder(cluster, "n3", "--set", f"files.dir={disk}/files", "--set", "files.bytes_max=1GB")
    command = n3.command
    n3.command = lambda: ["unshare", "-m", "sh", "-c", f'mount -t tmpfs -o size=8m tmpfs {disk} && exec "$@"', "sh", *command()]
    n1, n2, _ = together(cluster, holder(cluster, "n1"), holder(cluster, "n2"), n3)
    filler = f"/proc/{n3.process.pid}/root{disk}/filler"
    with open(filler, "wb") as file:
        file.write(bytes(5 * MIB))
    source = made(cluster, 4 * MIB)
    n1.ask("file", "put", str(source))
    wait_until("the status says why", lambda: status(n2)["line"].startswith("2 of 3 have it; n3: disk full, lacks 1."))
    assert n2.ask("file", "status", "app.bin", check=False).returncode == 3
    refused = n3.ask("file", "put", str(made(cluster, 5 * MIB, "other")), check=False)
    assert refused.returncode == 1 and "disk full, lacks" in refused.stderr
    os.unlink(filler)
    all_have(n1, 3)
    assert got(n3) == source.read_bytes()


def test_a_member_that_serves_wrong_bytes_is_named_and_repairs_its_copy(network_cluster):
    cluster = network_cluster
    n1, n2 = holders(cluster, 2)
    source = made(cluster, 3 * MIB)
    n1.ask("file", "put", str(source), "--wait", "all")
    spoil(stored(n2), MIB + 5)
    n1.end(signal.SIGTERM)
    n3 = holder(cluster, "n3", "--join", n2.address).start()
    n3.says("n2 sent wrong bytes")
    n2.says("the copy on this disk is damaged")
    assert status(n3)["file"]["state"] == "coming"
    n1.start()
    all_have(n3, 3)
    assert stored(n2).read_bytes() == stored(n3).read_bytes() == source.read_bytes()


def test_get_never_gives_rotten_bytes_and_a_deleted_copy_comes_again(cluster):
    n1, n2 = holders(cluster, 2)
    source = made(cluster, 3 * MIB)
    n1.ask("file", "put", str(source), "--wait", "all")
    spoil(stored(n2), 2 * MIB)
    assert got(n2) == source.read_bytes()
    all_have(n1, 2)
    stored(n1).unlink()
    assert got(n1) == source.read_bytes()
    all_have(n2, 2)
    shutil.rmtree(cluster.directory / "n2/files")
    assert got(n2) == source.read_bytes(), "the directory is made again"


def test_an_update_during_an_update(network_cluster):
    cluster = network_cluster
    origin, lift = slow_origin(cluster)
    _, n2, n3 = together(cluster, origin, holder(cluster, "n2"), holder(cluster, "n3"))
    origin.ask("file", "put", str(made(cluster, 1000, "v1")), "--as", "app.bin", "--wait", "all")
    first = stored(n3)
    waiting = subprocess.Popen([*origin.prefix, origin.program, "file", "put", made(cluster, 20 * MIB, "v2"), "--as", "app.bin",
                                "--wait", "all"], env=origin.environment(), stderr=subprocess.PIPE, text=True)
    wait_until("the second is coming", lambda: status(n3)["file"]["size"] == 20 * MIB and status(n3)["file"]["bytes_here"])
    assert first.exists(), "the old version stays until the new one is whole"
    third = made(cluster, 3 * MIB, "v3")
    n2.ask("file", "put", str(third), "--as", "app.bin", "--wait", "all")
    assert "another version was put on n2" in waiting.communicate(timeout=30)[1] and waiting.returncode == 1
    assert got(origin) == third.read_bytes()
    wait_until("the third and one whole earlier one are left", lambda: len(list(cluster.directory.glob("n*/files/*"))) == 3 * 4)
    assert first.exists()


def test_a_member_that_was_away_catches_up(cluster):
    n1, n2, n3 = holders(cluster, 3)
    n1.ask("file", "put", str(made(cluster, 100, "old")), "--wait", "all")
    n3.kill()
    n1.ask("file", "delete", "old")
    sources = [made(cluster, MIB + i, f"f{i}") for i in range(5)]
    for source in sources:
        n1.ask("file", "put", str(source), "--wait", "2")
    wait_until("the deletion does not end with n1", lambda: len(n2.json("file", "list")["files"]) == 5)
    n1.kill()
    n3.start()
    for source in sources:
        assert got(n3, source.name) == source.read_bytes()
    wait_until("the deleted one is gone", lambda: len(list(cluster.directory.glob("n3/files/*"))) == 5 * 2)


def test_a_file_that_changes_while_it_is_read_is_not_put(cluster):
    (n1,) = holders(cluster, 1)
    source = made(cluster, 9 * MIB)
    n1.process.send_signal(signal.SIGSTOP)
    put = subprocess.Popen([n1.program, "file", "put", source], env=n1.environment(), stderr=subprocess.PIPE, text=True)
    fds = f"/proc/{put.pid}/fd/"
    wait_until("it has opened the file and asks", lambda: any(os.readlink(fds + fd).startswith("socket") for fd in os.listdir(fds)))
    with open(source, "ab") as file:
        file.write(b"more")
    n1.process.send_signal(signal.SIGCONT)
    assert "has changed while it was read" in put.communicate(timeout=30)[1] and put.returncode == 1
    assert n1.json("file", "list")["files"] == []
    wait_until("nothing is left", lambda: not list(cluster.directory.glob("n1/files/*")))


def test_each_zone_fetches_about_one_copy(cluster):
    agents = together(cluster, *[holder(cluster, f"{zone}{i}", "--zone", zone) for zone in ("eu", "us") for i in range(3)])
    wait_until("all are known to hold files", lambda: len(agents[0].api("GET", "/v1/state?key=_files")["states"]) == 6)
    size = 40 * MIB
    agents[0].ask("file", "put", str(made(cluster, size)), "--wait", "all")

    def crossed():
        us = [figures(agent) for agent in agents[3:]]
        return sum(one["bytes_received_total"] - one["bytes_sent_total"] for one in us) / size

    wait_until("about one copy has crossed", lambda: 0.9 < crossed() < 1.5, within=5)


def test_only_members_with_the_tags_fetch_and_others_are_not_counted(cluster):
    n1, n2, n3, n4 = together(cluster, holder(cluster, "n1"), holder(cluster, "n2", tags={"role": "web"}), holder(cluster, "n3"),
                              cluster.hearsay("n4", tags={"role": "web"}))
    source = made(cluster, MIB)
    said = n1.ask("file", "put", str(source), "--where", "role=web", "--wait", "all").stdout
    assert "1 of 1 member after" in said and "not counted: 1 that cannot hold files" in said
    assert "only for members with role=web" in n3.ask("file", "get", "app.bin", "--to", "x", check=False).stderr
    assert "--data-dir" in n4.ask("file", "put", str(source), check=False).stderr
    assert not list(cluster.directory.glob("n3/files/*"))
    n3.put_tags({"role": "web"})
    assert got(n3) == source.read_bytes()


def test_signed_files(cluster):
    key = cluster.directory / "me.pem"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
    public = subprocess.run([holder(cluster, "unused").program, "kv", "sign", "--public", "--key", key], capture_output=True, text=True).stdout
    config = cluster.directory / "signers.toml"
    config.write_text(f'[kv.signers]\n"_files/" = "{public.strip()}"\n')
    n1, n2 = holders(cluster, 2, "--config", config)
    source = made(cluster, 1000)
    assert "demands a signature" in n1.ask("file", "put", str(source), check=False).stderr
    n1.ask("file", "put", str(source), "--key", str(key), "--wait", "all")
    assert got(n2) == source.read_bytes()
    n1.ask("file", "put", str(made(cluster, 10, "v2")), "--as", "app.bin", "--key", str(key), "--wait", "all")
    assert "demands a signature" in n2.ask("file", "rollback", "app.bin", check=False).stderr
    n2.ask("file", "rollback", "app.bin", "--key", str(key), "--wait", "all")
    assert got(n1) == source.read_bytes()
    assert "demands a signature" in n2.ask("file", "delete", "app.bin", check=False).stderr
    n2.ask("file", "delete", "app.bin", "--key", str(key))
    wait_until("the disks are empty", lambda: not list(cluster.directory.glob("n*/files/*")))


def test_sync_switches_a_directory_and_runs_its_commands(cluster):
    n1, n2 = holders(cluster, 2)
    target, runs = cluster.directory / "srv", cluster.directory / "runs"
    big = made(cluster, 5 * MIB)
    n1.ask("file", "put", str(big), "--as", "web/lib/big", "--wait", "all")
    n1.ask("file", "put", "/bin/sleep", "--as", "web/app", "--wait", "all")
    with subprocess.Popen([n2.program, "file", "sync", target, "--prefix", "web", "--then", f"echo >>{runs}", "--check",
                           '"$HEARSAY_DIR/app" 0'], env=n2.environment(), stderr=subprocess.PIPE, text=True) as sync:
        try:
            wait_until("the first version", lambda: runs.read_text() == "\n")
            assert (target / "lib/big").read_bytes() == big.read_bytes()
            inode = (target / "lib/big").stat().st_ino
            n1.ask("file", "put", "/bin/false", "--as", "web/app")
            assert any("exited with status 1" in line for line in sync.stderr)
            assert subprocess.run([target / "app", "0"]).returncode == 0, "a refused version is not seen"
            n1.ask("file", "put", "/bin/true", "--as", "web/app")
            wait_until("the second version", lambda: runs.read_text() == "\n\n")
            assert (target / "app").read_bytes() == open("/bin/true", "rb").read()
            assert (target / "lib/big").stat().st_ino == inode, "what has not changed is not copied"
            wait_until("the command has ended", lambda: os.readlink(target / "..told") == os.readlink(target / "..data"))
        finally:
            sync.terminate()
    n2.ask("file", "sync", str(target), "--prefix", "web/", "--once", "--then", f"echo >>{runs}")
    assert runs.read_text() == "\n\n"


def test_http_puts_a_small_file_at_once_and_checks_the_parts_of_a_large_one(cluster):
    (n1,) = holders(cluster, 1)

    def call(method, path, body=None):
        try:
            with urllib.request.urlopen(urllib.request.Request(f"http://{n1.http}{path}", body, method=method), timeout=30) as answer:
                return answer.read()
        except urllib.error.HTTPError as error:
            return json.loads(error.read())["error"]["cause"]

    file = json.loads(call("PUT", "/v1/files/etc/motd?mode=600", b"hello"))["file"]
    assert file["mode"] == "600" and call("GET", f"/v1/file-contents/{file['id']}?offset=1") == b"ello"
    upload = "/v1/file-uploads/" + n1.api("POST", "/v1/file-uploads", {"name": "big", "size": 4})["upload"]
    call("PUT", upload + "?offset=0", b"ab")
    assert "in order" in call("PUT", upload + "?offset=0", b"ab")
    assert call("POST", upload) == "only 2 of 4 bytes have come"
    assert "no such upload" in call("POST", upload)
    assert [one["name"] for one in n1.api("GET", "/v1/files")["files"]] == ["etc/motd"]


def test_bad_input_has_its_error(cluster):
    (n1,) = holders(cluster, 1)
    source, huge = made(cluster, 10), cluster.directory / "huge"
    with open(huge, "wb") as file:
        file.truncate(1 << 40)
    for words, says in [([source, "--as", "../etc/passwd"], "no name for a file"), ([huge], "the limit is 64 GiB"),
                        ([cluster.directory], "is a directory"), ([source, "--mode", "4755"], "special bits"),
                        ([source, "--mode", "+x"], "is not a three-digit mode"), (["-"], "--as NAME"),
                        ([source, "--as", "x", "--where", "role=none", "--wait", "all"], "no member is to have it"),
                        ([source, "--as", "x", "--where", "rol=web"], "all would lose the present x"),
                        ([source, "--as", "x", "--wait", "7"], "7 members are wanted, but only 1")]:
        done = n1.ask("file", "put", *map(str, words), check=False)
        assert done.returncode in (1, 2) and says in done.stderr, words
    assert "there is no directory" in n1.ask("file", "get", "x", "--to", str(cluster.directory / "no/x"), check=False).stderr
    empty = subprocess.run([n1.program, "file", "put", "-", "--as", "x"], env=n1.environment(), input="", capture_output=True, text=True)
    assert "nothing came through the pipe" in empty.stderr
    assert "may mean bits" in n1.ask("agent", "--check", "--set", "files.rate=100Mb", check=False).stderr
    n1.ask("kv", "put", "_files/nonsense", "250")
    assert [file["name"] for file in n1.json("file", "list")["files"]] == ["x"]


def test_an_agent_that_has_not_found_its_cluster_does_not_say_that_all_have_it(cluster):
    n1 = holder(cluster, "n1", "--join", f"{cluster.network}.99").start()
    done = n1.ask("file", "put", str(made(cluster, 10)), "--wait", "all", "--timeout", "200ms", check=False)
    assert done.returncode == 1 and "none has answered n1 yet" in done.stdout


def test_a_put_waits_for_an_agent_that_still_seeks_its_first_copy(cluster):
    # Two new agents name each other. The first seeks its peer for 4 s, and a complete copy for 5 s. A read waits 8 s.
    n1 = holder(cluster, "n1", "--join", f"{cluster.network}.12").start()
    n2 = holder(cluster, "n2", "--join", n1.address, ip=f"{cluster.network}.12")
    late_start = threading.Timer(4, n2.launch)
    late_start.start()
    done = n1.ask("file", "put", str(made(cluster, 10)), "--wait", "2", "--timeout", "60s", check=False)
    late_start.join()
    assert done.returncode == 0 and "2 of 2 members" in done.stdout, done.stderr


def test_an_old_backup_leaves_the_files_alone(cluster):
    (n1,) = holders(cluster, 1)
    n1.ask("kv", "put", "limit", "1")
    n1.ask("file", "put", str(made(cluster, 10)))
    backup = cluster.directory / "backup"
    backup.write_text(n1.ask("kv", "export").stdout)
    newer = made(cluster, 20)
    for name in ("app.bin", "other"):
        n1.ask("file", "put", str(newer), "--as", name)
    assert "1 key announces a file" in n1.ask("kv", "import", str(backup), "--replace", "").stderr
    assert got(n1) == got(n1, "other") == newer.read_bytes()


def test_a_disabled_agent_holds_nothing(cluster):
    (n1,) = holders(cluster, 1, "--set", "files.enabled=false")
    assert "files.enabled is false" in n1.ask("file", "put", str(made(cluster, 10)), check=False).stderr
    assert not (cluster.directory / "n1/files").exists()
