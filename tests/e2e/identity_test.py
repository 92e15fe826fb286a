"""Identities with real agents: invitations, roles, revocation, and the move from a shared key."""
import base64
import http.client
import json
import os
import pty
import shutil
import signal
import subprocess
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.error import HTTPError

import pytest

from support.cluster import ANSWER_SECONDS, HEARSAY, wait_until
from support.identities import agent, closed_cluster, invite, refusal, run

KEY = "MDEyMzQ1Njc4OWFiY2RlZg=="


def test_members_work_within_their_roles(cluster):
    n1, n2, n3 = closed_cluster(cluster, "web", "web")
    (cluster.directory / "large").write_bytes(os.urandom(3 << 20))
    for line in ("kv put db/a 1", "event go", f"file put {cluster.directory}/large"):
        assert "has the role web, which may not write" in refusal(n2, line)
        run(n1, line + " --wait all")
    wait_until("the handlers know the sender", lambda: (cluster.directory / "senders").read_text().split() == ["n1"] * 3)
    for value in ("1", "x" * 5000):
        run(n2, f"kv put web/a {value} --wait all")
    assert "service:db" in refusal(n2, "service register db --port 1")
    run(n1, "identity certify n2 --role full --wait all")
    run(n2, "service register db --port 1")
    wait_until("the service arrives", lambda: "db" in run(n3, "services"))
    run(n1, "identity certify n2 --role web --wait all")
    assert "db" not in run(n3, "services")
    wait_until("its log says why", lambda: "db is no longer listed" in n2.log_text())
    run(n2, "service deregister db")
    run(n1, "identity certify n2 --role full --wait all")
    wait_until("it does not return with the role", lambda: "db" not in run(n3, "services") + run(n2, "services"))
    run(n1, "identity certify n2 --role web --wait all")
    run(n2, "service register WebShop --port 1")
    with pytest.raises(HTTPError, match="403"):
        n2.api("POST", "/v1/events", {"name": "go"})
    assert "do this on one of the admitters (n1)" in refusal(n2, "revoke n3")
    assert "no shared key" in refusal(n1, "keys rotate")
    assert (n1.data / "identity").stat().st_mode & 0o077 == 0


def test_consul_s_api_applies_a_member_s_role_as_it_does_a_token_s(cluster):
    n1, n2, n3 = closed_cluster(cluster, "web", "web")
    n2.end(signal.SIGTERM)
    config = cluster.directory / "roles.toml"
    config.write_text(f'consul = "{n2.ip}"\n' + config.read_text())
    n2.start()

    def status_of(method, path):
        with closing(http.client.HTTPConnection(n2.ip, 8500, timeout=ANSWER_SECONDS)) as connection:
            connection.request(method, path, "1" if method == "PUT" else None)
            return connection.getresponse().status

    assert status_of("PUT", "/v1/kv/web/a?flags=4") == 200
    wait_until("the flags arrive", lambda: n3.ask("kv", "get", "_consul_flags/web/a", check=False).stdout == "4")
    assert [status_of("DELETE", f"/v1/kv/{key}") for key in ("web/a", "web/missing", "db/missing")] == [200, 200, 403]
    assert [status_of("DELETE", f"/v1/kv/{prefix}?recurse") for prefix in ("web/", "db/")] == [200, 403]
    assert status_of("PUT", "/v1/kv/db/a?flags=4") == 403
    with closing(http.client.HTTPConnection(n2.ip, 8500, timeout=60)) as blocking:
        blocking.request("GET", "/v1/kv/web/later")
        first = blocking.getresponse()
        first.read()
        blocking.request("GET", "/v1/kv/web/later?wait=50s&index=" + first.getheader("X-Consul-Index"))
        run(n1, "revoke n2")
        assert (first.status, blocking.getresponse().status) == (404, 503)
    wait_until("it is told", lambda: "this member is revoked" in n2.log_text())
    assert status_of("PUT", "/v1/kv/web/a") == 403
    assert "revoked" in refusal(n2, "service register web --port 1")
    assert [status_of(method, "/v1/kv/web/missing") for method in ("GET", "DELETE")] == [503, 403]


def test_a_revoked_member_does_not_present_its_copy_as_the_cluster_s(cluster):
    n1, n2 = closed_cluster(cluster, "full")
    run(n1, "kv put old 1 --wait all")
    assert n2.ask("members").stderr == ""
    run(n1, "revoke n2")
    run(n1, "kv put new 2")
    wait_until("it is told", lambda: "this member is revoked" in n2.log_text())
    for _ in ("before a restart", "after it"):
        assert "revoked" in n2.ask("members").stderr
        old = n2.ask("kv", "get", "old")
        assert (old.stdout, "revoked" in old.stderr) == ("1", True)
        assert "revoked" in refusal(n2, "kv get new")
        n2.end(signal.SIGTERM)
        n2.start()
    run(n2, "join --invitation " + n1.json("invite", "--name", "n2", "--role", "full")["invitation"])
    wait_until("it has caught up", lambda: n2.ask("kv", "get", "new", check=False).stdout == "2")
    wait_until("the warning ends", lambda: n2.ask("members").stderr == "")


def test_a_signature_without_its_owner_is_named_as_ignored(cluster):
    n1, _ = closed_cluster(cluster, "full")
    with closing(http.client.HTTPConnection(n1.ip, 7980, timeout=ANSWER_SECONDS)) as connection:
        connection.request("POST", "/v1/identity/revoke", json.dumps({"member": "n2", "signature": "AAAA"}),
                           {"Content-Type": "application/json"})
        answer = connection.getresponse()
    assert (answer.status, answer.getheader("Hearsay-Ignored")) == (200, "signature")


def test_an_owner_without_a_nonce_signs_offline_and_sends_it_to_another_agent_after_a_restart(cluster, tmp_path):
    n1, n2, n3 = closed_cluster(cluster, "full", "full")
    request = {"member": "n3", "role": "web", "write": ["kv:web/*"], "owner": n1.json("identity", "list")["owners"][0]}

    def certify(agent, **fields):
        with closing(http.client.HTTPConnection(agent.ip, 7980, timeout=ANSWER_SECONDS)) as connection:
            connection.request("POST", "/v1/identity/certify", json.dumps(request | fields), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    assert certify(n1, nonce=1) == certify(n1, nonce=1) != certify(n1, nonce=2)
    first, second = (certify(n1)[1]["to_sign"] for _ in range(2))
    assert first != second
    (tmp_path / "text").write_bytes(base64.b64decode(first))
    signature = subprocess.check_output(["openssl", "pkeyutl", "-sign", "-rawin", "-inkey", cluster.directory / "owner.pem",
                                         "-in", tmp_path / "text"])
    n1.kill()
    n1.start()
    cluster.agree({one.name: "alive" for one in cluster.agents})
    assert certify(n2, signature=base64.b64encode(signature).decode(), wait="all")[0] == 200
    assert [one["role"] for one in n3.json("identity", "list")["members"] if one["name"] == "n3"] == ["web"]


def test_a_write_that_is_refused_after_its_role_was_narrowed_does_not_count_as_deleted(cluster):
    n1, n2, n3 = closed_cluster(cluster, "full", "full")
    run(n1, f"identity certify n2 --admitter {n1.owner} --wait all")
    n2.kill()
    cluster.agree({"n1": "alive", "n2": "failed", "n3": "alive"})
    run(n3, "kv put app/limit 250 --wait all")
    run(n1, "identity certify n3 --role web --wait all")
    n1.end(signal.SIGTERM)
    n2.start()
    # n2 refuses the old write, which n3 could have backdated. This one is too large for a rumor, so it shows that a comparison has worked.
    run(n3, "kv put web/large " + "x" * 5000)
    wait_until("n2 has compared with n3", lambda: n2.ask("kv", "repair", "n3", check=False).returncode < 2 and "web/large" in run(n2, "kv list"), 60)
    n1.start()
    wait_until("n1 has compared with n2", lambda: n1.ask("kv", "repair", "n2", check=False).returncode == 0, 60)
    for one in (n1, n2, n3):
        wait_until(f"{one.name} has the key", lambda: one.ask("kv", "get", "app/limit", check=False).stdout == "250")


def test_members_with_limited_roles_take_over_writes_and_pass_them_on(cluster):
    n1, n2, n3, n4 = closed_cluster(cluster, "full", "web", "web")
    run(n1, "kv put db/old 1 --wait all")
    n1.kill()
    n4.kill()
    run(n2, "kv put db/large " + "x" * 5000)
    run(n2, "kv delete db/old")
    run(n2, "leave")
    n3.end(signal.SIGTERM)  # the proofs come back from its disk
    n3.start()
    n4.start()
    wait_until("n4 has caught up", lambda: [one["key"] for one in n4.json("kv", "list")["entries"]] == ["db/large"], 60)
    assert "n2 (proven)" in run(n4, "kv history db/large")
    history = n4.json("kv", "history", "db/old")["values"]
    assert [(one["writer"], one["proven"]) for one in history] == [("n2", True), ("n1", True)]


def test_a_wrong_invitation_gets_its_error_and_changes_nothing(cluster):
    n1, = closed_cluster(cluster)
    n2, twin = agent(cluster, "n2", encrypt=KEY), agent(cluster, "n2")
    short, cancelled = invite(n1, "n2", "--role full --ttl 1s"), n1.json("invite", "--name", "n2", "--role", "web")
    run(n1, f"identity cancel {cancelled['id']}")
    wait_until("it has expired", lambda: not n1.json("identity", "list")["invitations"])
    good = invite(n1, "n2")
    for line, error in [(short, "expired"), (good[:-3], "mistyped"), (invite(n1, "n9"), "is for n9"),
                        (f"join --invitation {cancelled['invitation']}", "cancelled"), (f"join {n1.address}", "requires an identity")]:
        assert error in refusal(n2, line)
    assert len(n1.json("identity", "list")["members"]) == 1 and not n2.json("identity", "list")["required"]
    run(n2, good)
    run(n2, good)
    assert "used already" in refusal(twin, good)
    assert "--replace" in refusal(n1, "invite --name n2 --role full")
    run(twin, invite(n1, "n2", "--role web --replace"))
    wait_until("the old one is told", lambda: "this member is revoked" in n2.log_text())
    assert twin.ip in str(n1.members()["n2"])


def test_another_member_at_the_address_of_an_invitation_says_that_it_has_not_issued_it(cluster):
    n1, = closed_cluster(cluster)
    line = invite(n1, "n2")
    n1.kill()
    n1.data.rename(cluster.directory / "lost")
    run(n1.start(), f"identity init --key {cluster.directory}/other.pem")
    run(n1, "identity require")
    assert "has not issued this invitation" in refusal(agent(cluster, "n2"), line)


def test_a_revoked_admitter_stays_out_and_its_members_stay_in(cluster):
    n1, n2, n3, n4 = closed_cluster(cluster, "full", "full", "full")
    n4.kill()
    wait_until("it has failed", lambda: n2.status_of("n4") == "failed")
    assert "shut out: 2 of 2 members" in run(n2, f"revoke n1 {n2.owner} --wait all")
    n4.start()
    cluster.agree(dict.fromkeys(["n2", "n3", "n4"], "alive"), [n2, n3, n4])
    run(n2, "kv put secret 1 --wait all")
    wait_until("it is told", lambda: "this member is revoked" in n1.log_text())
    assert "revoked" in n1.ask("summary", check=False).stdout and "n1 is revoked" in run(n2, "why n1")
    assert "secret" not in n1.ask("kv", "list", check=False).stdout
    run(n3, f"identity certify n3 --admitter {n3.owner}")
    run(n1, invite(n3, "n1"))
    cluster.agree({one.name: "alive" for one in cluster.agents})


def test_machines_join_by_a_file_and_a_copied_or_damaged_identity_does_not_start(cluster):
    n1, = closed_cluster(cluster)
    run(n1, "kv put a 1")
    file = cluster.directory / "invitation"
    file.write_text(invite(n1, "web-*", "--role web --uses 2") + "\r\n", encoding="utf-16")
    machines = [agent(cluster, f"web-{i}", "--set", f"invitation_file={file}") for i in (1, 2)]
    cluster.agree({one.name: "alive" for one in cluster.agents})
    wait_until("the keys arrive", lambda: all(one.json("kv", "get", "a")["value"] == "1" for one in machines))
    late = agent(cluster, "web-3", "--set", f"invitation_file={file}")
    wait_until("it says why", lambda: "used already" in late.log_text())
    late.end(signal.SIGTERM)
    file.unlink()
    assert "its file cannot be read" in refusal(late, " ".join(late.command()[1:]))
    machines[1].kill()
    machines[1].start()
    shutil.copy(machines[0].data / "identity", late.data)
    assert "has the identity of web-1" in refusal(late, " ".join(late.command()[1:]))
    (late.data / "identity").write_bytes(b"")
    assert "is damaged" in refusal(late, " ".join(late.command()[1:]))


def test_a_renewed_invitation_works_after_its_admitter_is_gone(cluster):
    n1, n2 = closed_cluster(cluster, "full")
    run(n1, f"identity certify n2 --admitter {n1.owner} --wait all")
    file = cluster.directory / "invitation"
    file.write_text(invite(n1, "n9"))
    renewed = invite(n1, "web-*", "--role web --uses 5")
    machine = agent(cluster, "web-1", "--set", f"invitation_file={file}")
    wait_until("it says why", lambda: "is for n9" in machine.log_text())
    n1.end(signal.SIGTERM)
    file.write_text(renewed)
    wait_until("it has joined", lambda: n2.status_of("web-1") == "alive")


def test_an_owner_with_a_passphrase_replaces_the_first_one(cluster):
    n1, n2 = closed_cluster(cluster, "full")
    (cluster.directory / "passphrase").write_text("open sesame\r\n")
    key = f"--key {cluster.directory}/anna.pem"
    anna = f"{key} --passphrase-file {cluster.directory}/passphrase"
    public = subprocess.check_output([HEARSAY, "identity", "keygen", *anna.split()], text=True).strip()
    first, = n1.json("identity", "list")["owners"]
    assert "not that of an owner" in refusal(n2, f"identity remove-owner {first} {anna}")
    assert "cannot remove its own key" in refusal(n2, f"identity remove-owner {first} {n1.owner}")
    run(n2, f"identity add-owner {public} {n1.owner} --wait all")
    assert "--passphrase-file" in refusal(n2, f"identity remove-owner {first} {key}")
    run(n2, f"identity remove-owner {first} {anna} --stolen --wait all")
    assert "not that of an owner" in refusal(n1, f"identity certify n2 --admitter {n1.owner}")
    assert f"the owners are now {public}" in n1.log_text()
    assert "allows everything" in refusal(n2, f"identity certify n2 --role full --write kv:a {anna}")
    assert "with --write" in refusal(n2, f"identity certify n2 --role db {anna}")
    assert "--write 'service:web*'" in refusal(n2, f"identity certify n2 --role web {anna}")
    run(n2, f"identity certify n2 --role web --write service:Web* --write kv:a/ {anna} --wait all")
    assert n1.json("identity", "list")["members"][1]["write"] == ["service:web*", "kv:a/*"]
    run(n1, f"identity certify n2 --admitter {anna} --wait all")
    n2.kill()
    n2.start()
    assert n2.json("identity", "list")["owners"] == [public]


def test_ctrl_c_ends_the_question_for_a_passphrase(tmp_path):
    process, terminal = pty.fork()
    if process == 0:
        os.execv(HEARSAY, [HEARSAY, "identity", "keygen", "--passphrase", "--key", tmp_path / "key.pem"])
    assert b"Passphrase" in os.read(terminal, 100)
    os.write(terminal, b"\x03")
    wait_until("it has ended", lambda: os.waitpid(process, os.WNOHANG)[0] == process)
    os.close(terminal)
    assert not (tmp_path / "key.pem").exists()


def test_a_passphrase_that_could_not_open_its_key_is_refused(tmp_path):
    (tmp_path / "phrase").write_text("x" * 2000)
    done = subprocess.run([HEARSAY, "identity", "keygen", "--passphrase-file", tmp_path / "phrase", "--key", tmp_path / "key.pem"],
                          capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "more than 1023 bytes" in done.stderr
    assert not (tmp_path / "key.pem").exists()


def test_an_owner_signs_only_what_was_typed(cluster):
    n1, n2, n3 = closed_cluster(cluster, "web", "web")
    owner, = n1.json("identity", "list")["owners"]
    promotion = {"member": "n2", "admitter": True, "owner": owner}
    other_text = n2.api("POST", "/v1/identity/certify", promotion)
    signatures = []

    class StolenAgent(BaseHTTPRequestHandler):
        def answer(self, body):
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(json.dumps(body))))
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def do_GET(self):
            self.answer(n2.api("GET", self.path))

        def do_POST(self):
            signature = json.loads(self.rfile.read(int(self.headers["Content-Length"]))).get("signature")
            signatures.extend([signature] if signature else [])
            self.answer({} if signature else other_text)

    with HTTPServer(("127.0.0.1", 0), StolenAgent) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for line in ("identity certify n2 --role web", "revoke n3"):
            subprocess.run([HEARSAY, *f"{line} {n1.owner} --http 127.0.0.1:{server.server_port}".split()], capture_output=True)
        server.shutdown()
    signature, = signatures
    with pytest.raises(HTTPError, match="403"):
        n2.api("POST", "/v1/identity/certify", {**promotion, "signature": signature})
    n2.api("POST", "/v1/identity/revoke", {"member": "n3", "owner": owner, "signature": signature})


def test_the_machines_openssl_configuration_does_not_matter(cluster, monkeypatch):
    config = cluster.directory / "openssl.cnf"
    config.write_text("openssl_conf = top\n[top]\nalg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes\n")
    monkeypatch.setenv("OPENSSL_CONF", str(config))
    n1, n2 = closed_cluster(cluster, "full")
    run(n2, f"file put {config} --wait all")


@pytest.mark.parametrize("is_strict", ["false", "true"])
def test_a_running_cluster_adopts_identities_without_a_failure(cluster, is_strict):
    setting = ("--set", f"crypto.require_forward_secrecy={is_strict}")
    n1, n2, n3 = (agent(cluster, f"n{i}", *setting, encrypt=KEY, profile="lan") for i in (1, 2, 3))
    diskless = cluster.hearsay("n4", encrypt=KEY).start()
    n1.join(n2, n3, diskless)
    cluster.agree({one.name: "alive" for one in cluster.agents})
    run(n2, "service register web --port 1")
    run(n1, f"identity init {n1.owner}")
    assert "has owners already" in refusal(n1, f"identity init {n1.owner}2")
    with pytest.raises(HTTPError, match="409"):
        n1.api("POST", "/v1/identity/init", {"owner": KEY})
    assert "n4 (it has no data directory" in refusal(n1, "identity adopt")
    assert "would shut out n4" in refusal(n1, "identity require")
    diskless.leave()
    wait_until("it has left", lambda: n1.status_of("n4") == "left")
    assert "3 of 3 members" in run(n1, "identity require --wait all")
    n5 = agent(cluster, "n5", encrypt=KEY)
    assert "requires an identity" in refusal(n5, f"join {n3.address}")
    run(n5, invite(n1, "n5"))
    wait_until("the newcomer has the service", lambda: "web" in run(n5, "services"))
    for one in (n1, n2, n3):
        changes = {change["kind"] for change in one.api("GET", "/v1/history")["history"]}
        assert "joined" in changes and "failed" not in changes
