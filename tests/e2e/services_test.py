"""Services of real agents: how soon all members know who is healthy, and what survives crashes and partitions."""
import json
import os
import signal
import socket
import threading
import time
import urllib.error
import urllib.request

import pytest

from support.cluster import ANSWER_SECONDS, wait_until
from support.services import CONSUL_PORT, WebServer, all_find, configure, discovering, fetch, found


# Times are generous here, because other tests run at the same time. `script/bench services` measures them.
def test_a_killed_process_is_out_of_all_answers_long_before_its_next_check(cluster):
    agents = discovering(cluster, 5)
    web = WebServer(agents[1], "web1").start()
    web.register(check={"http": f"{web.url}/health", "interval": "10m"})
    all_find(agents, {"web1"})
    web.kill()
    all_find(agents, set(), within=10)
    assert "nobody listens" in agents[1].ask("service", "list").stdout
    web.start()
    all_find(agents, {"web1"})


def test_a_killed_agent_takes_its_services_along(cluster):
    agents = discovering(cluster, 5)
    for agent in agents[:2]:
        WebServer(agent, f"web-{agent.name}").start().register()
    all_find(agents, {"web-n1", "web-n2"})
    agents[1].kill()
    all_find([agents[0], *agents[2:]], {"web-n1"}, within=10)


def test_a_failed_check_is_known_to_all_and_its_output_to_its_agent(cluster):
    agents = discovering(cluster, 3)
    web = WebServer(agents[0], "web1").start()
    web.register(check={"http": f"{web.url}/health", "interval": "1s"})
    all_find(agents, {"web1"})
    fetch(f"{web.url}/become/503")
    all_find(agents, set(), within=10)
    assert "503" in agents[0].ask("service", "list").stdout
    fetch(f"{web.url}/become/200")
    all_find(agents, {"web1"}, within=10)


def test_each_side_of_a_partition_finds_what_it_reaches_and_nothing_returns_from_the_dead(network_cluster):
    agents = discovering(network_cluster, 4)
    for agent in agents:
        agent.ask("service", "register", "web", "--id", f"web-{agent.name}", "--port", "80")

    def healthy(agent):
        return {i["member"] for i in agent.json("services", "web")["instances"] if i["health"] != "critical"}

    def find(among, names):
        wait_until(f"{[a.name for a in among]} find {names}", lambda: all(healthy(agent) == names for agent in among))

    find(agents, {"n1", "n2", "n3", "n4"})
    network_cluster.part(agents[:2], agents[2:])
    find(agents[:2], {"n1", "n2"})
    find(agents[2:], {"n3", "n4"})
    agents[3].ask("service", "deregister", "web-n4")  # the other side cannot know
    find(agents[2:], {"n3"})
    network_cluster.heal()
    find(agents, {"n1", "n2", "n3"})
    time.sleep(5)
    for agent in agents:
        assert {i["member"] for i in agent.json("services", "web")["instances"]} == {"n1", "n2", "n3"}


def test_a_directory_for_consul_is_registered_only_if_all_its_files_are_valid(cluster, tmp_path):
    agent = cluster.hearsay("a").start()
    folder = tmp_path / "consul.d"
    folder.mkdir()
    (folder / "consul.hcl").write_text('datacenter = "east"\n')
    (folder / "db.json").write_text('{"service": {"name": "db"}}')
    (folder / "web.hcl").write_text('service {\n  name = web\n}\n')
    assert "web.hcl: line 2" in agent.ask("service", "register", "--file", str(folder), check=False).stderr
    assert agent.api("GET", "/v1/instances")["instances"] == []
    (folder / "web.hcl").write_text('service {\n  name = "web"\n  check { ttl = "1m" }\n  check { ttl = "2m" }\n'
                                    '  connect { sidecar_service {} }\n}\n')
    warnings = agent.ask("service", "register", "--file", str(folder)).stderr
    assert "datacenter" in warnings and '"connect" has no effect' in warnings
    assert {one["id"]: len(one["checks"]) for one in agent.api("GET", "/v1/instances")["instances"]} == {"db": 0, "web": 2}


def put_to_consul(agent, path, body):
    url = f"http://{agent.api_ip}:{CONSUL_PORT}/v1/agent/{path}"
    fetch(urllib.request.Request(url, json.dumps(body).encode(), method="PUT"), ANSWER_SECONDS)


def test_a_report_with_a_long_output_counts_and_an_empty_tag_matches_nothing(cluster):
    agent = configure(cluster.hearsay("a")).start()
    put_to_consul(agent, "service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})
    all_find([agent], {"web"})
    for query, count in (("", 1), ("?tag=", 0), ("?node-meta=", 0)):
        assert len(json.loads(fetch(f"http://{agent.api_ip}:{CONSUL_PORT}/v1/health/service/web{query}"))) == count, query
    put_to_consul(agent, "check/update/service:web", {"Status": "critical", "Output": "x" * 70_000})
    all_find([agent], set())


def test_a_tcp_check_without_a_host_connects_to_its_own_machine(cluster):
    agent = configure(cluster.hearsay("a")).start()
    with socket.create_server(("127.0.0.1", 0)) as server:
        put_to_consul(agent, "service/register", {"Name": "web", "Check": {"TCP": f":{server.getsockname()[1]}"}})
        all_find([agent], {"web"})


def test_a_restarted_agent_has_its_registrations(cluster):
    a, b = cluster.hearsay("a", "--data-dir", cluster.directory / "data"), cluster.hearsay("b")
    configure(a, '[[service]]\nname = "db"\nport = 5432\n').start()
    configure(b).start()
    a.flags += ["--join", b.address]
    a.join(b)
    a.ask("service", "register", "web", "--port", "80", "--tag", "eu")
    a.ask("service", "register", "old", "--port", "81")
    a.ask("service", "deregister", "old")
    a.ask("service", "maintenance", "db", "--reason", "new disk")
    all_find([a, b], {"web"})
    wait_until("it is saved", lambda: "new disk" in (cluster.directory / "data" / "services.json").read_text())
    a.kill()
    all_find([b], set())
    a.start()
    all_find([a, b], {"web"})
    for agent in a, b:
        wait_until("the maintenance goes on", lambda: not found(agent, "db") and agent.api("GET", "/v1/services/db")["instances"])
        assert not agent.api("GET", "/v1/services/old")["instances"]
    a.ask("service", "maintenance", "db", "--end")
    all_find([a, b], {"db"}, "db")


def test_health_is_the_same_after_a_restart_of_the_agent(cluster):
    a, b = cluster.hearsay("a", "--data-dir", cluster.directory / "data"), cluster.hearsay("b")
    configure(a).start()
    configure(b).start().join(a)
    a.flags += ["--join", b.address]
    good, dead = WebServer(a, "good").start(), WebServer(a, "dead").start()
    good.register(check={"http": f"{good.url}/health", "interval": "10m", "success_before_passing": 3})
    dead.register()
    all_find([b], {"good", "dead"})
    saved = cluster.directory / "data" / "services.json"
    wait_until("both ports were seen open", lambda: saved.exists() and saved.read_text().count('"gone"') == 2)
    a.kill()
    dead.kill()
    a.start()
    assert found(a) == {"good"}
    all_find([b], {"good"})


def test_a_registration_that_does_not_fit_is_refused_but_a_maintenance_works(cluster):
    agent = cluster.hearsay("a", "--set", "state.node_bytes_max=1024").start()
    with pytest.raises(urllib.error.HTTPError) as refused:
        for number in range(100):
            agent.api("PUT", f"/v1/instances/web{number}", {"name": "web"})
    assert "node_bytes_max" in refused.value.read().decode()
    assert len(agent.api("GET", "/v1/instances")["instances"]) == len(found(agent)) == number
    agent.api("PATCH", "/v1/instances/web0", {"maintenance": "x" * 500})
    assert "web0" not in found(agent)
    agent.api("PATCH", "/v1/instances", {"maintenance": "x" * 500})
    assert not found(agent)


def test_the_first_answer_after_a_start_has_the_services_of_others(cluster):
    a = cluster.hearsay("a").start()
    a.api("PUT", "/v1/instances/web", {"name": "web"})
    a.process.send_signal(signal.SIGSTOP)
    b = cluster.hearsay("b", "--join", a.address).start()
    threading.Timer(0.3, a.process.send_signal, [signal.SIGCONT]).start()
    assert found(b) == {"web"}


def test_what_a_check_found_can_be_read_at_every_agent(cluster):
    a, b = cluster.hearsay("a"), cluster.hearsay("b")
    configure(a, '[[service]]\nname = "web"\nport = 80\ncheck = { run = ["/bin/echo", "all is well"], interval = "10m" }\n')
    a.start()
    b.start().join(a)
    found = wait_until("b has it from a", lambda: b.api("GET", "/v1/instances?member=a")["instances"])
    assert "all is well" in found[0]["checks"][0]["output"]


def test_a_check_that_hangs_is_ended_with_its_children(cluster):
    agent = cluster.hearsay("a")
    child = cluster.directory / "child"
    script = cluster.directory / "check"
    script.write_text(f"#!/bin/sh\nsleep 600 &\necho $! >{child}.new\nmv {child}.new {child}\nwait\n")
    script.chmod(0o755)
    configure(agent, f'[[service]]\nname = "web"\nport = 80\ncheck = {{ run = ["{script}"], interval = "10m", timeout = "2s" }}\n')
    agent.start()
    wait_until("the check runs", child.exists)
    pid = int(child.read_text())
    wait_until("the child is gone", lambda: not os.path.exists(f"/proc/{pid}"), ANSWER_SECONDS)
    wait_until("people see why", lambda: "did not end within 2s" in agent.ask("service", "list").stdout)
    assert not found(agent)


def test_an_application_reports_its_health_and_people_take_it_out(cluster):
    agents = discovering(cluster, 2)
    said = agents[0].ask("service", "register", "web", "--port", "80", "--ttl", "60s").stdout
    assert "hearsay service report service:web passing" in said
    agents[0].ask("service", "report", "service:web", "passing")
    all_find(agents, {"web"})
    agents[0].ask("service", "report", "service:web", "critical", "no database")
    all_find(agents, set())
    assert "no database" in agents[0].ask("service", "list").stdout
    agents[0].ask("service", "report", "service:web", "passing")
    all_find(agents, {"web"})
    agents[0].ask("service", "maintenance", "--reason", "new disk")  # of everything on this member
    all_find(agents, set())
    agents[0].ask("service", "maintenance", "--end")
    all_find(agents, {"web"})


def test_the_nearest_instance_is_first(cluster):
    agents = discovering(cluster, 3)
    for agent in agents:
        agent.ask("service", "register", "web", "--id", f"web-{agent.name}", "--port", "80")
    all_find(agents, {"web-n1", "web-n2", "web-n3"})
    for agent in agents:
        assert agent.json("services", "web", "--near", "self")["instances"][0]["member"] == agent.name


# ---- bad input ----

REFUSED = (
    ("web", {"check": {"icmp": "127.0.0.1"}}, "icmp"),
    ("web", {"check": {"os_service": "web", "interval": "1s"}}, "is not supported"),
    ("web", {"check": {"interval": "1s"}}, "it does not say what to check"),
    ("web", {"check": {"run": ["/bin/true"]}}, "commands come only from the configuration"),
    ("web.eu", {}, "is not a valid name for a service"),
    ("größe", {}, "is not a valid name for a service"),
    ("w" * 64, {}, "is not a valid name for a service"),
    ("web", {"port": 70000}, "port"),
)


def test_a_registration_that_cannot_work_is_refused_with_its_reason(cluster):
    agent, = discovering(cluster, 1)
    for name, more, error in REFUSED:
        with pytest.raises(urllib.error.HTTPError) as refused:
            agent.api("PUT", "/v1/instances/web", {"name": name, "port": 80, **more})
        assert refused.value.code == 400 and error in refused.value.read().decode(), (name, more)
    assert not agent.api("GET", "/v1/services")["services"]


def test_a_wrong_service_in_the_configuration_is_named_with_its_line(cluster):
    agent = configure(cluster.hearsay("a"), '[[service]]\nname = "web"\ncheck = { icmp = "127.0.0.1" }\n').launch()
    assert agent.process.wait(ANSWER_SECONDS) != 0
    assert "icmp" in agent.log_text() and "a.toml:3" in agent.log_text()


def test_a_member_that_has_the_port_of_consul_is_named(cluster):
    first = configure(cluster.hearsay("a")).start()
    place = f"{first.api_ip}:{CONSUL_PORT}"
    config = cluster.directory / "b.toml"
    config.write_text(f'consul = "{place}"\n')
    cluster.hearsay("b", "--config", config).launch().says(f"another hearsay agent has {place}")
