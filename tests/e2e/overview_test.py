"""What the page and `hearsay top` show: the summary, the timeline, other members' views, reach and spread."""
import http.client
import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import pytest

from support.cluster import ANSWER_SECONDS, Cluster, HearsayAgent, wait_until
from support.loss import started
from support.namespaces import NetworkCluster

Event = tuple[str, str, Any]  # kind, id, data


def get(agent: HearsayAgent, path: str, **headers: str) -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection(agent.http, timeout=ANSWER_SECONDS)
    connection.request("GET", path, headers={"Connection": "close", **headers})
    return connection.getresponse()


def stream(agent: HearsayAgent, after: str = "") -> Iterator[Event]:
    deadline = time.monotonic() + 60
    fields: dict[str, str] = {}
    with get(agent, "/v1/timeline?watch=true", **({"Last-Event-ID": after} if after else {})) as answer:
        for line in answer:
            assert time.monotonic() < deadline, "the event did not come"
            name, _, value = line.decode().rstrip("\n").partition(": ")
            fields[name] = value
            if name == "data":
                yield fields["event"], fields.get("id", ""), json.loads(value)
                fields = {}


def until(events: Iterator[Event], kind: str, /, **wanted: Any) -> Event:
    return next(event for event in events if event[0] == kind and wanted.items() <= event[2].items())


def says(agent: HearsayAgent, sentence: str) -> None:
    def check() -> bool:
        if (line := agent.json("summary")["line"]) != sentence:
            raise ValueError(line)
        return True
    wait_until(f"{agent.name} says {sentence}", check)


def answers(spread: Any) -> dict[str, str]:
    return {member["name"]: member["answer"] for member in spread["members"]}


def test_the_summary_and_the_timeline_follow_a_crash(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.started(3)
    events = stream(n1)
    until(events, "summary", line="3 of 3 alive, all stores equal", level="good")
    n3.kill()
    assert until(events, "notice", kind="failed", member="n3")[2]["before"] in ("alive", "suspect")
    until(events, "summary", line="2 of 3 alive, 1 failed, all stores equal", level="bad")
    assert "  1 failed: n3\n" in n1.ask("summary").stdout
    assert "failed n3" in n1.ask("timeline").stdout
    wait_until("n2 reports it", lambda: n1.json("reach")["members"][1]["failed"] == ["n3"])
    assert "down" in n1.ask("members", "--as-seen-by", "n3", check=False).stderr

    def samples() -> Any:
        all_of_them = n1.json("timeline")["samples"]
        return sum(sample["verdicts"] for sample in all_of_them) and all_of_them[-1]["failed"] == 1 and all_of_them
    assert sum(sample["bytes_in"] for sample in wait_until("a sample has the crash", samples)) > 0
    assert "_hearsay_" not in n1.log_text() + n2.log_text()


def test_a_member_that_stands_still_is_suspected_and_silent(cluster: Cluster) -> None:
    flags = ["--set", "crash.pause_max=10m", "--set", "swim.suspicion_mult=30"]
    n1, n2, n3 = [cluster.hearsay(name, *flags, profile="lan").start() for name in ("n1", "n2", "n3")]
    n1.join(n2, n3)
    says(n1, "3 of 3 alive, all stores equal")
    n3.process.send_signal(signal.SIGSTOP)
    wait_until("n3 is suspected", lambda: n1.json("summary")["line"].startswith("2 of 3 alive, 1 suspected by "))
    wait_until("n3 is silent", lambda: answers(n1.json("reach"))["n3"] == "silent")
    assert get(n1, "/v1/views/n3").status == 504


def test_a_stream_resumes_and_tells_of_gaps(cluster: Cluster) -> None:
    agent = cluster.hearsay("n1").start()
    first = next(stream(agent))
    assert first[0] == "hello" and not first[2]["resumed"] and first[2]["gap"] is None
    agent.ask("event", "one")
    agent.ask("event", "two")
    events = stream(agent, first[1])
    assert next(events)[2]["resumed"]
    one = until(events, "notice", kind="event")
    assert one[2]["name"] == "one"
    assert until(stream(agent, one[1]), "notice", kind="event")[2]["name"] == "two"
    agent.ask("state", "publish", "dc=eu")
    until(events, "state", members=["n1"])

    other = cluster.hearsay("n2").start()
    other.join(agent)
    for number in range(250):
        wait_until("the event is taken", lambda: agent.api("POST", "/v1/events", {"name": f"{number:0120}"}))
    assert next(stream(agent, one[1]))[2]["gap"] == "forgotten"
    timeline = agent.api("GET", "/v1/timeline")
    assert timeline["complete_since"] != timeline["started"]
    assert len(json.dumps([notice for notice in timeline["notices"] if notice["group"] == "events"])) < 64 << 10
    assert any(notice.get("member") == "n2" for notice in timeline["notices"]), "events displace no joins"

    agent.kill()
    agent.start()
    assert next(stream(agent, one[1]))[2]["gap"] == "restarted"
    assert next(stream(agent, "nonsense"))[2]["gap"] == "restarted"


def test_spread_tells_when_members_got_it(cluster: Cluster) -> None:
    n1, n2 = cluster.started(2)
    n1.ask("event", "deploy", "v7", "--wait", "all")
    n1.ask("kv", "put", "app/limit", "7")
    n1.ask("state", "publish", "dc=eu")
    wait_until("both have the event", lambda: "2 of 2 have event deploy, within " in n2.ask("spread", "--event", "deploy").stdout)
    n3 = cluster.hearsay("n3").start()
    n3.join(n1)
    for words in (["--key", "app/limit"], ["--state", "n1"]):
        def times() -> Any:
            after = [member["after_ms"] for member in n2.json("spread", *words)["members"]]
            return len(after) == 3 and None not in after and after
        assert min(wait_until(f"all have {words}", times)) == 0
    n1.ask("kv", "delete", "app/limit")
    wait_until("all have the deletion", lambda: n1.json("spread", "--key", "app/limit")["has"] == 3)


def test_a_store_that_differs_is_named(cluster: Cluster) -> None:
    n1, n2 = cluster.started(2)
    n3 = cluster.hearsay("n3", "--set", "kv.bytes_max=1000000").start()
    n3.join(n1)
    says(n1, "3 of 3 alive, all stores equal")
    for number in range(3):
        n1.api("POST", "/v1/kv", {"changes": [{"key": f"big/{number}", "value": "x" * 600_000}]})
    says(n1, "3 of 3 alive, 1 store differs")
    wait_until("it is n3", lambda: n2.json("reach")["stores"] == {"equal": False, "equal_since": None, "differing": ["n3"]})
    wait_until("n3 lacks a key", lambda: any(
        answers(n1.json("spread", "--key", f"big/{number}")) == {"n1": "has", "n2": "has", "n3": "lacks"} for number in range(3)))


def test_many_readers_cause_few_queries(cluster: Cluster) -> None:
    n1, n2 = cluster.started(2)
    n1.ask("event", "deploy")
    began = time.monotonic()
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda path: get(n1, path).read(), ["/v1/reach", "/v1/summary", "/v1/spread?event=deploy", "/v1/views/n2"] * 50))
    asked = n1.info()["node"]["queries"]["time"]
    assert 3 <= asked <= 4 + 3 * (time.monotonic() - began)


@pytest.mark.parametrize("path, status", [
    ("/v1/spread", 400), ("/v1/spread?event=a&key=b", 400), ("/v1/spread?key=a&time=1", 400), ("/v1/spread?event=a&time=x", 400),
    ("/v1/spread?event=none", 404), ("/v1/spread?key=none", 404), ("/v1/spread?state=none", 404), ("/v1/views/none", 404),
    ("/v1/summary?wait=1", 400), ("/v1/timeline?last=1", 400), ("/v1/reach?zone=eu", 400)])
def test_a_wrong_question_is_refused_with_a_cure(cluster: Cluster, path: str, status: int) -> None:
    answer = get(cluster.hearsay("n1").start(), path)
    assert answer.status == status and json.load(answer)["error"]["cure"]


def test_settings_have_meanings_and_no_secrets(cluster: Cluster) -> None:
    key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
    agent = cluster.hearsay("n1", encrypt=key).start()
    settings = agent.api("GET", "/v1/settings?meanings=true")["settings"]
    assert all(setting["meaning"] for setting in settings) and key not in json.dumps(settings)
    assert agent.api("GET", "/v1/access")["change"] is True


@pytest.mark.long
def test_other_members_see_a_line_that_is_broken_one_way(network_cluster: NetworkCluster) -> None:
    mute, other, deaf, reader = started(network_cluster, 4)
    deaf.machine.receive(no_datagrams_from=[mute.ip])

    def lines() -> Any:
        return [(line["from"], line["to"], line["one_way"]) for line in other.json("reach")["lines"]]
    wait_until("a third member knows the line", lambda: lines() == [(mute.name, deaf.name, True)], 120)
    wait_until("the summary has it", lambda: "1 line broken one way" in reader.json("summary")["line"])


def test_a_restart_of_the_agent_does_not_hide_a_member_that_failed_meanwhile(cluster: Cluster) -> None:
    n1, n2, n3 = cluster.started(3)
    n3.kill()
    wait_until("n2 knows", lambda: n2.status_of("n3") == "failed")
    n1.kill()
    n1.start().join(n2)
    wait_until("n1 raises the alarm", lambda: any(part["level"] == "bad" and part["members"] == ["n3"] for part in n1.json("summary")["parts"]))


def test_the_sentence_counts_services_without_a_healthy_instance(cluster: Cluster) -> None:
    agent, = cluster.started(1)
    agent.api("PUT", "/v1/instances/web1", {"name": "web", "check": {"ttl": "1h"}})
    says(agent, "1 of 1 alive, 1 service without a healthy instance, all stores equal")
