"""hearsay-failover with real Redis servers, each on its own machine, under a client that counts on all of them.

The stories are those that users of Sentinel and its like have reported. Several share a test, because each group takes
some seconds to elect for the first time. Each test ends with Group.verify.
"""
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from support.cluster import wait_until
from support.disks import fill, small_disk_for
from support.redis_group import FAILOVER, Counter, counts_on, end, epoch_of, in_dns


@pytest.fixture
def disk(network_cluster):
    yield from small_disk_for(network_cluster)


def refuses_writes(node, why):
    def refuses():
        try:
            node.call("SET", "probe", 1)
        except ValueError as error:
            return why in str(error)
    wait_until(f"{node.name} answers {why}", refuses)


def test_a_killed_primary_returns_as_a_replica_with_old_data_with_none_and_at_a_new_address(make_group):
    group = make_group()
    first = group.start()
    first.save()
    counts_on(group)
    first.kill_server()
    second = group.settled(group.others(first))
    wait_until("DNS names it", lambda: in_dns(first) == [second.agent.ip])
    line = wait_until("the history has it", lambda: re.search(
        rf"^epoch {epoch_of(second)}: .*", first.agent.ask("leader", "redis", "--history").stdout, re.M))[0]
    assert f"redis, {line}" in first.agent.ask("why", second.name).stdout
    assert re.search(rf"Z {second.name} is promoted, because {first.name} refuses connections; it has the newest data among "
                     r"\w at \d+/\d+, \w at \d+/\d+; decided by \w with the votes of \w, \w", line)
    first.start_server("--replicaof", "no", "one")
    assert group.settled() is second

    # It is back, and empty, before anybody has noticed.
    for node in group.servers:
        node.program.send_signal(signal.SIGSTOP)
    second.kill_server(lose_files=True)
    refusals = first.log("server.log").count("unable to PSYNC")
    second.start_server()
    wait_until("a replica tries to copy it", lambda: first.log("server.log").count("unable to PSYNC") > refusals)
    for node in group.servers:
        node.program.send_signal(signal.SIGCONT)
    third = group.settled()
    assert third is not second

    third.kill()
    group.cluster.move(third.agent)
    group.settled(group.others(third))
    group.boot([third])
    third.agent.join(second.agent)
    assert group.verify() is not third


def test_after_a_power_cut_all_wait_for_the_newest_data_unless_a_loss_is_accepted(make_group):
    group = make_group()
    primary = group.start()
    stale, other = group.others(primary)
    # Before its first write it would save the offset 0, which says nothing about the age of its data.
    wait_until("the replica has a write", lambda: stale.call("EXISTS", "n") == 1)
    stale.save()
    counts_on(group)
    group.counter.stop()
    primary.save()
    for node in group.servers:
        node.kill()
    (other.directory / "dump.rdb").unlink(missing_ok=True)
    group.counter = Counter(group, group.counter)
    group.boot([other, stale])
    group.says(stale, "no primary", "too few servers")
    wait_until("DNS names nobody", lambda: in_dns(stale) == [])
    group.boot([primary])
    primary.agent.join(stale.agent)
    assert group.verify() is primary

    # Only one server comes back. It is promoted by hand, and the old primary does not overwrite it.
    for node in (stale, primary):
        node.save()
    for node in group.servers:
        node.kill_server()
    stale.start_server()

    def accept_loss():
        if advice := re.search(r"accept a loss: hearsay (.*)", stale.agent.ask("leader", "redis", check=False).stderr):
            stale.agent.ask(*advice[1].split())
        return stale.info()["role"] == "master"
    wait_until("it is promoted", accept_loss)
    stale.call("CONFIG", "SET", "min-replicas-to-write", 0)
    stale.call("SET", "alone", "kept")
    primary.start_server()
    wait_until("the old primary copies it", lambda: primary.call("GET", "alone") == "kept")


def test_append_only_files_have_no_offsets_so_the_last_primary_wins_or_a_person_chooses(make_group):
    group = make_group()
    primary = group.start()
    stale, other = group.others(primary)
    for node in group.servers:
        node.call("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always")

    def has_its_file(node):
        info = node.info()
        return info["aof_rewrite_in_progress"] == info["aof_rewrite_scheduled"] == "0"

    def stop_all_with_one_behind():
        # A replica rewrites its file after each full copy. Until that ends, the file holds the epoch before.
        wait_until("all have their files", lambda: all(map(has_its_file, group.servers)))
        stale.kill_server()
        counts_on(group)
        group.counter.stop()
        for node in group.servers:
            end(node.program)
        for node in (other, primary):
            node.kill_server()

    def start_all():
        for node in group.servers:
            node.start_server("--appendonly", "yes", "--appendfsync", "always", "--replica-priority", 1 if node is stale else 100)
        for node in group.servers:
            node.start_program()
        group.counter = Counter(group, group.counter)

    stop_all_with_one_behind()
    start_all()
    assert group.settled() is primary
    stop_all_with_one_behind()
    shutil.rmtree(primary.directory / "appendonlydir")
    (primary.directory / "dump.rdb").unlink(missing_ok=True)
    start_all()
    advice = re.search(r"hearsay (kv put .*):MEMBER", group.says(other, "nobody can tell", "Choose one"))[1]
    other.agent.ask(*f"{advice}:{other.name}".split())
    assert group.verify() is other


def test_programs_that_are_set_up_wrongly_let_others_coordinate_and_a_replica_with_a_bad_disk_is_passed_over(make_group, tmp_path):
    group = make_group(password="sesame")
    group.password_file.write_text("sesame\r\n", encoding="utf-16")
    primary = group.start()
    a, b, c = group.servers
    (tmp_path / "wrong").write_text("Sesame\n")
    for node in group.servers:
        end(node.program)
    for node, flags, said in ((a, ["--password-file", tmp_path / "wrong"], "refuse its password"), (b, ["--wait", "0"], "its --wait is 0")):
        node.program = node.spawn("program.log", *node.command(*flags))
        wait_until("it gives up", lambda: re.search(f"the program on {node.name} does not coordinate: .*{said}", node.log()))
    c.start_program()
    assert group.settled() is primary
    done = subprocess.run([*c.agent.prefix, *c.command("--check", "--watchdog-port", "26381")], capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and 'needs address = "127.0.0.1:26381"' in done.stderr

    full, healthy = group.others(primary)
    group.counter.stop()
    wait_until("they have the same", lambda: full.call("GET", "n") == healthy.call("GET", "n") == primary.call("GET", "n"))
    primary.call("CONFIG", "SET", "repl-ping-replica-period", 3600)  # so that their offsets stay equal
    full.call("CONFIG", "SET", "replica-priority", 1)
    (full.directory / "dump.rdb").unlink(missing_ok=True)
    (full.directory / "dump.rdb").mkdir()
    full.save("BGSAVE")
    group.says(c, f"{full.name} cannot save")
    primary.kill_server()
    wait_until("the healthy one is promoted", lambda: healthy.info()["role"] == "master")


def test_voters_that_only_one_side_knows_elect_nobody_and_lost_voters_are_named(make_group):
    group = make_group()
    primary = group.start()
    rest = group.others(primary)
    new = [group.add_machine(name) for name in "de"]
    group.part([primary, *new], rest)
    for node in (primary, *new):
        node.configure("abcde", 2)
    primary.agent.ask("reload")
    for node in new:
        node.agent.start().join(primary.agent)
        node.start_program()
    second = group.settled(rest)
    wait_until("three of five say why they elect nobody", lambda: "the voter" in primary.agent.ask("leader", "redis-failover", check=False).stderr)
    refuses_writes(primary, "NOREPLICAS")
    assert not any("coordinates" in node.log() for node in new)
    for node in new:
        node.kill()
    primary.configure("abc")
    primary.agent.ask("reload")
    group.cluster.heal()
    primary.agent.join(second.agent)
    assert group.verify() is second


def test_five_survive_two_failovers_at_once_and_name_the_voters_that_a_majority_lacks(make_group):
    group = make_group(names="abcde", wait=2)
    first = group.start()
    rest = group.others(first)
    first.kill_server()
    second = wait_until("one is promoted", lambda: next((node for node in rest if node.info()["role"] == "master"), None))
    second.kill_server()
    third = group.settled(group.others(first, second))
    for node in (first, second):
        node.start_server()
    assert group.settled() is third

    # Without a majority nobody coordinates, and the servers go on as they are.
    lost = group.others(third)[:3]
    for node in lost:
        node.agent.kill()
    wait_until("the voters are named", lambda: (done := third.agent.ask("leader", "redis-failover", check=False)).returncode == 3
               and all(f"the voter {node.name} " in done.stderr for node in lost))
    counts_on(group)
    lost[0].agent.start().join(third.agent)
    assert group.verify(group.others(*lost[1:])) is third


def test_planned_switches_lose_nothing_and_a_missing_password_is_named(make_group):
    group = make_group(password="open sesame")
    primary = group.start()
    forgetful = group.others(primary)[0]

    def check():
        return subprocess.run([*primary.agent.prefix, *primary.command("--check")], capture_output=True, text=True, timeout=60)
    assert check().returncode == 0
    twice = subprocess.run([*primary.agent.prefix, *primary.command()], capture_output=True, text=True, timeout=60)
    assert twice.returncode == 1 and "another --watchdog-port" in twice.stderr
    forgetful.call("CONFIG", "SET", "masterauth", "")
    done = check()
    assert done.returncode == 1 and done.stderr.startswith(f"{forgetful.name}: masterauth is not the password")
    assert done.stderr.count("masterauth") == 1
    for node in group.servers:
        node.call("ACL", "SETUSER", "copier", "on", ">right", "+replconf", "+ping")
    copies = primary.info()["sync_full"]
    for password, said in (("wrong", "WRONGPASS"), ("right", "NOPERM.*psync")):
        forgetful.call("CONFIG", "SET", "masteruser", "copier", "masterauth", password)
        assert re.fullmatch(f"{forgetful.name}: it could not follow .: {said}.*\n", check().stderr)
    assert primary.info()["sync_full"] == copies
    forgetful.call("CONFIG", "SET", "masteruser", "", "masterauth", group.password, "min-replicas-max-lag", 0)
    assert "set min-replicas-max-lag 2" in check().stderr
    forgetful.call("CONFIG", "SET", "min-replicas-max-lag", 2)

    # There and back at once.
    for target in (forgetful, primary):
        target.call("CONFIG", "SET", "replica-priority", 1)
        former = primary if target is forgetful else forgetful
        former.call("CONFIG", "SET", "replica-priority", 0)
        wait_until(f"{target.name} is promoted", lambda: target.info()["role"] == "master")
    assert group.verify(unconfirmed_too=True) is primary

    # The mark comes back after FUNCTION FLUSH. FLUSHALL and a full memory do not disturb it.
    epoch = epoch_of(primary)
    primary.call("FUNCTION", "FLUSH")
    assert wait_until("it has a mark", lambda: epoch_of(forgetful) and epoch_of(primary)) == epoch
    primary.call("FLUSHALL")
    rest = group.others(primary)
    for node in rest:
        wait_until("it is empty", lambda: node.call("DBSIZE") == 0)
        node.call("CONFIG", "SET", "maxmemory", 1)
    primary.kill_server()
    last = wait_until("a full one is promoted", lambda: next((node for node in rest if node.info().get("min_slaves_good_slaves") == "1"), None))
    refuses_writes(last, "OOM")


@pytest.mark.long
def test_a_primary_that_is_cut_off_stops_writing_also_while_a_voter_has_no_disk(disk, make_group):
    group = make_group(data_dirs={"c": disk / "agent"})
    a, b, c = group.servers
    group.start()
    cut_off_as_primary_and_coordinator(group, b)
    second = group.settled([a, c])
    refuses_writes(b, "NOREPLICAS")
    group.cluster.heal()
    assert group.settled() is second

    # Now the others lack a vote: first the disk is full, then the file is gone.
    cut_off_as_primary_and_coordinator(group, b, full_disk=disk)
    refuses_writes(b, "NOREPLICAS")

    def troubles():
        return a.agent.ask("leader", "redis-failover", check=False).stderr
    wait_until("the disk is named", lambda: re.search(r"the voter c .*disk", troubles()))
    c.agent.kill()
    (c.data / "vote-redis-failover.json").unlink()
    (disk / "filler").unlink()
    c.agent.start().join(a.agent)
    wait_until("the file is named", lambda: "the voter c has no file" in troubles())
    assert a.info()["role"] == c.info()["role"] == "slave"
    group.cluster.heal()
    group.verify()


def cut_off_as_primary_and_coordinator(group, node, full_disk=None):
    for other in group.others(node):
        end(other.program)
        other.call("CONFIG", "SET", "replica-priority", 0)
    group.coordinator([node])
    wait_until(f"{node.name} is the primary", lambda: group.settled() is node)
    for other in group.others(node):
        other.call("CONFIG", "SET", "replica-priority", 100)
    if full_disk:
        fill(full_disk)
    group.part([node], group.others(node))  # before they can relieve it
    for other in group.others(node):
        other.start_program()


def test_a_primary_that_stands_still_stays_at_first_and_confirms_nothing_after_it_was_replaced(make_group):
    group = make_group(flags=["--patience", "6"])
    primary = group.start()
    epoch = epoch_of(primary)
    primary.server.send_signal(signal.SIGSTOP)
    time.sleep(2)
    primary.server.send_signal(signal.SIGCONT)
    assert group.settled() is primary and epoch_of(primary) == epoch

    primary.server.send_signal(signal.SIGSTOP)
    second = group.settled(group.others(primary))
    primary.server.send_signal(signal.SIGCONT)
    assert group.verify() is second


def test_silence_counts_for_a_lost_machine_and_costs_no_election(make_group):
    group = make_group(flags=["--silence", "2", "--patience", "60"], lease="5s")
    primary = group.start()
    epoch, coordinator = epoch_of(primary), group.coordinator()
    primary.server.send_signal(signal.SIGSTOP)
    primary.agent.kill()
    time.sleep(4)
    primary.server.send_signal(signal.SIGCONT)
    counts_on(group)
    assert epoch_of(coordinator) == epoch
    terms = coordinator.log().count("coordinates in term")
    group.part([primary], group.others(primary))
    group.verify(group.others(primary))
    before, reason, _ = coordinator.log().partition(f"the machine of {primary.name} has been silent for 2 s")
    assert reason and before.count("coordinates in term") == terms


def test_a_primary_stays_while_a_replica_hears_of_it(make_group):
    group = make_group(flags=["--patience", "3", "--silence", "3"])
    primary = group.start()
    epoch = epoch_of(primary)
    end(primary.program)
    coordinator = group.coordinator(group.others(primary))
    group.settled()
    group.part([primary], [coordinator])
    group.says(coordinator, f"{primary.name} is the primary, and does not answer the coordinator")
    time.sleep(4)
    group.cluster.heal()
    assert group.verify(unconfirmed_too=True) is primary and epoch_of(primary) == epoch


def test_a_replica_that_is_behind_or_in_its_first_sync_does_not_win(make_group):
    group = make_group()
    primary = group.start()
    behind, ahead = group.others(primary)
    behind.call("CONFIG", "SET", "replica-priority", 1, "masterauth", "wrong")
    behind.call("CLIENT", "KILL", "TYPE", "master")
    counts_on(group)
    primary.kill_server()
    wait_until("one is promoted", lambda: "master" in (behind.info()["role"], ahead.info()["role"]))
    behind.call("CONFIG", "SET", "masterauth", "")
    assert group.settled([behind, ahead]) is ahead

    # The one that syncs does not count, and one whole server cannot know that it has all confirmed writes.
    ahead.call("CONFIG", "SET", "rdb-key-save-delay", 60_000_000)
    primary.start_server("--replica-priority", 1, "--dbfilename", "none.rdb")
    wait_until("it syncs", lambda: primary.info()["master_sync_in_progress"] == "1")
    ahead.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    counts_on(group)
    children = Path(f"/proc/{ahead.server.pid}/task/{ahead.server.pid}/children").read_text()
    ahead.kill_server()
    for child in children.split():  # it sends the data
        os.kill(int(child), signal.SIGKILL)
    group.says(behind, "no primary", f"confirmed writes ({behind.name})")
    ahead.start_server()
    assert group.verify() is behind


def test_a_server_that_was_added_counts_and_one_that_was_removed_does_not(make_group):
    group = make_group()
    primary = group.start()
    removed, added = group.others(primary)[0], group.add_machine("d")
    group.counter.stop()
    for node in group.servers:
        end(node.program)
    removed.kill_server()
    added.configure(group.names)
    added.agent.start().join(primary.agent)
    added.start_server()
    group.servers = [*group.others(removed), added]
    group.names = [node.name for node in group.servers]
    for node in group.servers:
        node.start_program()
    group.counter = Counter(group, group.counter)
    assert group.settled() is primary
    primary.kill_server()
    group.verify(group.others(primary))


def test_a_paused_primary_keeps_its_limits_and_a_server_that_cannot_save_is_promoted(make_group):
    group = make_group()
    primary = group.start()
    full, restarted = group.others(primary)
    primary.call("CONFIG", "SET", "maxmemory", 10**8)
    changes = primary.call("INFO", "commandstats").partition("config|set:calls=")[2].split(",")[0]
    primary.call("CLIENT", "PAUSE", 60_000, "WRITE")
    restarted.kill_server()
    restarted.start_server()
    wait_until("the mark waits", lambda: any("takes no mark" in node.log() for node in group.servers))
    assert [primary.call("CONFIG", "GET", name)[1] for name in ("maxmemory", "min-replicas-to-write")] == [str(10**8), "1"]
    primary.call("CLIENT", "UNPAUSE")
    assert group.settled() is primary
    assert f"config|set:calls={changes}," in primary.call("INFO", "commandstats")

    (full.directory / "dump.rdb").unlink(missing_ok=True)
    (full.directory / "dump.rdb").mkdir()
    full.call("CONFIG", "SET", "save", "3600 1", "replica-ignore-disk-write-errors", "yes")  # or Redis would exit
    full.save("BGSAVE")
    group.says(full, f"{full.name} cannot save")
    restarted.kill_server(lose_files=True)
    counts_on(group)
    primary.kill_server(lose_files=True)
    for node in (restarted, primary):
        node.start_server()
    full.call(*re.search("CONFIG SET [^;\n]*", group.says(full, f"{full.name} is the primary", "cannot save"))[0].split())
    assert group.verify() is full


def test_the_check_names_commands_that_are_renamed_or_forbidden(make_group):
    a, b, c = make_group().servers
    for node, renamed in ((a, "REPLICAOF"), (b, "CONFIG"), (c, "FLUSHALL")):
        node.configure("abc")
        node.agent.start()
        node.start_server("--rename-command", renamed, "hidden")
    a.agent.join(b.agent, c.agent)
    c.call("ACL", "SETUSER", "default", "-client|kill")
    said = subprocess.run([*a.agent.prefix, *a.command("--check")], capture_output=True, text=True, timeout=60).stderr
    assert re.findall("it lacks (.*?);", said) == ["REPLICAOF", "CONFIG GET, CONFIG SET", "CLIENT KILL"]
    assert c.info()["role"] == "slave"


# The real program. Its first connection is closed by the server, as in a failover.
LOSES_A_CONNECTION = f"""
import runpy, sys
sys.path.insert(0, "{FAILOVER}")
from hearsay_failover.servers.server import Server

def close_once(server):
    Server.log_in = log_in
    server.call(("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no"))

log_in, Server.log_in = Server.log_in, close_once
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
"""


def test_the_check_passes_while_a_failover_closes_its_connection(make_group):
    node, = make_group(names="a", wait=0, python=[sys.executable, "-B", "-c", LOSES_A_CONNECTION]).servers
    node.configure("a")
    node.agent.start()
    node.start_server()
    subprocess.run([*node.agent.prefix, *node.command("--check")], check=True, timeout=60)
    assert "client|kill:calls=1," in node.call("INFO", "commandstats")


def test_it_fails_over_with_tls_an_acl_user_and_a_token(make_group, tmp_path, monkeypatch):
    certificate, key, token = (tmp_path / name for name in ("certificate", "key", "token"))
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=redis", "-keyout", key, "-out", certificate], check=True)
    token.write_text("t" * 20 + "\n")
    monkeypatch.setenv("HEARSAY_HTTP_TOKEN_FILE", str(token))
    files = ["--tls-cert-file", certificate, "--tls-key-file", key]
    group = make_group(password="of clients", flags=["--port", "6380", "--user", "failover", "--tls-ca-file", certificate, *files])
    group.password_file.write_text("own")
    for node in group.servers:
        node.configure("abc")
        node.config.write_text(f'http_read_token_file = "{token}"\n' + node.config.read_text())
        node.agent.start()
        node.start_server("--tls-port", 6380, "--tls-replication", "yes", "--tls-ca-cert-file", certificate, *files)
        node.call("ACL", "SETUSER", "failover", "on", ">own", "&hearsay:*",
                  *"+replicaof +config +info +function|load +fcall_ro +publish +client +multi +discard".split())
        node.start_program()
    a, b, c = group.servers
    a.agent.join(b.agent, c.agent)
    subprocess.run([*a.agent.prefix, *a.command("--check")], check=True, timeout=60)
    name = wait_until("all are ready", lambda: re.match(r"(.) is the primary; replicas: ., .", a.note("status")))[1]
    group.servers["abc".index(name)].kill_server()
    wait_until("another one is promoted", lambda: re.match(rf"[^{name}] is the primary; replicas: [abc];", a.note("status")))


def test_without_wait_the_last_server_takes_over(make_group):
    group = make_group(wait=0)
    first = group.start()
    first.kill_server()
    second = group.settled(group.others(first))
    second.kill_server()
    group.settled(group.others(first, second))


# The real program. It stops itself before one of two steps, if a file with the name of that step is there.
HANGS = f"""
import os, runpy, signal, sys
sys.path.insert(0, "{FAILOVER}")
from hearsay_failover.coordinator.rounds import Coordinator
from hearsay_failover.servers.server import Server

def hanging(step):
    def call(*arguments, **named):
        if os.path.exists("../" + step.__name__):
            os.rename("../" + step.__name__, step.__name__)
            signal.raise_signal(signal.SIGSTOP)  # os.kill would signal the main thread, and this one would run on for a moment
        return step(*arguments, **named)
    return call

Server.promote, Coordinator.fail_over = hanging(Server.promote), hanging(Coordinator.fail_over)
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
"""


@pytest.mark.parametrize("step", ["fail_over", "promote"])
def test_a_program_that_hangs_in_a_switch_is_replaced_and_does_no_harm_when_it_goes_on(make_group, step):
    group = make_group(python=[sys.executable, "-c", HANGS])
    first = group.start()
    (group.cluster.directory / step).touch()
    first.call("CONFIG", "SET", "replica-priority", 0)
    hanging = wait_until("a program hangs", lambda: next((node for node in group.servers if (node.directory / step).exists()), None))
    first.call("CONFIG", "SET", "replica-priority", 1)
    term = int(re.findall(r"coordinates in term (\d+)", hanging.log())[-1])
    wait_until("another one has announced the primary", lambda: first.agent.json("leader", "redis")["epoch"] // 1000 > term)
    group.settled()
    epoch, terms = epoch_of(first), hanging.log().count("is over")
    assert "the program hangs" in hanging.log()
    hanging.program.send_signal(signal.SIGCONT)
    wait_until("it knows that it is too late", lambda: hanging.log().count("is over") > terms)
    assert group.verify(unconfirmed_too=True) is first and epoch_of(first) == epoch
