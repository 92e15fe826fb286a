"""What DNS, `hearsay leader` and the Sentinel port name through accidents, chosen ones and random ones.

HEARSAY_FAILOVER_SEEDS=1,2,3 and HEARSAY_FAILOVER_STEPS=50 make the random test search further.
"""
import os
import random
import shutil
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from support.cluster import wait_until
from support.redis_group import ask_sentinel, break_link, end, foreign_snapshot, in_dns, run_endless_script

pytestmark = pytest.mark.long
STEPS = int(os.environ.get("HEARSAY_FAILOVER_STEPS", 5))


def add_observer(group, primary):
    """A member without a server or a program, like a machine with an application."""
    node = group.add_machine("app")
    node.config.write_text('dns = "127.0.0.1:8600"\n')
    node.agent.start().join(primary.agent)
    wait_until("it knows the primary", lambda: in_dns(node) == leader_of(node) == [primary.agent.ip])
    return node


def leader_of(node):
    return node.agent.ask("leader", "redis", check=False).stdout.split(":")[:-1]


@contextmanager
def answers_of(ask, node):
    """Asks all the time. The list gets each answer that differs from the one before."""
    answers, over = [ask(node)], threading.Event()

    def watch():
        while not over.wait(0.05):
            if (answer := ask(node)) != answers[-1]:
                answers.append(answer)
    with ThreadPoolExecutor(1) as thread:
        watching = thread.submit(watch)
        try:
            yield answers
        finally:
            over.set()
        watching.result()


def test_a_working_primary_stays_named_and_no_former_one_beside_it(make_group):
    group = make_group(profile="lan")
    first = group.start()
    app, hanging = add_observer(group, first), group.coordinator()
    with answers_of(in_dns, app) as by_dns, answers_of(leader_of, app) as by_command:
        hanging.program.send_signal(signal.SIGSTOP)
        first.call("CONFIG", "SET", "replica-priority", 0)
        second = group.settled(group.others(first))
        hanging.program.send_signal(signal.SIGCONT)
        time.sleep(2)  # by then, the resumed program names the primary, too
        # Each program announces a primary as soon as it sees one, so the reporter need not be the coordinator.
        reporter = wait_until("a member reports it", lambda: app.agent.json("leader", "redis")["member"])
        for node in sorted(group.servers, key=lambda node: (node.name != reporter, node is not second))[:2]:
            node.agent.kill()
            time.sleep(3)
    assert by_dns == by_command == [[first.agent.ip], [second.agent.ip]]
    assert len(app.agent.json("services", "redis")["instances"]) == 1
    second.kill_server()
    wait_until("nobody is named", lambda: in_dns(app) == leader_of(app) == [])


def test_a_working_primary_stays_named_if_an_agent_dies_with_an_epoch_that_no_program_has_heard_of(make_group):
    group = make_group(profile="lan")
    primary = group.start()
    app, last = add_observer(group, primary), group.others(primary)[0]
    end(last.program)
    last.agent.ask("service", "register", "redis", "--id", "redis-primary", "--tag", "primary",
                   "--address", primary.agent.ip, "--port", "6379", "--meta", "hearsay-epoch=99000")
    wait_until("it counts", lambda: app.agent.json("services", "redis")["instances"][0]["member"] == last.name)
    last.agent.kill()
    wait_until("it has failed", lambda: app.agent.status_of(last.name) == "failed")
    assert in_dns(app) == [primary.agent.ip]


def test_a_dead_program_keeps_no_dead_primary_named_and_a_dead_agent_no_former_one(make_group):
    group = make_group(names="abcde", wait=1, flags=["--sentinel", "0.0.0.0:26379"])
    first = group.start()
    wait_until("the port knows the servers", lambda: len(ask_sentinel(first, "SENTINEL", "replicas", "redis")) == 4)
    first.agent.kill()
    first.kill_server()
    second = group.settled(group.others(first))
    wait_until("the port follows", lambda: ask_sentinel(first, "SENTINEL", "get-master-addr-by-name", "redis")[0] == second.agent.ip)
    wait_until("DNS names it", lambda: in_dns(second) == [second.agent.ip])
    end(second.program)
    second.kill_server()
    wait_until("nobody is named", lambda: in_dns(second) == leader_of(second) == [])


def test_a_coordinator_that_reaches_too_few_servers_ends_the_name_only_with_the_other_programs(make_group):
    group = make_group(flags=["--silence", "1", "--patience", "1"])
    primary = group.start()
    app, blind = add_observer(group, primary), group.coordinator()
    other, = group.others(primary, blind)
    with answers_of(in_dns, app) as answers:
        for node in (primary, other):
            blind.agent.machine.run("ip", "rule", "add", "to", node.agent.ip, "ipproto", "tcp", "dport", "6379", "blackhole")
        blind.call("CLIENT", "KILL", "TYPE", "master")
        group.says(blind, "may still work for other machines")
        time.sleep(7)
    assert answers == [leader_of(app)] == [[primary.agent.ip]]
    primary.server.send_signal(signal.SIGSTOP)
    other.kill_server()
    wait_until("nobody is named", lambda: in_dns(app) == leader_of(app) == [])


def test_failovers_resume_after_all_voters_have_lost_their_files(make_group):
    group = make_group()
    first = group.start()
    for node in group.servers:
        node.agent.kill()
        shutil.rmtree(node.data)
    for node in group.servers:
        node.agent.start()
    first.agent.join(*(node.agent for node in group.others(first)))
    first.kill_server()
    second = group.verify(group.others(first))
    wait_until("DNS names it", lambda: in_dns(first) == [second.agent.ip])
    second.agent.ask("kv", "put", "leaders/redis/status", "of a former coordinator")
    group.says(second, f"{second.name} is the primary")


def pause(process):
    process.send_signal(signal.SIGSTOP)
    return lambda: process.send_signal(signal.SIGCONT)


def keep_busy(node):
    run_endless_script(node)
    return lambda: None  # the coordinator kills it


# Each returns what ends it.
FAULTS = {
    "the server starts with an old snapshot": lambda node: node.kill_server() or (lambda: node.restart_with(node.old_snapshot)),
    "the server starts with a foreign snapshot": lambda node: node.kill_server() or (lambda: node.restart_with(foreign_snapshot(node))),
    "the server runs an endless script": keep_busy,
    "the server dies": lambda node: node.kill_server(lose_files=True) or node.start_server,
    "the server hangs": lambda node: pause(node.server),
    "the server holds back writes": lambda node: node.call("CLIENT", "PAUSE", 3000, "WRITE") and (lambda: None),
    "the server yields": lambda node: node.call("CONFIG", "SET", "replica-priority", 0) and (lambda: node.call("CONFIG", "SET", "replica-priority", 100)),
    "the machine is cut off": lambda node: node.group.part([node], node.group.others(node)) or node.group.cluster.heal,
    "the program dies": lambda node: end(node.program) or node.start_program,
    "the program hangs": lambda node: pause(node.program),
    "the agent dies": lambda node: end(node.agent.process) or node.agent.start,
    "the agent hangs": lambda node: pause(node.agent.process),
}


@pytest.mark.timeout(120 + 30 * STEPS)
@pytest.mark.parametrize("seed", os.environ.get("HEARSAY_FAILOVER_SEEDS", "1").split(","))
def test_random_faults_lose_no_confirmed_write_and_no_setting_and_name_one_primary(make_group, seed):
    rng = random.Random(seed)
    group = make_group(flags=["--silence", "1", "--patience", "2", "--sentinel", "0.0.0.0:26379", "--max-lag", "2"])
    primary = group.start()
    app = add_observer(group, primary)
    for node in group.servers:
        node.save()
        node.old_snapshot = (node.directory / "dump.rdb").read_bytes()
    with answers_of(in_dns, app) as answers:
        for _ in range(STEPS):
            # Only one server suffers at a time, which is what wait = 1 promises to survive.
            faults = [(rng.choice([name for name in FAULTS if ("server" in name) == of_server]), rng.choice([likely, likely, *group.servers]))
                      for of_server, likely in ((True, primary), (False, group.coordinator()))]
            rng.shuffle(faults)
            repairs = []
            if rng.random() < 0.3:  # a stale replica forgets nothing, so it may come on top
                stale = rng.choice(group.others(primary, *(node for name, node in faults if "server" in name)))
                print(f"{time.strftime('%X')} {stale.name}: the link breaks")
                repairs.append(break_link(stale))
                time.sleep(rng.choice([0, 4]))
            for name, node in faults:
                print(f"{time.strftime('%X')} {node.name}: {name}")
                repairs.append(FAULTS[name](node))
                time.sleep(rng.choice([0, 0.1, 0.2, 1.5, 4]))
            for repair in repairs:
                repair()

            def named_by_all():
                found = group.settled()
                named = [ask_sentinel(node, "SENTINEL", "get-master-addr-by-name", "redis")[:1] for node in group.servers]
                return [in_dns(app), leader_of(app), *named] == [[found.agent.ip]] * 5 and found
            primary = wait_until("all name the primary", named_by_all)
            assert all(node.call("CONFIG", "GET", "min-replicas-to-write")[1] == "1" for node in group.servers)
    assert max(map(len, answers)) == 1
    group.verify()
