"""Clients of Consul's HTTP API, none of which was written for hearsay, at a cluster that changes under them."""
import json
import subprocess
import sys
import threading
import urllib.request

import pytest

from support import foreign
from support.cluster import ROOT, free_port, wait_until
from support.services import CONSUL_PORT, Program, all_find, discovering

NO_LOCKS = "no locks by gossip: a partition would grant them twice; use etcd or Consul"


def healthy(rows):
    """The ids of the instances none of whose checks is critical, from the answer of health/service."""
    return {row["Service"]["ID"] for row in rows if all(check["Status"] != "critical" for check in row["Checks"])}


# ---- Python ----

def module_of(package):
    """The module `consul` of this Debian package. Two packages have one of that name."""
    for name in [name for name in sys.modules if name.partition(".")[0] == "consul"]:
        del sys.modules[name]
    folder = str(foreign.debian(package) / "usr/lib/python3/dist-packages")
    sys.path.insert(0, folder)
    try:
        import consul  # pylint: disable=import-outside-toplevel
    finally:
        sys.path.remove(folder)
    assert consul.__file__.startswith(folder)
    return consul


# Debian 13 no longer has python3-consul2.
@pytest.fixture(params=["python3-consul", "python3-consul2"] if foreign.DEBIAN_12 else ["python3-consul"])
def consul(request):
    return module_of(request.param)


def client_of(consul, agent):
    return consul.Consul(host=agent.api_ip, port=CONSUL_PORT)


def reports(consul, agent, client, what, check):
    """python3-consul 0.7 reports with GET. Since any web page could make a browser send that, it is refused. Its users
    must send PUT themselves."""
    if getattr(client.agent.check, f"ttl_{what}")(check):
        return
    assert consul.__version__ == "0.7.1"
    url = f"http://{agent.api_ip}:{CONSUL_PORT}/v1/agent/check/{what}/{check}"
    with urllib.request.urlopen(urllib.request.Request(url, method="PUT"), timeout=5) as answer:
        assert answer.status == 200


def test_python_clients_register_report_and_wait(cluster, consul):
    agents = discovering(cluster, 3)
    here, there = client_of(consul, agents[0]), client_of(consul, agents[2])
    assert here.agent.service.register("web", service_id="web1", port=8080, tags=["v1", "eu"],
                                       check=consul.Check.ttl("60s"))
    row, = wait_until("the other agent has it", lambda: there.health.service("web")[1])
    assert row["Service"]["Port"] == 8080 and sorted(row["Service"]["Tags"]) == ["eu", "v1"], row
    assert row["Node"]["Node"] == "n1" and row["Node"]["Address"] == agents[0].ip, row
    assert not healthy([row])  # nobody has reported yet
    assert sorted(there.catalog.services()[1]["web"]) == ["eu", "v1"]
    assert not there.health.service("web", tag="us")[1]

    # A read that waits ends with the change.
    answers = []
    index = there.health.service("web")[0]
    waiting = threading.Thread(target=lambda: answers.append(there.health.service("web", index=index, wait="60s")))
    waiting.start()
    reports(consul, agents[0], here, "pass", "service:web1")
    waiting.join(30)
    assert answers and int(answers[0][0]) > int(index), answers
    wait_until("it is healthy", lambda: healthy(there.health.service("web")[1]) == {"web1"})

    reports(consul, agents[0], here, "fail", "service:web1")
    all_find(agents, set())
    reports(consul, agents[0], here, "warn", "service:web1")
    all_find(agents, {"web1"})
    agents[0].kill()
    wait_until("its agent is dead", lambda: not healthy(there.health.service("web")[1]))
    assert there.health.service("nobody")[1] == []


def test_what_no_longer_reports_is_critical_and_what_is_deregistered_is_gone(cluster, consul):
    agents = discovering(cluster, 2)
    here, there = client_of(consul, agents[0]), client_of(consul, agents[1])
    assert here.agent.service.register("web", service_id="web1", port=8080, check=consul.Check.ttl("2s"))
    reports(consul, agents[0], here, "pass", "service:web1")
    all_find(agents, {"web1"})
    all_find(agents, set())  # after two seconds without a report
    if consul.__version__ == "0.7.1":  # deregisters with GET, too
        assert not here.agent.service.deregister("web1")
        assert there.health.service("web")[1]
        agents[0].ask("service", "deregister", "web1")
    else:
        assert here.agent.service.deregister("web1")
    wait_until("it is gone", lambda: not there.health.service("web")[1])
    assert "web" not in there.catalog.services()[1]


def test_python_clients_share_keys_and_events(cluster, consul):
    agents = discovering(cluster, 2)
    here, there = client_of(consul, agents[0]), client_of(consul, agents[1])
    index, nothing = there.kv.get("app/limit")
    assert nothing is None and int(index) > 0
    assert here.kv.put("app/limit", "250")
    wait_until("the other agent has it", lambda: there.kv.get("app/limit")[1])
    index, entry = there.kv.get("app/limit")
    assert entry["Value"] == b"250" and entry["Key"] == "app/limit"
    assert here.kv.put("app/limit", "300")
    assert there.kv.get("app/limit", index=index, wait="60s")[1]["Value"] == b"300"
    assert here.kv.put("app/name", "ü")
    wait_until("both are there", lambda: len(there.kv.get("app/", recurse=True)[1]) == 2)
    assert there.kv.get("app/", keys=True)[1] == ["app/limit", "app/name"]
    assert there.kv.delete("app/limit")
    wait_until("it is deleted", lambda: here.kv.get("app/limit")[1] is None)

    fired = here.event.fire("deploy", "7")
    assert fired["Name"] == "deploy"
    events = wait_until("the other agent has heard it", lambda: there.event.list("deploy")[1])
    assert [event["Name"] for event in events] == ["deploy"]


def test_python_clients_see_the_members(cluster, consul):
    agents = discovering(cluster, 3)
    client = client_of(consul, agents[0])
    assert client.agent.self()["Config"]["NodeName"] == "n1"
    assert {member["Name"]: member["Status"] for member in client.agent.members()} == {"n1": 1, "n2": 1, "n3": 1}
    nodes = client.catalog.nodes()[1]
    assert [node["Node"] for node in nodes] == ["n1", "n2", "n3"] and len({node["ID"] for node in nodes}) == 3
    agents[2].leave()
    wait_until("it has left", lambda: [node["Node"] for node in client.catalog.nodes()[1]] == ["n1", "n2"])


def test_locks_are_refused_and_the_client_shows_why(cluster, consul):
    agent, = discovering(cluster, 1)
    client = client_of(consul, agent)
    with pytest.raises(consul.ConsulException, match=NO_LOCKS):
        client.session.create(ttl=10)
    with pytest.raises(consul.ConsulException, match=NO_LOCKS):
        client.kv.put("leader", "me", acquire="9a2f3c1e-0000-4000-8000-000000000000")
    with pytest.raises(consul.ConsulException, match="two agents could both accept the same"):
        client.kv.put("leader", "me", cas=0)
    assert client.kv.get("leader")[1] is None


def test_patroni_gets_no_lock_and_says_why(cluster):
    """Two sides of a partition would each have a PostgreSQL that accepts writes."""
    agent, = discovering(cluster, 1)
    place = f"{agent.ip}:{free_port(agent.ip)}"
    config = cluster.directory / "patroni.yml"
    config.write_text(json.dumps({
        "scope": "db", "name": "p1", "restapi": {"listen": place, "connect_address": place},
        "consul": {"host": f"{agent.api_ip}:{CONSUL_PORT}"},
        "bootstrap": {"dcs": {"ttl": 30, "loop_wait": 10, "retry_timeout": 10}},
        "postgresql": {"listen": f"{agent.ip}:1", "connect_address": f"{agent.ip}:1", "data_dir": f"{cluster.directory}/db",
                       "authentication": {"replication": {"username": "r"}, "superuser": {"username": "s"}}}}))
    patroni = Program(cluster, "patroni", "patroni", config).launch()
    patroni.says(NO_LOCKS, "waiting on consul")


def test_tooz_gets_no_lock_and_says_why(cluster):
    agent, = discovering(cluster, 1)
    modules = foreign.debian("python3-tooz", with_dependencies=True) / "usr/lib/python3/dist-packages"
    program = f"""
from tooz import coordination
coordinator = coordination.get_coordinator("consul://{agent.api_ip}:{CONSUL_PORT}", b"worker")
coordinator.start()
coordinator.get_lock(b"job").acquire()
"""
    client = foreign.debian("python3-consul2" if foreign.DEBIAN_12 else "python3-consul") / "usr/lib/python3/dist-packages"
    done = subprocess.run([sys.executable, "-c", program], env={"PYTHONPATH": f"{client}:{modules}"}, capture_output=True,
                          text=True, timeout=120)
    assert done.returncode == 1 and "for locks use etcd or Consul" in done.stderr, done.stderr


# ---- npm ----

def npm_command(agent, *words):
    modules = foreign.npm("consul", "2.0.1")
    return ["env", f"NODE_PATH={modules}", "node", str(ROOT / "tests/interop/npm_consul.js"),
            f"{agent.api_ip}:{CONSUL_PORT}", *words]


def npm_call(agent, call, **options):
    done = subprocess.run(npm_command(agent, call, json.dumps(options)), capture_output=True, text=True, timeout=60, check=True)
    return json.loads(done.stdout)


def test_npm_client_watches_instances_come_and_go(cluster):
    a, b, c = discovering(cluster, 3)
    watch = Program(cluster, "watch", *npm_command(c, "watch", "health.service", json.dumps({"service": "web"}))).launch()

    def changes():
        lines = [json.loads(line) for line in watch.log_text().splitlines()]
        assert not [line for line in lines if "error" in line], lines
        return lines

    def sees(ids):
        wait_until(f"the watch sees {ids or 'nobody'}", lambda: changes() and healthy(changes()[-1]["change"]) == ids)

    sees(set())
    for agent, ident in (a, "web1"), (b, "web2"):
        assert "error" not in npm_call(agent, "agent.service.register", name="web", id=ident, port=80, check={"ttl": "60s"})
    assert "error" not in npm_call(a, "agent.check.pass", id="service:web1")
    sees({"web1"})
    assert "error" not in npm_call(b, "agent.check.pass", id="service:web2")
    sees({"web1", "web2"})
    # Another service changes twenty times. Some changes of web may follow, since the health of members counts.
    before = len(changes())
    for number in range(20):
        a.api("PUT", "/v1/instances/db", {"name": "db", "port": 5000 + number})
    wait_until("the other service is there", lambda: [i["port"] for i in c.api("GET", "/v1/services/db")["instances"]] == [5019])
    assert len(changes()) < before + 10
    b.kill()
    sees({"web1"})
    assert "error" not in npm_call(a, "agent.service.deregister", id="web1")
    sees(set())


def test_npm_client_has_keys_and_events_but_no_locks(cluster):
    a, b = discovering(cluster, 2)
    assert npm_call(a, "kv.set", key="app/limit", value="250") == {"answer": True}
    wait_until("the other agent has it", lambda: npm_call(b, "kv.get", key="app/limit").get("answer"))
    assert npm_call(b, "kv.get", key="app/limit")["answer"]["Value"] == "250"
    assert npm_call(a, "event.fire", name="deploy", payload="7")["answer"]["Payload"] == "7"
    wait_until("the other agent has heard it", lambda: npm_call(b, "event.list", name="deploy")["answer"])
    assert NO_LOCKS in npm_call(a, "session.create")["error"]


# ---- Go ----

def test_crypt_reads_what_it_has_written_at_another_agent(cluster):
    a, b = discovering(cluster, 2)
    value = cluster.directory / "value"
    value.write_text("limit: 250")

    def crypt(agent, word, *rest):
        return subprocess.run(["crypt-xordataexchange", word, "-plaintext", "-backend=consul",
                               f"-endpoint={agent.api_ip}:{CONSUL_PORT}", "/app/config", *rest],
                              capture_output=True, text=True, timeout=30)

    done = crypt(a, "set", str(value))
    assert done.returncode == 0, done
    wait_until("the other agent has it", lambda: crypt(b, "get").stdout.strip() == "limit: 250")
    assert a.api("GET", "/v1/kv?prefix=app")["entries"][0]["key"] == "app/config"
