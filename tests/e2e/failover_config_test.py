"""The configuration file of the Redis failover, and its conversion from a sentinel.conf."""
import re
import ssl
import subprocess
import tomllib
from contextlib import closing, suppress

import pytest

from support.cluster import ROOT, wait_until
from support.redis_group import PROGRAM, Client, end, server_program, socket_on

GROUP = '[[group]]\nmembers = ["a", "b", "c"]\nwait = 1\n'
MONITOR = "sentinel monitor a 127.0.0.1 6379 2\n"


def run(*words):
    return subprocess.run([*PROGRAM, *words], capture_output=True, text=True, timeout=60)


def test_it_has_the_version_of_hearsay_also_under_the_paths_of_earlier_releases():
    version = ".".join(re.findall(r"#define HEARSAY_VERSION_\w+ (\d+)", (ROOT / "include/hearsay/version.h").read_text()))
    former = ROOT / "examples/redis_failover"
    assert run("--version").stdout == subprocess.check_output([former / "failover.py", "--version"], text=True) == f"hearsay-failover {version}\n"
    assert "\nreplicaof 127.0.0.1 1\n" in (former / "redis.conf").read_text()


@pytest.mark.parametrize("text, said", [
    ("", "1 to 16 tables"), (GROUP + "silense = 1", "did you mean silence?"), (GROUP + 'silence = "1s"', "a number of seconds"),
    (GROUP + "silence = 3000", "1 to 600"), (GROUP + 'agent = "a:1"', "above the first table"), (GROUP + "ports = { d = 1 }", "ports names d"),
    (GROUP + GROUP, "the name redis"), (GROUP + GROUP + 'name = "b"', "watchdog_port 26380"), (MONITOR, "--from-sentinel"),
    (GROUP + GROUP + 'name = "b"\nwatchdog_port = 2', "the server a:6379"), (GROUP + 'password_file = "none"', "/none: No such file"),
    (GROUP + '[sentinel]\nlisten = ["0.0.0.0:1"]\ntls_cert_file = "a"', "needs tls_listen"), (GROUP + "wait = 2\n", "line 4"),
    (GROUP + '[sentinel]\nlisten = ["0.0.0.0:1"]\npassword = ""', "empty"), (GROUP + "max_lag = 0", "1 to 6000"),
    (GROUP + 'hosts = { a = "a:6379" }', "without ports"), (GROUP + "quorum = 0", "above 0"), (GROUP + "quorum = 4", "as many voters"),
    (GROUP + 'hosts = { a = "x", b = "X" }', "two members"), (GROUP + 'hosts = { a = "localhost" }', "every client"),
    (GROUP + "[hosts]", "belongs in a [[group]]"), (GROUP + "name = \u201ca\u201d", "curly quotes")])
def test_a_mistake_is_named(tmp_path, text, said):
    (tmp_path / "a.toml").write_text(text)
    done = run("--config", tmp_path / "a.toml", "--print-elections", "a")
    assert done.returncode == 1 and said in done.stderr and done.stderr.count("\n") == 1


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_the_example_is_read_as_windows_saves_it(tmp_path, encoding):
    (tmp_path / "a.toml").write_text((ROOT / "packaging/failover.toml").read_text(), encoding=encoding, newline="\r\n")
    assert tomllib.loads(run("--config", tmp_path / "a.toml", "--print-elections", "a, b", "c").stdout) == {
        "leader": [{"name": "redis-failover", "voters": ["a", "b", "c"], "address": "127.0.0.1:26380", "stand": "while_listening"}]}


@pytest.mark.parametrize("text, said", [
    ('requirepass "open', "line 2: a quote"), ("SENTINEL rename-command a CONFIG x", "ACL"), ("sentinel auth-pass b x", "monitor b"),
    ("user default on #abc +@all", "readable password"), ("user app on >a +@all", "2 users"), ("include a.conf", "includes itself"),
    ("port many", "not a number")])
def test_what_cannot_be_converted_is_refused(tmp_path, text, said):
    (tmp_path / "a.conf").write_text(MONITOR + text)
    done = run("--from-sentinel", tmp_path / "a.conf")
    assert (done.returncode, done.stdout) == (1, "") and said in done.stderr


def test_two_groups_of_a_real_sentinel_are_taken_over_without_a_failover_and_served_with_tls(make_group, tmp_path):
    group = make_group(password="a\\b#c")
    a, b, c = group.servers
    certificate, key = tmp_path / "certificate", tmp_path / "key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=redis", "-keyout", key, "-out", certificate], check=True)
    role = re.search(r"needs `(read = .*?)` and `(write = .*?)`", (ROOT / "docs/failover.md").read_text())
    writes = [one.replace("NAME", name).replace("service:my.", "service:my-") for one in tomllib.loads(role[2])["write"] for name in ("redis", "my.cache")]
    ports, caches = {a: 7001, b: 7002, c: 7003}, {}
    for node in group.servers:
        node.config.write_text(f'[[access_role]]\nname = "failover"\n{role[1]}\nwrite = {writes}\n[[access_role]]\nname = "weak"\n{role[1]}\n')
        node.agent.start()
        node.start_server("--replicaof", *(("no", "one") if node is b else (b.agent.ip, 6379)))
        caches[node] = node.spawn("cache.log", server_program(node.directory), "--port", ports[node], "--protected-mode", "no", "--dbfilename", "c.rdb",
                                  "--repl-ping-replica-period", 1, "--repl-diskless-sync-delay", 0, *(() if node is c else ("--replicaof", c.agent.ip, 7003)))
        group.processes.append(caches[node])
    a.agent.join(b.agent, c.agent)
    conf = a.directory / "sentinel.conf"
    conf.write_text(f"requirepass pw\ntls-port 26380\ntls-cert-file {certificate}\ntls-key-file {key}\ntls-ca-cert-file {certificate}\n"
                    f"sentinel monitor redis {b.agent.ip} 6379 2\nsentinel auth-pass redis '{group.password}'\n"
                    f"sentinel monitor my.cache {c.agent.ip} 7003 2\nsentinel down-after-milliseconds my.cache 5000\nsentinel parallel-syncs redis 2\n")
    group.processes.append(sentinel := a.spawn("sentinel.log", server_program(a.directory), conf, "--sentinel"))
    wait_until("Sentinel has rewritten its file", lambda: conf.read_text().count("known-replica") == 4)
    end(sentinel)
    done = a.run_program("--from-sentinel", conf)
    assert "left out: the quorum" in done.stderr and "my.cache has wait = 0" in done.stderr
    assert [(one["wait"], one["silence"], one["max_lag"], one.get("parallel_syncs")) for one in tomllib.loads(done.stdout)["group"]] == [
        (0, 5, 50, None), (1, 30, 300, 2)]
    assert all(one["wait_for_restart"] for one in tomllib.loads(done.stdout)["group"]) and "without `wait_for_restart`" in done.stderr

    with closing(Client(b.agent, group.password)) as client:
        wait_until("it takes writes", lambda: client.call("INCR", "n"))
        for node in group.servers:
            config = node.directory / "failover.toml"
            config.write_text('token_file = "token"\n' + done.stdout)
            (node.directory / "token").write_text(node.agent.ask("token", "create", "--role", "weak").stdout)
            elections = node.run_program("--config", config, "--print-elections", "a,b,c").stdout
            node.config.write_text(node.config.read_text() + elections.replace("stand =", 'lease = "2s"\nstand ='))
            node.agent.ask("reload")
            assert "leader:redis" in node.run_program("--config", config, "--check").stderr
            (node.directory / "token").write_text(node.agent.ask("token", "create", "--role", "failover").stdout)
            assert node.run_program("--config", config, "--check").stderr == ""
            node.start_program(config)
        while "replicas: a, c" not in a.note("status"):
            client.call("INCR", "n")
        client.call("INCR", "n")
    assert not any("replicaof" in node.call("INFO", "commandstats") for node in group.servers)

    def address(name, *identity):
        tls = ssl.create_default_context(cafile=certificate)
        if identity:
            tls.load_cert_chain(*identity)
        with tls.wrap_socket(socket_on(a.agent), server_hostname="redis") as stream:
            stream.connect(("127.0.0.1", 26380))
            stream.sendall(f"AUTH pw\r\nSENTINEL get-master-addr-by-name {name}\r\nQUIT\r\n".encode())
            with stream.makefile() as answers:
                return answers.read().split()[3::2]

    wait_until("both are named", lambda: address("my.cache", certificate, key) == [c.agent.ip, "7003"])
    with suppress(OSError):
        assert not address("redis")
    wait_until("the replicas are ready", lambda: "replicas: a, b" in a.agent.ask("kv", "get", "leaders/my.cache/status", check=False).stdout)
    end(caches[c])
    wait_until("one has failed over", lambda: address("my.cache", certificate, key) in ([a.agent.ip, "7001"], [b.agent.ip, "7002"]))
    assert address("redis", certificate, key) == [b.agent.ip, "6379"]
