"""The shared configuration as people use it: the command line, HTTP, a directory that follows it, and write
permissions."""
import base64
import json
import os
import shutil
import signal
import subprocess

import pytest

from support.cluster import ANSWER_SECONDS, HEARSAY, wait_until
from support.disks import fill


def curl(agent, path, *flags, user=None):
    """Runs curl. Returns (status, headers, body)."""
    done = subprocess.run(["curl", "-s", "-i", "-m", "20", *flags, f"http://{agent.http}{path}"], capture_output=True, check=True,
                          text=True, user=user, timeout=ANSWER_SECONDS)
    head, _, body = done.stdout.partition("\n\n")
    return int(head.split()[1]), head, body


def get(agent, key):
    done = agent.ask("kv", "get", key, check=False)
    return done.stdout if done.returncode == 0 else None


@pytest.mark.parametrize("family", ["swim", "heartbeat"])
def test_one_writes_and_all_have_it(cluster, family):
    agents = [cluster.hearsay(f"n{i}", "--family", family).start() for i in (1, 2, 3)]
    n1, n2, n3 = agents
    for one in (n2, n3):
        one.join(n1)
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "alive"})
    done = n1.ask("kv", "put", "app/limit", "250", "--wait", "all")
    assert done.stdout.startswith("version ") and "held by 3 of 3 members" in done.stdout, done
    assert get(n3, "app/limit") == "250"
    assert n2.ask("kv", "status", "app/limit").stdout.startswith("this version is at 3 of 3 members\n")
    wait_until("all are equal", lambda: n2.ask("kv", "status", check=False).stdout.startswith(
        "all 3 members have the same configuration\n"))
    assert n3.ask("kv", "list").stdout.splitlines()[1].split()[:2] == ["app/limit", "250"]

    # Another cluster imports the backup.
    backup = cluster.directory / "backup"
    backup.write_text(n1.ask("kv", "export").stdout)
    n2.ask("kv", "delete", "app/limit")
    wait_until("it is gone everywhere", lambda: get(n3, "app/limit") is None)
    done = n3.ask("kv", "get", "app/limit", check=False)
    assert done.returncode == 1 and done.stdout == "" and 'no key "app/limit"' in done.stderr, done
    assert n3.ask("kv", "import", str(backup)).stdout == "1 value is written\n"
    wait_until("it is back", lambda: get(n1, "app/limit") == "250")
    backup.write_text('{"key":"a","value":"1"}\n{"key":"b"}\n')
    done = n3.ask("kv", "import", str(backup), check=False)
    assert done.returncode == 1 and 'line 2: it has no "value"' in done.stderr and get(n3, "a") is None, done
    assert "etcd" in n1.ask("kv", "lock", "a", check=False).stderr


def test_http_keeps_conditions_and_only_the_agents_user_writes(cluster):
    n1 = cluster.hearsay("n1").start()
    status, head, _ = curl(n1, "/v1/kv/app/a%20b", "-X", "PUT", "--data-binary", "one")
    assert status == 200, head
    status, head, body = curl(n1, "/v1/kv/app/a%20b")
    tag = next(line.split()[1] for line in head.splitlines() if line.lower().startswith("etag:"))
    assert (status, body) == (200, "one") and tag.endswith('@n1"'), head
    assert curl(n1, "/v1/kv/app/a%20b", "-X", "PUT", "-d", "2", "-H", "If-None-Match: *")[0] == 412
    assert curl(n1, "/v1/kv/app/a%20b", "-X", "PUT", "-d", "two", "-H", f"If-Match: {tag}")[0] == 200
    assert curl(n1, "/v1/kv/app/a%20b", "-X", "PUT", "-d", "3", "-H", f"If-Match: {tag}")[0] == 412
    assert curl(n1, f"/v1/kv/app/a%20b?wait_change={tag.strip(chr(34))}")[2] == "two"

    # As another user of the machine.
    assert curl(n1, "/v1/kv/app/a%20b", user=65534)[2] == "two"
    for path, flags in (("/v1/kv/x", ["-X", "PUT", "-d", "1"]), ("/v1/keys", []), ("/v1/leave", ["-X", "POST"])):
        status, _, body = curl(n1, path, *flags, user=65534)
        assert status == 403 and "user 65534 may not do this here" in body, (path, body)


def test_a_token_gives_others_the_right(cluster):
    token = cluster.directory / "token"
    token.write_text(subprocess.run([HEARSAY, "keygen"], capture_output=True, check=True, text=True).stdout)
    n1 = cluster.hearsay("n1", "--set", f"http_write_token_file={token}").start()
    word = f"Authorization: Bearer {token.read_text().strip()}"
    assert curl(n1, "/v1/kv/x", "-X", "PUT", "-d", "1", "-H", word, user=65534)[0] == 200
    assert curl(n1, "/v1/kv/x", "-X", "PUT", "-d", "1", "-H", word + "x", user=65534)[0] == 403


def test_a_directory_follows_the_configuration(cluster):
    n1, n2 = cluster.hearsay("n1", "--data-dir", "n1").start(), cluster.hearsay("n2").start()
    n1.join(n2)
    files, log = cluster.directory / "files", cluster.directory / "then"
    n1.ask("kv", "put", "app/conf", "good 1")
    n1.ask("kv", "put", "app/sites/a", "a")
    n1.ask("kv", "put", "other", "x")
    sync = subprocess.Popen([HEARSAY, "kv", "sync", files, "--prefix", "app", "--then", f"cat $HEARSAY_DIR/conf >>{log}; echo >>{log}",
                             "--check", "grep good $HEARSAY_DIR/conf || { echo it is bad; exit 1; }"], env=n1.environment(),
                            stdout=subprocess.DEVNULL, stderr=open(cluster.directory / "sync.log", "w", encoding="utf-8"))
    try:
        wait_until("the files are there", lambda: (files / "conf").read_text() == "good 1" and log.exists())
        assert sorted(name for name in os.listdir(files) if name[0] != ".") == ["conf", "sites"]
        n1.ask("kv", "put", "app/conf", "bad")
        said = cluster.directory / "sync.log"
        wait_until("it is refused", lambda: "it is bad" in said.read_text())
        assert (files / "conf").read_text() == "good 1"
        wait_until("others see who refuses it", lambda: "n1 refuses the new version of app/: " in n2.ask("kv", "status", check=False).stdout)
        n1.ask("kv", "put", "app/conf", "good 1")
        wait_until("it does not any more", lambda: "refuses" not in n2.ask("kv", "status", check=False).stdout)
        n1.kill()
        n2.ask("kv", "put", "app/conf", "good 2")
        n2.ask("kv", "delete", "app/sites/a")
        n1.start()
        wait_until("it follows again", lambda: (files / "conf").read_text() == "good 2" and not (files / "sites").exists())
        wait_until("the command ran", lambda: log.read_text() == "good 1\ngood 2\n")
        wait_until("it has ended", lambda: os.readlink(files / "..told") == os.readlink(files / "..data"))
        sync.send_signal(signal.SIGTERM)
        assert sync.wait(ANSWER_SECONDS) == 0
    finally:
        sync.kill()
        sync.wait()
    done = n1.ask("kv", "sync", str(files), "--prefix", "app/", "--once", "--then", f"echo again >>{log}")
    assert done.stdout == "" and "again" not in log.read_text(), "nothing has changed"


def test_a_command_that_failed_runs_again_until_it_succeeds(cluster):
    n1 = cluster.hearsay("n1").start()
    files, allowed, done, said = (cluster.directory / name for name in ("files", "allowed", "done", "said"))
    words = ["kv", "sync", str(files), "--then",
             f"test -e {allowed} && cat $HEARSAY_DIR/conf >>{done} || {{ echo no reload; exit 7; }}"]
    n1.ask("kv", "put", "conf", "1")
    once = n1.ask(*words, "--once", check=False)
    assert once.returncode == 1 and "status 7; it runs again next time\n  no reload" in once.stderr, once
    with open(said, "w", encoding="utf-8") as log:
        sync = subprocess.Popen([HEARSAY, *words], env=n1.environment(), stdout=subprocess.DEVNULL, stderr=log)
    try:
        wait_until("it has failed", lambda: "status 7; it runs again in 10s\n  no reload" in said.read_text())
        n1.ask("kv", "put", "conf", "2")
        wait_until("the new version does not wait", lambda: "status 7 once more; it runs again in 10s" in said.read_text())
        allowed.touch()
        wait_until("it has run again", lambda: done.read_text() == "2")
        assert said.read_text().count("\n  no reload\n") == 1, "the same words once"
        sync.send_signal(signal.SIGTERM)
        assert sync.wait(ANSWER_SECONDS) == 0
    finally:
        sync.kill()
        sync.wait()


def test_a_directory_of_others_is_no_place_for_configuration(cluster):
    n1 = cluster.hearsay("n1").start()
    n1.ask("kv", "put", "conf", "1")
    theirs = cluster.directory / "theirs"
    theirs.mkdir()
    os.chown(theirs, 65534, 65534)
    refused = n1.ask("kv", "sync", str(theirs), "--once", "--then", "true", check=False)
    assert refused.returncode == 1 and "other users may write to" in refused.stderr
    assert not list(theirs.iterdir())


def test_files_stay_with_those_to_whom_they_were_given(cluster):
    n1 = cluster.hearsay("n1").start()
    files = cluster.directory / "files"
    for version in ("1", "2", "3"):
        n1.ask("kv", "put", "tls.key", version)
        n1.ask("kv", "sync", str(files), "--once")
        if version == "1":
            os.chown(files / "tls.key", 65534, 65533)
            (files / "tls.key").chmod(0o640)
    found = (files / "tls.key").stat()
    assert (found.st_uid, found.st_gid, found.st_mode & 0o777) == (65534, 65533, 0o640)
    assert (files / "tls.key").read_text() == "3"


def test_files_follow_again_once_there_is_room(cluster, small_disk):
    n1 = cluster.hearsay("n1").start()
    n1.ask("kv", "put", "app/a", "1")
    files, said = small_disk / "files", cluster.directory / "said"
    with open(said, "w", encoding="utf-8") as log:
        sync = subprocess.Popen([HEARSAY, "kv", "sync", files, "--prefix", "app"], env=n1.environment(), stdout=subprocess.DEVNULL,
                                stderr=log)
    try:
        wait_until("the file is there", lambda: (files / "a").read_text() == "1")
        fill(small_disk)
        n1.ask("kv", "put", "app/a", "2" * 9000)
        wait_until("it is said", lambda: "free some space" in said.read_text())
        assert (files / "a").read_text() == "1"
        (small_disk / "filler").unlink()
        wait_until("it is up to date", lambda: (files / "a").read_text() == "2" * 9000)
        shutil.rmtree(files)
        n1.ask("kv", "put", "app/a", "3")
        wait_until("a directory that was removed is made again", lambda: (files / "a").read_text() == "3")
    finally:
        sync.kill()
        sync.wait()


def test_a_command_that_is_ended_may_clean_up(cluster):
    n1 = cluster.hearsay("n1").start()
    n1.ask("kv", "put", "conf", "1")
    lock = cluster.directory / "lock"
    script = cluster.directory / "reload"
    script.write_text(f"#!/bin/sh\nmkdir {lock} || exit 1\ntrap 'sleep 0.2; rmdir {lock}' EXIT\ntrap 'exit 143' TERM\nsleep 1000\n")
    script.chmod(0o755)
    n1.ask("kv", "sync", str(cluster.directory / "files"), "--once", "--then", f"{script}; touch {lock}", "--command-timeout", "200ms",
           check=False)
    assert not lock.exists()


def test_an_import_may_replace_what_is_there(cluster):
    n1 = cluster.hearsay("n1").start()
    for key in ("app/a", "app/b", "web/a"):
        n1.ask("kv", "put", key, "1")
    backup = cluster.directory / "backup"
    backup.write_text(n1.ask("kv", "export").stdout)
    n1.ask("kv", "put", "app/a", "2")
    n1.ask("kv", "put", "app/new", "2")
    n1.ask("kv", "put", "web/new", "2")
    done = n1.ask("kv", "import", str(backup), "--replace", "app/")
    assert done.stdout == "3 values are written; 1 key that was not among them is deleted\n"
    assert n1.ask("kv", "list", "--keys").stdout.split() == ["app/a", "app/b", "web/a", "web/new"]
    assert get(n1, "app/a") == "1"
    for line in ('{"key":"app/a","value":"x","base64":"AAA"}', '{"key":"app/a","value":"x","ends_ms":99999999999999}'):
        wrong = cluster.directory / "wrong"
        wrong.write_text(line + "\n")
        assert "line 1: it" in n1.ask("kv", "import", str(wrong), check=False).stderr
    assert n1.ask("kv", "import", str(cluster.directory), check=False).returncode == 1
    empty = n1.ask("kv", "import", "/dev/null", "--replace", "", check=False)
    assert empty.returncode == 1 and "every existing key would be deleted" in empty.stderr
    large = cluster.directory / "large"
    large.write_bytes(b"x" * 1_000_000)
    assert curl(n1, "/v1/kv/web/large", "-T", str(large))[0] in (100, 200), "curl asks before it sends so much"
    assert len(get(n1, "web/large")) == 1_000_000


def test_a_directory_is_put_in_one_write_and_deleted_by_its_prefix(cluster):
    n1 = cluster.hearsay("n1").start()
    site = cluster.directory / "site"
    (site / "sites").mkdir(parents=True)
    (site / "nginx.conf").write_text("worker_processes 2;")
    (site / "sites" / "a").write_text("a")
    n1.ask("kv", "put", "website", "stays")
    assert n1.ask("kv", "put", "web", "--dir", str(site)).stdout.startswith("2 keys are written, version ")
    versions = {entry["version"] for entry in n1.json("kv", "list", "web/")["entries"]}
    assert len(versions) == 1 and get(n1, "web/sites/a") == "a"

    # With "@FILE", as in Consul. But some values begin with "@".
    n1.ask("kv", "put", "web/copy", f"@{site}/nginx.conf")
    assert get(n1, "web/copy") == "worker_processes 2;"
    note = n1.ask("kv", "put", "owner", "@team")
    assert "there is no file team" in note.stderr and get(n1, "owner") == "@team"

    assert n1.ask("kv", "delete", "--prefix", "web/", "--dry-run").stdout.endswith("web/sites/a\n3 keys would be deleted\n")
    assert get(n1, "web/copy") is not None
    assert n1.ask("kv", "delete", "--prefix", "", check=False).returncode == 2
    assert n1.ask("kv", "delete", "--prefix", "web/").stdout.startswith("3 keys are deleted, version ")
    assert n1.ask("kv", "list", "--keys").stdout == "owner\nwebsite\n"


def test_what_consul_exports_is_imported_and_its_folders_are_no_files(cluster):
    n1 = cluster.hearsay("n1").start()
    export = cluster.directory / "consul.json"
    export.write_text(json.dumps([{"key": "web/", "flags": 0, "value": ""}, {"key": "web/a", "flags": 0, "value": "MQ=="}], indent="\t"))
    assert n1.ask("kv", "import", str(export)).stdout == "2 values are written\n"
    files = cluster.directory / "files"
    n1.ask("kv", "sync", str(files), "--prefix", "web/", "--once")
    assert (files / "a").read_text() == "1"


def test_a_command_that_hangs_is_ended(cluster):
    n1 = cluster.hearsay("n1").start()
    n1.ask("kv", "put", "conf", "1")
    words = ["kv", "sync", str(cluster.directory / "files"), "--once", "--then", "sleep 1000", "--command-timeout"]
    done = n1.ask(*words, "200ms", check=False)
    assert done.returncode == 1 and "`sleep 1000` was ended after 200ms; it runs again next time" in done.stderr, done
    assert n1.ask(*words, "soon", check=False).returncode == 2


def signer(cluster):
    """Returns a function that signs as `kv sign` does, and a configuration that only accepts its signatures below
    app/."""
    key = cluster.directory / "me.pem"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", str(key)], check=True, capture_output=True)

    def sign(*words, value=""):
        return subprocess.run([str(HEARSAY), "kv", "sign", *words, "--key", str(key)], input=value, text=True,
                              capture_output=True, check=True).stdout

    file = cluster.directory / "signers.toml"
    file.write_text(f'[kv.signers]\n"app/" = "{sign("--public").strip()}"\n')
    return sign, file


def test_guarded_keys_take_only_what_their_signers_signed(cluster):
    sign, file = signer(cluster)
    a, b = (cluster.hearsay(name, "--config", str(file)).start() for name in "ab")
    b.join(a)
    assert "only what one of its signers has signed" in a.ask("kv", "put", "app/limit", "1", check=False).stderr
    old = sign("app/limit", "250")
    assert curl(a, "/v1/kv/app/limit", "-X", "PUT", "--data-binary", old)[0] == 200
    wait_until("b has it", lambda: get(b, "app/limit") == "250")
    assert curl(b, "/v1/kv/app/limit", "-X", "PUT", "--data-binary", sign("app/limit", "--delete"))[0] == 200
    wait_until("a has that", lambda: a.ask("kv", "get", "app/limit", check=False).returncode == 1)
    assert curl(a, "/v1/kv/app/limit", "-X", "PUT", "--data-binary", old)[0] != 200, "an old value is an old one"

    # A member without kv.signers accepts a write that the others refuse.
    c = cluster.hearsay("c").start()
    c.join(a)
    c.ask("kv", "put", "app/size", "1")
    assert ("1 entry was not taken, because nobody in this agent's kv.signers has signed it; set the same kv.signers on all members"
            in a.ask("kv", "repair", "c").stdout)


def test_what_a_key_was_can_be_put_back(cluster):
    agent, other = cluster.started(2)
    for value in ("100", "250"):
        agent.ask("kv", "put", "app/limit", value, "--wait", "all")
    agent.ask("kv", "delete", "app/limit", "--wait", "all")
    former = other.json("kv", "history", "app/limit")["values"]
    assert [one.get("value", "deleted") for one in former] == ["deleted", "250", "100"]
    assert {one["writer"] for one in former} == {agent.name}
    assert other.ask("kv", "history", "app/limit", "--version", former[2]["version"]).stdout == "100"
    wrong = other.ask("kv", "history", "app/limit", "--version", "1.0@x", check=False)
    assert wrong.returncode == 1 and "no version 1.0@x of app/limit is known here" in wrong.stderr


def test_what_changed_of_late_is_told_of_all_keys_and_after_a_restart(cluster):
    agent = cluster.hearsay("a", "--data-dir", str(cluster.directory / "a")).start()
    for key, value in (("app/limit", "250"), ("web/size", "7"), ("app/limit", "25")):
        agent.ask("kv", "put", key, value)
    agent.ask("kv", "delete", "web/size")
    shown = agent.ask("kv", "history").stdout

    def rows(text):
        return [line.split()[3:] for line in text.splitlines()[1:]]

    assert rows(shown) == [["web/size", "(deleted)", "7"], ["app/limit", "25", "250"], ["web/size", "7"], ["app/limit", "250"]]
    agent.end(signal.SIGTERM)
    agent.start()
    assert agent.ask("kv", "history").stdout == shown
    assert rows(agent.ask("kv", "history", "--prefix", "web/").stdout) == rows(shown)[::2]
    assert [key["key"] for key in agent.json("kv", "history", "--since", "1h")["keys"]] == ["app/limit", "web/size"]
    assert agent.ask("kv", "history", "--since", "1ms").stdout == "nothing has changed within 1ms\n"


def test_values_written_apart_stand_side_by_side(cluster):
    a, b = (cluster.hearsay(name, "--set", "kv.siblings=notes/").start() for name in "ab")
    b.join(a)
    cluster.agree({"a": "alive", "b": "alive"})
    a.ask("kv", "put", "notes/x", "one", "--wait", "all")
    b.ask("kv", "put", "notes/x", "two", "--replaces", "1.0@nobody", "--wait", "all")
    shown = a.ask("kv", "get", "notes/x")
    assert shown.stdout == "two" and "`hearsay kv siblings notes/x`" in shown.stderr
    assert a.ask("kv", "siblings").stdout == "notes/x: 2 values\n"
    values = a.json("kv", "siblings", "notes/x")["values"]
    assert [one["value"] for one in values] == ["two", "one"]
    a.ask("kv", "put", "notes/x", "both", "--replaces", values[0]["version"], "--replaces", values[1]["version"], "--wait", "all")
    assert b.ask("kv", "siblings").stdout == "no key has more than one value\n"
    assert b.ask("kv", "get", "notes/x").stderr == ""
    refused = a.ask("kv", "put", "other", "x", "--replaces", "1.0@nobody", check=False)
    assert refused.returncode == 1 and "keeps its latest value only" in refused.stderr


def test_a_backup_loses_nothing(cluster):
    sign, file = signer(cluster)
    a, b, c, d = (cluster.hearsay(name, "--config", str(file), "--set", "kv.siblings=notes/").start() for name in "abcd")
    b.join(a)
    d.join(c)  # an empty second cluster

    def put(agent, key, value):
        path = cluster.directory / "value"
        path.write_bytes(value if isinstance(value, bytes) else value.encode())
        agent.ask("kv", "put", key, "--file", str(path), "--wait", "all")

    def lines(agent):
        """(key, value) of each exported entry."""
        entries = [json.loads(line) for line in agent.ask("kv", "export").stdout.splitlines()]
        return [(one["key"], base64.b64decode(one["base64"]) if "base64" in one else one["value"].encode()) for one in entries]

    old, new, gone = sign("app/limit", "250"), sign("app/limit", "300"), sign("app/gone", "--delete")
    all_values = [("app/gone", gone), ("app/limit", old), ("bytes", bytes([255, 0, 1, 2]) * (1 << 18)), ("control", b"\x01" * (1 << 20)),
                  ("notes/x", "one"), ("notes/x", "two"), ("plain", "\u00fc\n")]
    all_values = [(key, value if isinstance(value, bytes) else value.encode()) for key, value in all_values]
    for key, value in all_values:
        if value != b"two":
            put(a, key, value)
    b.ask("kv", "put", "notes/x", "two", "--replaces", "1.0@nobody", "--wait", "all")
    assert lines(a) == all_values

    backup = cluster.directory / "backup"
    backup.write_text(a.ask("kv", "export").stdout)
    done = c.ask("kv", "import", str(backup)).stdout
    assert done.startswith("7 values are written, in ") and ";" not in done, done
    wait_until("the other cluster has it", lambda: lines(d) == all_values)
    assert get(d, "app/limit") == "250" and get(d, "notes/x") == "two" and get(d, "app/gone") is None

    # A second import duplicates nothing, and keeps values that were signed later.
    put(c, "app/limit", new)
    done = c.json("kv", "import", str(backup))
    assert (done["values"], done["outdated"], done["replaced"]) == (5, 2, 0), done
    all_values[1] = ("app/limit", new.encode())
    assert lines(c) == all_values
    # An agent without siblings keeps the latest value of each key.
    alone = cluster.hearsay("alone").start()
    assert alone.json("kv", "import", str(backup))["replaced"] == 1
    assert lines(alone) == [(key, value) for key, value in lines(a) if value != b"one"]


def test_the_largest_write_fits_a_request_of_those_who_may_write(cluster):
    n1 = cluster.hearsay("n1").start()
    value = base64.b64encode(bytes([255]) * ((1 << 20) - 1)).decode()
    body = cluster.directory / "body"
    body.write_text(json.dumps({"changes": [{"key": key, "base64": value} for key in "ab"]}))
    assert curl(n1, "/v1/kv", "--data-binary", f"@{body}", "-H", "Expect:")[0] == 200
    # The agent refuses by the headers alone.
    large = ["-d", "x", "-H", f"Content-Length: {body.stat().st_size}"]
    assert curl(n1, "/v1/kv", *large, user=65534)[0] == 413
    assert curl(n1, "/v1/events", *large)[0] == 413


def test_nothing_is_written_when_the_command_before_it_has_failed(cluster):
    n1, n2 = cluster.started(2)
    n1.ask("kv", "put", "app/limit", "250", "--wait", "all")
    done = n1.ask("kv", "put", "app/limit", check=False)
    assert done.returncode == 2 and "nothing came on standard input" in done.stderr
    assert get(n1, "app/limit") == "250"
    n2.kill()
    wait_until("n2 has failed", lambda: n1.status_of("n2") == "failed")
    status = n1.ask("kv", "status", check=False)
    assert status.returncode == 3 and "1 more has failed and is not asked" in status.stdout, status
