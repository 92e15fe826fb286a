"""`[[on]]` with real programs, good and bad: what they are given, what happens with their output, and that they
never delay the agent or each other."""
import concurrent.futures
import json
import shlex
import signal
import textwrap
import urllib.request

import pytest

from support.cluster import wait_until


class Machine:
    """An agent with a configuration file and scripts. Scripts write to files in the same directory."""

    def __init__(self, cluster, name="n1", **options):
        self.directory = cluster.directory / name
        (self.directory / "bin").mkdir(parents=True)
        self.config = self.directory / "agent.toml"
        self.configure("")
        self.agent = cluster.hearsay(name, "--config", self.config, **options)

    def configure(self, handlers):
        self.config.write_text(textwrap.dedent(handlers))

    def script(self, name, text):
        """Writes a program. `here` in its text stands for this directory."""
        path = self.directory / "bin" / name
        path.write_text("#!/bin/sh\n" + text.replace("here/", f"{self.directory}/"))
        path.chmod(0o755)
        return path

    def on(self, what, script, more=""):
        return f'[[on]]\n{what}\nrun = ["{script}"]\n{more}\n'

    def read(self, name):
        path = self.directory / name
        return path.read_text() if path.exists() else ""

    def wrote(self, name, text):
        wait_until(f"{name} is {text!r}", lambda: self.read(name) == text)

    def figures(self):
        return self.agent.info()["node"]["handlers"]


@pytest.fixture
def machine(cluster):
    return Machine(cluster, tags={"role": "web"})


def is_running(pid):
    try:
        with open(f"/proc/{int(pid)}/stat", encoding="ascii", errors="replace") as stat:
            return stat.read().rsplit(")", 1)[1].split()[0] != "Z"
    except FileNotFoundError:
        return False


def test_an_event_runs_a_program_and_no_shell_sees_what_others_sent(machine):
    evil = '$(touch here) `id`; rm -rf * | "x" \'y\' &\n\\n > out'
    script = machine.script("deploy", 'cat > here/payload; echo "$SERF_EVENT $SERF_SELF_NAME $SERF_SELF_ROLE $SERF_TAG_ROLE '
                                      '$SERF_USER_LTIME" > here/env; printf %s "$SERF_USER_EVENT" > here/name; echo "$#" > here/done')
    machine.configure(machine.on('event = "*"', script))
    agent = machine.agent.start()
    name = "$(touch name) `id` ;'"
    time = agent.api("POST", "/v1/events", {"name": name, "payload": evil})["time"]
    machine.wrote("done", "0\n")
    assert machine.read("payload") == evil + "\n"
    assert machine.read("env") == f"user n1 web web {time}\n"
    assert machine.read("name") == name
    agent.says(f"{script} exited with status 0 after")


def test_a_handler_asks_its_own_agent(machine):
    script = machine.script("who", f"{shlex.quote(str(machine.agent.program))} members --format json > here/members; echo > here/done")
    machine.configure(machine.on('event = "who"', script))
    machine.agent.start().ask("event", "who")
    machine.wrote("done", "\n")
    assert [m["name"] for m in json.loads(machine.read("members"))["members"]] == ["n1"]


def test_output_answers_the_query_of_a_serf_agent(cluster, machine):
    load = machine.script("load", 'read word; echo "$word from $SERF_QUERY_NAME"; echo noise >&2')
    long = machine.script("long", "head -c 5000 /dev/zero | tr '\\0' x")
    machine.configure(machine.on('query = "load"', load) + machine.on('query = "long"', long))
    serf = cluster.serf("s1").start()
    machine.agent.start().join(serf)
    cluster.agree({"n1": "alive", "s1": "alive"})

    def responses(*words):
        return json.loads(serf.ask("query", "-format=json", "-timeout=3s", "-node=n1", *words))["Responses"] or {}

    assert responses("load", "0.7") == {"n1": "0.7 from load\n"}
    assert responses("other") == {}
    assert responses("long") == {}
    machine.agent.says("gave an answer that nobody gets: the answer takes 5000 bytes")


def test_output_answers_hearsay_query(cluster, machine):
    size = machine.script("size", "read count; head -c $count /dev/zero | tr '\\0' x")
    machine.configure(machine.on('query = "size"', size, 'from = ["n2"]'))
    other = cluster.hearsay("n2").start()
    machine.agent.start().join(other)
    cluster.agree({"n1": "alive", "n2": "alive"})
    assert other.ask("query", "size", "3").stdout.startswith("n1: xxx\n")
    wait_until("they know each other as hearsay nodes, and long answers travel", lambda: "x" * 100000 in
               other.ask("query", "size", "100000", "--node", "n1", check=False).stdout)
    assert "x" not in machine.agent.ask("query", "size", "3", check=False).stdout.replace("n1", ""), "it takes them from n2 only"


def test_members_that_join_fail_and_leave(cluster, machine):
    script = machine.script("members", 'while IFS="$(printf "\\t")" read -r name ip role tags; do echo "$SERF_EVENT $name $ip $role $tags"; done '
                                       ">> here/seen")
    machine.configure(machine.on('member = ["join", "failed", "leave"]', script, 'from = ["n*"]'))
    agent = machine.agent.start()
    wait_until("it hears of itself", lambda: machine.read("seen").startswith(f"member-join n1 {agent.ip} web role=web"))
    n2, n3 = (cluster.hearsay(name, tags={"role": "db", "dc": "eu"}).start() for name in ("n2", "n3"))
    for other in (n2, n3):
        other.join(agent)
    wait_until("both have joined", lambda: f"member-join n3 {n3.ip} db dc=eu,role=db\n" in machine.read("seen") and
               f"member-join n2 {n2.ip} db dc=eu,role=db\n" in machine.read("seen"))
    n2.kill()
    wait_until("one has failed", lambda: f"member-failed n2 {n2.ip} db" in machine.read("seen"))
    n3.leave()
    wait_until("one has left", lambda: f"member-leave n3 {n3.ip} db" in machine.read("seen"))


def test_bad_programs_hold_up_neither_the_agent_nor_others(machine):
    late = {"floods": "yes & yes >&2", "deaf": "trap '' TERM; while :; do sleep 0.1; done"}
    machine.configure("".join(machine.on('event = "go"', machine.script(name, text), 'timeout = "1s"') for name, text in late.items()) +
                      machine.on('event = "*"', machine.script("hangs", "sleep 1000"), 'timeout = "1h"') +
                      machine.on('event = "go"', machine.script("parent", "sleep 1000 & echo $! > here/child")) +
                      machine.on('event = "*"', machine.script("good", "echo >> here/good")))
    agent = machine.agent.start()
    agent.ask("event", "go")
    machine.wrote("good", "\n")
    agent.ask("event", "more")
    machine.wrote("good", "\n\n")
    wait_until("all but one have ended", lambda: machine.figures()["ended_total"] == 5)
    log = agent.log_text()
    assert all(f"{name} was ended after" in log for name in late), log
    assert "parent exited with status 0" in log
    wait_until("the child that was left behind is gone", lambda: not is_running(machine.read("child")))
    figures = machine.figures()
    assert (figures["late_total"], figures["failures_total"], figures["running"], figures["waiting"]) == (2, 2, 1, 1)
    assert "1 running, 2 of 5 failed, 0 updates dropped" in agent.ask("info").stdout
    with urllib.request.urlopen(f"http://{agent.http}/metrics", timeout=30) as metrics:
        assert b"\nhearsay_handlers_late_total 2\n" in metrics.read()
    agent.end(signal.SIGTERM)  # also ends the handler that hangs


def test_more_news_than_it_can_handle_is_dropped_and_told(machine):
    script = machine.script("slow", "read n; while [ ! -e here/go ]; do sleep 0.1; done; echo $n >> here/heard")
    machine.configure('limits.handlers_waiting_max = 2\n' + machine.on('event = "tick"', script))
    agent = machine.agent.start()
    for number in range(10):
        agent.ask("event", "tick", str(number))
    wait_until("the others are dropped", lambda: machine.figures()["dropped_total"] == 7)
    agent.says("slow missed updates")
    (machine.directory / "go").touch()
    machine.wrote("heard", "0\n8\n9\n")


def test_a_reload_takes_over_changed_handlers(machine):
    machine.configure(machine.on('event = "go"', machine.script("old", "echo old >> here/out")))
    agent = machine.agent.start()
    machine.configure(machine.on('event = "go"', machine.script("new", "echo new >> here/out")))
    assert "on" in agent.api("POST", "/v1/reload")["changed"]
    agent.ask("event", "go")
    machine.wrote("out", "new\n")
    machine.configure(machine.on('event = "go"', "/nowhere"))
    agent.process.send_signal(signal.SIGHUP)
    wait_until("it is refused", lambda: "handler 1: there is no program /nowhere; check the path" in agent.log_text())
    agent.ask("event", "go")
    machine.wrote("out", "new\nnew\n")


def test_an_agent_that_ends_takes_its_programs_with_it(machine):
    machine.configure(machine.on('event = "go"', machine.script("hangs", "echo $$ > here/pid; exec sleep 1000")))
    agent = machine.agent.start()
    agent.ask("event", "go")
    pid = wait_until("it runs", lambda: machine.read("pid").strip())
    assert agent.end(signal.SIGTERM) == 0
    assert not is_running(pid)


def test_mistakes_are_found_before_the_start(machine):
    machine.configure(machine.on('event = "go"', "deploy"))
    done = machine.agent.ask("agent", "--config", str(machine.config), "--check", check=False)
    assert done.returncode == 1
    assert 'agent.toml:1: on: handler 1: "deploy" is not an absolute path; write for example "/usr/local/bin/deploy"' in done.stderr


def test_every_faulty_table_is_named_with_its_line(machine):
    machine.configure(machine.on('event = "a"', "first") + machine.on('event = "b"', "/bin/true") +
                      machine.on('event = 7', "/bin/true") + machine.on('event = "d"', "/bin/true", 'queue = ""') +
                      '[[admit]]\nname = "a"\n[[admit]]\nname = "b"\n[[leader]]\nelection = "a"\n[[leader]]\nelection = "b"\n')
    done = machine.agent.ask("agent", "--config", str(machine.config), "--check", check=False)
    assert done.returncode == 1
    for fault in ("has 7 errors", ":1: on: handler 1:", ":9: on: handler 3: event: 7 is not a string", ":13: on: handler 4: the queue",
                  ":17: admit: rule 1:", ":19: admit: rule 2:", ":21: leader: leader 1:", ":23: leader: leader 2:"):
        assert fault in done.stderr


def test_serfs_spelling_runs_the_program(machine):
    note = machine.script("note", "echo $SERF_EVENT $SERF_USER_EVENT >> here/out")
    machine.configure(machine.on('event = "user:deploy"', note) + machine.on('event = "user:*"', "/bin/false") +
                      machine.on('member = "member-join"', note) + machine.on('query = "query:load"', machine.script("load", "echo 7")))
    agent = machine.agent.start()
    machine.wrote("out", "member-join\n")
    agent.ask("event", "deploy")
    machine.wrote("out", "member-join\nuser deploy\n")
    assert agent.ask("query", "load", "--timeout", "29s").stdout == "n1: 7\n"
    assert machine.figures()["failures_total"] == 0, "a pattern keeps its meaning"
    agent.ask("event", "user:deploy")
    machine.wrote("out", "member-join\nuser deploy\nuser user:deploy\n")


@pytest.mark.parametrize("what, cure", [
    ('event = "user"', 'write event = "*"'), ('event = "member-failed"', 'write member = "failed"'),
    ('event = "query:load"', 'write query = "load"'), ('event = "user:a,user:b"', "write a list"),
    ('query = "load"\nfrom = "web|db"', "write a list")])
def test_a_filter_that_would_hardly_ever_match_is_pointed_out(machine, what, cure):
    machine.configure(machine.on(what, "/bin/true"))
    assert cure in machine.agent.ask("agent", "--config", str(machine.config), "--check").stderr


def gated(machine, name):
    """A program that notes its beginning and its end, and ends when the file `go` is there."""
    return machine.script(name, f'what=$(cut -f 1); echo {name} $what >> here/out; while [ ! -e here/go ]; do sleep 0.05; done; '
                                "echo end >> here/out")


def one_by_one(*runs):
    return "".join(f"{run}\nend\n" for run in runs)


def test_handlers_of_one_event_run_in_the_order_of_the_file(machine):
    machine.configure(machine.on('event = "deploy"', gated(machine, "fetch")) + machine.on('event = "deploy"', gated(machine, "restart")))
    agent = machine.agent.start()
    for version in ("v1", "v2"):
        agent.ask("event", "deploy", version)
    wait_until("three wait", lambda: (machine.figures()["running"], machine.figures()["waiting"]) == (1, 3))
    (machine.directory / "go").touch()
    machine.wrote("out", one_by_one("fetch v1", "restart v1", "fetch v2", "restart v2"))


def test_different_queues_run_side_by_side(machine):
    machine.configure("".join(machine.on('event = "deploy"', gated(machine, name), f'queue = "{name}"') for name in "ab"))
    machine.agent.start().ask("event", "deploy")
    wait_until("both run", lambda: machine.figures()["running"] == 2)
    (machine.directory / "go").touch()


def test_a_queue_keeps_the_order_of_the_news_also_over_a_restart(cluster, machine):
    kinds = {"restart": 'event = "restart"', "join": 'member = "join"\nfrom = "w*"', "fetch": 'event = "fetch"'}
    machine.configure("".join(machine.on(what, gated(machine, name), 'queue = "all"') for name, what in kinds.items()))
    agent = machine.agent
    agent.flags += ["--data-dir", machine.directory / "data", "--set", "rejoin=false"]
    agent.start().ask("event", "fetch", "v1")
    machine.wrote("out", "fetch v1\n")
    agent.ask("event", "fetch", "v2")
    for waiting, name in ((2, "w1"), (4, "w2")):
        cluster.hearsay(name).start().join(agent)
        wait_until("the join waits", lambda waiting=waiting: machine.figures()["waiting"] == waiting)
        agent.ask("event", "restart", name)
    wait_until("all wait", lambda: machine.figures()["waiting"] == 5)
    for other in cluster.agents[1:]:
        other.kill()
    agent.end(signal.SIGTERM)
    (machine.directory / "go").touch()
    agent.start()
    machine.wrote("out", "fetch v1\n" + one_by_one("fetch v2", "join w1", "restart w1", "join w2", "restart w2"))


@pytest.mark.parametrize("how", ["prune", "timer"])
def test_a_reap_has_the_address_role_and_tags(cluster, machine, how):
    machine.configure(('serf.tombstone_timeout = "2s"\n' if how == "timer" else "") +
                      machine.on('member = "reap"', machine.script("reap", "cat >> here/out")))
    n2 = cluster.hearsay("n2", tags={"role": "db", "dc": "eu"}).start()
    agent = machine.agent.start()
    agent.join(n2)
    n2.kill()
    wait_until("it has failed", lambda: agent.status_of("n2") == "failed")
    agent.ask("force-leave", "n2", *(["--prune"] if how == "prune" else []))
    machine.wrote("out", f"n2\t{n2.ip}\tdb\tdc=eu,role=db\n")


@pytest.mark.parametrize("end, replay, handled", [
    (signal.SIGINT, "false", "before\nafter\n"), (signal.SIGINT, "true", "before\nmeanwhile\nafter\n"),
    (signal.SIGTERM, "false", "before\nmeanwhile\nafter\n")])
def test_only_a_member_that_did_not_leave_catches_up(cluster, machine, end, replay, handled):
    machine.configure(f"events.replay = {replay}\n" + machine.on('event = "*"', machine.script("note", "echo $SERF_USER_EVENT >> here/out")))
    n2 = cluster.hearsay("n2").start()
    agent = machine.agent
    agent.flags += ["--data-dir", machine.directory / "data", "--join", n2.address]
    agent.start().ask("wait", "--members", "2")
    agent.ask("event", "before", "--wait", "all", "--timeout", "29s")
    machine.wrote("out", "before\n")
    agent.end(end)
    n2.ask("event", "meanwhile")
    # A new member hears what is still gossiped. A witness uses that up.
    n3 = cluster.hearsay("n3").start()
    n3.join(n2)
    wait_until("gossip is over", lambda: n2.info()["node"]["rumors_queued"] == n3.info()["node"]["rumors_queued"] == 0)
    agent.start()
    wait_until("it knows the event", lambda: "meanwhile" in [event["name"] for event in agent.api("GET", "/v1/events")["events"]])
    agent.ask("event", "after")
    machine.wrote("out", handled)


@pytest.mark.parametrize("kind", ["event", "query"])
def test_a_handler_that_kills_its_agent_does_not_run_again(cluster, machine, kind):
    once = machine.script("once", "echo once >> here/out; kill -9 $(head -n 1 here/data/lock)")
    machine.configure(machine.on(f'{kind} = "deploy"', once) +
                      machine.on('event = "after"', machine.script("note", "echo after >> here/out")))
    n2 = cluster.hearsay("n2").start()
    agent = machine.agent
    agent.flags += ["--data-dir", machine.directory / "data", "--join", n2.address]
    agent.start().ask("wait", "--members", "2")
    n2.ask("event", "before", "--wait", "all", "--timeout", "29s")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(n2.ask, kind, "deploy", *(["--timeout", "3s"] if kind == "query" else []))
        agent.process.wait(timeout=30)
        agent.start().ask("wait", "--members", "2")
    n2.ask("event", "after")
    machine.wrote("out", "once\nafter\n")


def test_an_event_that_waits_for_its_turn_outlives_a_crash(machine):
    note = machine.on('event = "*"', machine.script("note", "echo $SERF_USER_EVENT >> here/out"))
    machine.configure('events.order_window = "1m"\n' + note)
    agent = machine.agent
    agent.flags += ["--data-dir", machine.directory / "data"]
    agent.start().ask("event", "deploy")
    agent.kill()
    machine.configure(note)
    agent.start()
    machine.wrote("out", "deploy\n")


def test_an_event_that_comes_while_the_agent_ends_is_handled_by_its_next_run(cluster, machine):
    machine.configure(machine.on('event = "deploy"', gated(machine, "deploy")))
    n2 = cluster.hearsay("n2").start()
    agent = machine.agent
    agent.flags += ["--data-dir", machine.directory / "data", "--join", n2.address]
    agent.start().ask("wait", "--members", "2")
    agent.ask("event", "deploy", "v1", "--wait", "all", "--timeout", "29s")
    machine.wrote("out", "deploy v1\n")
    agent.process.send_signal(signal.SIGTERM)  # it waits 2 s for its program
    n2.ask("event", "deploy", "v2")
    agent.process.wait(timeout=30)
    (machine.directory / "go").touch()
    agent.start()
    machine.wrote("out", "deploy v1\n" + one_by_one("deploy v2"))
