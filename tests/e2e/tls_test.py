"""The HTTP interface and Consul's API with TLS, asked by curl, Python and the command line."""
import http.client
import json
import socket
import ssl
import subprocess

import pytest

from support.certificates import Authority
from support.cluster import ANSWER_SECONDS, HEARSAY, wait_until
from support.services import Program

HTTPS_PORT, CONSUL_HTTPS_PORT = 7981, 8501


def settings(**values):
    return [word for key, value in values.items() for word in ("--set", f"{key}={value}")]


def with_tls(agent, **more):
    agent.authority = Authority(agent.cluster.directory)
    agent.cert, agent.key = agent.authority.sign("agent", agent.ip, "ada.example")
    agent.flags += settings(https=agent.ip, consul_https=agent.ip, tls_cert_file=agent.cert, tls_key_file=agent.key, **more)
    agent.secure = ["--http", f"https://{agent.ip}", "--ca-file", str(agent.authority.file)]
    return agent.start()


@pytest.fixture
def ada(cluster):
    return with_tls(cluster.hearsay("ada"))


def connect(agent, port=HTTPS_PORT):
    context = ssl.create_default_context(cafile=agent.authority.file)
    connection = http.client.HTTPSConnection(agent.ip, port, context=context, timeout=ANSWER_SECONDS)
    connection.connect()
    return connection


def status_of(connection, path, **fields):
    connection.request("GET", path, headers=fields)
    answer = connection.getresponse()
    answer.read()
    return answer.status


def curl(agent, *words, prefix=()):
    return subprocess.run([*prefix, "curl", "-sS", "--noproxy", "*", "--cacert", agent.authority.file, *words],
                          capture_output=True, text=True, timeout=ANSWER_SECONDS, check=True).stdout


def test_commands_and_streams_work_over_tls(cluster, ada):
    assert ada.json("info", *ada.secure)["agent"]["https_addr"] == f"{ada.ip}:{HTTPS_PORT}"
    ada.ask("kv", "put", "limit", "first", *ada.secure)
    watch = Program(cluster, "watch", HEARSAY, "kv", "watch", "limit", *ada.secure).launch()
    watch.says("first")
    ada.ask("kv", "put", "limit", "second", *ada.secure)
    watch.says("second")


def test_a_large_value_goes_both_ways_and_ends_a_read_that_waits(cluster, ada):
    waiting = connect(ada, CONSUL_HTTPS_PORT)
    waiting.request("GET", "/v1/kv/large")
    missing = waiting.getresponse()
    missing.read()
    waiting.request("GET", f"/v1/kv/large?raw&index={missing.getheader('X-Consul-Index')}")
    value = cluster.directory / "value"
    value.write_text("0123456789" * 30_000)
    assert curl(ada, "-T", value, "-H", "Expect: 100-continue", "--expect100-timeout", "60",
                f"https://{ada.ip}:{CONSUL_HTTPS_PORT}/v1/kv/large") == "true"
    assert waiting.getresponse().read() == value.read_bytes()


def test_a_client_that_sends_too_much_can_read_the_refusal(ada):
    connection = connect(ada)
    connection.request("PUT", "/v1/kv/large", bytes(8_000_000))
    assert connection.getresponse().status == 413


def test_the_agent_ends_tls_before_it_closes_a_connection(ada):
    line = connect(ada).sock
    line.suppress_ragged_eofs = False
    line.sendall(b"GET /v1/version HTTP/1.0\r\n\r\n")
    assert line.makefile("rb").read().startswith(b"HTTP/1.1 200")
    line.unwrap()


def test_another_machine_needs_the_token_and_a_reload_replaces_it(network_cluster):
    token = network_cluster.directory / "token"
    token.write_text("0123456789abcdef")
    ada = with_tls(network_cluster.hearsay("ada"), http_read_token_file=token)
    bob = network_cluster.hearsay("bob")
    assert "without a token" in bob.ask("members", *ada.secure, check=False).stderr
    assert "ada" in bob.ask("members", *ada.secure, "--token-file", str(token)).stdout
    url = f"https://{ada.ip}:{CONSUL_HTTPS_PORT}/v1/catalog/nodes"
    assert "Permission denied" in curl(ada, url, prefix=bob.prefix)
    assert json.loads(curl(ada, url, "-H", "X-Consul-Token: 0123456789abcdef", prefix=bob.prefix))[0]["Node"] == "ada"
    token.write_text("")
    assert "the old tokens stay valid" in ada.ask("reload").stderr
    assert "Permission denied" in curl(ada, url, prefix=bob.prefix)
    token.write_text("fedcba9876543210")
    assert "the tokens" in ada.ask("reload").stdout
    assert "ada" in bob.ask("members", *ada.secure, "--token-file", str(token)).stdout
    assert "Permission denied" in curl(ada, url, "-H", "X-Consul-Token: 0123456789abcdef", prefix=bob.prefix)


def test_the_names_of_the_certificate_are_own_hosts_and_others_are_foreign(ada):
    assert status_of(connect(ada), "/v1/members", Host="ada.example:7981", Origin="https://ada.example:7981") == 200
    assert status_of(connect(ada), "/v1/members", Host="eve.example:7981") == 403
    assert status_of(connect(ada), "/v1/members", Host="ada.example:7981", Origin="http://ada.example:7981") == 403
    assert status_of(http.client.HTTPConnection(ada.http), "/v1/members", Host="ada.example") == 403


def test_a_reload_takes_a_renewed_certificate_and_refuses_one_that_does_not_work(ada):
    def serials():
        return {connect(ada, port).sock.getpeercert()["serialNumber"] for port in (HTTPS_PORT, CONSUL_HTTPS_PORT)}

    old, open_before = serials(), connect(ada)
    ada.authority.sign("agent", ada.ip, days=0)
    assert "has expired" in ada.ask("reload", check=False).stderr
    expires = ssl.cert_time_to_seconds(open_before.sock.getpeercert()["notAfter"])
    assert f"hearsay_tls_expiry_timestamp_seconds {expires}\n" in curl(ada, f"https://{ada.ip}:{HTTPS_PORT}/metrics")
    cert, key = ada.authority.sign("renewed", ada.ip)
    cert.replace(ada.cert)
    assert "is not the key of" in ada.ask("reload", check=False).stderr
    assert serials() == old
    key.replace(ada.key)
    assert "the certificate" in ada.ask("reload").stdout
    assert len(serials()) == 1 and serials() != old
    assert status_of(open_before, "/v1/members") == 200


def test_mistakes_of_clients_are_named(ada):
    def fault(*words):
        return ada.ask("members", *words, check=False).stderr

    assert "write https://" in fault("--http", f"{ada.ip}:{HTTPS_PORT}")
    assert "write http://" in fault("--http", f"https://{ada.http}")
    assert "Consul's API" in fault("--http", f"https://{ada.ip}:{CONSUL_HTTPS_PORT}", *ada.secure[2:])
    assert "--ca-file" in fault("--http", f"https://{ada.ip}")
    wait_until("it is counted", lambda: ada.info()["http"]["handshakes_failed"] == 1)


def test_clients_that_never_finish_their_handshake_keep_nobody_out(ada):
    silent = [socket.create_connection((ada.ip, HTTPS_PORT)) for _ in range(300)]
    for client in silent[100:]:
        client.sendall(b"\x16\x03\x01")
    assert status_of(connect(ada), "/v1/members") == 200


def test_prometheus_is_told_to_use_tls(ada):
    target, = wait_until("it is published", lambda: ada.api("GET", "/v1/prometheus/agents"))
    assert target["targets"] == [f"{ada.ip}:{HTTPS_PORT}"] and target["labels"]["__scheme__"] == "https"


def test_mistakes_in_the_configuration_are_named_by_the_check(tmp_path):
    def check(**values):
        done = subprocess.run([HEARSAY, "agent", "--check", *settings(**values)], capture_output=True, text=True, timeout=30)
        return ("refused: " if done.returncode else "") + done.stderr

    authority = Authority(tmp_path)
    cert, key = authority.sign("agent", "127.0.0.1")
    good = {"https": "127.0.0.1", "tls_cert_file": cert, "tls_key_file": key}
    assert check(**good) == ""
    rsa = tmp_path / "rsa.key"
    subprocess.run(["openssl", "genrsa", "-out", rsa], check=True, capture_output=True)

    def saved(name, content):
        (tmp_path / name).write_bytes(content)
        return {"tls_cert_file": tmp_path / name}

    for wrong, text in [(saved("der", ssl.PEM_cert_to_DER_cert(cert.read_text())), "-inform der"),
                        (saved("wide", cert.read_text().encode("utf-16")), "UTF-16"), (saved("empty", b""), "is empty"),
                        (saved("reversed", authority.file.read_bytes() + cert.read_bytes()), "comes first"),
                        ({"tls_cert_file": tmp_path / "agent.csr"}, "it is a request"),
                        ({"consul": "127.0.0.1", "dns": "0.0.0.0:8500"}, "dns has port 8500 already"),
                        ({"tls_key_file": authority.key}, "is not the key of"), ({"tls_key_file": rsa}, "is not the key of"),
                        ({"tls_key_file": cert}, "holds no private key"), ({"tls_cert_file": key}, "holds no certificate"),
                        ({"tls_cert_file": tmp_path / "none"}, "No such file"), ({"tls_key_file": ""}, "TLS needs"),
                        *[({port: "0.0.0.0"}, "set http_read_token_file") for port in ("https", "consul", "consul_https")]]:
        said = check(**{**good, **wrong})
        assert said.startswith("refused") and text in said, said
    assert check(tls_cert_file=cert).startswith("warning: tls_cert_file and tls_key_file have no effect")
    authority.sign("agent", "127.0.0.1", days=0)
    assert check(**good).startswith(f"warning: the certificate in {cert} has expired")
