"""The safeguards of docs/sentinel.md that go beyond Sentinel's, or that have settings."""
import re
import signal
import sys
import time
import tomllib
from contextlib import closing

import pytest

from support.cluster import wait_until
from support.redis_group import (PORT, Client, Counter, ask_sentinel, break_link, counts_on, end, epoch_of, foreign_snapshot, mark_of,
                                 run_endless_script, snapshot_with)


def is_closed(client):
    try:
        client.call("PING")
    except ConnectionError:
        return True


def test_foreign_data_wins_neither_beside_a_primary_nor_after_a_power_cut(make_group):
    group = make_group()
    primary = group.start()
    victim, mark = group.others(primary)[0], mark_of(primary)
    assert (mark["format"], mark["group"]) == (2, "redis")
    staging = foreign_snapshot(victim, format=2, group="redis", group_id="of staging")
    for snapshot in (staging, snapshot_with(victim, **mark | {"epoch": 900_000})):
        victim.restart_with(snapshot)
        assert group.settled() is primary and epoch_of(primary) == mark["epoch"]
    group.counter.stop()
    primary.save()
    for node in group.servers:
        end(node.program)
    for node in group.servers:
        node.kill()
    for node in group.others(primary):
        (node.directory / "dump.rdb").write_bytes(staging)
    group.counter = Counter(group, group.counter)
    group.boot(group.servers)
    assert group.verify() is primary and not victim.call("EXISTS", "foreign")


@pytest.mark.long
def test_paused_replicas_are_stale_also_for_new_programs_until_the_primary_returns_or_a_loss_is_accepted(make_group):
    group = make_group(wait=0, flags=["--max-lag", "2"])
    primary = group.start()
    replicas = group.others(primary)
    primary.call("CONFIG", "SET", "appendonly", "yes")

    def fail_with_stale_replicas():
        for node in replicas:
            node.call("CLIENT", "PAUSE", 100_000, "WRITE")  # its link stays up
        primary.call("INCR", "missed")
        group.says(primary, f"unable to take over: {replicas[0].name}, {replicas[1].name}")
        for node in group.servers:
            end(node.program)
        primary.shut_down()
        for node in group.servers:
            node.start_program()
        return group.says(primary, "no primary", "more than 2 s")

    fail_with_stale_replicas()
    primary.start_server("--appendonly", "yes")
    assert group.verify(unconfirmed_too=True) is primary
    primary.agent.ask(*re.search("accept a loss: hearsay (.*)", fail_with_stale_replicas())[1].split())
    wait_until("one is promoted", lambda: any(node.info()["role"] == "master" for node in replicas))


def test_a_primary_gets_time_to_restart_if_the_replicas_lack_even_one_write(make_group):
    group = make_group(wait=0, flags=["--patience", "60", "--max-lag", "60"])
    primary = group.start()
    repairs = [break_link(node) for node in group.others(primary)]
    counts_on(group)
    time.sleep(1)
    wait_until("the coordinator has noticed", lambda: mark_of(primary)["offset"])
    primary.shut_down()
    group.says(primary, "a promotion waits")
    primary.start_server()
    for repair in repairs:
        repair()
    assert group.verify(unconfirmed_too=True) is primary


@pytest.mark.parametrize("from_all", [False, True])
def test_a_primary_that_exits_while_it_is_cut_off_from_the_coordinator_keeps_its_writes(make_group, from_all):
    group = make_group(names="ab", wait=0)
    witness, primary = group.add_machine("c"), group.start_replication()
    replica, = group.others(primary)
    (primary.directory / "sentinel.conf").write_text(f"sentinel monitor redis {primary.agent.ip} {PORT} 2\n")
    group.move_from_sentinels(["redis"], waits_for_restart=False)
    group.let_coordinate(replica)
    group.part([primary], [replica, witness] if from_all else [replica])
    primary.call("CLIENT", "KILL", "TYPE", "replica")
    primary.call("SET", "unseen", "x" * 5_000_000)  # more than the sockets hold
    wait_until("the coordinator has noticed", lambda: "does not answer the coordinator" in replica.log())
    time.sleep(1)
    primary.shut_down()
    group.cluster.heal()
    group.says(replica, "a promotion waits")
    primary.start_server()
    wait_until("the replica has the write", lambda: replica.call("EXISTS", "unseen"))


def test_clients_are_closed_on_every_path_by_which_a_primary_is_demoted(make_group):
    group = make_group(wait=0, flags=["--silence", "2"])
    first = group.start()
    group.counter.stop()
    coordinator = group.coordinator()
    other, = group.others(first, coordinator)

    with closing(Client(other.agent)) as client:
        client.call("REPLICAOF", "NO", "ONE")
        wait_until("a primary that somebody has made closes it", lambda: is_closed(client))
    wait_until("it follows", lambda: other.info()["master_link_status"] == "up")

    with closing(Client(first.agent)) as client:
        group.part([first], [coordinator, other])
        wait_until("one is promoted", lambda: "master" in (other.info()["role"], coordinator.info()["role"]))
        first.program.send_signal(signal.SIGSTOP)
        group.part([first], [coordinator])
        other.agent.machine.receive()
        wait_until("a primary that only another program reaches closes it", lambda: is_closed(client))
    group.cluster.heal()
    wait_until("it follows", lambda: first.info()["master_link_status"] == "up")

    time.sleep(2)
    with closing(Client(first.agent)) as client:
        first.program.send_signal(signal.SIGCONT)
        wait_until("a program that learns of it late closes it", lambda: is_closed(client))
    with closing(Client(first.agent)) as client:
        wait_until("a client that writes much later is closed", lambda: is_closed(client) or client.call("SET", "late", 1))


def test_an_endless_script_costs_no_failover_and_priority_0_is_not_promoted(make_group):
    group = make_group(flags=["--patience", "4"])
    primary = group.start()
    epoch = epoch_of(primary)
    run_endless_script(primary)
    assert group.settled() is primary and epoch_of(primary) == epoch
    first, second = group.others(primary)
    for node in (first, second):
        node.call("CONFIG", "SET", "replica-priority", 0)
    primary.kill_server()
    group.says(first, "no primary", "replica-priority 0")
    second.call("CONFIG", "SET", "replica-priority", 1)
    wait_until("the willing one is the primary", lambda: group.settled([first, second]) is second)
    group.verify([first, second])


@pytest.mark.parametrize("parallel_syncs", [1, 2])
def test_running_replicas_take_turns_with_their_full_copies(make_group, parallel_syncs, tmp_path):
    group = make_group(wait=0)
    group.config = tmp_path / "failover.toml"
    group.config.write_text(f'[[group]]\nmembers = {group.names}\nwait = 0\nparallel_syncs = {parallel_syncs}\n')
    primary = group.start()
    group.counter.stop()
    replicas = group.others(primary)
    for node in replicas:
        break_link(node)
    primary.call("CONFIG", "SET", "repl-backlog-size", 16384, "rdb-key-save-delay", 40_000)  # a copy takes 4 s
    for number in range(100):
        primary.call("SET", number, "x" * 10_000)
    for node in replicas:
        with closing(Client(node.agent)) as client:  # at once, so that it cannot begin a copy by itself
            client.send(("REPLICAOF", "127.0.0.1", 2), ("CONFIG", "SET", "masterauth", ""))
            assert [client.read(), client.read()] == ["OK", "OK"]
    most_at_once = 0

    def have_both_copied():
        nonlocal most_at_once
        states = re.findall(r"state=(\w+)", primary.call("INFO", "replication"))
        most_at_once = max(most_at_once, len(states) - states.count("online"))
        return states == ["online"] * 2
    wait_until("both have their copy", have_both_copied)
    assert most_at_once == parallel_syncs


def test_a_primary_that_always_answers_slowly_stays(make_group):
    group = make_group(flags=["--patience", "8"])
    primary = group.start()
    group.counter.stop()
    primary.call("CONFIG", "SET", "repl-ping-replica-period", 60)  # so that the replicas are no witnesses
    with closing(Client(primary.agent, timeout=60)) as client:
        client.send(("DEBUG", "SLEEP", 1.5))
        for _ in range(10):
            time.sleep(0.5)
            client.call("DEBUG", "SLEEP", 1.5)  # the next one always waits already
    assert [node for node in group.servers if node.info()["role"] == "master"] == [primary]


def test_a_quorum_holds_back_a_failover_and_the_check_warns(make_group):
    group = make_group(names="ab")
    witness, primary = group.add_machine("c"), group.start_replication()
    replica, = group.others(primary)
    (primary.directory / "sentinel.conf").write_text(f"sentinel monitor redis {primary.agent.ip} {PORT} 3\n")
    assert "ends all writes" in group.move_from_sentinels(["redis"], waits_for_restart=False)
    primary.call("ACL", "SETUSER", "app")
    replica.call("CONFIG", "SET", "maxmemory", 1000)
    done = witness.run_program("--config", group.config, "--check")
    assert done.returncode == 0 and all(text in done.stderr for text in ("ends all writes", "quorum is 3", "maxmemory", "ACL users app"))
    replica.call("CONFIG", "SET", "maxmemory", 0)
    end(witness.program)
    primary.kill_server()
    group.says(replica, "needs 3 programs")
    time.sleep(2)
    assert replica.info()["role"] == "slave"
    witness.start_program()
    wait_until("it is promoted", lambda: replica.info()["role"] == "master")


def test_clients_get_the_host_names_that_sentinel_gave_them_and_a_failover_needs_no_dns(make_group, tmp_path):
    hosts = tmp_path / "hosts"
    group = make_group(python=["unshare", "--mount", "sh", "-c", f'mount --bind {hosts} /etc/hosts && exec "$@"', "sh", sys.executable])
    hosts.write_text("".join(f"{node.agent.ip} redis-{node.name}.test\n" for node in group.servers))
    first = group.start_replication()
    (first.directory / "sentinel.conf").write_text(
        "sentinel resolve-hostnames yes\nsentinel announce-hostnames yes\nsentinel monitor redis redis-a.test 6379 2\n"
        "sentinel known-replica redis redis-b.test 6379\nsentinel known-replica redis redis-c.test 6379\n")
    group.move_from_sentinels(["redis"], waits_for_restart=False)
    assert tomllib.loads(group.config.read_text())["group"][0]["hosts"] == {name: f"redis-{name}.test" for name in "abc"}
    for verb in ("replicas", "sentinels"):
        assert [fields[3] for fields in ask_sentinel(first, "SENTINEL", verb, "redis")] == ["redis-b.test", "redis-c.test"]
    hosts.write_text("")
    with closing(Client(first.agent, port=26379, timeout=60)) as listener:
        listener.call("SUBSCRIBE", "+switch-master")
        first.kill_server()
        _, old, _, new, _ = listener.read()[2].split()
    second, = [node for node in group.others(first) if node.info()["role"] == "master"]
    assert (old, new) == ("redis-a.test", f"redis-{second.name}.test")
    assert ask_sentinel(first, "SENTINEL", "get-master-addr-by-name", "redis") == [new, "6379"]
