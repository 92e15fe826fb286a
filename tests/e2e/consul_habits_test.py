"""What clients of Consul do that its manual does not mention: rounded indexes, missing and several tokens, short names."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.cluster import wait_until
from support.consul_pair import ANONYMOUS, Side
from support.services import configure, fetch

REGISTER = "/v1/agent/service/register"


@pytest.mark.parametrize(("target", "change"), [
    ("/v1/catalog/services?", (REGISTER, {"Name": "new"})),
    ("/v1/health/service/web?", (REGISTER, {"Name": "web", "Port": 2})),
    ("/v1/kv/a?", ("/v1/kv/a", "2")),
    ("/v1/kv/?recurse&", ("/v1/kv/b", "2")),
    ("/v1/event/list?", ("/v1/event/fire/second", ""))])
def test_a_client_that_prints_14_digits_of_the_index_waits_and_misses_nothing(cluster, target, change):
    agent = configure(cluster.hearsay("n1")).start()
    consul = Side(agent.api_ip, agent.ip)
    for request in ((REGISTER, {"Name": "web"}), ("/v1/kv/a", "1"), ("/v1/event/fire/first", "")):
        assert consul.ask("PUT", *request).status == 200
    wait_until("it has an answer", lambda: (answer := consul.ask("GET", target)).status == 200 and answer.body)
    before = consul.ask("GET", target)
    watch = f"{target}index={before.index:.14g}"
    assert "e+" in watch
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(consul.ask, "GET", watch)
        wait_until("the read waits", lambda: "hearsay_consul_waiting 1" in fetch(f"http://{agent.http}/metrics"))
        consul.ask("PUT", *change)
        assert waiting.result().body != before.body
    assert consul.ask("GET", watch).body != before.body


def test_health_checks_need_no_token_and_one_good_token_is_enough(cluster):
    token, file = "r+" * 10, cluster.directory / "read"
    file.write_text(token)
    agent = configure(cluster.hearsay("n1"), f'http_read_token_file = "{file}"\n[[service]]\nname = "web"\n').start()

    def ask(target, headers=None):
        return Side(agent.api_ip, agent.ip).ask("GET", target, None, {**ANONYMOUS, **(headers or {})})

    wait_until("there is a leader", lambda: ask("/v1/status/leader").body.startswith("NODE:"))
    assert ask("/v1/catalog/services").body == ask("/v1/catalog/services?token=").body == {}
    assert ask("/v1/catalog/services?index=1").status == 403
    assert ask("/v1/catalog/services", {"X-Consul-Token": "wrong"}).status == 403
    assert ask("/v1/catalog/services?token=wrong", {"X-Consul-Token": "other"}).status == 403
    for query, headers in ((token, {"Authorization": "Basic YTpi"}), (token, {"X-Consul-Token": "wrong"}), (f"{token}&token=", {}),
                           ("wrong", {"X-Consul-Token": token}), ("", {"Authorization": f"Bearer {token}", "X-Consul-Token": ""})):
        assert ask(f"/v1/catalog/services?token={query}", headers).body == {"web": []}, (query, headers)


def test_an_address_from_the_hosts_file_resolves(cluster):
    hosts = cluster.directory / "hosts"
    hosts.write_text("127.0.0.1 localhost\n192.0.2.7 db1.corp.test db1\n")
    agent = configure(cluster.hearsay("n1"))
    agent.prefix = [*agent.prefix, "unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]
    consul = Side(agent.start().api_ip, agent.ip)
    for name, address in (("full", "db1.corp.test"), ("short", "db1")):
        consul.ask("PUT", REGISTER, {"Name": name, "Address": address})
        wait_until("it resolves", lambda: (f"{address}.", "A", "192.0.2.7") in consul.resolve(f"{name}.service.consul", "A")["answer"])
