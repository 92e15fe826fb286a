"""The same accidents under real Sentinels and under hearsay-failover with their converted configuration.

Two clients write all the time: redis-py, and one that asks for the primary only when its connection closes, as Lettuce does.
hearsay must lose no more of their writes than Sentinel, and both must end at the primary.
"""
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from support import foreign
from support.cluster import wait_until
from support.namespaces import NetworkCluster
from support.redis_group import PORT, Client, Group, ask_sentinel, break_link, foreign_snapshot, run_endless_script

pytestmark = pytest.mark.long
DOWN_AFTER = 2
CLIENTS = ("redis-py", "stubborn")
LAST_WRITE = "last"
CLIENT = """
import itertools, sys, time
sys.path.insert(0, sys.argv[1])
import redis
name, sentinel, primary = sys.argv[2], redis.Sentinel([("127.0.0.1", 26379)], socket_timeout=5), None
for number in itertools.count():
    time.sleep(0.03)
    try:
        if name == "redis-py":
            primary = primary or sentinel.master_for("redis")
            primary.sadd(name, number)
        else:
            primary = primary or redis.Connection(*sentinel.sentinels[0].sentinel_get_master_addr_by_name("redis"))
            primary.send_command("SADD", name, number)
            primary.read_response()
        print(number, flush=True)
    except redis.ResponseError:
        pass
    except redis.RedisError:
        primary = None
"""


def role_at_start(group, *saved):
    """Sentinel saves each server's role in its configuration. Under hearsay, all start as replicas of nobody."""
    return () if group.config else ("--replicaof", *saved)


def planned_switch(group, primary, replica, witness):
    wait_until("it takes the order", lambda: ask_sentinel(witness, "SENTINEL", "FAILOVER", "redis"))
    wait_until("it is demoted", lambda: primary.info()["role"] == "slave")


def foreign_snapshot_on_a_replica(group, primary, replica, witness):
    replica.restart_with(foreign_snapshot(replica), *role_at_start(group, primary.agent.ip, PORT))


def primary_back_with_an_old_snapshot(group, primary, replica, witness):
    primary.save()
    time.sleep(2)
    primary.server.terminate()
    primary.server.wait()
    primary.start_server(*role_at_start(group, "no", "one"))


def restart_beside_a_stale_replica(group, primary, replica, witness):
    repair = break_link(replica)
    time.sleep(13 * DOWN_AFTER)
    primary.shut_down()
    time.sleep(2 * DOWN_AFTER)
    primary.start_server(*role_at_start(group, "no", "one"))
    repair()


def restart_just_after_the_link_has_broken(group, primary, replica, witness):
    """The primary alone has the last write, and no program can have seen that."""
    replica.call("CONFIG", "SET", "masterauth", "outdated")
    with closing(Client(primary.agent)) as client:
        client.send(("CLIENT", "KILL", "TYPE", "replica"), ("SADD", CLIENTS[0], LAST_WRITE), ("SHUTDOWN", "SAVE", "NOW"))
        primary.server.wait()
    time.sleep(0.3)
    with open(witness.directory / CLIENTS[0], "a") as acknowledged:
        print(LAST_WRITE, file=acknowledged)
    primary.start_server(*role_at_start(group, "no", "one"))
    replica.call("CONFIG", "SET", "masterauth", "")


def endless_script(group, primary, replica, witness):
    run_endless_script(primary)


def primary_hangs(group, primary, replica, witness):
    primary.server.send_signal(signal.SIGSTOP)
    wait_until("it is replaced", lambda: replica.info()["role"] == "master")
    primary.server.send_signal(signal.SIGCONT)


def only_the_replica_is_cut_off(group, primary, replica, witness):
    if group.config:  # the worst place for the coordinator
        group.let_coordinate(replica)
    group.part([primary], [replica])
    time.sleep(4 * DOWN_AFTER)
    group.cluster.heal()
    assert "MASTER MODE enabled" not in replica.log("server.log")


def the_replica_is_cut_off_while_the_others_are_slow(group, primary, replica, witness):
    if group.config:
        group.let_coordinate(replica)
        wait_until("it knows of the witness's program", lambda: replica.note(f"program/{witness.name}"))
    for node in (primary, witness):
        node.program.send_signal(signal.SIGSTOP)
    group.part([primary], [replica])
    time.sleep(2.5 * DOWN_AFTER)
    for node in (primary, witness):
        node.program.send_signal(signal.SIGCONT)
    time.sleep(3 * DOWN_AFTER)
    group.cluster.heal()
    assert "MASTER MODE enabled" not in replica.log("server.log")


def the_replica_s_machine_is_cut_off_for_a_moment(group, primary, replica, witness, resets=False):
    """For longer than the timeout, and shorter than the coordinator's lease."""
    if group.config:
        group.let_coordinate(replica)
    group.part([replica], [primary, witness], resets=resets)
    time.sleep(2.5 * DOWN_AFTER)
    group.cluster.heal()
    time.sleep(DOWN_AFTER)
    assert "MASTER MODE enabled" not in replica.log("server.log")


def a_firewall_refuses_the_replica_s_machine_for_a_moment(group, primary, replica, witness):
    the_replica_s_machine_is_cut_off_for_a_moment(group, primary, replica, witness, resets=True)


SHORT_CUTS = the_replica_s_machine_is_cut_off_for_a_moment, a_firewall_refuses_the_replica_s_machine_for_a_moment


def lost_writes(accident, is_hearsay, library, directory):
    directory.mkdir()
    lease = "10s" if accident in SHORT_CUTS else "2s"
    with closing(NetworkCluster(directory)) as cluster, closing(Group(cluster, "ab", wait=0, lease=lease)) as group:
        try:
            witness, primary = group.add_machine("c"), group.start_replication()
            group.start_sentinels({"redis": (primary.agent.ip, PORT)}, DOWN_AFTER)
            if is_hearsay:
                group.move_from_sentinels(["redis"])
            group.processes += [witness.spawn(name, sys.executable, "-c", CLIENT, library, name) for name in CLIENTS]
            all_write(group, witness)
            accident(group, *group.nodes)
            primary = all_write(group, witness)
            return sum(len(set(witness.log(name).split()) - set(primary.call("SMEMBERS", name))) for name in CLIENTS)
        finally:
            group.dump_logs()


def all_write(group, witness):
    def find():
        first, second = group.servers
        return next((primary for primary, replica in ((first, second), (second, first)) if replica.info().get("master_link_status") == "up"), None)
    wait_until("one follows the other", find)
    before = {name: len(witness.log(name).split()) for name in CLIENTS}
    wait_until("no client is stranded", lambda: all(len(witness.log(name).split()) > before[name] + 30 for name in CLIENTS))
    return wait_until("one still follows the other", find)


@pytest.mark.parametrize("accident", [planned_switch, foreign_snapshot_on_a_replica, primary_back_with_an_old_snapshot,
                                      restart_beside_a_stale_replica, restart_just_after_the_link_has_broken, endless_script, primary_hangs,
                                      only_the_replica_is_cut_off, the_replica_is_cut_off_while_the_others_are_slow, *SHORT_CUTS])
def test_hearsay_keeps_as_many_writes_as_sentinel_and_strands_no_client(accident, tmp_path):
    library = foreign.debian("python3-redis", with_dependencies=True) / "usr/lib/python3/dist-packages"
    with ThreadPoolExecutor() as threads:
        ours, sentinel = threads.map(lambda name: lost_writes(accident, name == "hearsay", library, tmp_path / name), ("hearsay", "sentinel"))
    print(f"lost writes: hearsay {ours}, Sentinel {sentinel}")
    assert ours <= sentinel
