"""Load balancers, resolvers and a strict parser that find services over DNS, while instances and agents die."""
import http.client
import shutil
import subprocess
import threading
import time

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.rcode
import pytest

from support import foreign
from support.cluster import free_port, wait_until
from support.services import DNS_PORT, Program, WebServer, all_find, configure, discovering, fetch

DNSMASQ = shutil.which("dnsmasq") or "/usr/sbin/dnsmasq"
DNSMASQ_ALONE = [DNSMASQ, "--keep-in-foreground", "--conf-file=/dev/null", "--log-facility=-", "--pid-file=", "--user=root",
                 "--no-resolv", "--no-hosts", "--bind-interfaces"]
HAPROXY = shutil.which("haproxy") or "/usr/sbin/haproxy"


def ask(ip, name, kind="A", port=DNS_PORT, how=dns.query.udp, **options):
    """One question, and its answer. A TimeoutError can be waited for (wait_until)."""
    try:
        return how(dns.message.make_query(name, kind, **options), ip, timeout=2, port=port)
    except dns.exception.Timeout as error:
        raise TimeoutError(f"{ip} did not answer") from error


def records(answer):
    return sorted(str(record) for records in answer.answer for record in records)


def resolver(cluster, *agents):
    """The address of a dnsmasq that asks these agents for names below .consul, and knows nothing else."""
    ip = f"{cluster.network}.253"
    servers = [f"--server=/consul/{agent.api_ip}#{DNS_PORT}" for agent in agents]
    Program(cluster, "dnsmasq", *DNSMASQ_ALONE, "--all-servers", f"--listen-address={ip}",
            *servers, is_ready=lambda: ask(ip, "n1.node.consul", port=53).rcode() == dns.rcode.NOERROR).start()
    return ip


# ---- load balancers ----

def haproxy(cluster, agent, place):
    config = cluster.directory / "haproxy.cfg"
    config.write_text(f"""
resolvers agents
  nameserver n1 {agent.api_ip}:{DNS_PORT}
  accepted_payload_size 8192
  timeout resolve 500ms
  timeout retry 500ms
  hold valid 500ms
  hold obsolete 0s
defaults
  mode http
  retries 0
  timeout connect 1s
  timeout client 5s
  timeout server 5s
frontend front
  bind {place}
  default_backend web
backend web
  balance roundrobin
  server-template web 10 _web._tcp.service.consul resolvers agents resolve-prefer ipv4 init-addr none
""")
    return [HAPROXY, "-db", "-f", config]


def caddy(cluster, agent, place):
    """Caddy finds the instances itself, but looks up their addresses as the machine does. So it gets its own
    /etc/resolv.conf."""
    names = cluster.directory / "resolv.conf"
    names.write_text(f"nameserver {resolver(cluster, agent)}\noptions timeout:1 attempts:2\n")
    ip, _, port = place.partition(":")
    config = cluster.directory / "Caddyfile"
    config.write_text(f"""{{
	admin off
	auto_https off
}}
http://:{port} {{
	bind {ip}
	reverse_proxy {{
		lb_policy round_robin
		dynamic srv _web._tcp.service.consul {{
			resolvers {agent.api_ip}:{DNS_PORT}
			refresh 500ms
		}}
	}}
}}
""")
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', names, "env",
            f"HOME={cluster.directory}", foreign.program("caddy"), "run", "--adapter", "caddyfile", "--config", config]


class Requests:
    """Sends a request every 20 ms, at most for a minute, and remembers when each began and who has answered it."""

    def __init__(self, url):
        self.url, self.answered, self.failed = url, [], []
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        until = time.monotonic() + 60
        while not self._end.wait(0.02) and time.monotonic() < until:
            began = time.monotonic()
            try:
                self.answered.append((began, fetch(self.url)))
            except (OSError, http.client.HTTPException) as error:  # a server may be killed while it answers
                self.failed.append((began, time.monotonic(), error))

    def served_by(self, names):
        """Waits until exactly these answer."""
        wait_until(f"{names} answer", lambda: {name for began, name in self.answered if began > time.monotonic() - 1} == names, 20)

    def end(self):
        self._end.set()
        self._thread.join(10)


@pytest.mark.alone
@pytest.mark.parametrize("balancer", [haproxy, caddy])
def test_no_request_fails_later_than_two_seconds_after_a_crash(cluster, balancer):
    first, *others = discovering(cluster, 4)
    webs = [WebServer(agent, f"web{number + 1}").start().register() for number, agent in enumerate(others)]
    all_find([first], {"web1", "web2", "web3"})
    place = f"{first.ip}:{free_port(first.ip)}"
    Program(cluster, balancer.__name__, *balancer(cluster, first, place),
            is_ready=lambda: fetch(f"http://{place}/").startswith("web")).start()
    requests = Requests(f"http://{place}/")
    try:
        requests.served_by({"web1", "web2", "web3"})
        crashes = [time.monotonic()]
        webs[0].kill()
        time.sleep(4)
        crashes.append(time.monotonic())
        for process in webs[1], others[1]:  # as if its machine had lost power
            process.kill()
        time.sleep(4)
        requests.served_by({"web3"})
        webs[0].start()
        requests.served_by({"web1", "web3"})
    finally:
        requests.end()
    # A request that is in flight at a crash fails with its server.
    late = [(began - crashes[0], error) for began, ended, error in requests.failed
            if began > crashes[0] and not any(crash <= ended and crash - 0.5 <= began <= crash + 2 for crash in crashes)]
    assert not late, late


# ---- resolvers and parsers ----

def test_a_resolver_forwards_to_agents_and_survives_the_death_of_one(cluster):
    agents = discovering(cluster, 3)
    for number, agent in enumerate(agents):
        agent.api("PUT", f"/v1/instances/web{number}", {"name": "web", "port": 80, "tags": [f"v{number}"]})
    all_find(agents, {"web0", "web1", "web2"})
    ip = resolver(cluster, *agents[:2])
    assert records(ask(ip, "web.service.consul", port=53)) == [agent.ip for agent in agents]
    assert records(ask(ip, "v2.web.service.consul", port=53)) == [agents[2].ip]
    assert ask(ip, "nobody.service.consul", port=53).rcode() == dns.rcode.NXDOMAIN
    agents[0].kill()
    wait_until("its instance is out", lambda: records(ask(ip, "web.service.consul", port=53)) == [a.ip for a in agents[1:]])


def test_the_c_library_resolves_aliases_behind_dnsmasq(cluster):
    outside, local = f"{cluster.network}.252", f"{cluster.network}.253"
    names = cluster.directory / "resolv.conf"
    names.write_text(f"nameserver {local}\n")
    machine = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(names)]
    agent = configure(cluster.hearsay("n1", "--set", "zone=eu.west"))
    agent.prefix += machine
    agent.start()
    for ip, *flags in ((outside, "--host-record=db.example.test,192.0.2.7", "--local=/test/"),
                       (local, f"--server=/hearsay/{agent.api_ip}#{DNS_PORT}", f"--server={outside}")):
        Program(cluster, f"dnsmasq-{ip}", *DNSMASQ_ALONE, f"--listen-address={ip}", *flags,
                is_ready=lambda ip=ip: records(ask(ip, "db.example.test", port=53))).start()
    agent.api("PUT", "/v1/instances/db", {"name": "db", "port": 5432, "address": "db.example.test"})
    agent.api("PUT", "/v1/instances/orders", {"name": "orders", "port": 5432, "address": "db.service.hearsay"})
    for name in "db.service.hearsay", "orders.service.eu.west.hearsay":
        wait_until(f"{name} is resolved", lambda name=name: "192.0.2.7" in subprocess.run(
            [*machine, "getent", "hosts", name], capture_output=True, text=True, check=False).stdout)


def test_a_strict_parser_reads_each_kind_of_record(cluster):
    a, b = discovering(cluster, 2)
    a.api("PUT", "/v1/instances/web1", {"name": "web", "port": 8080, "weights": {"passing": 10}})
    b.api("PUT", "/v1/instances/web2", {"name": "web", "port": 8081, "address": "10.1.2.3"})
    all_find([a], {"web1", "web2"})
    answer = ask(a.api_ip, "_web._tcp.service.consul", "SRV")
    servers = {record.port: record for record in answer.answer[0]}
    assert set(servers) == {8080, 8081} and servers[8080].weight > servers[8081].weight, answer
    # A client that follows the names gets the addresses, which are also in the answer.
    added = {rows.name: str(rows[0]) for rows in answer.additional}
    for port, address in (8080, a.ip), (8081, "10.1.2.3"):
        target = servers[port].target
        assert added[target] == address and records(ask(a.api_ip, target)) == [address], answer
    assert records(ask(a.api_ip, "n2.node.consul")) == [b.ip]
    no_such_kind = ask(a.api_ip, "web.service.consul", "MX")
    assert no_such_kind.rcode() == dns.rcode.NOERROR and not no_such_kind.answer and no_such_kind.authority
    no_such_name = ask(a.api_ip, "db.service.consul")
    assert no_such_name.rcode() == dns.rcode.NXDOMAIN and no_such_name.authority
    assert ask(a.api_ip, "example.org").rcode() == dns.rcode.REFUSED


def test_what_does_not_fit_into_a_datagram_is_complete_over_tcp(cluster):
    agent, = discovering(cluster, 1)
    for number in range(60):
        agent.api("PUT", f"/v1/instances/web{number}", {"name": "web", "port": 8000 + number, "address": f"10.1.2.{number}"})
    name = "_web._tcp.service.consul"
    small = ask(agent.api_ip, name, "SRV", use_edns=False)
    assert small.flags & dns.flags.TC and len(small.to_wire()) <= 512
    whole = ask(agent.api_ip, name, "SRV", how=dns.query.tcp)
    assert sorted(record.port for record in whole.answer[0]) == list(range(8000, 8060))
    assert len(records(ask(agent.api_ip, "web.service.consul", how=dns.query.tcp))) == 60
