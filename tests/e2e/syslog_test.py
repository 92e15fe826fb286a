"""The log's copy for syslog. Each agent has its own /dev, in a mount namespace, with a socket of the test."""
import contextlib
import re
import socket
import urllib.request
from pathlib import Path

from support.cluster import ANSWER_SECONDS, Cluster, HearsayAgent, wait_until
from support.serf_config import from_serf_config


def with_own_dev(agent: HearsayAgent, dev: Path) -> HearsayAgent:
    command = agent.command()
    dev.mkdir(exist_ok=True)
    agent.command = lambda: ["unshare", "--mount", "sh", "-c", 'mount --no-mtab --bind "$0" /dev && exec "$@"', str(dev), *command]
    return agent


def daemon_in(dev: Path, kind: int = socket.SOCK_DGRAM) -> socket.socket:
    (dev / "log").unlink(missing_ok=True)
    daemon = socket.socket(socket.AF_UNIX, kind)
    daemon.settimeout(ANSWER_SECONDS)
    with contextlib.chdir(dev):  # the whole path may be too long for a socket
        daemon.bind("log")
    return daemon


def is_taken(record: bytes, dev: Path) -> bool:
    """False: the daemon's queue is full."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender, contextlib.chdir(dev), contextlib.suppress(BlockingIOError):
        return sender.sendto(record, socket.MSG_DONTWAIT, "log") > 0
    return False


def dropped_by(agent: HearsayAgent) -> int:
    with urllib.request.urlopen(f"http://{agent.http}/metrics", timeout=ANSWER_SECONDS) as metrics:
        return int(re.search(rb"\nhearsay_log_dropped_total (\d+)", metrics.read())[1])


def record_with(daemon: socket.socket, text: str) -> str:
    while True:
        record = daemon.recv(1 << 16).decode()
        assert record, "the agent has closed its connection"
        if text in record:
            return record


def test_records_have_the_facility_and_the_tag_of_serf(cluster: Cluster, tmp_path: Path) -> None:
    agent = from_serf_config(cluster.hearsay("a"), enable_syslog=True, syslog_facility="LOCAL3", statsd_addr="localhost:8125")
    with_own_dev(agent, tmp_path / "dev")
    with daemon_in(tmp_path / "dev") as daemon:
        agent.start()
        head = rf"\w\w\w [ \d]\d \d\d:\d\d:\d\d serf\[{agent.process.pid}\]: "
        assert re.fullmatch(rf"<156>{head}\S+ statsd_addr is not applied: .*\n", record_with(daemon, "statsd_addr"))
        assert re.fullmatch(rf"<158>{head}listening on .*\n", record_with(daemon, "listening on"))
    agent.says("listening on")


def test_a_daemon_may_come_late_and_restart(cluster: Cluster, tmp_path: Path) -> None:
    agent = with_own_dev(cluster.hearsay("a", "--set", "syslog=true"), tmp_path / "dev").start()
    agent.says("syslog gets no records until /dev/log can be written")
    wait_until("records are dropped", lambda: dropped_by(agent) > 0)
    with daemon_in(tmp_path / "dev") as daemon:
        agent.put_tags({"n": "1"})
        assert " hearsay[" in record_with(daemon, "missing here: syslog was away")
    with daemon_in(tmp_path / "dev", socket.SOCK_STREAM) as daemon:
        daemon.listen()
        agent.put_tags({"n": "2"})
        with daemon.accept()[0] as connection:
            connection.settimeout(ANSWER_SECONDS)
            record_with(connection, " hearsay[")


def test_a_daemon_that_hangs_holds_nothing_back(cluster: Cluster, tmp_path: Path) -> None:
    agent = with_own_dev(cluster.hearsay("a", "--set", "syslog=true"), tmp_path / "dev")
    with daemon_in(tmp_path / "dev") as daemon:
        while is_taken(b"x", tmp_path / "dev"):
            pass
        agent.start().says("listening on")
        agent.leave()
        assert agent.process.wait(ANSWER_SECONDS) == 0
        agent.says("ended")
        assert daemon.recv(1 << 16) == b"x"
