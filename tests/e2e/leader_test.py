"""Leaders that a real etcd elects, as all members see them, while etcd, the leader or the connection between them
fails. Also elections of other programs."""
import json
import signal
import ssl
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer

import pytest

from support.certificates import Authority
from support.cluster import ROOT, wait_until
from support.etcd import Etcd, Way


@pytest.fixture
def etcd(cluster):
    server = Etcd(cluster.directory, f"{cluster.network}.200").start()
    yield server
    server.stop()


@pytest.fixture
def ways():
    opened = []
    yield opened
    for way in opened:
        way.close()


def agent(cluster, name, *elections, more=""):
    """An agent with these [[leader]] tables."""
    path = cluster.directory / f"{name}.toml"
    path.write_text("".join(f"[[leader]]\n{election}\n" for election in elections) + more)
    return cluster.hearsay(name, "--config", path)


def election(url, address="", name="scheduler", more=""):
    where = f'address = "{address}"\n' if address else ""
    return f'name = "{name}"\netcd = ["{url}"]\n{where}lease = "2s"\n{more}'


def joined(*agents):
    for one in agents:
        one.start()
    for one in agents[1:]:
        one.join(agents[0])
    return agents


def leader(one, name="scheduler"):
    """(address, epoch, leads) as this agent knows it; None if nobody has ever led."""
    try:
        seen = one.api("GET", f"/v1/leader/{name}")
    except urllib.error.HTTPError as error:
        assert error.code == 404, error
        return None
    return seen["address"], seen["epoch"], seen["leads"]


def led_by(agents, address, name="scheduler", within=20):
    """Waits until all agents say that this address leads. Returns its epoch."""
    def agreed():
        seen = {leader(one, name) for one in agents}
        return len(seen) == 1 and (found := seen.pop()) and found[0] == address and found[2] and found[1]
    return wait_until(f"all know that {address} leads {name}", agreed, within)


def test_two_claim_one_leads_and_the_other_follows_when_it_is_gone(cluster, etcd):
    a, b, c = agents = joined(agent(cluster, "a", election(etcd.url, "a:1")), agent(cluster, "b", election(etcd.url)),
                              agent(cluster, "c"))
    first = led_by(agents, "a:1")
    assert c.ask("leader", "scheduler").stdout == "a:1\n"
    assert c.ask("leader").stdout.splitlines()[1].split() == ["scheduler", "a:1", str(first), "leads", "a"]

    # a is paused for longer than the lease, and b wins. When a continues, it does not claim to lead.
    a.process.send_signal(signal.SIGSTOP)
    second = led_by([b, c], b.ip)
    assert second > first
    a.process.send_signal(signal.SIGCONT)
    told = leader(a)
    assert told[0] == b.ip or not told[2], told
    assert led_by(agents, b.ip) == second

    # A leader that shuts down properly is replaced at once.
    b.end(signal.SIGTERM)
    assert led_by([a, c], "a:1", within=5) > second

    # A handler hears that the agent leads, even if it is configured later. It also hears when that ends.
    turns = cluster.directory / "turns"
    with open(cluster.directory / "a.toml", "a", encoding="utf-8") as config:
        config.write(f'[[on]]\nleader = "scheduler"\nrun = ["/bin/sh", "-c", "echo $HEARSAY_LEADER_STATE >>{turns}"]\n')
    a.ask("reload")
    wait_until("the program has run", lambda: turns.exists() and turns.read_text() == "leads\n")
    a.end(signal.SIGTERM)
    assert turns.read_text() == "leads\nresigned\n"
    done = wait_until("nobody leads", lambda: (done := c.ask("leader", "scheduler", check=False)).returncode == 3 and done)
    assert done.stdout == "" and "nobody leads scheduler now; the last one was a:1" in done.stderr, done


def test_a_leader_that_loses_etcd_stops_before_another_one_wins(cluster, etcd, ways):
    way = Way(etcd.ip, etcd.port)
    ways.append(way)
    a, b = agents = joined(agent(cluster, "a", election(way.url, "a:1")), agent(cluster, "b", election(etcd.url, "b:1")))
    if leader(a) is None:
        wait_until("somebody leads", lambda: leader(a))
    if not leader(a)[0] == "a:1":  # b was quicker
        b.end(signal.SIGTERM)
        led_by([a], "a:1")
        b.start()
        b.join(a)
    first = led_by(agents, "a:1")
    way.is_cut = True
    seen = []

    def next_one():
        seen.append(leader(a))
        return seen[-1][0] == "b:1"
    wait_until("the other one leads", next_one, 20)
    assert ("a:1", first, False) in seen, seen
    second = led_by(agents, "b:1")
    assert second > first
    a.says("etcd", "did not answer within")
    way.is_cut = False
    wait_until("etcd is back", lambda: "all is well again" in a.log_text(), 20)
    assert led_by(agents, "b:1") == second

    # Without etcd nobody leads. When etcd is back with its data, there is a leader again.
    etcd.stop()
    wait_until("nobody leads", lambda: not leader(a)[2] and not leader(b)[2], 20)
    etcd.start()
    wait_until("somebody leads", lambda: (seen := leader(a)) == leader(b) and seen[2] and seen[1] >= second, 20)


def test_elections_of_others_are_watched(cluster, etcd):
    def patroni(member):
        etcd.ctl("put", f"/service/main/members/{member}", json.dumps({"conn_url": f"postgres://{member}:5432/postgres"}))
        etcd.ctl("del", "/service/main/leader")
        etcd.ctl("put", "/service/main/leader", member)

    patroni("pg1")
    a, b, c = agents = joined(
        agent(cluster, "a", election(etcd.url, name="jobs", more='watch = "jobs"'),
              election(etcd.url, name="pg", more='patroni = "main"')),
        agent(cluster, "b", election(etcd.url, name="jobs", more='watch = "jobs"')),
        agent(cluster, "c"))
    with subprocess.Popen(etcd.command("elect", "jobs", "10.0.0.7:80"), stdout=subprocess.DEVNULL,
                          env={"ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"}) as elected:
        try:
            led_by(agents, "10.0.0.7:80", "jobs")
            assert led_by(agents, "postgres://pg1:5432/postgres", "pg") < (
                patroni("pg2") or led_by(agents, "postgres://pg2:5432/postgres", "pg"))
            next(one for one in (a, b) if one.name == c.json("leader", "jobs")["member"]).kill()
            wait_until("the other one says it", lambda: leader(c, "jobs")[2])
        finally:
            elected.send_signal(signal.SIGINT)
    wait_until("it has resigned", lambda: c.json("leader")["leaders"][0]["state"] == "resigned", 20)


def test_what_is_missing_of_patroni_is_said(cluster):
    etcd = Etcd(cluster.directory, f"{cluster.network}.200", None, "--enable-v2").start()
    try:
        request = urllib.request.Request(f"{etcd.url}/v2/keys/service/old/leader", b"value=pg1", method="PUT")
        urllib.request.urlopen(request, timeout=10).close()
        etcd.ctl("put", "/service/main/leader", "pg2")
        etcd.ctl("put", "/service/idle/initialize", "7")
        a, = joined(agent(cluster, "a", *(election(etcd.url, name=name, more=f'patroni = "{name}"')
                                          for name in ("old", "mian", "main", "idle"))))
        says(a, old="writes /service/old with etcd's API v2", mian="etcd has no key that begins with /service/mian/",
             main="Patroni's leader pg2 has not said yet where it is: there is no /service/main/members/pg2")
        etcd.ctl("put", "/service/main/members/pg2", json.dumps({"conn_url": "postgres://pg2:5432/postgres"}))
        led_by([a], "postgres://pg2:5432/postgres", "main")
        assert "leader idle: " not in a.log_text(), "it has members, and no leader"
    finally:
        etcd.stop()


def says(one, **words):
    """Waits until the log has the given text for each election."""
    for name, text in words.items():
        wait_until(f"{name}: {text}", lambda n=name, t=text: any(
            f"leader {n}: " in line and t in line for line in one.log_text().splitlines()), 20)


@pytest.fixture
def secure_etcd(cluster):
    server = Etcd(cluster.directory, f"{cluster.network}.200", Authority(cluster.directory)).start()
    yield server
    server.stop()


def files(**paths):
    return "".join(f'{key} = "{path}"\n' for key, path in paths.items())


def test_etcd_with_certificates_and_users_elects(cluster, secure_etcd):
    etcd = secure_etcd
    etcd.add_users(ann="scheduler/")
    password = cluster.directory / "password"
    password.write_text("ann\n")
    cert, key = etcd.authority.sign("agent", "agent.example")
    more = files(ca_file=etcd.authority.file, cert_file=cert, key_file=key, username="ann", password_file=password)
    a, b = agents = joined(agent(cluster, "a", election(etcd.url, "a:1", more=more)), agent(cluster, "b"))
    first = led_by(agents, "a:1")
    # etcd forgets its tokens when it restarts.
    etcd.stop()
    wait_until("nobody leads", lambda: not leader(b)[2], 20)
    etcd.start()
    assert led_by(agents, "a:1", within=30) >= first
    assert "invalid auth token" not in a.log_text(), a.log_text()


def test_a_wrong_certificate_user_or_scheme_is_named_with_its_cure(cluster, secure_etcd):
    etcd, directory = secure_etcd, cluster.directory
    etcd.add_users(ann="scheduler/", bob="other/")
    for name in ("ann", "bob", "wrong"):
        (directory / name).write_text(name)
    cert, key = etcd.authority.sign("agent", "agent.example")
    named, named_key = etcd.authority.sign("named", "agent.example", subject="/CN=ann")
    ca = {"ca_file": etcd.authority.file}
    good = {**ca, "cert_file": cert, "key_file": key}
    # A server whose certificate is for other names. The agent never sends it a request.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*etcd.authority.sign("elsewhere", "etcd1.example", "10.9.9.9"))
    elsewhere = HTTPServer((etcd.ip, 0), Garbage)
    elsewhere.socket = context.wrap_socket(elsewhere.socket, server_side=True)
    plain = HTTPServer((etcd.ip, 0), Garbage)
    for server in (elsewhere, plain):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    ann = {"username": "ann", "password_file": directory / "ann"}
    elections = {
        "unknown": (etcd.url, {**good, "ca_file": Authority(directory, "stranger").file}, "signed by nobody whom"),
        "system": (etcd.url, {}, "signed by nobody whom this system trusts; give the certificate of its authority as ca_file"),
        "nocert": (etcd.url, ca, "give cert_file and key_file"),
        "nofile": (etcd.url, {**good, "ca_file": directory / "none.pem"}, "none.pem"),
        "otherkey": (etcd.url, {**good, "key_file": named_key}, f"{named_key} is not the key of {cert}"),
        "elsewhere": (f"https://{etcd.ip}:{elsewhere.server_port}", ca,
                      f"its certificate is for etcd1.example, 10.9.9.9, and not for {etcd.ip}"),
        "plain": (f"https://{etcd.ip}:{plain.server_port}", ca, "write http:// in place of https://"),
        "tls": (etcd.url.replace("https", "http"), {}, "write https:// before it if it wants TLS"),
        "nobody": (etcd.url, good, "user name is empty; give username and password_file"),
        "byname": (etcd.url, {**ca, "cert_file": named, "key_file": named_key, **ann}, "a certificate whose subject has no CN"),
        "password": (etcd.url, {**good, **ann, "password_file": directory / "wrong"}, "look at username and password_file"),
        "denied": (etcd.url, {**good, "username": "bob", "password_file": directory / "bob"}, "permission denied; let this user"),
    }
    a, = joined(agent(cluster, "a", *(election(url, name=name, more=files(**more))
                                      for name, (url, more, _) in elections.items())))
    says(a, **{name: text for name, (_, _, text) in elections.items()})
    for server in (elsewhere, plain):
        server.shutdown()
        server.server_close()


class SlowLogin(BaseHTTPRequestHandler):
    """Takes a second to check a password, as a busy etcd does."""

    def do_POST(self):  # pylint: disable=invalid-name
        self.rfile.read(int(self.headers["Content-Length"]))
        time.sleep(1)
        text = json.dumps({"code": 3, "message": "etcdserver: authentication failed, invalid user ID or password"})
        self.wfile.write(f"HTTP/1.1 400 Bad Request\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


def test_a_login_may_take_longer_than_other_requests(cluster):
    password = cluster.directory / "password"
    password.write_text("wrong")
    with ThreadingHTTPServer((f"{cluster.network}.200", 0), SlowLogin) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://{cluster.network}.200:{server.server_port}"
        a, = joined(agent(cluster, "a", election(url, more=files(username="ann", password_file=password))))
        says(a, scheduler="look at username and password_file")
        server.shutdown()


class Full(BaseHTTPRequestHandler):
    """Refuses requests as etcd 3.6 does."""

    def do_POST(self):  # pylint: disable=invalid-name
        text = json.dumps({"code": 8, "message": "etcdserver: mvcc: database space exceeded", "details": []}).encode()
        self.send_response(429)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


def test_errors_of_etcd_3_6_are_understood(cluster):
    server = HTTPServer((f"{cluster.network}.200", 0), Full)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    a, = joined(agent(cluster, "a", election(f"http://{server.server_address[0]}:{server.server_port}", name="full")))
    says(a, full="refuses: etcdserver: mvcc: database space exceeded")
    server.shutdown()
    server.server_close()


class Garbage(BaseHTTPRequestHandler):
    def do_POST(self):  # pylint: disable=invalid-name
        self.send_response(404)
        self.end_headers()
        self.wfile.write(b"<html>")

    def log_message(self, *_):
        pass


def test_what_is_no_etcd_is_said_to_be_none_and_the_agent_goes_on(cluster, ways):
    ip = f"{cluster.network}.200"
    server = HTTPServer((ip, 0), Garbage)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    silent = Way(ip, 1)
    silent.is_cut = True
    ways.append(silent)
    a, = joined(agent(cluster, "a", election(f"http://{ip}:{server.server_port}", name="garbage"),
                      election(silent.url, name="silent"), election(f"http://{ip}:1", name="refused")))
    says(a, garbage="is not etcd: its answer is 404", silent="did not answer within", refused="no etcd answers at")
    done = a.ask("leader", "garbage", check=False)
    assert done.returncode == 3 and 'nobody has ever led "garbage"' in done.stderr, done
    server.shutdown()
    server.server_close()


def test_programs_are_sent_to_the_leader_and_run_when_it_changes(cluster):
    script = cluster.directory / "changed"
    script.write_text(f'#!/bin/sh\necho "$HEARSAY_LEADER_ADDRESS $HEARSAY_LEADER_EPOCH $HEARSAY_LEADER_STATE" >> {cluster.directory}/out\n')
    script.chmod(0o755)
    a, b = joined(agent(cluster, "a"), agent(cluster, "b", more=f'[[on]]\nleader = "web"\nrun = ["{script}"]\n'))
    waiting = subprocess.Popen([b.program, "leader", "web", "--wait"], stdout=subprocess.PIPE, text=True, env=b.environment())
    a.ask("leader", "web", "--take", a.http, "--epoch", "7")
    assert waiting.communicate(timeout=20)[0] == f"{a.http}\n"
    # The client is redirected to the leader, which answers.
    with urllib.request.urlopen(f"http://{b.http}/v1/leader/web/go/v1/members?name=a", timeout=10) as answer:
        assert answer.url == f"http://{a.http}/v1/members?name=a" and len(json.loads(answer.read())["members"]) == 1
    done = b.ask("leader", "web", "--take", "x:1", "--epoch", "6", check=False)
    assert done.returncode == 1 and "epoch 6 of web is old" in done.stderr, done
    a.ask("leader", "web", "--resign", "--epoch", "7")
    wait_until("nobody leads", lambda: not leader(b, "web")[2])
    with pytest.raises(urllib.error.HTTPError, match="503"):
        urllib.request.urlopen(f"http://{b.http}/v1/leader/web/go/", timeout=10)
    out = cluster.directory / "out"
    wait_until("the script ran twice", lambda: out.read_text().splitlines() == [f"{a.http} 7 leads", f"{a.http} 7 resigned"])


def test_the_example_refuses_a_former_leader(cluster):
    a, = joined(agent(cluster, "a"))
    store = cluster.directory / "jobs.db"

    def work(*words):
        return subprocess.run([sys.executable, ROOT / "examples/leader.py", store, "scheduler", "10.0.0.5:9000", *words],
                              capture_output=True, text=True, timeout=30, env=a.environment())

    assert "another one leads" in work("--once").stdout
    a.ask("leader", "scheduler", "--take", "10.0.0.5:9000", "--epoch", "8")
    assert "epoch 8: done" in work("--once").stdout
    late = work("--once", "--epoch", "7")  # as if the program had been paused since it read this epoch
    assert late.returncode == 1 and "a newer leader has written" in late.stderr, late
