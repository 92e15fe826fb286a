"""The agent reads a directory of services that was written for Consul."""
import json
import signal
import subprocess

from support.cluster import free_port, wait_until
from support.consul_pair import Side
from support.services import Program, all_find, configure


def test_checks_run_programs_and_a_reload_follows_the_directory(cluster):
    folder, healthy = cluster.directory / "consul.d", cluster.directory / "healthy"
    folder.mkdir()
    (folder / "a.hcl").write_text(f'datacenter = "dc1"\ncheck {{\nname = "disk"\nargs = ["test", "-e", "{healthy}"]\ninterval = "500ms"\n}}')
    for name in ("web1", "web2"):
        (folder / f"{name}.json").write_text(json.dumps({"service": {"name": "web", "id": name}}))
    agent = configure(cluster.hearsay("n1", "--data-dir", cluster.directory / "data"), f'service_files = "{folder}"').start()
    agent.says("raised from 500ms", "datacenter")

    def health():
        return [instance["health"] for instance in agent.api("GET", "/v1/services/web")["instances"]]

    wait_until("the check of the machine counts for both", lambda: health() == ["warning", "warning"])
    healthy.touch()
    wait_until("both pass", lambda: health() == ["passing", "passing"])
    (folder / "web2.json").unlink()
    agent.api("POST", "/v1/reload")
    all_find([agent], {"web1"})

    consul = Side(agent.api_ip, agent.ip)
    assert consul.ask("PUT", "/v1/agent/check/deregister/disk").status == 400
    (folder / "a.hcl").write_text('check { name = "memory", ttl = "1h" }')
    agent.api("POST", "/v1/reload")
    assert list(consul.ask("GET", "/v1/agent/checks").body) == ["memory"]
    all_find([agent], set())
    agent.end(signal.SIGTERM)
    (folder / "a.hcl").unlink()
    all_find([agent.start()], {"web1"})


def test_pings_and_tls_connections_are_checked_at_a_real_server(cluster):
    here, plain, secure = cluster.directory, free_port("127.0.0.1"), free_port("127.0.0.1")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=a", "-keyout", "cert.key", "-out", "cert"],
                   cwd=here, check=True, capture_output=True)
    (here / "haproxy.cfg").write_text(f"frontend web\nmode http\ntimeout client 5s\nbind 127.0.0.1:{plain} proto h2\n"
                                      f"bind 127.0.0.1:{secure} ssl crt {here}/cert alpn h2\n")
    Program(cluster, "haproxy", "/usr/sbin/haproxy", "-db", "-f", here / "haproxy.cfg").start()
    checks = {"good-ping": {"h2ping": f"127.0.0.1:{plain}", "h2ping_use_tls": False},
              "good-ping-tls": {"h2ping": f"127.0.0.1:{secure}", "tls_skip_verify": True},
              "good-tcp": {"tcp": f"127.0.0.1:{secure}", "tcp_use_tls": True, "tls_skip_verify": True},
              "unknown-certificate": {"h2ping": f"127.0.0.1:{secure}", "status": "passing"},
              "ping-without-tls": {"h2ping": f"127.0.0.1:{secure}", "h2ping_use_tls": False, "status": "passing"},
              "server-without-tls": {"tcp": f"127.0.0.1:{plain}", "tcp_use_tls": True, "tls_skip_verify": True, "status": "passing"}}
    services = [{"name": "web", "id": name, "check": {**check, "interval": "1s"}} for name, check in checks.items()]
    (here / "web.json").write_text(json.dumps({"services": services}))
    agent = configure(cluster.hearsay("n1"), f'service_files = "{here / "web.json"}"').start()
    all_find([agent], {name for name in checks if name.startswith("good")})
