"""The life of roles and tokens: creation, restarts, reloads, revocation and accidents."""
import http.client
import os
import random
import subprocess

import pytest

from support.cluster import ANSWER_SECONDS, HEARSAY, SERF, wait_until
from support.disks import fill

ROLE = '[[access_role]]\nname = "app"\nwrite = ["kv:app/", "kv:one", "file:app/*"]\n'


def start(cluster, roles=ROLE, data=None):
    config, read_token = cluster.directory / "agent.toml", cluster.directory / "read"
    agent = cluster.hearsay("n1", "--config", config, "--data-dir", data or cluster.directory / "data")
    read_token.write_text("r" * 20)
    head = f'http_read_token_file = "{read_token}"\nconsul = "{agent.ip}"\nserf_rpc = "{agent.ip}"\nserf_rpc_auth = "key"\n'
    agent.set_roles = lambda text: config.write_text(head + text)
    agent.set_roles(roles)
    return agent.start()


def create(agent):
    return agent.ask("token", "create", "--role", "app").stdout.strip()


def send(agent, token, target="/v1/kv?prefix=app/", port=7980, method="GET", body=None):
    connection = http.client.HTTPConnection(agent.ip, port, timeout=ANSWER_SECONDS)
    connection.request(method, target, body, {"Authorization": f"Bearer {token}", "Hearsay-On-Behalf": "test"})
    return connection


def works(agent, token):
    return send(agent, token).getresponse().status == 200


def test_commands_work_within_a_role_and_name_what_is_missing(cluster, monkeypatch):
    agent, folder = start(cluster), cluster.directory
    (folder / "token").write_text(create(agent))
    (folder / "large").write_bytes(os.urandom(5 << 20))
    monkeypatch.setenv("HEARSAY_HTTP_TOKEN_FILE", str(folder / "token"))
    for command in ("kv put app/a 1 --wait all", "kv put one 1", f"kv sync {folder}/keys --prefix app --once",
                    f"file put {folder}/large --as app/large --wait all", f"file sync {folder}/files --prefix app --once"):
        agent.ask(*command.split())
    assert (folder / "files/large").read_bytes() == (folder / "large").read_bytes()
    assert "refused a request" not in agent.log_text()
    assert "waiting: the role" in agent.ask("leader", "jobs", "--wait", "--timeout", "0s", check=False).stderr
    assert agent.json("kv", "get", "one")["value"] == "1"
    assert agent.json("token", "show") == {"change": False, "roles": ["app"], "read": [], "write": ["kv:app/*", "kv:one", "file:app/*"],
                                           "token_id": (folder / "token").read_text()[5:13]}
    assert 'the role app may not write "kv:db/a"' in agent.ask("kv", "put", "db/a", "1", check=False).stderr
    wait_until("the log has it", lambda: 'may not write "kv:db/a"' in agent.log_text())
    assert "it may read kv:app/*" in agent.ask("kv", "list", "app", check=False).stderr
    assert "file sync: the role" in agent.ask("file", "sync", f"{folder}/all", "--once", check=False).stderr
    assert "no token is sent" in agent.ask("token", "revoke", (folder / "token").read_text(), "--token-file", "/dev/null").stderr
    assert "revoked" in agent.ask("kv", "put", "app/a", "2", check=False).stderr, "not even root gets more by a revocation"


def test_exactly_the_living_tokens_work_through_crashes_and_reloads(cluster):
    agent, chance, tokens, has_role = start(cluster), random.Random(1), {}, True
    for _ in range(60):
        step, living = chance.choice(["create", "create", "revoke", "crash", "reload"]), [one for one in tokens if tokens[one]]
        if step == "create" and has_role:
            tokens[create(agent)] = True
        elif step == "revoke" and living:
            agent.ask("token", "revoke", token := chance.choice(living))
            tokens[token] = False
        elif step == "crash":
            agent.kill()
            agent.start()
        elif step == "reload":
            agent.set_roles(ROLE * (has_role := chance.random() < 0.7))
            agent.ask("reload")
        assert {one: works(agent, one) for one in tokens} == {one: lives and has_role for one, lives in tokens.items()}
    shown = agent.log_text() + agent.ask("token", "list").stdout + (cluster.directory / "data/tokens.json").read_text()
    assert len(tokens) > 5 and not [one for one in tokens if one[-64:] in shown]


@pytest.mark.parametrize("how", ["revoke", "reload"])
def test_streams_and_waiting_requests_end_with_their_permission(cluster, how):
    agent = start(cluster, '[[access_role]]\nname = "app"\nread = ["*"]\n')
    token = create(agent)
    agent.ask("kv", "put", "a", "1")
    index = send(agent, token, "/v1/kv/a", 8500).getresponse().getheader("X-Consul-Index")
    stream, other = (send(agent, one, "/v1/kv?watch=true").getresponse() for one in (token, "r" * 20))
    waiting = [send(agent, token, "/v1/kv/b?wait_change="), send(agent, token, f"/v1/kv/a?index={index}", 8500)]
    with subprocess.Popen([SERF, "monitor", f"-rpc-addr={agent.ip}:7373", f"-rpc-auth={token}"], stdout=subprocess.PIPE) as serf:
        try:
            assert b"[" in serf.stdout.readline()
            wait_until("Consul's read waits", lambda: agent.info()["node"]["consul"]["waiting"])
            agent.set_roles(ROLE)
            agent.ask(*(["reload"] if how == "reload" else ["token", "revoke", token]))
            serf.communicate(timeout=ANSWER_SECONDS)
        finally:
            serf.kill()
    agent.ask("kv", "put", "b", "afterwards")
    assert [one.getresponse().status for one in waiting] == [403, 403]
    assert b"afterwards" not in stream.read()
    assert any(b"afterwards" in line for line in other)
    assert agent.info()["node"]["access"]["refused_total"] == 3


def test_users_groups_and_token_files_have_a_role(cluster):
    file = cluster.directory / "app.token"
    file.write_bytes(b"\xef\xbb\xbf" + b"t" * 20 + b"\r\n")
    agent = start(cluster, ROLE + f'read = "members"\nusers = ["daemon", "4711", "no-such"]\ngroups = ["bin"]\ntoken_files = ["{file}"]\n')
    for user, has_role in ("daemon", True), (4711, True), ("bin", True), (4712, False):
        def succeeds(*command, user=user):
            return subprocess.run(command, user=user, capture_output=True, timeout=ANSWER_SECONDS).returncode == 0
        for port in 7980, 8500:
            assert succeeds("curl", "-f", "-XPUT", f"{agent.ip}:{port}/v1/kv/app/a") == has_role
            assert not succeeds("curl", "-f", "-XPUT", f"{agent.ip}:{port}/v1/kv/db/a")
        assert succeeds(SERF, "members", f"-rpc-addr={agent.ip}:7373") == has_role
        assert not succeeds(SERF, "leave", f"-rpc-addr={agent.ip}:7373")
    assert works(agent, "t" * 20)
    file.unlink()
    warnings = agent.ask("reload").stderr
    assert 'no user "no-such"' in warnings and str(file) in warnings
    assert not works(agent, "t" * 20)
    file.write_text("t" * 20)
    assert "does not know the token" in agent.ask("kv", "put", "db/a", "1", "--token-file", file, check=False).stderr, "root, too"


def test_a_sync_says_that_it_is_refused_and_takes_a_new_token(cluster):
    agent, (file, log, keys) = start(cluster), (cluster.directory / name for name in ("token", "sync.log", "keys"))
    file.write_text(create(agent))
    agent.ask("kv", "put", "app/a", "1")
    with log.open("w") as errors, subprocess.Popen([HEARSAY, "kv", "sync", keys, "--prefix", "app", "--token-file", file],
                                                   env=agent.environment(), stderr=errors) as sync:
        try:
            wait_until("it has the key", (keys / "a").exists)
            agent.ask("token", "revoke", file.read_text())
            agent.ask("kv", "put", "app/a", "2")
            wait_until("it says why it is behind", lambda: "revoked" in log.read_text())
            file.write_text(create(agent))
            wait_until("it continues", lambda: (keys / "a").read_text() == "2")
        finally:
            sync.kill()


def test_errors_suggest_no_ids_that_a_role_may_not_read(cluster):
    agent, file = start(cluster, '[[access_role]]\nname = "app"\nwrite = ["service:web"]\n'), cluster.directory / "token"
    file.write_text(create(agent))
    agent.ask("service", "register", "payroll", "--ttl", "1m")
    for command in "deregister payrol", "report other passing", "maintenance other --end":
        error = agent.ask("service", *command.split(), "--token-file", file, check=False).stderr
        assert "there is no" in error and "payroll" not in error
    agent.set_roles("")
    assert "there is no role app any more" in agent.ask("reload").stderr


def test_a_revocation_on_a_full_disk_holds_and_is_saved_later(cluster, small_disk):
    agent = start(cluster, data=small_disk / "data")
    token = create(agent)
    fill(small_disk)
    assert agent.ask("token", "create", "--role", "app", check=False).stdout == ""
    assert "valid again after a restart" in agent.ask("token", "revoke", token, check=False).stderr
    assert not works(agent, token) and agent.info()["node"]["access"]["file_fault"]
    (small_disk / "filler").unlink()
    wait_until("it is saved", lambda: not agent.info()["node"]["access"]["file_fault"])
    agent.kill()
    assert agent.start().json("token", "list")["tokens"] == []


def test_a_file_that_cannot_be_used_stays_and_gives_no_access(cluster):
    agent, file = start(cluster), cluster.directory / "data/tokens.json"
    token, whole = create(agent), file.read_text()
    for text in whole[:40], whole.replace('"format":1', '"format":2'):
        agent.kill()
        file.write_text(text)
        assert "tokens.json cannot be used" in agent.start().ask("token", "create", "--role", "app", check=False).stderr
        assert not works(agent, token) and file.read_text() == text


def test_doubtful_permissions_get_a_warning(cluster):
    warnings = start(cluster, ROLE + 'read = ["kv:app/a", "kv:/db/*", "kv:web/*"]\n').ask("reload").stderr
    assert "no exceptions" in warnings and '"kv:/db/*" is taken letter by letter' in warnings and "web" not in warnings


def test_a_health_check_cannot_create_a_token(cluster):
    agent = start(cluster, '[[access_role]]\nname = "app"\nwrite = ["*"]\n')
    assert send(agent, create(agent), "/v1/tokens", method="POST", body='{"role":"app"}').getresponse().status == 403


@pytest.mark.parametrize(("permission", "cause"), [
    ("services:web", "is not a permission"), ("kv", "has no name"), ("agent:n1", "takes no name"), ("members", "can only be read"),
    ("service:web.service.consul", "matches no service"),
    ("kv:a/*/b", "only a * at the end"), ("kv:a, kv:b", "has a comma"), ("kv:_files/a", '"file:a"'), ("query:_serf*", "hearsay itself")])
def test_a_permission_that_cannot_mean_what_it_says_is_refused(tmp_path, permission, cause):
    (tmp_path / "agent.toml").write_text(f'[[access_role]]\nname = "a"\nwrite = ["{permission}"]\n')
    done = subprocess.run([HEARSAY, "agent", "--check", "--config", tmp_path / "agent.toml"], capture_output=True, text=True)
    assert done.returncode and cause in done.stderr
