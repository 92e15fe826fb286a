"""The Python package, as pip installs it: its functions beside an agent, the example, and the document's program."""
import importlib
import os
import re
import select
import subprocess
import sys
import threading
import tomllib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from building import BUILDS, LIBRARIES_BUILD, Program, has_left, member, run
from support.cluster import ANSWER_SECONDS, HEARSAY, ROOT, Cluster, wait_until

pytestmark = BUILDS


@pytest.fixture(scope="module")
def site(libraries: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    site = tmp_path_factory.mktemp("site")
    run(sys.executable, "-m", "pip", "install", "--no-build-isolation", "--no-index", "--target", site, ".",
        cwd=ROOT / "bindings/python", env=dict(os.environ, HEARSAY_BUILD_DIR=str(LIBRARIES_BUILD)))
    return site


@pytest.fixture(scope="module")
def hearsay(site: Path) -> Any:
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(site)
        return importlib.import_module("hearsay")


@pytest.fixture
def host(hearsay: Any) -> Iterator[Any]:
    host = hearsay.Host("solo", bind="127.0.0.1:0")
    yield host
    host.close()


def environment(site: Path) -> dict[str, str]:
    return dict(os.environ, PYTHONPATH=str(site))


def hear(watch: Any, wanted: Any) -> None:
    while (notice := watch.get(ANSWER_SECONDS)) != wanted:
        assert notice is not None, f"no {wanted}"


def test_the_package_has_its_types_and_the_version_of_the_library(site: Path, hearsay: Any) -> None:
    number = hearsay._c.library.hearsay_library_version()
    assert (site / "hearsay/py.typed").exists()
    assert (site / f"hearsay-{number // 10000}.{number // 100 % 100}.{number % 100}.dist-info").exists()


def test_a_host_shares_all_with_an_agent_and_leaves_even_after_an_exception(hearsay: Any, cluster: Cluster, tmp_path: Path) -> None:
    key = "MDEyMzQ1Njc4OWFiY2RlZg=="
    ada = cluster.hearsay("ada", encrypt=key, tags={"role": "db"}).start()
    with pytest.raises(ZeroDivisionError), hearsay.Host("cleo", bind=f"{cluster.network}.4", keys=[key], tags={"a": "b=c"},
                                                        data_dir=tmp_path / "data", profile="local") as cleo:
        watch = cleo.watch(state=True, kv="app/")
        cleo.join(ada.address)
        joined = next(notice for notice in watch if isinstance(notice, hearsay.MemberChange) and not notice.member.is_self)
        assert (joined.what, joined.member.name) == ("joined", "ada")
        assert [(m.name, m.address, m.tags.get("role"), m.is_self) for m in cleo.members()] == [
            ("ada", ada.address, "db", False), ("cleo", f"{cluster.network}.4:7946", None, True)]

        cleo.set_tag("d", "e")
        wait_until("ada has the tags", lambda: {"a": "b=c", "d": "e"}.items() <= ada.members()["cleo"]["tags"].items())
        ada.ask("event", "deploy", "v7")
        hear(watch, hearsay.Event("deploy", b"v7"))
        ada.ask("kv", "put", "app/limit", "250")
        hear(watch, hearsay.KvChange("app/limit", b"250", False))
        ada.ask("state", "publish", "mood=fine")
        hear(watch, hearsay.StateChange("ada"))
        wait_until("cleo has the value", lambda: cleo.state("ada").get("mood") == b"fine")
        ring = cleo.ring()
        for name in (f"user:{number}" for number in range(8)):
            assert ring.owner(name).name == re.findall("ada|cleo", ada.ask("ring", "owners", name).stdout)[0]
        assert (tmp_path / "data").is_dir()
        raise ZeroDivisionError
    wait_until("cleo has left", lambda: ada.status_of("cleo") == "left", ANSWER_SECONDS)


def test_values_keep_every_byte_and_an_empty_one_is_not_a_deletion(hearsay: Any, host: Any) -> None:
    host.kv_put("a/bytes", b"\0\xff\0")
    watch = host.watch(members=False, kv="a/")
    assert watch.get(ANSWER_SECONDS) == hearsay.KvChange("a/bytes", b"\0\xff\0", True)
    host.kv_put("a/empty", "")
    assert watch.get(ANSWER_SECONDS) == hearsay.KvChange("a/empty", b"", False)
    host.kv_put("b", "é")
    assert host.kv_list("a/") == {"a/bytes": b"\0\xff\0", "a/empty": b""}
    host.kv_delete("a/empty")
    assert watch.get(ANSWER_SECONDS) == hearsay.KvChange("a/empty", None, False)
    assert (host.kv_get("a/empty"), host.kv_get("b")) == (None, "é".encode())

    host.publish("kept", b"\0")
    host.publish("gone", "1")
    host.publish("brief", "1", ttl=0.0001)
    host.unpublish("gone")
    wait_until("only one value is left", lambda: host.state("solo") == {"kept": b"\0"}, ANSWER_SECONDS)


def test_select_waits_for_a_watch(hearsay: Any, host: Any) -> None:
    with host.watch(members=False) as watch:
        assert watch.get(0.01) is None and not select.select([watch], [], [], 0)[0]
        host.fire_event("hello")
        assert select.select([watch], [], [], ANSWER_SECONDS)[0]
        assert watch.get(0) == hearsay.Event("hello", b"")


def test_mistakes_raise_errors_that_say_what_is_wrong(hearsay: Any, host: Any) -> None:
    for mistake, code, text in [
        (lambda: hearsay.Host("twin", bind=host.members()[0].address), "IO", "already in use"),
        (lambda: hearsay.Host("a\0b", bind="127.0.0.1:0"), "INVALID_ARGUMENT", "zero character"),
        (lambda: hearsay.Host("a", bind="127.0.0.1:0", tags={"a=b": "c"}), "INVALID_ARGUMENT", "choose another key"),
        (lambda: host.state("nobody"), "NOT_FOUND", "nobody"),
        (lambda: host.kv_put("big", bytes(2 << 20)), "TOO_LARGE", "value"),
        (lambda: host.publish("a", "b", ttl=-1), "INVALID_ARGUMENT", "seconds above 0"),
        (lambda: host.ring(replicas=2 ** 32 + 1), "INVALID_ARGUMENT", "replicas"),
    ]:
        with pytest.raises(hearsay.Error, match=text) as raised:
            mistake()
        assert raised.value.code.name == code
    with pytest.raises(TypeError):
        host.kv_put("limit", 250)


def test_closing_a_host_ends_a_loop_on_another_thread_and_frees_the_port(hearsay: Any, host: Any) -> None:
    address, ring, watch, began = host.members()[0].address, host.ring(), host.watch(), threading.Event()
    reader = threading.Thread(target=lambda: [began.set() for _ in watch], daemon=True)
    reader.start()
    host.fire_event("hello")
    assert began.wait(ANSWER_SECONDS)
    host.close()
    reader.join(ANSWER_SECONDS)
    assert not reader.is_alive()
    for late in (host.members, lambda: ring.owner("a"), watch.get):
        with pytest.raises(hearsay.Error, match="is closed"):
            late()
    hearsay.Host("again", bind=address).close()


def test_a_child_of_fork_is_told_to_start_its_own_host_and_both_can_exit(site: Path) -> None:
    out = run(sys.executable, "-c", """if True:
        import os, hearsay
        host = hearsay.Host("solo", bind="127.0.0.1:0")
        watch = host.watch()
        if os.fork() == 0:
            try:
                host.members()
            except hearsay.Error as error:
                print(error)
        else:
            assert os.wait()[1] == 0 and host.members()
        """, env=environment(site), timeout=ANSWER_SECONDS)
    assert "start a host after fork()" in out


def test_the_program_of_the_document_joins_and_leaves(site: Path, cluster: Cluster) -> None:
    source = re.findall(r"^```python\n(.*?)^```$", (ROOT / "docs/c-and-python.md").read_text(), re.M | re.S)[0]
    ada = cluster.hearsay("ada").start()
    with member(ada, "cleo", 4, sys.executable, "-uc", source, env=environment(site)) as cleo:
        cleo.says("ada alive")
        ada.ask("event", "stop")
        has_left(ada, "cleo", cleo)


def test_workers_of_the_example_divide_the_jobs_and_take_over_from_one_that_leaves(site: Path, cluster: Cluster) -> None:
    def jobs_of(worker: Program) -> list[str]:
        return ([[]] + [line.split()[1:] for line in worker.lines() if line.startswith("mine:")])[-1]

    ada = cluster.hearsay("ada").start()
    jobs = [f"jobs/{letter}" for letter in "abcdefgh"]
    for job in jobs:
        ada.ask("kv", "put", job, "work")
    command = [sys.executable, ROOT / "examples/ring_worker.py"]
    alone = [*command, "w0", f"{cluster.network}.3", f"{cluster.network}.3"]
    with subprocess.Popen(alone, env=environment(site), stderr=subprocess.PIPE, text=True) as first:
        said = first.stderr.readline()
        first.kill()
    assert "w0 begins alone" in said, "all workers may have the same seeds"
    with member(ada, "w1", 4, *command, env=environment(site)) as w1, member(ada, "w2", 5, *command, env=environment(site)) as w2:
        wait_until("each job has one worker", lambda: jobs_of(w1) and jobs_of(w2) and sorted(jobs_of(w1) + jobs_of(w2)) == jobs)
        moving = jobs_of(w2)[0]
        w2.says(f"running {moving}: work")
        w2.process.terminate()
        has_left(ada, "w2", w2)
        wait_until("w1 has all jobs", lambda: jobs_of(w1) == jobs)
        w1.says(f"running {moving}: work")


def test_a_host_joins_a_cluster_with_a_label_heartbeats_a_keyring_and_signers(hearsay, cluster, tmp_path):
    key, keyring = tmp_path / "me.pem", tmp_path / "keyring.json"
    run("openssl", "genpkey", "-algorithm", "ed25519", "-out", key)
    keyring.write_text('["MDEyMzQ1Njc4OWFiY2RlZg=="]')
    config = f"""label = "blue"
        family = "heartbeat"
        keyring_file = "{keyring}"
        admit = [{{ name = "lab-*", action = "refuse" }}]
        [kv.signers]
        "app/" = "{run(HEARSAY, "kv", "sign", "--public", "--key", key).strip()}"
    """
    (tmp_path / "agent.toml").write_text(config)
    ada = cluster.hearsay("ada", "--config", tmp_path / "agent.toml").start()
    settings = tomllib.loads(config) | {"crash.pause_max": timedelta(seconds=30), "compression": False}
    with hearsay.Host("cleo", bind=f"{cluster.network}.4", settings=settings) as cleo:
        cleo.join(ada.address)
        with pytest.raises(hearsay.Error, match="kv.signers"):
            cleo.kv_put("app/limit", "1")
        watch = cleo.watch(kv="app/")
        ada.ask("kv", "put", "app/limit", run(HEARSAY, "kv", "sign", "app/limit", "250", "--key", key))
        hear(watch, hearsay.KvChange("app/limit", b"250", False))


def test_services_queries_and_leaders_are_shared_with_an_agent(hearsay, cluster, tmp_path):
    (tmp_path / "agent.toml").write_text("""on = [{ query = "load", run = ["/bin/echo", "-n", "0.1"] }]
        service = [{ name = "db", port = 5432, tags = ["v2"], meta = { a = "b" } }]""")
    ada = cluster.hearsay("ada", "--config", tmp_path / "agent.toml").start()
    with hearsay.Host("cleo", bind=f"{cluster.network}.4", data_dir=tmp_path / "data") as cleo:
        watch = cleo.watch(members=False, services=True, leaders=True)
        cleo.join(ada.address)
        hear(watch, hearsay.ServiceChange("db"))
        wanted = [hearsay.Instance("db", "db", "ada", ada.ip, 5432, 1, ("v2",), {"a": "b"}, "passing")]
        wait_until("db is found", lambda: cleo.instances("db", tags=["v2"]) == wanted)
        cleo.register_service("web", port=8080, health="critical")
        assert cleo.services() == ["db", "web"] and not cleo.instances("web") and cleo.instances("web", worst="critical")
        wait_until("ada knows web", lambda: "web" in str(ada.api("GET", "/v1/services")))
        cleo.deregister_service("web")
        assert cleo.services() == ["db"]

        queries = cleo.watch(members=False, queries=True)
        cleo.take_queries("load")
        with ThreadPoolExecutor() as pool:
            result = pool.submit(cleo.query, "load", "now", timeout=30)
            query = queries.get(ANSWER_SECONDS)
            assert (query.payload, query.member) == (b"now", "cleo")
            assert cleo.answer(query, "0.7") and not cleo.answer(query, "again")
            assert result.result() == hearsay.QueryResult({"ada": b"0.1", "cleo": b"0.7"}, (), 2)

        cleo.join_election("jobs", ["cleo"], address="here:1", lease=2)
        hear(watch, hearsay.LeaderChange("jobs", "here:1"))
        cleo.leave_election("jobs")
        hear(watch, hearsay.LeaderChange("jobs", None))
        cleo.take_lead("db", 7, "there:2")
        assert cleo.leader("db") == hearsay.Leader("db", "there:2", "cleo", 7)
        cleo.step_down("db", 7)
        assert cleo.leader("db") is None


def test_closing_the_host_ends_a_query_of_another_thread(hearsay, host):
    watch = host.watch(members=False, queries=True)
    host.take_queries("load")
    with ThreadPoolExecutor() as pool:
        result = pool.submit(host.query, "load", timeout=60)
        assert watch.get(ANSWER_SECONDS)
        host.close()
        with pytest.raises(hearsay.Error, match="being closed"):
            result.result()


def test_a_write_may_depend_on_a_version(hearsay, host):
    first = host.kv_put("a", "", if_version="")
    assert host.kv_versions("a") == [hearsay.KvValue(b"", first)]
    second = host.kv_put("a", b"\0b", if_version=first)
    with pytest.raises(hearsay.Error, match=re.escape(second)):
        host.kv_delete("a", if_version=first)
    host.kv_delete("a", if_version=second)
    assert [one.value for one in host.kv_history("a")] == [None, b"\0b", b""] and not host.kv_versions("a")


def test_what_would_be_misread_is_refused(hearsay, host):
    for cause, call in {"port is 70000": lambda: host.register_service("web", port=70000),
                        "members is empty": lambda: host.query("reboot", members=[]),
                        "data_dir": lambda: host.join_election("jobs", ["solo"], address=None),
                        "not a dict": lambda: host.instances("web", tags={"v": "2"}),
                        "in meta must be a str": lambda: host.register_service("web", meta={"v": None}),
                        "exactly that name": lambda: host.take_queries("lo*"),
                        "address is empty": lambda: host.join_election("jobs", ["a"], address=""),
                        "number of seconds": lambda: host.query("load", timeout="1s"),
                        "comma": lambda: host.join_election("jobs", "a,b,c", address=None),
                        "cannot hold a NoneType": lambda: hearsay.Host("x", settings={"label": None})}.items():
        with pytest.raises((hearsay.Error, TypeError), match=cause):
            call()


def test_a_program_is_invited_and_then_invites_and_revokes(hearsay: Any, cluster: Cluster, tmp_path: Path) -> None:
    ada = cluster.hearsay("ada", "--data-dir", tmp_path / "ada").start()
    ada.ask("identity", "init", "--key", tmp_path / "owner")
    ada.ask("identity", "require")
    with hearsay.Host("bob", bind=f"{cluster.network}.4", data_dir=tmp_path / "bob") as bob, \
            hearsay.Host("cleo", bind=f"{cluster.network}.5", data_dir=tmp_path / "cleo") as cleo:
        bob.join_by_invitation(ada.ask("invite", "--name", "bob", "--role", "full").stdout)
        ada.ask("identity", "certify", "bob", "--admitter", "--key", tmp_path / "owner", "--wait", "all")
        with pytest.raises(hearsay.Error, match="both a name and permissions"):
            bob.invite("cleo", role="web")
        cleo.join_by_invitation(bob.invite("cleo", role="web", write=["event:go"]))
        watch = bob.watch(members=False)
        cleo.fire_event("go")
        assert watch.get(ANSWER_SECONDS).sender == "cleo"
        with pytest.raises(hearsay.Error, match="may not write"):
            cleo.kv_put("a", "1")
        bob.revoke("cleo")
        assert [member.name for member in bob.members()] == ["ada", "bob"]
        cleo.close()
