"""The agent reads a directory of services that was written for Consul."""
import json
import os
import signal
import socket
import subprocess
import urllib.request

from support.cluster import free_port, wait_until
from support.consul_pair import Side
from support.services import CONSUL_PORT, Program, all_find, configure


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


def reading(cluster, text, name="n1"):
    """A running agent with this service file, and its Consul API."""
    file = cluster.directory / f"{name}.hcl"
    file.write_text(text)
    agent = configure(cluster.hearsay(name, "--data-dir", cluster.directory / f"{name}.data"), f'service_files = "{file}"').start()
    return agent, Side(agent.api_ip, agent.ip)


def put(consul, path, body=None):
    return consul.ask("PUT", f"/v1/agent/{path}", body).status


def statuses(consul):
    return {check: row["Status"] for check, row in consul.ask("GET", "/v1/agent/checks").body.items()}


def test_a_docker_check_runs_docker_exec(cluster, monkeypatch):
    here = cluster.directory
    (here / "docker").write_text(f'#!/bin/sh\nprintf "[%s]" "$@"\ntest ! -e {here}/stopped || exit 126\n')
    (here / "docker").chmod(0o755)
    monkeypatch.setenv("PATH", f"{here}:{os.environ['PATH']}")
    agent, consul = reading(cluster, 'service { name = "web" check { docker_container_id = "c1" args = ["check", "a b"] interval = "1s" } }')
    all_find([agent], {"web"})
    check = consul.ask("GET", "/v1/agent/checks").body["service:web"]
    assert "[exec][--][c1][check][a b]" in check["Output"] and check["Type"] == "script"
    (here / "stopped").touch()
    all_find([agent], set())


def test_a_udp_check_survives_a_restart_and_fails_when_the_port_closes(cluster):
    agent, consul = reading(cluster, 'service { name = "other" }')
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(30)
        check = {"UDP": f"localhost:{server.getsockname()[1]}", "Interval": "1s", "Timeout": "1h"}
        assert put(consul, "service/register", {"Name": "web", "Check": check}) == 200
        server.sendto(b"hello", server.recvfrom(1)[1])
        all_find([agent], {"web"})
        assert put(consul, "service/register", {"Name": "web", "Check": {**check, "Timeout": "500ms"}}) == 200
        agent.end(signal.SIGTERM)
        saved = json.loads((cluster.directory / "n1.data/services.json").read_text())
        assert set(saved["services"][0]["checks"][0]) == {"id", "ttl", "notes"}, "earlier releases know these keys"
        agent.start()
        wait_until("silence passes", lambda: "not refused" in str(consul.ask("GET", "/v1/agent/checks").body))
        all_find([agent], {"web"})
    all_find([agent], set())


def test_an_alias_follows_another_member_and_its_instance(cluster):
    agent, _ = reading(cluster, """services = [{ name = "web" id = "node" check { alias_node = "n2" } },
        { name = "web" id = "instance" check { alias_node = "N2" alias_service = "db" } },
        { name = "web" id = "itself" check { alias_node = "n1" } },
        { name = "web" id = "typo" check { alias_node = "n3" } }]""")
    other, consul = reading(cluster, 'check { name = "disk" ttl = "1h" status = "passing" }', "n2")
    other.join(agent)
    all_find([agent], {"itself", "node"})
    put(consul, "service/register", {"Name": "db", "Check": {"TTL": "1h", "Status": "passing"}})
    all_find([agent], {"itself", "node", "instance"})
    put(consul, "check/fail/service:db")
    all_find([agent], {"itself", "node"})
    other.kill()
    all_find([agent], {"itself"})


def test_files_and_the_api_add_checks_to_the_services_of_each_other(cluster):
    service = 'service { name = "db" check { id = "own" ttl = "1h" } }\n'
    agent, consul = reading(cluster, service + 'check { id = "of-file" service_id = "web" ttl = "1h" }')
    agent.says("only while that service is registered")
    assert put(consul, "service/register", {"Name": "web"}) == 200
    assert put(consul, "check/register", {"Name": "of-api", "ServiceID": "db", "TTL": "1h"}) == 200
    assert put(consul, "check/pass/of-file") == 200
    for check, owner in (("own", "db"), ("of-file", "web")):
        assert put(consul, "check/register", {"Name": check, "ServiceID": owner, "TTL": "1s"}) == 400
        assert put(consul, f"check/deregister/{check}") == 400
    assert put(consul, "service/register?replace-existing-checks=true", {"Name": "web"}) == 200
    agent.api("POST", "/v1/reload")
    agent.end(signal.SIGTERM)
    agent.start()
    assert statuses(consul) == {"own": "critical", "of-file": "passing", "of-api": "critical"}
    assert put(consul, "check/deregister/of-api") == 200
    (cluster.directory / "n1.hcl").write_text(service)
    agent.api("POST", "/v1/reload")
    assert list(statuses(consul)) == ["own"]


def test_a_name_with_dots_is_found_on_other_members_and_after_a_restart(cluster):
    substitute = "web-eu-33408d5b52a8"
    first, writer = reading(cluster, '{"service": {"name": "lost"}, "service": {"name": "web.eu"}}')
    first.says("the last one counts", substitute)
    assert put(writer, "service/register", {"Name": "web.eu", "ID": "saved"}) == 200
    first.end(signal.SIGTERM)
    second, reader = reading(cluster, 'service { name = "web-eu" }', "n2")
    second.join(first.start())
    all_find([second], {"web.eu", "saved"}, substitute)
    wait_until("both are listed", lambda: reader.ask("GET", "/v1/catalog/services").body == {"web.eu": [], "web-eu": []})
    rows = reader.ask("GET", "/v1/catalog/service/web.eu").body
    assert [(row["ServiceName"], row["ServiceMeta"]) for row in rows] == [("web.eu", {})] * 2
    assert reader.resolve(f"{substitute}.service.consul", "A")["answer"]
    with urllib.request.urlopen(f"http://{first.api_ip}:{CONSUL_PORT}/v1/agent/health/service/name/web.eu") as answer:
        assert answer.headers["X-Consul-Default-ACL-Policy"] == "allow"


def test_a_labelled_service_is_refused_as_in_consul(cluster):
    file = cluster.directory / "web.hcl"
    file.write_text('service "web" { port = 80 }')
    configure(cluster.hearsay("n1"), f'service_files = "{file}"').launch().says("takes no label")


def test_a_separate_check_does_not_rename_the_check_inside_its_service(cluster):
    text = 'service { name = "NAME" check { ttl = "1h" } }\ncheck { id = "NAME-extra" service_id = "NAME" ttl = "1h" }'
    agent, consul = reading(cluster, text.replace("NAME", "job"))
    file = cluster.directory / "cron.hcl"
    file.write_text(text.replace("NAME", "cron"))
    agent.ask("service", "register", "--file", str(file))
    assert set(statuses(consul)) == {"service:job", "job-extra", "service:cron", "cron-extra"}


def test_mistakes_that_consul_tolerates_do_not_stop_the_agent(cluster):
    text = """services = [
        { name = "web" id = "twice" checks = [{ id = "c" ttl = "1h" }, { id = "c" ttl = "1h" status = "passing" }] },
        { name = "web" id = "long" check { ttl = "87600h" status = "passing" } },
        { name = "web" id = "odd" check { args = ["true"] timeout = "-1s" status = "unknown" } },
        { name = "web" id = "tcp" check { tcp = "localhost" status = "passing" } },
        { name = "web" id = "http" check { http = "localhost:80/h" } },
        { name = "web" id = "port" port = 70000 },
        { name = "a" check { id = "shared" ttl = "1h" } }, { name = "b" check { id = "shared" ttl = "1h" } }]"""
    agent, consul = reading(cluster, text)
    agent.says("the last one counts", "one year", "is negative", "starts as critical", '"service:tcp" is always critical')
    all_find([agent], {"twice", "long", "odd"})
    checks = consul.ask("GET", "/v1/agent/checks").body
    for check, reason in {"service:tcp": "with its port", "service:http": "not a URL", "_definition:port": "out of range"}.items():
        assert reason in checks[check]["Output"]
    assert [checks[check]["ServiceID"] for check in ("shared:a", "shared")] == ["a", "b"]
    file = cluster.directory / "n1.hcl"
    file.write_text(text.replace("70000", "7000").replace('tcp = "localhost"', f'tcp = "{agent.api_ip}:{CONSUL_PORT}"'))
    agent.api("POST", "/v1/reload")
    all_find([agent], {"twice", "long", "odd", "port", "tcp"})


def test_the_command_registers_a_large_file_with_mistakes_that_consul_tolerates(cluster):
    agent, file = cluster.hearsay("n1", "--data-dir", cluster.directory / "data").start(), cluster.directory / "web.hcl"
    wrong = "# a comment\n" * 200_000 + """services = [
        { name = "web" id = "good" }, { name = "web" id = "tcp" check { tcp = "localhost" } },
        { name = "web" id = "port" port = 70000 }, { name = "web" id = "address" address = "http://a" }]"""
    right = wrong.replace("70000", "7000").replace("http://", "").replace("localhost", agent.http)
    for _ in range(2):
        file.write_text(wrong)
        assert agent.ask("service", "register", "--file", str(file)).stderr.count("is always critical") == 3
        agent.end(signal.SIGTERM)
        agent.start()
        assert "cannot run" in agent.ask("service", "report", "_definition:address:address", "passing", check=False).stderr
        all_find([agent], {"good"})
        assert '"tcp" is not a host' in agent.ask("service", "list").stdout
        file.write_text(right)
        agent.ask("service", "register", "--file", str(file))
        all_find([agent], {"good", "tcp", "port", "address"})


def test_checks_are_numbered_and_read_as_in_consul(cluster):
    _, consul = reading(cluster, """service { name = "web" check { ttl = "1h" }
        checks = [{ http = "http://:1/health" failures_before_critical = 9999 }] }""")
    checks = consul.ask("GET", "/v1/agent/checks").body
    assert [checks[f"service:web:{number}"]["Type"] for number in (1, 2)] == ["http", "ttl"]


def test_a_port_may_have_a_name(cluster):
    agent, consul = reading(cluster, 'service { name = "other" }')
    assert put(consul, "service/register", {"Name": "web", "Check": {"TCP": f"{agent.ip}:http"}}) == 200
    wait_until("it tries port 80", lambda: ":80: " in str(consul.ask("GET", "/v1/agent/checks").body))


def test_a_key_of_another_kind_of_check_gets_a_warning(cluster):
    reading(cluster, 'service { name = "a" check { ttl = "1h" method = "GET" } }')[0].says('"method" has no effect')
    own = 'service = [{ name = "a", check = { ttl = "1h", method = "POST" } }]'
    configure(cluster.hearsay("n2"), own).start().says('"method" has no effect')


def test_dns_the_command_and_roles_lead_from_an_original_name_to_its_substitute(cluster):
    names = ["app:management", "pay/v1", "x-"]
    agent, consul = reading(cluster, json.dumps({"services": [{"name": name} for name in [*names, "web.eu"]]}))
    for name in names:
        wait_until(f"{name} resolves", lambda: consul.resolve(f"{name}.service.consul", "A")["answer"])
    assert agent.json("services", "web.eu")["instances"]
    role = 'access_role = [{ name = "web", write = ["service:web.eu"] }]'
    configure(cluster.hearsay("n2"), role).launch().says('write "service:web-eu-33408d5b52a8"')


def test_a_heartbeat_also_reaches_the_check_that_was_renamed(cluster):
    file = cluster.directory / "web.json"
    checks = {"web1": "beat", "web2": "beat", "web3": "beat:web3"}
    file.write_text(json.dumps({"services": [{"name": "web", "id": name, "check": {"id": check, "ttl": "1h"}}
                                             for name, check in checks.items()]}))
    agent = configure(cluster.hearsay("n1"), f'service_files = "{file}"').start()
    assert Side(agent.api_ip, agent.ip).ask("PUT", "/v1/agent/check/pass/beat").status == 200
    all_find([agent], {"web1", "web2"})


def test_a_heartbeat_needs_the_permission_for_each_service_that_it_reaches(cluster):
    file = cluster.directory / "web.json"
    file.write_text(json.dumps({"services": [{"name": name, "check": {"id": "beat", "ttl": "1h"}} for name in ("db", "web")]}))
    roles = 'access_role = [{ name = "web", write = ["service:web"] }, { name = "both", write = ["service:web", "service:db"] }]'
    agent = configure(cluster.hearsay("n1"), f'service_files = "{file}"\n{roles}').start()
    for role, status in (("web", 403), ("both", 200)):
        token = agent.api("POST", "/v1/tokens", {"role": role})["token"]
        assert Side(agent.api_ip, agent.ip).ask("PUT", f"/v1/agent/check/pass/beat?token={token}").status == status


def test_definitions_of_any_size_are_loaded_and_work_if_they_can_be_published(cluster):
    beat = {"ttl": "1h", "status": "passing"}
    working = {
        "checks": {"checks": [beat] * 300},
        "more-checks": {"checks": [beat] * 3000},
        "tags": {"tags": [f"t{number}" for number in range(2000)] + ["x" * 9000]},
        "notes": {"check": {**beat, "notes": "n" * 100_000}},
        "odd": {"meta": {"a": "1\n2"}, "check": {**beat, "name": "a\tb", "notes": "\ud800"}},
        "check-id": {"check": {**beat, "id": "i" * 2000}},
        "args": {"check": {"args": ["sh", "-c", "test $# = 100 # " + "x" * 9000, "sh", *"a" * 100], "interval": "1s"}},
    }
    critical = {"huge": {"tags": ["x" * 70_000]}, "almost": {"tags": ["x" * 65_525], "address": "10.0.0.1"}}
    file = cluster.directory / "web.json"
    services = [{"name": "web", "id": name, **fields} for name, fields in {**working, **critical}.items()]
    file.write_text(json.dumps({"services": [*services, {"name": "n" * 600, "meta": {f"k{number}": "v" for number in range(64)}}]}))
    agent = configure(cluster.hearsay("n1", "--data-dir", str(cluster.directory / "data")), f'service_files = "{file}"').start()
    other = cluster.hearsay("n2").start()
    other.join(agent)
    all_find([agent, other], set(working))
    assert len(agent.api("GET", "/v1/instances/tags")["tags"]) == 2001
    agent.says("_definition:huge", "_definition:almost", "without the notes of its checks")
    agent.says('"id" has 600 bytes')

    assert Side(agent.api_ip, agent.ip).ask("PUT", "/v1/agent/check/fail/" + "i" * 2000).status == 200
    agent.end(signal.SIGTERM)
    all_find([agent.start(), other], set(working) - {"check-id"})


def test_a_check_may_have_an_id_like_those_of_the_agent(cluster):
    file = cluster.directory / "web.json"
    file.write_text(json.dumps({"service": {"name": "web", "check": {"id": "process:web", "ttl": "1h"}}}))
    agent = configure(cluster.hearsay("n1"), f'service_files = "{file}"').start()
    agent.says("is listed as check:process:web")
    assert Side(agent.api_ip, agent.ip).ask("PUT", "/v1/agent/check/pass/process:web").status == 200
    all_find([agent], {"web"})


def test_a_reload_warns_if_not_all_services_can_be_published(cluster):
    folder = cluster.directory / "consul.d"
    folder.mkdir()
    agent = cluster.hearsay("n1", "--set", f"service_files={folder}").start()
    for number in range(40):
        (folder / f"{number}.json").write_text(json.dumps({"service": {"name": f"s{number}", "tags": ["x" * 30_000]}}))
    reloaded = agent.ask("reload")
    assert "raise state.node_bytes_max" in reloaded.stdout + reloaded.stderr


def test_odd_files_are_reloaded_without_a_configuration_file(cluster):
    folder = cluster.directory / "consul.d"
    folder.mkdir()
    agent = cluster.hearsay("n1", "--set", f"service_files={folder}").start()
    for name, text in {
        "empty.json": "null\n",
        "limits.hcl": "limits { rpc_rate = 0.5 }",
        "tags.json": '{"service": {"name": "web", "id": "tags", "tags": ["a", null]}}',
        "docker.hcl": 'service { name = "web" id = "docker" check { docker_container_id = "x" ttl = "1h" status = "passing" } }',
        "port.hcl": 'service { name = "web" id = "port" port = 80.5 }',
        "header.hcl": r'service { name = "web" id = "header" check { http = "http://127.0.0.1:1/" header { A = ["b\n"] } } }',
    }.items():
        (folder / name).write_text(text)
    agent.ask("reload")
    all_find([agent], {"tags", "docker"})
    agent.says("is not a whole number", "has control characters", "docker_container_id")


def test_the_id_of_a_check_does_not_make_it_unusable(cluster):
    agent = cluster.hearsay("n1").start()
    agent.api("PUT", "/v1/instances/web", {"name": "web", "check": {"id": "_unusable:web", "ttl": "1h"}})
    agent.ask("service", "report", "_unusable:web", "passing")
    all_find([agent], {"web"})


def test_a_file_without_a_service_causes_a_warning_and_a_misspelled_one_an_error(cluster):
    agent, file = cluster.hearsay("n1").start(), cluster.directory / "web.hcl"
    for text in ("", "# none\n", "{}", "services = []", 'node_name = "a" server = true cache { a = 1 }', 'check { id = "disk" ttl = "1h" }'):
        file.write_text(text)
        assert "nothing is registered" in agent.ask("service", "register", "--file", str(file)).stderr
    for text in ('servce { name = "web" }', '{"nmae": "web"}', "port = 80", "services = 3"):
        file.write_text(text)
        assert agent.ask("service", "register", "--file", str(file), check=False).returncode == 2


def test_the_command_registers_the_services_beside_one_that_exceeds_a_limit(cluster):
    agent, file = cluster.hearsay("n1").start(), cluster.directory / "web.json"
    beat = {"ttl": "1h", "status": "passing"}
    checks = {"long": [{**beat, "notes": "n" * 70_000}], "many": [beat] * 3000, "short": [{**beat, "notes": "kept"}]}
    file.write_text(json.dumps({"services": [{"name": "web", "id": name, "checks": some} for name, some in checks.items()]}))
    warnings = agent.ask("service", "register", "--file", str(file)).stderr
    assert '"long" is too large with the notes' in warnings and '"many" is always critical' in warnings
    all_find([agent], {"long", "short"})
    assert agent.api("GET", "/v1/instances/short")["checks"][0]["notes"] == "kept"


def test_the_command_shortens_ids_and_names_of_checks_that_are_too_long(cluster):
    agent, file = cluster.hearsay("n1").start(), cluster.directory / "web.json"
    checks = [{"id": "€" * 700 + end, "name": "n" * 2000, "ttl": "1h", "status": "passing"} for end in "ab"]
    file.write_text(json.dumps({"service": {"name": "web", "checks": checks}}))
    warnings = agent.ask("service", "register", "--file", str(file)).stderr
    all_find([agent], {"web"})
    ids = {check["id"] for check in agent.api("GET", "/v1/instances/web")["checks"]}
    assert len(ids) == 2 and all(f'so it becomes "{new}"' in warnings for new in ids)
    assert "this id of 2101 bytes" in agent.ask("service", "report", checks[0]["id"], "passing", check=False).stderr


def test_notes_give_way_if_the_services_of_a_file_do_not_fit(cluster):
    file, names = cluster.directory / "web.json", {f"web{number}" for number in range(60)}
    check = {"ttl": "1h", "status": "passing", "notes": "n" * 30_000}
    file.write_text(json.dumps({"services": [{"name": "web", "id": name, "check": check} for name in names]}))
    reader = configure(cluster.hearsay("n1"), f'service_files = "{file}"').start()
    reader.says("the notes of their checks are left out")
    other = cluster.hearsay("n2").start()
    for _ in range(2):
        done = other.ask("service", "register", "--file", str(file))
        assert "the notes of these checks are left out" in done.stderr and done.stdout.count("is registered") == 60
    all_find([reader, other], names)


def test_longer_names_of_checks_cannot_take_the_room_of_health_reports(cluster):
    agent, file = cluster.hearsay("n1", "--set", "state.node_bytes_max=8192").start(), cluster.directory / "web.json"

    def register(name):
        file.write_text(json.dumps({"service": {"name": "web", "checks": [{"name": name, "ttl": "1h", "status": "passing"}] * 10}}))
        return agent.ask("service", "register", "--file", str(file), check=False)

    assert register("short").returncode == 0
    assert "node_bytes_max" in register("n" * 850).stderr
    all_find([agent], {"web"})


def test_configured_and_registered_services_are_all_found_if_only_their_notes_do_not_fit(cluster):
    check = {"ttl": "1h", "status": "passing", "notes": "n" * 30_000}
    names = [f"web{number}" for number in range(50)]
    file = cluster.directory / "web.json"
    file.write_text("{}")
    agent = configure(cluster.hearsay("n1", "--data-dir", cluster.directory / "data"), f'service_files = "{file}"').start()
    for name in names[:25]:
        agent.api("PUT", f"/v1/instances/{name}", {"name": "web", "check": check})
    file.write_text(json.dumps({"services": [{"name": "web", "id": name, "check": check} for name in names[25:]]}))
    agent.api("POST", "/v1/reload")
    agent.says("the notes of their checks are no longer published")
    all_find([agent], set(names))
    agent.end(signal.SIGTERM)
    all_find([agent.start()], set(names))
